//! Parses the status, codes, times and price of a row.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use marquee_formats::amount::parse_minor_units;
use marquee_formats::datetime::{ConventionDetector, DateTimeConventions};
use marquee_formats::forms::amount::normalize_currency_code;
use marquee_formats::{datetime, workbook};
use marquee_ledger::imports::MAX_TEXT_BYTES;
use marquee_search::fold::fold;
use marquee_state::quoted::QuotedText;

use super::CellError;
use super::columns::{Field, SheetField};
use super::performances::DATE_ORDER_COUNTRIES;
use super::table::Row;

const YES: &str = "yes,y,true,1,x,ja,j,wahr,si,verdadero";
const NO: &str = "no,n,false,0,nein,falsch,falso";
const CHECKED_IN: &str = "checked in,used,scanned,eingecheckt";
const PAID: &str = "paid,valid,sold,confirmed,completed,attending,free,free order,complimentary,comp,\
    eventbrite completed,paypal completed,paid with cash,paid with check,manual,bezahlt,gultig,pagado,pagada";
/// An order with one of these statuses has both valid and void tickets.
const PARTLY_VOID: &str = "partially refunded,partially transferred";
const VOID: &str = "canceled,cancelled,refunded,refunded canceled,not attending,not attending refunded canceled,\
    deleted,transferred,void,expired,abandoned,storniert,erstattet,abgelaufen,cancelado,cancelada,reembolsado,\
    reembolsada,caducado,expirado,canceled paid fee,storniert bezahlte gebuhr,cancelado tarifa pagada";
const UNPAID: &str = "pending,unpaid,not paid,reserved,offline,ausstehend,unbezahlt,offen,pendiente,\
    pay by check,pay by invoice,pay at the door,approval pending,freigabe ausstehend,aprobacion pendiente,\
    pending confirmed,ausstehend bestatigt,pendiente confirmado";

/// The status of a row. If two columns differ, the later variant applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    Paid,
    CheckedIn,
    /// Canceled, refunded, blocked, or left out by the seller.
    Void,
}

impl Row<'_> {
    /// Reads the status columns. An unpaid or unknown status is an error, unless the other column voids the ticket.
    pub(super) fn stated_status(&self) -> Result<Status, CellError> {
        match (self.status_in(Field::Status), self.status_in(Field::OrderStatus)) {
            (Ok(Status::Void), _) | (_, Ok(Status::Void)) => Ok(Status::Void),
            (ticket, order) => Ok(ticket?.max(order?)),
        }
    }

    /// Returns the status of a row that the seller has declared valid.
    pub(super) fn accepted_status(&self) -> Status {
        if self.status_in(Field::Status) == Ok(Status::CheckedIn) { Status::CheckedIn } else { Status::Paid }
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.flag(Field::Blocked) == Ok(true)
    }

    /// Applies the columns for blocked and checked-in tickets to a status.
    pub(super) fn status_with_flags(&self, status: Status) -> Result<Status, CellError> {
        if status == Status::Void || self.flag(Field::Blocked)? {
            return Ok(Status::Void);
        }
        let is_used = self.is_on_check_in_list() || self.flag(Field::CheckedIn)?;
        Ok(if is_used { Status::CheckedIn } else { status })
    }

    /// Returns the price in minor units of the performance's currency. An empty cell, as for a comp, is 0.
    pub(super) fn price(&self, currency: &str) -> Result<i64, CellError> {
        if self.get(Field::Price).is_empty() {
            return Ok(0);
        }
        let stated = self.get(Field::Currency);
        if !stated.is_empty() && normalize_currency_code(stated) != currency {
            return Err(
                self.error(Field::Currency, &format!("is not the performance's currency, {currency}"))
            );
        }
        parse_minor_units(self.get(Field::Price), currency).map_err(|detail| (Field::Price, detail))
    }

    /// Returns the order's date and time as one text, which may be empty.
    pub(super) fn order_time(&self) -> String {
        format!("{} {}", self.get(Field::OrderDate), self.get(Field::OrderTime)).trim().to_owned()
    }

    /// Only an explicit yes counts as consent.
    pub(super) fn has_consent(&self) -> bool {
        is_one_of(YES, &fold(self.get(Field::Consent)))
    }

    fn status_in(&self, field: Field) -> Result<Status, CellError> {
        let text = fold(self.get(field));
        let is = |words: &str| is_one_of(words, &text);
        // Digits in a ticket's status are another system's codes, which could mean anything.
        let is_of_order = field == Field::OrderStatus;
        let defers_to_ticket = is_of_order && self.has(Field::Status) && is(PARTLY_VOID);
        if !self.has(field) || is(PAID) || (is_of_order && is(YES)) || defers_to_ticket {
            Ok(Status::Paid)
        } else if is(CHECKED_IN) {
            Ok(Status::CheckedIn)
        } else if is(VOID) {
            Ok(Status::Void)
        } else if is(UNPAID) || (is_of_order && is(NO)) {
            Err(self.error(
                field,
                "means unpaid: choose to import such rows, or to leave them out and sell their seats again",
            ))
        } else {
            Err(self.error(field, "is not a known status: choose to import such rows or to leave them out"))
        }
    }
}

