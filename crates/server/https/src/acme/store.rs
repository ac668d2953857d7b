//! Keeps the ACME account, the certificate and the schedule in `keys/https/`. Each authority has
//! its own directory there, so that trying a staging authority loses nothing.

use super::authority::Authority;
use super::schedule::Schedule;
use crate::certificate::{self, Certificate};
use crate::error::Error;
use instant_acme::AccountCredentials;
use outvote_node::HttpsHost;
use outvote_node::ReplicaFile;
use outvote_util::fs::atomic_file;
use outvote_util::os::UnixMode as _;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, DirBuilder};
use std::path::{Path, PathBuf};

/// The longest part of a URL or host that is used in a file name.
const NAME_CHARACTERS_MAX: usize = 200;

/// The files of one host at one authority.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    host: HttpsHost,
    account: PathBuf,
    /// The private key and the chain share a file, so that they are replaced together.
    certificate: PathBuf,
    pub(crate) schedule: PathBuf,
}

impl Store {
    pub(crate) fn new(home: &Path, authority: &Authority, host: &HttpsHost) -> Self {
        // Existing accounts are stored under the URL as it was written, so it is not normalised.
        let url = authority.directory.trim_start_matches("https://");
        let directory = home.join(ReplicaFile::HttpsFolder).join(file_name(url));
        let name = file_name(host.name());
        Self {
            host: host.clone(),
            account: directory.join("account.json"),
            certificate: directory.join(format!("{name}.pem")),
            schedule: directory.join(format!("{name}.schedule.json")),
        }
    }

    /// Returns `None` if no certificate has been issued yet.
    pub(crate) fn certificate(&self) -> Result<Option<Certificate>, Error> {
        if self.certificate.try_exists().is_ok_and(|exists| !exists) {
            return Ok(None);
        }
        self.parse_certificate(&certificate::read(&self.certificate)?).map(Some)
    }

    pub(super) fn parse_certificate(&self, pem: &[u8]) -> Result<Certificate, Error> {
        Certificate::parse(&self.certificate, pem, &self.certificate, pem, &self.host)
    }

    pub(super) fn save_certificate(&self, pem: &str) -> Result<(), Error> {
        write(&self.certificate, pem.as_bytes())
    }

    /// A missing or damaged file gives a new schedule.
    pub(crate) fn schedule(&self) -> Schedule {
        read_json(&self.schedule).unwrap_or_default()
    }

    pub(super) fn save_schedule(&self, schedule: &Schedule) -> Result<(), Error> {
        write_json(&self.schedule, schedule)
    }

    /// Returns `None` if the file is missing or damaged. A new account is free.
    pub(super) fn account(&self) -> Option<AccountCredentials> {
        read_json(&self.account)
    }

    pub(super) fn save_account(&self, account: &AccountCredentials) -> Result<(), Error> {
        write_json(&self.account, account)
    }

    pub(super) fn forget_account(&self) {
        // If this fails, the next order reports the unknown account again.
        let _ = fs::remove_file(&self.account);
    }
}

fn file_name(text: &str) -> String {
    let safe = |(index, character): (usize, char)| match character {
        'a'..='z' | 'A'..='Z' | '0'..='9' | '-' => character,
        '.' if index > 0 => character,
        _ => '_',
    };
    text.chars().enumerate().map(safe).take(NAME_CHARACTERS_MAX).collect()
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&certificate::read(path).ok()?).ok()
}

fn write_json(path: &Path, value: &impl Serialize) -> Result<(), Error> {
    write(path, &serde_json::to_vec_pretty(value).map_err(|error| Error::file(path, error))?)
}

/// Writes a file atomically, readable only by its owner.
fn write(path: &Path, content: &[u8]) -> Result<(), Error> {
    let created = DirBuilder::new().recursive(true).unix_mode(0o700).create(path.parent().unwrap_or(path));
    created
        .and_then(|()| atomic_file::replace(path, content, 0o600))
        .map_err(|error| Error::file(path, error))
}
