//! B1: the size limits of the wire format. A decoder never allocates more than these limits allow.

/// Maximum number of replicas in a committee.
pub const MAX_REPLICAS: usize = 128;
/// Maximum size of an operation's payload in bytes: 64 KiB plus space for the application's own
/// framing.
pub const MAX_OPERATION_BYTES: usize = 68 * 1024;
/// Maximum number of operations in one request.
pub const MAX_OPERATIONS_PER_REQUEST: usize = 1024;
/// Maximum encoded size of a request in bytes.
pub const MAX_REQUEST_BYTES: usize = 1024 * 1024;
/// Maximum number of requests in one batch.
pub const MAX_REQUESTS_PER_BATCH: usize = 4096;
/// Maximum encoded size in bytes of one batch, and also of all batches of a block combined.
pub const MAX_BATCH_BYTES: usize = 4 * 1024 * 1024;
/// Maximum encoded size of a block in bytes, including its header and any certificate sent with it.
pub const MAX_BLOCK_BYTES: usize = MAX_BATCH_BYTES + 64 * 1024;
/// Maximum number of batch references in one header.
pub const MAX_BATCHES_PER_HEADER: usize = 8;
/// Maximum number of operations in one block. The size limit alone is not enough, because an empty
/// operation takes only 6 bytes but still has a result to store.
pub const MAX_OPERATIONS_PER_BLOCK: usize = 65_536;
/// Maximum size of an operation's result or a query's response in bytes.
pub const MAX_ANSWER_BYTES: usize = 1024 * 1024;
/// Maximum size of a query in bytes.
pub const MAX_QUERY_BYTES: usize = 64 * 1024;
/// Maximum encoded size in bytes of a message between replicas, or between a client and a replica.
pub const MAX_MESSAGE_BYTES: usize = 8 * 1024 * 1024;
/// Maximum number of blocks in one response to a range fetch. The response's size is limited too.
pub const MAX_BLOCKS_PER_FETCH: usize = 64;
/// Maximum number of key-value pairs in one state transfer chunk. The chunk's size is limited too.
pub const MAX_PAIRS_PER_CHUNK: usize = 65_536;
/// Maximum size in bytes of a key in the application's state.
pub const MAX_KEY_BYTES: usize = 1024;
/// Maximum size in bytes of a value in the application's state.
pub const MAX_VALUE_BYTES: usize = 1024 * 1024;
/// The number of buckets into which the state is divided for hashing and state transfer.
pub const STATE_BUCKETS: usize = 256;
/// How far a request's nonce may be ahead of the session's next nonce for the request to be held
/// until its turn.
pub const NONCE_WINDOW: u64 = 64;

// N8: a whole block must fit in one message, so that it can be sent to a replica that is missing
// it.
const _: () = assert!(MAX_BLOCK_BYTES <= MAX_MESSAGE_BYTES, "a block fits into a message");
