//! Reads another system's gift cards and passes from a CSV or `.xlsx` file with one row per card.

use std::collections::BTreeMap;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_formats::amount::{format_decimal, parse_minor_units};
use marquee_formats::csv_table::header::split_currency;
use marquee_formats::datetime;
use marquee_formats::datetime::{ConventionDetector, DayMonthOrder};
use marquee_formats::forms::amount::{currency_from_word, normalize_currency_code};
use marquee_formats::numbers::parse_integer_cell;
use marquee_ledger::Currency;
use marquee_ledger::gift_cards::{CardCode, CardTerms, ImportedCard, MAX_VISITS, PassTerms};
use marquee_search::fold::fold;

use crate::imports::order_file::columns::{SheetField, fields};
use crate::imports::order_file::mapping::{
    Decision, IMPORT, LEAVE_OUT, NO_CHOICES, Omission, ValueList, labeled, require,
};
use crate::imports::order_file::preview::{without_digit_grouping, without_zero_decimals};
use crate::imports::order_file::table::{Row, Table};
use crate::imports::order_file::values::is_ambiguous_date;
use crate::imports::order_file::{ImportValueKind, OrderFile, ReadOptions};

const VALID_STATUSES: &str = ",active,valid,enabled,open,aktiv,gultig,offen,activa,activo,valida,valido";
const VOID_STATUSES: &str = "blocked,disabled,inactive,canceled,cancelled,void,expired,redeemed,used,gesperrt,storniert,\
    abgelaufen,eingelost,bloqueada,cancelada,caducada,canjeada";
const DATE_ORDERS: [DayMonthOrder; 2] = [DayMonthOrder::DayFirst, DayMonthOrder::MonthFirst];
const DATE_ORDER_TARGETS: [&str; 2] = ["day_first", "month_first"];

fields! {
    pub,
    Code "code" "code giftcardcode cardcode vouchercode cardnumber barcode secret gutscheincode gutscheinnummer \
        kartennummer codigo",
    Pin "pin" "pin pincode",
    Balance "balance" "balance currentbalance remainingbalance currentvalue restwert restguthaben guthaben aktuellerwert \
        saldo value amount wert betrag importe",
    // An empty balance can also mean a spent card, so only the seller may choose this column.
    InitialBalance "initial_balance" "",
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
    const NAMED_IN_VALUES: &'static [Self] = &[Self::Balance, Self::Visits];
}

type CellError = (Field, String);

/// The content of a file of cards.
#[derive(Debug)]
pub struct CardFile {
    /// The rows without errors. A card that is used up or void has the amount 0.
    pub cards: Vec<ImportedCard>,
    /// The line number of each card.
    pub lines: Vec<usize>,
    /// The columns, values, notes and errors. Cards with the amount 0 count as skipped.
    pub file: OrderFile,
}

/// Like [`read_with_options`], with only the columns chosen. Returns only the cards that have a balance.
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
    let options = ReadOptions { columns: columns.clone(), ..ReadOptions::default() };
    let CardFile { mut cards, file, .. } = read_with_options(bytes, &options, currency, zone, country)?;
    cards.retain(|card| card.terms.amount > 0);
    Ok((cards, file))
}

