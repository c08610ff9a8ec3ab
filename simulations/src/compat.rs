//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub use crate::cpu as processor;

pub(crate) mod cluster {
    pub(crate) mod auditor {
        pub use crate::cluster::auditor::{
            AuditCounts as Counts, AuditListener as Witness, PerformanceSpec as Show,
        };
    }

    pub mod belonging {
        pub use crate::cluster::identity_file::*;
        pub use crate::cluster::identity_file::{IdentityFile as Belonging, StartRecords as Kept};
    }

    pub(crate) mod customers {
        pub use crate::cluster::customers::{
            ClientContext as Public, RunPhase as Stage, SimClient as Visitor,
        };
    }

    pub mod director {
        pub use crate::cluster::admin::*;
        pub use crate::cluster::admin::{
            AdminClient as Director, OperatorAction as Duty, StatusBoard as Board,
        };
    }

    pub mod front {
        pub use crate::cluster::frontend::*;
        pub use crate::cluster::frontend::{
            ClientRequest as Asked, ClientResponse as Got, LocalRpcHandler as Replicas,
            NodeEndpoints as Doors, RequestError as Miss, seat_state as seat_at,
        };
    }

    pub(crate) mod gateway {
        pub use crate::cluster::gateway::PaymentTotals as Moved;
    }

    pub(crate) mod history {
        pub use crate::cluster::history::{OwnerId as Claim, SeatAction as Wish, SeatState as Seat};
    }

    pub mod life {
        pub use crate::cluster::sim_node::*;
        pub use crate::cluster::sim_node::{
            ClientRuntime as Outside, NodeEnvironment as Surroundings, ObservedState as Seen,
            RunningNodes as Lives, SimNode as Life, default_round_trip as usual_round_trip,
            node_address as address, node_facts as facts, node_name as name,
        };
    }

    pub(crate) mod office {
        pub use crate::cluster::office::OfficeStats as Tally;

        pub mod counter {
            pub use crate::cluster::office::routing::OfficeResponse as Answered;
            pub use crate::cluster::office::routing::*;
        }
    }

    pub mod pace {
        pub use crate::cluster::pipeline_faults::PipelineFaults as NodePace;
        pub use crate::cluster::pipeline_faults::*;
    }

    pub(crate) mod plan {
        pub use crate::cluster::plan::{
            CrashPoint as Crash, DivergingNode as Mutant, PlanConstraints as Wishes,
        };
    }

    pub(crate) mod situation {
        pub use crate::cluster::situation::{
            candidate_seeds as candidates, format_report as report, probe_layer as probes,
        };
    }
}

pub(crate) mod consensus {
    pub use crate::consensus::Workload as Work;

    pub(crate) mod etcd {
        pub use crate::consensus::etcd::EtcdCluster as Etcd;
    }

    pub(crate) mod measure {
        pub use crate::consensus::measure::Measurement as Measured;
    }

    pub(crate) mod member {
        pub use crate::consensus::member::{
            BenchCluster as Three, DEFAULT_STADIUM_COUNT as STADIUMS, MemberConfig as Orders,
        };
    }
}

pub(crate) mod fleet {
    pub use crate::fleet::{Executable as Program, FleetNetwork as Ground, poll_until as until};

    pub(crate) mod buyer {
        pub use crate::fleet::buyer::{CompletedPurchase as Bought, PurchaseLog as Book};
    }

    pub mod moving {
        pub use crate::fleet::venue_moves::*;
        pub use crate::fleet::venue_moves::{MoveReport as Moved, run_moves as move_about};
    }

    pub(crate) mod office {
        pub use crate::fleet::office::VenueLocation as VenueAt;

        pub mod cut {
            pub use crate::fleet::office::partition::*;
            pub use crate::fleet::office::partition::{RunSize as Sizes, sell_during_partition as sell};
        }

        pub mod machine {
            pub use crate::fleet::office::resources::RestartResult as Restart;
            pub use crate::fleet::office::resources::*;
        }
    }

    pub mod sale {
        pub use crate::fleet::failover::*;
        pub use crate::fleet::failover::{FailoverReport as Sold, sell_with_faults as sell};
    }
}

pub(crate) mod load {
    pub mod answers {
        pub use crate::load::responses::HoldResponse as Held;
        pub use crate::load::responses::*;
    }

    pub(crate) mod connection {
        pub use crate::load::connection::{ExchangeError as Unanswered, HttpResponse as Answer};
    }

    pub mod crowd {
        pub use crate::load::generator::*;
        pub use crate::load::generator::{ArrivalPattern as Pace, LoadGenerator as Crowd};
    }

