//! `outvote advise`: recommends a mode and a number of replicas, and measures their cost on this
//! machine.

mod advice;
mod prompts;

use crate::commands::laboratory;
use crate::failure::Failure;
use crate::output::{Output, line};
use advice::Advice;
use clap::{Args, ValueEnum};
use prompts::Prompts;
use serde::{Deserialize, Serialize};
use std::io::IsTerminal as _;

/// The longest plausible round-trip time, in milliseconds.
const ROUND_TRIP_MS_MAX: u32 = 60_000;

/// Recommends a mode and a number of replicas, explains which faults they tolerate, and measures
/// them here.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote advise                                    (asks a few questions)\n\
    \x20        outvote advise --trust mine --replicas 3 --no-measure")]
pub(crate) struct Advise {
    /// Whom you trust. In a terminal, the command asks for any option that you omit. In a script,
    /// the defaults are nobody, 4 replicas (3 with any other trust), 0 ms and 10 writes per second.
    #[arg(long, value_enum)]
    trust: Option<Trusted>,
    /// How many machines you have for replicas.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=128))]
    replicas: Option<u16>,
    /// The round-trip time between the machines in milliseconds, as shown by `ping`.
    #[arg(long, value_parser = clap::value_parser!(u32).range(..=i64::from(ROUND_TRIP_MS_MAX)))]
    rtt_ms: Option<u32>,
    /// The peak number of writes per second that you expect.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    ops_per_s: Option<u32>,
    /// Skips the measurements, which otherwise run a local cluster for up to half a minute.
    #[arg(long)]
    no_measure: bool,
}

/// Which operators the user trusts not to lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Trusted {
    /// Any machine may lie or be taken over by an attacker.
    Nobody,
    /// The machines belong to several people who trust each other and each other's machines.
    Friends,
    /// All machines belong to you or your company, and none will lie.
    Mine,
}

/// The user's answers, on which the recommendation is based.
#[derive(Clone, Copy, Debug)]
struct Requirements {
    trusted: Trusted,
    machines: usize,
    rtt_ms: u32,
    ops_per_s: u32,
}

/// The measurements for one mode.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Measurements {
    pub(crate) mode: String,
    pub(crate) replicas: usize,
    /// The maximum throughput.
    pub(crate) ops_per_s: f64,
    /// The load at which the latencies were measured. If the cluster cannot sustain it, they were
    /// measured at maximum throughput.
    pub(crate) at_ops_per_s: Option<u32>,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    /// CPU time per operation, summed over all processes including the clients.
    pub(crate) cpu_us_per_op: f64,
    /// Bytes written to disk per operation, summed over all replicas.
    pub(crate) written_bytes_per_op: f64,
    /// The time from killing the leader with SIGKILL to the next commit. `None` if the cluster
    /// tolerates no offline replica.
    pub(crate) failover_ms: Option<f64>,
}

impl Advise {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let is_interactive =
            output == Output::Text && std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        let requirements = self.requirements(&mut Prompts::new(is_interactive))?;
        let mut advice = Advice::of(requirements)?;
        if output == Output::Text {
            // Print the recommendation first, because the measurements take a while and the user
            // may interrupt them.
            line(&advice.to_text())?;
        }
        if !self.no_measure {
            advice.measured = laboratory::figures(advice.quorum, advice.requirements.ops_per_s);
        }
        output.print(&advice.to_json_value(), |_| advice.format_measurements())
    }

    fn requirements(&self, prompts: &mut Prompts) -> Result<Requirements, Failure> {
        let trusted = match self.trust {
            Some(trusted) => trusted,
            None => prompts.trusted()?,
        };
        let default_answer = if trusted == Trusted::Nobody { 4 } else { 3 };
        let mut number = |given: Option<u32>, question: &str, range, default_answer| match given {
            Some(number) => Ok(number),
            None => prompts.number(question, range, default_answer),
        };
        let machines =
            number(self.replicas.map(u32::from), "How many machines do you have?", 1..=128, default_answer)?;
        let apart =
            "What is the round-trip time between them in milliseconds (0 in one room, 30 in one country)?";
        Ok(Requirements {
            trusted,
            machines: usize::try_from(machines).unwrap_or(usize::MAX),
            rtt_ms: number(self.rtt_ms, apart, 0..=ROUND_TRIP_MS_MAX, 0)?,
            ops_per_s: number(
                self.ops_per_s,
                "How many writes per second do you expect at peak?",
                1..=u32::MAX,
                10,
            )?,
        })
    }
}
