//! How `outvote chat register` gets an invitation in a replica's or a moderator's directory.

use super::owner_link::UnusedLink;
use crate::context::{CommandContext, replica_keys};
use crate::error::CommandError;
use outvote::KeyPair;
use outvote::protocol::WallTime;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, LOBBY, Opens, ReadMark};
use outvote_chat_client::session::invitation_required;
use outvote_operator::unstable::console::note;

/// The lifetime of an invitation that `register` creates and redeems immediately.
const INTERNAL_LINK_US: u64 = 3600 * 1_000_000;

/// Returns the key of an invitation for the new user. It prefers the owner link of a replica in
/// this directory that has no owner, then a link from a local user who may invite to the lobby. As
/// a last resort, the new user replaces a replica's owner.
pub(super) async fn local_invitation(context: &CommandContext) -> Result<KeyPair, CommandError> {
    let mut last_resort = None;
    for member in replica_keys(context.folder.path(), &context.folder.committee()?.committee) {
        let link = UnusedLink::of(context, &member).await?;
        if !link.has_owner {
            note(
                "registering with the replica's owner invitation, which can be used only once and is meant for the \
                replica's operator",
            );
            return registered(context, link).await;
        }
        last_resort.get_or_insert(link);
    }
    if let Some(link) = create_invitation(context).await? {
        return Ok(link);
    }
    let link = last_resort.ok_or_else(invitation_required)?;
    note(
        "no user in this directory may invite people, so the new name replaces this replica's owner. To undo that, \
         open the link from `outvote chat owner-link` as the former owner",
    );
    registered(context, link).await
}

/// Makes sure that the chat knows an owner link, and returns the link's key.
async fn registered(context: &CommandContext, link: UnusedLink) -> Result<KeyPair, CommandError> {
    if let Some(registration) = &link.registration {
        context.execute_plain(Some(&link.invitation.ticket), registration).await?;
    }
    Ok(link.invitation.ticket)
}

async fn create_invitation(context: &CommandContext) -> Result<Option<KeyPair>, CommandError> {
    for name in context.folder.dir().identities().names() {
        let inviter = CommandContext::new(context.folder.clone(), Some(name));
        if !may_invite(&inviter).await? {
            continue;
        }
        let link = KeyPair::generate().map_err(|error| {
            CommandError::failed(format!(
                "the operating system's random number \
                generator failed: {error}"
            ))
        })?;
        let key = link.public_key();
        let opens = Opens::room(LOBBY.into(), 1);
        let until = WallTime(context.cluster_now_us().await.saturating_add(INTERNAL_LINK_US));
        inviter.execute(&ChatOperation::CreateTicket { key, opens, until, label: String::new() }).await?;
        return Ok(Some(link));
    }
    Ok(None)
}

async fn may_invite(inviter: &CommandContext) -> Result<bool, CommandError> {
    // Skip identities whose key cannot be read.
    let Ok(reader) = inviter.reader().await else { return Ok(false) };
    // A replica's owner may invite to the lobby without a role in it.
    if let Ok((ChatAnswer::Seats { seats }, _)) = reader.query(&ChatQuestion::Seats {}).await
        && seats.iter().flat_map(|view| &view.owner).any(|owner| Some(&*owner.name) == inviter.chosen_name())
    {
        return Ok(true);
    }
    let mark = ReadMark { room: LOBBY.into(), next: u64::MAX };
    match reader.query(&ChatQuestion::Summary { mark }).await {
        Ok((ChatAnswer::Summary { summary }, _)) => {
            let mut staff = summary.owners.iter().chain(&summary.moderators);
            Ok(staff.any(|one| Some(&*one.name) == inviter.chosen_name()))
        }
        Err(failure) if !failure.is_rejection() => Err(failure.into()),
        _ => Ok(false),
    }
}
