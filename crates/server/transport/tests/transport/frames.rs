//! Tests the frame parser with the stream split at arbitrary points.

use outvote_transport::TransportError;
use outvote_transport::frame::{FrameBuffer, write_frames};
use outvote_transport::limits::WRITE_BATCH_BYTES;
use outvote_transport::outbox::Outbox;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

async fn stream_of(frames: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut scratch = Vec::new();
    write_frames(&mut bytes, frames, &mut scratch, Duration::from_secs(60)).await.unwrap();
    bytes
}

// Faults: F-N14
#[tokio::test]
async fn frames_survive_being_split_at_any_byte() {
    let frames: Vec<Vec<u8>> =
        [0usize, 1, 3, 4, 5, 200, 70_000, 0, 7].iter().map(|size| vec![3; *size]).collect();
    let bytes = stream_of(&frames).await;
    for step in [1, 2, 3, 5, 64, 4096, 65_536, bytes.len()] {
        let mut buffer = FrameBuffer::new(100_000);
        let mut got = Vec::new();
        for piece in bytes.chunks(step) {
            buffer.extend(piece);
            while let Some(frame) = buffer.next_frame().unwrap() {
                got.push(frame);
            }
        }
        assert_eq!(got, frames, "cut every {step} bytes");
    }
}

// Most of a long frame is read directly into its final buffer. No byte of it, or of the frames
// before and after it, may be lost.
// Faults: F-N14, F-M04
#[tokio::test]
async fn long_frames_arrive_intact_however_they_are_read() {
    let sizes = [7usize, 16_383, 16_384, 0, 70_000, 300_000, 1, 200_000];
    let frames: Vec<Vec<u8>> = sizes.iter().zip(1u8..).map(|(size, fill)| vec![fill; *size]).collect();
    let bytes = stream_of(&frames).await;
    for piece in [100, 5_000, 65_536, bytes.len()] {
        for missing in [0, 1] {
            let sent = bytes[..bytes.len() - missing].to_vec();
            let (mut theirs, mut ours) = tokio::io::duplex(piece);
            let sending = tokio::spawn(async move { theirs.write_all(&sent).await.unwrap() });
            let mut buffer = FrameBuffer::new(300_000);
            let mut got = Vec::new();
            let end = loop {
                match buffer.read_frames(&mut ours, &mut got).await {
                    Ok(true) => {}
                    end => break end,
                }
            };
            sending.await.unwrap();
            assert!(got == frames[..frames.len() - missing], "{piece} bytes at a time");
            assert_eq!(end.is_ok(), missing == 0, "an end inside a long frame is an error");
        }
    }
}

/// The length of each write; like a TLS stream it takes several pieces at once.
#[derive(Default)]
struct Writes(Vec<usize>);

