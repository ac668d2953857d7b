//! A minimal RPC protocol over TCP. A frame is `length u32, id u64, kind u8, body`, in
//! little-endian order. Many requests may be in flight on one connection, and queued frames are
//! written together.

mod frame;

mod connection;
mod server;

pub use connection::Connection;
pub use frame::{DONE, Frame, NOT_DONE, OWN, PUT, WHO_LEADS};
pub use server::serve;
