//! Simulated administration: cluster setup, an operator who drains and replaces nodes, and organizers who
//! edit the catalog.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marquee_ledger::catalog::layout::{Area, Layout, Row, Seat, SeatKind};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::{
    AccountId, Command as LedgerCommand, EventId, HallId, PerformanceId, RequestKey, VenueId,
};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::entity::{EventDetails, EventKind, VenueDetails, VenueKind};
use marquee_state::catalog::{Action, Actor, CreatedEntity};
use marquee_state::directory::{
    Command, GroupKind, NodeDescription, NodeStatus, OfficeKeys, Outcome, TokenHash,
};
use parking_lot::Mutex;

use super::auditor::PerformanceSpec;
use super::customers::SimClient;
use super::frontend::{ClientRequest, ClientResponse};
use super::office::REGIONAL_NODES;
use super::sim_node::{node_facts, node_name};
use super::trace::note;

/// Start of simulated time, in milliseconds since the Unix epoch.
pub(crate) const START_MS: u64 = 1_800_000_000_000;
/// Seats per row.
const SEATS_PER_ROW: u32 = 6;
/// Hold duration for paid performances. Holds on zero-price performances outlast the run.
const PAID_HOLD_MS: u64 = 3_000;

/// State shared between the simulated operator and the simulation driver. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct StatusBoard(Arc<StatusBoardState>);

#[derive(Default)]
struct StatusBoardState {
    /// New nodes to start, with the kind of their own group.
    starts: Mutex<Vec<(NodeId, GroupKind)>>,
    /// Nodes to shut down permanently.
    removals: Mutex<Vec<NodeId>>,
    /// Whether the directory has its first node.
    is_founded: AtomicBool,
    /// Whether every group has a leader and its assigned replicas.
    is_settled: AtomicBool,
    /// Whether the venues are set up and their performances are on sale.
    is_on_sale: AtomicBool,
    /// Events whose creation was acknowledged to an organizer.
    events: Mutex<BTreeSet<EventId>>,
}

impl StatusBoard {
    /// Takes the list of nodes to start.
    #[must_use]
    pub(crate) fn take_starts(&self) -> Vec<(NodeId, GroupKind)> {
        std::mem::take(&mut *self.0.starts.lock())
    }

    /// Takes the list of nodes to shut down.
    #[must_use]
    pub(crate) fn take_removals(&self) -> Vec<NodeId> {
        std::mem::take(&mut *self.0.removals.lock())
    }

    /// Publishes the cluster's status.
    pub(crate) fn set_status(&self, is_founded: bool, is_settled: bool) {
        self.0.is_founded.store(is_founded, Ordering::Relaxed);
        self.0.is_settled.store(is_settled, Ordering::Relaxed);
    }

    /// Returns whether every group has a leader and its assigned replicas.
    #[must_use]
    pub(crate) fn is_settled(&self) -> bool {
        self.0.is_settled.load(Ordering::Relaxed)
    }

    /// Returns whether the performances are on sale.
    #[must_use]
    pub(crate) fn is_on_sale(&self) -> bool {
        self.0.is_on_sale.load(Ordering::Relaxed)
    }

    /// Returns the events that every node's catalog must contain.
    #[must_use]
    pub(crate) fn events(&self) -> BTreeSet<EventId> {
        self.0.events.lock().clone()
    }
}

/// An operator action.
#[derive(Clone, Debug)]
pub(crate) enum OperatorAction {
    /// Temporarily moves leadership away from a node.
    Drain {
        /// The node to drain.
        node: NodeId,
        /// Duration in milliseconds.
        for_ms: u64,
    },
    /// Changes a group's replicas.
    Reshuffle {
        /// The group to change.
        group: GroupId,
        /// The new replicas, with the preferred leader first.
        replicas: Vec<NodeId>,
    },
    /// Transfers leadership of a group.
    HandOver {
        /// The group whose leader changes.
        group: GroupId,
        /// The new leader.
        to: NodeId,
    },
    /// Chooses the correct state for a group whose replicas have diverged without a majority.
    Reconcile {
        /// The diverged group.
        group: GroupId,
        /// The node whose state is correct.
        right: NodeId,
    },
    /// Moves a venue.
    Move {
        /// The venue's number.
        venue: u32,
        /// The target group.
        to: GroupId,
    },
    /// Forces a failover of a box office's venue, using another node's replica of the box office's group.
    Promote {
        /// The venue's number.
        venue: u32,
        /// The node that takes over. It copies the venue from its replica into its own group.
        by: NodeId,
    },
    /// Adds a node.
    Join,
    /// Removes a node permanently and adds a new one.
    Replace {
        /// The node to remove.
        node: NodeId,
    },
    /// Commits a no-op command in each group.
    Touch {
        /// The groups to commit in.
        groups: Vec<GroupId>,
    },
}

