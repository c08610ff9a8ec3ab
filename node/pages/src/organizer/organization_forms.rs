//! The shared parts of the pages that manage the organization itself: settings, team, API keys and payouts.

use marquee_http::organizations::OrganizationRequest;
use marquee_http::organizations::team::parse_membership;
use marquee_http::{Problem, kinds};
use marquee_ledger::VenueId;
use marquee_state::organizations::{MemberRole, Membership};

use super::super::web::visit::{PageContext, PostedForm};
use super::access::OrganizerContext;
use super::form::{Field, FieldGroup, FieldOption, FormValues, FormView};
use super::form_state::FormState;

/// An authorized request about the acting organization.
pub(super) struct OrganizationContext {
    pub(super) desk: OrganizerContext,
    pub(super) request: OrganizationRequest,
}

impl OrganizationContext {
    pub(super) async fn load(visit: PageContext) -> Result<Self, Problem> {
        let desk = OrganizerContext::authorize(visit)?;
        let by = *desk.visit.caller.caller().account()?;
        let request =
            Box::pin(OrganizationRequest::new(&desk.visit.app, by, desk.grant.organization)).await?;
        request.refuse_api_key()?;
        Ok(Self { desk, request })
    }

    /// Like [`load`](Self::load), for a submission. Rejects a form that was opened for another organization.
    pub(super) async fn load_for(visit: PageContext, form: &FormValues) -> Result<Self, Problem> {
        let context = Self::load(visit).await?;
        if form.get("organization") != context.request.record.id.to_string() {
            return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
                .detail("you have switched to another organization; open the page again"));
        }
        Ok(context)
    }

    /// Admits a sensitive change with the form's one-time code.
    pub(super) async fn confirm(&self, posted: &PostedForm<FormValues>) -> Result<(), Problem> {
        let code = posted.form.get_non_empty("code");
        self.request.confirm_code(code.as_deref(), posted.idempotency_key()).await
    }

    pub(super) fn form(&self, action: &str, groups: Vec<FieldGroup>, filled: &FormState) -> FormView {
        FormView::new(&self.desk.say, action.to_owned(), groups, filled)
            .with_hidden_field("organization", self.request.record.id.to_string())
    }

    /// Builds a form that also asks for a one-time code if the account has a second factor.
    pub(super) fn sensitive_form(&self, action: &str, mut group: FieldGroup, filled: &FormState) -> FormView {
        let say = &self.desk.say;
        // The session may be older than the second factor.
        let was_asked = filled.problem.as_ref().is_some_and(|problem| problem.code().starts_with("code-"));
        if was_asked || self.request.by.roles.has_second_factor() {
            let code = Field::text("code", say.t("two-factor-code")).with_hint(say.t("two-factor-code-hint"));
            group.fields.push(code.autocomplete("one-time-code").required());
        }
        let groups = if group.fields.is_empty() { Vec::new() } else { vec![group] };
        let mut form = self.form(action, groups, filled);
        // A code works only once.
        let fields = form.groups.iter_mut().flat_map(|group| &mut group.fields);
        fields.filter(|field| field.name == "code").for_each(|field| field.value.clear());
        form
    }

    /// Returns the organization's venues, ordered by name.
    pub(super) fn venue_options(&self) -> Vec<FieldOption> {
        let (catalog, owner) =
            (self.desk.visit.app.replica.catalog_cache().read(), self.request.record.id.owner());
        let own = catalog.venues_all().filter(|venue| venue.stamp.owner == owner);
        let mut options: Vec<_> =
            own.map(|venue| FieldOption::new(venue.id.to_string(), venue.facts.name.clone())).collect();
        options.sort_by(|one, other| one.label.cmp(&other.label));
        options
    }

    /// Returns a venue's name, or its id if it was deleted.
    pub(super) fn venue_name(&self, id: VenueId) -> String {
        let catalog = self.desk.visit.app.replica.catalog_cache().read();
        catalog.venue(id).map_or_else(|| id.to_string(), |venue| venue.facts.name.clone())
    }

    pub(super) fn role_name(&self, role: MemberRole) -> String {
        self.desk.say.texts().word("member-role", role.name())
    }

    /// Returns the role's name and the venues to which it applies.
    pub(super) fn describe_access(&self, membership: &Membership) -> String {
        let venues: Vec<_> = membership.venues.iter().map(|id| self.venue_name(*id)).collect();
        let venues = if venues.is_empty() { self.desk.say.t("team-all-venues") } else { venues.join(", ") };
        format!("{} · {venues}", self.role_name(membership.role))
    }

    /// Returns the fields that [`read_membership`] parses. The role with the least access is the default.
    pub(super) fn membership_fields(&self) -> Vec<Field> {
        let say = &self.desk.say;
        let roles = MemberRole::ALL.into_iter().rev();
        let roles = roles.map(|role| FieldOption::new(role.name(), self.role_name(role))).collect();
        let mut fields = vec![Field::select("role", say.t("team-role"), roles).required()];
        let options = self.venue_options();
        if !options.is_empty() {
            let venues = Field { options, ..Field::with_kind("checks", "venues", say.t("team-venues")) };
            fields.push(venues.with_hint(say.t("team-venues-hint")));
        }
        fields
    }
}

pub(super) fn read_membership(form: &FormValues) -> Result<Membership, Problem> {
    let venues: Result<Vec<VenueId>, _> = form.get_all("venues").iter().map(|id| id.parse()).collect();
    let venues =
        venues.map_err(|_no_id| Problem::invalid("/venues", "must be a venue of this organization"))?;
    parse_membership(&form.get("role"), Some(venues))
}
