//! `outvote chat register`: creates a key and registers a name for it.

use crate::answers::{INVITATION_NEEDED, misfit, parse};
use crate::sealing;
use crate::speaker::{Speaker, check_name};
use crate::told::Told;
use crate::{door, import, invitations};
use clap::Args;
use outvote::Outcome;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, InvitationState, Refusal};
use outvote_command::connection::{refused, settled};
use outvote_command::failure::Failure;
use outvote_command::identities::Identities;
use outvote_types::limits::MAX_REPLICAS;
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

/// How often to poll for a name that a concurrent command may have registered. Slow replicas may
/// not have executed the registration yet.
const LOOKS: u32 = 20;
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Creates a key on this computer and permanently registers a name for it.
///
/// A name belongs to the first person who registers it. Except in a demo, this works only in a
/// replica directory, or in the directory of somebody who may invite people to the lobby. Everybody
/// else needs an invitation link: `outvote chat join LINK --as NAME`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat register ada\nThe key stays in client/identities/ada.key of the home: everybody who has that file is ada."
)]
pub(super) struct Register {
    /// The name to register. It cannot be changed later.
    name: String,
}

impl Register {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        check_name(&self.name)?;
        let folder = speaker.folder_for_keys()?.clone();
        let identities = Identities::of(&folder);
        let is_adopted = import::adopt(&folder, &self.name)?;
        let (identity, is_new) = identities.load_or_create(&self.name)?;
        let (name, key, file) = (identity.name, identity.keys.public_key(), identity.file);
        let speaker = Speaker::new(folder, Some(name.clone()));
        let sender = speaker.sender()?;
        if is_new {
            speaker.own_keyring()?.note_person(&key);
        }
        match take_name(&speaker, &name).await {
            Ok(()) => {}
            Err(failure) if failure.is_rejection() => match name_of(&speaker).await {
                // Registering one's own name again succeeds.
                Ok(Some(held)) if held == name => {}
                held => {
                    // Delete the new key only if it certainly has no name. Deleting a registered
                    // key would lose that name forever.
                    if (is_new || is_adopted) && matches!(held, Ok(None)) {
                        sender.forget_identity();
                    }
                    return Err(failure);
                }
            },
            Err(failure) if failure.is_pending() => return Err(failure),
            // A concurrent command for the same name may have sent this request and consumed its
            // outcome.
            Err(failure) if !is_held(&speaker, &name).await => return Err(failure),
            Err(_) => {}
        }
        identities.set_default(&name)?;
        sealing::after_command(&speaker).await;
        let result = json!({"name": name, "key": key.to_hex(), "file": file.to_string_lossy()});
        Ok(Told::new(result, format!("{name} is registered; the key is in {}", file.display())))
    }
}

/// Registers the name. If the chat requires an invitation, uses one that this directory can
/// provide.
async fn take_name(speaker: &Speaker, name: &str) -> Result<(), Failure> {
    let operation = ChatOperation::Register { name: name.into() };
    let finished = speaker.sender()?.say(operation.encode()).await?;
    let is_shut = matches!(&finished.outcome, Outcome::Rejected(why) if why.code == INVITATION_NEEDED);
    if !is_shut {
        return settled(finished)?.1.answer().map(parse).transpose().map(drop);
    }
    // Do not use up an invitation for a key that already has a name.
    if let Some(held) = name_of(speaker).await? {
        let refusal = Refusal::AlreadyRegistered(held);
        return Err(refused(refusal.code(), &refusal.to_string()));
    }
    let mut tries = 0;
    loop {
        let link = door::own_link(speaker).await?;
        let Err(failure) = invitations::come_by(speaker, &link).await else { return Ok(()) };
        // A concurrent command may have used the same invitation first.
        tries += 1;
        let is_gone = failure.is_rejection()
            && invitations::status(speaker, &link).await?.state == InvitationState::UsedUp;
        if !is_gone || tries > MAX_REPLICAS {
            return Err(failure);
        }
    }
}

/// Returns true if the user's key has this name. Polls briefly, in case the registration was only
/// just committed.
async fn is_held(speaker: &Speaker, name: &str) -> bool {
    for _ in 0..LOOKS {
        match name_of(speaker).await {
            Ok(None) => sleep(LOOK_EVERY).await,
            held => return matches!(held, Ok(Some(held)) if held == name),
        }
    }
    false
}

/// Returns the name under which the user's key is registered, if any.
pub(super) async fn name_of(speaker: &Speaker) -> Result<Option<String>, Failure> {
    let key = speaker.person().await?;
    match speaker.reader().await?.ask(&ChatQuestion::Identity { key }).await {
        Ok((ChatAnswer::Identity { identity }, _)) => Ok(Some(identity.name)),
        Ok(_) => Err(misfit()),
        Err(failure) if failure.is_rejection() => Ok(None),
        Err(failure) => Err(failure),
    }
}