/// A client that sets up the cluster and performs operator actions.
pub(crate) struct AdminClient {
    /// The client that sends the requests.
    pub visitor: SimClient,
    /// State shared with the simulation driver.
    pub board: StatusBoard,
}

impl AdminClient {
    /// Grows the cluster to `nodes` nodes, creates two venues and puts their performances on sale.
    pub(crate) async fn set_up_cluster(mut self, nodes: u64) {
        if self.grow_cluster(nodes).await.is_none() {
            return;
        }
        for venue in 0..2 {
            let group = GroupId(1 + (venue + 1) % nodes);
            if self.build_venue(group).await.is_none() {
                return;
            }
        }
        self.visitor.public.stage.mark_idle(&self.visitor.name);
        self.board.0.is_on_sale.store(true, Ordering::Relaxed);
    }

    /// Grows the cluster to `nodes` nodes and waits until it has settled.
    pub(super) async fn grow_cluster(&mut self, nodes: u64) -> Option<()> {
        while !self.board.0.is_founded.load(Ordering::Relaxed) {
            self.visitor.sleep_between(20, 20).await;
        }
        for _joining in 1..nodes {
            self.join_node(GroupKind::Shared).await?;
        }
        while !self.board.is_settled() {
            self.visitor.sleep_between(20, 20).await;
        }
        Some(())
    }

    /// Performs one operator action.
    pub(crate) async fn perform(mut self, role: OperatorAction) {
        let stage = Arc::clone(&self.visitor.public.stage);
        stage.mark_busy(&self.visitor.name, format!("{role:?}"));
        note!(self.visitor.public.trace, "operator: {role:?}");
        let done = match role.clone() {
            OperatorAction::Drain { node, for_ms } => self.drain_node(node, for_ms).await,
            OperatorAction::Reshuffle { group, replicas } => {
                // The directory may reject this, because nodes may have been removed.
                self.send_directory_command(Command::SetReplicas { group, replicas }).await.map(|_answer| ())
            }
            OperatorAction::HandOver { group, to } => {
                let _attempt = self.visitor.send_once(ClientRequest::HandOver(group, to)).await;
                Some(())
            }
            // One attempt is enough. A returning replica may have resolved the divergence or the node may be
            // gone, and the simulation driver repeats the action if needed.
            OperatorAction::Reconcile { group, right } => {
                let _attempt = self.visitor.send_once(ClientRequest::Reconcile(group, right)).await;
                Some(())
            }
            // The directory may reject this, because the venue may already be moving.
            OperatorAction::Move { venue, to } => {
                self.send_directory_command(Command::BeginMove { venue, to }).await.map(|_answer| ())
            }
            OperatorAction::Promote { venue, by } => self.promote_standby(venue, by).await,
            OperatorAction::Join => self.join_node(GroupKind::Shared).await,
            OperatorAction::Replace { node } => self.replace_node(node).await,
            OperatorAction::Touch { groups } => self.commit_no_ops(groups).await,
        };
        if done.is_none() {
            self.visitor
                .public
                .auditor
                .record_violation(format!("an operator action never completed: {role:?}"));
        }
        note!(self.visitor.public.trace, "operator: finished {role:?}");
        stage.mark_idle(&self.visitor.name);
    }

