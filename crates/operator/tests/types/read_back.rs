//! Values that can be written to a table but not read back.

use super::ADA;
use outvote::prelude::*;
use outvote::replica::start_single;
use outvote::{Answer, Application};
use outvote_node::shapes::WriteCheck;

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

struct Careless;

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
            6 => Table::<(), _>::new("forgotten").insert(state, &(), &1_u8),
            _ => Table::<(), _>::new("text").insert(state, &(), &serde_json::json!({"a": 1}).to_string()),
        }
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<bool, ()> {
        Ok(Table::<(), ()>::new("odd").contains_key(state, &()))
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(Table::<(), String>::new("text")).add(Table::<(), ()>::new("odd"));
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[test]
fn the_sandbox_rejects_a_value_that_cannot_be_read_back() {
    let mut sandbox = TypedSandbox::new(Careless);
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
    assert!(
        matches!(sandbox.untyped().apply(ADA, &[5]), Answer::Refused { code, .. } if code == "unwritable-table")
    );
    assert_eq!(sandbox.query(()), Ok(false));
    assert_eq!(sandbox.execute(ADA, 4), Ok(()));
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

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(Table::<(), ()>::new("odd"));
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
    let open = |check, case: u8| {
        let mut application = Careless.into_application();
        application.set_write_check(check);
        start_single(directory.path().join(case.to_string()), application)
    };
    for (case, problem) in
        [(0, "table `odd` could never be read back"), (6, "table `forgotten` is not listed")]
    {
        let mut debug = open(WriteCheck::Stop, case).await.unwrap();
        let client = debug.client().await.unwrap().typed::<Careless>();
        let command = tokio::spawn(async move { client.execute(case).await.is_ok() });
        let failure = debug.failure().await.to_string();
        assert!(failure.contains(problem), "{failure}");
        command.abort();
        debug.stop().await;

        // The same block gives a release build the result that it has always had.
        let release = open(WriteCheck::Off, case).await.unwrap();
        let client = release.client().await.unwrap().typed::<Careless>();
        client.execute(4).await.unwrap();
        assert_eq!(client.query_latest(()).await.unwrap(), case == 0);
        release.stop().await;
    }
}
