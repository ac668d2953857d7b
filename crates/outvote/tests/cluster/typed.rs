//! Typed state machines and the typed client on real replicas.

use crate::support::{PATIENCE, until};
use futures_util::{StreamExt, TryStreamExt, future::join_all};
use outvote::client::untyped::Outcome;
use outvote::client::{Event, Subscription, SubscriptionError};
use outvote::codec::Codec;
use outvote::membership::MembershipChangeRequest;
use outvote::prelude::*;
use outvote::proofs::ProvenResponse;
use outvote::protocol::{Blob, Operation};
use outvote::{Answer, Mode};
use std::time::Duration;

const POSTS: Table<u64, (PublicKey, String)> = Table::new("posts");

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Command {
    Post(String),
    Whisper(String),
    PostAndFail,
    PostAndPanic,
    PostTooMuch,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum BoardError {
    Failed { index: u64 },
    NotAQuery,
}

/// Numbers its posts. A query has the same type as a command, and a response the same type as an
/// output, so a subscription cannot tell them apart by decoding them.
pub(crate) struct Board;

fn post_count(state: &impl ReadState) -> u64 {
    POSTS.iter(state).next_back().map_or(0, |(index, _)| index + 1)
}

impl StateMachine for Board {
    const PRIVATE: bool = false;

    type Command = Command;
    type Output = u64;
    type Query = Command;
    type Response = u64;
    type Error = BoardError;

    fn apply(
        &self,
        context: &Context,
        command: Command,
        state: &mut StateWriter<'_>,
    ) -> Result<u64, BoardError> {
        let index = post_count(state);
        POSTS.insert(state, &index, &(context.author, format!("{command:?}")));
        match command {
            Command::Post(_) => {}
            Command::Whisper(_) => state.conceal(),
            Command::PostAndFail => return Err(BoardError::Failed { index }),
            Command::PostAndPanic => panic!("the test asked for a panic"),
            Command::PostTooMuch => POSTS.insert(state, &index, &(context.author, "x".repeat(1 << 20))),
        }
        Ok(index)
    }

    /// Counts the posts, if they are the same in both directions.
    fn query(&self, query: Command, state: &StateReader<'_>) -> Result<u64, BoardError> {
        let Command::Post(_) = query else { return Err(BoardError::NotAQuery) };
        let mut reversed: Vec<_> = POSTS.iter(state).rev().collect();
        reversed.reverse();
        assert!(POSTS.iter(state).eq(reversed));
        Ok(post_count(state))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(POSTS);
    }
}

fn post(text: impl ToString) -> Command {
    Command::Post(text.to_string())
}

async fn connect(cluster: &Cluster) -> TypedClient<Board> {
    cluster.client().await.unwrap().typed()
}

async fn next<C>(events: &mut Subscription<C, u64>) -> Result<Event<C, u64>, SubscriptionError> {
    tokio::time::timeout(PATIENCE, events.next())
        .await
        .expect("an event arrives")
        .expect("the stream is open")
}

fn operation(command: &Command) -> Operation {
    Operation { author: None, query: false, payload: Blob::new(command.to_bytes().unwrap()).unwrap() }
}

/// Executes the operations in one request, and therefore in one block.
async fn in_one_request(board: &TypedClient<Board>, operations: Vec<Operation>) -> Vec<Answer> {
    let finished = board.untyped().start(operations).finished().await.unwrap();
    let finished = crate::support::settled(board.untyped(), finished).await;
    let Outcome::Committed(done) = finished.outcome else { panic!("{finished:?}") };
    done.results.into_iter().map(|result| result.answer).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_typed_client_gets_correct_results_while_a_replica_lies() {
    let mut cluster = Cluster::start(4, || Board.into_application()).await.unwrap();
    let board = connect(&cluster).await;
    cluster.behave(ReplicaId(0), "corrupt-answers").unwrap();
    failures_do_not_affect_the_rest_of_a_batch(&board).await;
    receipts_and_proofs_verify_offline(&cluster, &board).await;
    cluster.behave(ReplicaId(0), "honest").unwrap();
    a_command_that_timed_out_is_executed_once_when_resumed(&mut cluster, &board).await;
    cluster.stop().await;
}

async fn failures_do_not_affect_the_rest_of_a_batch(board: &TypedClient<Board>) {
    let too_large = post("x".repeat(70_000));
    let commands =
        [post(0), Command::PostAndFail, Command::PostAndPanic, Command::PostTooMuch, too_large, post(1)];
    let results = join_all(commands.map(|command| board.execute(command))).await;
    let [
        Ok(0),
        Err(CallError::Application(BoardError::Failed { index: 1 })),
        Err(CallError::Rejected(panicked)),
        Err(CallError::Rejected(oversized)),
        Err(CallError::TooLarge { .. }),
        Ok(1),
    ] = &results[..]
    else {
        panic!("{results:?}");
    };
    assert_eq!([&panicked.code, &oversized.code], ["application-panicked", "value-too-long"]);

    let garbage = Operation { author: None, query: false, payload: Blob::new(vec![0xff; 9]).unwrap() };
    let failing = [Command::PostAndPanic, Command::PostTooMuch, post(2)];
    let operations = [garbage].into_iter().chain(failing.iter().map(operation));
    let answers = in_one_request(board, operations.collect()).await;
    assert_eq!(
        [&answers[0], &answers[3]],
        [&Board::malformed(), &Answer::done(Board::encode_output(&2).unwrap())]
    );
    assert_eq!(board.query_stale(post("")).await.unwrap(), 3);
    let error = board.query_latest(Command::PostAndFail).await;
    assert!(matches!(error, Err(CallError::Application(BoardError::NotAQuery))), "{error:?}");
}

async fn receipts_and_proofs_verify_offline(cluster: &Cluster, board: &TypedClient<Board>) {
    let committee = &cluster.committee().committee;
    let (index, executed) = board.execute(post("proven")).with_details().await.unwrap();
    let proven = board.receipt(&executed).await.unwrap().verify(committee).unwrap();
    assert_eq!(Command::from_bytes(&proven.payload), Ok(post("proven")));

    // A client without an identity never falls back to consensus, so it always gets a proof.
    let reader = Client::builder(cluster.committee().clone()).connect().await.unwrap().typed::<Board>();
    assert_eq!(reader.query_latest(post("")).await.unwrap(), index + 1);
    let proof = reader.query_with_proof(post("")).await.unwrap().proof;
    let verified = ProvenResponse::verify::<Board>(committee, &post(""), proof.clone()).unwrap();
    assert_eq!(verified.response, index + 1);
    let other_query = ProvenResponse::verify::<Board>(committee, &post("other"), proof);
    assert!(matches!(other_query, Err(CallError::InvalidProof(_))), "{other_query:?}");
}

async fn a_command_that_timed_out_is_executed_once_when_resumed(
    cluster: &mut Cluster,
    board: &TypedClient<Board>,
) {
    let count = board.query_latest(post("")).await.unwrap();
    for id in [2, 3] {
        cluster.stop_replica(ReplicaId(id)).await.unwrap();
    }
    let result = board.execute(post("late")).timeout(Duration::from_millis(200)).await;
    let Err(CallError::TimedOut(pending)) = result else { panic!("{result:?}") };
    for id in [2, 3] {
        cluster.start_replica(ReplicaId(id)).await.unwrap();
    }
    assert_eq!(pending.resume().timeout(PATIENCE).await.unwrap(), count);
    assert_eq!(board.query_latest(post("")).await.unwrap(), count + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn subscriptions_have_no_gaps_or_duplicates() {
    // Frequent checkpoints move the table from memory to the database during the test.
    let builder = Cluster::of(1).mode(Mode::Federated).checkpoint_interval(2);
    let mut cluster = builder.start(|| Board.into_application()).await.unwrap();
    let board = connect(&cluster).await;
    let mut live = board.subscribe(Cursor::START);
    let mixed = [post(0), Command::PostAndFail, post(1)];
    in_one_request(&board, mixed.iter().map(operation).collect()).await;
    let first = next(&mut live).await.unwrap();
    assert_eq!((&first.command, first.output, first.author), (&post(0), 0, board.public_key().unwrap()));
    let anonymous = Client::builder(cluster.committee().clone()).connect().await.unwrap();
    assert!(matches!(anonymous.typed::<Board>().public_key(), Err(outvote::client::ClientError::NoIdentity)));
    let before_change = board.latest_cursor().await.unwrap();

    let (_, learner) = cluster.add_machine().await.unwrap();
    let change = MembershipChangeRequest { mode: None, leave: Vec::new(), come: vec![learner] };
    cluster.handle(ReplicaId(0)).unwrap().propose_change(change).unwrap();
    until("the membership changes", || cluster.committee().committee.epoch().0 == 1).await;
    for index in 2..6 {
        assert_eq!(board.execute(post(index)).await.unwrap(), index);
    }
    let mut events = vec![first];
    for index in 1..6 {
        let event = next(&mut live).await.unwrap();
        assert_eq!((&event.command, event.output, event.cursor), (&post(index), index, live.cursor()));
        events.push(event);
    }
    assert!(events.is_sorted_by(|earlier, later| earlier.cursor < later.cursor));

    // Resume inside a block, and before the change, while the first subscription is still open.
    let stored = events[0].cursor.to_string();
    let resumed: Vec<_> = board.subscribe(stored.parse().unwrap()).take(5).try_collect().await.unwrap();
    assert_eq!(resumed, events[1..]);
    assert_eq!(next(&mut board.subscribe(before_change)).await.unwrap(), events[2]);
    assert_eq!(board.query_latest(post("")).await.unwrap(), 6);

    mismatched_types_are_reported(&board).await;
    concealed_commands_are_reported(&cluster, &board, events[5].cursor).await;
    let mut foreign = board.subscribe("1-0-0000000000000001".parse().unwrap());
    assert_eq!(next(&mut foreign).await, Err(SubscriptionError::OtherCluster));
    assert_eq!(foreign.next().await, None);
    cluster.stop().await;
}

/// A client's view of `Board` that expects four strings where the replicas return a number.
struct Mismatched;

impl StateMachine for Mismatched {
    const PRIVATE: bool = false;

    type Command = Command;
    type Output = [String; 4];
    type Query = Command;
    type Response = [String; 4];
    type Error = BoardError;

    fn apply(&self, _: &Context, _: Command, _: &mut StateWriter<'_>) -> Result<Self::Output, BoardError> {
        unreachable!("no replica runs this state machine")
    }

    fn query(&self, _: Command, _: &StateReader<'_>) -> Result<Self::Response, BoardError> {
        unreachable!("no replica runs this state machine")
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(POSTS);
    }
}

async fn mismatched_types_are_reported(board: &TypedClient<Board>) {
    let client = board.untyped().typed::<Mismatched>();
    let response = client.query_latest(post("")).await;
    assert!(matches!(response, Err(CallError::Decode(_))), "{response:?}");

    // The subscription continues after each event that it cannot decode.
    let mut events = client.subscribe(Cursor::START);
    for _ in 0..2 {
        let before = events.cursor();
        let event = tokio::time::timeout(PATIENCE, events.next()).await.unwrap();
        assert!(matches!(event, Some(Err(SubscriptionError::Decode(_)))), "{event:?}");
        assert!(events.cursor() > before);
    }
}

async fn concealed_commands_are_reported(cluster: &Cluster, board: &TypedClient<Board>, from: Cursor) {
    let secret = board.execute(Command::Whisper("secret".into())).await.unwrap();
    board.execute(post("public")).await.unwrap();
    let other = connect(cluster).await;
    let mut events = other.subscribe(from);
    assert_eq!(next(&mut events).await, Err(SubscriptionError::Concealed));
    assert_eq!(next(&mut events).await.unwrap().command, post("public"));
    assert_eq!(next(&mut other.subscribe_outputs(from)).await.unwrap().output, secret);
}
