//! Merges the web API of an embedded replica into an axum server.

use super::{assert_has, send};
use crate::guestbook::Guestbook;
use axum::{Router, routing::get};
use outvote::prelude::*;
use outvote::replica::start_single;
use outvote_operator::web_api;
use outvote_testkit::until;
use std::net::SocketAddr;

#[tokio::test(flavor = "multi_thread")]
async fn the_merged_routes_keep_their_limits_and_leave_the_other_routes_alone() {
    let directory = tempfile::tempdir().unwrap();
    let replica = start_single(directory.path().join("data"), Guestbook.into_application()).await.unwrap();
    let app = Router::new()
        .route("/hello", get(|| async { "Hello" }))
        .merge(web_api(replica.handle(), &["app.example.org"]));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(
        axum::serve(listener, app.into_make_service_with_connect_info::<SocketAddr>()).into_future(),
    );

    let cluster = replica.handle().committee().committee.cluster_id().to_hex();
    for (request, headers, expected) in [
        ("GET /api/v1/cluster", "Host: app.example.org", cluster.as_str()),
        ("GET /api/v1/cluster", "Host: other.example.org", "host-not-allowed"),
        ("GET /api/v1/cluster", "Host: localhost|Origin: https://other.example.org", "origin-not-allowed"),
        (
            "OPTIONS /api/v1/submit",
            "Origin: https://app.example.org|Access-Control-Request-Method: POST",
            "204 No Content",
        ),
        ("POST /api/v1/submit", "Host: localhost|Content-Length: 3000000", "body-too-large"),
        ("POST /api/v1/confirm", "Host: localhost|Content-Length: 0", "content-security-policy"),
        ("GET /api/v1/blobs/00/status", "Host: localhost", "400 Bad Request"),
    ] {
        assert_has(&send(port, request, headers, ""), expected);
    }
    for (request, expected) in [("GET /hello", "Hello"), ("GET /metrics", "404 Not Found")] {
        let response = send(port, request, "Host: other.example.org", "");
        assert!(response.contains(expected) && !response.contains("security-policy"), "{response}");
    }
    let body = r#"{"question": "00"}"#;
    let headers = format!("Host: localhost|Content-Type: application/json|Content-Length: {}", body.len());
    let response = until("the replica answers queries", crate::TIMEOUT, || {
        Some(send(port, "POST /api/v1/answers", &headers, body))
            .filter(|text| !text.starts_with("HTTP/1.0 503"))
    });
    assert_has(&response, &hex::encode("malformed-input"));
    // The server still has the routes, which must not keep the replica from stopping.
    replica.stop().await;
}
