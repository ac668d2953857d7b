//! Starts and stops the attackers.

use super::crowd::AttackerCounts;
use super::rows::Attacker;
use crate::cluster::{Cluster, ClusterFiles, ControlGroup, Process, Tracer};
use crate::error::BenchError;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// How long a crowd may take to say what it did: it has a small share of the processors, or what
/// others leave of them.
const ATTACKERS_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a slow disk takes for each sync, microseconds.
const SLOW_SYNC_US: u32 = 20_000;
/// Priority where no group can be made: the least there is.
const NICENESS: &str = "19";

/// The processor time that each attacker gets: that of a machine of its own, not the victims'.
#[derive(Clone, Debug)]
pub(crate) struct CpuShare {
    cores: f64,
    group: Option<&'static str>,
}

impl CpuShare {
    /// Finds out what this machine allows, by trying.
    pub(crate) fn of(cores: f64) -> Self {
        let probe = ControlGroup::processor("probe").ok();
        let probe = probe.filter(|group| group.limit_processor(cores).is_ok());
        Self { cores, group: probe.map(|group| group.to_text()) }
    }

    /// For the report.
    pub(crate) fn to_text(&self) -> String {
        match self.group {
            Some(group) => format!("each attacker is held to {:.2} cores ({group})", self.cores),
            None => {
                "attackers run at the lowest priority (nice 19): no control group can be made here".into()
            }
        }
    }

    /// Holds a process to it, all its threads, for as long as the answer lives. One that escapes
    /// only makes the figures worse.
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

/// A crowd's process. It is told once to go, and once to rest, and says then in a line what it did.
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

/// All attackers of one row.
pub(crate) struct Attackers {
    attacker: Attacker,
    share: CpuShare,
    crowd: Option<AttackerProcess>,
    liars: Vec<(usize, Option<ControlGroup>)>,
    slow_disk: Option<Tracer>,
    /// What the crowd did.
    pub(crate) counts: Option<(&'static str, AttackerCounts)>,
    /// What could not be done here.
    pub(crate) remark: Option<&'static str>,
}

impl Attackers {
    /// Starts the crowd's process; it rests.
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

    /// The replicas that are to lie, and how, where `leader` leads.
    fn chosen(&self, cluster: &Cluster, leader: usize) -> (Vec<usize>, &'static str) {
        // Those that would lead last, so that what they do is not hidden behind their own turn.
        let (n, f) = (cluster.n(), cluster.quorum().f());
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

    /// The attack begins; the moment when it does.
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

    /// The attack ends; the moment when it does.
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
                // One that may not trace ends at once.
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
