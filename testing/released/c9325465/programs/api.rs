//! What programs may write: each public function, field and variant of the crate `outvote`, with its types as they were
//! released. It is compiled and never run.

use outvote::*;
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

struct Any;

impl Application for Any {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        any()
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        any()
    }
}

fn any<T>() -> T {
    panic!("compiled and never run")
}

async fn of_cluster() {
    let _: Result<Cluster, ClusterError> = Cluster::start(any::<usize>(), || Any).await;
    let _: ClusterBuilder = Cluster::of(any::<usize>());
    let _: &CommitteeFile = Cluster::committee(&any::<Cluster>());
    let _: Result<Client, ClusterError> = Cluster::client(&any::<Cluster>()).await;
    let _: Result<(), ClusterError> = Cluster::stop_replica(&mut any::<Cluster>(), any::<ReplicaId>()).await;
    let _: Result<(), ClusterError> = Cluster::start_replica(&mut any::<Cluster>(), any::<ReplicaId>()).await;
    let _: Result<(), ClusterError> = Cluster::behave(&any::<Cluster>(), any::<ReplicaId>(), any::<&str>());
    let _: Option<Report> = Cluster::report(&any::<Cluster>(), any::<ReplicaId>());
    let _: Option<SocketAddr> = Cluster::http(&any::<Cluster>(), any::<ReplicaId>());
    let _: Option<NodeError> = Cluster::failure(&mut any::<Cluster>(), any::<ReplicaId>()).await;
    let _: Option<PathBuf> = Cluster::home(&any::<Cluster>(), any::<ReplicaId>());
    Cluster::stop(any::<Cluster>()).await;
}

async fn of_cluster_builder() {
    let _: ClusterBuilder = ClusterBuilder::checkpoint_interval(any::<ClusterBuilder>(), any::<u64>());
    let _: ClusterBuilder = ClusterBuilder::checkpoint_bytes(any::<ClusterBuilder>(), any::<u64>());
    let _: ClusterBuilder = ClusterBuilder::tenure(any::<ClusterBuilder>(), any::<u64>(), any::<Duration>());
    let _: ClusterBuilder = ClusterBuilder::without(any::<ClusterBuilder>(), any::<ReplicaId>());
    let _: ClusterBuilder = ClusterBuilder::configure(any::<ClusterBuilder>(), |config: &mut NodeConfig| config.limits.retain_blocks = 1);
    let _: Result<Cluster, ClusterError> = ClusterBuilder::start(any::<ClusterBuilder>(), || Any).await;
}

async fn of_cluster_error() {
    match any::<ClusterError>() { ClusterError::Node { .. } | ClusterError::Client { .. } | ClusterError::Committee { .. } | ClusterError::Io { .. } | ClusterError::Randomness { .. } | ClusterError::NoSuchReplica { .. } => {}, _ => {} }
}

async fn of_answered() {
    let _: &Answer = &any::<Answered>().answer;
    let _: &Sequence = &any::<Answered>().sequence;
    let _: &bool = &any::<Answered>().ordered;
    let _: &Vec<_> = &any::<Answered>().proof;
}

async fn of_client() {
    let _: ClientBuilder = Client::builder(any::<CommitteeFile>());
    let _: &CommitteeFile = Client::committee(&any::<Client>());
    let _: Option<PublicKey> = Client::session(&any::<Client>());
    let _: Result<Client, ClientError> = Client::open(&any::<Client>(), any::<SessionKey>(), any::<Option<Nonce>>()).await;
    let _: Result<Vec<Client>, ClientError> = Client::open_many(&any::<Client>(), any::<Vec<SessionKey>>(), any::<Option<Nonce>>()).await;
    Client::close(any::<Client>());
    let _: Result<Finished, ClientError> = Client::submit(&any::<Client>(), any::<Operation>()).await;
    let _: Result<Finished, ClientError> = Client::submit_bytes(&any::<Client>(), any::<Vec<u8>>()).await;
    let _: Vec<Result<Finished, ClientError>> = Client::submit_many(&any::<Client>(), any::<Vec<Vec<Operation>>>()).await;
    let _: Submission = Client::start(&any::<Client>(), any::<Vec<Operation>>());
    let _: Submission = Client::start_with(&any::<Client>(), |_: Nonce| Vec::<Operation>::new());
    let _: Submission = Client::start_signed(&any::<Client>(), any::<Request>());
    let _: Result<Finished, ClientError> = Client::ask_again(&any::<Client>(), any::<Ticket>()).await;
    let _: Result<Answered, ClientError> = Client::query(&any::<Client>(), any::<Vec<u8>>()).await;
    let _: Result<Answered, ClientError> = Client::query_at(&any::<Client>(), any::<Vec<u8>>(), any::<Sequence>()).await;
    let _: Result<Receipt, ClientError> = Client::receipt(&any::<Client>(), any::<Ticket>(), any::<u32>()).await;
    let _: Result<Receipt, ClientError> = Client::receipt_at(&any::<Client>(), any::<Sequence>(), any::<u32>()).await;
    let _: Result<Follow, ClientError> = Client::follow(&any::<Client>(), any::<Sequence>()).await;
    let _: Result<String, ClientError> = Client::inspect(&any::<Client>(), any::<ReplicaId>(), any::<&str>()).await;
    let _: Result<(), ClientError> = Client::behave(&any::<Client>(), any::<ReplicaId>(), any::<&str>()).await;
    let _: Result<Vec<LinkState>, ClientError> = Client::links(&any::<Client>()).await;
}

