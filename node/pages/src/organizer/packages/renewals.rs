//! `/organizer/packages/{id}/renewals`: the subscribers of a series, with their invitations and kept seats.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::order_file::{ROWS_MAX, subscribers};
use marquee_http::Problem;
use marquee_http::api::display_text::format_seat;
use marquee_http::extract::Id;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::packages::{Renewal, RenewalStatus};
use marquee_ledger::{OrderId, PackageId, RenewalId};
use marquee_search::fold::fold;
use marquee_services::selling::hall::HallMap;
use marquee_services::selling::{packages, renewal_notices};
use marquee_state::organizations::{Permission, Resource};

use super::{LIST_PATH, sample_performance};
use crate::organizer::access::OrganizerContext;
use crate::organizer::form::FormValues;
use crate::organizer::order_import::SheetImportPage;
use crate::organizer::view_models::Breadcrumb;
use crate::selling::packages::renewal::{renewal_path, status_name};
use crate::web::formatting::url_encode;
use crate::web::visit::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

const PAGE_SIZE: usize = 100;
const FILTERS: [&str; 4] = ["open", "renewed", "released", "conflict"];

#[derive(Template)]
#[template(path = "packages/renewals.html")]
struct RenewalsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    path: String,
    request: String,
    /// The deadline, and the progress of the e-mails.
    lead: String,
    /// The result of the form that redirected here.
    done: Option<String>,
    can_edit: bool,
    is_open: bool,
    can_email: bool,
    invites: bool,
    /// The name and number of matches of each filter.
    counts: Vec<(&'static str, usize)>,
    search: String,
    is_filtered: bool,
    rows: Vec<RenewalRow>,
    next: Option<String>,
}

struct RenewalRow {
    id: RenewalId,
    name: String,
    email: String,
    seats: Vec<String>,
    status: &'static str,
    is_invited: bool,
    conflicts: Vec<String>,
    order: Option<OrderId>,
    link: String,
}

pub(crate) async fn show_renewals(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let context = organizer.page_context.context();
    let mut renewals = packages::list_renewals(&context, id).await?;
    let offer = packages::managed_package(&context, id).await?;
    let is_public = packages::public_package(context.node(), id).await.is_ok();
    let Some((terms, date)) = offer.package.definition.renewal.zip(sample_performance(&organizer, &offer))
    else {
        return Ok(redirect_to(LIST_PATH));
    };
    let localizer = &organizer.localizer;
    let hall = context.selling().seat_map(&date.performance)?;
    let counts = FILTERS
        .map(|filter| (filter, renewals.iter().filter(|renewal| matches_filter(renewal, filter)).count()));
    let query = FormValues::from_query(&uri);
    let [search, filter] = ["q", "status"].map(|name| query.get(name));
    let skipped: usize = query.get("skip").parse().unwrap_or(0);
    let person = |renewal: &Renewal| fold(&format!("{} {}", renewal.buyer.name, renewal.buyer.email));
    let wanted = fold(&search);
    renewals.retain(|renewal| matches_filter(renewal, &filter) && person(renewal).contains(&wanted));
    renewals.sort_by_cached_key(person);
    let end = skipped.saturating_add(PAGE_SIZE);
    let is_open = offer.package.accepts_renewals(context.now_ms());
    let has_mail = context.replica().context().queues_email();
    let stages = [
        (!is_open, "ended"),
        (offer.package.is_preparing(), "preparing"),
        (!is_public, "unpublished"),
        (!has_mail, "no-mail"),
        (offer.package.invites, "invited"),
    ];
    let stage = stages.into_iter().find_map(|(applies, stage)| applies.then_some(stage)).unwrap_or("ready");
    let deadline = localizer.format_time(terms.until_ms, &date.zone).text;
    organizer.page_context.render(&RenewalsPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new(format!("{LIST_PATH}/{id}"), &offer.package.definition.name)],
        path: format!("{LIST_PATH}/{id}/renewals"),
        request: random_token(),
        lead: format!(
            "{}: {deadline}. {}",
            localizer.t("renewals-deadline"),
            localizer.texts().word("renewals-stage", stage)
        ),
        done: localizer.texts().try_translate(&format!("renewals-done-{}", query.get("done"))),
        can_edit: organizer.is_allowed(Permission::EditOrders, Resource::Performance(date.performance.id)),
        is_open,
        can_email: is_open && is_public && has_mail,
        invites: offer.package.invites,
        counts: counts.into(),
        is_filtered: !search.is_empty() || !filter.is_empty(),
        rows: renewals
            .iter()
            .skip(skipped)
            .take(PAGE_SIZE)
            .map(|renewal| renewal_row(&organizer, &hall, renewal))
            .collect(),
        next: (end < renewals.len())
            .then(|| format!("?q={}&status={}&skip={end}", url_encode(&search), url_encode(&filter))),
        search,
    })
}

