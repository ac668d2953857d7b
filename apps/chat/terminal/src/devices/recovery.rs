//! `outvote chat devices code` and `outvote chat recover`.

use super::input;
use super::labels::describe_keys;
use super::removing::active_code_warning;
use super::setup::{Label, check_folder};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote::PublicKey;
use outvote::protocol::WallTime;
use outvote_chat::devices::{Chain, RecoveryCode};
use outvote_chat::terminal::escape_name;
use outvote_chat_client::devices::{DeviceState, Recovery};
use outvote_chat_client::session::ChatSession;
use outvote_operator::unstable::console::note;
use serde_json::json;

const NOT_YOURS: &str =
    "that is not your recovery code. Check it for typing mistakes: it has 28 letters and digits";
pub(super) const OLDER_CODE: &str = "Your recovery code was made by an older version of Outvote. It works, but it cannot \
    detect replicas that conspire to restore the wrong person. Replace it with `outvote chat devices code`.";

/// Creates a recovery code, which restores your name, rooms and messages if you lose all your
/// devices.
///
/// If you have not saved the code that joining created, this shows that code, and deletes its file.
/// Otherwise the new code replaces your previous one. It is shown only once, and is not kept.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices code")]
pub(super) struct Code {}

/// Gets your name back with your recovery code.
///
/// The code is read from standard input (at most 64 KiB), so that it stays out of your shell's
/// history. It may span several lines. All your devices are notified.
#[derive(Debug, Args)]
#[command(after_help = if cfg!(windows) {
    "Example: outvote chat recover\n         Get-Content code.txt | outvote chat recover --alone"
} else {
    "Example: outvote chat recover\n         outvote chat recover --alone < code.txt"
})]
pub(crate) struct Recover {
    /// Also removes all your other devices and recovery codes. Use this after a theft.
    #[arg(long)]
    alone: bool,
    /// Cancels this code permanently and shows a new one. Use this if somebody else may have seen
    /// the code.
    #[arg(long)]
    new_code: bool,
    #[command(flatten)]
    label: Label,
}

pub(super) fn format_code(code: &RecoveryCode) -> String {
    format!("{code}\nKeep this recovery code on paper. Anyone who finds it could become you.")
}

/// G40: warns if the new code cannot override a thief yet.
fn new_code_warning(chain: &Chain, code: &RecoveryCode) -> Option<String> {
    let is_ready = chain.key(&code.keys().public_key()).is_some_and(|record| record.votes_at_once);
    (!is_ready).then(|| {
        "The code restores your name from now on, but it protects you against a thief only after seven days. Until \
         then, anyone who steals one of your devices can remove the code permanently."
            .into()
    })
}

/// Shows the new code even if its device list is still pending. That list will be sent later.
fn show_pending_code(
    code: Option<&RecoveryCode>,
    failure: CommandError,
) -> Result<CommandOutput, CommandError> {
    let Some(code) = code.filter(|_| failure.is_pending()) else { return Err(failure) };
    let text = format!(
        "{}\nThis code works once the pending request is committed. Keep your old code until then.",
        format_code(code)
    );
    Ok(CommandOutput {
        failure: Some(failure),
        shown_code: Some(code.keys().public_key()),
        ..CommandOutput::new(json!({"code": code.to_string()}), text)
    })
}

impl Code {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        context.settle_device_list().await?;
        if context.unsaved_recovery_code()?.is_some()
            && let Some(code) = Box::pin(context.ensure_recovery_code()).await?
        {
            let key = code.keys().public_key();
            let value = json!({"code": code.to_string(), "key": key.to_hex()});
            return Ok(CommandOutput {
                shown_code: Some(key),
                ..CommandOutput::new(value, format_code(&code))
            });
        }
        let mut own = DeviceState::of(context).await?;
        let old: Vec<_> =
            own.chain.listed().filter(|(_, record)| record.is_code).map(|(key, _)| *key).collect();
        let code = RecoveryCode::generate();
        if let Err(failure) = own.replace_recovery_code(context, &code).await {
            return show_pending_code(Some(&code), failure.into());
        }
        let key = code.keys().public_key();
        let now = WallTime(context.cluster_now_us().await);
        let text = std::iter::once(format_code(&code))
            .chain(new_code_warning(&own.chain, &code))
            .chain(active_code_warning(&own.chain, &old, now));
        let output = CommandOutput::new(
            json!({"code": code.to_string(), "key": key.to_hex()}),
            text.collect::<Vec<_>>().join("\n"),
        );
        let failure = context.share_room_keys(key).await.err().map(Into::into);
        Ok(CommandOutput { failure, shown_code: Some(key), ..output })
    }
}

impl Recover {
    pub(crate) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        check_folder(context)?;
        let code = input::recovery_code().await?.ok_or_else(|| CommandError::usage(NOT_YOURS))?;
        let (mut own, is_proven) = DeviceState::of_recovery_code(context, &code).await?;
        if context.for_user(&own.report.name).settle_device_list().await? {
            (own, _) = DeviceState::of_recovery_code(context, &code).await?;
        }
        if !is_proven {
            note(OLDER_CODE);
        }
        if self.alone {
            announce_removal(&context.for_user(&own.report.name), &own.chain, &code);
        }
        let fresh = self.new_code.then(RecoveryCode::generate);
        let recovery = Recovery::new(&code, fresh.as_ref(), self.alone);
        let code_for = self.new_code.then(|| own.report.name.clone());
        let restored = match recovery.add_this_device(context, &mut own, self.label.label.as_deref()).await {
            Ok(restored) => restored,
            Err(failure) => {
                let output = show_pending_code(fresh.as_ref(), failure.into())?;
                return Ok(CommandOutput { code_for, ..output });
            }
        };
        let failure = recovery.restore_room_keys(&restored).await.err().map(Into::into);
        let output = recovery_output(&own, restored.device_key()?, fresh.as_ref());
        let shown_code = fresh.as_ref().map(|code| code.keys().public_key());
        Ok(CommandOutput { failure, code_for, shown_code, ..output })
    }
}

/// Names the devices and codes that `--alone` is about to remove.
fn announce_removal(restored: &ChatSession, chain: &Chain, code: &RecoveryCode) {
    let kept_keys = [Some(code.keys().public_key()), restored.device_key().ok()];
    let removed: Vec<_> =
        chain.listed().map(|(key, _)| *key).filter(|key| !kept_keys.contains(&Some(*key))).collect();
    if !removed.is_empty() {
        note(&format!(
            "These devices and codes will lose access to your name: {}",
            describe_keys(chain, &removed)
        ));
    }
}

fn recovery_output(
    DeviceState { report: output, chain, .. }: &DeviceState,
    me: PublicKey,
    fresh: Option<&RecoveryCode>,
) -> CommandOutput {
    let mut lines = vec![format!("welcome back, {}", escape_name(&output.name))];
    let others: Vec<_> =
        chain.listed().filter(|(key, record)| **key != me && !record.is_code).map(|(key, _)| *key).collect();
    if !others.is_empty() {
        lines.push(format!(
            "your other devices: {}. If one is lost, remove it with `outvote chat devices remove DEVICE`",
            describe_keys(chain, &others)
        ));
    }
    lines.extend(fresh.map(format_code));
    lines.extend(fresh.and_then(|code| new_code_warning(chain, code)));
    let code = fresh.map(ToString::to_string);
    CommandOutput::new(
        json!({"name": output.name, "person": output.person.to_hex(), "device": me.to_hex(), "code": code}),
        lines.join("\n"),
    )
}
