//! Fetches users' device lists, and verifies their signatures (K2, K6).

use super::Device;
use super::keyring::Hex;
use super::look::{behind, lie};
use crate::answers::misfit;
use outvote_chat::devices::{Broken, Chain, MAX_PEOPLE_ASKED};
use outvote_chat::sealed::Chains;
use outvote_chat::{ChatAnswer, ChatQuestion};
use outvote_command::failure::Failure;
use outvote_types::{BoundedVec, PublicKey};
use std::collections::BTreeSet;

/// Returns true if `chain` has every device list of `known`, and no older encryption key.
fn supersedes(chain: &Chain, known: &Chain) -> bool {
    let has_lists = (0..=known.number()).all(|number| chain.keys_at(number) == known.keys_at(number));
    has_lists && known.keys().all(|(key, old)| chain.key(key).is_some_and(|new| new.version >= old.version))
}

impl Device {
    /// Returns the locally verified device lists of one user.
    pub(super) fn lists(&self, person: &PublicKey) -> Chain {
        let known = self.keyring.read(|kept| kept.lists.get(&person.to_hex()).and_then(Hex::read));
        known.unwrap_or_else(|| Chain::new(*person))
    }

    /// Returns the locally verified device lists of all known users.
    pub(super) fn chains(&self) -> Chains {
        let chains: Vec<Chain> =
            self.keyring.read(|kept| kept.lists.values().filter_map(Hex::read).collect());
        chains.into_iter().map(|chain| (chain.person(), chain)).collect()
    }

    /// Returns the name of a participant in an encrypted direct message room who has no encryption
    /// key on any device.
    pub(crate) async fn sleeper(&self, room: &str) -> Option<String> {
        let is_asleep =
            |person| self.lists(person).listed().all(|(_, known)| known.encryption_key == [0; 32]);
        let checked = Some(room).filter(|room| room.starts_with('@')).map(|room| self.checked(room))?;
        let seat = checked.roster().seats.iter().find(|seat| is_asleep(&seat.person))?;
        self.fetch_lists([seat.person].into()).await.ok()?;
        is_asleep(&seat.person).then(|| seat.name.clone())
    }

    /// Fetches and verifies any new device lists of these users.
    pub(super) async fn fetch_lists(&self, people: BTreeSet<PublicKey>) -> Result<(), Failure> {
        let (mut wanted, mut done): (Vec<Chain>, _) =
            (people.iter().map(|one| self.lists(one)).collect(), Vec::new());
        while !wanted.is_empty() {
            let people =
                BoundedVec::truncated(wanted.iter().take(MAX_PEOPLE_ASKED).map(Chain::wanted).collect());
            let (ChatAnswer::Devices { people }, _) =
                self.reader.ask(&ChatQuestion::Devices { people }).await?
            else {
                return Err(misfit());
            };
            // The replicas truncate long responses, so count the chains that arrived completely.
            let (mut whole, mut has_moved) = (0, false);
            for (chain, told) in wanted.iter_mut().zip(&people) {
                let before = chain.number();
                chain.extend(told, &self.reader.clusters).map_err(|broken| match broken {
                    Broken::Older => behind(),
                    broken => lie(&format!("Something is wrong: {broken}.")),
                })?;
                has_moved |= chain.number() > before;
                if chain.number() < told.number {
                    break;
                }
                whole += 1;
            }
            if whole == 0 && !has_moved {
                return Err(misfit());
            }
            done.extend(wanted.drain(..whole));
        }
        done.retain(|chain| *chain != self.lists(&chain.person()));
        if done.is_empty() {
            return Ok(());
        }
        self.keyring.cache(|kept| {
            for chain in done {
                let known = kept.lists.entry(chain.person().to_hex()).or_default();
                // Another process may have stored something newer meanwhile.
                if known.read::<Chain>().is_none_or(|known| supersedes(&chain, &known)) {
                    *known = Hex::of(&chain);
                }
            }
        })
    }
}
