//! The inviter's steps: issue a token, wait for machines, confirm their codes, propose the change.

use super::relays::{self, Routes};
use super::roster::{BYZANTINE_MIN, Roster, show_waiting, usual_mode};
use super::terminal::Terminal;
use super::{Context, POLL_INTERVAL};
use crate::cluster_dir::random_bytes;
use crate::commands::committee::refused;
use crate::common::discovery::Anchor;
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::common::time_format::day;
use crate::membership::short;
use crate::overlay::{IS_AVAILABLE, key_in_address};
use crate::rejoining::record_proposal;
use outvote::Digest;
use outvote::committee::{Committee, Member, ReplicaId};
use outvote::membership::{Change, MembershipChangeRequest, Operator, PendingChange, learner_code};
use outvote_node::joining::{InviterConnection, JoinToken, OpenInvitation, TokenKind, newcomer_of};
use outvote_node::succession;
use outvote_types::joining::{Applicant, JoinPlan, JoinRefusal, JoinRequest, JoinResponse};
use outvote_types::{BoundedVec, Epoch, Mode, WallTime};
use outvote_util::clock::{DAY_US, now_us};
use serde_json::json;

/// H26: how long a token works.
pub(super) const TOKEN_LIFETIME_US: u64 = 7 * DAY_US;
/// The smallest crash-tolerant cluster that tolerates a crash.
const CRASH_TOLERANT_MIN: usize = 3;
/// How often this member's replica is asked for the open changes before the command gives up.
const ATTEMPTS: usize = 3;

/// Runs the inviter's remaining steps, and returns the epoch and the ID of the proposed change.
///
/// An earlier run may have proposed that change, which can then take effect at any moment. In that
/// case, there is no ID. `resumed` is the epoch of that run's invitation.
pub(super) async fn invite(
    context: &Context<'_>,
    resumed: Option<Epoch>,
) -> Result<(Epoch, Option<Digest>), Failure> {
    let operator = Operator::of(&context.dir.home)?.through(context.dir.local_address()?);
    let open = open_changes(&operator).await?;
    let epoch = operator.committee().committee.epoch();
    match resumed {
        Some(ended) if ended < epoch => Ok((ended, None)),
        _ => Ok((epoch, Inviter::open(context, operator, &open).await?.run().await?)),
    }
}

