//! Discovers a cluster's current committee, starting from a known one (H22).

use crate::error::ClientError;
use outvote_crypto::{Check, Lineage, Verifier};
use outvote_session::CommitteeFile;
use outvote_session::borders::with_lineage;
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address};
use outvote_transport::{Limits, connect_anybody};
use outvote_types::news::{Address, News, SignedAddress};
use outvote_types::{Committee, Domain, Epoch, Member, PublicKey, ToClient, ToReplica, decode, encode};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// H22: how long to wait for all members to respond. Keys of former members could prove a different
/// history, and only a second response would reveal the conflict.
const PATIENCE: Duration = Duration::from_secs(2);
/// How long to keep waiting after the first proof has arrived, for a client that was connected
/// until the epoch ended.
const HASTE: Duration = Duration::from_millis(50);
/// The maximum number of proof messages accepted from one replica per search. This is enough for
/// 1,024 membership changes.
const MOST_PAGES: usize = 64;

/// The latest committee that was found, and its proofs.
#[derive(Clone, Debug)]
pub struct LatestCommittee {
    /// The committee and its members' addresses.
    pub file: CommitteeFile,
    /// The name that each member gave its machine, in committee order. A name is empty if the
    /// member has not announced one.
    pub names: Vec<String>,
    /// The proven chain of committees, starting with the genesis.
    pub lineage: Lineage,
}

/// A responding replica's link key and the messages that it sent.
type Heard = (PublicKey, Vec<News>);

impl LatestCommittee {
    /// Asks the members of `known`, and any replicas at the `also` addresses, for proofs of
    /// membership changes, and follows these proofs. The result is never older than `known`. If no
    /// replica responds and `known` is the cluster's first committee, the result is `known`.
    ///
    /// # Errors
    /// Fails if two proofs conflict, or if `known` is a later committee and no replica proves that
    /// it descends from the genesis.
    pub async fn find(known: &CommitteeFile, also: &[String]) -> Result<Self, ClientError> {
        Self::search(known, None, also, false).await
    }

    /// Returns the text of `committee.toml` for this committee, including its proofs.
    #[must_use]
    pub fn to_toml(&self) -> String {
        with_lineage(&self.file.to_toml_with_names(&self.names), &self.lineage)
    }

    pub(crate) async fn search(
        known: &CommitteeFile,
        mut proven: Option<Lineage>,
        also: &[String],
        is_hasty: bool,
    ) -> Result<Self, ClientError> {
        let (mut file, mut said, verifier) = (known.clone(), Vec::new(), Verifier::default());
        proven = proven.or_else(|| Lineage::new(known.committee.clone()).ok());
        loop {
            let from = proven.as_ref().map_or(Epoch(0), Lineage::epoch);
            let heard = ask_all(file.addresses.iter().chain(also), from, is_hasty).await;
            let lineage =
                proven.or_else(|| heard.iter().find_map(|(_, pages)| way_to(&known.committee, pages)));
            let mut lineage = lineage.ok_or(ClientError::NoProofs)?;
            // Ignore proofs about past epochs, so that the keys of former members cannot block this
            // client.
            let (now, news) = (lineage.epoch(), heard.iter().flat_map(|(_, pages)| pages));
            let proofs = news.clone().flat_map(|news| news.tidings.borders.iter());
            lineage.follow(&verifier, proofs.filter(|proof| proof.epoch() >= Some(now)).cloned())?;
            said.extend(news.flat_map(|news| news.tidings.addresses.iter().cloned()));
            let latest = Self::placed(lineage, &file, &said, &heard);
            // Repeat the search unless the committee is unchanged, because the new members may know
            // of a further change. With `is_hasty`, the client instead finds out when they close
            // the connection.
            if is_hasty || latest.file.committee == file.committee {
                return Ok(latest);
            }
            (file, proven) = (latest.file, Some(latest.lineage));
        }
    }

