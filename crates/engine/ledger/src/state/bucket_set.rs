//! A bit set of state buckets.

/// A set of bucket indexes.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct BucketSet([u128; 2]);

impl BucketSet {
    pub(crate) fn insert(&mut self, bucket: u8) {
        self.0[usize::from(bucket >> 7)] |= 1 << (bucket & 127);
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == [0; 2]
    }

    /// Returns the buckets in ascending order.
    pub(crate) fn iter(self) -> impl Iterator<Item = u8> {
        let [mut low, mut high] = self.0;
        std::iter::from_fn(move || {
            let (half, first) = if low == 0 { (&mut high, 128) } else { (&mut low, 0) };
            let bit = u8::try_from(half.trailing_zeros()).ok().filter(|bit| *bit < 128)?;
            *half &= *half - 1;
            Some(first + bit)
        })
    }
}
