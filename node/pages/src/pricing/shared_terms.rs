//! The pages that edit a price list or the terms of the organization, a venue or an event.
//!
//! A change that affects performances is previewed, and is saved when the form is submitted again with the same terms.
//! The preview of new prices also lists the performances that they do not reach, and offers to include them.

use std::collections::BTreeSet;

use axum::http::Uri;
use axum::response::Response;
use marquee_http::routes;
use marquee_ledger::{PriceListId, RequestKey, VenueId};
use marquee_services::RequestContext;
use marquee_services::pricing::terms::{
    LayerChange, TermsReport, include_exceptions, layer_venues, layer_zone, needs_all_venues, new_list_id,
    planned_updates, preview_change, preview_exceptions, read_layer, resolve_layer, save_change,
};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, TermsField, TermsLayer, TermsScope, country_currency,
};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::{Permission, Resource};

use super::category_rows::merge_by_key;
use super::list_conditions;
use super::terms_editor::current_prices::{CurrentPrices, digest_table};
use super::terms_editor::table::NameScheme;
use super::terms_editor::{FieldNames, TermsEditor, TermsPage, digest, replace_fields};
use super::terms_report::{ReportView, current_prices, outdated_notice, report_page, saved_url};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::site::page_context::{PostedForm, redirect_to};

/// The hidden field with the digest of a table that was prefilled from the [`CurrentPrices`]. A preview keeps it,
/// because the confirmation must be parsed like the first submission to yield the same change.
const PREFILL_FIELD: &str = "shown-prefill";
/// The hidden field that accompanies the checkbox `include`.
const INCLUDE_OFFERED_FIELD: &str = "include-offered";

/// Shows the terms that the URL names. A new price list starts as a copy of the list in the parameter `copy`.
pub(crate) async fn show_terms(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    let form = Box::new(LayerForm::load(organizer, &uri, None)?);
    let query = FormValues::from_query(&uri);
    let editor = form.editor(&form.initial);
    let mut page = form.page(&editor, &FormState::from_fields(form.to_fields(&editor, &form.initial)));
    page.outdated = outdated_notice(&form.organizer.localizer, &query);
    page.is_saved = query.contains("saved");
    page.notices.extend(query.contains("excluded").then(|| form.organizer.localizer.t("lists-excluded")));
    if let TermsScope::Event(id) = form.scope {
        page.current_prices = current_prices(&form.organizer, id);
        form.current.note_differences(&editor, &mut page.form);
    }
    page.is_read_only = !is_within_reach(&form.organizer, form.scope, &form.initial);
    form.organizer.render(&page)
}

