//! U25: the messages with which a client without HTTP uses a replica's store of unconfirmed
//! requests and its read marks, and fetches other users' receipts.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Request;

/// A message to one replica's store. The response is in JSON.
#[derive(Debug, BorshSerialize, BorshDeserialize)]
pub enum StoreMessage {
    /// Asks for a device's next nonce. The response is `{"next_nonce": NUMBER}`.
    NextNonce {
        /// The device.
        device: PublicKey,
        /// A `Rules` query that the device has signed.
        query: Vec<u8>,
    },
    /// Hands a request over. The response is `{"stored": BOOLEAN}`.
    Store(Box<Request>),
    /// Asks for the messages in the rooms of this signed `MyRooms` query. The response is
    /// `{"requests": [HEX]}`.
    List(Vec<u8>),
    /// Sends a signed read mark. The response is `{"stored": BOOLEAN}`.
    StoreMark(Vec<u8>),
    /// Asks for the marks in a room, or for the caller's own marks. The response is
    /// `{"marks": [HEX]}`.
    ListMarks {
        /// A signed `MyRooms` query.
        query: Vec<u8>,
        /// The room.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::maybe_text")]
        room: Option<String>,
    },
    /// Asks for the receipt of the first entry that this signed `Entries` query returns. The
    /// response is `{"receipt": RECEIPT, "payload": DIGEST}`, with the digest in place of the
    /// receipt's payload. Otherwise it is `{"oldest": BLOCK}` if the block is deleted, or `{}`.
    Receipt(Vec<u8>),
}
