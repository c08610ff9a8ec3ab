//! E-mails to the buyer of a purchase. A single booking is a purchase of one item.
//!
//! Each order queues its own message, because the list of a recipient's bookings and the waitlist are built from those.
//! If several get the same notice, the message of the oldest becomes the e-mail about all of them.

use marquee_cluster::replica::Failure;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::money::{Item, PurchaseState};
use marquee_ledger::orders::order::{Ticket, TicketStatus};
use marquee_ledger::refunds::remaining_dates::PurchaseCancellation;
use marquee_ledger::{Order, OrderId, PerformanceId};
use marquee_mail::Attachment;
use marquee_services::messaging::notice_scope::{concerned_orders, refunds_paid_together};
use marquee_services::orders::permissions::OrderRole;
use marquee_services::problem::Problem;
use marquee_services::refunds::shared_extras::is_last_cancellation;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{Message, has_email};
use marquee_texts::Texts;

use super::order_emails::{OrderEmailContext, has_blocked_tickets, is_outdated};
use crate::catalog::display_text::{format_seat_with_kind, with_attendee};
use crate::checkout::links::selection_path;
use crate::gift_cards::refund_text::possible_card_refund;
use crate::gift_cards::sold_cards::render_sold_cards;
use crate::messaging::email_branding::EmailBranding;
use crate::messaging::emails::{EmailContent, MessageComposer, buyer_credentials, ticket_attachments};
use crate::orders::donations::donation_line;
use crate::orders::purchase_details::{ItemState, PurchaseDetails, PurchaseItem};
use crate::refunds::split_refunds::{add_other_refunds, is_stated_elsewhere};
use crate::refunds::summed_refunds::{
    describe_exchange_refunds, describe_refunds, describe_remaining_dates, repeats_exchange,
};
use crate::tickets::calendar::render_orders_calendar;
use crate::tickets::pdf::render_orders_on_local_paper;

/// Delay before a declined-payment e-mail, in milliseconds. The buyer may be about to pay another way.
const DECLINED_EMAIL_DELAY_MS: u64 = 60_000;

/// A notice with the purchase that it belongs to.
struct PurchaseNotice {
    notice: OrderNotice,
    /// The order that the ledger addressed.
    order: Order,
    /// Everything that the recipient may see.
    purchase: PurchaseDetails,
    /// The items that the e-mail is about.
    about: PurchaseDetails,
    /// Unset for an order that shares nothing with others and has no refund to a card or of a donation.
    state: Option<PurchaseState>,
    /// Set if the e-mail announces the cancellation of all remaining dates.
    cancellation: Option<PurchaseCancellation>,
}

impl MessageComposer {
    /// Returns `None` if the e-mail is outdated, or if another one covers it.
    pub(crate) async fn compose_order_email(
        &self,
        texts: Texts,
        message: &Message,
        id: OrderId,
        notice: OrderNotice,
    ) -> Result<Option<(EmailContent, Vec<Attachment>)>, Problem> {
        let Some(loaded) = self.load_notice(texts, message, id, notice).await? else { return Ok(None) };
        let PurchaseNotice { order, purchase, about, .. } = &loaded;
        let details = &about.leading_item().performance;
        if let OrderNotice::Moved { from_ms } = notice
            && !self.is_rescheduled(details, from_ms, message.written_ms)?
        {
            return Ok(None);
        }
        self.require_venue_change(details, notice, message.written_ms)?;
        if notice == OrderNotice::Declined && self.has_paid_again(order, message).await? {
            return Ok(None);
        }

        let bank = order.transfer_due().and_then(|_due| self.0.selling.bank_details(order.performance));
        let scanned = &self.scanned_tickets(order, notice).await?;
        let context =
            OrderEmailContext { app: &self.0, texts, order, purchase, about, bank: bank.as_ref(), scanned };
        let mut content = context.compose_notice(notice);
        if !self.state_refunds(texts, &loaded, &mut content).await? {
            return Ok(None);
        }
        content.paragraphs.extend(loaded.describe_donation_refund(texts));
        let branding =
            content.branding.insert(EmailBranding::for_seller(&self.0, texts, details, Some(order)));
        if notice == OrderNotice::Declined {
            let page = format!("{}{}", self.0.shop_url(), selection_path(details));
            content.action = Some((context.translate("choose-seats-again"), page));
            return Ok(Some((content, Vec::new())));
        }
        branding.links.extend(self.resubscribe_offer(texts, &message.draft.to, details)?);
        content.dates.footer.push(texts.with2(
            "labeled-value",
            "label",
            texts.t("booking-number"),
            "value",
            purchase.number(),
        ));
        self.add_actions(texts, &loaded, &mut content);
        if notice == OrderNotice::Booked {
            content.receipt = self.receipt(texts, purchase).await?.map(Box::new);
        }
        let attachments = self.attach_tickets(texts, &loaded, &mut content).await?;
        content.paragraphs.extend(loaded.describe_other_dates(texts));
        Ok(Some((content, attachments)))
    }