/// Saves the terms, or previews them (buttons `preview` and `after`).
pub(crate) async fn submit_terms(
    organizer: OrganizerContext,
    uri: Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let key = posted.idempotency_key();
    let mut state = FormState::from_submission(&posted);
    let form = Box::new(LayerForm::load(organizer, &uri, key)?);
    let organizer = &form.organizer;
    let context = &form.context;
    let organization = organizer.grant.organization;
    if state.fields.get_non_empty("shown-organization").is_some_and(|id| id != organization.to_string()) {
        return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
            .detail("you have switched to another organization; open the page again"));
    }
    let parsed = form.parse(&mut state);
    if state.fields.contains("table") {
        let layer = parsed.and_then(|(change, _names)| change.layer);
        let editor = form.editor(layer.as_deref().unwrap_or(&form.initial));
        return organizer.render(&form.page(&editor, &state.without_errors()));
    }
    let Some((change, names)) = parsed else { return form.reject(state) };
    let field_of = |pointer: &str| names.for_pointer(pointer);
    let stored = read_layer(context, organization, form.scope).unwrap_or_default();
    let warnings = change.warnings(context, organizer.localizer.texts(), &stored);
    let is_confirmed = state.confirm_warnings(warnings.into_iter().map(|warning| warning.message).collect());
    let wants_preview = state.fields.contains("preview") || state.fields.contains("after");
    let may_save = is_confirmed && !wants_preview;
    let change_digest = digest(&format!("{:?}", change.layer));
    // Saving an outdated version either repeats an earlier submission's outcome or reports the conflict.
    let is_outdated = change.version.is_some_and(|version| version != stored.version);
    let was_previewed = state.fields.get("shown-change") == change_digest;
    if !(may_save && (is_outdated || was_previewed)) {
        let result = preview_change(context, &change, report_page(&state.fields)).await;
        let Some(report) = state.record_result(result, field_of)? else { return form.reject(state) };
        let exceptions = if wants_preview || form.changes_prices(&change.layer.clone().unwrap_or_default()) {
            preview_exceptions(context, &change, report_page(&state.fields)).await?
        } else {
            TermsReport::default()
        };
        let unreached = exceptions.pending + exceptions.blocked;
        if !may_save || report.pending + report.blocked + unreached > 0 {
            let layer = change.layer.unwrap_or_default();
            let editor = form.editor(&layer);
            let includes_exceptions = form.includes_exceptions(&state.fields, &layer);
            let mut fields = form.to_fields(&editor, &layer);
            if !fields.contains(PREFILL_FIELD) && state.fields.contains(PREFILL_FIELD) {
                fields.push(PREFILL_FIELD, state.fields.get(PREFILL_FIELD));
            }
            replace_fields(&mut state, fields);
            state.fields.push("shown-change", change_digest);
            let mut page = form.page(&editor, &state);
            page.affected = Some(ReportView::new(organizer, &report));
            page.exceptions = (unreached > 0).then(|| ReportView {
                summary: organizer.localizer.count("lists-exceptions", unreached as u64),
                ..ReportView::new(organizer, &exceptions)
            });
            page.includes_exceptions = includes_exceptions;
            page.is_preview = true;
            return if is_confirmed || wants_preview {
                organizer.render(&page)
            } else {
                organizer.show_rejected_form(&state, &page)
            };
        }
    }
    let includes_exceptions = was_previewed && state.fields.contains("include");
    let updates = planned_updates(context, &change, includes_exceptions).await;
    if let Some(page) = organizer.confirm_package_impact(&posted.form, updates, &form.action).await? {
        return Ok(page);
    }
    let result = save_change(context, key, &change).await;
    let Some(report) = state.record_result(result, field_of)? else { return form.reject(state) };
    let next = if form.is_list() { routes::ORGANIZER_PRICE_LISTS.path } else { form.action.as_str() };
    let mut url = saved_url(next, &report);
    if includes_exceptions {
        let kept = include_exceptions(context, &change).await?;
        if kept > 0 {
            url = format!("{url}&kept={kept}");
        }
    } else if state.fields.contains(INCLUDE_OFFERED_FIELD) && !form.is_list() {
        url.push_str("&excluded=yes");
    }
    Ok(redirect_to(&url))
}

/// Returns whether the caller manages every venue at which the layer can apply.
pub(super) fn is_within_reach(organizer: &OrganizerContext, scope: TermsScope, layer: &TermsLayer) -> bool {
    !needs_all_venues(&organizer.grant, scope, layer)
        || organizer.is_allowed(Permission::EditCatalog, Resource::Organization(organizer.grant.organization))
}

/// An authorized request about one layer.
struct LayerForm {
    organizer: OrganizerContext,
    context: RequestContext,
    scope: TermsScope,
    action: String,
    /// The stored layer, or the first values of a new price list.
    initial: TermsLayer,
    /// The caller's venues at which the layer can apply.
    venues: BTreeSet<VenueId>,
    /// Empty unless the layer is an event's.
    current: CurrentPrices,
    /// The table that the form starts with, if the layer has no prices.
    prefill: Option<PartialTerms>,
}

