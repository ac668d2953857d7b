//! Tests the handling of typed, pasted and attached input. The web app's tests read the same
//! vectors.

use outvote_chat::Invitation;
use outvote_chat::view::{after_mention_marks, file_name, name_at};
use outvote_text::pasted;
use serde_json::{Value, json};

fn cases(kind: &str) -> Vec<Value> {
    let vectors: Value = serde_json::from_str(include_str!("../../vectors/typed.json")).unwrap();
    vectors[kind].as_array().unwrap().clone()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

#[test]
fn a_mention_is_found_in_any_case_and_any_script() {
    for case in cases("mentions") {
        let names = || case["names"].as_array().unwrap().iter().map(text);
        let found: Vec<&str> =
            after_mention_marks(text(&case["text"])).filter_map(|rest| name_at(rest, names())).collect();
        assert_eq!(json!(found), case["found"], "{case}");
    }
}

#[test]
fn a_file_keeps_a_matching_extension() {
    for case in cases("file_names") {
        assert_eq!(file_name(text(&case["given"]), text(&case["media"])), case["name"], "{case}");
    }
}

/// In these vectors CODE stands for an invitation, HEAD for its first 60 letters, and TAIL for the
/// rest.
#[test]
fn an_invitation_is_parsed_after_mail_programs_reformat_it() {
    let invitations: Value = serde_json::from_str(include_str!("../../vectors/invitations.json")).unwrap();
    let code = text(&invitations["link"]["text"]);
    for case in cases("links") {
        let link = text(&case["text"])
            .replace("CODE", code)
            .replace("HEAD", &code[..60])
            .replace("TAIL", &code[60..]);
        let read = Invitation::parse(&link).map(|invitation| invitation.to_string());
        assert_eq!(read.as_deref(), (case["whole"] == true).then_some(code), "{case}");
    }
}

#[test]
fn pasted_text_is_cleaned() {
    for case in cases("cleaned") {
        assert_eq!(*pasted::clean(text(&case["text"])), case["cleaned"], "{case}");
    }
}

#[test]
fn a_join_token_is_found_in_a_message() {
    let head = "0a1b2c3d4e".repeat(4);
    let tail = "5f6g7h8i9j".repeat(4);
    let token = format!("ov1-{head}{tail}");
    let find =
        |text: &str| pasted::find_token(text, |found| if found == token { Ok(()) } else { Err(found.len()) });
    for text in [
        format!("{token}."),
        format!("Please run: outvote gather {token} --name ben, and call me"),
        format!("(\u{201c}{token}\u{201d})\u{3002}"),
        format!("```\n{token}\n```"),
        format!("> ov1\u{2011}\n> {head}=\r\n> {tail}\n\nThanks"),
        format!("\u{200e}ov1\\-{head}-\n{tail}"),
    ] {
        assert_eq!(find(&text), Some(Ok(())), "{text}");
    }
    assert_eq!(find(&format!("ov1-{head}")), Some(Err(44)));
    assert_eq!(find(&format!("{token}0")), Some(Err(85)));
    assert_eq!(find("gov1-site and ov1"), None);
}

#[test]
fn a_link_without_a_web_address_still_names_its_replicas() {
    let invitations: Value = serde_json::from_str(include_str!("../../vectors/invitations.json")).unwrap();
    let replicas = ["ada.example.org:4100".to_owned()];
    let invitation = Invitation::parse(text(&invitations["link"]["text"])).unwrap();
    let link = invitation.link(Invitation::NO_WEB_ADDRESS, "", &replicas);
    assert_eq!((Invitation::web_address_in(&link), Invitation::replicas_in(&link)), (None, replicas.into()));
}
