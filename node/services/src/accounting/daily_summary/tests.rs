//! Parses the files back.

use jiff::ToSpan;
use marquee_ledger::accounting::Account;
use marquee_ledger::pricing::Percent;

use super::*;
use crate::accounting::queries::book_sums::BookSums;
use crate::organizations::account_mapping::AccountMappingForm;

const REDUCED: TaxClass = TaxClass::Rate(Percent(70_000));
/// The tax was rounded for each order, so it is one unit above 7 % of the sums.
const SALES: &[(Account, TaxClass, i64)] = &[
    (Account::Gateway, TaxClass::None, 10_166),
    (Account::Tickets, REDUCED, -10_000),
    (Account::Goodwill, REDUCED, 500),
    (Account::Tax, REDUCED, -666),
];

/// Returns the same lines in each currency for each of `count` days, from June 30, 2026.
fn figures(lines: &[(Account, TaxClass, i64)], currencies: &[&str], count: i32) -> Figures {
    let from = "2026-06-30".parse::<Date>().unwrap();
    let mut sums = BookSums::default();
    for day in (0..count).map(|offset| from.saturating_add(offset.days())) {
        for currency in currencies {
            for &(account, rate, amount) in lines {
                let sides = sums.days.entry((day, currency.parse().unwrap(), account, rate)).or_default();
                sides.debit = amount.max(0);
                sides.credit = (-amount).max(0);
            }
        }
    }
    Figures {
        from,
        to: from.saturating_add((count - 1).days()),
        first_day_part: 1,
        venue: Some(7),
        sums,
        deferred: BTreeMap::new(),
    }
}

fn mapping(program: &str) -> Value {
    json!({
        "program": program,
        "accounts": {
            "gateway": "1360", "tickets": "8200", "goodwill": "8700", "tax": "1771", "cash_rounding": "2150",
            "clearing": "1590", "deferred_revenue": "0990", "revenue_adjustment": "8000",
        },
        "datev": {"consultant_number": 12_345, "client_number": 678, "fiscal_year_start_month": 7, "account_length": 4},
    })
}

fn with_tax_codes(program: &str, tickets: &str, goodwill: &str) -> Value {
    let mut form = mapping(program);
    form["rates"] = json!([
        {"account": "tickets", "tax_rate": "7", "code": "8300", "tax_code": tickets},
        {"account": "goodwill", "tax_rate": "7", "code": "8700", "tax_code": goodwill},
    ]);
    form
}

fn export(form: Value, figures: &Figures) -> Result<Vec<SummaryFile>, Problem> {
    let mapping = serde_json::from_value::<AccountMappingForm>(form).unwrap().validate()?;
    DailySummary::build(&mapping, figures, 1_704_106_800_000)?.into_files()
}

/// Returns the named columns of each row. The reader rejects a row whose length differs from the header's.
fn columns(content: &[u8], delimiter: u8, names: &[&str]) -> Vec<String> {
    let mut reader = csv::ReaderBuilder::new().delimiter(delimiter).from_reader(content);
    let rows: Vec<BTreeMap<String, String>> = reader.deserialize().map(Result::unwrap).collect();
    rows.iter()
        .map(|row| names.iter().map(|name| row[*name].as_str()).collect::<Vec<_>>().join("|"))
        .collect()
}

#[test]
fn xero_gets_each_tax_either_in_a_line_or_on_the_tax_account() {
    for (tickets, goodwill, expected) in [
        ("", "", "8700|Tax Exempt|5.00 1771|Tax Exempt|-6.66 8300|Tax Exempt|-100.00"),
        ("VAT", "VAT", "8700|VAT|5.35 8300|VAT|-107.01"),
        ("VAT", "", "8700|Tax Exempt|5.00 1771|Tax Exempt|0.35 8300|VAT|-107.01"),
    ] {
        let files = export(with_tax_codes("xero", tickets, goodwill), &figures(SALES, &["EUR"], 1)).unwrap();
        let rows = columns(&files[0].content, b',', &["*AccountCode", "*TaxRate", "*Amount"]);
        assert_eq!(rows.join(" "), format!("1360|Tax Exempt|101.66 {expected}"));
        let heads = columns(&files[0].content, b',', &["*Narration", "*Date"]);
        assert!(heads.iter().all(|head| head == "Ticketing summary S260630EUR-7|30 Jun 2026"), "{heads:?}");
    }
}

#[test]
fn periods_that_share_a_day_get_different_numbers() {
    for (first_day_part, days, expected) in [
        (1, 1, "S260630EUR-7 D260630EUR-7 R260701EUR-7"),
        (2, 1, "S260630EUR-7-2 D260630EUR-7-2 R260701EUR-7-2"),
        (3, 2, "S260630EUR-7-3 S260701EUR-7 D260701EUR-7 R260702EUR-7"),
    ] {
        let mut period = Figures { first_day_part, ..figures(SALES, &["EUR"], days) };
        period.deferred.insert("EUR".parse().unwrap(), 9_500);
        let files = export(mapping("quickbooks"), &period).unwrap();
        let mut numbers = columns(&files[0].content, b',', &["*JournalNo"]);
        numbers.dedup();
        assert_eq!(numbers.join(" "), expected);
    }
}

