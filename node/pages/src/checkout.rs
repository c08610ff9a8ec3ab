//! `/checkout/{hold}`: buyer details, payment, and the time left on the hold.

use std::time::Duration;

use askama::Template;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::bookings::METHOD_BYTES_MAX;
use marquee_http::extract::{Id, Storefront};
use marquee_http::kinds;
use marquee_http::wording::{Line, hall_words, line, refund_words, title_words, venue_words};
use marquee_ledger::command::{Holder, OrderRequest, PaymentChoice, Place};
use marquee_ledger::order::{Buyer, PaymentStatus};
use marquee_ledger::{Hold, HoldId, Money, OrderId, PerformanceId};
use marquee_payments::PaymentForm;
use marquee_services::selling::Showing;
use marquee_services::selling::hall::HallMap;
use marquee_state::accounts::{EmailAddress, PersonName};
use marquee_texts::{Language, Texts, When};
use serde::Deserialize;

use super::problems::ProblemView;
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to, random_text};
use super::words::clock;

/// How long the request waits for the payment result before showing the payment as pending.
const SETTLE_WAIT: Duration = Duration::from_secs(4);

/// Countries where an order binds a consumer only if the button states the obligation to pay: the European
/// Economic Area (Directive 2011/83/EU, article 8(2)) and the United Kingdom, which retained the rule.
const OBLIGATION_IS_SAID_IN: [&str; 31] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GB", "GR", "HR", "HU", "IE", "IS",
    "IT", "LI", "LT", "LU", "LV", "MT", "NL", "NO", "PL", "PT", "RO", "SE", "SI", "SK",
];

#[derive(Template)]
#[template(path = "checkout.html")]
struct CheckoutPage {
    frame: Frame,
    hold: String,
    performance: PerformanceId,
    /// The held seats as JSON pairs of seat id and concession (ticket type). A script shares them with the
    /// browser's other tabs.
    seats: String,
    /// Whether other ticket types, such as child tickets, are available for these seats.
    has_other_types: bool,
    order_button: String,
    title: String,
    when: When,
    venue: String,
    lines: Vec<Line>,
    total: String,
    is_free: bool,
    left_ms: u64,
    left_words: String,
    until: When,
    can_extend: bool,
    extension_words: String,
    account: Option<AccountView>,
    email: String,
    name: String,
    /// The gateway's embedded payment form.
    form: Option<PaymentForm>,
    /// Name of the seller.
    seller: String,
    policy: String,
    problem: Option<ProblemView>,
    request: String,
}

#[derive(Template)]
#[template(path = "lapsed.html")]
struct LapsedPage {
    frame: Frame,
    performance: PerformanceId,
    event_href: String,
    title: String,
    when: When,
    venue: String,
}

struct AccountView {
    name: String,
    email: String,
}

/// Shows the checkout page.
pub(super) async fn checkout(visit: Visit, Id(id): Id<HoldId>) -> Result<Response, Problem> {
    let hold = match hold_of(&visit, id)? {
        Kept::Open(hold) => hold,
        Kept::Ordered(order) => return Ok(go_to(&format!("/bookings/{order}"))),
        Kept::Lapsed(performance) => return lapsed(&visit, performance),
    };
    let page = page(&visit, id, &hold, &PayForm::default(), None).await?;
    let mut response = with_form(&visit, &page, visit.show(&page)?);
    let cookie = visit.held_cookie(id, hold.performance);
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}

/// Shows the page for an expired hold, with a link back to its performance.
fn lapsed(visit: &Visit, performance: PerformanceId) -> Result<Response, Problem> {
    let showing = visit.app.selling.showing(performance).ok_or_else(Problem::hold_lapsed)?;
    let page = LapsedPage {
        frame: visit.frame(Here::Events),
        performance,
        event_href: format!("/events/{}", showing.event.id),
        title: showing.event.facts.title.clone(),
        when: visit.texts().when(
            showing.performance.schedule.starts_at_ms,
            &showing.zone,
            visit.app.now_ms(),
        ),
        venue: venue_words(&showing),
    };
    visit.show_refused(StatusCode::GONE, &page)
}

