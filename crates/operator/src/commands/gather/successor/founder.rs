//! The founder's steps: hold the meeting, take the longest history, and start the successor.

use super::super::Gather;
use super::super::inviter::TOKEN_LIFETIME_US;
use super::super::relays::{self, Routes};
use super::super::replica_dir::ReplicaDir;
use super::super::roster::display_name;
use super::super::terminal::Terminal;
use super::history::History;
use super::meeting::{Arrival, Meeting};
use super::{describe_history, finish_switch, second_attempt, seed_failure};
use crate::cluster_dir::random_bytes;
use crate::commands::restore::backup::advise_users;
use crate::common::connection::multi_thread_runtime;
use crate::common::failure::Failure;
use crate::common::output::{Output, machine_label, note};
use crate::hooks::Hooks;
use outvote::NodeDir;
use outvote::committee::{Member, MemberEntry};
use outvote::membership::{Learner, learner_code};
use outvote_client_dir::ClientDir;
use outvote_node::Settings;
use outvote_node::backup::Backup;
use outvote_node::joining::{JoinToken, OpenInvitation, TokenKind};
use outvote_node::succession::{self, Offer};
use outvote_types::joining::MAX_APPLICANTS;
use outvote_types::{Digest, WallTime};
use outvote_util::clock::now_us;
use serde_json::json;

/// The number of listed machines from which only old members and expected machines are added.
const LISTED_MAX: usize = 16;

struct Founder<'a> {
    options: &'a Gather,
    terminal: &'a Terminal,
    dir: ReplicaDir,
    history: History,
    /// The old cluster's other members, with their names.
    others: Vec<(Member, String)>,
    /// The latest offer of each machine that has come.
    offers: Vec<Offer>,
}

impl Gather {
    /// Starts a successor from `backup`, whose settings and keys are in the replica directory
    /// already, or else from that directory's own data.
    pub(in crate::commands) fn found_successor(
        self,
        backup: Option<Backup>,
        hooks: &dyn Hooks,
        output: Output,
    ) -> Result<(), Failure> {
        let home = NodeDir::new(&self.home);
        let terminal = Terminal::new(output);
        let history = History::open(&home, backup.as_ref(), hooks)?;
        let dir = ReplicaDir::open_survivor(&self)?;
        if history.last().0 == 0 || history.last() < home.lineage()?.base().sequence {
            return Err(Failure::usage(
                "this replica has no block of its cluster's present members, so it cannot start a successor. \
                 Start it on another machine, or from a newer backup with `outvote restore BACKUP --successor \
                 --home NEW`",
            ));
        }
        // The directory's own committee file may be older or newer than the backup's.
        let names = ClientDir::of_replica(backup.as_ref().map_or_else(|| home.clone(), Backup::home).root())
            .machine_names()
            .into_iter()
            .chain(std::iter::repeat(String::new()));
        let members = history.replica.committee().members.iter().copied().zip(names).enumerate();
        let named = members.map(|(id, (member, name))| (member, machine_label(id, &name)));
        let others = named.filter(|(member, _)| *member != dir.own).collect();
        let founder =
            Founder { options: &self, terminal: &terminal, dir, history, others, offers: Vec::new() };
        let unheard = multi_thread_runtime()?.block_on(founder.run(hooks))?;
        if let Some(backup) = backup {
            advise_users(hooks, &backup.home());
        }
        finish_switch(&home)?;
        if let Some(invitation) = OpenInvitation::load(home.root()) {
            second_attempt::record_meeting(&home, &invitation.secret)?;
        }
        if let Some(latest) = home.handovers()?.first() {
            let origin = latest.record.origin;
            let text = describe_history(&latest.record);
            let event = json!({"event": "succeeded", "block": origin.sequence.0, "time_us": origin.time.0, "unheard": unheard});
            terminal.event(event, &text)?;
        }
        self.run_with(None, hooks, terminal)
    }
}

