//! The form for a performance's sales terms: prices by category and concession, limits, and the refund
//! policy.
//!
//! The price table has a row per category of the selected hall and a column per entered concession. If those
//! change, the updated table is shown before anything is saved.

use marquee_config::Selling;
use marquee_formats::forms::TermsForm;
use marquee_formats::forms::amount::{currency_code, minor_units, written as amount_written};
use marquee_formats::forms::terms::{PriceForm, RefundPolicyForm};
use marquee_ledger::Currency;
use marquee_state::catalog::entity::{Aid, Format, Performance};

use super::filled::Filled;
use super::form::{Cell, Choice, Faulty, Field, Fields, Grid, GridRow, Group, first_part};
use super::say::Say;
use super::stage::Stage;

const HOUR_MS: u64 = 3_600_000;
const MINUTE_MS: u64 = 60_000;
/// Maximum number of concessions in the price table.
const COLUMNS_MAX: usize = 20;
/// Suggested currencies. Any ISO 4217 code can be entered.
const CURRENCIES: &str = "AED ARS AUD BRL CAD CHF CLP CNY COP CZK DKK EUR GBP HKD HUF IDR ILS INR JPY KRW KWD MAD MXN MYR NOK \
NZD PEN PHP PLN RON SAR SEK SGD THB TRY TWD UAH USD VND ZAR";
/// Countries that use the euro.
const EURO: &str = "AD AT BE BG CY DE EE ES FI FR GR HR IE IT LT LU LV MC ME MT NL PT SI SK SM VA XK";

/// Parses the list of concessions.
fn concessions(fields: &Fields) -> Vec<String> {
    let typed = fields.get("concessions");
    let typed =
        typed.split([',', '，', '、']).map(str::trim).filter(|key| !key.is_empty()).map(str::to_owned);
    let mut distinct: Vec<String> = Vec::new();
    for key in typed.take(COLUMNS_MAX + 1) {
        if !distinct.contains(&key) {
            distinct.push(key);
        }
    }
    if distinct.is_empty() { vec!["adult".to_owned()] } else { distinct }
}

/// Identifies the shape of a price table by hall, seat map version and concessions.
fn grid_of(stage: &Stage, concessions: &[String]) -> String {
    format!("{}@{}/{}", stage.hall.id, stage.version, concessions.join(","))
}

/// Parses the submitted terms. First adapts the fields to the current rows and columns of the price table.
/// Returns `None` if the user asked only to refresh that table.
pub(super) fn sent(filled: &mut Filled, stage: &Stage) -> Option<Typed> {
    let is_other_table = fit_table(&mut filled.fields, stage);
    if filled.fields.has("table") {
        return None;
    }
    if is_other_table {
        filled.faulty.add("prices", "other prices are needed: fill in the table and save again");
    }
    Some(read(&filled.fields, stage, &mut filled.faulty))
}

/// Adapts the fields to the current price table. Returns whether the submitted table had a different shape.
pub(super) fn fit_table(fields: &mut Fields, stage: &Stage) -> bool {
    let wanted = concessions(fields);
    let grid = grid_of(stage, &wanted);
    let before = fields.get("grid");
    if before == grid {
        return false;
    }
    let (hall_before, columns_before) = before.split_once('/').unwrap_or_default();
    let is_same_hall = grid.split_once('/').is_some_and(|(hall, _)| hall == hall_before);
    let columns_before: Vec<&str> = columns_before.split(',').collect();
    let mut kept = Vec::new();
    for category in 0..stage.categories().len() {
        for (column, concession) in wanted.iter().enumerate() {
            let old = columns_before.iter().position(|before| before == concession);
            if let Some(old) = old.filter(|_column| is_same_hall) {
                kept.push((cell(category, column), fields.get(&cell(category, old))));
            }
        }
    }
    fields.remove(|name| name == "grid" || name.starts_with("price-"));
    kept.into_iter().for_each(|(name, value)| fields.push(name, value));
    fields.push("grid", grid);
    true
}

fn cell(category: usize, concession: usize) -> String {
    format!("price-{category}-{concession}")
}

