//! The attacker of the randomised test: a thief with stolen keys, helped by lying replicas.

use super::{Kept, Key, Life, promise};
use crate::devices::home::{cluster, new, set, signed, signed_for};
use outvote_chat::devices::{Chain, DeviceEntry, DeviceList, DeviceRecord, PersonDevices, SignedList};
use outvote_chat::{ChatOperation, SignedOperation};
use outvote_sdk::protocol::BoundedVec;
use outvote_sdk::{Digest, PublicKey};

/// An encryption key whose secret he has.
const HIS_KEY: [u8; 32] = [66; 32];

impl Life {
    /// Mostly one of the latest: older ones are more likely dead.
    fn one_of_his(&mut self) -> Key {
        let latest = if self.below(4) == 0 { self.his.len() } else { self.his.len().min(4) };
        let back = self.below(latest);
        self.his[self.his.len() - 1 - back].clone()
    }

    /// Any list, and the key that it brings. Half of them are such as the rules take.
    fn any_list(&mut self, signer: &Key) -> (DeviceList, Option<Key>) {
        let how = self.below(6);
        let dice = self.draw();
        let is_his = |key: &PublicKey| self.his.iter().any(|his| his.public() == *key);
        let stays = |key: &PublicKey, known: &DeviceRecord| {
            let is_listed = known.struck.is_none();
            let is_drawn = Digest::of_parts(&[&dice.0, &key.0]).0[0] < 128;
            match how {
                0 => is_listed,
                1 => is_listed && is_his(key) || *key == signer.public(),
                2 => is_listed && is_drawn,
                3 => is_listed && !known.is_code && *key != signer.public(),
                4 => is_listed && !is_his(key) || is_his(key) && is_drawn,
                _ => is_listed && !known.is_code,
            }
        };
        let mut devices = Vec::new();
        let mut codes = Vec::new();
        for (key, known) in self.home.chain.keys().filter(|(key, known)| stays(key, known)) {
            if known.is_code { &mut codes } else { &mut devices }.push(DeviceEntry::again(*key));
        }
        let mut brought = None;
        match self.below(12) {
            0 => devices.iter_mut().for_each(|device| device.encryption_key = HIS_KEY),
            1 if !signer.is_code => {
                devices.retain(|device| device.key != signer.public());
                codes.push(DeviceEntry::again(signer.public()));
            }
            kind @ 2..=6 => {
                let key = brought.insert(self.make(kind < 4));
                if key.is_code { &mut codes } else { &mut devices }.push(new(&key.keys));
            }
            _ => {}
        }
        let mut list = self.list(&[Key { is_code: false, ..signer.clone() }]);
        devices.sort_by_key(|listed| listed.key);
        codes.sort_by_key(|listed| listed.key);
        if !devices.is_empty() {
            list.devices = BoundedVec::truncated(devices);
            list.codes = BoundedVec::truncated(codes);
        }
        (list, brought)
    }

    /// Signs a list with one key or two. Says whether replicas took it, or a client would.
    pub(super) fn thief_moves(&mut self) -> Kept<bool> {
        if self.his.is_empty() {
            return Ok(false);
        }
        let one = self.one_of_his();
        let other = self.one_of_his();
        let (list, brought) = self.any_list(&one);
        let by = |key: &Key| signed(&key.keys, &set(&list));
        let is_believed = self.is_believed(by(&one), None) || self.is_believed(by(&one), Some(by(&other)));
        let holds = self.submit(&one, &list)? || self.submit(&other, &list)?;
        self.his.extend(brought.filter(|_| holds));
        Ok(holds || is_believed)
    }

    fn is_believed(&self, signed: SignedOperation, second: Option<SignedOperation>) -> bool {
        self.believed(signed, second).is_some()
    }

    /// What a client knows if it takes this for the next list.
    fn believed(&self, signed: SignedOperation, second: Option<SignedOperation>) -> Option<Chain> {
        let mut chain = self.home.chain.clone();
        let lists = vec![SignedList { time: self.home.town.sandbox.context.time, signed, second }];
        let told = PersonDevices {
            person: chain.person(),
            number: chain.number() + 1,
            lists,
            encryption_keys: Vec::new(),
        };
        chain.extend(&told, &[cluster()]).ok().map(|()| chain)
    }

    /// A replica shows him her list before it is ordered, and his keys sign it, too.
    pub(super) fn thief_is_quicker(&mut self, signer: &Key, list: &DeviceList) -> Kept {
        let now = self.home.town.sandbox.context.time;
        for his in self.his.iter().filter(|key| self.home.chain.has_vote(&key.public(), now)) {
            let both = self.believed(signed(&signer.keys, &set(list)), Some(signed(&his.keys, &set(list))));
            let is_lost = |key: &Key| {
                self.home.chain.has_vote(&key.public(), now)
                    && both.iter().any(|chain| !chain.has_vote(&key.public(), now))
            };
            promise(!self.hers.iter().any(is_lost), "an everyday list costs her no vote")?;
        }
        let is_aside =
            |key: &&Key| !key.is_code && !self.is_listed(key) && self.home.chain.has_vote(&key.public(), now);
        self.his.iter().find(is_aside).cloned().map_or(Ok(()), |key| self.submit(&key, list).map(drop))
    }

    pub(super) fn thief_uses_up_the_day(&mut self) -> Kept {
        let Some(device) = self.his.iter().find(|key| !key.is_code && self.is_listed(key)).cloned() else {
            return Ok(());
        };
        for _ in 0..22 {
            let code = self.make(true);
            self.submit(&device, &self.list(&[device.clone(), code]))?;
        }
        Ok(())
    }

    /// Replicas show a client lists and keys that she never signed for this chat, and her newest
    /// list behind a past in which he gave her devices his encryption key.
    pub(super) fn check_his_forgeries(&mut self) -> Kept {
        let Some(hers) = self.her_device().filter(|_| !self.his.is_empty()) else { return Ok(()) };
        let his = self.one_of_his();
        let new = self.make(false);
        let list = set(&self.list(&[hers.clone(), new]));
        let in_her_name =
            |operation| SignedOperation { author: hers.public(), ..signed(&his.keys, operation) };
        let elsewhere = signed_for(Digest([9; 32]), &hers.keys, hers.public(), &list);
        promise(!self.is_believed(in_her_name(&list), None), "nobody signs in her name")?;
        promise(!self.is_believed(elsewhere, None), "what she signed in another chat stays there")?;

        let key = ChatOperation::SetEncryptionKey { key: HIS_KEY, version: 1 };
        let mut pasts = vec![PersonDevices { encryption_keys: vec![in_her_name(&key)], ..self.home.told(0) }];
        let mut past = self.home.told(0);
        let at = self.below(self.her_last.max(2) as usize - 1);
        let signer = self.one_of_his();
        if let Some(told) = past.lists.get_mut(at).filter(|_| self.her_last > 1)
            && let Ok(ChatOperation::SetDevices { mut list }) = ChatOperation::decode(&told.signed.payload)
        {
            let his_way = |listed: &DeviceEntry| match listed.encryption_key == [0; 32] {
                true => listed.clone(),
                false => DeviceEntry { encryption_key: HIS_KEY, ..listed.clone() },
            };
            list.devices = BoundedVec::truncated(list.devices.iter().map(his_way).collect());
            told.signed = signed(&signer.keys, &set(&list));
            told.second = None;
            pasts.push(past);
        }
        pasts.iter().try_for_each(|past| {
            let mut chain = Chain::new(past.person);
            chain.extend(past, &[cluster()]).map_or(Ok(()), |()| self.check_encryption_keys(&chain))
        })
    }
}