async fn of_client_builder() {
    let _: ClientBuilder = ClientBuilder::identity(any::<ClientBuilder>(), any::<SessionKey>());
    let _: ClientBuilder = ClientBuilder::identity_at(any::<ClientBuilder>(), any::<SessionKey>(), any::<Nonce>());
    let _: ClientBuilder = ClientBuilder::tunables(any::<ClientBuilder>(), any::<Tunables>());
    let _: ClientBuilder = ClientBuilder::patience(any::<ClientBuilder>(), any::<Duration>());
    let _: Result<Client, ClientError> = ClientBuilder::connect(any::<ClientBuilder>()).await;
}

async fn of_client_error() {
    match any::<ClientError>() { ClientError::TooFewReachable { .. } | ClientError::NotReady { .. } | ClientError::Unreachable { .. } | ClientError::Submit { .. } | ClientError::Contradicted { .. } | ClientError::TooManyWaiting { .. } | ClientError::TooMuchWaiting { .. } | ClientError::QuestionTooLong { .. } | ClientError::Deadline { .. } | ClientError::StreamGone { .. } | ClientError::AlreadyFollowing { .. } | ClientError::NoIdentity { .. } | ClientError::Refused { .. } | ClientError::Committee { .. } | ClientError::Closed { .. } => {}, _ => {} }
}

async fn of_committed() {
    let _: &Sequence = &any::<Committed>().sequence;
    let _: &Digest = &any::<Committed>().block;
    let _: &Digest = &any::<Committed>().request;
    let _: &Vec<OperationResult> = &any::<Committed>().results;
    let _: &Vec<_> = &any::<Committed>().proof;
    let _: Option<&Answer> = Committed::answer(&any::<Committed>());
}

async fn of_committed_block() {
    let _: &Header = &any::<CommittedBlock>().header;
    let _: &Vec<StreamedOperation> = &any::<CommittedBlock>().operations;
    let _: &Vec<_> = &any::<CommittedBlock>().proof;
    let _: Option<&StreamedOperation> = CommittedBlock::applied(&any::<CommittedBlock>()).next();
}

async fn of_committee_file() {
    let _ = CommitteeFile { committee: any::<Committee>(), addresses: any::<Vec<String>>(), http: any::<Vec<String>>() };
    let _: &Committee = &any::<CommitteeFile>().committee;
    let _: &Vec<String> = &any::<CommitteeFile>().addresses;
    let _: &Vec<String> = &any::<CommitteeFile>().http;
    let _: Result<CommitteeFile, CommitteeFileError> = CommitteeFile::create(any::<Vec<MemberEntry>>(), any::<[u8; 32]>(), any::<bool>(), any::<Parameters>());
    let _: Result<CommitteeFile, CommitteeFileError> = CommitteeFile::parse(any::<&str>());
    let _: CommitteeFile = CommitteeFile::with_http(any::<CommitteeFile>(), any::<Vec<String>>());
    let _: String = CommitteeFile::to_toml(&any::<CommitteeFile>());
    let _: Option<&str> = CommitteeFile::address(&any::<CommitteeFile>(), any::<ReplicaId>());
}

async fn of_committee_file_error() {
    match any::<CommitteeFileError>() { CommitteeFileError::Syntax { .. } | CommitteeFileError::UnknownKey { .. } | CommitteeFileError::Missing { .. } | CommitteeFileError::BadValue { .. } | CommitteeFileError::Size { .. } | CommitteeFileError::Member { .. } | CommitteeFileError::Unsound { .. } | CommitteeFileError::OtherCluster { .. } | CommitteeFileError::FederatedNotAvailable { .. } => {}, _ => {} }
}

async fn of_finished() {
    let _: &Ticket = &any::<Finished>().ticket;
    let _: &Outcome = &any::<Finished>().outcome;
}

async fn of_follow() {
    let _: Option<Result<CommittedBlock, ClientError>> = Follow::next(&mut any::<Follow>()).await;
}

async fn of_link_state() {
    let _: &ReplicaId = &any::<LinkState>().replica;
    let _: &bool = &any::<LinkState>().up;
    let _: &Option<String> = &any::<LinkState>().last_error;
}

