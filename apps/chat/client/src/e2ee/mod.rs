//! End-to-end encryption.
//!
//! A session encrypts and decrypts by itself. Use [`Device`] to turn on encryption in a room, or to
//! show a room's verified members and safety number. [`Keyring`] has the local data of encrypted
//! rooms. Rule numbers such as K4 refer to `apps/chat/docs/spec/encryption.md`.

// Everything that a session reads passes through `decrypt`. `device_lists` and `rotations` verify
// the device lists and rosters that replicas report, and `encrypt` chooses or rotates a room's key.
// `maintenance` renews this device's encryption key, and uses `key_sharing` to send room keys to
// devices that lack them. `late_keys` passes shared keys on to the user's other devices. `notebook`
// and `own_marks` synchronise those devices, and `pins` tells a new device what the others have
// verified.
mod admission;
mod decrypt;
mod deletions;
mod device;
mod device_lists;
mod edits;
mod encrypt;
mod invitation;
mod key_sharing;
mod late_keys;
mod maintenance;
mod many_rooms;
mod notebook;
mod own_marks;
mod pins;
mod room_names;
mod rotations;
mod signed_lists;
mod unconfirmed;
mod verified_names;
mod votes;

pub use crate::store::Keyring;
pub(crate) use decrypt::HIDDEN_CONTENT;
pub use device::Device;
pub use encrypt::KeyState;
pub(crate) use encrypt::encrypt_file;
pub(crate) use maintenance::maintenance_queries;
pub(crate) use rotations::status_query;
