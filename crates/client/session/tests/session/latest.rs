//! Tests linearizable reads, and queries to replicas that have executed different numbers of
//! blocks.

use crate::pools::{answered, pass_time, says};
use crate::support::{Cluster, answer, at, distrusted, verify};
use outvote_crypto::sign_body;
use outvote_session::{ClientConfig, Output, Pool, QueryId, SignedStatement};
use outvote_types::client::{MAX_LEAD, id_and_lead, id_with_lead};
use outvote_types::{Blob, Mode, ReplicaId, Sequence, StatusStatement, ToClient, ToReplica};

/// A pool with one query in flight.
struct Asking {
    cluster: Cluster,
    pool: Pool,
    id: QueryId,
}

impl Asking {
    fn new(cluster: Cluster, ask: impl FnOnce(&mut Pool, Vec<u8>) -> Option<QueryId>) -> Self {
        let mut pool = Pool::new(&cluster.committee, verify(), ClientConfig::default()).unwrap();
        (0..).take(cluster.replicas.len()).for_each(|replica| pool.on_link(ReplicaId(replica), true));
        let id = ask(&mut pool, b"how many?".to_vec()).unwrap();
        let _ = pool.drain();
        Self { cluster, pool, id }
    }

    fn any(cluster: Cluster) -> Self {
        Self::new(cluster, |pool, query| pool.query(at(0), query, Sequence(0)))
    }

    fn latest(cluster: Cluster) -> Self {
        Self::new(cluster, |pool, query| pool.query_latest(at(0), query))
    }

    fn hear(&mut self, from: u16, message: ToClient) -> Vec<Output> {
        self.pool.on_message(at(1), ReplicaId(from), message);
        self.pool.drain()
    }

    fn states(&mut self, from: u16, statement: StatusStatement) -> Vec<Output> {
        self.hear(from, stated(&self.cluster, self.id, statement))
    }

    /// Each of these states its lock.
    fn locks(&mut self, locks: &[(u16, u64)]) -> Vec<Output> {
        locks.iter().flat_map(|(from, locked)| self.states(*from, lock(*from, *locked))).collect()
    }

    /// Each of these answers at a block, in the round with this lead.
    fn answers(&mut self, lead: u16, words: &[(u16, u64, &str)]) -> Vec<Output> {
        let id = QueryId(id_with_lead(self.id.0, lead));
        let word = |(from, block, text): &(u16, u64, &str)| {
            self.hear(*from, says(&self.cluster, *from, id, *block, text))
        };
        words.iter().flat_map(word).collect()
    }
}

pub(crate) fn stated(cluster: &Cluster, id: QueryId, statement: StatusStatement) -> ToClient {
    let signer = &cluster.replicas[statement.replica.index()];
    let signed = sign_body(signer, cluster.keyring.replica_domain(), statement);
    let json = Blob::new(SignedStatement::from(&signed).to_json().into_bytes()).unwrap();
    ToClient::Report { id: id.0, json }
}

pub(crate) fn lock(replica: u16, locked: u64) -> StatusStatement {
    StatusStatement {
        replica: ReplicaId(replica),
        locked: Sequence(locked),
        may_vote: true,
        ..Default::default()
    }
}

fn is_settled_as(outputs: &[Output], text: &str) -> bool {
    matches!(&answered(outputs)[..], [Some(settled)] if settled.answer == answer(text))
}

/// The block and the lead of each query that is sent.
fn asked(outputs: &[Output]) -> Vec<(u64, u16)> {
    let of = |output: &Output| match output {
        Output::Send { message: ToReplica::Query { id, min_sequence, .. }, .. } => {
            Some((min_sequence.0, id_and_lead(*id).1))
        }
        _ => None,
    };
    outputs.iter().filter_map(of).collect()
}

// R10: replica 0 and the liar, replica 3, have told a client about block 8. Replica 1 has voted for
// it but not executed it, and replica 2 has missed it.
// Faults: F-K16, F-L15
#[test]
fn a_liar_and_a_laggard_can_serve_a_stale_response_except_to_a_latest_query() {
    let stale = [(3, 7, "old"), (2, 7, "old"), (1, 7, "old")];
    assert!(is_settled_as(&Asking::any(Cluster::new(4)).answers(0, &stale), "old"));

    let mut asking = Asking::latest(Cluster::new(4));
    assert_eq!(asked(&asking.locks(&[(3, 0), (2, 7)])), [], "two are no quorum");
    assert_eq!(asked(&asking.locks(&[(1, 8)])).len(), 4);
    assert_eq!(answered(&asking.answers(0, &stale)), []);
    asking.locks(&[(0, 8)]);
    assert_eq!(answered(&asking.answers(2, &[(0, 8, "new"), (3, 8, "old")])), []);
    assert!(is_settled_as(&asking.answers(2, &[(1, 8, "new")]), "new"));
}

