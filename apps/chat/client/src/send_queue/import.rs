//! Sends many messages at once, with many operations per request and many requests in flight.
//!
//! An import would be too slow with a queue file per message. Its input files already hold the
//! messages, so only its session key is saved, which lets a later run cancel its pending requests.

use super::batch::EncryptedBatch;
use super::import_blob::BlobSender;
use super::pace::{Pace, size_of_operation};
use super::pipeline::{Pipeline, RequestResult, cancel_pending};
use super::retry::RETRY_DELAY;
use crate::error::{Error, ErrorKind};
use crate::session::ChatSession;
use crate::store::{IMPORT_FOLDER, ImportSessionFile, ImportedBlobs, ImportedMessages};
use outvote_chat_core::ChatAnswer;
use outvote_chat_core::import::{Envelope, ImportPlan, PlannedBlob, PlannedOperation};
use outvote_sdk::protocol::{Nonce, Sequence};
use outvote_sdk::unstable::directory::files;
use outvote_sdk::{Answer, Digest, KeyPair, PublicKey};
use outvote_util::os::Lock;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::time::{Instant, sleep};

/// The error code for creating a room that already exists.
const ROOM_EXISTS: &str = "room-exists";
/// The folders in the import's directory that list the posted messages.
const MESSAGES: &str = "messages";
const BLOBS: &str = "blobs";

/// Imports messages into a chat. It locks the client directory against other imports.
///
/// To post each message exactly once, even across interruptions:
///
/// 1. Call [`Importer::lock`], and then [`Importer::cancel_interrupted`].
/// 2. Read the room, and plan only the messages that it lacks.
/// 3. Call [`Importer::send`].
pub struct Importer<'a> {
    session: &'a ChatSession,
    file: ImportSessionFile,
    paths: BTreeMap<Digest, PathBuf>,
    _lock: Lock,
}

/// The way in which an import is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ImportMode {
    /// End-to-end encrypted. The import fails if the room has no key.
    Encrypted,
    /// Unencrypted, with at most this many requests in flight. The import is encrypted anyway if
    /// this device knows that the room is.
    Unencrypted(usize),
}

/// The counters that summarise an import.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct ImportOutcome {
    /// The public key of the client session that sent the requests.
    pub session: PublicKey,
    /// The number of requests whose outcome is known.
    pub requests: u64,
    /// The number of messages that were posted.
    pub posted: u64,
    /// The number of rejected operations, by error code. `room-exists` means that the room's name
    /// belongs to a private room, and that the import stopped before posting anything.
    pub rejected: BTreeMap<String, u64>,
    /// How often an outcome had to be requested again after a deadline.
    pub retries: u64,
    /// The latest block that contains an operation of this import.
    pub last_block: Sequence,
    /// The list to which each posted message is added while the import runs.
    list: Option<ImportedMessages>,
}

impl<'a> Importer<'a> {
    /// Locks the session's directory for an import.
    ///
    /// # Errors
    /// Fails if another import is running in the directory.
    pub fn lock(session: &'a ChatSession) -> Result<Self, Error> {
        let directory = session.dir.application_path(IMPORT_FOLDER);
        files::create_private_dir(&directory)?;
        let path = directory.join("lock");
        let lock = Lock::dedicated(&path).map_err(|error| files::cannot("write", &path, &error))?;
        if lock.try_lock().is_err() {
            let message = format!(
                "another import is running in this directory ({}). Wait for it to finish",
                path.display()
            );
            return Err(Error::new(ErrorKind::Unavailable, message));
        }
        Ok(Self {
            session,
            file: ImportSessionFile(directory.join("unfinished.json")),
            paths: BTreeMap::new(),
            _lock: lock,
        })
    }

    /// Sets the paths of attachments, by digest. A plan's blobs are then read one at a time, so
    /// their contents need not be in memory.
    #[must_use]
    pub fn with_files(self, paths: BTreeMap<Digest, PathBuf>) -> Self {
        Self { paths, ..self }
    }

    /// Makes sure that no request of an interrupted import can commit later, so that the room's
    /// history shows all that it posted. Returns true if an import had been interrupted.
    ///
    /// # Errors
    /// Fails if the saved session key is damaged, or if the replicas do not commit requests.
    pub async fn cancel_interrupted(&self) -> Result<bool, Error> {
        let Some(key) = self.file.load()? else { return Ok(false) };
        cancel_pending(self.session, key).await?;
        self.file.remove().map(|()| true)
    }

