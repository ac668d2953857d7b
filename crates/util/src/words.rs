//! Wording that several crates' messages share.

use std::fmt::Display;

/// Names replicas in a sentence: "replica 2", "replicas 2 and 3" or "replicas 0, 1 and 3".
pub fn replica_list(ids: &[impl Display]) -> String {
    match ids {
        [] => "no replica".to_owned(),
        [only] => format!("replica {only}"),
        [others @ .., last] => {
            let others: Vec<String> = others.iter().map(ToString::to_string).collect();
            format!("replicas {} and {last}", others.join(", "))
        }
    }
}
