//! Former members who have kept their keys and lie, and clients that join late (H30, H31).
//!
//! Every replaced committee signs false histories with its real keys. Clients with a link from each
//! epoch then choose between those and the honest members' proofs, with the production code.

use super::Epochs;
use crate::keys;
use outvote_crypto::{CommitteeChain, Scheme, sign_body};
use outvote_session::chain_selection::{Anchor, Candidate, Chain, select};
use outvote_types::{
    BoundedVec, Certificate, Change, CheckpointCertificate, CheckpointVote, Committee, Digest, Epoch,
    EpochChangeProof, HandoverRecord, Header, Member, MigrationCertificate, Phase, ReplicaId, Sequence,
    SequenceOffset, Signable, Signature, SignedChange, View, Vote, WallTime, merkle,
};
use std::sync::Arc;

/// The first actor number of the keys that the liars make up.
const INVENTED_KEYS: u64 = 10_000;
/// How many replica addresses an invitation link has.
const NAMED: usize = 3;

/// The keys of all past members, and the new keys that the liars have made up.
struct Forger {
    keys: Vec<Arc<dyn Scheme>>,
    seed: u64,
    has_real_signatures: bool,
}

impl Forger {
    fn invent_key(&mut self) -> Arc<dyn Scheme> {
        let key = keys::scheme(self.seed, INVENTED_KEYS + self.keys.len() as u64, self.has_real_signatures);
        self.keys.push(key.clone());
        key
    }

    fn sign_as_quorum<B: Signable>(
        &self,
        committee: &Committee,
        body: impl Fn(ReplicaId) -> B,
    ) -> Vec<(ReplicaId, Signature)> {
        let quorum = committee.quorum().map_or(0, |sizes| sizes.quorum());
        let sign = |(id, member): (ReplicaId, &Member)| {
            let key = self.keys.iter().find(|key| key.public_key() == member.consensus_key)?;
            Some((id, sign_body(&**key, &committee.domain(), body(id)).signature))
        };
        (0..).map(ReplicaId).zip(&committee.members).take(quorum).filter_map(sign).collect()
    }

    /// Ends the last epoch of `lineage` with a final block that replaces a member by a new key.
    fn extend(&mut self, mut lineage: CommitteeChain) -> CommitteeChain {
        let committee = lineage.present().clone();
        let key = self.invent_key();
        let newcomer = Member { consensus_key: key.public_key(), link_key: self.invent_key().public_key() };
        let change = Change {
            mode: committee.mode,
            expires: WallTime(u64::MAX),
            leave: BoundedVec::truncated(vec![ReplicaId(0)]),
            come: BoundedVec::truncated(vec![newcomer]),
        };
        let consent = key.sign(&change.consent_bytes(&committee.domain(), &newcomer.consensus_key));
        let approvals = BoundedVec::truncated(self.sign_as_quorum(&committee, |id| change.approval_of(id)));
        let control = SignedChange { change, approvals, consents: BoundedVec::truncated(vec![consent]) };
        let base = lineage.base();
        let header = Header {
            epoch: committee.epoch(),
            view: View(0),
            sequence: base.sequence.next(),
            parent: base.id,
            time: base.time.next(),
            leader: ReplicaId(0),
            batches: BoundedVec::default(),
            payload_root: merkle::root(&[]),
            new_view_digest: None,
            control: control.to_blob(),
        };
        let phase = Phase::Commit;
        let view = header.view;
        let sequence = header.sequence;
        let id = header.id();
        let votes = self.sign_as_quorum(&committee, |replica| Vote { phase, view, sequence, id, replica });
        let certificate = Certificate { phase, view, sequence, id, votes: BoundedVec::truncated(votes) };
        let proof = EpochChangeProof { headers: BoundedVec::truncated(vec![header]), certificate };
        assert_eq!(lineage.take(&*key, proof), Ok(true), "a forged final block must be valid");
        lineage
    }

    /// Hands `committee` over to a new cluster of the liars.
    fn hand_over(&mut self, committee: &Committee, first: &Committee) -> Chain {
        let key = self.invent_key();
        let sequence = Sequence(1);
        let id = Digest::ZERO;
        let state_root = Digest::ZERO;
        let votes =
            self.sign_as_quorum(committee, |replica| CheckpointVote { sequence, id, state_root, replica });
        let mut record = HandoverRecord {
            committee: committee.clone(),
            checkpoint: CheckpointCertificate {
                sequence,
                id,
                state_root,
                votes: BoundedVec::truncated(votes),
            },
            origin: SequenceOffset::default(),
            successor_key: key.public_key(),
            approvals: BoundedVec::default(),
            salt: [0; 32],
        };
        record.approvals = BoundedVec::truncated(self.sign_as_quorum(committee, |id| record.approval_of(id)));
        let successor = Committee { genesis_salt: record.digest().0, ..first.clone() };
        let signature =
            Some(sign_body(&*key, &committee.domain(), MigrationCertificate::naming(&successor)).signature);
        let Ok(lineage) = CommitteeChain::new(successor) else { unreachable!("it is a first committee") };
        let chain = Chain::new(&*key, lineage, &[MigrationCertificate { record, signature }]);
        // The check of a handover rejects the simulator's stand-in keys.
        let is_valid = chain.anchors().any(|anchor| anchor == Anchor::of(committee));
        assert!(is_valid || !self.has_real_signatures, "a forged handover must be valid");
        chain
    }
}

