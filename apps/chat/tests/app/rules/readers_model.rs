//! Plays random joins, invitations, removals, bans, edits and deletions in unencrypted rooms. After
//! each step, it compares what every user can read with a model. `sealed/model` does the same for
//! encrypted rooms, their history and their users' devices.

use super::guests::{arrive, town};
use super::town::{DAY_US, Town, person, text};
use outvote_chat::{ChatAnswer, ChatOperation, Content, NEWEST_RULES};
use outvote_sdk::{Digest, KeyPair};
use std::collections::{BTreeMap, BTreeSet};

const ROOMS: [&str; 4] = ["attic", "garden", "lobby", "pond"];
const USERS: [u8; 3] = [10, 11, 12];
const STEPS: u64 = 60;

/// A room and a user.
type Place = (&'static str, u8);

/// The rules of reading, as a user would state them. Only `attic` is private.
#[derive(Default)]
struct Model {
    invited: BTreeSet<Place>,
    banned: BTreeSet<Place>,
    /// The author and the current text of each message, by its room and index.
    messages: BTreeMap<(&'static str, u64), (u8, String)>,
}

impl Model {
    fn may_read(&self, (room, user): Place) -> bool {
        let has = |set: &BTreeSet<Place>, room| set.contains(&(room, user));
        if room == "attic" {
            return has(&self.invited, room);
        }
        (has(&self.invited, room) || has(&self.invited, "lobby"))
            && !has(&self.banned, room)
            && !has(&self.banned, "lobby")
    }

    fn may_be_invited(&self, (room, user): Place) -> bool {
        !self.banned.contains(&(room, user)) && (room == "attic" || !self.banned.contains(&("lobby", user)))
    }

    fn texts(&self, place: Place) -> Option<BTreeSet<String>> {
        let in_room = self.messages.iter().filter(|((room, _), _)| *room == place.0);
        self.may_read(place).then(|| in_room.map(|(_, (_, text))| text.clone()).collect())
    }
}

/// Returns every text in the entries that a user gets, whether or not a client would show it.
fn readable_texts(town: &Town, user: &KeyPair, room: &str) -> Option<BTreeSet<String>> {
    let text_of = |content: Content| match content {
        Content::Text { text, .. } | Content::Edit { text, .. } => Some(text),
        _ => None,
    };
    let entries = town.entries(user, room).ok()?;
    Some(entries.iter().filter_map(|entry| text_of(Content::read(&entry.content)?)).collect())
}

/// Applies one random action to the chat and the model. Fails if only one of them allows it.
fn step(town: &mut Town, model: &mut Model, draw: [u8; 32], words: String) -> Result<(), String> {
    let place @ (room, number) = (ROOMS[usize::from(draw[0] % 4)], USERS[usize::from(draw[1] % 3)]);
    let ada = person(1);
    let user = person(number);
    let message = model.messages.iter().nth(usize::from(draw[2]) % model.messages.len().max(1));
    let message = message.map(|(&(room, index), (author, _))| (room, index, *author));
    let (outcome, is_allowed) = match (draw[3] % 16, message) {
        (0 | 1, _) => {
            let is_allowed = model.may_be_invited(place);
            model.invited.extend(is_allowed.then_some(place));
            (town.invite(&ada, room, &user), is_allowed)
        }
        // A link has no effect for somebody who can use the room already.
        (2, _) if !model.may_read(place) && model.may_be_invited(place) => {
            let link = town.link(&ada, room)?;
            model.invited.insert(place);
            (town.come_by(&link, &user, ""), true)
        }
        (3, _) => (town.join(&user, room), model.may_read(place)),
        (4, _) if town.leave(&user, room).is_ok() => {
            model.invited.retain(|other| *other != place || room != "attic");
            return Ok(());
        }
        (5 | 6, _) if model.invited.remove(&place) => (town.remove(&ada, room, &user), true),
        (7, _) => {
            model.banned.insert(place);
            model.invited.retain(|other| *other != place || room != "attic");
            (town.ban(&ada, room, &user), true)
        }
        (8, _) if !model.banned.is_empty() => {
            town.wait(DAY_US);
            model.banned.clear();
            return Ok(());
        }
        (9 | 10, Some((room, index, author))) if is_recent(town, room, index) => {
            let is_allowed = model.may_read((room, author));
            model.messages.extend(is_allowed.then(|| ((room, index), (author, words.clone()))));
            (town.say(&person(author), room, &Content::Edit { index, text: words }), is_allowed)
        }
        (11, Some((room, index, _))) => {
            model.messages.remove(&(room, index));
            (town.act(&ada, &ChatOperation::HideMessage { room: room.into(), index }), true)
        }
        _ => {
            let posted = town.say(&user, room, &text(&words));
            if let Ok(ChatAnswer::Posted { index, .. }) = posted {
                model.messages.insert((room, index), (number, words));
            }
            (posted, model.may_read(place))
        }
    };
    if outcome.is_ok() == is_allowed { Ok(()) } else { Err(format!("access: {place:?} got {outcome:?}")) }
}

fn is_recent(town: &Town, room: &str, index: u64) -> bool {
    let entries = town.entries(&town.ada, room).unwrap();
    entries.iter().any(|entry| entry.index == index && town.sandbox.context.time.0 < entry.time_us + DAY_US)
}

/// Returns the first difference between the chat and the model.
fn play(version: u16, seed: u64) -> Result<(), String> {
    let mut town = town(version);
    let mut model = Model::default();
    for (user, room) in USERS.into_iter().zip(["lobby", "lobby", "garden"]) {
        arrive(&mut town, user, room);
        model.invited.insert((room, user));
    }
    let users = USERS.map(|number| (number, person(number)));
    for count in 0..STEPS {
        step(&mut town, &mut model, Digest::of_canonical(&(seed, count)).0, format!("text {count}"))?;
        for (room, (number, user)) in
            ROOMS.iter().flat_map(|room| users.iter().map(move |user| (*room, user)))
        {
            let found = readable_texts(&town, user, room);
            let expected = model.texts((room, *number));
            if found != expected {
                let kind = if found.is_some() == expected.is_some() { "texts" } else { "access" };
                return Err(format!(
                    "{kind}: in step {count}, {number} reads {found:?} in {room}, not {expected:?}"
                ));
            }
        }
    }
    Ok(())
}

// G12, G17, G28, G29, G87, G88, G93
#[test]
#[ignore = "slow"]
fn every_user_reads_exactly_what_the_model_allows() {
    for seed in 0..20 {
        assert_eq!(play(NEWEST_RULES, seed), Ok(()), "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn the_model_finds_both_leaks_of_rules_version_11() {
    for kind in ["texts", "access"] {
        assert!((0..200).any(|seed| play(11, seed).is_err_and(|found| found.starts_with(kind))), "{kind}");
    }
}