/// Reads a file, which may be compressed with gzip. `zone` and `country` are the venue's.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or lacks a column that the options name.
pub fn read_with_options(
    bytes: &[u8],
    options: &ReadOptions,
    currency: Currency,
    zone: &TimeZone,
    country: &str,
) -> Result<CardFile, String> {
    let table = Table::<Field>::open(bytes, options.encoding_hints(country), &options.columns)?;
    let mut file = OrderFile::new(&table, options);
    file.lists_all_undecided = !options.is_interactive;
    file.inspect(&table, FIELD_NAMES, &[Field::Code, Field::Pin]);
    let mut cards = Vec::new();
    let mut lines = Vec::new();
    let has = |field| table.columns.has(field);
    if !has(Field::Code) || !(has(Field::Balance) || has(Field::Visits)) {
        let detail = "choose the columns with the code, and with the balance or the visits left";
        file.report.add_error(table.header_line(), "", detail.to_owned());
        return Ok(CardFile { cards, lines, file });
    }
    let mut dates = ConventionDetector::default();
    let mut occurrences = BTreeMap::<String, usize>::new();
    for row in table.rows() {
        dates.add_sample(row.get(Field::Expires));
        if let Ok(code) = parse_code(&row) {
            *occurrences.entry(code.reveal()).or_default() += 1;
        }
    }
    let list = ValueList::new(options);
    let mut reader =
        CardReader { currency, zone, country, dates, occurrences, list, file, without_pin: Vec::new() };
    for row in table.rows() {
        match reader.card(&row) {
            Ok(card) => {
                reader.file.report.tickets.skipped += usize::from(card.terms.amount == 0);
                cards.push(card);
                lines.push(row.line);
            }
            Err(omission) => reader.file.count_omission(row.line, omission),
        }
    }
    let CardReader { list, mut file, without_pin, .. } = reader;
    list.finish(&mut file, table.header_line());
    if let Some(line) = without_pin.first() {
        let detail =
            format!("short codes without a PIN work only at a till ({} affected)", without_pin.len());
        file.add_note(*line, Field::Pin.name(), detail);
    }
    Ok(CardFile { cards, lines, file })
}

struct CardReader<'a> {
    currency: Currency,
    zone: &'a TimeZone,
    country: &'a str,
    dates: ConventionDetector,
    /// The number of rows for each code.
    occurrences: BTreeMap<String, usize>,
    list: ValueList<'a>,
    file: OrderFile,
    /// The lines of short codes without a PIN.
    without_pin: Vec<usize>,
}

