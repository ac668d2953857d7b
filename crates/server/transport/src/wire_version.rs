//! M18: the version of all messages, and how a client and a replica compare theirs.
//!
//! They compare inside the TLS handshake (ALPN), which costs no round trip, and in which the
//! replica's link key signs the result. The names and their order must never change, because
//! programs of any two versions rely on them.

use std::cmp::Ordering;

/// Raise this, and the number in [`CLIENT_ALPN`], when a message between replicas or with clients
/// changes so that a program of the previous version would misread it.
pub const WIRE_VERSION: u8 = 5;
/// The ALPN protocol name for connections from clients of this version.
pub const CLIENT_ALPN: &[u8] = b"outvote-client/5";
const CLIENT_PREFIX: &str = "outvote-client/";

/// How another program's wire version differs from this program's. The two cannot connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionMismatch {
    /// The other program must be upgraded.
    Older,
    /// This program must be upgraded.
    Newer,
}

impl VersionMismatch {
    pub(crate) const BOTH: [Self; 2] = [Self::Older, Self::Newer];

    /// Returns the protocol name that a replica selects to tell a client that it differs like this.
    pub(crate) const fn alpn(self) -> &'static [u8] {
        match self {
            Self::Older => b"outvote-client/1",
            Self::Newer => b"outvote-client/newer",
        }
    }

    /// Returns how the version `own` looks to a program with the version `other`.
    pub(crate) fn between(own: u8, other: u8) -> Option<Self> {
        match own.cmp(&other) {
            Ordering::Less => Some(Self::Older),
            Ordering::Equal => None,
            Ordering::Greater => Some(Self::Newer),
        }
    }

    /// Says how a replica differs, and who must act.
    pub(crate) const fn describe(self) -> &'static str {
        match self {
            Self::Older => "runs an older release of Outvote than this program: its operator must upgrade it",
            Self::Newer => "runs a newer release of Outvote than this program: upgrade this program",
        }
    }
}

/// Returns the protocol name of a client with this version.
pub(crate) fn client_alpn(version: u8) -> Vec<u8> {
    format!("{CLIENT_PREFIX}{version}").into_bytes()
}

/// Reads a client's version from the first protocol name that it offers.
pub(crate) fn client_version(alpn: &[u8]) -> Option<u8> {
    str::from_utf8(alpn).ok()?.strip_prefix(CLIENT_PREFIX)?.parse().ok()
}
