//! Offering and holding [gift cards and passes](crate::gift_cards::products).

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::counter_pricing::PricedSale;
use crate::catalog::compiled_layout::AREA_CAPACITY_MAX;
use crate::catalog::layout::{Area, Layout};
use crate::command::{AreaRequest, HoldRequest, Outcome, Selection};
use crate::gift_cards::products::{CardHoldRequest, CardProduct, HeldCardMessage, MESSAGE_CHARS_MAX};
use crate::holds::hold::Hold;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::ids::{HoldId, PerformanceId};
use crate::orders::order::Order;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn offer_cards(&mut self, id: PerformanceId, product: &CardProduct) -> CommandResult {
        let terms = product.terms(id);
        let known = self.memory.inventory(&self.tables, id, self.at.index)?;
        let is_compatible = known.is_none_or(|known| {
            known.offer.card_product.as_deref().is_some_and(|previous| product.can_replace(previous))
        });
        if product.check().is_err() || !is_compatible || !terms.is_undated() {
            return Err(Refusal::InvalidCardProduct.into());
        }
        // All checks passed. The layout and terms are valid and never change, so neither step rejects them.
        self.define_layout(terms.hall, terms.layout_version, &card_layout())?;
        self.open_performance(id, &terms)?;
        let mut offer = self.inventory_mut(id)?.offer.clone();
        offer.card_product = Some(Box::new(product.clone()));
        self.save_performance(id, &offer)?;
        self.inventory_mut(id)?.set_performance(offer);
        Ok(Outcome::Done)
    }

    pub(crate) fn hold_cards(&mut self, request: &CardHoldRequest) -> CommandResult {
        let CardHoldRequest { product, holder, secret, amount, quantity, ref message } = *request;
        let selection = Selection::Areas(vec![AreaRequest { area: 0, concession: 0, quantity }]);
        let request = HoldRequest { performance: product, holder, selection, secret, options: None };
        self.check_may_hold(&request)?;
        let PricedSale { places, pricing } = self.price_cards(product, amount, quantity)?;
        // All checks passed; no rejection past this point.
        let now_ms = self.at.now_ms;
        let terms = &self.inventory_mut(product)?.offer.terms;
        let currency = terms.currency;
        let expires_at_ms = now_ms.saturating_add(terms.hold_ms);
        let granted = ValidatedHold {
            places,
            customers: Vec::new(),
            ticket_limit: 0,
            currency,
            expires_at_ms,
            pricing,
        };
        let (id, hold) = self.make_hold(&request, granted)?;
        self.save_hold(id, &hold)?;
        if !message.is_empty() {
            // The node rejects a longer message; this only bounds the row.
            let message = HeldCardMessage(message.chars().take(MESSAGE_CHARS_MAX).collect());
            self.tables.offices.put_record(product.0, id.0, &message)?;
        }
        Ok(hold.into_outcome(id, currency))
    }

    /// Returns `None` for a dated or unknown performance.
    pub(super) fn card_product(&mut self, id: PerformanceId) -> Result<Option<CardProduct>, FatalError> {
        let inventory = self.memory.inventory(&self.tables, id, self.at.index)?;
        Ok(inventory.and_then(|inventory| inventory.offer.card_product.as_deref().cloned()))
    }

    /// Checks and prices a sale, and changes nothing.
    pub(crate) fn price_cards(
        &mut self,
        id: PerformanceId,
        amount: Option<i64>,
        quantity: u16,
    ) -> Result<PricedSale, ApplyError> {
        let product = self.card_product(id)?.ok_or(Refusal::UnknownPerformance)?;
        let sale = product.price_cards(amount, quantity, self.at.now_ms)?;
        let free = self.scheduled_inventory(id)?.area_capacity_left(0);
        if free < u32::from(quantity) {
            return Err(Refusal::AreaFull { area: 0, free }.into());
        }
        Ok(sale)
    }

    /// Copies a hold's message to its new order. The hold keeps it, because the payment may be declined.
    pub(crate) fn copy_card_message(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.is_card_sale()
            && let Some(message) =
                self.tables.offices.one::<HeldCardMessage>(order.performance.0, order.hold.0)?
        {
            let mut supplement = self.load_supplement(order.id)?;
            supplement.card_message = message.0;
            self.save_supplement(order.id, &supplement)?;
        }
        Ok(())
    }

    pub(crate) fn delete_card_message(&mut self, id: HoldId, hold: &Hold) -> Result<(), FatalError> {
        if self.card_product(hold.performance)?.is_some() {
            self.tables.offices.delete_record::<HeldCardMessage>(hold.performance.0, id.0)?;
            self.note_erased(Erased::OfficeRow);
        }
        Ok(())
    }
}

/// Returns a layout with one unnamed area.
fn card_layout() -> Layout {
    Layout {
        sections: vec![String::new()],
        categories: vec![String::new()],
        rows: Vec::new(),
        areas: vec![Area { section: 0, name: String::new(), category: 0, capacity: AREA_CAPACITY_MAX }],
        sight: None,
    }
}
