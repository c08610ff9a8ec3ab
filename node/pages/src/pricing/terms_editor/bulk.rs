//! The editor's fields in a bulk edit, where a blank one leaves its value unchanged.

use jiff::tz::TimeZone;
use marquee_formats::forms::PartialTermsForm;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{PartialTerms, TermsField};
use marquee_state::catalog::validation::FieldFaults;

use super::performance_input::field_for_pointer;
use super::policies::{input, parse_numbers};
use super::table::{NameScheme, PriceTable};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FieldGroup, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::catalog::events::bulk_change::{check_upcoming, price_categories};
use crate::pricing::category_rows::merge_by_key;

/// Maximum number of rows, and of columns, that are read from a submitted price table.
const GRID_SIDE_MAX: usize = 256;
const POLICIES: [TermsField; 3] =
    [TermsField::RefundDeadline, TermsField::RefundShare, TermsField::TicketLimit];

/// Stores the currency, rows and columns of the price table in the form, from the first performance that can
/// be changed. The entered prices then keep their meaning if that performance is edited.
pub(crate) fn add_price_grid(
    localizer: &Localizer,
    selected: &[PerformanceDetails],
    fields: &mut FormValues,
) {
    let upcoming = selected.iter().find(|details| check_upcoming(localizer, details).is_ok());
    let Some(model) = upcoming.or(selected.first()) else { return };
    fields.push("currency", model.performance.sale.currency.code());
    for category in price_categories(model) {
        fields.push("category", category.key.as_str());
    }
    for concession in &model.performance.sale.concessions {
        fields.push("concession", concession.as_str());
    }
}

fn grid_side(fields: &FormValues, name: &str) -> Vec<String> {
    fields.get_all(name).into_iter().take(GRID_SIDE_MAX).collect()
}

/// Calls `read` with the price table that [`add_price_grid`] has stored in the form.
fn with_price_table<T>(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    fields: &FormValues,
    read: impl FnOnce(&PriceTable<'_>) -> T,
) -> T {
    let rows = merge_by_key(selected.iter().flat_map(price_categories));
    let category = |key: String| {
        let known = rows.iter().find(|known| known.key == key).cloned();
        known.unwrap_or_else(|| PriceCategory { name: key.clone(), key, color: "none".to_owned() })
    };
    let categories: Vec<_> = grid_side(fields, "category").into_iter().map(category).collect();
    read(&PriceTable {
        localizer: &organizer.localizer,
        replica: organizer.writer.replica(),
        categories: &categories,
        ticket_types: &grid_side(fields, "concession"),
        currency: fields.get("currency").parse().ok(),
        names: NameScheme::ByPosition,
    })
}

pub(crate) fn price_group(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    fields: &FormValues,
) -> FieldGroup {
    let localizer = &organizer.localizer;
    let label = format!("{} ({})", localizer.t("org-prices"), fields.get("currency"));
    let prices = with_price_table(organizer, selected, fields, |table| table.field(label, fields, None));
    FieldGroup::new(String::new(), vec![prices.with_hint(localizer.t("bulk-blank-hint"))])
        .with_hint(localizer.t("org-note-prices"))
}

pub(crate) fn policy_group(localizer: &Localizer) -> FieldGroup {
    let inputs = POLICIES.into_iter().filter_map(|field| input(localizer, NameScheme::ByPosition, field));
    FieldGroup::new(String::new(), inputs.collect()).with_hint(format!(
        "{} {}",
        localizer.t("bulk-blank-hint"),
        localizer.t("org-note-refunds")
    ))
}

pub(crate) fn parse_prices(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    state: &mut FormState,
) -> Box<PartialTerms> {
    let FormState { fields, errors, .. } = state;
    let mut terms = PartialTerms { currency: fields.get("currency").parse().ok(), ..PartialTerms::default() };
    for (name, price) in with_price_table(organizer, selected, fields, |table| table.parse(fields, errors)) {
        if terms.currency.is_none() || price.category.is_none() || price.amount.is_none() {
            errors.add(name, organizer.localizer.t("lists-fault-amount"));
        }
        terms.prices.push(price);
    }
    if terms.prices.is_empty() {
        errors.add("prices", "there must be at least one price");
    }
    Box::new(terms)
}

pub(crate) fn parse_policy(localizer: &Localizer, state: &mut FormState) -> Box<PartialTerms> {
    let FormState { fields, errors, .. } = state;
    let mut form = PartialTermsForm::default();
    parse_numbers(fields, "refund_hours", &mut form, errors);
    let mut faults = FieldFaults::default();
    let mut terms = form.to_terms(None, &TimeZone::UTC, &mut faults);
    errors.add_faults(faults, field_for_pointer);
    terms.retain(&|field| POLICIES.contains(&field));
    if terms.is_empty() && errors.is_empty() {
        errors.add("refund_hours", localizer.t("bulk-fault-blank"));
    }
    Box::new(terms)
}
