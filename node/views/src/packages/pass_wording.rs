//! A package whose dates have no seats is a *pass*. It works like a season ticket, but has its own texts.

use marquee_ledger::packages::Package;
use marquee_services::sales::SalesService;

/// Returns whether none of a package's performances has numbered seats.
#[must_use]
pub fn is_pass(selling: &SalesService, package: &Package) -> bool {
    let ids = package.definition.performances.iter();
    !ids.filter_map(|id| selling.performance_details_or_draft(*id)).any(|date| date.has_seats())
}

/// Returns the key of a text about season tickets, or for a pass that of its counterpart.
#[must_use]
pub fn pass_key(key: &str, is_pass: bool) -> &str {
    match key {
        _ if !is_pass => key,
        "season-tickets" | "customers-subscriptions" => "pass-names",
        "season-ticket" => "pass-name",
        "season-series-summary" => "pass-series-summary",
        "season-performances" => "pass-dates",
        "season-price-series" => "pass-price-series",
        "season-price-remaining" => "pass-price-remaining",
        "season-price-choice" => "pass-price-choice",
        "season-choose-seats" => "pass-choose",
        "season-map-series" => "pass-quantity-note",
        "season-step" => "pass-step",
        "season-terms" => "pass-terms",
        "season-exchange-note" => "pass-exchange-note",
        "season-code" => "pass-code",
        "booking-series-code-except" => "pass-code-except",
        "season-code-terms" => "pass-code-terms",
        "booking-use-series-code" => "pass-use-code",
        "season-email" => "pass-email",
        "season-added-words" => "pass-added-words",
        "season-new" => "pass-new",
        "season-empty" => "pass-empty",
        "season-empty-words" => "pass-empty-words",
        "season-subscribers" => "pass-holders",
        "season-kind-series" => "pass-kind-series",
        "season-performances-hint" => "pass-dates-hint",
        "season-price-per-seat" => "pass-price",
        "season-delete" => "pass-delete",
        "season-delete-words" => "pass-delete-words",
        "season-date-added" => "pass-date-added",
        "renewals-source" => "pass-renewals-source",
        "renewals-source-hint" => "pass-renewals-hint",
        "renewals-empty" => "pass-no-holders",
        "org-seats" => "org-tickets-word",
        "subscribers-seat-count" => "ticket-count",
        "renewals-status-subscribed" => "order-booked",
        "subscribers-without-ticket" => "pass-without-ticket",
        "subscribers-give-all-words" => "pass-give-all-words",
        "subscribers-date-kept" => "renewals-status-no-ticket",
        "renewal-release" => "subscribers-settle",
        _ => key,
    }
}
