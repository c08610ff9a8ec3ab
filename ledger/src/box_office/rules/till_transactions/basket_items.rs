//! Selecting and pricing the items of a till's basket. Nothing here writes.

use super::SeatSource;
use super::baskets::OpenTill;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::counter_pricing::PricedSale;
use crate::box_office::rules::check_same_venue;
use crate::box_office::rules::tills::check_currency;
use crate::box_office::till::{RequestedSeats, Sale, Tender};
use crate::box_office::till_basket::BasketItem;
use crate::catalog::terms::Terms;
use crate::checkout::basket::{BasketRefusal, MAX_HOLDS, MAX_TICKETS};
use crate::checkout::input::HoldOptions;
use crate::command::PricedSeat;
use crate::gift_cards::{CardCredential, CardRefusal, CardStatus};
use crate::ids::PerformanceId;
use crate::orders::order::Buyer;
use crate::packages::rules::CheckedPackage;
use crate::pricing::promo_codes::PromoRefusal;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::pricing::rules::promo_codes::code_use;
use crate::pricing::{Pricing, SaleKind};
use crate::refusal::Refusal;

/// The seats or the card that become one order.
pub(super) struct OrderDraft {
    pub(super) performance: PerformanceId,
    pub(super) terms: Terms,
    pub(super) places: Vec<PricedSeat>,
    pub(super) pricing: Pricing,
    pub(super) source: SeatSource,
    pub(super) printed_code: Option<CardCredential>,
}

