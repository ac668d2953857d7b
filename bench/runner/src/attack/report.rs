//! The output formats for attack results, and whether each attack met its goal.

use super::rows::fault_numbers;
use super::rows::{AttackScenario, Goal};
use serde::Serialize;
use std::collections::BTreeMap;

/// Resident memory that a replica may use under any attack, MiB.
pub const RSS_MAX_MIB: f64 = 256.0;

/// Whether a scenario met its goals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum GoalResult {
    /// All goals were met.
    Passed,
    /// A goal was missed, or the measurement failed.
    #[default]
    Failed,
    /// This host cannot run the scenario.
    Skipped,
}

impl GoalResult {
    /// Returns the name used in reports.
    #[must_use]
    pub const fn to_text(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Skipped => "skipped",
        }
    }
}

/// The average number of cores that were in use during a period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct CpuUse {
    /// The share of all replicas together.
    pub replicas: f64,
    /// The share of the honest clients. External attackers are not included.
    pub load_generator: f64,
}

/// Figures of one attack, over all its rounds.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct RowReport {
    /// The covered rows of the fault catalogue.
    pub ids: Vec<&'static str>,
    /// The attack.
    pub name: &'static str,
    /// What the attacker does.
    pub does: &'static str,
    /// The defence against the attack.
    pub defence: &'static str,
    /// Whether the goals were met.
    pub verdict: GoalResult,
    /// Missed goals, and parts of the attack that could not be performed.
    pub remarks: Vec<String>,
    /// The remarks that describe a missed goal. The saved page omits them.
    #[serde(skip)]
    pub missed_goals: Vec<String>,
    /// The honest load, in operations per second.
    pub rate: f64,
    /// How long each attack went on, seconds.
    pub attack_s: f64,
    /// Operations per second before the attack.
    pub baseline_ops_per_s: f64,
    /// Operations per second during the attack.
    pub attack_ops_per_s: f64,
    /// The retained fraction of the baseline, in the goal's metric, averaged over the rounds.
    pub kept: f64,
    /// The retained fraction in each round.
    pub kept_each: Vec<f64>,
    /// The retained fraction in the second half of the attack.
    pub steady: f64,
    /// The goal for the retained fraction.
    pub goal: f64,
    /// The goal for the second half.
    pub goal_steady: Option<f64>,
    /// The median and 99th percentile latency before the attack, in milliseconds.
    pub baseline_ms: (f64, f64),
    /// The median and 99th percentile latency during the attack, in milliseconds.
    pub attack_ms: (f64, f64),
    /// For each new honest client during the attack, the milliseconds that it needed to connect and
    /// complete one write, in ascending order. Only `cold-storm` measures this.
    pub new_client_ms: Vec<f64>,
    /// Seconds from the start of the attack until throughput is back at 90 %, in the worst round.
    /// `None` if it never was.
    pub recovery_s: Option<f64>,
    /// Seconds from the end of the attack until latency is normal, in the worst round. `None` if it
    /// never was.
    pub hangover_s: Option<f64>,
    /// The retained fraction under a saturating closed loop.
    pub saturated_kept: Option<f64>,
    /// The peak resident memory of any honest replica under attack, in MiB.
    pub rss_mib: f64,
    /// The peak of each replica, or `None` for one that always lied.
    pub rss_mib_each: Vec<Option<f64>>,
    /// The processor time before the last round's attack.
    pub baseline_cpu: CpuUse,
    /// The processor time during that attack.
    pub attack_cpu: CpuUse,
    /// Changes of the leader during the attacks.
    pub view_changes: u64,
    /// How often honest replicas suspected a leader during the attacks, for each reason.
    pub suspicions: BTreeMap<String, u64>,
    /// The replicas against which there is evidence at the end.
    pub accused: Vec<u64>,
    /// Replicas that lied.
    pub liars: Vec<usize>,
    /// The liars against which there was no evidence, collected per round because each round has
    /// its own cluster.
    pub unproven: Vec<usize>,
    /// Summaries of the external attackers' activity.
    pub deeds: Vec<String>,
    /// Operations a second in steps of a quarter of a second over the last round, for the plot.
    pub series: Vec<f64>,
    /// Where in the series the attack begins and ends, in steps.
    pub series_attack: (usize, usize),
}

