//! Exchanges of tickets, and the purchases that they create. Ordering its hold completes an exchange.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::command::{Holder, PlacedHold};
use marquee_ledger::exchanges::{ExchangeRefusal, ExchangeRequest};
use marquee_ledger::orders::purchase::PurchaseRecord;
use marquee_ledger::{AccountId, Command, Order, Outcome, PerformanceId, Refusal, RequestKey};
use marquee_state::catalog::entity::Performance;

use crate::holds::unpaid_limit::ClientNetwork;
use crate::orders::queries::order_records::has_purchase_record;
use crate::sales::{SalesError, SalesService, unexpected_outcome};

impl SalesService {
    /// Holds the new seats of an exchange. They count toward the unpaid-seat limit of the client's network; `from` is
    /// `None` for exempt clients. The caller must have authorized the request for its order.
    ///
    /// # Errors
    /// If the performances have different sellers or the network is over its limit, or if the ledger rejects the
    /// command or does not respond.
    #[compile_once]
    pub async fn start_exchange(
        &self,
        from: Option<ClientNetwork>,
        key: Option<RequestKey>,
        request: ExchangeRequest,
    ) -> Result<PlacedHold, SalesError> {
        let performance = request.hold.performance;
        let old = self.order_with_receipt(request.order)?.ok_or(Refusal::UnknownOrder)?.order.performance;
        if !self.have_same_seller(old, performance) {
            return Err(Refusal::from(ExchangeRefusal::OtherPerformance).into());
        }
        self.check_on_sale(key, performance).await?;
        let counted = self.count_unpaid_seats(from, key, &request.hold)?;
        let outcome =
            self.submit_counted(counted.as_ref(), key, Command::Exchange(Box::new(request))).await?;
        let Outcome::Held(held) = outcome else { return Err(unexpected_outcome(&outcome)) };
        if let Some(counted) = &counted {
            self.0.unpaid.record_grant(counted, held.hold.0, held.expires_at_ms, self.0.replica.now_ms());
        }
        Ok(held)
    }

    /// Returns whether the events of two performances have one owner. Returns `false` if either is unknown.
    #[must_use]
    pub fn have_same_seller(&self, one: PerformanceId, other: PerformanceId) -> bool {
        let catalog = self.0.replica.catalog_cache().read();
        let owner = |performance: PerformanceId| -> Option<AccountId> {
            Some(catalog.event_or_draft(catalog.performance_or_draft(performance)?.event)?.stamp.owner)
        };
        owner(one).is_some_and(|seller| owner(other) == Some(seller))
    }

    /// Returns the ticket type at `target` that an exchange gives the order's ticket at `index` by default: its own,
    /// unless `target` lacks that type, or hides it and belongs to another event.
    #[must_use]
    pub fn exchange_concession(&self, order: &Order, index: usize, target: &Performance) -> u8 {
        let find = || {
            let current = self.performance_or_draft(order.performance)?;
            let key =
                current.sale.concessions.get(usize::from(order.tickets.get(index)?.place.concession))?;
            u8::try_from(target.sale.concessions.iter().position(|known| known == key)?).ok()
        };
        let hidden = &target.rules().hidden_concessions;
        find().filter(|found| target.event == order.event || !hidden.contains(found)).unwrap_or(0)
    }

    /// Returns the purchase of an order that has exchanges or split payments. Returns `None` for any other order, and
    /// if this node has no replica of the order's group.
    ///
    /// # Errors
    /// If storage fails.
    pub fn purchase(&self, order: &Order) -> Result<Option<PurchaseRecord>, Failure> {
        if !has_purchase_record(order) {
            return Ok(None);
        }
        self.read_purchase(order, |ledger| ledger.purchase(order.id))
    }
}

/// Returns the owner of the hold for an exchange of the order's tickets. It is the buyer, whoever places the hold, so
/// the limit on open holds also bounds the exchanges that one guest order can have open.
#[must_use]
pub(crate) fn exchange_holder(order: &Order) -> Holder {
    order.buyer.account.map_or(Holder::Guest(order.id.0), Holder::Account)
}
