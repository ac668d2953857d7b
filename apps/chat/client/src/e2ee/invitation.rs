//! Joins an encrypted room through an invitation link.

use super::Device;
use super::keyring::Hex;
use super::look::stopped;
use super::send::Sent;
use crate::invitations::salt;
use crate::speaker::Speaker;
use outvote::KeyPair;
use outvote_chat::sealed::{Lie, Stop, TitleLine, guest_mark};
use outvote_chat::{ChatOperation, Invitation, InvitationState, InvitationStatus, Title};
use outvote_command::failure::Failure;
use outvote_types::Digest;
use std::sync::Arc;

/// How many times to try redeeming a link while the room's key keeps changing.
const TRIES: usize = 5;

impl Device {
    /// Redeems an invitation link with the given `status`. The link includes a `title` if its room
    /// is encrypted.
    pub(crate) async fn come_in(
        &self,
        speaker: &Speaker,
        invitation: &Invitation,
        status: &InvitationStatus,
        title: Option<String>,
    ) -> Result<Sent, Failure> {
        let mut sent = self.redeem(speaker, invitation, status, title.as_deref()).await;
        for _ in 1..TRIES {
            if !sent.as_ref().is_err_and(|failure| failure.is_refusal("roster-changed")) {
                break;
            }
            sent = self.redeem(speaker, invitation, status, title.as_deref()).await;
        }
        let sent = sent?;
        if let Some(room) = status.room.as_ref().filter(|room| self.keyring.is_sealed(room)) {
            self.look(room).await?;
            self.name_rooms(&[room]).await?;
        }
        Ok(sent)
    }

    async fn redeem(
        &self,
        speaker: &Speaker,
        invitation: &Invitation,
        status: &InvitationStatus,
        title: Option<&str>,
    ) -> Result<Sent, Failure> {
        let (key, mut previous) = (invitation.ticket.public_key(), Digest::ZERO);
        let keys = Arc::new(KeyPair::from_seed(*invitation.ticket.seed()));
        let as_link = Self { reader: self.reader.with(&keys), keys, keyring: Arc::clone(&self.keyring) };
        let seal = match &status.room {
            Some(room) => as_link.seals(&[room]).await?.0.pop(),
            None => None,
        };
        let mut link_before = Hex::default();
        if let Some(seal) = &seal {
            let me = self.person().await?;
            match self.fetch_lists([me].into()).await {
                // A rejection is expected for a new user, who has no device lists yet.
                Err(failure) if !failure.is_rejection() => return Err(failure),
                _ => previous = guest_mark(&seal.id, &me, self.lists(&me).number()),
            }
            // K3: record the link before redeeming it, because this command may exit before it
            // verifies the room. A room that is already verified needs no link to vouch for it, and
            // no link may invalidate it.
            self.keyring.update(|kept| {
                let room = kept.room(&seal.room);
                link_before = room.link.clone();
                if room.progress.rotations == 0 || room.link().is_some() {
                    room.link = Hex::of(&(key, invitation.inviter));
                }
                (room.since, room.is_typed) = (room.since.or(Some(seal.since)), true);
                if let Some(title) = title {
                    let title = Title { title: title.into(), ..Title::default() };
                    room.take_title(&TitleLine { number: 0, title }, 0);
                }
            })?;
        } else if status.state == InvitationState::Open && title.is_some() {
            return Err(stopped(Stop::Lie(Lie::Inviter)));
        }
        let name = speaker.sender()?.name().into();
        let operation = ChatOperation::RedeemTicket { name, encryption_key: salt(speaker).await?, previous };
        let sent = speaker.submit(Some(&invitation.ticket), &operation).await;
        if let Some(seal) = seal.filter(|_| sent.as_ref().is_err_and(Failure::is_rejection)) {
            self.keyring.update(|kept| kept.room(&seal.room).link = link_before)?;
        }
        sent
    }
}
