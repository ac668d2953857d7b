//! Tests that two pools with the same key never send the same request.

use crate::pools::connected;
use crate::support::{Cluster, at, key, operation, verify};
use outvote_crypto::{Check, Verifier};
use outvote_session::{Output, Pool};
use outvote_types::client::ToReplica;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Nonce, ReplicaId, Request};
use std::sync::Arc;

fn salted(cluster: &Cluster, salt: u8, next: u64) -> Pool {
    let mut pool = connected(cluster, verify());
    pool.set_salt([salt; 16]);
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

// R13
#[test]
fn requests_differ_from_another_pools_and_need_no_salt_after_one_window() {
    let mut cluster = Cluster::new(4);
    let mut pool = salted(&cluster, 1, 1);
    let domain = *pool.keyring().client_domain();
    for nonce in 1..=2 * NONCE_WINDOW + 1 {
        let own = increment(&mut pool);
        let other = increment(&mut salted(&cluster, 2, nonce));
        assert_eq!((own.body.nonce, other.body.nonce), (Nonce(nonce), Nonce(nonce)));
        assert_ne!(own.digest(), other.digest());
        let checks: Vec<_> =
            own.signatures(&domain).map(|(key, bytes, signature)| Check { key, bytes, signature }).collect();
        assert!(checks.iter().all(|check| check.key == own.body.session));
        assert!(Verifier::default().verify_all(&checks).into_iter().all(|is_valid| is_valid));
        // The other pool takes nonce 5, and may therefore be the one that omits the next salt.
        let needs_salt = nonce <= NONCE_WINDOW || nonce == NONCE_WINDOW + 5;
        assert_eq!(checks.len(), if needs_salt { 2 } else { 1 }, "nonce {nonce}");
        let block = cluster.applied(&[if nonce == 5 { other } else { own }]);
        for replica in [0, 1] {
            pool.on_message(at(0), ReplicaId(replica), cluster.results(replica, &block));
        }
        let _ = pool.drain();
    }
}
