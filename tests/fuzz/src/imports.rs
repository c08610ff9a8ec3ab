//! Imports, from the bytes of a file to the plan. The first byte of the input selects the format.

use std::collections::BTreeSet;
use std::io::Write;

use marquee_config::SalesDefaults;
use marquee_formats::file_format::{ImportFormat, ImportParams};
use marquee_formats::import::builder::ImportContext;
use marquee_formats::import::diagnostic::DIAGNOSTICS_MAX;
use marquee_formats::import::{ImportInput, SourceFile, check};
use marquee_formats::jsonld::{DetailLevel, build_graph};
use marquee_formats::{calendar, csv_table, pretix};
use marquee_services::imports::schedule::plan::Plan;

use crate::catalog::{CATALOG, DOCUMENT, OWNER};
use crate::{NOW_MS, order_files, tagged};

const FORMATS: [ImportFormat; 5] = [
    ImportFormat::Catalog,
    ImportFormat::Pretix,
    ImportFormat::JsonLd,
    ImportFormat::Csv,
    ImportFormat::Calendar,
];
/// Selects a file of sold tickets instead of one of the [`FORMATS`].
const ORDER_FILE_TAG: u8 = u8::MAX;

/// Calendar features that exports do not use.
const RECURRING_CALENDAR: &str = "BEGIN:VCALENDAR\nBEGIN:VTIMEZONE\nTZID:Local\n\
    BEGIN:STANDARD\nDTSTART:20001029T020000\nTZOFFSETTO:+0000\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10\nEND:STANDARD\n\
    BEGIN:DAYLIGHT\nDTSTART:20000326T010000\nTZOFFSETTO:+0100\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3\nEND:DAYLIGHT\n\
    END:VTIMEZONE\nBEGIN:VEVENT\nUID:run\nDTSTART;TZID=Local:20270705T200000\nRRULE:FREQ=WEEKLY;INTERVAL=1;COUNT=3\n\
    EXDATE;TZID=Local:20270712T200000\nSUMMARY:Twelfth Night\nEND:VEVENT\nEND:VCALENDAR\n";
/// Spreadsheet conventions that exports do not use.
const SPREADSHEET: &str = "title;hall;date;time;currency;prices\n\
    Twelfth Night;main;13/6/2027;7:30 PM;USD;\"floor=$25; balcony=45,00\"\n";
/// The cell types of a workbook, with the styles and strings that [`build_workbook`] needs.
const WORKSHEET: &str = r#"<worksheet><si><t>date</t></si>
    <numFmts><numFmt numFmtId="164" formatCode="d.m.yy\ h:mm"/></numFmts><cellXfs><xf/><xf numFmtId="164"/></cellXfs>
    <row r="1"><c r="A1" t="s"><v>0</v></c><c t="inlineStr"><is><t>price</t></is></c><c t="str"><v>currency</v></c></row>
    <row><c s="1"><v>46551.8125</v></c><c><f>5*5</f><v>25</v></c><c t="str"><v>USD</v></c></row>
    <mergeCell ref="C2:C3"/></worksheet>"#;

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((tag, bytes)) = input.split_first() else { return false };
    let format = FORMATS[usize::from(*tag) % FORMATS.len()];
    // Mutations of a ZIP archive rarely pass its checksums, so wrap a worksheet in a valid workbook.
    let workbook = bytes.starts_with(b"<worksheet").then(|| build_workbook(bytes));
    let bytes = workbook.as_deref().unwrap_or(bytes);
    if *tag == ORDER_FILE_TAG {
        return order_files::run(bytes);
    }
    let Ok(input) = ImportInput::from_bytes(
        "input",
        bytes,
        Some(format),
        marquee_formats::import::EncodingHints::default(),
    ) else {
        return false;
    };
    _ = ImportFormat::detect(&input.sources[0]);

    let replica = &CATALOG.replica;
    let selling = &SalesDefaults::default();
    let context = ImportContext { replica, owner: OWNER, now_ms: NOW_MS, selling };
    let params = ImportParams {
        venue: Some("fox".to_owned()),
        hall: Some("main".to_owned()),
        event: Some("play".to_owned()),
        ..ImportParams::default()
    };
    match input.check(&params, context) {
        Ok(checked) => {
            for (name, map) in checked.halls() {
                serde_json::to_vec(&pretix::write(name, map)).expect("an accepted hall must be exportable");
            }
            Plan::new(&checked, replica, OWNER, NOW_MS, selling, true).is_ok()
        }
        Err(errors) => {
            assert!((1..=DIAGNOSTICS_MAX).contains(&errors.len()), "{} errors", errors.len());
            assert!(errors.iter().all(|error| !error.detail.is_empty()), "{errors:?}");
            false
        }
    }
}

