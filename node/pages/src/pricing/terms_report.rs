//! Displays the performances that a change of shared terms affects, with their old and new values.

use std::collections::BTreeMap;

use marquee_ledger::EventId;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::pricing::{PriceList, SaleKind};
use marquee_services::pricing::terms::{ReportPage, TermsReport};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::PartialTerms;

use super::rules_form;
use super::terms_editor::policies;
use super::terms_editor::prices::ticket_name;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::events::bulk_change::price_categories;

/// One page of a [`TermsReport`].
pub(crate) struct ReportView {
    /// The counts, which cover all pages.
    pub(crate) summary: String,
    pub(crate) groups: Vec<SameChange>,
    /// The value of `after` for the next page.
    pub(crate) next: Option<String>,
}

/// Performances that change in the same way.
pub(crate) struct SameChange {
    pub(crate) lines: Vec<String>,
    pub(super) blocked_because: Option<String>,
    pub(crate) performances: Vec<Breadcrumb>,
}

impl ReportView {
    pub(crate) fn new(organizer: &OrganizerContext, report: &TermsReport) -> Self {
        let localizer = &organizer.localizer;
        let selling = &organizer.app.selling;
        let mut groups: Vec<SameChange> = Vec::new();
        for affected in &report.performances {
            let id = affected.performance.id;
            let Some(details) = selling.performance_details_or_draft(id) else { continue };
            let when = localizer.format_time(affected.performance.schedule.starts_at_ms, &details.zone).text;
            let link = Breadcrumb::new(
                format!("/organizer/performances/{id}/rules"),
                format!("{} · {when} · {}", details.event.facts.title, details.venue.facts.name),
            );
            let lines = describe_changes(localizer, &details, &affected.before, &affected.after);
            let blocked_because = affected.problem.as_ref().map(|problem| explain(localizer, problem));
            match groups
                .iter()
                .position(|group| group.lines == lines && group.blocked_because == blocked_because)
            {
                Some(index) => groups[index].performances.push(link),
                None => groups.push(SameChange { lines, blocked_because, performances: vec![link] }),
            }
        }
        let summary = summarize(localizer, "lists-will-change", report.pending, report.blocked);
        let summary = summary.unwrap_or_else(|| localizer.t("lists-none-affected"));
        Self { summary, groups, next: report.next.map(|id| id.to_string()) }
    }
}

/// Lists what buyers pay now for an event's performances at the caller's venues, with one line for each set of prices.
pub(super) fn current_prices(organizer: &OrganizerContext, event: EventId) -> Vec<String> {
    let OrganizerContext { localizer, grant, .. } = organizer;
    let catalog = organizer.writer.replica().catalog_cache().read();
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for performance in catalog.unfinished_event_schedule(event, localizer.now_ms()) {
        if performance.status != PerformanceStatus::Scheduled
            || !grant.covers(grant.organization.owner(), Some(performance.venue.partition()))
        {
            continue;
        }
        let sale = &performance.sale;
        let mut rules = sale.rules().clone();
        let sold_out = &catalog.performance_supplement(performance.id).sold_out_tiers;
        rules.tiers.retain(|tier| !sold_out.contains(&tier.name));
        let list = PriceList {
            rules: &rules,
            currency: sale.currency,
            starts_at_ms: performance.schedule.starts_at_ms,
        };
        let mut parts = Vec::new();
        for (index, key) in sale.concessions.iter().enumerate() {
            let prices = sale.prices.iter().filter(|price| usize::from(price.concession) == index);
            let paid: Vec<i64> = prices
                .map(|price| list.ticket_price(price.amount, localizer.now_ms(), SaleKind::Online))
                .collect();
            if !paid.is_empty() {
                let range = localizer.format_price_range(paid.into_iter(), sale.currency);
                parts.push(format!("{} {range}", localizer.concession_label(key)));
            }
        }
        *counts.entry(parts.join(", ")).or_default() += 1;
    }
    counts
        .into_iter()
        .map(|(prices, count)| format!("{prices} · {}", localizer.count("org-dates-all", count)))
        .collect()
}

/// Reads the cursor in the field `after`.
pub(super) fn report_page(fields: &FormValues) -> ReportPage {
    ReportPage { after: fields.get("after").parse().ok(), ..ReportPage::default() }
}

/// Returns the URL of `path` after a saved change. It has the counts, because counting again resolves every performance.
pub(super) fn saved_url(path: &str, report: &TermsReport) -> String {
    match (report.pending, report.blocked) {
        (0, 0) => format!("{path}?saved=yes"),
        (pending, blocked) => format!("{path}?saved=yes&pending={pending}&blocked={blocked}"),
    }
}

/// Returns the notice for the counts in a [`saved_url`], if it has any.
pub(super) fn outdated_notice(localizer: &Localizer, query: &FormValues) -> Option<String> {
    let [pending, blocked] = ["pending", "blocked"].map(|name| query.get(name).parse::<usize>().unwrap_or(0));
    let kept = query.get("kept").parse::<u64>().ok().filter(|count| *count > 0);
    let kept = kept.map(|count| localizer.count("lists-not-included", count));
    let sentences: Vec<String> =
        summarize(localizer, "lists-pending", pending, blocked).into_iter().chain(kept).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

pub(super) fn summarize(
    localizer: &Localizer,
    pending_key: &str,
    pending: usize,
    blocked: usize,
) -> Option<String> {
    let counts = [(pending_key, pending), ("lists-blocked", blocked)];
    let present = counts.into_iter().filter(|(_key, count)| *count > 0);
    let sentences: Vec<String> = present.map(|(key, count)| localizer.count(key, count as u64)).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

fn explain(localizer: &Localizer, problem: &Problem) -> String {
    let reason = problem
        .errors()
        .first()
        .map_or_else(|| problem.message(), |error| localizer.translate_error(&error.detail));
    if reason == localizer.t("org-fault-no-price") { localizer.t("lists-no-price-left") } else { reason }
}

/// Returns a line for each changed value. `before` and `after` hold only the values that differ.
pub(crate) fn describe_changes(
    localizer: &Localizer,
    details: &PerformanceDetails,
    before: &PartialTerms,
    after: &PartialTerms,
) -> Vec<String> {
    let mut lines = Vec::new();
    for price in &after.prices {
        let amount_in = |terms: &PartialTerms| {
            let amount = terms.price(price.category.as_deref()?, price.concession.as_deref()?)?;
            Some(localizer.format_money(amount, terms.currency?))
        };
        let [old, new] =
            [before, after].map(|terms| amount_in(terms).unwrap_or_else(|| localizer.t("lists-not-sold")));
        lines.push(format!("{}: {old} → {new}", ticket_name(localizer, price_categories(details), price)));
    }
    for rule in &after.rules {
        if let RuleChange::Visibility { concession, is_hidden } = rule {
            let key = if *is_hidden { "lists-becomes-hidden" } else { "lists-becomes-public" };
            lines.push(localizer.with(key, "name", &localizer.concession_label(concession)));
        }
    }
    lines.extend(policies::describe_changes(localizer, before, after));
    let [old, new] =
        [before, after].map(|terms| rules_form::rules_to_fields(terms, terms.currency, &details.zone));
    lines.extend(rules_form::describe_changes(localizer, &old, &new));
    lines
}