async fn of_member_entry() {
    let _ = MemberEntry { member: any::<Member>(), address: any::<String>() };
    let _: &Member = &any::<MemberEntry>().member;
    let _: &String = &any::<MemberEntry>().address;
}

async fn of_operation_result() {
    let _: &u32 = &any::<OperationResult>().index;
    let _: &ResultKind = &any::<OperationResult>().kind;
    let _: &Answer = &any::<OperationResult>().answer;
}

async fn of_outcome() {
    match any::<Outcome>() { Outcome::Committed { .. } | Outcome::Rejected { .. } | Outcome::Pending { .. } => {} }
}

async fn of_receipt() {
    let _: Result<Verdict, ReceiptError> = Receipt::verify(&any::<Receipt>(), &any::<Committee>());
    let _: &String = &any::<Receipt>().format;
    let _ = &any::<Receipt>().cluster;
    let _ = &any::<Receipt>().operation;
    let _: &Vec<_> = &any::<Receipt>().payload_path;
    let _ = &any::<Receipt>().ordered;
    let _: &Option<_> = &any::<Receipt>().released;
    let _ = &any::<Receipt>().result;
    let _: &Vec<_> = &any::<Receipt>().result_path;
    let _: &Vec<_> = &any::<Receipt>().replies;
    let _: Result<Receipt, ReceiptError> = Receipt::from_json(any::<&str>());
    let _: String = Receipt::to_json(&any::<Receipt>());
}

async fn of_receipt_error() {
    match any::<ReceiptError>() { ReceiptError::NotAReceipt { .. } | ReceiptError::OtherFormat { .. } | ReceiptError::Committee { .. } | ReceiptError::OtherCluster { .. } | ReceiptError::Malformed { .. } | ReceiptError::NotInBlock { .. } | ReceiptError::BrokenChain { .. } | ReceiptError::NotCommitted { .. } | ReceiptError::NotAnswered { .. } => {}, _ => {} }
}

async fn of_rejected() {
    let _: &String = &any::<Rejected>().code;
    let _: &String = &any::<Rejected>().reason;
}

async fn of_session_key() {
    let _: SessionKey = Arc::new(any::<KeyPair>());
}

async fn of_submission() {
    let _: Result<Finished, ClientError> = Submission::finished(any::<Submission>()).await;
}

async fn of_submit_error() {
    match any::<SubmitError>() { SubmitError::UnknownSession { .. } | SubmitError::NotReady { .. } | SubmitError::WindowFull { .. } | SubmitError::Empty { .. } | SubmitError::TooLarge { .. } | SubmitError::NonceTaken { .. } | SubmitError::UnknownTicket { .. } => {}, _ => {} }
}

async fn of_ticket() {
    let _ = Ticket { session: any::<PublicKey>(), nonce: any::<Nonce>() };
    let _: &PublicKey = &any::<Ticket>().session;
    let _: &Nonce = &any::<Ticket>().nonce;
}

async fn of_tunables() {
    let _ = Tunables { deadline_ms: any::<u64>(), patience_ms: any::<u64>(), retransmit_ms: any::<u64>(), retransmit_max_ms: any::<u64>(), busy_max_ms: any::<u64>(), query_patience_ms: any::<u64>(), standing_grace_ms: any::<u64>(), in_flight: any::<u64>(), seed: any::<u64>() };
    let _: &u64 = &any::<Tunables>().deadline_ms;
    let _: &u64 = &any::<Tunables>().patience_ms;
    let _: &u64 = &any::<Tunables>().retransmit_ms;
    let _: &u64 = &any::<Tunables>().retransmit_max_ms;
    let _: &u64 = &any::<Tunables>().busy_max_ms;
    let _: &u64 = &any::<Tunables>().query_patience_ms;
    let _: &u64 = &any::<Tunables>().standing_grace_ms;
    let _: &u64 = &any::<Tunables>().in_flight;
    let _: &u64 = &any::<Tunables>().seed;
    let _: Tunables = Tunables::seeded_by(any::<Tunables>(), &any::<PublicKey>());
    let _: Tunables = Tunables::sane(any::<Tunables>());
}

async fn of_verdict() {
    let _: &Sequence = &any::<Verdict>().sequence;
    let _: &WallTime = &any::<Verdict>().time;
    let _: &Sequence = &any::<Verdict>().ordered;
    let _: &PublicKey = &any::<Verdict>().author;
    let _: &PublicKey = &any::<Verdict>().session;
    let _: &Nonce = &any::<Verdict>().nonce;
    let _: &u32 = &any::<Verdict>().index;
    let _: &bool = &any::<Verdict>().query;
    let _: &Vec<u8> = &any::<Verdict>().payload;
    let _: &ResultKind = &any::<Verdict>().kind;
    let _: &Answer = &any::<Verdict>().answer;
}

