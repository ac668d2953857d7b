//! Tests that an invalid committee file is rejected with the line, the key and a suggested fix.

use crate::support::key;
use outvote_session::{CommitteeFile, CommitteeFileError, MemberEntry};
use outvote_types::{Member, Mode, Parameters, PublicKey, closed_salt, salt_with_rules_version};

fn entries(n: u8) -> Vec<MemberEntry> {
    (0..n)
        .map(|index| MemberEntry {
            member: Member {
                consensus_key: key(10 + index).public_key(),
                link_key: key(60 + index).public_key(),
            },
            address: format!("127.0.0.1:{}", 4100 + u16::from(index)),
        })
        .collect()
}

fn text() -> String {
    CommitteeFile::create_in(Mode::Byzantine, entries(4), [3; 32], true, Parameters::default())
        .unwrap()
        .to_toml()
}

fn federated(n: u8) -> Result<CommitteeFile, CommitteeFileError> {
    CommitteeFile::create_in(Mode::Federated, entries(n), [3; 32], true, Parameters::default())
}

fn refusal(text: &str) -> String {
    CommitteeFile::parse(text).unwrap_err().to_string()
}

#[test]
fn a_written_file_reads_back_the_same() {
    let file = CommitteeFile::create_in(
        Mode::Byzantine,
        entries(7),
        [3; 32],
        false,
        Parameters { checkpoint_interval: 512, ..Parameters::default() },
    )
    .unwrap();
    assert_eq!(CommitteeFile::parse(&file.to_toml()).unwrap(), file);
}

// G1
#[test]
fn the_cluster_id_covers_the_initial_rules_version() {
    let file = |rules| {
        CommitteeFile::create_in(
            Mode::Byzantine,
            entries(4),
            salt_with_rules_version([3; 32], rules),
            true,
            Parameters::default(),
        )
    };
    // Older programs read a file of the first rules, and refuse any other for its key `rules`.
    assert_eq!(file(1).unwrap().to_toml(), text());
    let marked = file(4).unwrap().to_toml();
    assert_eq!(CommitteeFile::parse(&marked).unwrap().committee.initial_rules(), 4);
    assert_ne!(file(4).unwrap().committee.cluster_id(), file(5).unwrap().committee.cluster_id());
    let changed = refusal(&marked.replace("\nrules = 4\n", "\nrules = 5\n"));
    assert!(changed.contains("`rules` must be 4"), "{changed}");
    assert!(refusal(&format!("rules = 4\n{}", text())).contains("`rules` must be 1"));
}

#[test]
fn a_closed_cluster_has_a_key_that_older_programs_refuse() {
    let salt = closed_salt([3; 32]);
    let file = CommitteeFile::create_in(Mode::Byzantine, entries(4), salt, true, Parameters::default());
    let closed = file.unwrap().to_toml();
    assert!(closed.contains("\nclosed = true\n"), "{closed}");
    assert!(CommitteeFile::parse(&closed).unwrap().committee.starts_closed());
    assert!(!text().contains("closed"));
    assert!(refusal(&format!("closed = true\n{}", text())).contains("`closed` contradicts"));
}

#[test]
fn changing_an_address_does_not_change_the_cluster_id() {
    let moved = text().replace("127.0.0.1:4102", "replica-2.example.org:4100");
    let file = CommitteeFile::parse(&moved).unwrap();
    assert_eq!(file.addresses[2], "replica-2.example.org:4100");
}

// Faults: F-M14
#[test]
fn an_unknown_key_is_refused_with_a_suggestion() {
    let bad = text().replace("checkpoint_interval", "checkpoint_intervall");
    let said = refusal(&bad);
    assert!(said.contains("line 8"), "{said}");
    assert!(
        said.contains("`checkpoint_intervall`") && said.contains("did you mean `checkpoint_interval`?"),
        "{said}"
    );
    let bad = text().replacen("link_key", "linkkey", 1);
    assert!(refusal(&bad).contains("did you mean `link_key`?"));
    let said = refusal(&format!("zzzzzzzzzzzz = 1\n{}", text()));
    assert!(said.contains("the valid keys here are cluster"), "{said}");
}

// Faults: F-O03
#[test]
fn too_few_members_are_rejected_with_the_required_number() {
    for n in 0..4 {
        let said =
            CommitteeFile::create_in(Mode::Byzantine, entries(n), [0; 32], false, Parameters::default())
                .unwrap_err()
                .to_string();
        assert!(said.contains("at least 4") && said.contains("Mode::Federated"), "{said}");
    }
    let cut = text().rsplit_once("[[member]]").unwrap().0.to_owned();
    assert!(refusal(&cut).contains("at least 4"));
}

// Faults: F-M09, F-M14, F-O03
#[test]
fn duplicate_and_unusable_keys_are_rejected_with_the_member_named() {
    let mut twice = entries(4);
    twice[2].member.link_key = twice[0].member.consensus_key;
    let said = CommitteeFile::create_in(Mode::Byzantine, twice, [0; 32], false, Parameters::default())
        .unwrap_err()
        .to_string();
    // There is no file yet, and so no line.
    assert!(said.starts_with("committee file: member 2 repeats a key"), "{said}");
    let mut small_order = entries(4);
    small_order[1].member.consensus_key = PublicKey([0; 32]);
    let said = CommitteeFile::create_in(Mode::Byzantine, small_order, [0; 32], false, Parameters::default())
        .unwrap_err()
        .to_string();
    assert!(said.contains("member 1") && said.contains("unusable"), "{said}");
    let file = text();
    let first = key(10).public_key().to_hex();
    let said = refusal(&file.replace(&key(13).public_key().to_hex(), &first));
    assert!(said.starts_with("committee file, line 31: member 3 repeats a key"), "{said}");
}

