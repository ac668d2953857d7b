//! The numeric settings in a committee file, which must be the same on all replicas.

use crate::committee_fields::Fields;
use crate::committee_file::CommitteeFileError;
use outvote_types::Parameters;

/// The key, default value and description of each setting. The settings can only be chosen when the
/// cluster is created, because the cluster ID covers them.
pub const PARAMETERS: &[(&str, u64, &str)] = &[
    (
        "checkpoint_interval",
        1024,
        "The number of blocks between checkpoints. A checkpoint truncates the log, and a replica that \
         lags behind it downloads the state.",
    ),
    (
        "checkpoint_bytes",
        67_108_864,
        "Take a checkpoint early after this many bytes of blocks, so that large blocks do not fill the \
         disks.",
    ),
    (
        "tenure_blocks",
        0,
        "Rotate the leader after this many blocks (0 means never). Rotation limits the harm from a leader \
         that is slow without being detected.",
    ),
    (
        "tenure_ms",
        0,
        "Rotate the leader this many milliseconds after it first has work (0 means never). An idle \
         cluster does not rotate.",
    ),
];

/// Checks every setting of a cluster that is being founded or joined. A stored committee is not
/// checked, because its cluster ID covers the settings and its data must still open.
///
/// # Errors
/// Fails if a setting would let the replicas' logs grow until their disks are full.
pub fn check_parameters(parameters: &Parameters) -> Result<(), CommitteeFileError> {
    // The pattern has no `..`, so that a new setting needs a decision here. Rotation may be off, so
    // no tenure is too long, and a short one only slows the cluster down.
    let Parameters { checkpoint_interval, checkpoint_bytes, tenure_blocks: _, tenure_ms: _ } = *parameters;
    for (key, value, max) in [
        ("checkpoint_interval", checkpoint_interval, 1_000_000),
        ("checkpoint_bytes", checkpoint_bytes, 1 << 30),
    ] {
        if !(1..=max).contains(&value) {
            return Err(CommitteeFileError::Unsound(format!(
                "{key} is {value}, but must be between 1 and {max}, because only checkpoints keep the log \
                 from filling the disk. The cluster has to be founded with another value"
            )));
        }
    }
    Ok(())
}

/// Reads the settings from the file's top-level table.
pub(crate) fn read(top: &Fields<'_>) -> Result<Parameters, CommitteeFileError> {
    Ok(Parameters {
        checkpoint_interval: top.number("checkpoint_interval")?,
        checkpoint_bytes: top.number("checkpoint_bytes")?,
        tenure_blocks: top.number("tenure_blocks")?,
        tenure_ms: top.number("tenure_ms")?,
    })
}

/// Formats the settings as TOML, each preceded by a comment that describes it.
pub(crate) fn to_toml(parameters: &Parameters) -> String {
    let Parameters { checkpoint_interval, checkpoint_bytes, tenure_blocks, tenure_ms } = *parameters;
    let values = [checkpoint_interval, checkpoint_bytes, tenure_blocks, tenure_ms];
    let lines = PARAMETERS.iter().zip(values);
    lines.map(|((key, _, description), value)| format!("# {description}\n{key} = {value}\n")).collect()
}