impl LayerForm {
    fn load(organizer: OrganizerContext, uri: &Uri, key: Option<RequestKey>) -> Result<Self, Problem> {
        let context = organizer.context();
        let grant = &organizer.grant;
        let segments: Vec<&str> = uri.path().split('/').skip(2).collect();
        let is_new = segments == ["price-lists", "new"];
        let scope = match segments.as_slice() {
            _ if is_new => Some(TermsScope::List(new_list_id(key))),
            ["price-lists", id] => id.parse().ok().map(TermsScope::List),
            ["venues", id, "terms"] => id.parse().ok().map(TermsScope::Venue),
            ["events", id, "terms"] => id.parse().ok().map(TermsScope::Event),
            ["terms"] => Some(TermsScope::Organization),
            _ => None,
        };
        let scope = scope.ok_or_else(|| Problem::not_found("page"))?;
        let mut venues = layer_venues(&context.replica().catalog_cache().read(), grant.organization, scope);
        venues.retain(|venue| grant.covers(grant.organization.owner(), Some(venue.partition())));
        let mut action = uri.path().to_owned();
        let mut initial = TermsLayer::default();
        if !is_new {
            initial = (*read_layer(&context, grant.organization, scope)?).clone();
        } else if let Some(source) = FormValues::from_query(uri).get_non_empty("copy") {
            let source: PriceListId =
                source.parse().map_err(|_not_an_id| Problem::new(kinds::UNKNOWN_PRICE_LIST))?;
            initial = (*read_layer(&context, grant.organization, TermsScope::List(source))?).clone();
            initial.name = organizer.localizer.with("lists-copy-name", "name", &initial.name);
            initial.version = 0;
            action = format!("{action}?copy={source}");
            initial.is_automatic = false;
        }
        // A deleted list counts as automatic, so submitting the form must not look like a new choice.
        if let ListChoice::List(id) = initial.price_list
            && context
                .replica()
                .catalog_cache()
                .read()
                .terms_layer(grant.organization, TermsScope::List(id))
                .is_none()
        {
            initial.price_list = ListChoice::Automatic;
        }
        if is_new && !is_within_reach(&organizer, scope, &initial) {
            initial.conditions.venues.clone_from(&venues);
        }
        venues.extend(initial.conditions.venues.iter().copied());
        let current = if let TermsScope::Event(id) = scope {
            CurrentPrices::load(&organizer, id)
        } else {
            CurrentPrices::default()
        };
        let mut form = Self { organizer, context, scope, action, initial, venues, current, prefill: None };
        if form.initial.terms.prices.is_empty() {
            form.prefill = form.current.common_table(form.initial.terms.currency, &form.categories());
        }
        Ok(form)
    }

    const fn is_list(&self) -> bool {
        matches!(self.scope, TermsScope::List(_))
    }

    /// Returns the price categories of the venues' halls, and any others that the layer has prices for.
    fn categories(&self) -> Vec<PriceCategory> {
        let catalog = self.context.replica().catalog_cache().read();
        let chosen = &self.initial.conditions.venues;
        let venues = if chosen.is_empty() { &self.venues } else { chosen };
        let halls = venues.iter().flat_map(|venue| catalog.halls_of(*venue));
        let mut categories = merge_by_key(halls.flat_map(|hall| hall.categories(hall.latest_map_version())));
        let mut keys: BTreeSet<String> = categories.iter().map(|category| category.key.clone()).collect();
        for key in self.initial.terms.prices.iter().filter_map(|price| price.category.clone()) {
            if keys.insert(key.clone()) {
                categories.push(PriceCategory { name: key.clone(), key, color: "none".to_owned() });
            }
        }
        categories
    }

    /// Returns the prefilled table, unless the layer is about to change the performances' prices or ticket types.
    fn prefill_for(&self, layer: &TermsLayer) -> Option<&PartialTerms> {
        let is_unchanged = layer.terms.prices.is_empty()
            && layer.terms.concessions == self.initial.terms.concessions
            && layer.price_list == self.initial.price_list;
        self.prefill.as_ref().filter(|_table| is_unchanged)
    }

    /// Builds the editor that the page displays.
    fn editor(&self, layer: &TermsLayer) -> TermsEditor {
        let mut displayed = layer.clone();
        if let Some(table) = self.prefill_for(layer) {
            displayed.terms.overlay(table);
        }
        self.editor_without_prefill(&displayed)
    }

