//! The form for a performance's sales terms: prices by category and concession, limits, and the refund
//! policy.
//!
//! The price table has a row per category of the selected hall and a column per entered concession. If those
//! change, the updated table is shown before anything is saved.

use marquee_config::SalesDefaults;
use marquee_formats::forms::TermsForm;
use marquee_formats::forms::amount::{
    format_for_input as amount_written, normalize_currency_code, parse_amount,
};
use marquee_formats::forms::terms::{PriceForm, RefundPolicyForm};
use marquee_ledger::Currency;
use marquee_state::catalog::entity::{Aid, Format, Performance};
use marquee_state::catalog::rules::RuleChange;

use super::form::{
    Field, FieldErrors, FieldGroup, FieldOption, FormValues, PriceCell, PriceGrid, PriceGridRow,
    first_pointer_segment,
};
use super::form_state::FormState;
use super::hall_selection::SelectedHall;
use super::localizer::Localizer;

pub(super) const HOUR_MS: u64 = 3_600_000;
const MINUTE_MS: u64 = 60_000;
/// Maximum number of concessions in the price table.
const CONCESSIONS_MAX: usize = 20;
/// Suggested currencies. Any ISO 4217 code can be entered.
const SUGGESTED_CURRENCIES: &str = "AED ARS AUD BRL CAD CHF CLP CNY COP CZK DKK EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MAD MXN MYR NOK \
NZD PEN PHP PLN RON SAR SEK SGD THB TRY TWD UAH USD VND ZAR";
/// Countries that use the euro.
const EURO_COUNTRIES: &str =
    "AD AT BE BG CY DE EE ES FI FR GR HR IE IT LT LU LV MC ME MT NL PT SI SK SM VA XK";

/// Parses the list of concessions.
fn parse_concessions(fields: &FormValues) -> Vec<String> {
    let typed = fields.get("concessions");
    let typed =
        typed.split([',', '，', '、']).map(str::trim).filter(|key| !key.is_empty()).map(str::to_owned);
    let mut distinct: Vec<String> = Vec::new();
    for key in typed.take(CONCESSIONS_MAX + 1) {
        if !distinct.contains(&key) {
            distinct.push(key);
        }
    }
    if distinct.is_empty() { vec!["adult".to_owned()] } else { distinct }
}

/// Identifies the shape of a price table by hall, seat map version and concessions.
fn price_grid_id(stage: &SelectedHall, concessions: &[String]) -> String {
    format!("{}@{}/{}", stage.hall.id, stage.version, concessions.join(","))
}

/// Parses the submitted terms. First adapts the fields to the current rows and columns of the price table.
/// Returns `None` if the user asked only to refresh that table.
pub(super) fn parse_submission(filled: &mut FormState, stage: &SelectedHall) -> Option<SubmittedTerms> {
    let is_other_table = reshape_price_grid(&mut filled.fields, stage);
    if filled.fields.contains("table") {
        return None;
    }
    if is_other_table {
        filled.faulty.add("prices", "other prices are needed: fill in the table and save again");
    }
    Some(parse_terms(&filled.fields, stage, &mut filled.faulty))
}

/// Adapts the fields to the current price table. Returns whether the submitted table had a different shape.
pub(super) fn reshape_price_grid(fields: &mut FormValues, stage: &SelectedHall) -> bool {
    let wanted = parse_concessions(fields);
    let grid = price_grid_id(stage, &wanted);
    let before = fields.get("grid");
    if before == grid {
        return false;
    }
    let (hall_before, columns_before) = before.split_once('/').unwrap_or_default();
    let is_same_hall = grid.split_once('/').is_some_and(|(hall, _)| hall == hall_before);
    let columns_before: Vec<&str> = columns_before.split(',').collect();
    let mut kept = Vec::new();
    for category in 0..stage.price_categories().len() {
        for (column, concession) in wanted.iter().enumerate() {
            let old = columns_before.iter().position(|before| before == concession);
            if let Some(old) = old.filter(|_column| is_same_hall) {
                kept.push((price_field_name(category, column), fields.get(&price_field_name(category, old))));
            }
        }
    }
    fields.remove_matching(|name| name == "grid" || name.starts_with("price-"));
    kept.into_iter().for_each(|(name, value)| fields.push(name, value));
    fields.push("grid", grid);
    true
}

pub(super) fn price_field_name(category: usize, concession: usize) -> String {
    format!("price-{category}-{concession}")
}

