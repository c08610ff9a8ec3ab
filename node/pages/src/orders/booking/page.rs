//! The data of the booking page.

use std::borrow::Cow;

use askama::Template;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::Order;
use marquee_ledger::orders::order::{OrderStatus, PaymentStatus, RefundStatus};
use marquee_services::orders::permissions::OrderRole;
use marquee_services::orders::view::OrderView;
use marquee_services::problem::Problem;
use marquee_views::orders::purchase_details::{ItemState, PurchaseItem};
use marquee_views::packages::pass_wording::pass_key;
use marquee_views::payments::failure_text::is_failed_attempt;

use super::access::OpenedPurchase;
use super::items::ItemView;
use super::money::MoneySection;
use super::status::{StatusBadge, headline, order_status_badge};
use super::tickets::TicketView;
use super::{NavigationSource, has_own_page};
use crate::accounting::order_documents::PurchaseDocuments;
use crate::checkout::basket::{checkout_path, format_holds};
use crate::customers::consent;
use crate::customers::consent::ConsentNotice;
use crate::orders::confirmation::Confirmation;
use crate::packages::added_date_bookings;
use crate::payments::bank_transfer::BankTransferSection;
use crate::payments::notices::{
    NextStepLink, PaymentNotice, build_balance_notices, build_credit_notices, build_extras_notice,
    build_payment_notice, build_reordered_notice,
};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout};
use crate::tickets::wallets;
use crate::tickets::wallets::WalletButton;

#[derive(Template)]
#[template(path = "orders/booking.html")]
pub(super) struct BookingPage {
    frame: PageLayout,
    /// The order in the page's URL.
    id: String,
    here: String,
    title: String,
    headline: String,
    status: StatusBadge,
    /// The CSS class and text of the message about the form that the visitor has just submitted.
    pub(super) result: Option<(&'static str, Cow<'static, str>)>,
    /// Whether the visitor has just canceled a transfer.
    pub(super) has_new_code: bool,
    pub(super) problem: Option<ProblemView>,
    pub(super) confirmation: Option<Confirmation>,
    sent_to_key: &'static str,
    /// The next item with a code. It precedes everything that would push the code off a phone's first screen.
    next: Option<ItemView>,
    current: Vec<ItemView>,
    ended: Vec<ItemView>,
    has_several_items: bool,
    /// Whether the purchase has valid tickets that the visitor's link does not open.
    is_partial: bool,
    notices: Vec<PaymentNotice>,
    bank_transfer: Option<BankTransferSection>,
    /// Whether to redirect to the next payment step immediately.
    goes_on: bool,
    /// Whether a payment or refund is in progress.
    is_pending: bool,
    payment: &'static str,
    /// Ids of the holds that were ordered together. If `hold_is_open` is set, the buyer can retry the payment.
    hold: String,
    hold_is_open: bool,
    /// Link with which a guest can open the purchase on another device.
    guest_link: Option<String>,
    /// Expiry of the offline copy of this page, in Unix milliseconds. 0 if the page has no code.
    keep_until_ms: u64,
    wallets: Vec<WalletButton>,
    money: MoneySection,
    number: String,
    seller: String,
    consent: Option<ConsentNotice>,
    documents: PurchaseDocuments,
}

