//! Every `cargo install` command in the manual and in the program's messages must install a
//! complete program. The commands are compared with the manifests, so nothing is compiled.

use toml::Table;
use xtask::Tree;

/// These files describe earlier releases, are generated, or contain this test's wrong commands.
const SKIPPED: [&str; 4] =
    ["CHANGELOG.md", "testing/released/", "apps/chat/dist/", "xtask/tests/checks/install_commands.rs"];

/// Returns the arguments of each command, after joining the lines that end in a backslash.
fn commands(text: &str) -> Vec<String> {
    let text = text.replace("\\\n", " ");
    let arguments = |rest: &str| rest.split(['`', '"', '\n', '#', '&', ';']).next().unwrap().to_owned();
    text.split("cargo install ").skip(1).map(arguments).collect()
}

/// Returns the first mistake in a command. Commands that install other projects' tools have none.
fn mistake(tree: &Tree, file: &str, command: &str) -> Option<String> {
    let words: Vec<&str> = command.split([' ', '=']).filter(|word| !word.is_empty()).collect();
    let values = |option: &str| -> Vec<&str> {
        words.windows(2).filter(|pair| pair[0] == option).flat_map(|pair| pair[1].split(',')).collect()
    };
    let directory = match values("--path")[..] {
        ["."] if file == "docs/tutorial.md" => "examples/tutorial",
        [path, ..] => path,
        [] if !words.iter().any(|word| word.starts_with("outvote")) => return None,
        [] if words.contains(&"--git") && words.contains(&"outvote-cli") => "crates/cli",
        [] => return Some("the crates are not on crates.io, so pass --path".into()),
    };
    let manifest = tree.read(&format!("{directory}/Cargo.toml")).map(|text| text.parse::<Table>().unwrap());
    let Some(manifest) = manifest.filter(|manifest| manifest.contains_key("package")) else {
        return Some(format!("{directory} is not a package"));
    };
    let has_feature = |name: &str| manifest.get("features").is_some_and(|all| all.get(name).is_some());
    let features = values("--features");
    if let Some(unknown) = features.iter().find(|name| !has_feature(name)) {
        return Some(format!("{directory} has no feature {unknown}"));
    }
    let program =
        values("--example").first().map_or("src/main.rs".into(), |name| format!("examples/{name}.rs"));
    if !tree.path(directory).join(&program).exists() {
        return Some(format!("{directory} has no {program}"));
    }
    let problems = [
        (
            has_feature("overlay") && !features.contains(&"overlay"),
            "a gathered cluster needs --features overlay",
        ),
        (values("--profile").contains(&"dist"), "the profile dist takes too long to build"),
        (!words.contains(&"--locked"), "without --locked, Cargo picks untested dependencies"),
    ];
    problems.into_iter().find(|(is_present, _)| *is_present).map(|(_, problem)| problem.into())
}

#[test]
fn every_install_command_builds_a_complete_program() {
    let tree = Tree::own();
    let mut files_with_commands = Vec::new();
    let mut mistakes = Vec::new();
    for file in tree.files().iter().filter(|file| !SKIPPED.iter().any(|skipped| file.starts_with(skipped))) {
        for command in commands(&tree.read(file).unwrap_or_default()) {
            mistakes.extend(mistake(&tree, file, &command).map(|why| format!("{file}: {command}: {why}")));
            files_with_commands.push(file.clone());
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    assert!(files_with_commands.iter().any(|file| file == "README.md"), "the README's command was not found");
}

#[test]
fn each_mistake_in_an_install_command_is_named() {
    for (arguments, expected) in [
        ("--locked --path crates/cli", "--features overlay"),
        ("--locked --git URL outvote-cli", "--features overlay"),
        ("--locked --features overlay \\\n --path crates/cli --profile=dist", "profile dist"),
        ("--locked --features overlay,relay --path crates/cli", "no feature relay"),
        ("--locked --features overlay --path crates/command", "not a package"),
        ("--locked --path .", "not a package"),
        ("--locked --features overlay --path crates/operator", "no src/main.rs"),
        ("--features overlay --path crates/cli", "--locked"),
        ("outvote-cli", "not on crates.io"),
    ] {
        let command = &commands(&format!("Run `cargo install {arguments}` first."))[0];
        let found = mistake(&Tree::own(), "README.md", command);
        assert!(found.as_ref().is_some_and(|found| found.contains(expected)), "{arguments}: {found:?}");
    }
}