/// A history that a former committee presents instead of the real one.
struct Forgery {
    name: &'static str,
    chain: Chain,
    /// Whether an honest majority must prevail even for a link from before the forgers left.
    is_outvoted: bool,
}

impl Epochs {
    /// Lets every former committee lie to clients with links from every epoch, and reports a client
    /// that is misled or needlessly kept out. Call this once the members have entered the epoch.
    pub fn join_late(&mut self) {
        let plan = &self.worlds[0].plan;
        let real = self.lineage.clone();
        let keys = self.homes.iter().map(|home| home.scheme.clone()).collect();
        let mut forger = Forger { keys, seed: plan.seed, has_real_signatures: plan.real_signatures };
        let homes = real.present().members.iter().map(|member| &self.homes[self.home_of(member)]);
        let honest: Vec<Chain> = homes
            .filter(|home| home.faulty_from.is_none() && home.lineage.epoch() == real.epoch())
            .map(|home| Chain::new(&*home.scheme, home.lineage.clone(), &[]))
            .take(NAMED - 1)
            .collect();
        if honest.is_empty() {
            return;
        }
        // The history that honest members present once the current committee has moved.
        let moved = forger.hand_over(real.present(), real.first());
        for (former, (_, forgers)) in real.committees().iter().enumerate().take(real.proofs().len()) {
            for forgery in self.forgeries(&mut forger, former, honest.len()) {
                self.count_event(forgery.name);
                let named = [&moved, &moved, &forgery.chain].map(|chain| Candidate { chain, is_named: true });
                if select(Anchor::of(forgers), &named).is_ok() {
                    let detail = format!("{} of epoch {former} prevails after a move", forgery.name);
                    self.present().checkers.report("late-client", detail);
                }
                for (_, committee) in real.committees() {
                    let anchor = Anchor::of(&committee);
                    let name = forgery.name;
                    let is_replaced = anchor.epoch > Epoch(former as u64);
                    if let Some(problem) = join(&committee, is_replaced, &forgery, &honest) {
                        let detail = format!("{name} of epoch {former}, link of epoch {}", anchor.epoch);
                        self.present().checkers.report("late-client", format!("{detail}: {problem}"));
                    }
                }
            }
        }
    }

    /// Returns the histories that the committee of the epoch `former` can present.
    fn forgeries(&self, forger: &mut Forger, former: usize, honest: usize) -> [Forgery; 5] {
        let verifier = &*self.homes[0].scheme;
        let first = self.lineage.first();
        let proofs = self.lineage.proofs()[..former].iter().cloned();
        let Ok(past) = CommitteeChain::of(verifier, first.clone(), proofs) else {
            unreachable!("it was verified")
        };
        let fork = forger.extend(past.clone());
        let longer = (former..self.lineage.proofs().len()).fold(fork.clone(), |own, _| forger.extend(own));
        let is_few = past.present().quorum().is_ok_and(|sizes| sizes.quorum() < honest);
        let chain = |lineage: &CommitteeChain| Chain::new(verifier, lineage.clone(), &[]);
        [
            ("forged_handover", forger.hand_over(past.present(), first), true),
            ("withheld_proofs", chain(&past), true),
            ("forged_final_block", chain(&fork), is_few),
            ("forged_longer_chain", chain(&longer), is_few),
            ("handover_of_forged_committee", forger.hand_over(fork.present(), first), true),
        ]
        .map(|(name, chain, is_outvoted)| Forgery { name, chain, is_outvoted })
    }
}

/// Lets clients join with a link that names `linked`, and describes the first wrong outcome.
/// `is_replaced` is true if the forgers' committee had been replaced when the link was made.
fn join(linked: &Committee, is_replaced: bool, forgery: &Forgery, honest: &[Chain]) -> Option<&'static str> {
    let anchor = Anchor::of(linked);
    // H31: a client refuses if a reported move ties with a chain that one member could have forged.
    let is_tie = honest.len() == 1
        && !forgery.chain.handovers().is_empty()
        && linked.quorum().is_ok_and(|sizes| sizes.quorum() == 1);
    let outcome = |named_honest: usize, named_liars: usize, honest: &[Chain]| {
        let honest = honest.iter().enumerate().map(|(at, chain)| (chain, at < named_honest));
        // The liars list further addresses of their own, so they always outnumber the members.
        let liars = (0..2 * NAMED).map(|at| (&forgery.chain, at < named_liars));
        let candidates: Vec<_> =
            honest.chain(liars).map(|(chain, is_named)| Candidate { chain, is_named }).collect();
        select(anchor, &candidates).ok().map(|chain| Anchor::of(chain.lineage().present()))
    };
    let real = Some(Anchor::of(honest.first()?.lineage().present()));
    // Each case has the outcome, and whether the client must succeed.
    let mut cases = vec![
        (outcome(NAMED - 1, 1, honest), is_replaced || (forgery.is_outvoted && !is_tie)),
        (outcome(1, 0, honest), true),
        (outcome(1, 1, &honest[..1]), is_replaced),
        (outcome(0, 0, honest), is_replaced),
    ];
    if is_replaced {
        cases.extend([(outcome(0, NAMED, honest), true), (outcome(0, NAMED, &[]), false)]);
    }
    cases.into_iter().find_map(|(selected, must_succeed)| match selected {
        Some(_) if selected != real => Some("the client follows the liars"),
        None if must_succeed => Some("the client cannot join"),
        _ => None,
    })
}
