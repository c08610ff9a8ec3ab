//! Pages for support agents under `/support`: the queue, a conversation with its booking, and canned replies.
//!
//! Support staff see all conversations; organizers see those about bookings for their events. Bookings are
//! changed on the order page, which records who made each change and why.

mod desk;
mod queue;

use marquee_http::routing::Routes;
use marquee_http::{App, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .on(&routes::PAGE_SUPPORT, queue::queue)
        .on(&routes::PAGE_SUPPORT_CONVERSATION, desk::conversation)
        .on(&routes::PAGE_SUPPORT_CONVERSATION_POST, desk::act)
}
