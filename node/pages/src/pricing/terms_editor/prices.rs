//! The [terms editor](super)'s ticket types and prices, and the amounts that buyers pay.
//!
//! Column `N` has the fields `type-N`, `price-N` for all price categories, and `price-N-KEY` for one. The page submits
//! the ticket types as a list instead, and the columns that it displayed as `grid`. The empty key stands for all
//! categories.

use marquee_ledger::Currency;
use marquee_ledger::pricing::{FeeScope, PriceList, SaleKind, SalesRules, TierEnd};
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::terms::{PartialTerms, TermsField, TermsPrice};
use marquee_state::catalog::validation::CONCESSIONS_MAX;

use super::table::{
    COMMON_TYPES, NameScheme, PriceTable, name_by_category, price_text, split_keys, ticket_types_field,
};
use super::{FieldNames, TermsEditor, is_rejected};
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;

/// Suggested currencies. Any ISO 4217 code can be entered.
const SUGGESTED_CURRENCIES: &str = "AED ARS AUD BRL CAD CHF CLP CNY COP CZK DKK EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MAD MXN MYR NOK \
NZD PEN PHP PLN RON SAR SEK SGD THB TRY TWD UAH USD VND ZAR";

/// Names a price's category, if it has one, and its ticket type.
pub(crate) fn ticket_name(localizer: &Localizer, categories: &[PriceCategory], price: &TermsPrice) -> String {
    let ticket_type = localizer.concession_label(price.concession.as_deref().unwrap_or_default());
    match categories.iter().find(|category| price.category.as_ref() == Some(&category.key)) {
        Some(category) => format!("{}, {ticket_type}", category.name),
        None => ticket_type,
    }
}

impl TermsEditor {
    /// Returns the resolved ticket types, and any others that the own terms mention.
    pub(super) fn ticket_types(&self) -> Vec<String> {
        let mut keys = self.resolved.terms.concession_keys().to_vec();
        let priced = self.own.prices.iter().filter_map(|price| price.concession.as_ref());
        let restricted = self.own.rules.iter().filter_map(|rule| {
            if let RuleChange::Visibility { concession, .. } = rule { Some(concession) } else { None }
        });
        for key in priced.chain(restricted) {
            if !keys.contains(key) {
                keys.push(key.clone());
            }
        }
        keys
    }

    pub(super) fn push_price_fields(&self, fields: &mut FormValues) {
        let keys = self.ticket_types();
        let displayed = self.displayed_terms();
        for (row, key) in keys.iter().enumerate() {
            fields.push(format!("type-{row}"), key.as_str());
            if displayed.is_hidden(key) {
                fields.push("needs_code", row.to_string());
            }
        }
        for price in &self.own.prices {
            let row = keys.iter().position(|key| price.concession.as_ref() == Some(key)).unwrap_or(0);
            let name = name_by_category(row, price.category.as_deref().unwrap_or_default());
            fields.push(name, price_text(price, self.currency()));
        }
    }

    /// Returns the key in each field `type-N`, up to the last one that is filled in.
    pub(super) fn columns(&self, fields: &FormValues) -> Vec<String> {
        let known = self.ticket_types();
        let mut keys: Vec<String> = (0..CONCESSIONS_MAX)
            .map(|column| self.ticket_key(&known, fields.get(&format!("type-{column}"))))
            .collect();
        keys.truncate(keys.iter().rposition(|key| !key.is_empty()).map_or(0, |last| last + 1));
        keys
    }

    /// Returns the row for all price categories, followed by one for each.
    fn rows(&self) -> Vec<PriceCategory> {
        let all = PriceCategory {
            key: String::new(),
            name: self.localizer.t("rules-all-categories"),
            color: "none".to_owned(),
        };
        std::iter::once(all).chain(self.categories.iter().cloned()).collect()
    }

