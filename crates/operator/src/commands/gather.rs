//! `outvote gather`: starts a cluster on one machine and grows it with a join token.
//!
//! Every step is recorded in the replica directory before the next one begins, so running the
//! command again resumes it.
//!
//! The command and the replica share only the client port and files with one writer each, so
//! `--invite` works beside a service.
//!
//! The waiting list is frozen while owners are asked about it, so that nobody approves an unread
//! list. The question about the codes has no default, because the inviter's "no" revokes the token.

mod clocks;
mod embedded;
mod finish;
mod inviter;
mod joiner;
mod laptop;
mod options;
mod relays;
mod replica_dir;
mod roster;
pub(super) mod successor;
mod terminal;

use super::start::{self, LogDetail, StartedReplica};
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::snapshot_marker::SnapshotMarker;
pub(super) use options::{Gather, SuccessorOptions};
use outvote::NodeDir;
use outvote::membership::{Operator, learner_code};
use outvote_directory::gather::{self, Step};
use outvote_directory::{Reason, Refusal};
use outvote_node::backup::Staging;
use outvote_node::joining::{JoinToken, OpenInvitation, TokenKind};
use outvote_node::succession;
use outvote_types::Epoch;
use replica_dir::ReplicaDir;
use serde_json::json;
use std::time::Duration;
use terminal::Terminal;

/// The interval at which the waiting list and the progress of the change are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(400);

/// What remains to be done in a replica directory.
enum Role {
    /// The machine is not a member yet.
    Joiner(Box<JoinToken>),
    /// The machine is a member, and waits for further machines. It has the epoch of the invitation
    /// that it resumes, unless the user has asked for one.
    Inviter(Option<Epoch>),
    /// The machine is a member, and nothing is left to do.
    Member,
}

/// The values that all steps of the command use.
struct Context<'a> {
    options: &'a Gather,
    hooks: &'a dyn Hooks,
    dir: ReplicaDir,
    terminal: Terminal,
}

impl Gather {
    pub(crate) fn run(mut self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let token = self.token()?;
        self.https.check()?;
        if self.print_code {
            let code = learner_code(&ReplicaDir::open_or_create(&self)?.own);
            return output.print(&json!({"code": code}), |_| code.clone());
        }
        Staging::clean_up(&self.home);
        successor::finish_switch(&NodeDir::new(&self.home))?;
        let terminal = Terminal::new(output);
        let token = match token {
            Some(token) if token.kind == TokenKind::Meeting || self.successor || self.from.is_some() => {
                Some(successor::join(&mut self, token, hooks, &terminal)?)
            }
            other => other,
        };
        self.run_with(token, hooks, terminal)
    }

    fn run_with(
        self,
        token: Option<JoinToken>,
        hooks: &dyn Hooks,
        terminal: Terminal,
    ) -> Result<(), Failure> {
        let (dir, role) = self.prepare(hooks, token)?;
        if dir.is_embedded()? {
            return embedded::run_without_address(&dir, hooks);
        }
        let context = Context { options: &self, hooks, dir, terminal };
        if context.dir.is_replica_running()? {
            return runtime()?.block_on(context.beside_running_replica(&role));
        }
        if !matches!(role, Role::Member) && laptop::is_laptop() {
            note(laptop::WARNING);
        }
        let despite_snapshot = SnapshotMarker::confirm(&self.home, false)?;
        let mut wants_service = false;
        let detail = LogDetail::ProblemsOnly;
        start::run_replica(&self.home, hooks, &self.https, detail, despite_snapshot, async |replica| {
            context.with_own_replica(&role, replica).await?;
            wants_service = finish::offer_service(&context).await;
            if !wants_service {
                finish::keep_running(hooks, replica).await;
            }
            Ok(())
        })?;
        if wants_service { finish::install_service(&self.home) } else { Ok(()) }
    }

