//! `/operator/organizations`: operators approve, decline and suspend organizations, set their fees, freezes and
//! quotas, and take events down.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use futures_util::future::join_all;
use marquee_config::ByteSize;
use marquee_formats::numbers::parse_integer;
use marquee_http::extract::{Pagination, Query, encode_cursor};
use marquee_http::{App, routes};
use marquee_ledger::{EventId, OrganizationId};
use marquee_search::fold::fold;
use marquee_services::organizations::{fee_for, moderation, payouts, record_or_implicit, use_cases};
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use marquee_state::organizations::{
    Edit, MemberRole, OperatorControls, Organization, OrganizationStatus, PlatformFee,
};
use marquee_state::sanitize::parse_percent;
use serde::Deserialize;

use crate::back_office::forms::form::{Field, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{
    NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to,
};
use crate::support::conversations::format_utc_time;

/// Organizations per page.
const PAGE_SIZE: usize = 25;

#[derive(Template)]
#[template(path = "organizations/operator_organizations.html")]
struct OrganizationsPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    search: String,
    rows: Vec<OrganizationRow>,
    /// The cursor of the next page.
    next: Option<String>,
}

struct OrganizationRow {
    id: String,
    name: String,
    status: &'static str,
    /// CSS class of the badge. `status_label` is its text.
    kind: &'static str,
    status_label: String,
    /// The legal name, tax number, street address and contact, as far as they are set.
    details: String,
    created: String,
    /// The first owner's e-mail address.
    owner: Option<String>,
    /// The status that each button sets, and the message key of its label.
    decisions: Vec<(&'static str, &'static str)>,
    has_own_fee: bool,
    fee_percent: String,
    fee_fixed: String,
    /// The message key that names the account on which the organization sells.
    payouts: &'static str,
    fee_form: FormValues,
    controls_form: FormValues,
    is_frozen: bool,
    catalog_kib: u64,
    /// The id and title of each event that is taken down.
    taken_down: Vec<(EventId, String)>,
}

/// The search of the list.
#[derive(Deserialize)]
pub(crate) struct SearchQuery {
    #[serde(default)]
    q: String,
}

/// Lists the organizations that match the search: pending ones first, oldest first.
pub(crate) async fn list_organizations(
    page_context: PageContext,
    Query(SearchQuery { q }): Query<SearchQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    page_context.caller.caller().require(Role::Operator)?;
    let app = &page_context.app;
    let mut ids: Vec<_> = app.organizations().all_ids().into_iter().collect();
    {
        let catalog = app.replica.catalog_cache().read();
        ids.sort_by_key(|id| catalog.organizations().status(*id) != OrganizationStatus::Pending);
    }
    let skip = page.decode_cursor::<usize>()?.unwrap_or(0);
    let search = fold(&q);
    let mut found = Vec::new();
    let mut position = skip.min(ids.len());
    // The name of an organization without a record is in its owner's account, so load only enough to fill the page.
    while found.len() < PAGE_SIZE && position < ids.len() {
        let end = ids.len().min(position + PAGE_SIZE - found.len());
        let loads: Vec<_> = ids[position..end].iter().map(|id| load_record(app, *id)).collect();
        found.extend(join_all(loads).await.into_iter().filter(|record| is_match(record, &search)));
        position = end;
    }
    let rows: Vec<_> = found.iter().map(|record| build_row(&page_context, record)).collect();
    let rows = join_all(rows).await;
    let next = (position < ids.len()).then_some(position).and_then(encode_cursor);
    page_context.render(&OrganizationsPage {
        frame: page_context.layout(NavItem::Cluster),
        problem: None,
        search: q,
        rows,
        next,
    })
}

/// Applies a change, and shows the organization or event. The field `action` is a status, `fee`, `default-fee` or
/// `controls`. With `take-down` or `restore`, `id` names an event.
pub(crate) async fn change_organization(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let action = posted.form.get("action");
    let id = posted.form.get("id");
    if matches!(action.as_str(), "take-down" | "restore") {
        let event: EventId = id.parse().map_err(|_no_id| Problem::not_found("event"))?;
        moderation::set_takedown(&page_context.context(), event, action == "take-down").await?;
        return Ok(redirect_to(&format!("/organizer/events/{event}")));
    }
    let id: OrganizationId = id.parse().map_err(|_no_id| Problem::not_found("organization"))?;
    let edit = match (OrganizationStatus::from_name(&action), action.as_str()) {
        (Some(status), _) => Edit::Status(status),
        (None, "default-fee") => Edit::Fee(None),
        (None, "fee" | "controls") => return Box::pin(save_form(&page_context, id, &posted)).await,
        (None, _) => {
            return Err(Problem::invalid("/action", "must be a status, fee, default-fee or controls"));
        }
    };
    use_cases::change(&page_context.context(), None, id, edit).await?;
    Ok(redirect_to_organization(id))
}

