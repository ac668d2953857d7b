//! Tests slow and pausing clients: a connection stays open as long as it makes progress.

use crate::common::*;
use outvote_transport::{FrameReader, FrameWriter, Limits, TransportError, connect_client};
use std::time::Duration;
use tokio::time::sleep;

/// Sends 20 MiB to a receiver that reads one MiB every tenth of a second.
async fn say_slowly(writer: &mut FrameWriter, reader: &mut FrameReader) -> Result<(), TransportError> {
    let frames = vec![vec![7u8; 1 << 20]; 20];
    let saying = writer.send(&frames);
    let hearing = async {
        for frame in &frames {
            sleep(Duration::from_millis(100)).await;
            assert!(reader.next().await?.as_ref() == Some(frame));
        }
        Ok::<(), TransportError>(())
    };
    tokio::try_join!(saying, hearing).map(drop)
}

async fn say_both_ways(member: &mut Member, address: &str, limits: &Limits) -> Result<(), TransportError> {
    let (mut reader, mut writer) = connect_client(address, public(1), limits).await?;
    let mut served = member.clients.recv().await.unwrap();
    say_slowly(&mut writer, &mut served.reader).await?;
    say_slowly(&mut served.writer, &mut reader).await
}

// With a fixed timeout, a long request or response on a slow connection would fail on every
// attempt.
// Faults: F-N13
#[tokio::test]
#[ignore = "slow"]
async fn a_long_message_may_be_slow_in_either_direction_as_long_as_it_makes_progress() {
    let limits = Limits { stall_timeout: Duration::from_secs(1), ..limits() };
    let (mut member, address) = alone(limits.clone());
    // Where the machine stands still for a second nothing moves either, and it breaks off as it
    // should.
    let mut tries = 0;
    while let Err(error) = say_both_ways(&mut member, &address, &limits).await {
        tries += 1;
        assert!(tries < 10, "it breaks off each time: {error}");
    }
}

// To TCP, a peer that does not read looks dead.
// Faults: F-N13
#[tokio::test]
#[ignore = "slow"]
async fn a_client_may_pause_for_longer_than_the_dead_connection_timeout() {
    let limits = Limits { user_timeout: Duration::from_millis(300), ..limits() };
    let (mut member, address) = alone(limits.clone());
    let (mut reader, _writer) = connect_client(&address, public(1), &limits).await.unwrap();
    let mut served = member.clients.recv().await.unwrap();
    // More than the systems at both ends take in.
    let frame = vec![7u8; limits.bulk_frame_max];
    let saying = async { served.writer.send(&[&frame]).await.unwrap() };
    let hearing = async {
        sleep(Duration::from_millis(1500)).await;
        reader.next().await.unwrap()
    };
    let ((), heard) = tokio::join!(saying, hearing);
    assert!(heard.as_ref() == Some(&frame));
}
