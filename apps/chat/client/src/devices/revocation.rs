//! Revokes devices and recovery codes, from one device or by a recovery override of two.

use super::state::{DeviceState, device_limit, is_listed, next_list};
use crate::error::Error;
use crate::session::ChatSession;
use outvote_chat_core::devices::{Chain, DeviceRecord};
use outvote_sdk::PublicKey;

impl DeviceState {
    /// Revokes these devices and recovery codes.
    pub async fn revoke(&mut self, session: &ChatSession, keys: &[PublicKey]) -> Result<(), Error> {
        let me = session.sender()?.key();
        let is_kept = |key: &PublicKey, record: &DeviceRecord| is_listed(key, record) && !keys.contains(key);
        let next = |chain: &Chain| {
            if chain.key(&me).is_none_or(|record| !is_listed(&me, record)) {
                return Err(Error::refused("this device was removed, so it cannot remove other devices"));
            }
            if chain.listed().all(|(key, record)| is_kept(key, record)) {
                return Err(Error::refused(
                    "another device has just made the same change, so there is nothing left to remove",
                ));
            }
            next_list(chain, me, is_kept, Vec::new(), Vec::new())
        };
        self.change(session, None, next).await.map(drop)
    }

    /// Signs a recovery override that keeps only these devices and codes. Returns true if it took
    /// effect, and false if it awaits a second device's signature.
    pub async fn sign_override(
        &mut self,
        session: &ChatSession,
        retained: &[PublicKey],
    ) -> Result<bool, Error> {
        let me = session.sender()?.key();
        // The list adds no label, because both devices must sign identical bytes.
        let next = |chain: &Chain| {
            chain.next(|key, _| retained.contains(key), Vec::new(), Vec::new()).map_err(|_| device_limit())
        };
        let is_current = |key: &PublicKey| self.chain.key(key).is_some_and(|record| is_listed(key, record));
        // A list that this device may sign alone does not count towards an override, so submit that
        // change first.
        if is_current(&me)
            && retained.iter().all(is_current)
            && self.chain.listed().any(|(key, _)| !retained.contains(key))
        {
            self.change(session, None, next).await?;
        }
        self.change(session, None, next).await
    }
}
