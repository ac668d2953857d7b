//! Lists a user's devices and recovery codes, one per line.

use super::notices;
use super::own::{Own, called, catch_up, label, short};
use super::recovery::OLDER_CODE;
use crate::speaker::Speaker;
use crate::told::Told;
use outvote_chat::devices::{Chain, KeyUsed, Known};
use outvote_chat::import::LogTime;
use outvote_chat::{ChatOperation, SignedOperation};
use outvote_command::failure::Failure;
use outvote_command::time_words::now_us;
use outvote_types::{PublicKey, WallTime};
use serde_json::{Value, json};

pub(super) async fn own(speaker: &Speaker) -> Result<Told, Failure> {
    let mut own = Own::of(speaker).await?;
    let me = speaker.sender()?.key();
    let mut told = listed(&own.chain, Some(me), &own.told.used, WallTime(speaker.cluster_now_us().await));
    let mut lines: Vec<_> =
        own.chain.code_uses().iter().map(|used| notices::code_used(&own.chain, used)).collect();
    lines.extend(own.told.ballots.iter().filter_map(|ballot| waiting(&own.chain, ballot)));
    if !own.chain.listed().any(|(_, known)| known.is_code) {
        lines.push("no recovery code: if all devices are lost, so is your name. `outvote chat devices code` makes one".into());
    }
    if own.chain.listed().any(|(_, known)| known.is_code && known.label.is_empty()) {
        lines.push(OLDER_CODE.into());
    }
    told.words = std::iter::once(told.words).chain(lines).collect::<Vec<_>>().join("\n");
    told.value["standing"] = json!(own.told.standing);
    own.seen = (own.chain.number(), now_us());
    own.keep(speaker);
    Ok(told)
}

pub(super) async fn of(speaker: &Speaker, person: &str) -> Result<Told, Failure> {
    speaker.sender()?;
    let mut chain = Chain::new(speaker.key_of(person).await?);
    catch_up(speaker, &speaker.reader().await?, &mut chain, 0).await?;
    Ok(listed(&chain, None, &[], WallTime(speaker.cluster_now_us().await)))
}

fn waiting(chain: &Chain, ballot: &SignedOperation) -> Option<String> {
    chain.key(&ballot.author)?;
    let ChatOperation::SetDevices { list } = ballot.verify()? else { return None };
    let keys: Vec<_> = list.keys().map(|(listed, _)| listed.key).collect();
    Some(format!("{} votes to keep only {}", called(chain, &[ballot.author]), called(chain, &keys)))
}

fn listed(chain: &Chain, me: Option<PublicKey>, used: &[KeyUsed], now: WallTime) -> Told {
    let mut keys: Vec<_> = chain.keys().collect();
    keys.sort_by_key(|(_, known)| (known.struck.is_some(), known.is_code, known.age));
    let used = |key: &PublicKey| used.iter().find(|used| used.key == *key).map(|used| used.time_us);
    let line = |(key, known): &(&PublicKey, &Known)| {
        let state = match (known.struck, used(key)) {
            (Some(struck), _) => {
                let votes = if chain.has_vote(key, now) { "; it still has a vote" } else { "" };
                format!(
                    "removed {} UTC by {}{votes}",
                    LogTime::of_agreed(struck.time.0),
                    called(chain, &[struck.by])
                )
            }
            _ if known.is_code => format!("made {} UTC", LogTime::of_agreed(known.since.0)),
            (None, Some(time_us)) => format!("last used {} UTC", LogTime::of_agreed(time_us)),
            (None, None) => "in use".into(),
        };
        format!(
            "{}  {}{}: {state}",
            short(key),
            label(known),
            if me == Some(**key) { " (this one)" } else { "" }
        )
    };
    let value = |(key, known): &(&PublicKey, &Known)| {
        // The label of a recovery code is its owner tag, which is not meant for people.
        let label = if known.is_code { "" } else { &known.label };
        json!({
            "key": key.to_hex(), "label": label, "is_code": known.is_code, "is_this": me == Some(**key),
            "since_us": known.since.0, "used_us": used(key), "removed_by": known.struck.map(|struck| struck.by.to_hex()),
        })
    };
    let uses = chain.code_uses().iter().map(|used| {
        let brought: Vec<_> = used.brought.iter().map(PublicKey::to_hex).collect();
        json!({"code": used.code.to_hex(), "time_us": used.time.0, "brought": brought})
    });
    let value = json!({
        "person": chain.person().to_hex(), "list": chain.number(),
        "devices": keys.iter().map(value).collect::<Value>(), "code_uses": uses.collect::<Value>(),
    });
    Told::new(value, keys.iter().map(line).collect::<Vec<_>>().join("\n"))
}
