//! Drives the commit pipeline without HTTP by proposing ledger commands to a group stored on disk.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail};
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::{Clock, Replica, ReplicaOptions};
use marquee_ledger::catalog::layout::{Layout, Row, Seat, SeatIndex, SeatKind};
use marquee_ledger::catalog::terms::{Price, RefundPolicy, Terms};
use marquee_ledger::command::{
    BestAvailable, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::{Command, EventId, HallId, Options, Outcome, PerformanceId, Request, RequestKey};
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, NodeId, Store, StoreOptions};

/// Seats in a row.
const SEATS_PER_ROW: u32 = 50;
/// Rows in a stadium.
const STADIUM_ROWS: u32 = 1_000;
/// Seats in a stadium.
pub const STADIUM_SEATS: u32 = SEATS_PER_ROW * STADIUM_ROWS;

const HALL: HallId = HallId::from_parts(1, 1, 1);
const PRICE: i64 = 4_500;

/// A group stored in a directory, with one hall in which performances can be put on sale.
pub struct Pipeline {
    store: Store,
    replica: Replica,
}

impl Pipeline {
    /// Opens or creates a single-node group in `folder`.
    ///
    /// # Errors
    /// Fails if the storage cannot be opened.
    pub async fn open(folder: &Path) -> anyhow::Result<Self> {
        Self::open_with_clock(folder, system_clock()).await
    }

    pub(crate) async fn open_with_clock(folder: &Path, clock: Clock) -> anyhow::Result<Self> {
        let store = Store::open(StoreOptions {
            cache_bytes: 1 << 30,
            sync_interval: Duration::from_secs(1),
            ..StoreOptions::new(folder)
        })?;
        Self::start(store, NodeId(1), GroupNetwork::standalone(), true, clock).await
    }

    /// Opens a replica on `store`. If `founds` is set, it creates the group. Otherwise it waits to be added
    /// by the leader.
    ///
    /// # Errors
    /// Fails if the storage cannot be opened.
    pub(crate) async fn with_store(
        store: Store,
        node: NodeId,
        network: Arc<GroupNetwork>,
        founds: bool,
    ) -> anyhow::Result<Self> {
        Self::start(store, node, network, founds, system_clock()).await
    }

    async fn start(
        store: Store,
        node: NodeId,
        network: Arc<GroupNetwork>,
        founds: bool,
        clock: Clock,
    ) -> anyhow::Result<Self> {
        let mut group = GroupOptions::new(GroupId(1), node, Arc::clone(&clock));
        group.commands_waiting_max = 65_536;
        let options = ReplicaOptions {
            group,
            network,
            founds,
            ledger: Options::default(),
            level_max: marquee_state::levels::LATEST,
            context: NodeContext::standalone(Arc::clone(&clock)),
            clock,
        };
        let replica = Replica::open(&store, options, Vec::new()).await?;
        Ok(Self { store, replica })
    }

    /// Returns the replica that commands are proposed to. It is cheap to clone.
    #[must_use]
    pub fn replica(&self) -> Replica {
        self.replica.clone()
    }

    /// Closes the store, so that the directory can be reopened.
    ///
    /// # Errors
    /// Fails if buffered data cannot be written.
    pub async fn close(self) -> anyhow::Result<()> {
        self.replica.close().await;
        Ok(self.store.close().await?)
    }
}

pub(crate) fn system_clock() -> Clock {
    Arc::new(|| {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        // Milliseconds since the epoch fit in a `u64`.
        since.as_millis() as u64
    })
}

/// Proposes a command that is expected to succeed.
///
/// # Errors
/// Fails if there is no response or the ledger rejects the command.
pub async fn propose(
    replica: &Replica,
    key: Option<RequestKey>,
    command: Command,
) -> anyhow::Result<Outcome> {
    match replica.submit_ledger(Request { key, command }).await?.result {
        Ok(outcome) => Ok(outcome),
        Err(refusal) => bail!("the ledger rejected the command: {refusal}"),
    }
}

/// A performance in a stadium.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stadium {
    performance: PerformanceId,
}

impl Stadium {
    /// Puts the `nth` performance on sale.
    ///
    /// # Errors
    /// Fails if the ledger rejects a command.
    pub async fn open(replica: &Replica, nth: u64) -> anyhow::Result<Self> {
        propose(replica, None, Command::DefineLayout { hall: HALL, version: 1, layout: stadium_layout() })
            .await?;
        let stadium = Self::nth(nth);
        let open = Command::OpenPerformance { performance: stadium.performance, terms: sale_terms()? };
        propose(replica, None, open).await?;
        Ok(stadium)
    }

    /// Returns the `nth` performance, whether or not it is on sale.
    #[must_use]
    pub const fn nth(nth: u64) -> Self {
        Self { performance: PerformanceId::from_parts(2 + nth, 1, nth) }
    }

