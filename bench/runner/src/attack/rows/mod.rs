//! The table of attacks. Each row gives the attacker, the method, the performance goal and the
//! defence.

mod clients;
mod leaders;
mod machines;
mod replicas;

/// The kind of attacker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attacker {
    /// The current leader, with this behaviour of `outvote traitor`.
    Leader(&'static str),
    /// The `f` replicas that would lead last, with this behaviour.
    Followers(&'static str),
    /// The named external attack, in a separate process with a CPU limit.
    Crowd(&'static str),
    /// The named external attack without a CPU limit, as if it ran on the replicas' own machine.
    Inside(&'static str),
    /// Honest clients that offer ten times the maximum throughput.
    Overload,
    /// The named external attack, while the leader is killed and restarted with cold caches.
    ColdStart(&'static str),
    /// Several attacks at once.
    Everything,
}

/// The metric that is compared with the baseline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Metric {
    /// All honest users' goodput.
    Goodput,
    /// The goodput of the worst-served client.
    WorstClient,
    /// Goodput at ten times the load, compared with the maximum throughput.
    PeakGoodput,
}

/// The performance goals under an attack.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Goal {
    /// The metric.
    pub measure: Metric,
    /// The fraction of the baseline that must be retained over the whole attack.
    pub kept: f64,
    /// The fraction that must be retained in the second half, after the attacker has been detected.
    pub steady: Option<f64>,
    /// The maximum ratio of the 99th percentile latency to the baseline's.
    pub p99_ratio: Option<f64>,
    /// The maximum number of view changes.
    pub view_changes: Option<u64>,
    /// The maximum time for latency to recover after the attack, in seconds.
    pub hangover_s: Option<f64>,
    /// Whether there must be evidence against each liar.
    pub evidence: bool,
}

impl Goal {
    const fn keep(kept: f64) -> Self {
        Self {
            measure: Metric::Goodput,
            kept,
            steady: None,
            p99_ratio: None,
            view_changes: None,
            hangover_s: None,
            evidence: false,
        }
    }
}

/// One attack.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct AttackScenario {
    /// The covered rows of the fault catalogue.
    pub ids: &'static [&'static str],
    /// Its name on the command line.
    pub name: &'static str,
    /// The attacker.
    pub attacker: Attacker,
    /// The performance goals.
    pub goal: Goal,
    /// What the attacker does, in plain words.
    pub does: &'static str,
    /// The defence, with the protocol rules behind it.
    pub defence: &'static str,
    /// Whether the attack lasts a minute, because the result includes detecting the attacker.
    pub is_long: bool,
}

/// All attacks, in the order in which they are run.
#[must_use]
pub fn all() -> Vec<AttackScenario> {
    [replicas::ROWS, leaders::ROWS, clients::ROWS, machines::ROWS].concat()
}

/// The prefix of IDs in the fault catalogue. The JSON output omits it.
const FAULT_PREFIX: &str = "F-";

/// Formats IDs as the fault catalogue does: `F-X08 F-K11`.
#[must_use]
pub fn fault_numbers(ids: &[&str]) -> String {
    ids.iter().map(|id| format!("{FAULT_PREFIX}{id}")).collect::<Vec<_>>().join(" ")
}

/// Returns the attacks with these names or fault IDs, or all if `names` is empty.
///
/// # Errors
/// Fails with the first name that matches no attack.
pub fn select(names: &[String]) -> Result<Vec<AttackScenario>, String> {
    let all = all();
    let is_named = |row: &AttackScenario, name: &str| {
        let number = name.to_ascii_uppercase();
        row.name == name || row.ids.contains(&number.trim_start_matches(FAULT_PREFIX))
    };
    if let Some(name) = names.iter().find(|name| !all.iter().any(|row| is_named(row, name))) {
        return Err(name.clone());
    }
    let chosen =
        all.into_iter().filter(|row| names.is_empty() || names.iter().any(|name| is_named(row, name)));
    Ok(chosen.collect())
}
