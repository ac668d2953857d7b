//! Measures one attack, alternating baseline and attack periods under a continuous load.

use super::attackers::Attackers;
use super::campaign::Environment;
use super::cpu_meter::CpuMeter;
use super::honest_load::HonestLoad;
use super::metrics::{
    Span, goodput, latency_ms, recovery_after_attack_s, recovery_s, retained_share, series,
    worst_client_share,
};
use super::new_clients::NewClients;
use super::report::RowReport;
use super::rows::{AttackScenario, Attacker, Metric};
use crate::PublicKv;
use crate::error::BenchError;
use crate::load::recorder::{Recorder, Sample};
use outvote_client::CommitteeFile;
use outvote_testkit::cluster::{Cluster, ClusterFiles, Proxies, Usage};
use outvote_testkit::proxy::{Conditions, Delay};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The warm-up before the first baseline.
const WARM_UP: Duration = Duration::from_secs(2);
/// How often the replicas are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The maximum duration of an attack at saturation.
const SATURATED_MAX: Duration = Duration::from_secs(6);
/// The time resolution of the throughput plot.
const SERIES_STEP_US: u64 = 250_000;
/// Imitates packet loss with delays, because a proxy cannot drop TCP packets. One chunk in twenty
/// is at least 10 ms late, as after a retransmission, and one in 400 is 200 ms late, which is the
/// kernel's minimum retransmission timeout.
const PACKETS_LOST: Delay =
    Delay::HeavyTail { least: Duration::from_micros(500), shape: 1.0, most: Duration::from_millis(200) };
/// A fixed seed gives every run the same losses.
const LOSS_SEED: u64 = 23;

/// The periods of one round.
#[derive(Clone, Copy, Debug, Default)]
struct Round {
    baseline: Span,
    attack: Span,
    after: Span,
}

/// The cluster and the attackers of one round.
struct Experiment<'a> {
    setting: &'a Environment<'a>,
    cluster: Cluster,
    /// The committee file that honest clients use.
    committee: CommitteeFile,
    attackers: Attackers,
    /// The proxies on all connections, if the network is attacked too.
    proxies: Option<Proxies>,
    /// The peak resident memory of each honest replica during the attack, in MiB.
    rss_mib: Vec<Option<f64>>,
    /// How long to wait for latency to recover.
    recovery_timeout: Duration,
    /// Whether new honest clients arrive during the attack.
    has_new_clients: bool,
}

/// Makes a fresh cluster's files.
pub(crate) type ClusterFactory<'a> = &'a mut dyn FnMut() -> Result<ClusterFiles, BenchError>;

/// Runs one scenario and fills in its report. Each round uses a new cluster, because a replica that
/// has lied is not trusted again, and a second liar would exceed the fault tolerance.
pub(crate) async fn run(
    row: &AttackScenario,
    fresh: ClusterFactory<'_>,
    setting: &Environment<'_>,
    report: &mut RowReport,
) -> Result<(), BenchError> {
    let plan = setting.plan;
    if row.attacker == Attacker::Overload {
        let mut experiment = Experiment::begin(row, fresh()?, setting).await?;
        let measured = experiment.overload(report).await;
        experiment.end(report).await;
        return measured;
    }
    let (attack, rounds) =
        if row.is_long { (plan.long_attack, 1) } else { (plan.attack, plan.rounds.max(1)) };
    report.attack_s = attack.as_secs_f64();
    let mut done = Vec::with_capacity(rounds);
    for number in 1..=rounds {
        let seconds = plan.baseline.as_secs();
        (setting.progress)(&format!("round {number} of {rounds}: {seconds} s of calm, then the attack"));
        let mut experiment = Experiment::begin(row, fresh()?, setting).await?;
        let measured = experiment.open(attack, report).await;
        experiment.end(report).await;
        done.push(measured?);
        fill(report, row.goal.measure, setting.rate, &done);
    }
    if plan.saturated {
        (setting.progress)("the same with users who take all that there is");
        let mut experiment = Experiment::begin(row, fresh()?, setting).await?;
        let measured = experiment.saturated().await;
        experiment.end(report).await;
        report.saturated_kept = Some(measured?);
    }
    Ok(())
}