async fn of_key_file() {
    let _: Result<KeyPair, KeyFileError> = KeyFile::load(any::<&Path>(), any::<KeyRole>());
    let _: Result<(), KeyFileError> = KeyFile::save(any::<&Path>(), any::<KeyRole>(), &any::<KeyPair>());
    let _: Result<KeyPair, KeyFileError> = KeyFile::parse(any::<&Path>(), any::<&str>(), any::<KeyRole>());
}

async fn of_key_file_error() {
    match any::<KeyFileError>() { KeyFileError::Missing { .. } | KeyFileError::Exists { .. } | KeyFileError::TooOpen { .. } | KeyFileError::Foreign { .. } | KeyFileError::Malformed { .. } | KeyFileError::WrongRole { .. } | KeyFileError::Io { .. } => {}, _ => {} }
}

async fn of_key_pair() {
    let _: Result<KeyPair, _> = KeyPair::generate();
    let _: KeyPair = KeyPair::from_seed(any::<[u8; 32]>());
    let _: PublicKey = KeyPair::public_key(&any::<KeyPair>());
    let _ = KeyPair::seed(&any::<KeyPair>());
    let _: Signature = KeyPair::sign_bytes(&any::<KeyPair>(), any::<&[u8]>());
}

async fn of_key_role() {
    match any::<KeyRole>() { KeyRole::Consensus { .. } | KeyRole::Link { .. } | KeyRole::Client { .. } => {} }
    let _: &'static str = KeyRole::word(any::<KeyRole>());
}

async fn of_sign_author() {
    let _: Author = sign_author(&any::<KeyPair>(), &any::<Domain>(), &any::<PublicKey>(), any::<Nonce>(), any::<u32>(), &any::<Operation>());
}

async fn of_sign_request() {
    let _: Request = sign_request(&any::<KeyPair>(), &any::<Domain>(), any::<RequestBody>());
}

async fn of_answer() {
    match any::<Answer>() { Answer::Done { .. } | Answer::Refused { .. } => {} }
    let _: Answer = Answer::done(any::<Vec<u8>>());
    let _: Answer = Answer::refused(any::<&str>(), any::<&str>());
    let _: Answer = Answer::too_many_new_sessions();
    let _: Digest = Answer::digest(&any::<Answer>());
    let _: usize = Answer::length(&any::<Answer>());
}

async fn of_context() {
    let _ = Context { time: any::<WallTime>(), sequence: any::<Sequence>(), position: any::<u32>(), session: any::<PublicKey>(), author: any::<PublicKey>() };
    let _: &WallTime = &any::<Context>().time;
    let _: &Sequence = &any::<Context>().sequence;
    let _: &u32 = &any::<Context>().position;
    let _: &PublicKey = &any::<Context>().session;
    let _: &PublicKey = &any::<Context>().author;
}

async fn of_sandbox() {
    let _: &Context = &any::<Sandbox<Any>>().context;
    let _: Sandbox<Any> = Sandbox::<Any>::new(any::<_>());
    let _: Answer = Sandbox::<Any>::apply(&mut any::<Sandbox<Any>>(), any::<PublicKey>(), any::<&[u8]>());
    let _: Answer = Sandbox::<Any>::query(&any::<Sandbox<Any>>(), any::<&[u8]>());
}

async fn of_state_reader() {
    let _: Option<Vec<u8>> = StateReader::<'_>::get(&any::<StateReader<'_>>(), any::<&[u8]>());
    let _: Vec<(Vec<u8>, Vec<u8>)> = StateReader::<'_>::range(&any::<StateReader<'_>>(), any::<&[u8]>(), any::<&[u8]>(), any::<usize>());
    let _: Vec<(Vec<u8>, Vec<u8>)> = StateReader::<'_>::prefix(&any::<StateReader<'_>>(), any::<&[u8]>(), any::<usize>());
}

async fn of_state_writer() {
    let _: StateReader<'_> = StateWriter::<'_>::reader(&any::<StateWriter<'_>>());
    let _: Option<Vec<u8>> = StateWriter::<'_>::get(&any::<StateWriter<'_>>(), any::<&[u8]>());
    let _: Vec<(Vec<u8>, Vec<u8>)> = StateWriter::<'_>::range(&any::<StateWriter<'_>>(), any::<&[u8]>(), any::<&[u8]>(), any::<usize>());
    let _: Vec<(Vec<u8>, Vec<u8>)> = StateWriter::<'_>::prefix(&any::<StateWriter<'_>>(), any::<&[u8]>(), any::<usize>());
    StateWriter::<'_>::put(&mut any::<StateWriter<'_>>(), any::<&[u8]>(), any::<&[u8]>());
    StateWriter::<'_>::delete(&mut any::<StateWriter<'_>>(), any::<&[u8]>());
}

