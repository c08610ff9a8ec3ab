//! Lists the fields that an import changes, and the sources of inherited values.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use marquee_ledger::Currency;
use marquee_ledger::pricing::{Reduction, SalesRules};
use marquee_state::catalog::entity::{Aid, Format, Schedule};
use marquee_state::catalog::terms::{ListChoice, PartialTerms, ResolvedTerms, Resolver, TermsField};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::amount::format_decimal;
use crate::import::builder::format_local_time;
use crate::import::patch::{PatchTarget, PatchedPerformance};

/// A field that an import changes, or one of a new performance's terms. Values are texts for display, and are empty if
/// the field is not set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct ImportField {
    /// Name of the field, such as `ticket_limit` or `prices/stalls/child`.
    pub name: String,
    /// Value before the import. Omitted for a new performance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub previous: Option<String>,
    /// Value after the import.
    pub value: String,
    /// `own`, or the source of an inherited value: `price_list`, `event`, `last_performance`, `venue`, `organization`
    /// or `default`.
    pub source: String,
}

impl ImportField {
    /// Describes a field that the file changes from `previous` to `value`.
    pub fn changed(name: &str, previous: String, value: String) -> Self {
        Self { previous: Some(previous), ..Self::new(name, value) }
    }

    fn new(name: &str, value: String) -> Self {
        Self { name: name.to_owned(), previous: None, value, source: "own".to_owned() }
    }
}

impl fmt::Display for ImportField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = |value: &str| if value.is_empty() { "none".to_owned() } else { value.replace('\n', " ") };
        write!(f, "{}: ", self.name)?;
        if let Some(previous) = &self.previous {
            write!(f, "{} -> ", shown(previous))?;
        }
        f.write_str(&shown(&self.value))?;
        if self.source == "own" { Ok(()) } else { write!(f, " ({})", self.source.replace('_', " ")) }
    }
}

/// Compares the API forms of an event or venue.
pub(super) fn compare_forms(before: &Value, after: &Value) -> Vec<ImportField> {
    let list = |form: &Value| -> Vec<ImportField> {
        let members = form.as_object().into_iter().flatten();
        members.map(|(name, value)| ImportField::new(name, format_json(value))).collect()
    };
    compare(list(before), list(after), &|name| before[name] != after[name])
}

/// Returns the changed fields of an existing performance, or all terms of a new one.
pub fn performance_fields(target: &PatchTarget<'_>, patched: &PatchedPerformance) -> Vec<ImportField> {
    let PatchedPerformance { offer, terms, resolved } = patched;
    let formats = offer.formats.as_ref().unwrap_or(&target.request.formats);
    let mut after = describe_schedule(target, &offer.schedule, &offer.accessibility, formats);
    after.extend(resolved.as_ref().map(describe_price_list));
    after.extend(describe_terms(target, terms, offer.currency, resolved.as_ref()));
    let Some(stored) = target.stored else {
        after.retain(|field| !field.value.is_empty());
        return after;
    };
    let current = target.catalog.current_terms(stored);
    let mut before = describe_schedule(target, &stored.schedule, &stored.accessibility, &stored.formats);
    if resolved.is_some() {
        before.push(describe_price_list(
            &Resolver::new(target.catalog, target.selling).resolve(&target.request),
        ));
    }
    before.extend(describe_terms(target, &current, stored.sale.currency, None));
    // Two rules can differ in a detail that their summaries omit.
    let changed = terms.changes_from(&current).fields();
    compare(before, after, &|name| changed.iter().any(|field| field.name() == name))
}

fn compare(
    before: Vec<ImportField>,
    mut after: Vec<ImportField>,
    is_changed: &dyn Fn(&str) -> bool,
) -> Vec<ImportField> {
    let mut previous: BTreeMap<String, String> =
        before.into_iter().map(|field| (field.name, field.value)).collect();
    for field in &mut after {
        field.previous = Some(previous.remove(&field.name).unwrap_or_default());
    }
    after.extend(previous.into_iter().map(|(name, value)| ImportField::changed(&name, value, String::new())));
    after.retain(|field| field.previous.as_ref() != Some(&field.value) || is_changed(&field.name));
    after
}

/// Describes the fields that are never inherited. A new performance's times are in its preview instead.
fn describe_schedule(
    target: &PatchTarget<'_>,
    schedule: &Schedule,
    accessibility: &BTreeSet<Aid>,
    formats: &BTreeSet<Format>,
) -> Vec<ImportField> {
    let mut fields = Vec::new();
    if target.stored.is_some() {
        for (name, at_ms) in [
            ("starts_at", Some(schedule.starts_at_ms)),
            ("doors_at", schedule.doors_at_ms),
            ("on_sale_from", (!schedule.is_planned()).then_some(schedule.on_sale_from_ms)),
            ("on_sale_until", Some(schedule.on_sale_until_ms)),
        ] {
            let time = at_ms.map(|at_ms| format_local_time(at_ms, &target.request.zone));
            fields.push(ImportField::new(name, time.unwrap_or_default()));
        }
    }
    fields.push(ImportField::new(
        "accessibility",
        join(&mut accessibility.iter().map(|aid| aid.word().to_owned())),
    ));
    fields.push(ImportField::new("formats", join(&mut formats.iter().map(Format::to_string))));
    fields.push(ImportField::new("shares_hall", format_flag(schedule.shares_hall())));
    fields
}

