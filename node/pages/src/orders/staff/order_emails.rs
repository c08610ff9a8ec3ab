//! The e-mails about a purchase, on the seller's order page.

use axum::response::Response;
use futures_util::future::join_all;
use marquee_http::extract::Id;
use marquee_ledger::OrderId;
use marquee_ledger::change::OrderNotice;
use marquee_services::messaging::email_delivery;
use marquee_services::messaging::subjects::DecodedSubject;
use marquee_services::orders::after_sales;
use marquee_services::problem::{Problem, hashed_text};
use marquee_state::messages::{MessageStatus, MessageSubject};
use marquee_texts::FormattedTime;
use marquee_views::orders::purchase_details::PurchaseDetails;
use serde::Deserialize;

use super::order_items::payment_scope;
use crate::back_office::access::OrganizerContext;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Badge;
use crate::site::page_context::{PostedForm, redirect_to};

/// An e-mail about an order of the purchase.
pub(super) struct EmailRow {
    pub(crate) id: String,
    /// The path of that order.
    pub(crate) path: String,
    pub(crate) about: String,
    /// The item that the e-mail is about; empty if it may cover others too.
    pub(crate) scope: String,
    pub(crate) at: FormattedTime,
    pub(crate) status: Badge,
    /// The reason it was not delivered.
    pub(super) because: String,
    /// Whether it is still queued and can be stopped.
    pub(super) waits: bool,
}

/// Form that resends or stops an e-mail.
#[derive(Deserialize)]
pub(crate) struct EmailActionForm {
    letter: String,
    /// `stop` stops the e-mail; any other value resends it.
    #[serde(rename = "do", default)]
    what: String,
}

/// Resends an e-mail, or stops a queued one.
pub(crate) async fn resend_or_stop_email(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<EmailActionForm>,
) -> Result<Response, Problem> {
    let stops = posted.form.what == "stop";
    after_sales::resend_or_stop_email(&organizer.context(), id, &posted.form.letter, stops).await?;
    Ok(redirect_to(&organizer.order_path(id)))
}

/// Returns the e-mails of all items, oldest first.
pub(super) async fn list_emails(organizer: &OrganizerContext, purchase: &PurchaseDetails) -> Vec<EmailRow> {
    let localizer = &organizer.localizer;
    let replica = &organizer.app.replica;
    let mut queries = Vec::new();
    for item in &purchase.items {
        queries.push(email_delivery::emails_for_order(replica, &item.order));
    }
    let mut emails = Vec::new();
    for (item, found) in purchase.items.iter().zip(join_all(queries).await) {
        emails.extend(found.into_iter().map(|email| (item, email)));
    }
    // One e-mail covers a whole checkout or seat move, and those of its other orders are skipped.
    emails.retain(|(item, email)| {
        let is_skipped = matches!(&email.state, MessageStatus::GivenUp { because, .. } if because == email_delivery::SKIPPED_REASON);
        !is_skipped || !(item.order.is_basket_member() || item.order.is_seat_move())
    });
    emails.sort_by_key(|(_item, email)| email.written_ms);
    let rows = emails.iter().map(|(item, email)| {
        let (status, because) = email_status_badge(localizer, &email.state);
        EmailRow {
            id: email.draft.id.to_string(),
            path: organizer.order_path(item.order.id),
            about: email_kind_label(localizer, &email.draft.about),
            scope: payment_scope(purchase, item),
            at: localizer.format_time(email.written_ms, &item.performance.zone),
            status,
            because,
            waits: matches!(email.state, MessageStatus::Waiting { .. }),
        }
    });
    rows.collect()
}

fn email_kind_label(localizer: &Localizer, about: &MessageSubject) -> String {
    if let DecodedSubject::Dismissal(_) = DecodedSubject::from_subject(about) {
        return localizer.t("email-dismissed-kind");
    }
    localizer.t(match about {
        MessageSubject::Order { notice: OrderNotice::Booked, .. } => "org-letter-booked",
        MessageSubject::Order { notice: OrderNotice::Unfulfilled, .. } => "org-letter-unfulfilled",
        MessageSubject::Order { notice: OrderNotice::Cancelled { .. }, .. } => "org-letter-cancelled",
        MessageSubject::Order {
            notice: OrderNotice::Refunded { .. } | OrderNotice::RefundSent { .. },
            ..
        } => "org-letter-refunded",
        MessageSubject::Order { notice: OrderNotice::RefundFailed { .. }, .. } => "org-letter-refund-failed",
        MessageSubject::Order { notice: OrderNotice::ChargedBack, .. } => "org-letter-charged-back",
        MessageSubject::Order { notice: OrderNotice::Reissued, .. } => "org-letter-reissued",
        MessageSubject::Order { notice: OrderNotice::Exchanged, .. } => "exchange-email-kind",
        MessageSubject::Order { notice: OrderNotice::Moved { .. }, .. } => "org-letter-moved",
        MessageSubject::Order { notice: OrderNotice::VenueChanged(_), .. } => "org-letter-venue-changed",
        MessageSubject::Order { notice: OrderNotice::Declined, .. } => "org-letter-unpaid",
        MessageSubject::Order { notice: OrderNotice::PaymentDue, .. } => "bank-transfer-awaited",
        MessageSubject::Order { notice: OrderNotice::Expired, .. } => "bank-transfer-ended",
        MessageSubject::Order { notice: OrderNotice::Ticket { .. }, .. } => "org-letter-given",
        MessageSubject::Reminder(_) => "org-letter-reminder",
        MessageSubject::Announcement { .. } => "org-letter-announcement",
        MessageSubject::Returned => "org-letter-returned",
        MessageSubject::Password { .. }
        | MessageSubject::Bookings
        | MessageSubject::Conversation { .. }
        | MessageSubject::News { .. }
        | MessageSubject::Dispute { .. }
        | MessageSubject::RefundAlert { .. }
        | MessageSubject::Address { .. }
        | MessageSubject::AddressChange { .. }
        | MessageSubject::SecondFactor(_)
        | MessageSubject::SignIn { .. }
        | MessageSubject::WaitlistCancelled
        | MessageSubject::Waitlist(_)
        | MessageSubject::Invitation { .. }
        | MessageSubject::OrganizationDecision { .. }
        | MessageSubject::Question { .. } => return String::new(),
    })
}

fn email_status_badge(localizer: &Localizer, state: &MessageStatus) -> (Badge, String) {
    match state {
        MessageStatus::Waiting { because, .. } => {
            (Badge { key: "waiting", name: localizer.t("org-letter-waiting"), kind: "warn" }, because.clone())
        }
        MessageStatus::Sent { .. } => {
            (Badge { key: "sent", name: localizer.t("org-letter-sent"), kind: "good" }, String::new())
        }
        MessageStatus::GivenUp { because, .. } if because == email_delivery::STOPPED_REASON => {
            (Badge { key: "stopped", name: localizer.t("org-letter-stopped"), kind: "" }, String::new())
        }
        MessageStatus::GivenUp { because, .. } => (
            Badge { key: "given-up", name: localizer.t("org-letter-given-up"), kind: "bad" },
            hashed_text::display(because),
        ),
        MessageStatus::Bounced { because, .. } => {
            (Badge { key: "bounced", name: localizer.t("org-letter-bounced"), kind: "bad" }, because.clone())
        }
        MessageStatus::Unwanted { .. } => {
            (Badge { key: "unwanted", name: localizer.t("org-letter-unwanted"), kind: "" }, String::new())
        }
    }
}
