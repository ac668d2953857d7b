//! A helper for tests and benchmarks that registers users in a new chat, as a replica's owner
//! would.

use outvote::NodeDir;
use outvote_chat_core::{ChatOperation, Invitation, LOBBY, MAX_GUESTS, Opens, owner_link_operation};
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::keys::sign_author;
use outvote_sdk::protocol::{Blob, Domain, Operation, WallTime};
use outvote_sdk::{Client, Digest, KeyPair, PublicKey};
use std::path::Path;
use std::sync::Arc;

/// Registers each session under its name and adds it to the lobby. The first user joins through the
/// owner link of the replica whose directory is `home`, becomes the lobby's owner, and invites the
/// others.
///
/// # Errors
/// Fails if the owner link has already been used, a name is taken, or the cluster does not respond.
pub async fn register_users(home: &Path, people: &[(Client, PublicKey, String)]) -> Result<(), String> {
    let Some((first, guests)) = people.split_first() else { return Ok(()) };
    let committee = &first.0.committee().committee;
    let member = NodeDir::new(home).keys().map_err(|error| error.to_string())?.consensus;
    let opening = owner_link_operation(committee, &member, WallTime(0))
        .ok_or("this replica directory does not belong to a member of the committee")?;
    let own = Arc::new(Invitation::of_machine(committee.cluster_id(), &member).ticket);
    let redeeming = |name: &String| ChatOperation::RedeemTicket {
        name: name.clone(),
        encryption_key: [0; 32],
        previous: Digest::ZERO,
    };
    execute_as(first, Some(&own), &opening).await?;
    execute_as(first, Some(&own), &redeeming(&first.2)).await?;
    execute_as(first, None, &ChatOperation::Join { room: LOBBY.into() }).await?;
    for guests in guests.chunks(MAX_GUESTS.into()) {
        let link = Arc::new(KeyPair::generate().map_err(|error| error.to_string())?);
        let key = link.public_key();
        let opens = Opens::room(LOBBY.into(), MAX_GUESTS);
        let until = WallTime(u64::MAX);
        execute_as(first, None, &ChatOperation::CreateTicket { key, opens, until, label: String::new() })
            .await?;
        for guest in guests {
            execute_as(guest, Some(&link), &redeeming(&guest.2)).await?;
        }
    }
    Ok(())
}

/// Submits an operation and waits for its outcome. If `link` is given, that key signs as the
/// author.
async fn execute_as(
    (client, session, name): &(Client, PublicKey, String),
    link: Option<&Arc<KeyPair>>,
    operation: &ChatOperation,
) -> Result<(), String> {
    let clients = Domain::clients(&client.committee().committee.cluster_id());
    let session = *session;
    let link = link.cloned();
    let payload = Blob::new(operation.encode()).unwrap_or_default();
    let submission = client.start_with(move |nonce| {
        let plain = Operation { author: None, query: false, payload: payload.clone() };
        let author =
            link.as_ref().map(|link| sign_author(&**link, &clients, &session, nonce, 0, &plain).into());
        vec![Operation { author, ..plain }]
    });
    let mut finished = submission.finished().await.map_err(|error| error.to_string())?;
    loop {
        finished = match finished.outcome {
            Outcome::Committed(_) => return Ok(()),
            Outcome::Rejected(reason) => return Err(format!("cannot register {name}: {}", reason.reason)),
            Outcome::Pending => client.retry(finished.ticket).await.map_err(|error| error.to_string())?,
        };
    }
}
