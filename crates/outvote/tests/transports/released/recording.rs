//! Test fixture: unpacks the releases' archives, and reads the output that belongs to them.

use serde::de::DeserializeOwned;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/released");

/// One release's archive `NAME.tar.xz`, whose only folder is `NAME`.
pub(super) struct Recording {
    release: PathBuf,
    name: &'static str,
    unpacked: TempDir,
}

impl Recording {
    /// Unpacks the archive with this name of each release that has it.
    pub(super) fn all(name: &'static str) -> Vec<Self> {
        let releases = fs::read_dir(RELEASED).unwrap().map(|entry| entry.unwrap().path());
        let releases = releases.filter(|release| archive(release, name).exists());
        let all: Vec<_> = releases.map(|release| Self::unpack(release, name)).collect();
        assert!(!all.is_empty(), "no release has the archive {name}");
        all
    }

    /// Unpacks another archive of the same release.
    pub(super) fn sibling(&self, name: &'static str) -> Self {
        Self::unpack(self.release.clone(), name)
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.unpacked.path().join(self.name)
    }

    /// Reads the file `expected/NAME.json`, which the released library has printed.
    pub(super) fn expected<T: DeserializeOwned>(&self) -> T {
        let path = self.release.join(format!("expected/{}.json", self.name));
        serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
    }

    fn unpack(release: PathBuf, name: &'static str) -> Self {
        let unpacked = tempfile::tempdir().unwrap();
        let archive = archive(&release, name);
        let unpacking = Command::new("tar").arg("xf").arg(&archive).current_dir(&unpacked).status();
        assert!(unpacking.unwrap().success(), "`tar` needs `xz` for {archive:?}");
        Self { release, name, unpacked }
    }
}

fn archive(release: &Path, name: &str) -> PathBuf {
    release.join(format!("{name}.tar.xz"))
}
