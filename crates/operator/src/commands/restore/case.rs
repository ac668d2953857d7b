//! Answers the questions of `outvote_directory::restore`, and explains its refusals. Nothing here
//! changes the replica directory.

use super::backup::{self, describe_age};
use super::{Restore, salvage};
use crate::cluster_dir::public_keys;
use crate::commands::gather::successor::RollCall;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{confirm, note};
use crate::hooks::Hooks;
use outvote::NodeDir;
use outvote::membership::learner_code;
use outvote::setup;
use outvote::setup::steps::{Restoration, RestoreSource, has_only_unused_keys};
use outvote_directory::restore::{self, Contents, Next, Question, Step, Target};
use outvote_directory::{Reason, Refusal, Remedy};
use outvote_node::{check_program, new_directory};

const NO_HISTORY: &str = "A successor needs the history, which is only in a surviving replica's directory \
    (--home) or in a directory from `outvote backup`";
const UNCERTIFIED: &str = "warning: no quorum has signed this backup's state, so a successor would rely on \
    the one replica that wrote it. Prefer a survivor, or a backup for which `outvote backup verify` reports \
    a quorum's signatures for the whole history.";

/// What the command has found out about the directory, the backup and the cluster.
pub(super) struct Case<'a> {
    options: &'a Restore,
    home: &'a NodeDir,
    pub(super) restoration: Restoration,
    pub(super) roll_call: Option<RollCall>,
    /// False if there was no terminal at which to ask the owner.
    has_asked: bool,
}

impl<'a> Case<'a> {
    pub(super) fn inspect(
        options: &'a Restore,
        home: &'a NodeDir,
        hooks: &dyn Hooks,
    ) -> Result<Self, Failure> {
        // This explains a directory that belongs to another user.
        files::exists(&home.committee())?;
        let mut request = setup::Restore::new(home);
        if let Some(backup) = &options.backup {
            files::exists(&NodeDir::new(backup).committee())?;
            request = request.backup(backup);
        }
        if let Some(address) = &options.address {
            request = request.address(address.as_str());
        }
        let restoration = Restoration::inspect(
            request,
            options.successor,
            |dir| salvage::open(dir, home.root(), options.skip_damaged),
            |dir| Ok(hooks.application(dir, None)?.application_name().map(String::from)),
        )?;
        Ok(Self { options, home, restoration, roll_call: None, has_asked: true })
    }

    /// Answers the decision's questions until it has a plan.
    pub(super) fn decide(&mut self) -> Result<Vec<Step>, Failure> {
        loop {
            match restore::decide(&self.restoration.facts).map_err(|refusal| self.explain(refusal))? {
                Next::Act(plan) => return Ok(plan),
                Next::Ask(Question::RollCall) => self.call_roll()?,
                Next::Ask(Question::Successor) => self.ask_about_successor(),
                Next::Ask(Question::Rejoin) => self.ask_about_rejoining()?,
            }
        }
    }

    /// Fails if the restored replica would refuse this program, which it does only after the keys
    /// have been renewed.
    pub(super) fn check_program(&self, hooks: &dyn Hooks) -> Result<(), Failure> {
        let home = self.restoration.settings();
        Ok(check_program(home, hooks.application_to_run(home)?)?)
    }

    /// Fails if `--expect` names the unused keys that the backup's are about to replace, because
    /// the meeting would wait for them for ever.
    pub(super) fn check_expected_codes(&self) -> Result<(), Failure> {
        let Some(staged) = self.restoration.staged().filter(|_| has_only_unused_keys(self.home)) else {
            return Ok(());
        };
        let code_of = |home: &NodeDir| home.keys().ok().map(|keys| learner_code(&public_keys(&keys)));
        match code_of(self.home).filter(|code| self.options.successor_options.expect.contains(code)) {
            Some(unused) => Err(Failure::usage(format!(
                "nothing was changed. This machine takes the backup's keys, so its code is no longer {unused}. \
                 {}",
                match code_of(&staged.home).filter(|_| !self.has_lost_keys()) {
                    Some(code) => format!("Pass {code} instead, to --expect on every machine"),
                    None =>
                        "Run this command without --expect, and then `outvote gather --print-code`".into(),
                }
            ))),
            None => Ok(()),
        }
    }

    fn has_lost_keys(&self) -> bool {
        self.restoration.facts.source.is_some_and(|source| source.contents == Contents::HistoryOnly)
    }

    /// H35: asks the members, and says whether the cluster has a quorum.
    fn call_roll(&mut self) -> Result<(), Failure> {
        let found =
            RollCall::take(self.restoration.settings(), self.restoration.facts.votes(), &self.options.https)?;
        if !found.has_quorum() {
            self.describe_silence(&found);
        } else if !self.options.successor {
            note(&format!("The cluster needs no successor: {}.", found.describe_quorum()));
            if let Some(staged) = self.restoration.staged() {
                // The working copy gets the later committee, so that the owner is asked about that.
                found.install_committee(&staged.home)?;
                self.restoration.backup =
                    self.restoration.backup.take().map(RestoreSource::reload_committee).transpose()?;
            }
        }
        self.restoration.facts.roll_call = Some(found.fact());
        self.roll_call = Some(found);
        Ok(())
    }

