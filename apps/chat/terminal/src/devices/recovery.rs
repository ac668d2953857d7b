//! The recovery code: making one, and getting one's name back with it.

use super::arrival::{self, Arrival, Label, check_folder};
use super::own::{DEVICE_RULES, Own, called, catch_up, is_listed, next_list};
use super::removing::still_voting;
use super::{room_keys, typed_line};
use crate::answers::not_yet;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::Args;
use outvote_chat::devices::{Chain, DeviceRefusal, Known, Listed, RecoveryCode};
use outvote_chat::terminal::escape_name;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::PublicKey;
use serde_json::json;
use std::io::{IsTerminal as _, stdin};

const NOT_YOURS: &str = "that is not your code: compare it with your paper. It has 28 letters and digits";

/// Makes a recovery code, which brings back your name, rooms and messages when all else is lost.
///
/// It is shown once and kept nowhere. It takes the place of the one that you had.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices code")]
pub(super) struct Code {}

/// Gets your name back with your recovery code.
///
/// The code is read from the input, so that no shell remembers it. All your devices are told.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat recover\n         outvote chat recover --alone < code.txt")]
pub(crate) struct Recover {
    /// Removes all other devices and codes, as after a theft.
    #[arg(long)]
    alone: bool,
    /// Ends this code for good, and shows a new one: for when somebody else may have seen it.
    #[arg(long)]
    new_code: bool,
    #[command(flatten)]
    label: Label,
}

fn listed(code: &RecoveryCode) -> Listed {
    Listed {
        encryption_key: code.decryption_key().encryption_key(),
        ..Listed::again(code.keys().public_key())
    }
}

fn in_words(code: &RecoveryCode) -> String {
    format!(
        "{code}\nKeep this recovery code on paper. Whoever finds it could become you, so it is shown only now."
    )
}

/// A list that waits is sent later, and its code stands nowhere else.
fn shown_anyway(code: Option<&RecoveryCode>, failure: Failure) -> Result<Told, Failure> {
    let Some(code) = code.filter(|_| failure.is_pending()) else { return Err(failure) };
    let words = format!("{}\nIt works once that is sent. Keep the old one until then.", in_words(code));
    Ok(Told { failure: Some(failure), ..Told::new(json!({"code": code.to_string()}), words) })
}

impl Code {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let (mut own, me) = (Own::of(speaker).await?, speaker.sender()?.key());
        let old: Vec<_> =
            own.chain.listed().filter(|(_, known)| known.is_code).map(|(key, _)| *key).collect();
        let code = RecoveryCode::generate();
        let stays = |key: &PublicKey, known: &Known| is_listed(key, known) && !known.is_code;
        let next = |chain: &Chain| next_list((chain, me), stays, Vec::new(), vec![listed(&code)]);
        if let Err(failure) = own.change(speaker, None, next).await {
            return shown_anyway(Some(&code), failure);
        }
        let key = code.keys().public_key();
        let words = std::iter::once(in_words(&code)).chain(still_voting(&own.chain, &old));
        let told = Told::new(
            json!({"code": code.to_string(), "key": key.to_hex()}),
            words.collect::<Vec<_>>().join("\n"),
        );
        Ok(Told { failure: room_keys::share_with(speaker, key).await.err(), ..told })
    }
}

