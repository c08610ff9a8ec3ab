//! The review of an exchange's hold, and the links between the bookings of a completed exchange.

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_ledger::box_office::phone_orders::link_token;
use marquee_ledger::command::{Holder, PricedSeat, Secret};
use marquee_ledger::money::quote::Payout;
use marquee_ledger::money::{PurchaseView, RefundPreview};
use marquee_ledger::orders::history::Actor;
use marquee_ledger::tickets::attendees::Attendees;
use marquee_ledger::{BookingNumber, Hold, HoldId, Order, OrderId, PerformanceId};
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::problem::Problem;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{LineItem, format_line_item, with_attendee};
use marquee_views::catalog::start_text::format_start;
use marquee_views::gift_cards::wording::describe_card_refunds;
use marquee_views::orders::order_summary::SummaryRow;

use crate::refunds::buyer_cancellation::describe_refund_parts;
use crate::site::page_context::{PageContext, PageLayout, redirect_to};

#[derive(Template)]
#[template(path = "exchanges/exchange_complete.html")]
struct CompletionPage {
    frame: PageLayout,
    /// The URL at which the buyer signs in. `None` for a guest's booking.
    sign_in: Option<String>,
}

/// The old and new tickets and the difference. A page includes `exchange_review.html` and provides this as `review`.
pub(crate) struct ExchangeReview {
    pub(crate) sides: [TicketGroup; 2],
    /// The amounts that lead to the difference.
    pub(crate) rows: Vec<SummaryRow>,
    pub(crate) difference: String,
    /// How a refund of the difference reaches the buyer, one sentence per part.
    pub(crate) payouts: Vec<String>,
    pub(crate) is_by_buyer: bool,
    /// Whether the old tickets cost nothing, so that they have no refund terms to pass on.
    pub(crate) was_free: bool,
}

/// The tickets on one side of an exchange.
pub(crate) struct TicketGroup {
    pub(crate) heading: String,
    pub(crate) when: FormattedTime,
    pub(crate) tickets: Vec<LineItem>,
}

/// Another booking that an exchange links to this one.
pub(crate) struct ExchangeLink {
    pub(crate) order: OrderId,
    /// Whether that booking has the new tickets.
    is_newer: bool,
    /// A sentence that names the booking.
    pub(crate) text: String,
    /// The credit that moved between the bookings.
    pub(crate) credit: SummaryRow,
    /// Whether the credit is more than zero.
    pub(crate) has_credit: bool,
    /// `None` if the visitor cannot open the booking.
    pub(crate) href: Option<String>,
    pub(crate) label: String,
}

impl ExchangeReview {
    /// Returns `None` if the hold is not for an exchange. Staff read about the buyer in the third person.
    pub(crate) fn new(
        page_context: &PageContext,
        hold: &Hold,
        is_staff: bool,
    ) -> Result<Option<Self>, Problem> {
        let Some(replacement) = hold.exchange.as_deref() else { return Ok(None) };
        let found = page_context.app.selling.order_with_receipt(replacement.order)?;
        let old = found.ok_or_else(|| Problem::not_found("order"))?.order;
        // A payment link does not open the booking, so it shows no names.
        let attendees = if is_staff || replacement.by == Actor::Buyer {
            RemoteRecords::none().attendees(&page_context.app.selling, &old)?
        } else {
            Attendees::default()
        };
        let replaced = replacement.indices().into_iter();
        let replaced =
            replaced.filter_map(|index| Some((&old.tickets.get(index)?.place, attendees.get(index))));
        let inherited = replacement.tickets.iter().map(|ticket| attendees.get(ticket.index.into()));
        let target = page_context.app.selling.performance_or_draft(hold.performance);
        let names_event = target.is_some_and(|target| target.event != old.event);
        let sides = [
            TicketGroup::new(page_context, "exchange-old", old.performance, names_event, replaced)?,
            TicketGroup::new(
                page_context,
                "exchange-new",
                hold.performance,
                names_event,
                hold.places.iter().zip(inherited),
            )?,
        ];
        let texts = page_context.texts();
        let money = |amount: i64| texts.money(amount, old.currency);
        let row = |key: &str, amount: String| SummaryRow { label: texts.t(key).into_owned(), amount };
        let purchase = page_context.app.selling.purchase_view(&old)?;
        let ended = purchase.add_ons_ended_by(hold);
        let value = replacement.credit + replacement.refund + replacement.fee
            - ended.iter().map(|(_name, amount)| amount).sum::<i64>();
        let mut rows = vec![row("exchange-new-total", money(hold.total()))];
        if value != 0 {
            rows.push(row("exchange-credit", format!("−{}", money(value))));
        }
        rows.extend(ended.iter().map(|(name, amount)| SummaryRow {
            label: texts.with("exchange-add-on-ends", "name", name),
            amount: format!("−{}", money(*amount)),
        }));
        if replacement.fee > 0 {
            rows.push(row("exchange-retained", money(replacement.fee)));
        }
        let amount = replacement.difference(hold.total());
        let difference = match (amount, is_staff) {
            (0, _) => texts.t("exchange-no-difference").into_owned(),
            (1.., false) => texts.with("exchange-you-pay", "amount", money(amount)),
            (1.., true) => texts.with("exchange-buyer-pays", "amount", money(amount)),
            (..0, _) => texts.with("exchange-we-refund", "amount", money(-amount)),
        };
        // The ledger draws the difference on the same payments as any other refund of the old order.
        let preview = (amount < 0).then(|| purchase.preview_refund(Some(-amount), &[]).ok()).flatten();
        let payouts = match preview {
            Some(preview) if is_staff => describe_parts_for_staff(texts, &purchase, &preview),
            Some(preview) => describe_refund_parts(texts, &purchase, &preview),
            None => Vec::new(),
        };
        Ok(Some(Self {
            sides,
            rows,
            difference,
            payouts,
            was_free: old.is_free_of_charge(),
            is_by_buyer: replacement.by == Actor::Buyer,
        }))
    }
}

