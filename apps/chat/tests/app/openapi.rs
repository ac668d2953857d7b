//! Checks `/openapi.json` against four real replicas: every documented route behaves as described,
//! and no other route exists.

use crate::cluster::{Cluster, Person, Response, submission};
use crate::marks;
use outvote_chat::{Access, ChatOperation, ChatQuestion, ReadMark};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;

const METHODS: [&str; 5] = ["get", "post", "put", "patch", "delete"];

/// A route as the document has it.
struct Served {
    path: String,
    method: String,
    about: Value,
}

fn served(document: &Value) -> Vec<Served> {
    let paths = document["paths"].as_object().unwrap();
    let routes = paths.iter().flat_map(|(path, methods)| {
        methods.as_object().unwrap().iter().map(|(method, about)| Served {
            path: path.clone(),
            method: method.clone(),
            about: about.clone(),
        })
    });
    routes.collect()
}

impl Served {
    /// The blob routes need a reservation and a signed query. The `outvote` crate tests them.
    fn is_about_blobs(&self) -> bool {
        self.path.starts_with("/api/v1/blobs/")
    }

    /// The parameters of the query or of the path, by name.
    fn parameters(&self, place: &str) -> BTreeSet<String> {
        let all = self.about["parameters"].as_array().unwrap();
        let here = all.iter().filter(|parameter| parameter["in"] == place);
        here.map(|parameter| parameter["name"].as_str().unwrap().into()).collect()
    }

    fn fields_of_the_body(&self) -> BTreeSet<String> {
        let schema = &self.about["requestBody"]["content"]["application/json"]["schema"];
        schema["properties"].as_object().into_iter().flatten().map(|(name, _)| name.clone()).collect()
    }

    /// The media type and the shape of its answer.
    fn answer(&self) -> (&str, &Value) {
        let content = self.about["responses"]["200"]["content"].as_object().unwrap();
        let (kind, content) = content.iter().next().unwrap();
        (kind, &content["schema"])
    }

    /// The path of something that is there.
    fn example(&self, key: &str) -> String {
        self.path.replace("{room}", "lobby").replace("{name}", "ada").replace("{key}", key)
    }
}

fn number(value: &Value) -> Option<i128> {
    value.as_i64().map(i128::from).or(value.as_u64().map(i128::from))
}

/// Returns true if a text matches one of the patterns that the document uses. Each is a prefix and
/// hexadecimal digits, which may have to come in pairs or in a fixed number.
fn is_hexadecimal(text: &str, pattern: &str) -> bool {
    let Some(text) = text.strip_prefix(&pattern[1..pattern.find(['(', '[']).unwrap()]) else { return false };
    let is_digit =
        |byte: u8| byte.is_ascii_hexdigit() && (pattern.contains("A-F") || !byte.is_ascii_uppercase());
    let has_length = match pattern.split(['{', '}']).nth(1) {
        Some("2") => text.len().is_multiple_of(2),
        count => count.is_none_or(|count| count == text.len().to_string()),
    };
    text.bytes().all(is_digit) && has_length
}

/// What is wrong with a value of this shape, if anything. These are the words of JSON Schema that
/// the document uses.
fn misfit(value: &Value, schema: &Value) -> Option<String> {
    for (word, enough) in [("anyOf", 1), ("oneOf", 1)] {
        if let Some(shapes) = schema[word].as_array() {
            let fits = shapes.iter().filter(|shape| misfit(value, shape).is_none()).count();
            return (fits != enough).then(|| format!("{value} fits {fits} of {schema}"));
        }
    }
    if let Some(words) = schema["enum"].as_array()
        && !words.contains(value)
    {
        return Some(format!("{value} is none of {words:?}"));
    }
    match schema["type"].as_str().unwrap_or_else(|| panic!("a shape has a type: {schema}")) {
        "object" => {
            let Some(fields) = value.as_object() else {
                return Some(format!("{value} is no object"));
            };
            let shapes = schema["properties"].as_object().unwrap();
            let missing = schema["required"]
                .as_array()
                .unwrap()
                .iter()
                .find(|name| !fields.contains_key(name.as_str().unwrap()));
            if let Some(missing) = missing {
                return Some(format!("{missing} is missing in {value}"));
            }
            fields.iter().find_map(|(name, field)| match shapes.get(name) {
                Some(shape) => misfit(field, shape),
                None => {
                    (schema["additionalProperties"] == false).then(|| format!("{name} is documented nowhere"))
                }
            })
        }
        "array" => value.as_array().map_or_else(
            || Some(format!("{value} is no list")),
            |items| items.iter().find_map(|item| misfit(item, &schema["items"])),
        ),
        kind => {
            let fits = match kind {
                "string" => value.as_str().is_some_and(|text| {
                    schema["pattern"].as_str().is_none_or(|pattern| is_hexadecimal(text, pattern))
                }),
                "integer" => number(value).is_some_and(|value| {
                    let least = number(&schema["minimum"]);
                    let most = number(&schema["maximum"]);
                    least.is_none_or(|least| least <= value) && most.is_none_or(|most| value <= most)
                }),
                "boolean" => value.is_boolean(),
                "null" => value.is_null(),
                other => panic!("no type of ours: {other}"),
            };
            (!fits).then(|| format!("{value} is no {kind}"))
        }
    }
}

