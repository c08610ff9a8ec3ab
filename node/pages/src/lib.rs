//! The web pages: server-rendered HTML, with small ES modules for the interactive parts.
//!
//! A page consists of a handler that calls the services, a *view model* (a plain struct of display strings,
//! without domain types), and a template in `templates/` that is compiled into the binary. Assets (`assets/`)
//! are embedded and served from URLs that contain their hash. Public pages have an `ETag` and are revalidated
//! (`304`); personal pages are not cached. There is no build step: the browser runs the files in the folder,
//! with their comments stripped.
//!
//! The purchase flow works without JavaScript, because every step is a form. With JavaScript, the seat map
//! replaces the best-available form, the checkout shows a countdown, and a booking with a pending payment
//! updates automatically.
//!
//! **Security.** All resources come from this node and nothing is inline (the content security policy is in
//! `http::front`). Forms send a CSRF token in the `csrf` field. Scripts read it from
//! `<meta name="csrf-token">` and send it in the `X-CSRF-Token` header. A form that changes state also sends
//! a random `request` value, which makes it idempotent. A guest is identified by the visitor cookie, which
//! owns the guest's holds. Access to a guest's booking comes from a cookie scoped to the booking's path,
//! which is set when the order is placed or when its `?key=` link is opened.
//!
//! **Languages.** A page uses the language selected in its footer, or else the first supported language that
//! the browser accepts (see `marquee_texts`). Templates contain no text; they call `frame.t("key")`.
//!
//! **Failover.** Pages know the other nodes of the cluster (`assets/nodes.js`). If this node fails, scripts
//! retry on the next one, and a service worker (`assets/switch-worker.js`) redirects the next navigation
//! there. `nodes.js` describes the effect on sessions. A standalone node uses neither script.
//!
//! **Hooks for browser tests.** Elements used by tests have a `data-testid`:
//!
//! - Seat page: `seat-page` gets `data-ready="true"` once the map is shown, and its `data-seq` increases with
//!   every change received. `live` has `data-state` (`waiting`, `live`, `reset`). Select seats with the
//!   `[data-seat-id]` checkboxes in `seat-list` (first open the `<details>` of the section and the row) or on
//!   `seat-map-canvas`. The selection appears in `basket-seat[data-seat-id]`, `basket-total` and
//!   `basket-continue`. Errors appear in `notices`, along with `proposal-take`, `proposal-other` and
//!   `find-nearest`. `hint-apart` and `hint-single` warn about a selection, and `line` warns that the map is
//!   not live.
//! - Checkout: `checkout`, `countdown`, `extend`, `release`, `pay`, and `payment-form[data-ready]`, which
//!   contains the gateway's iframe.
//! - Booking: `order-status[data-status]`, `payment-pending`, `next-step`,
//!   `ticket[data-ticket-id][data-status]`, `qr`, `cancel-link`, `cancel-review`, `refund-total`,
//!   `cancel-confirm` and `refund[data-status]`.
//! - Transfers: a transferable ticket has `give`, and a pending transfer has `offer` with `offer-link`,
//!   `copy-link` and `call-back`. `whose` names the holder. The recipient sees `offered-ticket` and `accept`,
//!   and after accepting, `ticket-status[data-status]` and `given-by`.
//! - Seat map editor: `editor[data-ready][data-hall][data-version]`. Hall elements are
//!   `tree-thing[data-kind]`, validation errors are `problem[data-key]`, and `saved[data-state]` shows
//!   whether all changes are saved.
//! - Failover: a visitor redirected from a failed node sees `moved`.
//! - Errors: `problem[data-code]` within a page, and `error-page[data-code]` for an error page.
//!
//! **Architecture invariant**: pages contain no business logic; they call the same services as the API.

mod account;
mod account_letters;
mod addresses;
mod articles;
mod assets;
mod billboard;
mod booking;
mod bookings;
mod by_mail;
mod cancelling;
mod card;
mod checkout;
mod cluster;
mod conversations;
mod dispute_letters;
mod door;
mod embedding;
mod event;
mod events;
mod figure;
mod following;
mod help;
mod helpers;
mod languages;
pub mod letters;
mod lists;
mod notifications;
mod optional_letters;
mod organizer;
mod outlets;
mod passing;
mod performance;
mod person;
mod preferences;
mod preview;
mod printed;
mod problems;
mod question_letters;
mod reviewing;
mod searching;
pub mod seller;
pub mod sheets;
mod short_messages;
mod signing_in;
mod style_guide;
mod support;
#[cfg(test)]
mod texts_complete;
mod ticket;
mod ticket_letters;
mod till;
mod unsubscribing;
mod venue;
mod visit;
mod wallets;
mod words;

use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Router, middleware};
use marquee_http::extract::PageCaller;
use marquee_http::routing::Routes;
use marquee_http::{App, Problem, csrf, kinds, page_session, routes};
use tower::ServiceExt;

