//! The form that describes one change to many performances. A blank field leaves its value unchanged.

use marquee_formats::forms::PartialTermsForm;
use marquee_formats::forms::terms::REFUND_HOURS_MAX;
use marquee_http::Problem;
use marquee_ledger::PerformanceId;
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::catalog::terms::{ListChoice, TermsField};
use marquee_services::selling::PerformanceDetails;
use marquee_state::catalog::command::OfferedPrice;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::sanitize::strip_invisible;

use super::access::OrganizerContext;
use super::bulk_change::{Change, KillCopy, TermsChange, check_upcoming, price_categories, read_kills};
use super::bulk_price_list::ListChange;
use super::form::{Field, FieldGroup, FieldOption, FormValues, first_pointer_segment};
use super::form_state::FormState;
use super::localizer::Localizer;
use super::price_table::{NameScheme, PriceTable};
use super::sales_rules::{RulesCopy, copied_rules_field};
use super::terms_groups::price_list_field;
use super::terms_policies::{self, parse_numbers};

/// Maximum number of killed seats that can be copied.
const COPIED_SEATS_MAX: usize = 10_000;
/// Maximum number of rows, and of columns, that are read from a submitted price table.
const GRID_SIDE_MAX: usize = 256;

/// The kind of change, from the field `change`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Prices,
    List,
    Policy,
    Rules,
    Kills,
    Cancel,
}

impl ChangeKind {
    pub(super) fn from_fields(fields: &FormValues) -> Self {
        match fields.get("change").as_str() {
            "list" => Self::List,
            "policy" => Self::Policy,
            "rules" => Self::Rules,
            "kills" => Self::Kills,
            "cancel" => Self::Cancel,
            _prices => Self::Prices,
        }
    }

    pub(super) fn label(self, localizer: &Localizer) -> String {
        match self {
            Self::Prices => localizer.t("bulk-prices"),
            Self::List => localizer.t("form-bulk-list"),
            Self::Policy => localizer.t("bulk-policy"),
            Self::Rules => localizer.t("rules-bulk"),
            Self::Kills => localizer.t("bulk-kills"),
            Self::Cancel => localizer.t("bulk-cancel"),
        }
    }
}

/// Stores the currency, rows and columns of the price table in the form, from the first performance that can
/// be changed. The entered prices then keep their meaning if that performance is edited.
pub(super) fn add_price_grid(
    localizer: &Localizer,
    selected: &[PerformanceDetails],
    fields: &mut FormValues,
) {
    let upcoming = selected.iter().find(|details| check_upcoming(localizer, details).is_ok());
    let Some(model) = upcoming.or(selected.first()) else { return };
    fields.push("currency", model.performance.sale.currency.code());
    for category in price_categories(model) {
        fields.push("category", category.key.as_str());
    }
    for concession in &model.performance.sale.concessions {
        fields.push("concession", concession.as_str());
    }
}

fn grid_side(fields: &FormValues, name: &str) -> Vec<String> {
    fields.get_all(name).into_iter().take(GRID_SIDE_MAX).collect()
}

