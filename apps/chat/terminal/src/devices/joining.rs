//! The new device's side of linking. [`Link`] describes the handshake.

use super::adding::{PATIENCE, offer};
use super::arrival::{Arrival, Label, check_folder};
use super::own::{DEVICE_RULES, Own, lie};
use super::{LOOK_EVERY, LOOKS};
use crate::answers::not_yet;
use crate::reader::Reader;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::Args;
use outvote::KeyPair;
use outvote_chat::ChatOperation;
use outvote_chat::devices::{
    COMMITMENT_LABEL, DeviceRefusal, Link, LinkNonce, Listed, OfferCode, OfferView, Proposal, Standing,
};
use outvote_chat::terminal::escape_name;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use serde_json::json;
use tokio::time::{sleep, timeout};

const UNPROVEN: &str = "cannot verify that this code comes from your other device, so nothing was linked. That device \
    probably runs an older version of Outvote: upgrade it (for a browser, the replica that serves its web app) and try \
    again. If it is up to date, too many replicas are lying";

/// Adds this computer as a device of your existing name, using the pairing code from another
/// device.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices join k7qm 2xwd 9htv")]
pub(super) struct Join {
    /// The 12-character code that `outvote chat devices add` shows, or the link that contains it.
    #[arg(required = true)]
    code: Vec<String>,
    #[command(flatten)]
    label: Label,
}

impl Join {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let code = OfferCode::parse(&self.code.join(" ")).ok_or_else(|| {
            Failure::usage(
                "that is not a code for linking a device, which has 12 letters and digits. Run `outvote chat devices \
                 add` on your other device to get one",
            )
        })?;
        check_folder(speaker)?;
        let first = open_offer(speaker, &code.keys()).await?;
        let link = Link::of_offer(&code, &first).ok_or_else(|| Failure::rejected(UNPROVEN))?;
        let name = escape_name(&first.name);
        if let Ok(here) = Speaker::new(speaker.folder.clone(), Some(first.name.clone())).reader().await
            && here.own_devices().await?.is_some_and(|told| told.standing == Standing::Device)
        {
            return Err(Failure::usage(format!(
                "this terminal is {name} already: type the code at the new device"
            )));
        }
        let arrival = Arrival::new(speaker, (&first.person, &first.name), &self.label)?;
        let late = |_| {
            Err(Failure::pending(
                "the other device has not confirmed yet. If it still does, this client has your name",
            ))
        };
        let linked =
            timeout(PATIENCE, handshake(&arrival, (&code, &link), &first)).await.unwrap_or_else(late);
        let mut own = linked.map_err(|failure| arrival.failed(failure))?;
        // The handshake has authenticated the name.
        own.told.name.clone_from(&first.name);
        let device = arrival.listed.key.to_hex();
        let value = json!({"name": first.name, "person": first.person.to_hex(), "device": device});
        arrival.done(&mut own)?;
        Ok(Told::new(value, format!("you are {name} at this terminal, too")))
    }
}

/// Returns the offer with these keys, if it still takes an answer.
async fn open_offer(speaker: &Speaker, keys: &KeyPair) -> Result<OfferView, Failure> {
    let reader = speaker.reader_with(keys).await?;
    if reader.rules().await? < DEVICE_RULES {
        return Err(not_yet());
    }
    for _ in 0..LOOKS / 5 {
        match offer(&reader, keys.public_key()).await? {
            Some(offer) if offer.answer.is_none() => return Ok(offer),
            Some(_) => break,
            None => sleep(LOOK_EVERY).await,
        }
    }
    Err(Failure::rejected(DeviceRefusal::OfferOver))
}

fn not_added() -> Failure {
    Failure::rejected(
        "the other device did not let this one in. Run `outvote chat devices add` there for a new code",
    )
}

/// Answers both offers, shows the digits, and waits for the list that adds this device.
async fn handshake(
    arrival: &Arrival,
    (code, link): (&OfferCode, &Link),
    first: &OfferView,
) -> Result<Own, Failure> {
    let (speaker, Listed { key: device, encryption_key, label }) = (&arrival.speaker, arrival.listed.clone());
    let me = Proposal { device, encryption_key, label: label.clone() };
    let commit =
        ChatOperation::ProposeDevice { encryption_key: link.commitment(&me), label: COMMITMENT_LABEL.into() };
    speaker.act_by(Some(&code.keys()), &commit).await?;
    note("Waiting for your other device.");
    // The encryption key is revealed only now that the nonce is fixed.
    let nonce = second_nonce(speaker, code).await?;
    let keys = code.second_keys();
    speaker.act_by(Some(&keys), &ChatOperation::ProposeDevice { encryption_key, label }).await?;
    note(&format!(
        "{}\nIf your other device shows this number, say yes there, and you are {} here, too.",
        link.digits(&me, nonce),
        escape_name(&first.name)
    ));
    let own = listed(speaker, &speaker.reader_with(&keys).await?, &keys).await?;
    // The old device's signature covers all earlier lists. Any other signer could be a revoked
    // device, on a fork of the lists that hides its revocation.
    if own.told.person != first.person
        || own.chain.key(&device).is_none_or(|known| known.brought_by != first.by)
    {
        return Err(Failure::rejected(lie(
            "the replicas show a device list that your other device did not sign",
        )));
    }
    Ok(own)
}

/// Waits until the old device has replaced its first offer with the second.
async fn second_nonce(speaker: &Speaker, code: &OfferCode) -> Result<LinkNonce, Failure> {
    let (first, second) = (code.keys(), code.second_keys());
    let (of_first, of_second) = (speaker.reader_with(&first).await?, speaker.reader_with(&second).await?);
    let mut missed = 0;
    while missed < LOOKS {
        if let Some(offer) = offer(&of_second, second.public_key()).await? {
            return Ok(LinkNonce::of_deadline(offer.until_us));
        }
        missed += u32::from(offer(&of_first, first.public_key()).await?.is_none());
        sleep(LOOK_EVERY).await;
    }
    Err(not_added())
}

/// Waits until the replicas know this device, or the offer with these keys has ended.
async fn listed(speaker: &Speaker, of_offer: &Reader, keys: &KeyPair) -> Result<Own, Failure> {
    let (reader, mut missed) = (speaker.reader().await?, 0);
    while missed < LOOKS {
        if let Some(told) = reader.own_devices().await? {
            return Own::checked(speaker, &reader, told).await;
        }
        missed += u32::from(offer(of_offer, keys.public_key()).await?.is_none());
        sleep(LOOK_EVERY).await;
    }
    Err(not_added())
}
