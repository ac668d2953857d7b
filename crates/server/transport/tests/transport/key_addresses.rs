//! Key addresses in a program without an overlay.

use crate::common::*;
use outvote_transport::overlay::{Path, key_address, key_in_address};
use outvote_transport::{TransportError, connect_client};
use outvote_types::{PublicKey, ReplicaId};

#[test]
fn a_key_address_holds_its_key_and_has_a_fixed_form() {
    let known = PublicKey(std::array::from_fn(|at| 224 + u8::try_from(at).unwrap()));
    assert_eq!(key_address(&known), "4dq6fy7e4xtop2hj5lv6z3po57ypd4xt6t27n57y7h5px7h5737q.outvote.alt:4100");
    for last in ["b", "1"] {
        assert_eq!(key_in_address(&format!("{}{last}.outvote.alt:4100", "a".repeat(51))), None);
    }
    let address = key_address(&public(1));
    assert_eq!(key_in_address(&address), Some(public(1)));
    assert_eq!(key_in_address(&address.to_uppercase()), Some(public(1)));
    for other in ["", ":", "ada.example.org:4100", "outvote.alt:4100", "ééééééé:1", &address[1..]] {
        assert_eq!(key_in_address(other), None, "{other}");
    }
}

#[tokio::test]
async fn a_key_address_needs_the_overlay_and_is_never_looked_up() {
    let error = connect_client(&key_address(&public(1)), public(1), &limits()).await.unwrap_err();
    assert!(error.to_string().contains("--features overlay"), "{error}");
    let error = connect_client("typo.outvote.alt:4100", public(1), &limits()).await.unwrap_err();
    assert!(matches!(&error, TransportError::BadAddress { why, .. } if why.contains("link key")), "{error}");
}

#[tokio::test]
async fn members_with_host_addresses_use_tcp() {
    let (mut a, b, _) = pair(limits()).await;
    assert_eq!(a.sender.path(ReplicaId(1)), Some(Path::Tcp));
    b.stop().await;
    a.until_down(1).await;
    assert_eq!(a.sender.path(ReplicaId(1)), None);
}