    /// Promotes the standby on `preferred`, or another one if self-repair has replaced it.
    async fn promote_standby(&mut self, venue: u32, preferred: NodeId) -> Option<()> {
        for by in std::iter::once(preferred).chain(REGIONAL_NODES) {
            let result = self.send_directory_command(Command::Seize { venue, to: GroupId(by.0), by }).await?;
            if !matches!(result, Err(marquee_state::directory::Refusal::InvalidSuccessor)) {
                return result.ok().map(drop);
            }
        }
        None
    }

    async fn send_directory_command(
        &mut self,
        command: Command,
    ) -> Option<Result<Outcome, marquee_state::directory::Refusal>> {
        let id = self.visitor.dice.next_u128();
        let asked = ClientRequest::Directory(Some(RequestKey { id, body: id }), command);
        match self.visitor.send_with_retries(asked).await? {
            ClientResponse::Directory(result) => Some(result),
            other @ (ClientResponse::Ledger(_)
            | ClientResponse::Catalog(_)
            | ClientResponse::Orders(_)
            | ClientResponse::Seat(_)
            | ClientResponse::Office(_)
            | ClientResponse::Done) => self.report_unexpected(&other),
        }
    }

    fn report_unexpected<T>(&self, got: &ClientResponse) -> Option<T> {
        self.visitor.public.auditor.record_violation(format!("unexpected kind of response: {got:?}"));
        None
    }

    pub(super) async fn join_node(&mut self, group: GroupKind) -> Option<()> {
        let issue = |hash, expires_ms| Command::IssueToken { hash, expires_ms };
        self.join_with(group, issue, |token, facts| Command::Join { token, facts, group }).await
    }

    /// Adds a box office that the directory lists as confined. The simulated network does not filter its requests.
    pub(super) async fn join_confined_office(&mut self) -> Option<()> {
        let keys = OfficeKeys { identity: [1; 32], ticket: [2; 32], salt: [3; 32] };
        let issue = |hash, expires_ms| Command::IssueOfficeToken { hash, expires_ms };
        self.join_with(GroupKind::Solo, issue, |token, facts| Command::JoinOffice { token, facts, keys })
            .await
    }

    async fn join_with(
        &mut self,
        kind: GroupKind,
        issue: fn(TokenHash, u64) -> Command,
        join: impl FnOnce(TokenHash, NodeDescription) -> Command,
    ) -> Option<()> {
        let mut hash = [0; 32];
        hash[..16].copy_from_slice(&self.visitor.dice.next_u128().to_be_bytes());
        let expires_ms = START_MS + 1_000_000_000;
        self.send_directory_command(issue(hash, expires_ms)).await?.ok()?;
        // The node's number is not known yet, so it gets a temporary name and is renamed when it starts.
        let newcomer = node_facts(NodeId(1), &format!("newcomer-{:x}", self.visitor.dice.next_u128()));
        match self.send_directory_command(join(hash, newcomer)).await? {
            Ok(Outcome::Joined(node)) => {
                note!(self.visitor.public.trace, "operator: {} joins", node_name(node));
                self.board.0.starts.lock().push((node, kind));
                Some(())
            }
            other => {
                self.visitor.public.auditor.record_violation(format!("a node failed to join: {other:?}"));
                None
            }
        }
    }

    async fn drain_node(&mut self, node: NodeId, for_ms: u64) -> Option<()> {
        self.send_directory_command(Command::SetStatus { node, status: NodeStatus::Draining }).await?.ok();
        let mut left_ms = for_ms;
        while left_ms > 0 && !self.visitor.public.stage.is_closing() {
            self.visitor.sleep_between(50, 50).await;
            left_ms = left_ms.saturating_sub(50);
        }
        // This is rejected if the node was removed in the meantime.
        self.send_directory_command(Command::SetStatus { node, status: NodeStatus::Active }).await?.ok();
        Some(())
    }

    async fn replace_node(&mut self, node: NodeId) -> Option<()> {
        self.join_node(GroupKind::Shared).await?;
        self.send_directory_command(Command::SetStatus { node, status: NodeStatus::Removed }).await?.ok();
        // Do not shut the node down until its groups have moved elsewhere.
        self.visitor.sleep_between(200, 200).await;
        while !self.board.is_settled() {
            if self.visitor.public.stage.is_over.load(Ordering::Relaxed) {
                return None;
            }
            self.visitor.sleep_between(50, 50).await;
        }
        self.board.0.removals.lock().push(node);
        Some(())
    }

