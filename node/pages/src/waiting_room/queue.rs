//! `/performances/{id}/queue`: the page on which a visitor waits for a pass.
//!
//! Only a `POST` joins the queue, so crawlers and prefetches take no place. The token and the pass are stored in
//! cookies that are named after their room.

use std::time::Duration;

use askama::Template;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use data_encoding::HEXLOWER;
use marquee_cluster::waiting_room::queue::{QueueAnswer, RoomMode, RoomStatus, SaleState, Token};
use marquee_http::App;
use marquee_http::credentials::cookies;
use marquee_http::extract::{Id, Query};
use marquee_http::waiting_room::passes::{pass_cookie_name, room_state};
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Secret;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::waiting_room::queue::{enter_queue, room_status};
use marquee_state::sanitize::parse_promo_code;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::availability::RoomTickets;
use marquee_views::catalog::display_text::{format_venue, title_with_formats};
use marquee_views::catalog::start_text::format_start;
use marquee_views::pricing::price_text::order_fee_notice;
use serde::Deserialize;

use crate::site::error_pages::ProblemView;
use crate::site::formatting::url_encode;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, format_age, redirect_to};

const TOKEN_COOKIE_PREFIX: &str = "marquee_queue_";
/// Maximum number of rooms for which a browser keeps a token. A token cookie lasts until its sale, which can be months
/// away, and many proxies reject a `Cookie` header of more than 8 kB.
const TOKEN_COOKIES_MAX: usize = 16;
/// Lifetime of the token cookie, counted from the start of the sale or the last visit, whichever is later.
const TOKEN_COOKIE_SECONDS: u64 = 24 * 60 * 60;
/// Lifetime of the pass cookie. It exceeds that of a pass, because room time can stop.
const PASS_COOKIE_SECONDS: u64 = 60 * 60;
/// The cookie with the performance to whose queue a visitor returns after confirming the e-mail address.
const RETURN_COOKIE: &str = "marquee_return";
const RETURN_COOKIE_SECONDS: u64 = 60 * 60;
/// The cookie with the promo code that the visitor brought from the seat page. Its path is that of the queue.
const CODE_COOKIE: &str = "marquee_code";
/// Minimum interval between reloads without JavaScript. It leaves time to reach the link that stops them.
const RELOAD_SECONDS_MIN: u64 = 20;

/// The values of [`room_state`] while a room exists, with their message keys.
pub(crate) const STATE_MESSAGES: [(&str, &str); 7] = [
    ("not_started", "room-not-started"),
    ("admitting", "room-admitting"),
    ("paused", "room-paused"),
    ("all_held", "room-all-held"),
    ("sold_out", "room-sold-out"),
    ("sale_over", "room-sale-over"),
    ("canceled", "room-canceled"),
];

#[derive(Template)]
#[template(path = "waiting_room/waiting_room.html")]
struct WaitingPage {
    frame: PageLayout,
    id: String,
    /// The seat page, with the visitor's promo code.
    seats_href: String,
    title: String,
    when: FormattedTime,
    venue: String,
    problem: Option<ProblemView>,
    state: &'static str,
    /// All states, so that the script can switch between them.
    states: Vec<StateText>,
    is_selling: bool,
    is_frozen: bool,
    awaits_draw: bool,
    message: String,
    now_ms: u64,
    opens_at_ms: u64,
    /// Time until the sale opens. Empty afterwards.
    opens_in: String,
    waiting: String,
    available: String,
    /// Whether seats are free, but none that everybody may buy.
    is_restricted: bool,
    /// The price range of the tickets that are left. Empty if there are none.
    prices: String,
    order_fees: Option<String>,
    sold_out_categories: String,
    /// Empty unless the room is shared. Lists all its performances, so that the script can show them as they sell out.
    dates: Vec<SharedDate>,
    has_sold_out_dates: bool,
    /// Empty unless the visitor is in the queue.
    token: String,
    /// Empty while it is unknown, like `wait`.
    position: String,
    wait: String,
    poll_seconds: u64,
    /// Interval between reloads without JavaScript, or 0 if the visitor has stopped them.
    reload_seconds: u64,
    needs_account: bool,
    needs_confirmation: bool,
    /// The command that verifies the draw. Empty for a room without a draw.
    verify_command: String,
}

struct SharedDate {
    id: PerformanceId,
    label: String,
    is_sold_out: bool,
}

struct StateText {
    name: &'static str,
    text: String,
    is_current: bool,
}

/// The query of the waiting page.
#[derive(Debug, Deserialize)]
pub(crate) struct QueueQuery {
    /// A token from the API, to be stored in the cookie.
    token: Option<String>,
    /// Present if the page must not reload itself.
    manual: Option<String>,
    /// A promo code, to be stored in the cookie.
    code: Option<String>,
}