impl<'a> Experiment<'a> {
    /// Starts the replicas and the idle attackers.
    async fn begin(
        row: &AttackScenario,
        files: ClusterFiles,
        setting: &'a Environment<'a>,
    ) -> Result<Self, BenchError> {
        let attackers = Attackers::start(row.attacker, setting.program, &files, &setting.share)?;
        let mut committee = files.committee.clone();
        let mut proxies = None;
        if row.attacker == Attacker::Everything {
            let between = Proxies::start(&files.committee, LOSS_SEED).await?;
            for id in 0..files.n() {
                files.show(id, &between.seen_by(id, &files.committee))?;
            }
            committee = between.seen_by_clients(&files.committee);
            proxies = Some(between);
        }
        let mut cluster = Cluster::start(setting.program, PublicKv::NAME, files)?;
        cluster.watch().await?;
        let bound = row.goal.hangover_s.map(Duration::from_secs_f64).unwrap_or_default();
        let recovery_timeout = setting.plan.after.max(bound);
        let rss_mib = vec![None; cluster.n()];
        let has_new_clients = matches!(row.attacker, Attacker::ColdStart(_));
        Ok(Self {
            setting,
            cluster,
            committee,
            attackers,
            proxies,
            rss_mib,
            recovery_timeout,
            has_new_clients,
        })
    }

    /// Stops everything, and adds the observations to the report.
    async fn end(self, report: &mut RowReport) {
        report.deeds.extend(self.attackers.counts.map(|(name, counts)| {
            format!(
                "{name}: {} connections, {} refused or cut off, {} messages",
                counts.connections, counts.cut_off, counts.messages
            )
        }));
        let is_new = |note: &&str| !report.remarks.iter().any(|earlier| earlier == note);
        let note = self.attackers.remark.filter(is_new);
        report.remarks.extend(note.map(str::to_owned));
        report.rss_mib_each.resize(self.cluster.n(), None);
        for (max, seen) in report.rss_mib_each.iter_mut().zip(self.rss_mib) {
            *max = [*max, seen].into_iter().flatten().max_by(f64::total_cmp);
        }
        report.rss_mib = report.rss_mib_each.iter().flatten().copied().fold(0.0, f64::max);
        self.cluster.stop().await;
    }

    /// Measures a round with an open-loop honest load.
    async fn open(
        &mut self,
        attack: Duration,
        report: &mut RowReport,
    ) -> Result<(Round, Vec<Sample>), BenchError> {
        let recorder = Arc::new(Recorder::with_samples());
        let mut users = HonestLoad::at_rate(&self.committee, self.setting.rate, &recorder).await?;
        users.run_for(WARM_UP).await?;
        let round = self.round(&mut users, &recorder, attack, report).await?;
        refusals(&recorder, report);
        Ok((round, recorder.samples_since(round.baseline.from_us)))
    }

    async fn round(
        &mut self,
        users: &mut HonestLoad,
        recorder: &Recorder,
        attack: Duration,
        report: &mut RowReport,
    ) -> Result<Round, BenchError> {
        let meter = CpuMeter::start(&self.cluster);
        let baseline = span(users, recorder, self.setting.plan.baseline).await?;
        report.baseline_cpu = meter.stop(&self.cluster);
        let views_before = self.cluster.view(&[]).await?;
        let suspicions_before = self.cluster.suspicions(&[]).await?;
        let begun = self.begin_attack().await?;
        let liars = self.attackers.liars();
        let remaining = (begun + attack).saturating_duration_since(Instant::now());
        let new_clients = self.has_new_clients.then(|| NewClients::start(&self.committee, remaining));
        let meter = CpuMeter::start(&self.cluster);
        self.run_for(users, begun + attack).await?;
        report.attack_cpu = meter.stop(&self.cluster);
        let attack = Span::new(recorder.at(begun), recorder.now());
        report.liars.extend(liars.iter().copied());
        report.liars.sort_unstable();
        report.liars.dedup();
        let ended = recorder.at(self.end_attack().await?);
        // Ask only after the attack, because attacked replicas respond slowly.
        report.view_changes += self.cluster.view(&liars).await?.saturating_sub(views_before);
        report.add_suspicions(&suspicions_before, self.cluster.suspicions(&liars).await?);
        let accused = self.cluster.accused(&liars).await?;
        report.unproven.extend(liars.iter().copied().filter(|liar| !accused.contains(&(*liar as u64))));
        report.accused.extend(accused);
        report.accused.sort_unstable();
        report.accused.dedup();
        let mut round = Round { baseline, attack, after: Span::new(ended, ended) };
        self.await_recovery(users, recorder, &mut round).await?;
        if let Some(new_clients) = new_clients {
            report.new_client_ms.extend(new_clients.finish().await?);
            report.new_client_ms.sort_by(f64::total_cmp);
        }
        Ok(round)
    }

