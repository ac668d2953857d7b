//! The join token: the text that an inviter sends to the owners of new machines (H26).

use borsh::{BorshDeserialize, BorshSerialize, io};
use data_encoding::BASE32_DNSSEC;
use outvote_session::chain_selection::Anchor;
use outvote_session::committee_file::is_plain_address;
use outvote_types::joining::JoinSecret;
use outvote_types::{Blob, BoundedVec, Digest, PublicKey, WallTime, bounded, decode, encode};
use std::fmt;
use std::net::SocketAddr;

/// The start of a token of the first epoch. The digit is the version of the format.
const PREFIX: &str = "ov1-";
/// The start of a token whose body is followed by an anchor.
const ANCHORED_PREFIX: &str = "ov2-";
/// The start of a token for a meeting, which never has an anchor.
const MEETING_PREFIX: &str = "ov3-";
const CHECKSUM_BYTES: usize = 4;
/// The maximum length of a token in characters.
const CHARACTERS_MAX: usize = 4096;
/// The maximum length of a relay's URL in bytes.
const RELAY_BYTES_MAX: usize = 300;

/// Everything that a new machine needs to find the inviter and to apply for membership.
#[derive(Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct JoinToken {
    /// The cluster ID, against which the new machine verifies the committee.
    pub cluster: Digest,
    /// The link key that the inviter must prove before it is sent the secret.
    pub inviter: PublicKey,
    /// The secret that admits a machine to the waiting list.
    pub secret: JoinSecret,
    /// The time after which the inviter refuses the token.
    pub expires: WallTime,
    /// How to reach the inviter.
    pub route: InviterRoute,
    /// The relays of outside operators that the group uses: `public`, or URLs.
    #[borsh(deserialize_with = "read_relays")]
    pub outside_relays: BoundedVec<String, 4>,
    /// The URLs of the relays that members run.
    #[borsh(deserialize_with = "read_relays")]
    pub member_relays: BoundedVec<String, 4>,
    /// H30: the inviter's committee, unless that is the cluster's first.
    #[borsh(skip)]
    pub anchor: Option<Anchor>,
    /// What the token leads to. Its text's prefix encodes this.
    #[borsh(skip)]
    pub kind: TokenKind,
}

/// What a token leads to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum TokenKind {
    /// The waiting list of the token's cluster.
    #[default]
    Join,
    /// H36: the meeting at which a successor of the token's cluster is founded.
    Meeting,
}

/// The way to an inviter's replica.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum InviterRoute {
    /// The replica accepts TCP connections at this `host:port`.
    Host(#[borsh(deserialize_with = "bounded::text")] String),
    /// The replica is dialled by its link key, at these UDP addresses or through a relay.
    Key(BoundedVec<SocketAddr, 4>),
}

/// The reason why a text is not a join token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TokenError {
    /// The text does not start like a token.
    #[error(
        "this is not a join token, which starts with `{PREFIX}`, `{ANCHORED_PREFIX}` or `{MEETING_PREFIX}`. Ask the inviter for the whole line"
    )]
    NotAToken,
    /// The token has a later format.
    #[error("this join token comes from a newer version of the program. Upgrade the program on this machine")]
    NewerFormat,
    /// The token is too long, or its checksum or its contents are wrong.
    #[error("the join token is mistyped or incomplete. Copy the whole line from the inviter's message again")]
    Damaged,
}

impl JoinToken {
    /// Parses a token. Letter case and white space are ignored, because messengers wrap long lines.
    ///
    /// # Errors
    /// Fails if the text is not a complete and unaltered token.
    /// A token with a wrong checksum is thus rejected before anything is created or sent (H26).
    pub fn parse(text: &str) -> Result<Self, TokenError> {
        let characters = text.chars().filter(|character| !character.is_whitespace());
        let text = characters.take(CHARACTERS_MAX + 1).collect::<String>().to_ascii_lowercase();
        let mut prefixes = [PREFIX, ANCHORED_PREFIX, MEETING_PREFIX].into_iter();
        let Some((prefix, digits)) = prefixes.find_map(|prefix| Some((prefix, text.strip_prefix(prefix)?)))
        else {
            let version = text.strip_prefix("ov").and_then(|rest| rest.split_once('-')?.0.parse::<u8>().ok());
            return Err(if version > Some(3) { TokenError::NewerFormat } else { TokenError::NotAToken });
        };
        if text.len() > CHARACTERS_MAX {
            return Err(TokenError::Damaged);
        }
        let bytes = BASE32_DNSSEC.decode(digits.as_bytes()).map_err(|_| TokenError::Damaged)?;
        let (body, sum) = bytes.split_last_chunk::<CHECKSUM_BYTES>().ok_or(TokenError::Damaged)?;
        let token = (checksum(prefix, body) == *sum).then(|| Self::from_body(prefix, body)).flatten();
        token.filter(Self::is_sound).ok_or(TokenError::Damaged)
    }

    /// Returns the token as text, which contains the secret.
    #[must_use]
    pub fn to_text(&self) -> String {
        let (prefix, mut bytes) = match (self.kind, self.anchor) {
            (TokenKind::Meeting, _) => (MEETING_PREFIX, encode(self)),
            (TokenKind::Join, Some(anchor)) => (ANCHORED_PREFIX, encode(&(self, anchor))),
            (TokenKind::Join, None) => (PREFIX, encode(self)),
        };
        bytes.extend(checksum(prefix, &bytes));
        format!("{prefix}{}", BASE32_DNSSEC.encode(&bytes))
    }

    fn from_body(prefix: &str, body: &[u8]) -> Option<Self> {
        match prefix {
            PREFIX => decode(body).ok(),
            MEETING_PREFIX => Some(Self { kind: TokenKind::Meeting, ..decode(body).ok()? }),
            _ => {
                let (token, anchor) = decode::<(Self, Anchor)>(body).ok()?;
                Some(Self { anchor: Some(anchor), ..token })
            }
        }
    }

    /// Anybody can compute a checksum, so the texts are checked before they are displayed or saved.
    fn is_sound(&self) -> bool {
        let is_relay = |relay: &String| {
            (1..=RELAY_BYTES_MAX).contains(&relay.len()) && relay.bytes().all(|byte| byte.is_ascii_graphic())
        };
        let has_route = match &self.route {
            InviterRoute::Host(address) => is_plain_address(address),
            InviterRoute::Key(_) => true,
        };
        has_route && self.outside_relays.iter().chain(self.member_relays.iter()).all(is_relay)
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinToken")
            .field("cluster", &self.cluster)
            .field("route", &self.route)
            .finish_non_exhaustive()
    }
}

/// Borsh's own decoder for strings reserves memory for whatever length the input claims.
fn read_relays<R: io::Read>(reader: &mut R) -> io::Result<BoundedVec<String, 4>> {
    let blobs = BoundedVec::<Blob<RELAY_BYTES_MAX>, 4>::deserialize_reader(reader)?.into_inner();
    let not_text = |_| io::Error::new(io::ErrorKind::InvalidData, "a relay is not text");
    let texts = blobs.into_iter().map(|blob| String::from_utf8(blob.into_inner()).map_err(not_text));
    texts.collect::<io::Result<_>>().map(BoundedVec::truncated)
}

fn checksum(prefix: &str, body: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let [a, b, c, d, ..] = Digest::of_parts(&[prefix.as_bytes(), body]).0;
    [a, b, c, d]
}
