//! Tests that a pool's requests differ from all others, and that nobody can guess their IDs.

use crate::pools::connected;
use crate::support::{Cluster, at, key, operation, verify};
use outvote_crypto::{Check, Verifier};
use outvote_session::{Output, Pool};
use outvote_types::client::ToReplica;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Nonce, ReplicaId, Request, RequestBody};
use std::collections::BTreeSet;
use std::sync::Arc;

fn salted(cluster: &Cluster, seed: u8, next: u64) -> Pool {
    let mut pool = connected(cluster, verify());
    pool.set_salt_seed([seed; 32]);
    pool.open(at(0), Arc::new(key(1)), Some(Nonce(next)));
    pool
}

fn increment(pool: &mut Pool) -> Request {
    pool.submit(at(0), &key(1).public_key(), vec![operation("up")]).unwrap();
    let sent = pool.drain().into_iter().find_map(|output| match output {
        Output::Send { message: ToReplica::Submit(requests), .. } => Some(requests[0].clone()),
        _ => None,
    });
    sent.unwrap()
}

// M19, R13, R16
#[test]
fn every_request_has_a_salt_of_its_own_and_only_one_signature() {
    let mut cluster = Cluster::new(4);
    let mut pool = salted(&cluster, 1, 1);
    let domain = *pool.keyring().client_domain();
    let mut salts = BTreeSet::new();
    for nonce in 1..=2 * NONCE_WINDOW + 1 {
        let own = increment(&mut pool);
        let other = increment(&mut salted(&cluster, 2, nonce));
        assert_eq!((own.body.nonce, other.body.nonce), (Nonce(nonce), Nonce(nonce)));
        assert_ne!(own.digest(), other.digest());
        assert!(salts.insert(own.body.salt.unwrap()), "nonce {nonce} repeats a salt");
        let checks: Vec<_> =
            own.signatures(&domain).map(|(key, bytes, signature)| Check { key, bytes, signature }).collect();
        assert_eq!(Verifier::default().verify_all(&checks), [true]);
        let body = RequestBody { salt: other.body.salt, ..RequestBody::clone(&own.body) };
        let swapped = Request { body: body.into(), signature: own.signature };
        let (key, bytes, signature) = swapped.signatures(&domain).next().unwrap();
        assert_eq!(Verifier::default().verify_all(&[Check { key, bytes, signature }]), [false]);
        let block = cluster.applied(&[own]);
        for replica in [0, 1] {
            pool.on_message(at(0), ReplicaId(replica), cluster.results(replica, &block));
        }
        let _ = pool.drain();
    }
}
