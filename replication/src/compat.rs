//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::{
    BackupHeader as BackupHead, ClockStatus as Timing, CorruptionFlag as RotFound, DatabaseFile as Volume,
    DigestLookup as DigestAt, DivergedState as Leftover, DivergenceStatus as Standing,
    EntryPosition as Position, FileMismatch as FileRefusal, InjectedBugs as Sabotage,
    LeaderTransferError as HandOverError, LeaderView as HomeView, LogContents as Logged,
    MembershipChangeError as MembersError, NodeStart as Start, PipelinePacer as Pace, PipelineStep as Step,
    QuarantinedFile as PutAside, SimulationOptions as Tasks, StateInspection as Inspection,
    StrandedGroup as Widowed, SurvivingNode as Survivor, WeakKeyError as WeakKey,
    groups_with_voter as votes_of, inspect_state as inspect,
    quarantine_corrupt_state as put_rotten_state_aside, timeouts_for_round_trip as timeouts,
};

pub(crate) mod feed {
    pub use crate::feed::{EPHEMERAL_BYTES_MAX as FLEETING_BYTES_MAX, EphemeralObject as FleetingObject};
}

pub(crate) mod gossip {
    pub use crate::gossip::{
        GossipValues as Told, LeaderHint as HomeHint, exchange_interval as pause,
        find_leader_hint as home_hint, leader_hint_key as home_key, leader_hint_value as home_value,
    };
}

pub(crate) mod membership {
    pub use crate::membership::NEIGHBORS_MAX as NEIGHBOURS_MAX;
}

#[cfg(feature = "testing")]
pub(crate) mod testing {
    #[cfg(feature = "testing")]
    pub use crate::testing::{
        PowerSupply as Power, RecordingMachine as Recorder, SeededRng as Dice, SimulatedDisk as Disk,
        corrupt_pages as rot,
    };
}

pub(crate) mod transport {
    pub use crate::transport::{
        BanNotice as Barred, Dispatcher as Switch, DuplexStream as Duplex, LinkConditions as Link,
        NetworkConditions as Weather, PeerStarts as Starts, RejectionReason as Refusal,
        StartComparison as Standing, TrafficKind as Kind, send_join_request as join_call,
        serve_call as answer_call,
    };
}

mod methods {
    use std::collections::{BTreeMap, BTreeSet};
    use std::sync::Arc;
    use std::time::{Duration, SystemTime};

    use bytes::Bytes;
    use redb::{ReadTransaction, StorageBackend};
    use tokio::sync::watch;

    use crate::feed::{Feed, FeedKey};
    use crate::gossip::{Gossip, GossipValues};
    use crate::transport::{
        BanNotice, BindError, Dispatcher, DuplexStream, MemoryNetwork, MemoryTransport, NetworkConditions,
        PeerStarts, QuicMetrics, QuicOptions, QuicTransport, RejectionReason, TrafficKind,
    };
    use crate::trust::{
        ClusterAuthority, IdentityStore, NodeIdentity, TokenRecord, TokenRefusal, TrustError, Validity,
    };
    use crate::{
        BackupHeader, BackupReader, CorruptionFlag, DivergedState, Group, GroupError, GroupId, GroupNetwork,
        GroupOptions, GroupRestoration, LeaderTransferError, LeaderView, Level, LogContents, LogInspection,
        Machine, MachineError, NodeId, NodeStart, ProposeError, Restoration, RestoreError, SimulationOptions,
        Store, StoreError, StoreFailure, StoreOptions, StrandedGroup, SurvivingNode,
    };

    #[cfg(feature = "testing")]
    impl crate::testing::PowerSupply {
        pub fn operations(&self) -> u64 {
            self.operation_count()
        }
    }

    #[cfg(feature = "testing")]
    impl crate::testing::SeededRng {
        pub fn roll(&mut self, sides: u64) -> u64 {
            self.next_below(sides)
        }
        pub fn number(&mut self) -> u128 {
            self.next_u128()
        }
    }