    fn editor_without_prefill(&self, layer: &TermsLayer) -> TermsEditor {
        let context = &self.context;
        let organization = self.organizer.grant.organization;
        let categories = self.categories();
        let keys: Vec<&str> = categories.iter().map(|category| category.key.as_str()).collect();
        let mut empty = layer.clone();
        empty.terms = PartialTerms::default();
        let [inherited, resolved] =
            [&empty, layer].map(|layer| resolve_layer(context, organization, self.scope, layer, &keys));
        let catalog = context.replica().catalog_cache().read();
        let suggested_currency = self.venues.iter().find_map(|id| {
            let next = catalog.upcoming_at_venue(*id, context.now_ms()).next();
            next.map(|performance| performance.sale.currency)
                .or_else(|| country_currency(&catalog.venue(*id)?.facts.country))
        });
        TermsEditor {
            localizer: self.organizer.localizer,
            replica: context.replica().clone(),
            zone: layer_zone(context, organization, self.scope),
            categories,
            starts_at_ms: None,
            names: NameScheme::ByCategory,
            has_tax: matches!(self.scope, TermsScope::Event(_) | TermsScope::List(_)),
            suggested_currency,
            own: layer.terms.clone(),
            inherited,
            resolved,
            stock: None,
        }
    }

    fn to_fields(&self, editor: &TermsEditor, layer: &TermsLayer) -> FormValues {
        let mut fields = editor.to_fields();
        if self.prefill_for(layer).is_some() {
            fields.push(PREFILL_FIELD, digest_table(&editor.own));
        }
        list_conditions::push_fields(layer, &mut fields);
        fields.push("price_list", layer.price_list.to_string());
        fields.push("version", self.initial.version.to_string());
        fields.push("shown-organization", self.organizer.grant.organization.to_string());
        fields
    }

    /// Returns `None` after recording errors at their fields.
    fn parse(&self, state: &mut FormState) -> Option<(LayerChange, FieldNames)> {
        let prefilled = state.fields.get_non_empty(PREFILL_FIELD);
        let editor = if prefilled.is_some() {
            self.editor(&self.initial)
        } else {
            self.editor_without_prefill(&self.initial)
        };
        let (terms, names) = editor.parse(state)?;
        let mut layer = TermsLayer::new(terms);
        let mut faults = FieldFaults::default();
        if self.is_list() {
            list_conditions::parse_into(&mut layer, &state.fields, &mut state.errors);
            layer.conditions.uses_program_day = true;
        }
        layer.price_list = list_conditions::parse_choice(&state.fields, &mut state.errors)
            .unwrap_or(self.initial.price_list);
        let leaves_lists =
            layer.price_list == ListChoice::NoList && self.initial.price_list != ListChoice::NoList;
        if prefilled == Some(digest_table(&layer.terms)) && !leaves_lists {
            let is_prefilled = |field: TermsField| field.is_price_table() || field == TermsField::Currency;
            let mut stored = self.initial.terms.clone();
            stored.retain(&is_prefilled);
            layer.terms.retain(&|field| !is_prefilled(field));
            layer.terms.overlay(&stored);
        }
        if matches!(self.scope, TermsScope::Event(_)) {
            self.choose_own_prices_or_lists(&mut layer);
        }
        layer.validate(self.scope, &mut faults);
        state.errors.add_faults(faults, |pointer| names.for_pointer(pointer));
        let version = state.version().unwrap_or(self.initial.version);
        let layer = (layer != TermsLayer::default()).then_some(layer);
        let change = LayerChange::new(self.organizer.grant.organization, self.scope, Some(version), layer);
        state.errors.is_empty().then_some((change, names))
    }

    /// Returns whether the layer has a new price or another choice of price list.
    fn changes_prices(&self, layer: &TermsLayer) -> bool {
        let stored = &self.initial;
        layer.price_list != stored.price_list
            || layer
                .terms
                .prices
                .iter()
                .any(|price| price.amount.is_some() && !stored.terms.prices.contains(price))
    }

    /// Returns whether a preview checks `include`. It starts checked if every performance had the prefilled prices.
    fn includes_exceptions(&self, fields: &FormValues, layer: &TermsLayer) -> bool {
        if fields.contains(INCLUDE_OFFERED_FIELD) {
            return fields.contains("include");
        }
        !layer.terms.prices.is_empty()
            && self.prefill.as_ref().is_some_and(|table| self.current.all_match(table))
    }

