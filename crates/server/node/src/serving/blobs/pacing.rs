//! Applies the rate limit that all blob transfers of a replica share, and measures the round-trip
//! times that control it.

use super::locked;
use super::peers::{Peer, Peers};
use super::rate_controller::RateController;
use crate::serving::PeerConnection;
use futures_util::future::join_all;
use outvote_transport::{FrameWriter, TransportError};
use outvote_types::blob_transfer::BlobAction;
use outvote_types::{BlobId, ToClient};
use std::pin::pin;
use std::sync::Mutex;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Chunks are sent in pieces of this size. A whole chunk at once would delay votes by 200 ms on a
/// 10 Mbit/s connection, however low the average rate is.
pub(crate) const PIECE_BYTES: usize = 16 << 10;
/// Unused time is credited up to this limit, because timers are coarser than one piece's duration.
/// On Windows, they tick only every 15.6 ms.
const BURST: Duration = Duration::from_millis(if cfg!(windows) { 20 } else { 5 });
/// The maximum wait for the rate limit, which keeps requests within their timeouts.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// How often a waiting transfer checks whether the limit has grown.
const RECHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Clients' downloads are refused while a piece would wait this long. A chunk waits once for each
/// of its pieces, so with a longer queue all downloads would time out.
const FULL_QUEUE_WAIT: Duration = Duration::from_secs(2);
/// A pause of this length between transfers restarts the limit.
const RESTART_AFTER: Duration = Duration::from_secs(2);
/// Round trips are measured until no transfer has happened for this long.
const MEASURING_TIME: Duration = Duration::from_secs(5);
/// The pause after a ping that failed.
const PING_RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The maximum number of peers whose round-trip time is measured.
const MEASURED_PEERS_MAX: usize = 15;

/// The shared rate limit, which applies to each direction separately.
pub(crate) struct Pacer {
    started: Instant,
    schedule: Mutex<Schedule>,
    is_used: Notify,
}

struct Schedule {
    controller: RateController,
    /// The account of each direction.
    accounts: [Account; 2],
    /// The time up to which the accounts have been paid.
    paid_at: Instant,
    was_reached: bool,
    used_at: Instant,
}

/// The bytes of one direction. They are counted as bytes, and not as times, so that a transfer
/// that is already waiting follows every change of the limit.
#[derive(Clone, Copy, Default)]
struct Account {
    /// The total that transfers have been charged.
    charged: u64,
    /// The total that the limit has allowed. It is ahead of `charged` by at most `BURST`.
    paid: u64,
    /// The value of `paid` that the last transfer waits for.
    awaited: u64,
    /// The bytes that were both charged and paid at the last adjustment.
    reported: u64,
}

impl Schedule {
    fn bytes_in(&self, time: Duration) -> u64 {
        let bytes = time.as_nanos() * u128::from(self.controller.bytes_per_second()) / 1_000_000_000;
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }

    /// Pays for the time since the last call, at the current limit.
    fn pay(&mut self, now: Instant) {
        let allowed = self.bytes_in(now.saturating_duration_since(self.paid_at));
        // Leave a time that is too short for one byte to the next call.
        if allowed == 0 {
            return;
        }
        let burst = self.bytes_in(BURST);
        let debt_max = self.bytes_in(WAIT_MAX);
        for account in &mut self.accounts {
            let paid = account.paid.saturating_add(allowed);
            account.paid = paid.clamp(account.charged.saturating_sub(debt_max), account.charged + burst);
        }
        self.paid_at = now;
    }

    /// Returns how long it takes at the current limit until `total` bytes are paid for.
    fn time_until(&mut self, direction: Direction, total: u64) -> Duration {
        self.pay(Instant::now());
        let owed = total.saturating_sub(self.accounts[direction as usize].paid);
        Duration::from_micros(owed.saturating_mul(1_000_000).div_ceil(self.controller.bytes_per_second()))
    }
}

#[derive(Clone, Copy)]
enum Direction {
    Outgoing,
    Incoming,
}

impl Default for Pacer {
    fn default() -> Self {
        let now = Instant::now();
        let controller = RateController::default();
        let accounts = [Account::default(); 2];
        let schedule = Schedule { controller, accounts, paid_at: now, was_reached: false, used_at: now };
        Self { started: now, schedule: Mutex::new(schedule), is_used: Notify::new() }
    }
}

impl Pacer {
    /// Waits until `bytes` may be sent.
    pub(crate) async fn before_sending(&self, bytes: usize) {
        self.charge(Direction::Outgoing, bytes).await;
    }

    /// Returns true if too many chunks are being sent to accept another download.
    pub(super) fn is_send_queue_full(&self) -> bool {
        let mut schedule = locked(&self.schedule);
        let charged = schedule.accounts[Direction::Outgoing as usize].charged;
        schedule.time_until(Direction::Outgoing, charged) > FULL_QUEUE_WAIT
    }

