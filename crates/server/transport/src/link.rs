//! Runs one authenticated connection between two replicas until it ends.

use crate::dial::Stream;
use crate::error::TransportError;
use crate::event::LinkEvent;
use crate::frame::{FrameBuffer, write_frames};
use crate::hello::Class;
use crate::limits::WRITE_BATCH_BYTES;
use crate::links::Shared;
use crate::outbox::FRAME_COST_BYTES;
use outvote_types::ReplicaId;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::io::{AsyncRead, AsyncWrite};

/// Runs a connection until it ends. A priority connection is first moved to its dedicated runtime,
/// if there is one.
pub(crate) async fn serve(shared: &Arc<Shared>, peer: ReplicaId, class: Class, mut stream: Stream) {
    let Some(urgent) = shared.urgent.as_ref().filter(|_| class.is_urgent()) else {
        return run(shared, peer, class, stream).await;
    };
    let there = Arc::clone(shared);
    let serving = urgent.spawn(async move {
        match stream.get_mut().0.rehome() {
            Ok(()) => run(&there, peer, class, stream).await,
            Err(error) => {
                tracing::warn!(%peer, %error, "cannot move a connection to its thread")
            }
        }
    });
    // Ignore a join error, because that runtime stops only when the whole node does.
    let _ = serving.await;
}

/// Transfers frames in both directions until the connection ends or a newer one replaces it.
async fn run(shared: &Shared, peer: ReplicaId, class: Class, stream: Stream) {
    let socket = stream.get_ref().0;
    socket.carry_link(class.is_urgent());
    let (generation, replaced) = shared.attach(peer, class, socket.is_tcp());
    let (mut reader, mut writer) = tokio::io::split(stream);
    // Read and write concurrently, because two replicas that both only wrote would deadlock.
    let ended = tokio::select! {
        error = read(shared, peer, class, &mut reader) => error,
        error = write(shared, peer, class, &mut writer) => error,
        _ = replaced => TransportError::Broken(io::Error::other("a newer connection replaced it")),
        () = shared.stopped() => TransportError::Broken(io::Error::other("this node is shutting down")),
    };
    tracing::debug!(%peer, ?class, %ended, "a peer connection ended");
    shared.detach(peer, class, generation, &ended);
}

async fn read<R: AsyncRead + Unpin>(
    shared: &Shared,
    peer: ReplicaId,
    class: Class,
    reader: &mut R,
) -> TransportError {
    let limits = &shared.limits;
    let urgent = class.is_urgent();
    let mut buffer = FrameBuffer::new(if urgent { limits.urgent_frame_max } else { limits.bulk_frame_max });
    loop {
        let mut frames = Vec::new();
        match buffer.read_frames(reader, &mut frames).await {
            Ok(true) => {}
            Ok(false) => {
                let ended = io::Error::new(io::ErrorKind::UnexpectedEof, "the peer closed it");
                return TransportError::Broken(ended);
            }
            Err(error) => return error,
        }
        shared.is_frame_arriving(peer).store(frames.is_empty(), Ordering::Relaxed);
        if frames.is_empty() {
            continue;
        }
        // B1: add an overhead per frame, because even empty frames use memory.
        let each = FRAME_COST_BYTES;
        let bytes = frames.iter().map(|frame| frame.len() + each).sum();
        // Backpressure: while the consumer holds too many bytes, reading stops and TCP slows the
        // sender.
        let hold = shared.allowance(peer, class).take(bytes).await;
        shared.sink.on_link(LinkEvent::Frames { peer, urgent, frames, hold });
    }
}

async fn write<W: AsyncWrite + Unpin>(
    shared: &Shared,
    peer: ReplicaId,
    class: Class,
    writer: &mut W,
) -> TransportError {
    let outbox = shared.outbox(peer, class);
    let mut frames = Vec::new();
    let mut scratch = Vec::with_capacity(WRITE_BATCH_BYTES);
    loop {
        outbox.take(WRITE_BATCH_BYTES, &mut frames).await;
        if let Err(error) = write_frames(writer, &frames, &mut scratch, shared.limits.stall_timeout).await {
            return TransportError::Broken(error);
        }
    }
}
