//! The chat client, and the descriptions of rooms and devices that it returns.

use super::events::Events;
use super::handle::{Handle, NoticeSink};
use super::message::Message;
use crate::devices::DeviceState;
use crate::e2ee::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::rooms::{
    accept_successor, consent_needed, find_successor, install_committee, is_link_newer, parse_link,
    refresh_committee,
};
use crate::session::ChatSession;
use outvote_chat_core::view::Item;
use outvote_chat_core::{EntryView, Invitation, PollContent, RoomSummary};
use outvote_sdk::unstable::directory::ClientDir;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, PoisonError};

/// A user's connection to a chat.
///
/// The client stores its keys, its send queue and the position of its event stream in a directory,
/// in the same format as `outvote chat --home DIRECTORY`. Keep that directory private, and back it
/// up: it is the user's identity. Pass the directory as a path, or as a [`ClientDir`] with a
/// [transport](ClientDir::transport) if the replicas have no public addresses.
///
/// A background task sends what earlier runs left queued, renews the device's encryption key and
/// shares room keys with members who ask for them. Clones share one connection and one task, which
/// stops when the last clone, [`Message`] and [`Events`] is dropped.
#[derive(Clone)]
pub struct ChatClient {
    pub(super) handle: Arc<Handle>,
}

/// A room that the user is in.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Room {
    /// The room's ID. It is random for a room that was encrypted from the start, and otherwise the
    /// room's original name. If that name would select an encrypted room or a direct message
    /// instead, the ID ends in `~open`.
    pub id: String,
    /// The name to show. For direct messages, it is `@` followed by the other user's name.
    pub name: String,
    /// True if the room is end-to-end encrypted.
    pub is_encrypted: bool,
    /// True if the room holds the direct messages with one user.
    pub is_direct: bool,
    /// The number of members.
    pub member_count: u64,
}

/// A device or a recovery code that can act as the user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeviceInfo {
    /// The device's public signing key, in hexadecimal.
    pub key: String,
    /// The label that the device chose for itself, which may be empty.
    pub label: String,
    /// True for the device that this client runs as.
    pub is_this_device: bool,
    /// True for a recovery code.
    pub is_recovery_code: bool,
}

impl ChatClient {
    /// Opens the user `name` in a directory that has already joined a chat.
    ///
    /// The client connects when it first needs to, so this succeeds while the replicas are offline.
    ///
    /// # Errors
    /// Fails with [`ErrorKind::Directory`](crate::ErrorKind::Directory) if the directory belongs to
    /// no chat, or has no key for this name.
    pub async fn open(directory: impl Into<ClientDir>, name: &str) -> Result<Self, Error> {
        let (session, notices) = new_session(directory.into(), name);
        session.sender()?;
        Ok(Self { handle: Arc::new(Handle::start(session, notices)) })
    }

    /// Opens the user `name`, and first joins with the invitation `link` unless it has done so
    /// before.
    ///
    /// The first call creates the directory and a key, registers the name and enters the link's
    /// room. It waits until the replicas have committed that, and can be repeated after a crash.
    /// Later calls with the same link work like [`ChatClient::open`], even once the link has
    /// expired. A call with another link to the same chat also enters that link's room, and
    /// finds the chat's replicas again if they have moved.
    ///
    /// Except in a demo, joining also creates a recovery code. The code is never logged:
    /// [`Notice::RecoveryCodeCreated`] names the file that holds it.
    ///
    /// # Errors
    /// Fails if the link is incomplete, no longer valid or for another chat than the directory, if
    /// the name is taken, or if too few replicas can be reached.
    pub async fn open_or_join(
        directory: impl Into<ClientDir>,
        link: &str,
        name: &str,
    ) -> Result<Self, Error> {
        let (mut session, mut notices) = new_session(directory.into(), name);
        let invitation = parse_link(link)?;
        if !session.dir.has_committee()? {
            install_committee(&session.dir, link, &[]).await?;
        }
        let link_key = invitation.ticket.public_key().to_hex();
        if !session.keyring()?.is_some_and(|keyring| keyring.read(|data| data.redeemed.contains(&link_key))) {
            if is_link_newer(&session.dir, link)? {
                if let Err(error) = refresh_committee(&session.dir, link, &[]).await {
                    tracing::warn!(%error, "could not update the list of replicas from the link");
                }
                // The session has opened the keyring for the cluster that it knew before.
                (session, notices) = new_session(session.dir.clone(), name);
            }
            if let Some(successor) = find_successor(&session.dir, link, &[]).await? {
                return Err(consent_needed(&successor));
            }
            session.join(&invitation, Invitation::title_in(link)).await?;
            // Publish the encryption key now, so that the room's next key reaches this device.
            session.maintain_keys().await;
            if Box::pin(session.ensure_recovery_code()).await?.is_some() {
                session.frontend.notice(&Notice::RecoveryCodeCreated { file: session.recovery_code_file()? });
            }
            session.require_keyring()?.update(|data| data.redeemed.insert(link_key))?;
        }
        Ok(Self { handle: Arc::new(Handle::start(session, notices)) })
    }