fn redirect_to_organization(id: OrganizationId) -> Response {
    redirect_to(&format!("{}?q={id}", routes::OPERATOR_ORGANIZATIONS.path))
}

/// Saves the fee or the controls. After a conflict, shows the organization with the submitted form.
async fn save_form(
    page_context: &PageContext,
    id: OrganizationId,
    posted: &PostedForm<FormValues>,
) -> Result<Response, Problem> {
    page_context.caller.caller().require(Role::Operator)?;
    let app = &page_context.app;
    let is_fee = posted.form.get("action") == "fee";
    let record = load_record(app, id).await;
    let current = if is_fee { fee_values(app, &record) } else { control_values(app, id) };
    let form = FormState::from_submission(posted).merged_with(&current);
    let localizer = Localizer::new(page_context);
    let checked = form.check_conflicts(&localizer, || {
        vec![
            Field::text("percent", localizer.t("operator-fee-percent")),
            Field::text("fixed", localizer.t("operator-fee-fixed")),
            Field::text("quota", localizer.t("operator-quota")),
            Field::text("imported_emails", localizer.t("order-import-allowance")),
        ]
    });
    if let Err(conflict) = checked {
        let mut row = build_row(page_context, &record).await;
        let shown = if is_fee { &mut row.fee_form } else { &mut row.controls_form };
        *shown = form.fields;
        let page = OrganizationsPage {
            frame: page_context.layout(NavItem::Cluster),
            problem: Some(ProblemView::new(&conflict)),
            search: id.to_string(),
            rows: vec![row],
            next: None,
        };
        return page_context.render_with_status(conflict.status(), &page);
    }
    if is_fee {
        let fee = parse_fee(&form.fields.get("percent"), &form.fields.get("fixed"))?;
        use_cases::change(&page_context.context(), None, id, Edit::Fee(Some(fee))).await?;
    } else {
        moderation::set_controls(&page_context.context(), id, parse_controls(&form.fields)?).await?;
    }
    Ok(redirect_to_organization(id))
}

fn fee_values(app: &App, record: &Organization) -> FormValues {
    let fee = fee_for(record, &app.settings().cluster.organizations);
    let percent = format!("{}.{:02}", fee.basis_points / 100, fee.basis_points % 100);
    FormValues::from_pairs([("percent", percent), ("fixed", fee.fixed.to_string())])
}

fn control_values(app: &App, id: OrganizationId) -> FormValues {
    let controls = app.replica.catalog_cache().read().organizations().supplement(id).controls;
    let mut values = FormValues::from_pairs([
        ("quota", controls.catalog_bytes_max.map(|max| ByteSize::bytes(max).to_string()).unwrap_or_default()),
        ("imported_emails", controls.imported_emails_max.map(|max| max.to_string()).unwrap_or_default()),
    ]);
    values.push_checkbox("refunds_frozen", "on", controls.refunds_frozen);
    values.push_checkbox("exports_frozen", "on", controls.exports_frozen);
    values.push_checkbox("may_use_operator_account", "on", controls.may_use_operator_account);
    values
}

fn parse_controls(form: &FormValues) -> Result<OperatorControls, Problem> {
    let mut controls = OperatorControls {
        refunds_frozen: form.contains("refunds_frozen"),
        exports_frozen: form.contains("exports_frozen"),
        may_use_operator_account: form.contains("may_use_operator_account"),
        ..OperatorControls::default()
    };
    if let Some(quota) = form.get_non_empty("quota") {
        let size =
            quota.parse::<ByteSize>().map_err(|error| Problem::invalid("/quota", &error.to_string()))?;
        controls.catalog_bytes_max = Some(size.as_u64());
    }
    if let Some(text) = form.get_non_empty("imported_emails") {
        let max = text.parse::<u64>();
        controls.imported_emails_max =
            Some(max.map_err(|_invalid| Problem::invalid("/imported_emails", "must be a whole number"))?);
    }
    Ok(controls)
}