impl RowReport {
    /// Creates a report without any measurements.
    #[must_use]
    pub fn of(row: &AttackScenario, rate: f64) -> Self {
        Self {
            ids: row.ids.to_vec(),
            name: row.name,
            does: row.does,
            defence: row.defence,
            rate,
            goal: row.goal.kept,
            goal_steady: row.goal.steady,
            ..Self::default()
        }
    }

    /// Returns the 99th percentile latency under attack, divided by the baseline's.
    #[must_use]
    pub fn p99_ratio(&self) -> f64 {
        if self.baseline_ms.1 > 0.0 { self.attack_ms.1 / self.baseline_ms.1 } else { 0.0 }
    }

    /// Formats the 99th percentile latency before and during the attack. It is not measured under
    /// overload, where it would reflect only queueing.
    #[must_use]
    pub fn p99_text(&self) -> String {
        let before = self.baseline_ms.1;
        let under = self.attack_ms.1;
        if under > 0.0 { format!("{before:.1} → {under:.1} ms") } else { "not measured".to_owned() }
    }

    /// Compares the results with the goals, sets the verdict, and records each missed goal.
    pub fn judge(&mut self, goal: &Goal) {
        let percent = |share: f64| format!("{:.1} %", share * 100.0);
        let mut missed = Vec::new();
        if self.kept < goal.kept {
            missed.push(format!("keeps {} of {}", percent(self.kept), percent(goal.kept)));
        }
        if let Some(steady) = goal.steady.filter(|steady| self.steady < *steady) {
            missed.push(format!("keeps {} of {} steadily", percent(self.steady), percent(steady)));
        }
        if let Some(max) = goal.p99_ratio.filter(|max| self.p99_ratio() > *max) {
            missed.push(format!("p99 is {:.2} times the baseline's, above {max}", self.p99_ratio()));
        }
        if let Some(max) = goal.view_changes.filter(|max| self.view_changes > *max) {
            missed.push(format!("{} changes of the leader, above {max}", self.view_changes));
        }
        if let Some(max) = goal.hangover_s.filter(|max| self.hangover_s.is_none_or(|after| after > *max)) {
            missed.push(format!("users notice it {max} s after its end"));
        }
        let guilty = |liar: &usize| self.accused.contains(&(*liar as u64));
        let all_guilty = self.unproven.is_empty() && self.liars.iter().all(guilty);
        if goal.evidence && (self.liars.is_empty() || !all_guilty) {
            missed.push("a liar is not proven guilty".to_owned());
        }
        if self.rss_mib > RSS_MAX_MIB {
            missed.push(format!("{:.0} MiB resident, above {RSS_MAX_MIB:.0}", self.rss_mib));
        }
        self.verdict = if missed.is_empty() { GoalResult::Passed } else { GoalResult::Failed };
        self.remarks.extend_from_slice(&missed);
        self.missed_goals = missed;
    }

    /// Adds the suspicions that were raised between two readings of the replicas' counters.
    pub fn add_suspicions(&mut self, before: &BTreeMap<String, u64>, after: BTreeMap<String, u64>) {
        for (reason, count) in after {
            let raised = count.saturating_sub(before.get(&reason).copied().unwrap_or_default());
            if raised > 0 {
                *self.suspicions.entry(reason).or_default() += raised;
            }
        }
    }

    fn suspicions_text(&self) -> String {
        if self.suspicions.is_empty() {
            return "no suspicions".to_owned();
        }
        let counts: Vec<String> =
            self.suspicions.iter().map(|(reason, count)| format!("{reason} {count}")).collect();
        format!("suspicions ({})", counts.join(", "))
    }

