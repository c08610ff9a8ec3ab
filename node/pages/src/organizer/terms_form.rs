//! Reads the terms in the performance, series and standing event forms; `terms_groups` displays them.
//!
//! A text field holds only an override: an empty one is inherited, and shows that value as its placeholder. The
//! ticket types and the "Needs a code" checkboxes cannot be empty, so hidden fields record what they inherited. A form
//! of an older release lacks those fields, and its empty price means that the ticket is not sold.

use std::collections::{BTreeMap, BTreeSet};

use marquee_formats::forms::amount::normalize_currency_code;
use marquee_formats::forms::{PartialTermsForm, TermsForm};
use marquee_ledger::Currency;
use marquee_services::catalog::terms::{
    ListChoice, PartialTerms, ResolvedTerms, TermsField, TermsRequest, TermsSource, WarningContext,
    inherited_currency, lost_charge_warnings, terms_warnings,
};
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::country_currency;
use marquee_state::catalog::validation::{CONCESSIONS_MAX, FieldFaults};

use super::access::OrganizerContext;
use super::form::{FieldErrors, FormValues, first_pointer_segment};
use super::form_state::FormState;
use super::localizer::Localizer;
use super::price_table::{
    COMMON_TYPES, CellNames, NOT_SOLD, PriceTable, join_keys, name_by_position, position_of, price_text,
};
use super::{rules_form, terms_policies};

pub(super) const HOUR_MS: u64 = 3_600_000;
pub(super) const INHERITED_TYPES: &str = "inherited_types";
pub(super) const INHERITED_CODES: &str = "inherited_codes";
pub(super) const TAX_RATE: &str = "tax-rate_percent";
/// The fields that hold one value of the terms.
pub(super) const TEXT_FIELDS: [(&str, TermsField); 7] = [
    ("currency", TermsField::Currency),
    ("refund_hours", TermsField::RefundDeadline),
    ("fee_percent", TermsField::RefundShare),
    ("ticket_limit", TermsField::TicketLimit),
    ("hold_minutes", TermsField::Hold),
    ("extension_minutes", TermsField::Extension),
    ("payment_minutes", TermsField::Payment),
];

/// A form's terms, which may be invalid. They are boxed to keep the handlers' futures small.
pub(super) struct EnteredTerms {
    /// The request with the entered overrides.
    pub(super) request: TermsRequest,
    /// The terms without those overrides.
    pub(super) inherited: ResolvedTerms,
    pub(super) resolved: ResolvedTerms,
    /// The ticket types of the price table.
    pub(super) columns: Vec<String>,
    pub(super) currency: Option<Currency>,
    /// The schedule with the form's choice of sharing the hall.
    pub(super) schedule: Schedule,
    /// The field of each entered price.
    cells: Vec<String>,
}

impl EnteredTerms {
    /// Resolves the form's terms, records errors at their fields, and adapts the fields to the resulting price table.
    /// `schedule` is `None` while the times are invalid. The venue's `country` gives the default currency.
    pub(super) fn read(
        organizer: &OrganizerContext,
        mut request: TermsRequest,
        schedule: Option<Schedule>,
        country: &str,
        state: &mut FormState,
    ) -> Box<Self> {
        let FormState { fields, faulty: errors, .. } = state;
        let mut faults = FieldFaults::default();
        if fields.contains("inherit") {
            clear_overrides(fields);
        }
        let choice = fields
            .get_non_empty("price_list")
            .and_then(|text| faults.ok_or_record("/price_list", text.parse::<ListChoice>()));
        if let Some(choice) = choice {
            request = request.with_list(choice);
        }
        let description = TermsForm {
            accessibility: fields.get_all("accessibility"),
            formats: Some(fields.get_all("formats")),
            shares_hall: fields.contains("shares_hall"),
            ..TermsForm::default()
        };
        let schedule =
            schedule.unwrap_or(Schedule { starts_at_ms: request.starts_at_ms, ..Schedule::PLACEHOLDER });
        let schedule = description.describe_performance(&mut request, schedule, &mut faults);
        drop_replaced_overrides(&mut request.inheritance.overrides, fields);
        let inherited = organizer.writer.resolve_terms(&request);

        let mut form = parse_policy(fields, errors);
        form.tax = rules_form::parse_tax(fields, errors).filter(Option::is_some);
        let default = inherited_currency(
            &organizer.writer.replica().catalog_cache().read(),
            &request,
            &inherited,
            country,
        )
        .or_else(|| country_currency(country));
        form.currency = fields.get_non_empty("currency");
        if form.currency.is_none() && default != inherited.terms.currency {
            match default {
                Some(local) => form.currency = Some(local.to_string()),
                None => errors.add("currency", "must not be empty"),
            }
        }
        let currency =
            form.currency.as_deref().map_or(default, |code| normalize_currency_code(code).parse().ok());
        form.concessions = parse_own_types(fields);
        let columns = form.concessions.clone().unwrap_or_else(|| inherited.terms.concession_keys().to_vec());
        if reshape_price_grid(fields, &request, &columns, form.concessions.is_some()) {
            errors.add("prices", "other prices are needed: fill in the table and save again");
        }
        form.hidden_concessions = Some(refresh_ticket_types(fields, &columns, &inherited.terms));
        let mut overrides = form.to_terms(currency, &request.zone, &mut faults);
        errors.add_faults(faults, field_for_pointer);

        let table = PriceTable {
            localizer: &organizer.localizer,
            replica: organizer.writer.replica(),
            categories: &request.categories,
            ticket_types: &columns,
            currency,
            names: CellNames::ByPosition,
        };
        let (cells, prices): (Vec<_>, Vec<_>) = table.parse(fields, errors).into_iter().unzip();
        overrides.prices = prices;
        let request = request.with_overrides(overrides);
        let resolved = organizer.writer.resolve_terms(&request);
        Box::new(Self { request, inherited, resolved, columns, currency, schedule, cells })
    }

