//! Tables indexed by replica and by digest, and a shared cache so that each block header's identity
//! is computed only once.

use outvote_types::{Digest, Header, ReplicaId};
use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};

/// A replica's place in a table, which has as many places as were ever asked for.
pub(crate) fn place_of<T: Clone + Default>(table: &mut Vec<T>, replica: ReplicaId) -> &mut T {
    let place = replica.index();
    if table.len() <= place {
        table.resize(place + 1, T::default());
    }
    &mut table[place]
}

/// Digests are as good as random, so their first bytes serve as a hash.
#[derive(Clone, Copy, Default)]
pub(crate) struct FirstBytes(u64);

impl Hasher for FirstBytes {
    fn write(&mut self, bytes: &[u8]) {
        // How many there are is said first, and gives way to them.
        if let Some(first) = bytes.first_chunk() {
            self.0 = u64::from_le_bytes(*first);
        }
    }
    fn finish(&self) -> u64 {
        self.0
    }
}

/// Digests, in an order of which nothing may depend.
pub(crate) type Digests = HashSet<Digest, BuildHasherDefault<FirstBytes>>;
/// The same, with something about each.
pub(crate) type ByDigest<T> = HashMap<Digest, T, BuildHasherDefault<FirstBytes>>;

/// Headers that a thread remembers, each in the place that its sequence gives it.
const HEADERS_MAX: usize = 64;

thread_local! {
    /// All disks take the same blocks at about the same time, and the judges ask for their names
    /// again and again.
    static HEADERS: RefCell<Vec<Option<(Header, Digest)>>> = const { RefCell::new(Vec::new()) };
}

/// [`Header::id`], of a header that is known or not: it is known only if all of it is the same.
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
