//! `/organizer/performances/{id}/rules`: a performance's price list and own terms, and copying its rules to others.

use axum::http::Uri;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_ledger::pricing::stock::Stock;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::command::{Action, PerformanceOffer};
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{ListChoice, PartialTerms, TermsField, TermsRequest};
use marquee_state::catalog::validation::FieldFaults;

use super::list_conditions::{choice_field, parse_choice};
use super::terms_editor::performance_input::new_warnings;
use super::terms_editor::table::NameScheme;
use super::terms_editor::{FieldNames, TermsEditor, TermsPage, replace_fields};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::events::bulk_change::NotChanged;
use crate::site::page_context::{PostedForm, redirect_to};

/// An authorized request about one performance's terms.
struct RulesForm {
    organizer: OrganizerContext,
    details: PerformanceDetails,
    request: TermsRequest,
    /// The terms on which the performance is sold.
    current: PartialTerms,
    stored: Basis,
    stock: Option<Stock>,
}

/// The layers below a performance's own terms.
#[derive(Clone, Copy)]
struct Basis {
    /// `None` if the performance inherits nothing.
    list: Option<ListChoice>,
    /// Whether its stored overrides and copied fields are dropped.
    is_reset: bool,
}

/// Some rules of one performance, to replace those of others.
pub(crate) struct RulesCopy {
    source: PerformanceDetails,
    rules: Vec<RuleChange>,
}

/// Shows a performance's rules.
pub(crate) async fn show_rules(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let form = RulesForm::load(organizer, id).await?;
    let editor = form.stored_editor(form.stored);
    let mut page = form.page(&editor, &FormState::from_fields(form.to_fields(&editor, form.stored)));
    page.is_saved = FormValues::from_query(&uri).contains("saved");
    if editor.resolved.differs_from(&form.current) {
        page.notices.push(form.organizer.localizer.t("rules-outdated"));
    }
    form.organizer.render(&page)
}

/// Saves the rules, or previews them (button `preview`). With `copy`, it continues with a bulk edit of the event's
/// upcoming performances at the same venue.
pub(crate) async fn submit_rules(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let form = RulesForm::load(organizer, id).await?;
    let organizer = &form.organizer;
    let mut state = FormState::from_submission(&posted);
    let parsed = form.parse(&mut state);
    if state.fields.contains("table") {
        let editor = parsed.map_or_else(|| form.stored_editor(form.shown_basis(&state)), |parsed| parsed.0);
        return organizer.render(&form.page(&editor, &state.without_errors()));
    }
    let Some((editor, basis, offer)) = parsed else { return form.reject(state) };
    let is_confirmed = state.confirm_warnings(form.warnings(&editor, basis));
    let wants_preview = state.fields.contains("preview")
        || state.fields.contains("reset")
        || basis.list != form.shown_basis(&state).list;
    if wants_preview || !is_confirmed {
        replace_fields(&mut state, form.to_fields(&editor, basis));
        let mut page = form.page(&editor, &state);
        page.is_preview = true;
        return if wants_preview {
            organizer.render(&page)
        } else {
            organizer.show_rejected_form(&state, &page)
        };
    }
    let next = if state.fields.contains("copy") {
        bulk_edit_path(&form.details, &editor.resolved.terms.changes_from(&form.current))
    } else {
        format!("/organizer/performances/{id}/rules?saved=yes")
    };
    // The offer repeats the schedule as it was read, so the write always needs a version.
    let version = state.version().or(Some(form.details.performance.stamp.version));
    let action = Action::UpdatePerformance { performance: id, version, offer };
    let back = format!("/organizer/performances/{id}/rules");
    if let Some(page) = organizer.confirm_package_impact(&posted.form, vec![action.clone()], &back).await? {
        return Ok(page);
    }
    let key = posted.idempotency_key();
    let supplement = editor.resolved.supplement();
    let result = if basis.list.is_some() {
        organizer.writer.write_with_terms(key, action, supplement).await
    } else {
        organizer.writer.write_with_rules(key, action, &editor.resolved.terms).await
    };
    match state.record_result(result, |pointer| FieldNames::default().for_pointer(pointer))? {
        Some(_outcome) => Ok(redirect_to(&next)),
        None => form.reject(state),
    }
}

/// Builds the checkboxes that select the rules to copy.
pub(crate) fn copied_rules_field(localizer: &Localizer) -> Field {
    let options =
        RULE_TITLES.iter().map(|(name, title)| FieldOption::new(*name, localizer.t(title))).collect();
    Field { options, ..Field::with_kind("checks", "rule", localizer.t("rules-copy-which")) }
}

/// The field value and the title's message key of each rule, in the order of `TermsOfSale::all_rules`.
const RULE_TITLES: [(&str, &str); 9] = [
    ("tax", "rules-tax"),
    ("fees", "rules-fees"),
    ("tiers", "rules-tiers"),
    ("group_discounts", "rules-groups"),
    ("add_ons", "rules-add-ons"),
    ("donation", "rules-donation"),
    ("questions", "rules-questions"),
    ("allows_exchange", "rules-exchanges"),
    ("pay_later", "rules-transfer"),
];