impl AsyncWrite for Writes {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let length = pieces.iter().map(|piece| piece.len()).sum();
        self.0.push(length);
        Poll::Ready(Ok(length))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

// Each write is a record and a system call, and wakes the other end.
#[tokio::test]
async fn the_length_of_a_long_frame_is_written_together_with_its_first_bytes() {
    let mut writes = Writes::default();
    let stall = Duration::from_secs(60);
    let frames = [vec![1; 1_000], vec![2; 100_000], vec![3; 10]];
    write_frames(&mut writes, &frames, &mut Vec::new(), stall).await.unwrap();
    let rest = 4 + 1_000 + 4 + 100_000 - WRITE_BATCH_BYTES;
    assert_eq!(writes.0, [WRITE_BATCH_BYTES, rest, 4 + 10]);
}

// C10: a long frame is slow on a slow connection. With a fixed timeout, every attempt would fail
// and the frame would never arrive.
// Faults: F-N13
#[tokio::test]
async fn a_long_frame_may_be_slow_as_long_as_it_makes_progress() {
    const PIECES: usize = 12;
    let (mut ours, mut theirs) = tokio::io::duplex(WRITE_BATCH_BYTES);
    let writing = tokio::spawn(async move {
        let frame = vec![1; PIECES * WRITE_BATCH_BYTES];
        let stall = Duration::from_secs(1);
        write_frames(&mut ours, &[frame], &mut Vec::new(), stall).await.unwrap();
        // Nobody reads any more.
        let frame = vec![1; 2 * WRITE_BATCH_BYTES];
        let stall = Duration::from_millis(50);
        write_frames(&mut ours, &[frame], &mut Vec::new(), stall).await
    });
    let mut piece = vec![0; WRITE_BATCH_BYTES];
    for _ in 0..PIECES {
        tokio::time::sleep(Duration::from_millis(100)).await;
        theirs.read_exact(&mut piece).await.unwrap();
    }
    assert_eq!(writing.await.unwrap().unwrap_err().kind(), std::io::ErrorKind::TimedOut);
}

// Faults: F-M02
#[tokio::test]
async fn a_length_above_the_limit_is_rejected_before_the_payload_arrives() {
    let mut buffer = FrameBuffer::new(1000);
    buffer.extend(&1000u32.to_le_bytes());
    assert!(buffer.next_frame().unwrap().is_none());
    let mut buffer = FrameBuffer::new(1000);
    buffer.extend(&u32::MAX.to_le_bytes());
    let error = buffer.next_frame().unwrap_err();
    assert!(matches!(error, TransportError::FrameTooLong { limit: 1000, .. }));
}

// Faults: F-M04
#[tokio::test]
async fn a_stream_that_ends_inside_a_frame_is_an_error_and_between_frames_is_not() {
    let bytes = stream_of(&[vec![1; 10], vec![2; 10]]).await;
    for (cut, whole) in [(bytes.len(), true), (bytes.len() - 1, false), (14, true), (16, false)] {
        let mut buffer = FrameBuffer::new(100);
        let mut reader = &bytes[..cut];
        let mut frames = Vec::new();
        assert!(buffer.read_frames(&mut reader, &mut frames).await.unwrap());
        assert_eq!(frames.len(), (cut) / 14);
        assert_eq!(buffer.read_frames(&mut reader, &mut frames).await.is_ok_and(|more| !more), whole);
    }
}

#[tokio::test]
async fn a_perishable_frame_never_waits_for_a_later_connection() {
    let outbox = Outbox::new(10_000, 10_000);
    outbox.push_perishable(Arc::from(*b"before the first connection"));
    outbox.push(Arc::from(*b"lasting"));
    outbox.set_connected(true);
    outbox.push_perishable(Arc::from(*b"for a connection that is replaced"));
    outbox.set_connected(true);
    outbox.push_perishable(Arc::from(*b"for a connection that closes"));
    outbox.set_connected(false);
    outbox.push_perishable(Arc::from(*b"between two connections"));
    outbox.set_connected(true);
    outbox.push_perishable(Arc::from(*b"fresh"));
    let mut frames = Vec::new();
    outbox.take(10_000, &mut frames).await;
    assert_eq!(frames, [Arc::from(&b"lasting"[..]), Arc::from(&b"fresh"[..])]);
    assert_eq!(outbox.bytes(), 0);
}

// Faults: F-N09
#[tokio::test]
async fn an_outbox_drops_its_oldest_frames_and_never_outgrows_its_bound() {
    let outbox = Outbox::new(10_000, 1_000);
    outbox.set_connected(true);
    for number in 0..100u8 {
        outbox.push(Arc::from([number; 500]));
        assert!(outbox.bytes() <= 10_000);
    }
    assert!(outbox.dropped() > 80);
    let mut frames = Vec::new();
    outbox.take(1_000, &mut frames).await;
    assert_eq!(frames.len(), 2, "about as much as was asked for");
    outbox.take(1, &mut frames).await;
    assert_eq!(frames.len(), 1, "at least one");
    // While nobody drains it, less is kept: it is stale soon.
    outbox.set_connected(false);
    assert!(outbox.bytes() <= 1_000);
    outbox.take(100_000, &mut frames).await;
    assert_eq!(frames.last().unwrap()[0], 99, "the newest are kept");
    // Empty frames are bounded too.
    for _ in 0..1_000 {
        outbox.push(Arc::from([]));
    }
    assert!(outbox.bytes() <= 1_000);
}
