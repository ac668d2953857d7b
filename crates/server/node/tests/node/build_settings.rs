//! Tests that the build script recognises a profile in which an overflow wraps.

use std::fs;
use std::process::Command;

fn wraps(profile: &str) -> bool {
    let project = tempfile::tempdir().unwrap();
    let manifest = "[package]\nname = 'probe'\nedition = '2024'\n[workspace]\n[profile.release]\n";
    let program = "fn main() { print!(\"{}\", cfg!(overflow_wraps)); }";
    fs::create_dir(project.path().join("src")).unwrap();
    fs::write(project.path().join("Cargo.toml"), format!("{manifest}{profile}")).unwrap();
    fs::write(project.path().join("build.rs"), include_str!("../../build.rs")).unwrap();
    fs::write(project.path().join("src/main.rs"), program).unwrap();
    let output = Command::new(env!("CARGO"))
        .args(["run", "--release", "--offline", "--target-dir", "target"])
        .current_dir(project.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().parse().unwrap()
}

#[test]
#[ignore = "slow"]
fn the_default_release_profile_is_recognised_and_the_advised_setting_cures_it() {
    assert!(wraps(""));
    assert!(!wraps("overflow-checks = true"));
}