impl BookingPage {
    /// Builds the page for the purchase of `order`, on which the visitor has `role`.
    pub(super) fn new(
        page_context: &PageContext,
        order: &Order,
        role: OrderRole,
        arrival: NavigationSource,
    ) -> Result<Self, Problem> {
        let app = &page_context.app;
        let texts = page_context.texts();
        let purchase = OpenedPurchase::load(page_context, order)?;
        let details = &purchase.details;
        let viewed = details.item(order.id).ok_or_else(|| Problem::not_found("order"))?;
        let leading = details.leading_item();
        let here = format!("/bookings/{}", order.id);
        let codes = details.tickets(app, &|order| purchase.credentials(order.id))?;
        let admitting = codes.iter().flat_map(|code| &code.items).map(|position| &details.items[*position]);
        let mut items = ItemView::list(page_context, &purchase, &codes, order.id)?;
        let confirmation = Confirmation::new(page_context, order, role)
            .filter(|_thanks| viewed.state != ItemState::PerformanceCanceled);
        // Right after an exchange, the buyer looks for the new tickets instead of the next ones.
        let is_new_exchange = confirmation.as_ref().is_some_and(|confirmation| confirmation.is_exchange);
        let exchanged =
            codes.iter().find(|code| is_new_exchange && details.items[code.items[0]].order.id == order.id);
        let next = exchanged.or(codes.first()).map(|code| code.items[0]);
        let next = next.filter(|next| *next == 0 || !items[*next].has_ended);
        let next = next.map(|next| ItemView { fold: None, ..items.remove(next) });
        let (ended, current) =
            items.into_iter().filter(|item| !item.is_moved_away).partition(|item| item.has_ended);
        let together = page_context.app.selling.checkout_orders(order)?;
        let retry_path = retry_path(page_context, &together)?;
        let mut notices = build_notices(page_context, &purchase, viewed, retry_path.as_deref(), arrival)?;
        let token = purchase.credentials(order.id).token;
        // A team member's link must not reveal the buyer's.
        if role == OrderRole::Buyer && token.is_none_or(|token| !app.selling.is_member_link(order, token)) {
            notices.extend(added_date_notices(page_context, order)?);
        }
        Ok(Self {
            frame: page_context.event_layout(NavItem::Bookings, &leading.performance.event),
            id: order.id.to_string(),
            title: details.title.clone(),
            headline: headline(texts, details),
            status: order_status_badge(texts, &leading.order),
            result: None,
            has_new_code: false,
            problem: None,
            confirmation,
            sent_to_key: if leading.date.is_some() { "confirmation-sent-to" } else { "card-sale-sent-to" },
            next,
            current,
            ended,
            has_several_items: details.items.len() > 1,
            is_partial: viewed.state == ItemState::Valid
                && purchase
                    .paid_orders
                    .iter()
                    .any(|other| details.item(other.id).is_none() && other.valid_tickets().next().is_some()),
            hold: format_holds(&together.iter().map(|order| order.hold).collect::<Vec<_>>()),
            hold_is_open: retry_path.is_some(),
            notices,
            bank_transfer: BankTransferSection::for_order(page_context, order, role, &viewed.performance),
            goes_on: arrival == NavigationSource::Onward,
            is_pending: details.items.iter().any(|item| has_own_page(&item.order) && is_pending(&item.order)),
            payment: OrderView::new(order).payment_status,
            // The caller may have a team member's link, which must not reveal the buyer's.
            guest_link: purchase
                .credentials(details.id)
                .token
                .filter(|_token| order.buyer.account.is_none() && role == OrderRole::Buyer)
                .map(|token| format!("/bookings/{}?key={}", details.id, guest_tokens::encode(token))),
            keep_until_ms: admitting
                .map(|item| item.performance.performance.schedule.ticket_expiry_ms())
                .max()
                .unwrap_or(0),
            wallets: wallets::wallet_buttons(page_context),
            money: MoneySection::new(page_context, &purchase)?,
            number: details.number().to_string(),
            seller: app.selling.legal_seller(&viewed.performance, Some(order)).name,
            consent: consent::build_notice(page_context, order, role, &viewed.performance),
            documents: PurchaseDocuments::new(page_context, details, &|id| purchase.credentials(id), &here)?,
            here,
        })
    }

    fn items(&self) -> impl Iterator<Item = &ItemView> {
        self.next.iter().chain(&self.current).chain(&self.ended)
    }

    fn has_cards(&self) -> bool {
        self.items().any(|item| !item.cards.items.is_empty())
    }

    /// Returns whether there is a transfer link to share.
    fn has_offer(&self) -> bool {
        self.items().flat_map(|item| &item.tickets).any(TicketView::has_pending_transfer)
    }
}

