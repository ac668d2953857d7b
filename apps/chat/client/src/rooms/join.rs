//! Joins a chat with an invitation link.

use crate::e2ee::Device;
use crate::error::{Error, ErrorKind, Remedy};
use crate::session::{ChatSession, Sent, check_name};
use outvote_chat_core::devices::OfferCode;
use outvote_chat_core::{ChatOperation, Invitation, InvitationState, InvitationStatus, Refusal};
use outvote_sdk::unstable::directory::{ClientDir, ClusterLocator};
use outvote_sdk::{Digest, KeyPair};

/// Parses an invitation link. Fails if it is incomplete, or is a link that adds a device.
pub fn parse_link(link: &str) -> Result<Invitation, Error> {
    Invitation::parse(link).ok_or_else(|| {
        if OfferCode::parse(link).is_some() {
            Error::invalid_input("this link adds a device to an existing name, and is not an invitation")
                .with_remedy(Remedy::LinkDevice)
        } else {
            Error::invalid_input(
                "this invitation link is incomplete. Copy all of it, or ask the sender for a new one",
            )
        }
    })
}

/// Returns the part of an invitation link that leads to its cluster. `replicas` are addresses to
/// ask besides those in the link.
pub fn locator_in(link: &str, replicas: &[String]) -> Result<ClusterLocator, Error> {
    Ok(ClusterLocator {
        cluster: parse_link(link)?.cluster,
        replicas: Invitation::replicas_in(link),
        hints: Invitation::hints_in(link),
        web_app: Invitation::web_address_in(link),
        preferred: replicas.into(),
    })
}

/// Checks that an invitation is for the chat that this directory belongs to.
pub fn check_same_chat(dir: &ClientDir, invitation: &Invitation) -> Result<(), Error> {
    if dir.cluster_ids()?.contains(&invitation.cluster) {
        return Ok(());
    }
    let message = format!(
        "this invitation is for another chat than the one in {}. Each chat needs its own directory",
        dir.path().display()
    );
    Err(Error::new(ErrorKind::Directory, message).with_remedy(Remedy::ChooseDirectory))
}

/// Fetches and verifies the committee file of the link's chat, and installs it in the directory.
/// `replicas` are addresses to ask besides those in the link.
pub async fn install_committee(dir: &ClientDir, link: &str, replicas: &[String]) -> Result<(), Error> {
    let locator = locator_in(link, replicas)?;
    if replicas.is_empty() && locator.replicas.is_empty() && locator.web_app.is_none() {
        let message =
            "this link does not contain the chat's address. Copy the whole link, starting with http";
        return Err(Error::invalid_input(message).with_remedy(Remedy::GiveReplicaAddress));
    }
    let text = dir.fetch_committee(&locator).await?;
    // A URL that had to be repaired may be wrong, and later links would take their secrets there.
    if let Some(url) = locator.web_app.filter(|url| link.contains(&format!("{url}/#"))) {
        dir.set_web_address(&url)?;
    }
    Ok(dir.install_committee(&text)?)
}

/// Returns true if the link names a cluster, a committee or an address that this directory does not
/// know. Always false for a replica directory, which gets its committee file from its operator.
pub fn is_link_newer(dir: &ClientDir, link: &str) -> Result<bool, Error> {
    Ok(dir.is_behind(&locator_in(link, &[])?)?)
}

/// Updates the committee and the addresses of a directory that already belongs to a chat, also if
/// that chat has moved to a new cluster. `replicas` are addresses to ask besides those in the link.
///
/// The link only says where to ask. The directory changes only if its own committee has authorised
/// the new one, so a link to another chat cannot redirect it.
pub async fn refresh_committee(dir: &ClientDir, link: &str, replicas: &[String]) -> Result<(), Error> {
    Ok(dir.refresh(&locator_in(link, replicas)?).await?)
}

impl ChatSession {
    /// Redeems an invitation, and creates a key for the session's name if the directory has none.
    /// `title` is the title of an encrypted room, as the link states it. Also returns the link's
    /// status from before it was redeemed.
    pub async fn join(
        &self,
        invitation: &Invitation,
        title: Option<String>,
    ) -> Result<(Sent, InvitationStatus), Error> {
        check_same_chat(&self.dir, invitation)?;
        self.require_newest_rules().await?;
        let identities = self.dir.identities();
        let is_new = match &self.name {
            Some(name) => {
                check_name(name)?;
                identities.load_or_create(name)?.1
            }
            None if identities.names().is_empty() => {
                let message = "a name is required, and it cannot be changed later";
                return Err(Error::invalid_input(message).with_remedy(Remedy::ChooseUser));
            }
            None => false,
        };
        let sender = self.sender()?;
        let status = self.invitation_status(&invitation.ticket).await?;
        if is_new {
            // A newly generated key is its own user's identity, whatever the replicas claim.
            self.require_keyring()?.record_person(&sender.key());
        }
        let device = Device::for_session(self).await?;
        let redeemed = async {
            self.check_link_admits(&status).await?;
            device.redeem_invitation(self, invitation, &status, title).await
        };
        let sent = match self.with_deadline(redeemed).await {
            // Delete the new key, since it is certain that no name was registered for it.
            Err(error)
                if is_new && error.is_rejection() && matches!(self.registered_name().await, Ok(None)) =>
            {
                sender.forget_identity();
                return Err(error);
            }
            sent => sent?,
        };
        if is_new {
            identities.set_default(sender.name())?;
        }
        Ok((sent, status))
    }

    /// G74: fails if the user has no name and the link is no longer valid. The replicas would say
    /// the same, but that request would have to wait for the strangers' budget. A link that is
    /// unknown may merely be too new for the replicas that responded.
    async fn check_link_admits(&self, status: &InvitationStatus) -> Result<(), Error> {
        let has_ended = !matches!(status.state, InvitationState::Open | InvitationState::Unknown);
        if has_ended && self.registered_name().await?.is_none() {
            return Err(Error::from_refusal(&Refusal::InvitationInvalid(status.state)));
        }
        Ok(())
    }

    /// Redeems the invitation with this key, which must be for a room that is not encrypted.
    pub async fn join_unencrypted(&self, link: &KeyPair) -> Result<(), Error> {
        let name = self.sender()?.name().into();
        let salt = self.name_salt().await?;
        let operation = ChatOperation::RedeemTicket { name, encryption_key: salt, previous: Digest::ZERO };
        self.execute_plain(Some(link), &operation).await.map(drop)
    }
}