    /// Removes from `plan` the messages that an import from this directory has posted in `room`,
    /// and that were deleted since. `deleted` has the index and commit time of each deleted
    /// message, and loses those that were recognised.
    ///
    /// # Errors
    /// Fails if the list of imported messages cannot be read.
    pub fn skip_deleted(
        session: &ChatSession,
        room: &str,
        deleted: &mut BTreeSet<(u64, u64)>,
        plan: &mut ImportPlan,
    ) -> Result<(), Error> {
        let mut places = BTreeMap::<Digest, Vec<_>>::new();
        for (place, digest) in ImportedMessages::read(&records(session, MESSAGES), room)? {
            if deleted.contains(&place) {
                places.entry(digest).or_default().push(place);
            }
        }
        let imported_blobs = ImportedBlobs(records(session, BLOBS));
        for (origin, blob) in plan.blobs() {
            places.entry(origin.digest).or_default().extend(imported_blobs.places(room, blob));
        }
        plan.leave_out_if(|origin| {
            places.get(&origin.digest).is_some_and(|places| places.iter().any(|place| deleted.remove(place)))
        });
        Ok(())
    }

    /// Sends the operations of `plan` in order, after the user's queued messages. `room`
    /// is the ID of the room, which for an unencrypted import must be the plan's room.
    ///
    /// `signers` has the key of each nick in the plan. `on_progress` receives the number of
    /// finished operations and their total. Dropping the future interrupts the import.
    ///
    /// # Errors
    /// Fails if the replicas stop responding. Rejected operations are counted instead.
    pub async fn send(
        &self,
        room: &str,
        plan: ImportPlan,
        signers: BTreeMap<String, Arc<KeyPair>>,
        mode: ImportMode,
        on_progress: impl Fn(usize, usize),
    ) -> Result<ImportOutcome, Error> {
        let session = self.session;
        session.require_newest_rules().await?;
        if session.keyring()?.is_some() {
            session.with_deadline(session.send_queued_for(Some(room))).await?;
        }
        self.cancel_interrupted().await?;
        let pipeline = Pipeline::open(session, self.file.create()?, signers).await?;
        let list = Some(ImportedMessages::open(&records(session, MESSAGES), room)?);
        let mut outcome = ImportOutcome { session: pipeline.session_key(), list, ..ImportOutcome::default() };
        let mode = if session.is_encrypted(room) { ImportMode::Encrypted } else { mode };
        let reservation = self.file.0.with_file_name("reservation");
        let blobs = BlobSender { pipeline: &pipeline, room, mode, paths: &self.paths, reservation };
        blobs.release(&mut outcome).await?;
        let steps = steps_of(plan);
        let total = steps.iter().map(Step::operations).sum();
        let mut done = 0;
        let mut on_progress = move |done| on_progress(done, total);
        for step in steps {
            let size = step.operations();
            let on_progress = &mut on_progress;
            on_progress(done);
            match step {
                Step::Requests(envelopes) => {
                    let on_progress = move |more| on_progress(done + more);
                    send_envelopes(&pipeline, room, mode, envelopes, &mut outcome, on_progress).await?;
                }
                Step::Blob(message) => Box::pin(blobs.send(*message, &mut outcome)).await?,
            }
            if outcome.rejected.contains_key(ROOM_EXISTS) {
                break;
            }
            done += size;
        }
        self.file.remove().map(|()| ImportOutcome { list: None, ..outcome })
    }
}

fn records(session: &ChatSession, folder: &str) -> PathBuf {
    session.dir.application_path(IMPORT_FOLDER).join(folder)
}

/// A part of an import, which must be finished before the next one starts.
enum Step {
    Requests(Vec<Envelope>),
    Blob(Box<(PlannedOperation, PlannedBlob)>),
}

impl Step {
    fn operations(&self) -> usize {
        match self {
            Self::Requests(envelopes) => envelopes.iter().map(|envelope| envelope.operations.len()).sum(),
            Self::Blob(_) => 1,
        }
    }
}

/// Splits a plan's requests at the messages that have a blob.
fn steps_of(plan: ImportPlan) -> Vec<Step> {
    let mut blobs = plan.blobs().clone();
    let mut steps = Vec::new();
    let mut envelopes = Vec::new();
    let packed = |operations: Vec<_>| (!operations.is_empty()).then_some(Envelope { operations });
    for envelope in plan.envelopes() {
        let mut operations = Vec::new();
        for planned in envelope.operations {
            match planned.origin.and_then(|origin| blobs.remove(&origin)) {
                Some(blob) => {
                    envelopes.extend(packed(take(&mut operations)));
                    steps.extend([
                        Step::Requests(take(&mut envelopes)),
                        Step::Blob(Box::new((planned, blob))),
                    ]);
                }
                None => operations.push(planned),
            }
        }
        envelopes.extend(packed(operations));
    }
    steps.push(Step::Requests(envelopes));
    steps
}

/// Sends requests in order. `on_progress` receives the number of finished operations.
pub(super) async fn send_envelopes(
    pipeline: &Pipeline<'_>,
    room: &str,
    mode: ImportMode,
    envelopes: Vec<Envelope>,
    outcome: &mut ImportOutcome,
    on_progress: impl FnMut(usize),
) -> Result<(), Error> {
    match mode {
        ImportMode::Unencrypted(window) => {
            send_unencrypted(pipeline, envelopes.into(), window.max(1), outcome, on_progress).await
        }
        ImportMode::Encrypted => {
            let batch =
                EncryptedBatch::new(room, envelopes.into_iter().flat_map(|envelope| envelope.operations))?;
            send_encrypted(pipeline, batch, outcome, on_progress).await
        }
    }
}

