//! Joins an encrypted room through an invitation link.

use super::device::Device;
use super::rotations::verification_failed;
use crate::error::Error;
use crate::session::{ChatSession, Sent};
use crate::store::Hex;
use outvote_chat_core::sealed::{Lie, TitleEntry, VerificationError, guest_mark};
use outvote_chat_core::{ChatOperation, Invitation, InvitationState, InvitationStatus, Title};
use outvote_sdk::{Digest, KeyPair};
use std::sync::Arc;

/// How many times to try redeeming a link while the room's key keeps changing.
const MAX_ATTEMPTS: usize = 5;

impl Device {
    /// Redeems an invitation link with the given `status`. The link includes a `title` if its room
    /// is encrypted.
    pub(crate) async fn redeem_invitation(
        &self,
        session: &ChatSession,
        invitation: &Invitation,
        status: &InvitationStatus,
        title: Option<String>,
    ) -> Result<Sent, Error> {
        let mut sent = self.redeem(session, invitation, status, title.as_deref()).await;
        for _ in 1..MAX_ATTEMPTS {
            if !sent.as_ref().is_err_and(|error| error.has_code("roster-changed")) {
                break;
            }
            sent = self.redeem(session, invitation, status, title.as_deref()).await;
        }
        let sent = sent?;
        if let Some(room) = status.room.as_ref().filter(|room| self.keyring.is_encrypted(room)) {
            self.key_state(room).await?;
            self.name_rooms(&[room]).await?;
        }
        Ok(sent)
    }

    async fn redeem(
        &self,
        session: &ChatSession,
        invitation: &Invitation,
        status: &InvitationStatus,
        title: Option<&str>,
    ) -> Result<Sent, Error> {
        let key = invitation.ticket.public_key();
        let mut previous = Digest::ZERO;
        let keys = Arc::new(KeyPair::from_seed(*invitation.ticket.seed()));
        let as_link = Self { reader: self.reader.signed_by(&keys), keys, keyring: Arc::clone(&self.keyring) };
        let encryption = match &status.room {
            Some(room) => as_link.encryption_statuses(&[room]).await?.0.pop(),
            None => None,
        };
        let mut link_before = Hex::default();
        if let Some(encryption) = &encryption {
            let me = self.person().await?;
            match self.fetch_lists([me].into()).await {
                // A rejection is expected for a new user, who has no device lists yet.
                Err(error) if !error.is_rejection() => return Err(error),
                _ => previous = guest_mark(&encryption.id, &me, self.lists(&me).number()),
            }
            // K3: record the link before redeeming it, because this process may exit before it
            // verifies the room. A room that is already verified needs no link to authenticate it,
            // and no link may invalidate it.
            self.keyring.update(|data| {
                let room = data.room(&encryption.room);
                link_before = room.link.clone();
                if room.progress.rotations == 0 || room.link().is_some() {
                    room.link = Hex::of(&(key, invitation.inviter));
                }
                room.since = room.since.or(Some(encryption.since));
                room.is_typed = true;
                if let Some(title) = title {
                    let title = Title { title: title.into(), ..Title::default() };
                    room.update_title(&TitleEntry { number: 0, title }, 0);
                }
            })?;
        } else if status.state == InvitationState::Open && title.is_some() {
            return Err(verification_failed(VerificationError::Lie(Lie::Inviter)));
        }
        let name = session.sender()?.name().into();
        let operation =
            ChatOperation::RedeemTicket { name, encryption_key: session.name_salt().await?, previous };
        let sent = session.submit(Some(&invitation.ticket), &operation).await;
        if let Some(encryption) = encryption.filter(|_| sent.as_ref().is_err_and(Error::is_rejection)) {
            self.keyring.update(|data| data.room(&encryption.room).link = link_before)?;
        }
        sent
    }
}
