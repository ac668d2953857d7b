//! `outvote restore --dry-run`: rebuilds a backup's state in a temporary directory. It contacts no
//! replica, and changes neither the backup nor a replica directory.

use super::salvage;
use crate::cluster_dir::random_bytes;
use crate::commands::backup::{age, print};
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::Output;
use crate::hooks::Hooks;
use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;

pub(super) fn run(dir: &Path, skips_damaged: bool, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
    let name = format!("outvote-dry-run-{:016x}", u64::from_le_bytes(random_bytes()?));
    let scratch = std::env::temp_dir().join(name);
    DirBuilder::new()
        .mode(0o700)
        .create(&scratch)
        .map_err(|error| files::cannot("create", &scratch, &error))?;
    let rebuilt = salvage::open(dir, &scratch, skips_damaged).and_then(|salvaged| {
        let backup = salvaged.backup;
        drop(backup.unpack(&scratch.join("replica"), hooks.application(&backup.home(), None)?)?);
        Ok(backup.summary().clone())
    });
    fs::remove_dir_all(&scratch).map_err(|error| files::cannot("remove", &scratch, &error))?;
    let summary = rebuilt?;
    let (shown, age) = (dir.display(), age(&summary));
    let verdict = format!("The backup in {shown} can be restored, and is {age} old. Nothing was changed.");
    print(dir, &summary, output, &verdict)
}
