//! The commands with which an operator signs a membership change, an approval or a new address.

use super::create::{check_distinct, entry, name_of, repeated_name_warning};
use super::summary::ChangeSummary;
use crate::cluster_dir::ClusterDir;
use crate::commands::init::IdentityFields;
use crate::common::address::{PublicAddress, public_web_address};
use crate::common::cluster_report::{add_machine_names, gather};
use crate::common::cluster_status::ClusterStatus;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::following;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, confirm, note};
use crate::common::time_format::day;
use crate::hooks::Hooks;
use crate::membership::short;
use crate::mode_option::ModeOption;
use crate::rejoining::{record_proposal, rejoining_member, rejoining_warning};
use clap::Args;
use outvote::NodeDir;
use outvote::committee::{Member, ReplicaId};
use outvote::membership::{ChangeRejection, Learner, MembershipChangeRequest, Operator, PendingChange};
use outvote_transport::Connector;
use outvote_types::SignedChange;
use outvote_util::shell::shell_word;
use serde_json::json;
use tokio::runtime::Runtime;

const NEEDS_SNAPSHOT: &str = "this cluster started from a snapshot and has no checkpoint yet (a state \
     that a quorum has signed), so a new replica cannot download the state from the others. Before you \
     first start the new replica, run `outvote snapshot restore FILE` on its machine with that snapshot";

/// The options that select the signing replica and skip the confirmation prompt.
#[derive(Debug, Args)]
pub struct SigningOptions {
    #[command(flatten)]
    home_dir: HomeDir,
    /// Signs without asking for confirmation. Required in scripts.
    #[arg(long)]
    yes: bool,
}

/// A membership change as given on the command line.
pub(super) struct ChangeArguments {
    pub(super) mode: Option<ModeOption>,
    pub(super) leave: Vec<u16>,
    pub(super) come: Vec<String>,
}

/// An operator's connection to the cluster, with the open membership changes that it reported.
struct OperatorSession {
    runtime: Runtime,
    operator: Operator,
    connector: Connector,
    me: u16,
    open: Vec<PendingChange>,
}

impl OperatorSession {
    fn open(home_dir: &HomeDir) -> Result<Self, Failure> {
        let runtime = runtime()?;
        let operator = operator_of(home_dir)?;
        runtime.block_on(following::may_follow(home_dir))?;
        let open = runtime.block_on(operator.changes()).map_err(refused)?;
        let key = NodeDir::new(home_dir.path()).keys()?.consensus.public_key();
        let file = operator.committee();
        let own = (0..).zip(file.committee.members.iter()).find(|(_, member)| member.consensus_key == key);
        let me = own.ok_or_else(|| refused(ChangeRejection::NoMember))?.0;
        Ok(Self { runtime, operator, connector: home_dir.connector().clone(), me, open })
    }

    /// Returns a warning if a new replica has the name of another replica that stays or joins.
    fn name_warning(&self, joining: &[Learner], leave: &[u16]) -> Option<String> {
        let members = self.operator.committee().committee.members;
        let staying = (0..).zip(members.iter()).filter(|(id, _)| !leave.contains(id));
        let old = staying.filter_map(|(_, member)| self.operator.place_of(member)).map(|place| place.name);
        let names: Vec<String> = old.chain(joining.iter().map(|new| new.name.clone())).collect();
        repeated_name_warning(&names, names.len() - joining.len())
    }

    /// Gathers the status report of all replicas, labelled with their machine names.
    fn report(&self) -> Result<ClusterStatus, Failure> {
        let file = self.operator.committee();
        let name =
            |member: &Member| self.operator.place_of(member).map(|place| place.name).unwrap_or_default();
        let names: Vec<String> = file.committee.members.iter().map(name).collect();
        let mut report = self.runtime.block_on(gather(&self.connector, file))?;
        add_machine_names(&mut report, &names);
        Ok(report)
    }

