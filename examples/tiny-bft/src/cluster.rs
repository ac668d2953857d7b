//! The members of a cluster, and the arithmetic of quorums.

use ed25519_dalek::VerifyingKey;

/// Identifies a member by its index in the cluster. Each member runs a replica and a client.
pub type Id = usize;

/// Numbers a leader's period in office.
pub type View = u64;

/// Returns the name that the stories and the chat use for a member.
pub fn name(id: Id) -> String {
    match ["Ada", "Ben", "Cy", "Dee", "Eve", "Flo", "Gus"].get(id) {
        Some(name) => name.to_string(),
        None => format!("Member{id}"),
    }
}

/// The public keys of all members. Every member must have the same list in the same order.
#[derive(Clone, Debug)]
pub struct Cluster {
    keys: Vec<VerifyingKey>,
}

impl Cluster {
    /// Creates a cluster, or explains why these keys cannot form one.
    pub fn new(keys: Vec<VerifyingKey>) -> Result<Self, String> {
        // The upper limit keeps every valid message below `MAX_MESSAGE_BYTES`.
        if !(4..=40).contains(&keys.len()) {
            return Err(format!(
                "a cluster needs 4 to 40 members, not {}",
                keys.len()
            ));
        }
        if (0..keys.len()).any(|id| keys[..id].contains(&keys[id])) {
            return Err("every member needs a different key".to_string());
        }
        Ok(Self { keys })
    }

    /// Returns the number of members, which the literature calls `n`.
    pub fn size(&self) -> usize {
        self.keys.len()
    }

    /// Returns the number of liars that the cluster tolerates, which the literature calls `f`.
    pub fn max_liars(&self) -> usize {
        (self.size() - 1) / 3
    }

    /// Returns the number of votes that a decision needs. The honest replicas can cast that many
    /// alone, and any two quorums have an honest replica in common.
    pub fn quorum(&self) -> usize {
        self.size() - self.max_liars()
    }

    /// Returns the leader of a view. The members take the role in turn.
    pub fn leader(&self, view: View) -> Id {
        (view % self.size() as u64) as Id
    }

    /// Returns a member's public key, or `None` if there is no such member.
    pub fn key(&self, id: Id) -> Option<&VerifyingKey> {
        self.keys.get(id)
    }
}
