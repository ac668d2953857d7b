//! Fetches and verifies the user's own device lists, and signs the next list.

use super::{LOOK_EVERY, LOOKS};
use crate::answers::{misfit, not_yet};
use crate::reader::Reader;
use crate::speaker::Speaker;
use outvote::KeyPair;
use outvote_chat::devices::{
    Broken, Chain, DeviceList, DeviceRefusal, Known, Listed, MAX_CODES, MAX_DEVICES, OwnDevices,
};
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::identities::DEVICES;
use outvote_types::{BoundedVec, PublicKey, decode, encode};
use tokio::time::sleep;

/// The first rules version that supports multiple devices.
pub(super) const DEVICE_RULES: u16 = 5;
/// How many times a device list change is attempted while concurrent changes keep committing first.
const TRIES: u32 = 5;
/// How many hexadecimal digits of a key are displayed.
const SHORT: usize = 8;

/// The user's devices: the replicas' response, and the locally verified chain of device lists.
pub(super) struct Own {
    pub(super) told: OwnDevices,
    pub(super) chain: Chain,
    pub(super) seen: Seen,
}

/// The number of the last device list that the user reviewed on this device, and the time of that
/// review.
pub(super) type Seen = (u32, u64);

impl Own {
    /// Fetches and verifies the current user's devices.
    pub(super) async fn of(speaker: &Speaker) -> Result<Self, Failure> {
        speaker.sender()?;
        let reader = speaker.reader().await?;
        match reader.own_devices().await? {
            Some(told) => Self::checked(speaker, &reader, told).await,
            None if reader.rules().await? < DEVICE_RULES => Err(not_yet()),
            None => Err(Failure::usage(
                "the key here is nobody's device: `outvote chat devices join CODE` or `outvote chat recover` makes it one",
            )),
        }
    }

    /// K2: continues from the lists that were verified here before, so that replicas can neither
    /// undo one nor assign this device to another person.
    pub(super) async fn checked(
        speaker: &Speaker,
        reader: &Reader,
        told: OwnDevices,
    ) -> Result<Self, Failure> {
        let (chain, seen) = kept(speaker).unwrap_or_else(|| (Chain::new(told.person), Seen::default()));
        let pinned = speaker.keyring()?.and_then(|keyring| keyring.person());
        if chain.person() != told.person || pinned.is_some_and(|person| person != told.person) {
            return Err(lie("the replicas claim that this device belongs to somebody else"));
        }
        let mut own = Self { told, chain, seen };
        if own.chain.number() != own.told.number {
            catch_up(speaker, reader, &mut own.chain, own.told.number).await?;
            own.keep(speaker);
        }
        Ok(own)
    }

    /// Saves the verified lists. Errors are ignored, because the lists are then simply verified and
    /// reported again next time.
    pub(super) fn keep(&self, speaker: &Speaker) {
        if let Ok(Some(path)) = speaker.notes(DEVICES) {
            let _ = files::replace(&path, &encode(&(&self.chain, self.seen)));
        }
    }

    /// Builds the next device list with `next`, signs it with `signer` (or else this device), and
    /// submits it. Returns true if the list took effect, and false if it awaits a second device's
    /// signature.
    pub(super) async fn change(
        &mut self,
        speaker: &Speaker,
        signer: Option<&KeyPair>,
        next: impl Fn(&Chain) -> Result<DeviceList, Failure>,
    ) -> Result<bool, Failure> {
        let reader = match signer {
            Some(signer) => speaker.reader_with(signer).await?,
            None => speaker.reader().await?,
        };
        let mut tries = 0;
        loop {
            let operation = ChatOperation::SetDevices { list: next(&self.chain)? };
            let done = match signer {
                Some(signer) => speaker.act_by(Some(signer), &operation).await,
                None => speaker.act_signed(&operation).await,
            };
            tries += 1;
            let holds = match done {
                Ok((ChatAnswer::DevicesSet { waits: true, .. }, _)) => return Ok(false),
                Ok((ChatAnswer::DevicesSet { .. }, _)) => true,
                Ok(_) => return Err(misfit()),
                Err(failure) if failure.is_refusal(DeviceRefusal::ListChanged.code()) && tries < TRIES => {
                    false
                }
                Err(failure) => return Err(failure),
            };
            let number = self.chain.number() + 1;
            let caught_up = catch_up(speaker, &reader, &mut self.chain, number).await;
            if holds {
                // The list is committed, so succeed even if reading it back failed.
                self.keep(speaker);
                return Ok(true);
            }
            caught_up?;
        }
    }
}

