//! Box office services, independent of HTTP. The rules are in the [ledger](marquee_ledger::box_office).
//!
//! - Access: [`staff`] authenticates office members, [`staff_access`] authorizes them, and [`members`] manages them and
//!   their keys. [`contact_privacy`] decides which details of customers they see.
//! - Counter: [`tills`] with their receipts and devices, [`staff_search`], [`reservations`] and [`phone_orders`].
//! - Branches: [`allotments`] has the requests of a venue and its branches, and [`branches`] synchronizes them.
//!
//! A function that takes a [`RequestContext`] authorizes the request. A [`TillClerk`](staff_access::TillClerk) is
//! already authorized. The caller of any other function must authorize the request.

pub mod allotments;
pub mod branches;
pub mod clerk_offices;
pub mod contact_privacy;
pub mod customer_picks;
pub mod distributor_report;
pub mod member_notices;
pub mod members;
pub mod nodes;
pub mod office_overview;
pub mod phone_orders;
pub mod queries;
pub mod reports;
mod reservation_lookup;
mod reservation_notices;
pub mod reservations;
mod search;
pub mod seating;
pub mod staff;
pub mod staff_access;
pub mod staff_orders;
pub mod staff_search;
pub mod tills;
pub mod venue_report;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::{OfficeCommand, OfficeOutcome};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Command, FatalError, OfficeId, Outcome, Request, RequestKey};
use marquee_replication::Level;
use marquee_state::partition::Partition;

use self::customer_picks::SaleCustomer;
use crate::organizations::suspension;
use crate::sales::SalesError;
use crate::{NodeServices, Problem, RequestContext};

/// Input that a handler has parsed. A use case returns its error only after authorizing the caller, so that a denial
/// takes precedence over invalid input.
pub type Parsed<T> = Result<T, Problem>;

/// Executes an office action on the leader of the office's group, and returns its outcome if it has one.
#[compile_once]
pub async fn submit_action(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    act: OfficeCommand,
) -> Result<Option<OfficeOutcome>, SalesError> {
    submit_with_customer(replica, key, office, act, SaleCustomer::default()).await
}

/// Like [`submit_action`], and stores the customer of a sale or reservation.
async fn submit_with_customer(
    replica: &Replica,
    key: Option<RequestKey>,
    office: OfficeId,
    act: OfficeCommand,
    SaleCustomer { id, contact }: SaleCustomer,
) -> Result<Option<OfficeOutcome>, SalesError> {
    let is_suspended = suspension::performance_sold_by(&act)
        .is_some_and(|performance| suspension::is_suspended(&replica.catalog_cache().read(), performance));
    if is_suspended || suspension::is_frozen_return(replica, &act)? {
        Box::pin(suspension::refuse_unless_retry(replica, key, office.partition())).await?;
    }
    let command = Command::Office(office, Box::new(act));
    let command = match id {
        Some(customer) => Command::WithCustomer { command: Box::new(command), customer, contact },
        None if contact.is_empty() => command,
        None => Command::WithContact { command: Box::new(command), contact },
    };
    let outcome = replica.submit_ledger(Request { key, command }).await?.result?;
    Ok(if let Outcome::Office(outcome) = outcome { Some(*outcome) } else { None })
}

/// Returns the feature level of the group that stores an office.
#[must_use]
pub fn office_level(replica: &Replica, office: OfficeId) -> Level {
    let home = replica.replica_for(Partition::Venue(office.partition()));
    home.as_ref().unwrap_or(replica).feature_level()
}

/// Runs a query against a consistent snapshot of a replica's ledger.
pub fn read_ledger<T>(
    replica: &Replica,
    question: impl FnOnce(&Reader<'_>) -> Result<T, FatalError>,
) -> Result<T, Failure> {
    Ok(question(&replica.snapshot()?.ledger()?)?)
}

/// Runs a long read on the blocking pool.
pub(crate) async fn run_blocking<T: Send + 'static>(
    context: &RequestContext,
    read: impl FnOnce(&dyn NodeServices) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    let context = context.clone();
    let done = tokio::task::spawn_blocking(move || read(context.node())).await;
    done.map_err(|panicked| Problem::internal(&panicked))?
}
