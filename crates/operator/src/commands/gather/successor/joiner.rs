//! The other machines' steps: offer their history, check the successor, and retire their old data.

use super::super::joiner::{check_committee, check_token, deadline, refused, unreachable};
use super::super::relays::{self, inviter_address};
use super::super::replica_dir::ReplicaDir;
use super::super::terminal::Terminal;
use super::super::{Gather, POLL_INTERVAL, clocks};
use super::departure::{self, Departure, Outcome};
use super::history::History;
use super::meeting::PAGE_TIMEOUT;
use super::{describe_history, finish_switch, second_attempt};
use crate::commands::restore::backup::{advise_users, copy_files};
use crate::common::connection::runtime;
use crate::common::discovery::fetch_committee_file;
use crate::common::failure::Failure;
use crate::common::output::{confirm, note};
use crate::hooks::Hooks;
use outvote::{CommitteeFile, NodeDir};
use outvote_client_dir::{ClientDir, moves};
use outvote_crypto::CommitteeChain;
use outvote_directory::successor::{self, Fit, History as Source, Step};
use outvote_node::joining::{Confirmation, JoinToken, TokenKind};
use outvote_node::succession::{self, Offer, Page, Reply};
use outvote_session::handovers_in;
use outvote_transport::{Connector, FrameReader, FrameWriter, Limits};
use outvote_types::joining::JoinRefusal;
use outvote_types::{Digest, PublicKey, Sequence, decode, encode};
use outvote_util::shell::shell_word;
use serde::Deserialize;
use std::time::{Duration, Instant};

/// How long the inviter may take to say which cluster it runs.
const DIRECTORY_TIMEOUT: Duration = Duration::from_secs(8);

/// Prepares the replica directory for a successor, and returns the token with which it joins.
/// `token` leads to the meeting, or to a successor that is already running.
pub(in super::super) fn join(
    options: &mut Gather,
    token: JoinToken,
    hooks: &dyn Hooks,
    terminal: &Terminal,
) -> Result<JoinToken, Failure> {
    let home = NodeDir::new(&options.home);
    let Departure { source, mut clusters, is_second_attempt, backup } =
        match departure::decide(options, &token)? {
            Outcome::Stay(own) => return Ok(JoinToken { cluster: own, kind: TokenKind::Join, ..token }),
            Outcome::Leave(departure) => *departure,
        };
    let existing = match source {
        Source::Own => Some(ReplicaDir::open_survivor(options)?),
        _ => ReplicaDir::open(options)?,
    };
    let (settings, connector) = relays::adopt(options, existing.as_ref().map(|dir| &dir.home), &token)?;
    options.has_accepted_relays = true;
    let dir = existing.map_or_else(|| ReplicaDir::create(options), Ok)?;
    relays::save(&home, &settings)?;
    // A second attempt has no use for the first one's blocks, which a newcomer may not even have.
    let has_no_history = source == Source::Absent
        || is_second_attempt
        || clusters.len() > 1 && !has_had_key(home.lineage()?.as_ref(), dir.own.consensus_key);
    let history = (!has_no_history).then(|| History::open(&home, backup.as_ref(), hooks)).transpose()?;
    if source != Source::Own {
        clusters.extend(history.iter().map(|history| history.replica.committee().cluster_id()));
    }
    let mut joiner = Joiner { options, terminal, connector, dir, history, deadline: Some(deadline(options)) };
    let (token, committee) = runtime()?.block_on(joiner.find_successor(token))?;
    let found = joiner.inspect_successor(&token, &committee, &clusters, is_second_attempt, hooks)?;
    let steps = successor::accept(source, found.fit).map_err(|_| found.failure())?;
    note(&found.description);
    for step in steps {
        match step {
            Step::CopyFromBackup => {
                if let Some(backup) = &backup {
                    copy_files(backup, &home)?;
                    advise_users(hooks, &backup.home());
                }
            }
            Step::Retire => retire(&home, &token, &committee, found.abandons_successor)?,
            Step::RecordMeeting => second_attempt::record_meeting(&home, &token.secret)?,
        }
    }
    Ok(token)
}

fn retire(
    home: &NodeDir,
    token: &JoinToken,
    committee: &str,
    abandons_successor: bool,
) -> Result<(), Failure> {
    let retired = succession::retired_directory(home, &home.lineage()?.present().cluster_id());
    if abandons_successor {
        // The users' files are named after the first attempt, which the new committee file omits.
        moves::record(&ClientDir::new(home.root()), token.cluster, &handovers_in(committee))?;
    }
    Confirmation::require(home.root())?;
    succession::follow(home, committee)?;
    finish_switch(home)?;
    note(&format!("The old replica is retired. Its data is in {}.", retired.display()));
    Ok(())
}

