//! Tests a connection's signature verification credit, which grows with each valid signature, under
//! random thread schedules (fault F-P12).

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test stops at the first surprise")]

mod common;

#[path = "../../../crates/server/node/src/serving/clients/signature_credit.rs"]
mod signature_credit;
#[path = "../../../crates/server/node/src/process/workers.rs"]
#[allow(dead_code, reason = "what the core asks of the workers")]
mod workers;

/// Mirrors the node's module path.
mod process {
    pub(crate) use crate::workers::Workers;
}

use common::supervisor::Supervisor;
use common::{FakeScheme, NodeError, check, threads};
use outvote_schedules::{explore, sync};
use shuttle::future;
use signature_credit::SignatureCredit;
use sync::mpsc::channel;
use threads::join;
use workers::Workers;

/// The number of signatures in each of the connection's requests.
const REQUESTS: [usize; 4] = [1, 3, 1, 1];

/// Mimics a connection's reader: it waits for the first signatures, and hands the rest to the
/// workers with their credit. Returns the number of signatures verified.
async fn read(credit: &SignatureCredit, workers: &Workers) -> usize {
    let (told, verdicts) = channel();
    let mut verified = 0;
    for count in REQUESTS {
        let checks = vec![check(true); count];
        let Ok((good, places)) = credit.verify_first(&checks, workers).await else { break };
        verified += good;
        let told = told.clone();
        let on_verdicts = move |found: Vec<bool>| {
            places.mark_valid();
            told.send(found.len()).unwrap();
        };
        workers.verify(checks[good..].to_vec(), Box::new(on_verdicts));
    }
    drop(told);
    verified + verdicts.iter().sum::<usize>()
}

// Faults: F-P12
#[test]
fn valid_signatures_earn_credit_for_the_next_ones() {
    explore(|| {
        let supervisor = Supervisor::default();
        let credit = SignatureCredit::none();
        let workers = Workers::start(&FakeScheme::shared(), 2, &supervisor).unwrap();
        let all = future::block_on(read(&credit, &workers));
        assert_eq!(all, REQUESTS.iter().sum());
        // No signature has to be verified ahead of the others.
        let next = vec![check(true); 1 + all];
        let Ok((first, _places)) = future::block_on(credit.verify_first(&next, &workers)) else { panic!() };
        assert_eq!(first, 0, "each good one has earned a place");
        drop(workers);
        assert_eq!(join(&supervisor), 2);
    });
}

// Faults: F-P12
#[test]
fn a_connection_that_waits_for_verdicts_ends_when_the_workers_do() {
    explore(|| {
        let supervisor = Supervisor::default();
        let workers = Workers::start(&FakeScheme::shared(), 1, &supervisor).unwrap();
        let reading = {
            let workers = workers.clone();
            future::spawn(async move { read(&SignatureCredit::none(), &workers).await })
        };
        workers.end();
        assert_eq!(join(&supervisor), 1);
        assert!(future::block_on(reading).unwrap() <= REQUESTS.iter().sum());
    });
}
