//! A cache of recently verified headers.

use outvote_types::{Digest, Header, SignedHeader};

/// The number of cached headers, one for each consecutive sequence number. This is twice the number
/// of blocks that a leader keeps in flight by default.
const PLACES: usize = 16;

/// Recently verified headers and their IDs. Every PREPARE vote carries a copy of its block's
/// header. Comparing that copy with the verified header is much cheaper than hashing it for its ID
/// and again for the signature cache.
#[derive(Debug)]
pub(super) struct KnownHeaders(Vec<Option<(Digest, SignedHeader)>>);

impl Default for KnownHeaders {
    fn default() -> Self {
        Self(vec![None; PLACES])
    }
}

const fn place(header: &Header) -> usize {
    header.sequence.0 as usize % PLACES
}

impl KnownHeaders {
    /// Returns the header's ID if the same header with the same signature has already been
    /// verified.
    pub(super) fn id(&self, signed: &SignedHeader) -> Option<Digest> {
        // M7: the comparison covers the signer, the message and the signature.
        let (id, known) = self.0.get(place(&signed.body))?.as_ref()?;
        (known == signed).then_some(*id)
    }

    /// Caches a verified header and its ID.
    pub(super) fn keep(&mut self, id: &Digest, signed: &SignedHeader) {
        // Different headers have different signatures, so an equal signature means that the header
        // is already cached and need not be cloned.
        if let Some(kept) = self.0.get_mut(place(&signed.body))
            && kept.as_ref().is_none_or(|(_, it)| it.signature != signed.signature)
        {
            *kept = Some((*id, signed.clone()));
        }
    }
}
