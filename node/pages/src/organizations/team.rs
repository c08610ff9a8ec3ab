//! `/organizer/team`: members and open invitations. With `?member=`, the page edits one member.
//! With `?credentials`, it also lists all credentials.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::future::try_join_all;
use jiff::tz::TimeZone;
use marquee_http::routes;
use marquee_ledger::AccountId;
use marquee_services::organizations::{team, use_cases};
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_state::organizations::{Edit, Member, MemberRole, Membership, Permission, Resource};
use marquee_texts::FormattedTime;

use super::credentials::CredentialSection;
use super::organization_forms::{OrganizationContext, read_membership};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "organizations/team.html")]
struct TeamPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    organization_id: String,
    is_invited: bool,
    /// The link of a new invitation, if the cluster sends no e-mail.
    link: Option<String>,
    can_manage: bool,
    /// Whether the page shows a single member, with `editor` as the form.
    is_editing: bool,
    members: Vec<MemberRow>,
    invitations: Vec<InvitationRow>,
    credentials: Option<CredentialSection>,
    editor: Option<FormView>,
    /// The form's second button, which removes the member: its target and label.
    removal: Option<(&'static str, String)>,
    /// The name and description of each role.
    roles: Vec<(String, String)>,
}

struct MemberRow {
    id: AccountId,
    name: String,
    email: String,
    access: String,
    has_second_factor: bool,
    is_caller: bool,
}

struct InvitationRow {
    id: u128,
    email: String,
    access: String,
    expires: FormattedTime,
}

pub(crate) async fn show_team(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let query = FormValues::from_query(&uri);
    let member = selected_member(&context, &query)?;
    let form_state = member.map(|member| FormState::for_edit(stored_values(member))).unwrap_or_default();
    let mut page = build_page(&context, member, &form_state).await?;
    if member.is_none() && query.contains("credentials") {
        page.credentials = Some(CredentialSection::load(&context, None).await?);
    }
    context.organizer.render(&TeamPage { is_invited: query.contains("invited"), ..page })
}

/// Invites someone, revokes an invitation, or changes a member's access.
pub(crate) async fn update_team(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let member = selected_member(&context, &posted.form)?;
    let mut form_state = FormState::from_submission(&posted);
    if let Some(member) = member {
        form_state = form_state.merged_with(&stored_values(member));
    }
    if !form_state.has_conflict() {
        let result = Box::pin(apply_change(&context, member, &posted, &form_state.fields)).await;
        if let Some(response) = form_state.record_result(result, first_pointer_segment)? {
            return Ok(response);
        }
    }
    context.organizer.show_rejected_form(&form_state, &build_page(&context, member, &form_state).await?)
}

/// Removes a member. Every member may leave, and only owners may remove others.
pub(crate) async fn remove_member(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let member = selected_member(&context, &posted.form)?.ok_or_else(|| Problem::not_found("member"))?;
    let removed = set_access(&context, member, None, &posted);
    let mut form_state = FormState::from_submission(&posted);
    match form_state.record_result(removed.await, first_pointer_segment)? {
        Some(()) if member.account == context.organizer.grant.account => Ok(redirect_to("/account")),
        Some(()) => Ok(redirect_to(routes::ORGANIZER_TEAM.path)),
        None => context
            .organizer
            .show_rejected_form(&form_state, &build_page(&context, Some(member), &form_state).await?),
    }
}

async fn apply_change(
    context: &OrganizationContext,
    member: Option<&Member>,
    posted: &PostedForm<FormValues>,
    fields: &FormValues,
) -> Result<Response, Problem> {
    let key = posted.idempotency_key();
    if let Some(id) = posted.form.get_non_empty("revoke") {
        let id: u128 = id.parse().map_err(|_no_id| Problem::not_found("invitation"))?;
        context.change(key, Edit::RevokeInvitation(id)).await?;
        return Ok(redirect_to(routes::ORGANIZER_TEAM.path));
    }
    let membership = read_membership(fields)?;
    if let Some(member) = member {
        set_access(context, member, Some(membership), posted).await?;
        return Ok(redirect_to(routes::ORGANIZER_TEAM.path));
    }
    let email = posted.form.get("email").parse::<EmailAddress>();
    let email = email.map_err(|error| Problem::invalid("/email", &error.to_string()))?;
    let invitation = posted.derive_token().0;
    let link =
        use_cases::invite(&context.caller, key, context.record.id, invitation, email, membership).await?;
    if link.is_none() {
        return Ok(redirect_to("/organizer/team?invited"));
    }
    let page = build_page(context, None, &FormState::default()).await?;
    context.organizer.render(&TeamPage { link, ..page })
}

