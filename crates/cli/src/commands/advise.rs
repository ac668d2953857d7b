//! `outvote advise`: which kind of trust, how many replicas, and what that costs on this machine.

mod advice;
mod questions;

use crate::commands::laboratory;
use crate::failure::Failure;
use crate::output::{Output, line};
use advice::Advice;
use clap::{Args, ValueEnum};
use questions::Questions;
use serde::{Deserialize, Serialize};
use std::io::IsTerminal as _;

/// Round trips above this are no network's.
const APART_MS_MAX: u32 = 60_000;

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
    #[arg(long, value_parser = clap::value_parser!(u32).range(..=i64::from(APART_MS_MAX)))]
    apart_ms: Option<u32>,
    /// The peak number of writes per second that you expect.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    ops_per_s: Option<u32>,
    /// Skips the measurements, which otherwise run a local cluster for up to half a minute.
    #[arg(long)]
    no_measure: bool,
}

/// Who runs the machines, and whether one of them may lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Trusted {
    /// Any machine may lie or be taken over by an attacker.
    Nobody,
    /// The machines belong to several people who trust each other and each other's machines.
    Friends,
    /// All machines belong to you or your company, and none will lie.
    Mine,
}

/// What an advice rests on.
#[derive(Clone, Copy, Debug)]
struct Situation {
    trusted: Trusted,
    machines: usize,
    apart_ms: u32,
    ops_per_s: u32,
}

/// What was measured of one mode.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Figures {
    pub(crate) mode: String,
    pub(crate) replicas: usize,
    /// As many as it bears.
    pub(crate) ops_per_s: f64,
    /// The latencies are of this load; of as much as it bears where that is less.
    pub(crate) at_ops_per_s: Option<u32>,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    /// Processor time of all processes, clients included.
    pub(crate) cpu_us_per_op: f64,
    /// To the disks of all replicas.
    pub(crate) written_bytes_per_op: f64,
    /// From SIGKILL of the leader to the next change; none where no replica may be away.
    pub(crate) failover_ms: Option<f64>,
}

impl Advise {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let is_asked =
            output == Output::Text && std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        let situation = self.situation(&mut Questions::new(is_asked))?;
        let mut advice = Advice::of(situation)?;
        if output == Output::Text {
            // First what is certain: the figures take a while, and Ctrl-C leaves them out.
            line(&advice.in_words())?;
        }
        if !self.no_measure {
            advice.measured = laboratory::figures(advice.quorum, advice.situation.ops_per_s);
        }
        output.print(&advice.in_json(), |_| advice.measured_in_words())
    }

    fn situation(&self, questions: &mut Questions) -> Result<Situation, Failure> {
        let trusted = match self.trust {
            Some(trusted) => trusted,
            None => questions.trusted()?,
        };
        let usual = if trusted == Trusted::Nobody { 4 } else { 3 };
        let mut number = |given: Option<u32>, question: &str, range, usual| match given {
            Some(number) => Ok(number),
            None => questions.number(question, range, usual),
        };
        let machines = number(self.replicas.map(u32::from), "How many machines are there?", 1..=128, usual)?;
        let apart =
            "How far apart are they, in milliseconds there and back (0 in one room, 30 in one country)?";
        Ok(Situation {
            trusted,
            machines: usize::try_from(machines).unwrap_or(usize::MAX),
            apart_ms: number(self.apart_ms, apart, 0..=APART_MS_MAX, 0)?,
            ops_per_s: number(
                self.ops_per_s,
                "How many changes a second at the busiest time?",
                1..=u32::MAX,
                10,
            )?,
        })
    }
}
