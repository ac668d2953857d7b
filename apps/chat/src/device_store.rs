//! What is kept about devices, and how it is read.
//!
//! A person who has done nothing under the fifth rules has no record here: their key is their one
//! device, and list 0 holds.

use crate::devices::{Head, Known, Proposal, Standing};
use crate::keys::{self, OfDevices};
use crate::records::StoredInvitation;
use crate::refusal::Refusal;
use crate::signed_operation::SignedOperation;
use crate::store::Records;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{PublicKey, WallTime};

type Outcome<T> = Result<T, Refusal>;

/// A key that is or was on a list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Device {
    pub(crate) person: PublicKey,
    /// Its last operation, to the minute.
    pub(crate) used: WallTime,
    pub(crate) known: Known,
}

impl Device {
    fn first(person: PublicKey) -> Self {
        Self { person, used: WallTime(0), known: Known::first(person) }
    }

    pub(crate) const fn standing(&self) -> Standing {
        match self.known {
            Known { struck: Some(_), .. } => Standing::StruckOff,
            Known { is_code: true, .. } => Standing::Code,
            _ => Standing::Device,
        }
    }
}

/// An offer to another device.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Offer {
    pub(crate) person: PublicKey,
    /// The device that made it.
    pub(crate) by: PublicKey,
    pub(crate) until: WallTime,
    pub(crate) answer: Option<Proposal>,
}

/// A person's present list.
pub(crate) struct Listing {
    pub(crate) number: u32,
    /// Devices and codes, by rising key.
    pub(crate) keys: Vec<ListedKey>,
}

/// A key on it.
pub(crate) struct ListedKey {
    pub(crate) key: PublicKey,
    /// Zeros while it is asleep.
    pub(crate) encryption_key: [u8; 32],
    pub(crate) used: WallTime,
}

impl Records<'_> {
    /// What this key is or was to somebody.
    pub(crate) fn device(&self, key: &PublicKey) -> Outcome<Option<Device>> {
        match self.load(&keys::device(key))? {
            None => Ok(self.identity(key)?.map(|_| Device::first(*key))),
            device => Ok(device),
        }
    }

    /// Whose key it is or was.
    pub(crate) fn person_of(&self, key: &PublicKey) -> Outcome<Option<PublicKey>> {
        Ok(self.device(key)?.map(|device| device.person))
    }

    /// G38: no key is two things. Questions that it signs would be answered as to the wrong one.
    pub(crate) fn is_key_taken(&self, key: &PublicKey) -> Outcome<bool> {
        let is_link = self.invitation(key)?.is_some() || self.seat(key)?.is_some();
        Ok(is_link || self.device(key)?.is_some() || self.offer(key)?.is_some())
    }

    pub(crate) fn list_head(&self, person: &PublicKey) -> Outcome<Head> {
        Ok(self.load(&keys::of_devices(OfDevices::Head, person))?.unwrap_or_else(|| Head::first(*person)))
    }

    /// The present list of somebody who is registered.
    pub(crate) fn devices_of(&self, person: &PublicKey) -> Outcome<Listing> {
        let head = self.list_head(person)?;
        let listed = |key: PublicKey| {
            let Device { known, used, .. } =
                self.load(&keys::device(&key))?.unwrap_or_else(|| Device::first(key));
            Ok(ListedKey { key, encryption_key: known.encryption_key, used })
        };
        Ok(Listing {
            number: head.number,
            keys: head.listed.into_iter().map(listed).collect::<Outcome<_>>()?,
        })
    }

    pub(crate) fn ballots(&self, person: &PublicKey) -> Outcome<Vec<SignedOperation>> {
        Ok(self.load(&keys::of_devices(OfDevices::Ballots, person))?.unwrap_or_default())
    }

    pub(crate) fn offer(&self, key: &PublicKey) -> Outcome<Option<Offer>> {
        self.load(&keys::of_devices(OfDevices::Offer, key))
    }

    /// The one offer of a person, with its key.
    pub(crate) fn offer_of(&self, person: &PublicKey) -> Outcome<Option<(PublicKey, Offer)>> {
        let Some(key) = self.load(&keys::of_devices(OfDevices::OfferOf, person))? else { return Ok(None) };
        Ok(Some((key, self.offer(&key)?.ok_or(Refusal::StateDamaged)?)))
    }

    /// G41: a link ends when the device that made it is struck off, also if that comes back. It is
    /// found out here, since one list cannot visit all rooms of a person.
    pub(crate) fn has_lost_its_maker(&self, key: &PublicKey, link: &StoredInvitation) -> Outcome<bool> {
        let maker = self.load(&keys::of_devices(OfDevices::LinkMaker, key))?.unwrap_or(link.by);
        let maker: Option<Device> = self.load(&keys::device(&maker))?;
        Ok(maker
            .is_some_and(|Device { known, .. }| known.struck.is_some() || known.listed_since > link.created))
    }
}
