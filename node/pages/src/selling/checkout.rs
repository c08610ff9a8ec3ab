//! `/checkout/{hold}`: the order's choices, buyer details, payment, and the time left on the hold.

use std::convert::identity;
use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::api::display_text::{
    distinct_hall_name, format_refund_policy, format_venue, title_with_formats,
};
use marquee_http::api::start_text::format_start;
use marquee_http::extract::{Id, Query, StorefrontUrl};
use marquee_http::kinds;
use marquee_http::selling::guest_tokens;
use marquee_http::web::campaigns::visitor_campaign;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::waitlist::offer_deadline_ms;
use marquee_ledger::{Hold, HoldId, Money, OrderId, Outcome, PerformanceId};
use marquee_payments::PaymentForm;
use marquee_services::office::read_ledger;
use marquee_services::selling::hall::HallMap;
use marquee_services::selling::use_cases::{self, Contact, OrderInput};
use marquee_services::selling::{LegalSeller, PerformanceDetails};
use marquee_state::catalog::entity::Performance;
use marquee_texts::{FormattedTime, Language, Texts};

use super::bank_transfer::BankTransferChoice;
use super::booking::GuestTokenQuery;
use super::checkout_access::{
    HoldLookup, checkout_proof_cookie, find_own_hold, grant_booking, redirect_to_booking,
};
use super::checkout_choices::{ChoicesView, apply_choices, hold_lines, refresh_prices};
use super::checkout_form::{CheckoutForm, Feedback, QuestionView};
use super::checkout_quantities::{QuantityRow, quantity_rows};
use super::exchange_review::{ExchangeReview, open_checkout};
use super::order_summary::OrderSummary;
use crate::web::error_pages::ProblemView;
use crate::web::formatting::format_countdown;
use crate::web::visit::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

/// How long the request waits for the payment result before showing the payment as pending.
const PAYMENT_RESULT_TIMEOUT: Duration = Duration::from_secs(4);
/// A deadline that is further away than this is shown with its date.
const DATED_DEADLINE_MS: u64 = 12 * 3_600_000;

/// Countries where an order binds a consumer only if the button states the obligation to pay: the European
/// Economic Area (Directive 2011/83/EU, article 8(2)) and the United Kingdom, which retained the rule.
const PAY_OBLIGATION_COUNTRIES: [&str; 31] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GB", "GR", "HR", "HU", "IE", "IS",
    "IT", "LI", "LT", "LU", "LV", "MT", "NL", "NO", "PL", "PT", "RO", "SE", "SI", "SK",
];

#[derive(Template)]
#[template(path = "checkout.html")]
struct CheckoutPage {
    frame: PageLayout,
    hold: String,
    performance: PerformanceId,
    /// The held seats as JSON pairs of seat id and concession (ticket type). A script shares them with the
    /// browser's other tabs.
    seats: String,
    has_seats: bool,
    order_button: String,
    title: String,
    when: FormattedTime,
    venue: String,
    /// Set for an exchange, which takes no buyer details and no choices.
    exchange: Option<ExchangeReview>,
    is_phone_order: bool,
    quantities: Vec<QuantityRow>,
    choices: ChoicesView,
    summary: OrderSummary,
    /// The displayed total in minor units. An order for another total is rejected.
    expected_total: i64,
    is_free: bool,
    left_ms: u64,
    left_words: String,
    until: FormattedTime,
    can_extend: bool,
    extension_words: String,
    account: Option<AccountView>,
    email: String,
    name: String,
    email_fault: String,
    name_fault: String,
    questions: Vec<QuestionView>,
    billing_address: String,
    billing_fault: String,
    /// Label of the marketing checkbox, if it is offered.
    consent_label: Option<String>,
    has_consent: bool,
    /// The gateway's embedded payment form.
    form: Option<PaymentForm>,
    /// The connected account for which the form collects the payment details.
    payment_account: Option<String>,
    bank_transfer: Option<BankTransferChoice>,
    is_payment_blocked: bool,
    seller: LegalSeller,
    policy: String,
    problem: Option<ProblemView>,
    /// See [`Feedback::needs_review`].
    needs_review: bool,
    request: String,
}

