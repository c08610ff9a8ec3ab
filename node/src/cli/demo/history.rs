//! The demo's sales history: a three-week run at a venue of its own, which ends today.
//!
//! Log time never goes back, so the history must be the first thing in the log. A node opens on the empty data
//! directory with a clock that is set back, submits ordinary commands while the clock catches up, and closes.
//!
//! Buyers have no language, so they get no e-mails or reminders. Online payments name a gateway that is not
//! configured, so nothing calls a gateway for them and reconciliation skips them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use futures_util::future::try_join_all;
use marquee_cluster::replica::{Clock, Replica};
use marquee_config::Settings;
use marquee_formats::import::SourceFile;
use marquee_ledger::box_office::member::ClerkPermissions;
use marquee_ledger::box_office::till::{Operation, RequestedSeats, Return, Sale, Tender, TillTransaction};
use marquee_ledger::command::{
    BestAvailable, HoldRequest, Holder, PaymentChoice, PaymentResult, Secret, Selection,
};
use marquee_ledger::door::Scan;
use marquee_ledger::orders::eligibility::Channel;
use marquee_ledger::orders::order::{Buyer, TicketStatus};
use marquee_ledger::{Command, Order, OrderId, OrganizationId, Outcome, PerformanceId, Request, TillId};
use marquee_server::node::{Node, store_options};
use marquee_services::box_office::tills::{Clerk, submit_operation};
use marquee_services::door::scanning::submit_scan;
use marquee_services::reports::queries::revenue::for_each_order;
use marquee_state::catalog::entity::Performance;
use marquee_state::keys::random_bytes;
use marquee_state::organizations::{Edit, ProfileField};
use marquee_state::partition::Partition;

use super::{CLERK_NAME, ORGANIZER_EMAIL, create_demo_accounts};
use crate::cli::{CliError, import, output};

const CATALOG: &str = include_str!("../../../../config/demo-history.json");
pub(super) const SELLER: &str = "Lantern Row Productions";
const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
/// The age of the first log entry. It matches the number of days in the catalog file.
const SPAN_MS: u64 = 22 * 24 * HOUR_MS;
/// The ticket price in the catalog file, and the till's float, in cents.
const PRICE: i64 = 2_400;
const FLOAT: i64 = 10_000;
const FIRST_NAMES: [&str; 7] = ["Ada", "Ben", "Chloe", "Dev", "Elena", "Farid", "Grace"];
const LAST_NAMES: [&str; 8] = ["Abbott", "Brooks", "Chen", "Diaz", "Evans", "Fischer", "Gupta", "Hale"];

/// Writes the history into a new data directory. Does nothing if the directory is already in use.
pub(super) async fn create(settings: &Settings, address: SocketAddr) -> Result<(), CliError> {
    if settings.storage.data_dir.join("state.redb").exists() {
        return Ok(());
    }
    if let Err(error) = write(settings, address).await? {
        output::notice(&format!("Warning: the demo's sales history is incomplete: {}", error.words));
    }
    Ok(())
}

/// Opens a node, writes the history and closes the node. After the inner error, the directory is still usable.
async fn write(settings: &Settings, address: SocketAddr) -> Result<Result<(), CliError>, CliError> {
    let lag_ms = Arc::new(AtomicU64::new(SPAN_MS));
    let shared = Arc::clone(&lag_ms);
    let clock: Clock = Arc::new(move || real_time_ms().saturating_sub(shared.load(Ordering::Acquire)));
    let options = store_options(settings)?;
    let node = Box::pin(Node::open_with_clock(settings.clone(), address, options, clock)).await?;
    let populated = Box::pin(populate(&node, &lag_ms)).await;
    node.close().await?;
    Ok(populated)
}

fn real_time_ms() -> u64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

async fn populate(node: &Node, lag_ms: &AtomicU64) -> Result<(), CliError> {
    let app = node.app();
    let replica = &node.app().replica;
    create_demo_accounts(node).await?;
    let file = SourceFile { name: "config/demo-history.json".to_owned(), text: CATALOG.to_owned() };
    let owner = import::import_demo_files(node, ORGANIZER_EMAIL, &[file]).await?;
    let profile = Edit::Profile(vec![
        ProfileField::Name(SELLER.to_owned()),
        ProfileField::LegalName(format!("{SELLER} LLC")),
        ProfileField::StreetAddress("12 Lantern Row, New York, NY 10014".to_owned()),
        ProfileField::ContactEmail(ORGANIZER_EMAIL.to_owned()),
    ]);
    app.organizations().change(None, None, OrganizationId::from_owner(owner), profile).await?;
    let run: Vec<Arc<Performance>> =
        replica.catalog_cache().read().performances_between(0, u64::MAX).cloned().collect();
    let first = run.first().ok_or_else(|| CliError::new("its performances are missing"))?;
    let venue = replica.replica_for(Partition::Venue(first.id.partition()));
    let venue = venue.ok_or_else(|| CliError::new("this node does not store its venue"))?;
    // Stop the outbox, which would decline the payments before they are recorded as captured.
    replica.context().workers.drain_groups().await;
    let mut history = History { replica: &venue, lag_ms, till: first.id.office().till(1), buyers: 0 };
    for day in 0..run.len() {
        history.sell_online(&run, day).await?;
        history.run_evening(&run, day).await?;
    }
    Ok(())
}