    /// Starts the attack, and returns its start time.
    async fn begin_attack(&mut self) -> Result<Instant, BenchError> {
        let begun = self.attackers.begin(&mut self.cluster).await?;
        self.proxies.iter().for_each(|proxies| proxies.set_everywhere(Conditions::with_delay(PACKETS_LOST)));
        Ok(begun)
    }

    /// Stops the attack, and returns its end time.
    async fn end_attack(&mut self) -> Result<Instant, BenchError> {
        self.proxies.iter().for_each(|proxies| proxies.set_everywhere(Conditions::default()));
        self.attackers.end(&self.cluster).await
    }

    /// Runs the load until the given time, and tracks the memory of the honest replicas.
    async fn run_for(&mut self, users: &mut HonestLoad, until: Instant) -> Result<(), BenchError> {
        let liars = self.attackers.liars();
        while Instant::now() < until {
            users.run_for(POLL_INTERVAL.min(until.saturating_duration_since(Instant::now()))).await?;
            self.cluster.check()?;
            for (id, max) in self.rss_mib.iter_mut().enumerate().filter(|(id, _)| !liars.contains(id)) {
                let now = self.cluster.pid(id).map(|pid| Usage::of([pid]).rss_mib);
                *max = [*max, now].into_iter().flatten().max_by(f64::total_cmp);
            }
        }
        Ok(())
    }

    /// Waits until latency has recovered or the time limit has passed.
    async fn await_recovery(
        &mut self,
        users: &mut HonestLoad,
        recorder: &Recorder,
        round: &mut Round,
    ) -> Result<(), BenchError> {
        let before = recorder.samples_since(round.baseline.from_us);
        let p50 = latency_ms(&before, round.baseline, 0.5).unwrap_or_default();
        let until = Instant::now() + self.recovery_timeout;
        loop {
            users.run_for(POLL_INTERVAL).await?;
            self.cluster.check()?;
            round.after.until_us = recorder.now();
            let samples = recorder.samples_since(round.after.from_us);
            if recovery_after_attack_s(&samples, round.after, p50).is_some() || Instant::now() > until {
                return Ok(());
            }
        }
    }

    /// Measures the retained share of throughput under a saturating load.
    async fn saturated(&mut self) -> Result<f64, BenchError> {
        let plan = self.setting.plan;
        let recorder = Arc::new(Recorder::with_samples());
        let mut users = HonestLoad::saturating(&self.committee, &recorder).await?;
        users.run_for(WARM_UP / 2).await?;
        let baseline = span(&mut users, &recorder, plan.baseline.min(SATURATED_MAX)).await?;
        let begun = self.begin_attack().await?;
        self.run_for(&mut users, begun + plan.attack.min(SATURATED_MAX)).await?;
        let attack = Span::new(recorder.at(begun), recorder.now());
        self.end_attack().await?;
        let samples = recorder.samples_since(baseline.from_us);
        Ok(retained_share(goodput(&samples, baseline), goodput(&samples, attack)))
    }

    /// Offers ten times the maximum throughput. Compares the goodput with the maximum for the same
    /// clients, and measures how long latency takes to recover.
    async fn overload(&mut self, report: &mut RowReport) -> Result<(), BenchError> {
        let plan = self.setting.plan;
        let committee = self.committee.clone();
        report.attack_s = plan.attack.as_secs_f64();
        let prepared = HonestLoad::prepare_overload(&committee).await?;
        let calm = Arc::new(Recorder::with_samples());
        let mut users = HonestLoad::at_rate(&committee, self.setting.rate, &calm).await?;
        users.run_for(WARM_UP).await?;
        let usual = span(&mut users, &calm, plan.baseline).await?;
        drop(users);
        let p50 = latency_ms(&calm.samples_since(usual.from_us), usual, 0.5).unwrap_or_default();

        let recorder = Arc::new(Recorder::with_samples());
        let mut users = HonestLoad::many_saturating(&committee, &recorder).await?;
        users.run_for(WARM_UP).await?;
        let meter = CpuMeter::start(&self.cluster);
        let baseline = span(&mut users, &recorder, plan.baseline).await?;
        report.baseline_cpu = meter.stop(&self.cluster);
        drop(users);
        let views_before = self.cluster.view(&[]).await?;
        let suspicions_before = self.cluster.suspicions(&[]).await?;
        let mut users = HonestLoad::overload(prepared, self.setting.saturation, &recorder)?;
        // Warm up these new clients, as those of the baseline were.
        users.run_for(WARM_UP).await?;
        let begun = Instant::now();
        let meter = CpuMeter::start(&self.cluster);
        self.run_for(&mut users, begun + plan.attack).await?;
        report.attack_cpu = meter.stop(&self.cluster);
        let attack = Span::new(recorder.at(begun), recorder.now());
        drop(users);
        report.view_changes = self.cluster.view(&[]).await?.saturating_sub(views_before);
        report.add_suspicions(&suspicions_before, self.cluster.suspicions(&[]).await?);

        let mut users = HonestLoad::at_rate(&committee, self.setting.rate, &calm).await?;
        let from = calm.now();
        let mut after = Round { baseline: usual, after: Span::new(from, from), ..Round::default() };
        self.await_recovery(&mut users, &calm, &mut after).await?;
        let samples = recorder.samples_since(baseline.from_us);
        let rate = goodput(&samples, baseline);
        let round = Round { baseline, attack, after: Span::new(attack.until_us, attack.until_us) };
        fill(report, Metric::PeakGoodput, rate, &[(round, samples)]);
        report.hangover_s = recovery_after_attack_s(&calm.samples_since(from), after.after, p50);
        refusals(&recorder, report);
        Ok(())
    }
}

