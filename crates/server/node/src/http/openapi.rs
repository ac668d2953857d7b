//! Generates `/openapi.json` from the routes' descriptions.

use super::routes::Documented;
use super::schema;
use serde_json::{Map, Value, json};

/// The OpenAPI description of a route's parameters, request body and response.
#[derive(Clone, Debug)]
pub struct Route {
    summary: &'static str,
    parameters: Vec<Value>,
    /// The request body's media type and schema.
    body: Option<(&'static str, Value)>,
    media_type: &'static str,
    answer: Value,
}

impl Route {
    /// Describes a route whose JSON response has the schema `answer` (see [`super::schema`]). The
    /// route has no parameters until you add them.
    #[must_use]
    pub fn new(summary: &'static str, answer: Value) -> Self {
        Self { summary, parameters: Vec::new(), body: None, media_type: "application/json", answer }
    }

    /// Describes a route that responds with text of the given media type.
    #[must_use]
    pub fn text(summary: &'static str, media_type: &'static str) -> Self {
        Self { media_type, ..Self::new(summary, schema::text()) }
    }

    /// Describes a path parameter that is a string.
    #[must_use]
    pub fn path(self, name: &'static str, about: &'static str) -> Self {
        self.path_of(name, about, schema::text())
    }

    /// Describes a path parameter with the schema `shape`.
    #[must_use]
    pub fn path_of(self, name: &'static str, about: &'static str, shape: Value) -> Self {
        self.parameter("path", name, about, shape, true)
    }

    /// Describes an optional query parameter.
    #[must_use]
    pub fn query(self, name: &'static str, about: &'static str, shape: Value) -> Self {
        self.parameter("query", name, about, shape, false)
    }

    /// Describes a required query parameter.
    #[must_use]
    pub fn required_query(self, name: &'static str, about: &'static str, shape: Value) -> Self {
        self.parameter("query", name, about, shape, true)
    }

    /// Describes a JSON request body with the schema `shape`.
    #[must_use]
    pub fn body(self, shape: Value) -> Self {
        Self { body: Some(("application/json", shape)), ..self }
    }

    /// Describes a request body of raw bytes.
    #[must_use]
    pub fn binary_body(self) -> Self {
        Self { body: Some((super::blobs::MEDIA_TYPE, schema::text())), ..self }
    }

    /// Describes a required request header.
    pub(super) fn required_header(self, name: &'static str, about: &'static str, shape: Value) -> Self {
        self.parameter("header", name, about, shape, true)
    }

    fn parameter(mut self, place: &str, name: &str, about: &str, shape: Value, is_required: bool) -> Self {
        self.parameters.push(json!({
            "in": place, "name": name, "description": about, "required": is_required, "schema": shape,
        }));
        self
    }

    fn in_json(&self) -> Value {
        let error = json!({"$ref": "#/components/responses/Error"});
        let answer = json!({
            "description": "done", "content": {self.media_type: {"schema": self.answer}},
        });
        let mut route = json!({
            "summary": self.summary, "parameters": self.parameters,
            "responses": {"200": answer, "4XX": error, "5XX": error},
        });
        if let Some((media_type, body)) = &self.body {
            route["requestBody"] = json!({"required": true, "content": {*media_type: {"schema": body}}});
        }
        route
    }
}

/// Returns the schema that all error responses share.
fn error() -> Value {
    let words = [("code", schema::text()), ("message", schema::text()), ("hint", schema::text())];
    schema::object(&[("error", schema::object(&words))])
}

/// Builds the OpenAPI 3.1 document for `routes`.
pub(crate) fn document(routes: &[Documented]) -> Value {
    let mut paths = Map::new();
    for Documented { path, method, route } in routes {
        let entry = paths.entry(*path).or_insert_with(|| json!({}));
        entry[*method] = route.in_json();
    }
    json!({
        "openapi": "3.1.0",
        "info": {"title": "Outvote", "version": env!("CARGO_PKG_VERSION")},
        "paths": paths,
        "components": {
            "responses": {"Error": {
                "description": "What failed and how to fix it: `code` is for programs, and the other fields are for \
                        people",
                "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Error"}}},
            }},
            "schemas": {"Error": error()},
        },
    })
}
