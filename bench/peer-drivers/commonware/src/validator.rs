//! Assembles the engine and tunes it for a fast network: peer connections, block dissemination and
//! storage (commonware's `marshal`), and Simplex consensus.

use crate::application::{ACK_BATCH_SIZE, Builder, Executor, State};
use crate::block::Block;
use crate::mempool::Mempool;
use commonware_broadcast::buffered;
use commonware_consensus::marshal::standard::{Inline, Standard};
use commonware_consensus::marshal::{self, resolver};
use commonware_consensus::simplex::elector::RoundRobin;
use commonware_consensus::simplex::scheme::ed25519::Scheme;
use commonware_consensus::simplex::{self, ForwardPolicy, SkipBudget, SkipPolicy};
use commonware_consensus::types::{Epoch, FixedEpocher, TermLength, ViewDelta};
use commonware_cryptography::blake3::Digest;
use commonware_cryptography::certificate::{ConstantProvider, Verifier as _};
use commonware_cryptography::ed25519::{PrivateKey, PublicKey};
use commonware_cryptography::{Blake3, ChaCha20Poly1305, Digestible as _, Signer as _};
use commonware_p2p::authenticated::lookup::{self, Network, Oracle};
use commonware_p2p::{Address, AddressableManager as _, max_message_size};
use commonware_parallel::Sequential;
use commonware_runtime::buffer::paged::{CacheRef, page_size};
use commonware_runtime::tokio::Context as Runtime;
use commonware_runtime::{Quota, Supervisor as _};
use commonware_storage::archive::{Archive as _, Identifier, prunable};
use commonware_storage::translator::EightCap;
use commonware_stream::cups::{self, Cups};
use commonware_stream::sake::{self, Sake};
use commonware_utils::ordered::{Map, Set};
use commonware_utils::{NZDuration, NZU32, NZU64, NZUsize, TryCollect as _};
use std::error::Error;
use std::net::SocketAddr;
use std::num::{NonZeroU64, NonZeroUsize};
use std::sync::Arc;
use std::time::Duration;

/// Equal to the proposal timeout in the tuned CometBFT configuration.
const LEADER_TIMEOUT: Duration = Duration::from_millis(500);
/// The timeout of a whole view, and the interval between repeated votes to leave it.
const VIEW_TIMEOUT: Duration = Duration::from_secs(1);
/// A leader that is silent or finalises nothing for this long is replaced.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay before a missing block or certificate is requested again.
const FETCH_PAUSE: Duration = Duration::from_millis(100);
/// The number of views per leader. It exceeds the length of a run, so a leader stays until it
/// fails.
const TERM: TermLength = TermLength::new(NZU32!(1_000_000));
/// The number of views retained before the last finalised one.
const RETAINED: ViewDelta = ViewDelta::new(64);
/// The number of items per file. Opening the next file costs extra fsyncs.
const SECTION: NonZeroU64 = NZU64!(1024);
const MAILBOX: NonZeroUsize = NZUsize!(1024);
const BUFFER: NonZeroUsize = NZUsize!(1 << 20);
/// The rate limit per channel and peer, set high enough that it is never reached.
const RATE: Quota = Quota::per_second(NZU32!(100_000)).allow_burst(NZU32!(1024));
/// The validator set never changes.
const EPOCHS: FixedEpocher = FixedEpocher::new(NonZeroU64::MAX);

type Failure = Box<dyn Error>;
type Links = Network<Runtime, Cups<Sake<PrivateKey>, ChaCha20Poly1305>>;
type Marshal = marshal::core::Mailbox<Scheme, Standard<Block>>;

/// A validator that has not been started yet.
pub(crate) struct Validator {
    runtime: Runtime,
    own: PublicKey,
    keys: Arc<[PublicKey]>,
    scheme: Scheme,
    links: Links,
    peers: Oracle<PublicKey>,
    pages: CacheRef,
    mempool: Arc<Mempool>,
}

impl Validator {
    /// Derives the keys from the validators' indices. They are not secret, as this is only a
    /// benchmark.
    pub(crate) fn new(runtime: Runtime, id: u8, addresses: &[SocketAddr]) -> Result<Self, Failure> {
        let listen = *addresses.get(usize::from(id)).ok_or("--links has no address for this --id")?;
        let signer = PrivateKey::from_seed(id.into());
        let keys: Arc<[PublicKey]> =
            (0..).take(addresses.len()).map(|seed| PrivateKey::from_seed(seed).public_key()).collect();
        let set: Set<PublicKey> = keys.iter().cloned().try_collect()?;
        let scheme = Scheme::signer(b"votes", set, signer.clone()).ok_or("this key is no validator's")?;
        let own = signer.public_key();
        let number = u32::try_from(keys.len())?;
        let largest = max_message_size(&[
            simplex::max_payload_size::<Scheme, Digest>(number),
            marshal::max_payload_size::<Standard<Block>, Scheme>(number, &()),
        ]);
        let handshake = Sake {
            signer,
            synchrony_bound: Duration::from_secs(5),
            max_handshake_age: Duration::from_secs(10),
            version: sake::Version::V1,
        };
        let cipher = Cups::new(handshake, cups::Version::V1);
        let config =
            lookup::Config::local(cipher, b"links", listen, keys.len().try_into()?, largest, MAILBOX);
        let (links, mut peers) = Links::new(runtime.child("links"), config);
        let address_book: Map<PublicKey, Address> =
            keys.iter().cloned().zip(addresses.iter().map(|address| (*address).into())).try_collect()?;
        peers.track(0, address_book);
        let pages = CacheRef::new(page_size(4096), NZUsize!(4096));
        Ok(Self { runtime, own, keys, scheme, links, peers, pages, mempool: Arc::new(Mempool::new(id)) })
    }

