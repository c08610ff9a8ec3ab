//! A three-node cluster with helpers to put a hall on sale and move its venue.

use std::net::SocketAddr;
use std::time::Duration;

use marquee_ledger::audit::{Report, audit, find_ownership_conflicts};
use marquee_ledger::{AccountId, PerformanceId, VenueId};
use marquee_node::catalog::{Action, CreatedEntity};
use marquee_node::http::App;
use marquee_node::payments::Secret;
use marquee_node::payments::sandbox::{DEFAULT_API_KEY, SandboxOptions, Server};
use marquee_node::replica::Replica;
use marquee_replication::GroupId;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::sales_fixture::{self, HoldTerms};
use crate::test_cluster::{TestCluster, with_timeout};
use crate::test_node::TestResponse;

/// Three nodes and a sandbox gateway. Node `n` founded group `n`.
pub(crate) struct ThreeNodeCluster {
    pub(crate) town: TestCluster,
    sandbox: Server,
}

/// A performance on sale.
#[derive(Clone)]
pub(crate) struct PerformanceOnSale {
    pub(crate) venue: VenueId,
    pub(crate) performance: PerformanceId,
    /// Seat ids in seat map order.
    pub(crate) seats: Vec<String>,
}

impl ThreeNodeCluster {
    /// Starts three nodes with three replicas per group.
    pub(crate) async fn open() -> Self {
        Self::with_box_office(None).await
    }

    /// Like `open`, but optionally makes one node a box office. The other nodes are learners in its group.
    pub(crate) async fn with_box_office(box_office: Option<u64>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sandbox = Server::start(listener, SandboxOptions::new(Secret::new(DEFAULT_API_KEY))).unwrap();
        let town = TestCluster::with_box_office(3, 3, Some(sandbox.base_url()), box_office).await;
        let trio = Self { town, sandbox };
        for group in 1..=3 {
            let is_whole = |app: &App| {
                let replica = app.replica.context().replica(GroupId(group));
                replica.is_some_and(|replica| {
                    let members = replica.group().members();
                    let (voters, learners) = if box_office == Some(group) { (1, 2) } else { (3, 0) };
                    // During joint consensus, the group cannot yet survive the loss of its first voter.
                    !members.is_changing
                        && (members.voters.len(), members.learners.len()) == (voters, learners)
                })
            };
            trio.wait_until("the group has three replicas", is_whole).await;
        }
        trio.wait_until_settled().await;
        trio
    }

