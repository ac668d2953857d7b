//! Selects the faster SHA-256 implementation for this processor.
//!
//! `outvote-types` uses the crate `sha2`, which is fastest with a processor's SHA instructions.
//! Without them, as on a Raspberry Pi 4, `sha2` runs portable code, and AWS-LC has assembly. The
//! selection is made here, so that `outvote-types` does not depend on AWS-LC.

use aws_lc_rs::digest::{SHA256, digest};
use outvote_types::Digest;
use outvote_types::digest::{Sha256Function, replace_sha256};

/// Computes a SHA-256 digest with AWS-LC.
#[must_use]
pub fn with_aws_lc(bytes: &[u8]) -> Digest {
    let mut result = Digest::ZERO;
    result.0.copy_from_slice(digest(&SHA256, bytes).as_ref());
    result
}

/// Switches this process to AWS-LC if that is faster. Creating a key pair or a verifier calls this,
/// which every replica and client does before it hashes much.
pub(crate) fn select() {
    static AWS_LC: Sha256Function = with_aws_lc;
    if is_aws_lc_faster() {
        replace_sha256(&AWS_LC);
    }
}

/// Returns true if AWS-LC has assembly for this processor, and `sha2` has only portable code.
fn is_aws_lc_faster() -> bool {
    #[cfg(any(target_arch = "x86", target_arch = "x86_64"))]
    return !std::arch::is_x86_feature_detected!("sha");
    #[cfg(target_arch = "aarch64")]
    return !std::arch::is_aarch64_feature_detected!("sha2");
    #[cfg(not(any(target_arch = "x86", target_arch = "x86_64", target_arch = "aarch64")))]
    return cfg!(target_arch = "arm");
}