/// Builds the node's complete router: the API, the pages and the fallback handlers.
///
/// # Errors
/// Fails if the OpenAPI document cannot be serialized, which the tests would catch.
pub fn router(app: App) -> Result<Router, serde_json::Error> {
    let everything = marquee_http::router::router(&app)?.merge(pages(&app));
    Ok(everything.fallback(not_found).method_not_allowed_fallback(method_not_allowed).with_state(app))
}

async fn method_not_allowed(method: Method) -> Problem {
    Problem::new(kinds::METHOD_NOT_ALLOWED).detail(format!("{method} is not one of the resource's methods"))
}

/// Builds the routes for all pages and their assets.
fn pages(app: &App) -> Router<App> {
    let pages = Routes::new(app)
        .on(&routes::PAGE_EVENTS, events::list)
        .on(&routes::PAGE_EVENT, event::event)
        .on(&routes::PAGE_SEARCH, searching::search)
        .on(&routes::PAGE_VENUE, venue::venue)
        .on(&routes::PAGE_FOLLOW, following::follow_at_event)
        .on(&routes::PAGE_FOLLOWING, following::list)
        .on(&routes::PAGE_FOLLOWING_POST, following::follow)
        .on(&routes::PAGE_LISTS, lists::own)
        .on(&routes::PAGE_LISTS_POST, lists::edit)
        .on(&routes::PAGE_SHARED_LIST, lists::shared)
        .on(&routes::PAGE_PERSON, person::person)
        .on(&routes::PAGE_REVIEW, reviewing::review)
        .on(&routes::PAGE_PERFORMANCE, performance::seats)
        .on(&routes::PAGE_HOLD, performance::hold)
        .on(&routes::PAGE_RETURNS, performance::ask_for_returns)
        .on(&routes::PAGE_CHECKOUT, checkout::checkout)
        .on(&routes::PAGE_CHECKOUT_POST, checkout::pay)
        .on(&routes::PAGE_EXTENSION, checkout::extend)
        .on(&routes::PAGE_RELEASE, checkout::release)
        .on(&routes::PAGE_BOOKINGS, bookings::list)
        .on(&routes::PAGE_BOOKING, booking::booking)
        .on(&routes::PAGE_TICKETS, printed::tickets)
        .on(&routes::PAGE_BOOKING_CALENDAR, printed::entry)
        .on(&routes::PAGE_CANCEL, cancelling::choose)
        .on(&routes::PAGE_CANCEL_POST, cancelling::cancel)
        .on(&routes::PAGE_COMING, booking::come)
        .on(&routes::PAGE_TRANSFER, booking::transfer)
        .on(&routes::PAGE_CALL_BACK, booking::call_back)
        .on(&routes::PAGE_TICKET, ticket::ticket)
        .on(&routes::PAGE_TICKET_PDF, ticket::pdf)
        .on(&routes::PAGE_TICKET_WALLET, wallets::of_ticket)
        .on(&routes::PAGE_BOOKING_WALLET, wallets::of_booking)
        .on(&routes::PAGE_TICKET_CALENDAR, ticket::entry)
        .on(&routes::PAGE_TICKET_ACCEPTANCE, ticket::accept)
        .on(&routes::PAGE_TICKET_TRANSFER, ticket::transfer)
        .on(&routes::PAGE_TICKET_CALL_BACK, ticket::call_back)
        .on(&routes::PAGE_SIGN_IN, signing_in::sign_in_page)
        .on(&routes::PAGE_SIGN_IN_POST, signing_in::sign_in)
        .on(&routes::PAGE_SIGN_UP, signing_in::sign_up_page)
        .on(&routes::PAGE_SIGN_UP_POST, signing_in::sign_up)
        .on(&routes::PAGE_FORGOTTEN, by_mail::forgotten)
        .on(&routes::PAGE_FORGOTTEN_POST, by_mail::remind)
        .on(&routes::PAGE_NEW_PASSWORD, by_mail::new_password)
        .on(&routes::PAGE_NEW_PASSWORD_POST, by_mail::choose)
        .on(&routes::PAGE_FIND_BOOKINGS, by_mail::lost)
        .on(&routes::PAGE_FIND_BOOKINGS_POST, by_mail::find)
        .on(&routes::PAGE_LANGUAGE, languages::choose)
        .on(&routes::PAGE_SIGN_OUT, signing_in::sign_out)
        .on(&routes::PAGE_ACCOUNT, account::account)
        .on(&routes::PAGE_ACCOUNT_POST, account::save)
        .on(&routes::PAGE_ACCOUNT_SESSIONS, account::end_sessions)
        .on(&routes::PAGE_EXPORT, account::export)
        .on(&routes::PAGE_PASSWORD, account::change_password)
        .on(&routes::PAGE_DELETION, account::delete)
        .on(&routes::PAGE_ADDRESS, addresses::change)
        .on(&routes::PAGE_ADDRESS_LETTER, addresses::write_again)
        .on(&routes::PAGE_PROOF, addresses::ask)
        .on(&routes::PAGE_PROOF_POST, addresses::prove)
        .on(&routes::PAGE_KEEP_ADDRESS, addresses::still_there)
        .on(&routes::PAGE_KEEP_ADDRESS_POST, addresses::keep)
        .on(&routes::PAGE_NOTIFICATIONS, notifications::list)
        .on(&routes::PAGE_NOTIFICATIONS_READ, notifications::read)
        .on(&routes::PAGE_NOTIFICATION_CHOICES, notifications::choose)
        .on(&routes::PAGE_PREFERENCES, preferences::show)
        .on(&routes::PAGE_PREFERENCES_POST, preferences::choose)
        .on(&routes::PAGE_PHONE, preferences::send_code)
        .on(&routes::PAGE_PHONE_PROOF, preferences::prove)
        .on(&routes::PAGE_PHONE_REMOVAL, preferences::remove)
        .on(&routes::PAGE_LETTERS, unsubscribing::ask)
        .on(&routes::PAGE_LETTERS_POST, unsubscribing::choose)
        .on(&routes::PAGE_PREVIEW, preview::preview)
        .on(&routes::PAGE_DOOR, door::door)
        .on(&routes::PAGE_HELP, help::help)
        .on(&routes::PAGE_TERMS, seller::terms)
        .on(&routes::PAGE_PRIVACY, seller::privacy)
        .on(&routes::PAGE_IMPRINT, seller::imprint)
        .on(&routes::PAGE_HELP_ARTICLE, help::article)
        .on(&routes::PAGE_BOOKING_LETTERS, help::send_again)
        .on(&routes::PAGE_CONVERSATIONS, conversations::list)
        .on(&routes::PAGE_CONVERSATION_NEW, conversations::blank)
        .on(&routes::PAGE_CONVERSATION_NEW_POST, conversations::begin)
        .on(&routes::PAGE_CONVERSATION, conversations::conversation)
        .on(&routes::PAGE_CONVERSATION_POST, conversations::say)
        .merge(support::router(app))
        .on(&routes::PAGE_CLUSTER, cluster::cluster)
        .on(&routes::PAGE_STYLE_GUIDE, style_guide::style_guide)
        .on(&routes::PAGE_SESSION, keep_going)
        .merge(organizer::router(app));
    let others = Routes::new(app)
        .on(&routes::PAGE_TILL, till::till)
        .on(&routes::EMBED_SCRIPT, embedding::script)
        .on(&routes::EMBED_VENUE, embedding::venue)
        .on(&routes::ASSET, assets::asset)
        .on(&routes::SWITCH_WORKER, assets::switch_worker)
        .on(&routes::DOOR_WORKER, door::worker)
        .on(&routes::CALENDAR, outlets::calendar)
        .on(&routes::EVENT_CALENDAR, outlets::event_calendar)
        .on(&routes::EVENT_POSTER, outlets::art::event_poster)
        .on(&routes::EVENT_BACKDROP, outlets::art::event_backdrop)
        .on(&routes::VENUE_BACKDROP, outlets::art::venue_backdrop)
        .on(&routes::EVENT_PICTURE, outlets::event_picture)
        .on(&routes::SITE_PICTURE, outlets::site_picture)
        .on(&routes::FEED, outlets::feed)
        .on(&routes::SITEMAP, outlets::sitemap)
        .on(&routes::SITEMAP_PART, outlets::sitemap_part)
        .on(&routes::SITEMAP_PART_FORMER, outlets::sitemap_part)
        .on(&routes::ROBOTS, outlets::robots);
    layered(pages.split().0, app).merge(others.split().0)
}

