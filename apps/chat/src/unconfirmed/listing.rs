//! Chooses the stored requests that a reader sees.

use super::subject::Subject;
use outvote::unstable::unconfirmed::{Record, Store};
use outvote_sdk::PublicKey;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number and the total size of the requests that a caller gets at once.
const SHOWN_MAX: (usize, usize) = (512, 1 << 20);

/// A request is marked as shown if its sender could write in the room that it names.
pub(super) type Requests = Store<Option<Subject>>;

/// Returns the rooms that have a message to show.
pub(super) fn rooms(store: &Requests) -> BTreeSet<String> {
    let shown = store.iter().filter(|(record, _)| record.is_shown);
    shown.filter_map(|(_, subject)| Some(subject.as_ref()?.audience()?.into())).collect()
}

/// U11: returns the messages in these rooms, with each withdrawn one replaced by its
/// withdrawal.
pub(super) fn shown_in(store: &Requests, rooms: &BTreeSet<String>) -> Vec<Arc<Record>> {
    let mut found = BTreeMap::new();
    let mut excluded = BTreeSet::new();
    // Each device's requests come in the order of their nonces.
    for (record, subject) in store.iter() {
        let device = &record.request.body.session;
        match subject {
            Some(Subject::Message { room, index, .. })
                if record.is_shown
                    && rooms.contains(room)
                    && !excluded.contains(&(device, None))
                    && !excluded.contains(&(device, Some(room))) =>
            {
                found.insert((device, room, index), record);
            }
            Some(Subject::Withdrawal { room, index }) => {
                found.entry((device, room, index)).and_modify(|message| *message = record);
            }
            Some(Subject::Exclusion { room }) => {
                excluded.insert((device, room.as_ref()));
            }
            _ => {}
        }
    }
    fair_share(found.into_values().collect())
}

/// Returns as many records as fit into a response, oldest first. Accounts that have used the least
/// of it go first, so that none can crowd out the others.
fn fair_share(mut records: Vec<&Arc<Record>>) -> Vec<Arc<Record>> {
    records.sort_by_key(|record| record.order);
    let mut used = BTreeMap::<PublicKey, usize>::new();
    let mut ranked = Vec::new();
    for record in records {
        let share = used.entry(record.account).or_default();
        *share += record.request.encoded_bytes().max(SHOWN_MAX.1 / SHOWN_MAX.0);
        ranked.push((*share, record));
    }
    ranked.sort_by_key(|(share, _)| *share);
    let mut shown = Vec::new();
    let mut bytes = 0;
    for (_, record) in ranked.into_iter().take(SHOWN_MAX.0) {
        bytes += record.request.encoded_bytes();
        shown.extend((bytes <= SHOWN_MAX.1).then(|| Arc::clone(record)));
    }
    shown.sort_by_key(|record| record.order);
    shown
}
