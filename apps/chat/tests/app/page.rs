//! Tests serving the web app's files to browsers, caches and proxies.

use crate::cluster::{Cluster, Response};

async fn asked(cluster: &Cluster, path: &str, header: (&str, &str)) -> Response {
    cluster.send(0, "GET", path, &[header], "").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_web_app_is_served_and_its_files_are_cacheable() {
    let cluster = Cluster::start().await;
    let page = cluster.get(0, "/").await;
    assert_eq!(page.status, 200, "the built page is committed, so every build has it");
    assert_eq!(page.headers["content-type"], "text/html; charset=utf-8");
    assert_eq!(page.headers["cache-control"], "no-cache");
    assert!(page.headers["content-security-policy"].starts_with("default-src 'none'; script-src 'self'"));
    let html = String::from_utf8(page.body).unwrap();
    // It resolves relative to the web app, even below a proxy's path prefix.
    let script = html.split('"').find(|part| part.starts_with("./assets/") && part.ends_with(".js")).unwrap();
    let script = cluster.get(0, script.trim_start_matches('.')).await;
    assert_eq!(script.headers["content-type"], "text/javascript; charset=utf-8");
    assert!(script.headers["cache-control"].contains("immutable"));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_that_a_browser_or_cache_already_has_are_not_sent_again() {
    let cluster = Cluster::start().await;
    let whole = cluster.get(0, "/").await;
    let tag = whole.headers["etag"].clone();
    let weak = format!("W/{tag}");
    let several = format!("\"other\", W/\"another\",{tag}");
    for known in [tag.as_str(), &weak, &several, "*"] {
        let again = asked(&cluster, "/index.html", ("if-none-match", known)).await;
        assert_eq!((again.status, again.body.len(), &again.headers["etag"]), (304, 0, &tag), "{known}");
    }
    for other in ["\"other\"", tag.trim_matches('"'), ""] {
        assert_eq!(asked(&cluster, "/", ("if-none-match", other)).await.status, 200, "{other}");
    }
    // The head alone, and a part, which nobody has to be given.
    let head = cluster.send(0, "HEAD", "/", &[], "").await;
    assert_eq!((head.status, head.body.len()), (200, 0));
    assert_eq!(head.headers["content-length"], whole.body.len().to_string());
    let part = asked(&cluster, "/", ("range", "bytes=0-9")).await;
    assert_eq!((part.status, part.body.len()), (200, whole.body.len()));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_browser_gets_the_smallest_encoding_that_it_supports() {
    let cluster = Cluster::start().await;
    let html = String::from_utf8(cluster.get(0, "/").await.body).unwrap();
    let script = html.split('"').find(|part| part.starts_with("./assets/") && part.ends_with(".js")).unwrap();
    let script = script.trim_start_matches('.');
    let mut tags = std::collections::BTreeSet::new();
    for (accepted, coding, ending) in [
        ("gzip, deflate, br, zstd", Some("br"), ".br"),
        ("GZIP;q=0.5,deflate", Some("gzip"), ".gz"),
        ("br;q=0, gzip", Some("gzip"), ".gz"),
        ("gzip; q=0.000", None, ""),
        ("identity", None, ""),
    ] {
        let answer = asked(&cluster, script, ("accept-encoding", accepted)).await;
        let built = std::fs::read(format!("{}/dist{script}{ending}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        assert_eq!(answer.headers.get("content-encoding").map(String::as_str), coding, "{accepted}");
        assert!(answer.body == built, "{accepted}");
        assert_eq!(answer.headers["content-type"], "text/javascript; charset=utf-8");
        assert!(answer.headers["vary"].contains("accept-encoding"), "{:?}", answer.headers);
        tags.insert(answer.headers["etag"].clone());
    }
    assert_eq!(tags.len(), 3, "a cache tells the codings apart");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unknown_paths_give_404_and_known_paths_reject_other_methods() {
    let cluster = Cluster::start().await;
    for method in ["GET", "POST", "PUT", "DELETE", "OPTIONS"] {
        for path in ["/api/v1/nothing", "/api/v2/rooms", "/assets/none.js", "/favicon.ico"] {
            let answer = cluster.send(0, method, path, &[], "").await;
            assert_eq!(answer.error(), (404, "no-such-route".into()), "{method} {path}");
        }
    }
    for (path, allowed) in [("/", "GET,HEAD"), ("/icon.svg", "GET,HEAD"), ("/api/v1/submit", "POST")] {
        let answer = cluster.send(0, "DELETE", path, &[], "").await;
        assert_eq!(answer.error(), (405, "wrong-method".into()), "{path}");
        assert_eq!(answer.headers["allow"], allowed, "{path}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_that_a_mail_program_percent_encoded_is_redirected() {
    let cluster = Cluster::start().await;
    for (path, location) in
        [("/%23abc1", "./#abc1"), ("/%2523abc1", "./#abc1"), ("/%23//a.org", "./../../#//a.org")]
    {
        let answer = cluster.get(0, path).await;
        assert_eq!((answer.status, &*answer.headers["location"]), (303, location), "{path}");
    }
    assert_eq!(cluster.get(0, "/%24abc1").await.status, 404);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn proxies_are_told_not_to_buffer_events() {
    let cluster = Cluster::start().await;
    // The head alone is the same, and ends.
    let head = cluster.send(0, "HEAD", "/api/v1/events", &[], "").await;
    assert_eq!(head.headers["content-type"], "text/event-stream");
    assert_eq!(
        (head.headers["x-accel-buffering"].as_str(), head.headers["cache-control"].as_str()),
        ("no", "no-cache")
    );
    cluster.stop().await;
}
