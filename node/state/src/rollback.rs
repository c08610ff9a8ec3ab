//! The log entry that tells a group that it has lost the end of its history.
//!
//! A restore or recovery writes this entry to the log of a stopped node. The node applies it before it accepts any
//! command, so nothing is issued under the old epoch. [`marquee_ledger::recovery::rollback`] describes the effects.

use marquee_ledger::recovery::rollback::{RollbackCause, sequence_start};
use marquee_ledger::{Options, Request};
use marquee_replication::{GroupId, Level, NodeId, OfflineEntry};

use crate::directory::{self, DIRECTORY_GROUP, Directory};
use crate::levels;
use crate::machine::{Command, RegisteredCommand as _, RegisteredComponent as _};

/// Returns the entry for a group at feature level `level`. `clock_ms` is the machine's time in Unix milliseconds, and
/// becomes the epoch. The directory's group also skips the numbers of lost venues.
///
/// The entry raises an older group to [`levels::OLDEST_SERVED`]. That is safe because the node is the group's only
/// member. A group that has no replicated limits yet gets the default ones.
#[must_use]
pub fn log_entry(group: GroupId, cause: RollbackCause, level: Level, clock_ms: u64) -> OfflineEntry {
    let limits = missing_limits(level);
    let command = marquee_ledger::Command::RecordRollback { cause, clock_ms };
    let skip = (group == DIRECTORY_GROUP).then(|| {
        Directory::command(None, directory::Command::SkipVenueNumbers { through: sequence_start(clock_ms) })
    });
    let commands = limits.into_iter().chain([Command::Ledger(Request { key: None, command })]).chain(skip);
    OfflineEntry {
        now_ms: clock_ms,
        level: level.max(levels::OLDEST_SERVED),
        commands: commands.map(|command| command.encode()).collect(),
    }
}

/// Returns the command that gives a group at `level` the default limits, if it has no replicated ones yet.
#[must_use]
pub fn missing_limits(level: Level) -> Option<Command> {
    (level < levels::REPLICATED_LIMITS).then(|| levels::raise_level_command(Options::default().into()))
}

/// Returns the [`log_entry`] of a recovery. The directory's group also stores `records`, and
/// issues only node ids above `last_node`.
#[must_use]
pub fn recovery_entry(
    group: GroupId,
    level: Level,
    clock_ms: u64,
    last_node: NodeId,
    records: Vec<directory::Change>,
) -> OfflineEntry {
    let mut entry = log_entry(group, RollbackCause::Recovery, level, clock_ms);
    if group == DIRECTORY_GROUP {
        let command = directory::Command::RecoverRecords { last_node, records };
        entry.commands.push(command.with_key(None).encode());
    }
    entry
}

/// Added to a recovered group's change stamps. It exceeds the lost log entries, and the gap of a lost takeover.
pub(crate) const CHANGE_STAMP_GAP: u64 = 1 << 33;

/// Returns whether a command makes the group publish all its records again, with higher stamps. Nodes that survive a
/// recovery may have lost changes in their feed, and would ignore new ones that reuse those stamps.
pub(crate) fn republishes(command: &marquee_ledger::Command, level: Level) -> bool {
    matches!(command, marquee_ledger::Command::RecordRollback { cause: RollbackCause::Recovery, .. })
        && level >= levels::CLUSTER_CONTROL
}

/// Returns the name of the [record](directory::NamedRecord) with which a restore marks an order or account as erased in
/// the lost history. That buyer must not be e-mailed, or copied back from the payment gateway.
#[must_use]
pub fn erasure_record_name(id: &dyn std::fmt::Display) -> String {
    format!("erased/{id}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_raises_an_older_group_to_the_level_of_its_commands() {
        let other = GroupId(2);
        for (group, level, count) in [
            (other, Level::FIRST, 2),
            (other, Level(8), 1),
            (other, levels::LATEST, 1),
            (DIRECTORY_GROUP, Level(8), 2),
        ] {
            let entry = log_entry(group, RollbackCause::Restore, level, 5);
            let needed = entry.commands.iter().map(|command| Command::decode(command).unwrap().level()).max();
            assert!(entry.level >= level && Some(entry.level) >= needed);
            assert_eq!(entry.commands.len(), count);
        }
    }
}