impl CheckoutPage {
    /// Seats that staff chose stay, because the buyer may not be allowed to choose others.
    fn can_release(&self) -> bool {
        !self.is_phone_order && self.exchange.as_ref().is_none_or(|review| review.is_by_buyer)
    }
}

#[derive(Template)]
#[template(path = "lapsed.html")]
struct HoldExpiredPage {
    frame: PageLayout,
    performance: PerformanceId,
    event_href: String,
    title: String,
    when: FormattedTime,
    venue: String,
}

struct AccountView {
    name: String,
    email: String,
}

/// Shows the checkout page. The token in a payment link is moved to a cookie.
pub(crate) async fn show_checkout(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    Query(GuestTokenQuery { key }): Query<GuestTokenQuery>,
) -> Result<Response, Problem> {
    if let Some(secret) = guest_tokens::decode(&key) {
        return Ok(open_checkout(&page_context, id, secret));
    }
    let hold = match find_own_hold(&page_context, id)? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(&page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(&page_context, performance),
    };
    let mut form = CheckoutForm::default();
    if hold.is_reservation()
        && let Some(order) = read_ledger(&page_context.app.replica, |ledger| ledger.phone_order(id))?
    {
        form.email = order.link.email;
        form.name = order.reservation.name;
    }
    let page = build_page(&page_context, id, &hold, &form, Feedback::default()).await?;
    let mut response = allow_payment_form(&page_context, &page, page_context.render(&page)?);
    let cookies = [
        page_context.held_performance_cookie(id, hold.performance),
        checkout_proof_cookie(&page_context, id, &hold),
    ];
    for cookie in cookies.into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// Responds to a submission with the hold as it is now, and with everything that the buyer has typed.
async fn show_again(
    page_context: &PageContext,
    id: HoldId,
    form: &CheckoutForm,
    status: StatusCode,
    feedback: Feedback,
) -> Result<Response, Problem> {
    let hold = match find_own_hold(page_context, id)? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(page_context, performance),
    };
    let page = build_page(page_context, id, &hold, form, feedback).await?;
    Ok(allow_payment_form(page_context, &page, page_context.render_with_status(status, &page)?))
}

/// Responds to a rejected submission. `adjust` can change where the page shows the problem.
async fn show_rejection(
    page_context: &PageContext,
    (id, hold): (HoldId, &Hold),
    form: &CheckoutForm,
    problem: Problem,
    adjust: fn(Feedback) -> Feedback,
) -> Result<Response, Problem> {
    if problem.code() == "hold-lapsed" {
        return show_hold_expired(page_context, hold.performance);
    }
    if !problem.status().is_client_error() {
        return Err(problem);
    }
    let currency = find_performance(page_context, hold)?.sale.currency;
    let feedback = adjust(Feedback::rejected(page_context.texts(), &problem, currency));
    Box::pin(show_again(page_context, id, form, problem.status(), feedback)).await
}

fn find_performance(page_context: &PageContext, hold: &Hold) -> Result<Arc<Performance>, Problem> {
    page_context.app.selling.performance(hold.performance).ok_or_else(|| Problem::not_found("performance"))
}

/// Shows the page for an expired hold, with a link back to its performance.
fn show_hold_expired(page_context: &PageContext, performance: PerformanceId) -> Result<Response, Problem> {
    let details =
        page_context.app.selling.performance_details(performance).ok_or_else(Problem::hold_expired)?;
    let page = HoldExpiredPage {
        frame: page_context.performance_layout(&details),
        performance,
        event_href: page_context.event_href(&details.event),
        title: details.event.facts.title.clone(),
        when: format_start(
            page_context.texts(),
            details.performance.schedule.starts_at_ms,
            &details.zone,
            page_context.app.now_ms(),
        ),
        venue: format_venue(&details),
    };
    page_context.render_with_status(StatusCode::GONE, &page)
}