impl<F: SheetField> Row<'_, F> {
    /// Parses yes or no. A date means yes.
    pub(crate) fn flag(&self, field: F) -> Result<bool, (F, String)> {
        let cell = self.get(field);
        let text = fold(self.get(field));
        if matches!(cell, "" | "-") || is_one_of(NO, &text) || text == "not checked in" {
            Ok(false)
        } else if is_one_of(YES, &text)
            || is_one_of(CHECKED_IN, &text)
            || datetime::leading_date(cell).is_some()
        {
            Ok(true)
        } else {
            Err(self.error(field, "must be yes, no or a date"))
        }
    }

    /// Returns a barcode or an order reference.
    pub(crate) fn code(&self, field: F) -> Result<&str, (F, String)> {
        let text = self.get(field);
        if is_unreadable(text) {
            return Err(self.error(field, "was changed by a spreadsheet: import the original export"));
        }
        if text.len() > MAX_TEXT_BYTES || text.contains(char::is_control) {
            return Err(self.error(field, &format!("must be one line of at most {MAX_TEXT_BYTES} bytes")));
        }
        Ok(unprotect(text))
    }

    /// Returns an error that starts with the cell's text.
    pub(crate) fn error(&self, field: F, detail: &str) -> (F, String) {
        (field, format!("{} {detail}", QuotedText(self.get(field))))
    }
}

/// Parses the time of an order or a check-in. If only its date is clear, returns the start of that day.
pub(super) fn parse_past_ms(text: &str, conventions: DateTimeConventions, zone: &TimeZone) -> Option<u64> {
    let parse = |text: &str| -> Option<Timestamp> {
        let iso = datetime::parse_to_iso(text, conventions).ok()?;
        iso.parse::<Timestamp>().ok().or_else(|| zone.to_timestamp(iso.parse::<DateTime>().ok()?).ok())
    };
    let exact = text.parse::<Timestamp>().ok().or_else(|| parse(text));
    let at = exact.or_else(|| parse(&datetime::leading_date(text)?.0))?;
    u64::try_from(at.as_millisecond()).ok()
}

/// Returns whether a date could be read with its day and month swapped, although `detector` has seen the whole column.
pub(crate) fn is_ambiguous_date(text: &str, detector: ConventionDetector) -> bool {
    let Some((date, _has_time)) = datetime::leading_date(text) else { return false };
    let dates =
        DATE_ORDER_COUNTRIES.map(|country| datetime::parse_date(&date, detector.day_month_order(country)));
    matches!(dates, [Ok(day_first), Ok(month_first)] if day_first != month_first)
}

/// Returns whether a spreadsheet has rounded a code, or the workbook has no value for the cell.
pub(super) fn is_unreadable(text: &str) -> bool {
    is_scientific(text) || [workbook::STRUCK, workbook::NO_RESULT].contains(&text)
}

/// Removes the marks of `="007"` or `'007`, which protect a leading zero or plus sign in a spreadsheet.
pub(super) fn unprotect(text: &str) -> &str {
    let formula = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
    formula.or_else(|| text.strip_prefix('\'')).unwrap_or(text)
}

fn is_one_of(words: &str, folded: &str) -> bool {
    words.split(',').any(|word| word == folded)
}

/// Recognizes `1.23E+17`, `1,23E17` and `1E+17`. `123E17` may be a hexadecimal code.
fn is_scientific(text: &str) -> bool {
    text.contains(['.', ',', '+'])
        && text.contains(['e', 'E'])
        && text.replace(',', ".").parse::<f64>().is_ok()
}
