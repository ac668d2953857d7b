//! Tests watched queries.

use crate::callers::introduction;
use crate::messenger::{Command, Messenger, Query};
use crate::support::PATIENCE;
use crate::wire::{connect_to, receive, say};
use futures_util::FutureExt as _;
use outvote::client::{TypedWatch, WatchError};
use outvote::codec::Codec;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::protocol::{Blob, Sequence};
use outvote::testing::Lie;
use outvote::{Answer, Digest, KeyPair};
use outvote_transport::FrameReader;
use outvote_types::{ToClient, ToReplica};

const FIRST: ReplicaId = ReplicaId(0);

/// Returns a watch's next response.
async fn next(watch: &mut TypedWatch<Messenger>) -> Vec<String> {
    tokio::time::timeout(PATIENCE, watch.next()).await.expect("in time").expect("not ended").unwrap()
}

async fn send(from: &TypedClient<Messenger>, to: PublicKey) {
    from.execute(Command::Send(to, "hello".into())).await.unwrap();
}

// R17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_sees_every_change_despite_restarts_and_a_silent_or_lying_replica() {
    let mut cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let ada = cluster.client().await.unwrap().typed::<Messenger>();
    let ben = cluster.client().await.unwrap().typed::<Messenger>();
    let a = ada.public_key().unwrap();
    let b = ben.public_key().unwrap();
    // Consecutive watches listen to different replicas.
    let queries = [Query::With(a), Query::OneByOne(a), Query::Filtered(a), Query::With(a)];
    let mut watches = queries.map(|query| ben.watch(query));
    let mut clock = ben.watch(Query::Time);
    let mut time = next(&mut clock).await;
    for count in 0..=5 {
        for watch in &mut watches {
            assert_eq!(next(watch).await.len(), count);
        }
        match count {
            1 => {
                for id in (0..4).map(ReplicaId) {
                    cluster.stop_replica(id).await.unwrap();
                    cluster.start_replica(id).await.unwrap();
                }
            }
            2 => cluster.start_lying(ReplicaId(3), Lie::CorruptAnswers).unwrap(),
            3 => cluster.start_lying(ReplicaId(3), Lie::Mute).unwrap(),
            4 => cluster.stop_replica(ReplicaId(3)).await.unwrap(),
            5 => break,
            _ => {}
        }
        // Another conversation changes no response.
        send(&ada, PublicKey([9; 32])).await;
        send(&ada, b).await;
        assert_ne!(std::mem::replace(&mut time, next(&mut clock).await), time);
    }
    cluster.stop().await;
}

/// Returns the next message about a watch.
pub(crate) async fn news(reader: &mut FrameReader) -> ToClient {
    loop {
        let heard = receive(reader).await.expect("the connection stays open");
        if matches!(heard, ToClient::Changed { .. } | ToClient::WatchRefused { .. }) {
            return heard;
        }
    }
}

// R17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_hints_only_at_changed_responses_and_limits_the_watches() {
    let cluster = Cluster::start(4, || Messenger.into_application()).await.unwrap();
    let ada = cluster.client().await.unwrap().typed::<Messenger>();
    let eve = KeyPair::generate().unwrap();
    let a = ada.public_key().unwrap();
    let known = Answer::done(Messenger::encode_response(&vec![]).unwrap()).digest();
    let watch = |id, query: Query, known| {
        let query = Client::caller_query(eve.public_key(), query.to_bytes().unwrap()).unwrap();
        ToReplica::WatchQuery { id, min_sequence: Sequence(0), known, query: Blob::new(query).unwrap() }
    };
    let (mut reader, mut writer) = connect_to(&cluster, FIRST).await;
    // The first query reads everybody's messages. The last one has changed before it is watched.
    for message in [
        introduction(&cluster, &eve, FIRST),
        watch(0, Query::Filtered(PublicKey([9; 32])), known),
        watch(1, Query::With(a), known),
        watch(2, Query::With(a), Digest::ZERO),
    ] {
        assert!(say(&mut writer, &message).await);
    }
    assert_eq!(news(&mut reader).await, ToClient::Changed { id: 2, known: Digest::ZERO });
    send(&ada, PublicKey([9; 32])).await;
    send(&ada, eve.public_key()).await;
    assert_eq!(news(&mut reader).await, ToClient::Changed { id: 1, known });
    for id in 1..=1024 {
        assert!(say(&mut writer, &watch(id, Query::With(PublicKey([9; 32])), known)).await);
    }
    assert_eq!(news(&mut reader).await, ToClient::WatchRefused { id: 1024 });

    let client = cluster.client().await.unwrap();
    assert_eq!(client.watch(vec![0; 4097]).next().await, Some(Err(WatchError::TooLong)));
    let mut watches: Vec<_> = (0..1024).map(|_| client.watch("")).collect();
    watches.iter_mut().for_each(|watch| drop(watch.next().now_or_never()));
    let mut surplus = client.watch("");
    assert_eq!((surplus.next().await, surplus.next().await), (Some(Err(WatchError::TooMany)), None));
    watches.pop();
    assert!(client.watch("").next().await.unwrap().is_ok());
    cluster.stop().await;
}
