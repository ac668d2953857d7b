//! Transports that applications bring: the public trait, and its adapter to an
//! [`Overlay`](crate::overlay::Overlay).

mod absences;
mod adapter;
mod interface;
mod memory;
mod watched;

pub(crate) use absences::Absences;
pub(crate) use adapter::Adapter;
pub use interface::Transport;
pub use memory::MemoryTransport;