/// The form that joins the queue.
#[derive(Debug, Deserialize)]
pub(crate) struct JoinQueueForm {
    /// The seat page's promo code. An empty value removes the stored code, and an omitted one keeps it.
    code: Option<String>,
}

/// Shows the visitor's place, or continues to the seat map once the visitor is admitted.
pub(crate) async fn show_queue(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(query): Query<QueueQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let context = page_context.context();
    let status = room_status(app, id, None).await?;
    let code = carried_code(&headers, query.code.as_deref());
    let seats_href = seat_page_path(id, code.as_deref());
    if status.mode == RoomMode::Open {
        return Ok(redirect_to(&seats_href));
    }
    if let Some(token) = query.token {
        // A link with another person's token must not replace the visitor's place.
        let owner = CustomerKey::from_holder(page_context.hold_owner(Secret(0)));
        let is_own = Token::parse_unverified(&token).is_some_and(|token| token.owner == owner);
        let mut response = redirect_to(&queue_path(id));
        store_code(app, &headers, &mut response, (id, &status), code.as_deref());
        if is_own && let Ok((answer, status)) = enter_queue(&context, id, Some(&token)).await {
            store_place(app, &headers, &mut response, &status, &answer);
        }
        return Ok(response);
    }
    let (answer, problem) = match cookies::get(&headers, &token_cookie_name(&status)) {
        None => (None, None),
        Some(token) => match enter_queue(&context, id, Some(token)).await {
            Ok((answer, _status)) => (Some(answer), None),
            Err(problem) if is_token_unusable(&problem) => (None, Some(problem)),
            Err(problem) if problem.status().is_server_error() => return Err(problem),
            // The sale has ended, which the page shows as the room's state.
            Err(_closed) => (None, None),
        },
    };
    let mut response = if answer.as_ref().is_some_and(|answer| answer.pass.is_some()) {
        redirect_to(&seats_href)
    } else {
        let mut page = build_page(&page_context, id, &status, answer.as_ref(), problem.as_ref(), seats_href)?;
        if query.manual.is_some() {
            page.reload_seconds = 0;
        }
        // Unlike `render`, this adds no `ETag`, so the token is not cached.
        page_context.render_with_status(StatusCode::OK, &page)?
    };
    if let Some(answer) = &answer {
        store_place(app, &headers, &mut response, &status, answer);
    }
    store_code(app, &headers, &mut response, (id, &status), code.as_deref());
    Ok(response)
}

/// Joins the queue. A visitor who has a usable token keeps that place.
pub(crate) async fn join_queue(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    headers: HeaderMap,
    posted: PostedForm<JoinQueueForm>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let context = page_context.context();
    let status = room_status(app, id, None).await?;
    let mut response = redirect_to(&queue_path(id));
    let code = carried_code(&headers, posted.form.code.as_deref());
    let token = cookies::get(&headers, &token_cookie_name(&status));
    let mut entered = enter_queue(&context, id, token).await;
    if entered.as_ref().is_err_and(is_token_unusable) {
        entered = enter_queue(&context, id, None).await;
    }
    match entered {
        Ok((answer, status)) => store_place(app, &headers, &mut response, &status, &answer),
        Err(problem) if problem.status().is_server_error() => return Err(problem),
        Err(problem) if problem.code() == kinds::RATE_LIMITED.code => return Err(problem),
        Err(problem) if problem.code() == kinds::EMAIL_UNCONFIRMED.code => {
            let seats_href = seat_page_path(id, code.as_deref());
            let page = build_page(&page_context, id, &status, None, Some(&problem), seats_href)?;
            response = page_context.render_with_status(problem.status(), &page)?;
            set_cookie(app, &mut response, RETURN_COOKIE, &id.to_string(), RETURN_COOKIE_SECONDS);
        }
        // The page asks the visitor to sign in, or shows that the sale has ended.
        Err(_rejected) => {}
    }
    store_code(app, &headers, &mut response, (id, &status), code.as_deref());
    Ok(response)
}

/// Redirects a hold that got a `waiting-room` problem to the waiting page, with the place that it was given and
/// its promo code, which may be empty.
pub(crate) fn redirect_to_queue(id: PerformanceId, problem: &Problem, code: &str) -> Response {
    let token = problem.extension("token").and_then(serde_json::Value::as_str);
    let token = token.map(|token| format!("token={token}"));
    let code = parse_promo_code(code).map(|code| format!("code={}", url_encode(&code)));
    let query = token.into_iter().chain(code).collect::<Vec<_>>().join("&");
    let separator = if query.is_empty() { "" } else { "?" };
    redirect_to(&format!("{}{separator}{query}", queue_path(id)))
}