impl Recover {
    pub(crate) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        check_folder(speaker)?;
        if stdin().is_terminal() {
            note("Type your recovery code:");
        }
        let code = RecoveryCode::parse(&typed_line().await).ok_or_else(|| Failure::usage(NOT_YOURS))?;
        let mut own = of_code(speaker, &code).await?;
        let here = Speaker::new(speaker.folder.clone(), Some(own.told.name.clone()));
        let fresh = self.new_code.then(RecoveryCode::generate);
        let codes = (&code, fresh.as_ref());
        let here = match self.list_old_key(&here, &mut own, codes).await {
            Ok(true) => arrival::settle(&here, &mut own).map(|()| here)?,
            Err(failure) => return shown_anyway(codes.1, failure),
            Ok(false) => {
                let arrival = Arrival::new(speaker, &own.told.name, &self.label)?;
                match self.list(&arrival.speaker, &mut own, arrival.listed.clone(), codes).await {
                    Ok(()) => arrival.done(&mut own)?,
                    Err(failure) => return shown_anyway(codes.1, arrival.failed(failure)),
                }
            }
        };
        let mut taken = room_keys::recovered(&here, code.keys().public_key(), &code.decryption_key()).await;
        if let Some(fresh) = &fresh {
            taken = taken.and(room_keys::share_with(&here, fresh.keys().public_key()).await);
        }
        Ok(Told { failure: taken.err(), ..welcome(&own, here.sender()?.key(), fresh.as_ref()) })
    }

    /// Says whether a key that is here already is listed now. It stays as old as it is.
    async fn list_old_key(
        &self,
        here: &Speaker,
        own: &mut Own,
        codes: (&RecoveryCode, Option<&RecoveryCode>),
    ) -> Result<bool, Failure> {
        let Some(key) = here.sender().map(|sender| sender.key()).ok().filter(|key| own.chain.ever_had(key))
        else {
            return Ok(false);
        };
        let is_listed = |key: &PublicKey| own.chain.listed().any(|(listed, _)| listed == key);
        let (was_listed, is_code_listed) = (is_listed(&key), is_listed(&codes.0.keys().public_key()));
        let keeps_all = !self.alone || own.chain.listed().count() == 2;
        // Somebody tries their code out.
        if was_listed && is_code_listed && keeps_all && codes.1.is_none() {
            return Ok(true);
        }
        match self.list(here, own, Listed::again(key), codes).await {
            Err(failure) if !was_listed && failure.is_refusal(DeviceRefusal::Outvoted.code()) => Ok(false),
            done => done.map(|()| true),
        }
    }

    /// The code signs a list with this device, which sends it.
    async fn list(
        &self,
        here: &Speaker,
        own: &mut Own,
        device: Listed,
        (code, fresh): (&RecoveryCode, Option<&RecoveryCode>),
    ) -> Result<(), Failure> {
        let keys = code.keys();
        let paper = keys.public_key();
        let stays = |key: &PublicKey, known: &Known| !self.alone && is_listed(key, known) && *key != paper;
        let next = |chain: &Chain| {
            let code = fresh.map_or_else(|| Listed::again(paper), listed);
            chain.next(stays, vec![device.clone()], vec![code]).map_err(|_| {
                Failure::rejected(
                    "your list of devices is full: `outvote chat recover --alone` removes all others",
                )
            })
        };
        own.change(here, Some(&keys), next).await.map(drop)
    }
}

/// Whose code it is, with their lists.
async fn of_code(speaker: &Speaker, code: &RecoveryCode) -> Result<Own, Failure> {
    let reader = speaker.reader_with(&code.keys()).await?;
    let Some(told) = reader.own_devices().await? else {
        let is_early = reader.rules().await? < DEVICE_RULES;
        return Err(if is_early {
            not_yet()
        } else {
            Failure::rejected(format!("{NOT_YOURS}; or it is for another chat"))
        });
    };
    let mut chain = Chain::new(told.person);
    catch_up(speaker, &reader, &mut chain, told.number).await?;
    Ok(Own { told, chain, seen: (0, 0) })
}

fn welcome(Own { told, chain, .. }: &Own, me: PublicKey, fresh: Option<&RecoveryCode>) -> Told {
    let mut lines = vec![format!("welcome back, {}", escape_name(&told.name))];
    let others: Vec<_> =
        chain.listed().filter(|(key, known)| **key != me && !known.is_code).map(|(key, _)| *key).collect();
    if !others.is_empty() {
        lines.push(format!(
            "you also have {}. Lost? `outvote chat devices remove DEVICE`",
            called(chain, &others)
        ));
    }
    lines.extend(fresh.map(in_words));
    let code = fresh.map(ToString::to_string);
    Told::new(
        json!({"name": told.name, "person": told.person.to_hex(), "device": me.to_hex(), "code": code}),
        lines.join("\n"),
    )
}
