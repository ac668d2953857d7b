//! The checks and commands that use the shapes of an application's types.

mod changes;
mod embedded;
mod encoding;
mod migration;
mod read_back;
mod rolling;
mod upgrades;
mod versions;

use outvote::codec::Codec;
use outvote::prelude::*;
use outvote::table::Key;
use std::marker::PhantomData;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

const ADA: PublicKey = PublicKey([1; 32]);
/// If this variable is set, the test process acts as a program with these arguments.
const ARGUMENTS: &str = "TYPED_PROGRAM_ARGUMENTS";

/// An application that has the command `C` and the table `items`, and never runs.
struct Declared<K, V, C = ()>(PhantomData<fn(K, V, C)>);

impl<K: Key + 'static, V: Codec + 'static, C: Codec + 'static> StateMachine for Declared<K, V, C> {
    type Command = C;
    type Output = u64;
    type Query = ();
    type Response = Vec<Option<String>>;
    type Error = String;

    fn apply(&self, _: &Context, _: C, _: &mut StateWriter<'_>) -> Result<u64, String> {
        Ok(0)
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<Self::Response, String> {
        Ok(Vec::new())
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(Table::<K, V>::new("items"));
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// Runs a program in its own process, checks its exit code, and returns its standard output and
/// standard error. The first argument selects the application.
fn run(directory: &Path, arguments: &str, code: i32) -> (String, String) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([
        "--include-ignored",
        "--exact",
        "types::the_commands_explain_wrong_arguments",
        "--nocapture",
        "--quiet",
    ]);
    command.env(ARGUMENTS, arguments).env_remove("OUTVOTE_HOME").current_dir(directory);
    let output = command.stdin(Stdio::null()).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    (out.split_once("running 1 test\n").unwrap().1.into(), err)
}

/// Runs the current test in a process of its own, and returns false in that process. A child that
/// another test is spawning would briefly inherit a stopped replica's locks, and block its restart.
fn has_run_alone(test: &str) -> bool {
    const ALONE: &str = "TYPED_TEST_IS_ALONE";
    if std::env::var_os(ALONE).is_some() {
        return false;
    }
    let mut command = Command::new(std::env::current_exe().unwrap());
    let output = command.args(["--include-ignored", "--exact", test]).env(ALONE, "1").output().unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && report.contains("1 passed"), "{report}");
    true
}

fn act_as_program(arguments: &str) -> ! {
    use outvote_operator::Program;
    #[derive(clap::Parser)]
    enum Arguments {
        #[command(flatten)]
        Operator(outvote_operator::Command),
    }
    let program = match arguments.split(' ').next().unwrap() {
        "old" => Program::new("notes", || upgrades::Old::<false>.into_application()),
        "unlisted" => Program::new("notes", || upgrades::Old::<true>.into_application()),
        "broken" => Program::new("notes", || upgrades::Broken.into_application()),
        "migrated" => Program::new("notes", || migration::Notes.into_application()),
        _ => Program::new("notes", || Declared::<(), (), encoding::Sample>(PhantomData).into_application()),
    };
    let Arguments::Operator(command) = clap::Parser::parse_from(arguments.split(' '));
    let code = program.run(command);
    std::process::exit((0..=u8::MAX).find(|number| ExitCode::from(*number) == code).unwrap().into())
}

#[test]
fn the_commands_explain_wrong_arguments() {
    if let Ok(arguments) = std::env::var(ARGUMENTS) {
        act_as_program(&arguments);
    }
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    assert!(run(directory, "old check-upgrade", 2).1.contains("is not a replica directory"));
    assert!(run(directory, "old generate typescript -o types.ts", 2).1.contains("must end in .js"));
    assert!(run(directory, "old generate typescript --committee none.toml", 2).1.contains("none.toml"));
    assert!(!directory.join("types.js").exists());
    std::fs::write(directory.join("app.js"), "my own code").unwrap();
    assert!(run(directory, "old generate typescript -o app.js", 2).1.contains("was not written by this"));
    assert_eq!(std::fs::read_to_string(directory.join("app.js")).unwrap(), "my own code");
    for _ in 0..2 {
        assert_eq!(run(directory, "old generate typescript", 0).0, "Wrote types.js and types.d.ts.\n");
    }
    run(directory, "migrated generate typescript --dates", 0);
    let [module, types] =
        ["types.js", "types.d.ts"].map(|name| std::fs::read_to_string(directory.join(name)).unwrap());
    assert!(module.contains("queryVersion: 2,") && !module.contains("microseconds"), "{module}");
    assert!(types.contains("type time = Date;"), "{types}");
}