    pub(crate) mod customer {
        pub use crate::load::customer::{
            AcquiredSeats as Possession, CustomerResult as Ended, CustomerTask as Errand,
            PurchaseParams as Wish,
        };
    }

    pub(crate) mod meter {
        pub use crate::load::meter::LoadStats as Counts;
    }

    pub(crate) mod report {
        pub use crate::load::report::ScenarioReport as Scenario;
    }
}

pub(crate) mod node {
    pub use crate::node::{ChildNode as OwnNode, StartupInfo as Ready, resolve_url as address};
}

pub(crate) mod pipeline {
    pub use crate::pipeline::propose as ask;
}

pub(crate) mod scale {
    pub use crate::scale::geography as world;

    pub(crate) mod cluster {
        pub use crate::scale::cluster::ScaleMeasurement as Measured;
    }

    pub(crate) mod plot {
        pub use crate::scale::plot::{plot_times as times, plot_traffic as bytes};
    }
}

pub(crate) mod search {
    pub(crate) mod catalog {
        pub use crate::search::catalog::CatalogSize as Size;
    }

    pub(crate) mod measure {
        pub use crate::search::measure::{
            IndexBuildStats as Built, Latencies as Times, QueryKind as Asked, build_index as build,
            time_queries as ask,
        };
    }

    pub(crate) mod over_http {
        pub use crate::search::over_http::{
            RequestKind as Way, RequestStats as Answered, SearchNode as Stage,
        };
    }

    pub(crate) mod postgres {
        pub use crate::search::postgres::PostgresMeasurement as Measured;
    }

    pub mod questions {
        pub use crate::search::queries::*;
        pub use crate::search::queries::{SearchQuery as Question, generate_queries as questions};
    }
}

pub mod stage {
    pub use crate::venue_setup::LoadTestVenue as Stage;
    pub use crate::venue_setup::*;
}

mod methods {
    use std::collections::BTreeMap;
    use std::net::SocketAddr;
    use std::path::PathBuf;
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    use marquee_ledger::layout::SeatIndex;
    use marquee_ledger::{
        Command, HoldId, OrderId, Outcome, PerformanceId, Refusal, Request, VenueId, command,
    };
    use marquee_node::replica::{Failure, Replica};
    use marquee_replication::testing::SeededRng;
    use marquee_replication::transport::TrafficKind;
    use marquee_replication::{GroupId, GroupNetwork, LeaderView, NodeId, NodeStart, Store};

    use crate::cluster::admin::{AdminClient, OperatorAction, StatusBoard};
    use crate::cluster::auditor::{AuditListener, Auditor, PerformanceSpec};
    use crate::cluster::customers::{Customer, RunPhase, SimClient};
    use crate::cluster::frontend::{ClientRequest, ClientResponse, NodeEndpoints, RequestError};
    use crate::cluster::gateway::{PaymentTotals, SimulatedGateway};
    use crate::cluster::history::{Reply, SeatAction};
    use crate::cluster::identity_file::{IdentityFile, StartRecords};
    use crate::cluster::plan::Plan;
    use crate::cluster::sim_node::SimNode;
    use crate::consensus::measure::Measurement;
    use crate::consensus::member::BenchCluster;
    use crate::fleet::buyer::Buyers;
    use crate::fleet::failover::{FailoverReport, Fault};
    use crate::fleet::venue_moves::MoveReport;
    use crate::fleet::{Executable, Fleet, FleetNetwork};
    use crate::load::meter::Meter;
    use crate::load::report::Report;
    use crate::load::session::Session;
    use crate::pipeline::Pipeline;
    use crate::scale::network::WorldNetwork;
    use crate::search::measure::Latencies;
    use crate::search::over_http::{RequestKind, RequestStats, SearchNode};
    use crate::search::queries::SearchQuery;
    use crate::venue_setup::{Hall, LoadTestVenue};

    impl AdminClient {
        pub async fn build(self, nodes: u64) {
            self.set_up_cluster(nodes).await
        }
        pub async fn carry_out(self, duty: OperatorAction) {
            self.perform(duty).await
        }
        pub async fn organize(self, venues: Vec<VenueId>) {
            self.edit_catalog(venues).await
        }
    }

