//! How `outvote chat register` gets an invitation in a replica's or a moderator's directory.

use crate::answers::not_invited;
use crate::invitations::status;
use crate::speaker::Speaker;
use outvote::{Committee, Home, KeyPair};
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Invitation, InvitationState, LOBBY, Opens, ReadMark,
    seat_opening,
};
use outvote_command::failure::Failure;
use outvote_command::home_folder::HomeFolder;
use outvote_command::identities::Identities;
use outvote_command::output::note;
use outvote_types::WallTime;
use std::path::Path;

/// The lifetime of an invitation that `register` creates and redeems immediately.
const INTERNAL_LINK_US: u64 = 3600 * 1_000_000;

/// Returns the key of an invitation for the speaker: the unused owner's invitation of a replica in
/// this directory, or else a new one from a user here who may invite to the lobby.
pub(super) async fn own_link(speaker: &Speaker) -> Result<KeyPair, Failure> {
    match link_of_machine(speaker).await? {
        Some(link) => {
            note("this comes in by a machine's own link, which is for one person: the machine's owner");
            Ok(link)
        }
        None => link_of_inviter(speaker).await?.ok_or_else(not_invited),
    }
}

/// The consensus keys of the members whose replica directory is this directory, or is inside it.
pub(super) fn machines(folder: &Path, committee: &Committee) -> Vec<KeyPair> {
    // Usually it is not a replica directory, or its keys belong to another user.
    let homes = HomeFolder { home: folder.into() }.homes().into_iter();
    let keys = homes.filter_map(|home| Some(Home::new(home).keys().ok()?.consensus));
    keys.filter(|own| committee.members.iter().any(|one| one.consensus_key == own.public_key())).collect()
}

async fn link_of_machine(speaker: &Speaker) -> Result<Option<KeyPair>, Failure> {
    let committee = speaker.folder.committee()?.committee;
    for member in machines(speaker.folder.path(), &committee) {
        let link = Invitation::of_machine(committee.cluster_id(), &member).ticket;
        match status(speaker, &link).await?.state {
            InvitationState::Open => {}
            // The replica has only just started, or is not running.
            InvitationState::Unknown => {
                let now = WallTime(speaker.cluster_now_us().await);
                let Some(opening) = seat_opening(&committee, &member, now) else { continue };
                speaker.act_by(Some(&link), &opening).await?;
            }
            _ => continue,
        }
        return Ok(Some(link));
    }
    Ok(None)
}

async fn link_of_inviter(speaker: &Speaker) -> Result<Option<KeyPair>, Failure> {
    for name in Identities::of(&speaker.folder).names() {
        let inviter = Speaker::new(speaker.folder.clone(), Some(name));
        if !may_invite(&inviter).await? {
            continue;
        }
        let link =
            KeyPair::generate().map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
        let (key, opens) = (link.public_key(), Opens::room(LOBBY.into(), 1));
        let until = WallTime(speaker.cluster_now_us().await.saturating_add(INTERNAL_LINK_US));
        inviter.act(&ChatOperation::CreateTicket { key, opens, until, label: String::new() }).await?;
        return Ok(Some(link));
    }
    Ok(None)
}

async fn may_invite(inviter: &Speaker) -> Result<bool, Failure> {
    // Skip identities whose key cannot be read.
    let Ok(reader) = inviter.reader().await else { return Ok(false) };
    let mark = ReadMark { room: LOBBY.into(), next: u64::MAX };
    match reader.ask(&ChatQuestion::Summary { mark }).await {
        Ok((ChatAnswer::Summary { summary }, _)) => {
            let mut staff = summary.owners.iter().chain(&summary.moderators);
            Ok(staff.any(|one| Some(&one.name) == inviter.name.as_ref()))
        }
        Err(failure) if !failure.is_rejection() => Err(failure),
        _ => Ok(false),
    }
}
