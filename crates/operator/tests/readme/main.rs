//! Takes the README's own example through the life of an application, with real processes.
#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod compiler;
mod net;

use compiler::Source;
use net::{Net, read, write};
use outvote::Digest;
use outvote::client::Client;
use outvote::codec::Codec as _;
use std::path::Path;
use std::time::Duration;
use tokio::runtime::Runtime;

const SECRET: &str = " My Password ";

/// A user, and the note that they have read after the replicas confirmed it.
type Confirmed = (Client, String);

/// Installs `program` on one replica after another, in the order that `seed` chooses, while a new
/// user writes after each step. The first or the last replica may crash instead of stopping.
fn roll_out(runtime: &Runtime, net: &mut Net, program: &Path, seed: &str) -> Vec<Confirmed> {
    let random = Digest::of(seed.as_bytes()).0;
    let mut order = [0, 1, 2, 3];
    order.sort_by_key(|id| random[*id]);
    let mut writers = Vec::new();
    for (step, id) in order.into_iter().enumerate() {
        let crashes = step == [0, 3, 4][usize::from(random[4] % 3)];
        net.stop(id, if crashes { "KILL" } else { "TERM" });
        net.launch(id, program);
        let connecting = net.new_user();
        writers.push(runtime.spawn(async move {
            let user = connecting.await;
            let note = format!(" Note {step} ");
            write(&user, &note).await.then_some((user, note))
        }));
    }
    let confirmed = writers.into_iter().filter_map(|writer| runtime.block_on(writer).unwrap());
    let read_back = |(user, written): (Client, String)| {
        let note = runtime.block_on(read(&user)).unwrap();
        assert!(note.trim().eq_ignore_ascii_case(written.trim()), "{written:?} was read as {note:?}");
        (user, note)
    };
    confirmed.collect::<Vec<_>>().into_iter().map(read_back).collect()
}

/// Lets a new user write `SECRET`, and checks that the active logic stores it as `stored`.
async fn write_secret(net: &Net, stored: &str) -> Confirmed {
    let user = net.new_user().await;
    assert!(write(&user, SECRET).await);
    assert_eq!(read(&user).await.as_deref(), Some(stored));
    (user, stored.into())
}

async fn a_stranger_learns_nothing(net: &Net, owner: &Client) {
    let executed = owner.execute(SECRET.to_owned().to_bytes().unwrap()).await.unwrap();
    owner.receipt_for(&executed).await.unwrap();
    let stranger = net.new_user().await;
    assert_eq!(read(&stranger).await, None);
    let anonymous = Client::builder(stranger.committee().clone()).connect().await.unwrap();
    assert_eq!(read(&anonymous).await, None);
    let refusal = match stranger.follow(executed.sequence).await {
        Ok(mut blocks) => blocks.next().await.unwrap().err(),
        Err(error) => Some(error),
    };
    assert!(refusal.is_some_and(|error| error.to_string().contains("private")));
    // Replicas treat another user's command like one that they have not executed yet.
    let receipt = tokio::time::timeout(Duration::from_secs(1), stranger.receipt_for(&executed)).await;
    assert!(!matches!(receipt, Ok(Ok(_))));
    assert!(write(&stranger, "overwritten").await);
}

// E23, E24, R16. `OUTVOTE_README_SEED` chooses other orders and crashes.
#[test]
#[ignore = "slow"]
fn fixes_a_changed_type_and_a_stranger_lose_misread_and_disclose_nothing() {
    let seed = std::env::var("OUTVOTE_README_SEED").unwrap_or_else(|_| "0".into());
    let directory = tempfile::tempdir().unwrap();
    let build = |source: &Source, name: &str| source.build(&directory.path().join(name)).unwrap();
    let runtime = Runtime::new().unwrap();
    let mut net = Net::start(directory.path(), &build(&Source::of_readme(), "first"));
    let mut notes = vec![runtime.block_on(write_secret(&net, SECRET))];
    runtime.block_on(a_stranger_learns_nothing(&net, &notes[0].0));
    let mut names = vec![net.until_settled()];

    // The second fix changes only the second file.
    let mut source = Source::of_readme()
        .replacing("&note)", "&rules::tidy(note))")
        .replacing("struct Notes;", "mod rules;\nstruct Notes;");
    for (name, rules, stored) in [
        ("trims", "pub fn tidy(note: String) -> String { note.trim().into() }", "My Password"),
        ("lowers", "pub fn tidy(note: String) -> String { note.trim().to_lowercase() }", "my password"),
    ] {
        source.rules = Some(rules);
        notes.extend(roll_out(&runtime, &mut net, &build(&source, name), &format!("{seed} {name}")));
        notes.push(runtime.block_on(write_secret(&net, stored)));
        let active = net.until_settled();
        assert!(!names.contains(&active), "the fix `{name}` has not changed the logic's name");
        names.push(active);
    }

    // These bytes would decode, with each letter as a number.
    let source = source
        .replacing("Table<PublicKey, String>", "Table<PublicKey, Vec<i8>>")
        .replacing("&rules::tidy(note))", "&rules::tidy(note).bytes().map(|byte| byte as i8).collect())")
        .replacing("?).ok_or(())", "?).map(|note| format!(\"{note:?}\")).ok_or(())");
    let changed = build(&source, "changed");
    net.stop(0, "TERM");
    for command in ["check-upgrade", "start --with-parent"] {
        let (code, text) = net.run(&changed, &format!("{command} --home net/replica-0"));
        assert!(code == Some(2) && text.contains("in table `last`"), "{text}");
    }
    net.launch(0, &directory.path().join("lowers/notes"));
    assert_eq!(net.until_settled(), names[2]);
    for (user, note) in &notes {
        assert_eq!(runtime.block_on(read(user)).as_ref(), Some(note));
    }
}

#[test]
#[ignore = "slow"]
fn the_compiler_says_what_to_add() {
    let directory = tempfile::tempdir().unwrap();
    let errors_after =
        |old, new| Source::of_readme().replacing(old, new).build(directory.path()).unwrap_err();
    let errors = errors_after("fn logic(", "#[cfg(any())] fn logic(");
    assert!(errors.contains("implement the missing item: `fn logic(&self) -> "), "{errors}");
    let errors = errors_after("fn tables(", "#[cfg(any())] fn tables(");
    assert!(errors.contains("implement the missing item: `fn tables(&self, _: &mut "), "{errors}");
    let errors =
        errors_after("struct Notes;", "struct Notes; struct Bytes; impl outvote::Application for Bytes {}");
    assert!(errors.contains("implement the missing item: `fn logic(&self) -> "), "{errors}");
    let errors = errors_after(
        "outvote_operator::main(",
        "std::hint::black_box(TypedClient::<Notes>::subscribe as fn(_, _) -> _); outvote_operator::main(",
    );
    assert!(errors.contains("Use `watch` instead, or add `const PRIVATE: bool = false;`"), "{errors}");
}

#[test]
#[ignore = "slow"]
fn cargo_is_told_to_watch_a_source_file_that_is_not_compiled() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::of_readme().replacing(
        "outvote_operator::main(\"notes\", || Notes.into_application())",
        "Notes.logic(); 0.into()",
    );
    source.rules = Some("// Only another platform has this module.");
    let program = source.build(directory.path()).unwrap();
    assert!(std::fs::read_to_string(program.with_extension("d")).unwrap().contains("src/rules.rs"));
}