    /// Creates or opens the replica directory, and decides what remains to be done.
    fn prepare(&self, hooks: &dyn Hooks, token: Option<JoinToken>) -> Result<(ReplicaDir, Role), Failure> {
        let mut dir = ReplicaDir::find(self)?;
        let saved = dir.as_ref().map(ReplicaDir::saved_token).transpose()?.flatten();
        let facts = ReplicaDir::inspect(dir.as_ref(), token.as_ref(), saved.as_ref(), self.invite)?;
        let mut token = token.or(saved);
        for step in gather::decide(&facts).map_err(|refusal| self.explain(refusal))? {
            match (step, &dir, &token) {
                (Step::Create, ..) => dir = Some(ReplicaDir::create(self)?),
                (Step::SaveOptions, Some(dir), _) => dir.save_options(self)?,
                (Step::FoundCluster, Some(dir), _) => dir.found_cluster(self, hooks)?,
                (Step::AcceptToken, _, Some(token)) => dir = Some(joiner::accept_token(self, dir, token)?),
                (Step::RunMember, ..) => token = None,
                _ => {}
            }
        }
        let Some(dir) = dir else { unreachable!("every plan finds or creates the directory") };
        if let Some(token) = token {
            return Ok((dir, Role::Joiner(token.into())));
        }
        let present = dir.home.lineage()?.present().clone();
        let has_invitation =
            OpenInvitation::load(&self.home).is_some_and(|open| open.committee == present.config_digest());
        let is_open = has_invitation || present.members.len() == 1;
        let stays_alone = succession::awaited_machines(&dir.home) == Some(0);
        let resumed = (!self.invite && !self.new_token).then(|| present.epoch());
        let is_inviter = resumed.is_none() || is_open && !stays_alone;
        Ok((dir, if is_inviter { Role::Inviter(resumed) } else { Role::Member }))
    }

    fn explain(&self, Refusal { reason, remedy }: Refusal) -> Failure {
        let home = self.home.display();
        Failure::usage(match reason {
            Reason::TokenOfOtherCluster => format!(
                "{home} belongs to another cluster than this token. If you no longer need that cluster's keys and \
                 data, delete the directory. Otherwise choose another one with --home, or add --successor if the \
                 token is for that cluster's successor"
            ),
            Reason::AlreadyMember => format!(
                "this token admits a machine with new keys, but {home} has a member's keys. To use the token, stop \
                 this replica and pass a new directory with --home. If the replica has only lost its data, run \
                 `outvote restore` instead"
            ),
            Reason::CannotInvite => format!(
                "only a member can invite, and {home} is not the directory of a member. Pass the right directory \
                 with --home, or leave out --invite to start a new cluster"
            ),
            _ => format!("the replica in {home} is not a member of its cluster yet. {remedy}"),
        })
    }
}

impl Context<'_> {
    /// Runs the remaining steps while this process runs the replica.
    async fn with_own_replica(&self, role: &Role, replica: &StartedReplica) -> Result<(), Failure> {
        self.dir.announce_changed_address(self.options, &replica.handle);
        successor::commit_first_block(&self.dir, &replica.handle).await?;
        match role {
            Role::Joiner(token) => {
                joiner::join(self, token, &replica.handle, replica.endpoint.connector()).await?
            }
            Role::Inviter(resumed) => {
                // The token contains the addresses that the endpoint discovers.
                replica.endpoint.until_reachable().await;
                if replica.handle.committee().addresses.len() == 1 {
                    finish::report_single_replica(self, replica).await?;
                }
                let (epoch, change) = inviter::invite(self, *resumed).await?;
                finish::wait_for_change(self, &replica.handle, epoch, change).await?;
            }
            Role::Member => return finish::report_membership(self, replica).await,
        }
        finish::wait_for_quorum(self, &replica.handle).await;
        finish::report_membership(self, replica).await
    }

    /// Runs the remaining steps while another process, such as a service, runs the replica.
    async fn beside_running_replica(&self, role: &Role) -> Result<(), Failure> {
        match role {
            Role::Joiner(_) => Err(Failure::usage(format!(
                "the replica in {} is already running, but this command has to run it while it joins. Stop \
                 it, and run this command again. If it is a service, stop it with `outvote service remove`",
                self.options.home.display()
            ))),
            Role::Inviter(resumed) if inviter::invite(self, *resumed).await?.1.is_some() => Ok(()),
            Role::Inviter(_) | Role::Member => {
                finish::report_running_replica(self, &Operator::of(&self.dir.home)?.committee())
            }
        }
    }
}
