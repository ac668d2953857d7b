//! Serves the program that embeds the node, without a network connection in between: the handle of
//! a running node, and the streams of executed blocks and of a demo's messages.

mod demo_handle;
mod executed_blocks;
mod handle;
mod own_queries;
mod reaching;
mod recorder;

pub use demo_handle::DemoHandle;
pub(crate) use executed_blocks::ExecutedSender;
pub use executed_blocks::{ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult};
pub use handle::NodeHandle;
pub(crate) use recorder::Recorder;