async fn set_access(
    context: &OrganizationContext,
    member: &Member,
    access: Option<Membership>,
    posted: &PostedForm<FormValues>,
) -> Result<(), Problem> {
    let revokes =
        context.organizer.grant.has(Permission::ManageTeam) && !posted.form.contains("keep_integrations");
    team::set_access(
        &context.caller,
        posted.idempotency_key(),
        context.record.id,
        member.account,
        access,
        revokes,
    )
    .await
    .map(drop)
}

fn stored_values(member: &Member) -> FormValues {
    let mut values = FormValues::from_pairs([("role", member.membership.role.name())]);
    member.membership.venues.iter().for_each(|venue| values.push("venues", venue.to_string()));
    values
}

fn selected_member<'c>(
    context: &'c OrganizationContext,
    values: &FormValues,
) -> Result<Option<&'c Member>, Problem> {
    let Some(id) = values.get_non_empty("member") else { return Ok(None) };
    let member = id.parse().ok().and_then(|id| context.record.member(id));
    member.map(Some).ok_or_else(|| Problem::not_found("member"))
}

async fn build_page(
    context: &OrganizationContext,
    selected: Option<&Member>,
    form_state: &FormState,
) -> Result<TeamPage, Problem> {
    let organizer = &context.organizer;
    let localizer = &context.organizer.localizer;
    let record = &context.record;
    let shown = selected.map_or(record.members.as_slice(), std::slice::from_ref);
    let lookups: Vec<_> = shown.iter().map(|member| load_member(context, member)).collect();
    let members = try_join_all(lookups).await?;
    let can_manage = context.caller.is_allowed(Permission::ManageTeam, Resource::Organization(record.id));
    let mut invitations = Vec::new();
    if can_manage && selected.is_none() {
        let open = use_cases::open_invitations(&context.caller, record.id)?;
        invitations.extend(open.iter().map(|open| InvitationRow {
            id: open.id,
            email: open.email.to_string(),
            access: context.describe_access(&open.membership),
            expires: localizer.format_time(open.expires_ms, &TimeZone::UTC),
        }));
    }
    let credentials = match selected.filter(|_member| can_manage) {
        Some(member) => Some(CredentialSection::load(context, Some(member.account)).await?),
        None => None,
    };
    let removal = selected.map(|member| {
        let is_caller = member.account == context.organizer.grant.account;
        (
            routes::ORGANIZER_TEAM_REMOVAL.path,
            if is_caller { localizer.t("team-leave") } else { localizer.t("team-remove") },
        )
    });
    let describe =
        |role: MemberRole| (context.role_name(role), localizer.texts().word("member-can", role.name()));
    Ok(TeamPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(localizer)],
        heading: localizer.t("team-title"),
        problem: form_state.problem_view(),
        organization_id: record.id.to_string(),
        is_invited: false,
        link: None,
        can_manage,
        is_editing: selected.is_some(),
        members,
        invitations,
        credentials,
        editor: build_form(context, selected, form_state),
        removal,
        roles: MemberRole::ALL.into_iter().map(describe).collect(),
    })
}

/// Builds the form for the selected member, or else the invitation form.
fn build_form(
    context: &OrganizationContext,
    selected: Option<&Member>,
    form_state: &FormState,
) -> Option<FormView> {
    let localizer = &context.organizer.localizer;
    let path = routes::ORGANIZER_TEAM.path;
    let can_manage = context.organizer.grant.has(Permission::ManageTeam);
    let mut fields = if can_manage { context.membership_fields(None) } else { Vec::new() };
    if let Some(member) = selected {
        if can_manage {
            let options = vec![FieldOption::new("yes", localizer.t("credentials-keep"))];
            let keep = Field {
                options,
                ..Field::with_kind("checks", "keep_integrations", localizer.t("credentials-integrations"))
            };
            fields.push(keep.with_hint(localizer.t("credentials-keep-hint")).full_width());
        }
        let form = context.sensitive_form(path, FieldGroup::new(String::new(), fields), form_state);
        return Some(form.with_hidden_field("member", member.account.to_string()));
    }
    fields.insert(0, Field::with_kind("email", "email", localizer.t("team-email")).required());
    let group = FieldGroup::new(localizer.t("team-invite"), fields);
    can_manage.then(|| {
        context.sensitive_form(path, group, form_state).with_submit_label(localizer.t("team-invite-send"))
    })
}

async fn load_member(context: &OrganizationContext, member: &Member) -> Result<MemberRow, Problem> {
    let replica = &context.organizer.app.replica;
    let account = Box::pin(replica.context().account(replica.id(), member.account)).await?;
    let account = account.as_ref();
    Ok(MemberRow {
        id: member.account,
        name: account.map_or_else(|| member.account.to_string(), |account| account.name.as_str().to_owned()),
        email: account.map(|account| account.email.to_string()).unwrap_or_default(),
        access: context.describe_access(&member.membership),
        has_second_factor: account.is_some_and(|account| account.has_second_factor),
        is_caller: member.account == context.organizer.grant.account,
    })
}
