//! Unprompted warnings about the user's devices: the recovery code was used, this device was
//! revoked, or another device has long been unused. Running `outvote chat devices` dismisses the
//! first and the last.

use super::labels::{describe_keys, short_key};
use crate::context::CommandContext;
use crate::error::CommandError;
use outvote::PublicKey;
use outvote_chat::ChatQuestion;
use outvote_chat::devices::{Chain, CodeUse};
use outvote_chat::import::LogTime;
use outvote_chat_client::devices::DeviceState;
use outvote_operator::unstable::console::note;
use outvote_util::clock::now_us;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a finished command waits for these warnings. On a timeout, the next command checks
/// again.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How often a long-running command checks for warnings while it cannot watch the user's devices.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How often it checks otherwise, because a device becomes unused without any change.
const CHECK_INTERVAL: Duration = Duration::from_hours(6);
/// How long a device may be unused before the user is asked about removing it.
const UNUSED_US: u64 = 90 * 24 * 3600 * 1_000_000;

/// Prints any warnings after a command, if the cluster responded to that command.
pub(crate) async fn warn_after(
    context: &CommandContext,
    outcome: Result<(), CommandError>,
) -> Result<(), CommandError> {
    if context.is_connected() && outcome.as_ref().err().is_none_or(CommandError::is_rejection) {
        let (found, _) = timeout(TIMEOUT, notices(context)).await.unwrap_or_default();
        found.iter().for_each(|notice| note(notice));
    }
    outcome
}

/// Runs `command`, and meanwhile prints each new warning once.
pub(crate) async fn warn_during<T>(context: &CommandContext, command: impl Future<Output = T>) -> T {
    tokio::select! {
        biased;
        ended = command => ended,
        never = warn_periodically(context) => match never {},
    }
}

async fn warn_periodically(context: &CommandContext) -> Infallible {
    let reader = loop {
        match context.reader().await {
            Ok(reader) => break reader,
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    };
    let queries = Vec::from_iter(reader.key().map(|_| ChatQuestion::MyDevices {}));
    let mut changes = reader.changes(queries, POLL_INTERVAL);
    let mut report = BTreeSet::new();
    loop {
        let (found, is_checked) = notices(context).await;
        for notice in found {
            if report.insert(notice.clone()) {
                note(&notice);
            }
        }
        // The watch does not report a change again if its check has failed.
        let pause = if is_checked { CHECK_INTERVAL } else { POLL_INTERVAL };
        let _ = timeout(pause, changes.changed()).await;
    }
}

/// Returns the warnings, and false if the check has failed in a way that a retry may fix.
async fn notices(context: &CommandContext) -> (Vec<String>, bool) {
    let Ok(reader) = context.reader().await else { return (Vec::new(), false) };
    let Ok(report) = reader.own_devices().await else { return (Vec::new(), false) };
    let (Some(me), Some(report)) = (reader.key(), report) else { return (Vec::new(), true) };
    match DeviceState::verify(context, &reader, report).await {
        Ok(own) => (describe_warnings(&own, &me), true),
        Err(failure) => {
            (vec![format!("your devices could not be checked: {failure}")], failure.is_rejection())
        }
    }
}

fn describe_warnings(own: &DeviceState, me: &PublicKey) -> Vec<String> {
    let DeviceState { report, chain, .. } = own;
    let (list, seen_us) = own.last_review();
    // K2: report every use of the recovery code, even if the device list ended up unchanged.
    let uses = chain.code_uses().iter().filter(|used| used.list > list);
    let advice =
        "If this was not you, run `outvote chat devices` and remove the devices that you do not recognise";
    let mut notices: Vec<_> = uses.map(|used| format!("{}. {advice}", code_used(chain, used))).collect();
    if let Some(revocation) = chain.key(me).and_then(|record| record.struck) {
        notices.push(format!(
            "this device was removed by {}, {} UTC. If you did not remove it, get your name back with `outvote chat \
             recover --alone`, or with `outvote chat devices vote` on two older devices. To join under another name, \
             run `outvote chat join LINK --as NAME`",
            describe_keys(chain, &[revocation.by]),
            LogTime::of_agreed(revocation.time.0),
        ));
        return notices;
    }
    let is_other_device = |key: &PublicKey| key != me && chain.key(key).is_some_and(|record| !record.is_code);
    let unused = report
        .used
        .iter()
        .filter(|used| (seen_us..now_us()).contains(&used.time_us.saturating_add(UNUSED_US)));
    notices.extend(unused.filter(|used| is_other_device(&used.key)).map(|used| {
        let device = describe_keys(chain, &[used.key]);
        let key = short_key(&used.key);
        format!("{device} has not been used for 90 days. Remove it with `outvote chat devices remove {key}`, or run \
            `outvote chat devices` to keep it and dismiss this notice")
    }));
    notices
}

pub(super) fn code_used(chain: &Chain, used: &CodeUse) -> String {
    let by = if used.brought.is_empty() {
        String::new()
    } else {
        format!(" by {}", describe_keys(chain, &used.brought))
    };
    format!(
        "your recovery code ({}) was used{by}, {} UTC",
        short_key(&used.code),
        LogTime::of_agreed(used.time.0)
    )
}
