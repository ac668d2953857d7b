//! Sends files as blobs: saves the file, reserves storage, uploads the blob and posts its message.
//! Each step is recorded, so that an interrupted upload continues where it stopped.

use super::measured_file::MeasuredFile;
use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use crate::session::{ChatSession, Frontend, Reader, Sent, transfer_error, unexpected_response};
use crate::store::{LockedUpload, UPLOADS, UploadRecord, UploadStep, UploadsDir};
use outvote_chat_core::sealed::FileKey;
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{
    Attachment, BlobAttachment, BlobRefusal, ChatAnswer, ChatOperation, ChatQuestion, Content, GivenApproval,
};
use outvote_sdk::Digest;
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence};
use std::io::{Read, Seek};
use std::sync::Arc;

/// How often approvals are collected for one message. They become invalid if the committee changes.
const POST_ATTEMPTS: usize = 3;

/// A callback that receives the bytes transferred so far, and the total.
pub type Progress = Arc<dyn Fn(u64, u64) + Send + Sync>;

/// Cancels an upload when it is dropped before the attempt has a result.
struct CancelOnDrop {
    upload: LockedUpload,
    /// The receiver of the notice, or `None` once the attempt has a result.
    frontend: Option<Arc<dyn Frontend>>,
}

impl CancelOnDrop {
    async fn finish(
        mut self,
        session: &ChatSession,
        record: UploadRecord,
        progress: Progress,
    ) -> Result<Sent, Error> {
        let result = session.finish_upload(&self.upload, record, progress).await;
        self.frontend = None;
        result
    }
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        let Some(frontend) = &self.frontend else { return };
        let Some(UploadRecord { file, step, .. }) = self.upload.record() else { return self.upload.remove() };
        self.upload.cancel();
        frontend
            .notice(&Notice::UploadCancelled { name: file.name, was_submitted: step == UploadStep::Posting });
    }
}

impl ChatSession {
    /// Sends a file of up to 100 MiB, and returns its committed message.
    ///
    /// `source`, such as a `File` or a `Cursor<Vec<u8>>`, is read from its start, one chunk at a
    /// time. Its digest and size replace `attachment.file` and `attachment.size`. The call fails
    /// if the content changes while it is being read.
    ///
    /// After a [retryable](Error::is_retryable) error or a crash, the upload stays saved. Repeating
    /// the call with the same arguments continues it and posts the message only once, and so does
    /// [`ChatSession::resume_uploads`]. Other errors discard it.
    ///
    /// Dropping the future cancels the upload, and reports [`Notice::UploadCancelled`]. The file is
    /// then not posted, unless its message was already submitted or you repeat the call.
    /// [`ChatSession::release_cancelled_uploads`] frees the storage that it had reserved.
    pub async fn send_file(
        &self,
        room: &str,
        mut attachment: Attachment,
        source: impl Read + Seek + Send + 'static,
        progress: Progress,
    ) -> Result<Sent, Error> {
        let measuring =
            move || MeasuredFile::measure(&mut attachment, source).map(|source| (attachment, source));
        let (attachment, source) = on_blocking_thread(measuring).await?;
        let name = escape_name(&attachment.name);
        let size = attachment.size;
        self.require_newest_rules().await?;
        let is_encrypted = self.must_encrypt_file(room).await?;
        let upload = self.uploads()?.lock(&Digest::of_canonical(&(room, is_encrypted, &attachment)))?;
        let upload =
            upload.ok_or_else(|| Error::pending(format!("another process is already sending {name}")))?;
        upload.restore();
        let upload = CancelOnDrop { upload, frontend: Some(Arc::clone(&self.frontend)) };
        // A problem with another upload must not cancel this one.
        let _ = self.release_cancelled_uploads().await;
        self.uploads()?.remove_cancelled();
        if let Some(record) = upload.upload.record() {
            self.release_unrecorded(&record).await;
            return upload.finish(self, record, progress).await;
        }
        let Attachment { name, media, width, height, text, reply, original_time, .. } = attachment;
        let mut file = BlobAttachment::new(BlobId::MIN, size, name, media);
        file.width = width;
        file.height = height;
        file.text = text;
        file.reply = reply;
        file.original_time = original_time;
        file.key = is_encrypted.then(FileKey::generate);
        let ChatOperation::PostContent { room, notify, .. } =
            self.compose(room.into(), &Content::Blob(file.clone())).await?
        else {
            return Err(unexpected_response());
        };
        let saving = on_blocking_thread(move || {
            upload.upload.save_file(room, notify.into_inner(), file, source).map(|record| (upload, record))
        });
        let (upload, record) = saving.await?;
        upload.finish(self, record, progress).await
    }