/// Explains the payments, credit and open amounts of the whole purchase, each once.
fn build_notices(
    page_context: &PageContext,
    purchase: &OpenedPurchase,
    viewed: &PurchaseItem,
    retry_path: Option<&str>,
    arrival: NavigationSource,
) -> Result<Vec<PaymentNotice>, Problem> {
    let selling = &page_context.app.selling;
    let texts = page_context.texts();
    let is_back = arrival == NavigationSource::Back;
    let mut notices = Vec::<PaymentNotice>::new();
    let mut extras = Vec::new();
    for item in purchase.details.items.iter().filter(|item| has_own_page(&item.order)) {
        let notice = if is_failed_attempt(&item.order) && selling.order_of_hold(item.order.hold)?.is_some() {
            Some(build_reordered_notice(texts))
        } else {
            build_payment_notice(texts, item, retry_path.map(str::to_owned), is_back)
        };
        let notice = notice.filter(|notice| notices.iter().all(|listed| listed.words != notice.words));
        notices.extend(notice);
        extras.extend(selling.inherited_extras(&item.order)?);
    }
    let venue = &viewed.performance.venue.facts.name;
    notices.extend(build_credit_notices(page_context, &selling.purchase_view(&viewed.order)?, venue)?);
    let orders = purchase.details.orders();
    // An awaited transfer has its own section, and a separate invoice is shown with its item.
    let invoiced =
        orders.iter().filter(|order| !order.awaits_transfer() && !purchase.has_separate_invoices());
    let invoiced = invoiced.map(Order::receivable).sum();
    notices.extend(build_balance_notices(texts, &orders, invoiced, viewed.order.currency));
    notices.extend(build_extras_notice(texts, &extras));
    Ok(notices)
}

/// Links a subscriber's own bookings for the dates that their series gained.
fn added_date_notices(page_context: &PageContext, order: &Order) -> Result<Vec<PaymentNotice>, Problem> {
    let texts = page_context.texts();
    let mut bookings = added_date_bookings(page_context, order)?;
    bookings.retain(|(added, _date)| {
        !added.buyer.email.is_empty() && added.buyer.email.eq_ignore_ascii_case(&order.buyer.email)
    });
    let details = page_context.app.selling.performance_details_or_draft(order.performance);
    let is_pass = details.is_some_and(|details| !details.has_seats());
    let notices = bookings.into_iter().map(|(added, date)| PaymentNotice {
        kind: "",
        title: date.into(),
        words: texts.t(pass_key("season-added-words", is_pass)).into_owned(),
        link: Some(NextStepLink {
            href: format!("/bookings/{}?key={}", added.id, guest_tokens::encode(added.secret)),
            name: texts.t("season-added-open"),
        }),
        card_code: None,
    });
    Ok(notices.collect())
}

/// Returns the path of the checkout at which the buyer can pay again for declined `orders`.
fn retry_path(page_context: &PageContext, orders: &[Order]) -> Result<Option<String>, Problem> {
    let mut open_holds = Vec::new();
    for order in orders {
        open_holds.extend(can_retry_payment(page_context, order)?.then_some(order.hold));
    }
    Ok((!open_holds.is_empty()).then(|| checkout_path(&open_holds)))
}

fn can_retry_payment(page_context: &PageContext, order: &Order) -> Result<bool, Problem> {
    if order.status != OrderStatus::Declined {
        return Ok(false);
    }
    let hold = page_context.app.selling.find_hold(order.hold)?;
    Ok(hold.is_some_and(|hold| {
        let is_own = hold.exchange.is_some() || hold.is_reservation() || page_context.owns_hold(hold.holder);
        hold.expires_at_ms > page_context.app.now_ms() && is_own && hold.order.is_none()
    }))
}

/// Returns whether the page should refresh until a payment or refund of the order has ended.
fn is_pending(order: &Order) -> bool {
    let payment = match order.payment {
        // The buyer often returns from the bank's page before the bank's confirmation reaches this node.
        PaymentStatus::Pending | PaymentStatus::ActionRequired { .. } => true,
        PaymentStatus::Free
        | PaymentStatus::Captured { .. }
        | PaymentStatus::Invoiced
        | PaymentStatus::Declined { .. } => false,
    };
    let refunding = order.refunds.iter().any(|refund| refund.status == RefundStatus::Requested);
    let waits = matches!(order.status, OrderStatus::AwaitingPayment | OrderStatus::Expired);
    // Without a gateway, payments and refunds wait for a person, so refreshing would not help.
    ((waits && payment) || refunding) && !order.is_paid_without_gateway()
}
