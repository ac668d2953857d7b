//! Converts a rich message, which consists of blocks such as headings, lists and tables, to text.
//!
//! Each function fails with the type of the first element that it does not know, so that no message
//! is imported with a part missing.

use serde_json::Value;

type Converted = Result<String, String>;

/// Converts the value of a message's `rich_message` field.
pub(super) fn text_of(message: &Value) -> Converted {
    let text = blocks(message["blocks"].as_array().ok_or("rich_message")?)?;
    Ok(if message["part"] == true {
        format!("{text}\n[the rest is not included in the export]")
    } else {
        text
    })
}

fn blocks(blocks: &[Value]) -> Converted {
    lines(blocks.iter().map(block))
}

fn block(value: &Value) -> Converted {
    let kind = kind_of(value);
    let field = |name: &str| inline(&value[name]);
    let list = |name: &str| elements(&value[name]);
    let body = match kind {
        "heading" | "paragraph" | "footer" | "thinking" | "code" | "quote" | "details" => content(value)?,
        "author_date" => words([field("author")?, field("date")?]),
        "divider" => "---".into(),
        "anchor" => String::new(),
        "math" => field("formula")?,
        "list" => lines(list("items").iter().enumerate().map(|(at, item)| list_item(value, at, item)))?,
        "table" => lines(list("rows").iter().map(|row| row_of(&row["cells"])))?,
        "button_row" => row_of(&value["buttons"])?,
        "cover" => block(&value["block"])?,
        "collage" | "slideshow" => blocks(list("items"))?,
        "photo" | "video" | "audio" | "file" => placeholder(kind, field("file_name")?),
        "embed" | "embed_post" => lines([Ok(placeholder("link", field("url")?)), content(value)])?,
        "channel" => placeholder(kind, inline(&value["channel"]["title"])?),
        "related_articles" => lines(
            list("articles").iter().map(|one| Ok(words([inline(&one["title"])?, inline(&one["url"])?]))),
        )?,
        "map" | "input_map" => {
            let point = value["geo"]["latitude"].as_f64().zip(value["geo"]["longitude"].as_f64());
            placeholder("location", point.map(|(north, east)| format!("{north}, {east}")).unwrap_or_default())
        }
        _ => return Err(kind.into()),
    };
    lines([field("title"), Ok(body), field("caption"), inline(&value["caption"]["credit"])])
}

/// Converts an element that holds either a text or further blocks.
fn content(value: &Value) -> Converted {
    lines([inline(&value["text"]), blocks(elements(&value["blocks"]))])
}

fn list_item(list: &Value, at: usize, item: &Value) -> Converted {
    let count = elements(&list["items"]).len() as i64;
    let at = at as i64;
    let (first, step) = if list["reversed"] == true { (count, -at) } else { (1, at) };
    let number =
        item["value"].as_i64().unwrap_or(list["start"].as_i64().unwrap_or(first).saturating_add(step));
    let bullet = match item["num"].as_str() {
        _ if list["kind"] != "ordered" => "-".into(),
        Some(label) => format!("{}.", label.trim_end_matches('.')),
        None => format!("{number}."),
    };
    let task = match item["task_state"].as_str() {
        Some("checked") => "[x]",
        Some("unchecked") => "[ ]",
        _ => "",
    };
    Ok(words([bullet, task.into(), content(item)?.replace('\n', "\n  ")]))
}

fn row_of(cells: &Value) -> Converted {
    let cells: Result<Vec<_>, _> = elements(cells).iter().map(|cell| inline(&cell["text"])).collect();
    Ok(cells?.join(" | "))
}

/// Converts formatted text. As in ordinary messages, only the targets of links are kept.
fn inline(value: &Value) -> Converted {
    let text = match (value, kind_of(value)) {
        (Value::Null, _) | (_, "empty") => return Ok(String::new()),
        (Value::String(text), _) => return Ok(text.clone()),
        (Value::Array(parts), _) => return parts.iter().map(inline).collect(),
        (_, "inline_image") => return Ok("[image]".into()),
        (_, "math") => return inline(&value["source"]),
        (_, kind) => inline(value.get("text").ok_or(kind)?)?,
    };
    let target = ["href", "email", "phone"].iter().find_map(|name| value[*name].as_str());
    Ok(match target {
        Some(target) if target != text => format!("{text} ({target})"),
        _ => text,
    })
}

fn kind_of(value: &Value) -> &str {
    value["type"].as_str().unwrap_or("unknown")
}

fn elements(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn placeholder(kind: &str, detail: String) -> String {
    format!("[{}]", words([kind.into(), detail]))
}

fn words(parts: impl IntoIterator<Item = String>) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

fn lines(parts: impl IntoIterator<Item = Converted>) -> Converted {
    let mut parts = parts.into_iter().collect::<Result<Vec<_>, _>>()?;
    parts.retain(|part| !part.is_empty());
    Ok(parts.join("\n"))
}
