//! Test fixture: honest and lying peers that serve a state, and a network that carries fetch
//! requests to them.

use crate::common::{Bench, assert_index_is_exact, config, open, request};
use outvote_ledger::{Backend, CheckpointState, Executor, MemoryBackend, Transfer, TransferOutput};
use outvote_types::{
    Blob, BoundedVec, CheckpointCertificate, Data, Digest, Fetch, Instant, Mode, Quorum, ReplicaId, Sequence,
    Signature, encode,
};
use std::collections::{BTreeMap, VecDeque};

pub(crate) const ME: ReplicaId = ReplicaId(3);
pub(crate) const INTERVAL: u64 = 4;

pub(crate) fn certificate(state: &CheckpointState, id: Digest) -> CheckpointCertificate {
    let votes = (0..3).map(|at| (ReplicaId(at), Signature::default())).collect();
    CheckpointCertificate {
        sequence: state.sequence(),
        id,
        state_root: state.state_root(),
        votes: BoundedVec::new(votes).unwrap(),
    }
}

/// A replica with a stable checkpoint and some thousand keys, a few of them large.
pub(crate) fn honest(blocks: u64) -> (Bench, CheckpointCertificate) {
    let mut bench = Bench::with(config(INTERVAL));
    for block in 1..=blocks {
        let texts: Vec<String> = (0..200).map(|at| format!("put key-{block}-{at} value-{at}")).collect();
        bench.run(vec![request(1, block, &texts), request(2, block + 1, &["put held 1"])]);
    }
    let certificate = certificate_of(&mut bench);
    (bench, certificate)
}

type Liar = Box<dyn FnMut(&Fetch, Data) -> Option<Data>>;

/// Carries fetches to peers that answer from `source`, some of them through a liar.
pub(crate) struct Network<'a> {
    source: &'a Executor,
    liars: BTreeMap<ReplicaId, Liar>,
    pub(crate) now: Instant,
    /// What each bucket's chunk takes, microseconds.
    pub(crate) chunk_us: u64,
    pub(crate) asked: BTreeMap<ReplicaId, usize>,
    pub(crate) blamed: Vec<(ReplicaId, &'static str)>,
    pub(crate) largest: usize,
    pub(crate) continued: usize,
}

impl<'a> Network<'a> {
    pub(crate) fn new(source: &'a Executor) -> Self {
        Self {
            source,
            liars: BTreeMap::new(),
            now: Instant(1),
            chunk_us: 0,
            asked: BTreeMap::new(),
            blamed: Vec::new(),
            largest: 0,
            continued: 0,
        }
    }

    pub(crate) fn with(mut self, id: u16, liar: impl FnMut(&Fetch, Data) -> Option<Data> + 'static) -> Self {
        self.liars.insert(ReplicaId(id), Box::new(liar));
        self
    }

    fn answer(&mut self, to: ReplicaId, fetch: &Fetch) -> Option<Data> {
        *self.asked.entry(to).or_default() += 1;
        self.continued += usize::from(matches!(fetch, Fetch::Bucket { after, .. } if !after.is_empty()));
        let data = self.source.serve(fetch, Sequence(1)).unwrap();
        self.largest = self.largest.max(encode(&data).len());
        let answer = match self.liars.get_mut(&to) {
            Some(liar) => liar(fetch, data),
            None => Some(data),
        };
        if matches!(answer, Some(Data::Bucket { .. })) {
            self.now = self.now.plus(self.chunk_us);
        }
        answer
    }

