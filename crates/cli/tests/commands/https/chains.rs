//! Certificate files as people save them, and HTTPS that is broken although the files are valid.

use super::client::Authority;
use super::site::{HOME, Site, assert_mentions};
use crate::PROGRAM;
use outvote_node::HttpsConfig;
use outvote_testkit::{PATIENCE, Stage, ended};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Instant;

#[test]
fn pem_files_are_read_as_editors_save_them_and_no_section_is_skipped() {
    let stage = Stage::new(PROGRAM);
    let authority = Authority::new();
    let der = authority.issue(&stage.path("own"), "chat.test", 2999);
    let [own, key] = ["own.crt", "own.key"].map(|name| fs::read_to_string(stage.path(name)).unwrap());
    let issuer = authority.root();
    let check = |bytes: &[u8]| {
        fs::write(stage.path("both.pem"), bytes).unwrap();
        let mut config = HttpsConfig::new("chat.test".parse().unwrap());
        config.cert = Some("both.pem".into());
        config.key = Some("both.pem".into());
        outvote_https::check(stage.folder.path(), &config).map_err(|error| error.to_string())
    };
    let all = format!("{own}{issuer}{key}");
    let utf16 = format!("\u{feff}{all}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (form, bytes) in [
        ("byte order marks", format!("\u{feff}{own}\u{feff}{issuer}\u{feff}{key}").into_bytes()),
        ("UTF-16", utf16),
        ("CRLF", all.replace('\n', "\r\n").into()),
        ("a Latin-1 comment", [b"friendlyName: M\xfcller\n", all.as_bytes()].concat()),
        ("reversed", format!("{key}{issuer}{own}").into()),
    ] {
        assert_eq!(check(&bytes), Ok(()), "{form}");
    }
    for (bytes, reason) in [
        (format!("{key}{own}{}", &issuer[..100]).into_bytes(), "cut off"),
        (format!("{key}{issuer}").into(), "does not match"),
        (own.replace("CERTIFICATE", "PKCS7").into(), "openssl pkcs7"),
        (der, "binary file"),
        ([own.trim(), issuer.trim(), key.trim()].concat().into(), "before -----BEGIN"),
        (all.replace('\n', " \n  ").into(), "before -----BEGIN"),
        (format!("> {all}").into(), "line 1 has text"),
        (all.replace('\n', " ").into(), "line 1 has text"),
        (format!("{all:?}").into(), "line 1 has text"),
    ] {
        assert_mentions(&check(&bytes).unwrap_err(), &[reason]);
    }
}

/// Runs `doctor` on a system that trusts only `root`, and returns its text. Only Linux takes its
/// roots from `SSL_CERT_FILE`.
fn doctor(site: &Site, root: &Authority) -> String {
    fs::write(site.stage.path("root.pem"), root.root()).unwrap();
    let mut command = site.stage.command(&["doctor", "--home", HOME]);
    command.env("SSL_CERT_FILE", site.stage.path("root.pem")).env_remove("SSL_CERT_DIR");
    ended(command.output().unwrap()).out
}

/// The doctor waits only seconds for each response, which a busy machine can miss.
fn until_doctor_says(site: &Site, root: &Authority, parts: &[&str]) {
    let end = Instant::now() + PATIENCE;
    let mut said = doctor(site, root);
    while !parts.iter().all(|part| said.contains(part)) && Instant::now() < end {
        said = doctor(site, root);
    }
    assert_mentions(&said, parts);
}

#[test]
#[cfg_attr(target_os = "linux", ignore = "slow")]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_missing_intermediate_certificate_fails_the_doctor() {
    let site = Site::new(1);
    let root = Authority::new();
    let intermediate = root.intermediate();
    let file = site.stage.path("own.crt");
    intermediate.issue(&site.stage.path("own"), "127.0.0.1", 2999);
    let serving = site.serving(&format!("127.0.0.1:{}", site.https));
    let _replica = site.start(&format!("{serving} --cert own.crt --key own.key"));
    until_doctor_says(&site, &root, &["FAIL  replica-0: HTTPS chain", "fullchain.pem"]);

    fs::write(&file, intermediate.root() + &fs::read_to_string(&file).unwrap()).unwrap();
    site.connect("127.0.0.1", &root.root());
    until_doctor_says(&site, &root, &["ok    replica-0: HTTPS chain", "leads to this replica"]);

    // The running replica does not know the new files, as if it could not read them.
    root.issue(&site.stage.path("new"), "127.0.0.1", 2999);
    let config = site.config().replace("own.crt", "new.crt").replace("own.key", "new.key");
    fs::write(site.stage.path(HOME).join("config/config.toml"), config).unwrap();
    until_doctor_says(&site, &root, &["does not serve this certificate"]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_proxy_that_does_not_forward_fails_the_doctor() {
    let site = Site::new(1);
    let root = Authority::new();
    let certificate = CertificateDer::from(root.issue(&site.stage.path("proxy"), "127.0.0.1", 2999));
    let key = PrivateKeyDer::from_pem_file(site.stage.path("proxy.key")).unwrap();
    let tls =
        rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
    let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let tls = Arc::new(tls.with_single_cert(vec![certificate], key).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let _replica = site.start(&format!("--https {} --behind-proxy", listener.local_addr().unwrap()));
    let response = Arc::new(std::sync::Mutex::new(("502 Bad Gateway", "")));
    let current = Arc::clone(&response);
    std::thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let connection = rustls::ServerConnection::new(Arc::clone(&tls)).unwrap();
            let mut stream = rustls::StreamOwned::new(connection, socket);
            BufReader::new(&mut stream).lines().map_while(Result::ok).find(String::is_empty);
            let (status, body) = *current.lock().unwrap();
            let text = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            let _ = stream.write_all(text.as_bytes());
        }
    });
    until_doctor_says(&site, &root, &["FAIL  replica-0: HTTPS address", "502 Bad Gateway"]);
    *response.lock().unwrap() = ("200 OK", "Welcome to nginx!");
    until_doctor_says(&site, &root, &["FAIL  replica-0: HTTPS address", "without a status report"]);
    let mut plain = super::client::plain(site.http).unwrap();
    *response.lock().unwrap() =
        ("200 OK", super::client::get(&mut plain, "/status", "Host: localhost").1.leak());
    until_doctor_says(&site, &root, &["ok    replica-0: HTTPS address"]);
}
