//! Lists of devices and recovery codes.

mod home;
mod model;
mod rules;
mod vectors;
