//! A messenger on `Peer` and SQLite, for the test that lives through a month.
//!
//! It takes one order from each line of its input, and prints one line when that order is done.
//! Its screen is its database. Its user approves every proposal.
#![allow(clippy::print_stdout, reason = "the test reads the replies")]

mod network;
mod rules;

use network::{key_pair, number_of};
use outvote::committee::ReplicaId;
use outvote::peer::{Card, Event, GroupKind};
use outvote::prelude::*;
use outvote::replica::Status;
use rules::{Chat, Command};
use rusqlite::Connection;
use std::path::Path;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const SCHEMA: &str = "
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS messages (id INTEGER PRIMARY KEY, text TEXT);
    CREATE TABLE IF NOT EXISTS facts (name TEXT PRIMARY KEY, value TEXT);
    DELETE FROM facts WHERE name = 'health';
";

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [directory, me, first_port, version, backup @ ..] = &arguments[..] else {
        return Err("usage: DIRECTORY NUMBER FIRST_PORT VERSION [BACKUP]".into());
    };
    let directory = Path::new(directory);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let peer = runtime.block_on(async {
        if let [backup] = backup {
            Peer::restore(directory.join("outvote"), Chat(version.clone()), Some(backup.into())).await?;
        }
        let transport = network::listen(me.parse()?, first_port.parse()?).await?;
        Result::Ok(
            Peer::open(directory.join("outvote"), Chat(version.clone()), key_pair(me.parse()?), transport)
                .await?,
        )
    })?;
    let database = Connection::open(directory.join("screen.sqlite"))?;
    database.execute_batch(SCHEMA)?;
    let reader = peer.clone();
    std::thread::spawn(move || {
        if let Err(error) = follow(&reader, database) {
            println!("failed: {error}");
        }
    });
    println!("ready");
    for line in std::io::stdin().lines() {
        let line = line?;
        let peer = peer.clone();
        runtime.spawn(async move {
            let reply = obey(&peer, &line.split(' ').collect::<Vec<_>>()).await;
            println!("{}", reply.unwrap_or_else(|error| format!("failed: {error}")));
        });
    }
    runtime.block_on(peer.stop());
    Ok(())
}

async fn obey(peer: &Peer<Chat>, words: &[&str]) -> Result<String> {
    let key = |friend: &str| friend.parse().map(|friend| key_pair(friend).public_key());
    let cards =
        |texts: &[&str]| texts.iter().map(|text| text.parse()).collect::<std::result::Result<Vec<Card>, _>>();
    match words {
        ["say", text] => return Ok(peer.send(Command::Say((*text).into())).await?.to_string()),
        ["card"] => return Ok(peer.card().to_string()),
        ["pending"] => return Ok(peer.pending().await?.len().to_string()),
        ["voters"] => {
            return Ok(format!("{:?}", peer.voters().iter().filter_map(number_of).collect::<Vec<_>>()));
        }
        ["votes"] => {
            let replica = peer.replica()?;
            return Ok(replica
                .place()
                .is_some_and(|me| replica.status().entered.contains(&me.0))
                .to_string());
        }
        ["executed"] => return Ok(peer.replica()?.last_executed().borrow().0.to_string()),
        ["oldest"] => {
            let replica = peer.replica()?;
            let client = replica.client_builder().connect().await?;
            let status = client.inspect(replica.place().unwrap_or(ReplicaId(0)), "status").await?;
            return Ok(Status::from_json(status)
                .and_then(|status| status.oldest_block)
                .unwrap_or(0)
                .to_string());
        }
        ["edit", id, text] => drop(peer.send(Command::Edit(id.parse()?, (*text).into())).await?),
        ["delete", id] => drop(peer.send(Command::Delete(id.parse()?)).await?),
        ["found", texts @ ..] => drop(peer.found_as(GroupKind::Demo, &cards(texts)?).await?),
        ["add", friend] => peer.add(key(friend)?).await?,
        ["invite", path] => std::fs::write(path, peer.invitation().await?.to_string())?,
        ["join", path, voters @ ..] => {
            let voters = voters.iter().map(|voter| key(voter)).collect::<std::result::Result<Vec<_>, _>>()?;
            peer.join_as(GroupKind::Demo, &std::fs::read_to_string(path)?.parse()?, voters).await?;
        }
        ["propose", leaver, card] => peer.propose(&[key(leaver)?], &cards(&[*card])?)?,
        ["backup", path] => peer.back_up(*path).await?,
        ["lie"] => peer.lie(Some(Lie::Equivocate)).await?,
        ["repent"] => peer.lie(None).await?,
        _ => return Err(format!("unknown order {words:?}").into()),
    }
    Ok("done".into())
}

fn follow(peer: &Peer<Chat>, mut database: Connection) -> Result<()> {
    let stored: Option<String> =
        database.query_row("SELECT max(value) FROM facts WHERE name = 'cursor'", [], |row| row.get(0))?;
    let mut events = peer.events(stored.map_or(Ok(Cursor::START), |text| text.parse())?);
    let name = |key: &PublicKey| number_of(key).map_or("?".into(), |friend| friend.to_string());
    while let Some(event) = events.blocking_next() {
        let transaction = database.transaction()?;
        for id in event.ended() {
            transaction.execute("DELETE FROM facts WHERE name = ?", [format!("grey {id}")])?;
        }
        let fact = match event {
            Event::Data { rows, cursor, replaces_all, .. } => {
                if replaces_all {
                    transaction.execute("DELETE FROM messages", [])?;
                }
                for (id, text) in rows {
                    match text {
                        Some(text) => transaction
                            .execute("REPLACE INTO messages VALUES (?, ?)", (id.cast_signed(), text))?,
                        None => {
                            transaction.execute("DELETE FROM messages WHERE id = ?", [id.cast_signed()])?
                        }
                    };
                }
                ("cursor".into(), cursor.to_string())
            }
            Event::Health(health) => ("health".into(), health.describe(name)),
            Event::Liar { who, .. } => (format!("liar {}", name(&who)), String::new()),
            Event::Members(_) => ("members".into(), event.describe(name)),
            Event::Tolerance { .. } => ("tolerance".into(), event.describe(name)),
            Event::VoteLost => ("lost vote".into(), String::new()),
            // The others' approvals may have been enough, and the proposal is then gone.
            Event::Proposal(proposal) => ("approval".into(), format!("{:?}", peer.approve(&proposal))),
            Event::Unconfirmed { id, .. } | Event::Conflict { id, .. } | Event::Deferred { id } => {
                (format!("grey {id}"), String::new())
            }
            Event::Rejected { .. } | Event::OutcomeUnknown { .. } | Event::Cancelled { .. } => {
                ("failure".into(), event.to_string())
            }
            Event::Failed(error) => return Err(error.into()),
        };
        transaction.execute("REPLACE INTO facts VALUES (?, ?)", fact)?;
        transaction.commit()?;
    }
    Ok(())
}
