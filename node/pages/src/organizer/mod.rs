//! The organizer pages under `/organizer`: venues, events, performances, sales and orders.
//!
//! Organizers see their own data, and operators see everything. Each step is a form that works without
//! JavaScript; scripts only keep figures up to date. A [`form`] is declared in Rust and rendered by one
//! template. Errors appear at their fields and input is preserved ([`filled`]). Cancellations and refunds
//! have a confirmation page that shows the people and amounts affected.
//!
//! | module | pages |
//! |---|---|
//! | [`dashboard`] | `/organizer` |
//! | [`venues`] | venues and their halls |
//! | [`office`] | a venue's clerks, scanners, branches and allotments |
//! | [`pictures`] | images of an event or venue |
//! | [`halls`] | the editors for seat maps and kills |
//! | [`events`], [`event`], [`dates`] | event forms, and an event with its performances |
//! | [`programme`] | drafts and their publication; promoted events |
//! | [`offers`], [`series`] | time, hall and sales terms of one performance or a series |
//! | [`live`] | live sales of a performance |
//! | [`orders`], [`order`], [`refunding`] | orders and refunds; support has the order pages under `/support` |
//! | [`tables`] | CSV exports of performances and orders |
//! | [`analytics`] | sales reports |
//! | [`announcing`], [`timed`] | immediate and scheduled e-mails to ticket holders |
//! | [`webhooks`] | webhook endpoints and their deliveries |
//! | [`calling_off`], [`rescheduling`] | cancelling and rescheduling a performance |
//!
//! **Architecture invariant**: like all pages, these contain no business logic. They call the same catalog
//! writer, ledger and accounting services as the API.

mod analytics;
mod announcing;
mod buyer;
mod calling_off;
mod dashboard;
mod dates;
mod document;
mod event;
mod events;
mod faults;
mod filled;
mod form;
mod halls;
mod live;
mod many;
mod offers;
mod office;
mod order;
mod orders;
mod pictures;
mod programme;
mod refunding;
mod rescheduling;
mod rights;
mod say;
mod series;
mod shown;
mod stage;
mod tables;
mod terms;
mod timed;
mod understood;
mod venues;
mod webhooks;

use marquee_http::routing::Routes;
use marquee_http::{App, routes};

/// Builds the routes of the organizer pages.
pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .on(&routes::ORGANIZER, dashboard::dashboard)
        .on(&routes::ORGANIZER_VENUES, venues::list)
        .on(&routes::ORGANIZER_VENUE_NEW, venues::blank)
        .on(&routes::ORGANIZER_VENUE_NEW_POST, venues::create)
        .on(&routes::ORGANIZER_VENUE, venues::venue)
        .on(&routes::ORGANIZER_VENUE_POST, venues::save)
        .on(&routes::ORGANIZER_VENUE_DELETION, venues::delete)
        .on(&routes::ORGANIZER_OFFICE, office::office)
        .on(&routes::ORGANIZER_VENUE_PICTURES, pictures::of_venue)
        .on(&routes::ORGANIZER_EVENT_PICTURES, pictures::of_event)
        .on(&routes::ORGANIZER_EVENT_NEW, events::blank)
        .on(&routes::ORGANIZER_EVENT_NEW_POST, events::create)
        .on(&routes::ORGANIZER_DRAFTS, events::blank)
        .on(&routes::ORGANIZER_DRAFTS_POST, events::create)
        .on(&routes::ORGANIZER_PROGRAMME, programme::show)
        .on(&routes::ORGANIZER_PROGRAMME_POST, programme::change)
        .on(&routes::ORGANIZER_EVENT, event::event)
        .on(&routes::ORGANIZER_EVENT_EDIT, events::edit)
        .on(&routes::ORGANIZER_EVENT_EDIT_POST, events::save)
        .on(&routes::ORGANIZER_EVENT_DELETION, events::delete)
        .on(&routes::ORGANIZER_EVENT_ORDERS, orders::of_event)
        .on(&routes::ORGANIZER_PERFORMANCE_NEW, offers::blank)
        .on(&routes::ORGANIZER_PERFORMANCE_NEW_POST, offers::create)
        .on(&routes::ORGANIZER_SERIES, series::blank)
        .on(&routes::ORGANIZER_SERIES_POST, series::create)
        .on(&routes::ORGANIZER_PERFORMANCE, live::live)
        .on(&routes::ORGANIZER_PERFORMANCE_EDIT, offers::edit)
        .on(&routes::ORGANIZER_PERFORMANCE_EDIT_POST, offers::save)
        .on(&routes::ORGANIZER_PERFORMANCE_DELETION, offers::delete)
        .on(&routes::ORGANIZER_PERFORMANCE_ORDERS, orders::of_performance)
        .on(&routes::ORGANIZER_PERFORMANCE_CANCELLATION, calling_off::preview)
        .on(&routes::ORGANIZER_PERFORMANCE_CANCELLATION_POST, calling_off::call_off)
        .on(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE, rescheduling::ask)
        .on(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE_POST, rescheduling::reschedule)
        .on(&routes::ORGANIZER_ANNOUNCEMENTS, announcing::ask)
        .on(&routes::ORGANIZER_ANNOUNCEMENTS_POST, announcing::write)
        .on(&routes::ORGANIZER_MESSAGES, timed::list)
        .on(&routes::ORGANIZER_MESSAGES_POST, timed::save)
        .on(&routes::ORGANIZER_EVENT_DATES_TABLE, tables::dates)
        .on(&routes::ORGANIZER_EVENT_ORDERS_TABLE, tables::orders_of_event)
        .on(&routes::ORGANIZER_PERFORMANCE_ORDERS_TABLE, tables::orders_of_performance)
        .on(&routes::ORGANIZER_ANALYTICS, analytics::analytics)
        .on(&routes::ORGANIZER_ANALYTICS_TABLE, analytics::download)
        .on(&routes::ORGANIZER_WEBHOOKS, webhooks::list)
        .on(&routes::ORGANIZER_WEBHOOKS_POST, webhooks::add)
        .on(&routes::ORGANIZER_WEBHOOK, webhooks::endpoint)
        .on(&routes::ORGANIZER_WEBHOOK_POST, webhooks::act)
        .on(&routes::ORGANIZER_ORDER_SEARCH, orders::search)
        .on(&routes::ORGANIZER_ORDER, order::order)
        .on(&routes::ORGANIZER_ORDER_REFUND, refunding::ask)
        .on(&routes::ORGANIZER_ORDER_REFUND_POST, refunding::refund)
        .on(&routes::ORGANIZER_ORDER_LETTERS, order::send_again)
        .on(&routes::ORGANIZER_ORDER_BUYER, buyer::ask)
        .on(&routes::ORGANIZER_ORDER_BUYER_POST, buyer::exchange)
        .on(&routes::SUPPORT_ORDER, order::order)
        .on(&routes::SUPPORT_ORDER_BUYER, buyer::ask)
        .on(&routes::SUPPORT_ORDER_BUYER_POST, buyer::exchange)
        .on(&routes::SUPPORT_ORDER_REFUND, refunding::ask)
        .on(&routes::SUPPORT_ORDER_REFUND_POST, refunding::refund)
        .on(&routes::SUPPORT_ORDER_LETTERS, order::send_again)
        .on(&routes::ORGANIZER_HALL_NEW, halls::blank)
        .on(&routes::ORGANIZER_HALL, halls::hall)
        .on(&routes::ORGANIZER_KILLS, halls::kills)
}
