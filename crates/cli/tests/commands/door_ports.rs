//! Tests that the ports of an invitation-only chat reveal nothing private to an uninvited user.

use crate::PROGRAM;
use crate::chat::bot_failures::Silent;
use crate::door::{answer, chat, get, request, start};
use outvote::protocol::{Operation, Sequence};
use outvote::{Client, CommitteeFile, KeyPair};
use outvote_chat::devices::{Chain, DeviceEntry};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, Content, ReadMark, RoomName};
use outvote_chat_client::session::ChatSession;
use outvote_crypto::{KeyFile, KeyRole, sign_author};
use outvote_operator::common::home_dir::HomeDir;
use outvote_session::SignedResponse;
use outvote_testkit::{PATIENCE, Stage, all_reach_each_other, until, until_async};
use outvote_types::{Blob, BoundedVec, Domain, Nonce, PublicKey, WallTime, encode};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::net::TcpStream;
use std::sync::Arc;

const OWNER: &str = "aardvark";
const GUEST: &str = "bandicoot";
const OPEN: &str = "capybara";
const CLOSED: &str = "dormouse";
const LAST: &str = "echidna";
/// Those, and a line, a title, a label, a reaction, a file with its name, and a mistyped room.
const WORDS: [&str; 12] = [
    OWNER, GUEST, OPEN, CLOSED, LAST, "fennec", "gazelle", "hedgehog", "ibexes", "jerboa", "kinkajou",
    "lemming",
];

/// The words that stand in these bytes, as they are or in hexadecimal.
fn found_in(bytes: &[u8]) -> Vec<&'static str> {
    let text = String::from_utf8_lossy(bytes);
    WORDS.into_iter().filter(|word| text.contains(word) || text.contains(&hex::encode(word))).collect()
}

/// Commits an operation of the owner through a new session.
async fn commit(file: &CommitteeFile, owner: &KeyPair, operation: ChatOperation) {
    let session = Arc::new(KeyPair::generate().unwrap());
    let plain = Operation { author: None, query: false, payload: Blob::new(operation.encode()).unwrap() };
    let clients = Domain::clients(&file.committee.cluster_id());
    let author = Some(sign_author(owner, &clients, &session.public_key(), Nonce(1), 0, &plain).into());
    let links = Client::builder(file.clone()).connect().await.unwrap();
    let client = links.open(session, Some(Nonce(1))).await.unwrap();
    let mut finished = client.submit(Operation { author, ..plain }).await.unwrap();
    while finished.outcome == outvote::client::untyped::Outcome::Pending {
        finished = client.retry(finished.ticket).await.unwrap();
    }
    assert!(matches!(finished.outcome, outvote::client::untyped::Outcome::Committed(_)), "{finished:?}");
}

fn talk(stage: &Stage) {
    fs::write(stage.path("jerboa.txt"), "kinkajou").unwrap();
    let says = |words: &[&str]| chat(stage, "net", &[words, &["--as", OWNER]].concat());
    says(&["create", OPEN, "--public"]);
    let link = says(&["invite", OPEN, "--label", "hedgehog"]);
    chat(stage, "net", &["join", link.lines().next().unwrap(), "--as", GUEST]);
    says(&["invite", "lobby", GUEST]);
    says(&["invite", CLOSED, GUEST]);
    for room in [OPEN, CLOSED, &format!("@{GUEST}")] {
        says(&["send", room, "fennec"]);
    }
    says(&["rename", OPEN, "gazelle"]);
    says(&["react", OPEN, "0", "ibexes"]);
    says(&["send", OPEN, "--file", "jerboa.txt"]);
    says(&["remove", CLOSED, GUEST]);
    for words in [&["create", OPEN, "--public"][..], &["join", "lemming"], &["join", CLOSED]] {
        let refused = stage.run(&[&["chat"], words, &["--as", GUEST, "--home", "net"]].concat());
        assert!(refused.code == 3 && refused.err.contains(words[1]), "its author is told: {refused:?}");
    }
    says(&["send", OPEN, LAST]);
}

fn only_users_download_a_blob(stage: &Stage, port: u16, [owner, eve]: [&KeyPair; 2], clients: &Domain) {
    let history = stage.json(&["chat", "history", OPEN, "--as", OWNER, "--home", "net"]);
    let id = history["messages"].as_array().unwrap().iter().find_map(|it| it["blob"]["id"].as_str()).unwrap();
    let unsigned = ChatQuestion::Blob { id: id.parse().unwrap() };
    let [owners, eves] = [owner, eve].map(|by| unsigned.signed(by, clients, WallTime(u64::MAX)));
    let download = |query: &ChatQuestion| {
        let header = format!("Authorization: Query {}\r\n", hex::encode(query.encode()));
        answer(request(port, &format!("GET /api/v1/blobs/{id}/0"), &header, ""))
    };
    until("this replica has the blob", PATIENCE, || {
        (download(&owners) == (200, "kinkajou".into())).then_some(())
    });
    assert_eq!([download(&unsigned).0, download(&eves).0], [403; 2]);
}

