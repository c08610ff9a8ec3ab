//! Paying for a till's basket, and booking its orders.

use super::SeatSource;
use super::basket_items::OrderDraft;
use super::baskets::{OpenTill, ReceiptPart};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::box_office::allotment::CounterSale;
use crate::box_office::member::ClerkPermission;
use crate::box_office::payments::PaymentTotals;
use crate::box_office::till::{MAX_PENDING_CARD_PAYMENTS, PendingCardPayment, ReceiptLines, Tender};
use crate::box_office::till_basket::{BasketAmounts, BasketSale};
use crate::change::OrderNotice;
use crate::command::Outcome;
use crate::customers::contact::InvalidContact;
use crate::customers::contact_records::CustomerRecord;
use crate::customers::rules::CustomerEntry;
use crate::gift_cards::{CardRefusal, CardSplit, SaleItem, SplitRules};
use crate::ids::{CardId, OrderId};
use crate::levels;
use crate::orders::order::{Buyer, Order, PaymentStatus};
use crate::orders::purchase::TillPayment;
use crate::packages::rules::CheckedPackage;
use crate::pricing::{FeePart, SaleKind, share_order_fee};
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(super) fn sell_till_basket(&mut self, mut at: OpenTill<'_>, sale: &BasketSale) -> CommandResult {
        let request = at.request;
        let kind = request.tender.sale_kind(None)?;
        let (mut drafts, sets) = self.check_till_items(&at, &sale.items, kind)?;
        sale.contact.check()?;
        let has_customer = sale.buyer.is_identified()
            || sets.iter().any(|set| set.renewal.is_some())
            || drafts.iter().any(|draft| matches!(draft.source, SeatSource::Reserved(..)));
        if !has_customer && !sale.contact.is_empty() {
            return Err(InvalidContact::NoCustomer.into());
        }
        let reserved: Vec<_> = drafts
            .iter()
            .filter_map(|draft| match &draft.source {
                SeatSource::Reserved(id, hold, _name) => Some((*id, (**hold).clone())),
                SeatSource::Free | SeatSource::Allotted(_) => None,
            })
            .collect();
        self.check_whole_links(reserved.iter().map(|(id, hold)| (*id, hold)))?;
        let reserved_sets = self.check_complete_sets(&reserved)?;
        let has_cards = !sale.cards.is_empty() || drafts.iter().any(|draft| draft.terms.is_undated());
        let given = match request.tender {
            Tender::Cash { given } | Tender::Split { given, .. } => given,
            Tender::Card => None,
            Tender::Free { .. } | Tender::Invoice { .. } if has_cards => {
                return Err(Refusal::Card { index: 0, reason: CardRefusal::NotApplicable }.into());
            }
            Tender::Free { .. } => request.permissions.require(ClerkPermission::Comp).map(|()| None)?,
            Tender::Invoice { .. } => None,
        };
        let split = self.price_till_basket(&mut drafts, sale, kind)?;
        let payments = request.tender.sale_payments(split.rest, at.session.cash_increment)?;
        let totals = request.tender.totals(split.rest, &payments);
        at.check_totals(split.rest, totals, given)?;
        if totals.card > 0 && at.till.unpaid.len() >= MAX_PENDING_CARD_PAYMENTS {
            return Err(OfficeRefusal::CardsOpen.into());
        }
        if request.is_quote {
            return Ok(Outcome::TillQuote(Box::new(BasketAmounts {
                amount: split.rest,
                payments: totals.to_payments(),
                cards: split.parts.iter().map(|part| part.amount).sum(),
                prices: drafts.iter().flat_map(|draft| &draft.places).map(|place| place.price).collect(),
                lines: drafts.into_iter().flat_map(|draft| draft.pricing.lines).collect(),
            })));
        }

        // All checks passed; no rejection past this point.
        let codes: Vec<_> = drafts.iter_mut().map(|draft| draft.printed_code.take()).collect();
        let renewing = sets.iter().find_map(|set| set.renewal.as_ref()).map(|renewal| renewal.buyer.clone());
        let subscriber = renewing.or(self.subscriber_of_added_date(&reserved_sets)?);
        let orders = self.draft_till_orders(&at, sale, drafts, &sets, subscriber.as_ref())?;
        let has_package = !sets.is_empty() || !reserved_sets.is_empty();
        self.record_ordered_sets(reserved_sets, &orders)?;
        let parts = divide_payment(&orders, &split, &request.tender, totals);
        if totals.card > 0 {
            orders.iter().try_for_each(|order| self.mark_unconfirmed(request.till, order.id))?;
            let last = orders.len() - 1;
            let due =
                PendingCardPayment { receipt: at.receipt(last), order: orders[last].id, amount: totals.card };
            at.till.unpaid.push(due);
        }
        self.book_till_orders(orders, &split, payments, has_package)?;
        for (card, code) in parts.iter().zip(codes).filter_map(|(part, code)| part.issued.zip(code)) {
            self.assign_printed_code(card, &code)?;
        }
        self.issue_basket_receipts(at, parts, None)
    }

    /// Shares the order fees, moves an order that is not free to the front, and lets the cards pay.
    pub(super) fn price_till_basket(
        &mut self,
        drafts: &mut [OrderDraft],
        sale: &BasketSale,
        kind: SaleKind,
    ) -> Result<CardSplit, ApplyError> {
        let mut fees = Vec::with_capacity(drafts.len());
        for OrderDraft { performance, terms, places, pricing, .. } in &mut *drafts {
            fees.push(FeePart { performance: *performance, terms, seats: places, pricing });
        }
        share_order_fee(Some(&*self.tables.offices), kind, &mut fees, self.steps)?;
        drafts.sort_by_key(|draft| draft.pricing.total() == 0);
        if !sale.cards.is_empty() && self.level < levels::SHARED_RECOVERY {
            self.check_sales_open(drafts[0].performance.partition())?;
        }
        let rules = SplitRules { currency: drafts[0].terms.currency, minimum_charge: 0, is_online: false };
        let mut items = Vec::with_capacity(drafts.len());
        for OrderDraft { performance, terms, places, pricing, .. } in drafts {
            items.push(SaleItem {
                performance: *performance,
                event: terms.event,
                places,
                pricing,
                exchange_credit: None,
            });
        }
        let split = self.card_rows().split(&sale.cards, &mut items, rules)??;
        Ok(split)
    }

    /// Gives the orders their ids, buyer and seats.
    fn draft_till_orders(
        &mut self,
        at: &OpenTill<'_>,
        sale: &BasketSale,
        drafts: Vec<OrderDraft>,
        sets: &[CheckedPackage],
        subscriber: Option<&Buyer>,
    ) -> Result<Vec<Order>, FatalError> {
        let known = subscriber.filter(|_subscriber| sale.buyer.email.is_empty()).unwrap_or(&sale.buyer);
        let named = subscriber.filter(|_subscriber| sale.buyer.name.is_empty()).unwrap_or(&sale.buyer);
        sets.iter().try_for_each(|set| self.take_reserved_seats(set))?;
        let mut orders = Vec::with_capacity(drafts.len());
        for (index, draft) in drafts.into_iter().enumerate() {
            let made = CounterSale {
                order: OrderId(self.next_id(draft.performance)),
                at_ms: self.at.now_ms,
                places: draft.places,
                buyer: Buyer { name: named.name.clone(), ..known.clone() },
                secret: at.request.secret,
                method: at.request.tender.method().to_owned(),
                seller: sale.seller.clone(),
                reference: format!("{}/{}", at.request.till.number(), at.receipt(index)),
                sold_by: Some(at.clerk(index)),
                pricing: Some(Box::new(draft.pricing)),
                payments: Vec::new(),
                has_marketing_consent: sale.has_marketing_consent,
            };
            orders.push(self.seat_counter_order(draft.performance, made, draft.source)?);
        }
        for set in sets {
            let sold =
                set.dates.iter().filter_map(|date| orders.iter().find(|order| order.performance == date.0));
            let sold = sold.map(|order| (order.performance, order.id)).collect();
            self.record_package_sale(&set.sale(sold), &orders[0].buyer)?;
        }
        let named: Vec<&Order> = orders.iter().filter(|order| order.buyer.is_identified()).collect();
        if let Some(first) = named.first() {
            self.enter_contact(&CustomerEntry {
                records: named.iter().map(|order| CustomerRecord::Order(order.id)).collect(),
                performance: first.performance,
                buyer: &first.buyer,
                pick: sale.customer,
                contact: &sale.contact,
            })?;
        }
        Ok(orders)
    }

    fn book_till_orders(
        &mut self,
        mut orders: Vec<Order>,
        split: &CardSplit,
        payments: Vec<TillPayment>,
        has_package: bool,
    ) -> Result<(), FatalError> {
        if let ([order], []) = (orders.as_mut_slice(), split.parts.as_slice()) {
            order.add_till_payments(payments);
            let notice = self.book_sale(order, false)?;
            return self.save_counter_order(order, notice);
        }
        for order in &mut orders {
            // The plan posts the sale.
            order.postings.retain(|posting| posting.remark.is_some());
        }
        if split.rest == 0 {
            orders[0].payment = PaymentStatus::Free;
        }
        let joint = if has_package { self.steps.package_payments(&orders[0], split.rest) } else { None };
        let due = joint.unwrap_or_else(|| self.steps.basket_payments(&orders[0], &orders[1..], split.rest));
        self.open_purchase(&mut orders, due)?;
        let covered: Vec<_> = orders.iter().map(|order| (order.id, order.performance)).collect();
        for (item, order) in covered.into_iter().enumerate() {
            self.reserve_cards(&mut orders[0], split, item, order)?;
        }
        let mut first = orders.remove(0);
        first.add_till_payments(payments);
        for member in &orders {
            self.announce_counter_order(member, OrderNotice::Booked)?;
        }
        self.book_joint_sale(&mut first, orders)?;
        self.save_counter_order(&mut first, OrderNotice::Booked)
    }
}

