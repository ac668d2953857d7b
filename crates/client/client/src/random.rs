//! Random bytes for the salts of requests.

/// R16: returns secret bytes. It has no fallback, because guessable bytes would expose requests.
#[expect(clippy::expect_used, reason = "TLS and Tokio cannot run without randomness either")]
pub(crate) fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the operating system provides random bytes");
    bytes
}