    async fn commit_no_ops(&mut self, groups: Vec<GroupId>) -> Option<()> {
        for group in groups {
            self.visitor.send_with_retries(ClientRequest::Touch(group)).await?;
        }
        Some(())
    }

    /// Creates a venue with two performances for customers, and returns its number.
    pub(super) async fn build_venue(&mut self, group: GroupId) -> Option<u32> {
        let number = self.place_venue(group).await?;
        let hall = HallId::from_parts(START_MS, number, 1);
        let plain = PerformanceSpec {
            performance: PerformanceId::from_parts(START_MS, number, 2),
            seats: SEATS_PER_ROW,
            area: 0,
            price: 0,
        };
        let lively = PerformanceSpec {
            performance: PerformanceId::from_parts(START_MS, number, 3),
            seats: 4 * SEATS_PER_ROW,
            area: 12,
            price: 1_250,
        };
        for (version, show) in [(1, plain), (2, lively)] {
            self.open_performance(hall, version, &show).await?;
            self.visitor.public.auditor.record_on_sale(show);
        }
        Some(number)
    }

    /// Creates a venue in a group and returns its number.
    pub(super) async fn place_venue(&mut self, group: GroupId) -> Option<u32> {
        let placed = self.send_directory_command(Command::PlaceVenue { group }).await?;
        let Ok(Outcome::Placed(number)) = placed else {
            self.visitor.public.auditor.record_violation(format!("failed to place a venue: {placed:?}"));
            return None;
        };
        let action = Action::CreateVenue {
            number: Some(number),
            key: None,
            facts: venue_facts(&format!("venue {number}")),
        };
        if let Err(refusal) = self.send_catalog_action(action).await? {
            self.visitor.public.auditor.record_violation(format!("failed to create a venue: {refusal}"));
            return None;
        }
        Some(number)
    }

    pub(super) async fn open_performance(
        &mut self,
        hall: HallId,
        version: u32,
        show: &PerformanceSpec,
    ) -> Option<()> {
        self.open_with_terms(show, sale_terms(hall, version, show)).await
    }

    pub(super) async fn open_with_terms(&mut self, show: &PerformanceSpec, terms: Terms) -> Option<()> {
        let hall = terms.hall;
        let version = terms.layout_version;
        let define = LedgerCommand::DefineLayout { hall, version, layout: hall_layout(show) };
        let open = LedgerCommand::OpenPerformance { performance: show.performance, terms };
        for command in [define, open] {
            let (_request, result) = self.visitor.send_command(command).await?;
            if let Err(refusal) = result {
                self.visitor
                    .public
                    .auditor
                    .record_violation(format!("failed to put a performance on sale: {refusal}"));
                return None;
            }
        }
        Some(())
    }

    async fn send_catalog_action(
        &mut self,
        action: Action,
    ) -> Option<Result<marquee_state::catalog::Outcome, marquee_state::catalog::Refusal>> {
        let id = self.visitor.dice.next_u128();
        let command = marquee_state::catalog::ActionRequest { by: organizer_identity(), action };
        let got = self
            .visitor
            .send_with_retries(ClientRequest::Catalog(Some(RequestKey { id, body: id }), command))
            .await?;
        self.visitor.public.auditor.record_response(id, &got);
        match got {
            ClientResponse::Catalog(result) => {
                note!(self.visitor.public.trace, "organizer: {result:?}");
                Some(result)
            }
            other @ (ClientResponse::Ledger(_)
            | ClientResponse::Directory(_)
            | ClientResponse::Orders(_)
            | ClientResponse::Seat(_)
            | ClientResponse::Office(_)
            | ClientResponse::Done) => self.report_unexpected(&other),
        }
    }