impl RulesCopy {
    /// Takes the rules with these field values from `source`. Returns `None` if there are none.
    pub(crate) fn new(source: PerformanceDetails, names: &[String]) -> Option<Self> {
        let all = RULE_TITLES.into_iter().zip(source.performance.sale.all_rules());
        let chosen = all.filter(|((name, _title), _rule)| names.iter().any(|chosen| chosen == name));
        let rules: Vec<RuleChange> = chosen.map(|(_title, rule)| rule).collect();
        (!rules.is_empty()).then_some(Self { source, rules })
    }

    /// Identifies the version of the source, so that a confirmation copies only what was previewed.
    pub(crate) fn source_version(&self) -> String {
        self.source.performance.stamp.version.to_string()
    }

    /// Returns the copied rules with their quantities and note. Skips a target whose currency does not match their amounts.
    pub(crate) fn to_terms(
        &self,
        organizer: &OrganizerContext,
        target: &PerformanceDetails,
    ) -> Result<PartialTerms, NotChanged> {
        let localizer = &organizer.localizer;
        let currency = target.performance.sale.currency;
        if currency != self.source.performance.sale.currency
            && self.rules.iter().any(|rule| rule.field_with_amounts().is_some())
        {
            return Err(NotChanged::Skipped(localizer.with(
                "bulk-skip-currency",
                "currency",
                currency.code(),
            )));
        }
        let mut terms = PartialTerms::default();
        terms.rules.clone_from(&self.rules);
        let catalog = organizer.app.replica.catalog_cache().read();
        let supplement = catalog.performance_supplement(self.source.performance.id);
        terms.limits.clone_from(&supplement.limits);
        terms.donation_note.clone_from(&supplement.donation_note);
        Ok(terms)
    }
}

impl RulesForm {
    async fn load(organizer: OrganizerContext, id: PerformanceId) -> Result<Box<Self>, Problem> {
        let stock = organizer.app.selling.stock(id).await?;
        let catalog = organizer.app.replica.catalog_cache().read();
        let details = organizer.load_performance(id)?;
        let request = TermsRequest::for_performance(&catalog, &details.performance)
            .ok_or_else(|| Problem::not_found("performance"))?;
        let current = catalog.current_terms(&details.performance);
        let list =
            catalog.performance_supplement(id).inheritance.as_ref().map(|inheritance| inheritance.price_list);
        drop(catalog);
        Ok(Box::new(Self {
            organizer,
            details,
            request,
            current,
            stored: Basis { list, is_reset: false },
            stock,
        }))
    }

    /// Returns the basis of the page that was submitted, which may have been a preview.
    fn shown_basis(&self, state: &FormState) -> Basis {
        let list = state.fields.get("shown-list").parse::<ListChoice>().ok().or(self.stored.list);
        Basis { list, is_reset: list.is_some() && state.fields.contains("shown-reset") }
    }

    fn stored_editor(&self, basis: Basis) -> Box<TermsEditor> {
        let mut own =
            if basis.is_reset { PartialTerms::default() } else { self.request.inheritance.overrides.clone() };
        if self.stored.list.is_none() {
            own.rules.retain(|rule| !rule.is_removal());
        }
        let mut editor = self.editor(basis, PartialTerms::default());
        let mut request = self.base_request(basis);
        request.inheritance.overrides = own;
        editor.resolved = self.organizer.writer.resolve_terms(&request);
        editor.own = editor.resolved.overrides().clone();
        editor
    }

    /// Describes the performance without its own terms.
    fn base_request(&self, basis: Basis) -> TermsRequest {
        let mut request = self.request.clone();
        if basis.is_reset {
            request = request.without_overrides();
        }
        if let Some(choice) = basis.list {
            request = request.with_list(choice);
        }
        request.inheritance.overrides = PartialTerms::default();
        request
    }

    fn editor(&self, basis: Basis, own: PartialTerms) -> Box<TermsEditor> {
        let request = self.base_request(basis);
        let editor = TermsEditor::for_performance(&self.organizer, &request, NameScheme::ByCategory);
        Box::new(TermsEditor {
            suggested_currency: self.current.currency,
            resolved: self.organizer.writer.resolve_terms(&request.with_overrides(own.clone())),
            own,
            stock: self.stock.clone(),
            ..editor
        })
    }

    fn to_fields(&self, editor: &TermsEditor, basis: Basis) -> FormValues {
        let mut fields = editor.to_fields();
        fields.push("version", self.details.performance.stamp.version.to_string());
        if let Some(choice) = basis.list {
            fields.push("price_list", choice.to_string());
            fields.push("shown-list", choice.to_string());
        }
        if basis.is_reset {
            fields.push("shown-reset", "true");
        }
        fields
    }

