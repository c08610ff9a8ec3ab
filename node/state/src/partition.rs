//! Partitions: every command, id and request names the partition that owns it, and the directory maps each
//! partition to a group.

use marquee_replication::GroupId;

use crate::directory::{DIRECTORY_GROUP, DirectoryView};
use crate::machine::Command;

/// The owner of a command or record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Partition {
    /// The group that receives the command; no routing is needed.
    Here,
    /// The group that a venue is placed in. Events and other records without a venue use the number 0.
    Venue(u32),
    /// The group that owns an account shard.
    Shard(u32),
    /// The directory's group.
    Directory,
}

impl Partition {
    /// Returns the owning group according to this node's view of the directory.
    #[must_use]
    pub fn group(self, view: &DirectoryView, here: GroupId) -> GroupId {
        match self {
            Self::Here => here,
            Self::Venue(number) => view.group_of_venue(number),
            Self::Shard(shard) => view.group_of_shard(shard),
            Self::Directory => DIRECTORY_GROUP,
        }
    }

    /// Returns the venue number, or 0 if the partition is not a venue.
    #[must_use]
    pub const fn venue(self) -> u32 {
        match self {
            Self::Venue(number) => number,
            Self::Here | Self::Shard(_) | Self::Directory => 0,
        }
    }

    /// Returns the partition that handles a command.
    #[must_use]
    pub fn from_command(command: &Command) -> Self {
        command.partition()
    }
}
