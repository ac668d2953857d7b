//! The append-only log file. All waiting records share one write and one fsync.

use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use tokio::sync::oneshot;

/// A callback that receives the result of a write.
pub type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

/// Sends records to the writer thread.
#[derive(Clone, Debug)]
pub struct LogFile {
    sender: mpsc::Sender<(Vec<u8>, Option<Callback>)>,
    folder: PathBuf,
}

/// Wraps a callback so that it implements `Debug`.
struct Callback(Done);

impl std::fmt::Debug for Callback {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Done")
    }
}

impl LogFile {
    /// Opens the log in `folder`, and returns it with its existing records.
    ///
    /// # Errors
    /// Fails if the log cannot be read or written.
    pub fn open(folder: &Path) -> io::Result<(Self, Vec<Vec<u8>>)> {
        std::fs::create_dir_all(folder)?;
        let mut file = OpenOptions::new().create(true).read(true).append(true).open(folder.join("log"))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let (records, whole) = records(&bytes);
        // Truncate any partial record left by a crash. It was never acknowledged.
        file.set_len(whole as u64)?;
        let (sender, receiver) = mpsc::channel();
        std::thread::Builder::new().name("log".into()).spawn(move || write_all(file, &receiver))?;
        Ok((Self { sender, folder: folder.to_path_buf() }, records))
    }

    /// Appends records, and calls `done` once they and all earlier records are on disk.
    pub fn append(&self, records: &[Vec<u8>], done: Option<Done>) {
        let mut bytes = Vec::with_capacity(records.iter().map(|record| record.len() + 4).sum());
        for record in records {
            bytes.extend_from_slice(&u32::try_from(record.len()).unwrap_or(u32::MAX).to_le_bytes());
            bytes.extend_from_slice(record);
        }
        // The thread runs until the process exits.
        let _ = self.sender.send((bytes, done.map(Callback)));
    }

    /// Waits until all appended records are on disk.
    ///
    /// # Errors
    /// Fails if the log cannot be written.
    pub async fn flush(&self) -> io::Result<()> {
        let (sender, receiver) = oneshot::channel();
        let done = move |written| {
            // The caller may have given up.
            let _ = sender.send(written);
        };
        self.append(&[], Some(Box::new(done)));
        receiver.await.map_err(io::Error::other)?
    }

    /// Durably replaces a small file next to the log.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let path = self.folder.join(name);
        let fresh = self.folder.join(format!("{name}.new"));
        let mut file = File::create(&fresh)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        std::fs::rename(fresh, path)?;
        File::open(&self.folder)?.sync_all()
    }

    /// Reads a file written by `replace`.
    #[must_use]
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        std::fs::read(self.folder.join(name)).ok()
    }
}

/// Returns the complete records and their total size in bytes.
fn records(bytes: &[u8]) -> (Vec<Vec<u8>>, usize) {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(length) = bytes.get(at..at + 4).and_then(|length| <[u8; 4]>::try_from(length).ok()) {
        let end = at + 4 + u32::from_le_bytes(length) as usize;
        let Some(record) = bytes.get(at + 4..end) else { break };
        found.push(record.to_vec());
        at = end;
    }
    (found, at)
}

fn write_all(mut file: File, receiver: &mpsc::Receiver<(Vec<u8>, Option<Callback>)>) {
    while let Ok((mut bytes, first)) = receiver.recv() {
        let mut callbacks: Vec<Callback> = first.into_iter().collect();
        while let Ok((more, done)) = receiver.try_recv() {
            bytes.extend_from_slice(&more);
            callbacks.extend(done);
        }
        let written = file.write_all(&bytes).and_then(|()| file.sync_data());
        for Callback(done) in callbacks {
            done(written.as_ref().copied().map_err(|error| io::Error::from(error.kind())));
        }
    }
}