    /// Builds the offer for a resolution of the request. Returns `None` if the form has any error.
    pub(super) fn to_offer(
        &self,
        resolved: &ResolvedTerms,
        errors: &mut FieldErrors,
    ) -> Option<PerformanceOffer> {
        let mut faults = FieldFaults::default();
        let offer = resolved.to_offer(self.schedule, &mut faults);
        errors.add_faults(faults, |pointer| {
            let nth = pointer
                .strip_prefix("prices/")
                .and_then(|rest| first_pointer_segment(rest).parse::<usize>().ok());
            nth.and_then(|nth| self.cells.get(nth).cloned()).unwrap_or_else(|| field_for_pointer(pointer))
        });
        offer.filter(|_offer| errors.is_empty())
    }

    /// Returns the offer if the form is valid, and the user has confirmed the warnings that `before` does not have.
    pub(super) fn confirmed_offer(
        &self,
        localizer: &Localizer,
        before: &PartialTerms,
        state: &mut FormState,
    ) -> Option<PerformanceOffer> {
        let offer = self.to_offer(&self.resolved, &mut state.faulty)?;
        state
            .confirm_warnings(new_warnings(localizer, &self.resolved.terms, before, self.schedule))
            .then_some(offer)
    }

    /// Like [`Self::confirmed_offer`] for a new performance, which must not lose a fee or tax unnoticed.
    pub(super) fn confirmed_new_offer(
        &self,
        organizer: &OrganizerContext,
        state: &mut FormState,
    ) -> Option<PerformanceOffer> {
        let (localizer, offer) = (&organizer.localizer, self.to_offer(&self.resolved, &mut state.faulty)?);
        let mut warnings =
            new_warnings(localizer, &self.resolved.terms, &self.inherited.terms, self.schedule);
        if let Some(event) = self.request.event {
            let catalog = organizer.writer.replica().catalog_cache().read();
            warnings.extend(lost_charge_warnings(&catalog, event, &self.resolved, localizer.texts()));
        }
        state.confirm_warnings(warnings).then_some(offer)
    }
}

/// Returns the warnings about a performance's `terms` that `before` does not have.
pub(super) fn new_warnings(
    localizer: &Localizer,
    terms: &PartialTerms,
    before: &PartialTerms,
    schedule: Schedule,
) -> Vec<String> {
    let context =
        WarningContext::new(localizer.texts(), localizer.now_ms()).with_schedule(schedule).replacing(before);
    terms_warnings(terms, &context).into_iter().map(|warning| warning.message).collect()
}

/// Returns whether a submission only asks to see the form again.
pub(super) fn is_refresh(fields: &FormValues) -> bool {
    fields.contains("table") || fields.contains("inherit")
}

/// Returns the values of a form that inherits everything.
pub(super) fn blank_fields() -> FormValues {
    FormValues::from_pairs([(INHERITED_TYPES, ""), ("price_list", "auto")])
}

