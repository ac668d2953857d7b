//! Tests finding the test programs, and their order and that of the CI steps.

use xtask::{Program, Tests, prerequisites, programs_in, sort_longest_first};

const MESSAGES: &str = r#"{"reason":"compiler-artifact","manifest_path":"/x/crates/cli/Cargo.toml","target":{"src_path":"/x/crates/cli/src/main.rs"},"profile":{"test":false},"executable":"/x/outvote"}
{"reason":"compiler-artifact","manifest_path":"/x/crates/cli/Cargo.toml","target":{"src_path":"/x/crates/cli/tests/bench.rs"},"profile":{"test":true},"executable":"/x/bench-1"}
{"reason":"compiler-artifact","manifest_path":"/x/crates/cli/Cargo.toml","target":{"src_path":"/x/crates/cli/src/lib.rs"},"profile":{"test":true},"executable":null}
not JSON
{"reason":"build-finished","success":true}"#;

#[test]
fn only_executables_built_for_tests_count_as_test_programs() {
    let found = programs_in(MESSAGES);
    let names: Vec<String> = found.iter().map(|program| program.name()).collect();
    assert_eq!(names, ["cli tests/bench.rs"]);
    assert!(found[0].folder.ends_with("crates/cli") && found[0].path.ends_with("bench-1"), "{found:?}");
}

#[test]
fn the_longest_programs_start_first() {
    let all =
        [("testing/laboratory", "networks"), ("crates/cli", "commands"), ("crates/engine/types", "types")];
    let [networks, commands, types] = all.map(|(folder, name)| Program {
        folder: format!("{}/../{folder}", env!("CARGO_MANIFEST_DIR")).into(),
        source: format!("tests/{name}/main.rs"),
        path: name.into(),
        tests: Tests::QuickAndSlow,
    });
    let mut programs = [commands.clone(), types.clone(), networks.clone()];
    assert!(programs.iter().all(|program| program.folder.join(&program.source).is_file()), "{programs:?}");
    sort_longest_first(&mut programs);
    assert_eq!(programs, [networks, commands, types]);
}

#[test]
fn prerequisites_exist_and_include_the_indirect_ones() {
    let all = prerequisites(false);
    for (name, after) in &all {
        assert!(!after.contains(name), "{name} waits for itself");
        for indirect in after.iter().flat_map(|other| &all[other]) {
            assert!(after.contains(indirect), "{name} does not wait for {indirect}");
        }
    }
    assert!(all["clippy"].contains(&"tools"));
}

#[test]
fn only_steps_that_use_idle_time_run_beside_the_real_time_tests() {
    let idle = ["proof", "injection", "clippy", "mistakes"];
    let long = [&idle[..], &["crates", "tools", "page", "units", "tests", "examples"]].concat();
    for (can_use_idle_time, expected) in [(true, &idle[..]), (false, &[])] {
        let earlier = prerequisites(can_use_idle_time);
        let beside = |step: &str| -> Vec<&str> {
            long.iter().copied().filter(|other| !earlier[step].contains(other)).collect()
        };
        assert_eq!(beside("browser"), expected);
        assert_eq!(beside("measuring"), expected);
    }
}
