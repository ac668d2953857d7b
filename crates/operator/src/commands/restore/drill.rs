//! `outvote restore --dry-run`: rebuilds a backup's state in a temporary directory. It contacts no
//! replica, and changes neither the backup nor a replica directory.

use super::salvage;
use crate::cluster_dir::random_bytes;
use crate::commands::backup::{age, print};
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use outvote_util::os::UnixMode as _;
use std::fs::{self, DirBuilder};
use std::path::Path;

pub(super) fn run(dir: &Path, skips_damaged: bool, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
    let name = format!("outvote-dry-run-{:016x}", u64::from_le_bytes(random_bytes()?));
    let scratch = std::env::temp_dir().join(name);
    DirBuilder::new()
        .unix_mode(0o700)
        .create(&scratch)
        .map_err(|error| files::cannot("create", &scratch, &error))?;
    note(&format!(
        "Working in {}. If this command is interrupted, delete that directory, because it has secret keys.",
        scratch.display()
    ));
    let rebuilt = salvage::open(dir, &scratch, skips_damaged).and_then(|salvaged| {
        let backup = salvaged.backup;
        drop(backup.unpack(&scratch.join("replica"), hooks.application(&backup.home(), None)?)?);
        Ok((backup.summary().clone(), salvaged.has_lost_keys))
    });
    fs::remove_dir_all(&scratch).map_err(|error| files::cannot("remove", &scratch, &error))?;
    let (summary, has_lost_keys) = rebuilt?;
    let result = if has_lost_keys { "can only start or join a successor" } else { "can be restored" };
    let shown = dir.display();
    let age = age(&summary);
    let verdict = format!("The backup in {shown} {result}, and is {age} old. Nothing was changed.");
    print(hooks, dir, &summary, output, &verdict)
}