async fn of_api_error() {
    let _: &'static str = ApiError::code(&any::<ApiError>());
    let _: ApiError = ApiError::bad_input(any::<String>(), any::<String>());
    let _: ApiError = ApiError::not_found(any::<String>(), any::<String>());
    let _: ApiError = ApiError::unavailable(any::<String>(), any::<String>());
}

async fn of_app_routes() {
    let _: AppRoutes = AppRoutes::new();
    let _: AppRoutes = AppRoutes::merge(any::<AppRoutes>(), any::<AppRoutes>());
}

async fn of_batch_config() {
    let _ = BatchConfig { count_max: any::<usize>(), growth: any::<usize>(), bytes_max: any::<usize>(), linger_us: any::<u64>() };
    let _: &usize = &any::<BatchConfig>().count_max;
    let _: &usize = &any::<BatchConfig>().growth;
    let _: &usize = &any::<BatchConfig>().bytes_max;
    let _: &u64 = &any::<BatchConfig>().linger_us;
}

async fn of_evidence_report() {
    let _: &String = &any::<EvidenceReport>().id;
    let _: &u16 = &any::<EvidenceReport>().accused;
    let _: &&'static str = &any::<EvidenceReport>().rule;
    let _: &u64 = &any::<EvidenceReport>().view;
    let _: &u64 = &any::<EvidenceReport>().sequence;
    let _: &String = &any::<EvidenceReport>().proof;
}

async fn of_executed_block() {
    let _: Sequence = ExecutedBlock::sequence(&any::<ExecutedBlock>());
    let _: WallTime = ExecutedBlock::time(&any::<ExecutedBlock>());
    let _: Option<ExecutedResult<'_>> = ExecutedBlock::results(&any::<ExecutedBlock>()).next();
}

async fn of_executed_blocks() {
    let _: Option<Result<ExecutedBlock, u64>> = ExecutedBlocks::next(&mut any::<ExecutedBlocks>()).await;
}

async fn of_executed_result() {
    let _: &u32 = &any::<ExecutedResult<'_>>().position;
    let _: &PublicKey = &any::<ExecutedResult<'_>>().author;
    let _: &ResultKind = &any::<ExecutedResult<'_>>().kind;
    let _: &&Answer = &any::<ExecutedResult<'_>>().answer;
}

async fn of_home() {
    let _: Home = Home::new(any::<PathBuf>());
    let _: &Path = Home::root(&any::<Home>());
    let _: PathBuf = Home::config(&any::<Home>());
    let _: PathBuf = Home::committee(&any::<Home>());
    let _: PathBuf = Home::consensus_key(&any::<Home>());
    let _: PathBuf = Home::link_key(&any::<Home>());
    let _: Result<(Home, HomeKeys), NodeError> = Home::init(any::<PathBuf>(), any::<SocketAddr>(), any::<SocketAddr>());
    let _: Result<CommitteeFile, NodeError> = Home::load_committee(&any::<Home>());
    let _: Result<HomeKeys, NodeError> = Home::keys(&any::<Home>());
}

async fn of_home_keys() {
    let _ = HomeKeys { consensus: any::<KeyPair>(), link: any::<KeyPair>() };
    let _: &KeyPair = &any::<HomeKeys>().consensus;
    let _: &KeyPair = &any::<HomeKeys>().link;
}

async fn of_limits() {
    let _ = Limits { client_connections: any::<usize>(), client_signatures_per_second: any::<u32>(), pool_requests: any::<usize>(), database_cache_mib: any::<usize>(), retain_blocks: any::<u64>(), log_segment_mib: any::<u64>() };
    let _: &usize = &any::<Limits>().client_connections;
    let _: &u32 = &any::<Limits>().client_signatures_per_second;
    let _: &usize = &any::<Limits>().pool_requests;
    let _: &usize = &any::<Limits>().database_cache_mib;
    let _: &u64 = &any::<Limits>().retain_blocks;
    let _: &u64 = &any::<Limits>().log_segment_mib;
}

async fn of_listeners() {
    let _ = Listeners { links: any::<TcpListener>(), http: any::<_>() };
    let _: &TcpListener = &any::<Listeners>().links;
    let _ = &any::<Listeners>().http;
}

async fn of_log_config() {
    let _ = LogConfig { level: any::<String>(), format: any::<LogFormat>() };
    let _: &String = &any::<LogConfig>().level;
    let _: &LogFormat = &any::<LogConfig>().format;
}

async fn of_log_format() {
    match any::<LogFormat>() { LogFormat::Text { .. } | LogFormat::Json { .. } => {} }
}

