//! Fuzzes the parser of join tokens (H26).

use super::{choice, chosen};
use crate::canonical::read;
use crate::samples::bounded_list;
use outvote_node::joining::{InviterRoute, JoinToken, TokenKind};
use outvote_types::{Digest, PublicKey, WallTime, encode};
use std::net::{Ipv6Addr, SocketAddr};

pub(crate) fn run(input: &[u8]) {
    let text = match choice(input, 2) {
        Some((0, bytes)) => String::from_utf8_lossy(bytes).into_owned(),
        // A fuzzer cannot guess a checksum, so give arbitrary contents a correct one.
        Some((_, bytes)) => read::<JoinToken>(bytes).map(|token| token.to_text()).unwrap_or_default(),
        None => return,
    };
    if let Ok(token) = JoinToken::parse(&text) {
        assert_eq!(
            JoinToken::parse(&token.to_text()).as_ref(),
            Ok(&token),
            "a token changes when it is printed"
        );
        let mut relays = token.outside_relays.iter().chain(token.member_relays.iter());
        assert!(
            !relays.any(|relay| relay.contains(char::is_control)),
            "a relay contains a control character"
        );
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let direct =
        vec![SocketAddr::from(([192, 0, 2, 7], 4100)), SocketAddr::from((Ipv6Addr::LOCALHOST, 4100))];
    let routes = [InviterRoute::Host("ada.example.org:4100".into()), InviterRoute::Key(bounded_list(direct))];
    let tokens = routes.map(|route| JoinToken {
        cluster: Digest([1; 32]),
        inviter: PublicKey([2; 32]),
        secret: [3; 16],
        expires: WallTime(4),
        route,
        outside_relays: bounded_list(vec!["public".into()]),
        member_relays: bounded_list(vec!["https://chat.example.org".into()]),
        anchor: None,
        kind: TokenKind::Join,
    });
    tokens
        .iter()
        .flat_map(|token| [chosen(0, token.to_text().into_bytes()), chosen(1, encode(token))])
        .collect()
}
