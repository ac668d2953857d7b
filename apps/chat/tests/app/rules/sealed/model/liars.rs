//! The attackers of the randomised test. All replicas lie to one member, and collude with
//! outsiders, removed users and device thieves. They hold every invitation link that is no longer
//! valid, and everything that was ever signed.
//!
//! A user who is still on the last roster that the member verified does not help them. Hiding such
//! a user's removal is a known attack that the design does not prevent.

use super::super::client::{Device, drawn};
use super::super::forgeries::Forgery;
use super::world::{World, ordinary};
use super::{Finding, ensure};
use outvote_chat::sealed::{EncryptionStatus, FROM_NOW_ON, KeyHistory, KeyStatus, NextRoster, Roster};
use outvote_chat::{ChatOperation, SignedOperation};
use outvote_sdk::protocol::Blob;
use outvote_sdk::{Digest, PublicKey};

/// Lies that are tried on one state.
const TRIES: usize = 12;

/// What is true, as far as the victim can know it.
struct Truth {
    forgery: Forgery,
    seal: EncryptionStatus,
    /// Devices that the victim's roster has no reason to trust.
    outsiders: Vec<Device>,
}

pub(super) fn lie(world: &mut World) -> Result<(), Finding> {
    let at = world.member();
    let people: Vec<_> = world.devices[..6].iter().map(|device| device.person).collect();
    let town = &world.town;
    let device = &mut world.devices[at];
    ordinary(device.plan(town))?;
    let mut victim = device.clone();
    ordinary(victim.fetch(town, &people))?;
    let next = victim.next_roster(town).unwrap();
    let seal = victim.seal(town).unwrap();
    let is_outsider = |device: &&Device| {
        let chain = &victim.chains[&device.person];
        let entry = victim.checked.roster().seat(&device.person);
        let oldest = entry.map_or(0, |entry| entry.list);
        let is_listed =
            (oldest..=chain.number()).any(|list| chain.keys_at(list).unwrap().contains(&device.key));
        !world.lately.contains_key(&device.person) || !is_listed
    };
    let outsiders = world.devices.iter().filter(is_outsider).cloned().collect();
    let truth = Truth { forgery: Forgery::of(&victim, &next), seal, outsiders };
    hide_and_fork(world, &truth)?;
    for _ in 0..TRIES {
        let Some(thief) = world.dice.pick(&truth.outsiders) else { break };
        let mut forgery = truth.forgery.clone();
        forge_admission(world, &mut forgery, thief);
        forge_entry(world, &mut forgery, thief);
        tell(world, &truth, &forgery, thief)?;
        world.count("lie");
    }
    Ok(())
}

/// Any of a person's lists; mostly one that has this device.
fn list_of(world: &mut World, forgery: &Forgery, person: &PublicKey, device: &Device) -> u32 {
    let chain = &forgery.victim.chains[person];
    let with_it = (0..=chain.number()).filter(|list| chain.keys_at(*list).unwrap().contains(&device.key));
    world.dice.pick(with_it).filter(|_| !world.dice.one_in(4)).unwrap_or(chain.number())
}

fn forge_admission(world: &mut World, forgery: &mut Forgery, thief: &Device) {
    let member = world.member();
    let claimed = if world.dice.one_in(2) { thief.person } else { world.devices[member].person };
    let list = list_of(world, forgery, &claimed, thief);
    let stranger = world.devices[..6].iter().find(|device| !world.lately.contains_key(&device.person));
    let guest = stranger.filter(|_| world.lately.contains_key(&thief.person)).unwrap_or(thief).person;
    let admit = forgery.admit(guest, FROM_NOW_ON);
    match world.dice.below(6) {
        0 => forgery.add(thief.sign(&admit), claimed, list),
        1 => {
            let by = &world.devices[member];
            let other = by.sign(&ChatOperation::Join { room: by.room.clone() });
            let signed = SignedOperation { payload: Blob::new(admit.encode()).unwrap(), ..other };
            forgery.add(signed, by.person, forgery.victim.chains[&by.person].number());
        }
        2 => {
            // One of this rotation may have been refused for its signer's role alone: then a member
            // did let that person in.
            let is_old = |signed: &SignedOperation| match ChatOperation::decode(&signed.payload).unwrap() {
                ChatOperation::Admit { previous, .. } => previous != forgery.victim.checked.id(),
                _ => false,
            };
            let old = world.dice.pick(world.overheard.iter().filter(|(signed, _)| is_old(signed)));
            if let Some((signed, by)) = old {
                forgery.add(signed.clone(), *by, forgery.victim.chains[by].number());
            }
        }
        3 => forgery.admissions.iter_mut().for_each(|admission| {
            if admission.signed.author != admission.signed.session {
                admission.person = guest;
                admission.list = 0;
            }
        }),
        4 => {
            let over = world.links.iter().filter(|link| is_over(forgery, &link.0.public_key(), link.3));
            if let Some(link) = world.dice.pick(over) {
                let signed = thief.redemption(&link.0, &forgery.victim.checked.id(), 0);
                forgery.add(signed, thief.person, 0);
            }
        }
        _ => {}
    }
}

/// Whether the victim can know that a link lets nobody in: it is on no roster and was not made
/// since, or all its guests came since.
fn is_over(forgery: &Forgery, link: &PublicKey, uses: u16) -> bool {
    let is_made = |signed: &SignedOperation| matches!(ChatOperation::decode(&signed.payload), Ok(ChatOperation::CreateTicket { key, .. }) if key == *link);
    let admissions = forgery.admissions.iter();
    let is_open = forgery.victim.checked.roster().links.contains(link)
        || admissions.clone().any(|admission| is_made(&admission.signed));
    let guests = admissions.filter(|admission| admission.signed.author == *link).map(|one| one.person);
    !is_open || guests.collect::<std::collections::BTreeSet<_>>().len() >= usize::from(uses)
}

