//! A faulty transport can only delay the cluster.

use crate::peers::{Adds, Peers, add};
use outvote::transport::{MemoryTransport, Transport};
use outvote::{Digest, Mode, PublicKey};
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufStream, DuplexStream};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    /// Flips a bit.
    Corrupt,
    /// Closes the stream.
    Cut,
    /// Delivers some bytes twice.
    Repeat,
    /// Discards all further bytes, and never closes the stream.
    Swallow,
    /// Opens the stream to another replica.
    Misroute,
    /// Never returns from `open`.
    Hang,
    /// Panics in `open`.
    Panic,
}

const FAULTS: [Fault; 7] =
    [Fault::Corrupt, Fault::Cut, Fault::Repeat, Fault::Swallow, Fault::Misroute, Fault::Hang, Fault::Panic];
/// A handshake takes under 2 kB in each direction, so most faults strike an established stream.
const INTACT_BYTES_MAX: usize = 12_000;
const STRIKES_MIN: usize = 3;

/// Decides the fate of each stream, and counts the faults that have struck.
#[derive(Default)]
struct Plan {
    keys: Vec<PublicKey>,
    streams: AtomicUsize,
    is_healed: AtomicBool,
    struck: Mutex<BTreeMap<Fault, usize>>,
}

impl Plan {
    /// Returns false if the network has healed, so that the fault must not happen.
    fn strike(&self, fault: Fault) -> bool {
        let strikes = !self.is_healed.load(Ordering::SeqCst);
        *self.struck.lock().unwrap().entry(fault).or_default() += usize::from(strikes);
        strikes
    }

    fn has_struck_enough(&self, fault: Fault) -> bool {
        self.struck.lock().unwrap().get(&fault).is_some_and(|count| *count >= STRIKES_MIN)
    }
}

struct Faulty {
    inner: MemoryTransport,
    plan: Arc<Plan>,
}

impl Transport for Faulty {
    /// The buffer shows that Outvote flushes its writes.
    type Stream = BufStream<DuplexStream>;

    async fn open(&self, mut replica: PublicKey) -> io::Result<Self::Stream> {
        let plan = Arc::clone(&self.plan);
        let number = plan.streams.fetch_add(1, Ordering::SeqCst);
        let random = Digest::of(&number.to_le_bytes()).0;
        let fault = match FAULTS[number % FAULTS.len()] {
            // Each of these costs a timeout, so more of them would only make the test slow.
            slow @ (Fault::Swallow | Fault::Hang) if plan.has_struck_enough(slow) => Fault::Corrupt,
            fault => fault,
        };
        match fault {
            Fault::Misroute if plan.strike(fault) => {
                replica = *plan.keys.iter().find(|key| **key != replica).unwrap();
            }
            Fault::Hang if plan.strike(fault) => std::future::pending().await,
            Fault::Panic if plan.strike(fault) => {
                std::panic::resume_unwind(Box::new("a bug in the transport"))
            }
            _ => {}
        }
        let far = self.inner.open(replica).await?;
        let (ours, near) = tokio::io::duplex(4096);
        let intact = usize::from(u16::from_le_bytes([random[0], random[1]])) % INTACT_BYTES_MAX;
        let [outward, inward] =
            if random[2].is_multiple_of(2) { [intact, usize::MAX] } else { [usize::MAX, intact] };
        tokio::spawn(async move {
            let (from_near, to_near) = tokio::io::split(near);
            let (from_far, to_far) = tokio::io::split(far);
            let ended = tokio::select! {
                ended = copy(from_near, to_far, &plan, fault, outward) => ended,
                ended = copy(from_far, to_near, &plan, fault, inward) => ended,
            };
            drop(ended);
        });
        Ok(BufStream::new(ours))
    }

    /// Claims that the first member has opened every stream.
    async fn accept(&self) -> io::Result<(Self::Stream, Option<PublicKey>)> {
        Ok((BufStream::new(self.inner.accept().await?.0), Some(self.plan.keys[0])))
    }
}

/// Copies bytes, and applies the fault once `intact` of them have passed.
async fn copy(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    plan: &Plan,
    fault: Fault,
    intact: usize,
) -> io::Result<()> {
    tokio::io::copy(&mut (&mut from).take(intact as u64), &mut to).await?;
    let byte = from.read_u8().await?;
    match fault {
        Fault::Corrupt if plan.strike(fault) => to.write_u8(byte ^ 4).await?,
        Fault::Cut if plan.strike(fault) => return Ok(()),
        Fault::Repeat if plan.strike(fault) => to.write_all(&[byte; 3]).await?,
        Fault::Swallow if plan.strike(fault) => {
            tokio::io::copy(&mut from, &mut tokio::io::sink()).await?;
            std::future::pending().await
        }
        _ => to.write_u8(byte).await?,
    }
    tokio::io::copy(&mut from, &mut to).await.map(drop)
}

// Faults: F-N22
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_transport_that_corrupts_cuts_misroutes_and_hangs_only_delays_the_cluster() {
    let mut peers = Peers::new(4, Mode::Byzantine);
    let plan =
        Arc::new(Plan { keys: (0..4).map(|index| peers.link_key(index)).collect(), ..Plan::default() });
    let faulty = |inner| Faulty { inner, plan: Arc::clone(&plan) };
    for index in 0..4 {
        let transport = faulty(peers.network.for_replica(peers.link_key(index)));
        peers.run(index, peers.node(index, Adds(1)).transport(transport)).await;
    }
    let client = peers.client(faulty(peers.network.clone())).await;
    // Each command must be executed exactly once, and in order.
    let mut total = 0;
    while total < 20 || !FAULTS.iter().all(|fault| plan.has_struck_enough(*fault)) {
        total += 1;
        assert_eq!(add(&client).await, total);
        assert!(total < 2000, "too few faults: {:?}", plan.struck);
    }
    // The streams that swallow their bytes go on doing so, and Outvote must replace them.
    plan.is_healed.store(true, Ordering::SeqCst);
    assert_eq!(add(&client).await, total + 1);
    peers.until_total(total + 1).await;
    for index in 0..4 {
        assert!(peers.handle(index).report().evidence.is_empty(), "an honest replica was blamed");
    }
    peers.stop_all().await;
}
