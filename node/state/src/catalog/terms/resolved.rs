//! The resolver's result.

use std::collections::BTreeMap;

use marquee_ledger::PriceListId;
use marquee_ledger::catalog::terms::RefundPolicy;
use marquee_ledger::pricing::Tax;

use super::{PartialTerms, RecordSupplement, TermsField, TermsPrice, TermsRequest};
use crate::catalog::command::{OfferedPrice, PerformanceOffer};
use crate::catalog::entity::{HoldTimeouts, Schedule};
use crate::catalog::validation::{FieldFault, FieldFaults, validate_terms};

/// The origin of a value. A later variant replaces an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TermsSource {
    /// The platform's defaults.
    Default,
    /// The organization's terms.
    Organization,
    /// The organization's terms for the venue, or the venue's tax.
    Venue,
    /// The event's last performance at the time when this one was created.
    LastPerformance,
    /// The event's terms.
    Event,
    /// The price list; see [`ResolvedTerms::price_list`].
    List,
    /// The performance itself.
    Own,
}

impl TermsSource {
    /// Returns the name that the API uses.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Default => "default",
            Self::Organization => "organization",
            Self::Venue => "venue",
            Self::LastPerformance => "last_performance",
            Self::Event => "event",
            Self::List => "price_list",
            Self::Own => "own",
        }
    }
}

/// The origins of merged terms.
#[derive(Debug, Clone, Default)]
pub(super) struct Sources {
    pub(super) fields: BTreeMap<TermsField, TermsSource>,
    /// In the order of the prices.
    pub(super) prices: Vec<TermsSource>,
    pub(super) skipped: Vec<(TermsField, TermsSource)>,
}

/// The terms of a performance, with the source of each value.
#[derive(Debug, Clone)]
pub struct ResolvedTerms {
    /// Complete terms, except that the currency and prices are missing if no layer has them.
    pub terms: PartialTerms,
    /// The id and name of the price list that applies.
    pub price_list: Option<(PriceListId, String)>,
    /// The tax that applies unless `terms` has one.
    pub venue_tax: Option<Tax>,
    pub(super) sources: Sources,
    /// The request with the inheritance to store.
    pub(super) request: TermsRequest,
    pub(super) faults: Vec<FieldFault>,
}

impl ResolvedTerms {
    /// Returns a field's source. For prices, it is the highest layer that sets one.
    #[must_use]
    pub fn source(&self, field: TermsField) -> TermsSource {
        self.sources.fields.get(&field).copied().unwrap_or(TermsSource::Default)
    }

    /// Iterates over the prices with their sources, by category and ticket type.
    pub fn prices(&self) -> impl Iterator<Item = (&TermsPrice, TermsSource)> {
        self.terms.prices.iter().zip(self.sources.prices.iter().copied())
    }

    /// Returns the fields that are not inherited from a layer because their amounts are in another currency.
    #[must_use]
    pub fn skipped(&self) -> &[(TermsField, TermsSource)] {
        &self.sources.skipped
    }

    /// Returns the performance's own fields.
    #[must_use]
    pub const fn overrides(&self) -> &PartialTerms {
        &self.request.inheritance.overrides
    }

    /// See [`PartialTerms::buyer_price`].
    #[must_use]
    pub fn buyer_price(&self, amount: i64, at_ms: u64) -> i64 {
        self.terms.buyer_price(amount, self.venue_tax, self.request.starts_at_ms, at_ms)
    }

    /// Returns whether a performance that is sold on the `current` terms needs an update. The list of ticket types
    /// counts only through their prices, because a performance with sales cannot reorder or remove them.
    #[must_use]
    pub fn differs_from(&self, current: &PartialTerms) -> bool {
        !PartialTerms { concessions: None, ..self.terms.changes_from(current) }.is_empty()
    }

    /// Returns the data to store together with the [offer](Self::to_offer).
    #[must_use]
    pub fn supplement(&self) -> RecordSupplement {
        let inheritance = self.request.inherits.then(|| self.request.inheritance.clone());
        RecordSupplement {
            inheritance,
            limits: self.terms.limits.clone(),
            donation_note: self.terms.donation_note.clone(),
            ..RecordSupplement::default()
        }
    }

    /// Builds an offer that replaces all terms, or adds the reasons why they are invalid to `faults`.
    pub fn to_offer(&self, schedule: Schedule, faults: &mut FieldFaults) -> Option<PerformanceOffer> {
        for fault in &self.faults {
            faults.add(fault.pointer.as_str(), fault.detail.as_str());
        }
        if !self.faults.is_empty() {
            return None;
        }
        let terms = &self.terms;
        let price = |price: &TermsPrice| {
            Some(OfferedPrice {
                category: price.category.clone()?,
                concession: price.concession.clone()?,
                amount: price.amount?,
            })
        };
        let visible = terms.concession_keys().iter().filter(|key| !terms.is_hidden(key));
        let offer = PerformanceOffer {
            seat_map_version: self.request.seat_map_version,
            schedule,
            currency: terms.currency?,
            concessions: terms.concessions.clone()?,
            prices: terms.prices.iter().filter_map(price).collect(),
            refund: RefundPolicy {
                until_ms_before: terms.refund_until_ms_before?,
                share_basis_points: terms.refund_share_basis_points?,
                halves_up: false,
            },
            ticket_limit: terms.ticket_limit?,
            pace: HoldTimeouts {
                hold_ms: terms.hold_ms?,
                extension_ms: terms.extension_ms?,
                payment_ms: terms.payment_ms?,
            },
            accessibility: self.request.accessibility.clone(),
            formats: Some(self.request.formats.clone()),
            rules: terms.rules.iter().cloned().chain(visible.map(|key| terms.visibility(key))).collect(),
        };
        let is_valid = faults.with_prefix("", |faults| {
            validate_terms(&offer, faults);
            faults.is_empty()
        });
        is_valid.then_some(offer)
    }
}
