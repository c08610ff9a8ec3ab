//! The [cases](super::cases) of orders that another system sold. Each import is sent twice under different ids, so only
//! its rows can prevent a duplicate.

use marquee_cluster::replica::Replica;
use marquee_ledger::command::{CancellingParty, SeatOrArea, Secret};
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::RowVerdict::{AlreadyImported, Canceled, Imported, Skipped};
use marquee_ledger::imports::{ImportBatch, ImportKey, ImportedOrder, ImportedTicket, RowVerdict};
use marquee_ledger::money::Tender;
use marquee_ledger::{Command, OrderId, Outcome, TicketId};
use marquee_services::box_office::read_ledger;
use marquee_state::partition::Partition;

use super::books::FinalState;
use super::buyers::{Shopper, guest};
use super::venue::GUEST;
use crate::cluster::admin::organizer_identity;
use crate::cluster::frontend::RequestError;

const PRICE: i64 = 1_700;

/// The sequel to an import.
#[derive(Clone, Copy)]
pub(super) enum ImportCase {
    /// A later export cancels one ticket, and the seller the other.
    Refunded,
    Undone,
}

impl Shopper {
    pub(super) async fn import_pair(&mut self, seat: u32, case: ImportCase) -> Option<(OrderId, FinalState)> {
        let secret = Secret(self.client.dice.next_u128());
        let mut exported =
            ImportedOrder::new(self.venue.guest[0], 1, "USD".parse().ok()?, format!("R{seat}"), secret);
        let row = |seat: u32| ImportedTicket::new(SeatOrArea::Seat(seat), 0, PRICE, seat.to_string());
        exported.buyer = guest(secret);
        exported.tickets = vec![row(seat), row(seat + 1)];
        let import = self.import(&exported, [Imported; 2]).await?;
        let order = self.find_barcode(seat.to_string()).await?.order();
        self.audit.expect_state(order, FinalState::with_tickets(2));
        self.import(&exported, [AlreadyImported; 2]).await?;
        match case {
            ImportCase::Refunded => {
                exported.tickets[0].is_valid = false;
                self.import(&exported, [Canceled, AlreadyImported]).await?;
                self.cancel(order, 1, CancellingParty::Seller).await;
                self.import(&exported, [Skipped, AlreadyImported]).await?;
                self.audit.record_movement(Some(order), Tender::Elsewhere, PRICE);
                Some((order, FinalState { owed: PRICE, ..FinalState::default() }))
            }
            ImportCase::Undone => {
                let undo = Command::UndoImport { import, by: organizer_identity().account };
                self.require(undo.clone()).await?;
                self.require(undo).await?;
                Some((order, FinalState::default()))
            }
        }
    }

    async fn import(&mut self, exported: &ImportedOrder, expected: [RowVerdict; 2]) -> Option<ImportKey> {
        let key = ImportKey::new(self.venue.id.partition(), GUEST, ImportId(self.client.dice.next_u128()));
        let mut batch = ImportBatch::new(key, organizer_identity().account, "orders.csv".to_owned());
        batch.orders.push(exported.clone());
        let result = self.client.submit(Command::ImportOrders(Box::new(batch))).await?;
        if result != Ok(Outcome::OrdersImported(vec![expected.to_vec()])) {
            self.client
                .public
                .auditor
                .record_violation(format!("importing {exported:?} returned {result:?}"));
            return None;
        }
        Some(key)
    }

    /// Waits until a replica of the venue has the barcode.
    async fn find_barcode(&mut self, barcode: String) -> Option<TicketId> {
        let performance = self.venue.guest[0];
        let find = move |own: Replica| {
            let context = own.context();
            let venue = Partition::Venue(performance.partition());
            let ticket = context.replica(context.owning_group(venue, own.id())).and_then(|replica| {
                read_ledger(&replica, |ledger| ledger.ticket_by_barcode(performance, &barcode)).ok().flatten()
            });
            std::future::ready(ticket.ok_or(RequestError::NotDone))
        };
        self.client.call_with_retries("looking up an old barcode".to_owned(), find).await
    }
}
