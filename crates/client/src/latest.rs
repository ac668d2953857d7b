//! Finds a cluster's present committee, from one that is known (H22).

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

/// H22: how long all members are waited for. Former keys may tell another past, which only a
/// second answer shows.
const PATIENCE: Duration = Duration::from_secs(2);
/// The same from the first proof on, for a client that was connected until the border.
const HASTE: Duration = Duration::from_millis(50);
/// Messages with proofs that one machine may send in one search: 1,024 changes.
const MOST_PAGES: usize = 64;

/// The latest committee that was found, and its proofs.
#[derive(Clone, Debug)]
pub struct LatestCommittee {
    /// The committee, and where its members are.
    pub file: CommitteeFile,
    /// What the members call their machines, in their order; empty where one has not said.
    pub names: Vec<String>,
    /// All committees from the first one on.
    pub lineage: Lineage,
}

/// What the holder of a link key has told.
type Heard = (PublicKey, Vec<News>);

impl LatestCommittee {
    /// Asks the members of a known committee, and whoever is at the `also` addresses, and follows
    /// their proofs. It never goes back behind `known`. If none answers and `known` is the
    /// cluster's first committee, the result is `known`.
    ///
    /// # Errors
    /// When two proofs contradict each other, or when `known` is a later committee and no machine
    /// shows how the cluster came to it.
    pub async fn find(known: &CommitteeFile, also: &[String]) -> Result<Self, ClientError> {
        Self::search(known, None, also, false).await
    }

    /// The text of its `committee.toml`.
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
            // What former keys say of epochs that are over must not hold this client up.
            let (now, news) = (lineage.epoch(), heard.iter().flat_map(|(_, pages)| pages));
            let proofs = news.clone().flat_map(|news| news.tidings.borders.iter());
            lineage.follow(&verifier, proofs.filter(|proof| proof.epoch() >= Some(now)).cloned())?;
            said.extend(news.flat_map(|news| news.tidings.addresses.iter().cloned()));
            let latest = Self::placed(lineage, &file, &said, &heard);
            // The next members may know of a further change. A hasty client hears of that when they
            // hang up.
            if is_hasty || latest.file.committee == file.committee {
                return Ok(latest);
            }
            (file, proven) = (latest.file, Some(latest.lineage));
        }
    }

    /// H25: a member stays where it has just answered. Otherwise its newest address counts.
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

/// H12: the proofs of one machine, if they lead from the first committee to this one.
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

/// On a connection of its own: an older program hangs up at this question. Any key may answer, for
/// a newcomer may have a former member's address.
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
