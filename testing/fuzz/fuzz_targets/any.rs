//! The fuzzer binary that contains all targets, including the decoders. `OUTVOTE_FUZZ_TARGET`
//! selects one.
#![no_main]

mod chosen;

libfuzzer_sys::fuzz_target!(|input: &[u8]| chosen::run(input, outvote_fuzzing::find));