    /// Explains why no open change begins with these digits.
    fn explain_not_open(&self, digits: &str) -> String {
        let lineage = self.operator.lineage();
        let final_blocks: Vec<_> = lineage.proofs().iter().filter_map(|proof| proof.border()).collect();
        let mut changes = final_blocks
            .iter()
            .filter_map(|final_block| Some((SignedChange::of(final_block)?.change.id(), final_block.time)));
        if let Some((_, time)) = changes.find(|(id, _)| id.to_hex().starts_with(digits)) {
            return format!(
                "change {digits} has already taken effect, on {} (UTC), so there is nothing to sign",
                day(time.0)
            );
        }
        let cancelled = final_blocks.last().map(|last| {
            format!(
                " If it was open on {} (UTC), another change may have taken effect first, which cancels all open changes.",
                day(last.time.0)
            )
        });
        format!(
            "no open change begins with `{digits}`, and none has taken effect.{} It may be mistyped, withdrawn or expired. `outvote \
             committee show` lists the open changes; propose it again if it is still needed",
            cancelled.unwrap_or_default()
        )
    }

    /// Refuses a new machine that has the address of a member that stays. Returns a warning for
    /// each new machine that does not answer at its address.
    fn check_addresses(&self, joining: &[Learner], leave: &[u16]) -> Result<Vec<String>, Failure> {
        let file = self.operator.committee();
        let mut warnings = Vec::new();
        for new in joining {
            let address = &new.address;
            let answered = self.runtime.block_on(self.operator.probe(&new.address));
            if answered == Some(new.member.link_key) {
                continue;
            }
            let members = (0..).zip(file.committee.members.iter().zip(&file.addresses));
            let mut remaining = members.filter(|(id, _)| !leave.contains(id));
            let owner = remaining.find(|(_, (member, own))| {
                answered == Some(member.link_key) || own.eq_ignore_ascii_case(address)
            });
            if let Some((id, _)) = owner {
                return Err(Failure::usage(format!(
                    "{address} is the address of replica {id}, which stays in the committee. Run \
                     `outvote init --again --address HOST:PORT` on the new machine, and propose the \
                     identity that it prints"
                )));
            }
            warnings.push(format!(
                "the new replica does not respond at {address}. The change cannot take effect until \
                 the members can reach it"
            ));
        }
        Ok(warnings)
    }

    /// Returns the open change whose ID begins with these digits, and its summary.
    fn find(&self, hooks: &dyn Hooks, digits: &str) -> Result<(&PendingChange, ChangeSummary), Failure> {
        let is_selected = |open: &&PendingChange| open.change.id().to_hex().starts_with(digits);
        let open = match self.open.iter().filter(is_selected).collect::<Vec<_>>()[..] {
            [open] => open,
            [] => return Err(Failure::usage(self.explain_not_open(digits))),
            _ => {
                return Err(Failure::usage(format!(
                    "more than one open change begins with `{digits}`. Give more digits of its ID, \
                     which `outvote committee show --output json` prints in full"
                )));
            }
        };
        let place = |member: &Member| {
            let (address, http, name) = Default::default();
            self.operator.place_of(member).unwrap_or(Learner { member: *member, address, http, name })
        };
        let joining: Vec<Learner> = open.change.come.iter().map(place).collect();
        let mut summary =
            ChangeSummary::of(hooks, &open.change, &joining, &self.operator.committee(), &self.report()?)?;
        let is_valid = |id: &ReplicaId| open.withdrawals.iter().all(|(other, _)| other != id);
        summary.approved_by =
            open.approvals.iter().map(|(id, _)| *id).filter(is_valid).map(|id| id.0).collect();
        let leave: Vec<u16> = open.change.leave.iter().map(|id| id.0).collect();
        summary
            .warnings
            .extend(rejoining_member(&leave, joining.len(), &summary.approved_by).map(rejoining_warning));
        Ok((open, summary))
    }
}

