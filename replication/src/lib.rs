//! Durable storage, Raft replication and node-to-node communication.
//!
//! # Overview
//!
//! A [`Group`] is a replicated log with a state machine ([`Machine`]) on top. Callers
//! [`propose`](Group::propose) commands. The group's proposer collects the commands that queue up while
//! earlier entries are in flight and proposes them as a single entry. Batches therefore grow with load, and
//! no timer delays a single command. Consensus is Raft, implemented by openraft. A standalone node is a group
//! with one voter and uses the same code path.
//!
//! A [`Store`] is the node's commit pipeline, shared by all of its groups:
//!
//! ```text
//! propose → queue → entry ──► log.redb thread ──► consensus ──► state.redb thread ──► responses
//!                             one fsync for the     commits      one transaction for the
//!                             writes of all groups               entries of all groups
//! ```
//!
//! * `log.redb` stores the pending appends and votes of all groups with one write transaction and one fsync.
//! * `state.redb` applies the committed entries of all groups in one unsynced write transaction, and is
//!   synced to disk every [`sync_interval`](StoreOptions::sync_interval). Callers get their response after
//!   the state transaction commits, so they read their own writes.
//! * After a crash, the log is replayed on top of the last synced state.
//!
//! Independently of the groups, three kinds of data spread to every node: which nodes are alive
//! ([`membership`]), what nodes announce about themselves ([`gossip`]), and what groups publish ([`feed`]).
//! None of this data affects leadership, which only the Raft log decides.
//!
//! # Invariants
//!
//! 1. An acknowledged command is durable in the log of a quorum, and in this node's own log.
//! 2. Every state transaction stores the group's last applied entry together with its state. No entry is
//!    applied twice or skipped, whenever a crash occurs.
//! 3. The log is purged only below the last entry that is durable in the state.
//! 4. A state machine sees entries in log order, with timestamps that never decrease, and responds to each
//!    command exactly once.
//! 5. A corrupt record in either file is detected by its checksum and never applied.
//! 6. After a failure nothing more is written: [`Store::wait_for_failure`] resolves and the node stops.
//! 7. A state machine applies an entry by the rules of the group's feature level ([`Level`]), which only log
//!    entries can raise. A replica that does not support the level stops; it never guesses or skips an entry.
//! 8. A replica serves only if its state matched a majority of the voters in the last comparison. A new
//!    leader compares states before its first response. A diverged state is retained until an operator
//!    resolves the operations that only that replica acknowledged.
//!
//! # Multiple nodes
//!
//! A [`GroupNetwork`] routes messages between the node's groups and their peers, over any [`transport`]. A
//! group's leader (`home` in field names) sends its entries to the other replicas, which acknowledge them
//! once they are durable. An entry is committed when a majority of the voters has it. A leader that is silent
//! for longer than its lease is replaced ([`timeouts_for_round_trip`]); [`Group::watch_leader`] watches the current leader. A
//! replica that needs entries that were already purged receives a snapshot: the rows of the state machine's
//! tables, read from one transaction, which replace its own in one small transaction. A new node joins as a
//! learner, catches up, and then becomes a voter ([`Group::set_members`]).
//!
//! The log keeps replicas identical only if their state machines behave identically. Replicas therefore
//! compare the [`Digest`]s of their states after applying, outside the commit path. A replica that differs
//! from the majority stops serving and replaces its state. If no state has a majority, no replica serves
//! ([`DivergenceStatus`], [`DivergedState`]).
//!
//! # Non-goals
//!
//! The crate handles bytes, groups and indexes, and knows nothing about seats. It never builds or stores a
//! separate snapshot: the durable state *is* the snapshot that is reported to Raft so that Raft can purge the
//! log.

pub mod feed;
pub mod gossip;
mod group;
mod hash_buckets;
mod identity;
mod machine;
pub mod membership;
mod store;
#[cfg(feature = "testing")]
pub mod testing;
pub mod transport;
pub mod trust;

pub use self::group::{
    BackupHeader, BackupReader, ClockStatus, CommittedEntry, DivergedState, DivergenceStatus, Group,
    GroupError, GroupMetrics, GroupNetwork, GroupOptions, GroupRestoration, LeaderTransferError, LeaderView,
    LogContents, Members, MembershipChangeError, ObservedVote, OfflineEntry, ProposeError, Quorum,
    RecoveryPosition, Restoration, RestoreError, RestoredGroup, StrandedGroup, SurvivingNode, TableSet,
    Timeouts, VoterCount, applied_index, delete_group, groups_with_voter, stored_groups,
    timeouts_for_round_trip,
};
pub use self::identity::{GroupId, Level, NodeId, NodeStart};
pub use self::machine::{Digest, DigestLookup, EntryPosition, Machine, MachineError, TableVisitor};
pub use self::store::{
    DatabaseFile, FileMismatch, InjectedBugs, Pause, PipelinePacer, PipelineStep, QuarantinedFile,
    SimulationOptions, StateInspection, StorageKey, Store, StoreError, StoreFailure, StoreOptions,
    WeakKeyError, check_storage_key, compact_store, encrypt_store, inspect_log, inspect_state,
    quarantine_corrupt_state, reencrypt_store,
};
