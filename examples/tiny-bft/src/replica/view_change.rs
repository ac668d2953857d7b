//! The rules that replace a leader without losing a committed block.
//!
//! Suppose that a block was committed in some view. Then a quorum sent COMMIT for it, and each
//! honest replica in that quorum kept a prepare certificate before it left the view. The next
//! leader needs reports from a quorum. The two quorums share an honest replica, so at least one
//! report contains that certificate, and the leader has to propose the same block again. No other
//! block can be certified in the new view, so the argument repeats for every later view.

use super::{Pending, Replica};
use crate::cluster::View;
use crate::crypto::Signed;
use crate::message::{Certificate, Message, Millis, Proposal, Report};
use std::collections::BTreeSet;

impl Replica {
    /// A replica gives up on a leader that is silent or that leaves a request waiting.
    pub(super) fn check_timer(&mut self) {
        // The timer starts only when a quorum has reached the view. Otherwise a replica that is cut
        // off would run through the views alone, and be far ahead when the others need it.
        if self.view_since.is_none() && self.count_replicas_at(self.view) >= self.cluster.quorum() {
            self.view_since = Some(self.now);
        }
        let Some(view_since) = self.view_since else {
            return;
        };
        let is_overdue = |since: Millis| self.elapsed(since.max(view_since)) >= self.timeout();
        let is_ignored = |pending: &Pending| is_overdue(pending.arrived);
        let is_silent = is_overdue(self.last_heard);
        let is_stalling = self.pending.iter().any(is_ignored);
        if is_silent || is_stalling {
            self.move_to_view(self.view.saturating_add(1));
        }
    }

    /// The timeout doubles with each failed view, until it is long enough for a slow network. A
    /// view has failed if it left the oldest request waiting, even if it committed other requests.
    fn timeout(&self) -> Millis {
        let oldest = self.pending.first();
        let since = oldest.map_or(self.first_view, |pending| pending.first_view);
        let failed_views = self.view.saturating_sub(since).min(32);
        self.config.timeout.saturating_mul(1 << failed_views)
    }

    /// A replica follows when more replicas have moved on than there can be liars, because at least
    /// one of them is honest.
    pub(super) fn join_later_view(&mut self) {
        let views = self.reports.iter().map(|report| report.body.view);
        let latest = views
            .filter(|&view| view > self.view)
            .filter(|&view| self.count_replicas_at(view) > self.cluster.max_liars())
            .max();
        if let Some(view) = latest {
            self.move_to_view(view);
        }
    }

    /// Counts the replicas that have reported this view or a later one for the current position.
    fn count_replicas_at(&self, view: View) -> usize {
        let mut signers = BTreeSet::new();
        for report in &self.reports {
            if report.body.position == self.position() && report.body.view >= view {
                signers.insert(report.signer);
            }
        }
        signers.len()
    }

    /// Stops voting in the current view, and reports the latest prepare certificate to everybody.
    fn move_to_view(&mut self, view: View) {
        self.view = view;
        self.view_since = None;
        self.sent.clear();
        let report = self.identity.sign(Report {
            position: self.position(),
            view,
            prepared: self.prepared.clone(),
        });
        let block = match &self.prepared {
            Some(certificate) => self.blocks.get(&certificate.vote.block).cloned(),
            None => None,
        };
        self.broadcast(Message::Report(report, block));
    }

    /// Returns the reports that the leader must attach to its proposal, or `None` if it has to wait
    /// for more. The first view of a position needs none, because it has no earlier votes.
    pub(super) fn reports_for_proposal(&self) -> Option<Vec<Signed<Report>>> {
        let mut reports = Vec::new();
        if self.view == self.first_view {
            return Some(reports);
        }
        for report in &self.reports {
            if report.body.position == self.position() && report.body.view == self.view {
                reports.push(report.clone());
            }
        }
        (reports.len() >= self.cluster.quorum()).then_some(reports)
    }

    /// Returns true if the leader was allowed to propose this block. `verify` has already checked
    /// that the reports are authentic, have different signers, and are for the proposal's view.
    pub(super) fn is_justified(&self, proposal: &Proposal) -> bool {
        // A new block must name its real view, or a liar could choose the next position's leader.
        let block = self.blocks.get(&proposal.block);
        let is_made_in_this_view = block.is_some_and(|block| block.view == proposal.view);
        if proposal.view == self.first_view {
            return is_made_in_this_view;
        }
        if proposal.reports.len() < self.cluster.quorum() {
            return false;
        }
        match latest_certificate(&proposal.reports) {
            Some(certificate) => proposal.block == certificate.vote.block,
            None => is_made_in_this_view,
        }
    }

    /// Starts voting on the next position, in the view that the last block names.
    ///
    /// All replicas must agree on this view, because its leader proposes without reports. They can
    /// commit the same block in different views, so the view of the COMMIT votes would not do.
    pub(super) fn start_position(&mut self, first_view: View) {
        // Only a new leader gets a new timer. The old one stays responsible for waiting requests.
        if first_view != self.first_view {
            self.first_view = first_view;
            self.first_view_since = self.now;
        }
        self.view = first_view;
        self.view_since = Some(self.first_view_since);
        self.last_heard = self.now;
        self.prepared = None;
        self.sent.clear();
    }
}

/// Returns the certificate from the latest view among the reports.
pub(super) fn latest_certificate(reports: &[Signed<Report>]) -> Option<&Certificate> {
    reports
        .iter()
        .filter_map(|report| report.body.prepared.as_ref())
        .max_by_key(|certificate| certificate.vote.view)
}
