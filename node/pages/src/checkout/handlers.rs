//! `/checkout/{hold}`: adds the hold to its [basket](super::basket), and changes, extends, releases or orders that.

use std::convert::identity;
use std::time::Duration;

use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::campaigns::visitor_campaign;
use marquee_http::extract::{Id, Query, StorefrontUrl};
use marquee_ledger::box_office::phone_orders::link_token;
use marquee_ledger::orders::order::BANK_TRANSFER_GATEWAY;
use marquee_ledger::{HoldId, OrderId};
use marquee_services::checkout::basket_use_cases;
use marquee_services::checkout::basket_use_cases::BasketItem;
use marquee_services::checkout::use_cases::{OrderInput, book_hold};
use marquee_services::holds::use_cases;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::input::Contact;
use marquee_views::checkout::links::selection_path;
use serde::Deserialize;

use super::access::{checkout_proof_cookie, grant_booking, redirect_to_booking};
use super::attendees::submitted_names;
use super::basket::{Basket, BasketLookup, checkout_path, parse_holds};
use super::basket_cookie::BasketCookie;
use super::choices::{apply_choices, refresh_prices, share_codes};
use super::form::{CheckoutForm, Feedback};
use super::gift_cards::remembered_cards;
use super::page::{render_checkout, render_expired};
use super::retry::restore_attempt;
use crate::exchanges::review::open_checkout;
use crate::site::busy_form::needs_error_page;
use crate::site::page_context::{PageContext, PostedForm, redirect_to};

/// How long the request waits for the payment result before showing the payment as pending.
const PAYMENT_RESULT_TIMEOUT: Duration = Duration::from_secs(4);

