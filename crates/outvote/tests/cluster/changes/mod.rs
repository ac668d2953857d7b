//! The members change while the cluster runs.

mod clients;
mod fleet;

mod absent;
mod evidence;
mod killed;
mod newcomers;
mod proposals;
mod under_load;
