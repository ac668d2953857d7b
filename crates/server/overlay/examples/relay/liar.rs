//! A TLS proxy in front of an honest relay, which tampers with the packets that the relay forwards.

use iroh_relay::protos::common::FrameType;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio_rustls::TlsAcceptor;

const PACKET_TYPES: [u8; 2] =
    [FrameType::RelayToClientDatagram as u8, FrameType::RelayToClientDatagramBatch as u8];
/// Where a packet names its sender.
const SENDER: std::ops::Range<usize> = 1..33;
const REMEMBERED_MAX: usize = 64;
const LIES: [Lie; 4] = [Lie::Corrupt, Lie::Replay, Lie::Misdeliver, Lie::ForgeSender];

#[derive(Clone, Copy, Debug)]
enum Lie {
    Corrupt,
    /// Delivers an older packet instead.
    Replay,
    /// Delivers the packet to another endpoint instead.
    Misdeliver,
    /// Names another real endpoint as the sender.
    ForgeSender,
}

/// A WebSocket frame from the relay.
#[derive(Clone)]
struct Frame {
    header: Vec<u8>,
    payload: Vec<u8>,
}

type Outbox = UnboundedSender<Frame>;

#[derive(Default)]
struct Liar {
    percentage: usize,
    packets: usize,
    lies: usize,
    /// The latest packets, each with its receiver.
    remembered: VecDeque<(Outbox, Frame)>,
}

impl Liar {
    #[allow(clippy::print_stdout, reason = "tests wait for these lines")]
    fn forward(&mut self, receiver: &Outbox, mut frame: Frame) {
        let mut receiver = receiver.clone();
        if frame.payload.len() > SENDER.end && PACKET_TYPES.contains(&frame.payload[0]) {
            self.remembered.truncate(REMEMBERED_MAX);
            self.remembered.push_front((receiver.clone(), frame.clone()));
            self.packets += 1;
            // A step that is coprime to 100 spreads the lies evenly.
            if self.packets * 37 % 100 < self.percentage {
                let lie = LIES[self.lies % LIES.len()];
                if self.tamper(lie, &mut receiver, &mut frame).is_some() {
                    if self.lies < LIES.len() {
                        println!("{lie:?}");
                    }
                    self.lies += 1;
                }
            }
        }
        // Sending fails only if the endpoint has disconnected.
        let _ = receiver.send(frame);
    }

    /// Returns `None` if no remembered packet is suitable for this lie.
    fn tamper(&self, lie: Lie, receiver: &mut Outbox, frame: &mut Frame) -> Option<()> {
        let mut older = self.remembered.iter().rev();
        match lie {
            Lie::Corrupt => *frame.payload.last_mut()? ^= 1,
            Lie::Replay => frame.clone_from(&older.find(|(to, _)| to.same_channel(receiver))?.1),
            Lie::Misdeliver => *receiver = older.find(|(to, _)| !to.same_channel(receiver))?.0.clone(),
            Lie::ForgeSender => {
                let (_, other) = older.find(|(_, other)| other.payload[SENDER] != frame.payload[SENDER])?;
                frame.payload[SENDER].copy_from_slice(&other.payload[SENDER]);
            }
        }
        Some(())
    }
}

fn lock(liar: &Mutex<Liar>) -> MutexGuard<'_, Liar> {
    liar.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Passes every connection on to the plain HTTP relay at `honest`.
pub(crate) async fn serve(listener: TcpListener, tls: TlsAcceptor, honest: SocketAddr, file: PathBuf) {
    let liar = Arc::new(Mutex::new(Liar::default()));
    let mut polls = tokio::time::interval(Duration::from_millis(20));
    loop {
        tokio::select! {
            Ok((client, _)) = listener.accept() => {
                tokio::spawn(proxy(client, tls.clone(), honest, Arc::clone(&liar)));
            }
            _ = polls.tick() => {
                let text = std::fs::read_to_string(&file).unwrap_or_default();
                lock(&liar).percentage = text.trim().parse().unwrap_or(0);
            }
        }
    }
}

async fn proxy(
    client: TcpStream,
    tls: TlsAcceptor,
    honest: SocketAddr,
    liar: Arc<Mutex<Liar>>,
) -> io::Result<()> {
    let relay = TcpStream::connect(honest).await?;
    [&client, &relay].iter().try_for_each(|socket| socket.set_nodelay(true))?;
    let (mut from_client, mut to_client) = tokio::io::split(tls.accept(client).await?);
    let (from_relay, mut to_relay) = relay.into_split();
    let downstream = async {
        let mut from_relay = BufReader::new(from_relay);
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && from_relay.read_until(b'\n', &mut head).await? > 0 {}
        to_client.write_all(&head).await?;
        if !head.starts_with(b"HTTP/1.1 101") {
            return tokio::io::copy(&mut from_relay, &mut to_client).await.map(drop);
        }
        let (outbox, mut frames) = unbounded_channel();
        let reading = async {
            while let Ok(frame) = read_frame(&mut from_relay).await {
                lock(&liar).forward(&outbox, frame);
            }
            Ok(())
        };
        let writing = async {
            while let Some(Frame { header, payload }) = frames.recv().await {
                to_client.write_all(&[header, payload].concat()).await?;
                to_client.flush().await?;
            }
            Ok(())
        };
        tokio::select! {
            ended = reading => ended,
            ended = writing => ended,
        }
    };
    tokio::select! {
        ended = downstream => ended,
        ended = tokio::io::copy(&mut from_client, &mut to_relay) => ended.map(drop),
    }
}

/// Reads a server's frame, which has no mask (RFC 6455, section 5.2).
async fn read_frame(relay: &mut (impl AsyncRead + Unpin)) -> io::Result<Frame> {
    let mut header = vec![relay.read_u8().await?, relay.read_u8().await?];
    let length_bytes = match header[1] {
        126 => 2,
        127 => 8,
        _ => 0,
    };
    header.resize(2 + length_bytes, 0);
    relay.read_exact(&mut header[2..]).await?;
    let length = if length_bytes == 0 { &header[1..] } else { &header[2..] };
    let mut payload = vec![0; length.iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte))];
    relay.read_exact(&mut payload).await?;
    Ok(Frame { header, payload })
}
