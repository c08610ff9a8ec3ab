//! Every kind of purchase against every action after the sale.
//!
//! Each cell of the [`table`] makes a purchase and applies one action to one of its items. The action checks its
//! own pages and e-mails, and records its effect in a [`Purchase`]. The stored tickets, the money and every view must then
//! agree with that record, so a change to anything else fails the cell.
//!
//! `PURCHASE_CELLS=Series/Refund` runs only the cells whose names contain that text.

mod added_date;
mod changes;
mod cheaper_exchange;
mod checks;
mod lookups;
mod purchase;
mod reading;
mod sales;
mod season_invoice;
mod seat_move;
mod seller_export;
mod table;
mod theater;
mod ticket_policy;

use std::any::Any;
use std::panic::AssertUnwindSafe;

use futures_util::FutureExt;

use self::purchase::Purchase;
use self::reading::Refusal;
use self::sales::Season;
use self::table::{Action, Cell, KINDS, Kind};
use self::theater::Theater;

#[tokio::test]
async fn every_action_on_every_kind_of_season_ticket() {
    Box::pin(run_table(true)).await;
}

#[tokio::test]
async fn every_action_on_every_other_kind_of_purchase() {
    Box::pin(run_table(false)).await;
}

/// Runs the rows of packages, or all others. One test for both would come close to the limit on a test's CPU time.
async fn run_table(of_packages: bool) {
    let filter = std::env::var("PURCHASE_CELLS").unwrap_or_default();
    let mut cells = table::cells();
    cells.retain(|cell| cell.name().contains(&filter));
    assert!(!cells.is_empty(), "no cell's name contains {filter:?}");
    cells.retain(|cell| cell.kind.row().items[0].is_in_package() == of_packages);
    let theater = Box::pin(Theater::open()).await;

    let mut failures = Failures::default();
    for kind in KINDS {
        let row: Vec<Cell> = cells.iter().copied().filter(|cell| cell.kind == kind).collect();
        if !row.is_empty() {
            Box::pin(run_row(&theater, kind, &row, &mut failures)).await;
        }
    }
    failures.catch("all cells", "ledger audit", async { theater.audit_ledger() }).await;
    Box::pin(theater.close()).await;
    assert!(failures.0.is_empty(), "{} checks failed:\n\n{}", failures.0.len(), failures.0.join("\n\n"));
}

/// Runs the cells of one kind beside a bystander's purchase of that kind, which no cell may change.
async fn run_row(theater: &Theater, kind: Kind, cells: &[Cell], failures: &mut Failures) {
    let set_up = async {
        let season = Season::schedule(theater, kind).await;
        let bystander = season.sell(theater, kind.row().payments[0]).await;
        (season, bystander)
    };
    let Some((season, bystander)) = failures.catch(&format!("{kind:?}"), "setup", set_up).await else {
        return;
    };
    for cell in cells {
        let name = cell.name();
        let sale = async {
            if cell.action.changes_performance() {
                Season::schedule(theater, kind).await.sell(theater, cell.payment).await
            } else {
                season.sell(theater, cell.payment).await
            }
        };
        let Some(mut purchase) = failures.catch(&name, "sale", sale).await else { continue };
        if failures.catch(&name, "action", act(theater, &mut purchase, *cell)).await.is_some() {
            failures.catch(&name, "other e-mails", checks::no_emails(theater)).await;
            failures.catch(&name, "tickets and money", checks::records(theater, &purchase)).await;
            failures
                .catch(&name, "buyer's page", checks::buyer_page(theater, &purchase, &purchase.link))
                .await;
            failures.catch(&name, "back office", checks::staff_page(theater, &purchase, cell.item)).await;
            failures.catch(&name, "till", checks::till(theater, &purchase)).await;
        }
        failures.catch(&name, "bystander", checks::records(theater, &bystander)).await;
    }
}

/// Applies the cell's action, and checks that it is refused exactly if the table says so.
async fn act(theater: &Theater, purchase: &mut Purchase, cell: Cell) {
    let item = cell.item;
    let outcome = match cell.action {
        Action::Find => lookups::find(theater, purchase, item).boxed_local(),
        Action::View => lookups::view(theater, purchase, item).boxed_local(),
        Action::Resend => lookups::resend(theater, purchase, item).boxed_local(),
        Action::Export => lookups::export(theater, purchase, item).boxed_local(),
        Action::CorrectBuyer => changes::correct_buyer(theater, purchase, item).boxed_local(),
        Action::CorrectContact => changes::correct_contact(theater, purchase, item).boxed_local(),
        Action::TransferByBuyer => changes::transfer_by_buyer(theater, purchase, item).boxed_local(),
        Action::TransferByStaff => changes::transfer_by_staff(theater, purchase, item).boxed_local(),
        Action::Exchange => changes::exchange(theater, purchase, item).boxed_local(),
        Action::Swap => changes::swap(theater, purchase, item).boxed_local(),
        Action::MoveSeats => seat_move::move_seats(theater, purchase, item).boxed_local(),
        Action::RefundItem => changes::refund_item(theater, purchase, item).boxed_local(),
        Action::RefundRemaining => changes::refund_remaining(theater, purchase, item).boxed_local(),
        Action::CreditRemaining => changes::credit_remaining(theater, purchase, item).boxed_local(),
        Action::CancelPerformance => changes::cancel_performance(theater, purchase, item).boxed_local(),
        Action::MovePerformance => changes::move_performance(theater, purchase, item).boxed_local(),
        Action::Scan => changes::scan(theater, purchase, item).boxed_local(),
        Action::AddDate => added_date::add_date(theater, purchase, item).boxed_local(),
        Action::ChangeName => ticket_policy::change_name(theater, purchase, item).boxed_local(),
        Action::ForbidTransfers => ticket_policy::forbid_transfers(theater, purchase, item).boxed_local(),
        Action::Erase => changes::erase(theater, purchase, item).boxed_local(),
    };
    match (outcome.await, cell.refusal()) {
        (Ok(()), None) => {}
        (Ok(()), Some(expected)) => panic!("accepted, but must be refused with {expected:?}"),
        (Err(Refusal(reason)), None) => panic!("refused: {reason}"),
        (Err(Refusal(reason)), Some(expected)) => reading::assert_has(&reason, &[expected]),
    }
}

/// The failed checks, so that one run reports them all.
#[derive(Default)]
struct Failures(Vec<String>);

impl Failures {
    /// Runs a step of a cell. Records its panic, and then returns `None`.
    fn catch<T>(
        &mut self,
        cell: &str,
        step: &str,
        run: impl Future<Output = T>,
    ) -> impl Future<Output = Option<T>> {
        AssertUnwindSafe(Box::pin(run)).catch_unwind().map(move |outcome| {
            let record = |panic: Box<dyn Any + Send>| {
                let message = panic.downcast_ref::<String>().map(String::as_str);
                let message = message.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or_default();
                self.0.push(format!("{cell}, {step}: {message}"));
            };
            outcome.map_err(record).ok()
        })
    }
}
