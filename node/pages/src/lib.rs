//! The web pages: server-rendered HTML, with small ES modules for the interactive parts.
//!
//! Each feature has one folder with its pages for buyers and for staff. `site` has the code that all pages share, and
//! `back_office` the frame of the organizer pages.
//!
//! A page consists of a handler that calls the services, a *view model* (a plain struct of display strings,
//! without domain types), and a template in `templates/FEATURE/` that is compiled into the binary. Assets (`assets/`)
//! are embedded and served from URLs that contain their hash. Guests get public pages from
//! `marquee_http::caches::page_cache`; personal pages are not cached. There is no build step: the browser runs the
//! files in the folder, with their comments stripped.
//!
//! The purchase flow works without JavaScript, because every step is a form. With JavaScript, the seat map
//! replaces the best-available form, the checkout shows a countdown, and a booking with a pending payment
//! updates automatically.
//!
//! **Security.** All resources come from this node and nothing is inline (the content security policy is in
//! `marquee_http::pipeline::request_pipeline`). Forms send a CSRF token in the `csrf` field. Scripts read it from
//! `<meta name="csrf-token">` and send it in the `X-CSRF-Token` header. Cached public pages have no
//! token, and their requests are checked by origin (`marquee_http::credentials::csrf`). A form that changes state also
//! sends a random `request` value, which makes it idempotent. A handler whose own checks would reject the second
//! submission first asks `SalesService::recorded_outcome`. A guest is identified by the visitor cookie, which owns the
//! guest's holds. Access to a guest's booking comes from a cookie scoped to the booking's path, which is set when the
//! order is placed or when its `?key=` link is opened.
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
//!   `basket-continue`. On a phone, the bottom bar has `chosen-seats` and the only visible `[data-continue]`.
//!   The best available seats are described in `proposal`, with `proposal-other`. Errors appear in `notices`,
//!   along with `find-nearest`. `hint-apart` and `hint-single` warn about a selection, and `line` warns that
//!   the map is not live.
//! - Waiting room: `room[data-state]`, `room-join`, `room-position`, `room-countdown` and `room-message`.
//! - Checkout: `checkout`, `countdown`, `extend`, `release`, `pay`, and `payment-form[data-ready=true]`, which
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

mod accounting;
mod accounts;
mod back_office;
mod box_office;
mod catalog;
mod checkout;
mod customers;
mod door;
mod exchanges;
mod gift_cards;
mod holds;
mod imports;
pub mod messaging;
pub mod operations;
mod orders;
mod organizations;
mod packages;
mod payments;
mod pricing;
mod privacy;
mod refunds;
pub mod reports;
mod search;
pub mod site;
mod support;
mod tickets;
mod transfers;
mod waiting_room;
mod waitlist;
mod webhooks;

use accounting::order_documents;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::{Router, middleware};
use box_office::till;
use checkout::{basket_cookie, handlers};
use customers::{consent, email_confirmation};
use door::scanner;
use exchanges::buyer_exchange;
use gift_cards::{balance, shop};
use holds::seat_selection;
use marquee_http::credentials::{csrf, page_session};
use marquee_http::extract::PageCaller;
use marquee_http::routing::Routes;
use marquee_http::{App, routes};
use marquee_services::problem::{Problem, kinds};
use operations::{cluster, demo, setup};
use orders::booking::forms;
use orders::{booking, bookings, confirmation, remembered_bookings};
use organizations::{approvals, seller_sign_up};
use packages::{overview, renewal, seats};
use payments::bank_transfer;
use privacy::{account_deletion, guest_data, guest_erasure};
use refunds::buyer_cancellation;
use site::legal;
use tickets::{attendees, downloads, wallets};
use tower::ServiceExt;
use transfers::received_ticket;
use waiting_room::queue;
use waitlist::offers;

pub use crate::reports::seller_export;

/// Adds the pages and the fallback handlers to the routes of the API, which completes the node's router.
pub fn router(app: App, api: Router<App>) -> Router {
    let everything = api.merge(page_router(&app));
    everything.fallback(not_found).method_not_allowed_fallback(method_not_allowed).with_state(app)
}