/// Relaxes the security headers so that the gateway's form can load, open a wallet popup, and see the shop's
/// origin.
fn allow_payment_form(page_context: &PageContext, page: &CheckoutPage, mut response: Response) -> Response {
    let app = &page_context.app;
    let policy = page.form.as_ref().and_then(|form| app.siblings.payment_page_csp(&app.geo, form));
    if let Some(policy) = policy {
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
        marquee_http::web::siblings::allow_payment_popups(headers);
    }
    response
}

async fn build_page(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    form: &CheckoutForm,
    feedback: Feedback,
) -> Result<CheckoutPage, Problem> {
    let (now_ms, texts) = (page_context.app.now_ms(), page_context.texts());
    let selling = &page_context.app.selling;
    let details =
        selling.performance_details(hold.performance).ok_or_else(|| Problem::not_found("performance"))?;
    let hall = selling.seat_map(&details.performance)?;
    let sale = &details.performance.sale;
    let account = page_context.load_account().await?;
    let is_verified = account.as_ref().is_some_and(|account| account.address.is_proved);
    let account = account.map(|account| AccountView {
        name: account.name.as_str().to_owned(),
        email: account.email.to_string(),
    });
    // A waiting list offer lasts until shortly before the performance while its e-mail is unsent.
    let is_long = hold.expires_at_ms > now_ms + sale.pace.hold_ms + sale.pace.extension_ms;
    let deadline_ms = if is_long && !hold.is_reservation() {
        offer_deadline_ms(hold, details.performance.schedule.starts_at_ms, now_ms)
    } else {
        hold.expires_at_ms
    };
    let left_ms = deadline_ms.saturating_sub(now_ms);
    let hall_name = distinct_hall_name(&details);
    let venue = format_venue(&details);
    let total = texts.money(hold.amount_due(), sale.currency);
    let seats = held_seats(hold, &hall, &sale.concessions);
    let payment_account = selling.connected_seller(hold.performance).map(|(account, _name)| account);
    let questions = details.performance.rules().questions.iter();
    let questions = questions.map(|question| QuestionView::new(question, form, &feedback)).collect();
    Ok(CheckoutPage {
        frame: page_context.event_layout(NavItem::Events, &details.event),
        hold: id.to_string(),
        performance: hold.performance,
        has_seats: !seats.is_empty(),
        seats: serde_json::json!(seats).to_string(),
        order_button: texts.with(
            order_button_key(&details.venue.facts.country, texts.language()),
            "amount",
            &total,
        ),
        title: title_with_formats(texts, &details),
        when: format_start(texts, details.performance.schedule.starts_at_ms, &details.zone, now_ms),
        venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        is_phone_order: hold.is_reservation(),
        quantities: quantity_rows(page_context, id, hold, &details.performance, &hall)?,
        exchange: ExchangeReview::new(page_context, hold, false)?,
        choices: ChoicesView::new(page_context, id, hold, &details.performance, &hall, form, &feedback)?,
        summary: OrderSummary::new(
            texts,
            hold_lines(hold),
            hold.total(),
            sale.currency,
            &page_context.app.selling.tax_descriptions(&details),
        ),
        expected_total: hold.total(),
        is_free: hold.amount_due() == 0,
        left_ms,
        left_words: format_countdown(left_ms),
        until: format_hold_deadline(texts, deadline_ms, &details, now_ms),
        can_extend: !hold.extended && sale.pace.extension_ms > 0,
        extension_words: texts.duration(sale.pace.extension_ms),
        account,
        email: form.email.clone(),
        name: form.name.clone(),
        email_fault: feedback.fault_at("email"),
        name_fault: feedback.fault_at("name"),
        questions,
        billing_address: form.field("billing_address").to_owned(),
        billing_fault: feedback.fault_at("billing_address"),
        consent_label: super::consent::checkbox_label(page_context, &details),
        has_consent: form.marketing_consent == "yes",
        form: page_context.app.outbox.payment_form(
            selling.gateway_name(),
            Money { amount: hold.amount_due(), currency: sale.currency },
        ),
        bank_transfer: BankTransferChoice::new(page_context, &details, is_verified, form.is_paid_later()),
        is_payment_blocked: page_context.app.selling.is_payment_blocked(details.performance.id),
        payment_account,
        seller: selling.legal_seller(&details, None),
        policy: cancellation_policy_text(texts, &details, now_ms),
        needs_review: feedback.needs_review,
        problem: feedback.notice,
        request: random_token(),
    })
}

