//! The decoders alone, which run several times as fast where nothing else is linked:
//! `OUTVOTE_FUZZ_TARGET` names one.
#![no_main]

mod chosen;

libfuzzer_sys::fuzz_target!(|input: &[u8]| chosen::run(input, outvote_fuzzing::find_decoder));
