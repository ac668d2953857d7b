//! The stored records about users' devices, and the functions that read them.
//!
//! A user who has not been active under rules version 5 has no records here. Such a user implicitly
//! has device list 0, in which their identity key is the only device.

use super::{Records, StoredInvitation};
use crate::devices::{DeviceRecord, Head};
use crate::formats::{DeviceKeyStatus, Proposal, Refusal, SignedOperation};
use crate::keys::{self, DeviceRecordKind};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;

type Outcome<T> = Result<T, Refusal>;

/// The record of a key that is, or once was, on a user's device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Device {
    pub(crate) person: PublicKey,
    /// The time of the key's last operation, accurate to a minute.
    pub(crate) used: WallTime,
    pub(crate) known: DeviceRecord,
}

impl Device {
    fn first(person: PublicKey) -> Self {
        Self { person, used: WallTime(0), known: DeviceRecord::first(person) }
    }

    pub(crate) const fn standing(&self) -> DeviceKeyStatus {
        match self.known {
            DeviceRecord { struck: Some(_), .. } => DeviceKeyStatus::Revoked,
            DeviceRecord { is_code: true, .. } => DeviceKeyStatus::Code,
            _ => DeviceKeyStatus::Device,
        }
    }
}

/// An open offer to pair a new device.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Offer {
    pub(crate) person: PublicKey,
    /// The existing device that made the offer.
    pub(crate) by: PublicKey,
    pub(crate) until: WallTime,
    pub(crate) answer: Option<Proposal>,
}

/// A user's current device list.
pub(crate) struct Listing {
    pub(crate) number: u32,
    /// The devices and recovery codes, in ascending order of key.
    pub(crate) keys: Vec<ListedKey>,
}

/// A device or recovery code on a user's current device list.
pub(crate) struct ListedKey {
    pub(crate) key: PublicKey,
    /// All zeros while the device has no published encryption key.
    pub(crate) encryption_key: [u8; 32],
    pub(crate) used: WallTime,
}

impl Records<'_> {
    /// Returns the device record for a key, including a revoked key, or `None` if the key is
    /// unknown.
    pub(crate) fn device(&self, key: &PublicKey) -> Outcome<Option<Device>> {
        match self.load(&keys::device(key))? {
            None => Ok(self.identity(key)?.map(|_| Device::first(*key))),
            device => Ok(device),
        }
    }

    /// Returns the user to whom this key belongs or once belonged.
    pub(crate) fn person_of(&self, key: &PublicKey) -> Outcome<Option<PublicKey>> {
        Ok(self.device(key)?.map(|device| device.person))
    }

    /// G38: returns true if the key is already used by a user, an invitation link or a pairing
    /// offer. A key must have only one use, or its queries could be answered with the wrong
    /// permissions.
    pub(crate) fn is_key_taken(&self, key: &PublicKey) -> Outcome<bool> {
        let is_link = self.invitation(key)?.is_some() || self.owner_invitation(key)?.is_some();
        Ok(is_link || self.device(key)?.is_some() || self.offer(key)?.is_some())
    }

    pub(crate) fn list_head(&self, person: &PublicKey) -> Outcome<Head> {
        Ok(self
            .load(&keys::of_devices(DeviceRecordKind::Head, person))?
            .unwrap_or_else(|| Head::first(*person)))
    }

    /// Returns the current device list of a registered user.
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
        Ok(self.load(&keys::of_devices(DeviceRecordKind::Ballots, person))?.unwrap_or_default())
    }

    pub(crate) fn offer(&self, key: &PublicKey) -> Outcome<Option<Offer>> {
        self.load(&keys::of_devices(DeviceRecordKind::Offer, key))
    }

    /// Returns a user's pairing offer and its key. A user has at most one offer.
    pub(crate) fn offer_of(&self, person: &PublicKey) -> Outcome<Option<(PublicKey, Offer)>> {
        let Some(key) = self.load(&keys::of_devices(DeviceRecordKind::OfferOf, person))? else {
            return Ok(None);
        };
        Ok(Some((key, self.offer(&key)?.ok_or(Refusal::StateDamaged)?)))
    }

    /// G41: returns true if the device that created a link has been revoked, even if it was
    /// restored later. Such a link is invalid. This is checked on read, because revoking a device
    /// cannot afford to scan all of the user's rooms.
    pub(crate) fn is_creator_revoked(&self, key: &PublicKey, link: &StoredInvitation) -> Outcome<bool> {
        let creator = self.load(&keys::of_devices(DeviceRecordKind::LinkCreator, key))?.unwrap_or(link.by);
        let creator: Option<Device> = self.load(&keys::device(&creator))?;
        Ok(creator
            .is_some_and(|Device { known, .. }| known.struck.is_some() || known.listed_since > link.created))
    }
}
