//! Measures what batching saves. Four members share one thread and have no network, so the result
//! is the processor time that a whole cluster spends, most of it on signatures.

use crate::print;
use std::collections::VecDeque;
use std::time::Instant;
use tiny_bft::member::Member;
use tiny_bft::replica::Config;
use tiny_bft::simulator::{BEN, test_cluster};
use tiny_bft::verify::verify;

const REQUESTS: usize = 1000;

pub fn run() -> Result<(), String> {
    print("batch size   blocks   network messages   requests per second")?;
    measure(1)?;
    measure(50)
}

fn measure(batch_size: usize) -> Result<(), String> {
    let (cluster, identities) = test_cluster(4);
    let config = Config {
        batch_size,
        ..Config::default()
    };
    let mut members = Vec::new();
    for identity in identities {
        members.push(Member::new(identity, &cluster, config, None, 1));
    }

    // The members' clocks stay at zero, so nothing times out on a slow machine.
    let start = Instant::now();
    let mut queue = VecDeque::new();
    for number in 0..REQUESTS {
        queue.extend(members[BEN].client.post(&format!("Note {number}"), 0)?);
    }
    let mut messages = 0;
    while let Some(outgoing) = queue.pop_front() {
        messages += 1;
        if let Some(message) = verify(outgoing.message, &cluster) {
            queue.extend(members[outgoing.to].receive(&message, 0));
        }
    }

    let confirmed = members[BEN].client.confirmed().len();
    let rate = confirmed as f64 / start.elapsed().as_secs_f64();
    let blocks = members[BEN].replica.committed_blocks().count();
    print(&format!(
        "{batch_size:>10} {blocks:>8} {messages:>18} {rate:>21.0}"
    ))
}
