//! `outvote chat owner-link`: prints the link with which a replica's operator joins the chat.

use super::invitations::web_url;
use crate::context::{CommandContext, replica_keys};
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote::KeyPair;
use outvote::client::untyped::Outcome;
use outvote::keys::sign_author;
use outvote::protocol::{Blob, Domain, Nonce, Operation, WallTime};
use outvote_chat::{ChatOperation, GivenApproval, Invitation, InvitationState, owner_link_statement};
use outvote_operator::unstable::links;
use serde_json::json;
use std::sync::Arc;

/// Prints the link with which you join the chat as this replica's owner.
///
/// Run it in the replica's directory, while most replicas are running. The link works once, so keep
/// it private. If the replica already has an owner, the user who opens the link takes over.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat owner-link --home ./ada")]
pub(crate) struct OwnerLink {
    /// The web address that the link leads to. Defaults to that of your replica.
    #[arg(long, value_name = "URL", value_parser = web_url)]
    page: Option<String>,
}

impl OwnerLink {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        context.require_newest_rules().await?;
        let file = context.folder.committee()?;
        let Ok([member]) = <[KeyPair; 1]>::try_from(replica_keys(context.folder.path(), &file.committee))
        else {
            return Err(CommandError::usage(format!(
                "{} is not the directory of one current replica, or you may not read its keys. Pass your \
                 replica's directory with --home, and run this command as the user who runs the replica",
                context.folder.path().display()
            )));
        };
        let page = match self.page {
            Some(page) => page,
            None => context.web_address()?.unwrap_or_else(|| links::DEFAULT_URL.into()),
        };
        let UnusedLink { invitation, registration, has_owner } = UnusedLink::of(context, &member).await?;
        if let Some(registration) = registration {
            execute_as_link(context, &invitation.ticket, &registration).await?;
        }
        let locator = links::ClusterLocator::of(&file, Some(member.public_key()));
        let link = invitation.link_with_hints(&page, "", &locator.replicas, &locator.hints);
        let place = if links::is_local(&link) { " on this machine" } else { "" };
        let mut text = format!(
            "{link}\nOpen this link{place} to join the chat as this replica's owner. It works only once, so keep it private"
        );
        if has_owner {
            text += ". This replica already has an owner, whom the link's user replaces";
        }
        Ok(CommandOutput::new(json!({"link": link}), text))
    }
}

/// G32: a replica's first owner link that has not ended.
pub(super) struct UnusedLink {
    pub(super) invitation: Invitation,
    /// The operation that registers the link, if the chat does not know it yet.
    pub(super) registration: Option<ChatOperation>,
    /// True if somebody has used an earlier link.
    pub(super) has_owner: bool,
}

impl UnusedLink {
    /// Finds the link of the replica whose consensus key is `member`.
    pub(super) async fn of(context: &CommandContext, member: &KeyPair) -> Result<Self, CommandError> {
        let committee = context.folder.committee()?.committee;
        let mut has_owner = false;
        let mut number = 0;
        loop {
            let invitation = Invitation::nth_of_machine(committee.cluster_id(), member, number);
            match context.invitation_status(&invitation.ticket).await?.state {
                InvitationState::Open => return Ok(Self { invitation, registration: None, has_owner }),
                InvitationState::Unknown => {
                    let key = invitation.ticket.public_key();
                    let now = WallTime(context.cluster_now_us().await);
                    let approval = GivenApproval::by(&committee, member, now, owner_link_statement(&key))
                        .ok_or_else(|| {
                            CommandError::failed("this replica is no longer a member of the cluster")
                        })?;
                    let registration = Some(ChatOperation::OpenSeat { key, approval });
                    return Ok(Self { invitation, registration, has_owner });
                }
                ended => has_owner |= ended == InvitationState::UsedUp,
            }
            number += 1;
        }
    }
}

/// Executes an operation in a new session, because the directory may have no user.
async fn execute_as_link(
    context: &CommandContext,
    link: &KeyPair,
    operation: &ChatOperation,
) -> Result<(), CommandError> {
    let session = KeyPair::generate().map_err(CommandError::failed)?;
    let client = context.client().await?;
    let clients = Domain::clients(&client.committee().committee.cluster_id());
    let plain =
        Operation { author: None, query: false, payload: Blob::new(operation.encode()).unwrap_or_default() };
    let author = Some(sign_author(link, &clients, &session.public_key(), Nonce(1), 0, &plain).into());
    let client = client.open(Arc::new(session), Some(Nonce(1))).await?;
    match client.submit(Operation { author, ..plain }).await?.outcome {
        Outcome::Committed(_) => Ok(()),
        Outcome::Rejected(rejected) => Err(CommandError::with_code(&rejected.code, &rejected.reason)),
        Outcome::Pending => Err(CommandError::pending(
            "the replicas have not confirmed the link. Run this command again when most of them are running",
        )),
    }
}
