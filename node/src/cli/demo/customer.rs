//! The demo customer's booking, and her question about it in the support inbox.

use marquee_ledger::command::{HoldRequest, Holder, PaymentChoice};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{AccountId, Command, OrderId, Outcome, Request, RequestKey};
use marquee_server::node::Node;
use marquee_services::support::{list_for_requester, open_conversation};
use marquee_state::support::Requester;
use marquee_state::support::command::OpenConversation;

use super::history::{SELLER, best_seats, random_secret};
use super::staff::claims_for;
use super::{CUSTOMER_EMAIL, CUSTOMER_NAME};
use crate::cli::CliError;

/// A film that is refundable until two hours before it starts.
const EVENT_KEY: &str = "last-orchard";

/// Adds the booking and the question, unless the customer already has a conversation.
pub(super) async fn add_activity(node: &Node) -> Result<(), CliError> {
    let replica = &node.app().replica;
    let account = claims_for(node, CUSTOMER_EMAIL).await?.account;
    if !list_for_requester(replica, account, None, 1).await?.is_empty() {
        return Ok(());
    }
    let order = book(node, account).await?;
    let question = OpenConversation {
        requester: Requester {
            account: Some(account),
            email: CUSTOMER_EMAIL.parse()?,
            name: CUSTOMER_NAME.to_owned(),
            language: "en".to_owned(),
        },
        secret: random_secret(),
        subject: "Can I return one ticket?".to_owned(),
        order: Some(order),
        event: None,
        text: "My friend may not be able to come. Can I return one ticket and keep the other?".to_owned(),
        is_mailed: false,
    };
    open_conversation(replica, None, question).await?;
    Ok(())
}

/// Orders two seats for the film's last performance.
async fn book(node: &Node, account: AccountId) -> Result<OrderId, CliError> {
    let replica = &node.app().replica;
    let performance = {
        let catalog = replica.catalog_cache().read();
        let event = catalog.events_all().find(|event| event.stamp.key.as_deref() == Some(EVENT_KEY));
        let last = event.and_then(|event| {
            catalog.performances_of(event.id).max_by_key(|performance| performance.schedule.starts_at_ms)
        });
        last.ok_or_else(|| CliError::new(format!("the catalog has no performance of {EVENT_KEY}")))?.id
    };
    let command = Command::Buy {
        hold: HoldRequest {
            performance,
            holder: Holder::Account(account),
            selection: best_seats(2),
            secret: random_secret(),
            options: None,
        },
        buyer: Buyer {
            account: Some(account),
            email: CUSTOMER_EMAIL.to_owned(),
            name: CUSTOMER_NAME.to_owned(),
            language: "en".to_owned(),
        },
        payment: test_card(node),
    };
    // A repeated setup must not buy twice.
    let key = Some(RequestKey { id: account.0, body: 0 });
    let Outcome::Ordered { order, .. } =
        Box::pin(replica.submit_ledger(Request { key, command })).await?.result?
    else {
        return Err(CliError::new("a purchase did not create an order"));
    };
    Ok(order)
}

/// The outbox charges this card at the sandbox, which can therefore refund it.
pub(super) fn test_card(node: &Node) -> PaymentChoice {
    PaymentChoice {
        gateway: "sandbox".to_owned(),
        method: "card_ok".to_owned(),
        return_url: format!("{}/bookings/", node.app().shop_url()),
        marketing: None,
        seller: SELLER.to_owned(),
        connected: None,
        checkout: None,
    }
}