/// Adds the middleware that identifies the browser as a session or a guest and renders problems as error
/// pages.
fn layered(pages: Router<App>, app: &App) -> Router<App> {
    pages
        .layer(middleware::from_fn_with_state(app.clone(), problems::as_pages))
        .layer(middleware::from_fn_with_state(app.clone(), page_session::keep))
}

/// Handles unknown paths: browsers get an error page, API clients a problem document.
async fn not_found(State(app): State<App>, request: Request) -> Response {
    let nothing = || async { Problem::new(kinds::NOT_FOUND) };
    let accept = request.headers().get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    let is_browser = accept.is_some_and(|accept| accept.contains("text/html"));
    if !is_browser || request.uri().path().starts_with("/v1/") {
        return nothing().await.into_response();
    }
    let page = layered(Router::new().fallback(nothing), &app).with_state(app);
    page.oneshot(request).await.into_response()
}

/// Refreshes the session. A script whose access token has expired calls this route, and the session
/// middleware renews the token. The response has no body. A header carries the CSRF token, because the
/// point-of-sale page does not embed one.
async fn keep_going(State(app): State<App>, caller: PageCaller) -> Response {
    let token = [(csrf::HEADER, csrf::token(&app, &caller))];
    (StatusCode::NO_CONTENT, [(header::CACHE_CONTROL, "no-store")], token).into_response()
}
