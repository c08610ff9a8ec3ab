//! `/organizer/performances/{id}/rules`: tax, fees and extras, with a preview of the prices that buyers see.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::Id;
use marquee_ledger::PerformanceId;
use marquee_ledger::iban::contains_mistyped_iban;
use marquee_ledger::pricing::{FeeScope, PriceList, SaleKind};
use marquee_ledger::terms::Price;
use marquee_services::selling::PerformanceDetails;
use marquee_state::catalog::command::{Action, PerformanceOffer};
use marquee_state::catalog::entity::TermsOfSale;
use marquee_state::catalog::rules::RuleChange;
use marquee_state::catalog::validation::{FieldFaults, validate_terms};
use marquee_state::organizations::Permission;

use super::super::web::error_pages::ProblemView;
use super::super::web::visit::{NavItem, PageContext, PageLayout, PostedForm, redirect_to};
use super::access::OrganizerContext;
use super::bulk_change::{NotChanged, current_offer, price_categories};
use super::form::{Field, FieldGroup, FieldOption, FormValues, FormView};
use super::form_state::FormState;
use super::localizer::Localizer;
use super::rules_form;
use super::view_models::Breadcrumb;

#[derive(Template)]
#[template(path = "organizer/sales_rules.html")]
struct SalesRulesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    lead: String,
    problem: Option<ProblemView>,
    form: FormView,
    /// The prices that buyers see. Empty if the form has errors.
    buyer_prices: Vec<String>,
    /// Whether `buyer_prices` reflects input that has not been saved.
    is_preview: bool,
    is_saved: bool,
    /// States the IBAN that buyers who pay by bank transfer see, or that there is none.
    bank_account: String,
    may_edit_bank_account: bool,
    iban_warning: Option<String>,
}

/// Some rules of one performance, to replace those of others.
pub(super) struct RulesCopy {
    source: PerformanceDetails,
    rules: Vec<RuleChange>,
}

/// Shows a performance's rules.
pub(super) async fn show_rules(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let details = organizer.load_performance(id)?;
    let mut page = build_page(&organizer, &details, &FormState::from_fields(stored_fields(&details)));
    page.buyer_prices = describe_prices(&organizer.localizer, &details, &details.performance.sale);
    page.is_saved = FormValues::from_query(&uri).contains("saved");
    organizer.page_context.render(&page)
}

/// Saves the rules, or previews them (button `preview`). With `copy`, it continues with a bulk edit of the event's
/// upcoming performances at the same venue.
pub(super) async fn submit_rules(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let organizer = OrganizerContext::authorize(page_context)?;
    let details = organizer.load_performance(id)?;
    let mut filled = FormState::from_submission(&posted);
    let Some(offer) = parse_offer(&details, &mut filled) else {
        return organizer.show_rejected_form(&filled, &build_page(&organizer, &details, &filled));
    };
    if filled.fields.contains("preview") {
        let mut page = build_page(&organizer, &details, &filled);
        page.buyer_prices =
            describe_prices(&organizer.localizer, &details, &with_rules(&details, &offer.rules));
        page.is_preview = true;
        return organizer.page_context.render(&page);
    }
    let next = if filled.fields.contains("copy") {
        bulk_edit_path(&details, &offer.rules)
    } else {
        format!("/organizer/performances/{id}/rules?saved=yes")
    };
    // The offer repeats the other terms as they were read, so the write always needs a version.
    let version = filled.version().or(Some(details.performance.stamp.version));
    let action = Action::UpdatePerformance { performance: id, version, offer };
    if organizer
        .submit_action(&posted, &mut filled, Some(action), rules_form::field_for_pointer)
        .await?
        .is_some()
    {
        return Ok(redirect_to(&next));
    }
    filled.refresh_after_conflict(stored_fields(&details));
    organizer.show_rejected_form(&filled, &build_page(&organizer, &details, &filled))
}

/// Builds the checkboxes that select the rules to copy.
pub(super) fn copied_rules_field(localizer: &Localizer) -> Field {
    let options =
        RULE_TITLES.iter().map(|(name, title)| FieldOption::new(*name, localizer.t(title))).collect();
    Field { options, ..Field::with_kind("checks", "rule", localizer.t("rules-copy-which")) }
}

