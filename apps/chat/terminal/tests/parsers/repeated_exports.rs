//! A later export of the same chat adds only its new messages, however the old ones have changed.

use outvote_chat_terminal::parsers::{Differences, Posted, WhatsAppChat};

const FIRST: &str = "14.12.25, 20:01 - Rose: who comes?\n\
                     14.12.25, 20:02 - +44 7700: <Media omitted>\n\
                     14.12.25, 21:02 - +44 7700: <Media omitted>\n\
                     14.12.25, 21:03 - Rose: thanks, @447700\n\
                     14.12.25, 23:30 - +44 7700: ok\n";

/// Imports `first`, and returns the new messages of `later`.
fn new_after(first: &str, later: &str) -> (Vec<String>, Differences) {
    let read = |export: &str| WhatsAppChat::read(export, "chat.txt", None, 100).unwrap().messages;
    let mut room = Posted::default();
    for message in read(first) {
        room.add_imported(&message.nick, &message.text, message.time.as_wall().unwrap().0);
    }
    let (new, differences) = room.new_of_export(read(later));
    (new.iter().map(|message| format!("{}: {}", message.nick, message.text)).collect(), differences)
}

#[test]
fn old_messages_are_recognised_with_other_names_texts_and_time_zones() {
    let renamed = FIRST.replace("+44 7700", "Tom").replace("@447700", "@Tom");
    let with_media = FIRST.replace("<Media omitted>", "IMG-1.jpg (file attached)");
    let travelled = |export: &str| {
        export.replace("14.12.25, 23:", "15.12.25, 00:").replace(" 21:", " 22:").replace(" 20:", " 21:")
    };
    for (later, renames, shifted, changed) in [
        (renamed.clone(), 1, 0, 1),
        (renamed.replace("Rose", "Rose Oak"), 2, 0, 1),
        (with_media, 0, 0, 2),
        (travelled(FIRST), 0, 5, 0),
        (travelled(&renamed), 1, 5, 1),
    ] {
        let (new, differences) = new_after(FIRST, &format!("{later}21.12.25, 09:00 - Mia: lovely\n"));
        assert_eq!(new, ["Mia: lovely"], "{later}");
        let counts = (differences.renamed.len(), differences.shifted, differences.changed);
        assert_eq!(counts, (renames, shifted, changed), "{later}");
    }
}

#[test]
fn messages_that_only_resemble_old_ones_are_new() {
    let grown = format!("{FIRST}14.12.25, 23:30 - Mia: ok\n14.12.25, 23:30 - +44 7700: and wine\n");
    assert_eq!(new_after(FIRST, &grown).0, ["Mia: ok", "+44 7700: and wine"]);
    for other in [
        "14.12.25, 23:30 - Mia: ok\n",
        "14.12.25, 23:30 - +44 7700: and wine\n",
        "14.12.25, 21:01 - Rose: who comes?\n",
        "15.12.25, 20:01 - Rose: who comes?\n15.12.25, 23:30 - +44 7700: ok\n",
    ] {
        assert_eq!(new_after(FIRST, other).0.len(), other.lines().count(), "{other}");
    }
}

#[test]
fn a_file_that_was_split_within_one_second_loses_nothing() {
    let first = "[14.12.25, 20:01:03] Rose: look\n[14.12.25, 20:01:07] Rose: one\n";
    assert_eq!(new_after(first, "[14.12.25, 20:01:07] Rose: two\n").0, ["Rose: two"]);
    assert_eq!(new_after(first, &first.replace("one", "edited")).0, [""; 0]);
}

#[test]
fn messages_that_an_earlier_version_dated_43_years_late_are_recognised() {
    let new = new_after("14.11.2068, 20:01 - Mali: hi\n", "14/11/68 20:01 - Mali: hi\n").0;
    assert_eq!(new, [""; 0]);
}