/// Relaxes the security headers so that the gateway's form can load, open a wallet popup, and see the shop's
/// origin.
fn with_form(visit: &Visit, page: &CheckoutPage, mut response: Response) -> Response {
    let app = &visit.app;
    let policy = page.form.as_ref().and_then(|form| app.siblings.payment_policy(&app.geo, form));
    if let Some(policy) = policy {
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
        headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("strict-origin-when-cross-origin"));
        headers.insert(
            HeaderName::from_static("cross-origin-opener-policy"),
            HeaderValue::from_static("same-origin-allow-popups"),
        );
    }
    response
}

/// The state of a hold at checkout.
enum Kept {
    /// The seats are still held.
    Open(Hold),
    /// An order was placed. Going back, reloading or resubmitting shows the booking.
    Ordered(OrderId),
    /// The hold expired and the seats are on sale again.
    Lapsed(PerformanceId),
}

/// Looks up a hold that belongs to this account or browser.
fn hold_of(visit: &Visit, id: HoldId) -> Result<Kept, Problem> {
    let ledger_failed = marquee_cluster::replica::Failure::from;
    let snapshot = visit.app.replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let hold = ledger.hold(id).map_err(ledger_failed)?.filter(|hold| visit.is_holder(hold.holder));
    match hold {
        Some(Hold { order: Some(order), .. }) => Ok(Kept::Ordered(order)),
        Some(hold) if hold.expires_at_ms > visit.app.now_ms() => Ok(Kept::Open(hold)),
        Some(hold) => Ok(Kept::Lapsed(hold.performance)),
        None => {
            let order = match visit.paid {
                Some(order) => ledger.order(order),
                None => ledger.order_of_hold(id),
            };
            let order = order.map_err(ledger_failed)?.filter(|order| {
                let is_theirs = visit.paid.is_some()
                    || order.buyer.account.is_some_and(|buyer| visit.is_holder(Holder::Account(buyer)));
                is_theirs && order.hold == id && order.has_its_hold()
            });
            order
                .map(|order| Kept::Ordered(order.id))
                .or(visit.held.map(Kept::Lapsed))
                .ok_or_else(Problem::hold_lapsed)
        }
    }
}

async fn page(
    visit: &Visit,
    id: HoldId,
    hold: &Hold,
    form: &PayForm,
    problem: Option<&Problem>,
) -> Result<CheckoutPage, Problem> {
    let (now_ms, texts) = (visit.app.now_ms(), visit.texts());
    let selling = &visit.app.selling;
    let showing = selling.showing(hold.performance).ok_or_else(|| Problem::not_found("performance"))?;
    let hall = selling.map_of(&showing.performance)?;
    let sale = &showing.performance.sale;
    let account = visit.account().await?.map(|account| AccountView {
        name: account.name.as_str().to_owned(),
        email: account.email.to_string(),
    });
    let left_ms = hold.expires_at_ms.saturating_sub(now_ms);
    let hall_name = hall_words(&showing);
    let venue = venue_words(&showing);
    let total = texts.money(hold.total(), sale.currency);
    let seats = seats_of(hold, &hall, &sale.concessions);
    Ok(CheckoutPage {
        frame: visit.frame(Here::Events),
        hold: id.to_string(),
        performance: hold.performance,
        has_other_types: !seats.is_empty() && sale.concessions.len() > 1,
        seats: serde_json::json!(seats).to_string(),
        order_button: texts.with(
            order_button(&showing.venue.facts.country, texts.language()),
            "amount",
            &total,
        ),
        title: title_words(texts, &showing),
        when: texts.when(showing.performance.schedule.starts_at_ms, &showing.zone, now_ms),
        venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
        lines: hold.places.iter().map(|place| line(texts, &hall, sale, place)).collect(),
        total,
        is_free: hold.total() == 0,
        left_ms,
        left_words: clock(left_ms),
        until: until(texts, hold.expires_at_ms, &showing, now_ms),
        can_extend: !hold.extended && sale.pace.extension_ms > 0,
        extension_words: texts.duration(sale.pace.extension_ms),
        account,
        email: form.email.clone(),
        name: form.name.clone(),
        form: visit
            .app
            .outbox
            .form(selling.gateway(), Money { amount: hold.total(), currency: sale.currency }),
        seller: selling.seller(),
        policy: policy_words(texts, &showing, now_ms),
        problem: problem.map(ProblemView::new),
        request: random_text(),
    })
}

