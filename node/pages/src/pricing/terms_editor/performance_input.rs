//! Reads the editor's fields in the performance, series and standing event forms, where the hall and start can change.
//!
//! A text field holds only an override: an empty one is inherited, and shows that value as its placeholder. The
//! ticket types and the "Needs a code" checkboxes cannot be empty, so hidden fields record what they inherited.

use std::collections::BTreeMap;

use marquee_formats::forms::amount::normalize_currency_code;
use marquee_formats::forms::currency::inherited_currency;
use marquee_formats::forms::warnings::{WarningContext, lost_charge_warnings, terms_warnings};
use marquee_formats::forms::{PartialTermsForm, TermsForm};
use marquee_state::catalog::command::PerformanceOffer;
use marquee_state::catalog::entity::Schedule;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, ResolvedTerms, TermsField, TermsRequest, TermsSource, country_currency,
};
use marquee_state::catalog::validation::FieldFaults;

use super::table::{NameScheme, PriceTable, join_keys, name_by_position, price_text, split_keys};
use super::{FieldNames, TermsEditor, policies};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FieldErrors, FormValues, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::pricing::rules_form;

pub(crate) const INHERITED_TYPES: &str = "inherited_types";
pub(crate) const INHERITED_CODES: &str = "inherited_codes";
pub(crate) const TAX_RATE: &str = "tax-rate_percent";

/// A form's terms, which may be invalid. They are boxed to keep the handlers' futures small.
pub(crate) struct EnteredTerms {
    /// The request with the entered overrides.
    pub(crate) request: TermsRequest,
    pub(crate) editor: TermsEditor,
    /// The ticket types of the price table.
    pub(super) columns: Vec<String>,
    /// The schedule with the form's choice of sharing the hall.
    pub(crate) schedule: Schedule,
    cells: FieldNames,
}

impl EnteredTerms {
    /// Resolves the form's terms, records errors at their fields, and adapts the fields to the resulting price table.
    /// `schedule` is `None` while the times are invalid. The venue's `country` gives the default currency.
    pub(crate) fn read(
        organizer: &OrganizerContext,
        mut request: TermsRequest,
        schedule: Option<Schedule>,
        country: &str,
        state: &mut FormState,
    ) -> Box<Self> {
        let FormState { fields, errors, .. } = state;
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
        let mut editor = TermsEditor::for_performance(organizer, &request, NameScheme::ByPosition);

        let mut form = parse_policy(fields, errors);
        form.tax = rules_form::parse_tax(fields, errors).filter(Option::is_some);
        let default = inherited_currency(
            &organizer.writer.replica().catalog_cache().read(),
            &request,
            &editor.inherited,
            country,
        )
        .or_else(|| country_currency(country));
        form.currency = fields.get_non_empty("currency");
        if form.currency.is_none() && default != editor.inherited.terms.currency {
            match default {
                Some(local) => form.currency = Some(local.to_string()),
                None => errors.add("currency", "must not be empty"),
            }
        }
        let currency =
            form.currency.as_deref().map_or(default, |code| normalize_currency_code(code).parse().ok());
        editor.own.currency = currency;
        let columns = read_columns(&editor, &request, &mut form, fields, errors);
        form.hidden_concessions = Some(refresh_ticket_types(fields, &columns, &editor.inherited.terms));
        let mut overrides = form.to_terms(currency, &request.zone, &mut faults);
        errors.add_faults(faults, field_for_pointer);

        let table = PriceTable { currency, ..editor.table(&editor.categories, &columns) };
        let (cells, prices): (Vec<_>, Vec<_>) = table.parse(fields, errors).into_iter().unzip();
        overrides.prices = prices;
        let request = request.with_overrides(overrides);
        editor.resolved = organizer.writer.resolve_terms(&request);
        Box::new(Self { request, editor, columns, schedule, cells: FieldNames { prices: cells } })
    }

    /// Builds the offer for a resolution of the request. Returns `None` if the form has any error.
    pub(crate) fn to_offer(
        &self,
        resolved: &ResolvedTerms,
        errors: &mut FieldErrors,
    ) -> Option<PerformanceOffer> {
        let mut faults = FieldFaults::default();
        let offer = resolved.to_offer(self.schedule, &mut faults);
        errors.add_faults(faults, |pointer| {
            if pointer.starts_with("prices/") {
                self.cells.for_pointer(pointer)
            } else {
                field_for_pointer(pointer)
            }
        });
        offer.filter(|_offer| errors.is_empty())
    }

    /// Returns the offer if the form is valid, and the user has confirmed the warnings that `before` does not have.
    pub(crate) fn confirmed_offer(
        &self,
        localizer: &Localizer,
        before: &PartialTerms,
        state: &mut FormState,
    ) -> Option<PerformanceOffer> {
        let offer = self.to_offer(&self.editor.resolved, &mut state.errors)?;
        state
            .confirm_warnings(new_warnings(localizer, &self.editor.resolved.terms, before, self.schedule))
            .then_some(offer)
    }

    /// Like [`Self::confirmed_offer`] for a new performance, which must not lose a fee or tax unnoticed.
    pub(crate) fn confirmed_new_offer(
        &self,
        organizer: &OrganizerContext,
        state: &mut FormState,
    ) -> Option<PerformanceOffer> {
        let localizer = &organizer.localizer;
        let offer = self.to_offer(&self.editor.resolved, &mut state.errors)?;
        let mut warnings =
            new_warnings(localizer, &self.editor.resolved.terms, &self.editor.inherited.terms, self.schedule);
        if let Some(event) = self.request.event {
            let catalog = organizer.writer.replica().catalog_cache().read();
            warnings.extend(lost_charge_warnings(&catalog, event, &self.editor.resolved, localizer.texts()));
        }
        state.confirm_warnings(warnings).then_some(offer)
    }
}