async fn of_network() {
    let _ = Network { listen: any::<SocketAddr>(), http: any::<SocketAddr>(), http_hosts: any::<Vec<String>>() };
    let _: &SocketAddr = &any::<Network>().listen;
    let _: &SocketAddr = &any::<Network>().http;
    let _: &Vec<String> = &any::<Network>().http_hosts;
}

async fn of_node() {
    let _: Result<Node, NodeError> = Node::open(any::<Home>(), any::<Any>());
    let _: Node = Node::with_config(any::<Home>(), any::<NodeConfig>(), any::<Any>());
    let _: Node = Node::with_boxed(any::<Home>(), any::<NodeConfig>(), any::<Box<dyn Application>>());
    let _: Node = Node::routes(any::<Node>(), |_: &NodeHandle| AppRoutes::new());
    let _: Node = Node::listeners(any::<Node>(), any::<Listeners>());
    let _: &NodeConfig = Node::config(&any::<Node>());
    let _: Result<RunningNode, NodeError> = Node::start(any::<Node>()).await;
}

async fn of_node_config() {
    let _ = NodeConfig { network: any::<Network>(), batch: any::<BatchConfig>(), timeouts: any::<Timeouts>(), limits: any::<Limits>(), log: any::<LogConfig>() };
    let _: &Network = &any::<NodeConfig>().network;
    let _: &BatchConfig = &any::<NodeConfig>().batch;
    let _: &Timeouts = &any::<NodeConfig>().timeouts;
    let _: &Limits = &any::<NodeConfig>().limits;
    let _: &LogConfig = &any::<NodeConfig>().log;
    let _: String = NodeConfig::commented(any::<SocketAddr>(), any::<SocketAddr>());
    let _: Result<NodeConfig, NodeError> = NodeConfig::load(any::<&Path>());
    let _: Result<NodeConfig, NodeError> = NodeConfig::load_with(any::<&Path>(), any::<Vec<(String, String)>>());
    let _: Result<NodeConfig, NodeError> = NodeConfig::parse(any::<&str>(), any::<&Path>());
}

async fn of_node_error() {
    match any::<NodeError>() { NodeError::Read { .. } | NodeError::NotText { .. } | NodeError::TooLong { .. } | NodeError::Write { .. } | NodeError::Config { .. } | NodeError::Environment { .. } | NodeError::Unsound { .. } | NodeError::PanicsAbort { .. } | NodeError::Committee { .. } | NodeError::NoCommittee { .. } | NodeError::Key { .. } | NodeError::NotAMember { .. } | NodeError::WrongLinkKey { .. } | NodeError::Federated { .. } | NodeError::Listen { .. } | NodeError::Socket { .. } | NodeError::Storage { .. } | NodeError::Execution { .. } | NodeError::Archive { .. } | NodeError::RunsTwice { .. } | NodeError::Transport { .. } | NodeError::HomeExists { .. } | NodeError::Randomness { .. } | NodeError::Record { .. } | NodeError::Promise { .. } | NodeError::Size { .. } | NodeError::Panicked { .. } | NodeError::Thread { .. } => {}, _ => {} }
}

async fn of_node_handle() {
    let _: ReplicaId = NodeHandle::me(&any::<NodeHandle>());
    let _: &CommitteeFile = NodeHandle::committee(&any::<NodeHandle>());
    let _: Report = NodeHandle::report(&any::<NodeHandle>());
    let _ = NodeHandle::reports(&any::<NodeHandle>());
    let _: Option<(Sequence, Answer)> = NodeHandle::query(&any::<NodeHandle>(), any::<Vec<u8>>()).await;
    let _: Option<Nonce> = NodeHandle::next_nonce(&any::<NodeHandle>(), any::<PublicKey>()).await;
    let _: ExecutedBlocks = NodeHandle::executed(&any::<NodeHandle>());
}

async fn of_replica_report() {
    let _: &u16 = &any::<ReplicaReport>().id;
    let _: &u32 = &any::<ReplicaReport>().pid;
    let _: &String = &any::<ReplicaReport>().address;
    let _: &String = &any::<ReplicaReport>().http;
    let _: &bool = &any::<ReplicaReport>().reachable;
    let _: &bool = &any::<ReplicaReport>().leader;
    let _: &u64 = &any::<ReplicaReport>().view;
    let _: &u64 = &any::<ReplicaReport>().committed;
    let _: &u64 = &any::<ReplicaReport>().executed;
    let _: &u64 = &any::<ReplicaReport>().stable_checkpoint;
    let _: &String = &any::<ReplicaReport>().state_digest;
    let _: &u64 = &any::<ReplicaReport>().state_digest_at;
    let _: &bool = &any::<ReplicaReport>().sitting_out;
    let _: &bool = &any::<ReplicaReport>().observer;
    let _: &bool = &any::<ReplicaReport>().repairing;
    let _: &bool = &any::<ReplicaReport>().disk_stuck;
    let _: &u64 = &any::<ReplicaReport>().twins_met;
    let _: &String = &any::<ReplicaReport>().behaviour;
    let _: &u64 = &any::<ReplicaReport>().view_changes;
    let _: &usize = &any::<ReplicaReport>().pending;
}

