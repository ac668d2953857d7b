//! Runs a program that serves static files with its own policy.

use super::{assert_has, send};
use crate::guestbook::Arguments;
use crate::guestbook::Guestbook;
use clap::Parser as _;
use outvote::prelude::*;
use outvote_testkit::{KillOnDrop, free_ports, until};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::SystemTime;

/// If this variable is set, the test process acts as a replica with this policy.
const POLICY: &str = "STATIC_FILES_POLICY";

fn replica(directory: &Path, policy: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    let test = "web::static_files::a_page_gets_its_policy_deep_links_compression_and_validators";
    command
        .args(["--include-ignored", "--exact", test, "--nocapture"])
        .env(POLICY, policy)
        .current_dir(directory);
    command
}

fn act_as_replica(policy: String) {
    let arguments = Arguments::parse_from(["chat", "start", "--home", "net/replica-0", "--with-parent"]);
    let Arguments::Operator(command) = arguments else { unreachable!() };
    let program = outvote_operator::Program::new("chat", || Guestbook.into_application()).static_files("web");
    let _ = program.content_security_policy(policy).allow_origin("tauri://localhost").run(command);
}

#[test]
fn a_page_gets_its_policy_deep_links_compression_and_validators() {
    if let Ok(policy) = std::env::var(POLICY) {
        return act_as_replica(policy);
    }
    let directory = tempfile::tempdir().unwrap();
    let port = free_ports();
    let web = directory.path().join("web");
    let directory = directory.path();
    crate::run(directory, &format!("testnet -o net -n 1 --mode federated --starting-port {port}"), 0);
    fs::create_dir_all(web.join("help")).unwrap();
    for name in ["index.html", "help/index.html", "a.js", "a.js.gz", "a.js.br", ".env", "../outside"] {
        fs::write(web.join(name), format!("<{name}>")).unwrap();
    }
    #[cfg(unix)]
    outvote_testkit::symlink("../outside", web.join("index.html.gz"));
    let refusal = replica(directory, "default-src ‘self’").output().unwrap().stderr;
    assert_has(&String::from_utf8_lossy(&refusal), "is not printable ASCII");

    let mut replica = replica(directory, "img-src *;\n  connect-src {replicas}");
    let _replica = KillOnDrop(
        replica.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap(),
    );
    until("the replica serves HTTP", crate::TIMEOUT, || crate::http_get(port, "/livez").ok());
    let get = |path: &str, header: &str| {
        send(port, &format!("GET {path}"), &format!("Host: 127.0.0.1|{header}"), "")
    };
    let navigation = "Accept: text/html,*/*;q=0.8";
    let any = "Accept: */*";
    let policy = format!("policy: img-src *; connect-src http://127.0.0.1:{port}\r\n");
    for (path, header, expected) in [
        ("/", any, policy.as_str()),
        ("/status", any, "policy: default-src 'none'"),
        ("/status", "Origin: tauri://localhost", "allow-origin: tauri://localhost"),
        ("/status", "Origin: capacitor://localhost", "allow-origin: capacitor://localhost"),
        ("/help?a=1", any, "location: ./help/?a=1"),
        ("/help/", any, "<help/index.html>"),
        ("/users/ada.b", navigation, "<index.html>"),
        ("/missing.js", any, "404 Not Found"),
        ("/api/v1/missing", navigation, "404 Not Found"),
        ("/.env", navigation, "404 Not Found"),
        ("/a.js", any, "<a.js>"),
        ("/a.js", "Range: bytes=1-4", "206 Partial Content"),
        ("/a.js", "Range: bytes=1-4", "\r\n\r\na.js"),
        ("/a.js", "Range: bytes=1-4", policy.as_str()),
        ("/a.js", "Range: bytes=1-4", "x-content-type-options: nosniff"),
        ("/a.js", "Range: bytes=1-4|If-Range: \"old\"", "<a.js>"),
        ("/a.js", "Range: bytes=9-", "416 Range Not Satisfiable"),
        ("/.env", "Range: bytes=0-1", "404 Not Found"),
        ("/a.js", "Accept-Encoding: gzip, br", "<a.js.br>"),
        ("/a.js", "Accept-Encoding: gzip, br;q=0", "<a.js.gz>"),
        ("/a.js", "Accept-Encoding: gzip", "content-encoding: gzip"),
        ("/a.js", "Accept-Encoding: gzip", "content-type: text/javascript"),
        ("/", "Accept-Encoding: gzip", "<index.html>"),
    ] {
        assert_has(&get(path, header), expected);
    }
    File::open(web.join("a.js.gz")).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    let first = get("/a.js", "Accept-Encoding: gzip");
    assert_has(&first, "<a.js>");

    let tag = first.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
    let condition = format!("If-None-Match: {tag}");
    // A browser replaces the stored policy with that of a 304 response.
    for expected in ["304 Not Modified", "cache-control: no-cache", &policy] {
        assert_has(&get("/a.js", &condition), expected);
    }
    let rest = format!("Range: bytes=1-|If-Range: {tag}");
    assert_has(&get("/a.js", &rest), "206 Partial Content");
    // Reproducible builds keep the modification time, and an edit may keep the size.
    let file = web.join("a.js");
    let modified = file.metadata().unwrap().modified().unwrap();
    fs::write(&file, "<edit>").unwrap();
    File::options().write(true).open(file).unwrap().set_modified(modified).unwrap();
    for header in [condition.as_str(), &rest, "If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT"] {
        assert_has(&get("/a.js", header), "<edit>");
    }
}
