//! A cluster's committees from the first one on, each proven by the one before.

use crate::border::check_border_after;
use crate::scheme::Verify;
use outvote_types::planted::{self, Bug};
use outvote_types::{Base, BorderError, BorderProof, ChangeError, Committee, Epoch, Header, Sequence};

/// The first committee, and those that followed by proofs which were checked. It only grows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lineage {
    /// One for each epoch; never empty.
    committees: Vec<Committee>,
    /// One for each epoch that has ended.
    proofs: Vec<BorderProof>,
}

impl Lineage {
    /// Of a cluster whose first committee this is. That one has passed [`crate::check_committee`].
    ///
    /// # Errors
    /// When it is a later one.
    pub fn new(first: Committee) -> Result<Self, BorderError> {
        // H12: anybody can make a later committee under any name.
        if first.epoch() != Epoch(0) {
            return Err(BorderError::NotFirst(first.epoch()));
        }
        first.quorum().map_err(ChangeError::from)?;
        Ok(Self { committees: vec![first], proofs: Vec::new() })
    }

    /// With these proofs, as a file keeps them: in their order, and all good.
    ///
    /// # Errors
    /// At the first one that does not hold.
    pub fn of<V: Verify + ?Sized>(
        verifier: &V,
        first: Committee,
        proofs: impl IntoIterator<Item = BorderProof>,
    ) -> Result<Self, BorderError> {
        let mut lineage = Self::new(first)?;
        for proof in proofs {
            let next = lineage.judge(verifier, lineage.epoch(), &proof)?;
            lineage.push(proof, next);
        }
        Ok(lineage)
    }

    /// The committee whose digest is the cluster's name.
    #[must_use]
    pub fn first(&self) -> &Committee {
        &self.committees[0]
    }

    /// The latest committee that is proven.
    #[must_use]
    pub fn present(&self) -> &Committee {
        &self.committees[self.proofs.len()]
    }

    /// Its epoch.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.present().epoch()
    }

    /// The committee of this epoch, if it is proven.
    #[must_use]
    pub fn committee(&self, epoch: Epoch) -> Option<&Committee> {
        self.committees.get(usize::try_from(epoch.0).ok()?)
    }

    /// The proofs, each at the number of the epoch that it ends.
    #[must_use]
    pub fn proofs(&self) -> &[BorderProof] {
        &self.proofs
    }

    fn borders(&self) -> impl Iterator<Item = &Header> {
        let is_wrong = planted::is_on(Bug::EntersAtCertifiedBlock);
        // H9: what stands above the border is never executed.
        self.proofs
            .iter()
            .filter_map(move |proof| if is_wrong { proof.headers.last() } else { proof.border() })
    }

    /// Where the present epoch begins.
    #[must_use]
    pub fn base(&self) -> Base {
        self.base_after(self.proofs.len())
    }

    /// Where this epoch begins, if it is proven.
    #[must_use]
    pub fn base_of(&self, epoch: Epoch) -> Option<Base> {
        let ended = usize::try_from(epoch.0).ok().filter(|ended| *ended <= self.proofs.len())?;
        Some(self.base_after(ended))
    }

    fn base_after(&self, ended: usize) -> Base {
        let Some(border) = self.borders().take(ended).last() else { return Base::genesis(self.first()) };
        let former_keys = self.committees.iter().take(ended).flat_map(Committee::keys).collect();
        Base { sequence: border.sequence, id: border.id(), time: border.time, former_keys }
    }

    /// The committee that orders this sequence, as far as is proven. A border belongs to the epoch
    /// that it ends.
    #[must_use]
    pub fn committee_of_block(&self, sequence: Sequence) -> &Committee {
        &self.committees[self.borders().take_while(|border| border.sequence < sequence).count()]
    }

    /// All committees, each with the sequence above which it orders.
    #[must_use]
    pub fn committees(&self) -> Vec<(Sequence, Committee)> {
        let bases = std::iter::once(Sequence(0)).chain(self.borders().map(|border| border.sequence));
        bases.zip(self.committees.iter().cloned()).collect()
    }

    /// Takes one proof of anybody, and says whether the present epoch has ended by it.
    ///
    /// # Errors
    /// When it does not hold, is for an epoch still to come, or shows another border than the one
    /// that is known. Nothing has changed then.
    pub fn take<V: Verify + ?Sized>(
        &mut self,
        verifier: &V,
        proof: BorderProof,
    ) -> Result<bool, BorderError> {
        let epoch = proof.epoch().ok_or(BorderError::NoChain)?.min(self.epoch());
        let known = usize::try_from(epoch.0).ok().and_then(|at| self.proofs.get(at));
        if known.is_some_and(|known| known.border() == proof.border()) {
            return Ok(false);
        }
        let next = self.judge(verifier, epoch, &proof)?;
        if let Some(known) = known {
            return Err(two_borders(epoch, known, &proof));
        }
        self.push(proof, next);
        Ok(true)
    }

    /// Follows as far as these proofs lead, which anybody may have brought in any order, and says
    /// over how many borders. Those that do not hold count for nothing.
    ///
    /// # Errors
    /// When an epoch has two borders. It has then followed up to that epoch, and never goes back.
    pub fn follow<V: Verify + ?Sized>(
        &mut self,
        verifier: &V,
        proofs: impl IntoIterator<Item = BorderProof>,
    ) -> Result<usize, BorderError> {
        let mut proofs: Vec<BorderProof> = proofs.into_iter().collect();
        proofs.sort_by_key(BorderProof::epoch);
        let before = self.proofs.len();
        for of_epoch in proofs.chunk_by(|a, b| a.epoch() == b.epoch()) {
            // H20: all proofs of an epoch are heard before any is followed.
            let mut further = self.clone();
            for proof in of_epoch {
                if let Err(fork @ BorderError::TwoBorders { .. }) = further.take(verifier, proof.clone()) {
                    return Err(fork);
                }
            }
            *self = further;
        }
        Ok(self.proofs.len() - before)
    }

    /// The committee that follows the one of this epoch, which is proven, by this proof.
    fn judge<V: Verify + ?Sized>(
        &self,
        verifier: &V,
        epoch: Epoch,
        proof: &BorderProof,
    ) -> Result<Committee, BorderError> {
        let (committee, base) = self.committee(epoch).zip(self.base_of(epoch)).ok_or(BorderError::NoChain)?;
        let next = check_border_after(verifier, committee, &base.former_keys, proof)?;
        let is_above = proof.border().is_some_and(|border| border.sequence > base.sequence);
        if is_above { Ok(next) } else { Err(BorderError::NoChain) }
    }

    fn push(&mut self, proof: BorderProof, next: Committee) {
        self.proofs.push(proof);
        self.committees.push(next);
    }
}

fn two_borders(epoch: Epoch, one: &BorderProof, other: &BorderProof) -> BorderError {
    let signers = one.certificate.votes.iter().map(|(id, _)| *id);
    let signers = signers.filter(|id| other.certificate.votes.iter().any(|(other, _)| other == id));
    BorderError::TwoBorders { epoch, signers: signers.collect() }
}
