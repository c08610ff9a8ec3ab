//! DATEV's posting batch (Buchungsstapel): header version 700, format version 13.
//!
//! A posting has exactly two accounts, so each line is posted against a clearing account, which ends every day at zero.

use jiff::Timestamp;
use marquee_formats::csv_writer::CsvDialect;
use marquee_state::organizations::{AccountMapping, DatevClient};
use marquee_texts::{Language, Texts};

use super::entries::{Entry, Line};
use super::{SummaryFile, exceeds_limit};
use crate::Problem;

const COLUMN_COUNT: usize = 125;
const HUNDREDTHS_MAX: u128 = 999_999_999_999;
const TEXT_CHARS_MAX: usize = 60;
const COLUMNS_1_TO_20: &str = "Umsatz (ohne Soll/Haben-Kz);Soll/Haben-Kennzeichen;WKZ Umsatz;Kurs;Basis-Umsatz;\
    WKZ Basis-Umsatz;Konto;Gegenkonto (ohne BU-Schlüssel);BU-Schlüssel;Belegdatum;Belegfeld 1;Belegfeld 2;Skonto;\
    Buchungstext;Postensperre;Diverse Adressnummer;Geschäftspartnerbank;Sachverhalt;Zinssperre;Beleglink";
const COLUMNS_37_TO_47: &str = "KOST1 - Kostenstelle;KOST2 - Kostenstelle;Kost-Menge;EU-Land u. UStID (Bestimmung);\
    EU-Steuersatz (Bestimmung);Abw. Versteuerungsart;Sachverhalt L+L;Funktionsergänzung L+L;BU 49 Hauptfunktionstyp;\
    BU 49 Hauptfunktionsnummer;BU 49 Funktionsergänzung";
const COLUMNS_88_TO_125: &str = "Stück;Gewicht;Zahlweise;Forderungsart;Veranlagungsjahr;Zugeordnete Fälligkeit;\
    Skontotyp;Auftragsnummer;Buchungstyp;USt-Schlüssel (Anzahlungen);EU-Land (Anzahlungen);\
    Sachverhalt L+L (Anzahlungen);EU-Steuersatz (Anzahlungen);Erlöskonto (Anzahlungen);Herkunft-Kz;Buchungs GUID;\
    KOST-Datum;SEPA-Mandatsreferenz;Skontosperre;Gesellschaftername;Beteiligtennummer;Identifikationsnummer;\
    Zeichnernummer;Postensperre bis;Bezeichnung SoBil-Sachverhalt;Kennzeichen SoBil-Buchung;Festschreibung;\
    Leistungsdatum;Datum Zuord. Steuerperiode;Fälligkeit;Generalumkehr (GU);Steuersatz;Land;Abrechnungsreferenz;\
    BVV-Position;EU-Land u. UStID (Ursprung);EU-Steuersatz (Ursprung);Abw. Skontokonto";

/// Writes one file for each month. A posting's date has no year, so a file must not span two fiscal years.
pub(super) fn write_batches(
    entries: &[Entry],
    mapping: &AccountMapping,
    now_ms: u64,
) -> Result<Vec<SummaryFile>, Problem> {
    let (Some(client), Some(clearing)) = (mapping.datev, mapping.accounts.get(AccountMapping::CLEARING))
    else {
        return Err(Problem::unexpected(mapping));
    };
    let mut files = Vec::new();
    for month in entries.chunk_by(|one, next| one.day.first_of_month() == next.day.first_of_month()) {
        let mut text = format!("{}\r\n{}\r\n", header(&month[0], client, now_ms), column_names());
        for entry in month {
            if entry.lines.iter().any(|line| line.hundredths.unsigned_abs() > HUNDREDTHS_MAX) {
                return Err(exceeds_limit(entry.day, "an amount of more than ten digits"));
            }
            text.extend(entry.lines.iter().map(|line| posting(entry, line, clearing)));
        }
        let content = encoding_rs::WINDOWS_1252.encode(&text).0.into_owned();
        files.push(SummaryFile::new(
            "EXTF_Buchungsstapel",
            files.len(),
            month,
            "text/csv; charset=windows-1252",
            content,
        ));
    }
    Ok(files)
}

fn header(first: &Entry, client: DatevClient, now_ms: u64) -> String {
    let DatevClient {
        consultant_number,
        client_number,
        fiscal_year_start_month: start_month,
        account_length,
        ..
    } = client;
    let day = first.day;
    let currency = first.currency;
    let start_year = day.year() - i16::from(i64::from(day.month()) < i64::from(start_month));
    let now = Timestamp::from_millisecond(now_ms as i64).unwrap_or(Timestamp::MAX);
    let created = now.strftime("%Y%m%d%H%M%S");
    let month = day.strftime("%Y%m");
    let last_day = day.days_in_month();
    format!(
        "\"EXTF\";700;21;\"Buchungsstapel\";13;{created}000;;\"RE\";\"Marquee\";\"\";{consultant_number};{client_number};\
         {start_year}{start_month:02}01;{account_length};{month}01;{month}{last_day};\"Ticketverkauf {month}\";\"\";1;0;0;\
         \"{currency}\";;\"\";;;\"\";;;\"\";\"\""
    )
}

fn column_names() -> String {
    let mut names = vec![COLUMNS_1_TO_20.to_owned()];
    names.extend((1..=8).map(|number| format!("Beleginfo - Art {number};Beleginfo - Inhalt {number}")));
    names.push(COLUMNS_37_TO_47.to_owned());
    names.extend(
        (1..=20).map(|number| format!("Zusatzinformation - Art {number};Zusatzinformation- Inhalt {number}")),
    );
    names.push(COLUMNS_88_TO_125.to_owned());
    names.join(";")
}

fn posting(entry: &Entry, line: &Line, clearing: &str) -> String {
    let quote = |text: &str| format!("\"{}\"", text.replace('"', "\"\""));
    let description: String =
        line.description(Texts::for_language(Language::German)).chars().take(TEXT_CHARS_MAX).collect();
    let fields = (1..=COLUMN_COUNT).map(|column| match column {
        1 => line.magnitude(','),
        // The side is that of the clearing account in column 7.
        2 => quote(if line.hundredths < 0 { "S" } else { "H" }),
        3 => quote(entry.currency.code()),
        7 => clearing.to_owned(),
        8 => line.code.clone(),
        // An automatic account rejects a posting key.
        9 if line.tax_code != AccountMapping::AUTOMATIC_TAX => quote(&line.tax_code),
        10 => entry.day.strftime("%d%m").to_string(),
        11 => quote(&entry.number),
        14 => quote(&description),
        // Without the 0, DATEV locks the batch against corrections.
        114 => "0".to_owned(),
        // A text column has quotes even if it is empty.
        6 | 9 | 12 | 16 | 20..=38 | 40 | 42 | 48..=87 | 91 | 95 | 96 | 98 => quote(""),
        102 | 103 | 105 | 107 | 109 | 110 | 112 | 118 | 120 | 121 | 123 => quote(""),
        _ => String::new(),
    });
    CsvDialect::DATEV.format_row(fields)
}
