//! A leader that cannot continue resigns, so that its peers need not wait for a timeout (D10, D28).

use crate::output::Recipients;
use crate::replica::Replica;
use crate::suspicion::Suspicion;

impl Replica {
    /// D10: prepares for shutdown. A leader stops proposing, although its earlier proposals may
    /// still be committed. A follower announces that it will abstain (D7), because the view could
    /// stall if another replica is abstaining too.
    pub(crate) fn on_stopping(&mut self) {
        self.is_leaving = true;
        self.resign();
        self.send_status(Recipients::Others);
    }

    /// D28: resigns while the disk is stuck, because the replica can neither send COMMIT nor renew
    /// its lease. It can lead again once the disk recovers.
    pub(crate) fn on_disk(&mut self, is_stuck: bool) {
        self.is_disk_stuck = is_stuck;
        if is_stuck {
            self.resign();
        } else {
            self.try_new_view();
        }
    }

    fn resign(&mut self) {
        if self.is_leader() && self.may_vote() {
            let has_resigned = self.view_change.reason.is_some();
            self.suspect(Suspicion::HandingOver);
            if has_resigned {
                self.send_suspect();
            }
        }
    }
}
