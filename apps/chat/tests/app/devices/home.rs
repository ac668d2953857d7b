//! Test fixture: the user Ada with her devices, and the chain of device lists that a client
//! verifies.

use crate::rules::town::{DAY_US, Town, code, committee, person};
use outvote_chat::devices::{Chain, DeviceEntry, DeviceList, ListsAfter, OwnDevices, PersonDevices};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, SignedOperation};
use outvote_sdk::keys::sign_author;
use outvote_sdk::protocol::{Author, Blob, BoundedVec, Domain, Nonce, Operation};
use outvote_sdk::{Digest, KeyPair, PublicKey};

pub(super) fn cluster() -> Digest {
    committee().cluster_id()
}

/// The operation with its author's own signature, for a session in this cluster.
pub(super) fn signed_for(
    cluster: Digest,
    author: &KeyPair,
    session: PublicKey,
    operation: &ChatOperation,
) -> SignedOperation {
    let payload = Blob::new(operation.encode()).unwrap();
    let plain = Operation { author: None, query: false, payload: payload.clone() };
    let Author { key, signature } =
        sign_author(author, &Domain::clients(&cluster), &session, Nonce(7), 0, &plain);
    SignedOperation { cluster, session, nonce: Nonce(7), index: 0, author: key, payload, signature }
}

pub(super) fn signed(author: &KeyPair, operation: &ChatOperation) -> SignedOperation {
    signed_for(cluster(), author, author.public_key(), operation)
}

pub(super) fn set(list: &DeviceList) -> ChatOperation {
    ChatOperation::SetDevices { list: list.clone() }
}

/// The first encryption key of a device in these tests.
pub(super) fn encryption_key(key: &PublicKey) -> [u8; 32] {
    Digest::of(&key.0).0
}

pub(crate) fn new(keys: &KeyPair) -> DeviceEntry {
    let key = keys.public_key();
    DeviceEntry { key, encryption_key: encryption_key(&key), label: format!("Gerät {}", keys.seed()[0]) }
}

/// The next list, with just these keys.
pub(crate) fn list_of(chain: &Chain, devices: &[&KeyPair], codes: &[&KeyPair]) -> DeviceList {
    let entry = |keys: &&KeyPair| {
        if chain.ever_had(&keys.public_key()) { DeviceEntry::again(keys.public_key()) } else { new(keys) }
    };
    chain.next(|_, _| false, devices.iter().map(entry).collect(), codes.iter().map(entry).collect()).unwrap()
}

pub(super) struct Home {
    pub(super) town: Town,
    pub(super) chain: Chain,
}

impl Home {
    /// Ada has her first key, `person(1)`, and nothing else.
    pub(super) fn new() -> Self {
        Self { town: Town::new(), chain: Chain::new(person(1).public_key()) }
    }

    pub(super) fn wait_days(&mut self, days: u64) {
        self.town.wait(days * DAY_US);
    }

    pub(super) fn send(&mut self, signed: &SignedOperation) -> Result<ChatAnswer, String> {
        let author = Some(Box::new(Author { key: signed.author, signature: signed.signature }));
        let operation = Operation { author, query: false, payload: signed.payload.clone() };
        code(&self.town.sandbox.apply_signed(signed.session, signed.nonce, &operation))
    }

    /// Signs a list, which its new device sends if it has one. Says whether it took effect.
    pub(super) fn sign(&mut self, signer: &KeyPair, list: &DeviceList) -> Result<bool, String> {
        let new = list.devices.iter().map(|listed| listed.key).find(|key| !self.chain.ever_had(key));
        let session = new.unwrap_or(signer.public_key());
        let answer = self.send(&signed_for(cluster(), signer, session, &set(list)))?;
        let stands = answer == ChatAnswer::DevicesSet { number: list.number, waits: false };
        if stands {
            self.look();
        }
        Ok(stands)
    }

    /// The same for the next list with just these keys.
    pub(super) fn list(
        &mut self,
        signer: &KeyPair,
        devices: &[&KeyPair],
        codes: &[&KeyPair],
    ) -> Result<bool, String> {
        self.sign(signer, &list_of(&self.chain, devices, codes))
    }

    /// Ada's device lists as Ben receives them.
    pub(super) fn told(&self, after: u32) -> PersonDevices {
        let people = BoundedVec::new(vec![ListsAfter { person: self.chain.person(), after }]).unwrap();
        match self.town.ask_as(&self.town.ben, &ChatQuestion::Devices { people }) {
            Ok(ChatAnswer::Devices { mut people }) => people.remove(0),
            other => panic!("lists are expected, not {other:?}"),
        }
    }

    /// A client accepts every list that honest replicas accepted.
    pub(super) fn look(&mut self) {
        let told = self.told(self.chain.number());
        self.chain.extend(&told, &[cluster()]).unwrap();
    }

    pub(super) fn own(&self, keys: &KeyPair) -> OwnDevices {
        match self.town.ask_as(keys, &ChatQuestion::MyDevices {}) {
            Ok(ChatAnswer::MyDevices { own }) => own,
            other => panic!("a person is expected, not {other:?}"),
        }
    }
}