    async fn load_notice(
        &self,
        texts: Texts,
        message: &Message,
        id: OrderId,
        notice: OrderNotice,
    ) -> Result<Option<PurchaseNotice>, Problem> {
        let draft = &message.draft;
        let order = self.fetch_order_for(draft, id).await?;
        let is_resend = notice == OrderNotice::Booked && draft.performance.is_none();
        // Never send to an erased buyer or a former e-mail address, because the link grants access to the order.
        if !has_email(&order.buyer, &draft.to) || (!is_resend && is_outdated(&order, notice)) {
            return Ok(None);
        }
        let may_end_donation =
            matches!(notice, OrderNotice::Cancelled { .. }) && donation_line(&order).is_some();
        let needs_records =
            order.purchase.is_some() || may_end_donation || possible_card_refund(&order, notice).is_some();
        let records = if needs_records { self.fetch_records(id).await? } else { None };
        let (state, cancellation) =
            records.map(|records| (records.state, records.cancellation)).unwrap_or_default();
        if state.is_none() && order.is_in_basket() {
            return Err(Problem::not_found("order"));
        }
        let cancellation = cancellation.filter(|all| all.is_announced_by(id, notice));
        let visible = self.visible_orders(&order, state.as_ref(), &draft.to);
        let concerned = concerned_orders(&order, notice, &visible, cancellation.as_ref());
        if concerned.is_empty() || (!is_resend && is_covered(&order, notice, &concerned)) {
            return Ok(None);
        }
        let mut concerned: Vec<Order> = concerned.into_iter().cloned().collect();
        let count = visible.len();
        let purchase = PurchaseDetails::new(&self.0, texts, visible)?;
        if purchase.items.len() < count {
            // This node's catalog is behind, so the e-mail is retried.
            return Err(Problem::not_found("performance"));
        }
        if notice == OrderNotice::Booked && purchase.state == ItemState::Valid {
            concerned.retain(|other| purchase.item(other.id).is_some_and(|item| !item.state.has_ended()));
        }
        let mut about = PurchaseDetails::new(&self.0, texts, concerned)?;
        about.fetch_attendees(&self.0).await?;
        for item in &mut about.items {
            self.name_seats(texts, item)?;
        }
        Ok(Some(PurchaseNotice { notice, order, purchase, about, state, cancellation }))
    }

    /// Lists an item's valid and canceled tickets as the buyer knows them.
    fn name_seats(&self, texts: Texts, item: &mut PurchaseItem) -> Result<(), Problem> {
        if item.date.is_none() {
            return Ok(());
        }
        let hall = self.0.selling.seat_map(&item.performance.performance)?;
        let label = |(index, ticket): (usize, &Ticket)| {
            let seat = format_seat_with_kind(texts, &hall, ticket.place.place);
            if ticket.transferred.is_some() {
                texts.with("email-seat-transferred", "seat", seat)
            } else {
                with_attendee(&seat, item.attendees.get(index))
            }
        };
        let canceled = item.order.tickets.iter().enumerate().filter(|(index, ticket)| {
            ticket.status == TicketStatus::Cancelled && item.order.exchanged_for(*index).is_none()
        });
        item.canceled_seats = canceled.map(label).collect();
        item.seats = item.order.valid_tickets().map(label).collect();
        Ok(())
    }