/// Builds a workbook in which one XML part serves as the sheet, the styles and the shared strings.
fn build_workbook(xml: &[u8]) -> Vec<u8> {
    let links = ["worksheet", "styles", "sharedStrings"]
        .map(|kind| format!(r#"<Relationship Id="{kind}" Type="{kind}" Target="part.xml"/>"#))
        .concat();
    let mut zip = rawzip::ZipArchiveWriter::new(Vec::new());
    for (name, bytes) in [
        ("xl/workbook.xml", br#"<sheet name="Season" id="worksheet"/>"#.as_slice()),
        ("xl/_rels/workbook.xml.rels", links.as_bytes()),
        ("xl/part.xml", xml),
    ] {
        let (mut file, config) = zip.new_file(name).start().unwrap();
        let mut content = config.wrap(&mut file);
        content.write_all(bytes).unwrap();
        let (_file, descriptor) = content.finish().unwrap();
        file.finish(descriptor).unwrap();
    }
    zip.finish().unwrap()
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let source = SourceFile { name: "catalog.json".to_owned(), text: DOCUMENT.to_owned() };
    let checked = check(&[source], &SalesDefaults::default()).unwrap();
    let (name, map) = checked.halls().next().unwrap();
    let seating_plan = serde_json::to_string(&pretix::write(name, map)).unwrap();

    let catalog = CATALOG.replica.catalog_cache().read();
    let event = catalog.events_all().next().unwrap();
    let performance = catalog.performances_of(event.id).next().unwrap();
    let url = "https://tickets.example.com";
    let graph =
        build_graph(&catalog, [(&**event, performance)], &BTreeSet::new(), NOW_MS, url, DetailLevel::Fully);
    let mut exported = calendar::new_calendar("Season");
    exported.push(calendar::to_calendar_entry(&catalog, event, performance, url));

    let files = [
        (ImportFormat::Catalog, DOCUMENT.to_owned()),
        (ImportFormat::Pretix, seating_plan),
        (ImportFormat::JsonLd, graph.to_string()),
        (ImportFormat::JsonLd, format!("<html><script type=\"application/ld+json\">{graph}</script></html>")),
        (ImportFormat::Csv, csv_table::write(&CATALOG.replica, std::slice::from_ref(performance)).unwrap()),
        (ImportFormat::Csv, SPREADSHEET.to_owned()),
        (ImportFormat::Csv, WORKSHEET.to_owned()),
        (ImportFormat::Calendar, exported.to_string()),
        (ImportFormat::Calendar, RECURRING_CALENDAR.to_owned()),
    ];
    let tag = |format: ImportFormat| FORMATS.iter().position(|known| *known == format).unwrap() as u8;
    let archive = tagged(tag(ImportFormat::Csv), build_workbook(WORKSHEET.as_bytes()));
    let orders = order_files::seeds().into_iter().map(|file| tagged(ORDER_FILE_TAG, file));
    files.into_iter().map(|(format, text)| tagged(tag(format), text)).chain([archive]).chain(orders).collect()
}
