//! A chat that is not a demo, with a user in each role and three rooms full of secrets.

use crate::cluster::{Cluster, Events, PATIENCE, Person, submission};
use crate::marks;
use crate::unconfirmed::{own_rooms, text};
use outvote::{NodeDir, NodeHandle};
use outvote_chat::{
    Access, BlobAttachment, ChatOperation, ChatQuestion, Content, GivenApproval, LOBBY, Opens, PollChoice,
    PollContent, Restriction, Title, owner_link, routes_with_timeout,
};
use outvote_sdk::blobs::{BlobId, Manifest};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Blob, BoundedVec, Domain, Sequence, WallTime};
use outvote_sdk::{Client, Digest, KeyPair, PublicKey};
use outvote_testkit::until_async;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A public room, which the member and the banned user have joined.
pub(super) const PUBLIC: &str = "square";
/// A private room of the host, the guest, the member and the banned user.
pub(super) const OWN: &str = "cellar";
/// A private room of the host alone.
pub(super) const OTHER: &str = "attic";
pub(super) const FILE: &[u8] = b"the contents of a file";
/// A signature with this time does not expire.
const LATE: WallTime = WallTime(u64::MAX);

/// The table's columns, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Stranger,
    Guest,
    Member,
    Banned,
    Operator,
}

impl Role {
    pub(super) const ALL: [Self; 5] =
        [Self::Stranger, Self::Guest, Self::Member, Self::Banned, Self::Operator];
    const USERS: [Self; 3] = [Self::Guest, Self::Member, Self::Banned];
}

/// The things that the host has posted in a room.
pub(super) struct Contents {
    /// The result of posting [`secret`].
    pub(super) message: Value,
    pub(super) poll: u64,
    pub(super) blob: BlobId,
    pub(super) blob_index: u64,
    /// A blob that the host has yet to upload.
    pub(super) reserved: BlobId,
    /// The host's signed read mark, in hexadecimal.
    pub(super) mark: String,
}

pub(super) struct World {
    pub(super) cluster: Cluster,
    /// A client without an identity.
    pub(super) client: Client,
    /// The owner of replica 0 and of all rooms.
    pub(super) host: Person,
    /// The stranger's and the operator's keys are not registered.
    pub(super) people: BTreeMap<Role, Person>,
    pub(super) replica_key: KeyPair,
    pub(super) rooms: BTreeMap<&'static str, Contents>,
    /// The key of the host's offer to add a device.
    pub(super) offer: PublicKey,
    /// The event streams, which were opened before the ban, by role and path.
    pub(super) streams: BTreeMap<(Role, String), Events>,
}

/// Returns the text of a room's secret message.
pub(super) fn secret(room: &str) -> String {
    format!("the secret of the {room}")
}

impl World {
    pub(super) async fn create() -> Self {
        let builder =
            outvote::Cluster::of(4).outside_demo().routes(|handle| routes_with_timeout(handle, PATIENCE));
        let cluster = Cluster::with_routes(builder).await;
        let mut world = Self {
            client: cluster.replicas.client().await.unwrap(),
            host: Person::new(),
            people: Role::ALL.map(|role| (role, Person::new())).into(),
            replica_key: NodeDir::new(cluster.replicas.home(ReplicaId(0)).unwrap()).keys().unwrap().consensus,
            rooms: BTreeMap::new(),
            offer: Person::new().public(),
            streams: BTreeMap::new(),
            cluster,
        };
        world.admit_users().await;
        world.open_streams().await;
        let person = world.people[&Role::Banned].public();
        world
            .host_does(ChatOperation::Restrict {
                room: LOBBY.into(),
                person,
                what: Restriction::Ban,
                until: LATE,
            })
            .await;
        world.host_does(ChatOperation::OfferDevice { key: world.offer, until: LATE }).await;
        for room in [OTHER, PUBLIC, OWN] {
            let contents = world.fill(room).await;
            world.rooms.insert(room, contents);
        }
        world
    }

    pub(super) fn handle(&self) -> &NodeHandle {
        self.cluster.replicas.handle(ReplicaId(0)).unwrap()
    }

    pub(super) fn clients(&self) -> Domain {
        Domain::clients(&self.cluster.committee.committee.cluster_id())
    }

