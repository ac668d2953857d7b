//! A room's record that the copies of a keyring share, so that a change copies, compares and
//! encodes only the rooms that it touches.

use super::keyring::RoomRecord;
use serde::ser::Error as _;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, OnceLock};

/// A [`RoomRecord`] that is copied when it is borrowed mutably. Its JSON is that of the record.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "RoomRecord")]
pub(crate) struct SharedRecord(Arc<Contents>);

#[derive(Clone, Debug, Default)]
struct Contents {
    record: RoomRecord,
    /// The record's JSON, from the first write after the record's last change.
    json: OnceLock<Box<RawValue>>,
}

impl From<RoomRecord> for SharedRecord {
    fn from(record: RoomRecord) -> Self {
        Self(Arc::new(Contents { record, json: OnceLock::new() }))
    }
}

impl Deref for SharedRecord {
    type Target = RoomRecord;

    fn deref(&self) -> &RoomRecord {
        &self.0.record
    }
}

impl DerefMut for SharedRecord {
    fn deref_mut(&mut self) -> &mut RoomRecord {
        let contents = Arc::make_mut(&mut self.0);
        contents.json = OnceLock::new();
        &mut contents.record
    }
}

impl PartialEq for SharedRecord {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.record == other.0.record
    }
}

impl Serialize for SharedRecord {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(json) = self.0.json.get() {
            return json.serialize(serializer);
        }
        let json = to_raw_value(&self.0.record).map_err(S::Error::custom)?;
        self.0.json.get_or_init(|| json).serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use crate::store::KeyringData;

    #[test]
    fn a_change_copies_and_encodes_only_its_own_room() {
        let mut before = KeyringData::default();
        for room in 0..200 {
            before.room(&room.to_string()).since = Some(0);
        }
        let old_text = serde_json::to_string(&before).unwrap();
        let mut after = before.clone();
        after.room("7").since = Some(1);
        let unencoded = after.rooms.iter().filter(|(_, shared)| shared.0.json.get().is_none());
        assert_eq!(unencoded.map(|(room, _)| room.as_str()).collect::<Vec<_>>(), ["7"]);
        assert_ne!(after, before);

        let new_text = serde_json::to_string(&after).unwrap();
        assert_eq!(serde_json::from_str::<KeyringData>(&new_text).unwrap(), after);
        assert_eq!(serde_json::to_string(&before).unwrap(), old_text);
    }
}