/// Returns the values for an existing performance's overrides, to be completed by [`EnteredTerms::read`].
pub(super) fn stored_fields(organizer: &OrganizerContext, request: &TermsRequest) -> FormValues {
    let (resolved, own) = (organizer.writer.resolve_terms(request), &request.inheritance.overrides);
    let (mut fields, columns) = (text_values(own), resolved.terms.concession_keys());
    // Every own amount stores its currency, which does not make that an override.
    let mut inheriting = request.clone();
    inheriting.inheritance.overrides = PartialTerms::default();
    if own.currency == organizer.writer.resolve_terms(&inheriting).terms.currency {
        fields.remove_matching(|name| name == "currency");
    }
    let own_prices = resolved
        .prices()
        .filter(|(_price, source)| *source == TermsSource::Own)
        .map(|(price, _source)| price);
    for price in own_prices.chain(own.prices.iter().filter(|price| price.amount.is_none())) {
        let Some(column) = columns.iter().position(|key| price.concession.as_ref() == Some(key)) else {
            continue;
        };
        let text = price_text(price, resolved.terms.currency);
        for (row, category) in request.categories.iter().enumerate() {
            if price.category.as_ref().is_none_or(|key| *key == category.key) {
                fields.push(name_by_position(row, column), text.as_str());
            }
        }
    }
    let mut public = Vec::new();
    for rule in &own.rules {
        let RuleChange::Visibility { concession, is_hidden } = rule else { continue };
        if *is_hidden {
            fields.push("needs_code", concession.as_str());
        } else {
            public.push(concession.clone());
        }
    }
    fields.set_list("concessions", own.concession_keys().to_vec());
    fields.push(INHERITED_TYPES, "");
    fields.push(INHERITED_CODES, join_keys(&public));
    fields.push("grid", price_grid_id(request, columns));
    rules_form::push_tax_fields(own.sales_rules(None).tax, &mut fields);
    if !fields.contains(TAX_RATE) {
        for (name, value) in [(TAX_RATE, ""), ("tax-included", "true"), ("tax-rounding", "line")] {
            fields.push(name, value);
        }
    }
    request.formats.iter().for_each(|format| fields.push("formats", format.word()));
    request.accessibility.iter().for_each(|aid| fields.push("accessibility", aid.word()));
    fields
}

/// Returns the values of the [`TEXT_FIELDS`], rounded down to whole units.
pub(super) fn text_values(terms: &PartialTerms) -> FormValues {
    let form = PartialTermsForm::from_terms(terms);
    let numbers = [
        ("refund_hours", form.refund_until_hours_before),
        ("fee_percent", form.refund_share_percent.map(|share| u32::from(100_u16.saturating_sub(share)))),
        ("ticket_limit", form.ticket_limit.map(u32::from)),
        ("hold_minutes", form.hold_minutes),
        ("extension_minutes", form.extension_minutes),
        ("payment_minutes", form.payment_minutes),
    ];
    let mut fields = FormValues::from_pairs(
        numbers.into_iter().filter_map(|(name, number)| Some((name, number?.to_string()))),
    );
    fields.push("currency", form.currency.unwrap_or_default());
    fields
}

/// Maps a JSON pointer into a performance to a field name.
pub(super) fn field_for_pointer(pointer: &str) -> String {
    match first_pointer_segment(pointer).as_str() {
        "refund_until_hours_before" => "refund_hours",
        "refund_share_percent" | "refund_policy" => "fee_percent",
        "hidden_concessions" => "needs_code",
        "tax" => TAX_RATE,
        name => name,
    }
    .to_owned()
}

fn clear_overrides(fields: &mut FormValues) {
    fields.remove_matching(|name| {
        name.starts_with("price-")
            || ["concessions[]", "needs_code", INHERITED_CODES].contains(&name)
            || TEXT_FIELDS.iter().any(|(known, _field)| *known == name)
    });
    fields.map_values(TAX_RATE, |_rate| String::new());
    fields.map_values("price_list", |choice| if choice.is_empty() { "auto" } else { choice }.to_owned());
}

/// Leaves only the stored overrides that the form has no field for.
fn drop_replaced_overrides(overrides: &mut PartialTerms, fields: &FormValues) {
    // An empty rate cannot express the override that prefers the venue's tax to a list's.
    let replaces_tax = fields.contains(TAX_RATE) && !overrides.rules.contains(&RuleChange::Tax(None));
    overrides.retain(&|field| {
        !(matches!(field, TermsField::Concessions | TermsField::Prices | TermsField::Hidden)
            || (field == TermsField::Tax && replaces_tax)
            || TEXT_FIELDS.iter().any(|(_name, known)| *known == field))
    });
}

