//! Lists the rooms that a user can see.

use super::unread::with_first_marks;
use crate::e2ee::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{Reader, unexpected_response};
use outvote_chat_core::{
    ChatAnswer, ChatQuestion, MAX_MARKS, MAX_PAGE, ReadMark, RoomSummary, RoomView, direct_name,
};
use outvote_sdk::protocol::BoundedVec;

impl Reader {
    /// Returns a summary of every room that the reader may see.
    pub async fn all_rooms(&self, marks: &[ReadMark]) -> Result<Vec<RoomSummary>, Error> {
        Ok(merge_rooms(self.visible_rooms().await?, self.joined_rooms(marks).await?))
    }

    /// Returns the rooms that the reader is in, with unread counts. The list is empty under rules
    /// version 1.
    pub async fn joined_rooms(&self, marks: &[ReadMark]) -> Result<Vec<RoomSummary>, Error> {
        if self.key().is_none() {
            return Ok(Vec::new());
        }
        let mut rooms = or_no_rooms(self.my_rooms(marks).await)?;
        let completed = with_first_marks(self, &rooms, marks).await?;
        if completed != marks {
            rooms = or_no_rooms(self.my_rooms(&completed).await)?;
        }
        if let Some(device) = Device::of(self) {
            hide_notebook(&mut rooms, &device.notebook().await?);
            device.decrypt_latest(&mut rooms).await?;
        }
        Ok(rooms)
    }

    /// Returns a summary of every room that the reader is in, however many there are. Fails if
    /// this device was revoked.
    pub(crate) async fn every_joined_room(&self) -> Result<Vec<RoomSummary>, Error> {
        let (mut rooms, omitted) = self.my_rooms(&[]).await?;
        for room in omitted {
            match self.summary(&room).await {
                // The user was removed after the rooms were listed.
                Err(error) if error.is_rejection() => {}
                summary => rooms.push(summary?),
            }
        }
        self.drop_false_direct_rooms(&mut rooms).await?;
        Ok(rooms)
    }

    /// Queries the reader's most recently active rooms, counting the entries after `marks` as
    /// unread. Also returns the IDs of the rooms that did not fit in the response.
    async fn my_rooms(&self, marks: &[ReadMark]) -> Result<(Vec<RoomSummary>, Vec<String>), Error> {
        let seen = BoundedVec::truncated(marks.iter().take(MAX_MARKS).cloned().collect());
        match self.query(&ChatQuestion::MyRooms { seen, limit: MAX_PAGE }).await {
            Ok((ChatAnswer::MyRooms { mut rooms, others }, _)) => {
                self.drop_false_direct_rooms(&mut rooms).await?;
                Ok((rooms, others))
            }
            Ok(_) => Err(unexpected_response()),
            Err(error) if error.is_rejection() && error.kind() != ErrorKind::Revoked => {
                Ok(Default::default())
            }
            Err(error) => Err(error),
        }
    }

    /// K3: the ID of a direct message room is derived from both participants' keys, so it proves
    /// who is in the room.
    async fn drop_false_direct_rooms(&self, rooms: &mut Vec<RoomSummary>) -> Result<(), Error> {
        let me = self.person().await?.unwrap_or_default();
        rooms.retain(|room| {
            room.direct.as_ref().is_none_or(|other| direct_name(&me, &other.key) == room.room)
        });
        Ok(())
    }
}

/// Removes the notebook from a list of rooms if it has only the notes of the user's devices.
pub(crate) fn hide_notebook(rooms: &mut Vec<RoomSummary>, notebook: &str) {
    rooms.retain(|room| room.room != notebook || room.next_index == 0 || room.latest.is_some());
}

/// Returns the listed rooms, or none for a revoked device.
fn or_no_rooms(listed: Result<(Vec<RoomSummary>, Vec<String>), Error>) -> Result<Vec<RoomSummary>, Error> {
    match listed {
        Err(error) if error.kind() == ErrorKind::Revoked => Ok(Vec::new()),
        listed => Ok(listed?.0),
    }
}

/// Appends the visible rooms that the user is not in to the user's own rooms.
pub fn merge_rooms(listed: Vec<RoomView>, mut own: Vec<RoomSummary>) -> Vec<RoomSummary> {
    let others = listed.into_iter().filter(|view| own.iter().all(|room| room.room != view.room));
    let others: Vec<RoomSummary> = others.map(Into::into).collect();
    own.extend(others);
    own
}
