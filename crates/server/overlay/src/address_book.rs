//! Decides which address records an endpoint keeps, and applies them to its relays and dials.

use crate::record::RECORDS_MAX;
use crate::records::AddressRecords;
use crate::shared::Shared;
use outvote_types::PublicKey;
use outvote_types::limits::MAX_REPLICAS;
use std::net::{SocketAddr, UdpSocket};

#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    pub(crate) records: AddressRecords,
    /// The keys whose records count, because a liar can sign with any number of other keys. These
    /// are the members. A client is not told of new members, so it adds the keys that it dials.
    pub(crate) followed: Vec<PublicKey>,
    /// The relays that the committee file names.
    pub(crate) listed_relays: Vec<String>,
}

impl Shared {
    pub(crate) fn follow_members(&self, members: &[PublicKey]) {
        // The founder of a successor has no members yet, but still needs the old ones' relays.
        if !members.is_empty() {
            let mut book = self.book();
            book.followed = members.to_vec();
            book.records.retain(members);
        }
        self.apply_records();
    }

    pub(crate) fn follow_dialled(&self, key: PublicKey) {
        let mut book = self.book();
        if !self.is_replica && !book.followed.contains(&key) && book.followed.len() < RECORDS_MAX {
            book.followed.push(key);
            drop(book);
            self.apply_records();
        }
    }

    /// Takes the records that peers have sent, and updates the members' relays. Returns true if a
    /// record was new.
    pub(crate) fn apply_records(&self) -> bool {
        let mut book = self.book();
        let mut is_changed = false;
        let received = self.connections().take_records(&book.followed);
        for record in received {
            is_changed |= book.records.insert(record);
        }
        let mut urls = book.listed_relays.clone();
        if self.settings.uses_offered_relays {
            let offered = book.followed.iter().filter_map(|key| book.records.relay_of(key));
            urls.extend(offered.take(MAX_REPLICAS).map(String::from));
        }
        urls.sort();
        urls.dedup();
        self.relays().set_members(&urls);
        is_changed
    }

    /// Writes the records to their file, if there is one. This waits for the disk.
    pub(crate) fn save_records(&self) {
        let Some(path) = &self.settings.records_file else { return };
        let (records, followed) = {
            let book = self.book();
            (book.records.clone(), book.followed.clone())
        };
        match records.merge_into(path, &followed) {
            Err(error) if self.is_replica => tracing::warn!("{error}"),
            // A client's directory may be read-only.
            Err(error) => tracing::debug!("{error}"),
            Ok(()) => {}
        }
    }

    /// Returns the signed addresses of `key` that are worth dialling, or `None` without a record.
    /// A record can be outdated, so they include the addresses at which enough members see `key`.
    ///
    /// Homes and containers reuse private addresses, and a dial fails if the wrong replica answers
    /// first. Only this endpoint's own observations rule an address out, because a liar could
    /// claim it in its record.
    pub(crate) fn trusted_addresses(&self, key: &PublicKey) -> Option<Vec<SocketAddr>> {
        let mut addresses = self.book().records.addresses_of(key)?.to_vec();
        let is_here = |address: &SocketAddr| UdpSocket::bind((address.ip(), 0)).is_ok();
        if !addresses.iter().all(is_here) {
            addresses.retain(|address| !is_here(address));
        }
        addresses.extend(self.connections().vouched_for(key));
        let connected = self.connections().direct_addresses();
        addresses.retain(|address| !connected.is_listed_for_another(key, address));
        Some(addresses)
    }
}
