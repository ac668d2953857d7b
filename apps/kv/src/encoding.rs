//! Keeps the store's original wire format, `borsh`, instead of the typed layer's serde format.
//! Existing clusters have these bytes in their logs.

use crate::answer::KvAnswer;
use crate::operation::{KvOperation, KvQuery};
use outvote_sdk::codec::{Codec, CodecError};
use outvote_types::codec::{decode, encode_into};

macro_rules! borsh_codec {
    ($($type:ty),*) => {$(
        impl Codec for $type {
            fn write_bytes(&self, bytes: &mut Vec<u8>) -> Result<(), CodecError> {
                encode_into(self, bytes);
                Ok(())
            }

            fn from_bytes(bytes: &[u8]) -> Result<Self, CodecError> {
                decode(bytes).map_err(|error| CodecError::Invalid(error.reason.into()))
            }
        }
    )*};
}

borsh_codec!(KvOperation, KvQuery, KvAnswer);