impl TicketGroup {
    /// `seats` come with their attendees.
    fn new<'s>(
        page_context: &PageContext,
        heading: &str,
        performance: PerformanceId,
        names_event: bool,
        seats: impl Iterator<Item = (&'s PricedSeat, Option<&'s str>)>,
    ) -> Result<Self, Problem> {
        let selling = &page_context.app.selling;
        let texts = page_context.texts();
        let details = selling.performance_details_or_draft(performance);
        let details = details.ok_or_else(|| Problem::not_found("performance"))?;
        let hall = selling.seat_map(&details.performance)?;
        let heading = texts.t(heading);
        Ok(Self {
            heading: if names_event {
                texts.with2("labeled-value", "label", heading, "value", &details.event.facts.title)
            } else {
                heading.into_owned()
            },
            when: format_start(
                texts,
                details.performance.schedule.starts_at_ms,
                &details.zone,
                page_context.app.now_ms(),
            ),
            tickets: seats
                .map(|(seat, attendee)| {
                    let line = format_line_item(texts, &hall, &details.performance.sale, seat);
                    LineItem { place: with_attendee(&line.place, attendee), ..line }
                })
                .collect(),
        })
    }
}

impl ExchangeLink {
    /// Lists the booking that `order` replaces and those that replace its tickets. `href` returns the link to each.
    pub(crate) fn list(
        page_context: &PageContext,
        order: &Order,
        href: impl Fn(OrderId) -> Option<String>,
    ) -> Vec<Self> {
        let texts = page_context.texts();
        let older = order.completed_replacement().map(|replaced| (replaced.order, replaced.credit, false));
        let newer = order.successors().iter().map(|later| (later.order, later.credit, true));
        let link = |(id, credit, is_newer): (OrderId, i64, bool)| {
            let [text, moved, label] = if is_newer {
                ["exchange-history-for", "exchange-credit-to", "exchange-open-new"]
            } else {
                ["exchange-history-from", "exchange-credit-from", "exchange-open-old"]
            };
            let number = BookingNumber::from(id).to_string();
            Self {
                order: id,
                is_newer,
                has_credit: credit > 0,
                text: texts.with(text, "number", &number),
                credit: SummaryRow {
                    label: texts.with(moved, "number", &number),
                    amount: texts.money(credit, order.currency),
                },
                href: href(id),
                label: texts.t(label).into_owned(),
            }
        };
        older.into_iter().chain(newer).map(link).collect()
    }

    /// Names the other tickets as `item` instead of by booking number, for a page that shows both sides as one booking.
    pub(crate) fn refer_to_item(&mut self, texts: Texts, item: &str) {
        let [text, credit] = if self.is_newer {
            ["exchange-item-for", "exchange-item-credit"]
        } else {
            ["exchange-item-from", "exchange-paid-by-credit"]
        };
        self.text = texts.with(text, "item", item);
        self.credit.label = texts.t(credit).into_owned();
        self.label = texts.t("exchange-item-show").into_owned();
    }
}

fn describe_parts_for_staff(
    texts: Texts,
    purchase: &PurchaseView<'_>,
    preview: &RefundPreview,
) -> Vec<String> {
    let mut sentences = describe_card_refunds(texts, purchase, preview);
    for (payout, amount) in &preview.payouts {
        let sentence = texts.t(match payout {
            Payout::Gateway => "exchange-refund-gateway",
            Payout::AfterDispute => "org-refund-after-dispute",
            Payout::BoxOffice => "counter-refund-warning",
            Payout::BankTransfer => "org-refund-bank-transfer",
        });
        sentences.push(if *amount == preview.quote.amount {
            sentence.into_owned()
        } else {
            format!("{}: {sentence}", texts.money(*amount, purchase.order().currency))
        });
    }
    sentences
}

/// Confirms an exchange to the visitor who paid through its payment link, which does not open the new booking. Returns
/// `None` for anyone else.
pub(crate) fn show_completion(page_context: &PageContext, id: OrderId) -> Result<Option<Response>, Problem> {
    let Some(token) = page_context.credentials().token else { return Ok(None) };
    let found = page_context.app.selling.order_with_receipt(id)?;
    let Some(found) = found.filter(|found| found.order.retired_secret() == Some(token)) else {
        return Ok(None);
    };
    let sign_in = found.order.buyer.account.map(|_account| format!("/sign-in?then=/bookings/{id}"));
    page_context.render(&CompletionPage { frame: page_context.order_layout(&found.order), sign_in }).map(Some)
}

/// Returns whether the visitor may use a hold at the checkout.
pub(crate) fn may_check_out(page_context: &PageContext, hold: &Hold) -> bool {
    if hold.is_reservation() {
        return page_context.credentials().token == Some(link_token(hold.secret));
    }
    if hold.exchange.is_none() {
        return page_context.owns_hold(hold.holder);
    }
    // A guest's exchange is held under the id of the old order, which is no secret.
    page_context.credentials().token == Some(hold.secret)
        || (matches!(hold.holder, Holder::Account(_)) && page_context.owns_hold(hold.holder))
}

/// Redirects to the checkout of an exchange or a phone order, with a cookie that grants access to it.
pub(crate) fn open_checkout(page_context: &PageContext, hold: HoldId, secret: Secret) -> Response {
    let mut response = redirect_to(&format!("/checkout/{hold}"));
    let cookie = page_context.exchange_cookie(hold, secret);
    response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    response
}