/// The queries of an attacker who has guessed all names.
fn queries(key: PublicKey) -> Vec<ChatQuestion> {
    let mut all = vec![
        ChatQuestion::Rules {},
        ChatQuestion::Seats {},
        ChatQuestion::Rooms { as_key: Some(key), after: None, limit: 0 },
        ChatQuestion::Identity { key },
        ChatQuestion::IdentityByName { name: GUEST.into() },
        ChatQuestion::Directory { starts_with: String::new(), after: None, limit: 0 },
        ChatQuestion::Ticket { key },
        own_rooms(),
    ];
    for room in [OPEN, CLOSED] {
        let room = || room.to_string();
        let reader = Some(key);
        all.extend([
            ChatQuestion::Room { room: room() },
            ChatQuestion::Head { room: room() },
            ChatQuestion::Members { room: room(), reader, after: None, limit: 0 },
            ChatQuestion::History { room: room(), before: None, after: None, limit: 0, reader },
            ChatQuestion::Entries { room: room(), before: None, after: None, limit: 0 },
            ChatQuestion::People { room: room(), after: None, limit: 0 },
            ChatQuestion::Summary { mark: ReadMark { room: room(), next: 0 } },
            ChatQuestion::Tickets { room: room() },
            ChatQuestion::Titles { rooms: BoundedVec::truncated(vec![RoomName(room())]) },
            ChatQuestion::File { room: room(), author: key, file: outvote::Digest::of(b"kinkajou"), from: 0 },
        ]);
    }
    all
}

fn own_rooms() -> ChatQuestion {
    ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 0 }
}

/// The lines of a stream up to the first that has this in it.
fn hear(stream: &mut BufReader<TcpStream>, words: &str) -> String {
    let mut heard = String::new();
    let end = std::time::Instant::now() + PATIENCE;
    loop {
        let from = heard.len();
        assert!(stream.read_line(&mut heard).unwrap() > 0 && std::time::Instant::now() < end, "{heard}");
        if heard[from..].contains(words) {
            return heard;
        }
    }
}

/// The response of each route in `/openapi.json`, to each of these queries if it takes one.
fn of_all_routes(port: u16, key: PublicKey, asked: &[ChatQuestion], blocks: u64) -> String {
    let document: Value = serde_json::from_str(&get(port, "/openapi.json").1).unwrap();
    let mut told = String::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        let is_stream = ["events", "live"].iter().any(|name| path.ends_with(name));
        let path = path.replace("{key}", &key.to_hex()).replace("{name}", GUEST);
        let encoded = || asked.iter().map(|value| hex::encode(value.encode()));
        let queries: Vec<String> = match path.rsplit('/').next().unwrap() {
            "ask" | "answers" => encoded().map(|value| format!("?question={value}")).collect(),
            "receipts" => (1..=blocks).map(|block| format!("?sequence={block}&position=0")).collect(),
            _ => vec![String::new()],
        };
        for query in queries.iter().filter(|_| !is_stream && methods["get"].is_object()) {
            told.extend([OPEN, CLOSED].map(|room| get(port, &(path.replace("{room}", room) + query)).1));
        }
        for value in encoded().filter(|_| methods["post"].is_object()) {
            let kind = "Content-Type: application/json\r\n";
            let body = json!({"question": value});
            told += &answer(request(port, &format!("POST {path}"), kind, &body.to_string())).1;
        }
    }
    told
}

async fn responses(client: &Client, asked: &[ChatQuestion]) -> Vec<u8> {
    let mut queries = tokio::task::JoinSet::new();
    for query in asked {
        let client = client.clone();
        let query = query.encode();
        queries.spawn(async move { encode(&client.query_stale(query).await.unwrap().answer) });
    }
    queries.join_all().await.concat()
}

/// The responses of the client ports, which stream no blocks.
async fn of_client_ports(committee: CommitteeFile, asked: &[ChatQuestion]) -> Vec<u8> {
    let identity = Arc::new(KeyPair::generate().unwrap());
    let client = Client::builder(committee).identity(identity).connect().await.unwrap();
    let mut blocks = client.follow(Sequence(1)).await.unwrap();
    let first = tokio::time::timeout(PATIENCE, blocks.next()).await.unwrap().unwrap();
    assert!(first.is_err_and(|error| error.to_string().contains("the application is private")));
    responses(&client, asked).await
}

