//! The old device's side of linking a new one. [`Link`] describes the handshake.

use super::own::{Own, is_listed, next_list, no_list};
use super::{LOOK_EVERY, LOOKS, input, qr_code, room_keys};
use crate::answers::misfit;
use crate::reader::Reader;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::Args;
use outvote_chat::devices::{
    COMMITMENT_LABEL, Chain, Link, LinkNonce, Listed, MAX_DEVICES, OfferCode, OfferView, Proposal,
};
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::{PublicKey, WallTime};
use serde_json::json;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long each device waits for the other.
pub(super) const PATIENCE: Duration = Duration::from_secs(10 * 60);

const OLDER_PROGRAM: &str = "the new device runs an older version of Outvote, which cannot be linked safely, so it was \
    not added. Upgrade it (for a browser, the replica that serves its web app) and try again. If it is up to date, the \
    replicas have changed its answer";
const FORGED: &str = "the answer was forged or changed on its way, so no device was added. Either somebody else has \
    seen the code, or too many replicas are lying. Try again with a new code";

/// Shows a pairing code for adding another device to your name, then asks you to confirm that
/// device.
///
/// To confirm, type y or the six digits that the other device shows.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices add --page https://chat.example.org")]
pub(super) struct Add {
    /// The address at which the other device reaches the web app, for the QR code.
    #[arg(long, value_name = "URL")]
    page: Option<String>,
}

pub(super) async fn offer(reader: &Reader, key: PublicKey) -> Result<Option<OfferView>, Failure> {
    match reader.ask(&ChatQuestion::Offer { key }).await? {
        (ChatAnswer::Offer { offer }, _) => Ok(offer),
        _ => Err(misfit()),
    }
}

/// Replaces the user's pairing offer, and returns the deadline that the replicas gave it.
async fn make_offer(speaker: &Speaker, key: PublicKey, until: WallTime) -> Result<u64, Failure> {
    match speaker.act(&ChatOperation::OfferDevice { key, until }).await? {
        (ChatAnswer::DeviceOffered { until_us }, _) => Ok(until_us),
        _ => Err(misfit()),
    }
}

/// Waits for the answer to an offer. The caller must authenticate it.
async fn answer(reader: &Reader, key: PublicKey) -> Result<Proposal, Failure> {
    let too_late = || Failure::rejected("no device answered in time: run this command again for a new code");
    let waiting = async {
        let mut missed = 0;
        while missed < LOOKS {
            match offer(reader, key).await? {
                None => missed += 1,
                Some(OfferView { answer: Some(answer), .. }) => return Ok(answer),
                Some(_) => {}
            }
            sleep(LOOK_EVERY).await;
        }
        Err(too_late())
    };
    timeout(PATIENCE, waiting).await.map_err(|_| too_late())?
}

/// Runs the handshake after the first offer, and returns the device that the user has confirmed.
async fn confirmed_device(
    speaker: &Speaker,
    (code, link): (&OfferCode, &Link),
    limit_us: u64,
    name: &str,
) -> Result<Proposal, Failure> {
    let reader = speaker.reader().await?;
    let commitment = answer(&reader, code.keys().public_key()).await?;
    if commitment.label != COMMITMENT_LABEL {
        return Err(Failure::rejected(OLDER_PROGRAM));
    }
    let (nonce, second) = (LinkNonce::generate(), code.second_keys().public_key());
    make_offer(speaker, second, nonce.deadline(limit_us)).await?;
    let device = answer(&reader, second).await?;
    if link.commitment(&device) != commitment.encryption_key {
        return Err(Failure::rejected(FORGED));
    }
    let (label, digits) = (escape_name(&device.label), link.digits(&device, nonce));
    note(&format!(
        "{label} wants to be {name}, too. It must show this number: {digits}\nThe same number? [y/N]"
    ));
    if !["y", "yes", &digits.replace(' ', "")].contains(&&*input::reply().await) {
        return Err(Failure::rejected("no device was added, and the code no longer works"));
    }
    Ok(device)
}

impl Add {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let (mut own, me) = (Own::of(speaker).await?, speaker.sender()?.key());
        if own.chain.listed().filter(|(_, known)| !known.is_code).count() >= MAX_DEVICES {
            return Err(no_list());
        }
        let code = OfferCode::generate();
        let (key, link) = (code.keys().public_key(), Link::new(&code, &own.told.person, &me, &own.told.name));
        // Make a throwaway offer, which nobody can answer, to learn the latest deadline that the
        // replicas' clock allows.
        let limit_us =
            make_offer(speaker, OfferCode::generate().keys().public_key(), WallTime(u64::MAX)).await?;
        make_offer(speaker, key, link.first_deadline(limit_us)).await?;
        if let Some(page) = self.page.or(speaker.own_page()?) {
            qr_code::show(&code.link(&page));
            note(&format!("A browser: open {}", code.link(&page)));
        }
        note(&format!(
            "A terminal: outvote chat devices join {code}\nGood for ten minutes, and for one device."
        ));

        let name = escape_name(&own.told.name).into_owned();
        let device = match confirmed_device(speaker, (&code, &link), limit_us, &name).await {
            Err(failure) if failure.is_rejection() => {
                // Expire the offer so that the other device stops waiting. An error here is
                // ignored, because the original failure matters more.
                let _ = make_offer(speaker, key, WallTime(0)).await;
                return Err(failure);
            }
            device => device?,
        };
        let label = escape_name(&device.label).into_owned();
        let new = Listed { key: device.device, encryption_key: device.encryption_key, label: device.label };
        let next = |chain: &Chain| next_list((chain, me), is_listed, vec![new.clone()], Vec::new());
        own.change(speaker, None, next).await?;
        let value = json!({"device": new.key.to_hex(), "label": new.label, "list": own.chain.number()});
        let failure = room_keys::share_with(speaker, new.key).await.err();
        Ok(Told { failure, ..Told::new(value, format!("{label} is {name}, too")) })
    }
}