impl Founder<'_> {
    /// Binds the directory to the successor, and returns the names of the members that stayed away.
    async fn run(mut self, hooks: &dyn Hooks) -> Result<Vec<String>, Failure> {
        let home = self.dir.home.clone();
        let mut invitation = self.invitation()?;
        let mut meeting = None;
        if !self.is_complete() {
            if self.options.expect.is_empty() && !Terminal::is_interactive() {
                return Err(Failure::usage(
                    "without a terminal, pass the codes of all machines of the successor with --expect. \
                     `outvote gather --print-code` prints a machine's code",
                ));
            }
            let open = meeting
                .insert(Meeting::open(&home, self.history.replica.committee(), invitation.secret).await?);
            self.show_token(&invitation)?;
            self.wait_for_machines(open).await?;
        }
        let unheard = self.unheard();
        if !unheard.is_empty() {
            note(&format!(
                "warning: these machines were not heard: {}. If one of them still exists, its later blocks \
                 are not in the successor, and its replica must not be started again.",
                unheard.join(", ")
            ));
        }
        let Learner { member, address, http, name } = self.dir.identity()?;
        let founder = MemberEntry { member, address };
        let machines = self.ready().count().min(MAX_APPLICANTS);
        self.history.warn_of_incomplete_lock(self.history.last());
        self.history = self.history.up_to_lock(&home, hooks)?;
        let cluster = succession::found(
            &home,
            &mut self.history.replica,
            founder,
            http,
            name,
            random_bytes()?,
            machines,
        )
        .map_err(seed_failure)?;
        // The same secret now admits the machines to the successor's waiting list.
        invitation.committee = cluster;
        invitation.save(home.root())?;
        if let Some(meeting) = meeting {
            meeting.close(cluster).await;
        }
        Ok(unheard)
    }

    /// Returns the meeting's invitation, which names no committee and so admits nobody to one.
    fn invitation(&self) -> Result<OpenInvitation, Failure> {
        let home = self.dir.home.root();
        let committee = Digest::ZERO;
        let saved = OpenInvitation::load(home);
        if let Some(saved) = saved.filter(|saved| saved.committee == committee && now_us() < saved.expires.0)
        {
            return Ok(saved);
        }
        let expires = WallTime(now_us().saturating_add(TOKEN_LIFETIME_US));
        let new = OpenInvitation { secret: random_bytes()?, expires, committee, replaces: None, plan: None };
        new.save(home)?;
        Ok(new)
    }

    fn show_token(&self, &OpenInvitation { secret, expires, .. }: &OpenInvitation) -> Result<(), Failure> {
        let https = Settings::load(&self.dir.home.config())?.https.map(|https| https.host.address());
        let Routes { route, outside_relays, member_relays } =
            Routes::of(&self.dir.home, self.dir.identity()?.address)?.without_other_members(https.as_deref());
        let cluster = self.history.replica.committee().cluster_id();
        let inviter = self.dir.own.link_key;
        let token = JoinToken {
            cluster,
            inviter,
            secret,
            expires,
            route,
            outside_relays,
            member_relays,
            anchor: None,
            kind: TokenKind::Meeting,
        };
        let text = token.to_text();
        let event = json!({
            "event": "invited", "token": text, "expires_us": expires.0,
            "local_only": relays::is_local_only(&token), "code": learner_code(&self.dir.own),
        });
        let text = format!(
            "Send this command to the other owners. A survivor stops its replica first, and a new machine adds \
             --from BACKUP if its owner has one:\n  outvote gather {text}"
        );
        self.terminal.event(event, &text)?;
        relays::advice(&token).as_deref().into_iter().for_each(note);
        Ok(())
    }

    fn is_expected(&self, member: &Member) -> bool {
        self.options.expect.contains(&learner_code(member))
    }

    /// The machines that may join, and that have no block which this one lacks.
    fn ready(&self) -> impl Iterator<Item = &Member> {
        let level =
            self.offers.iter().filter(|offer| offer.last <= self.history.last()).map(|offer| &offer.member);
        level.filter(|member| self.options.expect.is_empty() || self.is_expected(member))
    }

    fn unheard(&self) -> Vec<String> {
        let is_heard = |member: &Member| {
            self.offers.iter().any(|offer| offer.member == *member && offer.last <= self.history.last())
        };
        self.others.iter().filter(|(member, _)| !is_heard(member)).map(|(_, name)| name.clone()).collect()
    }

    /// H36: only keys that the founder knew beforehand can end the meeting. A count would let a
    /// liar end it with invented machines, before a survivor with later blocks has come.
    fn is_complete(&self) -> bool {
        let here: Vec<String> = self.ready().chain([&self.dir.own]).map(learner_code).collect();
        match &self.options.expect[..] {
            [] => self.unheard().is_empty(),
            expected => expected.iter().all(|code| here.contains(code)),
        }
    }

    async fn wait_for_machines(&mut self, meeting: &mut Meeting) -> Result<(), Failure> {
        let terminal = self.terminal;
        let may_end = self.options.expect.is_empty();
        terminal.discard_input().await;
        while !self.is_complete() {
            self.show_machines()?;
            tokio::select! {
                arrival = meeting.next() => self.receive(arrival)?,
                () = terminal.enter(), if may_end => {
                    let question = format!(
                        "These old machines are missing, although their owners may be here with new ones: {}. \
                         Writes that only those old machines have will be lost for good.\nStart the successor without them?",
                        self.unheard().join(", ")
                    );
                    // The other machines wait for their responses in the meantime.
                    if terminal.confirm(&question, Some(false)).await == Some(true) {
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    fn receive(&mut self, Arrival { offer, blocks, reached }: Arrival) -> Result<(), Failure> {
        if let Some((blocks, commit)) = blocks {
            self.history.replica.extend(blocks, commit)?;
        }
        // The machine asks again if its connection has broken.
        let _ = reached.send(self.history.last());
        let is_known =
            self.is_expected(&offer.member) || self.others.iter().any(|(old, _)| *old == offer.member);
        match self.offers.iter().position(|other| other.member == offer.member) {
            Some(index) => self.offers[index] = offer,
            None if offer.member == self.dir.own => {}
            None if is_known || self.offers.len() < LISTED_MAX => self.offers.push(offer),
            None => {}
        }
        Ok(())
    }

    fn show_machines(&self) -> Result<(), Failure> {
        let describe = |offer: &Offer| {
            let name = display_name(&String::from_utf8_lossy(&offer.name));
            match offer.last > self.history.last() {
                true => {
                    format!("{name} (says that it has blocks up to {})", self.history.number_of(offer.last))
                }
                false => name,
            }
        };
        let here: Vec<String> = self.offers.iter().map(describe).collect();
        let list = if here.is_empty() { "nobody yet".into() } else { here.join(", ") };
        let next = match self.options.expect.is_empty() {
            true => "Press Enter when everybody who will take part is here.",
            false => "Waiting for the expected machines.",
        };
        self.terminal.event(json!({"event": "meeting", "machines": here}), &format!("Here: {list}. {next}"))
    }
}
