//! Applies the values that a file states to a new or existing performance.
//!
//! Readers fill in no defaults. An existing performance keeps all other values, and a new one gets them from the
//! [`Resolver`].

pub mod capacity;
mod prices;

use std::collections::BTreeSet;

use marquee_config::SalesDefaults;
use marquee_ledger::Currency;
use marquee_ledger::catalog::terms::{HallOccupancy, RefundPolicy};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{Aid, Format, HoldTimeouts, Performance, Schedule};
use marquee_state::catalog::rules::validate_currency_change;
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, ResolvedTerms, Resolver, TermsField, TermsPrice, TermsRequest,
};
use marquee_state::catalog::validation::{self, FieldFault, FieldFaults};
use marquee_texts::{Language, Texts};

use self::capacity::CapacityPatch;
pub use self::prices::common_ticket_type;
use crate::forms::TermsForm;
use crate::forms::currency::inherited_currency;
use crate::forms::terms::REFUND_HOURS_MAX;
use crate::forms::warnings::{WarningContext, lost_charges, terms_warnings};

/// The terms that a file states for one performance.
#[derive(Debug, Clone, Default)]
pub struct TermsPatch {
    /// The stated prices and rules. An unset value is kept or inherited.
    pub terms: PartialTerms,
    /// The stated capacities and withheld tickets.
    pub capacity: CapacityPatch,
    pub(crate) price_scope: PriceScope,
    pub(crate) price_list: Option<ListChoice>,
    pub(crate) shares_hall: Option<bool>,
    accessibility: Option<BTreeSet<Aid>>,
    formats: Option<BTreeSet<Format>>,
    /// Invalid values. They are reported when the patch is applied, so not for a skipped performance.
    faults: Vec<FieldFault>,
}

/// The meaning of a patch's prices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum PriceScope {
    /// Only the listed prices change.
    #[default]
    Listed,
    /// Tickets without a listed price are not sold.
    WholeTable,
    /// The prices are parameters of the import, which leave existing performances unchanged.
    NewPerformances,
}

/// The performance that a patch applies to.
pub struct PatchTarget<'c> {
    /// The catalog, which has the price lists and the terms to inherit.
    pub catalog: &'c CatalogIndex,
    /// The cluster's defaults, which are the lowest layer of terms.
    pub selling: &'c SalesDefaults,
    /// `None` if the import creates the performance.
    pub stored: Option<&'c Performance>,
    /// Describes the stored performance, or else the new one.
    pub request: TermsRequest,
}

/// A performance after a patch.
pub struct PatchedPerformance {
    /// The offer for the command that creates or updates the performance.
    pub offer: PerformanceOffer,
    /// Its complete terms.
    pub terms: PartialTerms,
    /// Set if the performance is new or gets another price list.
    pub resolved: Option<ResolvedTerms>,
}

impl TermsPatch {
    /// Returns the messages about implausible values. The time is irrelevant, because files state no tiers.
    pub(super) fn warnings(&self) -> Vec<String> {
        let context = WarningContext::new(Texts::for_language(Language::English), 0);
        terms_warnings(&self.terms, &context).into_iter().map(|warning| warning.message).collect()
    }

    /// Takes the fields that a form sets.
    pub(crate) fn from_form(form: &TermsForm, price_scope: PriceScope) -> Self {
        let mut patch =
            Self { price_scope, shares_hall: form.shares_hall.then_some(true), ..Self::default() };
        let terms = &mut patch.terms;
        let millis = |minutes: u32| u64::from(minutes) * 60_000;
        if price_scope == PriceScope::WholeTable && !form.concessions.is_empty() {
            terms.concessions = Some(form.concessions.clone());
        }
        for price in form.prices.iter().take(validation::PRICES_MAX + 1) {
            terms.prices.push(TermsPrice::new(
                Some(&price.category),
                price.concession.as_deref(),
                Some(price.amount),
            ));
        }
        terms.ticket_limit = form.ticket_limit;
        terms.hold_ms = form.hold_minutes.map(millis);
        terms.extension_ms = form.extension_minutes.map(millis);
        terms.payment_ms = form.payment_minutes.map(millis);
        terms.rules.clone_from(&form.rules);
        patch.set_currency(&form.currency);
        if let Some(refund) = form.refund_policy {
            patch.set_refund(Some(refund.until_hours_before), Some(refund.share_percent));
        }
        patch.set_accessibility((!form.accessibility.is_empty()).then(|| form.accessibility.clone()));
        patch.set_formats(form.formats.clone());
        patch
    }

    /// Takes the terms that the user passed along with the file.
    pub(crate) fn from_params(terms: Option<&TermsForm>) -> Self {
        terms.map(|form| Self::from_form(form, PriceScope::NewPerformances)).unwrap_or_default()
    }

