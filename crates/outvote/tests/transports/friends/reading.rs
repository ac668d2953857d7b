//! The pages of a stream, and the reasons for which it cannot deliver.

use super::app::{Chat, Command, FIRST, Friends, STRANGER, key, key_pair};
use crate::peers::PATIENCE;
use outvote::peer::{Event, Events, GroupKind, PeerError};
use outvote::prelude::*;
use outvote::{Answer, Health};

/// Returns the next event that is not about a working group or an unconfirmed command.
pub(super) async fn next<M: StateMachine, K, V>(events: &mut Events<M, K, V>) -> Option<Event<M, K, V>> {
    loop {
        match tokio::time::timeout(PATIENCE, events.next()).await.unwrap() {
            Some(Event::Health(health)) if !matches!(health, Health::NeedsUpdate { .. }) => {}
            Some(Event::Unconfirmed { .. } | Event::Members(_) | Event::Tolerance { .. }) => {}
            other => return other,
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backlog_larger_than_a_response_arrives_in_pages_and_resumes_from_each_cursor() {
    let root = tempfile::tempdir().unwrap();
    let peer = Peer::open_alone(root.path().join("ada"), FIRST, key_pair(0)).await.unwrap();
    for _ in 0..20 {
        peer.send(Command::Say("x".repeat(60_000))).await.unwrap();
    }
    peer.send(Command::Edit(0, "edited".into())).await.unwrap();
    peer.send(Command::Delete(1)).await.unwrap();
    peer.send(Command::Delete(1000)).await.unwrap();
    let mut from = Cursor::START;
    let mut all = Vec::new();
    while all.len() < 20 {
        let Some(Event::Data { rows, cursor, replaces_all: false, .. }) = next(&mut peer.events(from)).await
        else {
            panic!("no data")
        };
        all.extend(rows);
        from = cursor;
    }
    assert!(all.iter().map(|row| row.0).eq((2..20).chain(0..2)));
    assert_eq!(all[18..], [(0, Some("edited".into())), (1, None)]);

    let other = Peer::open_alone(root.path().join("other"), FIRST, key_pair(0)).await.unwrap();
    assert!(matches!(next(&mut other.events(from)).await, Some(Event::Failed(PeerError::OtherGroup))));
    other.stop().await;
    let mut events = peer.events(from);
    peer.stop().await;
    assert!(next(&mut events).await.is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stream_says_that_the_rules_refuse_its_caller_or_that_its_program_has_other_types() {
    let mut friends = Friends::new(GroupKind::CrashTolerant);
    let ada = friends.start(0, FIRST).await;
    let invitation = ada.found_as(GroupKind::CrashTolerant, &[ada.card()]).await.unwrap();
    ada.open_to_all().await.unwrap();
    friends.say(0, "private").await;

    let stranger = friends.open(STRANGER, FIRST).await;
    stranger.join_as(GroupKind::CrashTolerant, &invitation, [key(0)]).await.unwrap();
    let mut events = stranger.events(Cursor::START);
    let refusal = next(&mut events).await;
    assert!(
        matches!(&refusal, Some(Event::Failed(PeerError::Query(why))) if why.contains("not a friend")),
        "{refusal:?}"
    );
    assert!(events.next().await.is_none());
    stranger.stop().await;

    let outdated = friends.open(1, Chat::<2>(1)).await;
    outdated.join_as(GroupKind::CrashTolerant, &invitation, [key(0)]).await.unwrap();
    let advice = next(&mut outdated.events(Cursor::START)).await;
    assert!(
        matches!(&advice, Some(Event::Health(Health::NeedsUpdate { who, .. })) if who.is_empty()),
        "{advice:?}"
    );
    outdated.stop().await;
    friends.stop_all().await;
}

/// Writes one row, in a program from before or after its table became tracked.
struct Numbers;

const UNTRACKED: Table<u8, u8> = Table::new("numbers");
const TRACKED: Table<u8, u8> = UNTRACKED.tracked();

impl StateMachine for Numbers {
    type Command = (bool, u8);
    type Output = ();
    type Query = Cursor;
    type Response = Changes<u8, u8>;
    type Error = ();

    fn apply(&self, _: &Context, command: (bool, u8), state: &mut StateWriter<'_>) -> Result<(), ()> {
        let (is_tracked, row) = command;
        let table = if is_tracked { TRACKED } else { UNTRACKED };
        table.insert(state, &row, &row);
        Ok(())
    }

    fn query(&self, from: Cursor, state: &StateReader<'_>) -> Result<Self::Response, ()> {
        Ok(TRACKED.changes(state, from))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(TRACKED);
    }
}

#[test]
fn a_table_that_became_tracked_later_gives_all_of_its_rows_or_none() {
    let query = outvote::codec::Codec::to_bytes(&Cursor::START).unwrap();
    for count in 0..8 {
        let orders: [Vec<u8>; 3] = [(0..count).collect(), (0..count).rev().collect(), vec![0; count.into()]];
        for order in orders {
            let mut sandbox = TypedSandbox::new(Numbers);
            (0..count).for_each(|row| sandbox.execute(key(0), (false, row)).unwrap());
            let all = |sandbox: &TypedSandbox<Numbers>| {
                let mut rows = sandbox.query(Cursor::START).unwrap().rows;
                rows.sort_unstable();
                rows.into_iter().eq((0..count).map(|row| (row, Some(row))))
            };
            for row in order {
                match sandbox.untyped().query(&query) {
                    Answer::Refused { code, .. } => assert_eq!(code, "untracked-table"),
                    _ => assert!(all(&sandbox)),
                }
                sandbox.execute(key(0), (true, row)).unwrap();
            }
            assert!(all(&sandbox));
        }
    }
}

/// Lists a table, with or without `tracked()`.
struct Listing(Table<u8, u8>);

impl StateMachine for Listing {
    type Command = ();
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, (): (), state: &mut StateWriter<'_>) -> Result<(), ()> {
        self.0.insert(state, &0, &0);
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(self.0);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_table_can_become_tracked_but_cannot_stop_being_tracked() {
    let root = tempfile::tempdir().unwrap();
    let open = |table| Peer::open_alone(root.path(), Listing(table), key_pair(0));
    open(UNTRACKED).await.unwrap().stop().await;
    open(TRACKED).await.unwrap().stop().await;
    let refusal = open(UNTRACKED).await.unwrap_err().to_string();
    assert!(refusal.contains("`tracked()` was removed"), "{refusal}");
}
