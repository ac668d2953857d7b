//! An axum server that runs a replica, and serves the page and the web API.

use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::{Router, routing::get};
use outvote::replica::start_single;
use outvote::{Application, Node, NodeDir, NodeError, NodeHandle};
use outvote_operator::web_api;
use std::error::Error;
use std::net::SocketAddr;
#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

/// The host name at which users open the page. Their keys belong to it, so it must never change.
pub(crate) const HOST: &str = "localhost";
/// The operator commands use this replica directory by default.
const HOME: &str = "board-data";
/// Each file's route, path and media type. A larger site would use `ServeDir` from `tower-http`.
const FILES: [(&str, &str, &str); 4] = [
    ("/", "web/index.html", "text/html"),
    ("/main.js", "web/main.js", "text/javascript"),
    ("/types.js", "web/types.js", "text/javascript"),
    ("/outvote-client.js", "web/outvote-client.js", "text/javascript"),
];

/// Runs the web server, with a replica inside it.
#[derive(clap::Args)]
pub(crate) struct Serve {
    /// The local address of the web server.
    #[arg(long, default_value = "127.0.0.1:3000")]
    listen: SocketAddr,
    /// Runs a member of a cluster that `gather` has formed, instead of a single replica.
    #[arg(long)]
    member: bool,
}

impl Serve {
    #[tokio::main]
    pub(crate) async fn run(self, application: impl Application) -> Result<(), Box<dyn Error>> {
        // `stop` saves the state, so the next release does not have to execute old commands again.
        if self.member {
            let mut replica = Node::open(NodeDir::new(HOME), application)?.start().await?;
            let result = self.serve(replica.handle().clone(), replica.failure()).await;
            replica.stop().await;
            result
        } else {
            let mut replica = start_single(HOME, application).await?;
            let result = self.serve(replica.handle().clone(), replica.failure()).await;
            replica.stop().await;
            result
        }
    }

    /// Serves browsers until the process is asked to stop, or the replica fails.
    async fn serve(
        &self,
        replica: NodeHandle,
        failure: impl Future<Output = NodeError>,
    ) -> Result<(), Box<dyn Error>> {
        let app = page().merge(web_api(&replica, &[HOST]));
        #[cfg(unix)]
        let mut terminate = signal(SignalKind::terminate())?;
        #[cfg(windows)]
        let mut terminate = tokio::signal::windows::ctrl_close()?;
        let listener = tokio::net::TcpListener::bind(self.listen).await?;
        println!("Serving http://{HOST}:{}", listener.local_addr()?.port());
        // A graceful shutdown would wait for the streams of open pages, which reconnect anyway.
        tokio::select! {
            result = axum::serve(listener, app.into_make_service_with_connect_info::<SocketAddr>()) => result?,
            error = failure => return Err(error.into()),
            result = tokio::signal::ctrl_c() => result?,
            _ = terminate.recv() => {}
        }
        Ok(())
    }
}

fn page() -> Router {
    FILES.into_iter().fold(Router::new(), |router, (route, path, media_type)| {
        // A reload must fetch the new `types.js` after an upgrade or a recovery.
        let headers = [(CONTENT_TYPE, media_type), (CACHE_CONTROL, "no-cache")];
        let file = move || async move {
            std::fs::read(path).map(|bytes| (headers, bytes)).map_err(|_| axum::http::StatusCode::NOT_FOUND)
        };
        router.route(route, get(file))
    })
}