// Faults: F-O01
#[test]
fn any_change_to_data_that_the_cluster_id_covers_is_detected() {
    for (from, to) in [
        ("demo = true", "demo = false"),
        ("interval = 1024", "interval = 1025"),
        ("bytes = 67108864", "bytes = 67108863"),
    ] {
        let bad = text().replace(from, to);
        assert!(
            matches!(CommitteeFile::parse(&bad), Err(CommitteeFileError::OtherCluster { line: 2, .. })),
            "{from}"
        );
    }
    let file = text();
    let swapped = file
        .replace(&key(10).public_key().to_hex(), "swap")
        .replace(&key(11).public_key().to_hex(), &key(10).public_key().to_hex())
        .replace("swap", &key(11).public_key().to_hex());
    assert!(matches!(CommitteeFile::parse(&swapped), Err(CommitteeFileError::OtherCluster { .. })));
    assert!(refusal(&swapped).contains("propose a membership change"));
}

// Faults: F-M14, F-O16
#[test]
fn invalid_values_are_reported_with_the_line_and_the_expected_value() {
    for (from, to, says) in [
        ("demo = true", "demo = \"yes\"", "line 4: `demo` must be true or false"),
        ("epoch = 0", "epoch = 1", "line 5: `epoch` must be 0, because the file has no proofs"),
        ("epoch = 0", "epoch = -1", "line 5: `epoch` must be a whole number"),
        (
            "mode = \"byzantine\"",
            "mode = \"anarchic\"",
            "line 3: `mode` must be \"byzantine\" or \"federated\"",
        ),
        ("address = \"127.0.0.1:4100\"", "address = \"4100\"", "`address` must be host:port"),
        ("demo = true\n", "", "`demo` is missing"),
        ("[[member]]", "[member]", "line"),
        ("demo = true", "demo = tru", "line 4"),
        ("checkpoint_interval = 1024", "checkpoint_interval = 0", "checkpoint_interval is 0"),
        ("checkpoint_bytes = 67108864", "checkpoint_bytes = 0", "checkpoint_bytes is 0"),
    ] {
        let bad = text().replacen(from, to, 1);
        let said = refusal(&bad);
        assert!(said.contains(says), "{from} -> {to}: {said}");
    }
    let cut = text().replace(&key(60).public_key().to_hex(), &key(60).public_key().to_hex()[..62]);
    assert!(refusal(&cut).contains("`link_key` must be 64 hexadecimal digits"));
}

#[test]
fn a_federated_file_round_trips_and_has_a_different_cluster_id() {
    for n in 1..=7 {
        let file = federated(n).unwrap();
        assert!(file.to_toml().contains("mode = \"federated\""));
        assert_eq!(CommitteeFile::parse(&file.to_toml()).unwrap(), file);
    }
    let said = federated(0).unwrap_err().to_string();
    assert!(said.contains("at least one replica"), "{said}");
    let byzantine = CommitteeFile::parse(&text()).unwrap();
    assert_ne!(federated(4).unwrap().committee.cluster_id(), byzantine.committee.cluster_id());
}

// Faults: F-T07
#[test]
fn an_edited_mode_is_reported_with_the_original_mode() {
    let says = |from: &str, to: &str, text: String| {
        let said = refusal(&text.replace(from, to));
        let named = format!("line 3: `mode` is \"{to}\", but this cluster was created as \"{from}\"");
        assert!(said.contains(&named) && said.contains("propose a membership change"), "{said}");
    };
    says("byzantine", "federated", text());
    // Of three no byzantine cluster can be: that is not what is wrong here.
    says("federated", "byzantine", federated(3).unwrap().to_toml());
}

// Faults: F-M14
#[test]
fn junk_never_panics() {
    let text = text();
    for cut in 0..text.len() {
        let _ = CommitteeFile::parse(&text[..cut]);
    }
    for junk in
        ["", "\0", "[[member]]", "member = 3", "member = []", "member = [1]", "cluster.a = 1", "a = [[[[[["]
    {
        assert!(CommitteeFile::parse(junk).is_err());
    }
}

#[test]
fn a_cluster_without_checkpoints_cannot_be_founded_but_a_stored_one_opens() {
    let usual = Parameters::default();
    for (key, parameters) in [
        ("checkpoint_interval", Parameters { checkpoint_interval: 1_000_001, ..usual }),
        ("checkpoint_bytes", Parameters { checkpoint_bytes: (1 << 30) + 1, ..usual }),
    ] {
        let refused = CommitteeFile::create_in(Mode::Byzantine, entries(4), [3; 32], true, parameters)
            .unwrap_err()
            .to_string();
        assert!(refused.contains(key) && refused.contains("must be between 1 and"), "{refused}");
        let mut stored = CommitteeFile::parse(&text()).unwrap();
        stored.committee.parameters = parameters;
        assert_eq!(CommitteeFile::parse(&stored.to_toml()).unwrap(), stored);
    }
}
