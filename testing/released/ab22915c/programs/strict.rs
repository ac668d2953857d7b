//! Stops compiling when a released enum gains a variant or a released struct gains a field.
#![allow(dead_code, non_snake_case)]

fn main() {}

fn of_Answer(value: &outvote::Answer) {
    use outvote::Answer::*;
    match value {
        Done { .. } | Refused { .. } => {}
    }
}

fn of_Answered(value: &outvote::Answered) {
    let outvote::Answered { answer: _, sequence: _, ordered: _, proof: _ } = value;
}

fn of_Author(value: &outvote::Author) {
    let outvote::Author { key: _, signature: _ } = value;
}

fn of_BatchConfig(value: &outvote::BatchConfig) {
    let outvote::BatchConfig { count_max: _, growth: _, bytes_max: _, linger_us: _ } = value;
}

fn of_Change(value: &outvote::Change) {
    let outvote::Change { mode: _, expires: _, leave: _, come: _ } = value;
}

fn of_ChangeError(value: &outvote::ChangeError) {
    use outvote::ChangeError::*;
    match value {
        NoChange { .. }
        | Empty { .. }
        | Strangers { .. }
        | Size { .. }
        | TooManyLeave { .. }
        | TooManyCome { .. }
        | UsedKey { .. }
        | UnusableKey { .. }
        | Approvals { .. }
        | Consents { .. }
        | BadSignature { .. }
        | Misplaced { .. } => {}
    }
}

fn of_ClientError(value: &outvote::ClientError) {
    use outvote::ClientError::*;
    match value {
        TooFewReachable { .. }
        | NotReady { .. }
        | Unreachable { .. }
        | Submit { .. }
        | Contradicted { .. }
        | TooManyWaiting { .. }
        | TooMuchWaiting { .. }
        | QuestionTooLong { .. }
        | Deadline { .. }
        | StreamGone { .. }
        | AlreadyFollowing { .. }
        | NoIdentity { .. }
        | Refused { .. }
        | Committee { .. }
        | Closed { .. }
        | Border { .. }
        | NoProofs { .. } => {}
    }
}

fn of_ClusterError(value: &outvote::ClusterError) {
    use outvote::ClusterError::*;
    match value {
        Node { .. }
        | Client { .. }
        | Committee { .. }
        | Io { .. }
        | Randomness { .. }
        | NoSuchReplica { .. } => {}
    }
}

fn of_Committed(value: &outvote::Committed) {
    let outvote::Committed { sequence: _, block: _, request: _, results: _, proof: _ } = value;
}

fn of_CommittedBlock(value: &outvote::CommittedBlock) {
    let outvote::CommittedBlock { header: _, operations: _, proof: _ } = value;
}

fn of_Committee(value: &outvote::Committee) {
    let outvote::Committee { genesis_salt: _, epoch: _, mode: _, demo: _, parameters: _, members: _ } = value;
}

fn of_CommitteeFile(value: &outvote::CommitteeFile) {
    let outvote::CommitteeFile { committee: _, addresses: _, http: _ } = value;
}

fn of_CommitteeFileError(value: &outvote::CommitteeFileError) {
    use outvote::CommitteeFileError::*;
    match value {
        Syntax { .. }
        | UnknownKey { .. }
        | Missing { .. }
        | BadValue { .. }
        | Size { .. }
        | Member { .. }
        | Unsound { .. }
        | OtherCluster { .. }
        | FederatedNotAvailable { .. } => {}
    }
}

fn of_Conclusion(value: &outvote::Conclusion) {
    use outvote::Conclusion::*;
    match value {
        Applied { .. } | NotApplied { .. } | Open { .. } => {}
    }
}

fn of_Context(value: &outvote::Context) {
    let outvote::Context { time: _, sequence: _, position: _, session: _, author: _ } = value;
}

fn of_DecodeError(value: &outvote::DecodeError) {
    let outvote::DecodeError { expected: _, reason: _ } = value;
}

fn of_EvidenceReport(value: &outvote::EvidenceReport) {
    let outvote::EvidenceReport { id: _, accused: _, rule: _, view: _, sequence: _, proof: _ } = value;
}

fn of_Finished(value: &outvote::Finished) {
    let outvote::Finished { ticket: _, outcome: _ } = value;
}

fn of_Handover(value: &outvote::Handover) {
    let outvote::Handover { record: _, signature: _ } = value;
}

fn of_Header(value: &outvote::Header) {
    let outvote::Header {
        epoch: _,
        view: _,
        sequence: _,
        parent: _,
        time: _,
        leader: _,
        batches: _,
        payload_root: _,
        new_view_digest: _,
        control: _,
    } = value;
}