    /// Switches a directory to the successor of its chat to which `link` leads, after the chat has
    /// lost most of its machines. Does nothing if the link leads to no such successor.
    ///
    /// The old machines have not authorised that successor, and anybody with a backup can start
    /// one. Call this only on the word of a person who has asked the machines' owners, and never
    /// automatically when [`ChatClient::open_or_join`] fails with
    /// [`Remedy::AcceptSuccessor`](crate::Remedy::AcceptSuccessor). That error says which blocks
    /// are missing, and who has signed the claim. Afterwards, open the directory again.
    ///
    /// # Errors
    /// Fails if the link is incomplete, or if a quorum of the old machines is still running.
    pub async fn accept_successor(directory: impl Into<ClientDir>, link: &str) -> Result<(), Error> {
        let dir = directory.into();
        let successor = find_successor(&dir, link, &[]).await?;
        successor.map_or(Ok(()), |successor| accept_successor(&dir, link, &successor))
    }

    /// Passes each [`Notice`] to `callback` instead of logging it. The callback must not block.
    pub fn on_notice(&self, callback: impl Fn(&Notice) + Send + Sync + 'static) {
        *self.handle.notices.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(callback));
    }

    /// Returns the rooms that the user is in, starting with the most recently active.
    ///
    /// # Errors
    /// Fails if too few replicas respond.
    pub async fn rooms(&self) -> Result<Vec<Room>, Error> {
        let device = Device::for_session(&self.handle.session).await?;
        device.sync_rooms().await?;
        let names = device.keyring.room_names();
        let describe = |summary: RoomSummary| Room {
            name: summary
                .direct
                .as_ref()
                .map_or_else(|| names.of(&summary.room), |other| format!("@{}", other.name)),
            is_encrypted: device.keyring.is_encrypted(&summary.room),
            is_direct: summary.direct.is_some(),
            member_count: summary.members,
            id: names.unambiguous_id(&summary.room),
        };
        let mut rooms = device.reader.every_joined_room().await?;
        crate::rooms::hide_notebook(&mut rooms, &device.notebook().await?);
        Ok(rooms.into_iter().map(describe).collect())
    }

    /// Posts a message, and returns its index in the room.
    ///
    /// `room` is a room's ID or name, or `@NAME` for a direct message. Users whom the text mentions
    /// as `@NAME` are notified. The message is encrypted if the room is.
    ///
    /// The call saves the message and waits until the replicas have committed it, however long that
    /// takes. If the future is dropped or the program stops after the message was saved, the
    /// message is sent before the room's next one, or when the client is next opened. Do not send
    /// it again.
    ///
    /// # Errors
    /// Fails if the text is empty or too long, if the chat rejects the message, if no replica can
    /// be reached for the client's first connection, or if a storage error holds up an earlier
    /// message. After a [retryable](Error::is_retryable) error, the message is neither posted nor
    /// queued, so you can safely repeat the call.
    pub async fn send(&self, room: &str, text: impl Into<String>) -> Result<u64, Error> {
        let session = &self.handle.session;
        let text = text.into();
        let room = session.resolve_room_for_sending(room).await?;
        let operation = self.handle.compose(&room, text, None).await?;
        let sent = session.send_through_queue(&operation).await;
        sent.map_err(|error| self.handle.with_room_names(error))?.posted_index()
    }

    /// Returns up to `limit` of a room's latest messages, oldest first, with their edits applied.
    ///
    /// `room` is as for [`ChatClient::send`]. Deleted messages, and messages that this device
    /// cannot decrypt, are left out.
    ///
    /// # Errors
    /// Fails if the user cannot read the room, or if too few replicas respond.
    pub async fn history(&self, room: &str, limit: usize) -> Result<Vec<Message>, Error> {
        let session = &self.handle.session;
        let room = session.resolve_room(room).await?;
        let reader = session.reader().await?;
        let mut polls = BTreeSet::new();
        let note_poll = |entry: &EntryView| {
            polls.extend(PollContent::read(&entry.notify, &entry.content).map(|_| entry.index));
        };
        let latest = reader.inspect_latest_messages(&room, None, limit as u64, note_poll).await;
        let (timeline, ..) = latest.map_err(|error| self.handle.with_room_names(error))?;
        let as_message = |item| match item {
            Item::Message(item) if !item.is_deleted && !item.is_unknown => Some(item),
            _ => None,
        };
        let items: Vec<_> = timeline.items().rev().filter_map(as_message).take(limit).collect();
        let mut messages = Vec::new();
        for item in items.into_iter().rev() {
            let is_poll = polls.contains(&item.index);
            messages.push(Message::from_history(Arc::clone(&self.handle), room.clone(), *item, is_poll));
        }
        Ok(messages)
    }

    /// Lets this device write in a room after an error with [`Remedy::AcceptRoom`].
    ///
    /// A device that was linked or recovered does not write in an encrypted room that no other
    /// device of the user has verified, because lying replicas could have invented the room. `room`
    /// is as for [`ChatClient::send`].
    ///
    /// This also lets the user write again in a room that an owner has recreated, after a message
    /// has failed with the code `room-replaced`.
    ///
    /// # Errors
    /// Fails if too few replicas respond, or if the room contradicts what another device verified.
    ///
    /// [`Remedy::AcceptRoom`]: crate::Remedy::AcceptRoom
    pub async fn accept_room(&self, room: &str) -> Result<(), Error> {
        let session = &self.handle.session;
        let room = session.resolve_room(room).await?;
        Device::for_session(session).await?.accept_room(&room).await?;
        session.stay_in_room(&room).await
    }

    /// Returns the stream of incoming messages and votes, which continues where the previous run
    /// stopped.
    ///
    /// A user can have only one stream per directory at a time. A second one returns an error.
    #[must_use]
    pub fn events(&self) -> Events {
        Events::new(Arc::clone(&self.handle))
    }

    /// Returns the user's current devices and recovery codes, verified against their signatures.
    ///
    /// # Errors
    /// Fails if too few replicas respond, or if they contradict the signed device lists.
    pub async fn devices(&self) -> Result<Vec<DeviceInfo>, Error> {
        let session = &self.handle.session;
        let state = DeviceState::of(session).await?;
        let me = session.sender()?.key();
        let devices = state.chain.listed().map(|(key, record)| DeviceInfo {
            key: key.to_hex(),
            // Hide a recovery code's label: it is not a readable name, but a tag that proves which
            // user created the code.
            label: if record.is_code { String::new() } else { record.label.clone() },
            is_this_device: *key == me,
            is_recovery_code: record.is_code,
        });
        Ok(devices.collect())
    }
}

fn new_session(directory: ClientDir, name: &str) -> (ChatSession, Arc<NoticeSink>) {
    let notices = Arc::new(NoticeSink::default());
    (ChatSession::new(directory, Some(name.into()), notices.clone()), notices)
}

impl fmt::Debug for ChatClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let session = &self.handle.session;
        f.debug_struct("ChatClient")
            .field("directory", &session.dir.path())
            .field("name", &session.name)
            .finish_non_exhaustive()
    }
}
