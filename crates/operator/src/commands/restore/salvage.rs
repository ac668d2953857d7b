//! Opens a backup that may be damaged, and replaces the files without which no replica starts.

use crate::commands::backup::describe_damage;
use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{confirm, note};
use crate::overlay::{key_address, key_in_address};
use outvote::setup::NewReplica;
use outvote::setup::steps::OpenedBackup;
use outvote_client_dir::ClientDir;
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_node::Settings;
use outvote_node::backup::{Backup, Staging};
use outvote_types::PublicKey;
use std::net::SocketAddr;
use std::path::Path;

/// Verifies the backup in `dir`, asks the owner about any damage, and stages it within `target`.
pub(in crate::commands) fn open(
    dir: &Path,
    target: &Path,
    skips_damaged: bool,
) -> Result<OpenedBackup, Failure> {
    let mut backup = Backup::salvage(dir)?;
    let is_damaged = !backup.damage().is_empty();
    if is_damaged {
        note(&format!("warning: {}", describe_damage(backup.damage())));
        note("Keep a copy of this backup, because the next backup in its directory can delete those files.");
        if !skips_damaged && confirm("Continue without the damaged files?") != Some(true) {
            return Err(Failure::failed(
                "nothing was changed. Use another copy of the backup, or add --skip-damaged to restore the rest",
            ));
        }
    }
    backup.stage(Staging::begin(target)?)?;
    let has_lost_keys = is_damaged && backup.home().keys().is_err();
    if has_lost_keys {
        replace_keys(&backup)?;
    }
    if !files::exists(&backup.home().config())? {
        replace_settings(&backup)?;
    }
    Ok(OpenedBackup { backup, has_lost_keys })
}

/// Returns the replica's address, the address of its web app, and its name.
fn own_address(backup: &Backup) -> Result<(String, String, String), Failure> {
    let dir = ClientDir::new(backup.home().root());
    let file = dir.committee()?;
    let id = PublicKey::from_hex(&backup.summary().key).and_then(|key| file.committee.owner_of(&key));
    let Some(id) = id else { return Ok(backup.home().saved_address().unwrap_or_default()) };
    let own = |all: &[String]| all.get(id.index()).cloned().unwrap_or_default();
    Ok((own(&file.addresses), own(&file.http), own(&dir.machine_names())))
}

fn replace_keys(backup: &Backup) -> Result<(), Failure> {
    note("warning: the replica's keys are damaged, so it can only start or join a successor.");
    let home = backup.home();
    files::create_private_dir(&home.root().join(ReplicaFile::KeysFolder))?;
    for (path, role) in [(home.consensus_key(), KeyRole::Consensus), (home.link_key(), KeyRole::Link)] {
        // Saving reports a file that is still there.
        let _ = std::fs::remove_file(&path);
        KeyFile::save(&path, role, &KeyPair::generate().map_err(Failure::failed)?)
            .map_err(Failure::failed)?;
    }
    let (address, http, name) = own_address(backup)?;
    let link_key = home.keys()?.link.public_key();
    let address = if key_in_address(&address).is_some() { key_address(&link_key) } else { address };
    Ok(home.note_address(&address, &http, &name)?)
}

fn replace_settings(backup: &Backup) -> Result<(), Failure> {
    note(
        "warning: the default settings replace config/config.toml. Set up any relays, HTTPS and backups again.",
    );
    let (address, http, _) = own_address(backup)?;
    let host = PublicAddress::parse(&address).ok().filter(|_| key_in_address(&address).is_none());
    let listen = host.map_or(NewReplica::DEFAULT_LISTEN, |host| host.listen());
    let local = http.parse().ok().filter(|http: &SocketAddr| http.ip().is_loopback());
    let text = Settings::commented(listen, local.unwrap_or(Settings::default().network.http));
    files::replace_public(&backup.home().config(), text.as_bytes())
}
