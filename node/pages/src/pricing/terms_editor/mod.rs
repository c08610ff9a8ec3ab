//! The editor for the terms of an organization, venue, event, price list or performance.
//! The forms that create or edit performances embed it through [`performance_input`], and bulk edits through [`bulk`].
//!
//! A blank price or number is inherited. A rule's fields show the inherited rule instead, and the rule becomes an
//! override if it is edited or its `own-` box is checked. Hidden fields named `shown-` record what the page displayed,
//! so that a concurrent change of a lower layer is not mistaken for an edit.

pub(crate) mod bulk;
pub(super) mod current_prices;
pub(crate) mod performance_groups;
pub(crate) mod performance_input;
pub(super) mod policies;
pub(super) mod prices;
pub(super) mod table;

use std::collections::BTreeSet;

use askama::Template;
use jiff::tz::TimeZone;
use marquee_cluster::replica::Replica;
use marquee_formats::forms::amount::normalize_currency_code;
use marquee_ledger::Currency;
use marquee_ledger::payments::iban::contains_mistyped_iban;
use marquee_ledger::pricing::stock::Stock;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::terms::{PartialTerms, ResolvedTerms, TermsField, TermsRequest, TermsSource};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::organizations::Permission;
use marquee_texts::currency::is_known_currency;

use self::performance_groups::{OTHER_RULES, source_label};
use self::table::{NameScheme, join_keys};
use super::rules_form::{self, SECTIONS};
use super::terms_report::ReportView;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout};

#[derive(Template)]
#[template(path = "pricing/sales_rules.html")]
pub(crate) struct TermsPage {
    frame: PageLayout,
    pub(crate) trail: Vec<Breadcrumb>,
    pub(crate) heading: String,
    pub(crate) lead: String,
    problem: Option<ProblemView>,
    pub(crate) form: FormView,
    has_price_table: bool,
    /// Empty if the form has errors.
    buyer_prices: Vec<String>,
    /// The current prices of an event's performances.
    pub(crate) current_prices: Vec<String>,
    stock_counts: Vec<String>,
    pub(crate) notices: Vec<String>,
    /// The notice about an unfinished change.
    pub(super) outdated: Option<String>,
    pub(crate) affected: Option<ReportView>,
    /// The performances that the previewed prices do not reach.
    pub(super) exceptions: Option<ReportView>,
    pub(super) includes_exceptions: bool,
    /// Whether the page reflects input that has not been saved.
    pub(crate) is_preview: bool,
    pub(super) is_saved: bool,
    /// Whether the terms also apply at venues that the caller does not manage.
    pub(super) is_read_only: bool,
    /// States the IBAN that buyers who pay by bank transfer see, or that there is none.
    pub(super) bank_account: Option<String>,
    may_edit_bank_account: bool,
    has_mistyped_iban: bool,
}

/// Valid terms together with those that they inherit.
pub(crate) struct TermsEditor {
    pub(crate) localizer: Localizer,
    pub(crate) replica: Replica,
    pub(crate) names: NameScheme,
    pub(crate) zone: TimeZone,
    pub(crate) categories: Vec<PriceCategory>,
    /// `None` for terms that several performances share.
    pub(crate) starts_at_ms: Option<u64>,
    pub(super) has_tax: bool,
    /// The currency to offer if no layer has one.
    pub(super) suggested_currency: Option<Currency>,
    pub(crate) own: PartialTerms,
    /// The result without `own`.
    pub(crate) inherited: ResolvedTerms,
    pub(crate) resolved: ResolvedTerms,
    pub(super) stock: Option<Stock>,
}

/// The form fields of the submitted prices, in their order.
#[derive(Default)]
pub(crate) struct FieldNames {
    pub(crate) prices: Vec<String>,
}

impl FieldNames {
    /// Maps a JSON pointer, without its leading slash, to a field name.
    pub(super) fn for_pointer(&self, pointer: &str) -> String {
        let mut segments = pointer.split('/');
        let first = segments.next().unwrap_or_default();
        let second = segments.next().unwrap_or_default();
        let nth = |names: &[String]| names.get(second.parse::<usize>().ok()?).cloned();
        match first {
            "prices" => nth(&self.prices).unwrap_or_else(|| first.to_owned()),
            "concessions" => first.to_owned(),
            "conditions" if second == "time" => "time_until".to_owned(),
            "conditions" => second.to_owned(),
            _ => rules_form::field_for_pointer(pointer),
        }
    }
}

