//! An offline audit that identifies the replicas that caused a fork, by comparing the honest
//! replicas' logs.
//!
//! A single replica sees only one side of a fork, and the votes on that side are consistent.
//! Contradictions appear when both sides are compared. If two certificates for one slot name
//! different blocks, the replicas that signed both voted twice. If the blocks were certified in
//! different views, the later view was started from signed VIEWCHANGE heads. A replica whose head
//! claims a lower lock than a block it sent COMMIT for has forgotten its lock, which an honest
//! replica never does (D1, D21). Two quorums overlap in `f + 1` members, so a fork exposes that
//! many culprits.
//!
//! The audit shares no code with the protocol core. It trusts no replica: it reads the signed bytes
//! and verifies each signature against the committee.

use outvote_crypto::{Check, Keyring, Scheme};
use outvote_replica::{Justification, Record};
use outvote_types::{
    Certificate, Digest, NewViewBody, Phase, ReplicaId, Sequence, Signature, Signed, View, ViewChangeHead,
    Vote,
};
use std::collections::BTreeMap;

/// The signed records from replicas' logs that can identify a liar.
#[derive(Clone, Debug, Default)]
pub struct SignedRecords {
    certificates: Vec<Certificate>,
    openings: Vec<Signed<NewViewBody>>,
}

impl SignedRecords {
    /// Adds the records of one replica's log.
    pub fn add(&mut self, records: &[Record]) {
        for record in records {
            match record {
                Record::Certificate(certificate)
                | Record::Justification(Justification::Certificate(certificate)) => {
                    self.certificates.push(certificate.clone());
                }
                Record::Justification(Justification::NewView(new_view)) => {
                    self.certificates.extend(new_view.certificate.clone());
                    self.openings.push(new_view.signed.clone());
                }
                _ => {}
            }
        }
    }
}

/// Two signed messages that no honest replica would both sign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// Two votes of one phase for different blocks in one slot (X1).
    TwoVotes(Box<(Signed<Vote>, Signed<Vote>)>),
    /// Two different NEWVIEW messages for one view (X1).
    TwoOpenings(Box<(Signed<NewViewBody>, Signed<NewViewBody>)>),
    /// A COMMIT, and a head for a later view that claims a lower lock (D1, D21).
    ForgottenLock(Box<(Signed<Vote>, Signed<ViewChangeHead>)>),
}

/// A rank as a plain tuple, so that the audit does not rely on the ordering of `Rank`.
type RankFields = (View, Sequence);

struct Audit<'a> {
    keyring: &'a Keyring,
    scheme: &'a dyn Scheme,
    votes: BTreeMap<(ReplicaId, Phase, RankFields), (Digest, Signature)>,
    /// The highest COMMIT of each member in each view.
    commits: BTreeMap<ReplicaId, BTreeMap<View, Signed<Vote>>>,
    openings: BTreeMap<View, Signed<NewViewBody>>,
    culprits: BTreeMap<ReplicaId, Proof>,
}

/// Returns the members that the records prove to be liars, with one proof each.
#[must_use]
pub fn culprits(keyring: &Keyring, scheme: &dyn Scheme, held: &SignedRecords) -> BTreeMap<ReplicaId, Proof> {
    let mut audit = Audit {
        keyring,
        scheme,
        votes: BTreeMap::new(),
        commits: BTreeMap::new(),
        openings: BTreeMap::new(),
        culprits: BTreeMap::new(),
    };
    held.certificates.iter().for_each(|certificate| audit.read_certificate(certificate));
    held.openings.iter().for_each(|opening| audit.read_new_view(opening));
    audit.culprits
}

impl Audit<'_> {
    fn is_signed(&self, check: Option<Check>) -> bool {
        check.is_some_and(|check| self.scheme.verify(&[check]) == [true])
    }

    fn read_certificate(&mut self, certificate: &Certificate) {
        for (replica, signature) in certificate.votes.iter() {
            let vote = certificate.vote_of(*replica);
            let place = (vote.view, vote.sequence);
            let key = (*replica, vote.phase, place);
            let known = self.votes.get(&key).copied();
            if known.is_some_and(|(id, _)| id == vote.id) {
                continue;
            }
            if !self.is_signed(self.keyring.check(&vote, signature)) {
                continue;
            }
            let signed = Signed::new(vote, *signature);
            match known {
                Some((id, first)) => {
                    let first = Signed::new(Vote { id, ..vote }, first);
                    self.convict(*replica, Proof::TwoVotes(Box::new((first, signed))));
                }
                None => {
                    self.votes.insert(key, (vote.id, *signature));
                    if vote.phase == Phase::Commit {
                        let of_view = self.commits.entry(*replica).or_default();
                        let highest = of_view.entry(vote.view).or_insert_with(|| signed.clone());
                        if highest.body.sequence < vote.sequence {
                            *highest = signed;
                        }
                    }
                }
            }
        }
    }

    /// Must be called after all certificates have been read.
    fn read_new_view(&mut self, opening: &Signed<NewViewBody>) {
        for head in opening.body.heads.iter() {
            self.read_head(head);
        }
        if !self.is_signed(self.keyring.check_signed(opening)) {
            return;
        }
        match self.openings.get(&opening.body.view) {
            Some(first) if first.body != opening.body && first.body.leader == opening.body.leader => {
                let proof = Proof::TwoOpenings(Box::new((first.clone(), opening.clone())));
                self.convict(opening.body.leader, proof);
            }
            Some(_) => {}
            None => {
                self.openings.insert(opening.body.view, opening.clone());
            }
        }
    }

    fn read_head(&mut self, head: &Signed<ViewChangeHead>) {
        let claimed: RankFields = (head.body.rank.view, head.body.rank.sequence);
        let below = self.commits.get(&head.body.replica).and_then(|of_view| {
            let (_, commit) = of_view.range(..head.body.view).next_back()?;
            ((commit.body.view, commit.body.sequence) > claimed).then(|| commit.clone())
        });
        if let Some(commit) = below
            && self.is_signed(self.keyring.check_signed(head))
        {
            let proof = Proof::ForgottenLock(Box::new((commit, head.clone())));
            self.convict(head.body.replica, proof);
        }
    }

    fn convict(&mut self, replica: ReplicaId, proof: Proof) {
        self.culprits.entry(replica).or_insert(proof);
    }
}
