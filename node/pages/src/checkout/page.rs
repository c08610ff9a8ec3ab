//! Renders the checkout of a basket, and the page for a basket that has expired.

use askama::Template;
use axum::http::{StatusCode, header};
use axum::response::Response;
use marquee_http::pipeline::siblings::allow_payment_popups;
use marquee_ledger::checkout::basket::MAX_HOLD_MS;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::waitlist::offer_deadline_ms;
use marquee_ledger::{Hold, HoldId, Money, PerformanceId};
use marquee_payments::PaymentForm;
use marquee_services::box_office::office_level;
use marquee_services::catalog::hall::SeatIdPrefix;
use marquee_services::problem::Problem;
use marquee_services::sales::{LegalSeller, PerformanceDetails};
use marquee_texts::{FormattedTime, Language, Texts};
use marquee_views::catalog::display_text::{
    format_free_order_terms, format_refund_policy, format_venue, title_with_formats,
};
use marquee_views::checkout::links::selection_path;
use marquee_views::gift_cards::sold_cards::wording;
use marquee_views::orders::order_summary::OrderSummary;
use marquee_views::orders::performance_text::{describe_performance, merge_terms};
use marquee_views::packages::pass_wording::pass_key;
use serde_json::{Value, json};

use super::attendees::name_groups;
use super::basket::{Basket, BasketLine, format_holds};
use super::basket_cookie::{BasketCookie, BasketLink, basket_links};
use super::choices::can_change;
use super::codes::CodeView;
use super::form::{CheckoutForm, Feedback, QuestionView};
use super::gift_cards::{CardsView, cards_cookie};
use super::lines::{DonationView, LineView, hold_lines};
use super::repeats::RepeatedChoice;
use super::savings::{PackageSaving, find_saving};
use crate::customers::consent::checkbox_label;
use crate::exchanges::review::ExchangeReview;
use crate::payments::bank_transfer::BankTransferChoice;
use crate::payments::options::{describe_options, describe_surcharge};
use crate::site::error_pages::ProblemView;
use crate::site::formatting::format_countdown;
use crate::site::page_context::{NavItem, PageContext, PageLayout, random_token};
use crate::tickets::attendees::NameGroup;

/// A deadline that is further away than this is shown with its date.
const DATED_DEADLINE_MS: u64 = 12 * 3_600_000;

/// Countries where an order binds a consumer only if the button states the obligation to pay: the European
/// Economic Area (Directive 2011/83/EU, article 8(2)) and the United Kingdom, which retained the rule.
const PAY_OBLIGATION_COUNTRIES: [&str; 31] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GB", "GR", "HR", "HU", "IE", "IS",
    "IT", "LI", "LT", "LU", "LV", "MT", "NL", "NO", "PL", "PT", "RO", "SE", "SI", "SK",
];

#[derive(Template)]
#[template(path = "checkout/checkout.html")]
struct CheckoutPage {
    frame: PageLayout,
    texts: Texts,
    hold: HoldId,
    /// All displayed holds. The form orders exactly these.
    holds: String,
    performance: PerformanceId,
    /// The holds as JSON, which a script shares with the browser's other tabs.
    notes: String,
    has_seats: bool,
    has_only_cards: bool,
    order_button: String,
    /// Set for an exchange, which takes no buyer details and no choices.
    exchange: Option<ExchangeReview>,
    is_phone_order: bool,
    /// Whether the hold is a waitlist offer. Releasing it ends the party's entry.
    is_offer: bool,
    can_change: bool,
    lines: Vec<LineView>,
    donation: Option<DonationView>,
    code: CodeView,
    cards: CardsView,
    lost: Vec<LostLine>,
    repeats: Vec<RepeatedChoice>,
    saving: Option<PackageSaving>,
    other_baskets: Vec<BasketLink>,
    /// Leads to more performances that this basket can take.
    more_href: Option<String>,
    summary: OrderSummary,
    /// The total before passes, in minor units. An order for another total is rejected.
    expected_total: i64,
    is_free: bool,
    left_ms: u64,
    left_words: String,
    until: FormattedTime,
    can_extend: bool,
    extension_words: String,
    account: Option<AccountView>,
    email: String,
    name: String,
    email_fault: String,
    name_fault: String,
    questions: Vec<QuestionView>,
    attendees: Vec<NameGroup>,
    billing_address: String,
    billing_fault: String,
    /// Label of the marketing checkbox.
    consent_label: String,
    has_consent: bool,
    /// The gateway's embedded payment form.
    form: Option<PaymentForm>,
    /// The connected account for which the form collects the payment details.
    payment_account: Option<String>,
    bank_transfer: Option<BankTransferChoice>,
    is_payment_blocked: bool,
    has_gateway: bool,
    seller: LegalSeller,
    policies: Vec<String>,
    problem: Option<ProblemView>,
    /// See [`Feedback::needs_review`].
    needs_review: bool,
    request: String,
}

