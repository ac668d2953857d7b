//! H35: decides whether a replica rejoins its cluster, or starts a successor.

use super::Restore;
use super::backup::{Backup, describe_age};
use crate::commands::gather::successor::RollCall;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{confirm, note};
use outvote::NodeDir;
use outvote_node::renewal;

const NO_HISTORY: &str = "A successor needs the history, which is only in a surviving replica's directory \
    (--home) or in a directory from `outvote backup`";
const UNCERTIFIED: &str = "warning: no quorum has signed this backup's state, so a successor would rely on \
    the one replica that wrote it. Prefer a survivor, or a backup for which `outvote backup verify` reports \
    a quorum's signatures for the whole history.";

/// Returns true if the directory has a replica's state.
pub(super) fn has_state(home: &NodeDir) -> Result<bool, Failure> {
    files::exists(&home.root().join("data/state.redb"))
}

impl Restore {
    /// Says whether the cluster has a quorum, and returns true if the owner chooses a successor.
    /// `has_files` is true if `home` is a replica directory already.
    pub(super) fn wants_successor(
        &self,
        home: &NodeDir,
        has_files: bool,
        backup: Option<&Backup>,
    ) -> Result<bool, Failure> {
        let settings = if has_files { Some(home) } else { backup.map(Backup::home) };
        // Without a source, or in the middle of rejoining, there is nothing to decide.
        let Some(settings) = settings else { return Ok(false) };
        if has_files && !self.successor && !renewal::previous_keys(home)?.is_empty() {
            return Ok(false);
        }
        let is_survivor = has_files && has_state(home)?;
        let votes = has_files && files::exists(&home.consensus_key())? && renewal::may_vote(home)?;
        let found = RollCall::take(settings, votes, &self.https)?;
        if found.has_quorum() {
            if self.successor {
                return Err(found.refuse_rival());
            }
            note(&format!("The cluster needs no successor: {}.", found.describe_quorum()));
            found.install_committee(settings)?;
            return Ok(false);
        }
        note(&found.describe_silence());
        if found.has_successor() {
            note("warning: another machine already runs a successor. Ask its owner for a token instead.");
        }
        let summary = backup.and_then(Backup::summary).filter(|_| !is_survivor);
        if !is_survivor && summary.is_none() {
            if self.successor {
                return Err(Failure::usage(format!("nothing was changed. {NO_HISTORY}")));
            }
            note(&format!("This replica can rejoin once the others are back. {NO_HISTORY}."));
            return Ok(false);
        }
        if let Some(summary) = summary {
            note(&describe_age(summary));
            if !summary.state_certified {
                note(UNCERTIFIED);
            }
        }
        note(
            "If the others are only offline, wait for them. If they are gone for good, one owner can start a \
             successor: a new cluster with the same data, which every user has to agree to follow.",
        );
        let ask = || {
            !self.yes
                && confirm("Are they gone for good, so that this machine starts a successor?") == Some(true)
        };
        let is_chosen = self.successor || ask();
        if !is_chosen {
            note("No successor is started. To start one without this question, pass --successor.");
        }
        Ok(is_chosen)
    }
}
