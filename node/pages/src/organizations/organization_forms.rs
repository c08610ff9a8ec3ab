//! The shared parts of the pages that manage the organization itself: settings, team, API keys and payouts.

use std::sync::Arc;

use marquee_ledger::{RequestKey, VenueId};
use marquee_services::RequestContext;
use marquee_services::organizations::{record_or_implicit, use_cases};
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::{Edit, MemberRole, Membership, Organization, Permission};
use marquee_views::organizations::input::parse_membership;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;

/// An authorized request about the acting organization.
pub(crate) struct OrganizationContext {
    pub(crate) organizer: OrganizerContext,
    pub(crate) caller: RequestContext,
    /// The organization as it was when the request arrived.
    pub(crate) record: Arc<Organization>,
    has_second_factor: bool,
}

impl OrganizationContext {
    pub(crate) async fn load(organizer: OrganizerContext) -> Result<Self, Problem> {
        let caller = organizer.context();
        caller.refuse_api_key()?;
        let record = use_cases::load(&caller, organizer.grant.organization, Permission::View).await?;
        let has_second_factor = caller.has_second_factor().await;
        Ok(Self { organizer, caller, record, has_second_factor })
    }

    /// Like [`load`](Self::load), for a submission. Rejects a form that was opened for another organization.
    pub(crate) async fn load_for(organizer: OrganizerContext, form: &FormValues) -> Result<Self, Problem> {
        let context = Self::load(organizer).await?;
        if form.get("organization") != context.record.id.to_string() {
            return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
                .detail("you have switched to another organization; open the page again"));
        }
        Ok(Self { caller: context.caller.with_code(form.get_non_empty("code").as_deref()), ..context })
    }

    /// Returns the organization with this request's changes.
    pub(super) fn current_record(&self) -> Arc<Organization> {
        record_or_implicit(&self.caller.replica().catalog_cache().read(), self.record.id)
    }

    pub(crate) async fn change(&self, key: Option<RequestKey>, edit: Edit) -> Result<(), Problem> {
        use_cases::change(&self.caller, key, self.record.id, edit).await.map(drop)
    }

    pub(crate) fn form(&self, action: &str, groups: Vec<FieldGroup>, form_state: &FormState) -> FormView {
        FormView::new(&self.organizer.localizer, action.to_owned(), groups, form_state)
            .with_hidden_field("organization", self.record.id.to_string())
    }

    /// Builds a form that also asks for a one-time code if the account has a second factor.
    pub(super) fn sensitive_form(&self, action: &str, group: FieldGroup, form_state: &FormState) -> FormView {
        self.sensitive_form_after(action, Vec::new(), group, form_state)
    }

    /// Like [`sensitive_form`](Self::sensitive_form), with other `groups` first.
    pub(super) fn sensitive_form_after(
        &self,
        action: &str,
        mut groups: Vec<FieldGroup>,
        mut group: FieldGroup,
        form_state: &FormState,
    ) -> FormView {
        group.fields.extend(form_state.code_field(&self.organizer.localizer, self.has_second_factor));
        groups.extend((!group.fields.is_empty()).then_some(group));
        self.form(action, groups, form_state).without_code()
    }

    /// Returns the organization's venues, ordered by name.
    pub(super) fn venue_options(&self) -> Vec<FieldOption> {
        let catalog = self.organizer.app.replica.catalog_cache().read();
        let own = catalog.organization_venues(self.record.id);
        let mut options: Vec<_> =
            own.map(|venue| FieldOption::new(venue.id.to_string(), venue.facts.name.clone())).collect();
        options.sort_by(|one, other| one.label.cmp(&other.label));
        options
    }

    /// Returns a venue's name, or its id if it was deleted.
    pub(crate) fn venue_name(&self, id: VenueId) -> String {
        let catalog = self.organizer.app.replica.catalog_cache().read();
        catalog.venue(id).map_or_else(|| id.to_string(), |venue| venue.facts.name.clone())
    }

    pub(super) fn role_name(&self, role: MemberRole) -> String {
        self.organizer.localizer.texts().word("member-role", role.name())
    }

    /// Returns the role's name and the venues to which it applies.
    pub(super) fn describe_access(&self, membership: &Membership) -> String {
        let venues: Vec<_> = membership.venues.iter().map(|id| self.venue_name(*id)).collect();
        let venues =
            if venues.is_empty() { self.organizer.localizer.t("team-all-venues") } else { venues.join(", ") };
        format!("{} · {venues}", self.role_name(membership.role))
    }

    /// Returns the fields that [`read_membership`] parses. The member's role with the least access is the default,
    /// and `key_role` is offered last.
    pub(super) fn membership_fields(&self, key_role: Option<MemberRole>) -> Vec<Field> {
        let localizer = &self.organizer.localizer;
        let roles = MemberRole::ALL.into_iter().rev().chain(key_role);
        let roles = roles.map(|role| FieldOption::new(role.name(), self.role_name(role))).collect();
        let mut fields = vec![Field::select("role", localizer.t("team-role"), roles).required()];
        let options = self.venue_options();
        if !options.is_empty() {
            let venues =
                Field { options, ..Field::with_kind("checks", "venues", localizer.t("team-venues")) };
            fields.push(venues.with_hint(localizer.t("team-venues-hint")));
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
