//! Tables indexed by replica and by digest, and a shared cache so that each block header's identity
//! is computed only once.

use outvote_types::{Digest, Header, ReplicaId};
use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};

/// Returns a replica's entry in a table, growing the table if necessary.
pub(crate) fn place_of<T: Clone + Default>(table: &mut Vec<T>, replica: ReplicaId) -> &mut T {
    let place = replica.index();
    if table.len() <= place {
        table.resize(place + 1, T::default());
    }
    &mut table[place]
}

/// A hasher that uses a digest's first bytes, which are already uniformly distributed.
#[derive(Clone, Copy, Default)]
pub(crate) struct FirstBytes(u64);

impl Hasher for FirstBytes {
    fn write(&mut self, bytes: &[u8]) {
        // The length prefix is written first, and the digest's bytes then overwrite it.
        if let Some(first) = bytes.first_chunk() {
            self.0 = u64::from_le_bytes(*first);
        }
    }
    fn finish(&self) -> u64 {
        self.0
    }
}

/// A set of digests. Nothing may depend on its iteration order.
pub(crate) type Digests = HashSet<Digest, BuildHasherDefault<FirstBytes>>;
/// A map keyed by digest. Nothing may depend on its iteration order.
pub(crate) type ByDigest<T> = HashMap<Digest, T, BuildHasherDefault<FirstBytes>>;

/// The size of each thread's header cache, which is indexed by sequence number.
const HEADERS_MAX: usize = 64;

thread_local! {
    /// All replicas write the same blocks at about the same time, and the checkers need their IDs
    /// repeatedly.
    static HEADERS: RefCell<Vec<Option<(Header, Digest)>>> = const { RefCell::new(Vec::new()) };
}

/// Returns [`Header::id`], from the cache if an identical header is in it.
pub(crate) fn id_of(header: &Header) -> Digest {
    HEADERS.with_borrow_mut(|headers| {
        if headers.is_empty() {
            headers.resize(HEADERS_MAX, None);
        }
        let place = &mut headers[header.sequence.0 as usize % HEADERS_MAX];
        if let Some((known, id)) = &*place
            && known == header
        {
            return *id;
        }
        let id = header.id();
        *place = Some((header.clone(), id));
        id
    })
}
