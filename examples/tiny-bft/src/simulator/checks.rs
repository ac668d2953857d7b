//! The guarantees that the honest members get. An error says in plain words which one was broken.

use super::Simulator;
use crate::cluster::{Id, name};
use crate::member::Member;

impl Simulator {
    /// Checks safety, which means that nothing wrong has happened. It must hold on any network.
    pub(super) fn check_safety(&self) -> Result<(), String> {
        for member in self.honest_members() {
            for other in self.honest_members() {
                check_agreement(member, other)?;
            }
            self.check_history(member)?;
            self.check_confirmations(member)?;
        }
        Ok(())
    }

    /// Checks liveness, which means that the work got done. It must hold once the network heals.
    pub(super) fn check_progress(&self) -> Result<(), String> {
        for member in self.honest_members() {
            for (author, text) in &self.posted {
                if !self.liars.contains(author) && count_applied(member, *author, text) == 0 {
                    let author = name(*author);
                    let member = name(member.id);
                    return Err(format!(
                        "{author} posted '{text}', but {member}'s replica never applied it."
                    ));
                }
            }
            if !member.client.is_idle() {
                let member = name(member.id);
                return Err(format!("{member}'s client never got enough replies."));
            }
        }
        Ok(())
    }

    /// No message of an honest author is applied more often than it was posted.
    fn check_history(&self, member: &Member) -> Result<(), String> {
        for request in member.replica.history() {
            let text = &request.body.text;
            let is_same = |post: &&(Id, String)| post.0 == request.signer && post.1 == *text;
            let posted = self.posted.iter().filter(is_same).count();
            let applied = count_applied(member, request.signer, text);
            if applied > posted && !self.liars.contains(&request.signer) {
                return Err(format!(
                    "{} posted '{text}' {}, but {}'s replica applied it {}.",
                    name(request.signer),
                    times(posted),
                    name(member.id),
                    times(applied),
                ));
            }
        }
        Ok(())
    }

    /// Everything that a client believes is true at some honest replica.
    fn check_confirmations(&self, member: &Member) -> Result<(), String> {
        for confirmed in member.client.confirmed() {
            let has_applied = |other: &Member| {
                let index = confirmed.place.wrapping_sub(1);
                other.replica.history().get(index) == Some(&confirmed.request)
            };
            if !self.honest_members().any(has_applied) {
                return Err(format!(
                    "{} believes that '{}' is message {}, but no honest replica has it there.",
                    name(member.id),
                    confirmed.request.body.text,
                    confirmed.place,
                ));
            }
        }
        Ok(())
    }

    fn honest_members(&self) -> impl Iterator<Item = &Member> {
        self.members
            .iter()
            .filter(|it| !self.liars.contains(&it.id))
    }
}

/// One replica may be behind another, but the two never differ in what they both have.
fn check_agreement(first: &Member, second: &Member) -> Result<(), String> {
    let first_name = name(first.id);
    let second_name = name(second.id);
    let requests = first.replica.history().iter().zip(second.replica.history());
    for (place, (ours, theirs)) in (1..).zip(requests) {
        if ours != theirs {
            return Err(format!(
                "Message {place} is '{}' for {first_name}, but '{}' for {second_name}.",
                ours.body.text, theirs.body.text,
            ));
        }
    }
    let their_blocks = second.replica.committed_blocks();
    for (ours, theirs) in first.replica.committed_blocks().zip(their_blocks) {
        if ours != theirs {
            return Err(format!(
                "{first_name} and {second_name} committed different blocks at position {}.",
                ours.position,
            ));
        }
    }
    Ok(())
}

fn count_applied(member: &Member, author: Id, text: &str) -> usize {
    let history = member.replica.history().iter();
    history
        .filter(|it| it.signer == author && it.body.text == text)
        .count()
}

fn times(count: usize) -> String {
    match count {
        1 => "once".to_string(),
        2 => "twice".to_string(),
        _ => format!("{count} times"),
    }
}
