//! Invitation links after editors, mail programs and messengers have changed them. The web app's
//! tests read the same vectors.

use outvote_chat::Invitation;
use serde_json::Value;

struct Vectors(Value);

impl Vectors {
    fn load() -> Self {
        Self(serde_json::from_str(include_str!("../../vectors/links.json")).unwrap())
    }

    fn text(&self, name: &str) -> &str {
        self.0[name].as_str().unwrap()
    }

    fn list(&self, name: &str) -> Vec<String> {
        serde_json::from_value(self.0[name].clone()).unwrap()
    }

    /// Rebuilds the link from all parts that are found in the text.
    fn assert_complete(&self, text: &str, web_address: Option<String>) {
        let title = Invitation::title_in(text).unwrap_or_default();
        let replicas = Invitation::replicas_in(text);
        let link =
            Invitation::parse(text).map(|one| one.link(&web_address.unwrap_or_default(), &title, &replicas));
        assert_eq!(link.as_deref(), Some(self.text("link")), "{text:?}");
    }

    fn expand(&self, template: &str) -> String {
        let link = self.text("link");
        let encoded = link.replace(':', "%3A").replace('/', "%2F").replace('#', "%23");
        template
            .replace("LINK", link)
            .replace("ENCODED", &encoded)
            .replace("FRAGMENT", link.split_once('#').unwrap().1)
    }
}

#[test]
fn every_part_of_a_link_is_found_in_quoted_and_encoded_text() {
    let vectors = Vectors::load();
    assert_eq!(Invitation::replicas_in(vectors.text("link")), vectors.list("replicas"));
    assert_eq!(Invitation::title_in(vectors.text("link")).unwrap(), vectors.text("title"));
    for text in vectors.list("texts").iter().map(|template| vectors.expand(template)) {
        vectors.assert_complete(&text, Invitation::web_address_in(&text));
    }
    for text in vectors.list("texts_without_address").iter().map(|template| vectors.expand(template)) {
        assert_eq!(Invitation::web_address_in(&text), None, "{text}");
        vectors.assert_complete(&text, Some(vectors.text("web_address").into()));
    }
}

#[test]
fn a_link_may_be_wrapped_at_any_width() {
    let vectors = Vectors::load();
    for separator in vectors.list("separators") {
        for width in 20..=80 {
            let lines: Vec<_> =
                vectors.text("link").as_bytes().chunks(width).map(String::from_utf8_lossy).collect();
            let text = lines.join(&separator);
            vectors.assert_complete(&text, Invitation::web_address_in(&text));
        }
    }
}

#[test]
fn a_truncated_link_yields_only_complete_parts() {
    let vectors = Vectors::load();
    let link = vectors.text("link");
    let replicas = vectors.list("replicas");
    for end in 0..link.len() {
        assert_eq!(Invitation::parse(&link[..end]).is_some(), end >= link.find('-').unwrap(), "{end}");
        let found = Invitation::replicas_in(&link[..end]);
        assert!(found.len() < replicas.len() && replicas.starts_with(&found), "{end}: {found:?}");
    }
}
