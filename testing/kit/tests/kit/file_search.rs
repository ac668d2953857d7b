//! Tests the search for bytes. Tests of secrecy would pass if it found nothing.

use outvote_testkit::contains_bytes;

/// Returns every sequence of zeros and ones up to this length.
fn sequences(length_max: u32) -> impl Iterator<Item = Vec<u8>> {
    let of_length = |length| {
        (0..1_u8 << length).map(move |bits| (0..length).map(|at| (bits >> at) & 1).collect::<Vec<_>>())
    };
    (0..=length_max).flat_map(of_length)
}

#[test]
fn the_search_agrees_with_a_comparison_at_every_position() {
    for haystack in sequences(6) {
        for needle in sequences(4) {
            let expected = (0..=haystack.len()).any(|at| haystack[at..].starts_with(&needle));
            assert_eq!(contains_bytes(&haystack, &needle), expected, "{needle:?} in {haystack:?}");
        }
    }
}