/// Who said something, and where it stands.
async fn someone_says_something(cluster: &Cluster) -> (Person, String) {
    let mut ada = Person::new();
    ada.does(cluster, 0, ChatOperation::Register { name: "ada".into() }).await;
    ada.does(cluster, 0, ChatOperation::CreateRoom { room: "lobby".into(), access: Access::Public }).await;
    let posted =
        ada.does(cluster, 0, ChatOperation::Post { room: "lobby".into(), text: "hello".into() }).await;
    let answer = &posted["answer"];
    let place = format!("sequence={}&position={}", answer["sequence"], answer["position"]);
    // Whatever is asked of this replica from now on has something to show.
    cluster
        .get_until(0, "/api/v1/rooms/lobby/messages", |page| page.status == 200 && page.json()["next"] == 1)
        .await;
    (ada, place)
}

/// Asks a route for what it is there for.
async fn ask(cluster: &Cluster, route: &Served, ada: &mut Person, place: &str) -> Response {
    let path = route.example(&ada.public().to_hex());
    if route.method == "get" {
        let query = match route.path.as_str() {
            "/api/v1/receipts" => format!("?{place}"),
            "/api/v1/receipt-pages" => {
                let entries = crate::signed_answers::entries("lobby", None, 10);
                format!("?question={}", ada.signed_query(cluster, &entries))
            }
            // Which rules hold.
            "/api/v1/ask" | "/api/v1/answers" => "?question=08".into(),
            "/api/v1/unconfirmed" | "/api/v1/marks" => {
                format!("?question={}", crate::unconfirmed::own_rooms(cluster, ada))
            }
            _ => String::new(),
        };
        return cluster.get(0, &format!("{path}{query}")).await;
    }
    let body = match route.path.as_str() {
        "/api/v1/unconfirmed" => {
            let mut bob = Person::new();
            bob.does(cluster, 0, ChatOperation::Register { name: "newcomer".into() }).await;
            let path = format!("/api/v1/identities/{}", bob.public().to_hex());
            cluster.get_until(0, &path, |identity| identity.status == 200).await;
            submission(&bob.sign(cluster, &ChatOperation::Join { room: "lobby".into() }))
        }
        "/api/v1/submit" => {
            submission(&ada.sign(cluster, &ChatOperation::Post { room: "lobby".into(), text: "more".into() }))
        }
        "/api/v1/ask" | "/api/v1/answers" => json!({"question": "08"}),
        "/api/v1/traitor" => json!({"replica": 3, "behaviour": "honest"}),
        "/api/v1/marks" => json!({"mark": marks::signed(cluster, ada, &marks::mark(ada, "lobby", 1))}),
        "/api/v1/keep-chat" => json!({}),
        "/api/v1/seen" => crate::push::seen_body(cluster, ada, 0, false),
        // These replicas have no `outvote demo` above them that would do it.
        "/api/v1/start-over" => {
            let mark = ReadMark { room: "lobby".into(), next: (1 << 53) - 1 };
            json!({"question": ada.signed_query(cluster, &ChatQuestion::Summary { mark })})
        }
        other => panic!("{other} is new: say here what it takes"),
    };
    let schema = &route.about["requestBody"]["content"]["application/json"]["schema"];
    assert_eq!(misfit(&body, schema), None, "{}", route.path);
    cluster.post(0, &path, &body).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_documented_route_answers_as_documented() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, place) = someone_says_something(&cluster).await;
    let routes = served(&cluster.get_json(0, "/openapi.json").await);
    assert!(routes.len() >= 18, "the node's own and the chat's");
    for route in routes.iter().filter(|route| !route.is_about_blobs()) {
        let name = format!("{} {}", route.method, route.path);
        let (kind, schema) = route.answer();
        if kind == "text/event-stream" {
            // It never ends; that an event comes says that it is served.
            let event = match route.path.as_str() {
                "/api/v1/heard" => "heard",
                "/api/v1/live" => "statements",
                _ => "status",
            };
            assert!(!cluster.listen_at(0, &route.path).await.next(event).await.is_empty(), "{name}");
            continue;
        }
        let response = ask(&cluster, route, &mut ada, &place).await;
        assert_eq!(response.status, 200, "{name}: {}", String::from_utf8_lossy(&response.body));
        assert!(response.headers["content-type"].starts_with(kind), "{name}: {:?}", response.headers);
        if kind == "application/json" {
            assert_eq!(misfit(&response.json(), schema), None, "{name}");
        }
    }
    cluster.stop().await;
}

