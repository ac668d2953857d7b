//! The building blocks of [`ChatClient`](crate::ChatClient), which the `outvote chat` command uses
//! directly.
//!
//! **This module has no stability promise.** It exposes types of Outvote's internal crates, and can
//! change in any release. Start from [`ChatSession`].

pub use crate::devices::{DeviceState, LinkCandidate, LinkOffer, LinkProgress, Recovery, is_listed};
pub use crate::e2ee::{Device, KeyState, maintain_keys_forever, maintain_keys_once, sync_from_other_devices};
pub use crate::rooms::{Page, Pages, check_same_chat, install_committee, merge_rooms, parse_link};
pub use crate::send_queue::{ImportMode, ImportOutcome, Importer};
pub use crate::session::{
    ChatSession, Frontend, INVITATION_NEEDED, Reader, Sent, check_name, invitation_required,
    unexpected_response, upgrade_required, without_role,
};
pub use crate::store::{Keyring, NotifyLevel, NotifyLevels, RoomNames};