/// Evaluates to the open basket of a lookup, or returns the response for one that is ordered or has expired.
macro_rules! open_basket {
    ($page_context:expr, $lookup:expr) => {
        match $lookup {
            BasketLookup::Open(basket) => basket,
            BasketLookup::Ordered(order) => return redirect_to_booking($page_context, order),
            BasketLookup::Expired(lost) => return render_expired($page_context, &lost),
        }
    };
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct CheckoutQuery {
    /// The token of a payment link.
    key: String,
    /// Further holds to add.
    with: String,
    /// Set after holds were released because the basket is full.
    full: String,
}

/// Names the line to release. It defaults to changing the hold in the URL.
#[derive(Deserialize)]
pub(crate) struct ReleaseForm {
    /// Returns to the basket afterward.
    remove: Option<String>,
    /// Continues at the seat selection.
    change: Option<String>,
    /// Keeps this line, and releases the earlier choices of its performance, package or card.
    replace: Option<String>,
}

/// Shows the checkout page. The token in a payment link is moved to a cookie.
pub(crate) async fn show_checkout(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    Query(query): Query<CheckoutQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    if let Some(secret) = guest_tokens::decode(&query.key) {
        let mut response = open_checkout(&page_context, id, secret);
        // A declined payment or a canceled performance leads to the checkout of another of the link's holds.
        if let Some(hold) =
            page_context.app.selling.find_hold(id)?.filter(|hold| link_token(hold.secret) == secret)
        {
            for (other, _hold) in page_context.app.selling.other_link_holds(id, &hold)? {
                let cookie = page_context.exchange_cookie(other, secret);
                response.headers_mut().extend(cookie.map(|cookie| (header::SET_COOKIE, cookie)));
            }
        }
        return Ok(response);
    }
    let named = parse_holds(&query.with);
    let mut basket = open_basket!(&page_context, Basket::load(&page_context, id, &named)?);
    let (known, added): (Vec<HoldId>, Vec<HoldId>) =
        basket.ids().into_iter().partition(|hold| page_context.basket.find(*hold).is_some());
    if !known.is_empty() && !added.is_empty() {
        match basket_use_cases::join_holds(&page_context.context(), None, basket.items(), false).await {
            Err(problem) if problem.code() == kinds::BASKET_LIMIT.code => {
                return release(&page_context, &basket, &added, &format!("/checkout/{}?full=yes", known[0]))
                    .await;
            }
            Err(problem) if problem.status().is_server_error() => return Err(problem),
            // Holds that were not joined keep their own expiry times, and can still be ordered together.
            Ok(()) | Err(_) => Box::pin(share_codes(&page_context, &basket, &added)).await?,
        }
        basket = open_basket!(&page_context, Basket::load(&page_context, id, &named)?);
    }
    let Some(hold) = basket.line(id).map(|line| &line.hold) else {
        return Ok(redirect_to(&checkout_path(&basket.ids())));
    };
    let cards = remembered_cards(&headers, &basket).unwrap_or_default().to_owned();
    let mut form = CheckoutForm { cards, ..CheckoutForm::default() };
    if hold.is_reservation()
        && let Some(order) = page_context.app.selling.phone_order(id)?
    {
        form.email = order.link.email;
        form.name = order.reservation.name;
    }
    if hold.is_package()
        && let Some(buyer) = page_context.app.selling.renewing_subscriber(id, hold)?
    {
        form.email = buyer.email;
        form.name = buyer.name;
    }
    restore_attempt(&page_context, &basket, &mut form)?;
    let feedback = match query.full.as_str() {
        "" => Feedback::default(),
        _set => Feedback::rejected(page_context.texts(), &Problem::new(kinds::BASKET_LIMIT), &basket),
    };
    let mut response = render_checkout(&page_context, &basket, &form, StatusCode::OK, feedback).await?;
    let cookies = [
        page_context.held_performance_cookie(id, hold.performance),
        checkout_proof_cookie(&page_context, id, hold),
    ];
    for cookie in cookies.into_iter().flatten() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    Ok(response)
}

/// Responds to a submission with the basket as it is now.
async fn show_again(
    page_context: &PageContext,
    id: HoldId,
    form: &CheckoutForm,
    status: StatusCode,
    feedback: Feedback,
) -> Result<Response, Problem> {
    let basket = open_basket!(page_context, Basket::load(page_context, id, &form.holds())?);
    Box::pin(render_checkout(page_context, &basket, form, status, feedback)).await
}

/// Responds to a rejected submission. `adjust` can change where the page shows the problem.
async fn show_rejection(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
    problem: Problem,
    adjust: fn(Feedback) -> Feedback,
) -> Result<Response, Problem> {
    if problem.code() == "hold-lapsed" {
        return show_again(page_context, basket.id, form, StatusCode::CONFLICT, Feedback::review()).await;
    }
    if needs_error_page(&problem) {
        return Err(problem);
    }
    let feedback = adjust(Feedback::rejected(page_context.texts(), &problem, basket));
    show_again(page_context, basket.id, form, problem.status(), feedback).await
}

/// Changes the basket's quantities, ticket types, add-ons, donation or promo code.
pub(crate) async fn change_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    mut posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    let basket = open_basket!(&page_context, Basket::load(&page_context, id, &posted.form.holds())?);
    posted.form.detect_card(&page_context, id)?;
    save_choices(&page_context, &basket, &posted.form).await
}

async fn save_choices(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
) -> Result<Response, Problem> {
    match apply_choices(page_context, basket, form).await {
        Ok(_is_changed) => {
            show_again(page_context, basket.id, form, StatusCode::OK, Feedback::default()).await
        }
        Err(problem) => show_rejection(page_context, basket, form, problem, Feedback::preferring_field).await,
    }
}

