//! Tests `outvote chat tui` in a pseudo-terminal, against a live cluster.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, Terminal, history, is_last, kill, until, until_is};

fn demo_with_a_lobby() -> Demo {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&["ben", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public", "--as", "ben"]);
    demo.done(&["chat", "create", "kitchen", "--public", "--as", "ben"]);
    demo
}

fn tui(demo: &Demo, size: Option<(u16, u16)>, more: &[&str]) -> Terminal {
    let arguments = ["chat", "tui", "--home", "demo"];
    Terminal::start(&demo.stage, size, &[&arguments, more].concat())
}

fn ben_sends(demo: &Demo, room: &str, text: &str) {
    demo.done(&["chat", "send", room, text, "--as", "ben"]);
}

/// Returns the row of the screen that contains this text.
fn row<'a>(screen: &'a str, what: &str) -> Option<&'a str> {
    screen.lines().find(|line| line.contains(what))
}

/// Returns the number of the view that has a leader, as shown on the screen.
fn view_led(screen: &str) -> Option<u64> {
    let (_, rest) = screen.split_once(" leads view ")?;
    rest.split(|character: char| !character.is_ascii_digit()).next()?.parse().ok()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_full_screen_view_shows_and_sends_messages_and_restores_the_terminal() {
    let demo = demo_with_a_lobby();
    ben_sends(&demo, "lobby", "was here before");
    let mut terminal = tui(&demo, Some((30, 120)), &["--as", "ada", "--room", "lobby"]);
    let first = terminal.until_shown("was here before");
    assert!(terminal.is_taken(), "{first}");
    terminal.until_screen("rooms and replicas", |shown| {
        ["lobby", "kitchen", " leads view "].iter().all(|word| shown.contains(word))
    });

    // A typed message is sent, committed, and then shown like any other.
    terminal.type_in("hello from the terminax\u{7f}l");
    terminal.until_shown("hello from the terminal");
    terminal.type_in("\r");
    terminal.until_screen("the message, sent", |shown| {
        row(shown, "ada hello from the terminal").is_some() && !shown.contains("[sending]")
    });
    until_is(&["was here before", "hello from the terminal"], || history(&demo, "lobby"));

    // Other users' messages appear even while a leader dies, and their control sequences do not
    // reach the terminal.
    let dead = demo.some_leader();
    kill(&dead);
    ben_sends(&demo, "lobby", "red \u{1b}[31m and \u{202e}back");
    terminal.until_shown("ben red \\u{1b}[31m and \\u{202e}back");
    assert!(!terminal.has_received(b"\x1b[31m and") && !terminal.has_received("\u{202e}".as_bytes()));
    // On a busy machine several view changes may follow, until the killed replica would lead again.
    let was = dead["view"].as_u64().unwrap();
    terminal.until_screen("a later leader", |shown| view_led(shown).is_some_and(|view| view > was));

    // The end of a long message and all later messages are visible, however the words wrap.
    let words: Vec<String> = (0..60).map(|count| format!("{count:0>40}")).collect();
    ben_sends(&demo, "lobby", &words.join(" "));
    terminal.until_shown(&format!("{:0>40}", 59));
    ben_sends(&demo, "lobby", "the newest");
    terminal.until_shown("ben the newest");
    further_back(&demo, &terminal);
    pasted(&demo, &terminal);

    long_inputs(&terminal);
    the_other_room(&demo, &terminal);
    commands(&demo, &terminal);
    drafts_stay_in_their_room(&terminal);
    notifications_while_unfocused(&demo, &terminal);
    sizes(&terminal);
    terminal.resize(30, 120);
    terminal.type_in("still alive\r");
    terminal.until_screen("the message, sent", |shown| {
        row(shown, "ada still alive").is_some() && !shown.contains("[sending]")
    });
    is_last(&demo, "still alive");

    // The user's own message stays visible between the text field and the timeline, even if the
    // room is polled before the result arrives.
    until("a message is shown as sent", PATIENCE, || {
        let is_seen = terminal.has_received(b"[sent]");
        if !is_seen {
            terminal.type_in("and more\r");
        }
        is_seen.then_some(())
    });
    the_last_word(&demo, &mut terminal);
}

/// A message is sent even if the user quits immediately.
fn the_last_word(demo: &Demo, terminal: &mut Terminal) {
    assert!(terminal.is_running());
    terminal.type_in("good night\r\u{1b}");
    assert_eq!(terminal.ended(), Some(0));
    is_last(demo, "good night");
    until("the terminal is as it was", PATIENCE, || {
        (!terminal.is_taken() && !terminal.is_cursor_hidden()).then_some(())
    });
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_signal_restores_the_terminal_and_other_commands_can_use_the_name_meanwhile() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    demo.register(&[ben, ada]);
    demo.done(&["chat", "create", porch, "--public", "--as", ben]);
    let mut terminal = tui(&demo, Some((30, 120)), &["--as", ada, "--room", porch]);
    terminal.until_shown(&format!("writing as {ada}"));
    demo.done(&["chat", "send", porch, "one\n\ttwo\tthree", "--as", ada]);
    terminal.until_shown("      two     three");
    terminal.type_in("and here\r");
    terminal.until_screen("the message, sent", |shown| row(shown, &format!("{ada} and here")).is_some());
    terminal.signal("TERM");
    assert_eq!(terminal.ended(), Some(0));
    until("the terminal is as it was", PATIENCE, || {
        (!terminal.is_taken() && !terminal.is_cursor_hidden()).then_some(())
    });
}

/// The user can scroll to earlier messages, which stay visible while new ones arrive.
fn further_back(demo: &Demo, terminal: &Terminal) {
    terminal.type_in(&"\u{1b}[5~".repeat(9));
    terminal.until_screen("the first message, below the line of its day", |shown| {
        shown.contains("ben was here before") && shown.contains("--- 20") && !shown.contains("the newest")
    });
    ben_sends(demo, "lobby", "said meanwhile");
    // The room list counts the messages that were not visible.
    terminal.until_screen("the same messages", |shown| {
        shown.contains("lobby (1)") && shown.contains("ben was here before") && !shown.contains("meanwhile")
    });
    terminal.type_in(&"\u{1b}[6~".repeat(9));
    terminal.until_screen("the end again", |shown| {
        shown.contains("ben said meanwhile") && !shown.contains("ben was here before")
    });
}

fn long_inputs(terminal: &Terminal) {
    // The end of a long input is visible, also with characters that are two columns wide.
    terminal.type_in(&"\u{6f22}".repeat(80));
    terminal.type_in("end");
    terminal.until_shown("\u{6f22}\u{6f22}end\u{258f}");
    terminal.type_in(&"\u{7f}".repeat(83));
    terminal.until_screen("an empty input", |shown| !shown.contains('\u{6f22}'));
}

/// Pasted lines form one message, which only a key press sends.
fn pasted(demo: &Demo, terminal: &Terminal) {
    assert!(terminal.has_received(b"\x1b[?2004h"), "the terminal is asked to mark what is pasted");
    is_last(demo, "said meanwhile");
    let before = history(demo, "lobby").len();
    terminal.type_in("\u{1b}[200~first line\rsecond line\r\u{1b}[201~");
    terminal.until_shown("second line\u{258f}");
    assert_eq!(history(demo, "lobby").len(), before);
    terminal.type_in("\r");
    terminal.until_screen("the message, sent", |shown| {
        let is_whole = row(shown, "ada first line").is_some() && row(shown, "      second line").is_some();
        is_whole && !shown.contains("[sending]")
    });
    until_is(&["first line\nsecond line"], || {
        history(demo, "lobby").into_iter().skip(before).collect::<Vec<_>>()
    });
}

/// Slash commands run the other commands for the room on screen.
fn commands(demo: &Demo, terminal: &Terminal) {
    terminal.type_in("/reply 0 so  was I\r");
    terminal.until_screen("the answer below what it answers", |shown| {
        shown.contains("to ben: was here before") && shown.contains("ada so  was I")
    });
    terminal.type_in("/react #0 +1\r");
    terminal.until_shown("added your reaction to message 0");
    terminal.type_in("/reply 0\r");
    terminal.until_shown("/reply MESSAGE TEXT");
    // A command that has failed stays in the text field, and Ctrl-U clears it.
    terminal.until_shown("/reply 0");
    terminal.type_in("\u{15}/help tui\r");
    terminal.until_shown("Opens a full-screen view");
    terminal.type_in("/dance\r");
    terminal.until_screen("what there is", |shown| {
        shown.contains("there is no command /dance") && shown.contains("/file\u{a0}PATH")
    });
    terminal.type_in("\u{15}//not a command\r");
    is_last(demo, "/not a command");
    terminal.type_in("/direct ben\r");
    terminal
        .until_screen("the room with ben", |shown| shown.contains(" @ben ") && !shown.contains("the newest"));
    // The first line names the room.
    let title = |shown: &str| shown.lines().next().unwrap_or_default().to_owned();
    for key in std::iter::once("\u{1b}[Z").chain(["\t"; 3]) {
        let here = title(&terminal.shown());
        if here.contains(" lobby ") {
            break;
        }
        terminal.type_in(key);
        terminal.until_screen("another room", |shown| title(shown) != here);
    }
    terminal.until_shown("the newest");
}

/// Tab switches to the next room and back, and each room shows its own messages.
fn the_other_room(demo: &Demo, terminal: &Terminal) {
    ben_sends(demo, "kitchen", "soup");
    terminal.type_in("\t");
    terminal.until_screen("the kitchen", |shown| shown.contains("ben soup") && !shown.contains("the newest"));
    terminal.type_in("smells good\r");
    terminal.until_shown("ada smells good");
    until_is(&["soup", "smells good"], || history(demo, "kitchen"));
    terminal.type_in("\t");
    terminal.until_screen("the lobby", |shown| shown.contains("the newest") && !shown.contains("soup"));
    // Switching back immediately shows the room unchanged.
    for _ in 0..5 {
        terminal.type_in("\t\tx");
        terminal.until_shown("x\u{258f}");
        terminal.until_shown("the newest");
        terminal.type_in("\u{7f}");
        terminal.until_screen("an empty input", |shown| !shown.contains("x\u{258f}"));
    }
}

/// The cursor moves within the draft, and a draft from one room is never sent to another.
fn drafts_stay_in_their_room(terminal: &Terminal) {
    terminal.type_in("wrld\u{1b}[D\u{1b}[D\u{1b}[Do");
    terminal.until_shown("wo\u{258f}rld");
    terminal.type_in("\t");
    terminal.until_screen("nothing begun", |shown| !shown.contains("wo\u{258f}rld"));
    terminal.type_in("\u{1b}[Z");
    terminal.until_shown("wo\u{258f}rld");
    // Move to the end, and delete the last word.
    terminal.type_in("\u{5}\u{17}");
    terminal
        .until_screen("an empty input", |shown| !shown.contains("world") && !shown.contains("wo\u{258f}"));
}

/// A user who is looking at another window is notified of messages that are addressed to them.
fn notifications_while_unfocused(demo: &Demo, terminal: &Terminal) {
    demo.done(&["chat", "notify", "lobby", "mentions", "--as", "ada"]);
    terminal.type_in("\u{1b}[O");
    ben_sends(demo, "lobby", "anybody?");
    until("ada is told", PATIENCE, || {
        let wait_for_warning = terminal.has_received(b"\x1b]9;Outvote: ben in lobby: @ada soup\x07");
        if !wait_for_warning {
            ben_sends(demo, "lobby", "@ada soup");
        }
        wait_for_warning.then_some(())
    });
    assert!(!terminal.has_received(b"lobby: anybody?"), "that was said to nobody");
    assert!(terminal.has_received(b") Outvote\x07"), "the window's title counts");
    terminal.until_screen("what is unread", |shown| shown.contains(" @)"));
    terminal.type_in("\u{1b}[I");
    terminal.until_screen("all read", |shown| !shown.contains(" @)"));
}

/// The program draws on a terminal of any size without failing.
fn sizes(terminal: &Terminal) {
    for (rows, columns) in [(1, 1), (2, 200), (200, 2), (3, 89), (5, 20), (1, 500), (60, 91)] {
        terminal.resize(rows, columns);
        terminal.until_screen("anything at all", |shown| !shown.trim().is_empty());
    }
    // The current room stays visible in a list that is longer than the screen.
    terminal.resize(7, 80);
    terminal.type_in("\u{1b}[Z");
    terminal.until_screen("the last room", |shown| {
        let title = shown.split("\u{250c} ").nth(2).and_then(|title| title.split(' ').next());
        title.is_some_and(|title| title != "lobby" && shown.contains(&format!("\u{2502}{title}")))
    });
    terminal.type_in("\t");
    terminal.resize(12, 80);
    terminal.until_screen("rooms beside the messages", |shown| {
        shown.contains(" rooms ") && !shown.contains(" replicas ") && shown.contains("@ada soup")
    });
    // A narrow terminal shows only the messages.
    terminal.resize(12, 60);
    terminal.until_screen("messages alone", |shown| {
        shown.contains("@ada soup") && !shown.contains(" rooms ") && shown.contains("writing as ada")
    });
}

/// The user does not have to create a room first.
fn the_lobby_is_there_from_the_beginning(demo: &mut Demo) {
    let terminal = tui(demo, Some((20, 120)), &["--as", "ada"]);
    terminal.until_shown("lobby");
    let trouble = "too few replicas sent matching";
    assert_eq!(demo.stop(), Some(0));
    terminal.until_shown(trouble);
    demo.start_again();
    terminal.until_screen("no trouble any more", |shown| !shown.contains(trouble));
    ben_sends(demo, "lobby", "come in");
    terminal.until_shown("ben come in");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_rejected_message_shows_the_reason_and_a_zero_size_terminal_can_be_resized() {
    let mut demo = Demo::start(PROGRAM, &[]);
    demo.register(&["ben", "ada"]);
    the_lobby_is_there_from_the_beginning(&mut demo);
    demo.done(&["chat", "create", "quiet", "--public", "--as", "ben"]);
    demo.done(&["chat", "join", "quiet", "--as", "ada"]);
    demo.done(&["chat", "mute", "quiet", "ada", "--as", "ben"]);
    let mut terminal = tui(&demo, None, &["--as", "ada", "--room", "quiet"]);
    until("it takes the screen", PATIENCE, || terminal.is_taken().then_some(()));
    assert!(terminal.is_running());
    terminal.resize(20, 100);
    terminal.until_shown("writing as ada");
    terminal.type_in("anybody?\r");
    let shown = terminal.until_shown("[rejected:");
    assert!(row(&shown, "[rejected:").is_some_and(|row| row.contains("anybody?")), "{shown}");
    // Ctrl-C also quits. The terminal is in raw mode, so it arrives as a key.
    terminal.type_in("\u{3}");
    assert_eq!(terminal.ended(), Some(0));

    // Without a terminal there is nothing to draw on.
    let blind = demo.run(&["chat", "tui", "--as", "ada"]);
    assert!(blind.code == 2 && blind.err.contains("needs a terminal"), "{blind:?}");
    let stranger =
        Terminal::start(&demo.stage, Some((20, 80)), &["chat", "tui", "--home", "demo", "--as", "eve"]);
    let mut stranger = stranger;
    assert_eq!(stranger.ended(), Some(2), "no such identity");
    assert!(!stranger.is_taken());
    until("it says so", PATIENCE, || stranger.shown().contains("chat register eve").then_some(()));
}

/// By default, tmux never reports whether its pane has the focus.
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_bell_rings_in_tmux_for_each_message_of_a_small_room() {
    let demo = demo_with_a_lobby();
    demo.done(&["chat", "join", "kitchen", "--as", "ada"]);
    assert_eq!(demo.json(&["chat", "notify", "kitchen", "--as", "ada"])["level"], "always");
    demo.done(&["chat", "create", "shed", "--public", "--as", "ben"]);
    assert_eq!(
        demo.json(&["chat", "notify", "shed", "--as", "ada"])["level"],
        "mentions",
        "she is not in it"
    );
    demo.done(&["chat", "join", "shed", "--as", "ada"]);
    demo.done(&["chat", "notify", "shed", "mentions", "--as", "ada"]);
    ben_sends(&demo, "kitchen", "@ada soup");
    let arguments = ["chat", "tui", "--home", "demo", "--as", "ada", "--room", "kitchen", "--bell"];
    let terminal = Terminal::start_with(&demo.stage, Some((20, 120)), &arguments, &[("TMUX", "here")]);
    terminal.until_screen("the rooms", |shown| shown.contains("ada soup") && shown.contains("shed"));
    let rake = demo.json(&["chat", "send", "shed", "rake", "--as", "ben"])["index"].to_string();
    ben_sends(&demo, "kitchen", "where are you?");
    let rung = b"\x1bPtmux;\x1b\x1b]9;Outvote: ben in kitchen: where are you?\x07\x1b\\\x07";
    until("it rings", PATIENCE, || terminal.has_received(rung).then_some(()));

    let index = demo.json(&["chat", "send", "kitchen", "salt?", "--as", "ben"])["index"].to_string();
    demo.done(&["chat", "edit", "kitchen", &index, "salt, @ADA?", "--as", "ben"]);
    until("an edit tells", PATIENCE, || terminal.has_received(b"now reads) salt, @ADA?\x07").then_some(()));
    terminal.until_shown("shed (1)");
    assert!(!terminal.has_received(b"in shed: rake"));
    demo.done(&["chat", "edit", "shed", &rake, "rake, @ada", "--as", "ben"]);
    until("also in another room", PATIENCE, || {
        terminal.has_received(b"an edited message in shed mentions you").then_some(())
    });
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_draft_from_an_encrypted_room_never_goes_to_another_room() {
    let demo = demo_with_a_lobby();
    demo.done(&["chat", "create", "attic", "--as", "ben"]);
    demo.done(&["chat", "invite", "attic", "ada", "--as", "ben"]);
    let terminal = tui(&demo, Some((30, 140)), &["--as", "ada", "--room", "attic"]);
    terminal.until_shown("attic ─ end-to-end encrypted");
    // An arrow key does not leave the room.
    demo.done(&["chat", "direct", "ben", "--as", "ada"]);
    terminal.type_in("the key\u{1b}[A lies");
    terminal.until_shown("the key lies");
    demo.done(&["chat", "remove", "attic", "ada", "--as", "ben"]);
    terminal.until_screen("a list without the room", |shown| !shown.contains("\u{2502}attic"));
    terminal.type_in(" under the stone\r");
    let shown = terminal.until_shown("the key lies under the stone [rejected");
    assert!(shown.contains("attic ─ end-to-end encrypted"), "{shown}");
    for room in ["lobby", "kitchen", "@ben"] {
        assert!(history(&demo, room).is_empty(), "{room}");
    }
    only_new_messages_are_unread(&demo, terminal);
}

/// Reactions, edits and the messages from before an invitation are not unread.
fn only_new_messages_are_unread(demo: &Demo, mut terminal: Terminal) {
    // The read marks are saved when the program ends.
    terminal.signal("TERM");
    assert_eq!(terminal.ended(), Some(0));
    let ben = |arguments: &[&str]| demo.json(&[&["chat"], arguments, &["--as", "ben"]].concat());
    ben(&["create", "cellar"]);
    ben(&["send", "cellar", "before the invitation"]);
    ben(&["invite", "cellar", "ada"]);
    let index = ben(&["send", "cellar", "welcome"])["index"].to_string();
    ben(&["react", "cellar", &index, "+1"]);
    ben(&["edit", "cellar", &index, "welcome!"]);
    let rooms = demo.done(&["chat", "rooms", "--as", "ada"]).out;
    assert!(row(&rooms, "cellar").is_some_and(|row| row.contains("(1 new, ")), "{rooms}");
}
