//! A new machine's steps: check the token, apply, confirm the committee, wait to become a member.

use super::finish::describe_progress;
use super::relays::{self, inviter_address};
use super::replica_dir::{ReplicaDir, default_name};
use super::roster::{BYZANTINE_MIN, Roster, display_name, show_waiting, usual_mode};
use super::{Context, Gather, POLL_INTERVAL, clocks};
use crate::commands::init::machine_name;
use crate::common::connection::runtime;
use crate::common::discovery::fetch_committee_file;
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::common::remedy_delay::RemedyDelay;
use crate::common::time_format::day;
use crate::overlay;
use outvote::{CommitteeFile, NodeHandle};
use outvote_node::joining::{
    Confirmation, InviterConnection, InviterRoute, JoinToken, is_same_name, newcomer_of,
};
use outvote_transport::Connector;
use outvote_types::Mode;
use outvote_types::joining::{JoinPlan, JoinRefusal, JoinRequest, JoinResponse, WaitingList};
use outvote_util::clock::now_us;
use serde_json::json;
use std::time::{Duration, Instant};

/// Checks a token with its inviter, and only then creates the replica directory, unless it exists.
pub(super) fn accept_token(
    options: &Gather,
    existing: Option<ReplicaDir>,
    token: &JoinToken,
) -> Result<ReplicaDir, Failure> {
    if now_us() > token.expires.0 {
        return Err(Failure::rejected(format!(
            "this token expired on {} (UTC). Ask a member to run `outvote gather --invite` for a new one, \
             or correct this machine's clock if that date is still to come",
            day(token.expires.0)
        )));
    }
    let (settings, connector) = relays::adopt(options, existing.as_ref().map(|dir| &dir.home), token)?;
    let committee = runtime()?.block_on(async {
        check_token(options, &connector, token).await?;
        // H26, H30: the committee is verified against the cluster ID and the anchor in the token.
        Ok::<_, Failure>(
            fetch_committee_file(&connector, token.cluster, token.anchor, &[inviter_address(token)], None)
                .await?,
        )
    })?;
    check_committee(token, &committee, existing.as_ref())?;
    let dir = existing.map_or_else(|| ReplicaDir::create(options), Ok)?;
    relays::save(&dir.home, &settings)?;
    if let InviterRoute::Key(addresses) = &token.route {
        overlay::remember(&dir.home, token.inviter, addresses)?;
    }
    dir.save_token(token, &committee)?;
    Ok(dir)
}

/// H29: consent protects only against changes, so refuse a cluster that would need none, and one
/// whose members could be made to lie.
pub(super) fn check_committee(
    token: &JoinToken,
    text: &str,
    existing: Option<&ReplicaDir>,
) -> Result<(), Failure> {
    let committee = CommitteeFile::parse(text).map_err(Failure::failed)?.committee;
    outvote_session::check_parameters(&committee.parameters)
        .map_err(|error| Failure::rejected(format!("this machine did not join: {error}")))?;
    let is_listed_unasked = |dir: &ReplicaDir| {
        dir.own.keys().iter().any(|key| committee.has_key(key))
            && !Confirmation::load(dir.home.root()).covers(committee.mode, &committee.members)
    };
    let reason = if committee.cluster_id() != token.cluster {
        "the inviter now runs another cluster than the one in this token"
    } else if committee.demo {
        "the inviter's cluster is a demo, in which anybody can make a replica lie"
    } else if existing.is_some_and(is_listed_unasked) {
        "the inviter's cluster already lists this machine as a member, although you never confirmed that"
    } else {
        return Ok(());
    };
    Err(Failure::rejected(format!(
        "this machine did not join, because {reason}. Ask the inviter to start a new cluster with `outvote gather`"
    )))
}