impl TermsEditor {
    /// Creates an editor without own terms, which inherits those of the request.
    pub(crate) fn for_performance(
        organizer: &OrganizerContext,
        request: &TermsRequest,
        names: NameScheme,
    ) -> Self {
        let inherited = organizer.writer.resolve_terms(request);
        Self {
            localizer: organizer.localizer,
            replica: organizer.writer.replica().clone(),
            names,
            zone: request.zone.clone(),
            categories: request.categories.clone(),
            starts_at_ms: Some(request.starts_at_ms),
            has_tax: true,
            suggested_currency: None,
            own: PartialTerms::default(),
            resolved: inherited.clone(),
            inherited,
            stock: None,
        }
    }

    pub(crate) fn currency(&self) -> Option<Currency> {
        self.own.currency.or(self.resolved.terms.currency).or(self.suggested_currency)
    }

    /// Returns the terms in the rules' fields. They include own amounts that the resolver skips for their currency.
    pub(super) fn displayed_terms(&self) -> PartialTerms {
        let mut terms = self.resolved.terms.clone();
        terms.overlay(&self.own);
        terms
    }

    pub(super) fn to_fields(&self) -> FormValues {
        let terms = self.displayed_terms();
        let own_fields = self.own.fields();
        let mut fields = rules_form::rules_to_fields(&terms, self.currency(), &self.zone);
        for field in SECTIONS.iter().map(|section| section.field) {
            fields.push(format!("shown-{}", field.name()), digest_rule(&terms, field));
            if own_fields.contains(&field) {
                fields.push(format!("own-{}", field.name()), "true");
            }
        }
        fields.push("currency", self.currency().map(|currency| currency.to_string()).unwrap_or_default());
        self.push_price_fields(&mut fields);
        policies::set_fields(&self.own, self.names, &mut fields);
        fields
    }

    /// Returns the terms that replace `own`, and records malformed input. The caller validates the result.
    pub(crate) fn parse(&self, state: &mut FormState) -> Option<(PartialTerms, FieldNames)> {
        let FormState { fields, errors, .. } = state;
        rules_form::remove_unnamed_rows(fields);
        self.read_ticket_types(fields, errors);
        let typed = fields.get_non_empty("currency").map(|text| normalize_currency_code(&text));
        let code = typed.or_else(|| self.currency().map(|currency| currency.to_string()));
        // Without a currency, amounts are parsed only to find out whether there are any.
        let parsed = code.as_deref().unwrap_or("USD").parse::<Currency>().ok();
        let Some(currency) = parsed.filter(|parsed| is_known_currency(parsed.code())) else {
            errors.add("currency", format!("{} is not an ISO 4217 currency", code.unwrap_or_default()));
            return None;
        };
        let mut form = rules_form::parse_rules(fields, currency, errors)?;
        let unchanged = self.parse_policies(fields, &mut form, errors);
        let mut faults = FieldFaults::default();
        let mut terms = form.to_terms(Some(currency), &self.zone, &mut faults);
        errors.add_faults(faults, rules_form::field_for_pointer);
        terms.overlay(&unchanged);
        terms.currency = Some(currency);
        let names = self.parse_prices(fields, currency, &mut terms, errors);
        let inherited = self.inherited_fields(fields, &terms, code.is_some());
        terms.retain(&|field| !inherited.contains(&field));
        if code.is_none() && terms.currency.is_some() {
            errors.add("currency", "must not be empty");
        }
        Some((terms, names))
    }

    /// Returns the fields of a submission that only repeat inherited values.
    fn inherited_fields(
        &self,
        fields: &FormValues,
        submitted: &PartialTerms,
        has_currency: bool,
    ) -> BTreeSet<TermsField> {
        let displayed = self.displayed_terms();
        let own_fields = self.own.fields();
        let mut inherited = BTreeSet::new();
        for field in SECTIONS.iter().map(|section| section.field) {
            let (is_checked, digest) = match fields.get_non_empty(&format!("shown-{}", field.name())) {
                Some(digest) => (fields.get(&format!("own-{}", field.name())) == "true", digest),
                None => (own_fields.contains(&field), digest_rule(&displayed, field)),
            };
            if !is_checked && digest == digest_rule(submitted, field) {
                inherited.insert(field);
            }
        }
        let mut needed = self.own.clone();
        needed.retain(&|field| field != TermsField::Currency);
        let was_chosen = needed.currency != self.own.currency && !fields.get("currency").is_empty();
        if !has_currency || (submitted.currency == self.currency() && !was_chosen) {
            inherited.insert(TermsField::Currency);
        }
        inherited
    }

    /// Names the layer that an inherited value comes from.
    pub(super) fn source_name(&self, source: TermsSource) -> String {
        source_label(&self.localizer, &self.inherited, source)
    }