fn seats_of<'c>(hold: &Hold, hall: &HallMap, concessions: &'c [String]) -> Vec<(String, &'c String)> {
    let seats = hold.places.iter().filter_map(|priced| {
        let Place::Seat(seat) = priced.place else { return None };
        Some((hall.tag().seat(seat).to_string(), concessions.get(usize::from(priced.concession))?))
    });
    seats.collect()
}

/// Returns the translation key of the order button. The label must state the obligation to pay if the venue's
/// country requires that, or if the page is in German and so targets consumers in Germany and Austria.
fn order_button(country: &str, language: Language) -> &'static str {
    if language == Language::German || OBLIGATION_IS_SAID_IN.contains(&country) {
        "order-and-pay"
    } else {
        "pay-amount"
    }
}

fn until(texts: Texts, at_ms: u64, showing: &Showing, now_ms: u64) -> When {
    let when = texts.when(at_ms, &showing.zone, now_ms);
    When { text: format!("{} {}", when.time, when.zone), ..when }
}

/// Formats the cancellation policy shown before purchase.
fn policy_words(texts: Texts, showing: &Showing, now_ms: u64) -> String {
    let performance = &showing.performance;
    let policy = performance.sale.refund;
    let until_ms = performance.schedule.starts_at_ms.saturating_sub(policy.until_ms_before);
    let until = texts.when(until_ms, &showing.zone, now_ms);
    refund_words(texts, policy.share_basis_points, &until, until_ms > now_ms)
}

/// The checkout form.
#[derive(Debug, Default, Deserialize)]
pub(super) struct PayForm {
    #[serde(default)]
    email: String,
    #[serde(default)]
    name: String,
    #[serde(default)]
    method: String,
}

/// Orders the held seats and redirects to the booking.
pub(super) async fn pay(
    visit: Visit,
    Id(id): Id<HoldId>,
    storefront: Storefront,
    posted: Posted<PayForm>,
) -> Result<Response, Problem> {
    let hold = match hold_of(&visit, id)? {
        Kept::Open(hold) => hold,
        Kept::Ordered(order) => return Ok(go_to(&format!("/bookings/{order}"))),
        Kept::Lapsed(performance) => return lapsed(&visit, performance),
    };
    let ordered = match request(&visit, id, &hold, &posted.form, &storefront).await {
        Ok(request) => visit.app.selling.order(posted.key(), request).await.map_err(Problem::from),
        Err(problem) => Err(problem),
    };
    let order = match ordered {
        Ok(order) => order,
        Err(problem) if problem.code() == "hold-lapsed" => return lapsed(&visit, hold.performance),
        Err(problem) if problem.status().is_client_error() => {
            let page = page(&visit, id, &hold, &posted.form, Some(&problem)).await?;
            return Ok(with_form(&visit, &page, visit.show_refused(problem.status(), &page)?));
        }
        Err(problem) => return Err(problem),
    };
    let settled = visit.app.selling.settled(order, SETTLE_WAIT).await?;
    // If the gateway or bank requires a further step, the booking page forwards the buyer there. The buyer
    // returns to the booking page afterward.
    let must_go_on = settled
        .as_ref()
        .is_some_and(|settled| matches!(settled.order.payment, PaymentStatus::ActionRequired { .. }));
    let mut response = go_to(&format!("/bookings/{order}{}", if must_go_on { "?go-on=yes" } else { "" }));
    response.headers_mut().extend(visit.paid_cookie(id, order).map(|cookie| (header::SET_COOKIE, cookie)));
    if settled.is_some_and(|settled| settled.order.buyer.account.is_none()) {
        let cookie = visit.order_cookie(order, hold.secret);
        // Append, so that the checkout cookie set above is not replaced.
        cookie.map(|cookie| response.headers_mut().append(header::SET_COOKIE, cookie));
    }
    Ok(response)
}