fn held_seats<'c>(hold: &Hold, hall: &HallMap, concessions: &'c [String]) -> Vec<(String, &'c String)> {
    let seats = hold.places.iter().filter_map(|priced| {
        let SeatOrArea::Seat(seat) = priced.place else { return None };
        Some((hall.id_prefix().seat_id(seat).to_string(), concessions.get(usize::from(priced.concession))?))
    });
    seats.collect()
}

/// Returns the translation key of the order button. The label must state the obligation to pay if the venue's
/// country requires that, or if the page is in German and so targets consumers in Germany and Austria.
fn order_button_key(country: &str, language: Language) -> &'static str {
    if language == Language::German || PAY_OBLIGATION_COUNTRIES.contains(&country) {
        "order-and-pay"
    } else {
        "pay-amount"
    }
}

fn format_hold_deadline(
    texts: Texts,
    at_ms: u64,
    details: &PerformanceDetails,
    now_ms: u64,
) -> FormattedTime {
    let when = texts.format_time(at_ms, &details.zone, now_ms);
    if at_ms > now_ms + DATED_DEADLINE_MS {
        return when;
    }
    FormattedTime { text: format!("{} {}", when.time, when.zone), ..when }
}

/// Formats the cancellation policy shown before purchase.
fn cancellation_policy_text(texts: Texts, details: &PerformanceDetails, now_ms: u64) -> String {
    let performance = &details.performance;
    let policy = performance.sale.refund;
    let until_ms = performance.schedule.starts_at_ms.saturating_sub(policy.until_ms_before);
    let until = texts.format_time(until_ms, &details.zone, now_ms);
    format_refund_policy(texts, policy.share_basis_points, &until, until_ms > now_ms)
}

/// Changes the hold's quantities, ticket types, add-ons, donation or promo code.
pub(crate) async fn change_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    let hold = match find_own_hold(&page_context, id)? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(&page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(&page_context, performance),
    };
    save_choices(&page_context, id, &hold, &posted.form).await
}

async fn save_choices(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    form: &CheckoutForm,
) -> Result<Response, Problem> {
    match apply_choices(page_context, id, hold, form).await {
        Ok(_is_changed) => show_again(page_context, id, form, StatusCode::OK, Feedback::default()).await,
        Err(problem) => {
            show_rejection(page_context, (id, hold), form, problem, Feedback::preferring_field).await
        }
    }
}

/// Orders the held seats and redirects to the booking.
pub(crate) async fn place_order(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    headers: HeaderMap,
    storefront: StorefrontUrl,
    posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    let lookup = find_own_hold(&page_context, id);
    let may_have_missed_response = match &lookup {
        Ok(HoldLookup::Open(_)) => false,
        Ok(HoldLookup::Ordered(order)) => page_context.paid != Some(*order),
        Ok(HoldLookup::Lapsed(_)) | Err(_) => true,
    };
    if may_have_missed_response
        && let Some(Outcome::Ordered { order, .. }) =
            page_context.app.selling.recorded_outcome(id.partition(), posted.idempotency_key()).await?
    {
        return complete_order(&page_context, order).await;
    }
    let hold = match lookup? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(&page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(&page_context, performance),
    };
    let form = &posted.form;
    // The buyer has not seen the total of choices that were never saved.
    match Box::pin(apply_choices(&page_context, id, &hold, form)).await {
        Ok(false) => {}
        Ok(true) => {
            return Box::pin(show_again(&page_context, id, form, StatusCode::OK, Feedback::review())).await;
        }
        Err(problem) => return show_rejection(&page_context, (id, &hold), form, problem, identity).await,
    }
    let order = match book_hold(&page_context, id, &hold, &posted, &storefront, &headers).await {
        Ok(order) => order,
        Err(mut problem) => {
            if problem.code() == kinds::TAX_CHANGED.code && hold.exchange.is_none() {
                problem = refresh_prices(&page_context, id, &hold).await.err().unwrap_or(problem);
            }
            return show_rejection(&page_context, (id, &hold), form, problem, identity).await;
        }
    };
    complete_order(&page_context, order).await
}