    /// Signs a query with the strongest key that the role has.
    pub(super) fn signed(&self, role: Role, query: &ChatQuestion) -> Vec<u8> {
        let committee = &self.cluster.committee.committee;
        let signed = match role {
            Role::Operator => query
                .vouched(|statement| GivenApproval::by(committee, &self.replica_key, LATE, statement))
                .unwrap(),
            _ => query.signed(&self.people[&role].key, &self.clients(), LATE),
        };
        signed.encode()
    }

    /// Waits until replica 0, which gets all queries, has executed a request. Returns its result.
    async fn committed(&self, response: Value) -> Value {
        assert_eq!(response["outcome"], "committed", "{} {}", response["code"], response["reason"]);
        let block = response["sequence"].as_u64().unwrap();
        self.handle().last_executed().wait_for(|executed| executed.0 >= block).await.unwrap();
        response["answer"].clone()
    }

    pub(super) async fn host_does(&mut self, operation: ChatOperation) -> Value {
        let response = self.host.does(&self.cluster, 0, operation).await;
        self.committed(response).await
    }

    async fn redeem(&self, person: &mut Person, name: &str, link: &KeyPair) {
        let operation = ChatOperation::RedeemTicket {
            name: name.into(),
            encryption_key: [0; 32],
            previous: Digest::ZERO,
        };
        let request = person.sign_for(&self.cluster, link, &operation);
        self.committed(self.cluster.submit(0, &request).await).await;
    }

    /// Registers a user through a new link to this room.
    async fn invite(&mut self, name: &str, room: &str) -> Person {
        let link = KeyPair::generate().unwrap();
        let opens = Opens::room(room.into(), 1);
        self.host_does(ChatOperation::CreateTicket {
            key: link.public_key(),
            opens,
            until: LATE,
            label: String::new(),
        })
        .await;
        let mut person = Person::new();
        self.redeem(&mut person, name, &link).await;
        person
    }

    async fn admit_users(&mut self) {
        let link = owner_link(self.handle()).await.unwrap().ticket;
        let path = format!("/api/v1/invitations/{}", link.public_key().to_hex());
        self.cluster.get_until(0, &path, |status| status.text().contains("\"open\"")).await;
        let mut host = Person::new();
        self.redeem(&mut host, "host", &link).await;
        self.host = host;
        self.host_does(ChatOperation::Join { room: LOBBY.into() }).await;
        for (room, access) in
            [(PUBLIC, Access::Public), (OWN, Access::InviteOnly), (OTHER, Access::InviteOnly)]
        {
            self.host_does(ChatOperation::CreateRoom { room: room.into(), access }).await;
        }
        self.invite("hermit", LOBBY).await;
        let guest = self.invite("guest", OWN).await;
        self.people.insert(Role::Guest, guest);
        for (role, name) in [(Role::Member, "member"), (Role::Banned, "banned")] {
            let mut person = self.invite(name, LOBBY).await;
            self.host_does(ChatOperation::Invite { room: OWN.into(), member: person.public() }).await;
            self.committed(person.does(&self.cluster, 0, ChatOperation::Join { room: PUBLIC.into() }).await)
                .await;
            self.people.insert(role, person);
        }
    }

    async fn open_streams(&mut self) {
        for role in Role::ALL {
            for path in ["/api/v1/events", "/api/v1/live"] {
                let signed = format!("{path}?question={}", own_rooms(&self.cluster, &self.people[&role]));
                let is_user = Role::USERS.contains(&role);
                if !is_user {
                    assert_eq!(self.cluster.get(0, &signed).await.status, 403);
                }
                let mut stream = self.cluster.listen_at(0, if is_user { &signed } else { path }).await;
                stream.next(if path.ends_with("live") { "statements" } else { "status" }).await;
                self.streams.insert((role, path.into()), stream);
            }
        }
        // The ban must also close a room that the stream has already delivered.
        self.host_does(text(PUBLIC, "before the ban")).await;
        self.until_heard(Role::Banned, "before the ban").await;
    }

    /// Waits until both streams of this role have brought this text, as it is or in hexadecimal.
    pub(super) async fn until_heard(&mut self, role: Role, text: &str) {
        for (_, stream) in self.streams.iter_mut().filter(|((owner, _), _)| *owner == role) {
            let has_heard = async || mentions(stream.all_so_far(), text).then_some(());
            until_async(&format!("{role:?} hears {text}"), PATIENCE, has_heard).await;
        }
    }