async fn request(
    visit: &Visit,
    id: HoldId,
    hold: &Hold,
    form: &PayForm,
    storefront: &Storefront,
) -> Result<OrderRequest, Problem> {
    let gateway = visit.app.selling.gateway();
    let is_token = form.method.bytes().all(|byte| byte.is_ascii_graphic());
    if !is_token || !(1..=METHOD_BYTES_MAX).contains(&form.method.len()) {
        return Err(Problem::new(kinds::PAYMENT_METHOD_UNKNOWN));
    }
    let buyer = match visit.account().await? {
        Some(account) => Buyer {
            account: Some(account.id),
            email: account.email.to_string(),
            name: account.name.as_str().to_owned(),
            language: String::new(),
        },
        None => Buyer { account: None, ..person(&form.email, &form.name)? },
    };
    let language = visit.app.selling.language(visit.texts().language().tag());
    let buyer = Buyer { language, ..buyer };
    let (method, return_url) = (form.method.clone(), storefront.bookings());
    let seller = visit.app.selling.seller();
    let payment = PaymentChoice { gateway: gateway.to_owned(), method, return_url, seller };
    Ok(OrderRequest { hold: id, secret: hold.secret, buyer, payment })
}

/// Validates form fields and builds a buyer without an account.
pub(super) fn person(email: &str, name: &str) -> Result<Buyer, Problem> {
    let email: EmailAddress =
        email.parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))?;
    let name: PersonName = name.parse().map_err(|error| Problem::invalid("/name", &format!("{error}")))?;
    Ok(Buyer {
        account: None,
        email: email.to_string(),
        name: name.as_str().to_owned(),
        language: String::new(),
    })
}

/// Extends the hold.
pub(super) async fn extend(
    visit: Visit,
    Id(id): Id<HoldId>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let hold = match hold_of(&visit, id)? {
        Kept::Open(hold) => hold,
        Kept::Ordered(order) => return Ok(go_to(&format!("/bookings/{order}"))),
        Kept::Lapsed(performance) => return lapsed(&visit, performance),
    };
    match visit.app.selling.extend(posted.key(), id, hold.secret).await.map_err(Problem::from) {
        Ok(_until_ms) => Ok(go_to(&format!("/checkout/{id}"))),
        Err(problem) if problem.code() == "not-extendable" => {
            let page = page(&visit, id, &hold, &PayForm::default(), Some(&problem)).await?;
            Ok(with_form(&visit, &page, visit.show_refused(problem.status(), &page)?))
        }
        Err(problem) => Err(problem),
    }
}

/// Releases the hold and redirects to the seat selection.
pub(super) async fn release(
    visit: Visit,
    Id(id): Id<HoldId>,
    posted: Posted<NoFields>,
) -> Result<Response, Problem> {
    let hold = match hold_of(&visit, id)? {
        Kept::Open(hold) => hold,
        Kept::Ordered(order) => return Ok(go_to(&format!("/bookings/{order}"))),
        Kept::Lapsed(performance) => return lapsed(&visit, performance),
    };
    visit.app.selling.release(posted.key(), id, hold.secret).await?;
    Ok(go_to(&format!("/performances/{}", hold.performance)))
}