    /// Returns the orders that the recipient's oldest link to `order` opens, oldest first.
    fn visible_orders(&self, order: &Order, state: Option<&PurchaseState>, to: &EmailAddress) -> Vec<Order> {
        let others = state.into_iter().flat_map(|state| &state.orders).filter(|other| {
            other.id != order.id && other.purchase_id() == order.purchase_id() && has_email(&other.buyer, to)
        });
        let mut orders: Vec<&Order> = others.chain([order]).collect();
        orders.sort_by_key(|order| order.id);
        let link = orders.iter().copied().find(|link| self.link_opens(link, order)).unwrap_or(order);
        orders.into_iter().filter(|other| self.link_opens(link, other)).cloned().collect()
    }

    /// Returns whether the buyer's link to one order also opens `other`, an order of the same purchase.
    pub(crate) fn link_opens(&self, link: &Order, other: &Order) -> bool {
        let caller = buyer_credentials(link).within_purchase(std::slice::from_ref(link), other);
        self.0.selling.order_role(other, &caller) == Some(OrderRole::Buyer)
    }

    /// Adds the refunds that the notice does not name. Returns `false` if another e-mail states its refund.
    async fn state_refunds(
        &self,
        texts: Texts,
        loaded: &PurchaseNotice,
        content: &mut EmailContent,
    ) -> Result<bool, Problem> {
        let PurchaseNotice { order, about, .. } = loaded;
        let notice = loaded.notice;
        let card_refund = possible_card_refund(order, notice);
        let may_be_split = matches!(notice, OrderNotice::Cancelled { .. } | OrderNotice::Refunded { .. });
        let is_cheaper_exchange = notice == OrderNotice::Exchanged
            && order.replacement().is_some_and(|replaced| replaced.refund > 0);
        let has_refunds = may_be_split || is_cheaper_exchange || card_refund.is_some();
        let Some(state) = loaded.state.as_ref().filter(|_state| has_refunds) else {
            return Ok(true);
        };
        let venue = &about.leading_item().performance.venue.facts.name;
        let cards = self.card_refund_texts(texts, order, state, venue).await?;
        if let Some(cancellation) = &loaded.cancellation {
            content.paragraphs =
                describe_remaining_dates(texts, order, state, cancellation, &cards, about.is_pass());
            return Ok(true);
        }
        let paid = refunds_paid_together(order, notice, &state.orders);
        if paid.len() > 1 {
            content.paragraphs = describe_refunds(texts, order.currency, state, &paid, &cards);
            return Ok(true);
        }
        if is_cheaper_exchange {
            // The first paragraph names the replaced tickets.
            content.paragraphs.splice(1..1, describe_exchange_refunds(texts, order, state, &cards));
            return Ok(true);
        }
        if repeats_exchange(order, notice) || is_stated_elsewhere(order, notice, &state.orders, &cards) {
            return Ok(false);
        }
        if let Some(sentence) = card_refund.and_then(|refund| cards.get(order.id, refund)) {
            // The last paragraph only says that the refund was paid another way.
            content.paragraphs.pop();
            content.paragraphs.push(sentence);
        }
        add_other_refunds(
            texts,
            order,
            notice,
            &state.orders,
            &cards,
            loaded.purchase.id,
            &mut content.paragraphs,
        );
        Ok(true)
    }

