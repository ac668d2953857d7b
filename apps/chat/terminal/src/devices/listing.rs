//! Lists a user's devices and recovery codes, one per line.

use super::labels::{describe_keys, label, short_key};
use super::notices;
use super::recovery::OLDER_CODE;
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use outvote::PublicKey;
use outvote::protocol::WallTime;
use outvote_chat::devices::{Chain, DeviceRecord, KeyUsed};
use outvote_chat::import::LogTime;
use outvote_chat::{ChatOperation, SignedOperation};
use outvote_chat_client::devices::DeviceState;
use serde_json::{Value, json};

pub(super) async fn own(context: &CommandContext) -> Result<CommandOutput, CommandError> {
    let mut own = DeviceState::of(context).await?;
    let me = context.device_key()?;
    let mut output = listed(&own.chain, Some(me), &own.report.used, WallTime(context.cluster_now_us().await));
    let mut lines: Vec<_> =
        own.chain.code_uses().iter().map(|used| notices::code_used(&own.chain, used)).collect();
    lines.extend(own.report.ballots.iter().filter_map(|ballot| describe_vote(&own.chain, ballot)));
    if !own.chain.listed().any(|(_, record)| record.is_code) {
        lines.push(
            "you have no recovery code, so losing all your devices would mean losing your name. Create one \
            with `outvote chat devices code`"
                .into(),
        );
    }
    if context.unsaved_recovery_key()?.is_some_and(|key| own.chain.key(&key).is_some()) {
        lines.push(
            "your recovery code exists only on this disk. Show it with `outvote chat devices code`".into(),
        );
    }
    if own.chain.listed().any(|(_, record)| record.is_code && record.label.is_empty()) {
        lines.push(OLDER_CODE.into());
    }
    output.text = std::iter::once(output.text).chain(lines).collect::<Vec<_>>().join("\n");
    output.value["standing"] = json!(own.report.standing);
    own.mark_reviewed(context);
    Ok(output)
}

pub(super) async fn of(context: &CommandContext, person: &str) -> Result<CommandOutput, CommandError> {
    context.device_key()?;
    let chain = context.devices_of(context.resolve_recipient(person).await?).await?;
    Ok(listed(&chain, None, &[], WallTime(context.cluster_now_us().await)))
}

fn describe_vote(chain: &Chain, ballot: &SignedOperation) -> Option<String> {
    chain.key(&ballot.author)?;
    let ChatOperation::SetDevices { list } = ballot.verify()? else { return None };
    let keys: Vec<_> = list.keys().map(|(listed, _)| listed.key).collect();
    Some(format!(
        "{} votes to keep only {}",
        describe_keys(chain, &[ballot.author]),
        describe_keys(chain, &keys)
    ))
}

fn listed(chain: &Chain, me: Option<PublicKey>, used: &[KeyUsed], now: WallTime) -> CommandOutput {
    let mut keys: Vec<_> = chain.keys().collect();
    keys.sort_by_key(|(_, record)| (record.struck.is_some(), record.is_code, record.age));
    let used = |key: &PublicKey| used.iter().find(|used| used.key == *key).map(|used| used.time_us);
    let line = |(key, record): &(&PublicKey, &DeviceRecord)| {
        let state = match (record.struck, used(key)) {
            (Some(revocation), _) => {
                let votes = if chain.has_vote(key, now) {
                    "; it can still vote in a recovery override (`outvote chat devices vote`)"
                } else {
                    ""
                };
                format!(
                    "removed {} UTC by {}{votes}",
                    LogTime::of_agreed(revocation.time.0),
                    describe_keys(chain, &[revocation.by])
                )
            }
            _ if record.is_code => format!("created {} UTC", LogTime::of_agreed(record.since.0)),
            (None, Some(time_us)) => format!("last used {} UTC", LogTime::of_agreed(time_us)),
            (None, None) => "in use".into(),
        };
        format!(
            "{}  {}{}: {state}",
            short_key(key),
            label(record),
            if me == Some(**key) { " (this one)" } else { "" }
        )
    };
    let value = |(key, record): &(&PublicKey, &DeviceRecord)| {
        // Hide a recovery code's label: it is not a readable name, but a tag that proves which
        // user created the code.
        let label = if record.is_code { "" } else { &record.label };
        json!({
            "key": key.to_hex(), "label": label, "is_code": record.is_code, "is_this": me == Some(**key),
            "since_us": record.since.0, "used_us": used(key), "removed_by": record.struck.map(|revocation| revocation.by.to_hex()),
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
    CommandOutput::new(value, keys.iter().map(line).collect::<Vec<_>>().join("\n"))
}