// Faults: F-M12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_reject_undocumented_input_and_errors_have_the_documented_shape() {
    let cluster = Cluster::start().await;
    let document = cluster.get_json(0, "/openapi.json").await;
    let shape = &document["components"]["schemas"]["Error"];
    let key = "00".repeat(32);
    for route in served(&document) {
        let name = format!("{} {}", route.method, route.path);
        let path = route.example(&key);
        let in_braces = route.path.split('{').skip(1).map(|part| part.split('}').next().unwrap().to_string());
        assert_eq!(route.parameters("path"), in_braces.collect(), "{name}");
        for method in METHODS {
            if document["paths"][&route.path][method].is_object() {
                continue;
            }
            let refused = cluster.send(0, &method.to_uppercase(), &path, &[], "").await;
            assert_eq!(refused.status, 405, "{method} {path}");
            assert_eq!(misfit(&refused.json(), shape), None, "{method} {path}");
        }
        // A route that rejects unknown names lists the known ones, and the document must have
        // exactly these.
        let (refused, documented) = if route.method == "post" {
            (cluster.post(0, &path, &json!({"nonsense": 1})).await, route.fields_of_the_body())
        } else {
            (cluster.get(0, &format!("{path}?nonsense=1")).await, route.parameters("query"))
        };
        let message =
            if refused.status == 400 { refused.json()["error"]["message"].clone() } else { Value::Null };
        match message.as_str().and_then(|message| message.rsplit_once(", expected")) {
            Some((_, known)) => {
                let known: BTreeSet<String> = known.split('`').skip(1).step_by(2).map(String::from).collect();
                assert_eq!(documented, known, "{name}");
                assert_eq!(misfit(&refused.json(), shape), None, "{name}");
            }
            // A route that looks at no query has none to document.
            None => {
                assert_eq!(documented, BTreeSet::new(), "{name}: {}", String::from_utf8_lossy(&refused.body))
            }
        }
    }
    cluster.stop().await;
}

/// Values of this shape at its edges, and values just beyond them. Any text is a text.
fn edges(schema: &Value) -> (Vec<String>, Vec<String>) {
    if schema["type"] == "integer" {
        let least = number(&schema["minimum"]).unwrap();
        let most = number(&schema["maximum"]).unwrap();
        return (
            [least, most].map(|edge| edge.to_string()).into(),
            [least - 1, most + 1].map(|edge| edge.to_string()).into(),
        );
    }
    match schema["pattern"].as_str().filter(|pattern| pattern.contains("{64}")) {
        Some(_) => (["0", "F"].map(|digit| digit.repeat(64)).into(), ["0".repeat(63), "g".repeat(64)].into()),
        None => (Vec::new(), Vec::new()),
    }
}

