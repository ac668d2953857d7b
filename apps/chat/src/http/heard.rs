//! `GET /api/v1/heard`: in the demo, streams the protocol messages that this replica receives,
//! which the web app replays in slow motion. The stream also announces a pending reset of the demo.

use super::events::UNBUFFERED;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::IntoResponse;
use axum::response::sse::{Event, KeepAlive, Sse};
use futures_util::{Stream, StreamExt, stream};
use outvote::replica::ApiError;
use outvote::unstable::demo;
use outvote::unstable::demo::{DemoReset, demo_directory};
use outvote::{NodeHandle, Route};
use outvote_operator::unstable::web::extract::{NoParameters, QueryString};
use serde_json::{Value, json};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::{RecvError, TryRecvError};

/// The interval of keep-alive messages, which keep proxies from closing the stream and detect a
/// disconnected browser.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// The maximum number of trace lines per event.
const LINES_AT_ONCE: usize = 256;
/// How often a stream checks whether a reset of the demo has been announced.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) fn about() -> Route {
    let about = "Server-sent events, in a demo only. `heard` has lines of the form `step time_us from to what`, \
            like `outvote sim --trace`. `start-over` is `{by, in_s}` while a reset is scheduled, and \
            `null` afterwards";
    Route::text(about, "text/event-stream")
}

/// Opens the stream. It contains only messages that are received from now on.
pub(crate) async fn heard(
    State(handle): State<NodeHandle>,
    QueryString(NoParameters {}): QueryString<NoParameters>,
) -> Result<impl IntoResponse, ApiError> {
    let lines = demo::heard(&handle).ok_or_else(|| {
        let hint = "this works only in a demo; start one with `outvote demo`";
        ApiError::new(
            StatusCode::FORBIDDEN,
            "not-a-demo",
            "this replica does not publish a trace of its messages",
            hint,
        )
    })?;
    let heard = stream::unfold(lines, |mut lines| async {
        let text = next(&mut lines).await?;
        Some((Some(Event::default().event("heard").data(text)), lines))
    });
    // `None` marks the end of the trace, and ends the merged stream too.
    let events = stream::select(
        heard.chain(stream::iter([None])),
        announcements(demo_directory(handle.home())).map(Some),
    )
    .scan((), |(), event| std::future::ready(event.map(Ok::<_, Infallible>)));
    Ok((UNBUFFERED, Sse::new(events).keep_alive(KeepAlive::new().interval(KEEP_ALIVE))))
}

/// Repeats the announcement of a pending reset, so that newly opened tabs see it, and sends `null`
/// once when it is no longer pending.
fn announcements(directory: PathBuf) -> impl Stream<Item = Event> {
    stream::unfold((directory, false), |(directory, was_announced)| async move {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let request = DemoReset::read(&directory);
            let is_announced = request.is_some();
            if is_announced || was_announced {
                let in_s = |request: &DemoReset| request.wait.as_millis().div_ceil(1000);
                let data =
                    request.map_or(Value::Null, |request| json!({"by": request.by, "in_s": in_s(&request)}));
                let event = Event::default().event("start-over").data(data.to_string());
                return Some((event, (directory, is_announced)));
            }
        }
    })
}

/// Waits for a trace line, and returns it with all other queued lines up to the limit. Lines that a
/// slow listener missed are skipped.
async fn next(lines: &mut Receiver<Arc<str>>) -> Option<String> {
    let mut text = loop {
        match lines.recv().await {
            Ok(line) => break line.to_string(),
            Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return None,
        }
    };
    for _ in 1..LINES_AT_ONCE {
        match lines.try_recv() {
            Ok(line) => {
                text.push('\n');
                text.push_str(&line);
            }
            Err(TryRecvError::Lagged(_)) => {}
            Err(TryRecvError::Empty | TryRecvError::Closed) => break,
        }
    }
    Some(text)
}