/// Builds the field groups for the terms. `fields` supplies the concessions of the price table.
pub(super) fn groups(say: &Say, stage: &Stage, fields: &Fields) -> Vec<Group> {
    let columns = concessions(fields);
    let rows = stage.categories().iter().enumerate().map(|(category, known)| GridRow {
        label: known.name.clone(),
        color: known.color.clone(),
        cells: columns
            .iter()
            .enumerate()
            .map(|(column, concession)| Cell {
                name: cell(category, column),
                label: format!("{}, {}", known.name, say.concession(concession)),
                value: String::new(),
                fault: None,
                by_now: None,
                understood: String::new(),
            })
            .collect(),
    });
    let grid =
        Grid { columns: columns.iter().map(|key| say.concession(key)).collect(), rows: rows.collect() };
    let currencies = CURRENCIES.split(' ').map(|code| Choice::new(code, ""));
    let prices = vec![
        Field::text("currency", say.t("org-currency"))
            .hint(say.t("org-currency-hint"))
            .suggest(currencies.collect())
            .chars(3)
            .required(),
        Field::text("concessions", say.t("org-concessions")).hint(say.t("org-concessions-hint")),
        Field { grid: Some(grid), ..Field::of("prices", "prices", say.t("org-prices")) }
            .hint(say.t("org-prices-hint")),
    ];
    let limits = vec![
        Field::number("ticket_limit", say.t("org-ticket-limit")).hint(say.t("org-ticket-limit-hint")),
        Field::number("hold_minutes", say.t("org-hold-minutes")).hint(say.t("org-hold-minutes-hint")),
        Field::number("extension_minutes", say.t("org-extension-minutes")),
        Field::number("payment_minutes", say.t("org-payment-minutes")),
    ];
    let refund = vec![
        Field::number("refund_hours", say.t("org-refund-hours")).hint(say.t("org-refund-hours-hint")),
        Field::number("fee_percent", say.t("org-fee")).hint(say.t("org-fee-hint")),
    ];
    let aids = Aid::ALL.iter().map(|aid| Choice::new(aid.word(), say.aid(*aid)));
    let mut accessibility = Field::of("checks", "accessibility", say.t("org-accessibility"))
        .hint(say.t("org-accessibility-hint"));
    accessibility.options = aids.collect();
    let versions = Format::ALL.iter().map(|format| format.word());
    let mut formats = Field::of("checks", "formats", say.t("org-formats")).hint(say.t("org-formats-hint"));
    formats.options = versions.map(|word| Choice::new(word, say.texts().word("format", word))).collect();
    let mut shares_hall =
        Field::of("checks", "shares_hall", say.t("org-shares-hall")).hint(say.t("org-shares-hall-hint"));
    shares_hall.options = vec![Choice::new("yes", say.t("org-shares-hall-yes"))];
    vec![
        Group::new(String::new(), vec![formats, accessibility, shares_hall]),
        Group::new(say.t("org-prices"), prices),
        Group::new(say.t("org-refund-policy"), refund).hint(say.t("org-refund-policy-hint")),
        Group::new(say.t("org-limits"), limits),
    ]
}

/// The submitted terms, and the field name of each price.
pub(super) struct Typed {
    pub(super) form: TermsForm,
    cells: Vec<String>,
}

impl Typed {
    /// Maps a JSON pointer into the terms to a field name.
    pub(super) fn field_of(&self, pointer: &str) -> String {
        let mut parts = pointer.split('/');
        match (parts.next().unwrap_or_default(), parts.next()) {
            ("prices", Some(nth)) => {
                let cell = nth.parse::<usize>().ok().and_then(|nth| self.cells.get(nth).cloned());
                cell.unwrap_or_else(|| "prices".to_owned())
            }
            ("refund_policy", Some("until_hours_before")) => "refund_hours".to_owned(),
            ("refund_policy", Some(_share)) => "fee_percent".to_owned(),
            (first, _) => first_part(first),
        }
    }
}

/// Parses the terms. Malformed amounts and numbers are reported here; everything else is validated with the
/// offer.
fn read(fields: &Fields, stage: &Stage, faulty: &mut Faulty) -> Typed {
    let currency_text = currency_code(&fields.get("currency"));
    // An unknown currency is reported at its own field, and the amounts are then not parsed.
    let currency: Option<Currency> = currency_text.parse().ok();
    let concessions = concessions(fields);
    let (mut prices, mut cells) = (Vec::new(), Vec::new());
    for (category, known) in stage.categories().iter().enumerate() {
        for (column, concession) in concessions.iter().enumerate() {
            let name = cell(category, column);
            let Some(text) = fields.some(&name) else { continue };
            let amount = currency.map_or(Ok(0), |currency| minor_units(&text, currency));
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
    let fee = fields.number::<u16>("fee_percent", faulty).unwrap_or(0);
    if fee > 100 {
        faulty.add("fee_percent", "must be between 0 and 100");
    }
    let until_hours_before = fields.number("refund_hours", faulty).unwrap_or(0);
    let form = TermsForm {
        currency: currency_text,
        concessions,
        prices,
        refund_policy: Some(RefundPolicyForm {
            until_hours_before,
            share_percent: 100_u16.saturating_sub(fee),
        }),
        ticket_limit: fields.number("ticket_limit", faulty),
        hold_minutes: fields.number("hold_minutes", faulty),
        extension_minutes: fields.number("extension_minutes", faulty),
        payment_minutes: fields.number("payment_minutes", faulty),
        accessibility: fields.all("accessibility"),
        formats: Some(fields.all("formats")),
        shares_hall: !fields.all("shares_hall").is_empty(),
    };
    Typed { form, cells }
}

/// Converts a performance's terms to field values. Fractional refund percentages are rounded down.
pub(super) fn written(performance: &Performance, stage: &Stage) -> Fields {
    let sale = &performance.sale;
    let minutes = |ms: u64| (ms / MINUTE_MS).to_string();
    let fee = 100 - (sale.refund.share_basis_points / 100).min(100);
    let mut fields = Fields::of([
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
        let name = cell(usize::from(price.category), usize::from(price.concession));
        fields.push(name, amount_written(price.amount, sale.currency));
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
    fields.push("grid", grid_of(stage, &sale.concessions));
    fields
}

/// Returns the configured default terms, for an event's first performance.
pub(super) fn usual(house: &Selling, stage: &Stage) -> Fields {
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
        _other if EURO.split(' ').any(|euro| euro == country) => "EUR",
        _other => "",
    };
    Fields::of([
        ("currency", currency.to_owned()),
        ("concessions", "adult".to_owned()),
        ("refund_hours", "24".to_owned()),
        ("fee_percent", "0".to_owned()),
        ("ticket_limit", house.ticket_limit.to_string()),
        ("hold_minutes", minutes(house.hold)),
        ("extension_minutes", minutes(house.extension)),
        ("payment_minutes", minutes(house.payment)),
        ("grid", grid_of(stage, &["adult".to_owned()])),
    ])
}
