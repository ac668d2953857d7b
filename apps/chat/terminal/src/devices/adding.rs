//! Another device: the old one shows a code, the new one answers, and both show six digits.

use super::arrival::{Arrival, Label, check_folder};
use super::own::{DEVICE_RULES, Own, is_listed, next_list, no_list};
use super::{LOOK_EVERY, LOOKS, qr_code, room_keys, typed_line};
use crate::answers::{misfit, not_yet};
use crate::reader::Reader;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::Args;
use outvote::KeyPair;
use outvote_chat::devices::{Chain, DeviceRefusal, Listed, MAX_DEVICES, OfferCode, OfferView, Standing};
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::{PublicKey, WallTime};
use serde_json::json;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long each device waits for the other.
const PATIENCE: Duration = Duration::from_secs(10 * 60);

/// Shows a code with which another device takes your name, and asks whether it is yours.
///
/// Answer with y, or with the six digits that the other device shows.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices add --page https://chat.example.org")]
pub(super) struct Add {
    /// Where the other device reaches the chat's page, for the QR code.
    #[arg(long, value_name = "URL")]
    page: Option<String>,
}

/// Brings your name to this terminal, with the code that another of your devices shows.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices join k7qm 2xwd 9htv")]
pub(super) struct Join {
    /// The 12 letters, or the link that holds them.
    #[arg(required = true)]
    code: Vec<String>,
    #[command(flatten)]
    label: Label,
}

async fn offer(reader: &Reader, key: PublicKey) -> Result<Option<OfferView>, Failure> {
    match reader.ask(&ChatQuestion::Offer { key }).await? {
        (ChatAnswer::Offer { offer }, _) => Ok(offer),
        _ => Err(misfit()),
    }
}

/// The offer with its six digits, once `f + 1` replicas say that it has an answer.
async fn answered(reader: &Reader, key: PublicKey) -> Result<(OfferView, String), Failure> {
    let (mut missed, too_late) = (0, || Failure::rejected("no device answered in time: ask for a new code"));
    let waiting = async {
        while missed < LOOKS {
            match offer(reader, key).await? {
                None => missed += 1,
                Some(offer) => {
                    if let Some(digits) = offer.digits(&key) {
                        return Ok((offer, digits));
                    }
                }
            }
            sleep(LOOK_EVERY).await;
        }
        Err(too_late())
    };
    timeout(PATIENCE, waiting).await.map_err(|_| too_late())?
}

impl Add {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let (mut own, me) = (Own::of(speaker).await?, speaker.sender()?.key());
        if own.chain.listed().filter(|(_, known)| !known.is_code).count() >= MAX_DEVICES {
            return Err(no_list());
        }
        let code = OfferCode::generate();
        let key = code.keys().public_key();
        speaker.act(&ChatOperation::OfferDevice { key, until: WallTime(u64::MAX) }).await?;
        if let Some(page) = self.page.or(speaker.own_page()?) {
            qr_code::show(&code.link(&page));
            note(&format!("A browser: open {}", code.link(&page)));
        }
        note(&format!(
            "A terminal: outvote chat devices join {code}\nGood for ten minutes, and for one device."
        ));

        let (offer, digits) = answered(&speaker.reader().await?, key).await?;
        let answer = offer.answer.ok_or_else(misfit)?;
        let (label, name) =
            (escape_name(&answer.label).into_owned(), escape_name(&own.told.name).into_owned());
        note(&format!(
            "{label} wants to be {name}, too. It must show this number: {digits}\nThe same number? [y/N]"
        ));
        let typed = typed_line().await.to_lowercase().replace(char::is_whitespace, "");
        if !["y", "yes", &digits.replace(' ', "")].contains(&&*typed) {
            speaker.act(&ChatOperation::OfferDevice { key, until: WallTime(0) }).await?;
            return Err(Failure::rejected("nobody got in, and the code works no more"));
        }
        let new = Listed { key: answer.device, encryption_key: answer.encryption_key, label: answer.label };
        let next = |chain: &Chain| next_list((chain, me), is_listed, vec![new.clone()], Vec::new());
        own.change(speaker, None, next).await?;
        let value = json!({"device": new.key.to_hex(), "label": new.label, "list": own.chain.number()});
        let failure = room_keys::share_with(speaker, new.key).await.err();
        Ok(Told { failure, ..Told::new(value, format!("{label} is {name}, too")) })
    }
}