    async fn reserve(&mut self, room: &str) -> BlobId {
        let manifest = Manifest::of(FILE).unwrap();
        let digest = manifest.digest();
        let place = self
            .host_does(ChatOperation::ReserveBlob { room: room.into(), digest, size: manifest.size() })
            .await;
        let position = place["position"].as_u64().unwrap().try_into().unwrap();
        BlobId::new(Sequence(place["sequence"].as_u64().unwrap()), position, digest)
    }

    /// Posts a blob, and returns its ID and its message's index.
    async fn post_blob(&mut self, room: &str) -> (BlobId, u64) {
        let id = self.reserve(room).await;
        let access = ChatQuestion::Blob { id }.signed(&self.host.key, &self.clients(), LATE).encode();
        let source = std::io::Cursor::new(FILE);
        let upload = self.client.upload_blob(id, Manifest::of(FILE).unwrap(), source, move || access.clone());
        let approvals = upload.await.unwrap().approvals().iter().cloned().map(GivenApproval::from).collect();
        let file =
            BlobAttachment::new(id, FILE.len().try_into().unwrap(), "list.txt".into(), "text/plain".into());
        let operation = ChatOperation::PostBlob {
            room: room.into(),
            notify: BoundedVec::default(),
            content: Blob::new(Content::Blob(file).encode()).unwrap(),
            id,
            approvals: BoundedVec::truncated(approvals),
        };
        let index = self.host_does(operation).await["index"].as_u64().unwrap();
        let access = format!("Query {}", self.host.signed_query(&self.cluster, &ChatQuestion::Blob { id }));
        let path = format!("/api/v1/blobs/{id}/0");
        until_async("replica 0 has the blob", PATIENCE, async || {
            let chunk = self.cluster.send(0, "GET", &path, &[("authorization", &access)], "").await;
            (chunk.status == 200).then_some(())
        })
        .await;
        (id, index)
    }

    async fn fill(&mut self, room: &'static str) -> Contents {
        let shown = Title { title: format!("The {room}"), ..Title::default() };
        self.host_does(ChatOperation::RenameRoom { room: room.into(), shown }).await;
        let data = Blob::new(FILE.into()).unwrap();
        let size = FILE.len().try_into().unwrap();
        self.host_does(ChatOperation::PutPiece {
            room: room.into(),
            file: Digest::of(FILE),
            size,
            number: 0,
            data,
        })
        .await;
        let choices = ["yes", "no"].map(|label| PollChoice { label: label.into(), places: 0 });
        let poll = PollContent::new("Well?".into(), choices.into(), None).unwrap();
        let content = Blob::new(poll.encode(WallTime(1), [1; 16])).unwrap();
        let notify = BoundedVec::truncated(vec![poll.tag()]);
        let poll = ChatOperation::PostContent { room: room.into(), notify, content };
        let poll = self.host_does(poll).await["index"].as_u64().unwrap();
        let (blob, blob_index) = self.post_blob(room).await;
        let reserved = self.reserve(room).await;
        let mark = marks::signed(&self.cluster, &self.host, &marks::mark(&self.host, room, 1));
        assert_eq!(self.cluster.post(0, "/api/v1/marks", &json!({"mark": mark})).await.status, 200);
        let message = self.host_does(text(room, &secret(room))).await;
        if room == PUBLIC {
            // Each stream now has the public room's events before those of the next room.
            self.until_heard(Role::Member, &secret(room)).await;
        }
        Contents { message, poll, blob, blob_index, reserved, mark }
    }

    /// Stops two replicas, and lets the host write an unconfirmed message in each room.
    pub(super) async fn lose_quorum(&mut self) {
        for id in [2, 3] {
            self.cluster.stop_replica(id).await;
        }
        for room in [OTHER, PUBLIC, OWN] {
            let request = self.host.sign(&self.cluster, &text(room, &secret(room)));
            let stored = self.cluster.post(0, "/api/v1/unconfirmed", &submission(&request)).await;
            assert_eq!(stored.status, 200, "{}", stored.text());
        }
    }

    /// Returns true if the host sees an unconfirmed message with this text.
    pub(super) async fn host_sees(&self, text: &str) -> bool {
        let path = format!("/api/v1/unconfirmed?question={}", own_rooms(&self.cluster, &self.host));
        mentions(&self.cluster.get(0, &path).await.text(), text)
    }
}

/// Returns true if a response has this text, as it is or in hexadecimal.
pub(super) fn mentions(response: &str, text: &str) -> bool {
    response.contains(text) || response.contains(&hex::encode(text))
}
