//! The fields for a performance's terms, each with its inherited value and that value's source.

use marquee_state::catalog::EventKind;
use marquee_state::catalog::entity::{Aid, Format};
use marquee_state::catalog::terms::{ResolvedTerms, TermsField, TermsSource};

use super::performance_input::{EnteredTerms, INHERITED_CODES, INHERITED_TYPES, TAX_RATE};
use super::policies;
use super::table::ticket_types_field;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::pricing::list_conditions::{choice_field, suits_event};
use crate::pricing::rules_form;

/// The sales rules that these forms name but do not edit.
pub(super) const OTHER_RULES: [(TermsField, &str); 8] = [
    (TermsField::Fees, "rules-fees"),
    (TermsField::Tiers, "rules-tiers"),
    (TermsField::GroupDiscounts, "rules-groups"),
    (TermsField::AddOns, "rules-add-ons"),
    (TermsField::Donation, "rules-donation"),
    (TermsField::Questions, "rules-questions"),
    (TermsField::AllowsExchange, "rules-exchanges"),
    (TermsField::PayLater, "rules-transfer"),
];

impl EnteredTerms {
    /// Builds the open group with the price list, ticket types, prices and tax. `is_standalone` is for an existing
    /// performance that inherits nothing.
    pub(crate) fn price_group(
        &self,
        organizer: &OrganizerContext,
        values: &FormValues,
        is_standalone: bool,
    ) -> FieldGroup {
        let localizer = &organizer.localizer;
        let mut list = choice_field(organizer, self.request.organization, None)
            .full_width()
            .with_source(describe_list(localizer, &self.editor.resolved));
        if is_standalone {
            list.options.insert(0, FieldOption::new("", localizer.t("form-list-standalone")));
            list.hint = localizer.t("form-list-standalone-hint");
        }
        let has_lists = list.options.iter().any(|option| !["auto", "none"].contains(&option.value.as_str()));
        let mut fields: Vec<Field> = has_lists.then_some(list).into_iter().collect();
        fields.push(
            ticket_types_field(localizer).with_source(self.source_of(localizer, TermsField::Concessions)),
        );
        let table = self.editor.table(&self.editor.categories, &self.columns);
        let prices = table.field(localizer.t("form-ticket-prices"), values, Some(&self.editor.resolved));
        fields.push(prices.with_hint(localizer.t("org-prices-hint")));
        let tax = self.editor.inherited.terms.sales_rules(self.editor.inherited.venue_tax).tax;
        for mut field in
            rules_form::tax_group(localizer).fields.into_iter().filter(|field| field.name != "tax-rounding")
        {
            if field.name == TAX_RATE {
                field.placeholder = tax.map(|tax| tax.rate.to_string()).unwrap_or_default();
                field.source = self.describe_tax(localizer);
            } else {
                field.hint = localizer.t("form-tax-mode-hint");
            }
            fields.push(field);
        }
        FieldGroup::new(localizer.t("org-prices"), fields).with_hint(self.describe_rules(localizer))
    }

    /// Builds the collapsed groups that end each form.
    pub(crate) fn collapsed_groups(&self, localizer: &Localizer) -> [FieldGroup; 3] {
        let mut more = vec![self.editor.currency_field()];
        more.extend(
            rules_form::tax_group(localizer).fields.into_iter().filter(|field| field.name == "tax-rounding"),
        );
        let aids =
            Aid::ALL.iter().map(|aid| FieldOption::new(aid.word(), localizer.accessibility_label(*aid)));
        more.push(
            checks("accessibility", localizer.t("org-accessibility"), aids.collect())
                .with_hint(localizer.t("org-accessibility-hint")),
        );
        more.extend(self.editor.needs_code_field(&self.columns));
        let yes = vec![FieldOption::new("yes", localizer.t("org-shares-hall-yes"))];
        more.push(
            checks("shares_hall", localizer.t("org-shares-hall"), yes)
                .with_hint(localizer.t("org-shares-hall-hint")),
        );
        let [cancellation, limits] = self.editor.policy_groups();
        let cancellation = FieldGroup { legend: localizer.t("org-refund-policy"), ..cancellation }
            .with_hint(localizer.t("org-refund-policy-hint"))
            .with_source(policies::describe_cancellation(localizer, &self.editor.resolved.terms));
        // The script that refreshes the form matches summaries by position, so none may appear later.
        [
            cancellation,
            limits.with_source(String::new()),
            FieldGroup::new(localizer.t("form-more-terms"), more).collapsed(),
        ]
    }

    /// Builds the checkboxes for the formats that suit the kind of event or are already set, if there are any.
    pub(crate) fn formats_field(&self, localizer: &Localizer, kind: EventKind) -> Option<Field> {
        let formats = Format::ALL
            .iter()
            .copied()
            .filter(|format| suits_event(*format, kind) || self.request.formats.contains(format));
        let options: Vec<_> = formats
            .map(|format| FieldOption::new(format.word(), localizer.texts().word("format", format.word())))
            .collect();
        (!options.is_empty()).then(|| {
            checks("formats", localizer.t("org-formats"), options).with_hint(localizer.t("org-formats-hint"))
        })
    }