impl LedgerEntry<'_> {
    /// Returns at least one order, and the sets among the orders.
    pub(super) fn check_till_items(
        &mut self,
        at: &OpenTill<'_>,
        items: &[BasketItem],
        kind: SaleKind,
    ) -> Result<(Vec<OrderDraft>, Vec<CheckedPackage>), ApplyError> {
        let office = at.request.till.office();
        let mut drafts: Vec<OrderDraft> = Vec::new();
        let mut sets = Vec::new();
        let mut code_refusal = None;
        for item in items {
            match item {
                BasketItem::Tickets(id, seats, options) => {
                    let mut checked = self.check_till_tickets(at, &drafts, *id, seats, options.clone());
                    if let Err(ApplyError::Refused(Refusal::Promo(refusal))) = &checked {
                        code_refusal = Some(refusal.clone());
                        let options = options.as_deref().cloned().unwrap_or_default();
                        let options = HoldOptions { promo_code: String::new(), ..options }.boxed();
                        checked = self.check_till_tickets(at, &drafts, *id, seats, options);
                    }
                    drafts.push(checked?);
                }
                BasketItem::Package(id, renewal, dates) => {
                    check_same_venue(office, id.partition(), Refusal::UnknownPerformance)?;
                    let set = self.check_package_sale(*id, *renewal, dates, kind)?;
                    for (performance, priced) in &set.dates {
                        drafts.push(self.next_draft(at, &drafts, *performance, priced.clone())?);
                    }
                    sets.push(set);
                }
                BasketItem::Card(product, amount, code) => {
                    check_same_venue(office, product.partition(), Refusal::UnknownPerformance)?;
                    if let Some(code) = code
                        && (!self.may_activate(office.venue(), code)?
                            || drafts
                                .iter()
                                .flat_map(|draft| &draft.printed_code)
                                .any(|other| other.key() == code.key()))
                    {
                        return Err(Refusal::Card { index: 0, reason: CardRefusal::CodeTaken }.into());
                    }
                    let priced = self.price_cards(*product, *amount, 1)?;
                    let draft = self.next_draft(at, &drafts, *product, priced)?;
                    drafts.push(OrderDraft { printed_code: code.clone(), ..draft });
                }
            }
        }
        if let Some(refusal) =
            code_refusal.filter(|_refusal| drafts.iter().all(|draft| draft.pricing.code.is_none()))
        {
            return Err(refusal.into());
        }
        if drafts.is_empty() { Err(Refusal::EmptySelection.into()) } else { Ok((drafts, sets)) }
    }

    /// A preprinted card can be sold again once its sale is voided, as after a declined payment.
    fn may_activate(&self, venue: u32, code: &CardCredential) -> Result<bool, ApplyError> {
        let found = self.card_rows().find(venue, code, false)?;
        Ok(match found {
            Ok(state) => state.status == CardStatus::Canceled && !state.card.is_blocked,
            Err(refusal) => matches!(refusal, CardRefusal::Unknown),
        })
    }

    /// Runs the checks of a single sale, and counts the promo code's uses by the `earlier` orders.
    fn check_till_tickets(
        &mut self,
        at: &OpenTill<'_>,
        earlier: &[OrderDraft],
        performance: PerformanceId,
        seats: &RequestedSeats,
        options: Option<Box<HoldOptions>>,
    ) -> Result<OrderDraft, ApplyError> {
        let request = at.request;
        let sale = Sale {
            performance,
            places: seats.clone(),
            buyer: Buyer::default(),
            secret: request.secret,
            seller: String::new(),
            options,
            has_marketing_consent: false,
        };
        // A split divides the whole basket, not each order.
        let tender =
            if let Tender::Split { .. } = request.tender { Tender::Card } else { request.tender.clone() };
        let checked = self.check_sale(request.till.office(), &sale, &tender, 0)?;
        let draft = self.next_draft(at, earlier, performance, checked.priced)?;
        let entered = PriceRequest {
            performance,
            kind: SaleKind::Counter,
            options: sale.options.as_deref(),
            previous: None,
        };
        if let Some(code) = self.entered_code(entered)? {
            let mut usage = self.usage_by_others(performance, &code, None)?;
            let same_event =
                earlier.iter().chain([&draft]).filter(|other| other.terms.event == draft.terms.event);
            let uses = same_event.filter_map(|other| code_use(Some(&other.pricing)));
            uses.filter(|taken| taken.code == code.code).for_each(|taken| usage.consume(taken));
            if code.overrun(usage) != (0, 0) {
                return Err(PromoRefusal::UsedUp(0).into());
            }
        }
        Ok(OrderDraft { source: checked.source, ..draft })
    }

    /// Checks that free seats can join the `earlier` orders.
    fn next_draft(
        &mut self,
        at: &OpenTill<'_>,
        earlier: &[OrderDraft],
        performance: PerformanceId,
        PricedSale { places, pricing }: PricedSale,
    ) -> Result<OrderDraft, ApplyError> {
        if earlier.len() >= MAX_HOLDS {
            return Err(BasketRefusal::HoldCount.into());
        }
        if earlier.iter().map(|draft| draft.places.len()).sum::<usize>() + places.len() > MAX_TICKETS {
            return Err(BasketRefusal::TooManyTickets.into());
        }
        let inventory = self.inventory(performance)?;
        let terms = inventory.offer.terms.clone();
        check_currency(&at.session, terms.currency)?;
        // The earlier orders have not taken their seats yet, so two selections could overlap.
        let repeats = earlier.iter().filter(|draft| draft.performance == performance).count();
        let mut fits =
            repeats == 0 || (terms.is_undated() && repeats < inventory.area_capacity_left(0) as usize);
        let seller = self.event_seller(performance.partition(), terms.event)?.organization;
        for other in earlier {
            let known = self.event_seller(performance.partition(), other.terms.event)?.organization;
            fits &= seller.is_none() || known.is_none() || seller == known;
        }
        if !fits {
            return Err(BasketRefusal::SoldSeparately(performance).into());
        }
        let pricing = pricing.map_or_else(|| Pricing::plain(&places, self.at.now_ms), |pricing| *pricing);
        Ok(OrderDraft { performance, terms, places, pricing, source: SeatSource::Free, printed_code: None })
    }
}
