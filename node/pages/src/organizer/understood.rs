//! Shows below each field how its input was interpreted before saving: `1/10/2027` as "Sunday, January 10,
//! 2027".
//!
//! `organizer/understood.js` re-requests the page as the user types, so the browser needs no parser of its
//! own.

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use marquee_formats::forms::amount::{currency_code, minor_units};
use marquee_formats::moments::{self, Unclear};
use marquee_ledger::Currency;
use marquee_texts::When;

use super::form::{Field, Fields, FormView};
use super::say::Say;

impl FormView {
    /// Adds the interpretation of each date, time and price, or the reason it is ambiguous. `fields` must
    /// have been normalized by [`Say::read_times`].
    pub(super) fn understood(mut self, say: &Say, zone: &TimeZone, fields: &Fields) -> Self {
        let currency = currency_code(&fields.get("currency")).parse::<Currency>().ok();
        let line = |typed: &str, fault: Option<&String>, read: Result<String, String>| match fault {
            None if !typed.is_empty() => read.unwrap_or_else(|words| say.fault(&words)),
            _nothing_to_add => String::new(),
        };
        for field in self.groups.iter_mut().flat_map(|group| &mut group.fields) {
            field.understood =
                in_words(say, zone, field).map(|read| line(&field.value, field.fault.as_ref(), read));
            let Some(currency) = currency else { continue };
            for cell in field.grid.iter_mut().flat_map(|grid| &mut grid.rows).flat_map(|row| &mut row.cells) {
                let read = minor_units(&cell.value, currency).map(|amount| say.money(amount, currency));
                cell.understood =
                    line(&cell.value, cell.fault.as_ref(), read.map_err(|wrong| wrong.to_string()));
            }
        }
        self
    }
}

/// Returns `None` for a field that holds no dates or times.
fn in_words(say: &Say, zone: &TimeZone, field: &Field) -> Option<Result<String, String>> {
    let text = &field.value;
    let instant = |at_ms: u64| say.when(at_ms, zone).text;
    let day = |day: Date| civil(say, day.into()).map_or_else(|| day.to_string(), |when| when.date);
    let time =
        |time: Time| civil(say, time.on(2000, 1, 1)).map_or_else(|| time.to_string(), |when| when.time);
    Some(match field.name.as_str() {
        "starts_at" | "doors_at" => moments::start(text, zone).map(instant),
        "on_sale_from" | "on_sale_until" => moments::instant(text, zone).map(instant),
        "from" | "until" => listed(vec![moments::read_day(text, None)], day),
        "except" => listed(moments::read_days(text, None), day),
        "times" => listed(moments::read_times(text), time),
        _other => return None,
    })
}

fn listed<T>(items: Vec<Result<T, Unclear>>, say: impl Fn(T) -> String) -> Result<String, String> {
    let said: Result<Vec<String>, Unclear> = items.into_iter().map(|item| item.map(&say)).collect();
    said.map(|said| said.join(" · ")).map_err(|unclear| unclear.to_string())
}

/// Formats a date and time without a time zone. Returns `None` before 1970.
fn civil(say: &Say, at: DateTime) -> Option<When> {
    let at_ms = u64::try_from(TimeZone::UTC.to_timestamp(at).ok()?.as_millisecond()).ok()?;
    Some(say.when(at_ms, &TimeZone::UTC))
}