struct History<'a> {
    replica: &'a Replica,
    /// How far the node's clock is behind the real time.
    lag_ms: &'a AtomicU64,
    till: TillId,
    /// The number of online buyers so far.
    buyers: usize,
}

impl History<'_> {
    /// Advances the node's clock. Returns `false` if the time is still in the future.
    fn advance_to(&self, at_ms: u64) -> bool {
        let lag_ms = real_time_ms().checked_sub(at_ms);
        lag_ms.map(|lag_ms| self.lag_ms.fetch_min(lag_ms, Ordering::AcqRel)).is_some()
    }

    /// Places a day's online orders, for that evening and the next two.
    async fn sell_online(&mut self, run: &[Arc<Performance>], day: usize) -> Result<(), CliError> {
        for nth in 0..4 + day * 3 % 5 {
            if !self.advance_to(run[day].schedule.starts_at_ms - (19 - 2 * nth as u64) * HOUR_MS) {
                break;
            }
            let Some(performance) = run.get(day + nth % 3) else { continue };
            self.buyers += 1;
            let number = self.buyers;
            let first = FIRST_NAMES[number % FIRST_NAMES.len()];
            let last = LAST_NAMES[number % LAST_NAMES.len()];
            let hold = HoldRequest {
                performance: performance.id,
                holder: Holder::Guest(number as u128),
                selection: best_seats(2 + number % 3),
                secret: random_secret(),
                options: None,
            };
            let payment = PaymentChoice {
                gateway: "demo-history".to_owned(),
                method: "card".to_owned(),
                return_url: String::new(),
                marketing: None,
                seller: SELLER.to_owned(),
                connected: None,
                checkout: None,
            };
            let buyer = named_guest(&format!("{first} {last}"));
            let Outcome::Ordered { order, total, .. } =
                self.submit(Command::Buy { hold, buyer, payment }).await?
            else {
                return Err(CliError::new("a purchase did not create an order"));
            };
            let result = PaymentResult::Captured { intent: format!("demo_{number}"), amount: total.amount };
            self.submit(Command::SettlePayment { order, result }).await?;
        }
        Ok(())
    }

    /// Runs one till session and admits the audience, unless the evening is not over yet.
    async fn run_evening(&self, run: &[Arc<Performance>], day: usize) -> Result<(), CliError> {
        let tonight = run[day].id;
        let starts_ms = run[day].schedule.starts_at_ms;
        if starts_ms > real_time_ms() {
            return Ok(());
        }
        self.advance_to(starts_ms - 2 * HOUR_MS);
        self.ring(Operation::Open(run[day].sale.currency, FLOAT)).await?;
        let mut cash = FLOAT;
        // Yesterday's advance sale is refunded today.
        if day % 6 == 2 {
            let orders = self.orders(tonight)?;
            if let Some(order) = orders.iter().find(|order| matches!(order.channel(), Channel::Counter)) {
                self.take_back(order.id, "Cannot attend").await?;
                cash -= order.total;
            }
        }
        for seats in [2, 1 + day % 3] {
            self.sell(tonight, seats, Tender::Cash { given: None }).await?;
            cash += PRICE * seats as i64;
        }
        if day % 6 == 1
            && let Some(tomorrow) = run.get(day + 1)
        {
            self.sell(tomorrow.id, 2, Tender::Cash { given: None }).await?;
            cash += PRICE * 2;
        }
        if day % 7 == 3 {
            self.sell(tonight, 2, Tender::Free { reason: "Press".to_owned() }).await?;
        }
        if day % 7 == 5 {
            self.sell(tonight, 1, Tender::Cash { given: None }).await?;
            if let Some(order) = self.orders(tonight)?.iter().map(|order| order.id).max() {
                self.take_back(order, "Entered by mistake").await?;
            }
        }
        self.advance_to(starts_ms - 15 * MINUTE_MS);
        self.admit(tonight).await?;
        self.advance_to(starts_ms);
        self.ring(Operation::Close(cash)).await
    }

    /// Scans the valid tickets, except those of every ninth order.
    async fn admit(&self, performance: PerformanceId) -> Result<(), CliError> {
        let mut scans = Vec::new();
        for (nth, order) in self.orders(performance)?.iter().enumerate() {
            for (index, ticket) in (0u8..).zip(&order.tickets) {
                if nth % 9 != 4 && ticket.status == TicketStatus::Valid {
                    let id = order.id.ticket(index);
                    let scan = Scan {
                        key: id.0,
                        ticket: id,
                        performance,
                        serial: ticket.serial,
                        gate: "Main door".to_owned(),
                        is_exit: false,
                        passed_at_ms: None,
                        by: String::new(),
                        day: None,
                    };
                    scans.push(submit_scan(self.replica, scan));
                }
            }
        }
        try_join_all(scans).await?;
        Ok(())
    }

    async fn sell(&self, performance: PerformanceId, seats: usize, tender: Tender) -> Result<(), CliError> {
        let sale = Sale {
            performance,
            places: RequestedSeats::Free(best_seats(seats)),
            buyer: guest(String::new(), String::new()),
            secret: random_secret(),
            seller: SELLER.to_owned(),
            options: None,
            has_marketing_consent: false,
        };
        let till_transaction = TillTransaction { sale: Some(sale), back: None, tender, expected: None };
        self.ring(Operation::Transact(Box::new(till_transaction))).await
    }

    async fn take_back(&self, order: OrderId, reason: &str) -> Result<(), CliError> {
        let back = Return { order, tickets: None, reason: reason.to_owned(), frees_used_seats: false };
        let tender = Tender::Cash { given: None };
        let till_transaction = TillTransaction { sale: None, back: Some(back), tender, expected: None };
        self.ring(Operation::Transact(Box::new(till_transaction))).await
    }

    async fn ring(&self, operation: Operation) -> Result<(), CliError> {
        let clerk = Clerk { name: CLERK_NAME.to_owned(), permissions: ClerkPermissions::ALL };
        Box::pin(submit_operation(self.replica, None, self.till, clerk, operation, None, "en")).await?;
        Ok(())
    }

    async fn submit(&self, command: Command) -> Result<Outcome, CliError> {
        Ok(Box::pin(self.replica.submit_ledger(Request { key: None, command })).await?.result?)
    }

    fn orders(&self, performance: PerformanceId) -> Result<Vec<Order>, CliError> {
        let snapshot = self.replica.snapshot()?;
        let mut orders = Vec::new();
        for_each_order(&snapshot.ledger()?, performance, |order| orders.push(order.clone()))?;
        Ok(orders)
    }
}

