//! Lists of devices and recovery codes.

mod home;
mod rules;
mod vectors;