impl Join {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let keys = OfferCode::parse(&self.code.concat()).map(|code| code.keys()).ok_or_else(|| {
            Failure::usage("that is no code for a device: it has 12 letters and digits. `outvote chat devices add` shows one")
        })?;
        check_folder(speaker)?;
        let reader = speaker.reader_with(&keys).await?;
        let name = open_offer(&reader, keys.public_key()).await?.name;
        if let Ok(here) = Speaker::new(speaker.folder.clone(), Some(name.clone())).reader().await
            && here.own_devices().await?.is_some_and(|told| told.standing == Standing::Device)
        {
            return Err(Failure::usage(format!(
                "this terminal is {} already: type the code at the new device",
                escape_name(&name)
            )));
        }
        let arrival = Arrival::new(speaker, &name, &self.label)?;
        let mut own =
            ask_to_be_listed(&arrival, &reader, &keys).await.map_err(|failure| arrival.failed(failure))?;
        let value =
            json!({"name": name, "person": own.told.person.to_hex(), "device": arrival.listed.key.to_hex()});
        arrival.done(&mut own)?;
        Ok(Told::new(value, format!("you are {} at this terminal, too", escape_name(&name))))
    }
}

/// The offer with this key, if it takes an answer.
async fn open_offer(reader: &Reader, key: PublicKey) -> Result<OfferView, Failure> {
    if reader.rules().await? < DEVICE_RULES {
        return Err(not_yet());
    }
    for _ in 0..LOOKS / 5 {
        match offer(reader, key).await? {
            Some(offer) if offer.answer.is_none() => return Ok(offer),
            Some(_) => break,
            None => sleep(LOOK_EVERY).await,
        }
    }
    Err(Failure::rejected(DeviceRefusal::OfferOver))
}

/// Answers the offer, and waits for the other device's yes.
async fn ask_to_be_listed(arrival: &Arrival, of_offer: &Reader, keys: &KeyPair) -> Result<Own, Failure> {
    let (speaker, Listed { key: me, encryption_key, label }) = (&arrival.speaker, arrival.listed.clone());
    speaker.act_by(Some(keys), &ChatOperation::ProposeDevice { encryption_key, label }).await?;
    let (reader, key) = (speaker.reader().await?, keys.public_key());
    let waiting = async {
        let (mut is_shown, mut missed) = (false, 0);
        while missed < LOOKS {
            if let Some(told) = reader.own_devices().await? {
                return Own::checked(speaker, &reader, told).await;
            }
            // G42: digits of another's answer would let that one in.
            let is_mine = |offer: &OfferView| {
                offer.answer.iter().any(|it| (it.device, it.encryption_key) == (me, encryption_key))
            };
            match offer(of_offer, key).await? {
                Some(offer) if is_mine(&offer) && !is_shown => {
                    let (name, digits) = (escape_name(&offer.name), offer.digits(&key).unwrap_or_default());
                    note(&format!(
                        "{digits}\nIf your other device shows this number, say yes there, and you are {name} here, too."
                    ));
                    is_shown = true;
                }
                Some(_) => {}
                None => missed += 1,
            }
            sleep(LOOK_EVERY).await;
        }
        Err(Failure::rejected("the other device did not let this one in"))
    };
    let late = |_| {
        Failure::pending("the other device has not said yes. If it still does, this terminal has your name")
    };
    timeout(PATIENCE, waiting).await.map_err(late)?
}