/// Redirects to the queue that asked this browser to confirm its e-mail address, if there is one.
pub(crate) fn return_to_queue(app: &App, headers: &HeaderMap) -> Option<Response> {
    let id = cookies::get(headers, RETURN_COOKIE)?.parse().ok()?;
    let mut response = redirect_to(&queue_path(id));
    set_cookie(app, &mut response, RETURN_COOKIE, "", 0);
    Some(response)
}

fn queue_path(id: PerformanceId) -> String {
    format!("/performances/{id}/queue")
}

fn seat_page_path(id: PerformanceId, code: Option<&str>) -> String {
    code.map_or_else(
        || format!("/performances/{id}"),
        |code| format!("/performances/{id}?code={}", url_encode(code)),
    )
}

/// Returns the request's promo code, or else the stored one.
fn carried_code(headers: &HeaderMap, given: Option<&str>) -> Option<String> {
    if let Some(code) = given {
        return parse_promo_code(code);
    }
    let (stored, _value) = form_urlencoded::parse(cookies::get(headers, CODE_COOKIE)?.as_bytes()).next()?;
    parse_promo_code(&stored)
}

/// Stores the promo code for as long as a token, or removes a stored one.
fn store_code(
    app: &App,
    headers: &HeaderMap,
    response: &mut Response,
    (id, status): (PerformanceId, &RoomStatus),
    code: Option<&str>,
) {
    let (value, seconds) = match code {
        Some(code) => (code, token_cookie_seconds(app, status)),
        None if cookies::get(headers, CODE_COOKIE).is_some() => ("", 0),
        None => return,
    };
    if let Some(cookie) =
        cookies::set_path_cookie_header(app, CODE_COOKIE, &url_encode(value), &queue_path(id), seconds)
    {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

fn token_cookie_seconds(app: &App, status: &RoomStatus) -> u64 {
    status.sale.opens_at_ms.saturating_sub(app.now_ms()) / 1_000 + TOKEN_COOKIE_SECONDS
}

fn token_cookie_name(status: &RoomStatus) -> String {
    format!("{TOKEN_COOKIE_PREFIX}{:x}", status.room)
}

/// Returns the names of the oldest token cookies, which must be deleted to make room for the cookie `own`.
fn surplus_token_cookies<'h>(headers: &'h HeaderMap, own: &str) -> Vec<&'h str> {
    let mut others: Vec<_> = cookies::names(headers)
        .filter(|name| name.starts_with(TOKEN_COOKIE_PREFIX) && *name != own)
        .collect();
    others.truncate((others.len() + 1).saturating_sub(TOKEN_COOKIES_MAX));
    others
}

fn is_token_unusable(problem: &Problem) -> bool {
    [kinds::QUEUE_TOKEN_EXPIRED.code, kinds::QUEUE_TOKEN_INVALID.code].contains(&problem.code())
}

fn store_place(
    app: &App,
    headers: &HeaderMap,
    response: &mut Response,
    status: &RoomStatus,
    answer: &QueueAnswer,
) {
    if status.mode == RoomMode::Open {
        return;
    }
    let seconds = token_cookie_seconds(app, status);
    let name = token_cookie_name(status);
    for surplus in surplus_token_cookies(headers, &name) {
        set_cookie(app, response, surplus, "", 0);
    }
    set_cookie(app, response, &name, &answer.token, seconds);
    if let Some(pass) = &answer.pass {
        set_cookie(app, response, &pass_cookie_name(status.room), pass, PASS_COOKIE_SECONDS);
    }
}

fn set_cookie(app: &App, response: &mut Response, name: &str, value: &str, seconds: u64) {
    if let Some(cookie) = cookies::set_cookie_header(app, name, value, seconds) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
}