impl CardReader<'_> {
    fn card(&mut self, row: &Row<'_, Field>) -> Result<ImportedCard, Omission<Field>> {
        row.check_length(Field::Balance)?;
        let code = parse_code(row).and_then(|code| match self.occurrences.get(&code.reveal()) {
            Some(1) => Ok(code),
            _several => Err((Field::Code, "another row has the same code".to_owned())),
        });
        // A void row can empty the card of an earlier import.
        let void = CardTerms::new(self.currency, 0);
        let status = if row.flag(Field::Blocked)? { Ok(None) } else { self.status(row) };
        if status == Ok(None) {
            return code
                .ok()
                .map(|code| ImportedCard::new(code.credential(""), void))
                .ok_or(Omission::LeftOut);
        }
        // Reading on lists the row's other values, so that the seller can decide them together.
        let terms = self.terms(row);
        let is_used_up = terms.as_ref().is_ok_and(|terms| terms.amount == 0);
        let expiry = if is_used_up { Ok(None) } else { self.expiry(row) };
        require(status)?;
        let code = code?;
        let mut terms = terms?;
        if is_used_up {
            return Ok(ImportedCard::new(code.credential(""), void));
        }
        if !terms.is_valid() {
            let detail = format!("a value is out of range, or a pass has more than {MAX_VISITS} visits");
            return Err(Omission::Invalid(Field::Balance, detail));
        }
        let expiry = expiry?;
        terms.expires_at_ms = expiry.map(|(_last_day, end_ms)| end_ms);
        let pin = self.pin(row)?;
        if pin.is_empty() && code.is_short() {
            self.without_pin.push(row.line);
        }
        if self.file.needs_sample() {
            let money =
                |amount: i64| format!("{} {}", format_decimal(amount, terms.currency), terms.currency);
            let mut cells = vec![
                (Field::Code, row.code(Field::Code)?.to_owned()),
                (Field::Pin, pin.clone()),
                (Field::Balance, money(terms.amount)),
            ];
            cells.extend(expiry.map(|(last_day, _end_ms)| (Field::Expires, last_day.to_string())));
            cells.extend(
                terms.pass.map(|pass| (Field::Visits, (terms.amount / pass.visit_value).to_string())),
            );
            cells.extend(terms.pass.map(|pass| (Field::VisitValue, money(pass.visit_value))));
            self.file.add_sample(row.line, cells);
        }
        Ok(ImportedCard::new(code.credential(&pin), terms))
    }

    fn status(&mut self, row: &Row<'_, Field>) -> Decision<usize, Field> {
        if !row.has(Field::Status) {
            return Ok(Some(0));
        }
        let status = fold(row.get(Field::Status));
        let preselected = if VOID_STATUSES.split(',').any(|word| word == status) {
            Ok(None)
        } else if VALID_STATUSES.split(',').any(|word| word == status) {
            Ok(Some(0))
        } else {
            Err(row.error(
                Field::Status,
                "is not a known status: choose to import such rows or to leave them out",
            ))
        };
        self.list.choose(
            ImportValueKind::Status,
            Field::Status,
            &row.value(&[Field::Status]),
            &[IMPORT],
            preselected,
        )
    }

    fn pin(&mut self, row: &Row<'_, Field>) -> Result<String, CellError> {
        let pin = row.code(Field::Pin)?;
        let printed = if pin.contains(char::is_alphanumeric) { without_zero_decimals(pin) } else { "" };
        let is_interactive = self.list.options.is_interactive;
        if printed != pin {
            let detail = if is_interactive {
                "a spreadsheet's .0 after a PIN is removed, and a dash counts as no PIN"
            } else {
                "a spreadsheet's .0 after a PIN, or a dash, is imported as the PIN: the printed card will not work online"
            };
            self.file.note_once(row.line, Field::Pin, detail);
        }
        let ungrouped = without_digit_grouping(pin, &[',', '.']);
        if ungrouped.is_some() {
            let detail = if is_interactive {
                "a spreadsheet's thousands separator in a PIN is removed"
            } else {
                "a spreadsheet's thousands separator is imported as part of the PIN: the printed card will not work online"
            };
            self.file.note_once(row.line, Field::Pin, detail);
        }
        Ok(if is_interactive { ungrouped.unwrap_or_else(|| printed.to_owned()) } else { pin.to_owned() })
    }

    fn terms(&mut self, row: &Row<'_, Field>) -> Result<CardTerms, Omission<Field>> {
        let field = if row.get(Field::Balance).is_empty() { Field::InitialBalance } else { Field::Balance };
        let balance = self.amount(row, field)?;
        let Some(visits) = parse_count(row, Field::Visits)? else {
            let balance = balance.ok_or_else(|| (Field::Balance, "must not be empty".to_owned()))?;
            return Ok(CardTerms::new(self.currency, balance));
        };
        let total = |value: i64| value.saturating_mul(i64::from(visits));
        let stated = self.amount(row, Field::VisitValue)?;
        let share = balance.map(|balance| balance / i64::from(visits.max(1)));
        let value = match stated.or(share).filter(|value| *value > 0 || visits == 0) {
            Some(value) if balance.is_none_or(|balance| balance == total(value)) => value,
            Some(_value) if stated.is_some() || visits == 0 => {
                return Err(row.error(field, "is not the visits left times the value of a visit").into());
            }
            Some(_rounded) => require(self.visit_value(&row.value(&[field, Field::Visits])))?,
            None if visits == 0 && self.list.options.is_interactive => 0,
            None => require(self.visit_value(""))?,
        };
        let mut terms = CardTerms::new(self.currency, total(value));
        let mut pass = PassTerms::new(value, parse_count(row, Field::PerPerformance)?.unwrap_or(visits));
        pass.covers_up_to = self.amount(row, Field::CoversUpTo)?;
        terms.pass = Some(pass);
        Ok(terms)
    }

    /// `value` describes a balance that the visits do not divide, or is empty if the row has no amount.
    fn visit_value(&mut self, value: &str) -> Decision<i64, Field> {
        let chosen = self.list.chosen(ImportValueKind::VisitValue, value);
        let decision = match chosen {
            Some(LEAVE_OUT) => Ok(None),
            Some(text) => parse_minor_units(text, self.currency.code()).and_then(|amount| {
                if amount > 0 {
                    Ok(Some(amount))
                } else {
                    Err("the value of a visit must be above 0".to_owned())
                }
            }),
            None if value.is_empty() => Err("a pass needs the value of a visit".to_owned()),
            None => Err("the balance cannot be divided evenly among the visits: enter the value of a visit"
                .to_owned()),
        };
        let decision = decision.map_err(|detail| (Field::VisitValue, detail));
        self.list.record(ImportValueKind::VisitValue, value, &decision, NO_CHOICES, |_amount| {
            labeled(chosen.unwrap_or_default())
        });
        decision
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

    /// Returns a card's last valid day, and the end of that day in Unix milliseconds.
    fn expiry(&mut self, row: &Row<'_, Field>) -> Result<Option<(Date, u64)>, Omission<Field>> {
        let text = row.get(Field::Expires);
        if matches!(text, "" | "-") {
            return Ok(None);
        }
        let order = self.date_order(row)?;
        let day = datetime::leading_date(text).map_or_else(|| text.to_owned(), |(day, _has_time)| day);
        let detail = match datetime::parse_date(&day, order) {
            Ok(day) => match datetime::parse_end_ms(&day.to_string(), self.zone) {
                Ok(end_ms) => return Ok(Some((day, end_ms))),
                Err(_overflow) => format!("{day} is out of range: choose whether it means no expiry"),
            },
            Err(error) => error.to_string(),
        };
        let value = row.value(&[Field::Expires]);
        let unreadable = Err((Field::Expires, detail));
        require(self.list.choose(ImportValueKind::Expiry, Field::Expires, &value, &["never"], unreadable))?;
        Ok(None)
    }

    fn date_order(&mut self, row: &Row<'_, Field>) -> Result<Option<DayMonthOrder>, Omission<Field>> {
        let default = self.dates.day_month_order(self.country);
        if !is_ambiguous_date(row.get(Field::Expires), self.dates) {
            return Ok(default);
        }
        let column = row.column_name(Field::Expires);
        if !self.list.options.is_interactive && self.list.chosen(ImportValueKind::DateOrder, column).is_none()
        {
            let detail = "day and month could be swapped, and are read in the order of the venue's country";
            self.file.note_once(row.line, Field::Expires, detail);
            return Ok(default);
        }
        let ambiguous = Err(row.error(Field::Expires, "may have the day or the month first: choose which"));
        let index = self.list.choose(
            ImportValueKind::DateOrder,
            Field::Expires,
            column,
            &DATE_ORDER_TARGETS,
            ambiguous,
        );
        Ok(Some(DATE_ORDERS[require(index)?]))
    }
}

