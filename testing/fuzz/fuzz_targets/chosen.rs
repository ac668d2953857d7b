//! Looks up the fuzz target that `OUTVOTE_FUZZ_TARGET` names.

use outvote_fuzzing::Target;
use std::sync::OnceLock;

/// The environment variable that selects the target.
const VARIABLE: &str = "OUTVOTE_FUZZ_TARGET";

static TARGET: OnceLock<&'static Target> = OnceLock::new();

/// Runs the selected target. `find` looks it up among those linked into this binary.
pub fn run(input: &[u8], find: fn(&str) -> Option<&'static Target>) {
    let target = TARGET.get_or_init(|| {
        let name = std::env::var(VARIABLE).unwrap_or_default();
        match find(&name) {
            Some(target) => target,
            None => panic!("{VARIABLE} names no target of this program: `{name}`"),
        }
    });
    (target.run)(input);
}
