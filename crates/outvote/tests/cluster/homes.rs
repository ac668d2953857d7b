//! Tests that a replica directory is bound to one application.

use outvote::application::Logic;
use outvote::committee::{Member, MemberEntry, Parameters};
use outvote::{
    Answer, Application, CommitteeFile, Context, KeyPair, Node, NodeDir, NodeError, StateReader, StateWriter,
};
use tempfile::TempDir;

/// An application with this name, or without a name as in earlier releases.
struct Named(Option<&'static str>);

impl Application for Named {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn application_name(&self) -> Option<&str> {
        self.0
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Creates one member's replica directory. The other members do not run.
fn home(folder: &TempDir) -> NodeDir {
    let any = "127.0.0.1:0".parse().unwrap();
    let (home, keys) = NodeDir::init(folder.path().join("ada"), any, any).unwrap();
    let own = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    let key = || KeyPair::generate().unwrap().public_key();
    let others = (0..3).map(|_| Member { consensus_key: key(), link_key: key() });
    let addressed =
        |(id, member): (usize, Member)| MemberEntry { member, address: format!("127.0.0.1:{}", 1 + id) };
    let members = [own].into_iter().chain(others).enumerate().map(addressed).collect();
    let committee =
        CommitteeFile::create_in(outvote::Mode::Byzantine, members, [1; 32], false, Parameters::default())
            .unwrap();
    std::fs::write(home.committee(), committee.to_toml()).unwrap();
    home
}

async fn serve(home: &NodeDir, name: Option<&'static str>) -> Result<(), NodeError> {
    Node::open(home.clone(), Named(name))?.start().await?.stop().await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_belongs_to_the_first_named_application_and_still_opens_without_a_name() {
    let folder = TempDir::new().unwrap();
    let home = home(&folder);
    for _ in 0..2 {
        serve(&home, None).await.unwrap();
        assert_eq!(home.application().unwrap(), None);
    }
    serve(&home, Some("counter")).await.unwrap();
    serve(&home, Some("counter")).await.unwrap();
    for other in [None, Some("chat")] {
        let refused = serve(&home, other).await.unwrap_err().to_string();
        assert!(refused.contains("belongs to the application `counter`"), "{refused}");
    }
    assert_eq!(home.application().unwrap().as_deref(), Some("counter"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_application_without_a_list_of_blobs_does_not_start_on_stored_blobs() {
    let folder = TempDir::new().unwrap();
    let home = home(&folder);
    serve(&home, None).await.unwrap();
    let blob = home.root().join("data/blobs/photo.blob");
    std::fs::create_dir_all(blob.parent().unwrap()).unwrap();
    serve(&home, None).await.unwrap();

    std::fs::write(&blob, "photo").unwrap();
    let refused = serve(&home, None).await.unwrap_err().to_string();
    assert!(refused.contains("does not implement `blobs`"), "{refused}");
    assert!(blob.exists());
}

// The process that created the directory was killed just before it removed the marker for an
// incomplete directory.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_in_which_a_replica_has_run_is_never_initialised_again() {
    let folder = TempDir::new().unwrap();
    let home = home(&folder);
    std::fs::write(home.root().join(".outvote-unfinished"), "").unwrap();
    serve(&home, None).await.unwrap();
    let own = home.keys().unwrap().consensus.public_key();
    let any = "127.0.0.1:0".parse().unwrap();
    let again = NodeDir::init(home.root(), any, any);
    assert!(matches!(again, Err(NodeError::HomeExists { .. })), "{again:?}");
    assert_eq!(home.keys().unwrap().consensus.public_key(), own);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_application_name_must_fit_on_one_line() {
    let folder = TempDir::new().unwrap();
    let home = home(&folder);
    for name in [
        "",
        " chat",
        "a\nb",
        concat!("0123456789012345678901234567890123", "0123456789012345678901234567890"),
    ] {
        let refused = serve(&home, Some(name)).await.unwrap_err().to_string();
        assert!(refused.contains("not a valid application_name"), "{refused}");
    }
    assert_eq!(home.application().unwrap(), None);
}
