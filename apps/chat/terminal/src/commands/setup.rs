//! Sets up a directory for a chat from nothing but an invitation link.

use super::invitations;
use crate::error::CommandError;
use outvote::Home;
use outvote_chat_client::rooms::{install_committee, parse_link};
use outvote_command::home_folder::{HomeFolder, JOINED_HOME};
use outvote_command::output::note;
use std::path::PathBuf;

/// Lets `outvote chat join LINK` work on a new machine, like `outvote join`. Sets `home` to the
/// directory that it creates.
pub(crate) async fn prepare_join(home: &mut Option<PathBuf>, room_or_link: &str) -> Result<(), CommandError> {
    if invitations::read(room_or_link).is_none()
        || home.is_none() && HomeFolder::for_clients().has_committee()?
    {
        return Ok(());
    }
    let folder = HomeFolder { home: home.get_or_insert_with(|| JOINED_HOME.into()).clone() };
    set_up_from_link(&folder, room_or_link, &[]).await
}

/// Fetches the committee file of the link's chat into the directory, unless it already has one.
pub(crate) async fn set_up_from_link(
    folder: &HomeFolder,
    link: &str,
    replicas: &[String],
) -> Result<(), CommandError> {
    parse_link(link)?;
    // A replica directory gets its committee file from its operator.
    if folder.has_committee()? || Home::new(folder.path()).config().exists() {
        return Ok(());
    }
    note("Contacting the chat's replicas...");
    Ok(install_committee(&folder.dir(), link, replicas).await?)
}