/// Orders the holds that the page showed, and redirects to the booking.
pub(crate) async fn place_order(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    headers: HeaderMap,
    storefront: StorefrontUrl,
    mut posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    posted.form.detect_card(&page_context, id)?;
    let form = &posted.form;
    let shown = Some(form.holds()).filter(|holds| !holds.is_empty()).unwrap_or_else(|| vec![id]);
    let lookup = Basket::load(&page_context, id, &shown);
    let is_complete = |basket: &Basket| shown.iter().all(|hold| basket.line(*hold).is_some());
    let may_have_missed_response = match &lookup {
        Ok(BasketLookup::Open(basket)) => !is_complete(basket),
        Ok(BasketLookup::Ordered(order)) => page_context.paid != Some(*order),
        Ok(BasketLookup::Expired(_)) | Err(_) => true,
    };
    if may_have_missed_response
        && let Some(order) =
            Box::pin(page_context.app.selling.recorded_order(id.partition(), posted.idempotency_key()))
                .await?
    {
        return complete_order(&page_context, order).await;
    }
    let mut basket = open_basket!(&page_context, lookup?);
    if !is_complete(&basket) {
        return show_again(&page_context, id, form, StatusCode::CONFLICT, Feedback::review()).await;
    }
    // A hold that another tab has added stays in the basket.
    basket.lines.retain(|line| shown.contains(&line.id));
    // The buyer has not seen the total of choices that were never saved.
    match Box::pin(apply_choices(&page_context, &basket, form)).await {
        Ok(false) if !form.has_unapplied_card() => {}
        Ok(_is_changed) => {
            return show_again(&page_context, id, form, StatusCode::OK, Feedback::review()).await;
        }
        Err(problem) => return show_rejection(&page_context, &basket, form, problem, identity).await,
    }
    let problem = match book(&page_context, &basket, &posted, &storefront, &headers).await {
        Ok(order) => return complete_order(&page_context, order).await,
        Err(problem) if problem.code() == kinds::TAX_CHANGED.code => {
            refresh_prices(&page_context, &basket).await.err().unwrap_or(problem)
        }
        // Buyers do not type the token, so a message about its format would not help them.
        Err(problem) if problem.errors().iter().any(|error| error.pointer == "/payment/method") => {
            Problem::new(kinds::PAYMENT_METHOD_UNKNOWN)
        }
        Err(problem) => problem,
    };
    show_rejection(&page_context, &basket, form, problem, identity).await
}

/// Waits briefly for the payment result, and redirects to the booking.
async fn complete_order(page_context: &PageContext, order: OrderId) -> Result<Response, Problem> {
    let found = page_context.app.selling.await_payment(order, PAYMENT_RESULT_TIMEOUT).await?;
    Ok(grant_booking(page_context, &found.ok_or_else(|| Problem::not_found("order"))?.order))
}

/// Places the basket's orders, and returns the one that carries the payment.
async fn book(
    page_context: &PageContext,
    basket: &Basket,
    posted: &PostedForm<CheckoutForm>,
    storefront: &StorefrontUrl,
    headers: &HeaderMap,
) -> Result<OrderId, Problem> {
    let form = &posted.form;
    let first = basket.first();
    // A free order never reaches the gateway.
    let rest = form.field("expected_rest").parse::<i64>().ok();
    let is_free = rest == Some(0) || basket.lines.iter().all(|line| line.hold.amount_due() == 0);
    let method = if form.method.is_empty() && is_free { "hosted" } else { form.method.as_str() };
    let method = if form.is_paid_later() && !is_free { BANK_TRANSFER_GATEWAY } else { method };
    let mut input = OrderInput::new(storefront.bookings_url());
    input.method = Some(method.to_owned());
    input.gift_cards = form.applied_cards();
    input.expected_rest = rest;
    let is_single = basket.lines.len() == 1 && !first.kind.is_in_package();
    // An exchange keeps the buyer and the answers of the old order.
    if first.hold.exchange.is_none() {
        input.contact = Contact::from_page(&form.email, &form.name);
        input.campaign = visitor_campaign(&page_context.app, headers, first.hold.performance).map(Box::new);
        input.marketing_consent = form.marketing_consent == "yes";
        input.checkout = form.checkout()?;
        if is_single {
            input.checkout.get_or_insert_default().answers = form.answers(basket, first)?;
        }
    }
    let context = page_context.context();
    let key = posted.idempotency_key();
    if is_single {
        input.names = submitted_names(page_context, basket, first, form)?;
        return book_hold(&context, key, first.id, Some(first.hold.secret), input).await;
    }
    let mut items = basket.items();
    for (item, line) in items.iter_mut().zip(&basket.lines) {
        item.answers = form.answers(basket, line)?;
        item.names = submitted_names(page_context, basket, line, form)?;
    }
    Ok(basket_use_cases::book_basket(&context, key, items, input).await?.first_order)
}

