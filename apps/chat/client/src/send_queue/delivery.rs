//! Sends operations in the order in which they were typed, exactly once, and encrypted if their
//! room is. Everything that commands send passes through this module.

use super::unsent::{Unsent, Waiting};
use super::{Device, Keyring};
use crate::speaker::Speaker;
use crate::waited;
use outvote_chat::sealed::{Sealed, is_drawn_name};
use outvote_chat::{Access, ChatAnswer, ChatOperation, Opens};
use outvote_command::failure::{Failure, USAGE};
use outvote_command::identities::UNSENT;
use outvote_command::output::note;
use outvote_types::{Digest, Sequence};
use std::path::Path;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The delay before retrying a failed attempt.
const RETRY: Duration = Duration::from_millis(300);
/// If connecting fails within this time, as it does for a stopped demo, the operation is not
/// queued.
const AT_ONCE: Duration = Duration::from_millis(1_200);

/// A committed operation.
pub(crate) struct Sent {
    pub(crate) answer: ChatAnswer,
    pub(crate) sequence: Sequence,
    /// The operation's bytes as they appear in the block.
    pub(crate) said: Vec<u8>,
}

/// Returns the room that an operation refers to.
pub(super) fn room_of(operation: &ChatOperation) -> Option<&str> {
    match operation {
        ChatOperation::CreateTicket { opens: Opens::Room { room, .. }, .. } => Some(room),
        operation => operation.room(),
    }
}

/// Returns true if the operation can be sent unchanged, whatever has happened in its room
/// meanwhile.
fn is_plain(operation: &ChatOperation, keyring: &Keyring) -> bool {
    use ChatOperation::{Admit, CreateRoom, CreateTicket, Invite, Post, PostContent, RenameRoom};
    let Some(room) = room_of(operation) else { return true };
    let (is_public, is_known) = (keyring.is_public(room), keyring.read(|kept| kept.rooms.contains_key(room)));
    match operation {
        CreateRoom { .. } => !(is_known && is_drawn_name(room)),
        Admit { .. } | CreateTicket { .. } => false,
        Post { .. } | PostContent { .. } | Invite { .. } | RenameRoom { .. } => is_public,
        // An unknown name may be an encrypted room's title, which must never appear in a block.
        _ => is_public || is_known,
    }
}

/// Returns true for operations that the encryption layer generated. Their outcomes are not
/// reported, because the user hears about the operation that they typed instead.
pub(crate) fn is_told_otherwise(operation: &[u8]) -> bool {
    use ChatOperation::{Admit, PostContent, RequestKeys, RotateKey, SetEncryptionKey, ShareKeys};
    match ChatOperation::decode(operation) {
        Ok(PostContent { content, .. }) => Sealed::is_kind_of(&content),
        Ok(
            Admit { .. } | RotateKey { .. } | RequestKeys { .. } | ShareKeys { .. } | SetEncryptionKey { .. },
        ) => true,
        _ => false,
    }
}

/// K8: returns a substitute for a stale encrypted message, which consumes its nonce and is always
/// rejected. Replicas would also reject the message if a member has left since, but a lying replica
/// could pass it on to that member.
pub(crate) fn stand_in(operation: &[u8]) -> Option<Vec<u8>> {
    match ChatOperation::decode(operation) {
        Ok(ChatOperation::PostContent { room, content, .. }) if Sealed::is_kind_of(&content) => {
            Some(ChatOperation::HideMessage { room, index: u64::MAX }.encode())
        }
        _ => None,
    }
}

/// Records in the queue directory `unsent` that an operation from the outbox was rejected.
pub(crate) fn note_refused(unsent: &Path, operation: &[u8]) {
    if let Ok(ChatOperation::PostContent { content, .. }) = ChatOperation::decode(operation) {
        Unsent(unsent.into()).note_refused(&Digest::of(&content));
    }
}

