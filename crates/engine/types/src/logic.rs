//! The name of an application's logic, and the request with which a replica declares it (E23, E24).

use crate::block::Block;
use crate::bounded::{Blob, BoundedVec};
use crate::checkpoint::FIRST_CHECKPOINT_REQUEST_NONCE;
use crate::digest::Digest;
use crate::id::{Nonce, Sequence, WallTime};
use crate::request::{Operation, RequestBody};
use crate::signing::PublicKey;
use alloc::vec;
use borsh::{BorshDeserialize, BorshSerialize};
use core::fmt;

const NAME_BYTES: usize = 32;
/// The number of hexadecimal digits in a name that is derived from a digest.
const DERIVED_DIGITS: usize = 16;
/// The start of a declaration's operation. The name and the time follow it.
const MARK: &[u8] = b"\xffoutvote-logic/1";
/// E28: this byte follows the time in a declaration that asks for an adoption.
const ADOPTION: u8 = 1;
/// The lowest nonce of a declaration that requests no checkpoint. It lies among the ticks' nonces,
/// but far above those that they use.
const FIRST_DECLARATION_NONCE: Nonce = Nonce(5 << 61);

/// The name of an application's logic: up to 32 printable ASCII characters, padded with zeros.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct LogicName([u8; NAME_BYTES]);

impl LogicName {
    /// Stands for the logic of a versioned program, which names none.
    pub const UNNAMED: Self = Self([0; NAME_BYTES]);

    /// Returns `text` as a name. Text that is not a valid name is replaced with its digest.
    #[must_use]
    pub fn new(text: &str) -> Self {
        let is_valid =
            (1..=NAME_BYTES).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic());
        if !is_valid {
            return Self::of_digest(&Digest::of(text.as_bytes()));
        }
        let mut name = Self::UNNAMED;
        name.0[..text.len()].copy_from_slice(text.as_bytes());
        name
    }

    /// Returns the first digits of `digest` as a name.
    #[must_use]
    pub fn of_digest(digest: &Digest) -> Self {
        Self::new(&digest.to_hex()[..DERIVED_DIGITS])
    }
}

impl fmt::Display for LogicName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::UNNAMED {
            return f.write_str("(no name)");
        }
        // A liar can declare any bytes.
        let length = self.0.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        write!(f, "{}", self.0[..length].escape_ascii())
    }
}

impl fmt::Debug for LogicName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A replica's statement of the logic that its program has.
///
/// It travels as a tick (E15), so it never reaches the application and has the result "too far".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Declaration {
    /// The program's logic.
    pub name: LogicName,
    /// True if the replica has skipped blocks. Its request is then a checkpoint request too (C25).
    pub needs_state: bool,
    /// E28: true if the replica's cluster has yet to adopt its first named logic.
    pub is_adoption: bool,
}

/// When a declaration was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Made {
    /// The last block that the replica had committed.
    pub after: Sequence,
    /// The replica's clock, or that block's time if it is later.
    pub at: WallTime,
}

impl Declaration {
    /// Returns the request of the replica with the voting key `session`.
    #[must_use]
    pub fn request(self, session: PublicKey, made: Made) -> RequestBody {
        let mut payload = [MARK, &self.name.0, &made.at.0.to_le_bytes()].concat();
        payload.extend(self.is_adoption.then_some(ADOPTION));
        let payload = Blob::new(payload).unwrap_or_default();
        let operations = BoundedVec::truncated(vec![Operation { author: None, query: false, payload }]);
        RequestBody {
            session,
            nonce: first_nonce(self.needs_state).plus(made.after.0),
            salt: None,
            operations,
        }
    }

    /// Returns the declaration in `request`, and when it was made. Any client can send such a
    /// request, so the caller must check that the session is a member's voting key.
    #[must_use]
    pub fn of(request: &RequestBody) -> Option<(Self, Made)> {
        if request.nonce < FIRST_DECLARATION_NONCE {
            return None;
        }
        let [Operation { author: None, query: false, payload }] = &request.operations[..] else {
            return None;
        };
        let (name, rest) = payload.strip_prefix(MARK)?.split_first_chunk()?;
        let (time, rest @ ([] | [ADOPTION])) = rest.split_first_chunk()? else { return None };
        let needs_state = request.nonce >= FIRST_CHECKPOINT_REQUEST_NONCE;
        let made = Made {
            after: Sequence(request.nonce.since(first_nonce(needs_state))),
            at: WallTime(u64::from_le_bytes(*time)),
        };
        Some((Self { name: LogicName(*name), needs_state, is_adoption: !rest.is_empty() }, made))
    }
}

const fn first_nonce(needs_state: bool) -> Nonce {
    if needs_state { FIRST_CHECKPOINT_REQUEST_NONCE } else { FIRST_DECLARATION_NONCE }
}

/// E23: returns true if `block` has a request other than a declaration, so that only a program with
/// the active logic may execute it.
#[must_use]
pub fn needs_logic(block: &Block) -> bool {
    let mut requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
    requests.any(|request| Declaration::of(&request.body).is_none())
}

/// The ledger's instructions to consensus, which follow from the agreed logic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogicReport {
    /// True if the program or its cluster has a named logic.
    pub is_named: bool,
    /// E25: true if this program lacks the active logic, or if fewer replicas than a quorum have
    /// it.
    pub orders_only_declarations: bool,
    /// E24: the declaration that this replica must get ordered.
    pub declaration: Option<Declaration>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString as _;

    #[test]
    fn a_name_is_shown_as_it_was_written_unless_it_is_replaced_with_its_digest() {
        assert_eq!(LogicName::new("my-shop/2").to_string(), "my-shop/2");
        for odd in ["", "two words", "caf\u{e9}", &"x".repeat(33)] {
            let name = LogicName::new(odd);
            assert_eq!(name.to_string().len(), DERIVED_DIGITS);
            assert_eq!(LogicName::new(&name.to_string()), name);
        }
        assert_eq!(LogicName([0x1b; NAME_BYTES]).to_string(), "\\x1b".repeat(NAME_BYTES));
    }

    // E24
    #[test]
    fn a_declaration_is_read_back_only_from_a_request_that_can_never_be_applied() {
        for (needs_state, is_adoption) in [(false, false), (true, false), (false, true)] {
            let declaration = Declaration { name: LogicName::new("one"), needs_state, is_adoption };
            let made = Made { after: Sequence(7), at: WallTime(8) };
            let request = declaration.request(PublicKey([1; 32]), made);
            assert_eq!(Declaration::of(&request), Some((declaration, made)));
            assert_eq!(Declaration::of(&RequestBody { nonce: Nonce(1), ..request }), None);
        }
    }
}