    /// Formats a one-line summary.
    #[must_use]
    pub fn to_text(&self) -> String {
        let seconds = |value: Option<f64>| value.map_or("never".to_owned(), |value| format!("{value:.1} s"));
        let new_clients = self.new_client_ms.last().map_or_else(String::new, |worst| {
            let median = self.new_client_ms[self.new_client_ms.len() / 2];
            format!("new clients {median:.0} ms (worst {worst:.0} ms), ")
        });
        let before = self.baseline_cpu;
        let during = self.attack_cpu;
        let cpu = format!(
            "cores of replicas {:.2} → {:.2} and of load generator {:.2} → {:.2}",
            before.replicas, during.replicas, before.load_generator, during.load_generator
        );
        format!(
            "{:<12} {:<16} kept {:5.1} % (goal {:.0} %), steady {:5.1} %, p99 {}, recovery {}, hangover {}, \
             {new_clients}saturated {}, {cpu}, {:.0} MiB, {}, {} view changes: {}{}",
            fault_numbers(&self.ids),
            self.name,
            self.kept * 100.0,
            self.goal * 100.0,
            self.steady * 100.0,
            self.p99_text(),
            seconds(self.recovery_s),
            seconds(self.hangover_s),
            self.saturated_kept.map_or("-".to_owned(), |share| format!("{:.0} %", share * 100.0)),
            self.rss_mib,
            self.suspicions_text(),
            self.view_changes,
            self.verdict.to_text(),
            if self.remarks.is_empty() { String::new() } else { format!(" ({})", self.remarks.join("; ")) },
        )
    }
}

/// `attack --output json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct AttackReport {
    /// Replicas.
    pub n: usize,
    /// Cores of this machine.
    pub cores: usize,
    /// A description of the attackers' CPU limit.
    pub cap: String,
    /// Operations a second that a closed loop reached at the start.
    pub saturation_ops_per_s: f64,
    /// The load average at the start and the end. A value well above the number of cores means that
    /// the machine was busy.
    pub load_average: (f64, f64),
    /// The command.
    pub command: String,
    /// The date.
    pub date: String,
    /// Whether it was a quick run.
    pub quick: bool,
    /// The results of all scenarios.
    pub rows: Vec<RowReport>,
}

impl AttackReport {
    /// Formats the report for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut lines = vec![format!(
            "{} replicas on {} cores, {:.0} ops/s at most; {}; load average {:.1} -> {:.1}",
            self.n, self.cores, self.saturation_ops_per_s, self.cap, self.load_average.0, self.load_average.1
        )];
        lines.extend(self.rows.iter().map(RowReport::to_text));
        lines.join("\n")
    }

    /// Returns the results per fault for `outvote attack --record`. A fault that several attacks
    /// cover gets their worst result.
    #[must_use]
    pub fn record(&self) -> serde_json::Value {
        let mut rows: BTreeMap<&str, Vec<&RowReport>> = BTreeMap::new();
        for row in &self.rows {
            row.ids.iter().for_each(|id| rows.entry(id).or_default().push(row));
        }
        let results = rows.into_iter().map(|(id, attacks)| {
            let find = |verdict| attacks.iter().any(|row| row.verdict == verdict);
            let worst = [GoalResult::Failed, GoalResult::Skipped].into_iter().find(|verdict| find(*verdict));
            let details: Vec<String> = attacks.iter().map(|row| row.to_text()).collect();
            let tests: Vec<String> = attacks.iter().map(|row| format!("attack {}", row.name)).collect();
            let result = worst.unwrap_or(GoalResult::Passed).to_text();
            let record = serde_json::json!({
                "result": result, "detail": details.join(" | "), "test": tests.join(", "),
            });
            (id.to_owned(), record)
        });
        let rows: serde_json::Map<String, serde_json::Value> = results.collect();
        serde_json::json!({ "rows": rows, "date": self.date, "command": self.command })
    }
}
