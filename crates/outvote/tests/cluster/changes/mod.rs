//! Tests membership changes in a running cluster.

mod clients;
mod fleet;

mod absent;
mod evidence;
mod killed;
mod newcomers;
mod proposals;
mod under_load;