impl SigningOptions {
    pub(super) fn propose(
        &self,
        hooks: &dyn Hooks,
        wanted: &ChangeArguments,
        output: Output,
    ) -> Result<(), Failure> {
        let joining = newcomers(&wanted.come)?;
        let session = OperatorSession::open(&self.home_dir)?;
        let file = session.operator.committee();
        let n = file.addresses.len();
        if let Some(id) = wanted.leave.iter().find(|id| usize::from(**id) >= n) {
            return Err(Failure::usage(format!(
                "there is no replica {id}. The replicas are numbered 0 to {}",
                n - 1
            )));
        }
        let unreached = session.check_addresses(&joining, &wanted.leave)?;
        let leave = wanted.leave.iter().copied().map(ReplicaId).collect();
        let request =
            MembershipChangeRequest { mode: wanted.mode.map(Into::into), leave, come: joining.clone() };
        let proposal = session.operator.draft(request).map_err(refused)?;
        // Reject a duplicate proposal. It would have a different expiry time, so approvals of the
        // two would not add up.
        let new = &proposal.change;
        let mut others = session.open.iter().map(|open| &open.change);
        if let Some(same) =
            others.find(|old| (old.mode, &old.leave, &old.come) == (new.mode, &new.leave, &new.come))
        {
            return Err(Failure::usage(format!(
                "this change has already been proposed. Approve it with `outvote committee approve {}`",
                short(&same.id().to_hex())
            )));
        }
        let report = session.report()?;
        let mut summary = ChangeSummary::of(hooks, new, &joining, &file, &report)?;
        summary.warnings.extend(unreached);
        summary.warnings.extend(session.name_warning(&joining, &wanted.leave));
        let has_checkpoint = report.replicas.iter().any(|replica| replica.stable_checkpoint > 0);
        if !joining.is_empty() && !has_checkpoint && !self.home_dir.handovers().is_empty() {
            summary.warnings.push(NEEDS_SNAPSHOT.into());
        }
        self.ask(&summary, "Propose and approve this change?")?;
        record_proposal(self.home_dir.path(), new);
        session.runtime.block_on(session.operator.propose(&proposal)).map_err(refused)?;
        print_approval(summary, session.me, output)
    }

    pub(super) fn approve(&self, hooks: &dyn Hooks, digits: &str, output: Output) -> Result<(), Failure> {
        let session = OperatorSession::open(&self.home_dir)?;
        let (open, summary) = session.find(hooks, digits)?;
        self.ask(&summary, "Approve this change?")?;
        session.runtime.block_on(session.operator.approve(open.change.id())).map_err(refused)?;
        print_approval(summary, session.me, output)
    }

    pub(super) fn withdraw(&self, hooks: &dyn Hooks, digits: &str, output: Output) -> Result<(), Failure> {
        let session = OperatorSession::open(&self.home_dir)?;
        let (open, mut summary) = session.find(hooks, digits)?;
        if !summary.approved_by.contains(&session.me) {
            return Err(refused(ChangeRejection::NotApproved));
        }
        summary.warnings.clear();
        self.ask(&summary, "Withdraw your approval? You cannot approve this change again afterwards.")?;
        session.runtime.block_on(session.operator.withdraw(open.change.id())).map_err(refused)?;
        summary.approved_by.retain(|id| *id != session.me);
        output.print(&summary, |summary| {
            format!(
                "Your approval of change {} is withdrawn. Honest replicas no longer count it, but a \
                 lying replica could still use your signature until the change expires.",
                short(&summary.id)
            )
        })
    }

    /// Prints the summary and asks for confirmation. The summary is printed even with `--yes`, so
    /// that a script's log shows what was signed.
    fn ask(&self, summary: &ChangeSummary, question: &str) -> Result<(), Failure> {
        note(&summary.to_text());
        match if self.yes { Some(true) } else { confirm(question) } {
            Some(true) => Ok(()),
            Some(false) => Err(Failure::failed("cancelled: nothing was signed")),
            None => Err(Failure::usage(
                "nothing was signed, because the change needs your confirmation. Run this command in a \
                 terminal, or add --yes",
            )),
        }
    }
}

fn print_approval(mut summary: ChangeSummary, me: u16, output: Output) -> Result<(), Failure> {
    summary.approved_by.push(me);
    summary.approved_by.sort_unstable();
    summary.approved_by.dedup();
    output.print(&summary, |summary| {
        let id = short(&summary.id);
        let given = summary.approved_by.len();
        let needed = summary.needed;
        if given < needed {
            format!("The change has {given} of the {needed} approvals that it needs. The other operators run this on their own machines: outvote committee approve {id}")
        } else {
            format!("Change {id} is approved and will take effect automatically. Run `outvote status` to \
                 see its progress.")
        }
    })
}

fn newcomers(given: &[String]) -> Result<Vec<Learner>, Failure> {
    let parts = given.iter().map(|text| IdentityFields::read(text)).collect::<Result<Vec<_>, _>>()?;
    check_distinct(given, &parts)?;
    let newcomer = |(given, part): (&String, &IdentityFields)| {
        let entry = entry(part)?;
        let http = public_web_address(&part.http, &part.address).unwrap_or_default();
        Ok(Learner {
            member: entry.member,
            address: entry.address,
            http: http.into(),
            name: name_of(given, part),
        })
    };
    given.iter().zip(&parts).map(newcomer).collect()
}