async fn method_not_allowed(method: Method) -> Problem {
    Problem::new(kinds::METHOD_NOT_ALLOWED).detail(format!("{method} is not one of the resource's methods"))
}

/// Builds the routes for all pages and their assets.
fn page_router(app: &App) -> Router<App> {
    let pages = Routes::new(app)
        .route(&routes::PAGE_EVENTS, catalog::home::list_events)
        .route(&routes::PAGE_EVENT, catalog::event::show_event)
        .route(&routes::PAGE_STOREFRONT, catalog::home::list_events)
        .route(&routes::PAGE_STOREFRONT_SEARCH, search::show_search_results)
        .route(&routes::PAGE_STOREFRONT_TIMETABLE, catalog::venue::show_timetable)
        .route(&routes::STOREFRONT_FEED, catalog::feeds::serve_atom_feed)
        .route(&routes::STOREFRONT_CALENDAR, catalog::feeds::serve_site_calendar)
        .route(&routes::PAGE_STOREFRONT_EVENT, catalog::event::show_storefront_event)
        .route(&routes::PAGE_SEARCH, search::show_search_results)
        .route(&routes::PAGE_VENUE, catalog::venue::show_venue)
        .route(&routes::PAGE_FOLLOW, accounts::follows::set_follow_from_event)
        .route(&routes::PAGE_FOLLOWING, accounts::follows::list_follows)
        .route(&routes::PAGE_FOLLOWING_POST, accounts::follows::set_follow)
        .route(&routes::PAGE_LISTS, accounts::lists::show_own_lists)
        .route(&routes::PAGE_LISTS_POST, accounts::lists::edit_list)
        .route(&routes::PAGE_SHARED_LIST, accounts::lists::show_shared_list)
        .route(&routes::PAGE_PERSON, catalog::performer::show_performer)
        .route(&routes::PAGE_REVIEW, catalog::reviews::submit_review)
        .route(&routes::PAGE_PERFORMANCE, seat_selection::show_seat_map)
        .route(&routes::PAGE_HOLD, seat_selection::hold_best_available)
        .route(&routes::PAGE_PACKAGE, overview::show_package)
        .route(&routes::PAGE_PACKAGE_SEATS, seats::show_seats)
        .route(&routes::PAGE_PACKAGE_SEATS_POST, seats::submit_seats)
        .route(&routes::PAGE_RENEWAL, renewal::show_renewal)
        .route(&routes::PAGE_RENEWAL_POST, renewal::submit_renewal)
        .route(&routes::PAGE_QUEUE, queue::show_queue)
        .route(&routes::PAGE_QUEUE_POST, queue::join_queue)
        .route(&routes::PAGE_RETURNS, seat_selection::join_waitlist)
        .route(&routes::PAGE_WAITLIST_JOIN, offers::join)
        .route(&routes::PAGE_WAITLIST_ENTRY, offers::show_entry)
        .route(&routes::PAGE_WAITLIST_LEAVE, offers::leave)
        .route(&routes::PAGE_WAITLIST_CONFIRMATION, offers::show_confirmation)
        .route(&routes::PAGE_WAITLIST_CONFIRMATION_POST, offers::confirm)
        .route(&routes::PAGE_WAITLIST_ACCEPTANCE, offers::accept)
        .route(&routes::PAGE_CARD_BALANCE, balance::show_balance_form)
        .route(&routes::PAGE_CARD_BALANCE_POST, balance::show_balance)
        .route(&routes::PAGE_BASKET, basket_cookie::show_basket)
        .route(&routes::PAGE_CHECKOUT, handlers::show_checkout)
        .route(&routes::PAGE_CHECKOUT_POST, handlers::place_order)
        .route(&routes::PAGE_CHECKOUT_CHANGES, handlers::show_checkout)
        .route(&routes::PAGE_CHECKOUT_CHANGES_POST, handlers::change_hold)
        .route(&routes::PAGE_EXTENSION, handlers::extend_hold)
        .route(&routes::PAGE_RELEASE, handlers::release_hold)
        .route(&routes::PAGE_BOOKINGS, bookings::list_bookings)
        .route(&routes::PAGE_BOOKINGS_FORGET, remembered_bookings::forget_bookings)
        .route(&routes::PAGE_BOOKING, booking::show_booking)
        .route(&routes::PAGE_PAYMENT_RETURN, booking::return_from_payment)
        .route(&routes::PAGE_CARD_SHOP, shop::show_card_shop)
        .route(&routes::PAGE_CARD_SHOP_POST, shop::submit_cards)
        .route(&routes::PAGE_CARDS_PDF, downloads::download_cards_pdf)
        .route(&routes::PAGE_TICKETS, downloads::download_tickets_pdf)
        .route(&routes::PAGE_BOOKING_CALENDAR, downloads::download_calendar_entry)
        .route(&routes::PAGE_CANCEL, buyer_cancellation::show_cancellation)
        .route(&routes::PAGE_CANCEL_POST, buyer_cancellation::cancel_tickets)
        .route(&routes::PAGE_EXCHANGE, buyer_exchange::show_exchange)
        .route(&routes::PAGE_EXCHANGE_POST, buyer_exchange::start_exchange)
        .route(&routes::PAGE_BOOKING_ERASURE, guest_erasure::review_booking_erasure)
        .route(&routes::PAGE_BOOKING_ERASURE_POST, guest_erasure::erase_booking)
        .route(&routes::PAGE_CONFIRM_EMAIL, email_confirmation::show_code_form)
        .route(&routes::PAGE_CONFIRM_EMAIL_POST, email_confirmation::submit_code)
        .route(&routes::PAGE_ATTENDEES, attendees::show_names_form)
        .route(&routes::PAGE_ATTENDEES_POST, attendees::submit_names)
        .route(&routes::PAGE_DOCUMENTS_POST, order_documents::request_document)
        .route(&routes::PAGE_DOCUMENT_PDF, order_documents::download_document)
        .route(&routes::PAGE_DOCUMENTS_PDF, order_documents::download_purchase_documents)
        .route(&routes::PAGE_TICKET_ERASURE, guest_erasure::review_ticket_erasure)
        .route(&routes::PAGE_TICKET_ERASURE_POST, guest_erasure::erase_ticket)
        .route(&routes::PAGE_EMAIL_CORRECTION, confirmation::correct_email)
        .route(&routes::PAGE_BOOKING_QUESTION, support::conversations::ask_about_booking)
        .route(&routes::PAGE_COMING, forms::confirm_attendance)
        .route(&routes::PAGE_WITHDRAWAL, bank_transfer::withdraw_order)
        .route(&routes::PAGE_CONSENT_WITHDRAWAL, consent::withdraw_consent)
        .route(&routes::PAGE_TRANSFER, forms::start_transfer)
        .route(&routes::PAGE_CALL_BACK, forms::cancel_transfer)
        .route(&routes::PAGE_TICKET, received_ticket::show_ticket)
        .route(&routes::PAGE_TICKET_PDF, received_ticket::download_pdf)
        .route(&routes::PAGE_TICKET_WALLET, wallets::add_from_ticket_page)
        .route(&routes::PAGE_BOOKING_WALLET, wallets::add_from_booking_page)
        .route(&routes::PAGE_TICKET_CALENDAR, received_ticket::download_calendar_entry)
        .route(&routes::PAGE_TICKET_ACCEPTANCE, received_ticket::accept_transfer)
        .route(&routes::PAGE_TICKET_TRANSFER, received_ticket::start_transfer)
        .route(&routes::PAGE_TICKET_CALL_BACK, received_ticket::cancel_transfer)
        .route(&routes::PAGE_SIGN_IN, accounts::sessions::show_sign_in)
        .route(&routes::PAGE_SIGN_IN_POST, accounts::sessions::sign_in)
        .route(&routes::PAGE_SIGN_IN_CODE, accounts::sessions::finish_sign_in)
        .route(&routes::PAGE_SIGN_IN_RETURN, accounts::buyer_sessions::finish)
        .route(&routes::PAGE_CONTINUE, accounts::buyer_sessions::show_confirmation)
        .route(&routes::PAGE_CONTINUE_POST, accounts::buyer_sessions::confirm)
        .route(&routes::PAGE_SIGN_UP, accounts::sessions::show_sign_up)
        .route(&routes::PAGE_SIGN_UP_POST, accounts::sessions::sign_up)
        .route(&routes::PAGE_FORGOTTEN, accounts::recovery::show_forgot_password)
        .route(&routes::PAGE_FORGOTTEN_POST, accounts::recovery::send_password_reset)
        .route(&routes::PAGE_NEW_PASSWORD, accounts::recovery::show_new_password)
        .route(&routes::PAGE_NEW_PASSWORD_POST, accounts::recovery::set_new_password)
        .route(&routes::PAGE_FIND_BOOKINGS, accounts::recovery::show_find_bookings)
        .route(&routes::PAGE_FIND_BOOKINGS_POST, accounts::recovery::send_booking_links)
        .route(&routes::PAGE_PERSONAL_DATA, accounts::recovery::show_personal_data_form)
        .route(&routes::PAGE_PERSONAL_DATA_POST, accounts::recovery::send_personal_data_link)
        .route(&routes::PAGE_GUEST_DATA, guest_data::show_data)
        .route(&routes::PAGE_GUEST_DATA_POST, guest_data::erase_data)
        .route(&routes::PAGE_GUEST_EXPORT, guest_data::download_data)
        .route(&routes::PAGE_LANGUAGE, site::languages::set_language)
        .route(&routes::PAGE_SIGN_OUT, accounts::sessions::sign_out)
        .route(&routes::PAGE_ACCOUNT, accounts::profile::show_account)
        .route(&routes::PAGE_ACCOUNT_POST, accounts::profile::save_profile)
        .route(&routes::PAGE_ACCOUNT_SESSIONS, accounts::profile::end_sessions)
        .route(&routes::PAGE_EXPORT, accounts::profile::export_account_data)
        .route(&routes::PAGE_PASSWORD, accounts::profile::change_password)
        .route(&routes::PAGE_TWO_FACTOR, accounts::second_factor::show_settings)
        .route(&routes::PAGE_TWO_FACTOR_POST, accounts::second_factor::change_settings)
        .route(&routes::PAGE_DELETION, accounts::profile::delete_account)
        .route(&routes::PAGE_ACCOUNT_DELETED, account_deletion::confirm_deletion)
        .route(&routes::PAGE_ADDRESS, accounts::email_change::change_email)
        .route(&routes::PAGE_ADDRESS_EMAIL, accounts::email_change::resend_verification)
        .route(&routes::PAGE_PROOF, accounts::email_change::show_verify_email)
        .route(&routes::PAGE_PROOF_POST, accounts::email_change::verify_email)
        .route(&routes::PAGE_KEEP_ADDRESS, accounts::email_change::show_restore_email)
        .route(&routes::PAGE_KEEP_ADDRESS_POST, accounts::email_change::restore_email)
        .route(&routes::PAGE_NOTIFICATIONS, messaging::notifications::list_notifications)
        .route(&routes::PAGE_NOTIFICATIONS_READ, messaging::notifications::mark_read)
        .route(&routes::PAGE_NOTIFICATION_CHOICES, messaging::notifications::save_email_preferences)
        .route(&routes::PAGE_PREFERENCES, messaging::preferences::show_preferences)
        .route(&routes::PAGE_PREFERENCES_POST, messaging::preferences::save_preferences)
        .route(&routes::PAGE_PHONE, messaging::preferences::send_verification_code)
        .route(&routes::PAGE_PHONE_PROOF, messaging::preferences::verify_phone_number)
        .route(&routes::PAGE_PHONE_REMOVAL, messaging::preferences::remove_phone_number)
        .route(&routes::PAGE_UNSUBSCRIBE, messaging::unsubscribe::show_unsubscribe)
        .route(&routes::PAGE_UNSUBSCRIBE_POST, messaging::unsubscribe::submit_unsubscribe)
        .route(&routes::PAGE_PREVIEW, catalog::preview::show_draft_preview)
        .route(&routes::PAGE_DOOR, scanner::show_scanner)
        .route(&routes::PAGE_HELP, support::help_center::show_help)
        .route(&routes::PAGE_TERMS, legal::show_terms)
        .route(&routes::PAGE_PRIVACY, legal::show_privacy_policy)
        .route(&routes::PAGE_IMPRINT, legal::show_imprint)
        .route(&routes::PAGE_SELLER, legal::show_organization)
        .route(&routes::PAGE_HELP_ARTICLE, support::help_center::show_article)
        .route(&routes::PAGE_BOOKING_EMAILS, support::help_center::resend_tickets)
        .route(&routes::PAGE_CONVERSATIONS, support::conversations::list_conversations)
        .route(&routes::PAGE_CONVERSATION_NEW, support::conversations::show_new_conversation)
        .route(&routes::PAGE_CONVERSATION_NEW_POST, support::conversations::open_conversation)
        .route(&routes::PAGE_CONVERSATION, support::conversations::show_conversation)
        .route(&routes::PAGE_CONVERSATION_POST, support::conversations::reply_or_close)
        .merge(support::router(app))
        .route(&routes::PAGE_SELL, seller_sign_up::show_sign_up)
        .route(&routes::PAGE_SELL_POST, seller_sign_up::create_organization)
        .route(&routes::OPERATOR_ORGANIZATIONS, approvals::list_organizations)
        .route(&routes::OPERATOR_ORGANIZATIONS_POST, approvals::change_organization)
        .route(&routes::PAGE_OPERATOR, cluster::show_cluster_status)
        .route(&routes::OPERATOR_SETUP, setup::show_checklist)
        .route(&routes::OPERATOR_SITE, operations::site::show_site)
        .route(&routes::OPERATOR_SITE_POST, operations::site::save_site)
        .route(&routes::SETUP_COMPANY, operations::setup_forms::show_step)
        .route(&routes::SETUP_COMPANY_POST, operations::setup_forms::save_step)
        .route(&routes::SETUP_EMAIL, operations::setup_forms::show_step)
        .route(&routes::SETUP_EMAIL_POST, operations::setup_forms::save_step)
        .route(&routes::SETUP_PAYMENTS, operations::setup_forms::show_step)
        .route(&routes::SETUP_PAYMENTS_POST, operations::setup_forms::save_step)
        .route(&routes::SETUP_ARCHIVE, operations::setup_forms::show_step)
        .route(&routes::SETUP_ARCHIVE_POST, operations::setup_forms::save_step)
        .route(&routes::SETUP_SELLER, operations::setup_forms::show_step)
        .route(&routes::SETUP_SELLER_POST, operations::setup_forms::save_step)
        .route(&routes::SETUP_TEST_EMAIL_POST, operations::setup_forms::send_test_email)
        .route(&routes::PAGE_CLUSTER, cluster::show_cluster_status)
        .route(&routes::PAGE_SELF_REPAIR_POST, cluster::update_self_repair)
        .route(&routes::OPERATOR_RECOVERY_FILE, operations::recovery_file::show_recovery_file)
        .route(&routes::OPERATOR_RECOVERY_FILE_POST, operations::recovery_file::download_recovery_file)
        .route(&routes::PAGE_STYLE_GUIDE, site::style_guide::show_style_guide)
        .route(&routes::PAGE_DEMO, demo::show_tour)
        .route(&routes::PAGE_DEMO_POST, demo::outage::switch_link)
        .route(&routes::PAGE_SESSION, refresh_session)
        .merge(back_office::router(app));
    let others = Routes::new(app)
        .route(&routes::PAGE_TILL, till::show_till)
        .route(&routes::EMBED_SCRIPT, catalog::embed::serve_embed_script)
        .route(&routes::EMBED_VENUE, catalog::embed::show_embedded_schedule)
        .route(&routes::ASSET, site::assets::serve_asset)
        .route(&routes::SWITCH_WORKER, site::assets::serve_failover_worker)
        .route(&routes::DOOR_WORKER, scanner::serve_scanner_worker)
        .route(&routes::CALENDAR, catalog::feeds::serve_site_calendar)
        .route(&routes::EVENT_CALENDAR, catalog::feeds::serve_event_calendar)
        .route(&routes::EVENT_POSTER, catalog::feeds::artwork::event_poster)
        .route(&routes::EVENT_BACKDROP, catalog::feeds::artwork::event_backdrop)
        .route(&routes::VENUE_BACKDROP, catalog::feeds::artwork::venue_backdrop)
        .route(&routes::EVENT_IMAGE, catalog::feeds::serve_event_image)
        .route(&routes::SITE_IMAGE, catalog::feeds::serve_site_image)
        .route(&routes::FEED, catalog::feeds::serve_atom_feed)
        .route(&routes::SITEMAP, catalog::feeds::serve_sitemap_index)
        .route(&routes::SITEMAP_PART, catalog::feeds::serve_sitemap_part)
        .route(&routes::SITEMAP_PART_FORMER, catalog::feeds::serve_sitemap_part)
        .route(&routes::ROBOTS, catalog::feeds::serve_robots_txt);
    with_page_middleware(pages.into_parts().0, app).merge(others.into_parts().0)
}

