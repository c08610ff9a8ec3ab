//! The kinds of bulk edit, and their fields. The terms editor supplies those for prices and policies.

use marquee_ledger::PerformanceId;
use marquee_services::catalog::REASON_CHARS_MAX;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::terms::ListChoice;
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::sanitize::strip_invisible;

use super::bulk_change::{Change, KillCopy, read_kills};
use super::bulk_price_list::ListChange;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldGroup, FieldOption, FormValues, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::pricing::list_conditions::choice_field;
use crate::pricing::sales_rules::{RulesCopy, copied_rules_field};
use crate::pricing::terms_editor::bulk::{parse_policy, parse_prices, policy_group, price_group};

/// Maximum number of killed seats that can be copied.
const COPIED_SEATS_MAX: usize = 10_000;

/// The kind of change, from the field `change`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Prices,
    List,
    Policy,
    Rules,
    Kills,
    SeatMap,
    Cancel,
}

impl ChangeKind {
    pub(crate) fn from_fields(fields: &FormValues) -> Self {
        match fields.get("change").as_str() {
            "list" => Self::List,
            "policy" => Self::Policy,
            "rules" => Self::Rules,
            "kills" => Self::Kills,
            "seat-map" => Self::SeatMap,
            "cancel" => Self::Cancel,
            _prices => Self::Prices,
        }
    }

    pub(crate) fn label(self, localizer: &Localizer) -> String {
        match self {
            Self::Prices => localizer.t("bulk-prices"),
            Self::List => localizer.t("form-bulk-list"),
            Self::Policy => localizer.t("bulk-policy"),
            Self::Rules => localizer.t("rules-bulk"),
            Self::Kills => localizer.t("bulk-kills"),
            Self::SeatMap => localizer.t("bulk-seat-map"),
            Self::Cancel => localizer.t("bulk-cancel"),
        }
    }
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
        ChangeKind::Prices => return price_group(organizer, selected, fields),
        ChangeKind::Policy => return policy_group(localizer),
        ChangeKind::List => {
            let keep = Field::checkbox("keep_overrides", localizer.t("form-bulk-keep"))
                .with_hint(localizer.t("form-bulk-keep-hint"));
            (
                localizer.t("org-note-prices"),
                vec![choice_field(organizer, organizer.grant.organization, None).full_width(), keep],
            )
        }
        ChangeKind::Rules => {
            let source =
                Field::select("source", localizer.t("rules-copy-source"), sources).full_width().required();
            (localizer.t("rules-bulk-hint"), vec![source, copied_rules_field(localizer)])
        }
        ChangeKind::Kills => {
            let source = Field::select("source", localizer.t("bulk-source"), sources).full_width().required();
            (localizer.t("bulk-kills-hint"), vec![source, reason])
        }
        ChangeKind::SeatMap => (localizer.t("org-seat-map-hint"), Vec::new()),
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
    form: &mut FormState,
) -> Result<Option<Change>, Problem> {
    let change = match ChangeKind::from_fields(&form.fields) {
        ChangeKind::Prices => Some(Change::Terms(parse_prices(organizer, selected, form))),
        ChangeKind::List => parse_list(form).map(Change::List),
        ChangeKind::Policy => Some(Change::Terms(parse_policy(&organizer.localizer, form))),
        ChangeKind::Rules => parse_rules(organizer, form)?.map(Change::Rules),
        ChangeKind::Kills => parse_kills(organizer, selected, form).await?.map(Change::Kills),
        ChangeKind::SeatMap => Some(Change::SeatMap),
        ChangeKind::Cancel => Some(Change::Cancel { reason: parse_reason(form) }),
    };
    Ok(change.filter(|_change| form.errors.is_empty()))
}

fn parse_list(state: &mut FormState) -> Option<ListChange> {
    let choice = state.fields.get("price_list").parse::<ListChoice>();
    let choice = choice.map_err(|detail| state.errors.add("price_list", detail)).ok()?;
    Some(ListChange { choice, keeps_overrides: state.fields.contains("keep_overrides") })
}

fn parse_rules(organizer: &OrganizerContext, form: &mut FormState) -> Result<Option<RulesCopy>, Problem> {
    let Ok(id) = form.fields.get("source").parse::<PerformanceId>() else {
        form.errors.add("source", "must not be empty");
        return Ok(None);
    };
    let copy = RulesCopy::new(organizer.load_performance(id)?, &form.fields.get_all("rule"));
    if copy.is_none() {
        form.errors.add("rule", organizer.localizer.t("rules-fault-none-chosen"));
    }
    Ok(copy)
}

fn parse_reason(form: &mut FormState) -> String {
    let reason = strip_invisible(&form.fields.get("reason"));
    let mut faults = FieldFaults::default();
    if reason.trim().is_empty() {
        faults.add("/reason", "must not be empty");
    }
    faults.check_text("/reason", &reason, REASON_CHARS_MAX);
    form.errors.add_faults(faults, first_pointer_segment);
    reason
}

async fn parse_kills(
    organizer: &OrganizerContext,
    selected: &[PerformanceDetails],
    form: &mut FormState,
) -> Result<Option<KillCopy>, Problem> {
    let app = &organizer.app;
    let reason = parse_reason(form);
    let Ok(id) = form.fields.get("source").parse::<PerformanceId>() else {
        form.errors.add("source", "must not be empty");
        return Ok(None);
    };
    let source = organizer.load_performance(id)?;
    let killed = read_kills(app, id, None).await?.killed;
    if killed.is_empty() || killed.len() > COPIED_SEATS_MAX {
        let most = organizer.localizer.format_number(COPIED_SEATS_MAX as u64);
        form.errors.add("source", organizer.localizer.with("bulk-fault-source", "most", &most));
        return Ok(None);
    }
    Ok(Some(KillCopy::new(app, &source.performance, &killed, selected, reason)?))
}
