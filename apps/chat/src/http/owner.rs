//! Registers the invitation link through which this replica's owner joins the chat.

use super::authorization::is_by_invitation;
use super::error::ask;
use outvote::{NodeDir, NodeHandle};
use outvote_chat_core::{
    ChatAnswer, ChatOperation, ChatQuestion, Invitation, InvitationState, owner_link_statement,
};
use outvote_sdk::KeyPair;
use outvote_sdk::client::ClientError;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::keys::SessionKey;
use std::sync::Arc;
use std::time::Duration;

/// The initial and the maximum delay between attempts to register the link. The delay doubles each
/// time.
const RETRY_AFTER: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(10)];

async fn state_of(link: &KeyPair, handle: &NodeHandle) -> Option<InvitationState> {
    match ask(handle, &ChatQuestion::Ticket { key: link.public_key() }).await {
        Ok(ChatAnswer::Ticket { ticket }) => Some(ticket.state),
        _ => None,
    }
}

/// Returns the invitation link for this replica's owner. Returns `None` in the demo, or if this
/// replica knows that it has an owner. The link works only once its registration is committed,
/// which requires a quorum.
pub async fn owner_link(handle: &NodeHandle) -> Option<Invitation> {
    let committee = &handle.committee().committee;
    if committee.demo {
        return None;
    }
    let key = NodeDir::new(handle.home()).keys().ok()?.consensus;
    for number in 0..u32::MAX {
        let link = Invitation::nth_of_machine(committee.cluster_id(), &key, number);
        match state_of(&link.ticket, handle).await {
            Some(InvitationState::UsedUp) => return None,
            Some(InvitationState::Withdrawn) => {}
            _ => return Some(link),
        }
    }
    None
}

/// G32: signs the owner link and submits it until the chat has registered it. Also returns if the
/// node stops.
pub(super) async fn register_owner_link(handle: &NodeHandle) {
    let Some(link) = owner_link(handle).await else { return };
    let link = Arc::new(link.ticket);
    let mut blocks = handle.executed();
    let opening = async {
        let mut pause = RETRY_AFTER[0];
        while state_of(&link, handle).await.is_none_or(|state| state == InvitationState::Unknown) {
            if is_by_invitation(handle).await {
                match submit(&link, handle).await {
                    Ok(Outcome::Rejected(reason)) if reason.code == "too-many" => {
                        return tracing::warn!("cannot activate the owner link: {}", reason.reason);
                    }
                    Ok(Outcome::Committed(_)) => return,
                    outcome => tracing::debug!(?outcome, "the owner link is not active yet"),
                }
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(RETRY_AFTER[1]);
        }
    };
    tokio::select! {
        () = opening => {}
        // The end of the block stream is the only signal that the node has stopped.
        () = async { while blocks.next().await.is_some() {} } => {}
    }
}

async fn submit(link: &Arc<KeyPair>, handle: &NodeHandle) -> Result<Outcome, ClientError> {
    let key = link.public_key();
    let approval = handle.approve(owner_link_statement(&key)).ok_or(ClientError::Closed)?.into();
    let session = Arc::clone(link) as SessionKey;
    let client = handle.client_builder().identity(session).connect().await?;
    Ok(client.submit_bytes(ChatOperation::OpenSeat { key, approval }.encode()).await?.outcome)
}
