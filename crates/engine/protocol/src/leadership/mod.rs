//! Failure detection: decides when and why to replace the leader. Bugs here can delay progress but
//! cannot break safety.
//!
//! `watch` observes the leader, `reasons` decides whether to suspect it, and `suspect` sends the
//! SUSPECT message. Identifiers call the view timeout the "window".

mod reasons;
mod view_change_state;

mod own_pause;
mod suspect;
mod watch;

mod performance;
mod rounds;
mod vote_times;

mod pace;
mod resign;
mod tenure;
mod timers;

pub(crate) use pace::Pacing;
pub(crate) use performance::Performance;
pub(crate) use tenure::Tenure;
pub(crate) use timers::Timers;
pub(crate) use view_change_state::ViewChangeState;