async fn of_report() {
    let _: &String = &any::<Report>().cluster;
    let _: &&'static str = &any::<Report>().mode;
    let _: &bool = &any::<Report>().demo;
    let _: &usize = &any::<Report>().n;
    let _: &usize = &any::<Report>().f;
    let _: &usize = &any::<Report>().quorum;
    let _: &u64 = &any::<Report>().epoch;
    let _: &u16 = &any::<Report>().me;
    let _: &Vec<ReplicaReport> = &any::<Report>().replicas;
    let _: &Vec<EvidenceReport> = &any::<Report>().evidence;
}

async fn of_route() {
    let _: Route = Route::new(any::<&'static str>(), any::<_>());
    let _: Route = Route::text(any::<&'static str>(), any::<&'static str>());
    let _: Route = Route::path(any::<Route>(), any::<&'static str>(), any::<&'static str>());
    let _: Route = Route::query(any::<Route>(), any::<&'static str>(), any::<&'static str>(), any::<_>());
    let _: Route = Route::required_query(any::<Route>(), any::<&'static str>(), any::<&'static str>(), any::<_>());
    let _: Route = Route::body(any::<Route>(), any::<_>());
}

async fn of_running_node() {
    let _: &NodeHandle = RunningNode::handle(&any::<RunningNode>());
    let _: Result<(), String> = RunningNode::behave(&any::<RunningNode>(), any::<&str>());
    let _: NodeError = RunningNode::failure(&mut any::<RunningNode>()).await;
    RunningNode::stop(any::<RunningNode>()).await;
}

async fn of_timeouts() {
    let _ = Timeouts { view_ms: any::<u64>() };
    let _: &u64 = &any::<Timeouts>().view_ms;
}

async fn of_load_committee() {
    let _: Result<CommitteeFile, NodeError> = load_committee(any::<&Path>());
}

async fn of_streamed_operation() {
    let _: &u32 = &any::<StreamedOperation>().position;
    let _ = &any::<StreamedOperation>().leaf;
    let _: &PublicKey = &any::<StreamedOperation>().author;
    let _ = &any::<StreamedOperation>().payload;
    let _: &Answer = &any::<StreamedOperation>().answer;
}

async fn of_author() {
    let _ = Author { key: any::<PublicKey>(), signature: any::<Signature>() };
    let _: &PublicKey = &any::<Author>().key;
    let _: &Signature = &any::<Author>().signature;
}

async fn of_blob() {
    let _: Option<Blob<8>> = Blob::<8>::new(any::<Vec<u8>>());
    let _: Vec<u8> = Blob::<8>::into_inner(any::<Blob<8>>());
}

async fn of_bounded_vec() {
    let _: Option<BoundedVec<u8, 8>> = BoundedVec::<u8, 8>::new(any::<Vec<u8>>());
    let _: BoundedVec<u8, 8> = BoundedVec::<u8, 8>::truncated(any::<Vec<u8>>());
    let _: Vec<u8> = BoundedVec::<u8, 8>::into_inner(any::<BoundedVec<u8, 8>>());
}

async fn of_committee() {
    let _ = Committee { genesis_salt: any::<[u8; 32]>(), epoch: any::<_>(), mode: any::<_>(), demo: any::<bool>(), parameters: any::<Parameters>(), members: any::<_>() };
    let _: &[u8; 32] = &any::<Committee>().genesis_salt;
    let _ = &any::<Committee>().epoch;
    let _ = &any::<Committee>().mode;
    let _: &bool = &any::<Committee>().demo;
    let _: &Parameters = &any::<Committee>().parameters;
    let _ = &any::<Committee>().members;
    let _: Digest = Committee::config_digest(&any::<Committee>());
    let _: Digest = Committee::cluster_id(&any::<Committee>());
    let _: [(&'static str, Digest); _] = Committee::parts(&any::<Committee>());
    let _: Result<_, _> = Committee::quorum(&any::<Committee>());
    let _: Domain = Committee::domain(&any::<Committee>());
    let _: Option<&Member> = Committee::member(&any::<Committee>(), any::<ReplicaId>());
    let _: Digest = Committee::genesis_id(&any::<Committee>());
    let _: Option<ReplicaId> = Committee::leader(&any::<Committee>(), any::<View>());
    let _: Vec<ReplicaId> = Committee::duplicates(&any::<Committee>());
}

async fn of_decode_error() {
    let _: &&'static str = &any::<DecodeError>().expected;
    let _: &String = &any::<DecodeError>().reason;
}

async fn of_digest() {
    let _: Digest = Digest::of(any::<&[u8]>());
    let _: Digest = Digest::of_parts(any::<&[&[u8]]>());
    let _: Digest = Digest::of_prefixed(any::<&[u8]>(), &any::<Header>());
    let _: Digest = Digest::of_canonical(&any::<Header>());
    let _: String = Digest::to_hex(&any::<Digest>());
    let _: Option<Digest> = Digest::from_hex(any::<&str>());
}

async fn of_domain() {
    let _: Domain = Domain::replicas(&any::<Digest>(), any::<_>(), &any::<Digest>());
    let _: Domain = Domain::clients(&any::<Digest>());
    let _: [u8; 65] = Domain::signing_bytes(&any::<Domain>(), any::<_>(), &any::<Digest>());
}

async fn of_header() {
    let _ = &any::<Header>().epoch;
    let _: &View = &any::<Header>().view;
    let _: &Sequence = &any::<Header>().sequence;
    let _: &Digest = &any::<Header>().parent;
    let _: &WallTime = &any::<Header>().time;
    let _: &ReplicaId = &any::<Header>().leader;
    let _ = &any::<Header>().batches;
    let _: &Digest = &any::<Header>().payload_root;
    let _: &Option<Digest> = &any::<Header>().new_view_digest;
    let _ = &any::<Header>().control;
    let _: Digest = Header::id(&any::<Header>());
    let _ = Header::rank(&any::<Header>());
    let _: u64 = Header::block_bytes(&any::<Header>());
    let _: u64 = Header::requests(&any::<Header>());
}

async fn of_member() {
    let _ = Member { consensus_key: any::<PublicKey>(), link_key: any::<PublicKey>() };
    let _: &PublicKey = &any::<Member>().consensus_key;
    let _: &PublicKey = &any::<Member>().link_key;
}

async fn of_operation() {
    let _ = Operation { author: any::<Option<Box<Author>>>(), query: any::<bool>(), payload: any::<_>() };
    let _: &Option<Box<Author>> = &any::<Operation>().author;
    let _: &bool = &any::<Operation>().query;
    let _ = &any::<Operation>().payload;
    let _: [u8; 65] = Operation::author_signing_bytes(&any::<Operation>(), &any::<Domain>(), &any::<PublicKey>(), any::<Nonce>(), any::<u32>());
}

async fn of_parameters() {
    let _ = Parameters { checkpoint_interval: any::<u64>(), checkpoint_bytes: any::<u64>(), tenure_blocks: any::<u64>(), tenure_ms: any::<u64>() };
    let _: &u64 = &any::<Parameters>().checkpoint_interval;
    let _: &u64 = &any::<Parameters>().checkpoint_bytes;
    let _: &u64 = &any::<Parameters>().tenure_blocks;
    let _: &u64 = &any::<Parameters>().tenure_ms;
    let _: bool = Parameters::rotates(&any::<Parameters>());
    let _: bool = Parameters::is_checkpoint(&any::<Parameters>(), any::<Sequence>(), any::<u64>());
}

async fn of_public_key() {
    let _: String = PublicKey::to_hex(&any::<PublicKey>());
    let _: Option<PublicKey> = PublicKey::from_hex(any::<&str>());
}

async fn of_replica_id() {
    let _: usize = ReplicaId::index(any::<ReplicaId>());
}

async fn of_request() {
    let _ = &any::<Request>().body;
    let _: &Signature = &any::<Request>().signature;
    let _: Digest = Request::digest(&any::<Request>());
    let _: Option<(PublicKey, [u8; 65], Signature)> = Request::signatures(&any::<Request>(), &any::<Domain>()).next();
    let _: usize = Request::encoded_bytes(&any::<Request>());
}

async fn of_request_body() {
    let _ = RequestBody { session: any::<PublicKey>(), nonce: any::<Nonce>(), operations: any::<_>() };
    let _: &PublicKey = &any::<RequestBody>().session;
    let _: &Nonce = &any::<RequestBody>().nonce;
    let _ = &any::<RequestBody>().operations;
    let _: Digest = RequestBody::digest(&any::<RequestBody>());
}

async fn of_result_kind() {
    match any::<ResultKind>() { ResultKind::Applied { .. } | ResultKind::Held { .. } | ResultKind::Duplicate { .. } | ResultKind::NonceReused { .. } | ResultKind::TooFar { .. } | ResultKind::Refused { .. } => {} }
    let _: bool = ResultKind::is_put_off(any::<ResultKind>(), &any::<Answer>());
    let _: bool = ResultKind::is_end(any::<ResultKind>(), &any::<Answer>());
}

async fn of_decode() {
    let _: Result<Header, DecodeError> = decode(any::<&[u8]>());
}

async fn of_encode() {
    let _: Vec<u8> = encode(&any::<Header>());
}
