//! Tests which part of a request for room keys remains after some keys are shared (G53).

use super::client::den;
use outvote_chat::ChatOperation;
use outvote_sdk::protocol::Blob;

#[test]
fn a_share_shrinks_a_request_only_from_its_ends() {
    let (mut town, [mut ada, ben, _]) = den();
    ada.admit(&mut town, &ben, 1).unwrap();
    (2..=6).for_each(|_| ada.rotate(&mut town).unwrap());
    for ((first, last), remaining) in [
        ((1, 1), Some((2, 5))),
        ((6, 6), Some((2, 5))),
        ((3, 4), Some((2, 5))),
        ((1, 3), Some((4, 5))),
        ((4, 6), Some((2, 3))),
        ((1, 6), None),
    ] {
        ben.request(&mut town, 2, 5).unwrap();
        let room = "den".into();
        let sealed = Blob::default();
        ada.act(&mut town, &ChatOperation::ShareKeys { room, device: ben.key, first, last, sealed }).unwrap();
        let request = ada.requests(&town).unwrap().pop().map(|request| (request.first, request.last));
        assert_eq!(request, remaining, "keys {first} to {last} were shared");
    }
}
