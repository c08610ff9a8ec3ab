//! The web pages: server-rendered HTML, with small ES modules where something moves.
//!
//! A page is a handler that asks the services, a plain struct of what is shown (a *view model*: texts, no domain types),
//! and a template in `templates/` that is compiled into the binary. Assets (`assets/`) are embedded and served under an
//! address with their hash. What anybody may see has a tag and is asked for again (`304`); what is somebody's own is not kept.
//! There is no build step: what is in the folder is what the browser runs, without its comments.
//!
//! The main path works without JavaScript: every step is a form. With it, the seat map replaces the best-available form,
//! the checkout counts down, and a booking whose payment is under way changes by itself.
//!
//! **Trust.** Everything comes from this node and nothing is inline (the policy stands in `http::front`). Forms carry a
//! token in the field `csrf`, scripts in the header `X-CSRF-Token`, read from `<meta name="csrf-token">`. A form that
//! changes something also carries a random `request`: sent twice, it is carried out once. A guest's browser is known by
//! the visitor's cookie, for which holds are made; the right to a guest's booking is a cookie of the booking's own
//! address, set when it is placed, or by its link with `?key=`.
//!
//! **Languages.** A page is in the language that its browser chose below it, or accepts first of those that there are (see
//! `marquee_texts`). Templates have no text of their own: they say `frame.t("key")`. What operators see is English.
//!
//! **When the node dies.** Pages know the cluster's other nodes (`assets/nodes.js`): scripts ask the next one, and a service
//! worker (`assets/switch-worker.js`) sends the browser there when it goes to another page. What that means for sessions
//! stands in `nodes.js`. A node without siblings serves neither.
//!
//! **Hooks for browser tests.** Elements that a test wants carry `data-testid`. The seat page says `data-ready="true"` on
//! `seat-page` once the map is shown, and `data-seq` grows with every change that arrived; `live` has `data-state`
//! (`waiting`, `live`, `reset`). Seats are picked by the checkboxes `[data-seat-id]` in `seat-list` (open the `<details>`
//! of section and row first) or on `seat-map-canvas`. What was chosen is `basket-seat[data-seat-id]`, `basket-total` and
//! `basket-continue`; what went wrong is in `notices`, where `proposal-take`, `proposal-other` and `find-nearest` stand too;
//! `hint-apart` and `hint-single` say what may be wrong with a choice, `line` that the map is not live. The checkout has `checkout`, `countdown`, `extend`, `release`,
//! `pay` and `payment-form[data-ready]`, within which the gateway has a frame; a booking has `order-status[data-status]`, `payment-pending`, `next-step`,
//! `ticket[data-ticket-id][data-status]`, `qr`, `cancel-link`, `cancel-review`, `refund-total`, `cancel-confirm` and
//! `refund[data-status]`. A ticket that can be given away has `give`; on offer it has `offer` with `offer-link`, `copy-link`
//! and `call-back`; `whose` says who has it. Who follows the link sees `offered-ticket` and `accept`; whose it is then,
//! `ticket-status[data-status]` and `given-by`. The seat map editor has `editor[data-ready][data-hall][data-version]`; things of the hall are
//! `tree-thing[data-kind]`, what is wrong is `problem[data-key]`, and `saved[data-state]` says whether all is saved. Who
//! was sent on from a node that died sees `moved`. A refusal is `problem[data-code]` within a page, `error-page[data-code]`
//! as a page.
//!
//! **Architecture invariant**: pages decide nothing; they ask the same services as the API.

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

/// Everything that a node serves: the API, the pages, and what answers where nothing is.
///
/// # Errors
/// When the API's documentation cannot be written, which a test would notice.
pub fn router(app: App) -> Result<Router, serde_json::Error> {
    let everything = marquee_http::router::router(&app)?.merge(pages(&app));
    Ok(everything.fallback(not_found).method_not_allowed_fallback(method_not_allowed).with_state(app))
}

async fn method_not_allowed(method: Method) -> Problem {
    Problem::new(kinds::METHOD_NOT_ALLOWED).detail(format!("{method} is not one of the resource's methods"))
}

/// All pages, and their assets.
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

/// Behind these layers a browser has a session or is a known guest, and problems are answered as pages.
fn layered(pages: Router<App>, app: &App) -> Router<App> {
    pages
        .layer(middleware::from_fn_with_state(app.clone(), problems::as_pages))
        .layer(middleware::from_fn_with_state(app.clone(), page_session::keep))
}

/// What answers where there is nothing: a page for browsers, a problem document for programs.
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

/// Answers nothing: a script that was told that its access token has expired asks for this, and the layer before the
/// pages exchanges it. The form token is for the till, whose page has none.
async fn keep_going(State(app): State<App>, caller: PageCaller) -> Response {
    let token = [(csrf::HEADER, csrf::token(&app, &caller))];
    (StatusCode::NO_CONTENT, [(header::CACHE_CONTROL, "no-store")], token).into_response()
}
