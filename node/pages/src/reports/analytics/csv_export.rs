//! `/organizer/analytics.csv`: the report's figures by day or by campaign, formatted for spreadsheets in the
//! visitor's locale.
//!
//! Locales with a decimal comma use semicolons as separators, because Excel parses CSV by its regional
//! settings.

use axum::response::Response;
use marquee_formats::amount::format_decimal;
use marquee_formats::csv_escape::escape_formulas;
use marquee_formats::csv_writer::CsvDialect;
use marquee_http::extract::Query;
use marquee_ledger::Currency;
use marquee_ledger::reports::sales_totals::{Day, DaySales};
use marquee_services::kinds;
use marquee_services::problem::Problem;
use marquee_services::reports::analysis::day_to_date;
use marquee_texts::Language;

use super::{ReportQuery, ReportRequest};
use crate::back_office::access::OrganizerContext;
use crate::back_office::spreadsheet;

/// The CSV separator and decimal mark of a language.
struct CsvLocale {
    dialect: CsvDialect,
    point: char,
}

impl CsvLocale {
    const fn for_language(language: Language) -> Self {
        match language {
            Language::English => Self { dialect: CsvDialect::COMMA, point: '.' },
            Language::German | Language::Spanish => Self { dialect: CsvDialect::SEMICOLON, point: ',' },
        }
    }

    fn format_amount(&self, amount: i64, currency: Currency) -> String {
        format_decimal(amount, currency).replace('.', &self.point.to_string())
    }

    fn format_day_row(&self, day: Day, currency: Currency, sold: &DaySales, seasons: Option<i64>) -> String {
        let DaySales { tickets, cancelled, sold, refunded } = sold;
        let amount = |amount| self.format_amount(amount, currency);
        self.dialect.format_row([
            day_to_date(day).to_string(),
            currency.code().to_owned(),
            tickets.to_string(),
            cancelled.to_string(),
            amount(*sold),
            amount(*refunded),
            amount(sold - refunded),
            seasons.map(amount).unwrap_or_default(),
            seasons.map(|net| amount(sold - refunded - net)).unwrap_or_default(),
        ])
    }
}

/// Downloads the figures for all currencies.
pub(crate) async fn export_sales_csv(
    organizer: OrganizerContext,
    Query(query): Query<ReportQuery>,
) -> Result<Response, Problem> {
    let request = ReportRequest::from_query(&organizer, &query)?;
    if query.per == "attendance" {
        return request.export_attendance(&organizer).await;
    }
    let (analysis, gaps) = request.analyze(&organizer).await?;
    let (seasons, season_gaps) = request.season_sales(&organizer).await;
    if !gaps.is_empty() || !season_gaps.is_empty() || analysis.total.uncounted > 0 {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    if query.per == "campaign" {
        return export_campaigns(&organizer, &request).await;
    }
    let localizer = &organizer.localizer;
    let locale = CsvLocale::for_language(organizer.texts().language());
    let columns = [
        localizer.t("sales-day"),
        localizer.t("sales-currency"),
        localizer.t("sales-tickets"),
        localizer.t("sales-cancelled"),
        localizer.t("sales-sold"),
        localizer.t("org-refunded"),
        localizer.t("sales-net"),
        localizer.t("sales-net-seasons"),
        localizer.t("sales-net-singles"),
    ];
    let mut text = spreadsheet::with_byte_order_mark(&locale.dialect.format_row(columns));
    for (currency, sales) in &analysis.total.sales {
        for (day, sold) in &sales.days {
            let net = seasons.as_ref().map(|days| days.get(&(*currency, *day)).copied().unwrap_or(0));
            text.push_str(&locale.format_day_row(*day, *currency, sold, net));
        }
    }
    Ok(spreadsheet::csv_response("sales", text.into()))
}

async fn export_campaigns(
    organizer: &OrganizerContext,
    request: &ReportRequest,
) -> Result<Response, Problem> {
    let (report, gaps) = request.campaign_report(organizer).await;
    if !gaps.is_empty() {
        return Err(Problem::new(kinds::RESULT_INCOMPLETE));
    }
    let localizer = &organizer.localizer;
    if report.is_truncated {
        return Err(Problem::invalid("/per", &localizer.t("sales-campaigns-truncated")));
    }
    let locale = CsvLocale::for_language(localizer.texts().language());
    let mut text = spreadsheet::with_byte_order_mark(&locale.dialect.format_row([
        localizer.t("sales-campaign"),
        localizer.t("sales-source"),
        localizer.t("sales-medium"),
        localizer.t("sales-currency"),
        localizer.t("org-orders"),
        localizer.t("sales-tickets"),
        localizer.t("sales-net"),
    ]));
    for (key, sales) in &report.rows {
        text.push_str(&locale.dialect.format_row([
            escape_text(&key.name),
            escape_text(&key.source),
            escape_text(&key.medium),
            key.currency.code().to_owned(),
            sales.orders.to_string(),
            sales.tickets.to_string(),
            locale.format_amount(sales.net, key.currency),
        ]));
    }
    Ok(spreadsheet::csv_response("campaigns", text.into()))
}

/// Also escapes after a comma, because a spreadsheet in another locale splits a semicolon-separated row there.
fn escape_text(text: &str) -> String {
    text.split(',').map(escape_formulas).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_uses_the_separators_of_the_locale() {
        let sold = DaySales { tickets: 3, cancelled: 1, sold: 123_450, refunded: 200_000 };
        let euro = "EUR".parse().unwrap();
        let line =
            |language| CsvLocale::for_language(language).format_day_row(20_833, euro, &sold, Some(10_000));
        assert_eq!(line(Language::English), "2027-01-15,EUR,3,1,1234.50,2000.00,-765.50,100.00,-865.50\r\n");
        assert_eq!(line(Language::German), "2027-01-15;EUR;3;1;1234,50;2000,00;-765,50;100,00;-865,50\r\n");
        let cells = ["a;b".to_owned(), "\"".to_owned(), "a,b".to_owned()];
        assert_eq!(
            CsvLocale::for_language(Language::Spanish).dialect.format_row(cells),
            "\"a;b\";\"\"\"\";a,b\r\n"
        );
    }
}