fn operator_of(home_dir: &HomeDir) -> Result<Operator, Failure> {
    home_dir.committee_path()?;
    let home = NodeDir::new(home_dir.path());
    if !home.config().exists() {
        let homes = ClusterDir::new(home_dir.path()).homes();
        let example = homes.first().map(|home| format!(", such as --home {}", shell_word(home)));
        return Err(Failure::usage(format!(
            "this command signs with a replica's key, but {} is not a replica directory. Pass one with \
             --home{}",
            home_dir.path().display(),
            example.unwrap_or_default()
        )));
    }
    Ok(Operator::of(&home)?.connector(home_dir.connector().clone()))
}

pub(crate) fn refused(refusal: ChangeRejection) -> Failure {
    match refusal {
        ChangeRejection::Unheard(_) | ChangeRejection::TooSoon => Failure::failed(refusal),
        _ => Failure::usage(refusal),
    }
}

/// Parses a prefix of a change ID.
pub(super) fn digits(text: &str) -> Result<String, String> {
    if (4..=64).contains(&text.len()) && text.chars().all(|sign| sign.is_ascii_hexdigit()) {
        return Ok(text.to_ascii_lowercase());
    }
    Err("give at least the first four digits of the change's ID, as listed by `outvote committee show`"
        .into())
}

/// Announces this replica's new address, or corrects the address of a proposed new replica.
///
/// If the replica listens on another port or IP address, also change `network.listen` in
/// config/config.toml, and restart.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote committee set-address ada.example.net:4100")]
pub struct Announce {
    /// The address at which other replicas and clients can reach this replica.
    #[arg(value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    address: PublicAddress,
    /// The address at which others can reach this replica's HTTP server. Defaults to the current
    /// address. Port 443 means HTTPS, and can also be written as `https://HOST`.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse_web)]
    http: Option<PublicAddress>,
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Announce {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let runtime = runtime()?;
        let operator = operator_of(&self.home_dir)?;
        let address = self.address.as_str();
        runtime.block_on(following::may_follow(&self.home_dir))?;
        let announcing = operator.announce(address, self.http.as_ref().map(PublicAddress::as_str));
        let notified = runtime.block_on(announcing).map_err(refused)?;
        let keys = NodeDir::new(self.home_dir.path()).keys()?;
        let own = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
        self.update_saved_address(&operator, &own);
        self.warn_of_shared_web_address(&operator, &own);
        if runtime.block_on(operator.probe(address)) != Some(own.link_key) {
            note(&format!(
                "warning: this replica does not respond at {address} from this machine. If the address \
                 is wrong, run this command again. For a new port or IP address, also change `network.listen` in \
                 config/config.toml and restart the replica"
            ));
        }
        output.print(&json!({"address": address, "told": notified}), |_| {
            format!(
                "This replica's address is now {address}. It was announced to {notified} of the members, \
                 which pass it on to the others."
            )
        })
    }

    /// This is not refused, because replicas behind one reverse proxy can share a web address.
    fn warn_of_shared_web_address(&self, operator: &Operator, own: &Member) {
        let Some(http) = self.http.as_ref().map(PublicAddress::as_str) else { return };
        let file = operator.committee();
        let mut members = file.committee.members.iter().zip(&file.http);
        if let Some(id) =
            members.position(|(member, other)| member != own && other.eq_ignore_ascii_case(http))
        {
            note(&format!(
                "warning: {http} is also the web address of replica {id}. If that is a mistake, run this command again with the \
                 right --http"
            ));
        }
    }

    /// A new machine signs the address in its `config/address` whenever it is proposed again, so
    /// that file must not keep the old address. The announcement is valid even if this fails.
    fn update_saved_address(&self, operator: &Operator, own: &Member) {
        let home = NodeDir::new(self.home_dir.path());
        let is_newcomer = !operator.committee().committee.members.contains(own);
        if let Some(place) = operator.place_of(own).filter(|_| is_newcomer)
            && let Err(error) = home.note_address(&place.address, &place.http, &place.name)
        {
            note(&format!("warning: cannot update the address in config/address: {error}"));
        }
    }
}
