//! Chooses whom to evict when a shared resource is full.

/// Returns the owner with the largest usage, provided that its usage exceeds `above`.
///
/// The heaviest user is evicted to make room for a new arrival. Rejecting the latest arrival
/// instead would let an attacker keep every slot forever. `above` is the usage that the new arrival
/// would have. The evicted owner keeps at least that much, so two owners cannot keep evicting each
/// other.
pub fn largest_above<T>(sizes: impl IntoIterator<Item = (usize, T)>, above: usize) -> Option<T> {
    let largest = sizes.into_iter().max_by_key(|(size, _)| *size);
    largest.filter(|(size, _)| *size > above).map(|(_, item)| item)
}
