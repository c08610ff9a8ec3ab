//! `/organizer/settings`: the organization's profile, security policy and shared venues.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::routes;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::shares;
use marquee_services::problem::Problem;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::validation::DESCRIPTION_CHARS_MAX;
use marquee_state::organizations::{
    Capability, Edit, Permission, ProfileField, Resource, SecurityPolicy, ShareTerms, TillConsent, VenueShare,
};
use marquee_texts::FormattedTime;
use marquee_views::organizations::input::parse_color;

use super::organization_forms::OrganizationContext;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const MINUTE_MS: u64 = 60_000;

#[derive(Template)]
#[template(path = "organizations/settings.html")]
struct SettingsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    is_saved: bool,
    organization_id: String,
    profile_form: Option<FormView>,
    policy_form: Option<FormView>,
    share_form: Option<FormView>,
    may_edit_shares: bool,
    shares: Vec<ShareRow>,
    guest_performances: Vec<GuestPerformance>,
}

struct ShareRow {
    ids: VenueShare,
    terms: ShareTerms,
    original: String,
    is_host: bool,
    venue: String,
    guest: String,
}

struct GuestPerformance {
    title: String,
    venue: String,
    guest: String,
    starts: FormattedTime,
}

/// One of the page's forms.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Section {
    Profile,
    Policy,
    Share,
}

pub(crate) async fn show_settings(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let context = OrganizationContext::load(organizer).await?;
    let is_saved = FormValues::from_query(&uri).contains("saved");
    context.organizer.render(&SettingsPage { is_saved, ..build_page(&context, None) })
}

/// Saves the profile, or starts, changes or ends a share. Shares have their own route, because a suspended seller may
/// change them but not its profile.
pub(crate) async fn update_settings(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let form_state = FormState::from_submission(&posted);
    let action = posted.form.get("do");
    // Repeating these edits has no further effect, so they need no idempotency key.
    if matches!(action.as_str(), "share" | "unshare" | "overlap" | "consent") {
        let result = change_share(&context, &action, &posted).await;
        return show_result(&context, Section::Share, form_state, result);
    }
    let form_state = form_state.merged_with(&profile_values(&context));
    if form_state.has_conflict() {
        return show_rejected(&context, Section::Profile, &form_state);
    }
    let result = async { context.change(None, Edit::Profile(read_profile(&form_state.fields)?)).await }.await;
    show_result(&context, Section::Profile, form_state, result)
}

async fn change_share(
    context: &OrganizationContext,
    action: &str,
    posted: &PostedForm<FormValues>,
) -> Result<(), Problem> {
    let caller = &context.caller;
    let id = context.record.id;
    let share = read_share(&posted.form)?;
    let stored = shares::list(caller, id)?.into_iter().find(|(known, _terms)| *known == share);
    let current = stored.map(|(_share, terms)| share_values(&terms)).unwrap_or_default();
    let form = FormState::from_submission(posted).merged_with(&current).fields;
    match action {
        "share" => context.change(None, Edit::Share(share)).await,
        "unshare" => context.change(None, Edit::Unshare(share)).await,
        "overlap" => shares::allow_overlap(caller, id, share, form.contains("allows_overlap")).await,
        _consent => {
            let consent = TillConsent::new(form.contains("refunds"), form.contains("comps"));
            shares::set_till_consent(caller, id, share.venue, consent).await
        }
    }
}

pub(crate) async fn update_policy(
    organizer: OrganizerContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = OrganizationContext::load_for(organizer, &posted.form).await?;
    let mut form_state = FormState::from_submission(&posted).merged_with(&policy_values(&context));
    let minutes: Option<u64> = form_state.fields.parse_number("session_max_minutes", &mut form_state.errors);
    if form_state.has_conflict() || !form_state.errors.is_empty() {
        return show_rejected(&context, Section::Policy, &form_state);
    }
    let policy = SecurityPolicy {
        requires_second_factor: form_state.fields.contains("requires_second_factor"),
        session_max_ms: minutes.map(|minutes| minutes.saturating_mul(MINUTE_MS)),
    };
    let result = context.change(posted.idempotency_key(), Edit::Policy(policy)).await;
    show_result(&context, Section::Policy, form_state, result)
}