/// Waits briefly for the payment result, and redirects to the booking.
async fn complete_order(page_context: &PageContext, order: OrderId) -> Result<Response, Problem> {
    let found = page_context.app.selling.await_payment(order, PAYMENT_RESULT_TIMEOUT).await?;
    Ok(grant_booking(page_context, &found.ok_or_else(|| Problem::not_found("order"))?.order))
}

async fn book_hold(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    posted: &PostedForm<CheckoutForm>,
    storefront: &StorefrontUrl,
    headers: &HeaderMap,
) -> Result<OrderId, Problem> {
    let form = &posted.form;
    // A free order never reaches the gateway.
    let method =
        if form.method.is_empty() && hold.amount_due() == 0 { "hosted" } else { form.method.as_str() };
    let method = if form.is_paid_later() && hold.total() > 0 { BANK_TRANSFER_GATEWAY } else { method };
    let mut input = OrderInput::new(storefront.bookings_url());
    input.method = Some(method.to_owned());
    // An exchange keeps the buyer and the answers of the old order.
    if hold.exchange.is_none() {
        input.contact = Contact::from_page(&form.email, &form.name);
        input.campaign = visitor_campaign(&page_context.app, headers, hold.performance).map(Box::new);
        input.marketing_consent = form.marketing_consent == "yes";
        if page_context.app.selling.has_order_lines() {
            input.checkout = form.checkout(&find_performance(page_context, hold)?.rules().questions)?;
        }
    }
    let key = posted.idempotency_key();
    use_cases::book_hold(&page_context.context(), key, id, Some(hold.secret), input).await.map_err(
        |problem| {
            // Buyers do not type the token, so a message about its format would not help them.
            let is_about_token = problem.errors().iter().any(|error| error.pointer == "/payment/method");
            if is_about_token { Problem::new(kinds::PAYMENT_METHOD_UNKNOWN) } else { problem }
        },
    )
}

/// Extends the hold and saves the form's choices. A request without checkout fields is redirected to the checkout.
pub(crate) async fn extend_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    let hold = match find_own_hold(&page_context, id)? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(&page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(&page_context, performance),
    };
    // The form's plain idempotency key belongs to the order.
    let key = posted.content_idempotency_key();
    match use_cases::extend_hold(&page_context.context(), key, id, Some(hold.secret)).await {
        Ok(_until_ms) if !posted.form.has_input() => Ok(redirect_to(&format!("/checkout/{id}"))),
        Ok(_until_ms) => Box::pin(save_choices(&page_context, id, &hold, &posted.form)).await,
        Err(problem) => show_rejection(&page_context, (id, &hold), &posted.form, problem, identity).await,
    }
}

/// Releases the hold and redirects to the seat selection.
pub(crate) async fn release_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let hold = match find_own_hold(&page_context, id)? {
        HoldLookup::Open(hold) => hold,
        HoldLookup::Ordered(order) => return redirect_to_booking(&page_context, order),
        HoldLookup::Lapsed(performance) => return show_hold_expired(&page_context, performance),
    };
    use_cases::release_hold(&page_context.context(), posted.idempotency_key(), id, Some(hold.secret)).await?;
    Ok(redirect_to(&match &hold.exchange {
        Some(replacement) => format!("/bookings/{}/exchange", replacement.order),
        None => format!("/performances/{}", hold.performance),
    }))
}
