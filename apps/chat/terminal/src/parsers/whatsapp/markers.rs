//! The texts that WhatsApp itself writes into messages. In a language that is not listed here they
//! are imported as part of the message, so nothing is lost.

use super::header::is_direction_mark;

/// The whole text of a deleted message, without the final dot.
const DELETED: [&str; 18] = [
    "This message was deleted",
    "You deleted this message",
    "Diese Nachricht wurde gelöscht",
    "Du hast diese Nachricht gelöscht",
    "Se eliminó este mensaje",
    "Eliminaste este mensaje",
    "Ce message a été supprimé",
    "Vous avez supprimé ce message",
    "Mensagem apagada",
    "Você apagou esta mensagem",
    "Questo messaggio è stato eliminato",
    "Hai eliminato questo messaggio",
    "Dit bericht is verwijderd",
    "Je hebt dit bericht verwijderd",
    "Данное сообщение удалено",
    "Вы удалили данное сообщение",
    "Bu mesaj silindi",
    "Pesan ini dihapus",
];
/// The endings of edited messages.
const EDITED: [&str; 10] = [
    "<This message was edited>",
    "<Diese Nachricht wurde bearbeitet.>",
    "<Se editó este mensaje.>",
    "<Ce message a été modifié>",
    "<Mensagem editada>",
    "<Questo messaggio è stato modificato>",
    "<Dit bericht is bewerkt>",
    "<Сообщение изменено>",
    "<Bu mesaj düzenlendi>",
    "<Pesan ini diedit>",
];
/// How the notices begin that an iPhone attributes to a contact.
const NOTICES: [&str; 5] = [
    "Messages and calls are end-to-end encrypted.",
    "Messages to this chat and calls are now secured",
    "Messages to this group are now secured",
    "Nachrichten und Anrufe sind Ende-zu-Ende-verschlüsselt.",
    "Your security code with ",
];
/// Phrases that stand before the colon of a notice, where a message has its sender.
const NOTICE_PHRASES: [&str; 9] = [
    " created group",
    " created community",
    " changed the subject",
    " changed the group",
    " changed the community",
    " changed this group",
    " changed settings",
    " pinned a message",
    "Your security code with ",
];
/// The stems of "group" and "community" in lower case. The notices about joining a community's
/// group have both before their colon.
const GROUP_WORDS: &str = "group grup groep skupin csoport групп груп ομάδ nhóm kumpulan مجموع گروه گروپ \
                           קבוצ ग्रुप समूह กลุ่ม グループ 그룹 群";
const COMMUNITY_WORDS: &str = "communit communaut comunid comunit komunit społeczno topluluk topluluğ közösség \
                               сообществ спільнот κοινότητ đồng مجتمع انجمن کمیونٹی קהיל कम्युनिटी ชุมชน \
                               คอมมูนิตี้ コミュニティ 커뮤니티 社群";
/// How WhatsApp Web and Desktop call the person who made the export.
pub(super) const EXPORTER_ALIASES: [&str; 8] = ["You", "Du", "Tú", "Vous", "Você", "Tu", "Jij", "Вы"];
/// An iPhone puts this mark before every text that the sender did not type.
pub(super) const GENERATED: char = '\u{200e}';

pub(super) fn is_deleted(text: &str) -> bool {
    DELETED.contains(&text.trim_matches(is_direction_mark).trim_end_matches('.'))
}

pub(in crate::parsers) fn is_known_notice(text: &str) -> bool {
    NOTICES.iter().any(|notice| text.trim_start_matches(is_direction_mark).starts_with(notice))
}

/// Returns true if the text before a line's first colon belongs to a known notice.
pub(super) fn is_start_of_notice(sender: &str) -> bool {
    NOTICE_PHRASES.iter().any(|phrase| sender.contains(phrase))
        || sender.ends_with(" in the community") && sender.contains(" a group ")
}

/// Returns the name before "added" or "removed". Those words occur in notices, but also in the
/// names of contacts, such as "Cousin once removed Bob".
pub(super) fn name_before_verb(sender: &str) -> Option<&str> {
    sender.split_once(" added ").or_else(|| sender.split_once(" removed ")).map(|(name, _)| name)
}

/// Returns true if a sender reads like a sentence, in any language: it is long, and either speaks
/// of a community's group or begins with the name of another sender.
pub(super) fn is_like_sentence(sender: &str, is_sender: impl Fn(&str) -> bool) -> bool {
    let lower = sender.to_lowercase();
    let words = sender.split(' ').count();
    let has = |stems: &str| stems.split(' ').any(|stem| lower.contains(stem));
    // Scripts without spaces take three bytes for a character.
    let is_long = words > 5 || sender.len() > 40;
    let mut names =
        sender.match_indices(' ').take(words.saturating_sub(4).min(8)).map(|(at, _)| &sender[..at]);
    is_long && has(GROUP_WORDS) && has(COMMUNITY_WORDS) || words > 5 && names.any(is_sender)
}

/// The text without the "edited" marker and the invisible characters that WhatsApp added.
pub(super) fn cleaned(text: &str) -> String {
    let text = text.trim_end();
    let unedited = EDITED.iter().find_map(|marker| text.strip_suffix(marker));
    let text = unedited.map_or(text, |text| text.trim_end_matches(is_direction_mark).trim_end());
    // Mentions are written as `@`, U+2068, the name and U+2069.
    let text =
        if text.contains("@\u{2068}") { text.replace(['\u{2068}', '\u{2069}'], "") } else { text.into() };
    if text.starts_with(GENERATED) { text.replace(GENERATED, "") } else { text }
}

/// A sender's name or phone number as people would type it.
pub(super) fn sender_name(sender: &str) -> String {
    let name = sender.replace(is_direction_mark, "").replace('\u{2011}', "-");
    let words: Vec<&str> = name.split_whitespace().collect();
    // A tilde marks a sender who is not in the phone's contacts.
    match &words[..] {
        ["~", name @ ..] if !name.is_empty() => name.join(" "),
        name => name.join(" "),
    }
}