    /// Returns `None` after recording errors at their fields.
    fn parse(&self, state: &mut FormState) -> Option<(Box<TermsEditor>, Basis, PerformanceOffer)> {
        let shown = self.shown_basis(state);
        let list = parse_choice(&state.fields, &mut state.errors).or(shown.list);
        let stored = self.stored_editor(shown);
        let (basis, (own, names)) = if state.fields.contains("reset") {
            stored.read_ticket_types(&mut state.fields, &mut state.errors);
            let basis = Basis { list: Some(list.unwrap_or_default()), is_reset: true };
            (basis, (PartialTerms::default(), FieldNames::default()))
        } else {
            (Basis { list, ..shown }, stored.parse(state)?)
        };
        let editor = self.editor(basis, own);
        let mut faults = FieldFaults::default();
        let offer = editor.resolved.to_offer(self.details.performance.schedule, &mut faults);
        state.errors.add_faults(faults, |pointer| names.for_pointer(pointer));
        Some((editor, basis, offer.filter(|_offer| state.errors.is_empty())?))
    }

    fn warnings(&self, editor: &TermsEditor, basis: Basis) -> Vec<String> {
        let localizer = &self.organizer.localizer;
        let mut messages =
            new_warnings(localizer, &editor.resolved.terms, &self.current, self.details.performance.schedule);
        if let Some((_id, name)) = &editor.resolved.price_list
            && basis.list != self.stored.list
            && !basis.is_reset
            && !editor.own.prices.is_empty()
        {
            messages.push(localizer.with("rules-own-prices-win", "name", name));
        }
        messages
    }

    fn reject(&self, mut state: FormState) -> Result<Response, Problem> {
        state.refresh_after_conflict(self.to_fields(&self.stored_editor(self.stored), self.stored));
        let editor = self.stored_editor(self.shown_basis(&state));
        self.organizer.show_rejected_form(&state, &self.page(&editor, &state))
    }

    fn page(&self, editor: &TermsEditor, state: &FormState) -> TermsPage {
        let organizer = &self.organizer;
        let details = &self.details;
        let localizer = &organizer.localizer;
        let performance = &details.performance;
        let mut choice =
            choice_field(organizer, organizer.grant.organization, Some(performance.venue)).full_width();
        if self.shown_basis(state).list.is_none() {
            choice.options.insert(0, FieldOption::new("", localizer.t("form-list-standalone")));
        }
        if let Some((_id, name)) = &editor.resolved.price_list {
            choice.source = localizer.with("form-source-list", "name", name);
        }
        let reset =
            Field::checkbox("reset", localizer.t("rules-reset")).with_hint(localizer.t("rules-reset-hint"));
        let mut groups = vec![FieldGroup::new(String::new(), vec![choice, reset])];
        groups.extend(editor.price_groups(state));
        groups.extend(editor.rule_groups(&state.fields));
        if has_other_upcoming(organizer, details) {
            let options = vec![FieldOption::new("yes", localizer.t("rules-copy-yes"))];
            let copy = Field { options, ..Field::with_kind("checks", "copy", localizer.t("rules-copy")) };
            let hint = localizer.with("rules-copy-hint", "venue", &details.venue.facts.name);
            groups.push(FieldGroup::new(String::new(), vec![copy.with_hint(hint)]));
        }
        let here = format!("/organizer/performances/{}", performance.id);
        let when = localizer.format_time(performance.schedule.starts_at_ms, &details.zone);
        let mut page = editor.page(organizer, format!("{here}/rules"), groups, state);
        page.form.back = here;
        page.trail = Breadcrumb::performance_trail(localizer, details, &when);
        page.lead = format!("{}, {}", details.event.facts.title, when.text);
        page.bank_account = Some(match organizer.app.selling.bank_details(performance.id) {
            Some(bank) => localizer.with("bank-transfer-iban", "iban", &bank.iban.to_string()),
            None => localizer.t("bank-transfer-no-iban"),
        });
        page
    }
}

/// Returns the URL of the bulk edit, with the changed rules selected. If nothing has changed, all are selected.
fn bulk_edit_path(details: &PerformanceDetails, changes: &PartialTerms) -> String {
    let event = details.event.id;
    let venue = details.venue.id;
    let source = details.performance.id;
    let mut path = format!(
        "/organizer/events/{event}/bulk-edit?change=rules&upcoming=yes&venue={venue}&source={source}"
    );
    for (name, _title) in RULE_TITLES {
        if changes.is_empty() || changes.rules.iter().any(|rule| TermsField::of_rule(rule).name() == name) {
            path.push_str("&rule=");
            path.push_str(name);
        }
    }
    path
}

fn has_other_upcoming(organizer: &OrganizerContext, details: &PerformanceDetails) -> bool {
    let catalog = organizer.app.replica.catalog_cache().read();
    let mut upcoming =
        catalog.run_schedule(details.event.id, details.venue.id, organizer.localizer.now_ms()..u64::MAX);
    upcoming.any(|other| other.id != details.performance.id)
}
