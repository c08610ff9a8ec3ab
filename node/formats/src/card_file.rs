//! Reads another system's gift cards and passes from a CSV or `.xlsx` file with one row per card.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use marquee_ledger::Currency;
use marquee_ledger::cards::{CardCode, CardTerms, ImportedCard, MAX_VISITS, PassTerms};
use marquee_search::fold::fold;

use crate::amount::parse_minor_units;
use crate::csv_table::header::split_currency;
use crate::datetime::{self, ConventionDetector, DateTimeConventions};
use crate::forms::amount::{currency_from_word, normalize_currency_code};
use crate::numbers::parse_integer;
use crate::order_file::OrderFile;
use crate::order_file::columns::{SheetField, fields};
use crate::order_file::table::{Row, Table};

const VALID_STATUSES: &str = ",active,valid,enabled,open,aktiv,gultig,offen,activa,activo,valida,valido";
const VOID_STATUSES: &str = "blocked,disabled,inactive,canceled,cancelled,void,expired,redeemed,used,gesperrt,storniert,\
    abgelaufen,eingelost,bloqueada,cancelada,caducada,canjeada";

fields! {
    Code "code" "code giftcardcode cardcode vouchercode cardnumber barcode secret gutscheincode gutscheinnummer \
        kartennummer codigo",
    Pin "pin" "pin pincode",
    Balance "balance" "balance currentbalance remainingbalance currentvalue restwert restguthaben guthaben aktuellerwert \
        saldo value amount wert betrag importe",
    Currency "currency" "currency wahrung moneda",
    Expires "expires" "expires expiresat expireson expiry expirydate expiration expirationdate validuntil gultigbis \
        ablaufdatum caducidad validahasta",
    Status "status" "status estado",
    Blocked "blocked" "blocked disabled gesperrt bloqueada",
    Visits "visits" "visitsleft remainingvisits admissionsleft visits admissions restbesuche besuche visitasrestantes visitas",
    VisitValue "visit_value" "visitvalue valuepervisit wertprobesuch valorporvisita",
    PerPerformance "per_performance" "perperformance limitperperformance hochstzahlprovorstellung limiteporfuncion",
    CoversUpTo "covers_up_to" "coversupto coversticketsupto decktticketsbis cubreentradashasta",
}

impl SheetField for Field {
    const NAMES: &'static [&'static str] = FIELD_NAMES;
    const ALIASES: &'static [(Self, &'static str)] = ALIASES;
    const HEADER_FIELDS_MIN: usize = 2;
    const SHEET_MARKERS: &'static [Self] = &[Self::Code];
    const NOT_IN_TOTALS: &'static [Self] = &[Self::Code];
}

type CellError = (Field, String);

/// Returns the valid cards, and the file's columns, notes and report. `zone` and `country` are the venue's.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or lacks a column that `columns` names.
pub fn read(
    bytes: &[u8],
    columns: &BTreeMap<String, String>,
    currency: Currency,
    zone: &TimeZone,
    country: &str,
) -> Result<(Vec<ImportedCard>, OrderFile), String> {
    let table = Table::<Field>::open(bytes, None, columns)?;
    let mut file = OrderFile::new(&table);
    let mut cards = Vec::new();
    let has = |field| table.columns.has(field);
    if !has(Field::Code) || !(has(Field::Balance) || has(Field::Visits)) {
        let detail = "choose the columns with the code, and with the balance or the visits left";
        file.report.add_error(table.header_line, "", detail.to_owned());
        return Ok((cards, file));
    }
    let mut detector = ConventionDetector::default();
    let mut occurrences = BTreeMap::<String, usize>::new();
    for row in table.rows() {
        detector.add_sample(row.get(Field::Expires));
        if let Ok(code) = parse_code(&row) {
            *occurrences.entry(code.reveal()).or_default() += 1;
        }
    }
    let reader = CardReader { currency, zone, conventions: detector.conventions(country), occurrences };
    let mut without_pin = Vec::new();
    for row in table.rows() {
        match reader.card(&row) {
            Ok(Some(card)) => {
                if row.get(Field::Pin).is_empty() && parse_code(&row).is_ok_and(|code| code.is_short()) {
                    without_pin.push(row.line);
                }
                cards.push(card);
            }
            Ok(None) => file.report.tickets.skipped += 1,
            Err((field, detail)) => file.report.add_error(row.line, field.name(), detail),
        }
    }
    if let Some(line) = without_pin.first() {
        let detail =
            format!("short codes without a PIN work only at a till ({} affected)", without_pin.len());
        file.add_note(*line, Field::Pin.name(), detail);
    }
    Ok((cards, file))
}

struct CardReader<'z> {
    currency: Currency,
    zone: &'z TimeZone,
    conventions: DateTimeConventions,
    /// The number of rows for each code.
    occurrences: BTreeMap<String, usize>,
}

