//! Puts commands and flags into the advice that the library's errors and log lines give.
//!
//! The library names none, because a program that embeds it need not have them. Its messages reach
//! this crate as text, inside other errors or from other replicas, so the advice is replaced when a
//! message is printed. Users' own text, such as a stored value, must never pass through here.

/// Each phrase of the library, and the phrase that commands print in its place.
const PHRASES: &[(&str, &str)] = &[
    (
        "whose operators must upgrade (`Health` names the machines)",
        "whose operators must upgrade (the operator command `status` names the machines)",
    ),
    (
        "get the current committee file from a current member",
        "run the operator command `committee fetch --from ADDRESS` with an address from a current \
         member's `committee show`",
    ),
    ("call `Health::of` to find the cause", "run the operator command `doctor` to find the cause"),
    (
        "Get the current committee file from a running member",
        "Run the operator command `committee fetch --from ADDRESS` with an address from a running \
         member's `committee show`",
    ),
    ("Call `Health::of` to find out why", "Run `outvote doctor` to find out why"),
    ("check the path of the replica directory", "pass the correct replica directory with --home"),
    ("for the key in their public identity", "for the key that `outvote init` printed"),
    ("for the one in their public identity", "for the one that `outvote init` printed"),
    ("new keys from a new replica directory", "new keys from `outvote init`"),
    ("mode (`Mode::Federated`)", "mode (`--mode federated`)"),
    ("Once the replica's status shows its logic", "Once `status` shows its logic"),
    (
        "by calling `Snapshot::restore`",
        "with `outvote snapshot restore FILE`, or with `Snapshot::restore` in your own program",
    ),
    (
        "in an empty directory, as a successor cluster. Writes after that backup are lost. Then copy this \
         directory's client/ there",
        "in an empty directory, with `outvote restore BACKUP --successor --home NEW`. Writes after that \
         backup are lost. Then copy this directory's client/ to NEW",
    ),
    ("create one with `Snapshot::save`", "create one with `outvote snapshot save`"),
    (
        "start it there and announce the address again",
        "start it there and run `outvote committee set-address` again",
    ),
    ("committee: do this on a member's machine", "committee: run the command on a member's machine"),
    (
        "see the commented file in a new replica directory",
        "see the commented file that `outvote init` writes",
    ),
    ("and restore that snapshot into its directory", "and run `outvote snapshot restore FILE`"),
    ("and `Health` says where to run", "and `status` says where to run"),
    ("(`Status::dated_us` has the date)", "(`outvote status` shows the date)"),
    (
        "cannot be reached; `Health` says whether writes go on",
        "cannot be reached; run the operator command `doctor`, or call `NodeHandle::status`",
    ),
    (
        "so that writes resume, and check the members' status",
        "so that writes resume, and run `outvote doctor`",
    ),
    ("stop it, and restore it", "stop it, and run the `restore` command"),
    (
        "than it tolerates; `Status::forgeries` lists the blocks",
        "than it tolerates; run the operator command `doctor`",
    ),
    ("so correct it and rebuild the state", "so correct it and run `outvote rebuild`"),
    ("correct the application, or have the command rejected", "`outvote doctor` shows how to reject it"),
    (
        "runs here. Correct the application, and restart the replica",
        "runs here. Run `outvote doctor` for the remedy",
    ),
    (". Check that the application is deterministic", ". Run `outvote doctor` for the remedy"),
    (
        "Create the replica directory first, or check its path",
        "Create the replica directory with the operator command `init` or `gather`, or pass the correct \
         one with --home",
    ),
    (
        "The replica has not joined a cluster yet, so call `setup::join` before you start it",
        "Install the file from the operator command `committee create` as config/committee.toml on every \
         replica. To join a running cluster, copy that file from any member. If the operator command \
         `gather` was interrupted, run it again instead. A program calls `setup::join` before it starts \
         its replica",
    ),
    ("propose this replica as a new member.", "propose this replica with `outvote committee add`."),
    (
        "again, create a new replica directory. Keep this one if it holds users' keys",
        "again, run `outvote gather` or `outvote init` with a new directory. Keep this directory if its \
         client/ holds users' keys; `outvote doctor` lists them",
    ),
    (
        "must replace this replica, whose number is ",
        "must replace this replica (`outvote gather --invite --replace ",
    ),
    (", with a newly created replica", "` or `outvote committee replace`)"),
    (
        "have the other members replace it with one that has new keys",
        "replace it with `outvote committee replace`, or with `outvote gather --invite --replace ID` on \
         another member's machine",
    ),
    ("is not empty, and keys are never overwritten", "is not empty, and `init` never overwrites keys"),
    ("Pass a directory that holds a backup", "Pass a directory that `outvote backup` wrote"),
    (
        "the replica directory will not record the latest backup",
        "`status` and `doctor` will not know about the latest backup",
    ),
    ("the daily ones, make one backup yourself", "the daily ones, run `outvote backup` once"),
    ("read it, set backup.allow_readable", "read it, pass --allow-readable or set backup.allow_readable"),
    ("found a new cluster with `rules = ", "create a new committee with `outvote committee create --rules "),
    (
        "and call `Snapshot::restore` with that snapshot",
        "and run `outvote snapshot restore FILE` with that snapshot",
    ),
    ("Withdraw the approval if you", "Run `outvote committee withdraw` if you"),
    ("stolen your keys: warn the other members", "stolen your keys: run `outvote doctor`"),
    (
        "the first voting state in its data/ directory is lost. Put the original files back, or create a \
         new replica directory and",
        "the voting state that `outvote init` wrote to its data/ directory is lost. Put the original \
         files back, or run `outvote init` with a new directory and",
    ),
    (
        "not a member yet: it gets a vote once the members approve a change that adds it",
        "not a member yet: a member must propose it with `outvote committee add` or `replace`. If it came \
         with a join token, run `outvote gather` instead to continue",
    ),
    (
        "from the latest backup in a successor cluster (docs/recovery.md)",
        "from the latest backup with the operator command `restore --successor`",
    ),
    (
        "Start a successor cluster, as docs/recovery.md describes",
        "Start a successor cluster with the operator command `restore --successor`",
    ),
    ("Finish that switch with the program that began it", "Finish that with the operator command `restore`"),
    (
        "Pass it to `Restore::address`",
        "Pass it with --address HOST:PORT, or with `Restore::address` in a program",
    ),
    (
        "Start the cluster despite the snapshot, wait until all replicas are at",
        "Start the cluster with `outvote start --force`, wait until `outvote status` shows all replicas \
         at",
    ),
    ("Ask more members to sign the snapshot", "Ask more members to run `outvote snapshot sign`"),
    ("ask their owners to sign the snapshot there", "start with `outvote snapshot request`"),
    ("wait until their status shows all of them at", "wait until `outvote status` shows all of them at"),
    (
        "the file name for which you requested the signatures",
        "the file name that you passed to `outvote snapshot request`",
    ),
    ("(choose relays with `relays`, or set", "(choose relays with --relays, or set"),
    ("must be set up to run behind a proxy", "must be started with --behind-proxy"),
    ("If you trust it, add it to your relays", "If you trust it, add it with --relays"),
    (
        "propose a membership change while it is running",
        "run `outvote committee set-mode`, `add`, `remove` or `replace` while it is running",
    ),
    (
        "valid TOML, as written when the cluster was founded",
        "valid TOML, as written by `outvote committee create`",
    ),
    ("again from one of the members", "again with the operator command `committee fetch`"),
    ("into a newly created replica directory, move", "into a directory from a new `outvote init`, move"),
    (
        "(`Health` names the machines that must act)",
        "(the operator command `status` names the machines that must act)",
    ),
];

/// Returns an error or a log line with advice for somebody who has the operator commands.
pub(crate) fn with_commands(message: &str) -> String {
    PHRASES.iter().fold(message.into(), |message: String, (library, commands)| {
        match message.contains(library) {
            true => message.replace(library, commands),
            false => message,
        }
    })
}

#[cfg(test)]
mod tests;
