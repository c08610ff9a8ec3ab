//! The download of the withdrawals of marketing consent.

use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{self, StreamExt};
use jiff::tz::TimeZone;
use marquee_http::extract::Query;
use marquee_services::customers::audiences::WithdrawalParams;
use marquee_services::customers::queries::withdrawals::{Withdrawal, WithdrawalCursor};
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::SalesService;
use marquee_state::organizations::Grant;

use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet::{Cell, Format, Row, Spreadsheet};

const BATCH_SIZE: usize = 500;
const COLUMNS: &[&str] = &["email", "booking_id", "reason", "at"];

struct Export {
    selling: SalesService,
    grant: Grant,
    params: WithdrawalParams,
    after: Option<WithdrawalCursor>,
    is_finished: bool,
}

/// Exports the withdrawals. It fails if sales are missing.
pub(crate) async fn export_withdrawals(
    organizer: OrganizerContext,
    uri: Uri,
    Query(params): Query<WithdrawalParams>,
) -> Result<Response, Problem> {
    let selling = organizer.app.selling.clone();
    let export = Export { selling, grant: organizer.grant.clone(), params, after: None, is_finished: false };
    let batches = stream::try_unfold(export, Export::next_batch).boxed();
    Spreadsheet { name: "consent-withdrawals", columns: COLUMNS }.start(Format::from_uri(&uri), batches).await
}

impl Export {
    async fn next_batch(self) -> Result<Option<(Vec<Row>, Self)>, Problem> {
        if self.is_finished {
            return Ok(None);
        }
        let page = self.selling.withdrawals(&self.grant, &self.params, self.after, BATCH_SIZE).await?;
        if !page.gaps.is_empty() {
            return Err(Problem::new(kinds::RESULT_INCOMPLETE));
        }
        let rest = Self { after: page.next, is_finished: page.next.is_none(), ..self };
        Ok(Some((page.withdrawals.into_iter().map(export_row).collect(), rest)))
    }
}

fn export_row(withdrawal: Withdrawal) -> Row {
    vec![
        Cell::Text(withdrawal.email),
        Cell::Text(withdrawal.order.to_string()),
        Cell::text(withdrawal.reason.name()),
        Cell::Timestamp(withdrawal.at_ms, TimeZone::UTC),
    ]
}
