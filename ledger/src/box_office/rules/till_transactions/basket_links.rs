//! Reserving a till's basket for a caller, who pays all of it through one payment link.

use super::baskets::OpenTill;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeOutcome;
use crate::box_office::payments::PaymentTotals;
use crate::box_office::phone_orders::{PaymentLink, link_deadline};
use crate::box_office::rules::reservations::pickup_deadline;
use crate::box_office::rules::{RESERVATION_HOLDER, invalid_refusal};
use crate::box_office::till::{RequestedSeats, Reservation};
use crate::box_office::till_basket::{BasketItem, BasketSale};
use crate::command::{HoldRequest, Selection};
use crate::customers::contact_records::CustomerRecord;
use crate::customers::identity::CustomerRows;
use crate::customers::rules::CustomerEntry;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::pricing::SaleKind;

impl LedgerEntry<'_> {
    pub(super) fn reserve_with_link(
        &mut self,
        at: &OpenTill<'_>,
        sale: &BasketSale,
        minutes: u32,
        until_ms_before: u64,
    ) -> CommandResult {
        let request = at.request;
        let now_ms = self.at.now_ms;
        if request.is_quote {
            return Err(invalid_refusal("quote a payment link as a sale"));
        }
        check_link_sale(sale)?;
        self.check_sales_open(request.till.partition())?;
        let (mut drafts, sets) = self.check_till_items(at, &sale.items, SaleKind::Counter)?;
        let mut expires_at_ms = link_deadline(now_ms, minutes);
        // Each hold has its own order fee, which the checkout or the till shares again.
        let mut validated = Vec::with_capacity(drafts.len());
        for draft in &drafts {
            expires_at_ms = expires_at_ms.min(pickup_deadline(&draft.terms, until_ms_before, now_ms)?);
            let granted = ValidatedHold {
                places: draft.places.clone(),
                customers: Vec::new(),
                ticket_limit: 0,
                currency: draft.terms.currency,
                expires_at_ms,
                pricing: Some(Box::new(draft.pricing.clone())),
            };
            validated.push((draft.performance, granted));
        }
        let due = self.price_till_basket(&mut drafts, sale, SaleKind::Counter)?.rest;
        at.check_totals(due, PaymentTotals::default(), None)?;

        // All checks passed; no rejection past this point.
        let reservation = Reservation {
            name: sale.buyer.name.clone(),
            phone: sale.contact.phone.clone().unwrap_or_default(),
            until_ms_before,
        };
        let mut holds = Vec::with_capacity(validated.len());
        for (performance, granted) in validated {
            let placed = HoldRequest {
                performance,
                holder: RESERVATION_HOLDER,
                selection: Selection::Seats(Vec::new()),
                secret: request.secret,
                options: None,
            };
            let (id, hold) = self.make_hold(&placed, granted)?;
            self.tables.offices.put_record(performance.0, id.0, &reservation)?;
            holds.push((id, hold));
        }
        // The orders of a renewal go to its subscriber, so a second customer would end with the reservation.
        let mut pick = sale.customer;
        for renewal in sets.iter().filter_map(|set| set.renewal.as_ref()) {
            let subscriber = self.linked_customer(CustomerRecord::Renewal(renewal.package, renewal.id))?;
            pick = pick.or(subscriber.filter(|known| known.has_name(&sale.buyer.name)).map(|known| known.id));
        }
        self.enter_contact(&CustomerEntry {
            records: holds
                .iter()
                .map(|(id, hold)| CustomerRecord::Reservation(hold.performance, *id))
                .collect(),
            performance: holds[0].1.performance,
            buyer: &sale.buyer,
            pick,
            contact: &sale.contact,
        })?;
        for set in &sets {
            self.record_held_set(set, &holds)?;
        }
        let first = holds[0].0;
        let link = PaymentLink {
            email: sale.buyer.email.clone(),
            clerk: request.clerk.clone(),
            expires_at_ms,
            holds: holds.iter().map(|(id, _hold)| *id).collect(),
            consent_at_ms: sale.has_marketing_consent.then_some(now_ms),
        };
        self.save_payment_link(holds, &link, request.secret)?;
        Ok(OfficeOutcome::Reserved(first).into())
    }
}

fn check_link_sale(sale: &BasketSale) -> Result<(), ApplyError> {
    sale.contact.check()?;
    if sale.buyer.name.is_empty() || sale.buyer.email.is_empty() {
        return Err(invalid_refusal("a payment link needs the customer's name and e-mail address"));
    }
    if !sale.cards.is_empty() {
        return Err(invalid_refusal("the customer enters gift cards and passes at the link's checkout"));
    }
    for item in &sale.items {
        let reason = match item {
            BasketItem::Card(..) => "a payment link cannot sell gift cards or passes",
            BasketItem::Tickets(_, RequestedSeats::Reserved(_) | RequestedSeats::Changed(..), _) => {
                "a reservation has its own payment link"
            }
            BasketItem::Package(_, Some(_renewal), _) => "a renewal has its own payment link",
            BasketItem::Package(..) if sale.items.len() > 1 => "a season ticket needs its own payment link",
            BasketItem::Package(..) | BasketItem::Tickets(..) => continue,
        };
        return Err(invalid_refusal(reason));
    }
    Ok(())
}
