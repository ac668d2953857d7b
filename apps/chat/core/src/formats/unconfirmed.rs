//! U25: the messages with which a client without HTTP uses a replica's store of unconfirmed
//! requests.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{PublicKey, Request};

/// A message to one replica's store. The response is in JSON.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub enum StoreMessage {
    /// Asks for a device's next nonce. The response is `{"next_nonce": NUMBER}`.
    NextNonce(PublicKey),
    /// Hands a request over. The response is `{"stored": BOOLEAN}`.
    Store(Box<Request>),
    /// Asks for the messages in the rooms of this signed `MyRooms` query. The response is
    /// `{"requests": [HEX]}`.
    List(Vec<u8>),
}
