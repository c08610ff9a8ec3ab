//! Pages for support agents under `/support`: the queue, a conversation with its booking, and canned replies.
//!
//! Support staff see all conversations; organizers see those about bookings for their events. Bookings are
//! changed on the order page, which records who made each change and why.

mod accounts;
mod agent_view;
pub(crate) mod conversations;
pub(crate) mod help_center;
mod queue;
pub(crate) mod reservations;
pub(crate) mod staff_names;

use marquee_http::routing::Routes;
use marquee_http::{App, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .route(&routes::PAGE_SUPPORT, queue::show_queue)
        .route(&routes::SUPPORT_ACCOUNTS, accounts::find_account)
        .route(&routes::SUPPORT_ACCOUNT_ROLES, accounts::set_roles)
        .route(&routes::SUPPORT_ACCOUNT_SIGN_OUT, accounts::sign_out)
        .route(&routes::PAGE_SUPPORT_CONVERSATION, agent_view::show_conversation)
        .route(&routes::PAGE_SUPPORT_CONVERSATION_POST, agent_view::submit_agent_action)
}
