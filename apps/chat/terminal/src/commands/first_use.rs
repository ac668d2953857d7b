//! Sets up a directory for a chat from nothing but an invitation link.

use crate::invitations::{self, read_link};
use outvote::Home;
use outvote_chat::Invitation;
use outvote_command::failure::Failure;
use outvote_command::home_folder::{GUEST_HOME, HomeFolder};
use outvote_command::output::note;
use outvote_command::{discovery, files, web_address};
use std::path::PathBuf;

/// Lets `outvote chat join LINK` work on a new machine, like `outvote join`. Sets `home` to the
/// directory that it creates.
pub(crate) async fn prepare_join(home: &mut Option<PathBuf>, room_or_link: &str) -> Result<(), Failure> {
    if invitations::read(room_or_link).is_none()
        || home.is_none() && HomeFolder::for_clients().has_committee()?
    {
        return Ok(());
    }
    let folder = HomeFolder { home: home.get_or_insert_with(|| GUEST_HOME.into()).clone() };
    set_up_folder(&folder, room_or_link, &[]).await
}

/// Fetches the committee file of the link's chat into the directory, unless it already has one.
/// `replicas` are addresses to ask besides those in the link.
///
/// # Errors
/// When the link is incomplete, or too few replicas of its chat can be reached.
pub async fn set_up_folder(folder: &HomeFolder, link: &str, replicas: &[String]) -> Result<(), Failure> {
    let invitation = read_link(link)?;
    // A replica directory gets its committee file from its operator.
    if folder.has_committee()? || Home::new(folder.path()).config().exists() {
        return Ok(());
    }
    let replicas = [replicas, &Invitation::replicas_in(link)].concat();
    let web_app = Invitation::web_address_in(link);
    if replicas.is_empty() && web_app.is_none() {
        return Err(Failure::usage(
            "this link does not contain the chat's address. Copy the whole link, starting with http, or pass a \
             replica's address to `outvote join` with --from HOST:PORT",
        ));
    }
    note("Contacting the chat's replicas...");
    let text = discovery::fetch_committee_file(invitation.cluster, &replicas, web_app.as_deref()).await?;
    files::create_private_folder(folder.path())?;
    // A URL that had to be repaired may be wrong, and later links would take their secrets there.
    if let Some(url) = web_app.filter(|url| link.contains(&format!("{url}/#"))) {
        web_address::store(folder, &url)?;
    }
    files::replace_public(&folder.path().join("committee.toml"), text.as_bytes())
}