    /// Continues the interrupted uploads that no other process is working on. Their results go to
    /// [`Frontend::queue_outcome`].
    ///
    /// This is separate from [`ChatSession::send_queued`], so that text never waits for a file. It
    /// stops at the first [retryable](Error::is_retryable) error. It deletes the cancelled
    /// uploads, but dropping its future cancels none.
    pub async fn resume_uploads(&self, progress: Progress) -> Result<(), Error> {
        self.release_cancelled_uploads().await?;
        let uploads = self.uploads()?;
        for name in uploads.names() {
            let Some(upload) = uploads.lock(&name)? else { continue };
            let Some(record) = upload.record() else {
                upload.remove();
                continue;
            };
            let operation = post_operation(&record, Vec::new())?;
            self.release_unrecorded(&record).await;
            match self.finish_upload(&upload, record, Arc::clone(&progress)).await {
                Err(error) if error.is_retryable() => return Err(error),
                sent => {
                    self.frontend.queue_outcome(&operation, sent.map(|sent| sent.answer), &self.room_names())
                }
            }
        }
        Ok(())
    }

    /// Frees the storage that cancelled uploads have reserved, and deletes those uploads. Sending a
    /// file or resuming the uploads does this too.
    pub async fn release_cancelled_uploads(&self) -> Result<(), Error> {
        for (upload, record) in self.uploads()?.cancelled() {
            if let Some(operation) = self.cancellation(&record).await? {
                // The upload must not be continued with a reservation that is about to end.
                upload.remove();
                self.release(&operation).await;
            }
        }
        Ok(())
    }

    async fn cancellation(&self, record: &UploadRecord) -> Result<Option<ChatOperation>, Error> {
        self.reader().await?.blob_cancellation(&record.room, record.manifest()?.digest()).await
    }

    /// The result does not matter. A rejection means that nothing was reserved, and the outbox
    /// keeps a pending request.
    async fn release(&self, cancellation: &ChatOperation) {
        let _ = self.execute_plain(None, cancellation).await;
    }

    /// An upload may have been interrupted after it requested storage, but before it recorded the
    /// reservation. Continuing it reserves the storage again, so this frees the first reservation.
    async fn release_unrecorded(&self, record: &UploadRecord) {
        if record.step == UploadStep::Saved
            && let Ok(Some(operation)) = self.cancellation(record).await
        {
            self.release(&operation).await;
        }
    }

    fn uploads(&self) -> Result<UploadsDir, Error> {
        Ok(UploadsDir(self.user_file(UPLOADS)?))
    }

    /// Performs an upload's remaining steps, and deletes it unless a later attempt could succeed.
    async fn finish_upload(
        &self,
        upload: &LockedUpload,
        mut record: UploadRecord,
        progress: Progress,
    ) -> Result<Sent, Error> {
        match Box::pin(self.upload_and_post(upload, &mut record, progress)).await {
            Err(error) if error.is_retryable() => {
                let reason = if error.is_pending() { error.delay_reason().into() } else { error.to_string() };
                Err(Error::pending(format!(
                    "{} was not sent yet: {reason}. Send the same file again to continue the upload",
                    escape_name(&record.file.name)
                )))
            }
            result => {
                upload.remove();
                if result.is_err()
                    && record.step != UploadStep::Saved
                    && let Ok(Some(operation)) = self.cancellation(&record).await
                {
                    self.release(&operation).await;
                }
                result
            }
        }
    }

