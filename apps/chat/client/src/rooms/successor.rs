//! H39: follows a chat to a successor that its old machines could not authorise.

use super::join::locator_in;
use crate::error::{Error, ErrorKind, Remedy};
use outvote_chat_core::Invitation;
use outvote_chat_core::terminal::escape_name;
use outvote_sdk::unstable::directory::{ClientDir, Signer, Successor};

/// Returns the successor to which a link leads, if the link's cluster is unknown to the directory
/// and claims to continue its chat. Fails if the directory's own cluster still has a quorum.
pub async fn find_successor(
    dir: &ClientDir,
    link: &str,
    replicas: &[String],
) -> Result<Option<Successor>, Error> {
    let locator = locator_in(link, replicas)?;
    if dir.cluster_ids()?.contains(&locator.cluster) || !(dir.is_client_only() || dir.has_replica()) {
        return Ok(None);
    }
    // A link that leads nowhere is reported later, as one for another chat.
    let found = Successor::find(dir, &locator).await.ok().flatten();
    match found {
        Some(successor) if successor.is_rival() => Err(Error::new(
            ErrorKind::Tampering,
            format!(
                "this link leads to a copy of the chat, but {} of the chat's {} real machines are still running. \
                 Nothing was changed. Tell the people who run them",
                successor.old.reached, successor.old.members
            ),
        )),
        found => Ok(found),
    }
}

/// Switches the directory to the successor to which `link` leads, after its user has agreed.
pub fn accept_successor(dir: &ClientDir, link: &str, successor: &Successor) -> Result<(), Error> {
    // The links that this directory makes later must not lead to a lost machine.
    if let Some(url) = Invitation::web_address_in(link).filter(|url| is_written_in(link, url)) {
        dir.set_web_address(&url)?;
    }
    Ok(successor.accept(dir)?)
}

/// Fails if the directory's cluster has no quorum. Call this if the user wants to accept a
/// successor, but has given a link to a cluster that the directory already knows.
pub async fn check_has_quorum(dir: &ClientDir) -> Result<(), Error> {
    let found = dir.attendance().await?;
    if found.reached >= found.quorum {
        return Ok(());
    }
    let message = format!(
        "this link names no new successor, and too few of the chat's known machines respond ({} of {}). \
         If the chat has moved to a successor, ask for a link that was made there",
        found.reached, found.members
    );
    Err(Error::new(ErrorKind::Unavailable, message))
}

/// Says who has signed a successor's claim, in a sentence without its full stop.
pub fn describe_signer(successor: &Successor) -> String {
    match &successor.signer {
        Signer::Member(name) => format!(
            "The claim is signed with the key of the old machine \"{}\", which is also in that machine's backups",
            escape_name(name)
        ),
        Signer::FormerMember => {
            "The claim is signed by a machine that ran this chat earlier, but was not among its last machines"
                .into()
        }
        _ => "No machine that this device knows has signed the claim, so anybody could have made it".into(),
    }
}

/// Returns the error for a successor that the user has not agreed to.
pub fn consent_needed(successor: &Successor) -> Error {
    let seen = successor.seen_block.map(|seen| format!(", although this directory has seen block {seen}"));
    let message = format!(
        "this link leads to a successor of the chat that its old machines have not authorised. It has the \
         history up to block {}{}. {}. Nothing was changed",
        successor.last_block,
        seen.unwrap_or_default(),
        describe_signer(successor)
    );
    Error::new(ErrorKind::Directory, message).with_remedy(Remedy::AcceptSuccessor)
}

/// Returns true if the text has a complete link to `web_address`, so that none of it was guessed.
fn is_written_in(text: &str, web_address: &str) -> bool {
    let prefix = format!("{web_address}/#");
    let mut links = text.match_indices("http").filter_map(|(start, _)| url::Url::parse(&text[start..]).ok());
    links.any(|link| link.as_str().starts_with(&prefix))
}
