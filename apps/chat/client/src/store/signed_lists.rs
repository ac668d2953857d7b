//! K11: a device's record of the device lists that it has signed.

use outvote_chat_core::devices::DeviceList;
use outvote_sdk::Digest;
use outvote_sdk::protocol::encode;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The device lists that this device has signed, and how far the user's lists were compared with
/// them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SignedLists {
    /// The digests of the lists that were signed here or already reported. They are never deleted,
    /// because all lists are checked again after a move to a new cluster.
    known: BTreeSet<String>,
    /// The number of the newest list that was checked, or `None` before the first check.
    pub(crate) checked: Option<u32>,
}

impl SignedLists {
    /// Records a list, and returns true if it was not known.
    pub(crate) fn record(&mut self, list: &DeviceList) -> bool {
        self.known.insert(Digest::of_parts(&[&encode(list)]).to_hex())
    }

    /// Records the lists that this device's key has signed up to `number`, and returns true if one
    /// was not known. The first check accepts them all, because older versions kept no record.
    pub(crate) fn check(&mut self, own: &[DeviceList], number: u32) -> bool {
        let unknown = own.iter().filter(|list| self.record(list)).count();
        let is_first = self.checked.is_none();
        self.checked = self.checked.max(Some(number));
        unknown > 0 && !is_first
    }
}