    async fn upload_and_post(
        &self,
        upload: &LockedUpload,
        record: &mut UploadRecord,
        progress: Progress,
    ) -> Result<Sent, Error> {
        let reader = self.reader().await?;
        let manifest = record.manifest()?;
        if record.step != UploadStep::Saved {
            match reader.find_blob_message(&record.room, record.file.id).await {
                Ok(Some(sent)) => return Ok(sent),
                // After `Posting`, the message may have been posted and deleted, and must not
                // return.
                Err(error)
                    if error.has_code(BlobRefusal::NotFound.code())
                        && record.step == UploadStep::Reserved =>
                {
                    record.step = UploadStep::Saved;
                }
                found => drop(found?),
            }
        }
        if record.file.key.is_none() && self.must_encrypt_file(&record.room).await? {
            return Err(Error::file_not_encrypted());
        }
        if record.step == UploadStep::Saved {
            record.file.id = self.reserve(&record.room, manifest.digest(), manifest.size()).await?;
            record.step = UploadStep::Reserved;
            upload.save_record(record)?;
        }
        let id = record.file.id;
        let mut attempts = 1;
        loop {
            let progress = Arc::clone(&progress);
            let access = reader.blob_access(id).await?;
            let uploading = reader.client().upload_blob(id, manifest.clone(), upload.open_blob()?, access);
            let certificate = uploading
                .on_progress(move |sent, total| progress(sent, total))
                .await
                .map_err(transfer_error)?;
            record.step = UploadStep::Posting;
            upload.save_record(record)?;
            let approvals = certificate.approvals().iter().cloned().map(GivenApproval::from).collect();
            match self.with_deadline(self.send_unsaved(&post_operation(record, approvals)?)).await {
                Err(error)
                    if error.has_code(BlobRefusal::BadApprovals.code()) && attempts < POST_ATTEMPTS =>
                {
                    attempts += 1
                }
                // An earlier attempt was still in the outbox, and was committed first.
                Err(error) if error.has_code(BlobRefusal::AlreadyPosted.code()) => {
                    return reader.find_blob_message(&record.room, id).await?.ok_or_else(unexpected_response);
                }
                sent => return sent,
            }
        }
    }

    async fn reserve(&self, room: &str, digest: Digest, size: u64) -> Result<BlobId, Error> {
        match self
            .execute_plain(None, &ChatOperation::ReserveBlob { room: room.into(), digest, size })
            .await?
            .0
        {
            ChatAnswer::BlobReserved { sequence, position, .. } => {
                Ok(BlobId::new(Sequence(sequence), position, digest))
            }
            _ => Err(unexpected_response()),
        }
    }
}

async fn on_blocking_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Error::new(ErrorKind::Storage, error))?
}

/// Builds the unencrypted operation that posts an upload's message.
fn post_operation(record: &UploadRecord, approvals: Vec<GivenApproval>) -> Result<ChatOperation, Error> {
    let content = Blob::new(Content::Blob(record.file.clone()).encode()).ok_or_else(unexpected_response)?;
    let notify = BoundedVec::truncated(record.notify.clone());
    let approvals = BoundedVec::truncated(approvals);
    Ok(ChatOperation::PostBlob { room: record.room.clone(), notify, content, id: record.file.id, approvals })
}

impl Reader {
    /// Returns the message with which a blob was posted, or `None` if it is only reserved.
    async fn find_blob_message(&self, room: &str, id: BlobId) -> Result<Option<Sent>, Error> {
        let (ChatAnswer::Blob { index, .. }, latest) = self.query(&ChatQuestion::Blob { id }).await? else {
            return Err(unexpected_response());
        };
        let Some(index) = index else { return Ok(None) };
        let entry = self.stored_entry(room, index).await?;
        let sequence = entry.sequence;
        let position = entry.position;
        let time_us = entry.time_us;
        Ok(Some(Sent {
            answer: ChatAnswer::Posted { room: room.into(), index, sequence, position, time_us },
            sequence: self.block(sequence).unwrap_or(latest),
            payload: self.blob_payload(room, &entry).await?,
        }))
    }
}
