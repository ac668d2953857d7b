//! Decides whether `gather` founds a cluster, joins one, or continues as a member.

use crate::{Reason, Refusal, Remedy};

/// How far the directory has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// It is absent, or its creation was interrupted.
    Absent,
    /// It has keys, but no committee.
    Keys,
    /// It has a committee that it is not a member of.
    Outside,
    /// It is a member.
    Member,
}

/// The token that the owner has passed, or else the one that the directory has saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Token {
    /// The directory has already started to join with it.
    Saved,
    /// The directory can use it.
    New,
    /// It is for another cluster than the directory's committee.
    OtherCluster,
    /// The directory was a member before the token was made, and is not its inviter.
    ForNewKeys,
}

/// What an inspection has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// How far the directory has come.
    pub stage: Stage,
    /// The token, if there is one.
    pub token: Option<Token>,
    /// True if the owner has passed `--invite`.
    pub invites: bool,
}

/// One change to the directory. Each is atomic, or can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Create the directory with new keys.
    Create,
    /// Save the options that differ from the directory's settings.
    SaveOptions,
    /// Make this machine the only member of a new cluster.
    FoundCluster,
    /// Check the token with its inviter, create the directory if necessary, and save the token.
    AcceptToken,
    /// Run the replica until it is a member.
    Join,
    /// Run the member's replica, and invite others if that is due.
    RunMember,
}

/// Returns the steps that remain.
///
/// # Errors
/// Refuses if the token or `--invite` does not suit the directory.
pub fn decide(facts: &Facts) -> Result<Vec<Step>, Refusal> {
    let save = (facts.stage != Stage::Absent).then_some(Step::SaveOptions);
    let rest: &[Step] = match (facts.stage, facts.token) {
        (_, Some(Token::OtherCluster)) => {
            return Reason::TokenOfOtherCluster.refuse(Remedy::UseEmptyDirectory);
        }
        (_, Some(Token::ForNewKeys)) => return Reason::AlreadyMember.refuse(Remedy::UseEmptyDirectory),
        (Stage::Member, _) => &[Step::RunMember],
        _ if facts.invites => return Reason::CannotInvite.refuse(Remedy::AskForToken),
        (_, Some(Token::Saved)) => &[Step::Join],
        (_, Some(Token::New)) => &[Step::AcceptToken, Step::Join],
        (Stage::Outside, None) => return Reason::LacksToken.refuse(Remedy::AskForToken),
        (Stage::Keys, None) => &[Step::FoundCluster, Step::RunMember],
        (Stage::Absent, None) => &[Step::Create, Step::FoundCluster, Step::RunMember],
    };
    Ok(save.into_iter().chain(rest.iter().copied()).collect())
}
