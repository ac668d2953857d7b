//! Collects the facts on which a machine leaves its cluster for a successor. It changes no file.

use super::super::Gather;
use super::{RollCall, second_attempt};
use crate::commands::restore::salvage;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{confirm, note};
use outvote::NodeDir;
use outvote_client_dir::ClientDir;
use outvote_directory::Reason;
use outvote_directory::successor::{self, Facts, History, Next, Question, Token};
use outvote_node::backup::Backup;
use outvote_node::joining::{JoinToken, TokenKind};
use outvote_types::Digest;

pub(super) enum Outcome {
    /// The directory keeps its cluster, which has this ID.
    Stay(Digest),
    Leave(Box<Departure>),
}

/// What a machine brings to the meeting.
pub(super) struct Departure {
    pub(super) source: History,
    /// The directory's cluster, and then its ancestors.
    pub(super) clusters: Vec<Digest>,
    pub(super) is_second_attempt: bool,
    pub(super) backup: Option<Backup>,
}

struct Inspection<'a> {
    options: &'a Gather,
    home: NodeDir,
    /// The directory's cluster, and then its ancestors.
    clusters: Vec<Digest>,
    facts: Facts,
    backup: Option<Backup>,
    roll_call: Option<RollCall>,
    /// True if there is no terminal at which the owner could agree.
    cannot_ask: bool,
}

/// Answers the questions of [`successor::decide`] until it has decided.
pub(super) fn decide(options: &Gather, token: &JoinToken) -> Result<Outcome, Failure> {
    let mut found = Inspection::begin(options, token)?;
    loop {
        match successor::decide(&found.facts).map_err(|refusal| found.explain(refusal.reason))? {
            Next::Ask(Question::History) => found.inspect_history(token)?,
            Next::Ask(Question::RollCall) => found.take_roll_call()?,
            Next::Ask(Question::Consent) => found.ask_owner()?,
            Next::Stay => {
                let own = found.clusters.first().copied().unwrap_or(token.cluster);
                if let Some(roll_call) = &found.roll_call {
                    note(&second_attempt::needless(roll_call, &own));
                }
                return Ok(Outcome::Stay(own));
            }
            Next::Meet(source) => {
                let Inspection { clusters, backup, facts, .. } = found;
                let is_second_attempt = facts.token == Token::SecondAttempt;
                return Ok(Outcome::Leave(Box::new(Departure {
                    source,
                    clusters,
                    is_second_attempt,
                    backup,
                })));
            }
        }
    }
}

impl<'a> Inspection<'a> {
    fn begin(options: &'a Gather, token: &JoinToken) -> Result<Self, Failure> {
        let home = NodeDir::new(&options.home);
        let clusters = match files::exists(&home.committee())? {
            true => ClientDir::of_replica(home.root()).cluster_ids()?,
            false => Vec::new(),
        };
        let token = match (clusters.split_first(), token.kind == TokenKind::Meeting) {
            (Some((own, ancestors)), true) if ancestors.contains(&token.cluster) => {
                match second_attempt::is_other_meeting(&home, &token.secret, own) {
                    true => Token::SecondAttempt,
                    false => Token::Own,
                }
            }
            (Some((own, _)), false) if *own == token.cluster => Token::Own,
            _ => Token::New,
        };
        let facts = Facts { token, history: None, has_quorum: None, is_agreed: None };
        Ok(Self { options, home, clusters, facts, backup: None, roll_call: None, cannot_ask: false })
    }

    fn is_survivor(&self) -> bool {
        !self.clusters.is_empty()
    }

    /// Returns the directory with the committee of the cluster that the machine would leave.
    fn old_home(&self) -> NodeDir {
        self.backup.as_ref().map_or_else(|| self.home.clone(), Backup::home)
    }

    fn old_cluster(&self) -> Result<Digest, Failure> {
        Ok(self.old_home().lineage()?.present().cluster_id())
    }

    fn inspect_history(&mut self, token: &JoinToken) -> Result<(), Failure> {
        let open = |dir| salvage::open(dir, self.home.root(), self.options.skip_damaged);
        self.backup = self.options.from.as_deref().map(open).transpose()?.map(|salvaged| salvaged.backup);
        let names_old_cluster = token.kind == TokenKind::Meeting && self.facts.token == Token::New;
        self.facts.history = Some(match (self.is_survivor(), self.backup.is_some()) {
            (false, false) => History::Absent,
            (true, true) => History::Unusable,
            (true, false) if !outvote_node::renewal::may_vote(&self.home)? => History::Unusable,
            _ if names_old_cluster && self.old_cluster()? != token.cluster => History::OtherCluster,
            (true, false) => History::Own,
            (false, true) => History::Backup,
        });
        Ok(())
    }

    /// A survivor counts too, if it is one of the members.
    fn take_roll_call(&mut self) -> Result<(), Failure> {
        let old = self.old_home();
        let votes = self.is_survivor() && {
            let own = old.keys()?.consensus.public_key();
            old.lineage()?.present().has_key(&own)
        };
        let roll_call = self.roll_call.insert(RollCall::take(&old, votes, &self.options.https)?);
        self.facts.has_quorum = Some(roll_call.has_quorum());
        Ok(())
    }

    fn ask_owner(&mut self) -> Result<(), Failure> {
        let cluster = self.old_cluster()?;
        if let Some(roll_call) = &self.roll_call {
            note(&roll_call.describe_silence());
        }
        note(&match self.facts.token {
            Token::SecondAttempt => second_attempt::warning(&cluster),
            _ => format!(
                "This token is for a successor of cluster {:.16}. This machine sends its later \
                 blocks to the inviter, and never runs the old cluster again.",
                cluster.to_hex()
            ),
        });
        let question = "Are the missing machines gone for good?";
        let answer = self.options.successor.then_some(true).or_else(|| confirm(question));
        self.cannot_ask = answer.is_none();
        self.facts.is_agreed = Some(answer == Some(true));
        Ok(())
    }

    fn explain(&self, reason: Reason) -> Failure {
        Failure::usage(match (reason, &self.roll_call) {
            (Reason::HasQuorum, Some(roll_call)) => return roll_call.refuse_rival(self.backup.is_some()),
            (Reason::CannotKeepDirectory, _) => format!(
                "only a replica that still has its data can keep its directory, and it needs no --from. Pass an \
                 empty directory with --home instead of {}, and your backup with --from if you have one",
                self.options.home.display()
            ),
            (Reason::TokenOfOtherCluster, _) => format!(
                "this token continues another cluster than the one in {}, so nothing was changed. Pass that \
                 cluster's directory or backup, or join with an empty --home and no --from",
                self.options.from.as_deref().unwrap_or(&self.options.home).display()
            ),
            _ if self.cannot_ask => {
                "nothing was changed. Add --successor to confirm without a terminal".into()
            }
            _ => "nothing was changed".into(),
        })
    }
}