// G33, G34, G35
#[test]
#[ignore = "slow"]
fn a_stranger_learns_no_name_room_or_message_on_any_port() {
    let stage = Stage::new(PROGRAM);
    let (_running, port) = start(&stage, &[]);
    let file = CommitteeFile::parse(&fs::read_to_string(stage.path("net/committee.toml")).unwrap()).unwrap();
    let clients = Domain::clients(&file.committee.cluster_id());
    chat(&stage, "net", &["register", OWNER]);
    let owner = stage.path(&format!("net/client/identities/{OWNER}.key"));
    let owner = KeyFile::load(&owner, KeyRole::Client).unwrap();
    let eve = KeyPair::from_seed([3; 32]);
    let signed = |by: &KeyPair, query: &ChatQuestion| query.signed(by, &clients, WallTime(u64::MAX));
    let [hers, eves] = [&owner, &eve].map(|by| hex::encode(signed(by, &own_rooms()).encode()));
    until("this replica knows her", PATIENCE, || {
        (get(port, &format!("/api/v1/ask?question={hers}")).0 == 200).then_some(())
    });
    let listen = |path: &str| {
        let mut stream = BufReader::new(request(port, &format!("GET /api/v1/{path}"), "", ""));
        assert!(hear(&mut stream, "HTTP/").contains(" 200 "), "{path}");
        stream
    };
    let mut strangers = ["events", "live"].map(listen);
    let [mut events, mut live] = ["events", "live"].map(|path| listen(&format!("{path}?question={hers}")));
    assert_eq!(get(port, &format!("/api/v1/live?question={eves}")).0, 403);

    let runtime = tokio::runtime::Runtime::new().unwrap();
    // Older programs create private rooms without encryption, and upload files through the log.
    let create = ChatOperation::CreateRoom { room: CLOSED.into(), access: outvote_chat::Access::InviteOnly };
    runtime.block_on(commit(&file, &owner, create));
    all_reach_each_other(&stage, "net");
    talk(&stage);
    let digest = outvote::Digest::of(b"kinkajou");
    let data = Blob::new(b"kinkajou".into()).unwrap();
    let piece = ChatOperation::PutPiece { room: OPEN.into(), file: digest, size: 8, number: 0, data };
    runtime.block_on(commit(&file, &owner, piece));
    only_users_download_a_blob(&stage, port, [&owner, &eve], &clients);
    assert!(hear(&mut events, LAST).contains(CLOSED), "she gets lines, and hints of closed rooms");
    comes_signed(hear(&mut live, &hex::encode(LAST)).lines().last().unwrap(), &file);
    let blocks = all_reach_each_other(&stage, "net")[0]["executed"].as_u64().unwrap();
    let key = owner.public_key();
    let by =
        |requester: &KeyPair| queries(key).iter().map(|query| signed(requester, query)).collect::<Vec<_>>();
    let asked = [queries(key), by(&eve)].concat();
    let mut told = of_all_routes(port, key, &asked, blocks).into_bytes();
    told.extend(runtime.block_on(of_client_ports(file.clone(), &asked)));
    for stream in &mut strangers {
        // What was sent before hers has come by now; a stream that never ends is cut here.
        stream.get_ref().set_nonblocking(true).unwrap();
        let before = told.len();
        let _ = std::io::Read::read_to_end(stream, &mut told);
        assert!(told.len() > before);
    }
    assert_eq!(found_in(&told), [""; 0]);
    // The same search finds all that is kept, for who belongs.
    assert_eq!(found_in(of_all_routes(port, key, &by(&owner), 0).as_bytes()), WORDS[..11]);

    reads_by_token(&stage, port, &hers, &eves);
    let session =
        ChatSession::new(HomeDir::new(stage.path("net")).dir(), Some(OWNER.into()), Arc::new(Silent));
    let chain = runtime.block_on(session.devices_of(owner.public_key())).unwrap();
    // A replica closes a stream that nobody has read for a while, so open new ones.
    let [mut events, mut live] = ["events", "live"].map(|path| listen(&format!("{path}?question={hers}")));
    runtime.block_on(loses_her_device(&file, &owner, &chain, &mut events));
    let mut rest = String::new();
    std::io::Read::read_to_string(&mut live, &mut rest).expect("the stream ends");
    assert!(!rest.contains(&hex::encode("too late")), "{rest}");
}

