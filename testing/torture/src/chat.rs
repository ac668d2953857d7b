//! An open-loop load of chat users. One user is removed from a room during the run.

use crate::chat_checker::{PostOutcome, PostedMessage, Removal, RoomView, check_room, message_text};
use crate::error::RoundError;
use crate::history::{Call, HistoryOperation, Response};
use crate::load::{Clients, LoadPlan, connected};
use crate::recorder::{HistoryRecorder, RecordedHistory};
use outvote_bench::load::{open_sessions, outcome};
use outvote_chat::{Access, ChatAnswer, ChatError, ChatOperation, ChatQuestion};
use outvote_client::{Client, CommitteeFile, Outcome};
use outvote_crypto::KeyPair;
use outvote_testkit::cluster::Cluster;
use outvote_testkit::http::get;
use outvote_types::{Blob, Domain, Operation, PublicKey, WallTime};
use std::convert::Infallible;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

const PEOPLE: u32 = 4;
/// A public room.
const LOBBY: &str = "lobby";
/// An invite-only room.
const CLUB: &str = "club";
/// The owner removes the last user after sending this many messages.
const REMOVES_AFTER: u64 = 30;
/// The page size for history requests.
const PAGE: u32 = 500;

#[derive(Debug, Default)]
struct ChatHistory {
    posted: Vec<PostedMessage>,
    removal: Option<Removal>,
}

/// A running load of chat users.
#[derive(Debug)]
pub(crate) struct ChatLoad {
    record: Arc<HistoryRecorder>,
    chat_history: Arc<Mutex<ChatHistory>>,
    clients: Clients,
    owner: Arc<KeyPair>,
}

async fn done(client: &Client, operation: &ChatOperation) -> Result<Result<ChatAnswer, String>, RoundError> {
    let payload = Blob::new(operation.encode()).unwrap_or_default();
    let submission = client.start(vec![Operation { author: None, query: false, payload }]);
    match outcome(client, submission, || ()).await? {
        Outcome::Committed(committed) => match committed.answer().map(ChatAnswer::parse) {
            Some(Ok(answer)) => Ok(Ok(answer)),
            Some(Err(ChatError::Refused { code, .. })) => Ok(Err(code)),
            other => Err(RoundError::failed(format!("a strange answer: {other:?}"))),
        },
        Outcome::Rejected(rejected) => Ok(Err(rejected.code)),
        Outcome::Pending => Err(RoundError::failed("an outcome that is none")),
    }
}

async fn must(client: &Client, operation: ChatOperation) -> Result<(), RoundError> {
    let done = done(client, &operation).await?;
    done.map(drop).map_err(|code| RoundError::failed(format!("{operation:?} was refused: {code}")))
}

impl ChatLoad {
    /// Creates the users and rooms, and starts posting. Users are registered through the replica
    /// directory `home`.
    pub(crate) async fn begin(
        committee: &CommitteeFile,
        home: &Path,
        plan: LoadPlan,
    ) -> Result<Self, RoundError> {
        let client = connected(committee, plan.seed).await?;
        let people = open_sessions(&client, PEOPLE as usize).await?;
        let (Some((first, owner)), Some((_, last))) = (people.first(), people.last()) else {
            return Err(RoundError::failed("nobody was there"));
        };
        let named = people.iter().zip(0..).map(|((person, key), number): (_, u32)| {
            (person.clone(), key.public_key(), format!("person-{number}"))
        });
        outvote_chat::register_users(home, &named.collect::<Vec<_>>()).await.map_err(RoundError::failed)?;
        let open = |room: &str, access| ChatOperation::CreateRoom { room: room.into(), access };
        must(first, open(CLUB, Access::InviteOnly)).await?;
        for (_, member) in &people[1..] {
            must(first, ChatOperation::Invite { room: CLUB.into(), member: member.public_key() }).await?;
        }
        let owner = Arc::clone(owner);
        let last = last.public_key();
        let record = Arc::new(HistoryRecorder::begin());
        let chat_history = Arc::<Mutex<ChatHistory>>::default();
        let mut clients = Clients::default();
        let schedules = clients.schedules(people.len(), plan.rate)?;
        for (number, ((client, _), schedule)) in (0..PEOPLE).zip(people.into_iter().zip(schedules)) {
            let record = Arc::clone(&record);
            let chat_history = Arc::clone(&chat_history);
            let person = Arc::new(ChatUser { client, number, record, chat_history, last });
            let mut turn = 0;
            clients.add(schedule, 1, move |intended| {
                turn += 1;
                Arc::clone(&person).send_message(turn - 1, intended)
            });
        }
        Ok(Self { record, chat_history, clients, owner })
    }

    pub(crate) fn record(&self) -> Arc<HistoryRecorder> {
        Arc::clone(&self.record)
    }

