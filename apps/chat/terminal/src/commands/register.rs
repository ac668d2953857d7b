//! `outvote chat register`: creates a key and registers a name for it.

use super::local_invitation;
use crate::context::CommandContext;
use crate::devices::{create_code, offer_linking};
use crate::error::CommandError;
use crate::import::adopt;
use crate::output::CommandOutput;
use clap::Args;
use outvote::unstable::encoding::MAX_REPLICAS;
use outvote_chat::{ChatOperation, InvitationState, Refusal};
use outvote_chat_client::session::check_name;
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

/// How often to poll for a name that a concurrent command may have registered. Slow replicas may
/// not have executed the registration yet.
const POLLS_MAX: u32 = 20;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Creates a key on this computer and permanently registers a name for it.
///
/// A name belongs to the first person who registers it. Except in a demo, this also creates your
/// recovery code, and works only in a replica directory, or in the directory of somebody who may
/// invite people to the lobby. Everybody else needs a link: `outvote chat join LINK --as NAME`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat register ada\nThe key is saved as client/identities/ada.key in the --home \
        directory. Anyone who has that file can act as ada."
)]
pub(crate) struct Register {
    /// The name to register. It cannot be changed later.
    name: String,
}

impl Register {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        check_name(&self.name)?;
        let folder = context.folder_for_keys()?.clone();
        let identities = folder.dir().identities();
        let is_adopted = adopt(&folder, &self.name)?;
        let (identity, is_new) = identities.load_or_create(&self.name)?;
        let name = identity.name;
        let key = identity.keys.public_key();
        let file = identity.file;
        let context = CommandContext::new(folder, Some(name.clone()));
        context.device_key()?;
        if is_new {
            context.require_keyring()?.record_person(&key);
        }
        match register_name(&context, &name).await {
            Ok(()) => {}
            Err(failure) if failure.is_rejection() => match context.registered_name().await {
                // Registering one's own name again succeeds.
                Ok(Some(current_name)) if current_name == name => {}
                current_name => {
                    // Delete the new key only if it certainly has no name. Deleting a registered
                    // key would lose that name forever.
                    if (is_new || is_adopted) && matches!(current_name, Ok(None)) {
                        context.delete_unregistered_key()?;
                    }
                    return Err(offer_linking(&context, failure));
                }
            },
            Err(failure) if failure.is_pending() => return Err(failure),
            // A concurrent command for the same name may have sent this request and consumed its
            // outcome.
            Err(failure) if !is_registered(&context, &name).await => return Err(failure),
            Err(_) => {}
        }
        identities.set_default(&name)?;
        context.maintain_keys().await;
        let code_for = create_code(&context).await.then(|| name.clone());
        let result = json!({"name": name, "key": key.to_hex(), "file": file.to_string_lossy()});
        let text = format!("{name} is registered; the key is in {}", file.display());
        Ok(CommandOutput { code_for, ..CommandOutput::new(result, text) })
    }
}

/// Registers the name. If the chat requires an invitation, uses one that this directory can
/// provide.
async fn register_name(context: &CommandContext, name: &str) -> Result<(), CommandError> {
    // G74: a request that lacks the required invitation would wait for the strangers' budget, and
    // the key's later requests would wait behind it.
    if context.folder.committee()?.committee.demo {
        context.execute_plain(None, &ChatOperation::Register { name: name.into() }).await?;
        return Ok(());
    }
    context.require_newest_rules().await?;
    // Do not use up an invitation for a key that already has a name.
    if let Some(current_name) = context.registered_name().await? {
        let refusal = Refusal::AlreadyRegistered(current_name);
        return Err(CommandError::with_code(refusal.code(), &refusal.to_string()));
    }
    let mut tries = 0;
    loop {
        let link = local_invitation::local_invitation(context).await?;
        let Err(failure) = context.join_unencrypted(&link).await.map_err(CommandError::from) else {
            return Ok(());
        };
        // A concurrent command may have used the same invitation first.
        tries += 1;
        let is_used_up = failure.is_rejection()
            && context.invitation_status(&link).await?.state == InvitationState::UsedUp;
        if !is_used_up || tries > MAX_REPLICAS {
            return Err(failure);
        }
    }
}

/// Returns true if the user's key has this name. Polls briefly, in case the registration was only
/// just committed.
async fn is_registered(context: &CommandContext, name: &str) -> bool {
    for _ in 0..POLLS_MAX {
        match context.registered_name().await {
            Ok(None) => sleep(POLL_INTERVAL).await,
            current_name => return matches!(current_name, Ok(Some(current_name)) if current_name == name),
        }
    }
    false
}
