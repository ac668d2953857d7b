//! The one way out for all that commands send: in the order in which it was typed, each once, and
//! sealed where the room is.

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

/// The pause before something is tried again that did not work.
const RETRY: Duration = Duration::from_millis(300);
/// What fails within this time, as with a demonstration that is stopped, is not kept.
const AT_ONCE: Duration = Duration::from_millis(1_200);

/// An operation that stands.
pub(crate) struct Sent {
    pub(crate) answer: ChatAnswer,
    pub(crate) sequence: Sequence,
    /// Its bytes in the block.
    pub(crate) said: Vec<u8>,
}

/// The room that an operation is about.
pub(super) fn room_of(operation: &ChatOperation) -> Option<&str> {
    match operation {
        ChatOperation::CreateTicket { opens: Opens::Room { room, .. }, .. } => Some(room),
        operation => operation.room(),
    }
}

/// Whether it may leave as it is, whatever has happened in its room meanwhile.
fn is_plain(operation: &ChatOperation, keyring: &Keyring) -> bool {
    use ChatOperation::{Admit, CreateRoom, CreateTicket, Invite, Post, PostContent, RenameRoom};
    let Some(room) = room_of(operation) else { return true };
    let (is_public, is_known) = (keyring.is_public(room), keyring.read(|kept| kept.rooms.contains_key(room)));
    match operation {
        CreateRoom { .. } => !(is_known && is_drawn_name(room)),
        Admit { .. } | CreateTicket { .. } => false,
        Post { .. } | PostContent { .. } | Invite { .. } | RenameRoom { .. } => is_public,
        // What is not known may be a title, which must stand in no block.
        _ => is_public || is_known,
    }
}

/// Whether an operation that waited in the outbox is one that nobody typed so: people hear of what
/// it was made from.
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

/// K8: what takes the nonce of a sealed line that has waited, and is always refused. Replicas would
/// refuse the line too if somebody has gone since, but one of them could pass it on.
pub(crate) fn stand_in(operation: &[u8]) -> Option<Vec<u8>> {
    match ChatOperation::decode(operation) {
        Ok(ChatOperation::PostContent { room, content, .. }) if Sealed::is_kind_of(&content) => {
            Some(ChatOperation::HideMessage { room, index: u64::MAX }.encode())
        }
        _ => None,
    }
}

/// Keeps in this folder of what waits that an operation from the outbox was refused.
pub(crate) fn note_refused(unsent: &Path, operation: &[u8]) {
    if let Ok(ChatOperation::PostContent { content, .. }) = ChatOperation::decode(operation) {
        Unsent(unsent.into()).note_refused(&Digest::of(&content));
    }
}

/// Sends an operation behind all that waits, however long that takes. It is on disk before.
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

/// Sends all that waits, however long that takes.
pub(crate) async fn push(speaker: &Speaker) -> Result<(), Failure> {
    send_before(speaker, &Unsent(speaker.file(UNSENT)?), u64::MAX).await?;
    if speaker.sender()?.waiting()?.is_empty() { Ok(()) } else { flush(speaker).await }
}

async fn send_before(speaker: &Speaker, unsent: &Unsent, end: u64) -> Result<(), Failure> {
    for number in unsent.numbers().into_iter().filter(|number| *number < end) {
        let Some(mut waiting) = unsent.take(number).await? else { continue };
        let was_tried = !waiting.attempts.is_empty();
        let sent = deliver(speaker, &mut waiting).await;
        // Of what had reached the outbox as it is, the outbox has told.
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

/// Waits until all has its outcome that is in the outbox now: who was removed by it is then.
async fn flush(speaker: &Speaker) -> Result<(), Failure> {
    let sender = speaker.sender()?;
    let before = sender.waiting()?;
    // The outbox passes over what other tasks see to.
    let is_left = || Ok::<_, Failure>(sender.waiting()?.iter().any(|operation| before.contains(operation)));
    while is_left()? {
        sender.flush().await?;
        if is_left()? {
            sleep(RETRY).await;
        }
    }
    Ok(())
}

/// Tries until the operation stands or is refused.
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