    /// Waits for the users to finish, and returns the history and any problems in the replicas'
    /// views.
    pub(crate) async fn end(
        mut self,
        cluster: &mut Cluster,
    ) -> Result<(RecordedHistory, Vec<String>), RoundError> {
        self.clients.end().await;
        // Wait until all replicas have executed every message.
        cluster.wait_until_healthy().await?;
        let mut wrong = Vec::new();
        let clients = Domain::clients(&cluster.files.committee.committee.cluster_id());
        for room in [LOBBY, CLUB] {
            let mut shown = Vec::new();
            for http in &cluster.files.committee.http {
                shown.push(history(http, room, &self.owner, &clients).await?);
            }
            let chat_history = self.chat_history.lock().unwrap_or_else(PoisonError::into_inner);
            wrong.extend(check_room(room, &chat_history.posted, &shown, chat_history.removal.as_ref()));
        }
        let kept = self.record.keep();
        wrong.extend(kept.problems.iter().take(5).cloned());
        let chat_history = self.chat_history.lock().unwrap_or_else(PoisonError::into_inner);
        let unknown =
            chat_history.posted.iter().filter(|one| one.post_outcome == PostOutcome::Nothing).count();
        if unknown > 0 {
            wrong.push(format!("{unknown} messages have no outcome, long after all was well again"));
        }
        if chat_history.removal.is_none() {
            wrong.push("the round was too short for somebody to be removed".into());
        }
        drop(chat_history);
        Ok((kept, wrong))
    }
}

struct ChatUser {
    client: Client,
    number: u32,
    record: Arc<HistoryRecorder>,
    chat_history: Arc<Mutex<ChatHistory>>,
    /// The user whom the owner removes.
    last: PublicKey,
}

impl ChatUser {
    /// Posts the next message.
    async fn send_message(self: Arc<Self>, turn: u64, intended: Instant) -> Result<(), Infallible> {
        let done = self.post(turn, intended).await;
        let removed = if turn == REMOVES_AFTER && self.number == 0 { self.remove().await } else { Ok(()) };
        if let Err(error) = done.and(removed) {
            self.record.problem(error.to_string());
        }
        Ok(())
    }

    fn lock_history(&self) -> std::sync::MutexGuard<'_, ChatHistory> {
        self.chat_history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn post(&self, number: u64, intended: Instant) -> Result<(), RoundError> {
        let room = if number.is_multiple_of(2) { LOBBY } else { CLUB };
        let call = Call::Put(number);
        let entry = HistoryOperation {
            client: self.number,
            key: u64::from(self.number),
            call,
            invoked: 0,
            returned: None,
        };
        let recorded = self.record.invoked(entry);
        let invoked = self.record.now();
        let at = {
            let mut chat_history = self.lock_history();
            let post_outcome = PostOutcome::Nothing;
            chat_history.posted.push(PostedMessage {
                person: self.number,
                room: room.into(),
                number,
                invoked,
                post_outcome,
            });
            chat_history.posted.len() - 1
        };
        let text = message_text(self.number, number);
        let post_outcome = match done(&self.client, &ChatOperation::Post { room: room.into(), text }).await? {
            Ok(ChatAnswer::Posted { index, .. }) => PostOutcome::Committed(index),
            Ok(other) => return Err(RoundError::failed(format!("a strange answer: {other:?}"))),
            Err(code) => PostOutcome::Refused(code),
        };
        self.record.returned(recorded, intended, Response::Stored);
        let may_be_refused = self.number == PEOPLE - 1 && room == CLUB;
        if let PostOutcome::Refused(code) = &post_outcome
            && !(may_be_refused && code == "not-a-member")
        {
            self.record.problem(format!("message {number} of person {} was refused: {code}", self.number));
        }
        if let Some(posted) = self.lock_history().posted.get_mut(at) {
            posted.post_outcome = post_outcome;
        }
        Ok(())
    }

    async fn remove(&self) -> Result<(), RoundError> {
        must(&self.client, ChatOperation::Remove { room: CLUB.into(), member: self.last }).await?;
        let at = self.record.now();
        self.lock_history().removal = Some(Removal { person: PEOPLE - 1, room: CLUB.into(), at });
        Ok(())
    }
}

/// Fetches a room's history from one replica, as seen by `reader`.
async fn history(http: &str, room: &str, reader: &KeyPair, clients: &Domain) -> Result<RoomView, RoundError> {
    let mut shown = RoomView::new();
    loop {
        // To start before the first message, pass `u64::MAX`, which the chat wraps to 0.
        let after = Some((shown.len() as u64).wrapping_sub(1));
        let room = room.to_string();
        let limit = PAGE;
        let query = ChatQuestion::History { room, before: None, after, limit, reader: None };
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros();
        let asked = WallTime(u64::try_from(now).unwrap_or(u64::MAX));
        let signed = query.signed(reader, clients, asked).encode();
        let hex: String = signed.iter().map(|byte| format!("{byte:02x}")).collect();
        let path = format!("/api/v1/ask?question={hex}");
        let page: serde_json::Value = serde_json::from_str(&get(http, &path).await?)
            .map_err(|error| RoundError::failed(format!("{http}{path}: {error}")))?;
        let messages = page["answer"]["messages"].as_array().cloned().unwrap_or_default();
        if messages.is_empty() {
            return Ok(shown);
        }
        shown.extend(messages.iter().map(|message| message["text"].as_str().unwrap_or_default().to_owned()));
    }
}