    /// Starts three nodes, each with the only replica of its group.
    pub(crate) async fn unreplicated() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sandbox = Server::start(listener, SandboxOptions::new(Secret::new(DEFAULT_API_KEY))).unwrap();
        Self { town: TestCluster::with_gateway(3, 1, Some(sandbox.base_url())).await, sandbox }
    }

    /// Like `unreplicated`, but node 3 is a box office.
    pub(crate) async fn with_unreplicated_box_office() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sandbox = Server::start(listener, SandboxOptions::new(Secret::new(DEFAULT_API_KEY))).unwrap();
        Self { town: TestCluster::with_box_office(3, 1, Some(sandbox.base_url()), Some(3)).await, sandbox }
    }

    /// Starts two full nodes and a confined box office whose group they replicate.
    pub(crate) async fn with_confined() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sandbox = Server::start(listener, SandboxOptions::new(Secret::new(DEFAULT_API_KEY))).unwrap();
        let mut town = TestCluster::with_gateway(2, 3, Some(sandbox.base_url())).await;
        town.join_confined(3, 3).await;
        let trio = Self { town, sandbox };
        let is_copied = |app: &App| {
            let replica = app.replica.context().replica(GroupId(3));
            replica.is_some_and(|replica| replica.group().members().learners.len() == 2)
        };
        trio.wait_until("the group has three replicas", is_copied).await;
        trio.wait_until_settled().await;
        trio
    }

    /// Waits until the cluster is formed and each node leads its own group. Call it after all replicas are open,
    /// because opening one can delay heartbeats enough to cause an election or make a node suspect.
    async fn wait_until_settled(&self) {
        self.town.wait_until_formed().await;
        for group in 1..=3 {
            self.town.wait_for_leader(group, group).await;
        }
    }

    /// Puts a hall with `rows` rows of ten seats on sale in group 1.
    pub(crate) async fn put_on_sale(&self, rows: usize) -> PerformanceOnSale {
        self.put_on_sale_in(1, rows).await
    }

    /// Like `sell`, in the given group.
    pub(crate) async fn put_on_sale_in(&self, group: u64, rows: usize) -> PerformanceOnSale {
        self.put_on_sale_from(group, rows, 0).await
    }

    pub(crate) async fn put_on_sale_from(&self, group: u64, rows: usize, from_ms: u64) -> PerformanceOnSale {
        let number = self.town.place_venue(1, GroupId(group)).await;
        let (number, facts) = (Some(number), sales_fixture::venue_facts("Move Theater"));
        let CreatedEntity::Venue(venue) =
            self.town.create_in_catalog(1, Action::CreateVenue { number, key: None, facts }).await
        else {
            panic!()
        };
        let (name, seat_map) = ("Main".to_owned(), Box::new(sales_fixture::seat_map_with_rows(rows)));
        let CreatedEntity::Hall(hall) =
            self.town.create_in_catalog(1, Action::CreateHall { venue, key: None, name, seat_map }).await
        else {
            panic!()
        };
        let events = vec![(None, sales_fixture::event_facts())];
        let CreatedEntity::Event(event) =
            self.town.create_in_catalog(1, Action::CreateEvents { events }).await
        else {
            panic!()
        };
        let now_ms = self.town.app(1).now_ms();
        let mut offer =
            sales_fixture::default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, now_ms);
        offer.schedule.on_sale_from_ms = from_ms;
        offer.prices.retain(|price| price.category == "best");
        let event_owner = Some(AccountId(1));
        let create = Action::CreatePerformance { key: None, event, event_owner, hall, offer };
        let CreatedEntity::Performance(performance) = self.town.create_in_catalog(1, create).await else {
            panic!()
        };
        let is_known = |app: &App| app.selling.performance_details(performance).is_some();
        self.wait_until("the hall is known", is_known).await;
        let map = self.send(1, "GET", &format!("/v1/performances/{performance}/seats"), &Value::Null).await;
        let map = map.json();
        let seats = map["seats"].as_array().unwrap().iter();
        let seats = seats.map(|seat| seat["id"].as_str().unwrap().to_owned()).collect();
        PerformanceOnSale { venue, performance, seats }
    }

    pub(crate) async fn send(&self, node: u64, method: &str, path: &str, body: &Value) -> TestResponse {
        self.town.send(node, method, path, body).await
    }

    /// Returns the socket address of the sandbox gateway.
    pub(crate) fn gateway_address(&self) -> SocketAddr {
        self.sandbox.address()
    }

    /// Returns the HTTP socket addresses of the running nodes.
    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.town.members().map(|(_node, member)| member.address).collect()
    }

    /// Waits until `is_so` holds on every running node.
    pub(crate) async fn wait_until(&self, what: &str, is_so: impl Fn(&App) -> bool) {
        for (node, _member) in self.town.members() {
            self.town.wait_until(what, node, &is_so).await;
        }
    }

    /// Moves the venue to the group of node `to` and waits until every node knows.
    pub(crate) async fn move_venue(&self, on_sale: &PerformanceOnSale, to: u64) {
        self.begin_move(on_sale, 1, to).await;
        self.wait_for_move(on_sale, to).await;
    }

    /// Returns how long the latest move froze sales, in milliseconds. The coordinator may learn that the
    /// move has ended after every node's directory shows it, so this follows the phase.
    pub(crate) async fn reported_pause(&self, on_sale: &PerformanceOnSale) -> Option<u64> {
        let path = format!("/v1/cluster/venues/{}/move", on_sale.venue);
        let ended = async {
            loop {
                let status = self.send(1, "GET", &path, &Value::Null).await.json();
                if matches!(status["phase"].as_str(), Some("clearing" | "done")) {
                    return status["frozen_ms"].as_u64();
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        with_timeout("the coordinator reports the end of the pause", ended).await
    }

    pub(crate) async fn begin_move(&self, on_sale: &PerformanceOnSale, asks: u64, to: u64) {
        let path = format!("/v1/cluster/venues/{}/move", on_sale.venue);
        let begun = self.send(asks, "POST", &path, &json!({ "to": format!("node-{to}") })).await;
        assert_eq!((begun.status.as_u16(), &begun.json()["decided"]), (200, &json!(true)), "{begun:?}");
    }

    pub(crate) async fn wait_for_move(&self, on_sale: &PerformanceOnSale, to: u64) {
        let number = on_sale.venue.partition();
        let has_moved = |app: &App| {
            let view = app.replica.context().views.current();
            let placement = view.placements()[&number];
            placement.group == GroupId(to) && placement.moving_to.is_none()
        };
        self.wait_until("the venue has moved", has_moved).await;
    }

    /// Searches all orders through a node, and counts the matches once the result is complete.
    pub(crate) async fn count_matches(&self, node: u64, text: &str) -> usize {
        let complete = async {
            loop {
                let found = self.town.app(node).selling.search_orders(text, None).await;
                if !found.is_partial {
                    return found.orders.len();
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        with_timeout("a complete search", complete).await
    }

    /// Audits each group's ledger at its leader. Asserts that all are consistent and that no two groups sell
    /// the same venue.
    pub(crate) async fn audit_ledgers(&self) -> Vec<(u64, Report)> {
        let mut reports = Vec::new();
        for group in 1..=3 {
            let replica = with_timeout("a responsive leader", self.wait_for_leader(GroupId(group))).await;
            let snapshot = replica.snapshot().unwrap();
            let namespace = GroupId(group).table_prefix();
            let report = audit(snapshot.parts_journal().0, &namespace, &mut |_progress| {}).unwrap();
            assert!(report.is_clean(), "group {group}: {:#?}", report.violations);
            reports.push((group, report));
        }
        let seen: Vec<_> = reports.iter().map(|(group, report)| (group.to_string(), report)).collect();
        assert_eq!(find_ownership_conflicts(&seen), Vec::<String>::new());
        reports
    }

    /// Waits until the group has a leader that has applied every acknowledged write, and returns it.
    async fn wait_for_leader(&self, group: GroupId) -> Replica {
        loop {
            let replicas =
                self.town.members().filter_map(|(_, member)| member.app.replica.context().replica(group));
            let replica = replicas.into_iter().find(Replica::is_leader);
            if let Some(replica) = replica
                && replica.read_barrier().await.is_ok()
            {
                return replica;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    pub(crate) async fn close(self) {
        self.town.stop_all().await;
        self.sandbox.stop().await;
    }
}
