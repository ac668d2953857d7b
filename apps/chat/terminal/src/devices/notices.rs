//! Unprompted warnings about the user's devices: the recovery code was used, this device was
//! revoked, or another device has long been unused. Running `outvote chat devices` dismisses the
//! first and the last.

use super::own::{Own, called, short};
use crate::speaker::Speaker;
use outvote_chat::devices::{Chain, CodeUse};
use outvote_chat::import::LogTime;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_command::time_words::now_us;
use outvote_types::PublicKey;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a finished command waits for these warnings. On a timeout, the next command checks
/// again.
const PATIENCE: Duration = Duration::from_secs(3);
/// How often a long-running command checks for warnings.
const EVERY: Duration = Duration::from_secs(5);
/// How long a device may be unused before the user is asked about removing it.
const UNUSED_US: u64 = 90 * 24 * 3600 * 1_000_000;

/// Prints any warnings after a command, if the cluster responded to that command.
pub(crate) async fn tell_after(speaker: &Speaker, outcome: Result<(), Failure>) -> Result<(), Failure> {
    if speaker.has_links() && outcome.as_ref().err().is_none_or(Failure::is_rejection) {
        timeout(PATIENCE, notices(speaker)).await.unwrap_or_default().iter().for_each(|notice| note(notice));
    }
    outcome
}

/// Runs `command`, and meanwhile prints each new warning once.
pub(crate) async fn tell_during<T>(speaker: &Speaker, command: impl Future<Output = T>) -> T {
    tokio::select! {
        biased;
        ended = command => ended,
        never = keep_telling(speaker) => match never {},
    }
}

async fn keep_telling(speaker: &Speaker) -> Infallible {
    let mut told = BTreeSet::new();
    loop {
        for notice in notices(speaker).await {
            if told.insert(notice.clone()) {
                note(&notice);
            }
        }
        sleep(EVERY).await;
    }
}

async fn notices(speaker: &Speaker) -> Vec<String> {
    let Ok(reader) = speaker.reader().await else { return Vec::new() };
    let (Some(me), Ok(Some(told))) = (reader.key(), reader.own_devices().await) else { return Vec::new() };
    match Own::checked(speaker, &reader, told).await {
        Ok(own) => in_words(&own, &me),
        Err(failure) => vec![format!("your devices could not be checked: {failure}")],
    }
}

fn in_words(Own { told, chain, seen: (list, seen_us) }: &Own, me: &PublicKey) -> Vec<String> {
    // K2: report every use of the recovery code, even if the device list ended up unchanged.
    let uses = chain.code_uses().iter().filter(|used| used.list > *list);
    let advice = "Not you? `outvote chat devices` shows what to remove";
    let mut notices: Vec<_> = uses.map(|used| format!("{}. {advice}", code_used(chain, used))).collect();
    if let Some(struck) = chain.key(me).and_then(|known| known.struck) {
        notices.push(format!(
            "this device was removed by {}, {} UTC. Not by you? `outvote chat recover --alone` takes your name back, and so \
             does `outvote chat devices vote` on two older devices",
            called(chain, &[struck.by]),
            LogTime::of_agreed(struck.time.0),
        ));
        return notices;
    }
    let is_other_device = |key: &PublicKey| key != me && chain.key(key).is_some_and(|known| !known.is_code);
    let unused = told
        .used
        .iter()
        .filter(|used| (*seen_us..now_us()).contains(&used.time_us.saturating_add(UNUSED_US)));
    notices.extend(unused.filter(|used| is_other_device(&used.key)).map(|used| {
        let (device, key) = (called(chain, &[used.key]), short(&used.key));
        format!("{device} was not used for 90 days. `outvote chat devices remove {key}` removes it, `outvote chat devices` keeps it")
    }));
    notices
}

pub(super) fn code_used(chain: &Chain, used: &CodeUse) -> String {
    let by =
        if used.brought.is_empty() { String::new() } else { format!(" by {}", called(chain, &used.brought)) };
    format!(
        "your recovery code ({}) was used{by}, {} UTC",
        short(&used.code),
        LogTime::of_agreed(used.time.0)
    )
}
