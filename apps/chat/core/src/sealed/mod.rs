//! The client side of end-to-end encrypted ("sealed") rooms, which replicas cannot decrypt.
//!
//! The web app has the same logic in `apps/chat/web/src/lib/encryption`, and both are tested
//! against `vectors/sealed.json`.
//!
//! # Attacks that the checks stop
//!
//! `apps/chat/docs/spec/encryption.md` specifies the checks, and `apps/chat/docs/security.md`
//! lists the attacks that remain possible.
//!
//! One replica cannot withhold a rotation or a removal, because the client asks others too (K4). It
//! cannot present an old rotation, device list or encryption key, because IDs form a chain, version
//! numbers only increase, and replicas reject operations that build on an old version. It cannot
//! withhold or replace a wrapped key, because a response needs `f + 1` signatures, and a key must
//! match its commitment (K9). Nor can it help a removed member to use an old invitation link,
//! because the removal made the room key outdated and cancelled all of the room's links.
//!
//! If all replicas add a reader or restore a stolen device, clients stop writing (K1, K2). If they
//! swap names, or give a stranger's key for a known name, clients use the verified name and key,
//! and warn (K13). If they alter the keys of a device that is being linked, or name another owner
//! for a recovery code, the handshake or the code's owner tag fails to verify. If they show a new
//! device an invented room, or an old state of a real one, the device refuses a room that
//! contradicts its pin, and asks about a room without one (K14).
//!
//! Clients do not check whether an inviter is a moderator (K1), because any member could leak the
//! room key anyway.
//!
//! If a member rotates to a key that nobody can decrypt, the next writer rotates again, and clients
//! name the author of the bad rotation (K9). A device that was switched off for a year, or is
//! restored from a backup, processes all rotations in order. It reuses no nonce, because each
//! message has its own key.
//!
//! # Rare cases that the checks miss
//!
//! Two copies of a command-line client's directory may send at the same time. If one copy uses the
//! nonce of the other copy's pending message, that message is resubmitted with its original
//! encryption, although the roster may have changed.
//!
//! A stolen copy of a device may set an encryption key, and replace it again before the original is
//! next used. If the chat has moved to an older snapshot, the original can miss that key (K11).
//!
//! Older web apps ignore the keys with which a member explicitly shares older history (K7).

mod check;
mod names;
mod pin_set;
mod step;

pub use crate::formats::{
    Admission, BlobLayout, DecryptedMessage, DecryptionKey, EncryptedMessage, EncryptionStatus, FROM_NOW_ON,
    FileKey, KeyRequest, KeyShare, MAX_READERS, MAX_SEALED_CONTENT_BYTES, MAX_SEALED_FILE_BYTES,
    MAX_SHARE_BYTES, MAX_SHARED_KEYS, MessageSecret, NextRoster, Note, Pin, RoomKey, Roster, RosterDiff,
    RosterEntry, Rotation, RotationHeader, SEALED_NOTE, SealRefusal, TITLE_WITHIN, TitleEntry, WRAPPED_BYTES,
    WRAPPED_KEY_BYTES, guest_mark, is_random_name, primitives, readers_digest, safety_number_of, share,
};
pub use check::{KeyHistory, KeyStatus, RotationPlan, VerifiedRotation};
pub use names::{UNVERIFIED_NAME, VerifiedNames};
pub use pin_set::PinSet;
pub use step::{Chains, Lie, VerificationError};