/// What an inspection of the running successor has found.
struct Found {
    fit: Fit,
    /// The successor's history if it fits, or else the reason why it does not.
    description: String,
    /// True if it continues an ancestor of the directory's cluster.
    abandons_successor: bool,
}

impl Found {
    fn unfit(fit: Fit, reason: impl Into<String>) -> Self {
        Self { fit, description: reason.into(), abandons_successor: false }
    }

    fn failure(&self) -> Failure {
        match self.fit {
            Fit::KnowsKeys | Fit::LacksHistory => Failure::rejected(&self.description),
            _ => Failure::usage(&self.description),
        }
    }
}

struct Joiner<'a> {
    options: &'a Gather,
    terminal: &'a Terminal,
    connector: Connector,
    dir: ReplicaDir,
    history: Option<History>,
    /// After its first response, the founder may be offline for any length of time.
    deadline: Option<Instant>,
}

impl Joiner<'_> {
    /// Waits until the successor runs, and returns its token and its committee file.
    async fn find_successor(&mut self, mut token: JoinToken) -> Result<(JoinToken, String), Failure> {
        let old = token.cluster;
        if token.kind == TokenKind::Meeting {
            token.cluster = loop {
                if let Some(running) =
                    running_cluster(&self.connector, &token).await.filter(|running| *running != old)
                {
                    break running;
                }
                let reason = match self.attend(&token).await? {
                    Ok(founded) => break founded,
                    Err(reason) => reason,
                };
                if self.deadline.is_some_and(|deadline| Instant::now() >= deadline) {
                    return Err(unreachable(&token, &reason));
                }
                self.terminal
                    .status("The inviter's machine does not respond. This command keeps trying.".into());
                tokio::time::sleep(POLL_INTERVAL).await;
            };
            token.kind = TokenKind::Join;
            // A member's relay admits only the endpoints of its own cluster.
            (_, self.connector) = relays::adopt(self.options, Some(&self.dir.home), &token)?;
            while running_cluster(&self.connector, &token).await != Some(token.cluster) {
                self.terminal.status("Waiting for the inviter's machine to start the successor.".into());
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        check_token(self.options, &self.connector, &token).await?;
        let committee = fetch_committee_file(
            &self.connector,
            token.cluster,
            token.anchor,
            &[inviter_address(&token)],
            None,
        )
        .await?;
        Ok((token, committee))
    }

    /// Offers this machine's history until the meeting is over, and returns the successor's ID. The
    /// inner error says why the connection has failed.
    async fn attend(&mut self, token: &JoinToken) -> Result<Result<Digest, String>, Failure> {
        let mut connection =
            match self.connector.connect(&inviter_address(token), token.inviter, &Limits::default()).await {
                Ok(connection) => connection,
                Err(error) => return Ok(Err(error.to_string())),
            };
        clocks::compare(&self.connector, token).await?;
        let key = self.dir.home.keys()?.consensus;
        let last = self.history.as_ref().map_or(Sequence(0), History::last);
        let shared = self.history.as_ref().filter(|history| may_receive_blocks(history, token));
        let mut locked = shared.map(History::locked_pages).unwrap_or_default();
        let mut page = Page::default();
        loop {
            // Until the last page of the lock, the offer includes it, so that the founder waits.
            let offered =
                locked.back().and_then(|page| page.commit.as_ref()).map_or(last, |lock| lock.sequence);
            let offer =
                Offer::sign(&key, (&token.cluster, token.secret), self.dir.own, &self.dir.name(), offered);
            let reached = match exchange(&mut connection, &offer, &page).await {
                Some(Reply::Reached(reached)) => reached,
                Some(Reply::Founded(cluster)) => return Ok(Ok(cluster)),
                Some(Reply::Refused) => return Err(refused(JoinRefusal::UnknownToken)),
                None => return Ok(Err("it holds no meeting for a successor".into())),
            };
            self.deadline = None;
            page = match self.history.as_ref().filter(|_| reached < last) {
                Some(history) => next_page(self.options, history, token, &page, reached)?,
                None if !locked.is_empty() => locked.pop_front().unwrap_or_default(),
                None => {
                    self.terminal.status("Waiting for the inviter to start the successor.".into());
                    tokio::time::sleep(POLL_INTERVAL).await;
                    Page::default()
                }
            };
        }
    }

    /// H36, H38: compares the successor with this machine. `clusters` are the machine's cluster and
    /// its ancestors.
    fn inspect_successor(
        self,
        token: &JoinToken,
        committee: &str,
        clusters: &[Digest],
        is_warned: bool,
        hooks: &dyn Hooks,
    ) -> Result<Found, Failure> {
        check_committee(token, committee, None)?;
        let (_, lineage) = CommitteeFile::parse_with_lineage(committee).map_err(Failure::failed)?;
        if has_had_key(&lineage, self.dir.own.consensus_key)
            || succession::retired_directory(&self.dir.home, &token.cluster).exists()
        {
            return Ok(Found::unfit(
                Fit::KnowsKeys,
                "this machine did not join, because the successor has had its keys before. Pass an empty \
                 directory with --home",
            ));
        }
        let handovers = handovers_in(committee);
        let latest = handovers.first().map(|latest| &latest.record);
        let Some(record) =
            latest.filter(|record| clusters.is_empty() || clusters.contains(&record.committee.cluster_id()))
        else {
            let reason = "this machine did not join, because this token is not for a successor of its cluster. \
                To join without its history, pass an empty directory with --home, and no --from";
            return Ok(Found::unfit(Fit::OtherCluster, reason));
        };
        let abandoned = clusters.first().filter(|own| **own != record.committee.cluster_id());
        match (self.history, abandoned) {
            (Some(history), None) => {
                if let Some(conflict) = history.conflict_with(record, &self.dir.home, hooks)? {
                    return Ok(Found::unfit(Fit::LacksHistory, conflict));
                }
            }
            // Unlike a meeting's token, that of a running successor has not revealed this.
            (_, Some(own)) if !is_warned => {
                note(&second_attempt::warning(own));
                if self.options.expect.is_empty() && confirm("Join the second successor?") == Some(false) {
                    return Ok(Found::unfit(Fit::Declined, "this machine did not join, and keeps its data"));
                }
            }
            _ => {}
        }
        let description = describe_history(record);
        Ok(Found { fit: Fit::Continues, description, abandons_successor: abandoned.is_some() })
    }
}

fn has_had_key(lineage: &CommitteeChain, own: PublicKey) -> bool {
    lineage.committees().iter().any(|(_, committee)| committee.has_key(&own))
}

/// Blocks contain private data, so they go only to a machine that was entitled to them.
fn may_receive_blocks(history: &History, token: &JoinToken) -> bool {
    history.replica.committee().members.iter().any(|member| member.link_key == token.inviter)
}

/// Returns the page that follows `sent`, for a founder whose last block is `reached`.
fn next_page(
    options: &Gather,
    history: &History,
    token: &JoinToken,
    sent: &Page,
    reached: Sequence,
) -> Result<Page, Failure> {
    let sent_up_to = sent.blocks.last().map_or(reached, |block| block.header.body.sequence);
    let was_refused = sent.commit.is_some() && reached < sent_up_to;
    let page = history.page_after(reached.max(sent_up_to))?;
    if may_receive_blocks(history, token) && !was_refused && !page.blocks.is_empty() {
        return Ok(page);
    }
    Err(Failure::rejected(format!(
        "this machine did not join, and keeps its history. It has the blocks up to {}, but cannot pass them on \
         to the inviter, whose history ends at block {}. Ask the inviter to stop, and start the successor from \
         this history instead, with `{}`",
        history.number_of(history.last()),
        history.number_of(reached),
        founding_command(options)
    )))
}

/// Returns the command that starts a successor from the history with which this machine came.
fn founding_command(options: &Gather) -> String {
    let mut words = vec!["outvote restore".to_string()];
    words.extend(options.from.iter().map(shell_word));
    words.push(format!("--successor --home {}", shell_word(&options.home)));
    words.extend(options.address.iter().map(|address| format!("--address {}", shell_word(address.as_str()))));
    words.extend(options.skip_damaged.then(|| "--skip-damaged".into()));
    words.join(" ")
}

async fn exchange(
    (reader, writer): &mut (FrameReader, FrameWriter),
    offer: &Offer,
    page: &Page,
) -> Option<Reply> {
    let asking = async {
        writer.send(&[encode(&(offer, page))]).await.ok()?;
        decode(&reader.next().await.ok()??).ok()
    };
    tokio::time::timeout(PAGE_TIMEOUT, asking).await.ok()?
}

/// The only field of the inviter's report that is parsed.
#[derive(Deserialize)]
struct DirectoryReport {
    first_committee_file: String,
}

/// Returns the ID of the cluster that the inviter runs a replica of, if it runs one.
async fn running_cluster(connector: &Connector, token: &JoinToken) -> Option<Digest> {
    let address = inviter_address(token);
    let asking =
        tokio::time::timeout(DIRECTORY_TIMEOUT, outvote_client::request_directory(connector, &address));
    let (_, report) = asking.await.ok()?.ok().filter(|(key, _)| *key == token.inviter)?;
    let report: DirectoryReport = serde_json::from_slice(&report).ok()?;
    Some(CommitteeFile::parse(&report.first_committee_file).ok()?.committee.cluster_id())
}