// R17
#[test]
fn an_eager_query_takes_one_round_trip_and_accepts_no_older_response_than_a_latest_one() {
    let eager = || Asking::new(Cluster::new(4), |pool, query| pool.query_latest_eagerly(at(0), query));
    let mut asking = eager();
    assert_eq!(asking.answers(0, &[(0, 8, "new"), (1, 8, "new")]), []);
    assert!(is_settled_as(&asking.locks(&[(0, 8), (1, 8), (2, 8)]), "new"));

    let mut asking = eager();
    assert_eq!(asking.answers(0, &[(3, 7, "old"), (2, 7, "old"), (0, 8, "new")]), []);
    let outputs = asking.locks(&[(0, 8), (1, 8), (3, 0)]);
    assert_eq!((answered(&outputs), asked(&outputs)), (vec![], vec![(8, 0); 2]));
    assert_eq!(asked(&asking.answers(0, &[(1, 7, "old")])), [(8, 0)]);
    assert!(is_settled_as(&asking.answers(0, &[(1, 8, "new")]), "new"));
}

// R10: in crash-tolerant mode, one response is enough, and the locks of a majority are needed.
#[test]
fn a_crash_tolerant_laggard_can_serve_a_stale_response_except_to_a_latest_query() {
    let federation = || Cluster::of(Mode::Federated, 3);
    assert!(is_settled_as(&Asking::any(federation()).answers(0, &[(2, 7, "old")]), "old"));
    let mut asking = Asking::latest(federation());
    assert_eq!(asked(&asking.locks(&[(2, 7), (1, 8)])), [(8, 0); 3]);
    assert_eq!(answered(&asking.answers(0, &[(2, 7, "old")])), []);
    assert!(is_settled_as(&asking.answers(0, &[(1, 8, "new")]), "new"));
}

// R10
#[test]
fn a_liars_inflated_lock_delays_nothing_once_the_honest_replicas_respond() {
    let mut asking = Asking::latest(Cluster::new(4));
    let sent = asking.locks(&[(3, u64::MAX), (0, 8), (1, 8)]);
    assert_eq!(asked(&sent), [(8, 0); 4], "no replica is left waiting for a block that never comes");
    assert_eq!(answered(&asking.answers(0, &[(0, 8, "new"), (1, 8, "new")])), []);
    assert!(is_settled_as(&asking.locks(&[(2, 8)]), "new"));
}

// R10: block 9 was locked and then dropped with its view.
#[test]
fn a_lock_that_is_lowered_is_no_longer_waited_for() {
    let mut asking = Asking::latest(Cluster::new(4));
    asking.locks(&[(0, 8), (1, 8), (2, 9)]);
    assert_eq!(answered(&asking.answers(0, &[(0, 8, "new"), (1, 8, "new")])), []);
    let again = pass_time(&mut asking.pool, 600);
    assert!(
        again.iter().any(|sent| matches!(
            sent,
            Output::Send { to: ReplicaId(2), message: ToReplica::Inspect { .. } }
        ))
    );
    assert!(is_settled_as(&asking.locks(&[(2, 8)]), "new"));
}

// R9, D17
#[test]
fn a_lock_is_ignored_if_it_is_forged_or_from_a_replica_that_lost_its_disk() {
    let mut asking = Asking::latest(Cluster::new(4));
    asking.locks(&[(3, 0), (2, 7)]);
    let outputs = asking.states(3, lock(0, 0));
    assert_eq!((distrusted(&outputs), asked(&outputs)), (vec![3], vec![]));
    assert_eq!(asking.states(1, StatusStatement { may_vote: false, ..lock(1, 0) }), []);
}

// R11
#[test]
fn replicas_at_different_blocks_are_asked_for_a_later_block_that_no_liar_chooses() {
    let mut asking = Asking::any(Cluster::new(4));
    let sent = asking.answers(0, &[(3, 1 << 40, "a lie"), (0, 10, "10"), (1, 12, "12")]);
    assert_eq!(asked(&sent), [(12, 2); 4]);
    let sent = asking.answers(2, &[(3, 1 << 40, "a lie"), (0, 15, "15"), (1, 16, "16")]);
    assert_eq!(asked(&sent), [(16, 8); 4], "they moved four blocks meanwhile");
    asking.answers(8, &[(0, 24, "24")]);
    // The answer to a repetition comes in between.
    asking.answers(0, &[(0, 25, "25")]);
    assert!(is_settled_as(&asking.answers(8, &[(2, 24, "24")]), "24"));
}

// R7: one replica's responses in two rounds count as one.
#[test]
fn a_liar_that_responds_twice_counts_once() {
    let mut asking = Asking::any(Cluster::new(4));
    asking.answers(0, &[(3, 10, "a lie")]);
    assert_eq!(answered(&asking.answers(2, &[(3, 11, "a lie")])), []);
}

// R11, B1
#[test]
fn query_rounds_end_even_if_replicas_never_agree() {
    let mut asking = Asking::any(Cluster::new(4));
    let mut lead = 0;
    let words = [(0, 10, "a"), (1, 11, "b"), (2, 12, "c")];
    while let Some((_, next)) = asked(&asking.answers(lead, &words)).first() {
        assert!(*next > lead);
        lead = *next;
    }
    assert_eq!(lead, MAX_LEAD);
    pass_time(&mut asking.pool, 1200);
    assert_eq!(asked(&asking.answers(0, &words)), [(11, 2); 4], "after a pause they begin anew");
}
