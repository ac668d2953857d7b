//! Queries about device lists, pairing offers and the user to whom a key belongs.

use super::Result;
use super::caller::Caller;
use crate::formats::{
    ChatAnswer, ChatQuestion, DeviceKeyStatus, DeviceRefusal, KeyUsed, ListsAfter, OfferView, OwnDevices,
    PersonDevices, Refusal,
};
use crate::injected_bugs;
use crate::keys::{self, DeviceRecordKind};
use crate::state::{Records, record};
use outvote_sdk::PublicKey;

/// A response with device lists is cut off once it reaches this many bytes.
const LISTS_BYTES: usize = 512 * 1024;

/// G36: maps the key that signed a query to its user. G45: a recovery code or a revoked key may
/// query only its own user's device lists.
pub(super) fn caller(
    key: PublicKey,
    query: &ChatQuestion,
    state: Records<'_>,
) -> std::result::Result<Caller, Refusal> {
    let device = if state.rules()?.has_devices() { state.device(&key)? } else { None };
    let Some(device) = device else { return Ok(Caller(Some(key), Some(key))) };
    let is_about_lists = match query {
        ChatQuestion::Rules {} | ChatQuestion::MyDevices {} => true,
        ChatQuestion::Devices { people } => people.iter().all(|asked| asked.person == device.person),
        _ => false,
    };
    if is_about_lists
        || device.standing() == DeviceKeyStatus::Device
        || injected_bugs::is_on("devices-alone-read")
    {
        Ok(Caller(Some(device.person), Some(key)))
    } else {
        Err(Refusal::Device(DeviceRefusal::Revoked))
    }
}

/// Checks that the caller is a registered user. Device lists and their labels are never public,
/// even in the demo.
fn check_is_person(caller: Caller, state: Records<'_>) -> std::result::Result<(), Refusal> {
    let person = caller.0.ok_or(Refusal::SignatureMissing)?;
    state.identity(&person)?.map(drop).ok_or(Refusal::NotRegistered)
}

pub(super) fn lists(caller: Caller, asked: &[ListsAfter], state: Records<'_>) -> Result {
    check_is_person(caller, state)?;
    let mut people = Vec::new();
    let mut bytes = 0;
    for &ListsAfter { person, after } in asked {
        state.identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
        let head = state.list_head(&person)?;
        let mut received =
            PersonDevices { person, number: head.number, lists: Vec::new(), encryption_keys: Vec::new() };
        for before in after..head.number {
            if bytes >= LISTS_BYTES {
                people.push(received);
                return Ok(ChatAnswer::Devices { people });
            }
            let row = state.0.get(&keys::device_list(&person, before + 1)).ok_or(Refusal::StateDamaged)?;
            bytes += row.len();
            received.lists.push(record(&row)?);
        }
        for row in head
            .listed
            .iter()
            .filter_map(|key| state.0.get(&keys::of_devices(DeviceRecordKind::EncryptionKey, key)))
        {
            bytes += row.len();
            received.encryption_keys.push(record(&row)?);
        }
        people.push(received);
        if bytes >= LISTS_BYTES {
            break;
        }
    }
    Ok(ChatAnswer::Devices { people })
}

pub(super) fn mine(caller: Caller, state: Records<'_>) -> Result {
    let key = caller.1.ok_or(Refusal::SignatureMissing)?;
    let device = state.device(&key)?.ok_or(Refusal::NotRegistered)?;
    let person = device.person;
    let standing = device.standing();
    let listing = state.devices_of(&person)?;
    // A key with no recorded use is reported as last used at the user's registration or the last
    // rules upgrade, whichever is later.
    let identity = state.identity(&person)?.ok_or(Refusal::StateDamaged)?;
    let earliest = identity.since.max(state.rules()?.since);
    let used =
        listing.keys.iter().map(|listed| KeyUsed { key: listed.key, time_us: listed.used.max(earliest).0 });
    let name = identity.name;
    let number = listing.number;
    let ballots = state.ballots(&person)?;
    Ok(ChatAnswer::MyDevices {
        own: OwnDevices { person, name, standing, number, used: used.collect(), ballots },
    })
}

/// G42: returns a pairing offer only to the holder of its pairing code and to the user who made it.
pub(super) fn offer(caller: Caller, key: &PublicKey, state: Records<'_>) -> Result {
    let now = state.time()?;
    let offer = state.offer(key)?.filter(|offer| {
        (caller.1 == Some(*key) || caller.0 == Some(offer.person))
            && (offer.answer.is_some() || now < offer.until)
    });
    let Some(offer) = offer else { return Ok(ChatAnswer::Offer { offer: None }) };
    let person = offer.person;
    let name = state.name_of(&offer.person)?;
    let view = OfferView { person, name, by: offer.by, until_us: offer.until.0, answer: offer.answer };
    Ok(ChatAnswer::Offer { offer: Some(view) })
}

pub(super) fn users_for_caller(caller: Caller, keys: &[PublicKey], state: Records<'_>) -> Result {
    check_is_person(caller, state)?;
    people_of(keys, state)
}

pub(super) fn people_of(keys: &[PublicKey], state: Records<'_>) -> Result {
    let people = keys.iter().map(|key| state.person_of(key)).collect::<std::result::Result<_, _>>()?;
    Ok(ChatAnswer::UsersOfKeys { people })
}
