//! The testing and benchmark commands. They double the build time, so only the `outvote-laboratory`
//! executable includes them, and `outvote` delegates to it.

#[cfg(feature = "demo")]
mod attack;
mod bench;
mod figures;
mod growth;
mod mutate;
mod sim;
mod temporary_folder;
mod twins;

#[cfg(feature = "demo")]
pub(crate) use attack::Attack;
pub(crate) use bench::Bench;
pub(crate) use figures::figures;
pub(crate) use growth::GrowthCommand;
pub(crate) use mutate::Mutate;
pub(crate) use sim::Sim;
pub(crate) use temporary_folder::TemporaryFolder;
pub(crate) use twins::Twins;