/// She posts in a request that arrives early, and another device revokes her first one and writes.
async fn loses_her_device(
    file: &CommitteeFile,
    owner: &KeyPair,
    chain: &Chain,
    events: &mut BufReader<TcpStream>,
) {
    let next = Arc::new(KeyPair::from_seed([4; 32]));
    let clients = Domain::clients(&file.committee.cluster_id());
    let send = async |nonce: u64, author: &KeyPair, operation: ChatOperation| {
        let plain = Operation { author: None, query: false, payload: Blob::new(operation.encode()).unwrap() };
        let author = Some(sign_author(author, &clients, &next.public_key(), Nonce(nonce), 0, &plain).into());
        let links = Client::builder(file.clone()).connect().await.unwrap();
        let session = links.open(next.clone(), Some(Nonce(nonce))).await.unwrap();
        (session.start(vec![Operation { author, ..plain }]), session, links)
    };
    let post = |room: &str, text: &str| ChatOperation::Post { room: room.into(), text: text.into() };
    let _early = {
        let links = Client::builder(file.clone()).connect().await.unwrap();
        let executed = async || links.query_latest(ChatQuestion::Rules {}.encode()).await.unwrap().sequence;
        let before = executed().await;
        let early = send(2, owner, post(CLOSED, "early")).await;
        // Nobody else writes, so the next block holds the early request.
        until_async("the request is held", PATIENCE, async || (executed().await > before).then_some(()))
            .await;
        early
    };
    let _first = send(1, owner, ChatOperation::Join { room: OPEN.into() }).await;
    // The block that executes it does not have its bytes.
    hear(events, CLOSED);
    let devices = vec![DeviceEntry::again(next.public_key())];
    let list = chain.next(|_, record| record.is_code, devices, Vec::new()).unwrap();
    let _struck = send(3, owner, ChatOperation::SetDevices { list }).await;
    let (late, _session, _links) = send(4, &next, post(OPEN, "too late")).await;
    let finished = late.finished().await.unwrap();
    assert!(!matches!(finished.outcome, outvote::client::untyped::Outcome::Rejected(_)), "{finished:?}");
    let mut rest = String::new();
    while events.read_line(&mut rest).unwrap() > 0 {
        assert!(!rest.contains("too late") && rest.matches("event: alive").count() < 60, "{rest}");
    }
}

/// The older routes, to a machine's own programs and to a person's.
fn reads_by_token(stage: &Stage, port: u16, hers: &str, eves: &str) {
    let token = fs::read_to_string(stage.path("net/replica-0/keys/http.token")).unwrap();
    let reads = |room: &str, shown: &str| {
        let header = format!("Authorization: Bearer {}\r\n", shown.trim());
        answer(request(port, &format!("GET /api/v1/rooms/{room}/messages"), &header, ""))
    };
    for shown in [&token, hers] {
        assert!(reads(OPEN, shown).1.contains(LAST));
        assert_eq!(reads(CLOSED, shown).0, 404);
    }
    for shown in [eves, &token[1..], &hex::encode(ChatQuestion::Rules {}.encode())] {
        assert!((400..=403).contains(&reads(OPEN, shown).0), "{shown}");
    }
    assert!(get(port, "/api/v1/rooms").1.contains("keys/http.token"), "a refusal says the way in");
}

/// An event with entries is the response of `f + 1` replicas to a query that reads no further.
fn comes_signed(line: &str, file: &CommitteeFile) {
    let mut event: serde_json::Map<_, _> =
        serde_json::from_str(line.strip_prefix("data: ").unwrap()).unwrap();
    let [asked, before, ..] =
        ["asked", "before", "after", "room", "limit"].map(|name| event.remove(name).unwrap());
    let asked = hex::decode(asked.as_str().unwrap()).unwrap();
    let answered =
        SignedResponse::from_json(&json!(event).to_string()).unwrap().verify(&file.committee, &asked);
    let Ok(ChatAnswer::Entries { entries, .. }) = ChatAnswer::parse(&answered.unwrap().answer) else {
        panic!("entries")
    };
    let last = entries.last().unwrap();
    assert_eq!((Content::as_text(&last.content).as_str(), before.as_u64()), (LAST, Some(last.index + 1)));
    let Ok(ChatQuestion::Entries { room, before: bound, .. }) = ChatQuestion::decode(&asked[79..]) else {
        panic!("the question stands behind the approval and its length")
    };
    assert_eq!((room.as_str(), bound), (OPEN, before.as_u64()));
}