/// The error for a response that only more than `f` lying replicas can have signed.
pub(super) fn lie(claim: impl std::fmt::Display) -> Failure {
    Failure::failed(format!(
        "{claim}. Too many replicas are lying: tell the people who run them, and change no devices until \
         that is fixed"
    ))
}

/// The lists that [`Own::keep`] stored. Unreadable ones are fetched and verified again.
pub(super) fn kept(speaker: &Speaker) -> Option<(Chain, Seen)> {
    decode(&files::read_cache(&speaker.notes(DEVICES).ok()??)?).ok()
}

/// Returns the user's identity key from the locally stored device lists, if there are any.
pub(crate) fn kept_person(speaker: &Speaker) -> Option<PublicKey> {
    kept(speaker).map(|(chain, _)| chain.person())
}

/// Fetches and verifies device lists until `chain` has all of them and has reached at least number
/// `least`.
pub(super) async fn catch_up(
    speaker: &Speaker,
    reader: &Reader,
    chain: &mut Chain,
    least: u32,
) -> Result<(), Failure> {
    let (clusters, mut looks) = (speaker.clusters()?, 0);
    while looks < LOOKS {
        let (before, people) = (chain.number(), BoundedVec::new(vec![chain.wanted()]).unwrap_or_default());
        let (ChatAnswer::Devices { people }, _) = reader.ask(&ChatQuestion::Devices { people }).await? else {
            return Err(misfit());
        };
        let told = people.first().ok_or_else(misfit)?;
        match chain.extend(told, &clusters) {
            Ok(()) if chain.number() >= least.max(told.number) => return Ok(()),
            Ok(()) if chain.number() > before => continue,
            Ok(()) | Err(Broken::Older) => sleep(LOOK_EVERY).await,
            Err(broken) => return Err(lie(broken)),
        }
        looks += 1;
    }
    Err(Failure::failed(format!("{}: try again, and ask `outvote doctor` if it stays so", Broken::Older)))
}

/// Builds the next device list from the keys that pass `stays`, plus the new devices and codes.
/// This device also gives itself a label if it has none.
pub(super) fn next_list(
    (chain, me): (&Chain, PublicKey),
    stays: impl Fn(&PublicKey, &Known) -> bool,
    mut devices: Vec<Listed>,
    codes: Vec<Listed>,
) -> Result<DeviceList, Failure> {
    if chain.key(&me).is_some_and(|known| known.label.is_empty() && stays(&me, known)) {
        devices.push(Listed { label: usual_label(), ..Listed::again(me) });
    }
    chain.next(stays, devices, codes).map_err(|_| no_list())
}

pub(super) fn no_list() -> Failure {
    Failure::usage(format!(
        "you can have 1 to {MAX_DEVICES} devices and up to {MAX_CODES} recovery codes: `outvote chat devices` lists them"
    ))
}

pub(super) const fn is_listed(_: &PublicKey, known: &Known) -> bool {
    known.struck.is_none()
}

/// Returns the default device label. Everybody in the chat can see it, so it does not include the
/// host name.
pub(super) fn usual_label() -> String {
    let system = match std::env::consts::OS {
        "linux" => "Linux",
        "macos" => "a Mac",
        other => other,
    };
    format!("Terminal on {system}")
}

pub(super) fn short(key: &PublicKey) -> String {
    key.to_hex()[..SHORT].into()
}

pub(super) fn label(known: &Known) -> String {
    match (known.is_code, &*known.label) {
        (true, _) => "Recovery code".into(),
        (false, "") if known.age == 0 => "First device".into(),
        (false, "") => "Device".into(),
        (false, label) => escape_name(label).into(),
    }
}

/// Formats keys for a message. Labels can be chosen freely, so each is followed by its key's first
/// digits.
pub(super) fn called(chain: &Chain, keys: &[PublicKey]) -> String {
    let one = |key| format!("{} ({})", chain.key(key).map(label).unwrap_or_default(), short(key));
    keys.iter().map(one).collect::<Vec<_>>().join(", ")
}
