//! `/account-deleted`: confirms the deletion of an account, and names the data that stays.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_services::problem::Problem;
use serde::Deserialize;

use crate::site::page_context::{NavItem, PageContext, PageLayout};

#[derive(Template)]
#[template(path = "privacy/account_deleted.html")]
struct DeletedPage {
    frame: PageLayout,
    retained: RetainedData,
    /// Whether a venue did not respond, so that `retained` lists all data that may stay.
    is_pending: bool,
}

#[derive(Deserialize)]
pub(crate) struct DeletedQuery {
    /// The [names](RetainedData::names) of the retained data, separated by commas.
    retained: Option<String>,
}

/// Returns the page's path. The account is gone by then, so the path carries the result. `None` means unknown.
pub(crate) fn confirmation_path(retained: Option<RetainedData>) -> String {
    let query = retained.map(|retained| format!("?retained={}", retained.names().join(",")));
    format!("/account-deleted{}", query.unwrap_or_default())
}

pub(crate) async fn confirm_deletion(
    page_context: PageContext,
    Query(query): Query<DeletedQuery>,
) -> Result<Response, Problem> {
    let has =
        |name| query.retained.as_ref().is_none_or(|names| names.split(',').any(|listed| listed == name));
    page_context.render(&DeletedPage {
        frame: page_context.layout_for_path(NavItem::SignIn, ""),
        retained: RetainedData {
            contact: has("contact"),
            invoice_recipient: has("invoice_recipient"),
            ticket_count: has("ticket_count"),
        },
        is_pending: query.retained.is_none(),
    })
}