pub(super) fn best_seats(count: usize) -> Selection {
    Selection::BestAvailable(BestAvailable {
        concessions: vec![0; count],
        section: None,
        category: None,
        accessible: false,
    })
}

/// Returns a buyer who has an e-mail address but no language, and therefore gets no e-mails.
pub(super) fn named_guest(name: &str) -> Buyer {
    guest(name.to_owned(), format!("{}@example.com", name.replace(' ', ".").to_lowercase()))
}

const fn guest(name: String, email: String) -> Buyer {
    Buyer { account: None, email, name, language: String::new() }
}

/// Returns an access token. Unlike the rest of the history, it must not be predictable.
pub(super) fn random_secret() -> Secret {
    Secret(u128::from_be_bytes(random_bytes()))
}

#[cfg(test)]
mod tests {
    use marquee_config::PublicUrl;
    use marquee_replication::{GroupId, inspect_state};
    use tokio::net::TcpListener;

    use super::{store_options, write};
    use crate::cli::{demo, gateway};

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn history_is_complete_and_passes_the_ledger_audit() {
        let folder = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let sandbox = gateway::start(listener, None).unwrap();
        let mut settings = demo::settings().unwrap();
        settings.storage.data_dir = folder.path().join("data");
        settings.cluster.payments.url = Some(PublicUrl::try_from(sandbox.base_url()).unwrap());
        Box::pin(write(&settings, address)).await.unwrap().unwrap();
        sandbox.stop().await;

        let inspection = inspect_state(&store_options(&settings).unwrap()).unwrap();
        let state = inspection.begin_read().unwrap();
        let report = marquee_ledger::audit::audit(&state, &GroupId(1).table_prefix(), &mut |_| {}).unwrap();
        assert!(report.is_clean(), "{:?}", report.violations);
        assert_eq!((report.performances, report.holds), (22, 0));
        // The first 20 days have 120 online and 50 counter orders. The rest depends on the time of day.
        assert!(report.orders >= 170, "only {} orders", report.orders);
    }
}