/// Adds the middleware that identifies the browser as a session or a guest and renders problems as error
/// pages.
fn with_page_middleware(pages: Router<App>, app: &App) -> Router<App> {
    pages
        .layer(middleware::from_fn_with_state(app.clone(), site::error_pages::render_error_pages))
        .layer(middleware::from_fn_with_state(app.clone(), page_session::session_middleware))
}

/// Handles unknown paths: browsers get an error page, API clients a problem document.
async fn not_found(State(app): State<App>, request: Request) -> Response {
    if request.method().is_safe()
        && let Some(target) = without_trailing_slash(request.uri())
    {
        return Redirect::permanent(&target).into_response();
    }
    let nothing = || async { Problem::new(kinds::NOT_FOUND) };
    let accept = request.headers().get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    let is_browser = accept.is_some_and(|accept| accept.contains("text/html"));
    if !is_browser || request.uri().path().starts_with("/v1/") {
        return nothing().await.into_response();
    }
    let page = with_page_middleware(Router::new().fallback(nothing), &app).with_state(app);
    page.oneshot(request).await.into_response()
}

/// Returns a page's URL without its trailing slashes, or `None` if it needs no redirect.
fn without_trailing_slash(uri: &Uri) -> Option<String> {
    let path = uri.path().strip_suffix('/')?.trim_end_matches('/');
    // Browsers read a second slash or a backslash as the start of another host's name.
    let is_local = path.strip_prefix('/')?.starts_with(|first: char| first.is_ascii_alphanumeric());
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    (is_local && !uri.path().starts_with("/v1/")).then(|| format!("{path}{query}"))
}

/// Refreshes the session. A script whose access token has expired calls this route, and the session
/// middleware renews the token. The response has no body. A header carries the CSRF token, because the
/// point-of-sale page does not embed one. Scripts on public pages call the route to get a guest cookie.
async fn refresh_session(State(app): State<App>, caller: PageCaller) -> Response {
    let token = [(csrf::HEADER, csrf::token(&app, &caller))];
    (StatusCode::NO_CONTENT, [(header::CACHE_CONTROL, "no-store")], token).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trailing_slash_redirects_only_to_local_pages() {
        let target = |url: &'static str| without_trailing_slash(&Uri::from_static(url));
        assert_eq!(target("/s/lantern//?code=A").as_deref(), Some("/s/lantern?code=A"));
        for url in ["/", "/s/lantern", "/v1/events/", "//example.org/", "/\\example.org/"] {
            assert_eq!(target(url), None, "{url}");
        }
    }
}