pub(crate) async fn submit_action(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = page_context.context();
    let key = posted.content_idempotency_key();
    let action = posted.form.get("step");
    let renewal =
        posted.form.get("renewal").parse::<RenewalId>().map_err(|_invalid| Problem::not_found("renewal"));
    match action.as_str() {
        "invite" => packages::invite_subscribers(&context, id).await?,
        "resend" => renewal_notices::resend_invitation(&context, key, id, renewal?).await?,
        "release" => packages::release_renewal(&context, id, renewal?, None).await?,
        "erase" => packages::erase_renewal(&context, id, renewal?).await?,
        "end" => {
            let mut definition = packages::managed_package(&context, id).await?.package.definition;
            if let Some(terms) = &mut definition.renewal {
                terms.until_ms = terms.until_ms.min(context.now_ms());
            }
            // A repeated submission finds the deadline passed, and changes nothing.
            packages::save_package(&context, None, Some(id), definition).await?;
        }
        _other => return Err(Problem::invalid("/step", "must be invite, resend, release, erase or end")),
    }
    Ok(redirect_to(&format!("{LIST_PATH}/{id}/renewals?done={action}")))
}

pub(crate) async fn show_import(
    page_context: PageContext,
    Id(id): Id<PackageId>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    packages::managed_package(&organizer.page_context.context(), id).await?;
    let api = format!("/v1/packages/{id}/subscriber-imports");
    let mut page =
        SheetImportPage::new(&organizer, "subscriber-import", api, subscribers::FIELD_NAMES, ROWS_MAX);
    page.trail
        .push(Breadcrumb::new(format!("{LIST_PATH}/{id}/renewals"), organizer.localizer.t("renewals-title")));
    organizer.page_context.render(&page)
}

fn matches_filter(renewal: &Renewal, filter: &str) -> bool {
    match filter {
        "" => true,
        "conflict" => renewal.status == RenewalStatus::Open && renewal.has_conflicts(),
        status => status_name(renewal) == status,
    }
}

fn renewal_row(organizer: &OrganizerContext, hall: &HallMap, renewal: &Renewal) -> RenewalRow {
    let texts = organizer.localizer.texts();
    let taken = renewal.conflicts.iter().filter_map(|(id, seat)| {
        let date = organizer.page_context.app.selling.performance_details_or_draft(*id)?;
        let when = organizer.localizer.format_time(date.performance.schedule.starts_at_ms, &date.zone).text;
        Some(texts.with2(
            "renewals-seat-taken",
            "seat",
            format_seat(texts, hall, SeatOrArea::Seat(*seat)),
            "when",
            when,
        ))
    });
    let missing = (renewal.missing_seats > 0)
        .then(|| texts.with("renewals-seats-missing", "number", renewal.missing_seats));
    RenewalRow {
        id: renewal.id,
        name: renewal.buyer.name.clone(),
        email: renewal.buyer.email.clone(),
        seats: renewal.seats.iter().map(|(seat, _ticket_type)| format_seat(texts, hall, *seat)).collect(),
        status: status_name(renewal),
        is_invited: renewal.notices > 0,
        conflicts: taken.chain(missing).collect(),
        order: if let RenewalStatus::Renewed(order) = renewal.status { Some(order) } else { None },
        link: renewal_path(renewal),
    }
}