    /// Edits the catalog until the run enters its final phase.
    pub(crate) async fn edit_catalog(mut self, venues: Vec<VenueId>) {
        let stage = Arc::clone(&self.visitor.public.stage);
        stage.mark_busy(&self.visitor.name, "editing the catalog".to_owned());
        while !stage.is_closing() {
            self.visitor.sleep_between(100, 700).await;
            let title = format!("{:x}", self.visitor.dice.next_below(1 << 32));
            let venue = self.visitor.dice.pick(&venues).copied();
            let action = match venue.filter(|_| self.visitor.dice.chance(500)) {
                Some(venue) => Action::UpdateVenue { venue, version: None, facts: venue_facts(&title) },
                None => Action::CreateEvents { events: vec![(None, event_facts(&title))] },
            };
            match self.send_catalog_action(action).await {
                Some(Ok(marquee_state::catalog::Outcome::Created(made))) => {
                    let events = made.into_iter().filter_map(|made| match made {
                        CreatedEntity::Event(event) => Some(event),
                        CreatedEntity::Venue(_) | CreatedEntity::Hall(_) | CreatedEntity::Performance(_) => {
                            None
                        }
                    });
                    self.board.0.events.lock().extend(events);
                }
                Some(Ok(
                    marquee_state::catalog::Outcome::Updated { .. }
                    | marquee_state::catalog::Outcome::Deleted
                    | marquee_state::catalog::Outcome::Transferred(_),
                )) => {}
                Some(Err(refusal)) => {
                    self.visitor
                        .public
                        .auditor
                        .record_violation(format!("the catalog rejected an edit: {refusal}"));
                }
                None => {
                    self.visitor
                        .public
                        .auditor
                        .record_violation("an organizer never got a response".to_owned());
                    break;
                }
            }
        }
        stage.mark_idle(&self.visitor.name);
    }
}

pub(super) fn organizer_identity() -> Actor {
    Actor { account: AccountId::from_parts(START_MS, 0, 1), operator: true }
}

fn venue_facts(name: &str) -> VenueDetails {
    VenueDetails {
        name: name.to_owned(),
        kind: VenueKind::Theater,
        address: "1 Main Street".to_owned(),
        city: "Springfield".to_owned(),
        region: String::new(),
        country: "US".to_owned(),
        zip: "12345".to_owned(),
        point: None,
        time_zone: "UTC".to_owned(),
        tax: None,
    }
}

fn event_facts(title: &str) -> EventDetails {
    EventDetails { kind: EventKind::Concert, title: title.to_owned(), ..EventDetails::default() }
}

fn hall_layout(show: &PerformanceSpec) -> Layout {
    let seat =
        |label: u32| Seat { label: label.to_string(), category: 0, kind: SeatKind::Standard, apart: false };
    let row = |rank: u32| Row {
        section: 0,
        label: rank.to_string(),
        rank,
        seats: (1..=SEATS_PER_ROW).map(seat).collect(),
    };
    let area = Area { section: 0, name: "floor".to_owned(), category: 0, capacity: show.area };
    Layout {
        sections: vec!["stalls".to_owned()],
        categories: vec!["all".to_owned()],
        rows: (0..show.seats / SEATS_PER_ROW).map(row).collect(),
        areas: if show.area == 0 { Vec::new() } else { vec![area] },
        sight: None,
    }
}

pub(super) fn sale_terms(hall: HallId, layout_version: u32, show: &PerformanceSpec) -> Terms {
    let day_ms = 24 * 3_600_000;
    // Parsing cannot fail: any three capital letters are a currency code.
    let currency = "USD".parse().expect("a currency");
    Terms {
        event: EventId::from_parts(START_MS, 0, 1),
        hall,
        layout_version,
        starts_at_ms: START_MS + 30 * day_ms,
        on_sale_from_ms: START_MS - day_ms,
        on_sale_until_ms: START_MS + 30 * day_ms,
        currency,
        concessions: vec!["all".to_owned()],
        prices: vec![Price { category: 0, concession: 0, amount: show.price }],
        refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        hold_ms: if show.price == 0 { day_ms } else { PAID_HOLD_MS },
        extension_ms: 0,
        payment_ms: PAID_HOLD_MS,
        occupancy: None,
        rules: None,
    }
}
