//! The accounts and tax codes that a seller uses in its accounting program.

use std::collections::BTreeMap;

use marquee_ledger::accounting::{Account, TaxClass};
use marquee_schema::Stored;
use serde::Deserialize;

/// A seller's settings for the daily summary.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct AccountMapping {
    /// `None` until the seller chooses one.
    pub program: Option<AccountingProgram>,
    /// The seller's account for each of the [names](Self::account_names).
    pub accounts: BTreeMap<String, String>,
    /// The accounts that replace those for one tax rate.
    pub rates: Vec<RateMapping>,
    /// Xero's tax rate for lines without a tax code. Empty for the default.
    pub no_tax_code: String,
    /// Always set for DATEV.
    pub datev: Option<DatevClient>,
}

/// A program that imports the daily summary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum AccountingProgram {
    /// Xero's manual journals.
    #[stored(since = 15)]
    Xero,
    /// The journal entries of Intuit's online edition.
    #[stored(since = 15)]
    QuickBooks,
    /// DATEV's posting batches.
    #[stored(since = 15)]
    Datev,
}

/// The seller's account for one of the journal's accounts at one tax rate.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct RateMapping {
    /// The name of the journal's account.
    pub account: String,
    /// The tax rate of the journal's lines.
    pub rate: TaxClass,
    /// The seller's account.
    pub code: String,
    /// Unless it is empty, amounts include their tax, and the program calculates it.
    pub tax_code: String,
}

/// The identity of a seller's books in DATEV.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct DatevClient {
    /// The Beraternummer, from 1,001 to 9,999,999.
    pub consultant_number: u32,
    /// The Mandantennummer, from 1 to 99,999.
    pub client_number: u32,
    /// The fiscal year's first month, from 1 to 12.
    pub fiscal_year_start_month: u32,
    /// The digits of a general ledger account, from 4 to 8.
    pub account_length: u32,
}

impl AccountMapping {
    /// The contra account of every DATEV posting.
    pub const CLEARING: &'static str = "clearing";
    /// The liability for advance sales.
    pub const DEFERRED_REVENUE: &'static str = "deferred_revenue";
    /// The untaxed revenue account from which advance sales are deferred.
    pub const REVENUE_ADJUSTMENT: &'static str = "revenue_adjustment";
    /// The tax code of a DATEV account that calculates tax without a posting key.
    pub const AUTOMATIC_TAX: &'static str = "auto";

    /// Returns the names of the journal's accounts, and of those that only the summary has.
    pub fn account_names() -> impl Iterator<Item = &'static str> {
        let names = Account::ALL.iter().map(|account| account.name());
        names.chain([Self::DEFERRED_REVENUE, Self::REVENUE_ADJUSTMENT, Self::CLEARING])
    }

    /// Returns the mapping for exactly this tax rate.
    #[must_use]
    pub fn for_rate(&self, account: &str, rate: TaxClass) -> Option<&RateMapping> {
        self.rates.iter().find(|mapping| mapping.account == account && mapping.rate == rate)
    }

    /// Returns whether amounts at this rate need a tax code. DATEV derives the VAT return from gross revenue, and an
    /// automatic account would tax a net amount again.
    #[must_use]
    pub fn needs_tax_code(&self, rate: TaxClass) -> bool {
        self.program == Some(AccountingProgram::Datev)
            && matches!(rate, TaxClass::Rate(percent) if percent.0 > 0)
    }
}

impl AccountingProgram {
    /// All programs.
    pub const ALL: &'static [Self] = &[Self::Xero, Self::QuickBooks, Self::Datev];

    /// Returns the name that the API uses.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Xero => "xero",
            Self::QuickBooks => "quickbooks",
            Self::Datev => "datev",
        }
    }
}

impl RateMapping {
    /// Creates a mapping.
    #[must_use]
    pub const fn new(account: String, rate: TaxClass, code: String, tax_code: String) -> Self {
        Self { account, rate, code, tax_code }
    }
}
