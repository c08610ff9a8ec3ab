//! The organizer's pages, under `/organizer`: venues, events and their dates, what they sell, and who bought.
//!
//! They are for accounts with the organizer's role, who see what is theirs, and for operators, who see everything. Each
//! step is a form that works without scripts; scripts only keep numbers live. A [`form`] is described in Rust and shown
//! by one template; what is wrong with it stands at its fields, and what was typed stays ([`filled`]). Before something is called off
//! or paid back, a page says who is affected and with how much money; the button stands there.
//!
//! | module | pages |
//! |---|---|
//! | [`dashboard`] | `/organizer` |
//! | [`venues`] | venues, with their halls |
//! | [`office`] | a venue's clerks, scanners, branches and allotments |
//! | [`pictures`] | an event's or a venue's pictures |
//! | [`halls`] | the editor of seat maps, and of kills |
//! | [`events`], [`event`], [`dates`] | events, and one event with its dates |
//! | [`programme`] | drafts and their publication; promoted events |
//! | [`offers`], [`series`] | a performance, or many at once: when, where, on which terms |
//! | [`live`] | what a performance sells just now |
//! | [`orders`], [`order`], [`refunding`] | who bought, and money that goes back; an order also for support, under `/support` |
//! | [`tables`] | dates, and who bought, as files |
//! | [`analytics`] | how sales went |
//! | [`announcing`], [`timed`] | what ticket holders are written, at once or at a set time |
//! | [`webhooks`] | programs that hear of their sales |
//! | [`calling_off`], [`rescheduling`] | a performance that does not take place, or at another time |
//!
//! **Architecture invariant**: as everywhere in the pages, nothing is decided here: the catalog's writer, the ledger and
//! the books are asked, which the API asks too.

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

/// The organizer's pages.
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
