//! Chooses a mode and a number of replicas for the user's situation, and explains the choice.

use super::{Measurements, Requirements, Trusted};
use crate::failure::Failure;
use outvote_types::{Mode, Quorum};
use serde_json::{Value, json};

/// A recommendation.
pub(super) struct Advice {
    pub(super) requirements: Requirements,
    pub(super) quorum: Quorum,
    pub(super) mode: Mode,
    /// The measurements for both modes, or the reason why there are none.
    pub(super) measured: Result<Vec<Measurements>, String>,
}

impl Advice {
    pub(super) fn of(requirements: Requirements) -> Result<Self, Failure> {
        let mode = if requirements.trusted == Trusted::Nobody { Mode::Byzantine } else { Mode::Federated };
        let quorum = suitable(mode, requirements.machines).map_err(Failure::usage)?;
        Ok(Self { requirements, quorum, mode, measured: Err("skipped because of --no-measure".into()) })
    }

    /// Returns true if an ordinary replicated store without proofs, such as etcd, would also do.
    fn plain_store_suffices(&self) -> bool {
        self.requirements.trusted == Trusted::Mine
    }

    fn start(&self) -> String {
        format!("outvote demo --mode {} --replicas {}", self.mode.name(), self.quorum.n())
    }

    pub(super) fn to_json_value(&self) -> Value {
        let figures =
            self.measured.as_ref().map(|all| all.iter().map(|one| self.result_to_json(one)).collect());
        let figures: Vec<Value> = figures.unwrap_or_default();
        json!({
            "mode": self.mode.name(), "replicas": self.quorum.n(), "liars_outvoted": self.quorum.f(),
            "may_be_away": self.quorum.away(), "plain_store_serves": self.plain_store_suffices(), "start": self.start(),
            "measured": figures, "not_measured": self.measured.as_ref().err(),
        })
    }

    fn result_to_json(&self, figures: &Measurements) -> Value {
        let mut shown = json!(figures);
        shown["distance_ms"] = self.distance_ms(&figures.mode).into();
        shown
    }

    pub(super) fn to_text(&self) -> String {
        let n = self.quorum.n();
        let mut text = format!("{}: {}.\n", heading(self.mode, n), self.quorum);
        text.push_str(self.reason());
        if let Some(reason) = self.other_number() {
            text.push_str(&reason);
        }
        if self.plain_store_suffices() {
            text.push_str(
                "\nIf you do not need proofs, an ordinary replicated store such as etcd or a \
                 replicated database would also do. Choose Outvote for its chat, for receipts that \
                 others can verify, or if you may need to tolerate lying replicas later.\n",
            );
        }
        text.push_str(&format!("\nTo try it on this machine:   {}\n", self.start()));
        text.push_str("To run it on your machines:  see docs/deploy.md\n");
        if self.mode == Mode::Federated && n > 1 {
            text.push_str("                             (with `committee create --mode federated`)\n");
        }
        text
    }

    pub(super) fn format_measurements(&self) -> String {
        match &self.measured {
            Ok(all) => {
                let figures: String = all.iter().map(|one| self.format_result(one)).collect();
                format!("\nMeasured with all replicas sharing this machine:\n{figures}")
            }
            Err(reason) => format!("\nNo measurements: {reason}.\n"),
        }
    }

    fn reason(&self) -> &'static str {
        match self.requirements.trusted {
            Trusted::Nobody => "If a replica lies or is compromised, the others outvote it.\n",
            Trusted::Friends | Trusted::Mine => {
                "This mode is safe only while no replica lies. A compromised replica can corrupt the \
                 data, so keep every machine secure.\n"
            }
        }
    }

    /// Explains why the recommended number of replicas differs from the user's number of machines,
    /// if it does.
    fn other_number(&self) -> Option<String> {
        let n = self.quorum.n();
        let available = self.requirements.machines;
        if available < n {
            let more = n - available;
            return Some(match self.mode {
                Mode::Byzantine => format!(
                    "You have {available}, but tolerating a liar takes at least {n} machines. Find {more} \
                     more, or decide to trust all of them (--trust friends).\n"
                ),
                Mode::Federated => {
                    format!(
                        "You have {available} machines, and every write would need both of them. Find \
                         {more} more to tolerate a failure.\n"
                    )
                }
            });
        }
        (available > n).then(|| {
            format!(
                "You have {available} machines, but more than {n} replicas would cost more without tolerating \
             more failures.\n"
            )
        })
    }

    fn format_result(&self, figures: &Measurements) -> String {
        let distance = match self.distance_ms(&figures.mode) {
            0.0 => String::new(),
            ms => format!(", plus {ms:.0} ms of network delay"),
        };
        let load = match figures.at_ops_per_s {
            Some(rate) => format!("at {rate} writes per second"),
            None => {
                format!(
                    "under full load (it cannot sustain {} writes per second)",
                    self.requirements.ops_per_s
                )
            }
        };
        let failover = match figures.failover_ms {
            Some(ms) => format!("writes pause for {ms:.0} ms when the leader is killed"),
            None => "every replica must be online".into(),
        };
        format!(
            "  {}, {}: up to {:.0} writes per second\n\
             \x20   latency {load}: median {:.1} ms, 99th percentile {:.1} ms{distance}\n\
             \x20   each write costs {:.0} us of CPU time and {:.1} KiB of disk writes; {failover}\n",
            counted(figures.replicas),
            figures.mode,
            figures.ops_per_s,
            figures.p50_ms,
            figures.p99_ms,
            figures.cpu_us_per_op,
            figures.written_bytes_per_op / 1024.0,
        )
    }

    /// Returns the network latency of one write. It takes one-way delays to the leader, for the
    /// proposal, for each round of votes, and back to the client.
    fn distance_ms(&self, mode: &str) -> f64 {
        let delays = if mode == Mode::Byzantine.name() { 5.0 } else { 4.0 };
        delays * f64::from(self.requirements.rtt_ms) / 2.0
    }
}

fn heading(mode: Mode, n: usize) -> String {
    format!("{}, {} mode", counted(n), mode.name())
}

fn counted(replicas: usize) -> String {
    if replicas == 1 { "1 replica".into() } else { format!("{replicas} replicas") }
}

/// Returns the smallest cluster that tolerates as many faults as `machines` replicas would, or a
/// larger one if `machines` is too few.
fn suitable(mode: Mode, machines: usize) -> Result<Quorum, outvote_types::QuorumError> {
    let fewest = if mode == Mode::Byzantine { 4 } else { 1 };
    // Two federated replicas tolerate no failure, since every write needs both, so recommend three.
    let machines = if (mode, machines) == (Mode::Federated, 2) { 3 } else { machines };
    let largest = Quorum::of(mode, machines.max(fewest))?;
    let is_as_good = |other: &Quorum| (other.f(), other.away()) == (largest.f(), largest.away());
    let fewer = (fewest..largest.n()).filter_map(|n| Quorum::of(mode, n).ok()).find(is_as_good);
    Ok(fewer.unwrap_or(largest))
}