fn parse_fee(percent: &str, fixed: &str) -> Result<PlatformFee, Problem> {
    let percent = parse_percent(percent)
        .map_err(|_invalid| Problem::invalid("/percent", "must be a number from 0 to 100"))?;
    let fixed =
        parse_integer(fixed, "fixed").ok_or_else(|| Problem::invalid("/fixed", "must be a whole number"))?;
    Ok(PlatformFee { basis_points: (percent.0 + 50) / 100, fixed })
}

/// Loads an organization. It has no name if that is in an account whose group does not respond.
async fn load_record(app: &App, id: OrganizationId) -> Arc<Organization> {
    let found = ok_within_timeout(app.organizations().find(None, id)).await;
    found.unwrap_or_else(|| record_or_implicit(&app.replica.catalog_cache().read(), id))
}

/// Returns whether the id, name or details contain every word of a folded search.
fn is_match(record: &Organization, search: &str) -> bool {
    let text = fold(&format!("{} {} {}", record.id, record.profile.name, format_details(record)));
    search.split(' ').all(|word| text.contains(word))
}

fn format_details(record: &Organization) -> String {
    let profile = &record.profile;
    let details = [&profile.legal_name, &profile.tax_number, &profile.street_address, &profile.contact_email];
    details
        .into_iter()
        .map(String::as_str)
        .filter(|detail| !detail.is_empty())
        .collect::<Vec<_>>()
        .join(" · ")
}

async fn build_row(page_context: &PageContext, record: &Organization) -> OrganizationRow {
    let replica = &page_context.app.replica;
    let first_owner = record.members.iter().find(|member| member.membership.role == MemberRole::Owner);
    let owner = match first_owner {
        Some(member) => {
            ok_within_timeout(replica.context().account(replica.id(), member.account)).await.flatten()
        }
        None => None,
    };
    let (kind, decisions) = match record.status {
        OrganizationStatus::Pending => {
            ("warn", vec![("active", "operator-approve"), ("declined", "operator-decline")])
        }
        OrganizationStatus::Active => ("good", vec![("suspended", "operator-suspend")]),
        OrganizationStatus::Suspended => ("bad", vec![("active", "operator-reinstate")]),
        OrganizationStatus::Declined => ("", vec![("active", "operator-approve")]),
    };
    let fee_form = FormState::for_edit(fee_values(&page_context.app, record)).fields;
    let controls_form = FormState::for_edit(control_values(&page_context.app, record.id)).fields;
    let is_connected =
        payouts::payout_account(&page_context.app, record).is_some_and(|payout| payout.is_ready);
    let payouts = if matches!(record.status, OrganizationStatus::Suspended | OrganizationStatus::Declined) {
        if is_connected { "operator-stopped-connected" } else { "operator-stopped-not-connected" }
    } else if is_connected {
        "operator-connected"
    } else if page_context.app.selling.needs_connected_account(record.id) {
        "operator-free-only"
    } else {
        "operator-not-connected"
    };
    let catalog = replica.catalog_cache().read();
    let extension = catalog.organizations().supplement(record.id);
    let taken_down = extension.taken_down.iter().filter_map(|id| catalog.event_or_draft(*id));
    OrganizationRow {
        id: record.id.to_string(),
        name: if record.profile.name.is_empty() {
            record.id.to_string()
        } else {
            record.profile.name.clone()
        },
        status: record.status.name(),
        kind,
        status_label: page_context.texts().word("operator-status", record.status.name()),
        details: format_details(record),
        created: format_utc_time(page_context, record.created_ms).text,
        owner: owner.map(|account| account.email.to_string()),
        decisions,
        has_own_fee: record.fee.is_some(),
        fee_percent: fee_form.get("percent"),
        fee_fixed: fee_form.get("fixed"),
        payouts,
        fee_form,
        controls_form,
        is_frozen: extension.controls.refunds_frozen || extension.controls.exports_frozen,
        catalog_kib: catalog.stored_bytes(record.id.owner()).div_ceil(1_024),
        taken_down: taken_down.map(|event| (event.id, event.facts.title.clone())).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fee_is_a_percentage_and_a_whole_amount() {
        assert_eq!(parse_fee("2.55", "30").ok(), Some(PlatformFee { basis_points: 255, fixed: 30 }));
        for (percent, fixed) in [("", "0"), ("NaN", "0"), ("-1", "0"), ("100.01", "0"), ("1", "0.30")] {
            assert!(parse_fee(percent, fixed).is_err(), "{percent} {fixed}");
        }
    }
}
