//! A Byzantine program that runs with the founder's keys. `outvote traitor` works only in demos,
//! which `gather` refuses to join, so a liar in a gathered cluster needs a program of its own.

use super::friends::FOUNDER;
use super::roles::home_of;
use outvote_crypto::{Ed25519, sign_body};
use outvote_node::Settings;
use outvote_operator::overlay::Endpoint;
use outvote_transport::{Limits, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, Port, bind};
use outvote_types::{Digest, Message, Phase, ReplicaId, Vote, decode, encode};
use std::sync::Arc;

/// Answers every proposal with two COMMIT votes: first for a block that does not exist, and then
/// for the proposed one. Runs until it is killed.
pub(super) async fn equivocate() {
    let home = home_of(FOUNDER);
    let config = Settings::load(&home.config()).unwrap();
    let endpoint = Endpoint::start(&home, &config).await.unwrap();
    let keys = home.keys().unwrap();
    let file = outvote_node::load_committee(&home.present_committee()).unwrap();
    let committee = &file.committee;
    let index = committee.members.iter().position(|member| member.link_key == keys.link.public_key());
    let me = ReplicaId(index.unwrap().try_into().unwrap());
    let members = (committee.members.iter().zip(&file.addresses))
        .map(|(member, address)| PeerAddress { link_key: member.link_key, address: address.clone() })
        .collect();
    let links =
        LinksConfig { me, cluster: committee.into(), members, limits: Limits::default(), urgent: None };
    let (sink, mut events) = tokio::sync::mpsc::unbounded_channel();
    let sink = Arc::new(move |event| drop(sink.send(event)));
    let port = Port::new(Some(bind(config.network.listen).unwrap()), endpoint.connector());
    let links = Links::start(links, &LinkKey::new(keys.link), port, sink, None).unwrap();
    let key = Ed25519::new(keys.consensus);
    while let Some(event) = events.recv().await {
        let LinkEvent::Frames { frames, .. } = event else { continue };
        for frame in frames {
            let Ok(Message::Propose(proposal)) = decode(&frame) else { continue };
            let honest = Vote { phase: Phase::Commit, replica: me, ..proposal.prepare.body };
            for vote in [Vote { id: Digest::of(&honest.id.0), ..honest }, honest] {
                let message = Message::Commit(sign_body(&key, &committee.domain(), vote));
                links.sender().send_to_others(true, &encode(&message).into());
            }
        }
    }
}