fn parse_code(row: &Row<'_, Field>) -> Result<CardCode, CellError> {
    let text = row.code(Field::Code)?;
    if without_zero_decimals(text) != text {
        return Err(row.error(Field::Code, "got decimals from a spreadsheet: import the original export"));
    }
    CardCode::parse(text)
        .ok_or_else(|| (Field::Code, "must have up to 64 letters and digits, and no colon".to_owned()))
}

fn parse_count(row: &Row<'_, Field>, field: Field) -> Result<Option<u16>, CellError> {
    match row.get(field) {
        "" => Ok(None),
        text => parse_integer_cell::<u16>(text, field.name())
            .map(Some)
            .ok_or_else(|| row.error(field, "is not a whole number")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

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

    fn read_interactively(text: &str, columns: serde_json::Value, values: serde_json::Value) -> CardFile {
        let options = ReadOptions {
            columns: serde_json::from_value(columns).unwrap(),
            values: serde_json::from_value(values).unwrap(),
            is_interactive: true,
            ..ReadOptions::default()
        };
        read_with_options(text.as_bytes(), &options, "EUR".parse().unwrap(), &TimeZone::UTC, "DE").unwrap()
    }

    fn amounts(read: &CardFile) -> Vec<i64> {
        read.cards.iter().map(|card| card.terms.amount).collect()
    }

    #[test]
    fn the_seller_decides_statuses_expiries_and_visit_values() {
        let text = "Code,Balance,Visits left,Expires,Status\nA1,10,,31.12.9999,live\nA2,20,,Never,dead\n\
            A3,,6,12/01/2030,live\nA4,50,6,,live\n";
        let asked = read_interactively(text, json!({}), json!({}));
        let undecided = asked.file.values.iter().filter(|value| value.target.is_none());
        let undecided: Vec<&str> = undecided.map(|value| value.value.as_str()).collect();
        assert_eq!(
            undecided,
            ["live", "dead", "31.12.9999", "Never", "Expires", "", "Balance: 50 / Visits left: 6"]
        );
        assert_eq!((asked.cards.len(), asked.file.undecided_rows), (0, 4));
        let values = json!({
            "status": {"live": "import", "dead": ""},
            "expiry": {"31.12.9999": "never"},
            "date_order": {"Expires": "month_first"},
            "visit_value": {"": "7,50", "Balance: 50 / Visits left: 6": "8.33"},
        });
        let decided = read_interactively(text, json!({}), values);
        assert_eq!(amounts(&decided), [1_000, 0, 4_500, 4_998]);
        assert_eq!(decided.cards[0].terms.expires_at_ms, None);
        assert_eq!(decided.file.sample[1].cells["expires"], "2030-12-01");
    }

    #[test]
    fn a_log_of_cards_is_read_once_its_columns_are_chosen() {
        let text =
            "Code,Amount,Left,Redeemed on,Clerk\nA1,50,,,\nA2,50,12.50,,\nA3,50,0,,\nA4,50,,2030-01-05,\n";
        let detected = read_interactively(text, json!({}), json!({}));
        assert!(
            detected
                .file
                .unused_columns
                .iter()
                .map(|column| column.name.as_str())
                .eq(["Left", "Redeemed on"])
        );
        let columns = json!({"balance": "Left", "initial_balance": "Amount", "blocked": "Redeemed on"});
        let chosen = read_interactively(text, columns, json!({}));
        assert_eq!(amounts(&chosen), [5_000, 1_250, 0, 0]);
        assert!(chosen.file.unused_columns.is_empty());
    }

    #[test]
    fn damage_by_a_spreadsheet_is_named() {
        let messages = |rows: &str| {
            let text = format!("Code,PIN,Expires,Balance\n{}", rows.replace(';', ",5\n"));
            let (_cards, file) =
                read(text.as_bytes(), &BTreeMap::new(), "EUR".parse().unwrap(), &TimeZone::UTC, "DE")
                    .unwrap();
            file.report.errors().into_iter().chain(file.notes).map(|note| note.detail).collect::<String>()
        };
        for (rows, cause) in [
            ("A1,731,;A2,4410,;", "leading zeros"),
            ("731,9,;4410,9,;", "leading zeros"),
            ("A1,4410.0,;", ".0 after a PIN"),
            ("A1,\"9,044\",;", "thousands separator"),
            ("4410.0,9,;", "got decimals"),
            ("5044120098761230,9,;5044120098765550,9,;", "rounded"),
            ("A1,9,03/04/2030;", "could be swapped"),
        ] {
            assert!(messages(rows).contains(cause), "{rows}: {}", messages(rows));
        }
        assert_eq!(messages("5044120098761230,0731,03/04/2030;5044120098765551,441,13/04/2030;"), "");
        let repaired = read_interactively(
            "Code,PIN,Balance\nA1,4410.0,5\nA2,-,5\nA3,\"9,044\",5\n",
            json!({}),
            json!({}),
        );
        let printed = [("A1", "4410"), ("A2", ""), ("A3", "9044")]
            .map(|(code, pin)| CardCode::parse(code).unwrap().credential(pin));
        assert!(repaired.cards.iter().map(|card| &card.credential).eq(&printed));
    }
}
