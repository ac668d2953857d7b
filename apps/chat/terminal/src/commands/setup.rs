//! Sets up a directory for a chat from nothing but an invitation link.

use super::invitations;
use crate::error::CommandError;
use crate::home::{JOINED_HOME, client_home};
use outvote::NodeDir;
use outvote_chat_client::rooms::{
    accept_successor, check_has_quorum, check_same_chat, consent_needed, describe_signer, find_successor,
    install_committee, is_link_newer, locator_in, parse_link, refresh_committee,
};
use outvote_operator::unstable::commands::{Failure, HomeDir};
use outvote_operator::unstable::console::{confirm, machine_label, minute, note};
use outvote_operator::unstable::links::{LinkRoutes, RelayOptions};
use outvote_sdk::unstable::directory::Successor;
use std::path::PathBuf;

/// Lets `outvote chat join LINK` work on a new machine, like `outvote join`. Sets `home` to the
/// directory that it creates.
pub(crate) async fn prepare_join(home: &mut Option<PathBuf>, room_or_link: &str) -> Result<(), CommandError> {
    if invitations::read(room_or_link).is_none() {
        return Ok(());
    }
    let folder = if home.is_none() && client_home().has_committee()? {
        client_home()
    } else {
        HomeDir::new(home.get_or_insert_with(|| JOINED_HOME.into()).clone())
    };
    set_up_from_link(&folder, room_or_link, &[], &RelayOptions::default(), false).await
}

/// Fetches the committee file of the link's chat into the directory, or updates the one there.
pub(crate) async fn set_up_from_link(
    folder: &HomeDir,
    link: &str,
    replicas: &[String],
    relays: &RelayOptions,
    accepts_successor: bool,
) -> Result<(), CommandError> {
    let invitation = invitations::parse(link)?;
    if folder.has_committee()? {
        let is_old_link = accepts_successor && check_same_chat(&folder.dir(), &invitation).is_ok();
        update_from_link(folder, link, replicas, relays, accepts_successor).await?;
        // H39: an old link cannot identify a successor, because its address may have a new owner.
        if is_old_link {
            check_has_quorum(&folder.dir()).await?;
        }
        return Ok(());
    }
    // A replica directory gets its committee file from its operator.
    if NodeDir::new(folder.path()).config().exists() {
        return Ok(());
    }
    let locator = locator_in(link, replicas)?;
    let routes = LinkRoutes::new(folder, &locator, relays)?;
    let dir = routes.dir()?;
    note("Contacting the chat's replicas...");
    install_committee(&dir, link, replicas).await?;
    Ok(routes.save()?)
}

/// Updates a guest's committee, addresses and relays if the link has news. A failure to reach the
/// replicas is only noted, because the stored addresses may still work.
async fn update_from_link(
    folder: &HomeDir,
    link: &str,
    replicas: &[String],
    relays: &RelayOptions,
    accepts_successor: bool,
) -> Result<(), CommandError> {
    let dir = folder.dir();
    let invitation = parse_link(link)?;
    // A link changes nothing in a replica directory, unless its users follow a successor.
    let is_operator = !dir.is_client_only();
    if is_operator && (!dir.has_replica() || check_same_chat(&dir, &invitation).is_ok()) {
        return Ok(());
    }
    let locator = locator_in(link, replicas)?;
    let routes = LinkRoutes::new(folder, &locator, relays)?;
    if !is_operator && !routes.has_news() && replicas.is_empty() && !is_link_newer(&dir, link)? {
        return Ok(());
    }
    let dir = routes.dir()?;
    note("Contacting the chat's replicas...");
    let mut refreshed = if is_operator { Ok(()) } else { refresh_committee(&dir, link, replicas).await };
    if let Some(successor) = find_successor(&dir, link, replicas).await? {
        note(&describe(&successor));
        if is_operator {
            note(
                "Only this directory's chat users will follow. Stop its replica, and do not start it again. To run \
                 a replica of the successor, ask for a token and run `outvote gather TOKEN --successor`.",
            );
        }
        if !accepts_successor && confirm("Continue with these machines?") != Some(true) {
            return Err(consent_needed(&successor).into());
        }
        accept_successor(&dir, link, &successor)?;
        refreshed = Ok(());
    }
    let refreshed = refreshed.map_err(|error| {
        let failure = Failure::from(CommandError::from(error));
        note(&format!("warning: the list of replicas was not updated: {failure}"));
    });
    // Routes are saved only once they have led to this directory's own chat.
    if refreshed.is_ok() && check_same_chat(&dir, &invitation).is_ok() {
        routes.save()?;
    }
    Ok(())
}

/// H39: tells the user what following a successor means.
fn describe(successor: &Successor) -> String {
    let names = successor.machine_names().iter().enumerate().map(|(id, name)| machine_label(id, name));
    let seen = successor.seen_block.map(|seen| {
        format!("\nThis device has seen block {seen}, so something that you wrote or read is missing.")
    });
    format!(
        "This link says that the chat has lost most of its machines, and continues on these: {}. The old \
         machines could not confirm that together. {}. Ask their owners whether \
         `outvote status` shows the cluster {:.16}.\n\
         The history goes up to block {}, at {}. Later messages, removals and revocations are missing.{}{}",
        names.collect::<Vec<_>>().join(", "),
        describe_signer(successor),
        successor.cluster().to_hex(),
        successor.last_block,
        minute(successor.time.0),
        if successor.is_second_attempt {
            "\nIt replaces the successor that this directory has followed, and has nothing that was written there. \
             Make sure that this link is the newer one."
        } else {
            ""
        },
        seen.unwrap_or_default()
    )
}
