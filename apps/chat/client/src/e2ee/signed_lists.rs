//! K11: reports device lists that this device's key has signed without its knowledge. A copy of the
//! device could otherwise keep reading through a device or a recovery code that it has added.

use super::device::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::unexpected_response;
use outvote_chat_core::devices::{Chain, DeviceList, ListsAfter};
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion};
use outvote_sdk::protocol::BoundedVec;

impl Device {
    /// Warns once about each such list, up to the newest verified one.
    pub(crate) async fn report_unknown_lists(&self) -> Result<(), Error> {
        let chain = self.lists(&self.person().await?);
        let checked = self.keyring.read(|data| data.signed_lists.checked);
        if checked.is_some_and(|checked| checked >= chain.number()) {
            return Ok(());
        }
        let own = self.lists_signed_after(&chain, checked.unwrap_or(0)).await?;
        // The file is read after the lists, so it has the records of all other processes.
        if self.keyring.cache(|data| data.signed_lists.check(&own, chain.number()))? {
            self.reader.notify_once(&format!("copy list {}", chain.number()), &Notice::UnknownDeviceList);
        }
        Ok(())
    }

    /// Returns the lists of `chain` after number `after` that this device's key has signed. They
    /// are fetched again, because a chain does not store the signers.
    async fn lists_signed_after(&self, chain: &Chain, mut after: u32) -> Result<Vec<DeviceList>, Error> {
        let mut own = Vec::new();
        while after < chain.number() {
            let people = BoundedVec::truncated(vec![ListsAfter { person: chain.person(), after }]);
            let (ChatAnswer::Devices { people }, _) =
                self.reader.query(&ChatQuestion::Devices { people }).await?
            else {
                return Err(unexpected_response());
            };
            let report = people.first().filter(|report| !report.lists.is_empty());
            let report = report.ok_or_else(unexpected_response)?;
            // This compares each list and its signers with the ID that was verified before.
            chain.clone().extend(report, &self.reader.clusters).map_err(|_| unexpected_response())?;
            for received in &report.lists {
                after += 1;
                let list = match received.signed.verify() {
                    Some(ChatOperation::SetDevices { list }) if list.number == after => list,
                    _ => return Err(unexpected_response()),
                };
                if received.second.iter().chain([&received.signed]).any(|one| one.author == self.key()) {
                    own.push(list);
                }
            }
        }
        Ok(own)
    }
}
