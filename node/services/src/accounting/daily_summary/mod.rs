//! The accounting journal's daily sums on a seller's own accounts, as files that an accounting program imports.

mod csv_files;
mod datev;
mod entries;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use marquee_compile_once::compile_once;
use marquee_ledger::accounting::TaxClass;
use marquee_ledger::{Currency, OrganizationId};
use marquee_state::organizations::{AccountMapping, AccountingProgram};
use serde::Deserialize;
use serde_json::{Value, json};

use self::entries::{Entry, Figures};
use crate::accounting::balances::BalanceReport;
use crate::accounting::books::{Books, VenueBooks};
use crate::accounting::settlement::{open_books, period_days, select_period};
use crate::reports::params::{ReportPeriod, invalid_param, non_empty_param};
use crate::{Problem, RequestContext, kinds};

const PERIODS_PER_QUERY: usize = 200;

/// The summary of a period.
#[derive(Debug)]
pub struct DailySummary {
    /// The first day.
    pub from: Date,
    /// The last day.
    pub to: Date,
    /// `None` until the seller chooses one.
    pub program: Option<AccountingProgram>,
    /// The names and tax rates of the accounts that have amounts but no mapping.
    pub unmapped: BTreeSet<(&'static str, TaxClass)>,
    /// Empty while the program or a mapping is missing.
    pub files: Vec<SummaryFile>,
}

/// One import: whole entries in one currency, within the program's limits.
#[derive(Debug)]
pub struct SummaryFile {
    /// Unique in the summary. It needs no escaping in a URL or header.
    pub name: String,
    /// Currency of all amounts.
    pub currency: Currency,
    /// The media type with its character set.
    pub content_type: &'static str,
    /// The encoded rows.
    pub content: Vec<u8>,
}

/// Selects one file of a summary.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct FileChoice {
    /// The file's name. It can be omitted if the summary has exactly one file.
    file: Option<String>,
}

impl DailySummary {
    /// Reads an organization's summary at one venue or at all. A closed `period` replaces the days.
    ///
    /// # Errors
    /// If the caller may not view sales, a parameter is invalid, a venue does not respond, or a day exceeds the
    /// program's limits.
    #[compile_once]
    pub async fn load(
        context: &RequestContext,
        organization: OrganizationId,
        venue_id: &Option<String>,
        period: &Option<String>,
        days: &ReportPeriod,
    ) -> Result<Self, Problem> {
        let mut books = open_books(context, organization, venue_id)?;
        let (from, to) = select_period(&mut books, period, days).await?;
        let mapping = context
            .replica()
            .catalog_cache()
            .read()
            .organizations()
            .supplement(organization)
            .account_mapping
            .clone();
        let venue =
            books.venues.first().filter(|_first| books.venues.len() == 1).map(|only| only.id.partition());
        let earlier = earlier_periods_ending_on(&books, from).await?;
        let (sums, mut unreachable) = books.sums().await;
        let mut deferred = BTreeMap::<Currency, i64>::new();
        if mapping.accounts.contains_key(AccountMapping::DEFERRED_REVENUE)
            || mapping.accounts.contains_key(AccountMapping::REVENUE_ADJUSTMENT)
        {
            let report = BalanceReport::at_end_of(books, period, to).await?;
            deferred = report.deferred_totals();
            unreachable.extend(report.unreachable);
            // The previous period's deferral has the same day, and is reversed only on the next.
            if let Some(previous) = earlier.first().filter(|_previous| from == to) {
                let books = open_books(context, organization, venue_id)?;
                let booked = BalanceReport::at_end_of(books, &Some(previous.to_string()), to).await?;
                for (currency, net) in booked.deferred_totals() {
                    let rest = deferred.entry(currency).or_default();
                    *rest = rest.saturating_sub(net);
                }
                unreachable.extend(booked.unreachable);
            }
        }
        if let Some((_venue, failure)) = unreachable.pop() {
            return Err(failure.into());
        }
        let figures = Figures { from, to, first_day_part: earlier.len() + 1, venue, sums, deferred };
        Self::build(&mapping, &figures, context.now_ms())
    }

