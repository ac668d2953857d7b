//! Counts the votes of a poll.

use crate::formats::{Content, EntryView, PollContent, Vote};
use outvote_sdk::PublicKey;
use std::collections::BTreeMap;

/// G81, G82: returns each choice's voters in the order in which they chose it, so the first of them
/// have its places. `votes` are the decrypted entries of the poll at `index`, in the order of their
/// indices. Each voter is represented by the vote with which they chose. A notice among the votes
/// frees the place of a user who has left the room.
#[must_use]
pub fn tally<'a>(poll: &PollContent, index: u64, votes: &'a [EntryView]) -> Vec<Vec<&'a EntryView>> {
    let mut standing: BTreeMap<PublicKey, (usize, &EntryView)> = BTreeMap::new();
    let is_in_time = |entry: &&EntryView| poll.deadline().is_none_or(|deadline| entry.time_us < deadline.0);
    for entry in votes.iter().filter(is_in_time) {
        if let Some(person) = Content::departure(&entry.content) {
            standing.retain(|voter, (choice, _)| *voter != person || poll.choices()[*choice].places == 0);
            continue;
        }
        let Some(vote) = Vote::read(&entry.notify, &entry.content).filter(|vote| vote.poll == index) else {
            continue;
        };
        let earlier = standing.get(&entry.key).map(|(choice, _)| *choice);
        match vote.choice.map(usize::from) {
            None => drop(standing.remove(&entry.key)),
            Some(choice) if choice < poll.choices().len() && earlier != Some(choice) => {
                standing.insert(entry.key, (choice, entry));
            }
            Some(_) => {}
        }
    }
    let mut standing: Vec<_> = standing.into_values().collect();
    standing.sort_unstable_by_key(|(_, entry)| entry.index);
    let voters = |at| standing.iter().filter(|(choice, _)| *choice == at).map(|(_, entry)| *entry).collect();
    (0..poll.choices().len()).map(voters).collect()
}
