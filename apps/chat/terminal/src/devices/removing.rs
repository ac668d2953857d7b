//! `outvote chat devices remove` and `vote`.

use super::labels::{describe_keys, short_key};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote::PublicKey;
use outvote::protocol::WallTime;
use outvote_chat::devices::{Chain, DeviceRecord};
use outvote_chat::terminal::escape_name;
use outvote_chat_client::devices::DeviceState;
use outvote_operator::unstable::console::{confirm, note};
use serde_json::json;

/// The minimum number of hexadecimal digits in a key prefix that selects a device.
const DIGITS_MIN: usize = 4;

/// Removes devices or recovery codes, so that they can no longer read or write as you.
///
/// A removed device may keep the data that it has already received.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices remove 7f3a09c1")]
pub(super) struct Remove {
    /// The devices or codes to remove. Give each one's label, or the digits that `outvote chat
    /// devices` shows.
    #[arg(value_name = "DEVICE", required = true)]
    devices: Vec<String>,
    /// Does not ask before removing this device or your recovery code. Required in scripts.
    #[arg(long)]
    yes: bool,
}

/// Signs a recovery override, which keeps only the listed devices and codes. Run it on two devices.
///
/// The override takes effect when a second device runs the same command. It works even if a thief
/// has removed both devices, and it immediately cancels an unlisted recovery code that is newer
/// than they are.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices vote 7f3a09c1 b20e44d8")]
pub(super) struct Vote {
    /// The digits or labels of all devices and codes to keep. You can include ones that were
    /// removed.
    #[arg(value_name = "DEVICE", required = true)]
    devices: Vec<String>,
    /// Does not ask before leaving out this device or your recovery code. Required in scripts.
    #[arg(long)]
    yes: bool,
}

/// Resolves typed key prefixes and labels to keys, considering only the keys that pass the filter
/// `is_candidate`.
fn find(
    chain: &Chain,
    typed: &[String],
    is_candidate: fn(&PublicKey, &DeviceRecord) -> bool,
) -> Result<Vec<PublicKey>, CommandError> {
    let one = |typed: &String| {
        let digits = typed.to_ascii_lowercase();
        let keys = || chain.keys().filter(|(key, record)| is_candidate(key, record));
        // Key prefixes take priority, because a thief could label a device with the prefix of
        // another device's key.
        let mut found: Vec<_> = keys()
            .filter(|(key, _)| digits.len() >= DIGITS_MIN && key.to_hex().starts_with(&digits))
            .collect();
        if found.is_empty() {
            found.extend(keys().filter(|(_, record)| !typed.is_empty() && record.label == *typed));
        }
        match found[..] {
            [(key, _)] => Ok(*key),
            [] => Err(CommandError::usage(format!(
                "you have no device `{typed}`. Run `outvote chat devices` to list your devices"
            ))),
            _ => {
                let keys: Vec<_> = found.iter().map(|(key, _)| key.to_hex()).collect();
                Err(CommandError::usage(format!(
                    "`{typed}` matches several devices. Use one of these keys: {}",
                    keys.join(", ")
                )))
            }
        }
    };
    typed.iter().map(one).collect()
}

/// Formats the `devices vote` command that keeps these keys.
fn vote_command<'a>(keys: impl Iterator<Item = &'a PublicKey>) -> String {
    format!("`outvote chat devices vote {}`", keys.map(short_key).collect::<Vec<_>>().join(" "))
}

/// Returns a warning about those recovery codes in `removed` that can still sign an override,
/// because only one device revoked them.
pub(super) fn active_code_warning(chain: &Chain, removed: &[PublicKey], now: WallTime) -> Option<String> {
    let votes =
        |key: &&PublicKey| chain.key(key).is_some_and(|record| record.is_code) && chain.has_vote(key, now);
    let codes: Vec<_> = removed.iter().filter(votes).copied().collect();
    let command = vote_command(chain.listed().map(|(key, _)| key));
    (!codes.is_empty()).then(|| {
        format!(
            "{} still works for 90 days, in case a thief removed it. To disable the code now, run \
             {command} on two devices that were linked before the code was created, or use the code \
             yourself: `outvote chat recover --new-code`",
            describe_keys(chain, &codes)
        )
    })
}

