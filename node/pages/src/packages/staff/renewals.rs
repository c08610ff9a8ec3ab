//! `/organizer/packages/{id}/renewals`: a package's subscribers, with their renewals and the seats that are kept for them.

use std::collections::BTreeMap;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::Id;
use marquee_ledger::packages::AddedDateStatus;
use marquee_ledger::{OrderId, PackageId, PerformanceId, RenewalId};
use marquee_services::imports::order_file::{ROWS_MAX, subscribers};
use marquee_services::packages;
use marquee_services::packages::renewal_notices;
use marquee_services::problem::Problem;
use marquee_state::organizations::{Permission, Resource};
use marquee_texts::Countable;
use marquee_views::box_office::links::renewal_path;
use marquee_views::packages::pass_wording::{is_pass, pass_key};

use super::subscribers::{Subscriber, SubscriberList};
use super::{LIST_PATH, sample_performance};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::FormValues;
use crate::back_office::view_models::Breadcrumb;
use crate::imports::orders::SheetImportPage;
use crate::site::formatting::url_encode;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

const PAGE_SIZE: usize = 100;
const FILTERS: [&str; 7] = ["all", "new", "open", "renewed", "released", "no-ticket", "conflict"];

#[derive(Template)]
#[template(path = "packages/renewals.html")]
struct SubscribersPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    path: String,
    request: String,
    /// The renewal deadline and the progress of its e-mails, if the package has one.
    lead: Option<String>,
    /// The result of the form that redirected here.
    done: Option<String>,
    gaps: Gaps,
    can_edit: bool,
    is_open: bool,
    can_email: bool,
    /// The name and number of matches of each filter.
    counts: Vec<(&'static str, usize)>,
    /// The added dates, with the number of subscribers who have no ticket.
    added_dates: Vec<(PerformanceId, usize)>,
    search: String,
    /// Repeats the filters in links. Empty without any.
    query: String,
    /// One page of the matches.
    list: SubscriberList,
    next: Option<usize>,
    is_pass: bool,
}

impl SubscribersPage {
    fn text(&self, key: &str) -> String {
        self.frame.texts().t(pass_key(key, self.is_pass)).into_owned()
    }

    fn count(&self, key: &str, count: impl Countable) -> String {
        self.frame.texts().count(pass_key(key, self.is_pass), count)
    }

    /// Translates the key `{prefix}-{word}`.
    fn word(&self, prefix: &str, word: &str) -> String {
        self.text(&format!("{prefix}-{word}"))
    }
}

struct AddedDateRow {
    id: PerformanceId,
    status: &'static str,
    order: Option<OrderId>,
}

