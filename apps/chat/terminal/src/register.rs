//! `outvote chat register`: a key of one's own and a name for it.

use crate::answers::{ask, misfit, parse};
use crate::import;
use crate::speaker::{Speaker, check_name};
use crate::told::Told;
use clap::Args;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_command::connection::settled;
use outvote_command::failure::Failure;
use outvote_command::identities::Identities;
use outvote_command::sending::Sender;
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

/// How often it is asked who has a name that another command asked for. Slow replicas may not know
/// it at once.
const LOOKS: u32 = 20;
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Takes a name: makes a key for it here and registers it, for ever.
///
/// The first who asks for a name has it.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat register ada\nThe key stays in client/identities/ada.key of the home: everybody who has that file is ada."
)]
pub(super) struct Register {
    /// The name.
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
        let sender = Speaker::new(folder, Some(name.clone())).sender()?;
        let operation = ChatOperation::Register { name: name.clone() };
        match sender.say(operation.encode()).await.and_then(settled) {
            Ok((_, committed)) => drop(committed.answer().map(parse).transpose()?),
            Err(failure) if failure.is_rejection() => match name_of(&sender).await {
                // A person who asks for it again has it.
                Ok(Some(held)) if held == name => {}
                held => {
                    // A key that surely has no name is of no use; any other must stay, or its name
                    // is lost.
                    if (is_new || is_adopted) && matches!(held, Ok(None)) {
                        sender.forget_identity();
                    }
                    return Err(failure);
                }
            },
            Err(failure) if failure.is_pending() => return Err(failure),
            // Another command that asks for the same name may have sent this one's request, and had
            // its outcome.
            Err(failure) if !is_held(&sender, &name).await => return Err(failure),
            Err(_) => {}
        }
        identities.set_default(&name)?;
        let result = json!({"name": name, "key": key.to_hex(), "file": file.to_string_lossy()});
        Ok(Told::new(result, format!("{name} is registered; the key is in {}", file.display())))
    }
}

/// Whether the sender's key has this name, also if that was agreed on just now.
async fn is_held(sender: &Sender, name: &str) -> bool {
    for _ in 0..LOOKS {
        match name_of(sender).await {
            Ok(None) => sleep(LOOK_EVERY).await,
            held => return matches!(held, Ok(Some(held)) if held == name),
        }
    }
    false
}

/// The name under which the sender's key is registered, if it is.
async fn name_of(sender: &Sender) -> Result<Option<String>, Failure> {
    match ask(sender.links().await?, &ChatQuestion::Identity { key: sender.key() }).await {
        Ok((ChatAnswer::Identity { identity }, _)) => Ok(Some(identity.name)),
        Ok(_) => Err(misfit()),
        Err(failure) if failure.is_rejection() => Ok(None),
        Err(failure) => Err(failure),
    }
}
