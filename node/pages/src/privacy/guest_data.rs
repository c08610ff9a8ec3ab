//! `/personal-data/{token}`: the page of the e-mailed link, on which a guest downloads or erases all their data.

use askama::Template;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_services::privacy::inventory::{KeptCustomers, PersonalData};
use marquee_services::privacy::mailbox_link;
use marquee_services::privacy::mailbox_link::GuestData;
use marquee_services::problem::{Problem, kinds};
use marquee_views::privacy::guest::{link_path, render_export};

use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "privacy/guest_data.html")]
struct GuestDataPage {
    frame: PageLayout,
    here: String,
    email: String,
    counts: Vec<RecordCount>,
    /// The keys of the texts about the consequences of an erasure.
    warnings: Vec<&'static str>,
    retained: RetainedData,
    kept: KeptCustomers,
    is_incomplete: bool,
    is_erased: bool,
}

#[derive(Template)]
#[template(path = "privacy/expired_link.html")]
struct ExpiredLinkPage {
    frame: PageLayout,
}

#[derive(Template)]
#[template(path = "privacy/shared_email.html")]
struct SharedEmailPage {
    frame: PageLayout,
}

/// The number of a person's records of one kind.
pub(super) struct RecordCount {
    /// The key of the kind's name.
    pub(super) label: &'static str,
    pub(super) count: usize,
}

pub(crate) async fn show_data(
    page_context: PageContext,
    Path(token): Path<String>,
) -> Result<Response, Problem> {
    let result = mailbox_link::review(&page_context.context(), &token).await;
    respond(&page_context, result, |guest| render(&page_context, &token, &guest, false))
}

pub(crate) async fn erase_data(
    page_context: PageContext,
    Path(token): Path<String>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let result = mailbox_link::erase(&page_context.context(), &token).await;
    respond(&page_context, result, |guest| render(&page_context, &token, &guest, true))
}

pub(crate) async fn download_data(
    page_context: PageContext,
    Path(token): Path<String>,
) -> Result<Response, Problem> {
    let result = mailbox_link::download(&page_context.context(), &token).await;
    respond(&page_context, result, |guest| render_export(&page_context.app, guest))
}

/// Counts the records of each kind that the person has.
pub(super) fn count_records(data: &PersonalData) -> Vec<RecordCount> {
    let PersonalData {
        orders,
        received_tickets,
        donations,
        renewals,
        reservations,
        customers,
        conversations,
        waitlist_entries,
        wallet_passes,
        email_records: _,
        kept_customers: _,
        gaps: _,
    } = data;
    let attempts = orders.iter().filter(|order| order.is_unpaid_attempt()).count();
    let counts = [
        ("personal-data-bookings", orders.len() - attempts),
        ("personal-data-attempts", attempts),
        ("personal-data-tickets", received_tickets.len()),
        ("personal-data-donations", donations.len()),
        ("personal-data-renewals", renewals.len()),
        ("personal-data-reservations", reservations.len()),
        ("personal-data-customers", customers.len()),
        ("personal-data-other-bookings", data.other_order_count()),
        ("personal-data-conversations", conversations.len()),
        ("personal-data-waitlists", waitlist_entries.len()),
        ("personal-data-passes", wallet_passes.len()),
    ];
    counts
        .into_iter()
        .filter(|(_label, count)| *count > 0)
        .map(|(label, count)| RecordCount { label, count })
        .collect()
}

/// Returns the keys of the warnings that apply to the person's records.
fn list_warnings(data: &PersonalData) -> Vec<&'static str> {
    let has_tickets = data.has_tickets();
    let has_payments = !data.orders.is_empty() || !data.donations.is_empty() || data.other_order_count() > 0;
    let warnings = [
        ("personal-data-erase-seats", !data.renewals.is_empty() || !data.reservations.is_empty()),
        ("personal-data-erase-waitlists", !data.waitlist_entries.is_empty()),
        ("personal-data-erase-payments", has_payments),
        ("erasure-tickets", has_tickets),
        ("erasure-no-notices", has_tickets),
    ];
    warnings.into_iter().filter_map(|(key, applies)| applies.then_some(key)).collect()
}

/// Offers a new link in place of an expired one, and refers the owner of a widely shared mailbox to support.
fn respond<T>(
    page_context: &PageContext,
    result: Result<T, Problem>,
    render: impl FnOnce(T) -> Result<Response, Problem>,
) -> Result<Response, Problem> {
    match result {
        Err(problem) if problem.code() == kinds::NOT_FOUND.code => {
            let frame = page_context.layout_for_path(NavItem::Bookings, "");
            page_context.render_with_status(StatusCode::NOT_FOUND, &ExpiredLinkPage { frame })
        }
        Err(problem) if problem.code() == kinds::FORBIDDEN.code => {
            let frame = page_context.layout_for_path(NavItem::Bookings, "");
            page_context.render_with_status(StatusCode::FORBIDDEN, &SharedEmailPage { frame })
        }
        result => render(result?),
    }
}

fn render(
    page_context: &PageContext,
    token: &str,
    guest: &GuestData,
    is_erased: bool,
) -> Result<Response, Problem> {
    page_context.render(&GuestDataPage {
        frame: page_context.layout_for_path(NavItem::Bookings, ""),
        here: link_path(token),
        email: guest.email.to_string(),
        counts: count_records(&guest.data),
        warnings: list_warnings(&guest.data),
        retained: guest.retained,
        kept: guest.data.kept_customers,
        is_incomplete: !guest.data.gaps.is_empty(),
        is_erased,
    })
}
