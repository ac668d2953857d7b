//! Says which case of `docs/recovery.md` applies to a stopped replica.

use super::Finding;
use crate::advice::is_running;
use outvote::{NodeDir, NodeError};
use outvote_directory::start::{self, Owner, Role, State};
use outvote_directory::{Reason, Refusal};
use outvote_node::{Diagnosis, diagnose};
use std::sync::mpsc::sync_channel;
use std::thread;
use std::time::Duration;

/// How long the log and the database may take to read, because a hung disk reports no error.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The advice for a directory that lacks what only a backup can bring back.
pub(super) const LOST_DISK: &str = "if this machine ran a replica and has lost its disk or these files, run \
    `outvote restore BACKUP` with your newest backup and an empty directory, and see \"A replica has lost its \
    disk or its log\" in docs/recovery.md. Otherwise, fix the error above";

/// Adds no finding if the replica only has to be started.
pub(super) fn examine(name: &str, home: &NodeDir, findings: &mut Vec<Finding>) {
    // The other checks report unreadable keys and committee files.
    if home.keys().is_err() || home.lineage().is_err() {
        return;
    }
    let subject = format!("{name}: data");
    let finding = match diagnose_in_time(home) {
        Some(Ok(diagnosis)) => describe(subject, diagnosis),
        Some(Err(error)) => Some(Finding::fail(subject, error.to_string(), "fix the error above")),
        None => Some(Finding::unchecked(
            subject,
            "not checked, because reading the log and the database did not finish",
            "check the disk that contains the data/ directory, and the system log",
        )),
    };
    // The inspection takes no lock, so it means nothing if the replica has started since.
    findings.extend(finding.filter(|_| is_running(home.root()) == Some(false)));
}

/// Inspects the directory on a detached thread, so that the command can give up on it.
fn diagnose_in_time(home: &NodeDir) -> Option<Result<Diagnosis, NodeError>> {
    let (sender, receiver) = sync_channel(1);
    let home = home.clone();
    let inspect = move || {
        // After a timeout, the receiver is gone.
        let _ = sender.send(diagnose(&home));
    };
    thread::Builder::new().name("diagnosis".into()).spawn(inspect).ok()?;
    receiver.recv_timeout(READ_TIMEOUT).ok()
}

fn describe(subject: String, Diagnosis { facts, refusal }: Diagnosis) -> Option<Finding> {
    let see = |case: &str| format!("see \"{case}\" in docs/recovery.md");
    if let Some((Refusal { reason, .. }, error)) = refusal {
        let case = match reason {
            Reason::OnlyCopyLost => "The only replica has lost data",
            Reason::DamagedState => "The state database is damaged",
            _ => "The replica refuses to start",
        };
        return Some(Finding::fail(subject, error.to_string(), see(case)));
    }
    if let Some(remedy) = start::advice(&facts) {
        let case = if facts.role == Role::Alone {
            "The only replica has lost data"
        } else {
            "A replica has lost its disk or its log"
        };
        let found = "the persisted voting state is lost, so this replica's key can never vote again";
        return Some(Finding::fail(subject, found, format!("{remedy}, and {}", see(case))));
    }
    let found = match facts.state {
        State::Damaged => "the state database is damaged",
        State::Missing if facts.owner != Owner::Blank => "the state database is missing",
        _ => return None,
    };
    let fix = format!(
        "start the replica, which repairs that by itself, and {}",
        see("The state database is damaged")
    );
    Some(Finding::note(subject, found, fix))
}
