//! Checks the frames that an endpoint sends, before iroh's relay code gets them.
//!
//! That code accepts an empty or oversized packet, fails to forward it, and then disconnects the
//! *receiver*.

use iroh_relay::MAX_PACKET_SIZE;
use iroh_relay::protos::common::FrameType;
use outvote_types::PublicKey;

const DATAGRAM: u8 = FrameType::ClientToRelayDatagram as u8;
const BATCH: u8 = FrameType::ClientToRelayDatagramBatch as u8;
/// A frame's type is a QUIC variable-length integer. From this value on, it has several bytes.
const LONG_TYPE_MIN: u8 = 0x40;
/// The bytes between the receiver's key and the data: ECN, and in a batch the segment size.
const DATAGRAM_HEADER_BYTES: usize = 1;
const BATCH_HEADER_BYTES: usize = 3;

/// The kind of a frame that may be passed on.
pub enum Frame {
    /// Data for the endpoint with this key.
    Packet(PublicKey),
    /// A frame for the relay itself.
    Control,
}

impl Frame {
    /// Returns `None` for a frame that iroh's client never sends.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let (kind, rest) = bytes.split_first().filter(|_| bytes.len() <= MAX_PACKET_SIZE)?;
        let header_bytes = match *kind {
            DATAGRAM => DATAGRAM_HEADER_BYTES,
            BATCH => BATCH_HEADER_BYTES,
            // Every type fits into one byte. A padded one could hide a packet from this check.
            LONG_TYPE_MIN.. => return None,
            _ => return Some(Self::Control),
        };
        let (receiver, rest) = rest.split_first_chunk()?;
        (rest.len() > header_bytes).then_some(Self::Packet(PublicKey(*receiver)))
    }
}