    /// H25: chooses each member's address. A member that has just responded keeps its known
    /// address. Otherwise, its most recently announced address is used.
    fn placed(lineage: Lineage, old: &CommitteeFile, said: &[SignedAddress], heard: &[Heard]) -> Self {
        let committee = lineage.present().clone();
        let mut file = CommitteeFile { committee, addresses: Vec::new(), http: Vec::new() };
        let mut names = Vec::new();
        for member in lineage.present().members.iter() {
            let own = newest(member, said, &Domain::clients(&file.committee.cluster_id()));
            let text = |part: fn(&Address) -> &[u8]| own.and_then(|own| plain(part(own)));
            let place = old.committee.members.iter().position(|known| known == member);
            let filed = |all: &[String]| place.and_then(|place| all.get(place).cloned());
            let has_answered = heard.iter().any(|(key, _)| *key == member.link_key);
            let choose = |filed: Option<String>, own: Option<String>| {
                let filed = filed.filter(|address| address != NOWHERE);
                if has_answered { filed.or(own) } else { own.or(filed) }
            };
            let address = choose(filed(&old.addresses), text(|own| &own.address));
            file.addresses.push(address.unwrap_or_else(|| NOWHERE.into()));
            file.http.push(choose(filed(&old.http), text(|own| &own.http)).unwrap_or_default());
            let name = own.and_then(|own| String::from_utf8(own.name.to_vec()).ok());
            names.push(name.filter(|name| is_machine_name(name)).unwrap_or_default());
        }
        Self { file, names, lineage }
    }
}

/// H12: builds a lineage from one replica's proofs, if they lead from the genesis to `known`.
fn way_to(known: &Committee, pages: &[News]) -> Option<Lineage> {
    let proofs = pages.iter().flat_map(|news| news.tidings.borders.iter().cloned());
    let proofs = proofs.take(usize::try_from(known.epoch.0).ok()?);
    let lineage = Lineage::of(&Verifier::default(), pages.first()?.first.clone()?, proofs).ok()?;
    (lineage.present() == known).then_some(lineage)
}

fn newest<'a>(member: &Member, said: &'a [SignedAddress], clients: &Domain) -> Option<&'a Address> {
    let key = member.consensus_key;
    let mut own: Vec<_> = said.iter().filter(|one| one.body.of == key && one.body.by == key).collect();
    own.sort_by_key(|one| one.body.time);
    let verifier = Verifier::default();
    let holds = |one: &&SignedAddress| {
        verifier.verify_one(&Check { key, bytes: one.body.signing_bytes(clients), signature: one.signature })
    };
    own.into_iter().rev().find(holds).map(|one| &one.body)
}

fn plain(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok().filter(|text| is_plain_address(text))
}

async fn ask_all(addresses: impl Iterator<Item = &String>, from: Epoch, is_hasty: bool) -> Vec<Heard> {
    let mut asking: JoinSet<_> = addresses.map(|address| ask(address.clone(), from)).collect();
    let (mut heard, mut end) = (Vec::new(), Instant::now() + PATIENCE);
    while let Ok(Some(answer)) = timeout_at(end, asking.join_next()).await {
        let Ok(Some(answer)) = answer else { continue };
        if is_hasty && answer.1.iter().any(|news| !news.tidings.borders.is_empty()) {
            end = end.min(Instant::now() + HASTE);
        }
        heard.push(answer);
    }
    heard
}

/// Fetches proofs of membership changes from one address. Uses a separate connection, because older
/// replicas disconnect when they receive this request. Accepts any link key, because a new member
/// may have taken over a former member's address.
async fn ask(address: String, mut from: Epoch) -> Option<Heard> {
    let (mut reader, mut writer, key) = connect_anybody(&address, &Limits::default()).await.ok()?;
    let mut pages = Vec::new();
    while pages.len() < MOST_PAGES {
        writer.send(&[encode(&ToReplica::AskNews { from })]).await.ok()?;
        let news = loop {
            if let ToClient::News(news) = decode(&reader.next().await.ok()??).ok()? {
                break *news;
            }
        };
        let next = Epoch(from.0.saturating_add(news.tidings.borders.len() as u64));
        let is_all = next == from || next >= news.epoch;
        pages.push(news);
        if is_all {
            break;
        }
        from = next;
    }
    Some((key, pages))
}
