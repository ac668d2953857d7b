//! Builds an application's own routes from the parts in `unstable::web`.

use crate::guestbook::Guestbook;
use axum::http::Request;
use outvote::committee::ReplicaId;
use outvote::prelude::*;
use outvote::replica::ApiError;
use outvote::{AppRoutes, Cluster, NodeHandle, Route};
use outvote_operator::unstable::web::extract::{Segment, key};
use outvote_operator::unstable::web::outgoing::{TlsClient, exchange};
use outvote_operator::unstable::web::schema::text;
use outvote_operator::unstable::web::{Gateway, Statements, read_routes};
use tokio::net::TcpStream;

async fn echo(Segment(text): Segment) -> Result<axum::Json<String>, ApiError> {
    Ok(axum::Json(key(&text)?.to_hex()))
}

fn routes(replica: &NodeHandle) -> AppRoutes {
    let gateway = Gateway::new(replica, None);
    let statements = Statements::new(replica, &gateway);
    AppRoutes::new().get("/api/v1/echo/{key}", Route::new("Repeats a key", text()), echo).merge(read_routes(
        &gateway,
        &statements,
        "a page of the guestbook",
    ))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_applications_routes_are_served_and_described_beside_the_signed_reads() {
    let cluster = Cluster::of(4).routes(routes).start(|| Guestbook.into_application()).await.unwrap();
    let address = cluster.http(ReplicaId(0)).unwrap();
    let member = cluster.committee().committee.members[3].consensus_key.to_hex();
    for (path, status, expected) in [
        (format!("/api/v1/echo/{member}"), 200, member.as_str()),
        ("/api/v1/echo/xyz".into(), 400, "hexadecimal"),
        ("/api/v1/cluster".into(), 200, member.as_str()),
        ("/api/v1/statements".into(), 200, "statements"),
        ("/openapi.json".into(), 200, "Repeats a key"),
        ("/openapi.json".into(), 200, "a page of the guestbook"),
    ] {
        let request = Request::get(format!("http://{address}{path}")).body(String::new()).unwrap();
        let response = exchange(TcpStream::connect(address).await.unwrap(), request).await.unwrap();
        assert_eq!(response.status().as_u16(), status, "{path}");
        super::assert_has(&String::from_utf8_lossy(response.body()), expected);
    }
    // The replica's own TLS uses a pinned key, which no root certificate vouches for.
    let links = TcpStream::connect(cluster.committee().address(ReplicaId(0)).unwrap()).await.unwrap();
    assert!(TlsClient::default().connect("localhost", links).await.is_err());
    cluster.stop().await;
}
