//! Tests device lists and recovery codes.

mod codes;
mod home;
mod model;
mod rules;
mod vectors;