/// Builds the field groups for the terms. `fields` supplies the concessions of the price table.
pub(super) fn field_groups(
    localizer: &Localizer,
    stage: &SelectedHall,
    fields: &FormValues,
) -> Vec<FieldGroup> {
    let columns = parse_concessions(fields);
    let rows = stage.price_categories().iter().enumerate().map(|(category, known)| PriceGridRow {
        label: known.name.clone(),
        color: known.color.clone(),
        cells: columns
            .iter()
            .enumerate()
            .map(|(column, concession)| PriceCell {
                name: price_field_name(category, column),
                label: format!("{}, {}", known.name, localizer.concession_label(concession)),
                value: String::new(),
                fault: None,
                by_now: None,
                understood: String::new(),
            })
            .collect(),
    });
    let grid = PriceGrid {
        columns: columns.iter().map(|key| localizer.concession_label(key)).collect(),
        rows: rows.collect(),
    };
    let currencies = SUGGESTED_CURRENCIES.split(' ').map(|code| FieldOption::new(code, ""));
    // The default ticket type is always public.
    let hideable =
        columns.iter().skip(1).map(|key| FieldOption::new(key.as_str(), localizer.concession_label(key)));
    let needs_code = Field::with_kind("checks", "needs_code", localizer.t("rules-needs-code"));
    let prices = vec![
        Field::text("currency", localizer.t("org-currency"))
            .with_hint(localizer.t("org-currency-hint"))
            .with_suggestions(currencies.collect())
            .with_max_chars(3)
            .required(),
        Field::text("concessions", localizer.t("org-concessions"))
            .with_hint(localizer.t("org-concessions-hint")),
        Field { grid: Some(grid), ..Field::with_kind("prices", "prices", localizer.t("org-prices")) }
            .with_hint(localizer.t("org-prices-hint")),
        Field { options: hideable.collect(), ..needs_code }.with_hint(localizer.t("rules-needs-code-hint")),
    ];
    let limits = vec![
        Field::number("ticket_limit", localizer.t("org-ticket-limit"))
            .with_hint(localizer.t("org-ticket-limit-hint")),
        Field::number("hold_minutes", localizer.t("org-hold-minutes"))
            .with_hint(localizer.t("org-hold-minutes-hint")),
        Field::number("extension_minutes", localizer.t("org-extension-minutes")),
        Field::number("payment_minutes", localizer.t("org-payment-minutes")),
    ];
    let refund = vec![
        Field::number("refund_hours", localizer.t("org-refund-hours"))
            .with_hint(localizer.t("org-refund-hours-hint")),
        Field::number("fee_percent", localizer.t("org-fee")).with_hint(localizer.t("org-fee-hint")),
    ];
    let aids = Aid::ALL.iter().map(|aid| FieldOption::new(aid.word(), localizer.accessibility_label(*aid)));
    let mut accessibility = Field::with_kind("checks", "accessibility", localizer.t("org-accessibility"))
        .with_hint(localizer.t("org-accessibility-hint"));
    accessibility.options = aids.collect();
    let versions = Format::ALL.iter().map(|format| format.word());
    let mut formats = Field::with_kind("checks", "formats", localizer.t("org-formats"))
        .with_hint(localizer.t("org-formats-hint"));
    formats.options =
        versions.map(|word| FieldOption::new(word, localizer.texts().word("format", word))).collect();
    let mut shares_hall = Field::with_kind("checks", "shares_hall", localizer.t("org-shares-hall"))
        .with_hint(localizer.t("org-shares-hall-hint"));
    shares_hall.options = vec![FieldOption::new("yes", localizer.t("org-shares-hall-yes"))];
    vec![
        FieldGroup::new(String::new(), vec![formats, accessibility, shares_hall]),
        FieldGroup::new(localizer.t("org-prices"), prices),
        FieldGroup::new(localizer.t("org-refund-policy"), refund)
            .with_hint(localizer.t("org-refund-policy-hint")),
        FieldGroup::new(localizer.t("org-limits"), limits),
    ]
}

/// The submitted prices and sale conditions, with the form field of each price, at which its errors appear.
pub(super) struct SubmittedTerms {
    pub(super) form: TermsForm,
    cells: Vec<String>,
}

impl SubmittedTerms {
    /// Maps a JSON pointer into the terms to a field name.
    pub(super) fn field_for_pointer(&self, pointer: &str) -> String {
        let mut parts = pointer.split('/');
        match (parts.next().unwrap_or_default(), parts.next()) {
            ("prices", Some(nth)) => {
                let cell = nth.parse::<usize>().ok().and_then(|nth| self.cells.get(nth).cloned());
                cell.unwrap_or_else(|| "prices".to_owned())
            }
            ("refund_policy", Some("until_hours_before")) => "refund_hours".to_owned(),
            ("refund_policy", Some(_share)) => "fee_percent".to_owned(),
            (first, _) => first_pointer_segment(first),
        }
    }
}

