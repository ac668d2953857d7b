//! The existing device's side of linking a new one. [`PairingSecret`] describes the handshake.

use super::state::{DeviceState, MAX_POLLS, POLL_INTERVAL, device_limit, is_listed, next_list};
use crate::e2ee::Device;
use crate::error::{Error, Remedy};
use crate::session::{ChatSession, Reader, unexpected_response};
use outvote_chat_core::devices::{
    COMMITMENT_LABEL, Chain, DeviceEntry, MAX_DEVICES, OfferCode, OfferView, PairingNonce, PairingSecret,
    Proposal,
};
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long each device waits for the other.
pub(crate) const LINK_TIMEOUT: Duration = Duration::from_secs(10 * 60);

const FORGED: &str = "the new device's response was forged or modified, so no device was added. Either somebody \
    else has seen the code, or too many replicas are lying. Try again with a new code";

/// An offer to link one new device to the user, which is valid for ten minutes.
pub struct LinkOffer {
    code: OfferCode,
    link: PairingSecret,
    /// The latest deadline that the replicas' clock allows.
    limit_us: u64,
}

/// A device that has answered a [`LinkOffer`]. The user must compare the digits before it is added.
pub struct LinkCandidate {
    device: Proposal,
    digits: String,
}

impl LinkCandidate {
    /// Returns the label that the device chose for itself.
    pub fn label(&self) -> &str {
        &self.device.label
    }

    /// Returns the digits that the new device must be showing.
    pub fn digits(&self) -> &str {
        &self.digits
    }
}

impl LinkOffer {
    /// Creates a pairing code, and publishes the offer.
    pub async fn publish(session: &ChatSession, devices: &DeviceState) -> Result<Self, Error> {
        if devices.chain.listed().filter(|(_, record)| !record.is_code).count() >= MAX_DEVICES {
            return Err(device_limit());
        }
        session.require_newest_rules().await?;
        let code = OfferCode::generate();
        let me = session.sender()?.key();
        let link = PairingSecret::new(&code, &devices.report.person, &me, &devices.report.name);
        // Make a throwaway offer, which nobody can answer, to learn the latest deadline that the
        // replicas' clock allows.
        let limit_us =
            make_offer(session, OfferCode::generate().keys().public_key(), WallTime(u64::MAX)).await?;
        make_offer(session, code.keys().public_key(), link.first_deadline(limit_us)).await?;
        Ok(Self { code, link, limit_us })
    }

    /// Returns the pairing code, which the user enters on the new device.
    pub const fn code(&self) -> &OfferCode {
        &self.code
    }

    /// Waits for a device to answer, and runs the handshake. A rejection cancels the offer.
    pub async fn wait_for_device(&self, session: &ChatSession) -> Result<LinkCandidate, Error> {
        let candidate = self.handshake(session).await;
        if candidate.as_ref().is_err_and(Error::is_rejection) {
            self.cancel(session).await;
        }
        candidate
    }

    /// Ends the offer, so that the new device stops waiting. Errors are ignored, because the offer
    /// expires anyway.
    pub async fn cancel(&self, session: &ChatSession) {
        let _ = make_offer(session, self.code.keys().public_key(), WallTime(0)).await;
    }

    async fn handshake(&self, session: &ChatSession) -> Result<LinkCandidate, Error> {
        let reader = session.reader().await?;
        let commitment = wait_for_answer(&reader, self.code.keys().public_key()).await?;
        if commitment.label != COMMITMENT_LABEL {
            return Err(Error::refused(FORGED));
        }
        let nonce = PairingNonce::generate();
        let second = self.code.second_keys().public_key();
        make_offer(session, second, nonce.deadline(self.limit_us)).await?;
        let device = wait_for_answer(&reader, second).await?;
        if self.link.commitment(&device) != commitment.encryption_key {
            return Err(Error::refused(FORGED));
        }
        Ok(LinkCandidate { digits: self.link.digits(&device, nonce), device })
    }
}

impl DeviceState {
    /// Adds a device that the user has confirmed to the device list, and returns its key. Call
    /// [`ChatSession::share_room_keys`] next.
    pub async fn add_device(
        &mut self,
        session: &ChatSession,
        candidate: LinkCandidate,
    ) -> Result<PublicKey, Error> {
        let me = session.sender()?.key();
        let Proposal { device: key, encryption_key, label } = candidate.device;
        let new = DeviceEntry { key, encryption_key, label };
        let next = |chain: &Chain| next_list(chain, me, is_listed, vec![new.clone()], Vec::new());
        self.change(session, None, next).await.map(|_| key)
    }
}

impl ChatSession {
    /// Shares all room keys with a device or recovery code that the user has just added.
    pub async fn share_room_keys(&self, key: PublicKey) -> Result<(), Error> {
        Device::for_session(self).await?.share_all(self, key).await
    }
}

pub(crate) async fn query_offer(reader: &Reader, key: PublicKey) -> Result<Option<OfferView>, Error> {
    match reader.query(&ChatQuestion::Offer { key }).await? {
        (ChatAnswer::Offer { offer }, _) => Ok(offer),
        _ => Err(unexpected_response()),
    }
}

/// Replaces the user's pairing offer, and returns the deadline that the replicas gave it.
async fn make_offer(session: &ChatSession, key: PublicKey, until: WallTime) -> Result<u64, Error> {
    match session.execute(&ChatOperation::OfferDevice { key, until }).await? {
        (ChatAnswer::DeviceOffered { until_us }, _) => Ok(until_us),
        _ => Err(unexpected_response()),
    }
}

/// Waits for the answer to an offer. The caller must authenticate it.
async fn wait_for_answer(reader: &Reader, key: PublicKey) -> Result<Proposal, Error> {
    let expired_error = || {
        Error::refused("no device answered in time: the code was not entered on a new device")
            .with_remedy(Remedy::NewPairingCode)
    };
    let waiting = async {
        let mut missed = 0;
        while missed < MAX_POLLS {
            match query_offer(reader, key).await? {
                None => missed += 1,
                Some(OfferView { answer: Some(answer), .. }) => return Ok(answer),
                Some(_) => {}
            }
            sleep(POLL_INTERVAL).await;
        }
        Err(expired_error())
    };
    timeout(LINK_TIMEOUT, waiting).await.map_err(|_| expired_error())?
}