impl CardReader<'_> {
    /// Returns `None` for a card that is used up or no longer valid.
    fn card(&self, row: &Row<'_, Field>) -> Result<Option<ImportedCard>, CellError> {
        if row.is_too_long() {
            return Err((
                Field::Balance,
                "the row has more cells than the header: quote amounts with a comma".to_owned(),
            ));
        }
        let status = fold(row.get(Field::Status));
        if row.flag(Field::Blocked)? || VOID_STATUSES.split(',').any(|word| word == status) {
            return Ok(None);
        }
        if !VALID_STATUSES.split(',').any(|word| word == status) {
            return Err(row.error(Field::Status, "is not a known status: write active or blocked"));
        }
        let code = parse_code(row)?;
        if self.occurrences.get(&code.reveal()) != Some(&1) {
            return Err((Field::Code, "another row has the same code".to_owned()));
        }
        let mut terms = self.terms(row)?;
        if terms.amount == 0 {
            return Ok(None);
        }
        if !terms.is_valid() {
            let detail = format!("a value is out of range, or a pass has more than {MAX_VISITS} visits");
            return Err((Field::Balance, detail));
        }
        terms.expires_at_ms =
            self.expiry_ms(row.get(Field::Expires)).map_err(|detail| (Field::Expires, detail))?;
        Ok(Some(ImportedCard::new(code.credential(row.code(Field::Pin)?), terms)))
    }

    fn terms(&self, row: &Row<'_, Field>) -> Result<CardTerms, CellError> {
        let balance = self.amount(row, Field::Balance)?;
        let Some(visits) = parse_count(row, Field::Visits)? else {
            let balance = balance.ok_or_else(|| (Field::Balance, "must not be empty".to_owned()))?;
            return Ok(CardTerms::new(self.currency, balance));
        };
        let share = balance.map(|balance| balance / i64::from(visits.max(1)));
        let value = self.amount(row, Field::VisitValue)?.or(share).filter(|value| *value > 0 || visits == 0);
        let value =
            value.ok_or_else(|| (Field::VisitValue, "a pass needs the value of a visit".to_owned()))?;
        let mut terms = CardTerms::new(self.currency, value.saturating_mul(i64::from(visits)));
        if balance.is_some_and(|balance| balance != terms.amount) {
            return Err(row.error(Field::Balance, "is not the visits left times the value of a visit"));
        }
        let mut pass = PassTerms::new(value, parse_count(row, Field::PerPerformance)?.unwrap_or(visits));
        pass.covers_up_to = self.amount(row, Field::CoversUpTo)?;
        terms.pass = Some(pass);
        Ok(terms)
    }

    fn amount(&self, row: &Row<'_, Field>, field: Field) -> Result<Option<i64>, CellError> {
        if row.get(field).is_empty() {
            return Ok(None);
        }
        let stated = match row.get(Field::Currency) {
            "" => split_currency(row.column_name(field)).and_then(|(_name, unit)| currency_from_word(&unit)),
            text => Some(normalize_currency_code(text)),
        };
        if stated.is_some_and(|code| code != self.currency.code()) {
            return Err((
                Field::Currency,
                format!("the card is not in {}: import each currency separately", self.currency),
            ));
        }
        parse_minor_units(row.get(field), self.currency.code()).map(Some).map_err(|detail| (field, detail))
    }

    /// A card is valid through the whole of its last day.
    fn expiry_ms(&self, text: &str) -> Result<Option<u64>, String> {
        if matches!(text, "" | "-") {
            return Ok(None);
        }
        let day = datetime::leading_date(text).map_or_else(|| text.to_owned(), |(day, _has_time)| day);
        let day = datetime::parse_date(&day, self.conventions.order).map_err(|error| error.to_string())?;
        datetime::parse_end_ms(&day.to_string(), self.zone).map(Some)
    }
}

fn parse_code(row: &Row<'_, Field>) -> Result<CardCode, CellError> {
    CardCode::parse(row.code(Field::Code)?)
        .ok_or_else(|| (Field::Code, "must have 4 to 64 letters and digits".to_owned()))
}

fn parse_count(row: &Row<'_, Field>, field: Field) -> Result<Option<u16>, CellError> {
    match row.get(field) {
        "" => Ok(None),
        text => parse_integer::<u16>(text, field.name())
            .map(Some)
            .ok_or_else(|| row.error(field, "is not a whole number")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unambiguous_valid_cards_are_read() {
        let text = "Gutscheine 2026\nCode;Wert;Restwert;Status;Gültig bis;Besuche\n\
            A001;50;12,50 €;aktiv;01.02.2030;\nA002;80;24;;;3\nA003;50;0;;;\nA004;50;50;gesperrt;;\n\
            A005;50;5;;;\na-005;50;7;;;\n1,23E+17;50;5;;;\nA006;50;10;;;3\nA007;50;5;pending;;\nSumme;480;118,50;;;\n";
        let (cards, file) =
            read(text.as_bytes(), &BTreeMap::new(), "EUR".parse().unwrap(), &TimeZone::UTC, "DE").unwrap();
        let terms: Vec<_> =
            cards.iter().map(|card| (card.terms.amount, card.terms.pass, card.terms.expires_at_ms)).collect();
        let february_2_ms = 1_896_220_800_000;
        assert_eq!(terms, [(1_250, None, Some(february_2_ms)), (2_400, Some(PassTerms::new(800, 3)), None)]);
        let lines: Vec<usize> = file.report.errors().iter().filter_map(|error| error.line).collect();
        assert_eq!(lines, [7, 8, 9, 10, 11]);
        assert_eq!(file.report.tickets.skipped, 2);
    }
}
