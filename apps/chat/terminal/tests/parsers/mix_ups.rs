//! Tests the advice for a link or a code that is given to the wrong command.

use outvote_chat_terminal::mix_ups;
use outvote_text::pasted::Kind;

#[test]
fn text_that_is_given_to_the_wrong_command_is_answered_with_the_right_one() {
    let key = "0f".repeat(32);
    let secret = "k7qm2xwd9htv".repeat(12);
    let samples = [
        (mix_ups::INVITATION_LINK, format!("<https://chat.example.org/%23{secret}>"), "outvote join"),
        (Kind::JOIN_TOKEN, format!("outvote gather ov1-{secret}."), "outvote gather TOKEN"),
        (Kind::PUBLIC_IDENTITY, format!("{key}@{key}@ada.org:4100@127.0.0.1:4000"), "committee add"),
        (Kind::PUBLIC_IDENTITY, format!("{{\"consensus_key\":\"{key}\"}}"), "committee add"),
        (mix_ups::PAIRING_CODE, "https://chat.example.org/#device=k7qm2xwd9htv".into(), "devices join"),
        (mix_ups::PAIRING_CODE, "K7QM 2XWD 9HTV".into(), "devices join"),
        (mix_ups::RECOVERY_CODE, "k7qm ".repeat(7), "chat recover"),
    ];
    for (kind, text, command) in &samples {
        for (expected, ..) in &samples {
            let message = mix_ups::explain(*expected, text);
            assert_eq!(message.is_some(), expected != kind, "{text}");
            assert!(message.is_none_or(|message| message.contains(command) && !message.contains("k7qm")));
        }
    }
    assert_eq!(mix_ups::kind_of("k7qm2xwd9htv"), Some(Kind::MACHINE_CODE));
    assert_eq!(mix_ups::explain(mix_ups::PAIRING_CODE, "k7qm2xwd9htv"), None);
    for ordinary in ["", "lobby", "thursdayclub", "ada.json", "https://chat.example.org/#lobby"] {
        assert_eq!(mix_ups::kind_of(ordinary), None, "{ordinary}");
    }
}
