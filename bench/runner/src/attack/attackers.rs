//! Starts and stops the attackers.

use super::crowd::AttackerCounts;
use super::rows::Attacker;
use crate::error::BenchError;
use outvote_testkit::cluster::{Cluster, ClusterFiles, ControlGroup, Process, Tracer};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// How long the attacker process may take to report. It has only a small share of the CPU.
const ATTACKERS_TIMEOUT: Duration = Duration::from_secs(30);
/// The delay that a slow disk adds to each sync, in microseconds.
const SLOW_SYNC_US: u32 = 20_000;
/// The lowest priority, which attackers get if control groups are unavailable.
const NICENESS: &str = "19";

/// The CPU limit of each attacker, which models a separate machine of its own.
///
/// A campaign with `n` replicas gives an attacker `1 / (n + 1)` of the CPU time, which is a fifth
/// with four replicas.
#[derive(Clone, Debug)]
pub(crate) struct CpuShare {
    cores: f64,
    group: Option<&'static str>,
}

impl CpuShare {
    /// Probes whether this host supports the limit.
    pub(crate) fn of(cores: f64) -> Self {
        let probe = ControlGroup::processor("probe").ok();
        let probe = probe.filter(|group| group.limit_processor(cores).is_ok());
        Self { cores, group: probe.map(|group| group.to_text()) }
    }

    /// Describes the limit for the report.
    pub(crate) fn to_text(&self) -> String {
        match self.group {
            Some(group) => format!("each attacker was limited to {:.2} cores ({group})", self.cores),
            None => {
                "attackers run at the lowest priority (nice 19): no control group can be made here".into()
            }
        }
    }

    /// Limits a process until the returned group is dropped. A failure is ignored, because an
    /// unlimited attacker only makes the results worse.
    fn hold(&self, pid: u32) -> Option<ControlGroup> {
        if self.group.is_none() {
            let mut renice = Command::new("renice");
            renice.args(["-n", NICENESS, "-p", &pid.to_string()]).stdout(Stdio::null()).stderr(Stdio::null());
            let _ = renice.status();
            return None;
        }
        let group = ControlGroup::processor(&format!("attacker-{pid}")).ok()?;
        group.limit_processor(self.cores).and_then(|()| group.take(pid)).ok().map(|()| group)
    }
}

/// The process of the external attackers. It receives `go` and later `rest`, and then prints a
/// summary line.
struct AttackerProcess {
    name: &'static str,
    process: Process,
    _share: Option<ControlGroup>,
}

impl AttackerProcess {
    fn start(program: &Path, files: &ClusterFiles, name: &'static str) -> Result<Self, BenchError> {
        let mut command = Command::new(program);
        command.args(["attack", "--crowd", name, "--committee"]).arg(files.committee_path());
        let process = Process::start(command, &files.folder.join(format!("{name}.log")))
            .map_err(|source| BenchError::File { path: program.into(), source })?;
        Ok(Self { name, process, _share: None })
    }

    fn failed(&self, reason: &str) -> BenchError {
        BenchError::Cluster(format!("is not attacked: the crowd {} {reason}", self.name))
    }

    fn send_line(&mut self, word: &str) -> Result<(), BenchError> {
        self.process.send_line(word).map_err(|error| self.failed(&format!("ended: {error}")))
    }