    /// Wraps a performance that is already on sale.
    pub(crate) const fn of(performance: PerformanceId) -> Self {
        Self { performance }
    }

    /// Returns a command that holds the best available seat.
    #[must_use]
    pub fn hold_best(self) -> Command {
        let wish = BestAvailable { concessions: vec![0], section: None, category: None, accessible: false };
        Command::Hold(self.hold(Selection::BestAvailable(wish)))
    }

    /// Returns a command that holds the `nth` seat of a permutation that is scattered across the stadium.
    #[must_use]
    pub fn hold_chosen(self, nth: u32) -> Command {
        // 24,001 is coprime to the number of seats, so every seat is visited once.
        let seat = u64::from(nth) * 24_001 % u64::from(STADIUM_SEATS);
        // The remainder is below the number of seats, so it fits.
        Command::Hold(self.hold(Selection::Seats(vec![(seat as SeatIndex, 0)])))
    }

    /// Orders and pays for `tickets` consecutive seats, starting at `first`.
    ///
    /// # Errors
    /// Fails if the ledger rejects a command.
    pub async fn purchase(
        self,
        replica: &Replica,
        keys: &KeySource,
        first: SeatIndex,
        tickets: u32,
    ) -> anyhow::Result<()> {
        let seats = (first..first + tickets).map(|seat| (seat, 0)).collect();
        let buy = Command::Buy {
            hold: self.hold(Selection::Seats(seats)),
            buyer: Buyer {
                account: None,
                email: format!("buyer-{first}@example.org"),
                name: format!("Buyer {first}"),
                language: String::new(),
            },
            payment: PaymentChoice {
                gateway: "sandbox".to_owned(),
                method: "card_ok".to_owned(),
                return_url: String::new(),
                seller: String::new(),
                connected: None,
                marketing: None,
                checkout: None,
            },
        };
        let Outcome::Ordered { order, total, .. } = propose(replica, Some(keys.next()), buy).await? else {
            bail!("the ledger returned an unexpected result for a purchase");
        };
        let result = PaymentResult::Captured { intent: format!("pi_{order}"), amount: total.amount };
        let settled = propose(replica, None, Command::SettlePayment { order, result }).await?;
        let is_booked = settled == Outcome::Settled { status: OrderStatus::Booked };
        anyhow::ensure!(is_booked, "a captured payment did not book its order: {settled:?}");
        Ok(())
    }

    fn hold(self, selection: Selection) -> HoldRequest {
        HoldRequest {
            performance: self.performance,
            holder: Holder::Guest(7),
            selection,
            secret: Secret(42),
            options: None,
        }
    }
}

/// Generates unique idempotency keys, distributed like the hashes that real requests use.
#[derive(Debug)]
pub struct KeySource {
    base: u128,
    next: std::sync::atomic::AtomicU64,
}

impl KeySource {
    /// Creates a source with a random base, so that its keys differ from those of other sources.
    ///
    /// # Errors
    /// Fails if the system cannot provide random bytes.
    pub fn new() -> anyhow::Result<Self> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).ok().context("failed to get random bytes")?;
        Ok(Self { base: u128::from_le_bytes(bytes), next: std::sync::atomic::AtomicU64::new(1) })
    }

    /// Returns the next key.
    pub fn next(&self) -> RequestKey {
        let nth = self.next.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let id = self.base ^ u128::from(nth).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        RequestKey { id, body: id }
    }
}

pub(crate) fn stadium_layout() -> Layout {
    let seat = |number: u32| Seat {
        label: number.to_string(),
        category: 0,
        kind: SeatKind::Standard,
        apart: number == SEATS_PER_ROW / 2,
    };
    let row = |rank: u32| Row {
        section: 0,
        label: rank.to_string(),
        rank,
        seats: (1..=SEATS_PER_ROW).map(seat).collect(),
    };
    Layout {
        sections: vec!["Stands".to_owned()],
        categories: vec!["A".to_owned()],
        rows: (0..STADIUM_ROWS).map(row).collect(),
        areas: Vec::new(),
        sight: None,
    }
}

pub(crate) fn sale_terms() -> anyhow::Result<Terms> {
    const YEAR_2100_MS: u64 = 4_102_444_800_000;
    Ok(Terms {
        event: EventId::from_parts(3, 1, 3),
        hall: HALL,
        layout_version: 1,
        starts_at_ms: YEAR_2100_MS,
        on_sale_from_ms: 0,
        on_sale_until_ms: YEAR_2100_MS,
        currency: "USD".parse().context("failed to parse the currency USD")?,
        concessions: vec!["adult".to_owned()],
        prices: vec![Price { category: 0, concession: 0, amount: PRICE }],
        refund: RefundPolicy { until_ms_before: 86_400_000, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        hold_ms: 3_600_000,
        extension_ms: 300_000,
        payment_ms: 600_000,
        occupancy: None,
        rules: None,
    })
}