fn of_HomeKeys(value: &outvote::HomeKeys) {
    let outvote::HomeKeys { consensus: _, link: _ } = value;
}

fn of_KeyFileError(value: &outvote::KeyFileError) {
    use outvote::KeyFileError::*;
    match value {
        Missing { .. }
        | Exists { .. }
        | TooOpen { .. }
        | Foreign { .. }
        | Malformed { .. }
        | WrongRole { .. }
        | Io { .. } => {}
    }
}

fn of_KeyRole(value: &outvote::KeyRole) {
    use outvote::KeyRole::*;
    match value {
        Consensus { .. } | Link { .. } | Client { .. } => {}
    }
}

fn of_LatestCommittee(value: &outvote::LatestCommittee) {
    let outvote::LatestCommittee { file: _, names: _, lineage: _ } = value;
}

fn of_Limits(value: &outvote::Limits) {
    let outvote::Limits {
        client_connections: _,
        client_signatures_per_second: _,
        pool_requests: _,
        database_cache_mib: _,
        retain_blocks: _,
        log_segment_mib: _,
    } = value;
}

fn of_LinkState(value: &outvote::LinkState) {
    let outvote::LinkState { replica: _, up: _, last_error: _ } = value;
}

fn of_Listeners(value: &outvote::Listeners) {
    let outvote::Listeners { links: _, http: _ } = value;
}

fn of_LogConfig(value: &outvote::LogConfig) {
    let outvote::LogConfig { level: _, format: _ } = value;
}

fn of_LogFormat(value: &outvote::LogFormat) {
    use outvote::LogFormat::*;
    match value {
        Text { .. } | Json { .. } => {}
    }
}

fn of_Member(value: &outvote::Member) {
    let outvote::Member { consensus_key: _, link_key: _ } = value;
}

fn of_MemberEntry(value: &outvote::MemberEntry) {
    let outvote::MemberEntry { member: _, address: _ } = value;
}

fn of_Mode(value: &outvote::Mode) {
    use outvote::Mode::*;
    match value {
        Byzantine { .. } | Federated { .. } => {}
    }
}

fn of_Network(value: &outvote::Network) {
    let outvote::Network { listen: _, http: _, http_hosts: _ } = value;
}

fn of_Newcomer(value: &outvote::Newcomer) {
    let outvote::Newcomer { member: _, address: _, http: _, name: _ } = value;
}

fn of_NodeConfig(value: &outvote::NodeConfig) {
    let outvote::NodeConfig { network: _, batch: _, timeouts: _, limits: _, log: _ } = value;
}

fn of_NodeError(value: &outvote::NodeError) {
    use outvote::NodeError::*;
    match value {
        Read { .. }
        | NotText { .. }
        | TooLong { .. }
        | Write { .. }
        | Config { .. }
        | Environment { .. }
        | Unsound { .. }
        | PanicsAbort { .. }
        | Committee { .. }
        | NoCommittee { .. }
        | Key { .. }
        | NotAMember { .. }
        | Left { .. }
        | WrongLinkKey { .. }
        | Federated { .. }
        | Listen { .. }
        | Socket { .. }
        | Storage { .. }
        | Execution { .. }
        | Archive { .. }
        | RunsTwice { .. }
        | Transport { .. }
        | HomeExists { .. }
        | Randomness { .. }
        | Record { .. }
        | Promise { .. }
        | Size { .. }
        | Panicked { .. }
        | Thread { .. } => {}
    }
}

fn of_OpenChange(value: &outvote::OpenChange) {
    let outvote::OpenChange { change: _, approvals: _, withdrawals: _, consents: _ } = value;
}

fn of_Operation(value: &outvote::Operation) {
    let outvote::Operation { author: _, query: _, payload: _ } = value;
}

fn of_OperationResult(value: &outvote::OperationResult) {
    let outvote::OperationResult { index: _, kind: _, answer: _ } = value;
}

fn of_Origin(value: &outvote::Origin) {
    let outvote::Origin { sequence: _, time: _ } = value;
}

fn of_Outcome(value: &outvote::Outcome) {
    use outvote::Outcome::*;
    match value {
        Committed { .. } | Rejected { .. } | Pending { .. } => {}
    }
}

fn of_Parameters(value: &outvote::Parameters) {
    let outvote::Parameters { checkpoint_interval: _, checkpoint_bytes: _, tenure_blocks: _, tenure_ms: _ } =
        value;
}

fn of_ProvenOperation(value: &outvote::ProvenOperation) {
    let outvote::ProvenOperation {
        sequence: _,
        time: _,
        ordered: _,
        author: _,
        session: _,
        nonce: _,
        index: _,
        query: _,
        payload: _,
        kind: _,
        answer: _,
    } = value;
}