fn show_result(
    context: &OrganizationContext,
    section: Section,
    mut form_state: FormState,
    result: Result<(), Problem>,
) -> Result<Response, Problem> {
    match form_state.record_result(result, first_pointer_segment)? {
        Some(()) => Ok(redirect_to("/organizer/settings?saved")),
        None => show_rejected(context, section, &form_state),
    }
}

fn show_rejected(
    context: &OrganizationContext,
    section: Section,
    form_state: &FormState,
) -> Result<Response, Problem> {
    context.organizer.show_rejected_form(form_state, &build_page(context, Some((section, form_state))))
}

fn read_profile(form: &FormValues) -> Result<Vec<ProfileField>, Problem> {
    Ok(vec![
        ProfileField::Name(form.get("name")),
        ProfileField::LegalName(form.get("legal_name")),
        ProfileField::TaxNumber(form.get("tax_number")),
        ProfileField::StreetAddress(form.get("street_address")),
        ProfileField::ContactEmail(form.get("contact_email")),
        ProfileField::ContactPhone(form.get("contact_phone")),
        ProfileField::Terms(form.get("terms")),
        ProfileField::Color(parse_color(&form.get("color"))?),
    ])
}

fn read_share(form: &FormValues) -> Result<VenueShare, Problem> {
    let venue = form.get("venue_id").parse().ok();
    let guest = form.get("organization_id").parse().ok();
    Ok(VenueShare {
        venue: venue.ok_or_else(|| Problem::invalid("/venue_id", "must be a venue of this organization"))?,
        guest: guest.ok_or_else(|| Problem::invalid("/organization_id", "must be an organization's id"))?,
    })
}

/// Builds the page from the stored values, except for a `rejected` form.
fn build_page(context: &OrganizationContext, rejected: Option<(Section, &FormState)>) -> SettingsPage {
    let organizer = &context.organizer;
    let record = &context.record;
    let profile = FormState::for_edit(profile_values(context));
    let policy = FormState::for_edit(policy_values(context));
    let blank = FormState::default();
    let state = |section: Section| rejected.filter(|form| form.0 == section).map(|form| form.1);
    let share_row = |(share, terms): (VenueShare, ShareTerms)| {
        let venue = context.venue_name(share.venue);
        let guest = organization_name(&organizer.app.replica.catalog_cache().read(), share.guest);
        let original = share_values(&terms).original();
        ShareRow { ids: share, terms, original, is_host: share.guest != record.id, venue, guest }
    };
    let is_allowed = |permission| context.caller.is_allowed(permission, Resource::Organization(record.id));
    let may_edit_shares = is_allowed(Permission::EditCatalog);
    let may_share =
        may_edit_shares && (organizer.grant.is_operator() || record.status.allows(Capability::Publish));
    SettingsPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![Breadcrumb::dashboard(&organizer.localizer)],
        heading: organizer.localizer.t("settings-title"),
        problem: rejected.and_then(|form| form.1.problem_view()),
        is_saved: false,
        organization_id: record.id.to_string(),
        profile_form: is_allowed(Permission::EditProfile)
            .then(|| profile_form(context, state(Section::Profile).unwrap_or(&profile))),
        policy_form: is_allowed(Permission::ManageTeam)
            .then(|| policy_form(context, state(Section::Policy).unwrap_or(&policy))),
        share_form: share_form(context, state(Section::Share).unwrap_or(&blank)).filter(|_form| may_share),
        may_edit_shares,
        shares: shares::list(&context.caller, record.id).into_iter().flatten().map(share_row).collect(),
        guest_performances: guest_performances(context),
    }
}

fn profile_values(context: &OrganizationContext) -> FormValues {
    let profile = context.record.profile.clone();
    FormValues::from_pairs([
        ("name", profile.name),
        ("legal_name", profile.legal_name),
        ("tax_number", profile.tax_number),
        ("street_address", profile.street_address),
        ("contact_email", profile.contact_email),
        ("contact_phone", profile.contact_phone),
        ("terms", profile.terms),
        ("color", profile.color.map(|color| format!("#{color:06x}")).unwrap_or_default()),
    ])
}

fn policy_values(context: &OrganizationContext) -> FormValues {
    let policy = context.record.policy;
    let minutes = policy.session_max_ms.map(|ms| (ms / MINUTE_MS).to_string());
    let mut values = FormValues::from_pairs([("session_max_minutes", minutes.unwrap_or_default())]);
    values.push_checkbox("requires_second_factor", "true", policy.requires_second_factor);
    values
}

