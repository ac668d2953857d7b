//! Upgrades a real replica to a program with changed types, first wrongly and then correctly.

use super::migration::{Command, Note, Notes};
use super::run;
use outvote::prelude::*;
use outvote::replica::start_single;
use serde_json::{Value, json};

#[derive(Serialize, Deserialize)]
pub(super) enum OldCommand {
    SetVersion(u16),
    Write(u64, String),
}

#[derive(Serialize, Deserialize)]
struct TextNote {
    text: String,
}

const VERSION: Table<(), u16> = Table::new("version");
const NOTES: Table<u64, TextNote> = Table::new("notes");

/// The program before the upgrade, with or without its list of tables.
pub(super) struct Old<const IS_UNLISTED: bool>;

impl<const IS_UNLISTED: bool> StateMachine for Old<IS_UNLISTED> {
    type Command = OldCommand;
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, command: OldCommand, state: &mut StateWriter<'_>) -> Result<(), ()> {
        match command {
            OldCommand::SetVersion(version) => VERSION.insert(state, &(), &version),
            OldCommand::Write(id, text) => NOTES.insert(state, &id, &TextNote { text }),
        }
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn tables(&self, tables: &mut TableList) {
        if !IS_UNLISTED {
            tables.add(VERSION).add(NOTES);
        }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// The upgrade that simply adds a field to the stored type.
pub(super) struct Broken;

impl StateMachine for Broken {
    type Command = OldCommand;
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, _: OldCommand, _: &mut StateWriter<'_>) -> Result<(), ()> {
        unreachable!("this program must never execute a command")
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(VERSION).add(Table::<u64, Note>::new("notes"));
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_type_is_refused_and_a_migration_by_hand_works() {
    if super::has_run_alone("types::upgrades::a_changed_type_is_refused_and_a_migration_by_hand_works") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let home = directory.path().join("ada");
    let directory = directory.path();
    let run = |arguments: &str, code| run(directory, &format!("{arguments} --home ada"), code);
    let dump = |table: &str| -> Vec<Value> {
        let (lines, _) = run(&format!("migrated state dump {table}"), 0);
        lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };

    // A program that lists no tables leaves no record. Only a release build lets it run.
    let mut unlisted = Old::<true>.into_application();
    outvote::Application::set_write_check(&mut unlisted, outvote_node::shapes::WriteCheck::Off);
    let replica = start_single(&home, unlisted).await.unwrap();
    let old = replica.client().await.unwrap().typed::<Old<true>>();
    for id in 0..20 {
        old.execute(OldCommand::Write(id, format!("outvote status {id}"))).await.unwrap();
    }
    assert!(run("unlisted check-upgrade", 2).1.contains("lists no tables"));
    assert!(run("broken check-upgrade", 1).1.contains("has not recorded its types yet"));
    replica.stop().await;

    let replica = start_single(&home, Old::<false>.into_application()).await.unwrap();
    let problem = "in table `notes`, the field `value.stars` was added";
    let (report, refusal) = run("broken check-upgrade --output json", 2);
    assert_eq!(serde_json::from_str::<Value>(&report).unwrap()["problems"], json!([problem]));
    assert!(refusal.contains(problem) && refusal.contains("add one with a new name"), "{refusal}");
    run("migrated check-upgrade", 0);
    assert!(run("unlisted check-upgrade", 0).1.contains("table `notes` is no longer listed"));
    replica.client().await.unwrap().typed::<Old<false>>().query_latest(()).await.unwrap();
    assert_eq!(dump("notes").len(), 20);
    replica.stop().await;
    let refusal = start_single(&home, Broken.into_application()).await.unwrap_err().to_string();
    assert!(refusal.contains(problem) && refusal.contains("Undo these changes"), "{refusal}");
    assert!(run("broken start", 2).1.contains(problem));

    // Reading with the new program does not count as an upgrade, but starting it does.
    assert_eq!(dump("notes").len(), 20);
    run("old check-upgrade", 0);
    start_single(&home, Notes.into_application()).await.unwrap().stop().await;
    let refusal = start_single(&home, Old::<false>.into_application()).await.unwrap_err().to_string();
    assert!(refusal.contains("`Command.Star` was removed") && !refusal.contains("Undo"), "{refusal}");
    // The remedy for a rollback names the file to delete, and following it lets the program start.
    let (_, remedy) = refusal.split_once("stop the replica, delete ").unwrap();
    std::fs::remove_file(remedy.split_once(", and start it again").unwrap().0).unwrap();
    start_single(&home, Old::<false>.into_application()).await.unwrap().stop().await;

    let replica = start_single(&home, Notes.into_application()).await.unwrap();
    let notes = replica.client().await.unwrap().typed::<Notes>();
    assert!(matches!(notes.execute(Command::Star(0)).await, Err(CallError::Rejected(_))));
    notes.execute(Command::Write(20, "before the switch".into())).await.unwrap();
    notes.execute(Command::SetVersion(2)).await.unwrap();
    notes.execute(Command::Star(0)).await.unwrap();
    for (id, stars) in [(0, 1), (1, 0)] {
        assert_eq!(
            notes.query_latest(id).await.unwrap(),
            Note { text: format!("outvote status {id}"), stars }
        );
    }
    replica.stop().await;
    assert_eq!(dump("notes-2"), [json!({"key": 0, "value": {"text": "outvote status 0", "stars": 1}})]);
    let keys: Vec<u64> = dump("notes").iter().map(|row| row["key"].as_u64().unwrap()).collect();
    assert_eq!(keys, (1..=20).collect::<Vec<_>>());
    assert!(run("migrated state dump nots", 2).1.contains("notes, notes-2, version"));
}

#[test]
#[ignore = "slow"]
fn dev_explains_a_rollback_without_naming_the_command_testnet() {
    let directory = tempfile::tempdir().unwrap();
    let dev = format!("dev --with-parent --port {}", outvote_testkit::free_ports());
    run(directory.path(), &format!("migrated {dev}"), 0);
    let (_, refusal) = run(directory.path(), &format!("old {dev}"), 2);
    assert!(refusal.contains("A newer program has run here"), "{refusal}");
    assert!(
        refusal.contains("delete dev-cluster to start afresh") && !refusal.contains("testnet"),
        "{refusal}"
    );
    std::fs::remove_dir_all(directory.path().join("dev-cluster")).unwrap();
    run(directory.path(), &format!("old {dev}"), 0);
}

#[test]
fn the_guide_shows_the_tested_migration() {
    let (_, rest) = include_str!("versions.rs").split_once("excerpt starts here.\n").unwrap();
    let (excerpt, _) = rest.split_once("// The guide's excerpt ends").unwrap();
    assert!(std::fs::read_to_string("../../docs/your-application.md").unwrap().contains(excerpt));
}
