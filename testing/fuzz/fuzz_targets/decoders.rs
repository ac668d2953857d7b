//! The fuzzer binary with only the decoder targets, which run several times faster when nothing
//! else is linked. `OUTVOTE_FUZZ_TARGET` selects one.
#![no_main]

mod chosen;

libfuzzer_sys::fuzz_target!(|input: &[u8]| chosen::run(input, outvote_fuzzing::find_decoder));
