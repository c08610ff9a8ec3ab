//! `/organizer/price-lists`: the overview, deleting a list, and resuming an unfinished change of terms.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_http::routes;
use marquee_ledger::PriceListId;
use marquee_services::pricing::terms::{
    LayerChange, TermsReport, outdated_performances, planned_updates, preview_change, price_lists,
    read_layer, save_change, update_outdated,
};
use marquee_services::problem::Problem;
use marquee_state::catalog::terms::TermsScope;

use super::list_conditions;
use super::shared_terms::is_within_reach;
use super::terms_report::{ReportView, outdated_notice, report_page, saved_url, summarize};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "pricing/price_lists.html")]
struct PriceListsPage {
    frame: PageLayout,
    rows: Vec<ListRow>,
    outdated: Option<String>,
    is_saved: bool,
}

struct ListRow {
    id: PriceListId,
    name: String,
    conditions: String,
    prices: String,
    /// Whether the list applies only at the caller's venues.
    is_within_reach: bool,
}

/// A report with the button that carries it out.
#[derive(Template)]
#[template(path = "pricing/terms_change.html")]
struct ChangePage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    report: ReportView,
    is_deletion: bool,
    has_pending: bool,
}

pub(crate) async fn list_price_lists(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let query = FormValues::from_query(&uri);
    let localizer = &organizer.localizer;
    let context = organizer.context();
    let lists = price_lists(&context, organizer.grant.organization)?;
    let catalog = context.replica().catalog_cache().read();
    let rows = lists.iter().map(|(id, list)| {
        let amounts = list.terms.prices.iter().filter_map(|price| price.amount);
        let prices = match list.terms.currency {
            Some(currency) if amounts.clone().next().is_some() => {
                localizer.format_price_range(amounts, currency)
            }
            Some(_) | None => "–".to_owned(),
        };
        ListRow {
            id: *id,
            name: list.name.clone(),
            conditions: list_conditions::describe(localizer, &catalog, list),
            prices,
            is_within_reach: is_within_reach(&organizer, TermsScope::List(*id), list),
        }
    });
    let page = PriceListsPage {
        frame: organizer.layout(NavItem::Organize),
        rows: rows.collect(),
        outdated: outdated_notice(localizer, &query),
        is_saved: query.contains("saved"),
    };
    organizer.render(&page)
}

pub(crate) async fn preview_deletion(
    organizer: OrganizerContext,
    Id(id): Id<PriceListId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let change = LayerChange::new(organizer.grant.organization, TermsScope::List(id), None, None);
    let list = read_layer(&context, change.organization, change.scope)?;
    let report = preview_change(&context, &change, report_page(&FormValues::from_query(&uri))).await?;
    let heading = organizer.localizer.with("lists-delete-title", "name", &list.name);
    let mut page = change_page(&organizer, &uri, heading, &report);
    page.form.hidden.push(("version".to_owned(), list.version.to_string()));
    page.is_deletion = true;
    organizer.render(&page)
}

pub(crate) async fn delete_price_list(
    organizer: OrganizerContext,
    Id(id): Id<PriceListId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let version = posted.form.get("version").parse().ok();
    let change = LayerChange::new(organizer.grant.organization, TermsScope::List(id), version, None);
    let updates = planned_updates(&organizer.context(), &change, false).await;
    if let Some(page) =
        organizer.confirm_package_impact(&posted.form, updates, routes::ORGANIZER_PRICE_LISTS.path).await?
    {
        return Ok(page);
    }
    let report = save_change(&organizer.context(), posted.idempotency_key(), &change).await?;
    Ok(redirect_to(&saved_url(routes::ORGANIZER_PRICE_LISTS.path, &report)))
}

/// Lists the performances that lack their inherited terms.
pub(crate) async fn show_updates(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = organizer.context();
    let page = report_page(&FormValues::from_query(&uri));
    let report =
        outdated_performances(&context, organizer.grant.organization, TermsScope::Organization, page).await?;
    let localizer = &organizer.localizer;
    let mut view = change_page(&organizer, &uri, localizer.t("lists-updates"), &report);
    view.report.summary = summarize(localizer, "lists-pending", report.pending, report.blocked)
        .unwrap_or_else(|| localizer.t("lists-up-to-date"));
    organizer.render(&view)
}

pub(crate) async fn resume_updates(
    organizer: OrganizerContext,
    _posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let report = update_outdated(&context, organizer.grant.organization, TermsScope::Organization).await?;
    if report.pending + report.blocked > 0 {
        return Ok(redirect_to(routes::ORGANIZER_TERMS_UPDATES.path));
    }
    Ok(redirect_to(&saved_url(routes::ORGANIZER_PRICE_LISTS.path, &report)))
}

fn change_page(organizer: &OrganizerContext, uri: &Uri, heading: String, report: &TermsReport) -> ChangePage {
    let localizer = &organizer.localizer;
    let overview = routes::ORGANIZER_PRICE_LISTS.path;
    ChangePage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(overview, localizer.t("staff-price-lists")),
        ],
        heading,
        problem: None,
        form: FormView::new(localizer, uri.path().to_owned(), Vec::new(), &FormState::default())
            .with_cancel_link(overview),
        report: ReportView::new(organizer, report),
        is_deletion: false,
        has_pending: report.pending > 0,
    }
}