/// Also updates the operator's committee. A replica closes all connections when a change takes
/// effect, so this asks more than once.
async fn open_changes(operator: &Operator) -> Result<Vec<PendingChange>, Failure> {
    for _ in 1..ATTEMPTS {
        if let Ok(open) = operator.changes().await {
            return Ok(open);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    operator.changes().await.map_err(refused)
}

struct Inviter<'a> {
    context: &'a Context<'a>,
    /// Signs with this member's key, and talks only to this member's replica.
    operator: Operator,
    present: Committee,
    names: Vec<String>,
    invitation: OpenInvitation,
}

impl<'a> Inviter<'a> {
    /// Resumes the replica's invitation, or creates a new one.
    async fn open(
        context: &'a Context<'a>,
        operator: Operator,
        open_changes: &[PendingChange],
    ) -> Result<Self, Failure> {
        let options = context.options;
        let home = context.dir.home.root();
        let present = operator.committee().committee;
        let replaces = options.replace.map(ReplicaId);
        let count = present.members.len();
        if let Some(id) = replaces.filter(|id| id.index() >= count) {
            let last = count - 1;
            return Err(Failure::usage(format!(
                "there is no replica {}. The replicas are numbered 0 to {last}",
                id.0
            )));
        }
        let saved = OpenInvitation::load(home).filter(|saved| saved.committee == present.config_digest());
        let invitation = match saved {
            Some(saved)
                if !options.new_token
                    && (!options.invite || saved.replaces == replaces)
                    && (saved.is_confirmed() || now_us() < saved.expires.0) =>
            {
                saved
            }
            old => {
                let plan = old.as_ref().and_then(|old| old.plan.as_ref()).filter(|plan| plan.is_confirmed);
                for open in
                    open_changes.iter().filter(|open| plan.is_some_and(|plan| is_planned(plan, &open.change)))
                {
                    operator.withdraw(open.change.id()).await.map_err(refused)?;
                }
                let secret = random_bytes()?;
                let expires = WallTime(now_us().saturating_add(TOKEN_LIFETIME_US));
                let replaces =
                    if options.invite { replaces } else { old.as_ref().and_then(|old| old.replaces) };
                let new = OpenInvitation {
                    secret,
                    expires,
                    committee: present.config_digest(),
                    replaces,
                    plan: None,
                };
                new.save(home)?;
                if old.is_some() {
                    note("The earlier token no longer works.");
                }
                new
            }
        };
        let name = |member: &Member| operator.place_of(member).map(|place| place.name).unwrap_or_default();
        let names = present.members.iter().map(name).collect();
        Ok(Self { context, operator, present, names, invitation })
    }

    async fn run(mut self) -> Result<Option<Digest>, Failure> {
        let plan = match self.invitation.plan.clone() {
            Some(plan) if plan.is_confirmed => plan,
            saved => {
                self.show_token().await?;
                let plan = match saved.filter(|_| self.context.options.expect.is_empty()) {
                    Some(plan) => plan,
                    None => self.wait_for_machines().await?,
                };
                self.confirm(plan).await?
            }
        };
        match self.propose(&plan).await {
            Ok(id) => Ok(Some(id)),
            Err(_) if self.has_taken_effect(&plan).await => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    async fn has_taken_effect(&self, plan: &JoinPlan) -> bool {
        let is_current = open_changes(&self.operator).await.is_ok();
        let members = self.operator.committee().committee.members;
        is_current && plan.come.iter().all(|machine| members.contains(&machine.member))
    }

    /// Returns true if a single replica is growing into a cluster.
    fn is_founding(&self) -> bool {
        self.present.members.len() == 1 && self.invitation.replaces.is_none()
    }

    /// Returns the codes in `--expect` that do not belong to members.
    fn expected_newcomers(&self) -> Vec<&String> {
        let members: Vec<String> = self.present.members.iter().map(learner_code).collect();
        let mut codes: Vec<_> =
            self.context.options.expect.iter().filter(|code| !members.contains(code)).collect();
        codes.sort();
        codes.dedup();
        codes
    }

    /// Returns the number of new machines to wait for.
    fn wanted(&self) -> usize {
        match self.context.options.mode.map(Mode::from) {
            _ if !self.context.options.expect.is_empty() => self.expected_newcomers().len(),
            _ if !self.is_founding() => 1,
            Some(Mode::Federated) => self.machines_of_meeting().unwrap_or(CRASH_TOLERANT_MIN - 1),
            Some(Mode::Byzantine) => self.machines_of_meeting().unwrap_or(0).max(BYZANTINE_MIN - 1),
            None => self.machines_of_meeting().unwrap_or(BYZANTINE_MIN - 1),
        }
    }

    /// Returns the number of machines that have met to gather this successor, if it is one.
    fn machines_of_meeting(&self) -> Option<usize> {
        let is_resumed = self.is_founding() && !self.context.options.new_token;
        succession::awaited_machines(&self.context.dir.home).filter(|count| is_resumed && *count > 0)
    }

    async fn show_token(&self) -> Result<(), Failure> {
        let wanted = self.wanted();
        if wanted == 0 {
            return Err(Failure::usage("--expect lists only members. Add the code of each new machine"));
        }
        let own = self.context.dir.own;
        let OpenInvitation { secret, expires, .. } = &self.invitation;
        let address = self.operator.place_of(&own).map(|place| place.address).unwrap_or_default();
        let Routes { route, outside_relays, member_relays } = Routes::of(&self.context.dir.home, address)?;
        let token = JoinToken {
            cluster: self.present.cluster_id(),
            inviter: own.link_key,
            secret: *secret,
            expires: *expires,
            route,
            outside_relays,
            member_relays,
            anchor: Anchor::to_carry(&self.present),
            kind: TokenKind::Join,
        };
        let is_local_only = relays::is_local_only(&token);
        let advice = relays::advice(&token);
        let token = token.to_text();
        let whom = if wanted == 1 { "the new machine's owner".into() } else { format!("{wanted} friends") };
        let text = match self.machines_of_meeting() {
            Some(_) => format!(
                "The machines that were here now join by themselves. If one does not, it runs:\n  outvote \
                 gather --successor {token}"
            ),
            None => format!(
                "Send this command to {whom}. It works until {} (UTC):\n  outvote gather {token}",
                day(expires.0)
            ),
        };
        let event =
            json!({"event": "invited", "token": token, "expires_us": expires.0, "local_only": is_local_only});
        self.context.terminal.event(event, &text)?;
        advice.as_deref().into_iter().for_each(note);
        Ok(())
    }

    /// Waits until enough machines have applied, and returns the plan that adds them.
    async fn wait_for_machines(&self) -> Result<JoinPlan, Failure> {
        let terminal = &self.context.terminal;
        let options = self.context.options;
        let mut replica =
            InviterConnection::new(self.context.dir.local_address()?, self.context.dir.own.link_key);
        let wanted = self.wanted();
        let mut is_offering_three = false;
        loop {
            let mut machines = self.applicants(&mut replica).await?;
            let is_expected = |one: &Applicant| options.expect.contains(&learner_code(&one.member));
            machines.retain(|one| options.expect.is_empty() || is_expected(one));
            if machines.len() >= wanted {
                machines.truncate(wanted);
                return Ok(self.plan_for(machines));
            }
            let new_names = machines.iter().filter_map(newcomer_of).map(|newcomer| newcomer.name);
            let names: Vec<String> = self.names.iter().cloned().chain(new_names).collect();
            if self.is_founding() {
                show_waiting(self.context, &names, Some(wanted + 1))?;
            } else {
                terminal
                    .event(json!({"event": "waiting", "machines": names}), "Waiting for the new machine.")?;
            }
            let may_start_with_three = self.is_founding()
                && names.len() == CRASH_TOLERANT_MIN
                && options.expect.is_empty()
                && options.mode.is_none()
                && Terminal::is_interactive();
            if may_start_with_three && !is_offering_three {
                terminal.discard_input().await;
                note("Keep waiting for a fourth machine, or press Enter to start with three.");
            }
            is_offering_three = may_start_with_three;
            tokio::select! {
                () = tokio::time::sleep(POLL_INTERVAL) => {}
                () = terminal.enter(), if may_start_with_three => {
                    note("Three machines keep working if one is offline, but they cannot outvote a liar. You can \
                          add a fourth later with `outvote gather --invite`.");
                    if terminal.confirm("Start with three machines?", Some(false)).await == Some(true) {
                        return Ok(self.plan_for(machines));
                    }
                    is_offering_three = false;
                }
            }
        }
    }

    /// Reads the waiting list from this member's replica.
    async fn applicants(&self, replica: &mut InviterConnection) -> Result<Vec<Applicant>, Failure> {
        match replica.ask(&JoinRequest { secret: self.invitation.secret, applicant: None }).await {
            Ok(JoinResponse::Waiting(list)) => Ok(list.applicants.into_inner()),
            Ok(JoinResponse::Refused(JoinRefusal::Expired)) => {
                Err(Failure::rejected("the token has expired. Run this command again to get a new one"))
            }
            Ok(_) => Err(Failure::rejected(
                "the token no longer works, because the members have changed or another command has \
                 issued a new token. Run this command again if you still want to invite a machine",
            )),
            Err(reason) => Err(Failure::failed(format!(
                "cannot read the waiting list from this machine's replica: {reason}. Restart the replica \
                 with this version of the program, and run this command again"
            ))),
        }
    }

    fn plan_for(&self, machines: Vec<Applicant>) -> JoinPlan {
        let count = self.present.members.len();
        let leave = self.invitation.replaces;
        let keeps_mode = leave.is_some() || count >= BYZANTINE_MIN;
        let usual = if keeps_mode { self.present.mode } else { usual_mode(count + machines.len()) };
        let mode = self.context.options.mode.map_or(usual, Mode::from);
        JoinPlan { mode, leave, come: BoundedVec::truncated(machines), is_confirmed: false }
    }

    fn roster(&self, plan: &JoinPlan) -> Result<Roster, Failure> {
        Roster::of(plan, &self.present, &self.names)
            .map_err(|reason| Failure::usage(format!("these machines cannot join in one change: {reason}")))
    }

    /// Publishes the plan to the applicants, and asks this machine's owner to confirm it.
    async fn confirm(&mut self, mut plan: JoinPlan) -> Result<JoinPlan, Failure> {
        let roster = self.roster(&plan)?;
        let home = self.context.dir.home.root();
        self.save_plan(&plan)?;
        if let Some(id) = plan.leave {
            let warning = self.context.hooks.removal_warning().map(|warning| format!(" {warning}."));
            note(&format!("Replica {} leaves the cluster.{}", id.0, warning.unwrap_or_default()));
        }
        let has_key_address = |address: &String| key_in_address(address).is_some();
        if roster.newcomers.iter().any(|new| has_key_address(&new.address))
            && (!self.is_founding() || !IS_AVAILABLE)
            && !self.operator.committee().addresses.iter().any(has_key_address)
        {
            note(
                "warning: a new machine has no public address. Every member needs a program with NAT traversal to \
                  reach it, so ask the members to upgrade first.",
            );
        }
        roster.show(self.context)?;
        let checked = if self.is_founding() { roster.members.len() } else { roster.newcomers.len() };
        // With --expect, the plan contains only the expected machines.
        if self.context.options.expect.is_empty() && !roster.ask(self.context, checked).await? {
            OpenInvitation::revoke(home)?;
            return Err(Failure::failed(
                "cancelled: no machine was admitted, and the token no longer works. Run this command \
                 again to get a new token, and send it only to the people whom you want to invite",
            ));
        }
        plan.is_confirmed = true;
        self.save_plan(&plan)?;
        Ok(plan)
    }

    /// Another command may have revoked the token in the meantime, and saving would restore it.
    fn save_plan(&mut self, plan: &JoinPlan) -> Result<(), Failure> {
        let home = self.context.dir.home.root();
        if OpenInvitation::load(home).as_ref() != Some(&self.invitation) {
            return Err(Failure::failed(
                "another command has changed the invitation. Run this command again",
            ));
        }
        self.invitation.plan = Some(plan.clone());
        Ok(self.invitation.save(home)?)
    }

    /// H28: proposes the change, which lets the new machines copy the history.
    async fn propose(&self, plan: &JoinPlan) -> Result<Digest, Failure> {
        let open = self.operator.changes().await.map_err(refused)?;
        if self.operator.committee().committee != self.present {
            return Err(Failure::failed(
                "the members have changed in the meantime. Check them with `outvote status`, and run \
                 `outvote gather --invite` if a machine is still missing",
            ));
        }
        let id = match open.iter().find(|open| is_planned(plan, &open.change)) {
            Some(open) => open.change.id(),
            None => {
                let leave = plan.leave.into_iter().collect();
                let come = self.roster(plan)?.newcomers;
                let proposal = self
                    .operator
                    .draft(MembershipChangeRequest { mode: Some(plan.mode), leave, come })
                    .map_err(refused)?;
                record_proposal(self.context.dir.home.root(), &proposal.change);
                self.operator.propose(&proposal).await.map_err(refused)?;
                proposal.change.id()
            }
        };
        let needed = self.present.quorum().map_err(Failure::failed)?.quorum();
        let text = match needed - 1 {
            0 => "Confirmed. The new machines join as soon as their owners have confirmed too.".into(),
            others => format!(
                "Confirmed. The change also needs the approval of {others} of the other members. Each of \
                 them runs this on their own machine:\n  outvote committee approve {}",
                short(&id.to_hex())
            ),
        };
        self.context
            .terminal
            .event(json!({"event": "confirmed", "change": id.to_hex(), "needed": needed}), &text)?;
        Ok(id)
    }
}

/// Returns true if `change` carries out `plan`.
fn is_planned(plan: &JoinPlan, change: &Change) -> bool {
    change.mode == plan.mode
        && change.leave.iter().eq(&plan.leave)
        && change.come.iter().eq(plan.come.iter().map(|machine| &machine.member))
}
