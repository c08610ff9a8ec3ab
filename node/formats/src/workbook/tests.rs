use std::io::Write;

use flate2::Compression;
use flate2::write::DeflateEncoder;

use super::*;

const HEADER: &str = r#"<row><c t="inlineStr"><is><t>Title</t></is></c><c t="str"><v>Date</v></c></row>"#;

fn read(bytes: &[u8]) -> Result<Table, String> {
    super::read(bytes, TableKind::program(crate::import::UPLOAD_BYTES_MAX))
}

/// Builds a workbook whose sheets are named `S0`, `S1` and so on. Each is given as its state and its XML.
fn build(properties: &str, strings: &str, sheets: &[(&str, &str)]) -> Vec<u8> {
    let link =
        |id: &str, kind: &str| format!(r#"<Relationship Id="{id}" Type="t/{kind}" Target="{id}.xml"/>"#);
    let mut list = String::new();
    let mut links = link("strings", "sharedStrings") + &link("styles", "styles");
    let mut parts = Vec::new();
    for (nth, (state, xml)) in sheets.iter().enumerate() {
        list += &format!(r#"<x:sheet name="S{nth}" state="{state}" r:id="s{nth}"/>"#);
        links += &link(&format!("s{nth}"), "worksheet");
        parts.push((format!("xl/s{nth}.xml"), format!("<worksheet>{xml}</worksheet>")));
    }
    let styles = r#"<s><numFmts><numFmt numFmtId="164" formatCode="0.00\ &quot;€&quot;"/></numFmts>
        <fonts><font><strike val="false"/></font><font><strike/></font></fonts>
        <cellStyleXfs><xf numFmtId="9"/></cellStyleXfs>
        <cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf fontId="1"/></cellXfs></s>"#;
    parts.extend([
        ("xl/workbook.xml".to_owned(), format!("<x:workbook>{properties}{list}</x:workbook>")),
        ("xl/_rels/workbook.xml.rels".to_owned(), format!("<Relationships>{links}</Relationships>")),
        ("xl/strings.xml".to_owned(), format!("<sst>{strings}</sst>")),
        ("xl/styles.xml".to_owned(), styles.to_owned()),
    ]);
    let mut zip = rawzip::ZipArchiveWriter::new(Vec::new());
    for (name, xml) in &parts {
        let file = zip.new_file(name.as_str()).compression_method(rawzip::CompressionMethod::DEFLATE);
        let (mut file, config) = file.start().unwrap();
        let mut content = config.wrap(DeflateEncoder::new(&mut file, Compression::default()));
        content.write_all(xml.as_bytes()).unwrap();
        let (encoder, descriptor) = content.finish().unwrap();
        encoder.finish().unwrap();
        file.finish(descriptor).unwrap();
    }
    zip.finish().unwrap()
}

#[test]
fn cells_become_csv_on_the_lines_of_their_rows() {
    let strings = "<si><r><t>Tom &amp; </t></r><r><t>Jerry,_x000A_live</t></r><rPh><t>no</t></rPh></si>";
    let sheet = format!(
        r#"<dimension ref="A1:XFD1048576"/>{HEADER}
        <row r="3"><c r="A3" t="s"><v>0</v></c><c r="B3" s="1"><f>X</f><v>47606</v></c>
            <c r="D3" s="2"><v>24.499999999999996</v></c></row>
        <x:row hidden="1"><x:c/><x:c s="1" t="d"><x:v>2030-05-04T00:00:00Z</x:v></x:c><c><f>X</f><v/></c></x:row>
        <row r="1048576"><c r="XFD1048576" s="1"/></row><mergeCell ref="A3:A9"/>"#
    );
    let table = read(&build("", strings, &[("visible", &sheet)])).unwrap();
    let title = "\"Tom & Jerry,\rlive\"";
    let rows = format!("{title},2030-05-03,,24.50 €\n{title},2030-05-04,(formula without a saved result),\n");
    assert_eq!(table.csv, format!("Title,Date,,\n\n{rows}"));
    let notes: Vec<_> = table.notes.iter().map(|(row, note)| (*row, &note[..8])).collect();
    assert_eq!(notes, [(3, "a merged"), (4, "formulas"), (4, "hidden r")]);
}

#[test]
fn orders_come_from_the_sheet_of_tickets_and_keep_their_digits() {
    let header = |last: &str| {
        let cells = ["Order code", "Status", last].map(|name| format!(r#"<c t="str"><v>{name}</v></c>"#));
        format!("<row>{}</row>", cells.concat())
    };
    let tickets = header("Ticket secret") + "<row><c><v>7</v></c><c/><c><v>123000000000000000</v></c></row>";
    let bytes = build("", "", &[("visible", &header("Email")), ("visible", &tickets)]);
    let has_header_row = |text: &str| text.contains("Ticket secret");
    let kind =
        TableKind { has_header_row, has_codes: true, ..TableKind::program(crate::import::UPLOAD_BYTES_MAX) };
    let table = super::read(&bytes, kind).unwrap();
    assert_eq!(table.csv, "Order code,Status,Ticket secret\n7,,1.23E+17\n");
    assert_eq!(NumberFormat::parse("000000").format_code(42.0).as_deref(), Some("000042"));
    assert_eq!(NumberFormat::parse("0.00").format_code(42.0), None);
}

#[test]
fn struck_through_values_are_not_read() {
    let run = "<r><rPr><strike/></rPr><t>Hamlet</t></r>";
    let strings = format!("<si>{run}</si><si>{run}<r><t> Macbeth</t></r></si>");
    let row = |text: u8| format!(r#"<row><c t="s"><v>{text}</v></c><c s="3"><v>47606</v></c></row>"#);
    let sheet = format!("{HEADER}{}{}", row(0), row(1));
    let table = read(&build("", &strings, &[("visible", &sheet)])).unwrap();
    assert_eq!(table.csv, "Title,Date\n\nMacbeth,(struck through)\n");
    let notes: Vec<_> = table.notes.iter().map(|(row, note)| (*row, &note[..19])).collect();
    assert_eq!(notes, [(3, "struck-through cell"), (2, "struck-through rows")]);
}

#[test]
fn first_visible_sheet_with_a_header_is_read() {
    let program = format!(r#"{HEADER}<row><c r="B2" s="1"><v>46144</v></c></row>"#);
    let cover = r#"<row><c t="str"><v>Export summary</v></c></row>"#;
    let sheets = [("hidden", HEADER), ("visible", cover), ("visible", program.as_str())];
    let table = read(&build(r#"<workbookPr date1904="true"/><x15:workbookPr/>"#, "", &sheets)).unwrap();
    assert_eq!(table.csv, "Title,Date\n,2030-05-03\n");
    assert_eq!(table.notes, [(1, r#"read the sheet "S2" and left out "S0" (hidden), "S1""#.to_owned())]);
}

#[test]
fn number_formats_determine_the_notation() {
    for (code, number, text) in [
        ("General", 0.1 + 0.2, "0.3"),
        ("0", 24.5, "24.5"),
        ("0.00", 42.415, "42.42"),
        ("0%", 0.55, "55%"),
        ("#,##0.00\\ [$€-407];[Red]\\-#,##0.00", 45.0, "45.00 €"),
        ("_(\"$\"* #,##0.00_)", 45.5, "$45.50"),
        ("0 \"days\"", 30.0, "30 days"),
        ("[$-F800]dddd\\,\\ mmmm\\ dd\\,\\ yyyy", 47_605.999_999_999, "2030-05-03"),
        ("DD.MM.YYYY HH:MM", 47_606.812_499_9, "2030-05-03 19:30"),
        ("h:mm AM/PM", 0.8333, "8:00 PM"),
        ("h:mm", 0.3125, "7:30"),
        ("hh:mm", 0.3125, "07:30"),
        ("h:mm \"Uhr\"", 0.3125, "07:30"),
        ("h:mm", 47_606.812_5, "19:30"),
        ("[h]:mm:ss", 1.0, "24:00"),
        ("hh:mm", 24.5 / 24.0, "24:30"),
        ("hh:mm", 19.3, "(the number 19.3 in a time cell)"),
        ("0.00", 19.3, "19.30"),
        ("mmmm yyyy", 47_604.0, "May 2030"),
        ("0.000", 45.0, "45.00"),
        ("#,##0\\ [$zł-415]", 25.0, "25 zł"),
        ("\"kr.\"\\ #,##0", 25.0, "kr.25"),
        ("0\\ \\K\\č", 25.0, "25 Kč"),
        ("[hh]:mm:ss", 0.8125, "19:30"),
    ] {
        assert_eq!(NumberFormat::parse(code).format(number, false).0, text, "{code}");
    }
}

#[test]
fn oversized_and_damaged_workbooks_are_rejected() {
    let long = format!("<si><t>{}</t></si>", "x".repeat(900_000));
    let digits: String = (100_000..200_000).map(|number: u32| number.to_string()).collect();
    let wide: String = (1..=1_001).map(|row| format!(r#"<c r="ALL{row}"><v>1</v></c>"#)).collect();
    for (sheet, words) in [
        (r#"<c r="A1048576"><v>1</v></c>"#.to_owned(), "200000 rows"),
        (r#"<c r="XFD1"><v>1</v></c>"#.to_owned(), "1000 columns"),
        (wide, "1000000 cells"),
        (r#"<c r="A1" t="s"><v>0</v></c>"#.repeat(5), "4194304 bytes of text"),
        (format!("<!--{digits}{digits}-->"), "in one tag or text"),
        (format!("<c><v>{digits}</v><v>{digits}</v></c>"), "in one cell"),
        (" ".repeat(1_100_000), "compressed by more than"),
        ("<a>".repeat(100), "nested XML"),
        (r#"<c r="A1" t="s"><v>7</v></c>"#.to_owned(), "damaged"),
    ] {
        let error = read(&build("", &long, &[("visible", &sheet)])).unwrap_err();
        assert!(error.contains(words), "{error}");
    }
    // Falsify the sheet's size, which is at offset 24 of the first central directory entry.
    for (size, words) in [(10_u32, "damaged"), (1 << 30, "when unpacked")] {
        let mut file = build("", "", &[("visible", HEADER)]);
        let entry = file.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
        file[entry + 24..entry + 28].copy_from_slice(&size.to_le_bytes());
        let error = read(&file).unwrap_err();
        assert!(error.contains(words), "{error}");
    }
}