fn build_page(
    page_context: &PageContext,
    id: PerformanceId,
    status: &RoomStatus,
    answer: Option<&QueueAnswer>,
    problem: Option<&Problem>,
    seats_href: String,
) -> Result<WaitingPage, Problem> {
    let app = &page_context.app;
    let texts = page_context.texts();
    let now_ms = page_context.app.now_ms();
    let showing = app.selling.performance_details(id).ok_or_else(|| Problem::not_found("performance"))?;
    let state = room_state(status, now_ms);
    let states = STATE_MESSAGES.into_iter().map(|(name, key)| StateText {
        name,
        text: texts.t(key).into_owned(),
        is_current: name == state,
    });
    let is_selling = status.sale.state == SaleState::Selling;
    let opens_in = status.sale.opens_at_ms.checked_sub(now_ms).filter(|_ms| is_selling);
    let poll_seconds = answer.map_or(0, |answer| answer.poll_seconds);
    let drawn = answer.filter(|_answer| !status.awaits_draw());
    let tickets = RoomTickets::new(&app.replica, id, status, now_ms);
    let dates = shared_dates(page_context, &showing, status, &tickets);
    Ok(WaitingPage {
        frame: page_context.performance_layout(&showing),
        id: id.to_string(),
        seats_href,
        title: title_with_formats(texts, &showing),
        when: format_start(texts, showing.performance.schedule.starts_at_ms, &showing.zone, now_ms),
        venue: format_venue(&showing),
        problem: problem.filter(|_problem| is_selling).map(ProblemView::new),
        state,
        states: states.collect(),
        is_selling,
        is_frozen: app.replica.context().spread.rooms.is_stale(id),
        awaits_draw: status.awaits_draw(),
        message: status.message.clone(),
        now_ms,
        opens_at_ms: status.sale.opens_at_ms,
        opens_in: opens_in.map_or_else(String::new, |ms| format_age(texts, Duration::from_millis(ms))),
        waiting: texts.number(status.waiting.max(u64::from(answer.is_some()))),
        available: texts.number(tickets.left),
        is_restricted: tickets.left == 0 && status.sale.free_seats > 0,
        prices: texts.price_range(tickets.prices(), showing.performance.sale.currency),
        order_fees: order_fee_notice(texts, &showing.performance),
        sold_out_categories: tickets.sold_out_categories.join(", "),
        has_sold_out_dates: dates.iter().any(|date| date.is_sold_out),
        dates,
        token: answer.map_or_else(String::new, |answer| answer.token.clone()),
        position: drawn.map_or_else(String::new, |answer| texts.number(answer.position)),
        wait: format_wait(texts, drawn.and_then(|answer| answer.wait_seconds)),
        poll_seconds,
        reload_seconds: poll_seconds.max(RELOAD_SECONDS_MIN),
        needs_account: status.settings.require_account,
        needs_confirmation: problem.is_some_and(|problem| problem.code() == kinds::EMAIL_UNCONFIRMED.code),
        verify_command: verify_command(status, answer).unwrap_or_default(),
    })
}

fn shared_dates(
    page_context: &PageContext,
    showing: &PerformanceDetails,
    status: &RoomStatus,
    tickets: &RoomTickets,
) -> Vec<SharedDate> {
    if status.performances.len() < 2 {
        return Vec::new();
    }
    let app = &page_context.app;
    let describe = |id: &PerformanceId| {
        let date = app.selling.performance_details(*id)?;
        let starts_at_ms = date.performance.schedule.starts_at_ms;
        let when = format_start(page_context.texts(), starts_at_ms, &date.zone, app.now_ms()).text;
        let label = if date.event.id == showing.event.id {
            when
        } else {
            format!("{} · {when}", date.event.facts.title)
        };
        Some(SharedDate { id: *id, label, is_sold_out: tickets.sold_out_performance_ids.contains(id) })
    };
    status.performances.iter().filter_map(describe).collect()
}

/// Rounds up to minutes, because the estimate is no more precise than that.
fn format_wait(texts: Texts, seconds: Option<u64>) -> String {
    seconds.map_or_else(String::new, |seconds| texts.count("minutes", seconds.div_ceil(60).max(1)))
}

/// Builds the command with placeholders for the values that are not known yet. The script fills in the seed.
fn verify_command(status: &RoomStatus, answer: Option<&QueueAnswer>) -> Option<String> {
    let hash = HEXLOWER.encode(&status.commitment?);
    let seed = status.seed.map_or_else(|| "SEED".to_owned(), |seed| format!("{seed:032x}"));
    let token = answer.map_or("TOKEN", |answer| answer.token.as_str());
    Some(format!("marquee onsale verify --seed-hash {hash} --seed {seed} --token={token}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_room_displaces_the_oldest_token_cookie() {
        let tokens: Vec<_> = (0..TOKEN_COOKIES_MAX).map(|room| format!("marquee_queue_{room:x}=t")).collect();
        let mut headers = HeaderMap::new();
        headers.insert(header::COOKIE, format!("marquee_guest=g; {}", tokens.join("; ")).parse().unwrap());
        assert!(surplus_token_cookies(&headers, "marquee_queue_0").is_empty());
        assert_eq!(surplus_token_cookies(&headers, "marquee_queue_ff"), ["marquee_queue_0"]);
    }
}
