//! Serves browsers from static files and from the application's own server.

#[cfg(feature = "unstable")]
mod own_routes;
mod own_server;
mod static_files;

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

/// Returns the whole response to a request, whose header lines are separated by `|`.
fn send(port: u16, request: &str, headers: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    let mut response = String::new();
    let request = format!("{request} HTTP/1.0\r\n{}\r\n\r\n{body}", headers.replace('|', "\r\n"));
    stream.set_read_timeout(Some(crate::TIMEOUT)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream.read_to_string(&mut response).unwrap();
    response
}

#[track_caller]
fn assert_has(response: &str, expected: &str) {
    assert!(response.contains(expected), "{expected} is missing from:\n{response}");
}
