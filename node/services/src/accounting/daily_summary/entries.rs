//! Turns the journal's sums into balanced entries on the seller's accounts.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use marquee_ledger::Currency;
use marquee_ledger::accounting::{Account, TaxClass};
use marquee_ledger::pricing::Percent;
use marquee_state::organizations::{AccountMapping, AccountingProgram};
use marquee_texts::Texts;
use marquee_texts::currency::decimal_places;

use super::exceeds_limit;
use crate::Problem;
use crate::accounting::queries::book_sums::BookSums;

/// An account's name and a tax rate.
type LineKey = (&'static str, TaxClass);
/// Debits are positive.
type Amounts = BTreeMap<LineKey, i128>;

/// The selected part of the books.
pub(super) struct Figures {
    pub(super) from: Date,
    pub(super) to: Date,
    /// The position of the selected period among those that share the day `from`, counted from 1.
    pub(super) first_day_part: usize,
    /// The number of the only selected venue.
    pub(super) venue: Option<u32>,
    pub(super) sums: BookSums,
    /// The deferred revenue at the end in minor units, less any that an earlier period booked on that day.
    pub(super) deferred: BTreeMap<Currency, i64>,
}

/// Lines that sum to zero.
pub(super) struct Entry {
    pub(super) day: Date,
    pub(super) currency: Currency,
    /// At most 21 letters, digits and hyphens. Exporting the same part of a day again repeats its number.
    pub(super) number: String,
    pub(super) title: &'static str,
    pub(super) lines: Vec<Line>,
}

pub(super) struct Line {
    key: LineKey,
    pub(super) code: String,
    pub(super) tax_code: String,
    /// Hundredths of the currency's major unit, and never zero. Debits are positive.
    pub(super) hundredths: i128,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EntryKind {
    Summary,
    Deferral,
    Reversal,
}

impl Figures {
    /// Returns the entries by currency and day, and the lines that they lack for want of a mapping.
    pub(super) fn entries(
        &self,
        mapping: &AccountMapping,
    ) -> Result<(Vec<Entry>, BTreeSet<LineKey>), Problem> {
        let mut entries = Vec::new();
        let mut unmapped = BTreeSet::new();
        for ((currency, day, kind), mut amounts) in self.amounts() {
            // The journal's sums saturate.
            if amounts.values().sum::<i128>() != 0 {
                return Err(exceeds_limit(day, "amounts that are too large to sum"));
            }
            include_tax(&mut amounts, mapping);
            round_to_hundredths(&mut amounts, currency);
            let mut lines = Vec::new();
            for (key, hundredths) in amounts.into_iter().filter(|(_key, amount)| *amount != 0) {
                match find_codes(mapping, key) {
                    Some((code, tax_code)) => lines.push(Line { key, code, tax_code, hundredths }),
                    None => _ = unmapped.insert(key),
                }
            }
            let (letter, title) = match kind {
                EntryKind::Summary => ('S', "Ticketing summary"),
                EntryKind::Deferral => ('D', "Deferred ticket revenue"),
                EntryKind::Reversal => ('R', "Reversal of deferred ticket revenue"),
            };
            let venue = self.venue.map(|number| format!("-{number}")).unwrap_or_default();
            let covered_day = if kind == EntryKind::Summary { day } else { self.to };
            let part = if covered_day == self.from && self.first_day_part > 1 {
                format!("-{}", self.first_day_part)
            } else {
                String::new()
            };
            let number = format!(
                "{letter}{:02}{:02}{:02}{currency}{venue}{part}",
                day.year() % 100,
                day.month(),
                day.day()
            );
            if !lines.is_empty() {
                entries.push(Entry { day, currency, number, title, lines });
            }
        }
        if mapping.program == Some(AccountingProgram::Datev)
            && !mapping.accounts.contains_key(AccountMapping::CLEARING)
        {
            unmapped.insert((AccountMapping::CLEARING, TaxClass::None));
        }
        Ok((entries, unmapped))
    }

    fn amounts(&self) -> BTreeMap<(Currency, Date, EntryKind), Amounts> {
        let mut entries: BTreeMap<(Currency, Date, EntryKind), Amounts> = BTreeMap::new();
        for (&(day, currency, account, rate), sides) in &self.sums.days {
            let amounts = entries.entry((currency, day, EntryKind::Summary)).or_default();
            amounts.insert((account.name(), rate), i128::from(sides.balance()));
        }
        let next_day = self.to.tomorrow().unwrap_or(self.to);
        for (&currency, &net) in &self.deferred {
            let net = i128::from(net);
            for (day, kind, amount) in
                [(self.to, EntryKind::Deferral, net), (next_day, EntryKind::Reversal, -net)]
            {
                let amounts = entries.entry((currency, day, kind)).or_default();
                amounts.insert((AccountMapping::REVENUE_ADJUSTMENT, TaxClass::None), amount);
                amounts.insert((AccountMapping::DEFERRED_REVENUE, TaxClass::None), -amount);
            }
        }
        entries
    }
}

impl Line {
    pub(super) fn description(&self, texts: Texts) -> String {
        let account = texts.word("accounting-account", self.key.0);
        match self.key.1 {
            TaxClass::Rate(rate) => format!("{account} {rate}%"),
            TaxClass::NotRecorded => format!("{account} ({})", texts.t("accounting-tax-not-recorded")),
            TaxClass::None => account,
        }
    }

    /// Formats the amount without its sign.
    pub(super) fn magnitude(&self, decimal_separator: char) -> String {
        let hundredths = self.hundredths.unsigned_abs();
        format!("{}{decimal_separator}{:02}", hundredths / 100, hundredths % 100)
    }
}

/// Returns the seller's account and tax code.
fn find_codes(mapping: &AccountMapping, (account, rate): LineKey) -> Option<(String, String)> {
    if let Some(row) = mapping.for_rate(account, rate) {
        return Some((row.code.clone(), row.tax_code.clone()));
    }
    let code = mapping.accounts.get(account).filter(|_code| !mapping.needs_tax_code(rate))?;
    Some((code.clone(), String::new()))
}

/// Moves tax into the lines from which the program calculates it, so that it is not booked twice.
///
/// The journal sums tax by rate, and not by account. Each account gets its own percentage, and the largest one gets the
/// rounding difference.
fn include_tax(amounts: &mut Amounts, mapping: &AccountMapping) {
    let tax_account = Account::Tax.name();
    let tax_keys: Vec<LineKey> = amounts.keys().copied().filter(|key| key.0 == tax_account).collect();
    for tax_key in tax_keys {
        let rate = tax_key.1;
        let TaxClass::Rate(percent) = rate else { continue };
        let mut taxed: Vec<LineKey> =
            amounts.keys().copied().filter(|key| key.1 == rate && *key != tax_key).collect();
        if taxed.is_empty() {
            // The refund of one minor unit can consist of tax alone.
            taxed.push((Account::Goodwill.name(), rate));
        }
        taxed.sort_by_key(|key| amounts.get(key).map(|net| net.unsigned_abs()));
        let mut rest = amounts[&tax_key];
        for (index, &key) in taxed.iter().enumerate() {
            let amount = amounts.entry(key).or_default();
            let share = if index + 1 == taxed.len() {
                rest
            } else {
                divide_rounded(*amount * i128::from(percent.0), i128::from(Percent::WHOLE.0))
            };
            rest -= share;
            if mapping.needs_tax_code(rate)
                || mapping.for_rate(key.0, rate).is_some_and(|row| !row.tax_code.is_empty())
            {
                *amount += share;
                *amounts.entry(tax_key).or_default() -= share;
            }
        }
    }
}

/// Converts minor units to two decimal places, and books any difference as rounding.
fn round_to_hundredths(amounts: &mut Amounts, currency: Currency) {
    let unit = 10_i128.pow(decimal_places(currency.code()));
    amounts.values_mut().for_each(|amount| *amount = divide_rounded(*amount * 100, unit));
    let difference: i128 = amounts.values().sum();
    *amounts.entry((Account::CashRounding.name(), TaxClass::None)).or_default() -= difference;
}

/// Rounds half away from zero, so that a reversal mirrors its original.
const fn divide_rounded(dividend: i128, divisor: i128) -> i128 {
    (dividend + dividend.signum() * (divisor / 2)) / divisor
}
