//! Tests of admission control, rule by rule and under simulated attacks.

mod attacks;
mod budgets;
mod clients;
mod cluster;
mod fixtures;
mod large_requests;
mod queueing;
