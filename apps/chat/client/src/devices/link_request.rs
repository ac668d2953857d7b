//! The new device's side of linking. [`PairingSecret`] describes the handshake.

use super::link_offer::{LINK_TIMEOUT, query_offer};
use super::new_device::NewDevice;
use super::state::{DeviceState, MAX_POLLS, POLL_INTERVAL, device_tampering};
use crate::error::{Error, Remedy};
use crate::session::{ChatSession, Reader};
use outvote_chat_core::ChatOperation;
use outvote_chat_core::devices::{
    COMMITMENT_LABEL, DeviceEntry, DeviceKeyStatus, DeviceRefusal, OfferCode, OfferView, PairingNonce,
    PairingSecret, Proposal,
};
use outvote_chat_core::terminal::escape_name;
use outvote_sdk::{KeyPair, PublicKey};
use outvote_util::clock::now_us;
use tokio::time::{sleep, timeout};

const UNPROVEN: &str = "cannot verify that this code comes from your other device, so nothing was linked. Too many \
    replicas may be lying. Try again with a new code";

/// A step of linking that the user of the new device should see.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum LinkProgress<'a> {
    /// The offer is answered, and the existing device has to respond.
    Waiting,
    /// The user has to compare the digits, and confirm on the existing device.
    Compare {
        /// The digits that both devices show.
        digits: &'a str,
        /// The user's name.
        name: &'a str,
    },
}

impl ChatSession {
    /// Links this directory as a new device of the user who created the pairing code. Returns the
    /// user's devices, and the key of the new one.
    pub async fn link_this_device(
        &self,
        code: &OfferCode,
        label: Option<&str>,
        on_progress: impl Fn(LinkProgress<'_>),
    ) -> Result<(DeviceState, PublicKey), Error> {
        let first = open_offer(self, &code.keys()).await?;
        let link = PairingSecret::of_offer(code, &first).ok_or_else(|| Error::refused(UNPROVEN))?;
        if let Ok(local_reader) = self.for_user(&first.name).reader().await
            && local_reader
                .own_devices()
                .await?
                .is_some_and(|report| report.standing == DeviceKeyStatus::Device)
        {
            let name = escape_name(&first.name);
            return Err(Error::invalid_input(format!(
                "this device is {name} already. Enter the code on the new device"
            )));
        }
        let new_device = NewDevice::new(self, &first.person, &first.name, label)?;
        let timed_out = |_| {
            Err(Error::pending(
                "the other device has not confirmed yet. If it confirms later, this device will be linked",
            ))
        };
        let linked = timeout(LINK_TIMEOUT, handshake(&new_device, code, &link, &first, on_progress)).await;
        let mut devices = linked.unwrap_or_else(timed_out).map_err(|error| new_device.roll_back(error))?;
        // The handshake has authenticated the name.
        devices.report.name.clone_from(&first.name);
        let key = new_device.listed.key;
        new_device.session.require_keyring()?.update(|data| data.pins.linked_us = now_us())?;
        new_device.commit(&mut devices)?;
        Ok((devices, key))
    }
}

/// Returns the offer with these keys, if it still takes an answer.
async fn open_offer(session: &ChatSession, keys: &KeyPair) -> Result<OfferView, Error> {
    let reader = session.reader_with(keys).await?;
    session.require_newest_rules().await?;
    for _ in 0..MAX_POLLS / 5 {
        match query_offer(&reader, keys.public_key()).await? {
            Some(offer) if offer.answer.is_none() => return Ok(offer),
            Some(_) => break,
            None => sleep(POLL_INTERVAL).await,
        }
    }
    Err(Error::refused(DeviceRefusal::OfferOver))
}

fn not_added() -> Error {
    Error::refused("the other device did not confirm this one, so this device was not linked")
        .with_remedy(Remedy::NewPairingCode)
}

/// Answers both offers, shows the digits, and waits for the list that adds this device.
async fn handshake(
    new_device: &NewDevice,
    code: &OfferCode,
    link: &PairingSecret,
    first: &OfferView,
    on_progress: impl Fn(LinkProgress<'_>),
) -> Result<DeviceState, Error> {
    let session = &new_device.session;
    let DeviceEntry { key: device, encryption_key, label } = new_device.listed.clone();
    let me = Proposal { device, encryption_key, label: label.clone() };
    let commit =
        ChatOperation::ProposeDevice { encryption_key: link.commitment(&me), label: COMMITMENT_LABEL.into() };
    session.execute_plain(Some(&code.keys()), &commit).await?;
    on_progress(LinkProgress::Waiting);
    // The encryption key is revealed only now that the nonce is fixed.
    let nonce = second_nonce(session, code).await?;
    let keys = code.second_keys();
    session.execute_plain(Some(&keys), &ChatOperation::ProposeDevice { encryption_key, label }).await?;
    on_progress(LinkProgress::Compare { digits: &link.digits(&me, nonce), name: &first.name });
    let devices = wait_until_listed(session, &session.reader_with(&keys).await?, &keys).await?;
    // The old device's signature covers all earlier lists. Any other signer could be a revoked
    // device, on a fork of the lists that hides its revocation.
    if devices.report.person != first.person
        || devices.chain.key(&device).is_none_or(|record| record.added_by != first.by)
    {
        return Err(Error::refused(device_tampering(
            "the replicas show a device list that your other device did not sign",
        )));
    }
    Ok(devices)
}

/// Waits until the old device has replaced its first offer with the second.
async fn second_nonce(session: &ChatSession, code: &OfferCode) -> Result<PairingNonce, Error> {
    let first = code.keys();
    let second = code.second_keys();
    let of_first = session.reader_with(&first).await?;
    let of_second = session.reader_with(&second).await?;
    let mut missed = 0;
    while missed < MAX_POLLS {
        if let Some(offer) = query_offer(&of_second, second.public_key()).await? {
            return Ok(PairingNonce::of_deadline(offer.until_us));
        }
        missed += u32::from(query_offer(&of_first, first.public_key()).await?.is_none());
        sleep(POLL_INTERVAL).await;
    }
    Err(not_added())
}

/// Waits until the replicas know this device, or the offer with these keys has ended.
async fn wait_until_listed(
    session: &ChatSession,
    of_offer: &Reader,
    keys: &KeyPair,
) -> Result<DeviceState, Error> {
    let reader = session.reader().await?;
    let mut missed = 0;
    while missed < MAX_POLLS {
        if let Some(report) = reader.own_devices().await? {
            return DeviceState::verify(session, &reader, report).await;
        }
        missed += u32::from(query_offer(of_offer, keys.public_key()).await?.is_none());
        sleep(POLL_INTERVAL).await;
    }
    Err(not_added())
}