    /// Runs until the transfer is done or `steps` answers were delivered.
    pub(crate) fn run(
        &mut self,
        transfer: &mut Transfer,
        executor: &mut Executor,
        steps: usize,
    ) -> Option<Sequence> {
        let mut queue: VecDeque<TransferOutput> = transfer.on_tick(self.now).into();
        let mut left = steps;
        for _ in 0..100_000 {
            match queue.pop_front() {
                Some(TransferOutput::Fetch { to, fetch }) => {
                    if let Some(data) = self.answer(to, &fetch) {
                        left = left.checked_sub(1)?;
                        queue.extend(transfer.on_data(executor, to, data, self.now).unwrap());
                    }
                }
                Some(TransferOutput::Blame { from, why }) => self.blamed.push((from, why)),
                Some(TransferOutput::Abandoned) => {
                    assert_eq!(transfer.wake_at(), None);
                    return None;
                }
                Some(TransferOutput::Done { certificate, header }) => {
                    assert_eq!(header.body.id(), certificate.id);
                    assert_eq!(transfer.wake_at(), None);
                    return Some(certificate.sequence);
                }
                None => {
                    self.now =
                        transfer.wake_at().expect("an unfinished transfer waits for something").max(self.now);
                    queue.extend(transfer.on_tick(self.now));
                }
            }
        }
        panic!("the transfer does not end");
    }
}

pub(crate) fn transfer(executor: &Executor, certificate: &CheckpointCertificate) -> Transfer {
    Transfer::new(executor, certificate.clone(), false, Quorum::of(Mode::Byzantine, 4).unwrap(), ME)
}

/// A transfer over a state that is wrong.
pub(crate) fn repair(executor: &Executor, certificate: &CheckpointCertificate) -> Transfer {
    Transfer::new(executor, certificate.clone(), true, Quorum::of(Mode::Byzantine, 4).unwrap(), ME)
}

pub(crate) fn agreed(backend: &MemoryBackend) -> Vec<(Vec<u8>, Vec<u8>)> {
    let pairs = backend.range(&[1], Some(&[3]), usize::MAX).unwrap();
    pairs.into_iter().map(|(key, value)| (key, value.to_vec())).collect()
}

/// The installed state must be the source's, survive a restart, and execute the next block to the
/// same result.
pub(crate) fn assert_same(source: &mut Bench, backend: &MemoryBackend, executor: &mut Executor) {
    source.executor.flush().unwrap();
    assert_eq!(agreed(backend), agreed(&source.backend));
    assert_index_is_exact(backend);
    assert_eq!(executor.state_digest(), source.executor.state_digest());
    let mut reopened = open(backend, config(INTERVAL));
    assert_eq!(reopened.executed_id(), source.executor.executed_id());
    let next = source.executor.executed().0 + 1;
    let block = source.chain.block(vec![request(1, next, &["put after 1"]), request(9, 1, &["list key-1"])]);
    let expected = source.executor.execute(&block).unwrap();
    assert_eq!(executor.execute(&block).unwrap(), expected);
    assert_eq!(reopened.execute(&block).unwrap(), expected);
}

pub(crate) fn certificate_of(source: &mut Bench) -> CheckpointCertificate {
    let id = source.executor.executed_id();
    let certificate = certificate(source.executor.snapshots().last().unwrap(), id);
    source.executor.on_stable(&certificate);
    certificate
}

/// Changes what a bucket's answer says.
pub(crate) fn bend(
    mut change: impl FnMut(&mut u16, &mut Vec<(Vec<u8>, Vec<u8>)>, &mut bool) + 'static,
) -> impl FnMut(&Fetch, Data) -> Option<Data> {
    move |_, data| match data {
        Data::Bucket { checkpoint, mut bucket, after, pairs, mut last } => {
            let mut bent: Vec<_> = pairs.iter().map(|(key, value)| (key.to_vec(), value.to_vec())).collect();
            change(&mut bucket, &mut bent, &mut last);
            let pairs =
                bent.into_iter().map(|(k, v)| (Blob::new(k).unwrap(), Blob::new(v).unwrap())).collect();
            Some(Data::Bucket { checkpoint, bucket, after, pairs: BoundedVec::new(pairs).unwrap(), last })
        }
        other => Some(other),
    }
}

/// A peer that lost its snapshots with its process.
pub(crate) fn has_lost_it(_: &Fetch, _: Data) -> Option<Data> {
    Some(Data::Gone { oldest: Sequence(1) })
}
