//! Creates recovery codes, and restores a user's name with one.

use super::arrival::{self, Arrival, Label, check_folder};
use super::own::{DEVICE_RULES, Own, called, catch_up, is_listed, kept, lie, next_list};
use super::removing::still_voting;
use super::{input, room_keys};
use crate::answers::not_yet;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::Args;
use outvote_chat::devices::{Chain, CodeOwner, DeviceRefusal, Known, Listed, RecoveryCode};
use outvote_chat::terminal::escape_name;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::{PublicKey, WallTime};
use serde_json::json;

const NOT_YOURS: &str = "that is not your code: compare it with your paper. It has 28 letters and digits";
pub(super) const OLDER_CODE: &str = "Your recovery code was made by an older version of Outvote. It works, but it cannot \
    detect replicas that conspire to restore the wrong person. Replace it with `outvote chat devices code`.";

/// Creates a recovery code, which restores your name, rooms and messages if you lose all your
/// devices.
///
/// The code is shown only once and is not stored anywhere. It replaces your previous code.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices code")]
pub(super) struct Code {}

/// Gets your name back with your recovery code.
///
/// The code is read from standard input (at most 64 KiB), so that it stays out of your shell's
/// history. It may span several lines. All your devices are notified.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat recover\n         outvote chat recover --alone < code.txt")]
pub(crate) struct Recover {
    /// Also removes all your other devices and recovery codes. Use this after a theft.
    #[arg(long)]
    alone: bool,
    /// Cancels this code permanently and shows a new one. Use this if somebody else may have seen
    /// the code.
    #[arg(long)]
    new_code: bool,
    #[command(flatten)]
    label: Label,
}

fn in_words(code: &RecoveryCode) -> String {
    format!(
        "{code}\nKeep this recovery code on paper. Anyone who finds it could become you, so it is shown only now."
    )
}

/// G40: warns if the new code cannot override a thief yet.
fn too_young(chain: &Chain, code: &RecoveryCode) -> Option<String> {
    let is_ready = chain.key(&code.keys().public_key()).is_some_and(|known| known.votes_at_once);
    (!is_ready).then(|| {
        "The code restores your name from now on, but it protects you against a thief only after seven days. Until \
         then, anyone who steals one of your devices can remove the code for good."
            .into()
    })
}

/// Shows the new code even if its device list is still pending. That list will be sent later, and
/// the code is not stored anywhere else.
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
        let next =
            |chain: &Chain| next_list((chain, me), stays, Vec::new(), vec![code.listed(&chain.person())]);
        if let Err(failure) = own.change(speaker, None, next).await {
            return shown_anyway(Some(&code), failure);
        }
        let key = code.keys().public_key();
        let now = WallTime(speaker.cluster_now_us().await);
        let words = std::iter::once(in_words(&code))
            .chain(too_young(&own.chain, &code))
            .chain(still_voting(&own.chain, &old, now));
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
        let code = input::recovery_code().await?.ok_or_else(|| Failure::usage(NOT_YOURS))?;
        let mut own = of_code(speaker, &code).await?;
        let here = Speaker::new(speaker.folder.clone(), Some(own.told.name.clone()));
        if self.alone {
            announce_removal(&here, &own.chain, &code);
        }
        let fresh = self.new_code.then(RecoveryCode::generate);
        let codes = (&code, fresh.as_ref());
        let here = match self.list_old_key(&here, &mut own, codes).await {
            Ok(true) => arrival::settle(&here, &mut own).map(|()| here)?,
            Err(failure) => return shown_anyway(codes.1, failure),
            Ok(false) => {
                let arrival = Arrival::new(speaker, (&own.told.person, &own.told.name), &self.label)?;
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

    /// Adds this directory's existing key to the device list again, if the user ever had that key.
    /// Returns true if the key is now listed. Reusing the key preserves its age, which counts in
    /// recovery overrides.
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
        // Nothing needs to change: the user is only testing the code.
        if was_listed && is_code_listed && keeps_all && codes.1.is_none() {
            return Ok(true);
        }
        match self.list(here, own, Listed::again(key), codes).await {
            Err(failure) if !was_listed && failure.is_refusal(DeviceRefusal::Outvoted.code()) => Ok(false),
            done => done.map(|()| true),
        }
    }

    /// Signs a device list that includes `device` with the recovery code, and submits it from that
    /// device.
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
            let code = fresh.map_or_else(|| Listed::again(paper), |code| code.listed(&chain.person()));
            chain.next(stays, vec![device.clone()], vec![code]).map_err(|_| {
                Failure::rejected(
                    "you have reached the limit of 8 devices: remove one with `outvote chat devices remove` on another device, or \
                     remove all others with `outvote chat recover --alone`",
                )
            })
        };
        own.change(here, Some(&keys), next).await.map(drop)
    }
}

/// Names the devices and codes that `--alone` is about to remove.
fn announce_removal(here: &Speaker, chain: &Chain, code: &RecoveryCode) {
    let staying = [Some(code.keys().public_key()), here.sender().ok().map(|sender| sender.key())];
    let removed: Vec<_> =
        chain.listed().map(|(key, _)| *key).filter(|key| !staying.contains(&Some(*key))).collect();
    if !removed.is_empty() {
        note(&format!("These will lose access to your name: {}", called(chain, &removed)));
    }
}

/// Finds the code's owner, and verifies their device lists.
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
    // K2: lists that were verified in this directory before are never undone.
    let here = Speaker::new(speaker.folder.clone(), Some(told.name.clone()));
    let known = kept(&here).map(|(chain, _)| chain).filter(|chain| chain.person() == told.person);
    let mut chain = known.unwrap_or_else(|| Chain::new(told.person));
    catch_up(speaker, &reader, &mut chain, told.number).await?;
    match code.owner(&chain) {
        CodeOwner::Proven => {}
        CodeOwner::Unproven => note(OLDER_CODE),
        _ => {
            return Err(lie(
                "the replicas claim that this recovery code belongs to a person who did not make it",
            ));
        }
    }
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
    lines.extend(fresh.and_then(|code| too_young(chain, code)));
    let code = fresh.map(ToString::to_string);
    Told::new(
        json!({"name": told.name, "person": told.person.to_hex(), "device": me.to_hex(), "code": code}),
        lines.join("\n"),
    )
}