pub(crate) async fn show_renewals(
    organizer: OrganizerContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let mut list = SubscriberList::load(&organizer, id).await?;
    let is_public = packages::public_package(context.node(), id).await.is_ok();
    let Some(date) = sample_performance(&organizer, &list.offer) else { return Ok(redirect_to(LIST_PATH)) };
    let terms = list.offer.package.definition.renewal;
    let mut counts: Vec<_> = FILTERS
        .map(|filter| (filter, list.subscribers.iter().filter(|row| row.matches(filter)).count()))
        .into();
    counts.retain(|(filter, count)| *count > 0 || (terms.is_some() && *filter != "no-ticket"));
    let mut added_dates = BTreeMap::<PerformanceId, usize>::new();
    for date in list.subscribers.iter().flat_map(Subscriber::dates_without_ticket) {
        *added_dates.entry(date).or_default() += 1;
    }
    let query = FormValues::from_query(&uri);
    let [search, filter] = ["q", "status"].map(|name| query.get(name));
    let skipped: usize = query.get("skip").parse().unwrap_or(0);
    list.filter(&query);
    let next = Some(skipped.saturating_add(PAGE_SIZE)).filter(|end| *end < list.subscribers.len());
    list.subscribers = list.subscribers.into_iter().skip(skipped).take(PAGE_SIZE).collect();
    let gaps = list.update_contacts(&organizer).await?;
    let localizer = &organizer.localizer;
    let package = &list.offer.package;
    let is_open = package.accepts_renewals(context.now_ms());
    let has_mail = context.replica().context().queues_email();
    let stages = [
        (!is_open, "ended"),
        (!is_public, "unpublished"),
        (!has_mail, "no-mail"),
        (package.invites, "invited"),
    ];
    let stage = stages.into_iter().find_map(|(applies, stage)| applies.then_some(stage)).unwrap_or("ready");
    organizer.render(&SubscribersPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::new(format!("{LIST_PATH}/{id}"), &package.definition.name)],
        path: format!("{LIST_PATH}/{id}"),
        request: random_token(),
        lead: terms.map(|terms| {
            let deadline = localizer.format_time(terms.until_ms, &date.zone).text;
            let stage = localizer.texts().word("renewals-stage", stage);
            format!("{}: {deadline}. {stage}", localizer.t("renewals-deadline"))
        }),
        done: localizer.texts().try_translate(&format!("renewals-done-{}", query.get("done"))),
        gaps,
        is_pass: is_pass(context.selling(), package),
        can_edit: organizer.is_allowed(Permission::EditOrders, Resource::Performance(date.performance.id)),
        is_open,
        can_email: is_open && is_public && has_mail,
        counts,
        added_dates: added_dates.into_iter().collect(),
        query: if search.is_empty() && filter.is_empty() {
            String::new()
        } else {
            format!("q={}&status={}", url_encode(&search), url_encode(&filter))
        },
        search,
        list,
        next,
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
    let subscription =
        posted.form.get("subscription").parse::<OrderId>().map_err(|_invalid| Problem::not_found("order"));
    let date = posted
        .form
        .get("date")
        .parse::<PerformanceId>()
        .map_err(|_invalid| Problem::not_found("performance"));
    match action.as_str() {
        "give" | "reserve" => {
            packages::take_added_date(&context, key, id, subscription?, date?, action == "give").await?
        }
        "give-all" => packages::give_added_date(&context, id, date?).await?,
        "release-seats" => packages::release_added_date(&context, id, Some(subscription?), date?).await?,
        "release-date" => packages::release_added_date(&context, id, None, date?).await?,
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
        _other => return Err(Problem::invalid("/step", "must be the value of one of the page's buttons")),
    }
    let filter =
        if posted.form.get("date").is_empty() || ["release-date", "give-all"].contains(&action.as_str()) {
            ""
        } else {
            "&status=no-ticket"
        };
    Ok(redirect_to(&format!("{LIST_PATH}/{id}/renewals?done={action}{filter}")))
}

pub(crate) async fn show_import(
    organizer: OrganizerContext,
    Id(id): Id<PackageId>,
) -> Result<Response, Problem> {
    packages::managed_package(&organizer.context(), id).await?;
    let api = format!("/v1/packages/{id}/subscriber-imports");
    let mut page =
        SheetImportPage::new(&organizer, "subscriber-import", api, subscribers::FIELD_NAMES, ROWS_MAX);
    page.trail.push(Breadcrumb::new(
        format!("{LIST_PATH}/{id}/renewals"),
        organizer.localizer.t("season-subscribers"),
    ));
    organizer.render(&page)
}

fn added_date_rows(row: &Subscriber) -> Vec<AddedDateRow> {
    let dates = row.added_dates.iter().map(|(id, status)| {
        #[allow(clippy::wildcard_in_or_patterns, reason = "the enum is not exhaustive")]
        let (status, order) = match status {
            AddedDateStatus::Kept(taken) if taken.len() == row.seats.len() => ("taken", None),
            AddedDateStatus::Kept(_) => ("kept", None),
            AddedDateStatus::Reserved => ("reserved", None),
            AddedDateStatus::Booked(order) => ("booked", Some(*order)),
            AddedDateStatus::Released => ("released", None),
        };
        AddedDateRow { id: *id, status, order }
    });
    dates.collect()
}
