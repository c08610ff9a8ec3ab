//! `/organizer/analytics.csv`: the report's daily figures, formatted for spreadsheets in the visitor's
//! locale.
//!
//! Locales with a decimal comma use semicolons as separators, because Excel parses CSV by its regional
//! settings.

use axum::response::Response;
use marquee_formats::amount::decimal;
use marquee_http::Problem;
use marquee_http::extract::Query;
use marquee_ledger::Currency;
use marquee_ledger::turnover::{Day, DaySales};
use marquee_services::selling::books::analysis::date_of;
use marquee_texts::Language;

use super::super::super::visit::Visit;
use super::super::rights::Desk;
use super::super::tables;
use super::{Asked, Wish};

/// The CSV separator and decimal mark of a language.
struct Habits {
    cell: char,
    point: char,
}

impl Habits {
    const fn of(language: Language) -> Self {
        match language {
            Language::English => Self { cell: ',', point: '.' },
            Language::German | Language::Spanish => Self { cell: ';', point: ',' },
        }
    }

    fn line(&self, cells: &[String]) -> String {
        let quoted = cells.iter().map(|cell| {
            let is_plain = !cell.contains([self.cell, '"', '\n', '\r']);
            if is_plain { cell.clone() } else { format!("\"{}\"", cell.replace('"', "\"\"")) }
        });
        let cells: Vec<String> = quoted.collect();
        format!("{}\r\n", cells.join(&self.cell.to_string()))
    }

    fn amount(&self, amount: i64, currency: Currency) -> String {
        decimal(amount, currency).replace('.', &self.point.to_string())
    }

    fn day(&self, day: Day, currency: Currency, sold: &DaySales) -> String {
        let DaySales { tickets, cancelled, sold, refunded } = sold;
        let amount = |amount| self.amount(amount, currency);
        self.line(&[
            date_of(day).to_string(),
            currency.code().to_owned(),
            tickets.to_string(),
            cancelled.to_string(),
            amount(*sold),
            amount(*refunded),
            amount(sold - refunded),
        ])
    }
}

/// Downloads the daily figures for all currencies.
pub(in super::super) async fn download(visit: Visit, Query(wish): Query<Wish>) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let asked = Asked::read(&desk, &wish)?;
    let analysis = desk.visit.app.selling.analysis(&asked.performances, asked.period).await?;
    let (say, habits) = (&desk.say, Habits::of(desk.visit.texts().language()));
    let columns = [
        say.t("sales-day"),
        say.t("sales-currency"),
        say.t("sales-tickets"),
        say.t("sales-cancelled"),
        say.t("sales-sold"),
        say.t("org-refunded"),
        say.t("sales-net"),
    ];
    let mut text = tables::marked(&habits.line(&columns));
    for (currency, sales) in &analysis.total.sales {
        text.extend(sales.days.iter().map(|(day, sold)| habits.day(*day, *currency, sold)));
    }
    Ok(tables::file("sales", text.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_uses_the_separators_of_the_locale() {
        let sold = DaySales { tickets: 3, cancelled: 1, sold: 123_450, refunded: 200_000 };
        let euro = "EUR".parse().unwrap();
        let line = |language| Habits::of(language).day(20_833, euro, &sold);
        assert_eq!(line(Language::English), "2027-01-15,EUR,3,1,1234.50,2000.00,-765.50\r\n");
        assert_eq!(line(Language::German), "2027-01-15;EUR;3;1;1234,50;2000,00;-765,50\r\n");
        let cells = ["a;b".to_owned(), "\"".to_owned(), "a,b".to_owned()];
        assert_eq!(Habits::of(Language::Spanish).line(&cells), "\"a;b\";\"\"\"\";a,b\r\n");
    }
}
