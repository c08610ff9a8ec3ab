//! Backups: everything that a node has, as of one moment, while it sells.
//!
//! A running node is asked through its [socket](crate::control); of one that is stopped, the command opens the data folder
//! itself. Either way a thread of the lowest priority reads the state of all groups out of one read transaction, with an
//! audit of each ledger, and hands on [`Piece`]s. What the moment was, stays so while the thread reads: sales go on beside it,
//! and the database's file grows by what they change meanwhile.
//!
//! ```text
//! copy ──pieces──► sealed ──► FOLDER/state.sealed, FOLDER/backup.json ──► read again, whole or not a backup
//!                                        │
//!                                        └──pieces──► restore ──► log.redb, state.redb, keys/, cluster/, pictures/
//! ```
//!
//! The pieces hold people's data and the keys that sign tickets, so they are sealed with a key that is not in the
//! folder.
//!
//! A restored node is the one voter of its groups: it never takes part under promises that it forgot. If it was one of a
//! cluster, it begins a new one, with other certificates: the nodes of the old one cannot speak to it.

mod copy;
mod folder;
mod restore;
mod sealed;

use std::collections::BTreeMap;

use bytes::Bytes;
use marquee_replication::{BackupHead, GroupId, NodeId};
use serde::{Deserialize, Serialize};

pub use self::copy::{Source, copy};
pub use self::folder::{Contents, Description, FolderError, KeyFile, Writer, describe, read};
pub use self::restore::{RestoreFailed, Restored, restore};

/// The format of the pieces; a later one is refused.
pub const FORMAT: u16 = 2;

/// A backup is a row of these, in this order: one beginning, each group with its rows and what was found of it, pictures, the end.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Piece {
    /// Of which node it is.
    Beginning(Beginning),
    /// A group begins.
    Group(BackupHead),
    /// Rows of it.
    Rows(Bytes),
    /// It has so many rows, and this was found of its ledger.
    GroupEnd(Found),
    /// All is there.
    End,
    /// It cannot go on.
    Failed(String),
    /// The master of a picture. From format 2 on.
    Picture(Bytes),
}

/// What a backup says of the node first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Beginning {
    /// The format of the pieces.
    pub format: u16,
    /// The version of the node.
    pub version: String,
    /// When, in milliseconds since 1970.
    pub made_ms: u64,
    /// Which node.
    pub node: NodeId,
    /// Of which cluster, if it is of one.
    pub cluster: Option<String>,
    /// All nodes of the cluster.
    pub members: Vec<NodeId>,
    /// All groups of the cluster.
    pub groups: Vec<GroupId>,
    /// The secrets of the data folder, by the names of their files.
    pub keys: Vec<(String, Bytes)>,
}

/// What an audit found of a group's ledger, when it was copied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Found {
    /// The rows of all of the group's tables.
    pub rows: u64,
    /// Orders.
    pub orders: u64,
    /// Tickets that admit.
    pub tickets: u64,
    /// What is wrong.
    pub violations: u64,
    /// The first of it in words.
    pub first_violation: Option<String>,
}

/// What was found, by group.
pub type FoundAll = BTreeMap<GroupId, Found>;