    pub(crate) fn set_currency(&mut self, code: &str) {
        match (TermsForm { currency: code.to_owned(), ..TermsForm::default() }).parse_currency() {
            Ok(currency) => self.terms.currency = Some(currency),
            Err(detail) => self.faults.push(FieldFault { pointer: "/currency".to_owned(), detail }),
        }
    }

    pub(crate) fn set_refund(&mut self, hours: Option<u32>, percent: Option<u16>) {
        if hours > Some(REFUND_HOURS_MAX) {
            let pointer = "/refund_policy/until_hours_before".to_owned();
            self.faults.push(FieldFault { pointer, detail: format!("must be at most {REFUND_HOURS_MAX}") });
        }
        if let Some(hours) = hours {
            self.terms.refund_until_ms_before = Some(u64::from(hours) * 3_600_000);
        }
        if let Some(percent) = percent {
            self.terms.refund_share_basis_points = Some(percent.saturating_mul(100));
        }
    }

    pub(crate) fn set_accessibility(&mut self, words: Option<Vec<String>>) {
        let Some(accessibility) = words else { return };
        let form = TermsForm { accessibility, ..TermsForm::default() };
        let mut faults = FieldFaults::default();
        self.accessibility = Some(form.parse_accessibility(&mut faults));
        self.add_faults(faults);
    }

    pub(crate) fn set_formats(&mut self, formats: Option<Vec<String>>) {
        let form = TermsForm { formats, ..TermsForm::default() };
        let mut faults = FieldFaults::default();
        self.formats = form.parse_formats(&mut faults).or_else(|| self.formats.take());
        self.add_faults(faults);
    }

    pub(super) fn add_faults(&mut self, faults: FieldFaults) {
        for fault in faults.finish().err().unwrap_or_default() {
            if !self.faults.contains(&fault) {
                self.faults.push(fault);
            }
        }
    }

    pub(super) fn allows_overlap(&self, stored: Option<&Performance>) -> bool {
        self.shares_hall.unwrap_or_else(|| stored.is_some_and(|stored| stored.schedule.shares_hall()))
    }

    /// Returns the currency that the performance has unless the file states one.
    pub(super) fn inherited_currency(&self, target: &PatchTarget<'_>, country: &str) -> Option<Currency> {
        target.stored.map(|stored| stored.sale.currency).or_else(|| {
            let resolver = Resolver::new(target.catalog, target.selling);
            let request =
                self.patch_request(target, &resolver, target.request.starts_at_ms).or_last_performance();
            inherited_currency(target.catalog, &request, &resolver.resolve(&request), country)
        })
    }

    /// Returns the performance with this patch and the given schedule, or the reasons why it would be invalid.
    pub fn apply(
        &self,
        target: &PatchTarget<'_>,
        mut schedule: Schedule,
    ) -> Result<PatchedPerformance, Vec<FieldFault>> {
        if !self.faults.is_empty() {
            return Err(self.faults.clone());
        }
        // The catalog writer sets all fields except `is_shared`.
        let is_shared = self.allows_overlap(target.stored);
        schedule.occupancy =
            Some(HallOccupancy { until_ms: schedule.starts_at_ms, is_shared, ends_sale: true, moved: None });
        let resolver = Resolver::new(target.catalog, target.selling);
        let mut request = self.patch_request(target, &resolver, schedule.starts_at_ms);
        if let Some(stored) = target.stored {
            if request.inheritance.price_list == target.request.inheritance.price_list
                && resolver.price_list(&request) == resolver.price_list(&target.request)
            {
                return self.update(stored, target, request, schedule);
            }
        } else {
            let with_fallback = resolver.resolve(&request.clone().or_last_performance());
            request.inheritance = with_fallback.supplement().inheritance.unwrap_or_default();
            // Another night's child price or balcony does not belong next to the file's own prices.
            if self.terms.prices.iter().any(|price| price.amount.is_some()) {
                request
                    .inheritance
                    .copied
                    .retain(&|field| !matches!(field, TermsField::Prices | TermsField::Currency));
                request.inheritance.overrides.prices.clear();
            }
            // Abroad, the local currency may be unknown, and the event's must not take its place.
            if with_fallback.terms.currency.or(self.terms.currency).is_none()
                && resolver.resolve(&request).terms.currency.is_some()
            {
                let mut faults = FieldFaults::default();
                faults.add("/currency", "is required");
                faults.finish()?;
            }
        }
        let stated = self.stated_terms(&resolver.resolve(&request).terms, target)?;
        let mut request = request.with_values(stated);
        let mut resolved = resolver.resolve(&request);
        if let Some(kept) = self.kept_charges(target, &resolved) {
            request.inheritance.copied.overlay(&kept);
            resolved = resolver.resolve(&request);
        }
        let mut faults = FieldFaults::default();
        if resolved.terms.prices.is_empty() && self.terms.prices.is_empty() {
            faults.add(
                "/prices",
                "there are no prices to inherit: put them in the file, or specify a currency and prices",
            );
        }
        let Some(offer) = resolved.to_offer(schedule, &mut faults) else {
            let mut faults = faults.finish().err().unwrap_or_default();
            faults.dedup_by(|second, first| second.pointer == first.pointer);
            return Err(faults);
        };
        Ok(PatchedPerformance { offer, terms: resolved.terms.clone(), resolved: Some(resolved) })
    }