pub(super) async fn check_token(
    options: &Gather,
    connector: &Connector,
    token: &JoinToken,
) -> Result<(), Failure> {
    let mut inviter =
        InviterConnection::new(inviter_address(token), token.inviter).connector(connector.clone());
    let deadline = deadline(options);
    loop {
        match inviter.ask(&JoinRequest { secret: token.secret, applicant: None }).await {
            Ok(JoinResponse::Refused(refusal)) => return Err(refused(refusal)),
            Ok(_) => return clocks::compare(connector, token).await,
            Err(reason) if Instant::now() >= deadline => return Err(unreachable(token, &reason)),
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

pub(super) fn deadline(options: &Gather) -> Instant {
    Instant::now() + Duration::from_secs(options.timeout.into())
}

/// Applies to the inviter, and returns once this machine is a member.
pub(super) async fn join(
    context: &Context<'_>,
    token: &JoinToken,
    handle: &NodeHandle,
    connector: Connector,
) -> Result<(), Failure> {
    let mut request = JoinRequest { secret: token.secret, applicant: Some(context.dir.application(token)?) };
    let mut inviter = InviterConnection::new(inviter_address(token), token.inviter).connector(connector);
    let own_key = context.dir.own.consensus_key.to_hex();
    // After the first response, the inviter may be offline for any length of time.
    let mut deadline = Some(deadline(context.options));
    let delay = RemedyDelay::default();
    while handle.place().is_none() {
        let response = inviter.ask(&request).await;
        let mut changes = handle.changes().into_iter();
        let change =
            changes.find(|change| change.come.iter().any(|new| new.consensus_key.to_hex() == own_key));
        let is_confirmed = matches!(Confirmation::load(handle.home()), Confirmation::Given { .. });
        deadline = deadline.filter(|_| response.is_err() && !is_confirmed);
        let status = match response {
            Ok(JoinResponse::Waiting(list)) => on_waiting_list(context, handle, &list).await?,
            Ok(JoinResponse::Joined) => None,
            Ok(JoinResponse::Busy) => Some(
                "The inviter's machine is receiving too many applications. If this lasts, the token has \
                 reached a stranger, and the inviter should run `outvote gather --new-token`.",
            ),
            // A proposed change no longer depends on the token.
            Ok(JoinResponse::Refused(_)) if is_confirmed && change.is_some() => None,
            Ok(JoinResponse::Refused(JoinRefusal::InvalidIdentity)) => {
                if let Some(names) = other_names(context, token, handle, &mut inviter).await {
                    choose_free_name(context, &names)?;
                    request.applicant = Some(context.dir.application(token)?);
                }
                None
            }
            Ok(JoinResponse::Refused(refusal)) => return Err(refused(refusal)),
            Err(reason) if deadline.is_some_and(|deadline| Instant::now() >= deadline) => {
                return Err(unreachable(token, &reason));
            }
            Err(_) => Some("The inviter's machine does not respond. This command keeps trying."),
        };
        if let Some(status) =
            change.as_ref().map(|change| describe_progress(change, &delay)).or(status.map(String::from))
        {
            context.terminal.status(status);
        }
        // The timeout is the pause before the next request.
        let _ = tokio::time::timeout(POLL_INTERVAL, handle.until_after(handle.lineage().epoch())).await;
    }
    Ok(())
}

/// Returns the names of the members and of the other applicants, if the inviter responds.
async fn other_names(
    context: &Context<'_>,
    token: &JoinToken,
    handle: &NodeHandle,
    inviter: &mut InviterConnection,
) -> Option<Vec<String>> {
    let request = JoinRequest { secret: token.secret, applicant: None };
    let Ok(JoinResponse::Waiting(list)) = inviter.ask(&request).await else { return None };
    let others = list.applicants.iter().filter(|other| other.member != context.dir.own);
    Some(
        handle
            .machine_names()
            .into_iter()
            .chain(others.filter_map(newcomer_of).map(|other| other.name))
            .collect(),
    )
}

/// H27: handles the refusal of this machine's identity. If another machine has its name, a default
/// name gets a number, because many machines have the same user name, such as `pi`.
fn choose_free_name(context: &Context<'_>, others: &[String]) -> Result<(), Failure> {
    let is_taken = |name: &str| others.iter().any(|other| is_same_name(other, name));
    let name = context.dir.name();
    if !is_taken(&name) {
        return Err(refused(JoinRefusal::InvalidIdentity));
    }
    let user = default_name().filter(|user| {
        context.options.name.is_none() && (name == *user || name.starts_with(&format!("{user}-")))
    });
    let numbered =
        user.and_then(|user| (2..=u8::MAX).map(|n| format!("{user}-{n}")).find(|name| !is_taken(name)));
    let shown = display_name(&name);
    let Some(free) = numbered.and_then(|name| machine_name(&name).ok()) else {
        return Err(Failure::usage(format!(
            "another machine of this cluster is already called {shown}. Run this command again with a different \
             --name. If that machine was an earlier attempt of yours, stop it and wait a minute instead"
        )));
    };
    note(&format!(
        "Another machine is called {shown}, so this one is called {free}. Pass --name to choose a name."
    ));
    context.dir.rename(&free)
}

/// Shows the list, or asks the owner to confirm the plan. Returns what this machine waits for.
async fn on_waiting_list(
    context: &Context<'_>,
    handle: &NodeHandle,
    list: &WaitingList,
) -> Result<Option<&'static str>, Failure> {
    let present = &handle.committee().committee;
    if list.committee != present.config_digest() {
        return Ok(Some("This machine is catching up with the cluster's membership changes."));
    }
    match &list.plan {
        Some(plan) if plan.come.iter().any(|machine| machine.member == context.dir.own) => {
            confirm(context, handle, plan).await?;
            Ok((!plan.is_confirmed).then_some("Waiting for the inviter to confirm the codes."))
        }
        Some(_) => Ok(Some("The inviter is checking the codes of other machines, which arrived earlier.")),
        None => {
            let applicants = list.applicants.iter().filter_map(newcomer_of).map(|newcomer| newcomer.name);
            let names: Vec<String> = handle.machine_names().into_iter().chain(applicants).collect();
            show_waiting(context, &names, (present.members.len() == 1).then_some(BYZANTINE_MIN))?;
            Ok(None)
        }
    }
}

/// H29: asks the owner to confirm the committee that the plan produces, and saves the answer.
async fn confirm(context: &Context<'_>, handle: &NodeHandle, plan: &JoinPlan) -> Result<(), Failure> {
    let options = context.options;
    let home = handle.home();
    let present = &handle.committee().committee;
    let roster = Roster::of(plan, present, &handle.machine_names())
        .map_err(|reason| Failure::rejected(format!("the inviter's plan is invalid: {reason}")))?;
    let earlier = Confirmation::load(home);
    if !earlier.covers(roster.mode, &roster.members) {
        if earlier != Confirmation::Pending {
            note(
                "warning: the inviter now proposes other machines or another mode than you confirmed earlier.",
            );
        }
        roster.show(context)?;
        let is_scripted = !options.expect.is_empty();
        let mode = options.mode.map(Mode::from).or(is_scripted.then(|| usual_mode(roster.members.len())));
        if let Some(mode) = mode.filter(|mode| *mode != roster.mode) {
            return Err(Failure::failed(format!(
                "this machine did not join, because the inviter proposes the mode {} instead of {}. To \
                 accept that, add --mode {0}",
                roster.mode.name(),
                mode.name()
            )));
        }
        if !is_scripted && present.members.len() > 1 {
            note("A member's owner can look up their code with `outvote gather --print-code`.");
        }
        let is_accepted = match is_scripted {
            true => roster.matches(&options.expect, &[context.dir.own]),
            false => roster.ask(context, roster.members.len()).await?,
        };
        if !is_accepted {
            Confirmation::require(home)?;
            return Err(Failure::failed(
                "this machine did not join, because the codes are not the ones that you expected. Tell the \
                 other owners. The inviter can start again with `outvote gather --new-token`",
            ));
        }
        Confirmation::give(home, roster.mode, &roster.members)?;
    }
    let text = "Confirmed. This machine joins as soon as the others have confirmed too.";
    context.terminal.event(json!({"event": "confirmed"}), text)
}

pub(super) fn unreachable(token: &JoinToken, reason: &str) -> Failure {
    let elsewhere = match relays::is_local_only(token) {
        true => {
            ". This token works only on the inviter's local network. If you are elsewhere, the inviter must run \
             `outvote gather` again with --relays or a public --address, and send you the new token"
        }
        false => "",
    };
    Failure::pending(format!(
        "cannot reach the inviter's machine: {reason}. Check that its replica is running, and then run \
         this command again{elsewhere}"
    ))
}

pub(super) fn refused(refusal: JoinRefusal) -> Failure {
    Failure::rejected(match refusal {
        JoinRefusal::UnknownToken => {
            "this token is no longer the inviter's current one. It was revoked or replaced, which also happens when \
             a further machine is invited. Ask for the current token, or ask a member to run `outvote gather --invite`"
        }
        JoinRefusal::Expired => {
            "this token has expired. Ask a member to run `outvote gather --invite` for a new one"
        }
        JoinRefusal::Closed => {
            "this token is used up, because the group has gone ahead without this machine. You can still join: ask \
             a member to run `outvote gather --invite`, and to send you the new token"
        }
        JoinRefusal::Full => {
            "the inviter's waiting list is full. If the token has reached strangers, ask the inviter to \
             run `outvote gather --new-token`"
        }
        JoinRefusal::InvalidIdentity => {
            "the inviter refused this machine, because one of its keys is already in use or its address \
             is invalid. Start again with a new directory (--home)"
        }
        JoinRefusal::AddressTaken => {
            return Failure::usage(
                "another machine of this cluster has the same address. Run this command again with this \
                 machine's own --address. If you have just deleted an earlier replica directory, wait a \
                 minute first",
            );
        }
    })
}
