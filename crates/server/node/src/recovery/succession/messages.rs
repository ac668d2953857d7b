//! H36: the messages of the meeting at which the survivors compare their histories.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::{Check, KeyPair, Verifier, sign_body};
use outvote_types::joining::JoinSecret;
use outvote_types::{
    Approval, Blob, Block, BoundedVec, Certificate, Digest, Domain, Member, ReplicaId, Sequence,
    Signable as _, Signature, WallTime, encode,
};

/// The maximum number of blocks in a [`Page`].
pub const PAGE_BLOCKS: usize = 256;

/// A machine's statement of how far its history goes. It is sent together with a [`Page`].
#[derive(Clone, BorshSerialize, BorshDeserialize)]
pub struct Offer {
    secret: JoinSecret,
    /// The keys with which the machine will join the successor.
    pub member: Member,
    /// The machine's name, which should be UTF-8.
    pub name: Blob<64>,
    /// The last block that the machine claims to have, or 0 if it has no history.
    pub last: Sequence,
    signature: Signature,
}

/// Consecutive blocks that the founder lacks.
#[derive(Debug, Default, BorshSerialize, BorshDeserialize)]
pub struct Page {
    /// The blocks, oldest first.
    pub blocks: BoundedVec<Block, PAGE_BLOCKS>,
    /// The last block's COMMIT certificate, or its prepare certificate if it is the sender's lock.
    /// Without a certificate, the blocks wait for a later page.
    pub commit: Option<Certificate>,
}

/// The founder's response to an [`Offer`].
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
pub enum Reply {
    /// The founder's history goes up to this block so far.
    Reached(Sequence),
    /// The meeting is over, and the successor has this cluster ID.
    Founded(Digest),
    /// The secret or the signature is wrong.
    Refused,
}

impl Offer {
    /// Signs an offer with the consensus key of `member`, for the meeting that has this secret and
    /// continues the cluster `old`.
    #[must_use]
    pub fn sign(
        key: &KeyPair,
        meeting: (&Digest, JoinSecret),
        member: Member,
        name: &str,
        last: Sequence,
    ) -> Self {
        let (old, secret) = meeting;
        let name = Blob::new(name.into()).unwrap_or_default();
        let signed = sign_body(key, &Domain::clients(old), statement(&(secret, member, &name, last)));
        Self { secret, member, name, last, signature: signed.signature }
    }

    /// Returns true if the member has signed this offer for this meeting.
    #[must_use]
    pub fn is_valid(&self, old: &Digest, secret: JoinSecret) -> bool {
        let body = statement(&(secret, self.member, &self.name, self.last));
        let bytes = Domain::clients(old).signing_bytes(body.kind(), &body.digest());
        let check = Check { key: self.member.consensus_key, bytes, signature: self.signature };
        // Digests are compared, so the time that the comparison takes reveals nothing useful.
        Digest::of(&self.secret) == Digest::of(&secret) && Verifier::default().verify_one(&check)
    }
}

fn statement(offer: &impl BorshSerialize) -> Approval {
    let statement = Digest::of_parts(&[b"outvote/survivor", &encode(offer)]);
    Approval { replica: ReplicaId(0), time: WallTime(0), statement }
}

impl std::fmt::Debug for Offer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Offer")
            .field("member", &self.member)
            .field("last", &self.last)
            .finish_non_exhaustive()
    }
}