    /// Starts the validator. It may propose `ahead` views beyond the last one that a quorum voted
    /// for.
    pub(crate) async fn start(mut self, ahead: u64) -> Result<Arc<Mempool>, Failure> {
        let [votes, certificates, missing] = [0, 1, 2].map(|channel| self.links.register(channel, RATE));
        let marshal = self.start_marshal().await?;
        let builder = Builder { mempool: self.mempool.clone(), keys: self.keys };
        let application = Inline::new(self.runtime.child("application"), builder, marshal, EPOCHS);
        let config = simplex::Config {
            scheme: self.scheme,
            elector: RoundRobin::<Blake3>::default().with_term(TERM, STALL_TIMEOUT, ViewDelta::new(ahead)),
            blocker: self.peers,
            automaton: application.clone(),
            relay: application.clone(),
            reporter: application,
            track_historical_votes: false,
            strategy: Sequential,
            partition: "votes".to_owned(),
            mailbox_size: MAILBOX,
            epoch: Epoch::zero(),
            floor: simplex::Floor::Genesis(Block::genesis().digest()),
            replay_buffer: BUFFER,
            write_buffer: BUFFER,
            page_cache: self.pages,
            leader_timeout: LEADER_TIMEOUT,
            certification_timeout: VIEW_TIMEOUT,
            timeout_retry: VIEW_TIMEOUT,
            view_retention: RETAINED,
            skip: SkipPolicy::Enabled { timeout: STALL_TIMEOUT, budget: SkipBudget::Participants },
            fetch_timeout: NZDuration!(VIEW_TIMEOUT),
            fetch_retry_delay: FETCH_PAUSE,
            forward: ForwardPolicy::Disabled,
        };
        self.links.start();
        simplex::Engine::new(self.runtime.child("simplex"), config).start(votes, certificates, missing);
        Ok(self.mempool)
    }

    fn archive<Codec>(&self, name: &str, codec_config: Codec) -> prunable::Config<EightCap, Codec> {
        prunable::Config {
            translator: EightCap,
            metadata_partition: format!("{name}-metadata"),
            key_partition: format!("{name}-keys"),
            key_page_cache: self.pages.clone(),
            value_partition: format!("{name}-values"),
            compression: None,
            codec_config,
            items_per_section: SECTION,
            key_write_buffer: BUFFER,
            value_write_buffer: BUFFER,
            replay_buffer: BUFFER,
        }
    }

    async fn start_marshal(&mut self) -> Result<Marshal, Failure> {
        let config = self.archive("finalizations", Scheme::certificate_codec_config_unbounded());
        let finalizations = prunable::Archive::init(self.runtime.child("finalizations"), config).await?;
        let blocks: prunable::Archive<_, _, Digest, Arc<Block>> =
            prunable::Archive::init(self.runtime.child("blocks"), self.archive("blocks", ())).await?;
        let mut state = State::default();
        while let Some(block) = blocks.get(Identifier::Index(state.next())).await? {
            state.execute(&block);
        }
        let config = marshal::Config {
            provider: ConstantProvider::<_, Epoch>::new(self.scheme.clone()),
            epocher: EPOCHS,
            start: marshal::Start::Genesis(Block::genesis()),
            partition_prefix: "marshal".to_owned(),
            mailbox_size: MAILBOX,
            view_retention: RETAINED,
            prunable_items_per_section: SECTION,
            page_cache: self.pages.clone(),
            replay_buffer: BUFFER,
            key_write_buffer: BUFFER,
            value_write_buffer: BUFFER,
            block_codec_config: (),
            max_repair: NZUsize!(64),
            max_pending_acks: NZUsize!(2 * ACK_BATCH_SIZE),
            strategy: Sequential,
        };
        let (actor, mailbox, _): (_, Marshal, _) =
            marshal::core::Actor::init(self.runtime.child("marshal"), finalizations, blocks, config).await;
        let config = buffered::Config {
            public_key: self.own.clone(),
            mailbox_size: MAILBOX,
            deque_size: 64,
            priority: false,
            codec_config: (),
            peer_provider: self.peers.clone(),
            strategy: Sequential,
        };
        let (broadcast, buffer): (_, buffered::Mailbox<PublicKey, Block>) =
            buffered::Engine::new(self.runtime.child("broadcast"), config);
        broadcast.start(self.links.register(3, RATE));
        let config = resolver::p2p::Config {
            public_key: self.own.clone(),
            peer_provider: self.peers.clone(),
            blocker: self.peers.clone(),
            mailbox_size: MAILBOX,
            fetch_timeout: NZDuration!(VIEW_TIMEOUT),
            fetch_retry_delay: FETCH_PAUSE,
            priority_requests: false,
            priority_responses: false,
        };
        let backfill =
            resolver::p2p::init(self.runtime.child("backfill"), config, self.links.register(4, RATE));
        actor.start(Executor::start(state, self.mempool.clone()), buffer, backfill);
        Ok(mailbox)
    }
}