/// Parses the terms. Malformed amounts and numbers are reported here; everything else is validated with the
/// offer.
fn parse_terms(fields: &FormValues, stage: &SelectedHall, faulty: &mut FieldErrors) -> SubmittedTerms {
    let currency_text = normalize_currency_code(&fields.get("currency"));
    // An unknown currency is reported at its own field, and the amounts are then not parsed.
    let currency: Option<Currency> = currency_text.parse().ok();
    let concessions = parse_concessions(fields);
    let (mut prices, mut cells) = (Vec::new(), Vec::new());
    for (category, known) in stage.price_categories().iter().enumerate() {
        for (column, concession) in concessions.iter().enumerate() {
            let name = price_field_name(category, column);
            let Some(text) = fields.get_non_empty(&name) else { continue };
            let amount = currency.map_or(Ok(0), |currency| parse_amount(&text, currency));
            // Keep a malformed amount as zero, so that it is not also reported as missing.
            let amount = amount.unwrap_or_else(|wrong| {
                faulty.add(&name, wrong.to_string());
                0
            });
            let (category, concession) = (known.key.clone(), Some(concession.clone()));
            prices.push(PriceForm { category, concession, amount });
            cells.push(name);
        }
    }
    let fee = fields.parse_number::<u16>("fee_percent", faulty).unwrap_or(0);
    if fee > 100 {
        faulty.add("fee_percent", "must be between 0 and 100");
    }
    let until_hours_before = fields.parse_number("refund_hours", faulty).unwrap_or(0);
    let hidden = fields.get_all("needs_code");
    let visibility =
        |key: &String| RuleChange::Visibility { concession: key.clone(), is_hidden: hidden.contains(key) };
    let rules = concessions.iter().map(visibility).collect();
    let form = TermsForm {
        currency: currency_text,
        concessions,
        prices,
        refund_policy: Some(RefundPolicyForm {
            until_hours_before,
            share_percent: 100_u16.saturating_sub(fee),
        }),
        ticket_limit: fields.parse_number("ticket_limit", faulty),
        hold_minutes: fields.parse_number("hold_minutes", faulty),
        extension_minutes: fields.parse_number("extension_minutes", faulty),
        payment_minutes: fields.parse_number("payment_minutes", faulty),
        accessibility: fields.get_all("accessibility"),
        formats: Some(fields.get_all("formats")),
        shares_hall: !fields.get_all("shares_hall").is_empty(),
        rules,
    };
    SubmittedTerms { form, cells }
}

/// Converts a performance's terms to field values. Fractional refund percentages are rounded down.
pub(super) fn terms_to_fields(performance: &Performance, stage: &SelectedHall) -> FormValues {
    let sale = &performance.sale;
    let minutes = |ms: u64| (ms / MINUTE_MS).to_string();
    let fee = 100 - (sale.refund.share_basis_points / 100).min(100);
    let mut fields = FormValues::from_pairs([
        ("currency", sale.currency.to_string()),
        ("concessions", sale.concessions.join(", ")),
        ("refund_hours", (sale.refund.until_ms_before / HOUR_MS).to_string()),
        ("fee_percent", fee.to_string()),
        ("ticket_limit", sale.ticket_limit.to_string()),
        ("hold_minutes", minutes(sale.pace.hold_ms)),
        ("extension_minutes", minutes(sale.pace.extension_ms)),
        ("payment_minutes", minutes(sale.pace.payment_ms)),
    ]);
    for price in &sale.prices {
        let name = price_field_name(usize::from(price.category), usize::from(price.concession));
        fields.push(name, amount_written(price.amount, sale.currency));
    }
    for (_index, key) in (0..=u8::MAX).zip(&sale.concessions).filter(|(index, _key)| sale.is_hidden(*index)) {
        fields.push("needs_code", key.as_str());
    }
    if performance.schedule.shares_hall() {
        fields.push("shares_hall", "yes");
    }
    for format in &performance.formats {
        fields.push("formats", format.word());
    }
    for aid in &performance.accessibility {
        fields.push("accessibility", aid.word());
    }
    fields.push("grid", price_grid_id(stage, &sale.concessions));
    fields
}

/// Returns the configured default terms, for an event's first performance.
pub(super) fn default_fields(house: &SalesDefaults, stage: &SelectedHall) -> FormValues {
    let minutes = |duration: std::time::Duration| (duration.as_secs() / 60).to_string();
    let country = stage.venue.facts.country.as_str();
    let currency = match country {
        "US" => "USD",
        "GB" => "GBP",
        "CA" => "CAD",
        "AU" => "AUD",
        "CH" | "LI" => "CHF",
        "JP" => "JPY",
        "MX" => "MXN",
        _other if EURO_COUNTRIES.split(' ').any(|euro| euro == country) => "EUR",
        _other => "",
    };
    FormValues::from_pairs([
        ("currency", currency.to_owned()),
        ("concessions", "adult".to_owned()),
        ("refund_hours", "24".to_owned()),
        ("fee_percent", "0".to_owned()),
        ("ticket_limit", house.ticket_limit.to_string()),
        ("hold_minutes", minutes(house.hold)),
        ("extension_minutes", minutes(house.extension)),
        ("payment_minutes", minutes(house.payment)),
        ("grid", price_grid_id(stage, &["adult".to_owned()])),
    ])
}
