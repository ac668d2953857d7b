//! A replica's public identity, and its one-line form.

use super::{Refusal, SetupError};
use outvote_node::Learner;
use outvote_session::committee_file::{is_address, is_machine_name};
use outvote_types::{Member, PublicKey};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU16;
use std::str::FromStr;

/// The prefix of the line's last field.
const RULES_FIELD: &str = "@rules=";

/// A replica's public keys, address and name, which its owner sends to the other members. It
/// contains no secrets.
///
/// Send or store it with serde, or as one line of text with `to_string` and `parse`. The command
/// `init` prints the same line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct PublicIdentity {
    pub(super) learner: Learner,
    /// The address of the HTTP server, which only the replica's own machine may be able to reach.
    pub(super) local_http: String,
    /// The newest rules version that the replica's program supports.
    pub(super) rules: u16,
}

impl PublicIdentity {
    /// Describes a replica whose HTTP address is public, or empty.
    #[doc(hidden)]
    #[must_use]
    pub fn of(learner: Learner, rules: u16) -> Self {
        Self { local_http: learner.http.clone(), learner, rules }
    }

    /// Returns the replica's two public keys. A transport reaches the replica by its link key.
    #[must_use]
    pub const fn member(&self) -> Member {
        self.learner.member
    }

    /// Returns the name that the replica's owner has chosen, which may be empty.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.learner.name
    }

    /// Returns this replica as a new machine for a
    /// [`MembershipChangeRequest`](crate::membership::MembershipChangeRequest).
    #[must_use]
    pub fn learner(&self) -> Learner {
        self.learner.clone()
    }
}

/// Returns true if `name` fits into one field of the line.
pub(super) fn is_name(name: &str) -> bool {
    is_machine_name(name) && !name.contains(['@', ' '])
}

impl fmt::Display for PublicIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Learner { member, address, name, .. } = &self.learner;
        let [consensus_key, link_key] = member.keys().map(|key| key.to_hex());
        write!(f, "{consensus_key}@{link_key}@{address}@{}", self.local_http)?;
        if is_name(name) {
            write!(f, "@{name}")?;
        }
        write!(f, "{RULES_FIELD}{}", self.rules)
    }
}

impl FromStr for PublicIdentity {
    type Err = SetupError;

    fn from_str(text: &str) -> Result<Self, SetupError> {
        parse(text.trim()).ok_or_else(|| {
            let remedy = "pass the exact text that `PublicIdentity::to_string` returned";
            SetupError::Refused(
                Refusal::InvalidInput,
                format!("the text is not a replica's public identity; {remedy}"),
            )
        })
    }
}

fn parse(text: &str) -> Option<PublicIdentity> {
    // The last field is required, so that a truncated line is not accepted.
    let (line, rules) = text.rsplit_once(RULES_FIELD)?;
    let fields: Vec<&str> = line.split('@').collect();
    let [consensus_key, link_key, address, http, ref name @ ..] = fields[..] else { return None };
    let is_valid = is_address(address)
        && (http.is_empty() || is_address(http))
        && name.len() < 2
        && name.iter().all(|name| is_name(name));
    let member = Member {
        consensus_key: PublicKey::from_hex(consensus_key)?,
        link_key: PublicKey::from_hex(link_key)?,
    };
    let learner = Learner { member, address: address.into(), http: String::new(), name: name.concat() };
    let rules = rules.parse::<NonZeroU16>().ok()?.get();
    is_valid.then(|| PublicIdentity { learner, local_http: http.into(), rules })
}

impl From<PublicIdentity> for String {
    fn from(identity: PublicIdentity) -> Self {
        identity.to_string()
    }
}

impl TryFrom<String> for PublicIdentity {
    type Error = SetupError;

    fn try_from(text: String) -> Result<Self, SetupError> {
        text.parse()
    }
}