    fn describe_silence(&self, found: &RollCall) {
        note(&found.describe_silence());
        if found.has_successor() {
            note("warning: another machine already runs a successor. Ask its owner for a token instead.");
        }
        if !self.restoration.facts.has_history() {
            if !self.options.successor {
                note(&format!("This replica can rejoin once the others are back. {NO_HISTORY}."));
            }
            return;
        }
        let verified = self.restoration.backup.as_ref().and_then(|backup| backup.verified.as_ref());
        if let Some(summary) =
            verified.map(|backup| backup.summary()).filter(|_| !self.restoration.facts.is_survivor())
        {
            note(&describe_age(summary));
            if !summary.state_certified {
                note(UNCERTIFIED);
            }
        }
        note(
            "If the others are only offline, wait for them. If they are gone for good, one owner can start a \
             successor: a new cluster with the same data, which every user has to agree to follow.",
        );
    }

    fn ask_about_successor(&mut self) {
        let is_chosen = !self.options.yes
            && confirm("Are they gone for good, so that this machine starts a successor?") == Some(true);
        if !is_chosen {
            note("No successor is started. To start one without this question, pass --successor.");
        }
        self.restoration.facts.wants_successor = Some(is_chosen);
    }

    fn ask_about_rejoining(&mut self) -> Result<(), Failure> {
        let root = self.home.root().display();
        note(&match self.restoration.staged() {
            Some(staged) => format!("{}\nIts replica directory will be {root}.", backup::describe(staged)),
            None => backup::describe(&RestoreSource::open(self.home.clone())?),
        });
        let answer = if self.options.yes { Some(true) } else { confirm("Restore this replica?") };
        self.has_asked = answer.is_some();
        self.restoration.facts.wants_rejoin = Some(answer == Some(true));
        Ok(())
    }

    fn explain(&mut self, Refusal { reason, remedy }: Refusal) -> Failure {
        let root = self.home.root().display();
        let is_rejoining =
            matches!(self.restoration.facts.target, Target::Replica { is_rejoining: true, .. });
        let text = match (reason, &self.roll_call) {
            (Reason::HasQuorum, Some(found)) => return found.refuse_rival(self.options.backup.is_some()),
            (Reason::OnlyCopyLost, _) => {
                let lost = || format!("the only replica has lost data, so nothing was changed. {remedy}");
                self.restoration.start_error.take().map_or_else(lost, |error| error.to_string())
            }
            (Reason::IsBackup, _) => format!("--home names a backup, so nothing was changed. {remedy}"),
            (Reason::OtherReplica, _) => {
                format!("{root} belongs to another replica, so nothing was changed. {remedy}")
            }
            (Reason::NothingToRestore, _) if new_directory::is_unfinished(self.home.root()) => {
                format!("{root} is incomplete, because a command was interrupted. {remedy}")
            }
            (Reason::NothingToRestore, _) => return backup::lacks_committee(self.home),
            (Reason::OtherProgram, _) => {
                let name =
                    self.restoration.backup.as_ref().and_then(|backup| backup.home.application().ok()?);
                format!(
                    "this backup belongs to the application `{}`, so nothing was changed. Restore it with that \
                     application's program",
                    name.unwrap_or_default()
                )
            }
            (Reason::HasData, _) => {
                format!("the replica in {root} still has its data, so nothing was changed. {remedy}")
            }
            // Such a replica has copied no state, or only part of one.
            (Reason::HasOwnHistory, _) if is_rejoining => format!(
                "the replica in {root} has begun to rejoin its old cluster, so nothing was changed. To start a \
                 successor from the backup, pass an empty directory with --home"
            ),
            (Reason::HasOwnHistory, _) => format!(
                "{root} has data of its own, so nothing was changed. {remedy}, or pass an empty directory with --home"
            ),
            (Reason::NoHistory, _) => format!("nothing was changed. {NO_HISTORY}. {remedy}"),
            (Reason::NobodyToRejoin, _) => self.describe_being_alone(remedy),
            (Reason::LostKeys, _) => {
                format!("this replica cannot rejoin by itself without its keys. {remedy}, with `--replace N`")
            }
            (Reason::Unconfirmed, _) if self.has_asked => "nothing was changed".into(),
            _ => format!("nothing was changed. {remedy}"),
        };
        Failure::usage(text)
    }

    fn describe_being_alone(&self, remedy: Remedy) -> String {
        let source =
            self.options.backup.as_deref().filter(|_| self.restoration.facts.target == Target::Empty);
        if source.is_some() && self.restoration.facts.has_history() {
            return format!(
                "this backup's cluster has only one replica, so it has nobody to rejoin. {remedy}. If others have \
                 joined since, ask one of them to replace this replica"
            );
        }
        let root = source.unwrap_or(self.home.root()).display();
        format!(
            "the committee file in {root} lists only this replica, so it has nobody to rejoin. {remedy}. If others \
             have joined since, copy a member's data/committee.toml to {root}/config/committee.toml"
        )
    }
}
