//! Constructs a replica from the data on its disk. Only this module and `replica` depend on all
//! others.

use crate::agreement::{Chain, CurrentView, EpochEnd, EvidenceStore, Slots};
use crate::catch_up::{CatchUp, Checkpoints};
use crate::config::Config;
use crate::durable::{Disk, Lock, LogContents, OwnStatements};
use crate::leadership::{Pacing, Performance, Tenure, Timers, ViewChangeState};
use crate::logic::LogicState;
use crate::output::Output;
use crate::peer::Peer;
use crate::record::{Justification, Recovered, Voting, VotingState};
use crate::replica::Replica;
use crate::requests::{
    BatchSize, DiskSpace, ExecutionBacklog, ExpectedSessions, ForwardingBudget, Pool, RecentRequests, Relays,
};
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use outvote_types::{Instant, Quorum, Sequence, WallTime};

impl Replica {
    /// Recovers a replica from its disk, and returns it with its initial outputs.
    ///
    /// # Panics
    /// Panics if the committee is too small or too large for its mode, or if `me` is not a member.
    /// The caller must validate the configuration first.
    #[must_use]
    pub fn recover(
        config: Config,
        recovered: Recovered,
        now: Instant,
        wall: WallTime,
    ) -> (Self, Vec<Output>) {
        let Ok(quorum) = config.committee.quorum() else {
            // Q3: the configuration check has already rejected committees that are too small.
            panic!("the caller checks the committee's size before it starts a replica");
        };
        assert!(quorum.has(config.me), "the caller checks that this replica is a member before it starts");
        let genesis = config.committee.genesis_id();
        let mut found = LogContents::sort(recovered.records);
        let voting = match recovered.voting {
            Voting::AllowedAfterGap { .. } | Voting::Twin => Voting::Allowed,
            other => other,
        };
        let mut replica = Self::blank(config, quorum, &mut found, voting, now, wall);
        let (sequence, id) = recovered.executed;
        let header = recovered.executed_header.or_else(|| found.installed.take());
        let header = header.map(|header| header.body).filter(|header| header.id() == id);
        let time = header.as_ref().map_or(WallTime(0), |header| header.time);
        replica.chain = Chain::new(sequence, id, genesis, time);
        // H9: the epoch's final block may have been executed before its proof was saved.
        let epoch = replica.config.committee.epoch();
        replica.chain.final_block =
            header.filter(|last| last.is_change() && last.epoch == epoch).map(Into::into);
        replica.restore_from_log(found, recovered.voting, recovered.first_start);
        replica.settle();
        let outputs = core::mem::take(&mut replica.out);
        (replica, outputs.into())
    }

    /// Creates a replica that has only its latest voting state.
    fn blank(
        config: Config,
        quorum: Quorum,
        found: &mut LogContents,
        voting: Voting,
        now: Instant,
        wall: WallTime,
    ) -> Self {
        let genesis = config.committee.genesis_id();
        let promise =
            found.promise.unwrap_or_else(|| VotingState::first(config.committee.epoch(), &config.base));
        Self {
            quorum,
            now,
            wall,
            out: VecDeque::new(),
            voting,
            current: CurrentView::begin(
                promise.view,
                quorum.leader(promise.view),
                Justification::Genesis,
                now,
            ),
            // D18: earlier processes can only have signed what the voting state at startup covers.
            own_statements: OwnStatements::since(promise, found.retired || promise.is_retired()),
            disk: Disk::new(promise),
            lock: Lock::on_base(&config.base),
            chain: Chain::new(Sequence(0), genesis, genesis, WallTime(0)),
            slots: Slots::default(),
            view_change: ViewChangeState::default(),
            catch_up: CatchUp::default(),
            pool: Pool::default(),
            relays: Relays::default(),
            forwarding: ForwardingBudget::default(),
            space: DiskSpace::default(),
            backlog: ExecutionBacklog::default(),
            batch_size: BatchSize::new(),
            returning: ExpectedSessions::default(),
            recent_requests: RecentRequests::default(),
            performance: Performance::new(now, quorum.n()),
            tenure: Tenure::default(),
            checkpoints: Checkpoints::default(),
            charges: EvidenceStore::default(),
            entering: None,
            ending: EpochEnd::default(),
            peers: quorum
                .members()
                .map(|id| Peer::new(now, found.statements.remove(&id).unwrap_or_default()))
                .collect(),
            linked: 0,
            linked_since: now,
            timers: Timers::new(now, &config.tunables),
            pacing: Pacing::new(now),
            logic: LogicState::default(),
            is_leaving: false,
            is_disk_stuck: false,
            config,
        }
    }
}