    /// Returns the last performance's tax and fees that a new one would otherwise lose. A form asks about them instead.
    fn kept_charges(&self, target: &PatchTarget<'_>, resolved: &ResolvedTerms) -> Option<PartialTerms> {
        let catalog = target.catalog;
        let event = target.request.event.filter(|_event| target.stored.is_none())?;
        let last = catalog.event_schedule(event, 0..u64::MAX).next_back()?;
        let country_of = |venue| catalog.venue(venue).map(|venue| venue.facts.country.as_str());
        let country = target.request.venue.and_then(country_of).or(target.request.country.as_deref());
        let is_abroad = country != country_of(last.venue);
        let stated = self.terms.fields();
        let mut kept = lost_charges(catalog, event, resolved);
        kept.retain(&|field| !stated.contains(&field) && (field != TermsField::Tax || !is_abroad));
        (!kept.is_empty()).then_some(kept)
    }

    fn patch_request(
        &self,
        target: &PatchTarget<'_>,
        resolver: &Resolver<'_>,
        starts_at_ms: u64,
    ) -> TermsRequest {
        let mut request = target.request.clone().at(starts_at_ms);
        if let Some(formats) = &self.formats {
            request.formats.clone_from(formats);
        }
        if let Some(accessibility) = &self.accessibility {
            request.accessibility.clone_from(accessibility);
        }
        let Some(choice) = self.price_list else { return request };
        // Naming the list that applies anyway is no change.
        let effective = resolver.price_list(&request).map_or(ListChoice::NoList, ListChoice::List);
        if target.stored.is_some() && [effective, request.inheritance.price_list].contains(&choice) {
            return request;
        }
        request.with_list(choice)
    }

    /// Patches the terms on which a performance is sold. The catalog turns the changed fields into overrides.
    fn update(
        &self,
        stored: &Performance,
        target: &PatchTarget<'_>,
        request: TermsRequest,
        schedule: Schedule,
    ) -> Result<PatchedPerformance, Vec<FieldFault>> {
        let sale = &*stored.sale;
        let mut terms = target.catalog.current_terms(stored);
        let stated = self.stated_terms(&terms, target)?;
        terms.overlay(&stated);
        terms.prices.retain(|price| price.amount.is_some());
        let offer = PerformanceOffer {
            seat_map_version: None,
            schedule,
            currency: stated.currency.unwrap_or(sale.currency),
            concessions: terms.concession_keys().to_vec(),
            prices: target.offered_prices(&terms),
            refund: RefundPolicy {
                until_ms_before: stated.refund_until_ms_before.unwrap_or(sale.refund.until_ms_before),
                share_basis_points: stated
                    .refund_share_basis_points
                    .unwrap_or(sale.refund.share_basis_points),
                ..sale.refund
            },
            ticket_limit: stated.ticket_limit.unwrap_or(sale.ticket_limit),
            pace: HoldTimeouts {
                hold_ms: stated.hold_ms.unwrap_or(sale.pace.hold_ms),
                extension_ms: stated.extension_ms.unwrap_or(sale.pace.extension_ms),
                payment_ms: stated.payment_ms.unwrap_or(sale.pace.payment_ms),
            },
            accessibility: request.accessibility,
            formats: Some(request.formats),
            rules: stated.rules,
        };
        let mut faults = FieldFaults::default();
        validation::validate_terms(&offer, &mut faults);
        validate_currency_change(sale, &offer, &mut faults);
        faults.finish().map(|()| PatchedPerformance { offer, terms, resolved: None })
    }
}

impl PatchTarget<'_> {
    /// Returns the prices of complete terms, ordered by category and ticket type.
    pub fn offered_prices(&self, terms: &PartialTerms) -> Vec<OfferedPrice> {
        let mut prices = Vec::new();
        for category in &self.request.categories {
            for concession in terms.concession_keys() {
                if let Some(amount) = terms.price(&category.key, concession) {
                    prices.push(OfferedPrice {
                        category: category.key.clone(),
                        concession: concession.clone(),
                        amount,
                    });
                }
            }
        }
        prices
    }
}
