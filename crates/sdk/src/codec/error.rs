//! The error type of encoding and decoding.

use std::fmt::Display;

/// The reason why a value could not be encoded or decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CodecError {
    /// The input ended in the middle of a value.
    #[error("the input ends in the middle of a value")]
    Truncated,
    /// The input continues after the value.
    #[error("the input has extra bytes after the value")]
    TrailingBytes,
    /// The value is nested more than [`MAX_DEPTH`](super::MAX_DEPTH) levels deep.
    #[error("the value is nested more than 128 levels deep")]
    TooDeep,
    /// A collection has items that take no bytes, such as `()`.
    #[error("the items of a collection must not be zero-sized; store a count instead")]
    ZeroSizedItem,
    /// The type needs a format that stores field names or type information.
    #[error(
        "the encoding does not support `serde_json::Value` or the serde attributes `untagged`, \
         `tag`, `flatten` and `skip_serializing_if`"
    )]
    Unsupported,
    /// The value is not valid for its type. The text may come from the type's own implementation.
    #[error("{0}")]
    Invalid(Box<str>),
}

impl CodecError {
    pub(crate) fn invalid(reason: impl Display) -> Self {
        Self::Invalid(reason.to_string().into())
    }

    /// Describes the error for a rejection. Rejections are replicated, so these texts must never
    /// change, and they exclude messages from other crates, which may differ between builds.
    pub(crate) const fn replicated_reason(&self) -> &'static str {
        match self {
            Self::TooDeep => "it is nested more than 128 levels deep",
            Self::ZeroSizedItem => "it contains a collection of zero-sized items",
            Self::Unsupported => {
                "its type uses `serde_json::Value`, `untagged`, `tag`, `flatten` or `skip_serializing_if`"
            }
            Self::Truncated | Self::TrailingBytes | Self::Invalid(_) => "it does not match its declared type",
        }
    }
}

impl serde::ser::Error for CodecError {
    fn custom<T: Display>(message: T) -> Self {
        Self::invalid(message)
    }
}

impl serde::de::Error for CodecError {
    fn custom<T: Display>(message: T) -> Self {
        Self::invalid(message)
    }
}
