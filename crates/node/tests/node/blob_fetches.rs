//! Tests the limit on the fetches that one member's announcements can cause.

#[path = "../../src/serving/blobs/fetch_table.rs"]
mod fetch_table;

use fetch_table::{FETCHES_PER_PEER_MAX, FetchTable};
use outvote_types::{BlobId, Digest, PublicKey, Sequence};

const HONEST: PublicKey = PublicKey([1; 32]);
const LIAR: PublicKey = PublicKey([2; 32]);

fn blob(number: usize) -> BlobId {
    BlobId::new(Sequence(number as u64), 0, Digest::ZERO)
}

#[test]
fn a_member_starts_another_fetch_only_when_it_is_below_its_limit() {
    let (mut table, extra) = (FetchTable::default(), blob(FETCHES_PER_PEER_MAX));
    assert!((0..FETCHES_PER_PEER_MAX).all(|number| table.announce(blob(number), LIAR)));
    assert!(!table.announce(extra, LIAR));
    assert!(!table.announce(blob(0), LIAR), "the blob is being fetched already");
    assert_eq!([table.next_announcer(blob(0)), table.next_announcer(blob(0))], [Some(LIAR), None]);
    assert!(table.announce(extra, LIAR));
}

#[test]
fn a_fetch_counts_against_the_member_that_keeps_it_alive() {
    let mut table = FetchTable::default();
    for number in 0..=FETCHES_PER_PEER_MAX {
        assert!(table.announce(blob(number), HONEST), "the liar has used up the honest member's limit");
        assert_eq!(table.next_announcer(blob(number)), Some(HONEST));
        assert!(!table.announce(blob(number), LIAR));
        let expected = (number < FETCHES_PER_PEER_MAX).then_some(LIAR);
        assert_eq!(table.next_announcer(blob(number)), expected);
    }
}
