//! The orders of a purchase that a visitor may open.
//!
//! The orders of one checkout share a guest token. An exchange has a token of its own, to which the guest of the
//! replaced order is entitled, but which opens no earlier order.

use marquee_http::credentials::guest_tokens;
use marquee_ledger::command::Secret;
use marquee_ledger::{Order, OrderId};
use marquee_services::orders::permissions::{CallerCredentials, is_same_guest};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_services::sales::SalesService;
use marquee_views::orders::purchase_details::PurchaseDetails;

use crate::site::page_context::PageContext;

/// A purchase, as far as the visitor's account and tokens open it.
pub(crate) struct OpenedPurchase {
    pub(crate) details: PurchaseDetails,
    /// The orders whose payments the visitor sees, oldest first: the open ones, and the others of the same buyer.
    pub(super) paid_orders: Vec<Order>,
    tokens: Vec<(OrderId, Secret)>,
    visitor: CallerCredentials,
}

impl OpenedPurchase {
    /// Reads the purchase of `viewed`, which the visitor must be allowed to see.
    pub(crate) fn load(page_context: &PageContext, viewed: &Order) -> Result<Self, Problem> {
        let selling = &page_context.app.selling;
        let visitor = page_context.credentials();
        let mut orders = selling.purchase_orders(viewed, RemoteRecords::none())?;
        let mut tokens = Vec::new();
        let mut open = Vec::new();
        for order in &orders {
            let token = page_context.remembered.token_for(selling, visitor.token, &orders, order);
            if selling.order_role(order, &CallerCredentials { token, ..visitor }).is_some() {
                tokens.extend(token.map(|token| (order.id, token)));
                open.push(order.clone());
            }
        }
        let details = PurchaseDetails::new(&page_context.app, page_context.texts(), open)?;
        // Staff may have given another order of the purchase to somebody else.
        orders.retain(|order| order.buyer.email == viewed.buyer.email || details.item(order.id).is_some());
        Ok(Self { details, paid_orders: orders, tokens, visitor })
    }

    /// Returns whether each performance is invoiced and paid by itself.
    pub(super) fn has_separate_invoices(&self) -> bool {
        self.paid_orders.iter().any(Order::has_own_invoice)
    }

    /// Returns the visitor's credentials for one of the orders.
    pub(crate) fn credentials(&self, order: OrderId) -> CallerCredentials {
        let token = self.tokens.iter().find(|(id, _token)| *id == order).map(|(_id, token)| *token);
        CallerCredentials { token, ..self.visitor }
    }
}

/// Returns the token that opens `order` for the owner of `tokens`. `purchase` has the orders of its purchase.
pub(crate) fn find_token(
    selling: &SalesService,
    tokens: &[Secret],
    purchase: &[Order],
    order: &Order,
) -> Option<Secret> {
    let opens = |token: &Secret| *token == order.secret || selling.is_member_link(order, *token);
    tokens.iter().copied().find(opens).or_else(|| {
        let replaced = order.completed_replacement()?.order;
        let older = purchase.iter().find(|older| older.id == replaced && older.id < order.id)?;
        let is_guest = find_token(selling, tokens, purchase, older)? == older.secret;
        (is_guest && is_same_guest(older, order)).then_some(order.secret)
    })
}

/// Returns the URL path of another booking, if the visitor's credentials open it. A guest's cookie covers only one path.
pub(super) fn booking_path(page_context: &PageContext, order: &Order) -> Option<String> {
    let credentials = page_context.credentials();
    page_context.app.selling.order_role(order, &credentials)?;
    let key = credentials.token.map(|token| format!("?key={}", guest_tokens::encode(token)));
    Some(format!("/bookings/{}{}", order.id, key.unwrap_or_default()))
}