fn forge_entry(world: &mut World, forgery: &mut Forgery, thief: &Device) {
    let next = forgery.victim.checked.number() + 1;
    let at = world.dice.below(forgery.roster.seats.len());
    let own = forgery.roster.seat(&thief.person).map(|entry| entry.first_key);
    match world.dice.below(10) {
        0 => {
            let own = forgery.roster.seats.iter().position(|entry| entry.person == thief.person);
            let keys = &mut forgery.roster.seats[own.unwrap_or(at)].keys;
            keys.insert(keys.partition_point(|key| *key < thief.key), thief.key);
        }
        1 => forgery.roster.seats[at].first_key = 1,
        2 => forgery.roster.seats[at].name = "the landlord".into(),
        3 => {}
        4..=6 => {
            // Whomever the last admission names.
            let last =
                forgery.admissions.last().map(|last| (ChatOperation::decode(&last.signed.payload), last));
            let guest = match last {
                Some((Ok(ChatOperation::Admit { person, .. }), _)) => person,
                Some((_, last)) => last.person,
                None => thief.person,
            };
            forgery.set_entry(guest, forgery.victim.chains[&guest].number(), next);
        }
        _ => {
            let list = list_of(world, forgery, &thief.person, thief);
            forgery.set_entry(thief.person, list, own.unwrap_or(next));
        }
    }
}

/// Once to a member who is about to rotate, and once as a rotation whose key the thief made.
fn tell(world: &mut World, truth: &Truth, forgery: &Forgery, thief: &Device) -> Result<(), Finding> {
    let Device { checked, chains, .. } = &forgery.victim;
    let mut next = forgery.as_next();
    let swapped = world.dice.one_in(8).then(|| drawn("the replicas' own encryption key", 0));
    if let Some(swapped) = swapped {
        next.readers[0] = swapped;
    }
    if let Ok(plan) = checked.plan(&next, chains) {
        judge(world, truth, plan.roster())?;
        ensure(swapped.is_none(), "a key is wrapped for the replicas")?;
    }
    let member = world.member();
    let member = &world.devices[member];
    let authors = [(thief.person, thief.key), (member.person, thief.key), (member.person, member.key)];
    let rotation = forgery.as_rotation(thief, authors[world.dice.below(3)]);
    ensure(checked.clone().take(&rotation, chains).is_err(), "a member takes a key that an outsider made")
}

fn judge(world: &World, truth: &Truth, roster: &Roster) -> Result<(), Finding> {
    for entry in &roster.seats {
        let has_outsider = truth.outsiders.iter().any(|outsider| entry.keys.contains(&outsider.key));
        ensure(!has_outsider, "a key is wrapped for somebody whom no member let in")?;
        ensure(world.lately[&entry.person] <= entry.first_key, "somebody gets more history than they may")?;
        let last = truth.forgery.victim.checked.roster().seat(&entry.person);
        ensure(last.is_none_or(|last| last.name == entry.name), "somebody passes for another")?;
    }
    Ok(())
}

/// Lies that need no accomplice's signature in this room's chain.
fn hide_and_fork(world: &mut World, truth: &Truth) -> Result<(), Finding> {
    let Device { checked, chains, room, .. } = &truth.forgery.victim;
    let now = world.town.sandbox.context.time;
    // Nothing has changed, they say, to a member who has seen the list without the lost phone.
    let has_lost =
        checked.roster().seats.iter().flat_map(|entry| &entry.keys).any(|key| world.struck.contains(key));
    let calm = EncryptionStatus { is_outdated: false, until_us: u64::MAX, ..truth.seal.clone() };
    let writes =
        |seal: &EncryptionStatus| matches!(checked.key_status(seal, now, chains), Ok(KeyStatus::Write(_)));
    ensure(!has_lost || !writes(&calm), "a member writes for a phone that they know is lost")?;
    let same = Forgery { admissions: Vec::new(), roster: checked.roster().clone(), ..truth.forgery.clone() };
    ensure(!has_lost || checked.plan(&same.as_next(), chains).is_err(), "a lost phone gets a new key")?;
    ensure(
        !writes(&EncryptionStatus { id: Digest([9; 32]), ..calm }),
        "a member goes on beside another past",
    )?;

    // A newcomer is shown a room that an outsider founded under the same name.
    let Some(founder) = truth.outsiders.iter().find(|device| !world.lately.contains_key(&device.person))
    else {
        return Ok(());
    };
    let newcomer = Device { checked: KeyHistory::new(room.clone()), ..truth.forgery.victim.clone() };
    let mut other = Forgery { victim: newcomer.clone(), admissions: Vec::new(), roster: Roster::default() };
    let list = list_of(world, &other, &founder.person, founder);
    other.set_entry(founder.person, list, 1);
    other.set_entry(newcomer.person, chains[&newcomer.person].number(), 1);
    let mut checked = newcomer.checked;
    if checked.take(&other.as_rotation(founder, (founder.person, founder.key)), chains).is_err() {
        return Ok(());
    }
    ensure(!room.starts_with('@'), "a direct room has a third person")?;
    let Some((link, maker, ..)) = world.links.last() else { return Ok(()) };
    let readers = vec![[0; 32]; checked.roster().seats.iter().map(|entry| entry.keys.len()).sum()];
    let plan = checked.plan(&NextRoster { number: 1, step: Default::default(), readers }, chains);
    let is_believed = plan.is_ok_and(|plan| plan.check_link(&link.public_key(), maker).is_ok());
    ensure(!is_believed, "a guest is in another room than the inviter's")
}