fn of_Receipt(value: &outvote::Receipt) {
    let outvote::Receipt {
        format: _,
        cluster: _,
        lineage: _,
        operation: _,
        payload_path: _,
        ordered: _,
        released: _,
        result: _,
        result_path: _,
        replies: _,
    } = value;
}

fn of_ReceiptError(value: &outvote::ReceiptError) {
    use outvote::ReceiptError::*;
    match value {
        NotAReceipt { .. }
        | OtherFormat { .. }
        | Committee { .. }
        | OtherCluster { .. }
        | Border { .. }
        | Malformed { .. }
        | NotInBlock { .. }
        | BrokenChain { .. }
        | NotCommitted { .. }
        | NotAnswered { .. } => {}
    }
}

fn of_Rejected(value: &outvote::Rejected) {
    let outvote::Rejected { code: _, reason: _ } = value;
}

fn of_ReplicaReport(value: &outvote::ReplicaReport) {
    let outvote::ReplicaReport {
        id: _,
        pid: _,
        address: _,
        http: _,
        reachable: _,
        away_since_us: _,
        leader: _,
        view: _,
        committed: _,
        executed: _,
        stable_checkpoint: _,
        state_digest: _,
        state_digest_at: _,
        sitting_out: _,
        observer: _,
        may_vote: _,
        clock_ahead_us: _,
        clock_wrong: _,
        repairing: _,
        disk_stuck: _,
        twins_met: _,
        behaviour: _,
        view_changes: _,
        pending: _,
    } = value;
}

fn of_Report(value: &outvote::Report) {
    let outvote::Report {
        cluster: _,
        mode: _,
        demo: _,
        n: _,
        f: _,
        quorum: _,
        epoch: _,
        committee: _,
        me: _,
        standing: _,
        entered: _,
        changes: _,
        forks: _,
        now_us: _,
        clocks_agree: _,
        dated_us: _,
        replicas: _,
        evidence: _,
    } = value;
}

fn of_Request(value: &outvote::Request) {
    let outvote::Request { body: _, signature: _ } = value;
}

fn of_RequestBody(value: &outvote::RequestBody) {
    let outvote::RequestBody { session: _, nonce: _, operations: _ } = value;
}

fn of_ResultKind(value: &outvote::ResultKind) {
    use outvote::ResultKind::*;
    match value {
        Applied { .. }
        | Held { .. }
        | Duplicate { .. }
        | NonceReused { .. }
        | TooFar { .. }
        | Refused { .. } => {}
    }
}

fn of_SignedAnswer(value: &outvote::SignedAnswer) {
    let outvote::SignedAnswer { format: _, question: _, answer: _, signatures: _ } = value;
}

fn of_SignedStatement(value: &outvote::SignedStatement) {
    let outvote::SignedStatement { body: _, signature: _ } = value;
}

fn of_StatusStatement(value: &outvote::StatusStatement) {
    let outvote::StatusStatement {
        replica: _,
        challenge: _,
        time: _,
        executed: _,
        locked: _,
        committed: _,
        view: _,
        may_vote: _,
        sitting_out: _,
        repairing: _,
        disk_stuck: _,
        clock_wrong: _,
        clocks_agree: _,
        clock_ahead_us: _,
        dated: _,
        hears: _,
        accuses: _,
        behaviour: _,
    } = value;
}

fn of_StreamedOperation(value: &outvote::StreamedOperation) {
    let outvote::StreamedOperation { position: _, leaf: _, author: _, payload: _, answer: _ } = value;
}

fn of_SubmitError(value: &outvote::SubmitError) {
    use outvote::SubmitError::*;
    match value {
        UnknownSession { .. }
        | NotReady { .. }
        | WindowFull { .. }
        | Empty { .. }
        | TooLarge { .. }
        | NonceTaken { .. }
        | UnknownTicket { .. } => {}
    }
}

fn of_Ticket(value: &outvote::Ticket) {
    let outvote::Ticket { session: _, nonce: _ } = value;
}

fn of_Timeouts(value: &outvote::Timeouts) {
    let outvote::Timeouts { view_ms: _ } = value;
}

fn of_Tunables(value: &outvote::Tunables) {
    let outvote::Tunables {
        deadline_ms: _,
        patience_ms: _,
        retransmit_ms: _,
        retransmit_max_ms: _,
        busy_max_ms: _,
        query_patience_ms: _,
        standing_grace_ms: _,
        in_flight: _,
        seed: _,
    } = value;
}

fn of_Wish(value: &outvote::Wish) {
    let outvote::Wish { mode: _, leave: _, come: _ } = value;
}