    #[cfg(feature = "testing")]
    impl crate::testing::SimulatedDisk {
        pub fn latest(&self) -> BTreeSet<usize> {
            self.last_synced_pages()
        }
        pub fn survivors(&self, dice: &mut crate::testing::SeededRng) -> Vec<u8> {
            self.content_after_crash(dice)
        }
    }

    impl BackupReader {
        pub const fn head(&self) -> &BackupHeader {
            self.header()
        }
        pub const fn rows(&self) -> u64 {
            self.rows_read()
        }
        pub fn next(&mut self, state: &ReadTransaction) -> Result<Option<Bytes>, MachineError> {
            self.next_chunk(state)
        }
    }

    impl ClusterAuthority {
        pub fn issue_for(
            &self,
            before: &NodeIdentity,
            start: NodeStart,
            validity: Validity,
        ) -> Result<NodeIdentity, TrustError> {
            self.issue_for_start(before, start, validity)
        }
    }

    impl CorruptionFlag {
        pub fn is_noted(&self) -> bool {
            self.is_set()
        }
    }

    impl Dispatcher {
        pub fn datagram(&self, from: NodeId, kind: TrafficKind, payload: Bytes) {
            self.dispatch_datagram(from, kind, payload)
        }
        pub fn message(&self, from: NodeId, kind: TrafficKind, payload: Bytes) {
            self.dispatch_message(from, kind, payload)
        }
        pub fn stream(&self, from: NodeId, kind: TrafficKind, stream: DuplexStream) {
            self.dispatch_stream(from, kind, stream)
        }
        pub fn refused(&self) -> u64 {
            self.unhandled_count()
        }
    }

    impl DivergedState {
        pub fn table(&self, name: &str) -> Option<String> {
            self.table_name(name)
        }
    }

    impl Feed {
        pub fn reopen(&self, group: GroupId) {
            self.mark_state_replaced(group)
        }
        pub fn publish_fleeting(&self, group: GroupId, key: FeedKey, seq: (u64, u64), body: Bytes) {
            self.publish_ephemeral(group, key, seq, body)
        }
        pub fn set_home(&self, group: GroupId, is_home: bool) {
            self.set_leader(group, is_home)
        }
        pub fn rebuild(&self) -> watch::Receiver<u64> {
            self.watch_rebuilds()
        }
    }

    impl Gossip {
        pub fn nodes(&self) -> watch::Receiver<Arc<GossipValues>> {
            self.watch_values()
        }
    }

    impl GroupId {
        pub fn namespace(self) -> String {
            self.table_prefix()
        }
    }

    impl GroupNetwork {
        pub fn alone() -> Arc<Self> {
            Self::standalone()
        }
    }

    impl LogInspection {
        pub fn group(&self, group: GroupId) -> Result<LogContents, StoreError> {
            self.read_group(group)
        }
    }

    impl MachineError {
        pub fn chain(&self) -> String {
            self.format_chain()
        }
    }

    impl MemoryNetwork {
        pub fn with_weather(weather: NetworkConditions) -> Self {
            Self::with_conditions(weather)
        }
        pub fn join_knowing(
            &self,
            node: NodeId,
            switch: Arc<Dispatcher>,
            at: Duration,
            start: NodeStart,
            starts: PeerStarts,
        ) -> Arc<MemoryTransport> {
            self.join_with_starts(node, switch, at, start, starts)
        }
        pub fn cut(&self, from: NodeId, to: NodeId) {
            self.cut_link(from, to)
        }
        pub fn mend(&self, from: NodeId, to: NodeId) {
            self.restore_link(from, to)
        }
        pub fn change_weather(&self, change: impl FnOnce(&mut NetworkConditions)) {
            self.change_conditions(change)
        }
    }

    impl MemoryTransport {
        pub fn starts(&self) -> &PeerStarts {
            self.peer_starts()
        }
        pub fn barred(&self) -> watch::Receiver<Option<BanNotice>> {
            self.watch_ban()
        }
    }