    impl Auditor {
        pub fn violated(&self, what: String) {
            self.record_violation(what)
        }
        pub fn opened(&self, show: PerformanceSpec) {
            self.record_on_sale(show)
        }
        pub fn forks(&self, venue: u32, from: GroupId) {
            self.record_takeover(venue, from)
        }
        pub fn shows(&self) -> Vec<PerformanceSpec> {
            self.performance_specs()
        }
        pub fn claims(&self, secret: u128, performance: PerformanceId, places: u32, of_area: bool) {
            self.record_request(secret, performance, places, of_area)
        }
        pub fn answered(&self, key: u128, got: &ClientResponse) {
            self.record_response(key, got)
        }
        pub fn held(&self, hold: HoldId, performance: PerformanceId, places: &[command::PricedSeat]) {
            self.record_hold(hold, performance, places)
        }
        pub fn placed(&self, order: OrderId, hold: HoldId) {
            self.record_order(order, hold)
        }
        pub fn booked(&self, order: OrderId) {
            self.record_booking(order)
        }
        pub fn cancelling(&self, order: OrderId) {
            self.record_cancel_request(order)
        }
        pub fn cancelled(&self, order: OrderId, is_done: bool) {
            self.record_cancel_result(order, is_done)
        }
        pub fn begins(&self, place: (PerformanceId, SeatIndex), wish: SeatAction) -> usize {
            self.begin_operation(place, wish)
        }
        pub fn ends(&self, place: (PerformanceId, SeatIndex), operation: usize, reply: Reply) {
            self.end_operation(place, operation, reply)
        }
        pub fn witness(&self, node: NodeId, group: GroupId) -> AuditListener {
            self.commit_listener(node, group)
        }
        pub fn hear(&self, group: GroupId, view: LeaderView) {
            self.record_leader(group, view)
        }
        pub fn see(&self, node: NodeId, replica: &Replica, now_ms: u64) -> Result<(), Failure> {
            self.check_replica(node, replica, now_ms)
        }
        pub fn forget(&self, node: NodeId) {
            self.forget_node(node)
        }
        pub fn examine(&self, node: NodeId, replica: &Replica, term: u64) -> Result<(), Failure> {
            self.check_leader(node, replica, term)
        }
        pub fn examine_owners(&self, homes: &BTreeMap<GroupId, (Replica, u64)>) {
            self.check_single_owner(homes)
        }
    }

    impl BenchCluster {
        pub fn measure_inside(&mut self, callers: usize, lasts: Duration) -> anyhow::Result<Measurement> {
            self.measure_in_leader(callers, lasts)
        }
        pub async fn measure_outside(&self, callers: usize, lasts: Duration) -> anyhow::Result<Measurement> {
            self.measure_over_quic(callers, lasts).await
        }
    }

    impl Buyers {
        pub fn bought(&self) -> usize {
            self.purchase_count()
        }
    }

    impl Customer {
        pub async fn watch(self, node: NodeId) {
            self.poll_seats(node).await
        }
    }

    impl Executable {
        pub fn this() -> anyhow::Result<Self> {
            Self::current()
        }
    }

    impl FailoverReport {
        pub fn is_right(&self) -> bool {
            self.is_correct()
        }
    }

    impl Fault {
        pub const fn lasts(self) -> Option<Duration> {
            self.duration()
        }
        pub const fn needs_links(self) -> bool {
            self.cuts_links()
        }
    }

    impl Fleet {
        pub const fn ground(&self) -> &FleetNetwork {
            self.network()
        }
        pub fn monitor(&self, member: u8) -> SocketAddr {
            self.monitor_address(member)
        }
        pub fn data(&self, member: u8) -> PathBuf {
            self.data_dir(member)
        }
        pub fn edit_selling(&self, member: u8, selling: &str) -> anyhow::Result<()> {
            self.write_selling_settings(member, selling)
        }
        pub async fn until_ready(&mut self, member: u8) -> anyhow::Result<()> {
            self.wait_until_ready(member).await
        }
        pub async fn ended(&mut self, member: u8) -> anyhow::Result<String> {
            self.wait_for_failure(member).await
        }
        pub fn go_on(&self, member: u8) -> anyhow::Result<()> {
            self.resume(member)
        }
        pub fn cut(&self, from: u8, to: u8) -> anyhow::Result<()> {
            self.cut_link(from, to)
        }
        pub fn cut_off(&self, member: u8) -> anyhow::Result<()> {
            self.isolate(member)
        }
        pub async fn until_whole(&self, voters: usize) -> anyhow::Result<()> {
            self.wait_until_replicated(voters).await
        }
        pub async fn until_home(&self, group: &str, home: u8) -> anyhow::Result<()> {
            self.wait_for_leader(group, home).await
        }
    }

    impl FleetNetwork {
        pub const fn has_links(&self) -> bool {
            self.can_cut_links()
        }
    }