/// Sends texts of many forms for each encoded input. The document must allow exactly the forms that
/// the route can decode, whatever the route then makes of the bytes.
async fn check_encoded_inputs(cluster: &Cluster, route: &Served) -> usize {
    let fields = &route.about["requestBody"]["content"]["application/json"]["schema"]["properties"];
    let parameters = route.about["parameters"].as_array().unwrap();
    let input = ["question", "challenge", "seen", "Authorization"].into_iter().find_map(|name| {
        let parameter = parameters.iter().find(|parameter| parameter["name"] == name);
        Some((name, parameter.map(|parameter| &parameter["schema"]).or(fields.get(name))?))
    });
    let Some((name, schema)) = input else { return 0 };
    let path = route.path.replace("{id}", &"0".repeat(88)).replace("{chunk}", "0");
    let path = path.replace("{key}", &"0".repeat(64));
    for mut text in ["f".into(), "zz".into(), "fF".into(), "fF".repeat(16), "fF".repeat(105)] {
        let response = if name == "Authorization" {
            text.insert_str(0, "Query ");
            cluster.send(0, &route.method.to_uppercase(), &path, &[(name, &text)], "").await
        } else if route.method == "post" {
            cluster.post(0, &path, &json!({name: text})).await
        } else {
            let others = if path == "/api/v1/receipts" { "&sequence=0&position=0" } else { "" };
            cluster.get(0, &format!("{path}?{name}={text}{others}")).await
        };
        let body = String::from_utf8_lossy(&response.body);
        let is_malformed = body.contains(&format!("\"{name}: ")) || body.contains("header is malformed");
        assert_eq!(is_malformed, misfit(&json!(text), schema).is_some(), "{path} with {text}: {body}");
    }
    1
}

// Faults: F-M12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_openapi_document_lists_exactly_the_rejections() {
    let cluster = Cluster::start().await;
    someone_says_something(&cluster).await;
    let routes = served(&cluster.get_json(0, "/openapi.json").await);
    let mut asked = Vec::new();
    for route in routes.iter().filter(|route| route.method == "get" && !route.is_about_blobs()) {
        for parameter in route.about["parameters"].as_array().unwrap() {
            let name = parameter["name"].as_str().unwrap();
            let (taken, refused) = edges(&parameter["schema"]);
            let of_path = |value: &str| route.path.replace(&format!("{{{name}}}"), value);
            // A stream has no end, and a receipt is looked for a while.
            let is_short = !["/api/v1/events", "/api/v1/receipts"].contains(&route.path.as_str());
            let taken = taken.into_iter().filter(|_| is_short).map(|value| (value, false));
            for (value, is_refused) in taken.chain(refused.into_iter().map(|value| (value, true))) {
                let others = match route.path.as_str() {
                    "/api/v1/receipts" => "&sequence=0&position=0",
                    "/api/v1/answers" => "&question=08",
                    _ => "",
                };
                let others = others.replace(&format!("&{name}=0"), "");
                let path = if parameter["in"] == "path" {
                    of_path(&value)
                } else {
                    format!("{}?{name}={value}{others}", route.path)
                };
                asked.push((path.replace("{room}", "lobby"), is_refused));
            }
        }
    }
    assert!(asked.len() > 40, "{asked:?}");
    for (path, is_refused) in asked {
        let answer = cluster.get(0, &path).await;
        assert_eq!(answer.status == 400, is_refused, "{path}: {}", String::from_utf8_lossy(&answer.body));
    }
    let mut checked = 0;
    for route in &routes {
        checked += check_encoded_inputs(&cluster, route).await;
    }
    assert!(checked >= 16, "only {checked} routes have encoded inputs");
    let traitor = routes.iter().find(|route| route.path == "/api/v1/traitor").unwrap();
    let fields = &traitor.about["requestBody"]["content"]["application/json"]["schema"]["properties"];
    assert_eq!(fields["replica"]["maximum"], 3);
    // The refusal names the words that there are.
    let refused =
        cluster.post(0, "/api/v1/traitor", &json!({"replica": 3, "behaviour": "no-such"})).await.json();
    let words: Vec<&str> =
        fields["behaviour"]["enum"].as_array().unwrap().iter().map(|word| word.as_str().unwrap()).collect();
    assert!(refused["error"]["message"].as_str().unwrap().ends_with(&words.join(", ")), "{refused}");
    cluster.stop().await;
}

/// Routes are registered with their descriptions in one place. A route that is registered elsewhere
/// would be undocumented.
#[test]
fn every_route_is_registered_with_its_description() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut makers = Vec::new();
    let mut folders = vec![root.join("src/http"), root.join("../../crates/server/node/src/http")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let text = std::fs::read_to_string(&path).unwrap();
            let is_maker = [".route(", ".route_service(", ".nest(", ".nest_service("]
                .iter()
                .any(|call| text.contains(call));
            makers.extend(is_maker.then(|| path.file_name().unwrap().to_string_lossy().into_owned()));
        }
    }
    assert_eq!(makers, ["routes.rs"]);
}