fn share_values(terms: &ShareTerms) -> FormValues {
    let mut values = FormValues::default();
    values.push_checkbox("allows_overlap", "yes", terms.allows_overlap);
    values.push_checkbox("refunds", "yes", terms.consent.refunds);
    values.push_checkbox("comps", "yes", terms.consent.comps);
    values
}

fn profile_form(context: &OrganizationContext, form_state: &FormState) -> FormView {
    let localizer = &context.organizer.localizer;
    let terms = Field::with_kind("textarea", "terms", localizer.t("settings-terms"));
    let fields = vec![
        Field::text("name", localizer.t("settings-name")).required(),
        Field::text("legal_name", localizer.t("settings-legal-name")),
        Field::text("tax_number", localizer.t("settings-tax-number")),
        Field::text("street_address", localizer.t("settings-street-address")),
        Field::with_kind("email", "contact_email", localizer.t("settings-contact-email")),
        Field::with_kind("tel", "contact_phone", localizer.t("settings-contact-phone")),
        terms.with_max_chars(DESCRIPTION_CHARS_MAX).full_width(),
        Field::text("color", localizer.t("settings-color")).with_hint(localizer.t("settings-color-hint")),
    ];
    let group = FieldGroup::new(localizer.t("settings-profile"), fields)
        .with_hint(localizer.t("settings-profile-hint"));
    context.form(routes::ORGANIZER_SETTINGS.path, vec![group], form_state)
}

fn policy_form(context: &OrganizationContext, form_state: &FormState) -> FormView {
    let localizer = &context.organizer.localizer;
    let options = vec![FieldOption::new("true", localizer.t("settings-second-factor-required"))];
    let required =
        Field::with_kind("checks", "requires_second_factor", localizer.t("settings-second-factor"));
    let fields = vec![
        Field { options, ..required }.with_hint(localizer.t("settings-second-factor-hint")),
        Field::number("session_max_minutes", localizer.t("settings-session"))
            .with_hint(localizer.t("settings-session-hint")),
    ];
    let group = FieldGroup::new(localizer.t("settings-policy"), fields);
    context.sensitive_form(routes::ORGANIZER_POLICY_POST.path, group, form_state)
}

fn share_form(context: &OrganizationContext, form_state: &FormState) -> Option<FormView> {
    let localizer = &context.organizer.localizer;
    let venues = context.venue_options();
    if venues.is_empty() {
        return None;
    }
    let fields = vec![
        Field::select("venue_id", localizer.t("settings-share-venue"), venues).required(),
        Field::text("organization_id", localizer.t("settings-share-guest")).required(),
    ];
    let group =
        FieldGroup::new(localizer.t("settings-share"), fields).with_hint(localizer.t("settings-share-hint"));
    let form = context.form(routes::ORGANIZER_SHARES_POST.path, vec![group], form_state);
    Some(form.with_hidden_field("do", "share").with_submit_label(localizer.t("settings-share")))
}

/// Returns other organizations' next public performances at this one's venues. They remain after a share has ended.
fn guest_performances(context: &OrganizationContext) -> Vec<GuestPerformance> {
    let localizer = &context.organizer.localizer;
    let host = context.record.id.owner();
    let catalog = context.organizer.app.replica.catalog_cache().read();
    let mut found = Vec::new();
    for venue in catalog.organization_venues(context.record.id) {
        for event in catalog.current_events_at(venue.id, localizer.now_ms()) {
            if event.stamp.owner != host
                && !event.is_draft()
                && catalog.allows(Capability::BePublic, Resource::Event(event.id))
            {
                for performance in catalog.run_schedule(event.id, venue.id, localizer.now_ms()..u64::MAX) {
                    found.push((performance.schedule.starts_at_ms, venue, event));
                }
            }
        }
    }
    found.sort_by_key(|entry| entry.0);
    let rows = found.into_iter().map(|(at_ms, venue, event)| GuestPerformance {
        title: event.facts.title.clone(),
        venue: venue.facts.name.clone(),
        guest: organization_name(&catalog, OrganizationId::from_owner(event.stamp.owner)),
        starts: localizer.format_time(at_ms, &catalog.time_zone(venue.id)),
    });
    rows.collect()
}

/// Returns an organization's name, or its id if it has no record.
fn organization_name(catalog: &CatalogIndex, id: OrganizationId) -> String {
    catalog.organizations().get(id).map_or_else(|| id.to_string(), |record| record.profile.name.clone())
}
