//! Descriptions of a typed application's types. Replicas compare them across upgrades, and
//! programs use them to print tables and to generate clients.
//!
//! The JSON form is stored in replica directories and in generated modules, so it must stay
//! readable.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The reason in a [`Shape::Unknown`] whose values can be encoded, but never decoded.
pub const NEEDS_TYPES: &str = "it is a `serde_json::Value` or uses `untagged`, `tag` or `flatten`";

/// The shapes of structs and enums, by the names that [`Shape::Ref`] uses.
pub type Definitions = BTreeMap<String, Shape>;

/// The structure of a type, as far as its encoding is concerned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "most variants are named after the type that they describe")]
#[non_exhaustive]
pub enum Shape {
    Unit,
    Bool,
    U8,
    U16,
    U32,
    U64,
    U128,
    I8,
    I16,
    I32,
    I64,
    I128,
    F32,
    F64,
    Char,
    String,
    Bytes,
    ByteArray(usize),
    PublicKey,
    Digest,
    BlobId,
    Time,
    Option(Box<Self>),
    List(Box<Self>),
    Map(Box<Self>, Box<Self>),
    Newtype(Box<Self>),
    Tuple(Vec<Self>),
    Struct(Vec<(String, Self)>),
    /// The variants in order. Each is a `Unit`, a `Newtype`, a `Tuple` or a `Struct`.
    Enum(Vec<(String, Self)>),
    /// A struct or an enum in the [`Definitions`].
    Ref(String),
    /// A type that cannot be described, with the reason.
    Unknown(String),
}

/// The shapes of one table. It has its own definitions, so that it can outlive its program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TableShape {
    /// The shape of the keys.
    pub key: Shape,
    /// The shape of the values.
    pub value: Shape,
    /// The structs and enums in the values.
    pub types: Definitions,
    /// The earlier shapes of the values, oldest first, each with the rules version that ended it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<(u16, Shape)>,
    /// True if the table records the order of its changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tracked: bool,
}

impl TableShape {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(key: Shape, value: Shape, types: Definitions) -> Self {
        Self { key, value, types, former: Vec::new(), is_tracked: false }
    }

    /// Returns every shape of the values, by the rules version that introduced it.
    #[must_use]
    pub fn formats(&self) -> BTreeMap<u16, &Shape> {
        let versions = [1].into_iter().chain(self.former.iter().map(|(until, _)| *until));
        versions.zip(self.former.iter().map(|(_, shape)| shape).chain([&self.value])).collect()
    }
}

/// The shapes of all types of a `StateMachine`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Schema {
    /// The shapes of the command, output, query, response and error, under those names and in that
    /// order.
    pub interface: [(&'static str, Shape); 5],
    /// The structs and enums in the interface.
    pub types: Definitions,
    /// The listed tables with their names.
    pub tables: Vec<(&'static str, TableShape)>,
    /// The state machine's `RULES`.
    pub rules: u16,
    /// The state machine's `QUERY_VERSION`.
    pub query_version: u16,
}

impl Schema {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(
        interface: [(&'static str, Shape); 5],
        types: Definitions,
        tables: Vec<(&'static str, TableShape)>,
    ) -> Self {
        Self { interface, types, tables, rules: 1, query_version: 1 }
    }
}

/// What a typed application does when it uses a table that it has not listed, or stores a value
/// that it could not read back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum WriteCheck {
    /// Checks nothing, as release builds do.
    Off,
    /// Rejects the command. This is only safe if every replica does the same.
    Reject,
    /// Stops the replica, because other replicas may have executed the command.
    Stop,
}
