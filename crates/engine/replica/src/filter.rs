//! What the intake asks the rest of the replica before it verifies a message.

use crate::state_fetches::StateFetches;
use outvote_types::{Data, Message, ReplicaId};

/// Decides whether the protocol could use a message, before time is spent on its signatures.
pub(crate) trait Filter {
    fn is_worth_verifying(&self, from: ReplicaId, message: &Message) -> bool;
    fn rules(&self) -> &outvote_protocol::Replica;
}

impl Filter for (&outvote_protocol::Replica, &StateFetches, ReplicaId) {
    fn is_worth_verifying(&self, from: ReplicaId, message: &Message) -> bool {
        match message {
            Message::Data(data @ (Data::Manifest(_) | Data::Bucket { .. })) => {
                self.1.is_answer(from, data, self.2)
            }
            // "Gone" does not say which data is gone, so it may answer a state fetch or a block
            // fetch.
            Message::Data(Data::Gone { .. }) if self.1.has_outstanding(from) => true,
            message => self.0.is_worth_verifying(from, message),
        }
    }

    fn rules(&self) -> &outvote_protocol::Replica {
        self.0
    }
}