/// Returns the warnings about a performance's `terms` that `before` does not have.
pub(crate) fn new_warnings(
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
pub(crate) fn is_refresh(fields: &FormValues) -> bool {
    fields.contains("table") || fields.contains("inherit")
}

/// Returns the values of a form that inherits everything.
pub(crate) fn blank_fields() -> FormValues {
    FormValues::from_pairs([(INHERITED_TYPES, ""), ("price_list", "auto")])
}

/// Returns the values for an existing performance's overrides, to be completed by [`EnteredTerms::read`].
pub(crate) fn stored_fields(organizer: &OrganizerContext, request: &TermsRequest) -> FormValues {
    let resolved = organizer.writer.resolve_terms(request);
    let own = &request.inheritance.overrides;
    let columns = resolved.terms.concession_keys();
    let mut fields = FormValues::default();
    policies::set_fields(own, NameScheme::ByPosition, &mut fields);
    // Every own amount stores its currency, which does not make that an override.
    let mut inheriting = request.clone();
    inheriting.inheritance.overrides = PartialTerms::default();
    if let Some(currency) = own.currency
        && own.currency != organizer.writer.resolve_terms(&inheriting).terms.currency
    {
        fields.push("currency", currency.to_string());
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

/// Maps a JSON pointer into a performance to a field name.
pub(crate) fn field_for_pointer(pointer: &str) -> String {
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
            || ["concessions[]", "needs_code", "currency", INHERITED_CODES].contains(&name)
    });
    policies::set_fields(&PartialTerms::default(), NameScheme::ByPosition, fields);
    fields.map_values(TAX_RATE, |_rate| String::new());
    fields.map_values("price_list", |choice| if choice.is_empty() { "auto" } else { choice }.to_owned());
}

/// Leaves only the stored overrides that the form has no field for.
fn drop_replaced_overrides(overrides: &mut PartialTerms, fields: &FormValues) {
    // An empty rate cannot express the override that prefers the venue's tax to a list's.
    let replaces_tax = fields.contains(TAX_RATE) && !overrides.rules.contains(&RuleChange::Tax(None));
    overrides.retain(&|field| {
        !(field.is_price_table()
            || field == TermsField::Currency
            || (field == TermsField::Tax && replaces_tax)
            || policies::input_name(NameScheme::ByPosition, field).is_some())
    });
}

fn parse_policy(fields: &FormValues, errors: &mut FieldErrors) -> PartialTermsForm {
    let mut form = PartialTermsForm::default();
    policies::parse_numbers(fields, "refund_hours", &mut form, errors);
    form
}

/// Returns the ticket types, adds them to `form` if they were edited, and moves the entered prices to their new
/// columns. Records an error if the user must see the new table before saving.
fn read_columns(
    editor: &TermsEditor,
    request: &TermsRequest,
    form: &mut PartialTermsForm,
    fields: &mut FormValues,
    errors: &mut FieldErrors,
) -> Vec<String> {
    let before = fields.get("grid");
    let displayed = split_keys(before.split_once('/').unwrap_or_default().1);
    let keys = editor.entered_types(fields, &displayed);
    let is_edited = !keys.is_empty() && join_keys(&keys) != fields.get(INHERITED_TYPES);
    let columns = if is_edited { keys } else { editor.inherited.terms.concession_keys().to_vec() };
    form.concessions = is_edited.then(|| columns.clone());

    let is_same_hall = before.starts_with(&price_grid_id(request, &[]));
    fields.remove_matching(|name| name == "grid" || (!is_same_hall && name.starts_with("price-")));
    let count_prices = |fields: &FormValues| {
        fields.iter().filter(|(name, text)| name.starts_with("price-") && !text.trim().is_empty()).count()
    };
    let entered = count_prices(fields);
    let table = editor.table(&editor.categories, &columns);
    let positions = table.move_columns(fields, &displayed, is_edited);
    // A renamed ticket type keeps its price, so it must not become public.
    let restricted = fields.get_all("needs_code");
    for (key, old) in columns.iter().zip(&positions) {
        if old.and_then(|old| displayed.get(old)).is_some_and(|old| restricted.contains(old)) {
            fields.push("needs_code", key.as_str());
        }
    }
    let grid = price_grid_id(request, &columns);
    if before != grid && (!is_same_hall || is_edited || count_prices(fields) < entered) {
        errors.add("prices", "other prices are needed: fill in the table and save again");
    }
    fields.push("grid", grid);
    columns
}

/// Sets the ticket types and their checkboxes to the resulting values. Returns the checkboxes that the user changed.
fn refresh_ticket_types(
    fields: &mut FormValues,
    columns: &[String],
    inherited: &PartialTerms,
) -> BTreeMap<String, bool> {
    let checked = fields.get_all("needs_code");
    let displayed = split_keys(&fields.get(INHERITED_CODES));
    fields.remove_matching(|name| ["needs_code", INHERITED_TYPES, INHERITED_CODES].contains(&name));
    let mut changed = BTreeMap::new();
    let mut hidden = Vec::new();
    for (column, key) in columns.iter().enumerate() {
        // The default ticket type is always public.
        let is_checked = column > 0 && checked.contains(key);
        let is_hidden = inherited.is_hidden(key);
        let was_checked = if column == 0 { is_hidden } else { displayed.contains(key) };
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

/// Identifies the shape of a price table by hall, seat map version and ticket types.
fn price_grid_id(request: &TermsRequest, columns: &[String]) -> String {
    let hall = request.hall.zip(request.seat_map_version).map(|(hall, version)| format!("{hall}@{version}"));
    format!("{}/{}", hall.unwrap_or_default(), join_keys(columns))
}