    fn add_actions(&self, texts: Texts, loaded: &PurchaseNotice, content: &mut EmailContent) {
        let page = self.booking_url(main_order(&loaded.purchase));
        content.action = Some((texts.t("letter-see-booking").into_owned(), page));
        let order = &loaded.order;
        let now_ms = self.0.now_ms();
        if !matches!(loaded.notice, OrderNotice::Moved { .. }) || now_ms >= order.whole_until_ms {
            return;
        }
        // A buyer who transferred all tickets cannot confirm attendance for the recipients.
        if order.valid_tickets().any(|(_index, ticket)| ticket.transferred.is_none()) {
            let page = format!("{}#moved", self.booking_url(order));
            content.action = Some((texts.t("will-come").into_owned(), page));
        }
        if !order.cancellable_by_buyer(&[], now_ms).is_empty() {
            let label = if order.is_free_of_charge() { "cancel-tickets" } else { "cannot-come" };
            content.instead = Some((texts.t(label).into_owned(), self.refund_url(order)));
        }
    }

    /// Returns the files of an e-mail that delivers or updates tickets, and shows new codes in its body. Gift cards and
    /// passes get their own file, to be given away.
    async fn attach_tickets(
        &self,
        texts: Texts,
        loaded: &PurchaseNotice,
        content: &mut EmailContent,
    ) -> Result<Vec<Attachment>, Problem> {
        let about = &loaded.about;
        let delivers =
            matches!(loaded.notice, OrderNotice::Booked | OrderNotice::Exchanged | OrderNotice::Reissued);
        if !delivers && !matches!(loaded.notice, OrderNotice::Moved { .. } | OrderNotice::VenueChanged(_)) {
            return Ok(Vec::new());
        }
        let order = main_order(about);
        let buyer = buyer_credentials(order);
        let dated = about.items.iter().filter(|item| item.date.is_some());
        let dated: Vec<Order> = dated.map(|item| item.order.clone()).collect();
        let mut attachments = Vec::new();
        if let Some(pdf) = render_orders_on_local_paper(&self.0, &dated, None, &buyer, texts).await? {
            let calendar = render_orders_calendar(
                &self.0,
                &dated,
                loaded.purchase.number(),
                &self.0.shop_url(),
                |other| self.booking_url(other),
            )?;
            attachments = ticket_attachments(texts, pdf, calendar);
            if delivers {
                content.tickets = self.embedded_tickets(texts, about, &buyer, None).await?;
            }
        }
        if delivers
            && dated.len() < about.items.len()
            && let Some(pdf) = render_sold_cards(&self.0, order, &buyer, texts).await?
        {
            content.paragraphs.push(texts.t("card-sale-attached").into_owned());
            attachments.push(Attachment {
                name: format!("{}.pdf", texts.t("attachment-cards")),
                media_type: "application/pdf",
                content: pdf,
            });
        }
        Ok(attachments)
    }

    /// Returns the URL of the one-click full refund.
    fn refund_url(&self, order: &Order) -> String {
        let page = format!("{}/bookings/{}/cancel?review=all", self.0.shop_url(), order.id);
        match order.buyer.account {
            Some(_account) => page,
            None => format!("{page}&key={}", guest_tokens::encode(order.secret)),
        }
    }

    /// Returns whether the buyer of a declined order has since paid for the same seats another way. An error postpones
    /// the e-mail until they have had time to.
    async fn has_paid_again(&self, order: &Order, message: &Message) -> Result<bool, Problem> {
        let to = &message.draft.to;
        if self.0.now_ms().saturating_sub(message.written_ms) < DECLINED_EMAIL_DELAY_MS {
            return Err(Problem::not_found("order")
                .detail("delaying the declined-payment e-mail in case the buyer pays another way"));
        }
        let ids = self.0.replica.snapshot()?.messages().orders(to, usize::MAX).map_err(Failure::from)?;
        // Another payment for the same seats cannot be older than their hold.
        let is_candidate =
            |id: &OrderId| id.partition() == order.id.partition() && id.millis() >= order.hold.millis();
        let here = ids.into_iter().filter(is_candidate).collect();
        let has_place = |paid: &Order| {
            let mut places = paid.valid_tickets().map(|(_index, ticket)| ticket.place.place);
            places.any(|place| order.tickets.iter().any(|ticket| ticket.place.place == place))
        };
        let has_paid = |paid: &Order| {
            paid.performance == order.performance && has_email(&paid.buyer, to) && has_place(paid)
        };
        Ok(self.fetch_orders(here).await?.iter().any(has_paid))
    }
}

