//! Fetches users' device lists, and verifies their signatures (K2, K6).

use super::device::Device;
use super::rotations::{stale_response, tampering};
use crate::error::Error;
use crate::session::unexpected_response;
use crate::store::Hex;
use outvote_chat_core::devices::{Chain, DeviceChainError, MAX_PEOPLE_ASKED};
use outvote_chat_core::sealed::Chains;
use outvote_chat_core::{ChatAnswer, ChatQuestion};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::BoundedVec;
use std::collections::BTreeSet;

/// Returns true if `chain` has every device list of `known`, and no older encryption key.
fn supersedes(chain: &Chain, known: &Chain) -> bool {
    let has_lists = (0..=known.number()).all(|number| chain.keys_at(number) == known.keys_at(number));
    has_lists && known.keys().all(|(key, old)| chain.key(key).is_some_and(|new| new.version >= old.version))
}

impl Device {
    /// Returns the locally verified device lists of one user.
    pub(crate) fn lists(&self, person: &PublicKey) -> Chain {
        let known = self.keyring.read(|data| data.lists.get(&person.to_hex()).and_then(Hex::read));
        known.unwrap_or_else(|| Chain::new(*person))
    }

    /// Returns the locally verified device lists of all known users.
    pub(crate) fn chains(&self) -> Chains {
        let chains: Vec<Chain> =
            self.keyring.read(|data| data.lists.values().filter_map(Hex::read).collect());
        chains.into_iter().map(|chain| (chain.person(), chain)).collect()
    }

    /// Returns the name of a participant in an encrypted direct message room who has no encryption
    /// key on any device.
    pub async fn member_without_key(&self, room: &str) -> Option<String> {
        let has_no_key =
            |person| self.lists(person).listed().all(|(_, known)| known.encryption_key == [0; 32]);
        let checked = Some(room).filter(|room| room.starts_with('@')).map(|room| self.checked(room))?;
        let entry = checked.roster().seats.iter().find(|entry| has_no_key(&entry.person))?;
        self.fetch_lists([entry.person].into()).await.ok()?;
        has_no_key(&entry.person).then(|| entry.name.clone())
    }

    /// Fetches and verifies any new device lists of these users.
    pub(crate) async fn fetch_lists(&self, people: BTreeSet<PublicKey>) -> Result<(), Error> {
        let mut wanted: Vec<Chain> = people.iter().map(|one| self.lists(one)).collect();
        let mut done = Vec::new();
        while !wanted.is_empty() {
            let people =
                BoundedVec::truncated(wanted.iter().take(MAX_PEOPLE_ASKED).map(Chain::wanted).collect());
            let (ChatAnswer::Devices { people }, _) =
                self.reader.query(&ChatQuestion::Devices { people }).await?
            else {
                return Err(unexpected_response());
            };
            // The replicas truncate long responses, so count the chains that arrived completely.
            let mut complete = 0;
            let mut has_advanced = false;
            for (chain, reported) in wanted.iter_mut().zip(&people) {
                let before = chain.number();
                chain.extend(reported, &self.reader.clusters).map_err(|broken| match broken {
                    DeviceChainError::Older => stale_response(),
                    broken => tampering(&format!("A member's device list is invalid: {broken}.")),
                })?;
                has_advanced |= chain.number() > before;
                if chain.number() < reported.number {
                    break;
                }
                complete += 1;
            }
            if complete == 0 && !has_advanced {
                return Err(unexpected_response());
            }
            done.extend(wanted.drain(..complete));
        }
        done.retain(|chain| *chain != self.lists(&chain.person()));
        if done.is_empty() {
            return Ok(());
        }
        self.keyring.cache(|data| {
            for chain in done {
                let known = data.lists.entry(chain.person().to_hex()).or_default();
                // Another process may have stored something newer meanwhile.
                if known.read::<Chain>().is_none_or(|known| supersedes(&chain, &known)) {
                    *known = Hex::of(&chain);
                }
            }
        })
    }
}
