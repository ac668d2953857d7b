//! Converts between typed values and the bytes that clients send and receive.

use crate::adapter::APPLICATION_ERROR;
use crate::codec::{Codec, CodecError};
use crate::query_version::TYPES_CHANGED;
use crate::state_machine::StateMachine;
use crate::typed_client::error::CallError;
use outvote_application::Answer;
use outvote_client::Rejected;

/// Encodes a command or query. Debug builds also decode it again, because a replica's rejection
/// does not say why decoding failed, and some unsupported serde attributes only fail then.
#[doc(hidden)]
pub fn encode_checked<T: Codec>(value: &T) -> Result<Vec<u8>, CodecError> {
    let bytes = value.to_bytes()?;
    if cfg!(debug_assertions) {
        T::from_bytes(&bytes)?;
    }
    Ok(bytes)
}

/// Returns the output or the error in a command's result.
#[doc(hidden)]
pub fn decode_output<M: StateMachine>(answer: &Answer) -> Result<M::Output, CallError<M>> {
    let output = M::decode_output(success(answer)?).map_err(CallError::Decode)?;
    output.ok_or_else(|| CallError::Decode(CodecError::invalid("the result is a query's response")))
}

/// Returns the response or the error in a query's result.
#[doc(hidden)]
pub fn decode_response<M: StateMachine>(answer: &Answer) -> Result<M::Response, CallError<M>> {
    M::decode_response(success(answer)?).map_err(CallError::Decode)
}

/// Returns the bytes of a successful result, or the error that a rejection describes.
fn success<M: StateMachine>(answer: &Answer) -> Result<&[u8], CallError<M>> {
    match answer {
        Answer::Done(bytes) => Ok(bytes),
        Answer::Refused { code, message } if code == APPLICATION_ERROR => {
            let bytes = hex::decode(message).map_err(CodecError::invalid);
            let error = bytes.and_then(|bytes| Codec::from_bytes(&bytes));
            Err(error.map_or_else(CallError::Decode, CallError::Application))
        }
        Answer::Refused { code, .. } if code == TYPES_CHANGED => Err(CallError::TypesChanged),
        Answer::Refused { code, message } => {
            Err(CallError::Rejected(Rejected { code: code.clone(), reason: message.clone() }))
        }
    }
}
