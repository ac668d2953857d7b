//! Today's library opens the directories, backups and outboxes that a released library has written
//! for a program of its own (`testing/released/README.md`).

mod apps;
mod group;
mod recording;

mod outbox;
mod peers;