/// Asks before removing this device or the last recovery code.
fn confirm_loss(
    own: &DeviceState,
    me: PublicKey,
    kept_keys: &[PublicKey],
    yes: bool,
) -> Result<(), CommandError> {
    let chain = &own.chain;
    let name = escape_name(&own.report.name);
    let is_code = |key: &PublicKey| chain.key(key).is_some_and(|record| record.is_code);
    if kept_keys.iter().all(is_code) {
        return Err(CommandError::usage(format!(
            "this would remove every device of {name}, and a name needs at least one. Add another device first with \
             `outvote chat devices add`"
        )));
    }
    let warning = if !kept_keys.contains(&me) {
        format!(
            "This removes the device that you are using. It will no longer read or write as {name}, and you will need \
             one of these to get back in: {}.",
            describe_keys(chain, kept_keys)
        )
    } else if chain.listed().any(|(_, record)| record.is_code) && !kept_keys.iter().any(is_code) {
        format!(
            "This removes your recovery code. Without one, losing your devices means losing the name {name}."
        )
    } else {
        return Ok(());
    };
    note(&warning);
    if !yes && confirm("Continue?") != Some(true) {
        return Err(CommandError::failed("nothing was changed. To continue in a script, pass --yes"));
    }
    Ok(())
}

impl Remove {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let mut own = DeviceState::of(context).await?;
        let me = context.device_key()?;
        let removed = find(&own.chain, &self.devices, |_, record| record.struck.is_none())?;
        let is_kept =
            |key: &PublicKey, record: &DeviceRecord| record.struck.is_none() && !removed.contains(key);
        if own.chain.listed().any(|(key, _)| *key == me) {
            let kept_keys: Vec<_> =
                own.chain.keys().filter(|(key, record)| is_kept(key, record)).map(|(key, _)| *key).collect();
            confirm_loss(&own, me, &kept_keys, self.yes)?;
        }
        own.revoke(context, &removed).await?;
        let chain = &own.chain;
        let mut lines = vec![format!(
            "removed {}. A removed device may keep the data that it has already received",
            describe_keys(chain, &removed)
        )];
        let mut added_keys: Vec<_> =
            removed.iter().flat_map(|key| chain.let_in_by(key)).filter(|key| *key != me).collect();
        added_keys.sort_unstable();
        added_keys.dedup();
        if !added_keys.is_empty() {
            lines.push(format!(
                "before its removal, it had added {}. Remove any of these that are not yours",
                describe_keys(chain, &added_keys)
            ));
        }
        lines.extend(active_code_warning(chain, &removed, WallTime(context.cluster_now_us().await)));
        let hex = |keys: &[PublicKey]| keys.iter().map(PublicKey::to_hex).collect::<Vec<_>>();
        Ok(CommandOutput::new(
            json!({"removed": hex(&removed), "let_in": hex(&added_keys), "list": chain.number()}),
            lines.join("\n"),
        ))
    }
}

impl Vote {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let mut own = DeviceState::of(context).await?;
        let me = context.device_key()?;
        let kept = find(&own.chain, &self.devices, |_, _| true)?;
        let now = WallTime(context.cluster_now_us().await);
        if !own.chain.has_vote(&me, now) {
            return Err(CommandError::rejected(
                "this device cannot vote to restore your devices. A device can vote only after it has been linked to \
                 your name for seven days. A removed device loses its vote after 90 days, or when older devices \
                 outvote it. Vote on two other devices, or run `outvote chat recover` with your recovery code",
            ));
        }
        confirm_loss(&own, me, &kept, self.yes)?;
        let removed: Vec<_> =
            own.chain.listed().map(|(key, _)| *key).filter(|key| !kept.contains(key)).collect();
        if !removed.is_empty() {
            note(&format!(
                "These devices and codes will lose access to your name: {}",
                describe_keys(&own.chain, &removed)
            ));
        }
        let is_code = |key: &&PublicKey| own.chain.key(key).is_some_and(|record| record.is_code);
        let codes = own.chain.keys().map(|(key, _)| key).filter(is_code).filter(|key| !kept.contains(key));
        let left_out: Vec<_> = codes.filter(|key| own.chain.has_vote(key, now)).copied().collect();
        let has_taken_effect = own.sign_override(context, &kept).await?;
        let mut text = if has_taken_effect {
            format!(
                "two devices have voted, so the override took effect and replaced your device list. You \
                 now have {}",
                describe_keys(&own.chain, &kept)
            )
        } else {
            format!(
                "your vote is recorded. It takes effect when a second device runs {}",
                vote_command(kept.iter())
            )
        };
        if !left_out.is_empty() {
            let codes = describe_keys(&own.chain, &left_out);
            text.push_str(&format!(
                "\nthis removes {codes}. Create a new one with `outvote chat devices code`"
            ));
        }
        Ok(CommandOutput::new(json!({"waits": !has_taken_effect, "list": own.chain.number()}), text))
    }
}
