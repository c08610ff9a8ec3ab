//! `/packages/{id}/renewal`: a subscriber renews, changes or gives up the kept seats, with the key of an e-mailed link.

use askama::Template;
use axum::http::HeaderMap;
use axum::response::Response;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Id, Query};
use marquee_ledger::command::Secret;
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::{PackageId, RenewalId, RequestKey};
use marquee_services::packages;
use marquee_services::packages::PackageHoldInput;
use marquee_services::payments::without_gateway::PaymentOptions;
use marquee_services::problem::Problem;
use marquee_state::keys::random_bytes;
use marquee_views::box_office::links::renewal_path;
use marquee_views::catalog::display_text::format_venue;
use marquee_views::packages::offer::{RenewalOffer, ReservedSeat};
use serde::Deserialize;

use crate::checkout::basket::checkout_path;
use crate::exchanges::buyer_exchange::{FormPairs, find_field};
use crate::packages::load_shop_package;
use crate::payments::options::{describe_options, package_options};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "packages/renewal.html")]
struct RenewalPage {
    frame: PageLayout,
    name: String,
    venue: String,
    package_href: String,
    action: String,
    request: String,
    problem: Option<ProblemView>,
    /// `open`, `renewed` or `released`.
    status: &'static str,
    deadline: String,
    has_conflicts: bool,
    payment_notice: Option<String>,
    can_pay: bool,
    seats: Vec<ReservedSeat>,
    program: Vec<String>,
}

#[derive(Deserialize)]
pub(crate) struct RenewalQuery {
    #[serde(default)]
    key: String,
    /// Set in the e-mail's main link, which leads straight to the checkout.
    pay: Option<String>,
}

/// Returns the name of a renewal's status in forms and text keys.
pub(crate) fn status_name(renewal: &Renewal) -> &'static str {
    name_of_status(renewal.status)
}

pub(crate) fn name_of_status(status: RenewalStatus) -> &'static str {
    if status == RenewalStatus::Open {
        "open"
    } else if status == RenewalStatus::Released {
        "released"
    } else {
        "renewed"
    }
}

pub(crate) async fn show_renewal(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    Query(query): Query<RenewalQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let offer = load_offer(&page_context, id, &query.key).await?;
    // A new hold replaces the subscriber's earlier one, so link scanners and prefetches must not place it.
    let is_navigation = headers.get("sec-fetch-dest").is_some_and(|value| value == "document")
        && !headers.contains_key("sec-purpose");
    if query.pay.is_some()
        && is_navigation
        && page_context.app.replica.context().has_gateway()
        && offer.is_open(&page_context.app)
        && !offer.renewal.has_conflicts()
        && has_same_types(&offer, &page_context)?
    {
        let secret = Secret(u128::from_be_bytes(random_bytes()));
        return hold_seats(&offer, &page_context, &offer.renewal, None, secret).await;
    }
    page_context.render(&build_page(&offer, &page_context, None)?)
}

/// Holds the chosen seats and redirects to the checkout, or releases all seats.
pub(crate) async fn submit_renewal(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    Query(query): Query<RenewalQuery>,
    posted: PostedForm<FormPairs>,
) -> Result<Response, Problem> {
    let offer = load_offer(&page_context, id, &query.key).await?;
    let mut chosen = offer.renewal.clone();
    if find_field(&posted.form, "decline").is_some() {
        packages::release_renewal(&page_context.context(), id, chosen.id, Some(chosen.secret)).await?;
        return Ok(redirect_to(&renewal_path(&chosen)));
    }
    for (index, (_seat, ticket_type)) in chosen.seats.iter_mut().enumerate() {
        find_field(&posted.form, &format!("seat-{index}")).unwrap_or_default().clone_into(ticket_type);
    }
    chosen.seats.retain(|(_seat, ticket_type)| !ticket_type.is_empty());
    hold_seats(&offer, &page_context, &chosen, posted.content_idempotency_key(), posted.derive_token()).await
}

async fn load_offer(page_context: &PageContext, id: PackageId, key: &str) -> Result<RenewalOffer, Problem> {
    let (renewal, secret) = key.split_once('.').unwrap_or_default();
    let (Ok(renewal), Some(secret)) = (renewal.parse::<RenewalId>(), guest_tokens::decode(secret)) else {
        return Err(Problem::not_found("renewal"));
    };
    let renewal = packages::load_renewal(&page_context.context(), id, renewal, secret).await?;
    Ok(RenewalOffer { package: load_shop_package(page_context, id).await?, renewal })
}

/// Returns whether the new season has a price for each seat's ticket type.
fn has_same_types(offer: &RenewalOffer, page_context: &PageContext) -> Result<bool, Problem> {
    let seats = offer.seats(&page_context.app, page_context.texts())?;
    Ok(seats
        .iter()
        .zip(&offer.renewal.seats)
        .all(|(seat, old)| seat.types.iter().any(|option| option.key == old.1)))
}

/// Redirects to the checkout with the seats of `chosen`, or shows why they cannot be held.
async fn hold_seats(
    offer: &RenewalOffer,
    page_context: &PageContext,
    chosen: &Renewal,
    key: Option<RequestKey>,
    secret: Secret,
) -> Result<Response, Problem> {
    let first = &offer.package.dates[0].performance;
    let mut input = PackageHoldInput::default();
    input.dates.push((first.id, chosen.selection(&first.sale.concessions)));
    input.renewal = Some((chosen.id, chosen.secret));
    match packages::hold_package(&page_context.context(), key, secret, chosen.package, input).await {
        Ok(placed) => {
            let holds: Vec<_> = placed.iter().map(|(_performance, placed)| placed.hold).collect();
            Ok(redirect_to(&checkout_path(&holds)))
        }
        Err(problem) => {
            page_context.reject(problem, |problem| build_page(offer, page_context, Some(&problem)))
        }
    }
}

fn build_page(
    offer: &RenewalOffer,
    page_context: &PageContext,
    problem: Option<&Problem>,
) -> Result<RenewalPage, Problem> {
    let texts = page_context.texts();
    let options = package_options(page_context, &offer.package.offer);
    Ok(RenewalPage {
        frame: page_context.performance_layout(&offer.package.dates[0]),
        name: offer.package.name(),
        venue: format_venue(&offer.package.dates[0]),
        package_href: offer.package.path(),
        action: renewal_path(&offer.renewal),
        request: random_token(),
        problem: problem.map(ProblemView::new),
        status: match status_name(&offer.renewal) {
            "open" if !offer.is_open(&page_context.app) => "released",
            status => status,
        },
        deadline: offer.deadline(texts),
        has_conflicts: offer.has_conflicts(&page_context.app)?,
        payment_notice: options
            .map(|options| describe_options(texts, options.has_bank_transfer, options.has_cards)),
        can_pay: options.is_none_or(PaymentOptions::can_pay),
        seats: offer.seats(&page_context.app, texts)?,
        program: offer.package.program(texts),
    })
}
