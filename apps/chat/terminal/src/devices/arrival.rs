//! The key with which this terminal becomes somebody's device.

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

/// What a new device calls itself.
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

/// A key under a name. It is on disk before anybody is asked to list it.
pub(super) struct Arrival {
    /// Who speaks with it.
    pub(super) speaker: Speaker,
    pub(super) listed: Listed,
    /// Where the key is that had this name here before.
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

    /// Forgets the key if it was refused. After any other failure it may still be listed.
    pub(super) fn failed(&self, failure: Failure) -> Failure {
        if let (true, Ok(sender)) = (failure.is_rejection(), self.speaker.sender()) {
            let path = Identities::of(&self.speaker.folder).path(sender.name());
            sender.forget_identity();
            // Where that fails it is still there, under its other name.
            let _ = self.aside.as_ref().map(|aside| fs::rename(aside, path));
        }
        failure
    }

    /// The key is listed: commands speak with it from now on.
    pub(super) fn done(self, own: &mut Own) -> Result<Speaker, Failure> {
        settle(&self.speaker, own)?;
        Ok(self.speaker)
    }
}

/// Fails in a folder that knows no cluster, as that of a new device does at first.
pub(super) fn check_folder(speaker: &Speaker) -> Result<(), Failure> {
    let cure = "a new device must first learn where the chat is. Run `outvote join LINK --setup-only` with any invitation \
        link to the chat. Or run `outvote committee fetch -o committee.toml` on another device, put that file into a \
        directory here, and pass the directory with --home";
    let usual = "start `outvote demo`, or name the right folder with --home";
    speaker.folder_for_keys().map(drop).map_err(|failure| failure.with(usual, cure))
}

/// What has happened so far needs no notice here, and this name is the usual one from now on.
pub(super) fn settle(speaker: &Speaker, own: &mut Own) -> Result<(), Failure> {
    own.seen = (own.chain.number(), now_us());
    own.keep(speaker);
    Identities::of(&speaker.folder).set_default(&own.told.name)
}