fn describe_price_list(resolved: &ResolvedTerms) -> ImportField {
    let choice = resolved.supplement().inheritance.unwrap_or_default().price_list;
    let value = match &resolved.price_list {
        Some((id, name)) if choice == ListChoice::List(*id) => name.clone(),
        Some((_id, name)) => format!("{name} (auto)"),
        None if choice == ListChoice::NoList => choice.to_string(),
        None => String::new(),
    };
    ImportField::new("price_list", value)
}

fn describe_terms(
    target: &PatchTarget<'_>,
    terms: &PartialTerms,
    currency: Currency,
    resolved: Option<&ResolvedTerms>,
) -> Vec<ImportField> {
    let mut fields = Vec::new();
    for price in &terms.prices {
        let [category, concession] =
            [&price.category, &price.concession].map(|key| key.as_deref().unwrap_or_default());
        let amount = price.amount.map(|amount| format_money(amount, currency)).unwrap_or_default();
        fields.push(ImportField::new(&format!("prices/{category}/{concession}"), amount));
    }
    if let Some(resolved) = resolved {
        for (field, (_price, source)) in fields.iter_mut().zip(resolved.prices()) {
            source.name().clone_into(&mut field.source);
        }
    }
    let number =
        |value: Option<u64>, unit: u64| value.map(|value| (value / unit).to_string()).unwrap_or_default();
    let keys = terms.concession_keys();
    let plain = [
        (TermsField::Concessions, keys.join("; ")),
        (TermsField::Hidden, join(&mut keys.iter().filter(|key| terms.is_hidden(key)).cloned())),
        (TermsField::RefundDeadline, number(terms.refund_until_ms_before, 3_600_000)),
        (TermsField::RefundShare, number(terms.refund_share_basis_points.map(u64::from), 100)),
        (TermsField::TicketLimit, number(terms.ticket_limit.map(u64::from), 1)),
        (TermsField::Hold, number(terms.hold_ms, 60_000)),
        (TermsField::Extension, number(terms.extension_ms, 60_000)),
        (TermsField::Payment, number(terms.payment_ms, 60_000)),
    ];
    let venue_tax = target.request.venue.and_then(|id| target.catalog.venue(id)?.facts.tax());
    for (term, value) in plain.into_iter().chain(summarize_rules(&terms.sales_rules(venue_tax), currency)) {
        let mut field = ImportField::new(term.name(), value);
        if let Some(resolved) = resolved {
            resolved.source(term).name().clone_into(&mut field.source);
        }
        fields.push(field);
    }
    fields
}

/// The summaries use symbols instead of words, because pages show them in every language.
fn summarize_rules(rules: &SalesRules, currency: Currency) -> [(TermsField, String); 9] {
    let money = |amount: i64| format_money(amount, currency);
    let tax = rules.tax.map(|tax| format!("{}{}%", if tax.is_included { "" } else { "+" }, tax.rate));
    let mut fees = rules.fees.iter().map(|fee| match (fee.fixed, fee.percent.0) {
        (fixed, 0) => format!("{}: {}", fee.name, money(fixed)),
        (0, _) => format!("{}: {}%", fee.name, fee.percent),
        (fixed, _) => format!("{}: {} + {}%", fee.name, money(fixed), fee.percent),
    });
    let mut tiers = rules.tiers.iter().map(|tier| match tier.reduction {
        Reduction::Percent(percent) => format!("{}: −{percent}%", tier.name),
        Reduction::Amount(amount) => format!("{}: −{}", tier.name, money(amount)),
        Reduction::SetPrice(amount) => format!("{}: {}", tier.name, money(amount)),
    });
    let mut groups = rules
        .group_discounts
        .iter()
        .map(|group| format!("{} ({}+): −{}%", group.name, group.min_tickets, group.percent));
    let mut add_ons = rules.add_ons.iter().map(|add_on| format!("{}: {}", add_on.name, money(add_on.amount)));
    [
        (TermsField::Tax, tax.unwrap_or_default()),
        (TermsField::Fees, join(&mut fees)),
        (TermsField::Tiers, join(&mut tiers)),
        (TermsField::GroupDiscounts, join(&mut groups)),
        (TermsField::AddOns, join(&mut add_ons)),
        (TermsField::Donation, join(&mut rules.donation.iter().map(|donation| donation.name.clone()))),
        (TermsField::Questions, join(&mut rules.questions.iter().map(|question| question.label.clone()))),
        (TermsField::AllowsExchange, format_flag(rules.allows_exchange)),
        (TermsField::PayLater, format_flag(rules.pay_later.is_some())),
    ]
}

fn format_json(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(is_set) => format_flag(*is_set),
        Value::String(text) => text.clone(),
        Value::Array(items) => join(&mut items.iter().map(format_json)),
        Value::Number(_) | Value::Object(_) => value.to_string(),
    }
}

fn format_money(amount: i64, currency: Currency) -> String {
    format!("{} {}", currency.code(), format_decimal(amount, currency))
}

fn format_flag(is_set: bool) -> String {
    if is_set { "yes".to_owned() } else { String::new() }
}

fn join(items: &mut dyn Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join("; ")
}
