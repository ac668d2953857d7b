//! Records which application a replica directory belongs to, because one application cannot
//! interpret another's state.

use super::home::NodeDir;
use crate::process::NodeError;
use crate::text_file::read_of_home;
use outvote_directory::ReplicaFile;
use outvote_util::fs::atomic_file;
use std::io::ErrorKind;
use std::path::PathBuf;

/// The maximum length of an application's name in bytes.
const NAME_BYTES_MAX: usize = 64;

impl NodeDir {
    /// Returns the path of the file that names the application. It is in `config/`, which operators
    /// back up, or in `data/` if `config/` was read-only.
    #[doc(hidden)]
    #[must_use]
    pub fn application_file(&self) -> PathBuf {
        let [usual, other] =
            [ReplicaFile::Application, ReplicaFile::ApplicationInData].map(|name| self.root().join(name));
        if !usual.exists() && other.exists() { other } else { usual }
    }

    /// Returns the name of the application that this directory belongs to. Returns `None` if the
    /// directory is unassigned or its application has no name.
    ///
    /// # Errors
    /// Fails if the file exists but cannot be read.
    pub fn application(&self) -> Result<Option<String>, NodeError> {
        let path = self.application_file();
        match read_of_home(&path, |source| NodeError::Read { path: path.clone(), source }) {
            Err(NodeError::Read { source, .. }) if source.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(|text| Some(text.trim().to_owned())),
        }
    }

    /// Records that this directory belongs to the application `name`.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    #[doc(hidden)]
    pub fn set_application(&self, name: &str) -> Result<(), NodeError> {
        let note = |path: PathBuf| {
            let written = atomic_file::replace(&path, name.as_bytes(), 0o644);
            written.map_err(|source| NodeError::Write { path, source })
        };
        match note(self.root().join(ReplicaFile::Application)) {
            Err(NodeError::Write { source, .. })
                if matches!(source.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) =>
            {
                note(self.root().join(ReplicaFile::ApplicationInData))
            }
            done => done,
        }
    }

    /// Returns false if `application` has a name that the directory has yet to record. Fails if the
    /// directory belongs to a different application.
    pub(crate) fn is_assigned_to(&self, application: Option<&str>) -> Result<bool, NodeError> {
        let is_name = |name: &str| {
            (1..=NAME_BYTES_MAX).contains(&name.len())
                && name.trim() == name
                && !name.contains(char::is_control)
        };
        if let Some(name) = application.filter(|name| !is_name(name)) {
            return Err(NodeError::Unsound(format!(
                "{name:?} is not a valid application_name: it must be one line of 1 to {NAME_BYTES_MAX} \
                 bytes, without leading or trailing spaces"
            )));
        }
        let Some(owner) = self.application()? else {
            return Ok(application.is_none());
        };
        if application == Some(&owner) {
            return Ok(true);
        }
        let other = application.map_or("an unnamed application".into(), |name| format!("`{name}`"));
        let message = format!(
            "this replica directory belongs to the application `{owner}`, but this program runs {other}, \
             which would misread its data. Give each application its own directory. If it is the same \
             application, make its `application_name` return `{owner}`"
        );
        Err(NodeError::Config { path: self.application_file(), line: 0, message })
    }
}
