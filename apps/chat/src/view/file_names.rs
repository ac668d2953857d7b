//! What a file is called in a message. The page has the same rules (`web/src/lib/files.ts`).

/// Characters of a file's name at most.
const NAME_CHARACTERS: usize = 80;
/// Characters of an ending at most.
const ENDING_MAX: usize = 10;
/// The endings that fit a kind of picture, the usual one first.
const ENDINGS: [(&str, &[&str]); 6] = [
    ("image/jpeg", &["jpg", "jpeg", "jfif"]),
    ("image/png", &["png", "apng"]),
    ("image/gif", &["gif"]),
    ("image/webp", &["webp"]),
    ("image/avif", &["avif"]),
    ("image/heic", &["heic", "heif", "hif"]),
];
/// The endings of other pictures.
const OTHER_PICTURES: [&str; 6] = ["tif", "tiff", "bmp", "ico", "jxl", "dng"];

/// The name with the ending that fits this media type. A long one is cut before its ending.
#[must_use]
pub fn file_name(given: &str, media: &str) -> String {
    let name = fitting(given, media);
    let (stem, ending) = name.split_at(ending_at(&name));
    stem.chars().take(NAME_CHARACTERS - ending.len()).chain(ending.chars()).collect()
}

fn fitting(given: &str, media: &str) -> String {
    let (stem, ending) = given.rsplit_once('.').unwrap_or((given, ""));
    let is_among = |endings: &[&str]| endings.iter().any(|one| one.eq_ignore_ascii_case(ending));
    match ENDINGS.iter().find(|(known, _)| *known == media) {
        Some((_, endings)) if !is_among(endings) => {
            let is_of_picture = is_among(&OTHER_PICTURES) || ENDINGS.iter().any(|(_, other)| is_among(other));
            let stem = if is_of_picture { stem } else { given };
            format!("{}.{}", if stem.is_empty() { "picture" } else { stem }, endings[0])
        }
        _ if given.is_empty() => "file".into(),
        _ => given.into(),
    }
}

/// Where a name's ending begins, with the `.tar` of an archive.
fn ending_at(name: &str) -> usize {
    let is_ending = |ending: &str| {
        (1..=ENDING_MAX).contains(&ending.len()) && ending.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    let split = |name: &str| name.rfind('.').filter(|at| *at > 0 && is_ending(&name[at + 1..]));
    let Some(at) = split(name) else { return name.len() };
    split(&name[..at]).filter(|tar| name[*tar..at].eq_ignore_ascii_case(".tar")).unwrap_or(at)
}
