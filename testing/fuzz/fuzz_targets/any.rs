//! One program for all targets, those that only decode included: `OUTVOTE_FUZZ_TARGET` names the
//! target.
#![no_main]

mod chosen;

libfuzzer_sys::fuzz_target!(|input: &[u8]| chosen::run(input, outvote_fuzzing::find));