    impl IdentityFile {
        pub fn kept(&self) -> StartRecords {
            self.contents()
        }
        pub fn identify(&self, nonce: u64) -> NodeStart {
            self.record_start(nonce)
        }
        pub fn note_known(&self) {
            self.mark_start_known()
        }
        pub fn met(&self) -> BTreeMap<NodeId, NodeStart> {
            self.peer_starts()
        }
        pub fn remember_met(&self, met: BTreeMap<NodeId, NodeStart>) {
            self.store_peer_starts(met)
        }
    }

    impl Latencies {
        pub fn of<Q>(questions: &[Q], ask: impl FnMut(&Q) -> anyhow::Result<usize>) -> anyhow::Result<Self> {
            Self::measure(questions, ask)
        }
        pub fn ms(&self, share: f64) -> f64 {
            self.quantile_ms(share)
        }
    }

    impl LoadTestVenue {
        pub async fn hall(&mut self, session: &mut Session, seats: u32) -> anyhow::Result<Hall> {
            self.add_hall(session, seats).await
        }
        pub async fn performances(
            &self,
            session: &mut Session,
            hall: &Hall,
            count: u32,
        ) -> anyhow::Result<Vec<String>> {
            self.add_performances(session, hall, count).await
        }
    }

    impl Meter {
        pub fn began(&self) -> Instant {
            self.started_at()
        }
        pub fn ended(&self) -> u64 {
            self.finished_count()
        }
        pub fn succeed(&self, due: Instant) {
            self.record_success(due)
        }
        pub fn refuse(&self, status: u16, code: String) {
            self.record_rejection(status, code)
        }
        pub fn leave_unanswered(&self, because: impl FnOnce() -> String) {
            self.record_no_response(because)
        }
    }

    impl MoveReport {
        pub fn is_right(&self) -> bool {
            self.is_correct()
        }
    }

    impl NodeEndpoints {
        pub async fn ask(
            &self,
            node: NodeId,
            asked: ClientRequest,
            patience: Duration,
        ) -> Result<ClientResponse, RequestError> {
            self.send(node, asked, patience).await
        }
    }

    impl Pipeline {
        pub async fn over(
            store: Store,
            node: NodeId,
            network: Arc<GroupNetwork>,
            founds: bool,
        ) -> anyhow::Result<Self> {
            Self::with_store(store, node, network, founds).await
        }
        pub fn home(&self) -> Replica {
            self.replica()
        }
    }

    impl Plan {
        pub fn ledger(&self, node: NodeId, dice: SeededRng) -> marquee_ledger::Options {
            self.ledger_options(node, dice)
        }
    }

    impl Report {
        pub fn is_right(&self) -> bool {
            self.is_correct()
        }
    }

    impl RunPhase {
        pub fn begin(&self, who: &str, what: String) {
            self.mark_busy(who, what)
        }
        pub fn finish(&self, who: &str) {
            self.mark_idle(who)
        }
        pub fn waiting(&self) -> Vec<(String, String)> {
            self.busy_clients()
        }
    }

    impl SearchNode {
        pub async fn ask(
            &self,
            way: RequestKind,
            questions: &[SearchQuery],
            rate: u32,
            count: usize,
        ) -> anyhow::Result<RequestStats> {
            self.send_requests(way, questions, rate, count).await
        }
    }

    impl Session {
        pub async fn another(&self) -> anyhow::Result<Self> {
            self.open_another().await
        }
    }

    impl SimClient {
        pub async fn rest(&mut self, low: u64, high: u64) {
            self.sleep_between(low, high).await
        }
        pub async fn ask_once(&mut self, asked: ClientRequest) -> Result<ClientResponse, RequestError> {
            self.send_once(asked).await
        }
        pub async fn ask(&mut self, asked: ClientRequest) -> Option<ClientResponse> {
            self.send_with_retries(asked).await
        }
        pub async fn ask_ledger(&mut self, command: Command) -> Option<(Request, Result<Outcome, Refusal>)> {
            self.send_command(command).await
        }
    }

    impl SimNode {
        pub fn take_peers_for(&self, round_trip: Duration) {
            self.assume_round_trip(round_trip)
        }
    }

    impl SimulatedGateway {
        pub fn moved(&self) -> BTreeMap<String, PaymentTotals> {
            self.totals_by_order()
        }
    }

    impl StatusBoard {
        pub fn tell(&self, is_founded: bool, is_settled: bool) {
            self.set_status(is_founded, is_settled)
        }
    }

    impl WorldNetwork {
        pub fn take_bytes(&self) -> BTreeMap<TrafficKind, u64> {
            self.take_byte_counts()
        }
    }

    impl crate::fleet::office::partition::Report {
        pub fn is_right(&self) -> bool {
            self.is_correct()
        }
    }
}