/// The field value and the title's message key of each rule, in the order of [`TermsOfSale::all_rules`].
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
    pub(super) fn new(source: PerformanceDetails, names: &[String]) -> Option<Self> {
        let all = RULE_TITLES.into_iter().zip(source.performance.sale.all_rules());
        let chosen = all.filter(|((name, _title), _rule)| names.iter().any(|chosen| chosen == name));
        let rules: Vec<RuleChange> = chosen.map(|(_title, rule)| rule).collect();
        (!rules.is_empty()).then_some(Self { source, rules })
    }

    /// Identifies the version of the source, so that a confirmation copies only what was previewed.
    pub(super) fn source_version(&self) -> String {
        self.source.performance.stamp.version.to_string()
    }

    /// Returns the target's offer with the copied rules, and one line for each rule and price that changes.
    pub(super) fn to_offer(
        &self,
        localizer: &Localizer,
        target: &PerformanceDetails,
    ) -> Result<(PerformanceOffer, Vec<String>), NotChanged> {
        let before: &TermsOfSale = &target.performance.sale;
        let currency = before.currency;
        if currency != self.source.performance.sale.currency
            && self.rules.iter().any(|rule| rule.field_with_amounts().is_some())
        {
            return Err(NotChanged::Skipped(localizer.with(
                "bulk-skip-currency",
                "currency",
                currency.code(),
            )));
        }
        let after = with_rules(target, &self.rules);
        let mut lines = Vec::new();
        for (((_name, title), old), new) in
            RULE_TITLES.into_iter().zip(before.all_rules()).zip(after.all_rules())
        {
            let key = match (old.is_removal(), new.is_removal()) {
                _same if old == new => continue,
                (true, _) => "rules-copy-added",
                (false, true) => "rules-copy-removed",
                (false, false) => "rules-copy-replaced",
            };
            lines.push(localizer.with(key, "rule", &localizer.t(title)));
        }
        for price in &before.prices {
            let [old, new] = [before, &after].map(|sale| {
                price_list(target, sale).ticket_price(price.amount, localizer.now_ms(), SaleKind::Online)
            });
            if old != new {
                lines.push(describe_change(
                    localizer,
                    &ticket_name(localizer, target, price),
                    old,
                    new,
                    before,
                ));
            }
        }
        Ok((PerformanceOffer { rules: self.rules.clone(), ..current_offer(target) }, lines))
    }
}

fn stored_fields(details: &PerformanceDetails) -> FormValues {
    let mut fields = rules_form::rules_to_fields(&details.performance, &details.zone);
    fields.push("version", details.performance.stamp.version.to_string());
    fields
}

/// Returns the performance's offer with the submitted rules, or `None` after recording errors at their fields.
fn parse_offer(details: &PerformanceDetails, filled: &mut FormState) -> Option<PerformanceOffer> {
    let FormState { fields, faulty, .. } = filled;
    let currency = details.performance.sale.currency;
    rules_form::remove_unnamed_rows(fields);
    let form = rules_form::parse_rules(fields, currency, faulty)?;
    let mut faults = FieldFaults::default();
    let rules = form.to_changes(currency.code(), &details.zone, &mut faults);
    let offer = PerformanceOffer { rules, ..current_offer(details) };
    validate_terms(&offer, &mut faults);
    faulty.add_faults(faults, rules_form::field_for_pointer);
    faulty.is_empty().then_some(offer)
}

