//! Values that can be written to a table but not read back.

use super::ADA;
use outvote::application::Sandbox;
use outvote::prelude::*;
use outvote::{Answer, Application};
use outvote_node::shapes::WriteCheck;
use std::io::{Read as _, Seek as _};

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Number(u8),
}

#[derive(Default, Serialize, Deserialize)]
struct Skipping {
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u8>,
}

#[derive(Default, Serialize, Deserialize)]
struct Flattened {
    #[serde(flatten)]
    inner: Skipping,
}

#[derive(Serialize)]
struct Panicking(u8);

impl<'de> Deserialize<'de> for Panicking {
    fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
        panic!("this type is only ever written")
    }
}

/// Its field says whether it lists a table.
struct Careless(bool);

impl StateMachine for Careless {
    type Command = u8;
    type Output = ();
    type Query = ();
    type Response = bool;
    type Error = ();

    fn apply(&self, _: &Context, case: u8, state: &mut StateWriter<'_>) -> Result<(), ()> {
        match case {
            0 => Table::<(), _>::new("odd").insert(state, &(), &Untagged::Number(1)),
            1 => Table::<(), _>::new("odd").insert(state, &(), &serde_json::json!({"a": 1})),
            2 => Table::<(), _>::new("odd").insert(state, &(), &Skipping::default()),
            3 => Table::<(), _>::new("odd").insert(state, &(), &Flattened::default()),
            5 => Table::<(), _>::new("odd").insert(state, &(), &Panicking(1)),
            _ => Table::<(), _>::new("text").insert(state, &(), &serde_json::json!({"a": 1}).to_string()),
        }
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<bool, ()> {
        Ok(Table::<(), ()>::new("odd").contains_key(state, &()))
    }

    fn tables(&self, tables: &mut TableList) {
        if self.0 {
            tables.add(Table::<(), String>::new("text"));
        }
    }
}

#[test]
fn the_sandbox_rejects_a_value_that_cannot_be_read_back() {
    let mut sandbox = TypedSandbox::new(Careless(false));
    for case in 0..4 {
        let Answer::Refused { code, message } = sandbox.untyped().apply(ADA, &[case]) else {
            panic!("{case}")
        };
        assert_eq!(code, "unwritable-table");
        assert!(
            ["`odd`", "`untagged`", "as a `String`"].iter().all(|part| message.contains(part)),
            "{message}"
        );
    }
    assert_eq!(sandbox.query(()), Ok(false));
    assert_eq!(sandbox.execute(ADA, 4), Ok(()));
}

/// Ignores the sandbox's request to reject writes, and so behaves like a deployed replica.
struct Deployed<A>(A);

impl<A: Application> Application for Deployed<A> {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.0.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        self.0.query(query, state)
    }
}

#[test]
fn a_debug_build_that_lists_no_tables_executes_like_a_release_build_and_warns_once() {
    let outcome = |check, case| {
        let mut application = Careless(false).into_application();
        application.set_write_check(check);
        let mut sandbox = Sandbox::new(Deployed(application));
        (sandbox.apply(ADA, &[case]), sandbox.read(|state| state.prefix(b"odd", 2)))
    };
    let mut log = tempfile::tempfile().unwrap();
    let subscriber = tracing_subscriber::fmt().with_writer(log.try_clone().unwrap()).finish();
    tracing::subscriber::with_default(subscriber, || {
        for case in [0, 1, 5] {
            let release = outcome(WriteCheck::Off, case);
            assert_eq!(release.1.len(), 1, "{case}");
            assert_eq!(outcome(WriteCheck::Stop, case), release, "{case}");
        }
    });
    let mut text = String::new();
    log.rewind().and_then(|()| log.read_to_string(&mut text)).unwrap();
    assert_eq!(text.matches("table `odd` could never be read back").count(), 1, "{text}");
}

struct CarelessInit;

impl StateMachine for CarelessInit {
    type Command = ();
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn init(&self, state: &mut StateWriter<'_>) {
        Table::<(), _>::new("odd").insert(state, &(), &Untagged::Number(1));
    }

    fn apply(&self, _: &Context, (): (), _: &mut StateWriter<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }
}

#[test]
#[should_panic(expected = "table `odd` could never be read back")]
fn the_sandbox_rejects_an_initial_value_that_cannot_be_read_back() {
    let _ = TypedSandbox::new(CarelessInit);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_debug_replica_stops_instead_of_disagreeing_with_release_replicas() {
    if super::has_run_alone(
        "types::read_back::a_debug_replica_stops_instead_of_disagreeing_with_release_replicas",
    ) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let open = |check| {
        let mut application = Careless(true).into_application();
        application.set_write_check(check);
        Embedded::open(directory.path().join("ada"), application)
    };
    let mut debug = open(WriteCheck::Stop).await.unwrap();
    let client = debug.client().await.unwrap().typed::<Careless>();
    let command = tokio::spawn(async move { client.execute(0).await.is_ok() });
    let failure = debug.failure().await.to_string();
    assert!(failure.contains("table `odd` could never be read back"), "{failure}");
    command.abort();
    debug.stop().await;

    // The same block gives a release build the result that it has always had.
    let release = open(WriteCheck::Off).await.unwrap();
    let client = release.client().await.unwrap().typed::<Careless>();
    client.execute(4).await.unwrap();
    assert!(client.query_latest(()).await.unwrap());
    release.stop().await;
}