#[test]
fn files_split_between_days_at_the_row_limit() {
    for (program, expected) in [("xero", vec![296, 296, 296, 112]), ("quickbooks", vec![996, 4])] {
        let files = export(mapping(program), &figures(SALES, &["USD"], 250)).unwrap();
        let rows: Vec<usize> = files.iter().map(|file| columns(&file.content, b',', &[]).len()).collect();
        assert_eq!(rows, expected);
    }
}

#[test]
fn each_currency_balances_with_two_decimals() {
    let lines = [
        (Account::Gateway, TaxClass::None, 10_710),
        (Account::Tickets, REDUCED, -10_005),
        (Account::Tax, REDUCED, -705),
    ];
    let mut form = mapping("quickbooks");
    form["accounts"]["tickets"] = json!("Sales:\"Café\", hall");
    let files = export(form, &figures(&lines, &["JPY", "KWD"], 1)).unwrap();
    let amounts =
        |index: usize| columns(&files[index].content, b',', &["*AccountName", "*Debits", "*Credits"]);
    assert_eq!(amounts(0), ["1360|10710.00|", "1771||705.00", "Sales:\"Café\", hall||10005.00"]);
    assert_eq!(amounts(1), ["2150|0.01|", "1360|10.71|", "1771||0.71", "Sales:\"Café\", hall||10.01"]);
    let heads = columns(&files[1].content, b',', &["*JournalNo", "*JournalDate", "Currency"]);
    assert_eq!(heads[0], "S260630KWD-7|06/30/2026|KWD");
}

#[test]
fn datev_gets_gross_revenue_and_a_file_for_each_fiscal_year() {
    let mut june = figures(SALES, &["EUR"], 1);
    june.deferred.insert("EUR".parse().unwrap(), 9_500);
    let files = export(with_tax_codes("datev", "auto", "2"), &june).unwrap();
    let expected = [
        (
            "20250701;4;20260601;20260630",
            "101,66|H|1360||3006 5,35|H|8700|2|3006 107,01|S|8300||3006 95,00|S|0990||3006 95,00|H|8000||3006",
        ),
        ("20260701;4;20260701;20260731", "95,00|H|0990||0107 95,00|S|8000||0107"),
    ];
    assert_eq!(files.len(), expected.len());
    for (file, (dates, postings)) in files.iter().zip(expected) {
        assert!(file.name.starts_with("EXTF_") && file.content.ends_with(b"\r\n"));
        let text: String = file.content.iter().copied().map(char::from).collect();
        let (header, table) = text.split_once("\r\n").unwrap();
        let header: Vec<&str> = header.split(';').collect();
        assert_eq!(header[..6].join(";"), "\"EXTF\";700;21;\"Buchungsstapel\";13;20240101110000000");
        assert_eq!(header[10..16].join(";"), format!("12345;678;{dates}"));
        assert_eq!((header.len(), header[21]), (31, "\"EUR\""));
        assert!(table.lines().all(|row| row.split(';').count() == 125));
        let names = [
            "Umsatz (ohne Soll/Haben-Kz)",
            "Soll/Haben-Kennzeichen",
            "Gegenkonto (ohne BU-Schlüssel)",
            "BU-Schlüssel",
            "Belegdatum",
        ];
        assert_eq!(columns(table.as_bytes(), b';', &names).join(" "), postings);
        assert!(
            columns(table.as_bytes(), b';', &["Konto", "Festschreibung"]).iter().all(|row| row == "1590|0")
        );
    }
}

#[test]
fn an_impossible_export_names_its_cause() {
    let unmapped = export(mapping("datev"), &figures(SALES, &["EUR"], 2)).unwrap_err();
    let expected = json!([{"account": "goodwill", "tax_rate": "7"}, {"account": "tickets", "tax_rate": "7"}]);
    assert_eq!(unmapped.extension("unmapped"), Some(&expected));
    let huge = [(Account::Gateway, TaxClass::None, i64::MAX), (Account::Tickets, TaxClass::None, -i64::MAX)];
    assert_eq!(
        export(mapping("datev"), &figures(&huge, &["JPY"], 1)).unwrap_err().code(),
        "summary-too-large"
    );
}

#[test]
fn a_mapping_must_fit_its_program() {
    for (program, pointer, value) in [
        ("xero", "/accounts/tickets", json!(" =HYPERLINK(1)")),
        ("xero", "/rates/0/tax_code", json!("VAT;@SUM(1)")),
        ("xero", "/accounts", json!({"ticket": "200"})),
        ("quickbooks", "/rates/0/tax_code", json!("VAT")),
        ("datev", "/rates/0/tax_code", json!("")),
        ("datev", "/rates/0/tax_code", json!("40")),
        ("datev", "/rates/0/code", json!("830000")),
        ("datev", "/accounts/gateway", json!("1590")),
        ("datev", "/datev/consultant_number", json!(1_000)),
    ] {
        let mut form = with_tax_codes(program, "2", "2");
        *form.pointer_mut(pointer).unwrap() = value;
        assert_eq!(export(form, &figures(SALES, &["EUR"], 1)).unwrap_err().errors()[0].pointer, pointer);
    }
}
