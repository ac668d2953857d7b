//! External attackers. They run in a separate process, so that their CPU use can be limited to one
//! machine's share.
//!
//! The process reads the commands `go` and `rest` from its standard input, and exits when that
//! input closes. After each `rest` it prints a one-line summary. Each attack is one function that
//! runs until it is cancelled.

mod links;
mod requests;

mod burners;
mod greedy;
mod http_flood;
mod readers;
mod replays;
mod senders;
mod sockets;

use crate::error::BenchError;
use crate::measurements::MeasurementFuture;
use outvote_client::CommitteeFile;
use outvote_crypto::Keyring;
use outvote_types::{Domain, Quorum, ReplicaId};
use serde::{Deserialize, Serialize};
use std::io::{BufRead as _, Write as _};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;

/// The names of all external attacks.
pub const CROWDS: &[&str] = &[
    "bad-signatures",
    "half-valid",
    "two-stories",
    "old-requests",
    "backups-only",
    "slow-loris",
    "retry-storm",
    "deaf",
    "greedy-user",
    "idle-sockets",
    "handshakes",
    "http-flood",
    "burn",
];

/// The activity of the external attackers during one attack.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttackerCounts {
    /// Connections that were established.
    pub connections: u64,
    /// Connections that were refused, or cut off by the replica.
    pub cut_off: u64,
    /// Messages that were sent.
    pub messages: u64,
}

impl AttackerCounts {
    /// Returns true if the attackers reached their target. The CPU attack needs no connection.
    #[must_use]
    pub fn is_effective(&self, crowd: &str) -> bool {
        crowd == "burn" || self.connections > 0
    }
}

#[derive(Debug, Default)]
struct Counts {
    connections: AtomicU64,
    cut_off: AtomicU64,
    messages: AtomicU64,
}

impl Counts {
    fn take(&self) -> AttackerCounts {
        let take = |count: &AtomicU64| count.swap(0, Ordering::Relaxed);
        AttackerCounts {
            connections: take(&self.connections),
            cut_off: take(&self.cut_off),
            messages: take(&self.messages),
        }
    }
}

/// The attacked cluster, and the attackers' counters.
pub(crate) struct Targets {
    links: Vec<SocketAddr>,
    pages: Vec<SocketAddr>,
    file: CommitteeFile,
    domain: Domain,
    quorum: Quorum,
    counts: Counts,
}

impl Targets {
    fn new(file: CommitteeFile) -> Result<Self, BenchError> {
        let unusable = |what: &str| BenchError::Cluster(format!("cannot be attacked: {what}"));
        let parsed = |addresses: &[String]| -> Result<Vec<SocketAddr>, BenchError> {
            let parse = |text: &String| text.parse().map_err(|_| unusable("an address is no IP address"));
            addresses.iter().map(parse).collect()
        };
        let quorum = file.committee.quorum().map_err(|error| unusable(&error.to_string()))?;
        Ok(Self {
            links: parsed(&file.addresses)?,
            pages: parsed(&file.http)?,
            domain: *Keyring::new(file.committee.clone()).client_domain(),
            quorum,
            counts: Counts::default(),
            file,
        })
    }

    fn n(&self) -> usize {
        self.links.len()
    }

    /// Returns the replica that attacker `number` targets.
    fn target(&self, number: usize) -> usize {
        number % self.n().max(1)
    }

    fn count(counter: &AtomicU64) {
        counter.fetch_add(1, Ordering::Relaxed);
    }

    fn sent(&self) {
        Self::count(&self.counts.messages);
    }

    fn is_loopback(&self) -> bool {
        self.links.iter().all(|address| address.ip().is_loopback())
    }

    /// Returns the source address of attacker `number`. On loopback, each gets its own.
    fn own_address(&self, number: usize) -> Option<IpAddr> {
        let part = |value: usize| u8::try_from(value % 250 + 1).unwrap_or(1);
        self.is_loopback().then(|| IpAddr::from([127, 77, part(number / 250), part(number)]))
    }

    fn leader(&self, view: outvote_types::View) -> ReplicaId {
        self.quorum.leader(view)
    }
}

/// Runs the named attack whenever standard input says `go`, until that input closes.
///
/// # Errors
/// Fails if the attack does not exist or the committee file is unusable.
pub fn serve(name: &str, file: CommitteeFile) -> MeasurementFuture<'_, ()> {
    Box::pin(run_attackers(name, file))
}

async fn run_attackers(name: &str, file: CommitteeFile) -> Result<(), BenchError> {
    if !CROWDS.contains(&name) {
        return Err(BenchError::Option { option: "--crowd", hint: format!("one of {}", CROWDS.join(", ")) });
    }
    let targets = Arc::new(Targets::new(file)?);
    let mut words = stdin_lines();
    // Stop when standard input closes or the summary cannot be printed.
    while let Some(word) = words.recv().await {
        if word != "go" {
            continue;
        }
        tokio::select! {
            () = attack(name, &targets) => {}
            _ = words.recv() => {}
        }
        let counts = serde_json::to_string(&targets.counts.take()).unwrap_or_default();
        let mut out = std::io::stdout().lock();
        if writeln!(out, "{counts}").and_then(|()| out.flush()).is_err() {
            break;
        }
    }
    Ok(())
}

/// Reads the lines of standard input on a detached thread.
fn stdin_lines() -> mpsc::Receiver<String> {
    let (words, message) = mpsc::channel(16);
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines() {
            if line.is_ok_and(|line| words.blocking_send(line).is_ok()) {
                continue;
            }
            return;
        }
    });
    message
}

async fn attack(name: &str, targets: &Arc<Targets>) {
    match name {
        "bad-signatures" => senders::bad_signatures(targets).await,
        "half-valid" => senders::half_valid(targets).await,
        "two-stories" => senders::two_stories(targets).await,
        "old-requests" => replays::old_requests(targets).await,
        "backups-only" => senders::backups_only(targets).await,
        "slow-loris" => sockets::slow_loris(targets).await,
        "retry-storm" => replays::retry_storm(targets).await,
        "deaf" => readers::deaf(targets).await,
        "greedy-user" => greedy::greedy_user(targets).await,
        "idle-sockets" => sockets::idle(targets).await,
        "handshakes" => sockets::handshakes(targets).await,
        "http-flood" => http_flood::http_flood(targets).await,
        _ => burners::burn().await,
    }
    // The attack lasts until `rest` cancels it.
    std::future::pending().await
}

/// A pause between two tries of one attacker.
async fn pause(ms: u64) {
    tokio::time::sleep(Duration::from_millis(ms)).await;
}
