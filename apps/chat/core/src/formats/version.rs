//! The chat's rules version ("generation"), and the features that each version enables.
//!
//! Replicas replay old blocks. A released rules version therefore never changes, and each
//! difference between versions is a named predicate in this file.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::WallTime;

/// The newest rules version that this program supports.
pub const NEWEST_RULES: u16 = 12;

/// The rules version that is in effect, and the time at which it took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Rules {
    pub(crate) version: u16,
    pub(crate) since: WallTime,
}

impl Rules {
    /// Returns true for the rules of release 0.1.0: plain text only, one owner per room, and
    /// unauthenticated readers.
    pub(crate) const fn are_first(self) -> bool {
        self.version == 1
    }

    /// Returns true if the room list is refused to a query that went through consensus.
    pub(crate) const fn refuses_ordered_room_lists(self) -> bool {
        self.version >= 10
    }

    /// Returns true if invitation links are supported.
    pub(crate) const fn has_links(self) -> bool {
        self.version >= 3
    }

    /// Returns true if replicas index edits by message, and delete them together with the message.
    pub(crate) const fn deletes_edits(self) -> bool {
        self.version >= 4
    }

    /// Returns true if an edit that mentions a user counts as unread for that user.
    pub(crate) const fn counts_mentions_in_edits(self) -> bool {
        self.version >= 4
    }

    /// Returns true if access control is supported: links to public rooms, links for replicas'
    /// owners, and redacted results.
    pub(crate) const fn has_access_control(self) -> bool {
        self.version >= 5
    }

    /// Returns true if a user can have several devices.
    pub(crate) const fn has_devices(self) -> bool {
        self.version >= 5
    }

    /// Returns true if rooms can be encrypted. Replicas then also distinguish encrypted messages
    /// from encrypted edits and reactions.
    pub(crate) const fn seals_rooms(self) -> bool {
        self.version >= 5
    }

    /// Returns true if rooms can have display titles.
    pub(crate) const fn has_titles(self) -> bool {
        self.version >= 4
    }

    /// Returns true if devices can subscribe to Web Push notifications.
    pub(crate) const fn has_push(self) -> bool {
        self.version >= 6
    }

    /// Returns true if files can be stored as blobs, outside the log.
    pub(crate) const fn has_blobs(self) -> bool {
        self.version >= 6
    }

    /// Returns true if invited names count towards their inviters' quotas, and unposted
    /// reservations are capped.
    pub(crate) const fn charges_inviters(self) -> bool {
        self.version >= 7
    }

    /// Returns true if a quorum of replicas can release a user's files and transfer the lobby.
    pub(crate) const fn has_decisions(self) -> bool {
        self.version >= 7
    }

    /// Returns true if an author can cancel the reservation of a blob.
    pub(crate) const fn cancels_reservations(self) -> bool {
        self.version >= 8
    }

    /// Returns true if text has a daily quota, and the guests of one link share an allowance.
    pub(crate) const fn has_link_allowances(self) -> bool {
        self.version >= 9
    }

    /// Returns true if deleting a message also deletes its small file.
    pub(crate) const fn deletes_small_files(self) -> bool {
        self.version >= 9
    }

    /// Returns true if a withdrawal deletes its message.
    pub(crate) const fn executes_withdrawals(self) -> bool {
        self.version >= 10
    }

    /// Returns true if replicas list the votes of polls, and users have profiles.
    pub(crate) const fn has_polls_and_profiles(self) -> bool {
        self.version >= 10
    }

    /// Returns true if a room key stays usable when it is old or replaced, until somebody
    /// loses access to the room.
    pub(crate) const fn accepts_old_keys(self) -> bool {
        self.version >= 10
    }

    /// Returns true if public rooms are open only to the lobby's members and to invited guests,
    /// unless the chat is a demo.
    pub(crate) const fn guards_public_rooms(self) -> bool {
        self.version >= 11
    }

    /// Returns true if a replica can replace its owner link, and the link ends with the replica's
    /// membership.
    pub(crate) const fn renews_owner_links(self) -> bool {
        self.version >= 11
    }

    /// Returns true if a name must not look like another user's name or display name.
    pub(crate) const fn refuses_similar_names(self) -> bool {
        self.version >= 11
    }

    /// Returns true if an encrypted vote must use its poll's room key.
    pub(crate) const fn binds_votes_to_poll_key(self) -> bool {
        self.version >= 11
    }

    /// Returns true if an open poll lists the notice that one of its voters has left the room.
    pub(crate) const fn lists_departures(self) -> bool {
        self.version >= 11
    }

    /// Returns true if the demo's lobby refuses a copy of its first poll.
    pub(crate) const fn refuses_repeated_demo_poll(self) -> bool {
        self.version >= 11
    }

    /// Returns true if a new name or title must be visible, and a new public room's name must not
    /// look like another one's.
    pub(crate) const fn checks_new_names(self) -> bool {
        self.version >= 12
    }

    /// Returns true if an owner can replace an encrypted room by another one.
    pub(crate) const fn replaces_rooms(self) -> bool {
        self.version >= 12
    }

    /// Returns true if a poll's text needs no last line for the clients from before polls.
    pub(crate) const fn accepts_short_poll_text(self) -> bool {
        self.version >= 12
    }

    /// Returns true if an edit erases the text that it replaces.
    pub(crate) const fn erases_edited_text(self) -> bool {
        self.version >= 12
    }

    /// Returns true if a removal from the lobby closes the public rooms to which the user was not
    /// invited, and a ban from it keeps the user from starting new conversations.
    pub(crate) const fn ends_derived_rights(self) -> bool {
        self.version >= 12
    }
}