impl CheckoutPage {
    fn text_key(&self, key: &'static str) -> &'static str {
        wording(key, self.has_only_cards)
    }

    /// Returns whether there is anything to choose besides a code.
    fn has_options(&self) -> bool {
        self.donation.is_some() || self.lines.iter().any(LineView::has_options)
    }

    /// Returns the buyer's alternatives if something is due, and there is neither a gateway nor a bank transfer.
    fn unpayable_notice(&self) -> Option<String> {
        let transfer = self.bank_transfer.as_ref();
        if self.is_free || self.has_gateway || transfer.is_some_and(|transfer| transfer.is_allowed) {
            None
        } else if self.exchange.is_some() {
            Some(describe_surcharge(self.texts, self.cards.is_offered))
        } else {
            Some(describe_options(self.texts, transfer.is_some(), self.cards.is_offered))
        }
    }

    /// Seats that staff chose stay, because the buyer may not be allowed to choose others.
    fn can_release(&self) -> bool {
        !self.is_phone_order && self.exchange.as_ref().is_none_or(|review| review.is_by_buyer)
    }
}

#[derive(Template)]
#[template(path = "checkout/expired.html")]
struct HoldExpiredPage {
    frame: PageLayout,
    lost: Vec<LostLine>,
}

/// A performance or card that is no longer held.
struct LostLine {
    name: String,
    venue: String,
    href: String,
    event_href: Option<String>,
}

impl LostLine {
    fn new(page_context: &PageContext, details: &PerformanceDetails) -> Self {
        let published = page_context.app.selling.performance_details(details.performance.id);
        Self {
            name: describe_performance(page_context.texts(), details, page_context.app.now_ms()),
            venue: format_venue(details),
            href: format!("{}#again", selection_path(details)),
            event_href: published.map(|published| page_context.event_href(&published.event)),
        }
    }
}

struct AccountView {
    name: String,
    email: String,
}

/// Shows the basket with everything that the buyer has typed.
pub(super) async fn render_checkout(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
    status: StatusCode,
    feedback: Feedback,
) -> Result<Response, Problem> {
    let page = build_page(page_context, basket, form, feedback).await?;
    let mut response =
        allow_payment_form(page_context, &page, page_context.render_with_status(status, &page)?);
    if !page.cards.applied.is_empty() || !form.cards.is_empty() {
        let cookie = cards_cookie(page_context, &basket.ids(), &page.cards.applied);
        response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
    }
    response.headers_mut().extend(basket.cookie(page_context).map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}

/// Shows the page for expired holds, with a link back to each performance.
pub(super) fn render_expired(
    page_context: &PageContext,
    lost: &[(HoldId, PerformanceDetails)],
) -> Result<Response, Problem> {
    let (_hold, first) = lost.first().ok_or_else(Problem::hold_expired)?;
    let page = HoldExpiredPage {
        frame: page_context.performance_layout(first),
        lost: lost.iter().map(|(_hold, details)| LostLine::new(page_context, details)).collect(),
    };
    let mut response = page_context.render_with_status(StatusCode::GONE, &page)?;
    let holds: Vec<HoldId> = lost.iter().map(|(hold, _details)| *hold).collect();
    response
        .headers_mut()
        .extend(BasketCookie::remove(page_context, &holds).map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}

/// Relaxes the security headers so that the gateway's form can load, open a wallet popup, and see the shop's
/// origin.
fn allow_payment_form(page_context: &PageContext, page: &CheckoutPage, mut response: Response) -> Response {
    let app = &page_context.app;
    let policy = page.form.as_ref().and_then(|form| app.siblings.payment_page_csp(&app.geo, form));
    if let Some(policy) = policy {
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_SECURITY_POLICY, policy);
        allow_payment_popups(headers);
    }
    response
}

async fn build_page(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
    feedback: Feedback,
) -> Result<CheckoutPage, Problem> {
    let account = page_context.load_account().await?;
    let is_verified = account.as_ref().is_some_and(|account| account.address.is_proved);
    let account = account.map(|account| AccountView {
        name: account.name.as_str().to_owned(),
        email: account.email.to_string(),
    });
    let saving = find_saving(page_context, basket).await?;
    let now_ms = page_context.app.now_ms();
    let texts = page_context.texts();
    let selling = &page_context.app.selling;
    let BasketLine { hold, details, .. } = basket.first();
    let currency = details.performance.sale.currency;
    let deadline_ms = deadline_ms(basket, now_ms);
    let left_ms = deadline_ms.saturating_sub(now_ms);
    let extension_ms = extension_ms(page_context, basket, deadline_ms);
    let mut priced = basket.priced_holds(page_context)?;
    let expected_total: i64 = priced.iter().map(Hold::total).sum();
    let mut cards = CardsView::new(page_context, basket, form, &mut priced)?;
    Box::pin(cards.offer_own(page_context, basket)).await?;
    let lines = LineView::list(page_context, basket, form, &feedback, &priced, &cards.visits)?;
    let order_lines: Vec<_> = priced.iter().flat_map(hold_lines).cloned().collect();
    let total: i64 = priced.iter().map(Hold::total).sum();
    let amount_due = cards.rest;
    let mut frame = page_context.event_layout(NavItem::Events, &details.event);
    frame.checkout = Some(basket.id);
    let program = if frame.is_marketplace() {
        format!("/venues/{}", details.performance.venue)
    } else {
        frame.home_path().to_owned()
    };
    // A buyer who has chosen the performance again knows that the earlier hold has ended.
    let lost = basket.lost.iter().filter(|(id, lost)| {
        form.holds().contains(id)
            || basket.lines.iter().all(|line| line.hold.performance != lost.performance.id)
    });
    let policies = basket.lines.iter().map(|line| {
        let mut terms = cancellation_policy_text(page_context, line, now_ms);
        if selling.ticket_policy(line.details.event.id).forbids_transfers {
            terms = format!("{terms} {}", texts.t("attendees-no-transfers"));
        }
        (line.details.event.facts.title.clone(), terms)
    });
    let has_gateway = page_context.app.replica.context().has_gateway();
    Ok(CheckoutPage {
        frame,
        texts,
        hold: basket.id,
        holds: format_holds(&basket.ids()),
        performance: hold.performance,
        notes: basket.lines.iter().map(|line| hold_note(texts, basket, line)).collect::<Value>().to_string(),
        has_only_cards: basket.lines.iter().all(|line| !line.kind.is_admission()),
        has_seats: hold.places.iter().any(|held| matches!(held.place, SeatOrArea::Seat(_))),
        order_button: texts.with(
            if has_gateway {
                order_button_key(&details.venue.facts.country, texts.language())
            } else {
                "order-and-pay"
            },
            "amount",
            texts.money(amount_due, currency),
        ),
        exchange: ExchangeReview::new(page_context, hold, false)?,
        is_phone_order: hold.is_reservation(),
        is_offer: selling.is_waitlist_offer(hold.performance, basket.id)?,
        can_change: can_change(hold),
        lines,
        donation: DonationView::new(page_context, basket, form, &feedback),
        code: CodeView::new(page_context, basket, form, &feedback),
        lost: lost.map(|(_id, lost)| LostLine::new(page_context, lost)).collect(),
        repeats: RepeatedChoice::list(page_context, basket, form),
        saving,
        other_baskets: basket_links(page_context, &basket.others),
        more_href: (!basket.is_standalone).then_some(program),
        summary: OrderSummary::new(texts, &order_lines, total, currency, &selling.tax_descriptions(details))
            .with_cards(texts, basket.lines.iter().any(|line| !line.kind.is_admission())),
        expected_total,
        cards,
        is_free: amount_due == 0,
        left_ms,
        left_words: format_countdown(left_ms),
        until: format_hold_deadline(texts, deadline_ms, details, now_ms),
        can_extend: extension_ms > 0,
        extension_words: texts.duration(extension_ms),
        account,
        email: form.email.clone(),
        name: form.name.clone(),
        email_fault: feedback.fault_at("email"),
        name_fault: feedback.fault_at("name"),
        questions: QuestionView::list(basket, form, &feedback),
        attendees: name_groups(page_context, basket, form, &feedback)?,
        billing_address: form.field("billing_address").to_owned(),
        billing_fault: feedback.fault_at("billing_address"),
        consent_label: checkbox_label(page_context, details),
        has_consent: form.marketing_consent == "yes",
        form: page_context
            .app
            .outbox
            .payment_form(selling.gateway_name(), Money { amount: amount_due, currency }),
        bank_transfer: BankTransferChoice::new(page_context, basket, is_verified, form.is_paid_later())
            .filter(|_transfer| hold.exchange.is_none()),
        has_gateway,
        is_payment_blocked: page_context.app.selling.is_payment_blocked(details.performance.id),
        payment_account: selling.connected_seller(hold.performance).map(|(account, _name)| account),
        seller: selling.legal_seller(details, None),
        policies: merge_terms(policies.collect()),
        needs_review: feedback.needs_review,
        problem: feedback.notice,
        request: random_token(),
    })
}

/// Returns the time at which the first of the basket's holds expires.
fn deadline_ms(basket: &Basket, now_ms: u64) -> u64 {
    let BasketLine { hold, details, .. } = basket.first();
    let pace = &details.performance.sale.pace;
    // A waiting list offer lasts until shortly before the performance while its e-mail is unsent.
    let is_long = hold.expires_at_ms > now_ms + pace.hold_ms + pace.extension_ms;
    if basket.is_standalone && is_long && !hold.is_reservation() && hold.exchange.is_none() {
        return offer_deadline_ms(hold, details.performance.schedule.starts_at_ms, now_ms);
    }
    basket.lines.iter().map(|line| line.hold.expires_at_ms).min().unwrap_or(now_ms)
}

/// Returns the extra time that the buyer can ask for, or 0.
fn extension_ms(page_context: &PageContext, basket: &Basket, deadline_ms: u64) -> u64 {
    let allowed = basket.lines.iter().map(|line| {
        let performance = &line.details.performance;
        let level = office_level(&page_context.app.replica, performance.id.office());
        let link_ms = line.hold.link_extension_ms(performance.schedule.starts_at_ms, level);
        // The button names whole hours, or whole minutes below two hours.
        let unit_ms = if link_ms >= 7_200_000 { 3_600_000 } else { 60_000 };
        let extension_ms = performance.sale.pace.extension_ms.max(link_ms - link_ms % unit_ms);
        let is_used_up = match basket.lines.len() {
            1 => line.hold.extended,
            _ if line.hold.is_reservation() => true,
            _ => deadline_ms + extension_ms > line.id.millis() + MAX_HOLD_MS,
        };
        if is_used_up { 0 } else { extension_ms }
    });
    allowed.min().unwrap_or(0)
}

/// Describes a hold for `hold/own.js`.
fn hold_note(texts: Texts, basket: &Basket, line: &BasketLine) -> Value {
    let performance = &line.details.performance;
    let ids = SeatIdPrefix::new(performance.hall, performance.seat_map_version);
    let seats = line.hold.places.iter().filter_map(|priced| {
        let SeatOrArea::Seat(seat) = priced.place else { return None };
        Some((
            ids.seat_id(seat).to_string(),
            performance.sale.concessions.get(usize::from(priced.concession))?,
        ))
    });
    json!({
        "id": line.id.to_string(),
        "basket": basket.key,
        "performance": performance.id.to_string(),
        "isCard": !line.kind.is_admission(),
        "title": title_with_formats(texts, &line.details),
        "count": if basket.is_standalone { 0 } else { line.hold.places.len() },
        "seats": seats.collect::<Vec<_>>(),
    })
}

/// Returns the translation key of the order button. The label must state the obligation to pay if the venue's
/// country requires that, or if the page is in German and so targets consumers in Germany and Austria.
fn order_button_key(country: &str, language: Language) -> &'static str {
    if language == Language::German || PAY_OBLIGATION_COUNTRIES.contains(&country) {
        "order-and-pay"
    } else {
        "pay-amount"
    }
}

fn format_hold_deadline(
    texts: Texts,
    at_ms: u64,
    details: &PerformanceDetails,
    now_ms: u64,
) -> FormattedTime {
    let when = texts.format_time(at_ms, &details.zone, now_ms);
    if at_ms > now_ms + DATED_DEADLINE_MS {
        return when;
    }
    FormattedTime { text: format!("{} {}", when.time, when.zone), ..when }
}

/// Formats the cancellation policy shown before purchase.
fn cancellation_policy_text(page_context: &PageContext, line: &BasketLine, now_ms: u64) -> String {
    let texts = page_context.texts();
    if line.kind.is_in_package() {
        return texts.t(pass_key("season-terms", !line.details.has_seats())).into_owned();
    }
    let details = &line.details;
    if !line.kind.is_admission() {
        return texts.t("card-sale-refund-terms").into_owned();
    }
    let performance = &details.performance;
    let level = office_level(&page_context.app.replica, performance.id.office());
    let policy =
        line.hold.free_order_policy(performance.sale.refund, level).unwrap_or(performance.sale.refund);
    let until_ms = performance.schedule.starts_at_ms.saturating_sub(policy.until_ms_before);
    let until = texts.format_time(until_ms, &details.zone, now_ms);
    if line.hold.total() == 0 {
        return format_free_order_terms(texts, &until, until_ms > now_ms);
    }
    format_refund_policy(texts, policy.share_basis_points, &until, until_ms > now_ms)
}
