//! Polls, display names, read marks and typing in `outvote chat tui`.

use super::{BEN, Group};
use outvote_testkit::{PATIENCE, Terminal, until, until_is};

// G85, U28, U35
pub(super) fn the_full_screen_view_shows_polls_readers_and_typists(group: &Group) {
    let arguments = ["chat", "tui", "--home", "net", "--as", "cy", "--room", "plans"];
    let mut terminal = Terminal::start(&group.stage, Some((40, 140)), &arguments);
    terminal.until_shown("2. [1 vote] No: ben");
    terminal.type_in("/poll 'Cake or pie?' Cake Pie --places 2=1\r");
    terminal.until_shown("2. [0 of 1 place] Pie");
    let ben = group.client(BEN);
    let poll = until("Ben has the poll", PATIENCE, || {
        let last = group.runtime.block_on(ben.history("plans", 1)).unwrap().pop()?;
        last.text().contains("Cake").then(|| last.index())
    });
    terminal.type_in(&format!("/vote {poll} pie\r"));
    let shown = terminal.until_shown("2. [1 of 1 place] Pie: cy");
    assert!(!shown.contains("Update your app") && !shown.contains('\u{1f5f3}'), "{shown}");

    group.text(BEN, &["profile", "--display-name", "Benjamin"]);
    group.runtime.block_on(ben.mark_read("plans", poll)).unwrap();
    until("the screen shows the reader and the typist", PATIENCE, || {
        // Typing ends unless it is announced again.
        group.runtime.block_on(ben.set_typing("plans", true)).unwrap();
        let shown = terminal.shown();
        ["read by Benjamin (@ben)", "typing: Benjamin (@ben)"]
            .iter()
            .all(|line| shown.contains(line))
            .then_some(())
    });
    let last = group.runtime.block_on(ben.send("plans", "bye")).unwrap();
    until_is(&["cy"], || {
        terminal.type_in("a");
        group.runtime.block_on(ben.typists("plans")).unwrap()
    });
    until_is(&["cy"], || {
        // This terminal reports no focus, so only a key press shows that Cy is watching.
        terminal.type_in("a");
        group.runtime.block_on(ben.readers("plans", last)).unwrap()
    });
    terminal.type_in("\u{15}\u{3}");
    assert_eq!(terminal.ended(), Some(0));
    group.text(BEN, &["profile", "--remove-display-name"]);
}