/// Returns the URL of the bulk edit, with the changed rules selected. If none has changed, all are selected.
fn bulk_edit_path(details: &PerformanceDetails, submitted: &[RuleChange]) -> String {
    let (event, venue, source) = (details.event.id, details.venue.id, details.performance.id);
    let mut path = format!(
        "/organizer/events/{event}/bulk-edit?change=rules&upcoming=yes&venue={venue}&source={source}"
    );
    let stored = details.performance.sale.all_rules();
    let is_unchanged = stored.iter().all(|rule| submitted.contains(rule));
    for ((name, _title), rule) in RULE_TITLES.into_iter().zip(&stored) {
        if is_unchanged || !submitted.contains(rule) {
            path.push_str("&rule=");
            path.push_str(name);
        }
    }
    path
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    filled: &FormState,
) -> SalesRulesPage {
    let (localizer, performance) = (&organizer.localizer, &details.performance);
    let here = format!("/organizer/performances/{}", performance.id);
    let mut groups = rules_form::field_groups(
        localizer,
        &filled.fields,
        performance.sale.currency,
        details.venue.facts.tax(),
    );
    if has_other_upcoming(organizer, details) {
        let options = vec![FieldOption::new("yes", localizer.t("rules-copy-yes"))];
        let copy = Field { options, ..Field::with_kind("checks", "copy", localizer.t("rules-copy")) };
        let hint = localizer.with("rules-copy-hint", "venue", &details.venue.facts.name);
        groups.push(FieldGroup::new(String::new(), vec![copy.with_hint(hint)]));
    }
    let form = FormView::new(localizer, format!("{here}/rules"), groups, filled);
    let when = localizer.format_time(performance.schedule.starts_at_ms, &details.zone);
    SalesRulesPage {
        frame: organizer.page_context.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(localizer, details, &when),
        heading: localizer.t("rules-title"),
        lead: format!("{}, {}", details.event.facts.title, when.text),
        problem: filled.problem_view(),
        form: form.with_hidden_field("version", filled.fields.get("version")).with_cancel_link(here),
        buyer_prices: Vec::new(),
        is_preview: false,
        is_saved: false,
        bank_account: match organizer.page_context.app.selling.bank_details(performance.id) {
            Some(bank) => localizer.with("bank-transfer-iban", "iban", &bank.iban.to_string()),
            None => localizer.t("bank-transfer-no-iban"),
        },
        iban_warning: contains_mistyped_iban(&filled.fields.get("pay_later-instructions"))
            .then(|| localizer.t("bank-transfer-mistyped-iban")),
        may_edit_bank_account: organizer.grant.has(Permission::ManagePayouts),
    }
}

fn has_other_upcoming(organizer: &OrganizerContext, details: &PerformanceDetails) -> bool {
    let catalog = organizer.page_context.app.replica.catalog_cache().read();
    let mut upcoming =
        catalog.run_schedule(details.event.id, details.venue.id, organizer.localizer.now_ms()..u64::MAX);
    upcoming.any(|other| other.id != details.performance.id)
}

/// Returns the terms that the performance would have with these validated rules.
fn with_rules(details: &PerformanceDetails, rules: &[RuleChange]) -> TermsOfSale {
    let mut sale = TermsOfSale::clone(&details.performance.sale);
    sale.change_rules(rules, details.venue.facts.tax());
    sale
}

fn price_list<'s>(details: &PerformanceDetails, sale: &'s TermsOfSale) -> PriceList<'s> {
    let starts_at_ms = details.performance.schedule.starts_at_ms;
    PriceList { rules: sale.rules(), currency: sale.currency, starts_at_ms }
}

/// Lists each ticket and add-on with its configured and its online price, and the per-order fees.
fn describe_prices(localizer: &Localizer, details: &PerformanceDetails, sale: &TermsOfSale) -> Vec<String> {
    let (list, mut lines) = (price_list(details, sale), Vec::new());
    for price in &sale.prices {
        let price_at = |at_ms: u64| list.ticket_price(price.amount, at_ms, SaleKind::Online);
        let name = ticket_name(localizer, details, price);
        let mut line = describe_change(localizer, &name, price.amount, price_at(localizer.now_ms()), sale);
        if let Some(tier) = list.tier_at(localizer.now_ms()) {
            let later = localizer.format_money(price_at(tier.ends.at_ms(list.starts_at_ms)), sale.currency);
            line = format!(
                "{line} ({})",
                localizer.with2("rules-preview-tier", "name", &tier.name, "price", &later)
            );
        }
        lines.push(line);
    }
    for add_on in &list.rules.add_ons {
        lines.push(describe_change(localizer, &add_on.name, add_on.amount, list.add_on_price(add_on), sale));
    }
    for fee in list.fees(FeeScope::Order, SaleKind::Online) {
        let mut amount = localizer.format_money(list.fixed_fee(fee), sale.currency);
        if fee.percent.0 > 0 {
            amount = format!("{amount} + {} %", fee.percent);
        }
        lines.push(localizer.with2("rules-preview-order-fee", "name", &fee.name, "amount", &amount));
    }
    lines
}

fn ticket_name(localizer: &Localizer, details: &PerformanceDetails, price: &Price) -> String {
    let category = price_categories(details).get(usize::from(price.category));
    let concession = details.performance.sale.concessions.get(usize::from(price.concession));
    let concession = localizer.concession_label(concession.map_or("", String::as_str));
    format!("{}, {concession}", category.map_or("", |category| category.name.as_str()))
}

fn describe_change(localizer: &Localizer, name: &str, from: i64, to: i64, sale: &TermsOfSale) -> String {
    format!(
        "{name} {} → {}",
        localizer.format_money(from, sale.currency),
        localizer.format_money(to, sale.currency)
    )
}