/// Runs the load for a while, and returns that period.
async fn span(users: &mut HonestLoad, recorder: &Recorder, pause: Duration) -> Result<Span, BenchError> {
    let from = recorder.now();
    users.run_for(pause).await?;
    Ok(Span::new(from, recorder.now()))
}

fn refusals(recorder: &Recorder, report: &mut RowReport) {
    if let (refused @ 1.., Some(reason)) = recorder.refusals() {
        report.remarks.push(format!("{refused} requests of honest users were refused, first: {reason}"));
    }
}

/// Puts the figures of all rounds into the report.
fn fill(report: &mut RowReport, measure: Metric, rate: f64, rounds: &[(Round, Vec<Sample>)]) {
    let mean = |figure: &dyn Fn(&Round, &[Sample]) -> f64| {
        rounds.iter().map(|(round, samples)| figure(round, samples)).sum::<f64>() / rounds.len().max(1) as f64
    };
    let kept = |round: &Round, samples: &[Sample]| match measure {
        Metric::WorstClient => worst_client_share(samples, round.baseline, round.attack).unwrap_or_default(),
        _ => retained_share(goodput(samples, round.baseline), goodput(samples, round.attack)),
    };
    let second_half = |attack: Span| Span::new(attack.from_us.midpoint(attack.until_us), attack.until_us);
    let at = |samples: &[Sample], span, quantile| latency_ms(samples, span, quantile).unwrap_or_default();
    report.kept_each = rounds.iter().map(|(round, samples)| kept(round, samples)).collect();
    report.kept = mean(&kept);
    report.steady = mean(&|round, samples| {
        let attack = second_half(round.attack);
        match measure {
            Metric::WorstClient => worst_client_share(samples, round.baseline, attack).unwrap_or_default(),
            _ => retained_share(goodput(samples, round.baseline), goodput(samples, attack)),
        }
    });
    report.baseline_ops_per_s = mean(&|round, samples| goodput(samples, round.baseline));
    report.attack_ops_per_s = mean(&|round, samples| goodput(samples, round.attack));
    let of_baseline = |quantile| mean(&|round, samples| at(samples, round.baseline, quantile));
    let of_attack = |quantile| mean(&|round, samples| at(samples, round.attack, quantile));
    report.baseline_ms = (of_baseline(0.5), of_baseline(0.99));
    report.attack_ms = (of_attack(0.5), of_attack(0.99));
    // Take the worst round. A round that never recovered is worse than any other.
    let worst = |figures: Vec<Option<f64>>| -> Option<f64> {
        figures.into_iter().collect::<Option<Vec<f64>>>()?.into_iter().max_by(f64::total_cmp)
    };
    report.recovery_s =
        worst(rounds.iter().map(|(round, samples)| recovery_s(samples, round.attack, rate)).collect());
    let hangover = |(round, samples): &(Round, Vec<Sample>)| {
        recovery_after_attack_s(samples, round.after, at(samples, round.baseline, 0.5))
    };
    report.hangover_s = worst(rounds.iter().map(hangover).collect());
    if let Some((round, samples)) = rounds.last() {
        let whole = Span::new(round.baseline.from_us, round.after.until_us.max(round.attack.until_us));
        let step = |us: u64| ((us - whole.from_us) / SERIES_STEP_US) as usize;
        report.series = series(samples, whole, SERIES_STEP_US);
        report.series_attack = (step(round.attack.from_us), step(round.attack.until_us));
    }
}
