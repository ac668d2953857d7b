//! The routes for any application. `docs/reference/web-api.md` specifies them.

use crate::batch::{self, Batches};
use crate::callers::{self, Callers};
use crate::gateway::Gateway;
use crate::statements::{self, Statements};
use crate::{answers, cluster, confirm, submission, watch};
use outvote_node::{AppRoutes, NodeHandle};

/// Builds the routes for requests, queries and watches. The node itself serves those for blobs.
pub fn routes(handle: &NodeHandle) -> AppRoutes {
    let gateway = Gateway::new(handle, None);
    AppRoutes::new()
        .get("/api/v1/gateway", callers::about(), callers::describe)
        .post("/api/v1/answers", answers::about_long(), callers::answer)
        .post("/api/v1/confirm", confirm::about(), confirm::confirm)
        .post("/api/v1/watch", watch::about(), watch::watch)
        .with_state(Callers::new(&gateway))
        .get("/api/v1/statements", statements::about(), statements::statements)
        .with_state(Statements::new(handle, &gateway).awaiting_quorum())
        .post("/api/v1/submit-batch", batch::about(), batch::submit)
        .with_state(Batches::new(&gateway))
        .post("/api/v1/submit", submission::about(), submission::submit)
        .with_state(gateway)
        .get("/api/v1/cluster", cluster::about(), cluster::cluster)
        .with_state(handle.clone())
}

/// Builds the routes with which a browser learns the committee and reads what the replicas sign:
/// `/api/v1/cluster`, `/api/v1/answers` and `/api/v1/statements`. `query_doc` describes the
/// application's queries in `/openapi.json`.
///
/// Anybody can call these routes, so the application must authenticate its queries itself.
pub fn read_routes(gateway: &Gateway, statements: &Statements, query_doc: &'static str) -> AppRoutes {
    AppRoutes::new()
        .get("/api/v1/answers", answers::about(query_doc), answers::answer)
        .post("/api/v1/answers", answers::about_long(), answers::answer_long)
        .with_state(answers::Answers::new(gateway.handle(), gateway))
        .get("/api/v1/statements", statements::about(), statements::statements)
        .with_state(statements.clone())
        .get("/api/v1/cluster", cluster::about(), cluster::cluster)
        .with_state(gateway.handle().clone())
}
