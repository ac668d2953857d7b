//! An endpoint's WebSocket at the relay, in the form that iroh's relay protocol reads and writes.

use super::frame::Frame;
use super::slots::Slot;
use axum::body::Bytes;
use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use iroh_relay::protos::streams::StreamError;
use iroh_relay::server::streams::MaybeTlsStream;
use iroh_relay::{ExportKeyingMaterial, MAX_PACKET_SIZE};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep_until};
use tokio_rustls::server::TlsStream;
use tokio_websockets::{Limits, Message, ServerBuilder, WebSocketStream};

pub(super) struct Socket {
    inner: WebSocketStream<MaybeTlsStream>,
    slot: Slot,
    /// Set while the sender is over its rate. TCP then slows it down.
    pause: Option<Pin<Box<Sleep>>>,
}

impl Socket {
    pub(super) fn new(connection: Upgraded, slot: Slot) -> Result<Self, &'static str> {
        // Any other type is refused, because it could hide a TLS session from `is_tls`.
        let (stream, unread) = match connection.downcast::<TokioIo<TlsStream<TcpStream>>>() {
            Ok(tls) => (MaybeTlsStream::Tls(tls.io.into_inner()), tls.read_buf),
            Err(other) => {
                let plain = other.downcast::<TokioIo<TcpStream>>();
                let plain =
                    plain.map_err(|_| "the web server's connection is neither TCP nor TLS over TCP")?;
                (MaybeTlsStream::Plain(plain.io.into_inner()), plain.read_buf)
            }
        };
        if !unread.is_empty() {
            return Err("it sent data before the WebSocket was open");
        }
        let limits = Limits::default().max_payload_len(Some(MAX_PACKET_SIZE));
        Ok(Self { inner: ServerBuilder::new().limits(limits).serve(stream), slot, pause: None })
    }

    /// Returns true if TLS ends in this process, and false if it ends at a proxy.
    pub(super) fn is_tls(&self) -> bool {
        matches!(self.inner.get_ref(), MaybeTlsStream::Tls(_))
    }

    pub(super) const fn slot(&self) -> &Slot {
        &self.slot
    }
}

impl Stream for Socket {
    type Item = Result<Bytes, StreamError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        while !this.slot.is_evicted(cx) {
            if let Some(pause) = &mut this.pause {
                ready!(pause.as_mut().poll(cx));
                this.pause = None;
            }
            let Some(message) = ready!(this.inner.poll_next_unpin(cx)) else { break };
            let message = message.map_err(StreamError::from_std)?;
            this.pause = this.slot.charge(message.as_payload().len()).map(|end| Box::pin(sleep_until(end)));
            if message.is_binary() {
                let bytes = Bytes::from(message.into_payload());
                match Frame::parse(&bytes) {
                    None => break,
                    Some(Frame::Packet(receiver)) if !this.slot.may_forward(receiver, bytes.len()) => {
                        continue;
                    }
                    Some(_) => return Poll::Ready(Some(Ok(bytes))),
                }
            }
            // iroh sends nothing else. Answers to WebSocket pings would queue up without a bound if
            // the sender never read them.
            if !message.is_pong() {
                break;
            }
        }
        Poll::Ready(None)
    }
}

impl Sink<Bytes> for Socket {
    type Error = StreamError;

    fn poll_ready(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_ready_unpin(cx).map_err(StreamError::from_std)
    }

    fn start_send(mut self: Pin<&mut Self>, frame: Bytes) -> Result<(), StreamError> {
        self.inner.start_send_unpin(Message::binary(frame)).map_err(StreamError::from_std)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_flush_unpin(cx).map_err(StreamError::from_std)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_close_unpin(cx).map_err(StreamError::from_std)
    }
}

impl ExportKeyingMaterial for Socket {
    fn export_keying_material<T: AsMut<[u8]>>(
        &self,
        output: T,
        label: &[u8],
        context: Option<&[u8]>,
    ) -> Option<T> {
        self.inner.get_ref().export_keying_material(output, label, context)
    }
}
