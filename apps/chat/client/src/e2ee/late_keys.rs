//! K7: passes the room keys that came in a share on to the user's other devices and recovery codes.
//! A code cannot request a key, and the member who shared it may never be online again.

use super::device::Device;
use super::key_sharing::{DAY_US, Recipients};
use crate::error::Error;
use crate::session::ChatSession;
use outvote_chat_core::sealed::EncryptionStatus;
use outvote_sdk::PublicKey;
use outvote_util::clock::now_us;
use std::collections::{BTreeMap, BTreeSet};

/// The pause after a refused attempt. Without it, every command would repeat the attempt, and a
/// partial success would wake a long-running client for the next one.
const REFUSAL_PAUSE_US: u64 = DAY_US / 24;

impl Device {
    /// Passes on a room's late keys. Without such keys, this sends nothing to the replicas.
    pub(super) async fn pass_on_late_keys(
        &self,
        session: &ChatSession,
        status: &EncryptionStatus,
    ) -> Result<(), Error> {
        let room = &*status.room;
        let now = now_us();
        let is_due = self.keyring.room(room, |data| {
            let refused_us = data.progress.late_keys_refused_us;
            data.may_have_late_keys() && refused_us.is_none_or(|at| now.abs_diff(at) >= REFUSAL_PAUSE_US)
        });
        // G53: replicas accept no share until the room has a key that this user is entitled to.
        if !is_due || status.first_key > status.number {
            return Ok(());
        }
        let checked = self.checked(room);
        let late = self.keyring.cache(|data| data.room(room).late_keys(&checked).clone())?;
        match self.fill_gaps(session, room, &late).await {
            // Keys that have arrived meanwhile stay recorded.
            Ok(()) => self.keyring.cache(|data| {
                data.room(room).late_keys(&checked).retain(|number| !late.contains(number));
            }),
            Err(error) if error.is_rejection() => {
                self.keyring.cache(|data| data.room(room).progress.late_keys_refused_us = Some(now))
            }
            Err(error) => Err(error),
        }
    }

    /// Gives every other device and code on the user's signed list those of these keys that their
    /// rotations did not bring it.
    async fn fill_gaps(&self, session: &ChatSession, room: &str, late: &BTreeSet<u64>) -> Result<(), Error> {
        let person = self.person().await?;
        let mut others: Vec<PublicKey> = self.lists(&person).listed().map(|(key, _)| *key).collect();
        others.retain(|key| *key != self.key());
        let mut gaps = BTreeMap::new();
        for reader in others {
            let numbers = self.not_wrapped_for(room, reader, late).await?;
            if !numbers.is_empty() {
                gaps.insert(reader, numbers);
            }
        }
        if !gaps.is_empty() {
            self.share(session, room, Recipients::Gaps { person, gaps: &gaps }).await?;
        }
        Ok(())
    }

    /// Returns those of `numbers` whose rotations have no copy of the room key for `reader`.
    async fn not_wrapped_for(
        &self,
        room: &str,
        reader: PublicKey,
        numbers: &BTreeSet<u64>,
    ) -> Result<Vec<u64>, Error> {
        let mut lacking = Vec::new();
        let mut next = 1_u64;
        while let Some(first) = numbers.range(next..).next().copied() {
            let rotations = self.rotations(room, first - 1, reader).await?;
            next = first + rotations.len() as u64;
            for (number, rotation) in (first..next).zip(&rotations) {
                if rotation.wrapped.is_none() && numbers.contains(&number) {
                    lacking.push(number);
                }
            }
        }
        Ok(lacking)
    }
}