/// Extends the basket and saves the form's choices. A request without checkout fields is redirected to the checkout.
pub(crate) async fn extend_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    mut posted: PostedForm<CheckoutForm>,
) -> Result<Response, Problem> {
    let basket = open_basket!(&page_context, Basket::load(&page_context, id, &posted.form.holds())?);
    posted.form.detect_card(&page_context, id)?;
    let context = page_context.context();
    // The form's plain idempotency key belongs to the order.
    let key = posted.content_idempotency_key();
    let extended = match basket.lines.as_slice() {
        [only] => use_cases::extend_hold(&context, key, only.id, Some(only.hold.secret)).await.map(drop),
        _several => basket_use_cases::join_holds(&context, key, basket.items(), true).await,
    };
    match extended {
        Ok(()) if !posted.form.has_input() => Ok(redirect_to(&format!("/checkout/{id}"))),
        Ok(()) => Box::pin(save_choices(&page_context, &basket, &posted.form)).await,
        Err(problem) => show_rejection(&page_context, &basket, &posted.form, problem, identity).await,
    }
}

/// Releases one line of the basket, or those that it replaces.
pub(crate) async fn release_hold(
    page_context: PageContext,
    Id(id): Id<HoldId>,
    posted: PostedForm<ReleaseForm>,
) -> Result<Response, Problem> {
    let ReleaseForm { remove, change, replace } = &posted.form;
    let basket = open_basket!(&page_context, Basket::load(&page_context, id, &[])?);
    let named =
        remove.as_ref().or(change.as_ref()).or(replace.as_ref()).map_or(Some(id), |hold| hold.parse().ok());
    let Some(line) = named.and_then(|hold| basket.line(hold)) else {
        return Ok(redirect_to(&format!("/checkout/{id}")));
    };
    if replace.is_some() {
        let earlier: Vec<HoldId> = basket.earlier_choices(line).iter().map(|line| line.id).collect();
        return release(&page_context, &basket, &earlier, &checkout_path(&[line.id])).await;
    }
    let released: Vec<HoldId> = basket.set_of(line).iter().map(|line| line.id).collect();
    let next = if page_context.app.selling.is_waitlist_offer(line.hold.performance, line.id)? {
        // That page confirms that the party has left the list.
        format!("/waitlist/{}", line.hold.performance)
    } else if remove.is_some() {
        checkout_path(basket.ids().into_iter().find(|hold| !released.contains(hold)).as_slice())
    } else if let Some(replacement) = &line.hold.exchange {
        format!("/bookings/{}/exchange", replacement.order)
    } else if line.kind.is_in_package()
        && let Some(package) = page_context.app.selling.package_of_hold(line.id, &line.hold)?
    {
        format!("/packages/{package}")
    } else {
        selection_path(&line.details)
    };
    release(&page_context, &basket, &released, &next).await
}

/// Releases holds, takes them out of the basket, and redirects to `next`.
async fn release(
    page_context: &PageContext,
    basket: &Basket,
    holds: &[HoldId],
    next: &str,
) -> Result<Response, Problem> {
    for BasketItem { hold, token, .. } in basket.items() {
        if holds.contains(&hold)
            && let Err(problem) = use_cases::release_hold(&page_context.context(), None, hold, token).await
            && problem.code() != "hold-lapsed"
        {
            return Err(problem);
        }
    }
    let mut response = redirect_to(next);
    response
        .headers_mut()
        .extend(BasketCookie::remove(page_context, holds).map(|cookie| (header::SET_COOKIE, cookie)));
    Ok(response)
}