    async fn rest(&mut self) -> Result<AttackerCounts, BenchError> {
        self.send_line("rest")?;
        let until = Instant::now() + ATTACKERS_TIMEOUT;
        loop {
            let counts = self.process.log_text().lines().find_map(|line| serde_json::from_str(line).ok());
            if let Some(counts) = counts {
                return Ok(counts);
            }
            if Instant::now() > until {
                return Err(self.failed("says nothing"));
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

/// All attackers of one scenario.
pub(crate) struct Attackers {
    attacker: Attacker,
    share: CpuShare,
    crowd: Option<AttackerProcess>,
    liars: Vec<(usize, Option<ControlGroup>)>,
    slow_disk: Option<Tracer>,
    /// The external attackers' name and activity.
    pub(crate) counts: Option<(&'static str, AttackerCounts)>,
    /// A part of the attack that this host could not perform.
    pub(crate) remark: Option<&'static str>,
}

impl Attackers {
    /// Starts the attacker process, which stays idle until the attack begins.
    pub(crate) fn start(
        attacker: Attacker,
        program: &Path,
        files: &ClusterFiles,
        share: &CpuShare,
    ) -> Result<Self, BenchError> {
        let name = match attacker {
            Attacker::Crowd(name) | Attacker::Inside(name) | Attacker::ColdStart(name) => Some(name),
            Attacker::Everything => Some("bad-signatures"),
            _ => None,
        };
        let mut crowd = name.map(|name| AttackerProcess::start(program, files, name)).transpose()?;
        if let Some(crowd) = crowd.as_mut().filter(|_| !matches!(attacker, Attacker::Inside(_))) {
            crowd._share = share.hold(crowd.process.id());
        }
        Ok(Self {
            attacker,
            share: share.clone(),
            crowd,
            liars: Vec::new(),
            slow_disk: None,
            counts: None,
            remark: None,
        })
    }

    /// The replicas that lie now.
    pub(crate) fn liars(&self) -> Vec<usize> {
        self.liars.iter().map(|(id, _)| *id).collect()
    }

    /// Chooses the replicas that lie, and their behaviour, given the current leader.
    fn chosen(&self, cluster: &Cluster, leader: usize) -> (Vec<usize>, &'static str) {
        // Choose the replicas that would lead last, so that they stay followers during the attack.
        let n = cluster.n();
        let f = cluster.quorum().f();
        let last = (1..=f).map(|back| (leader + n - back) % n).collect();
        match self.attacker {
            Attacker::Leader(behaviour) => (vec![leader], behaviour),
            Attacker::Followers(behaviour) => (last, behaviour),
            Attacker::Everything => (last, "flood"),
            Attacker::Crowd(_) | Attacker::Inside(_) | Attacker::ColdStart(_) | Attacker::Overload => {
                (Vec::new(), "honest")
            }
        }
    }

    /// Starts the attack, and returns its start time.
    pub(crate) async fn begin(&mut self, cluster: &mut Cluster) -> Result<Instant, BenchError> {
        let leader = cluster.settled_leader().await?;
        let (liars, behaviour) = self.chosen(cluster, leader);
        if self.attacker == Attacker::Everything {
            self.slow_down(cluster.pid((leader + 1) % cluster.n())).await;
        }
        let begun = Instant::now();
        for id in liars {
            if let Some(pid) = cluster.pid(id) {
                self.liars.push((id, self.share.hold(pid)));
            }
            cluster.behave(id, behaviour).await?;
        }
        self.crowd.as_mut().map_or(Ok(()), |crowd| crowd.send_line("go"))?;
        if matches!(self.attacker, Attacker::ColdStart(_)) {
            cluster.kill(leader)?;
            cluster.start_one(leader)?;
        }
        Ok(begun)
    }

    /// Stops the attack, and returns its end time.
    pub(crate) async fn end(&mut self, cluster: &Cluster) -> Result<Instant, BenchError> {
        for (id, share) in std::mem::take(&mut self.liars) {
            cluster.behave(id, "honest").await?;
            drop(share);
        }
        if let Some(crowd) = &mut self.crowd {
            let counts = crowd.rest().await?;
            if !counts.is_effective(crowd.name) {
                return Err(crowd.failed("reached nobody"));
            }
            self.counts = Some((crowd.name, counts));
        }
        self.slow_disk = None;
        Ok(Instant::now())
    }

    /// Makes the disk of a replica slow, by a tracer that delays its syncs.
    async fn slow_down(&mut self, pid: Option<u32>) {
        let Some(pid) = pid else { return };
        match Tracer::attach(pid, "fsync,fdatasync", &format!("delay_exit={SLOW_SYNC_US}")) {
            Ok(mut tracer) => {
                // strace exits immediately if it lacks permission to trace.
                tokio::time::sleep(Duration::from_millis(300)).await;
                if tracer.has_ended() {
                    self.remark = Some("no slow disk: strace may not trace here");
                } else {
                    self.slow_disk = Some(tracer);
                }
            }
            Err(_) => self.remark = Some("no slow disk: it needs strace"),
        }
    }
}