    /// Returns the files.
    ///
    /// # Errors
    /// `accounts-unmapped`, with the accounts in `unmapped`.
    pub fn into_files(self) -> Result<Vec<SummaryFile>, Problem> {
        if self.program.is_some() && self.unmapped.is_empty() {
            return Ok(self.files);
        }
        let mut missing = Vec::<String>::new();
        let mut unmapped = Vec::<Value>::new();
        missing.extend(self.program.is_none().then(|| "the program".to_owned()));
        for (account, rate) in self.unmapped {
            missing.push(if rate == TaxClass::None {
                account.to_owned()
            } else {
                format!("{account} (tax rate {})", rate.name())
            });
            unmapped.push(json!({"account": account, "tax_rate": rate.name()}));
        }
        let detail = format!("the account mapping lacks {}", missing.join(", "));
        Err(Problem::new(kinds::ACCOUNTS_UNMAPPED).detail(detail).with_extension("unmapped", unmapped))
    }

    /// Returns the chosen file.
    ///
    /// # Errors
    /// See [`into_files`](Self::into_files). `invalid-query` if the choice names none of the files.
    pub fn into_file(self, choice: &FileChoice) -> Result<SummaryFile, Problem> {
        let mut files = self.into_files()?;
        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let index = match non_empty_param(&choice.file) {
            Some(chosen) => names.iter().position(|name| *name == chosen),
            None => (names.len() == 1).then_some(0),
        };
        match index {
            Some(index) => Ok(files.swap_remove(index)),
            None if names.is_empty() => Err(invalid_param("file", "the period has no amounts to export")),
            None => Err(invalid_param("file", &format!("choose one of {}", names.join(", ")))),
        }
    }

    fn build(mapping: &AccountMapping, figures: &Figures, now_ms: u64) -> Result<Self, Problem> {
        let (entries, unmapped) = figures.entries(mapping)?;
        let mut files = Vec::new();
        if let Some(program) = mapping.program.filter(|_program| unmapped.is_empty()) {
            for entries in entries.chunk_by(|one, next| one.currency == next.currency) {
                files.extend(match program {
                    AccountingProgram::Xero => csv_files::write_xero(entries, mapping)?,
                    AccountingProgram::QuickBooks => csv_files::write_quickbooks(entries)?,
                    AccountingProgram::Datev => datev::write_batches(entries, mapping, now_ms)?,
                });
            }
        }
        Ok(Self { from: figures.from, to: figures.to, program: mapping.program, unmapped, files })
    }
}

impl SummaryFile {
    /// Returns the HTTP headers of a download.
    #[must_use]
    pub fn headers(&self) -> [(&'static str, String); 2] {
        [
            ("content-type", self.content_type.to_owned()),
            ("content-disposition", format!("attachment; filename=\"{}\"", self.name)),
        ]
    }

    /// `entries` must not be empty. The name has their days, so a download fails if the files were split differently
    /// when they were listed.
    fn new(
        prefix: &str,
        index: usize,
        entries: &[Entry],
        content_type: &'static str,
        content: Vec<u8>,
    ) -> Self {
        let first = &entries[0];
        let last = &entries[entries.len() - 1];
        let name = format!("{prefix}_{}_{}_{}_{}.csv", first.currency, first.day, last.day, index + 1);
        Self { name, currency: first.currency, content_type, content }
    }
}

/// Returns the last entries of the periods before the selected one that end on `day`, newest first.
async fn earlier_periods_ending_on(books: &Books, day: Date) -> Result<Vec<u64>, Problem> {
    let mut last_entries = Vec::<u64>::new();
    let Some(VenueBooks { id, period: Some(selected), .. }) = books.venues.first() else {
        return Ok(last_entries);
    };
    loop {
        let before = last_entries.last().copied().unwrap_or(selected.first_entry);
        let periods = books.periods(*id, before.saturating_sub(1), PERIODS_PER_QUERY).await?;
        let count = periods.iter().take_while(|period| period_days(period).1 == day).count();
        if count == 0 {
            return Ok(last_entries);
        }
        last_entries.extend(periods[..count].iter().map(|period| period.last_entry));
    }
}

fn exceeds_limit(day: Date, reason: &str) -> Problem {
    Problem::new(kinds::SUMMARY_TOO_LARGE).detail(format!("the entry for {day} has {reason}"))
}
