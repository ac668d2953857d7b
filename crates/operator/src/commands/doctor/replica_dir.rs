//! Checks one replica directory: its keys, configuration, committee membership and disk.

use super::Finding;
use super::services::lack_of_space;
use crate::advice::{self, member_in, start_hint};
use crate::commands::config;
use crate::common::cluster_status::ClusterStatus;
use crate::file_system::{data_dir, unsuitable_file_system};
use crate::hooks::Hooks;
use crate::membership::{is_offline, retirement_advice};
use outvote::committee::{LatestCommittee, Member};
use outvote::membership::learner_code;
use outvote::{NodeDir, NodeError};
use outvote_crypto::{CommitteeChain, KeyFile, KeyFileError, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_node::Settings;
use outvote_node::status::DiskStatus;
use outvote_util::os;
use outvote_util::shell::shell_word;
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::Path;
use std::sync::mpsc::sync_channel;
use std::thread;
use std::time::{Duration, Instant};

/// How many fsyncs are timed.
const FSYNC_SAMPLES: u32 = 5;
/// The longest acceptable fsync. A slower one delays every vote noticeably.
const FSYNC_TIME_MAX: Duration = Duration::from_millis(50);
/// The timeout for all timed fsyncs together, because a hung disk reports no error.
const FSYNC_TIMEOUT: Duration = Duration::from_secs(10);

/// The latest committee that the members have proven, and their report.
type Survey = (LatestCommittee, ClusterStatus);

/// Examines a replica directory. The survey is only used to tell whether it belongs to a member.
pub(super) fn examine(hooks: &dyn Hooks, path: &Path, survey: Option<&Survey>, findings: &mut Vec<Finding>) {
    let name = path
        .file_name()
        .map_or_else(|| path.display().to_string(), |name| name.to_string_lossy().into_owned());
    let home = NodeDir::new(path);
    let consensus = home.consensus_key();
    let link = home.link_key();
    let keys = [(&consensus, KeyRole::Consensus), (&link, KeyRole::Link)];
    let mut public = Vec::new();
    // When run as root, check the keys as their owner, because that user runs the replica.
    let user = if os::is_root() { owner_of(path) } else { os::user_id() }.unwrap_or_default();
    if has_left(&home, user, survey) {
        let key = if consensus.exists() { "; its consensus key is still in keys/consensus.key" } else { "" };
        let found = format!("this replica is no longer a member{key}");
        let fix = format!(
            "{}. To become a member again, run `outvote gather` or `outvote init` with a new directory",
            retirement_advice(hooks, path)
        );
        return findings.push(Finding::note(format!("{name}: committee"), found, fix));
    }
    for (file, role) in keys {
        match KeyFile::load_as(file, role, user) {
            Ok(pair) => public.push(pair.public_key()),
            Err(KeyFileError::Io { source, .. }) if source.kind() == ErrorKind::PermissionDenied => {
                findings.push(Finding::unchecked(
                    format!("{name}: {} key", role.word()),
                    "not checked, because this user cannot read the key file. That is correct, because \
                     only its owner should be able to read a key file",
                    run_as_owner_hint(path),
                ));
            }
            Err(error) if !file.exists() => findings.push(Finding::fail(
                format!("{name}: {} key", role.word()),
                error.to_string(),
                super::recovery::LOST_DISK,
            )),
            Err(error) => findings.push(Finding::fail(
                format!("{name}: {} key", role.word()),
                error.to_string(),
                "fix the error above. Do not run a replica whose keys may have been read or changed by \
                 somebody else",
            )),
        }
    }
    if let [consensus, link] = public[..] {
        findings.push(key_privacy(format!("{name}: keys")));
        findings.push(membership(&name, &home, Member { consensus_key: consensus, link_key: link }, survey));
    }
    match config::check_file(&home.config()) {
        Ok(()) => findings.push(Finding::pass(format!("{name}: configuration"), "all settings are valid")),
        Err(error) => findings.push(Finding::fail(
            format!("{name}: configuration"),
            error.to_string(),
            "correct that setting. `outvote config explain` describes each setting",
        )),
    }
    let is_running = process(&name, path, survey, findings);
    let flush = flush_time(&data_dir(path));
    if !is_hung(&flush) && advice::is_running(path) == Some(false) {
        super::recovery::examine(&name, &home, findings);
    }
    super::https::examine(&name, &home, is_running, findings);
    disk(&name, path, flush, findings);
    super::backup::examine(&name, &home, findings);
    if let Some((latest, report)) = survey {
        super::copies::examine(&name, &home, &latest.file, report, findings);
    }
    if let Some((found, fix)) = outvote_node::ignored_clock_jump(path).filter(|_| is_running) {
        findings.push(Finding::fail(format!("{name}: clock"), found, fix));
    }
}

/// Reports who can read the keys. Loading them has checked that.
fn key_privacy(subject: String) -> Finding {
    if cfg!(windows) {
        Finding::pass(subject, "both key files exist in your profile. Their access lists were not checked")
    } else {
        Finding::pass(subject, "both key files exist, and only their owner can read them")
    }
}

/// Returns the committees that this directory knows, extended by the changes that it has missed.
fn latest_lineage(home: &NodeDir, survey: Option<&Survey>) -> Result<CommitteeChain, NodeError> {
    let own = home.lineage()?;
    let latest = survey.map(|(latest, _)| &latest.lineage);
    Ok(latest.filter(|latest| latest.committee(own.epoch()) == Some(own.present())).unwrap_or(&own).clone())
}

/// Returns true if this replica has left the committee. It checks the link key, because a former
/// member deletes its consensus key (H21).
fn has_left(home: &NodeDir, user: u32, survey: Option<&Survey>) -> bool {
    let link = KeyFile::load_as(&home.link_key(), KeyRole::Link, user).map(|pair| pair.public_key());
    let Ok(link) = link else { return false };
    let Ok(lineage) = latest_lineage(home, survey) else { return false };
    lineage.base().former_keys.contains(&link) && !lineage.present().has_key(&link)
}

/// Returns the ID of the user who owns this replica directory, or `None` on Windows.
fn owner_of(home: &Path) -> Option<u32> {
    let key = fs::metadata(NodeDir::new(home).consensus_key()).or_else(|_| fs::metadata(home));
    key.map_or_else(|_| os::user_id(), |found| os::owner(&found))
}

/// Advises a user without sufficient permissions to run the check as the directory's owner.
pub(super) fn run_as_owner_hint(home: &Path) -> String {
    let owner = owner_of(home);
    let home = shell_word(home);
    let Some(owner) = owner else {
        return "sign in as the directory's owner, and run this command again".into();
    };
    format!("run this command as the directory's owner: `sudo -u '#{owner}' outvote doctor --home {home}`")
}

fn membership(name: &str, home: &NodeDir, own: Member, survey: Option<&Survey>) -> Finding {
    let subject = format!("{name}: committee");
    let lineage = match latest_lineage(home, survey) {
        Ok(lineage) => lineage,
        Err(error) => {
            let fix = "if `outvote gather` was interrupted, run it again. Otherwise copy the cluster's \
                       committee file to config/committee.toml";
            return Finding::fail(subject, error.to_string(), fix);
        }
    };
    let members = &lineage.present().members;
    let code = learner_code(&own);
    let mut newcomers = survey.iter().flat_map(|(_, report)| &report.changes).flat_map(|change| &change.come);
    match members.iter().position(|member| *member == own) {
        Some(id) => Finding::pass(
            subject,
            format!("the keys belong to replica {id} in a committee of {}", members.len()),
        ),
        // The finding about the change says why it waits.
        None if newcomers.any(|new| new.code == code) => Finding::pass(
            subject,
            format!("this replica is not a member yet, but an open change adds it (code {code})"),
        ),
        None => Finding::fail(
            subject,
            format!(
                "this replica is not a member yet, because its keys are not in the committee file. Its \
                 code is {code}"
            ),
            "if this machine came with a join token, run `outvote gather` again to continue. If it was \
             set up by hand, start it and ask a member to propose it with `outvote committee add` or \
             `outvote committee replace`. A proposal is cancelled when it expires or another change \
             takes effect first. If it was a member before, install the committee file that lists these \
             keys, or restore this replica's original keys",
        ),
    }
}

/// Reports whether a process is running in this directory, and returns true if so. The finding
/// about the replica itself counts a stopped member as a failure.
fn process(name: &str, path: &Path, survey: Option<&Survey>, findings: &mut Vec<Finding>) -> bool {
    let subject = format!("{name}: process");
    let Some(is_running) = advice::is_running(path) else {
        let found = "not checked, because the directory's lock cannot be read";
        findings.push(Finding::unchecked(subject, found, run_as_owner_hint(path)));
        return false;
    };
    if is_running {
        let holder = outvote_node::DataDir::last_holder(path).map(|id| format!(" as process {id}"));
        findings.push(Finding::pass(subject, format!("running{}", holder.unwrap_or_default())));
        return true;
    }
    let responds = |(latest, report): &Survey| {
        member_in(path, &latest.file)
            .and_then(|id| report.replicas.get(id))
            .is_some_and(|replica| !is_offline(replica))
    };
    let fix = match survey {
        Some(survey) if responds(survey) => {
            "do not start it, because a replica with the same keys is running elsewhere".into()
        }
        Some((_, report)) if report.demo => format!(
            "start the demo with `outvote demo`, or this replica with `outvote start --home {}`",
            shell_word(path)
        ),
        _ => start_hint(path),
    };
    findings.push(Finding::note(subject, "not running", fix));
    false
}

fn is_hung(flush: &std::io::Result<Duration>) -> bool {
    flush.as_ref().is_err_and(|error| error.kind() == ErrorKind::TimedOut)
}

fn disk(name: &str, home: &Path, flush: std::io::Result<Duration>, findings: &mut Vec<Finding>) {
    let subject = format!("{name}: disk");
    let data = data_dir(home);
    let path = data.as_path();
    // Measuring the space creates a file, which a hung disk would never finish.
    if is_hung(&flush) {
        return check_fsync(subject, home, flush, findings);
    }
    let min_free =
        Settings::load(&NodeDir::new(home).config()).ok().and_then(|settings| settings.disk.min_free);
    match DiskStatus::measure(path, min_free) {
        Ok(disk) => {
            let enough = || Finding::pass(subject.clone(), format!("{} MiB are free", disk.free_bytes >> 20));
            findings.push(lack_of_space(subject.clone(), disk).unwrap_or_else(enough));
        }
        Err(error) => findings.push(Finding::fail(
            subject.clone(),
            error.to_string(),
            "check that the directory exists",
        )),
    }
    if let Some(medium) = unsuitable_file_system(path) {
        findings.push(Finding::note(
            subject.clone(),
            format!("the data is stored on {medium}"),
            "move the replica directory to a local disk. A replica that loses its persisted voting \
             state can never vote with its key again",
        ));
    }
    check_fsync(subject, home, flush, findings);
}

fn check_fsync(subject: String, home: &Path, flush: std::io::Result<Duration>, findings: &mut Vec<Finding>) {
    match flush {
        Ok(time) if time <= FSYNC_TIME_MAX => {
            findings.push(Finding::pass(
                subject,
                format!("an fsync takes {:.1} ms", time.as_secs_f64() * 1000.0),
            ));
        }
        Ok(time) => findings.push(Finding::fail(
            subject,
            format!("an fsync takes {:.0} ms, and every vote waits for one", time.as_secs_f64() * 1000.0),
            "use a faster disk, or raise timeouts.view_ms so that a slow disk is not mistaken for a \
             failed leader",
        )),
        Err(error) if error.kind() == ErrorKind::TimedOut => findings.push(Finding::fail(
            subject,
            "the disk is hung: a few small test writes did not finish",
            "check the disk that contains the data/ directory, and the system log. The replica cannot \
             vote until the disk recovers",
        )),
        // This is expected: only the owner should have write access.
        Err(error) if error.kind() == ErrorKind::PermissionDenied && owner_of(home) != os::user_id() => {
            findings.push(Finding::unchecked(
                subject,
                "the disk's speed was not measured, because this user cannot write to the directory",
                run_as_owner_hint(home),
            ));
        }
        Err(error)
            if error.kind() == ErrorKind::PermissionDenied
                || error.kind() == ErrorKind::ReadOnlyFilesystem =>
        {
            findings.push(Finding::fail(
                subject,
                format!("cannot write: {error}"),
                "give the directory's owner write access",
            ));
        }
        Err(error) => {
            findings.push(Finding::fail(subject, format!("cannot write: {error}"), "check the disk"))
        }
    }
}

/// Returns the median time of a few small synced writes. They run on a detached thread, so that the
/// command can still report a hung disk.
fn flush_time(path: &Path) -> std::io::Result<Duration> {
    let probe = path.join(ReplicaFile::DoctorProbe.name());
    let (sender, receiver) = sync_channel(1);
    thread::Builder::new().name("flushes".into()).spawn(move || {
        let time = time_flushes(&probe);
        let _ = fs::remove_file(&probe);
        // After a timeout, the receiver is gone.
        let _ = sender.send(time);
    })?;
    receiver.recv_timeout(FSYNC_TIMEOUT).unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()))
}

#[allow(clippy::disallowed_methods, reason = "measures the full flush that replica data needs")]
fn time_flushes(probe: &Path) -> std::io::Result<Duration> {
    let mut file = File::create(probe)?;
    let mut times = Vec::new();
    for _ in 0..FSYNC_SAMPLES {
        let started = Instant::now();
        file.write_all(&[0; 512])?;
        file.sync_data()?;
        times.push(started.elapsed());
    }
    times.sort();
    Ok(times[times.len() / 2])
}
