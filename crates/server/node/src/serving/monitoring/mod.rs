//! Monitors the other members: whether they vote, and whether their clocks, disks and states are in
//! order. It also collects the evidence that they hold.

pub mod clocks;
mod evidence_exchange;
mod members;

pub(crate) use members::poll_members;
