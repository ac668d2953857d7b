//! Test fixture: a private one-to-one messenger with files.

use outvote::Digest;
use outvote::blobs::{BlobAccess, BlobId, KeptBlob};
use outvote::prelude::*;

const MESSAGES: Table<(PublicKey, PublicKey, u64), String> = Table::new("messages");
const COUNT: Table<(), u64> = Table::new("count");
const FILES: Table<BlobId, (PublicKey, u64)> = Table::new("files");

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Send(PublicKey, String),
    Reserve(Digest, u64),
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Query {
    /// The caller's conversation with this user.
    With(PublicKey),
    /// The same, read key by key.
    OneByOne(PublicKey),
    /// The same, filtered out of everybody's messages.
    Filtered(PublicKey),
    /// The agreed time.
    Time,
}

pub(crate) struct Messenger;

impl StateMachine for Messenger {
    type Command = Command;
    /// The message's text, or the file's ID.
    type Output = (String, Option<BlobId>);
    type Query = Query;
    type Response = Vec<String>;
    type Error = String;

    fn apply(
        &self,
        at: &Context,
        command: Command,
        state: &mut StateWriter<'_>,
    ) -> Result<Self::Output, String> {
        assert_eq!((state.reader().time(), state.reader().caller()), (at.time, None));
        match command {
            Command::Send(to, text) if to == at.author => Err(text),
            Command::Send(to, text) => {
                let count = COUNT.get(state, &()).unwrap_or(0);
                COUNT.insert(state, &(), &(count + 1));
                MESSAGES.insert(state, &(to.min(at.author), to.max(at.author), count), &text);
                Ok((text, None))
            }
            Command::Reserve(digest, size) => {
                let id = BlobId::new(at.sequence, at.position, digest);
                FILES.insert(state, &id, &(at.author, size));
                Ok((String::new(), Some(id)))
            }
        }
    }

    fn query(&self, query: Query, state: &StateReader<'_>) -> Result<Vec<String>, String> {
        let me = state.caller().ok_or("not signed in")?;
        let pair = |with: PublicKey| (me.min(with), me.max(with));
        Ok(match query {
            Query::With(with) => MESSAGES.prefix(state, &pair(with)).map(|(_, text)| text).collect(),
            Query::OneByOne(with) => {
                let (low, high) = pair(with);
                (0..300).rev().filter_map(|index| MESSAGES.get(state, &(low, high, index))).collect()
            }
            Query::Filtered(with) => {
                let own = MESSAGES.iter(state).filter(|((low, high, _), _)| (*low, *high) == pair(with));
                own.map(|(_, text)| text).collect()
            }
            Query::Time => vec![state.time().0.to_string()],
        })
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        let files = FILES.range(state, from..).take(limit);
        files.map(|(id, (_, size))| KeptBlob::reserved(id, size, WallTime(u64::MAX))).collect()
    }

    fn may_access(&self, _: Query, id: BlobId, state: &StateReader<'_>) -> BlobAccess {
        let is_owner = FILES.get(state, &id).is_some_and(|(owner, _)| Some(owner) == state.caller());
        if is_owner { BlobAccess::Upload } else { BlobAccess::Denied }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(MESSAGES).add(COUNT).add(FILES);
    }
}
