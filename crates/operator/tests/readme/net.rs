//! Four replica processes of the example, and its users.

use outvote::client::{Client, ClientError};
use outvote::codec::Codec as _;
use outvote::{Answer, KeyPair};
use outvote_testkit::{KillOnDrop, free_ports, signal, until};
use serde_json::Value;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) struct Net {
    replicas: [Option<KillOnDrop>; 4],
    directory: PathBuf,
    /// The program that has founded the cluster.
    first: PathBuf,
}

impl Net {
    pub(crate) fn start(directory: &Path, program: &Path) -> Self {
        let mut net =
            Self { replicas: Default::default(), directory: directory.into(), first: program.into() };
        let (code, text) = net.run(program, &format!("testnet -o net --starting-port {}", free_ports()));
        assert_eq!(code, Some(0), "{text}");
        (0..4).for_each(|id| net.launch(id, program));
        net
    }

    fn command(&self, program: &Path, arguments: &str) -> Command {
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).current_dir(&self.directory).env_remove("OUTVOTE_HOME");
        command
    }

    /// Returns a command's exit code, and its standard output followed by its standard error.
    pub(crate) fn run(&self, program: &Path, arguments: &str) -> (Option<i32>, String) {
        let output = self.command(program, arguments).output().unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    pub(crate) fn launch(&mut self, id: usize, program: &Path) {
        let log = self.directory.join(format!("{id}.log"));
        let mut start = self.command(program, &format!("start --with-parent --home net/replica-{id}"));
        start.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(File::create(&log).unwrap());
        self.replicas[id] = Some(KillOnDrop(start.spawn().unwrap()));
        // The replica handles signals by the time that it logs this.
        let is_started = || fs::read_to_string(&log).unwrap().contains("serves http");
        until("the replica has started", TIMEOUT, || is_started().then_some(()));
    }

    pub(crate) fn stop(&mut self, id: usize, name: &str) {
        let mut replica = self.replicas[id].take().unwrap();
        signal(replica.0.id(), name);
        until("the replica exits", TIMEOUT, || replica.0.try_wait().unwrap());
    }

    /// Waits until all replicas have the same state and run the active logic, and returns its name.
    pub(crate) fn until_settled(&self) -> String {
        until("the replicas have one logic and one state", TIMEOUT, || {
            let (_, text) = self.run(&self.first, "status --home net --output json");
            let status: Value = serde_json::from_str(text.lines().next()?).ok()?;
            let replicas = status["replicas"].as_array()?;
            let agrees = |one: &Value| {
                one["reachable"] == true
                    && one["state_digest_at"] == one["committed"]
                    && one["state_digest"] == replicas[0]["state_digest"]
            };
            let is_settled = replicas.iter().all(agrees) && status["logic"]["action"].is_null();
            status["logic"]["active"].as_str().filter(|_| is_settled).map(String::from)
        })
    }

    /// Connects with a new key, which its queries prove as those of a typed client do.
    pub(crate) fn new_user(&self) -> impl Future<Output = Client> + use<> {
        let committee = outvote::read_committee(self.directory.join("net/committee.toml")).unwrap();
        let builder = Client::builder(committee).identity(Arc::new(KeyPair::generate().unwrap()));
        async {
            builder.connect_timeout(TIMEOUT).execute_timeout(TIMEOUT).connect().await.unwrap().as_caller()
        }
    }
}

/// Returns true if the replicas have confirmed the note.
pub(crate) async fn write(user: &Client, note: &str) -> bool {
    match user.execute(note.to_owned().to_bytes().unwrap()).await {
        Ok(executed) => matches!(executed.answer, Answer::Done(_)),
        // Too few replicas store the result of a block that the others have copied.
        Err(outvote::client::untyped::ExecuteError::Client(ClientError::Contradicted { .. })) => false,
        Err(error) => panic!("{error}"),
    }
}

/// Returns the user's note, or `None` if the application has rejected the query.
pub(crate) async fn read(user: &Client) -> Option<String> {
    match user.query_latest(Vec::new()).await.unwrap().answer {
        Answer::Done(bytes) => Some(String::from_bytes(&bytes[1..]).unwrap()),
        Answer::Refused { code, .. } => {
            assert_eq!(code, "application-error");
            None
        }
    }
}