fn parse_policy(fields: &FormValues, errors: &mut FieldErrors) -> PartialTermsForm {
    let mut form = PartialTermsForm::default();
    terms_policies::parse_numbers(fields, "refund_hours", &mut form, errors);
    if !fields.contains(INHERITED_TYPES) {
        form.refund_until_hours_before.get_or_insert(0);
        form.refund_share_percent.get_or_insert(100);
    }
    form
}

/// Returns the ticket types, unless they are empty or untouched.
fn parse_own_types(fields: &mut FormValues) -> Option<Vec<String>> {
    if fields.contains("concessions") {
        fields.map_values("concessions", |text| text.replace(['，', '、'], ","));
    }
    let (mut keys, mut seen) = (fields.get_list("concessions"), BTreeSet::new());
    for key in COMMON_TYPES {
        let label = fields.get(&format!("label-{key}"));
        for typed in &mut keys {
            if *typed == label {
                key.clone_into(typed);
            }
        }
    }
    keys.retain(|key| seen.insert(key.clone()));
    keys.truncate(CONCESSIONS_MAX + 1);
    (!keys.is_empty() && join_keys(&keys) != fields.get(INHERITED_TYPES)).then_some(keys)
}

/// Sets the ticket types and their checkboxes to the resulting values. Returns the checkboxes that the user changed.
fn refresh_ticket_types(
    fields: &mut FormValues,
    columns: &[String],
    inherited: &PartialTerms,
) -> BTreeMap<String, bool> {
    let (checked, displayed) = (fields.get_all("needs_code"), fields.get(INHERITED_CODES));
    let is_older_form = !fields.contains(INHERITED_TYPES);
    fields.remove_matching(|name| ["needs_code", INHERITED_TYPES, INHERITED_CODES].contains(&name));
    let (mut changed, mut hidden) = (BTreeMap::new(), Vec::new());
    for (column, key) in columns.iter().enumerate() {
        // The default ticket type is always public.
        let is_checked = column > 0 && checked.contains(key);
        let is_hidden = inherited.is_hidden(key);
        let was_checked =
            if is_older_form || column == 0 { is_hidden } else { position_of(key, &displayed).is_some() };
        if is_checked != was_checked {
            changed.insert(key.clone(), is_checked);
        }
        if changed.get(key).copied().unwrap_or(is_hidden) {
            fields.push("needs_code", key.as_str());
        }
        hidden.extend(is_hidden.then(|| key.clone()));
    }
    fields.set_list("concessions", columns.to_vec());
    fields.push(INHERITED_TYPES, join_keys(inherited.concession_keys()));
    fields.push(INHERITED_CODES, join_keys(&hidden));
    changed
}

/// Moves the entered prices to their new columns. Returns whether the user must see the new table before saving.
fn reshape_price_grid(
    fields: &mut FormValues,
    request: &TermsRequest,
    columns: &[String],
    has_own_types: bool,
) -> bool {
    let (grid, before) = (price_grid_id(request, columns), fields.get("grid"));
    let (hall_before, columns_before) = before.split_once('/').unwrap_or_default();
    let is_same_hall = grid.split_once('/').is_some_and(|(hall, _columns)| hall == hall_before);
    let blank = (!fields.contains(INHERITED_TYPES)).then(|| NOT_SOLD.to_owned());
    let entered =
        fields.iter().filter(|(name, text)| name.starts_with("price-") && !text.trim().is_empty()).count();
    let mut kept = Vec::new();
    for (column, key) in columns.iter().enumerate().filter(|_column| is_same_hall) {
        let Some(old) = position_of(key, columns_before) else { continue };
        for row in 0..request.categories.len() {
            let text = fields.get_non_empty(&name_by_position(row, old)).or_else(|| blank.clone());
            kept.extend(text.map(|text| (name_by_position(row, column), text)));
        }
    }
    let needs_review = before != grid && (!is_same_hall || has_own_types || kept.len() < entered);
    fields.remove_matching(|name| name == "grid" || name.starts_with("price-"));
    kept.into_iter().for_each(|(name, text)| fields.push(name, text));
    fields.push("grid", grid);
    needs_review
}

/// Identifies the shape of a price table by hall, seat map version and ticket types.
fn price_grid_id(request: &TermsRequest, columns: &[String]) -> String {
    let hall = request.hall.zip(request.seat_map_version).map(|(hall, version)| format!("{hall}@{version}"));
    format!("{}/{}", hall.unwrap_or_default(), join_keys(columns))
}