    /// Names the highest source of some fields. The result is empty if they all have their defaults.
    pub(super) fn source_note(&self, fields: &[TermsField]) -> String {
        let own = self.own.fields();
        let source = |field: &TermsField| {
            if own.contains(field) { TermsSource::Own } else { self.resolved.source(*field) }
        };
        let highest = fields.iter().map(source).max().filter(|source| *source != TermsSource::Default);
        highest.map(|source| self.source_name(source)).unwrap_or_default()
    }

    /// Builds the collapsed groups for everything except ticket types and prices.
    pub(super) fn rule_groups(&self, fields: &FormValues) -> Vec<FieldGroup> {
        let localizer = &self.localizer;
        let mut groups = Vec::from(self.policy_groups());
        for section in SECTIONS.iter().filter(|section| self.has_tax || section.field != TermsField::Tax) {
            let source = self.source_note(&[section.field]);
            for (row, mut group) in section.field_groups(localizer, fields).into_iter().enumerate() {
                if section.field == TermsField::Tax {
                    group.hint = self.venue_tax_hint();
                }
                let name = format!("own-{}", section.field.name());
                if row == 0 && (fields.contains(&name) || self.own.fields().contains(&section.field)) {
                    let label = localizer.with("rules-own", "rule", &localizer.t(section.title));
                    group.fields.push(Field::checkbox(&name, label).with_hint(localizer.t("rules-own-hint")));
                }
                if row == 0 || section.is_named(row, fields) {
                    group.source.clone_from(&source);
                }
                groups.push(group.collapsed());
            }
        }
        groups
    }

    fn venue_tax_hint(&self) -> String {
        let Some(tax) = self.resolved.venue_tax else { return self.localizer.t("rules-tax-inherits-none") };
        let key = if tax.is_included { "rules-tax-inherits-included" } else { "rules-tax-inherits-added" };
        self.localizer.with(key, "rate", &tax.rate.to_string())
    }

    /// Builds the page without its breadcrumbs and lead.
    pub(crate) fn page(
        &self,
        organizer: &OrganizerContext,
        action: String,
        groups: Vec<FieldGroup>,
        state: &FormState,
    ) -> TermsPage {
        let localizer = &self.localizer;
        let mut form = FormView::new(localizer, action, groups, state);
        let columns = self.columns(&state.fields);
        let has_price_table = self.fill_ticket_types(&mut form, &columns, join_keys(&columns));
        for (name, value) in state.fields.iter() {
            if name == "version" || name.starts_with("shown-") {
                form = form.with_hidden_field(name, value);
            }
        }
        let skipped = self.resolved.skipped().iter().map(|(field, _source)| {
            let rule = OTHER_RULES.iter().find(|rule| rule.0 == *field);
            let title = localizer.t(rule.map_or("org-prices", |rule| rule.1));
            localizer.with("form-rule-skipped", "rule", &title)
        });
        TermsPage {
            frame: organizer.layout(NavItem::Organize),
            trail: Vec::new(),
            heading: localizer.t("rules-short"),
            lead: String::new(),
            problem: state.problem_view(),
            form,
            has_price_table,
            buyer_prices: if is_rejected(state) { Vec::new() } else { self.describe_prices() },
            stock_counts: self.describe_stock(),
            notices: skipped.collect(),
            outdated: None,
            affected: None,
            exceptions: None,
            includes_exceptions: false,
            current_prices: Vec::new(),
            is_preview: false,
            is_saved: false,
            is_read_only: false,
            bank_account: None,
            may_edit_bank_account: organizer.grant.has(Permission::ManagePayouts),
            has_mistyped_iban: contains_mistyped_iban(&state.fields.get("pay_later-instructions")),
        }
    }
}

/// Returns whether the form's values may differ from the editor's terms, because they were not accepted.
pub(super) const fn is_rejected(state: &FormState) -> bool {
    !state.errors.is_empty() || state.problem.is_some()
}

/// Replaces a valid submission with the fields of its result, which show the new sources and inherited rules.
pub(super) fn replace_fields(state: &mut FormState, mut fields: FormValues) {
    for name in ["version", "confirmed_warnings", "copy"] {
        if let Some(value) = state.fields.get_non_empty(name) {
            fields.remove_matching(|known| known == name);
            fields.push(name, value);
        }
    }
    state.fields = fields;
}

/// Returns a short value that changes with `text`.
pub(super) fn digest(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_string().chars().take(16).collect()
}

fn digest_rule(terms: &PartialTerms, field: TermsField) -> String {
    let mut only = terms.clone();
    only.retain(&|other| other == field);
    only.rules.retain(|rule| !rule.is_removal());
    digest(&format!("{:?}{:?}{}", only.rules, only.limits, only.donation_note))
}