/// Gives each order its share of the payment, starting with the terminal's part.
fn divide_payment(
    orders: &[Order],
    split: &CardSplit,
    tender: &Tender,
    totals: PaymentTotals,
) -> Vec<ReceiptPart> {
    let mut card_left = totals.card;
    let mut parts = Vec::with_capacity(orders.len());
    for (index, order) in orders.iter().enumerate() {
        let is_last = index + 1 == orders.len();
        let amount = order.total - split.paid_for(index);
        let card = amount.min(card_left);
        card_left -= card;
        let cash = if matches!(tender, Tender::Invoice { .. }) { 0 } else { amount - card };
        let share = PaymentTotals { cash, card, rounding: if is_last { totals.rounding } else { 0 } };
        let mut tender = tender.clone();
        if let Tender::Cash { given } | Tender::Split { given, .. } = &mut tender {
            *given = given.filter(|_given| is_last).map(|given| given - totals.cash + share.cash);
        }
        let listed = ReceiptLines::for_tickets(order, &order.valid_ticket_indices());
        parts.push(ReceiptPart {
            lines: ReceiptLines {
                amount,
                lines: order.lines().to_vec(),
                payments: share.to_payments(),
                ..listed
            },
            tender,
            cards: split.parts_of(index).map(|part| (part.card, part.amount)).collect(),
            issued: order.is_card_sale().then(|| CardId::sold_as(order.id.ticket(0))),
        });
    }
    parts
}
