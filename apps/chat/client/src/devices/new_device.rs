//! Creates the key with which this client becomes a new device of an existing user.

use super::own::{Own, usual_label};
use super::room_keys;
use crate::speaker::Speaker;
use clap::Args;
use outvote::KeyPair;
use outvote_chat::devices::{Listed, MAX_DEVICE_LABEL_BYTES};
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::identities::Identities;
use outvote_command::output::note;
use outvote_command::time_words::now_us;
use outvote_types::PublicKey;
use std::fs;
use std::path::PathBuf;

/// The `--label` option of a new device.
#[derive(Debug, Args)]
pub(super) struct Label {
    /// A name for this device, which everybody in the chat can see.
    #[arg(long, value_name = "TEXT", value_parser = short_enough)]
    label: Option<String>,
}

fn short_enough(label: &str) -> Result<String, String> {
    if label.len() <= MAX_DEVICE_LABEL_BYTES {
        Ok(label.into())
    } else {
        Err(format!("at most {MAX_DEVICE_LABEL_BYTES} bytes"))
    }
}

/// The key of a new device. It is saved to disk before any request adds it to the device list.
pub(super) struct Arrival {
    /// The chat session that signs with the new key.
    pub(super) speaker: Speaker,
    pub(super) listed: Listed,
    /// The path to which an earlier key file for the same name was moved.
    aside: Option<PathBuf>,
}

impl Arrival {
    /// Makes a new key for a device of `person`. An earlier key for the name is moved aside.
    pub(super) fn new(
        speaker: &Speaker,
        (person, name): (&PublicKey, &str),
        Label { label }: &Label,
    ) -> Result<Self, Failure> {
        let folder = speaker.folder_for_keys()?;
        let identities = Identities::of(folder);
        let path = identities.path(name);
        let aside = path.exists().then(|| path.with_extension(format!("{}.old", now_us())));
        if let Some(aside) = &aside {
            note(&format!(
                "This directory already has a key for that name. It will no longer be used, and is moved to {}",
                aside.display()
            ));
            fs::rename(&path, aside).map_err(|error| files::cannot("move", &path, &error))?;
        }
        let keys =
            KeyPair::generate().map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
        if !identities.save(name, &keys)? {
            return Err(Failure::failed("another command makes a key for this name here: wait for it"));
        }
        let speaker = Speaker::new(folder.clone(), Some(name.into()));
        speaker.own_keyring()?.note_person(person);
        let (encryption_key, label) =
            (room_keys::encryption_key(&speaker)?, label.clone().unwrap_or_else(usual_label));
        Ok(Self { speaker, listed: Listed { key: keys.public_key(), encryption_key, label }, aside })
    }

    /// Deletes the new key and restores the earlier one if the request was rejected. After any
    /// other failure the key is kept, because it may still be added to the device list.
    pub(super) fn failed(&self, failure: Failure) -> Failure {
        if let (true, Ok(sender)) = (failure.is_rejection(), self.speaker.sender()) {
            let path = Identities::of(&self.speaker.folder).path(sender.name());
            sender.forget_identity();
            // If the rename fails, the earlier key still exists under its backup name.
            let _ = self.aside.as_ref().map(|aside| fs::rename(aside, path));
        }
        failure
    }

    /// Makes the new key the default identity, once the device list contains it.
    pub(super) fn done(self, own: &mut Own) -> Result<Speaker, Failure> {
        settle(&self.speaker, own)?;
        Ok(self.speaker)
    }
}

/// Fails with setup instructions if the directory has no committee file, which is the initial state
/// of a new device.
pub(super) fn check_folder(speaker: &Speaker) -> Result<(), Failure> {
    let cure = "A new device must first learn where the chat is. Run `outvote join LINK --setup-only` with any invitation \
        link to the chat. Or run `outvote committee fetch -o committee.toml` on another device, put that file into a \
        directory here, and pass the directory with --home";
    let usual = outvote_command::home_folder::NO_COMMITTEE_HINT;
    speaker.folder_for_keys().map(drop).map_err(|failure| failure.with(usual, cure))
}

/// Marks all device list changes so far as seen, and makes this name the default identity.
pub(super) fn settle(speaker: &Speaker, own: &mut Own) -> Result<(), Failure> {
    own.seen = (own.chain.number(), now_us());
    own.keep(speaker);
    Ok(Identities::of(&speaker.folder).set_default(&own.told.name)?)
}
