//! Tests the pushes for messages that wait while two of four replicas are stopped.

use super::fixture::{PushCluster, ROOM};
use crate::cluster::submission;
use crate::served::{create, register};
use crate::unconfirmed::text;
use outvote_chat::push::PushConfig;
use outvote_chat::{Access, PushLevel, withdrawal_index};
use outvote_sdk::committee::ReplicaId;

/// Replicas 0 and 1 send every push that is not acknowledged in advance, and the others send none.
fn configure(replica: u16, config: &mut PushConfig) {
    config.delay_ms = 1;
    config.interval_ms = 1;
    config.takeover_ms = 0;
    if replica > 1 {
        config.test_origin = None;
    }
}

// U19
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn an_unconfirmed_message_is_pushed_and_its_confirmation_only_if_that_was_not_acknowledged() {
    let mut push = PushCluster::start(configure, |_, _| 201).await;
    let mut ada = push.device(0);
    for operation in [register("ada"), create(ROOM, Access::Public), push.set_push("ada", PushLevel::Always)]
    {
        push.commit(&mut ada, operation).await;
    }
    let ben = push.subscriber("ben", 0, PushLevel::Always).await;
    push.subscriber("dee", 0, PushLevel::Mentions).await;
    push.subscriber("cy", 0, PushLevel::Always).await;
    // This push shows that both replicas know the subscriptions.
    push.commit(&mut ada, text(ROOM, "good evening")).await;
    for name in ["ben", "cy"] {
        push.expect(name, [1, 1, 0, 0]).await;
    }
    for id in 2..4 {
        push.cluster.stop_replica(id).await;
    }

    let message = text(ROOM, "I am locked out");
    let request = ada.sign(&push.cluster, &message);
    assert_eq!(push.cluster.post(0, "/api/v1/unconfirmed", &submission(&request)).await.status, 200);
    for name in ["ben", "cy"] {
        push.expect(name, [2, 2, 0, 0]).await;
    }
    for via in 0..2 {
        let status = push.seen(via, &ben, withdrawal_index(&message.encode()), false).await;
        assert_eq!(status["subscription"], "active");
    }

    for id in 2..4 {
        push.cluster.replicas.start_replica(ReplicaId(id)).await.unwrap();
    }
    push.expect("cy", [3, 3, 0, 0]).await;
    push.commit(&mut ada, text(ROOM, "good morning")).await;
    push.expect("cy", [4, 4, 0, 0]).await;
    push.expect("ben", [3, 3, 0, 0]).await;
    assert_eq!([push.pushes("ada"), push.pushes("dee")], [[0; 4]; 2]);
    push.cluster.stop().await;
}
