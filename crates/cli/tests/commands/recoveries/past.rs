//! Gives a chat the past that some operations need: a private room from before encryption, devices
//! that are old enough to vote, and a room whose owner has been gone for a month.

use super::machines::World;
use super::model::{ADA, BEN, EVE, IDA, Kind, Room};
use outvote_chat::{Access, ChatOperation};
use outvote_chat_client::Notice;
use outvote_chat_client::session::{ChatSession, Frontend};
use outvote_operator::common::home_dir::HomeDir;
use outvote_testkit::{PATIENCE, Stage, clock_library};
use std::sync::Arc;

struct Quiet;

impl Frontend for Quiet {
    fn notice(&self, notice: &Notice) {
        panic!("unexpected warning: {notice}");
    }
}

/// Shifts the clock of all later commands by `offset`, such as `-8d`, or ends the shift.
pub(super) fn set_clock(stage: &mut Stage, offset: Option<&'static str>) {
    stage.variables.retain(|(name, _)| *name != "LD_PRELOAD" && !name.starts_with("FAKETIME"));
    if let Some(offset) = offset {
        let library = clock_library().unwrap().to_str().unwrap().to_owned().leak();
        stage.variables.extend([
            ("LD_PRELOAD", &*library),
            ("FAKETIME", offset),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        ]);
    }
}

impl World {
    /// Leads a chat that began 40 days ago to the present.
    pub(super) fn grow_old(&mut self) {
        self.json(IDA, &format!("join {} --as {IDA}", self.link));
        self.chat(IDA, "create attic --public");
        for who in [EVE, BEN] {
            self.chat(who, "join attic");
            self.step(Kind::Link, who, who, "");
            self.model.people.get_mut(who).unwrap().is_phone_old = true;
        }
        let attic = Room { owner: IDA, members: [EVE, BEN].into(), ..Room::default() };
        self.model.rooms.insert("attic".into(), attic);
        self.model.rooms.values_mut().flat_map(|room| &mut room.messages).for_each(|one| one.is_old = true);
        self.restart_at(Some("-8d"));
        self.chat(EVE, "claim attic");
        self.restart_at(None);
        self.make_link();
        // Otherwise, their rooms could be claimed too.
        for who in [ADA, BEN] {
            self.step(Kind::Send, who, who, "lobby");
        }
    }

    /// Creates Ben's unencrypted private room, which today's commands no longer do.
    pub(super) fn create_unencrypted_room(&mut self) {
        self.prepare("(Ben creates the unencrypted private room loft)");
        let dir = HomeDir::new(self.stage.path(self.home(BEN))).dir();
        let create = ChatOperation::CreateRoom { room: "loft".into(), access: Access::InviteOnly };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let session = ChatSession::new(dir, None, Arc::new(Quiet));
            tokio::time::timeout(PATIENCE, session.execute_plain(None, &create)).await.unwrap().unwrap();
        });
        let loft = Room { owner: BEN, is_private: true, members: [BEN].into(), ..Room::default() };
        self.model.rooms.insert("loft".into(), loft);
        self.chat(BEN, "invite loft eve");
        self.room("loft").members.insert(EVE);
        self.step(Kind::Send, EVE, EVE, "loft");
    }
}