    /// Choosing price lists removes an event's own prices, and entering a price turns its price lists off.
    fn choose_own_prices_or_lists(&self, layer: &mut TermsLayer) {
        if layer.price_list != self.initial.price_list && layer.price_list != ListChoice::NoList {
            layer.terms.retain(&|field| !field.is_price_table() && field != TermsField::Currency);
        } else if self.changes_prices(layer) {
            layer.price_list = ListChoice::NoList;
        }
    }

    fn reject(&self, mut state: FormState) -> Result<Response, Problem> {
        let editor = self.editor(&self.initial);
        state.fields.remove_matching(|name| name == "shown-change");
        state.refresh_after_conflict(self.to_fields(&editor, &self.initial));
        self.organizer.show_rejected_form(&state, &self.page(&editor, &state))
    }

    fn page(&self, editor: &TermsEditor, state: &FormState) -> TermsPage {
        let localizer = &self.organizer.localizer;
        let catalog = self.context.replica().catalog_cache().read();
        // Prices belong to events and lists. An organization or venue can only edit those that it already has.
        let has_prices = matches!(self.scope, TermsScope::Event(_) | TermsScope::List(_))
            || self.initial.terms.fields().into_iter().any(TermsField::is_price_table)
            || !editor.own.prices.is_empty();
        let mut groups = if has_prices { editor.price_groups(state) } else { vec![editor.currency_group()] };
        if state.fields.contains(PREFILL_FIELD) && !state.fields.contains("shown-change") {
            groups[0].hint = localizer.t("lists-prefill-hint");
        }
        let (parent, lead) = if let TermsScope::Event(id) = self.scope {
            let mut choice =
                list_conditions::choice_field(&self.organizer, self.organizer.grant.organization, None)
                    .with_hint(localizer.t("lists-event-hint"));
            for option in choice.options.iter_mut().filter(|option| option.value == "none") {
                option.label = localizer.t("lists-own-prices");
            }
            if catalog.price_lists(self.organizer.grant.organization).next().is_some() {
                groups.insert(0, FieldGroup::new(String::new(), vec![choice.full_width()]));
            }
            let title = catalog.event_or_draft(id).map_or("", |event| event.facts.title.as_str());
            (Breadcrumb::new(format!("/organizer/events/{id}"), title), "lists-lead-event")
        } else if let TermsScope::Venue(id) = self.scope {
            let name = catalog.venue(id).map_or("", |venue| venue.facts.name.as_str());
            // A guest cannot open the venue's page, and finds shared venues in the settings.
            let is_host = self.organizer.is_allowed(Permission::EditCatalog, Resource::Venue(id));
            let href =
                if is_host { format!("/organizer/venues/{id}") } else { "/organizer/settings".to_owned() };
            (Breadcrumb::new(href, name), "lists-lead-venue")
        } else if self.is_list() {
            let name =
                Field::text("name", localizer.t("rules-name")).with_hint(localizer.t("lists-name-hint"));
            groups.insert(0, FieldGroup::new(String::new(), vec![name.required().full_width()]));
            groups.insert(2, list_conditions::field_group(localizer, &catalog, &self.venues, &self.initial));
            (
                Breadcrumb::new(routes::ORGANIZER_PRICE_LISTS.path, localizer.t("staff-price-lists")),
                "lists-lead",
            )
        } else {
            (
                Breadcrumb::new("/organizer/settings", localizer.t("dashboard-nav-settings")),
                "lists-lead-organization",
            )
        };
        groups.extend(editor.rule_groups(&state.fields));
        let mut page = editor.page(&self.organizer, self.action.clone(), groups, state);
        page.lead = localizer.with(lead, "name", &parent.name);
        page.form.back.clone_from(&parent.href);
        if self.is_list() {
            page.heading =
                if self.initial.version == 0 { localizer.t("lists-new") } else { self.initial.name.clone() };
        }
        if self.scope != TermsScope::Organization {
            page.trail = vec![Breadcrumb::dashboard(localizer), parent];
        }
        page
    }
}