    /// Waits until more may be received.
    pub(super) async fn after_receiving(&self, bytes: usize) {
        self.charge(Direction::Incoming, bytes).await;
    }

    async fn charge(&self, direction: Direction, bytes: usize) {
        let now = Instant::now();
        let turn = {
            let mut schedule = locked(&self.schedule);
            schedule.pay(now);
            if now.saturating_duration_since(schedule.used_at) >= RESTART_AFTER {
                schedule.controller.restart();
            }
            schedule.used_at = now;
            let burst = schedule.bytes_in(BURST);
            let account = &mut schedule.accounts[direction as usize];
            let turn = account.charged;
            // Credit from before a restart must not outlast it.
            account.paid = account.paid.min(turn + burst);
            account.awaited = turn;
            account.charged += bytes as u64;
            turn
        };
        self.is_used.notify_one();
        while now.elapsed() < WAIT_MAX {
            let wait = {
                let mut schedule = locked(&self.schedule);
                let wait = schedule.time_until(direction, turn);
                if wait.is_zero() {
                    return;
                }
                schedule.was_reached = true;
                schedule.used_at = Instant::now();
                wait
            };
            sleep(wait.min(RECHECK_INTERVAL)).await;
        }
    }

    /// Writes messages to a client connection, and paces those that contain a chunk.
    pub(crate) async fn send<F: AsRef<[u8]>>(
        &self,
        writer: &mut FrameWriter,
        mut frames: &[F],
    ) -> Result<(), TransportError> {
        let is_chunk = |frame: &F| frame.as_ref().len() > PIECE_BYTES && ToClient::is_blob(frame.as_ref());
        while let Some(chunk) = frames.iter().position(is_chunk) {
            writer.send(&frames[..chunk]).await?;
            writer
                .send_paced(frames[chunk].as_ref(), PIECE_BYTES, |bytes| self.before_sending(bytes))
                .await?;
            frames = &frames[chunk + 1..];
        }
        writer.send(frames).await
    }

    /// Adjusts the limit whenever blobs are being transferred, and sends nothing otherwise.
    pub(super) async fn measure(&self, peers: &Peers) {
        loop {
            self.is_used.notified().await;
            let members = peers.members();
            let pings = members.iter().take(MEASURED_PEERS_MAX).map(|peer| self.ping(peer));
            let adjusting = async {
                while self.adjust() {
                    sleep(RateController::INTERVAL).await;
                }
            };
            // A replica without peers has no pings, but its limit must still grow.
            let pinging = async { (join_all(pings).await, std::future::pending::<()>().await) };
            tokio::select! {
                biased;
                () = adjusting => {}
                _ = pinging => {}
            }
        }
    }

    /// Adjusts the limit, and returns false if the transfers have ended.
    fn adjust(&self) -> bool {
        let mut schedule = locked(&self.schedule);
        schedule.pay(Instant::now());
        let mut was_reached = std::mem::take(&mut schedule.was_reached);
        let mut transferred = 0;
        // At a low limit, one chunk takes seconds. It uses the limit for all of that time.
        for account in &mut schedule.accounts {
            let done = account.paid.min(account.charged);
            transferred =
                done.saturating_sub(std::mem::replace(&mut account.reported, done)).max(transferred);
            was_reached |= account.paid < account.awaited;
        }
        schedule.controller.adjust(self.started.elapsed(), transferred, was_reached);
        schedule.used_at.elapsed() < MEASURING_TIME
    }

    async fn ping(&self, peer: &Peer) {
        let number = peer.member.consensus_key.0.first_chunk().map_or(0, |first| u64::from_le_bytes(*first));
        let mut connection = PeerConnection::default();
        let mut is_connected = false;
        loop {
            let sent_at = Instant::now();
            // The first ping is not recorded, because its time includes the handshake.
            let record = move || {
                if is_connected {
                    locked(&self.schedule).controller.record(
                        self.started.elapsed(),
                        number,
                        sent_at.elapsed(),
                    );
                }
            };
            let mut ping = pin!(peer.ask_on(&mut connection, BlobId::MIN, BlobAction::Ping));
            let response = loop {
                match timeout(RateController::INTERVAL, &mut ping).await {
                    Ok(response) => break response,
                    // The time so far is a lower bound, which shows a long queue sooner.
                    Err(_) if self.is_ping_late(number, sent_at) => record(),
                    Err(_) => {}
                }
            };
            if response.is_none() {
                sleep(PING_RETRY_PAUSE).await;
            } else if is_connected {
                record();
                sleep_until(sent_at + RateController::INTERVAL).await;
            }
            is_connected = response.is_some();
        }
    }

    fn is_ping_late(&self, peer: u64, sent_at: Instant) -> bool {
        locked(&self.schedule).controller.is_ping_late(peer, sent_at.elapsed())
    }
}