impl PurchaseNotice {
    /// States that a cancellation has refunded the donation, for which the buyer may hold a tax statement.
    fn describe_donation_refund(&self, texts: Texts) -> Option<String> {
        let state = self.state.as_ref()?;
        // Several e-mails of a purchase may be composed after its last ticket has ended.
        let is_cancellation =
            self.cancellation.is_some() || is_last_cancellation(&self.order, self.notice, &state.orders);
        let has_tickets = state.orders.iter().any(|order| order.valid_tickets().next().is_some());
        if !is_cancellation || has_tickets || state.orders.iter().all(|order| order.refunds.is_empty()) {
            return None;
        }
        // An exchange below feature level 22 moved the donation to the new order.
        let (donor, ordered) =
            state.orders.iter().rev().find_map(|order| Some((order, donation_line(order)?)))?;
        self.purchase.item(donor.id)?;
        let line = state.purchase.account(donor.id)?.lines.iter().find(|line| line.item == Item::Donation)?;
        let amount = line.price.gross() - line.open().gross() - line.refunded_separately;
        (amount > 0 && line.charged_back.is_none()).then(|| {
            let amount = texts.money(amount, donor.currency);
            texts.with2("email-donation-refunded", "name", &ordered.name, "amount", amount)
        })
    }

    /// Reassures the buyer that a change to some dates leaves the others alone.
    fn describe_other_dates(&self, texts: Texts) -> Option<String> {
        // After a refund that leaves its own date valid, the sentence would suggest otherwise.
        let is_refund = matches!(
            self.notice,
            OrderNotice::Refunded { .. } | OrderNotice::RefundFailed { .. } | OrderNotice::RefundSent { .. }
        );
        if is_refund && self.about.state == ItemState::Valid {
            return None;
        }
        let others = self.purchase.items.iter().filter(|item| {
            item.state == ItemState::Valid
                && item.date.is_some()
                && item.order.valid_tickets().any(|(_index, ticket)| ticket.transferred.is_none())
                && !has_blocked_tickets(&item.order)
                && self.about.items.iter().all(|changed| changed.order.performance != item.order.performance)
        });
        let mut dates: Vec<PerformanceId> = others.map(|item| item.order.performance).collect();
        dates.sort_unstable();
        dates.dedup();
        (!dates.is_empty()).then(|| texts.count("email-other-dates", dates.len()))
    }
}

/// Returns the order whose link opens all items of a view.
pub(super) fn main_order(view: &PurchaseDetails) -> &Order {
    &view.item(view.id).unwrap_or_else(|| view.leading_item()).order
}

/// Returns whether an older one of the `concerned` orders got the same notice.
fn is_covered(order: &Order, notice: OrderNotice, concerned: &[&Order]) -> bool {
    let mut older = concerned.iter().filter(|other| other.id < order.id);
    match notice {
        // Orders that are booked or corrected together share a secret. That of an exchange has its own.
        OrderNotice::Booked => older.any(|other| {
            other.secret == order.secret || (other.replacement().is_none() && order.replacement().is_none())
        }),
        OrderNotice::Declined | OrderNotice::Expired | OrderNotice::PaymentDue | OrderNotice::Unfulfilled => {
            older.any(|other| other.payer_id() == order.payer_id())
        }
        OrderNotice::ChargedBack | OrderNotice::Exchanged => older.next().is_some(),
        OrderNotice::Cancelled { .. }
        | OrderNotice::Refunded { .. }
        | OrderNotice::RefundFailed { .. }
        | OrderNotice::RefundSent { .. }
        | OrderNotice::Moved { .. }
        | OrderNotice::VenueChanged(_)
        | OrderNotice::Reissued
        | OrderNotice::Ticket { .. } => false,
    }
}