    /// Builds the form, with the hidden fields that [`read`](Self::read) needs.
    pub(crate) fn form_view(
        &self,
        localizer: &Localizer,
        action: String,
        groups: Vec<FieldGroup>,
        state: &FormState,
    ) -> FormView {
        let mut form = FormView::new(localizer, action, groups, state)
            .with_input_previews(localizer, &self.request.zone);
        for name in [INHERITED_TYPES, INHERITED_CODES] {
            form = form.with_hidden_field(name, state.fields.get(name));
        }
        self.editor.fill_ticket_types(&mut form, &self.columns, state.fields.get("grid"));
        form
    }

    fn source_of(&self, localizer: &Localizer, field: TermsField) -> String {
        source_label(localizer, &self.editor.resolved, self.editor.resolved.source(field))
    }

    fn describe_tax(&self, localizer: &Localizer) -> String {
        let Some(tax) = self.editor.resolved.terms.sales_rules(self.editor.resolved.venue_tax).tax else {
            return localizer.t("form-tax-none");
        };
        let key = if tax.is_included { "form-tax-included" } else { "form-tax-added" };
        format!(
            "{} · {}",
            localizer.with(key, "rate", &tax.rate.to_string()),
            self.source_of(localizer, TermsField::Tax)
        )
    }

    /// Names the currency, explains inherited prices, and names the other rules that apply or are left out.
    fn describe_rules(&self, localizer: &Localizer) -> String {
        let currency = match self.editor.currency() {
            Some(currency) => localizer.with("form-currency", "currency", &currency.to_string()),
            None => localizer.t("form-currency-local"),
        };
        let resolved = &self.editor.resolved;
        let mut sentences = vec![currency];
        if !self.editor.inherited.terms.prices.is_empty() {
            sentences.push(localizer.t("form-inherit-hint"));
        }
        let mut by_source: Vec<(String, Vec<String>)> = Vec::new();
        for (field, title) in OTHER_RULES {
            if resolved.skipped().iter().any(|(skipped, _source)| *skipped == field) {
                sentences.push(localizer.with("form-rule-skipped", "rule", &localizer.t(title)));
            } else if resolved
                .terms
                .rules
                .iter()
                .any(|rule| TermsField::of_rule(rule) == field && !rule.is_removal())
            {
                let source = self.source_of(localizer, field);
                match by_source.iter().position(|(known, _titles)| *known == source) {
                    Some(index) => by_source[index].1.push(localizer.t(title)),
                    None => by_source.push((source, vec![localizer.t(title)])),
                }
            }
        }
        for (source, titles) in by_source {
            sentences.push(format!("{}: {source}.", titles.join(", ")));
        }
        sentences.join(" ")
    }
}

/// Names the price list that applies.
pub(crate) fn describe_list(localizer: &Localizer, resolved: &ResolvedTerms) -> String {
    match &resolved.price_list {
        Some((_id, name)) => localizer.with("form-source-list", "name", name),
        None => localizer.t("form-list-none"),
    }
}

/// Lists what the buyer pays today for each ticket type.
pub(crate) fn describe_buyer_prices(localizer: &Localizer, resolved: &ResolvedTerms) -> String {
    let describe = |key: &String| {
        let prices = resolved.terms.prices.iter().filter(|price| price.concession.as_ref() == Some(key));
        let amounts: Vec<i64> = prices
            .filter_map(|price| Some(resolved.buyer_price(price.amount?, localizer.now_ms())))
            .collect();
        let currency = resolved.terms.currency.filter(|_currency| !amounts.is_empty())?;
        Some(format!(
            "{} ({})",
            localizer.format_price_range(amounts.into_iter(), currency),
            localizer.concession_label(key)
        ))
    };
    let prices: Vec<String> = resolved.terms.concession_keys().iter().filter_map(describe).collect();
    localizer.with("form-buyer-pays", "price", &prices.join(", "))
}

pub(crate) fn source_label(localizer: &Localizer, resolved: &ResolvedTerms, source: TermsSource) -> String {
    localizer.t(match source {
        TermsSource::List => return describe_list(localizer, resolved),
        TermsSource::Organization => "form-source-organization",
        TermsSource::Venue => "form-source-venue",
        TermsSource::LastPerformance => "form-source-last",
        TermsSource::Event => "form-source-event",
        TermsSource::Own => "form-source-own",
        TermsSource::Default => "form-source-default",
    })
}

fn checks(name: &str, label: String, options: Vec<FieldOption>) -> Field {
    Field { options, ..Field::with_kind("checks", name, label) }
}