    impl PeerStarts {
        pub fn meet(&self, node: NodeId, said: Option<NodeStart>) {
            self.record(node, said)
        }
    }

    impl QuicMetrics {
        pub fn refused(&self, refusal: RejectionReason) -> u64 {
            self.rejection_count(refusal)
        }
    }

    impl QuicTransport {
        pub fn bind_knowing(
            options: QuicOptions,
            switch: Arc<Dispatcher>,
            identity: Arc<IdentityStore>,
            starts: PeerStarts,
        ) -> Result<Arc<Self>, BindError> {
            Self::bind_with_starts(options, switch, identity, starts)
        }
        pub fn starts(&self) -> &PeerStarts {
            self.peer_starts()
        }
        pub fn barred(&self) -> watch::Receiver<Option<BanNotice>> {
            self.watch_ban()
        }
        pub fn bar(&self, barred: BanNotice) {
            self.record_ban(barred)
        }
    }

    impl Restoration {
        pub fn group<M: Machine>(
            &self,
            head: BackupHeader,
            machine: M,
        ) -> Result<GroupRestoration<'_, M>, RestoreError> {
            self.restore_group(head, machine)
        }
    }

    impl Store {
        pub fn simulate(
            log: impl StorageBackend,
            state: impl StorageBackend,
            options: StoreOptions,
            tasks: SimulationOptions,
        ) -> Result<Self, StoreError> {
            Self::open_simulated(log, state, options, tasks)
        }
        pub async fn failed(&self) -> StoreFailure {
            self.wait_for_failure().await
        }
    }

    impl SurvivingNode {
        pub fn widowed(&self) -> Result<Vec<StrandedGroup>, StoreError> {
            self.stranded_groups()
        }
        pub fn go_on_alone(&self, of: &StrandedGroup) -> Result<(), StoreError> {
            self.force_sole_voter(of)
        }
    }

    impl TokenRecord {
        pub fn admits(&self, secret_hash: &[u8; 32], now_ms: u64) -> Result<(), TokenRefusal> {
            self.verify(secret_hash, now_ms)
        }
    }

    impl Validity {
        pub fn starting(now: SystemTime, lifetime: Duration) -> Self {
            Self::starting_at(now, lifetime)
        }
    }

    impl<M: Machine> Group<M> {
        pub async fn found(
            store: &Store,
            network: &Arc<GroupNetwork>,
            options: GroupOptions,
            machine: M,
        ) -> Result<Self, GroupError> {
            Self::open_or_create(store, network, options, machine).await
        }
        pub async fn raise(&self, level: Level, command: Bytes) -> Result<M::Answer, ProposeError> {
            self.raise_level(level, command).await
        }
        pub fn stamped_ms(&self) -> u64 {
            self.last_timestamp_ms()
        }
        pub fn home(&self) -> watch::Receiver<LeaderView> {
            self.watch_leader()
        }
        pub fn applied(&self) -> watch::Receiver<u64> {
            self.watch_applied_index()
        }
        pub async fn hand_over(&self, to: NodeId) -> Result<(), LeaderTransferError> {
            self.transfer_leadership(to).await
        }
        pub fn lags(&self) -> BTreeMap<NodeId, u64> {
            self.replica_lags()
        }
        pub fn reconcile(&self, right: NodeId) -> bool {
            self.resolve_divergence(right)
        }
        pub fn votes(&self) -> Result<BTreeSet<GroupId>, MachineError> {
            self.voting_groups()
        }
        pub fn leftovers(&self) -> Result<Vec<DivergedState>, MachineError> {
            self.diverged_states()
        }
        pub async fn remove_leftover(&self, number: u64) -> Result<(), StoreError> {
            self.remove_diverged_state(number).await
        }
    }

    impl<M: Machine> GroupRestoration<'_, M> {
        pub fn take(&mut self, rows: Bytes) -> Result<u64, RestoreError> {
            self.write_chunk(rows)
        }
    }
}