/// Calls `read` with the price table that [`add_price_grid`] has stored in the form.
fn with_price_table<T>(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    fields: &FormValues,
    read: impl FnOnce(&PriceTable<'_>) -> T,
) -> T {
    let category = |key: String| {
        let known = selected.iter().flat_map(price_categories).find(|known| known.key == key).cloned();
        known.unwrap_or_else(|| PriceCategory { name: key.clone(), key, color: "none".to_owned() })
    };
    let categories: Vec<_> = grid_side(fields, "category").into_iter().map(category).collect();
    read(&PriceTable {
        localizer: &organizer.localizer,
        replica: organizer.writer.replica(),
        categories: &categories,
        ticket_types: &grid_side(fields, "concession"),
        currency: fields.get("currency").parse().ok(),
        names: NameScheme::ByPosition,
    })
}

/// Builds the visible fields. `sources` are the performances whose kills or rules can be copied.
pub(super) fn field_group(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    sources: Vec<FieldOption>,
    fields: &FormValues,
) -> FieldGroup {
    let localizer = &organizer.localizer;
    let reason = Field::text("reason", localizer.t("org-reason"))
        .with_max_chars(REASON_CHARS_MAX)
        .full_width()
        .required();
    let (hint, fields) = match ChangeKind::from_fields(fields) {
        ChangeKind::Prices => {
            let label = format!("{} ({})", localizer.t("org-prices"), fields.get("currency"));
            let prices =
                with_price_table(organizer, selected, fields, |table| table.field(label, fields, None));
            (localizer.t("org-note-prices"), vec![prices.with_hint(localizer.t("bulk-blank-hint"))])
        }
        ChangeKind::List => {
            let keep = Field::checkbox("keep_overrides", localizer.t("form-bulk-keep"))
                .with_hint(localizer.t("form-bulk-keep-hint"));
            (
                localizer.t("org-note-prices"),
                vec![price_list_field(organizer, organizer.grant.organization), keep],
            )
        }
        ChangeKind::Policy => (
            format!("{} {}", localizer.t("bulk-blank-hint"), localizer.t("org-note-refunds")),
            [TermsField::RefundDeadline, TermsField::RefundShare, TermsField::TicketLimit]
                .into_iter()
                .filter_map(|field| terms_policies::input(localizer, NameScheme::ByPosition, field))
                .collect(),
        ),
        ChangeKind::Rules => {
            let source =
                Field::select("source", localizer.t("rules-copy-source"), sources).full_width().required();
            (localizer.t("rules-bulk-hint"), vec![source, copied_rules_field(localizer)])
        }
        ChangeKind::Kills => {
            let source = Field::select("source", localizer.t("bulk-source"), sources).full_width().required();
            (localizer.t("bulk-kills-hint"), vec![source, reason])
        }
        ChangeKind::Cancel => (
            localizer.t("org-call-off-words"),
            vec![reason.with_hint(localizer.t("org-call-off-reason-hint"))],
        ),
    };
    FieldGroup::new(String::new(), fields).with_hint(hint)
}

/// Parses the change. Returns `None` after recording errors at their fields.
///
/// # Errors
/// Fails if the performance to copy kills or rules from cannot be accessed or read.
pub(super) async fn parse_change(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    filled: &mut FormState,
) -> Result<Option<Change>, Problem> {
    let change = match ChangeKind::from_fields(&filled.fields) {
        ChangeKind::Prices => Some(Change::Terms(parse_prices(organizer, selected, filled))),
        ChangeKind::List => parse_list(filled).map(Change::List),
        ChangeKind::Policy => Some(Change::Terms(parse_policy(&organizer.localizer, filled))),
        ChangeKind::Rules => parse_rules(organizer, filled)?.map(Change::Rules),
        ChangeKind::Kills => parse_kills(organizer, selected, filled).await?.map(Change::Kills),
        ChangeKind::Cancel => Some(Change::Cancel { reason: parse_reason(filled) }),
    };
    Ok(change.filter(|_change| filled.faulty.is_empty()))
}

fn parse_list(state: &mut FormState) -> Option<ListChange> {
    let choice = state
        .fields
        .get("price_list")
        .parse::<ListChoice>()
        .map_err(|detail| state.faulty.add("price_list", detail))
        .ok()?;
    Some(ListChange { choice, keeps_overrides: state.fields.contains("keep_overrides") })
}

fn parse_prices(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    filled: &mut FormState,
) -> TermsChange {
    let FormState { fields, faulty, .. } = filled;
    let (currency, entered) =
        with_price_table(organizer, selected, fields, |table| (table.currency, table.parse(fields, faulty)));
    let mut prices = Vec::new();
    for (name, price) in entered {
        if let (Some(_currency), Some(category), Some(concession), Some(amount)) =
            (currency, price.category, price.concession, price.amount)
        {
            prices.push(OfferedPrice { category, concession, amount });
        } else {
            faulty.add(name, organizer.localizer.t("lists-fault-amount"));
        }
    }
    if prices.is_empty() && faulty.is_empty() {
        faulty.add("prices", "there must be at least one price");
    }
    TermsChange { currency, prices, ..TermsChange::default() }
}

fn parse_policy(localizer: &Localizer, filled: &mut FormState) -> TermsChange {
    let FormState { fields, faulty, .. } = filled;
    let mut form = PartialTermsForm::default();
    parse_numbers(fields, "refund_hours", &mut form, faulty);
    let refund_hours = form.refund_until_hours_before;
    let fee_percent = form.refund_share_percent.map(|share| 100 - share);
    let ticket_limit = form.ticket_limit;
    if refund_hours.is_some_and(|hours| hours > REFUND_HOURS_MAX) {
        faulty.add("refund_hours", format!("must be at most {REFUND_HOURS_MAX}"));
    }
    if refund_hours.is_none() && fee_percent.is_none() && ticket_limit.is_none() && faulty.is_empty() {
        faulty.add("refund_hours", localizer.t("bulk-fault-blank"));
    }
    TermsChange { refund_hours, fee_percent, ticket_limit, ..TermsChange::default() }
}

fn parse_rules(organizer: &OrganizerContext, filled: &mut FormState) -> Result<Option<RulesCopy>, Problem> {
    let Ok(id) = filled.fields.get("source").parse::<PerformanceId>() else {
        filled.faulty.add("source", "must not be empty");
        return Ok(None);
    };
    let copy = RulesCopy::new(organizer.load_performance(id)?, &filled.fields.get_all("rule"));
    if copy.is_none() {
        filled.faulty.add("rule", organizer.localizer.t("rules-fault-none-chosen"));
    }
    Ok(copy)
}

fn parse_reason(filled: &mut FormState) -> String {
    let (reason, mut faults) = (strip_invisible(&filled.fields.get("reason")), FieldFaults::default());
    if reason.trim().is_empty() {
        faults.add("/reason", "must not be empty");
    }
    faults.check_text("/reason", &reason, REASON_CHARS_MAX);
    filled.faulty.add_faults(faults, first_pointer_segment);
    reason
}

async fn parse_kills(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    filled: &mut FormState,
) -> Result<Option<KillCopy>, Problem> {
    let (app, reason) = (&organizer.page_context.app, parse_reason(filled));
    let Ok(id) = filled.fields.get("source").parse::<PerformanceId>() else {
        filled.faulty.add("source", "must not be empty");
        return Ok(None);
    };
    let source = organizer.load_performance(id)?;
    let killed = read_kills(app, id, None).await?.killed;
    if killed.is_empty() || killed.len() > COPIED_SEATS_MAX {
        let most = organizer.localizer.format_number(COPIED_SEATS_MAX as u64);
        filled.faulty.add("source", organizer.localizer.with("bulk-fault-source", "most", &most));
        return Ok(None);
    }
    Ok(Some(KillCopy::new(app, &source.performance, &killed, selected, reason)?))
}