/// Sends an operation after all pending ones, without a timeout. The operation is saved to disk
/// first.
pub(crate) async fn send(speaker: &Speaker, operation: &ChatOperation) -> Result<Sent, Failure> {
    let (sender, unsent) = (speaker.sender()?, Unsent(speaker.file(UNSENT)?));
    let keyring = speaker.keyring()?;
    if unsent.numbers().is_empty() && keyring.as_ref().is_none_or(|keyring| is_plain(operation, keyring)) {
        let sent = speaker.submit(None, operation).await?;
        if let (ChatOperation::CreateRoom { room, access: Access::Public }, Some(keyring)) =
            (operation, keyring)
        {
            keyring.note_public(room);
        }
        return Ok(sent);
    }
    timeout(AT_ONCE, sender.links()).await.ok().transpose()?;
    let is_unplaced = room_of(operation).is_some_and(|room| speaker.is_unplaced(room));
    let mut own = match unsent.keep(operation, is_unplaced) {
        Err(failure) if failure.code() != USAGE => {
            note(&format!("{failure}. This is sent all the same, and lost if there is no agreement now"));
            Waiting::in_memory(operation, is_unplaced)
        }
        kept => kept?,
    };
    send_before(speaker, &unsent, own.number()).await?;
    let sent = deliver(speaker, &mut own).await;
    own.finish()?;
    sent
}

/// Sends all pending operations, without a timeout.
pub(crate) async fn push(speaker: &Speaker) -> Result<(), Failure> {
    send_before(speaker, &Unsent(speaker.file(UNSENT)?), u64::MAX).await?;
    if speaker.sender()?.waiting()?.is_empty() { Ok(()) } else { flush(speaker).await }
}

async fn send_before(speaker: &Speaker, unsent: &Unsent, end: u64) -> Result<(), Failure> {
    for number in unsent.numbers().into_iter().filter(|number| *number < end) {
        let Some(mut waiting) = unsent.take(number).await? else { continue };
        let was_tried = !waiting.attempts.is_empty();
        let sent = deliver(speaker, &mut waiting).await;
        // If the operation had reached the outbox unchanged, the outbox has already reported its
        // outcome.
        let is_sealed = room_of(&waiting.operation).is_some_and(|room| speaker.is_sealed(room));
        let is_post =
            matches!(waiting.operation, ChatOperation::Post { .. } | ChatOperation::PostContent { .. });
        if !was_tried || is_sealed && (is_post || sent.is_ok()) {
            speaker.hear(sent.is_err(), &waited::of_unsent(&waiting.operation, sent.map(|sent| sent.answer)));
        }
        waiting.finish()?;
    }
    Ok(())
}

/// Waits until everything now in the outbox has an outcome, so that any pending removal of a member
/// has taken effect.
async fn flush(speaker: &Speaker) -> Result<(), Failure> {
    let sender = speaker.sender()?;
    let before = sender.waiting()?;
    // Poll, because `Sender::flush` skips requests that other tasks are handling.
    let is_left = || Ok::<_, Failure>(sender.waiting()?.iter().any(|operation| before.contains(operation)));
    while is_left()? {
        sender.flush().await?;
        if is_left()? {
            sleep(RETRY).await;
        }
    }
    Ok(())
}

/// Retries until the operation is committed or finally rejected.
async fn deliver(speaker: &Speaker, waiting: &mut Waiting) -> Result<Sent, Failure> {
    let mut told = String::new();
    loop {
        let attempt = async {
            flush(speaker).await?;
            Device::speaking(speaker).await?.carry_out(speaker, waiting).await
        };
        match attempt.await {
            Err(failure) if failure.is_refusal("key-outdated") || failure.is_refusal("roster-changed") => {}
            Err(failure) if failure.is_refusal("text-not-sealed") || failure.is_refusal("expired") => {}
            Err(failure) if !failure.is_rejection() && failure.code() != USAGE => {
                if !failure.is_pending() && told != failure.to_string() {
                    told = failure.to_string();
                    note(&format!("{told}; trying again"));
                }
            }
            done => return done,
        }
        sleep(RETRY).await;
    }
}