    pub(super) fn table<'t>(
        &'t self,
        categories: &'t [PriceCategory],
        ticket_types: &'t [String],
    ) -> PriceTable<'t> {
        PriceTable {
            localizer: &self.localizer,
            replica: &self.replica,
            categories,
            ticket_types,
            currency: self.currency(),
            names: self.names,
        }
    }

    /// Returns the distinct keys in the submitted list of ticket types, up to one more than the maximum.
    pub(super) fn entered_types(&self, fields: &FormValues, displayed: &[String]) -> Vec<String> {
        let known = [displayed.to_vec(), self.ticket_types()].concat();
        let mut keys = Vec::new();
        for typed in fields.get_list("concessions").into_iter().take(CONCESSIONS_MAX + 1) {
            let key = self.ticket_key(&known, typed);
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
        keys
    }

    /// Turns a submitted list of ticket types into the fields `type-N`.
    pub(crate) fn read_ticket_types(&self, fields: &mut FormValues, errors: &mut FieldErrors) {
        if !fields.contains("concessions[]") {
            return;
        }
        let displayed = split_keys(&fields.get("grid"));
        let mut keys = self.entered_types(fields, &displayed);
        if keys.len() > CONCESSIONS_MAX {
            errors.add("concessions", format!("must be at most {CONCESSIONS_MAX}"));
        } else if keys.is_empty() {
            keys.extend_from_slice(self.inherited.terms.concession_keys());
        }
        fields.set_list("concessions", Vec::new());
        for (column, key) in keys.iter().enumerate() {
            fields.push(format!("type-{column}"), key.as_str());
        }
        let positions = self.table(&self.rows(), &keys).move_columns(fields, &displayed, true);
        let restricted = fields.get_all("needs_code");
        fields.remove_matching(|name| name == "needs_code");
        for (column, old) in positions.into_iter().enumerate() {
            if column > 0 && old.is_some_and(|old| restricted.contains(&old.to_string())) {
                fields.push("needs_code", column.to_string());
            }
        }
    }

    /// Adds the submitted ticket types and prices to `terms`. A submission without these fields keeps the own ones.
    pub(super) fn parse_prices(
        &self,
        fields: &FormValues,
        currency: Currency,
        terms: &mut PartialTerms,
        errors: &mut FieldErrors,
    ) -> FieldNames {
        let mut stored = FormValues::default();
        self.push_price_fields(&mut stored);
        let fields = if fields.contains("type-0") { fields } else { &stored };
        let known = self.ticket_types();
        let hidden_columns = fields.get_all("needs_code");
        let columns = self.columns(fields);
        let rows = self.rows();
        let table = PriceTable { currency: Some(currency), ..self.table(&rows, &columns) };
        let mut names = FieldNames::default();
        for (name, mut price) in table.parse(fields, errors) {
            // A price for whichever type is the default stays one.
            if price.concession.as_ref() == known.first()
                && columns.first() == known.first()
                && self
                    .own
                    .prices
                    .iter()
                    .any(|own| own.concession.is_none() && own.category == price.category)
            {
                price.concession = None;
            }
            terms.prices.push(price);
            names.prices.push(name);
        }
        let mut keys = Vec::new();
        for column in 0..CONCESSIONS_MAX {
            let Some(key) = columns.get(column).filter(|key| !key.is_empty()).cloned() else {
                if column >= known.len() && !fields.get(&name_by_category(column, "")).is_empty() {
                    errors.add("concessions", "must not be empty");
                }
                continue;
            };
            let is_hidden = hidden_columns.contains(&column.to_string());
            let visibility = RuleChange::Visibility { concession: key.clone(), is_hidden };
            if is_hidden != self.inherited.terms.is_hidden(&key) || self.own.rules.contains(&visibility) {
                terms.rules.push(visibility);
            }
            keys.push(key);
        }
        if keys == known {
            terms.concessions.clone_from(&self.own.concessions);
        } else if !keys.is_empty() && keys != self.inherited.terms.concession_keys() {
            terms.concessions = Some(keys);
        }
        names
    }

    /// Maps a label such as `Child` to its key, because layers match ticket types by key.
    fn ticket_key(&self, known: &[String], typed: String) -> String {
        if typed.is_empty() || known.contains(&typed) {
            return typed;
        }
        let mut candidates = known.iter().map(String::as_str).chain(COMMON_TYPES);
        let found = candidates.find(|key| self.localizer.concession_label(key).eq_ignore_ascii_case(&typed));
        found.map_or(typed, str::to_owned)
    }

    /// Fills in the list of ticket types, with labels where they map back to the same key. Returns whether the form has it.
    pub(super) fn fill_ticket_types(&self, form: &mut FormView, columns: &[String], grid: String) -> bool {
        let mut inputs = form.groups.iter_mut().flat_map(|group| &mut group.fields);
        let Some(input) = inputs.find(|field| field.name == "concessions") else { return false };
        let known = self.ticket_types();
        let labels = columns.iter().map(|key| {
            let label = self.localizer.concession_label(key);
            if self.ticket_key(&known, label.clone()) == *key { label } else { key.clone() }
        });
        input.items = Some(labels.collect());
        form.hidden.push(("grid".to_owned(), grid));
        true
    }

    /// Builds the ticket types with the prices for all categories and for each. An unused table is collapsed or left out.
    pub(crate) fn price_groups(&self, state: &FormState) -> Vec<FieldGroup> {
        let localizer = &self.localizer;
        let is_shared = self.starts_at_ms.is_none();
        let columns = self.columns(&state.fields);
        let rows = self.rows();
        let mut resolved = self.resolved.clone();
        resolved.terms.rules.push(RuleChange::Tiers(self.open_rules().tiers));
        let table = |rows: &[PriceCategory], label: &str| {
            let resolved = (!is_rejected(state)).then_some(&resolved);
            let mut field = self.table(rows, &columns).field(localizer.t(label), &state.fields, resolved);
            if is_shared {
                // Only a performance has a price that buyers pay.
                let rows = field.grid.iter_mut().flat_map(|grid| &mut grid.rows);
                rows.flat_map(|row| &mut row.cells).for_each(|cell| cell.understood.clear());
            }
            field.with_hint(localizer.t("org-prices-hint"))
        };
        let general =
            Field { name: "general_prices".to_owned(), ..table(&rows[..1], "rules-general-prices") };
        let by_category = table(&rows[1..], "rules-by-category");
        let has_general = self.own.prices.iter().any(|price| price.category.is_none());
        let has_categories = !is_shared || self.own.prices.iter().any(|price| price.category.is_some());
        let mut groups =
            vec![FieldGroup::new(localizer.t("rules-types"), vec![ticket_types_field(localizer)])];
        for (field, is_used, is_offered) in [
            (general, has_general || !has_categories, is_shared),
            (by_category, has_categories, !self.categories.is_empty()),
        ] {
            if is_used {
                groups[0].fields.push(field);
            } else if is_offered {
                groups.push(FieldGroup::new(field.label.clone(), vec![field]).collapsed());
            }
        }
        let mut more = self.currency_group();
        more.legend = localizer.t("rules-currency-and-codes");
        more.fields.extend(self.needs_code_field(&columns));
        groups.push(more);
        groups
    }

    /// Builds a checkbox for each ticket type except the default one, which is always public.
    pub(super) fn needs_code_field(&self, columns: &[String]) -> Option<Field> {
        let localizer = &self.localizer;
        let mut field = Field::with_kind("checks", "needs_code", localizer.t("rules-needs-code"))
            .with_hint(localizer.t("rules-needs-code-hint"))
            .with_source(self.source_note(&[TermsField::Hidden]));
        for (column, key) in columns.iter().enumerate().skip(1) {
            let value = if self.names == NameScheme::ByPosition { key.clone() } else { column.to_string() };
            field.options.push(FieldOption::new(value, localizer.concession_label(key)));
        }
        (columns.len() > 1).then_some(field)
    }

    pub(super) fn currency_field(&self) -> Field {
        let suggestions = SUGGESTED_CURRENCIES.split(' ').map(|code| FieldOption::new(code, ""));
        let field = Field::text("currency", self.localizer.t("org-currency"))
            .with_hint(self.localizer.t("org-currency-hint"))
            .with_suggestions(suggestions.collect())
            .with_max_chars(3);
        Field {
            placeholder: self.currency().map(|currency| currency.to_string()).unwrap_or_default(),
            ..field
        }
    }

    /// Builds the group with the currency, which is collapsed if there is one to suggest.
    pub(crate) fn currency_group(&self) -> FieldGroup {
        let group = FieldGroup::new(self.localizer.t("org-currency"), vec![self.currency_field().required()]);
        match self.currency() {
            Some(currency) => group.with_source(currency.to_string()).collapsed(),
            None => group,
        }
    }

    /// Returns the resolved rules without the sold-out tiers.
    fn open_rules(&self) -> SalesRules {
        let terms = &self.resolved.terms;
        let mut rules = terms.sales_rules(self.resolved.venue_tax);
        rules.tiers.retain(|tier| {
            let count = self.stock.as_ref().map(|stock| stock.tier(&tier.name)).unwrap_or_default();
            terms
                .limits
                .tier(&tier.name)
                .is_none_or(|quantity| count.sold.saturating_add(count.held) < quantity)
        });
        rules
    }

    fn price_list<'r>(&self, rules: &'r SalesRules) -> Option<PriceList<'r>> {
        let starts_at_ms = self.starts_at_ms?;
        Some(PriceList { rules, currency: self.resolved.terms.currency?, starts_at_ms })
    }

    /// Lists a performance's tickets and add-ons with their configured and online prices, and the per-order fees.
    pub(super) fn describe_prices(&self) -> Vec<String> {
        let localizer = &self.localizer;
        let terms = &self.resolved.terms;
        let rules = self.open_rules();
        let Some(list) = self.price_list(&rules) else { return Vec::new() };
        let money = |amount: i64| localizer.format_money(amount, list.currency);
        let now_ms = localizer.now_ms();
        let mut later_rules = rules.clone();
        let mut lines = Vec::new();
        let tier = list.tier_at(now_ms);
        later_rules.tiers.retain(|other| Some(other) != tier);
        let later_list = PriceList { rules: &later_rules, ..list };
        for price in &terms.prices {
            let Some(amount) = price.amount else { continue };
            let name = ticket_name(localizer, &self.categories, price);
            let paid = list.ticket_price(amount, now_ms, SaleKind::Online);
            let mut line = format!("{name} {} → {}", money(amount), money(paid));
            if let Some(tier) = tier {
                let can_sell_out = tier.ends == TierEnd::NEVER || terms.limits.tier(&tier.name).is_some();
                let ends_ms = if can_sell_out { now_ms } else { tier.ends.at_ms(list.starts_at_ms) };
                let later = money(later_list.ticket_price(amount, ends_ms, SaleKind::Online));
                line = format!(
                    "{line} ({})",
                    localizer.with2("rules-preview-tier", "name", &tier.name, "price", &later)
                );
            }
            lines.push(line);
        }
        for add_on in &rules.add_ons {
            lines.push(format!(
                "{} {} → {}",
                add_on.name,
                money(add_on.amount),
                money(list.add_on_price(add_on))
            ));
        }
        for fee in list.fees(FeeScope::Order, SaleKind::Online) {
            let mut amount = money(list.fixed_fee(fee));
            if fee.percent.0 > 0 {
                amount = format!("{amount} + {} %", fee.percent);
            }
            lines.push(localizer.with2("rules-preview-order-fee", "name", &fee.name, "amount", &amount));
        }
        lines
    }

    /// Lists the sold, held and remaining units of each limited tier and add-on.
    pub(super) fn describe_stock(&self) -> Vec<String> {
        let Some(stock) = &self.stock else { return Vec::new() };
        let rules = self.resolved.terms.sales_rules(None);
        let limits = &self.resolved.terms.limits;
        let tiers =
            rules.tiers.iter().map(|tier| (&tier.name, stock.tier(&tier.name), limits.tier(&tier.name)));
        let add_ons = rules
            .add_ons
            .iter()
            .map(|add_on| (&add_on.name, stock.add_on(&add_on.key), limits.add_on(&add_on.key)));
        let lines = tiers.chain(add_ons).filter_map(|(name, count, limit)| {
            let left = limit?.saturating_sub(count.sold).saturating_sub(count.held);
            let numbers = [("sold", count.sold), ("held", count.held), ("left", left)];
            let numbers = numbers.map(|(key, number)| (key, self.localizer.format_number(u64::from(number))));
            Some(format!("{name}: {}", self.localizer.texts().with_all("rules-stock-count", &numbers)))
        });
        lines.collect()
    }
}