fn size_of_envelope(envelope: &Envelope) -> usize {
    envelope.operations.iter().map(size_of_operation).sum()
}

/// Keeps up to `window` requests in flight, and fewer on a slow network. Each envelope belongs to a
/// fixed nonce, so the order is kept even if the client does not accept a submission at first.
async fn send_unencrypted(
    pipeline: &Pipeline<'_>,
    envelopes: Arc<[Envelope]>,
    window: usize,
    outcome: &mut ImportOutcome,
    mut on_progress: impl FnMut(usize),
) -> Result<(), Error> {
    let first = Nonce(outcome.requests + 1);
    let sizes: Vec<usize> = envelopes.iter().map(size_of_envelope).collect();
    let mut pace = Pace::default();
    let mut in_flight = VecDeque::new();
    let mut done = 0;
    let mut operations_done = 0;
    while let Some(oldest) = envelopes.get(done) {
        on_progress(operations_done);
        while in_flight.len() < window && done + in_flight.len() < envelopes.len() {
            // Nothing may follow the request that creates the room until that one has succeeded.
            if envelopes[done..done + in_flight.len()].last().is_some_and(Envelope::opens_room) {
                break;
            }
            // The last request may exceed the limit, or large ones would never travel together.
            let earlier: usize = sizes[done..done + in_flight.len()].iter().sum();
            if earlier >= pace.bytes {
                break;
            }
            let bytes = earlier + sizes[done + in_flight.len()];
            in_flight.push_back((
                pipeline.start_by_nonce(Arc::clone(&envelopes), first),
                bytes,
                Instant::now(),
            ));
        }
        let Some((submission, bytes, started)) = in_flight.pop_front() else { break };
        let result = pipeline.wait(submission).await?;
        pace.on_outcome(bytes, started.elapsed());
        match outcome.finish(result, oldest.operations.len()) {
            None => sleep(RETRY_DELAY).await,
            Some(answers) if matches!(answers.first(), Some(Answer::Refused { code, .. }) if code == ROOM_EXISTS) =>
            {
                outcome.rejected.insert(ROOM_EXISTS.into(), 1);
                break;
            }
            Some(answers) => {
                oldest
                    .operations
                    .iter()
                    .zip(answers)
                    .try_for_each(|(planned, answer)| outcome.count(planned, answer))?;
                done += 1;
                operations_done += oldest.operations.len();
            }
        }
    }
    Ok(())
}

/// K8: sends one request at a time, so that each is encrypted for the room's current members.
async fn send_encrypted(
    pipeline: &Pipeline<'_>,
    mut batch: EncryptedBatch,
    outcome: &mut ImportOutcome,
    mut on_progress: impl FnMut(usize),
) -> Result<(), Error> {
    let total = batch.remaining();
    let mut pace = Pace::default();
    while batch.remaining() > 0 {
        on_progress(total - batch.remaining());
        let envelope = batch.next_request(pipeline.chat, pace.bytes).await?;
        let size = envelope.operations.len();
        let bytes = size_of_envelope(&envelope);
        let started = Instant::now();
        let result = pipeline.wait(pipeline.start(envelope)).await?;
        pace.on_outcome(bytes, started.elapsed());
        match outcome.finish(result, size) {
            None => sleep(RETRY_DELAY).await,
            Some(answers) => {
                batch
                    .remove_finished(answers)
                    .try_for_each(|(planned, answer)| outcome.count(&planned, answer))?;
            }
        }
    }
    Ok(())
}

impl ImportOutcome {
    /// Counts a request of `size` operations, and returns their results. Returns `None` if the
    /// request has to be submitted again.
    pub(super) fn finish(
        &mut self,
        (result, retries): (RequestResult, u64),
        size: usize,
    ) -> Option<Vec<Answer>> {
        self.retries += retries;
        let answers = match result {
            RequestResult::NotAccepted => return None,
            RequestResult::Rejected { code } => vec![Answer::refused(&code, ""); size],
            RequestResult::Committed { block, answers } => {
                self.last_block = self.last_block.max(block);
                answers
            }
        };
        self.requests += 1;
        Some(answers)
    }

    /// Counts an operation's result, and records where it has posted its message.
    pub(super) fn count(&mut self, planned: &PlannedOperation, answer: Answer) -> Result<(), Error> {
        if let Some(origin) = planned.origin
            && let Some(list) = &mut self.list
            && let Ok(ChatAnswer::Posted { index, time_us, .. }) = ChatAnswer::parse(&answer)
        {
            list.add((index, time_us), origin.digest)?;
        }
        match answer {
            Answer::Done(_) => self.posted += u64::from(planned.origin.is_some()),
            // An interrupted import has registered this nick.
            Answer::Refused { code, .. } if code == "already-registered" => {}
            Answer::Refused { code, .. } => *self.rejected.entry(code).or_default() += 1,
        }
        Ok(())
    }
}
