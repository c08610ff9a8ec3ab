//! A seller's settings for documents. The organization stores them, and each document gets a copy of what it prints.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::payments::iban::Iban;
use crate::pricing::Percent;

/// The content of a seller's documents besides its profile.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct InvoiceSettings {
    /// Whether an invoice waits until it has all required content. With `None`, it does at a venue in the EU, unless the
    /// seller issued documents there below feature level 15.
    pub checks_content: Option<bool>,
    /// The account to which buyers transfer money.
    pub bank: Option<BankDetails>,
    /// Days from the issue of a till's invoice to its due date.
    pub payment_days: Option<u16>,
    /// At most one description for each rate.
    pub taxes: Vec<TaxDescription>,
    /// Printed on every document, such as "Cash accounting" or a tax representative. May be empty.
    pub note: String,
}

/// A seller's bank account.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct BankDetails {
    /// The account holder's name.
    pub holder: String,
    /// The account number.
    pub iban: Iban,
    /// The bank's code. May be empty.
    pub bic: String,
}

/// The wording of one tax rate.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 4)]
pub struct TaxDescription {
    /// `None` describes the amounts to which no tax applies.
    pub rate: Option<Percent>,
    /// Such as "VAT". May be empty.
    pub name: String,
    /// The names and rates of up to two taxes that sum to `rate`, such as GST and QST.
    pub components: Vec<(String, Percent)>,
    /// The reason why no tax is charged. May be empty.
    pub exemption: String,
}

impl BankDetails {
    /// Creates bank details from validated parts.
    #[must_use]
    pub const fn new(holder: String, iban: Iban, bic: String) -> Self {
        Self { holder, iban, bic }
    }

    /// Returns the details as lines of text, which need no translation.
    #[must_use]
    pub fn to_text(&self) -> String {
        let Self { holder, iban, bic } = self;
        format!("{holder}\nIBAN {iban}{}{bic}", if bic.is_empty() { "" } else { "\nBIC " })
    }
}

impl TaxDescription {
    /// Returns the description of a rate.
    #[must_use]
    pub fn find(taxes: &[Self], rate: Option<Percent>) -> Option<&Self> {
        taxes.iter().find(|tax| tax.rate == rate)
    }

    /// Like [`split`](Self::split), but a tax without components is its own only part.
    #[must_use]
    pub fn itemize(&self, rate: Percent, tax: i64) -> Vec<(&str, Percent, i64)> {
        if self.components.is_empty() { vec![(self.name.as_str(), rate, tax)] } else { self.split(tax) }
    }

    /// Returns the name, rate and amount of each component. The amounts sum to `tax`, which may be negative.
    #[must_use]
    pub fn split(&self, tax: i64) -> Vec<(&str, Percent, i64)> {
        let mut open_rate: i128 = self.components.iter().map(|(_name, rate)| i128::from(rate.0)).sum();
        let mut open_tax = i128::from(tax).abs();
        let mut parts = Vec::new();
        for (name, rate) in &self.components {
            let share = (open_tax * i128::from(rate.0) + open_rate / 2) / open_rate.max(1);
            open_tax -= share;
            open_rate -= i128::from(rate.0);
            // The cast is safe: a share is at most the whole tax.
            parts.push((name.as_str(), *rate, (share * i128::from(tax.signum())) as i64));
        }
        parts
    }
}
