//! Tables that download as CSV (RFC 4180) or as an `.xlsx` workbook. Both formats are streamed.
//!
//! A download has one batch in memory and no open transaction between batches. It encodes on the blocking pool, and
//! pauses after each batch for as long as the batch took, so that it uses about half a core.

mod workbook;

use std::io;
use std::time::{Duration, Instant};

use axum::body::Body;
use axum::http::{Method, Uri, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};
use jiff::tz::TimeZone;
use marquee_formats::amount::format_decimal;
use marquee_formats::csv_escape::escape_formulas;
use marquee_formats::csv_writer::CsvDialect;
use marquee_formats::import::builder::format_local_time;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::responses::streaming;
use marquee_http::routing::{RouteFlag, find_route};
use marquee_ledger::Currency;
use marquee_services::problem::Problem;

use self::workbook::WorkbookWriter;

pub(crate) const ROW_BATCH_SIZE: usize = 500;
/// A batch that took longer was waiting for another node or for the disk.
const PAUSE_MAX: Duration = Duration::from_millis(50);
/// Ends a failed CSV download, for clients that keep a partial file. Strict parsers reject the unclosed quote.
const CSV_FAILURE_LINE: &str = "\"ERROR: The export failed and this file is incomplete. Download it again.";

/// One cell for each column.
pub(crate) type Row = Vec<Cell>;
pub(super) type RowBatches = BoxStream<'static, Result<Vec<Row>, Problem>>;

/// The description of a table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Spreadsheet {
    /// The name of the file and of its sheet: at most 26 ASCII letters, digits and hyphens.
    pub(crate) name: &'static str,
    /// The header row. Programs read it, so it is not translated, and additional columns go last.
    pub(crate) columns: &'static [&'static str],
}

/// A typed value. A workbook stores numbers and times as such, so they work in every locale.
#[derive(Debug, Clone)]
pub(crate) enum Cell {
    Empty,
    /// Never evaluated as a formula.
    Text(String),
    Integer(i64),
    /// An amount in minor units. The currency only sets the decimal places, so it needs its own column.
    Money(i64, Currency),
    /// Unix milliseconds, written as the local time in this zone.
    LocalTime(u64, TimeZone),
    /// Like `LocalTime` in a workbook, but written in UTC in CSV.
    Timestamp(u64, TimeZone),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Csv,
    Xlsx,
}

impl Format {
    /// Returns the format that the route declares, so that one handler can serve both routes.
    pub(crate) fn from_uri(uri: &Uri) -> Self {
        let found = find_route(&Method::GET, uri.path());
        if found.is_some_and(|found| found.route.has(RouteFlag::Xlsx)) { Self::Xlsx } else { Self::Csv }
    }
}

impl Spreadsheet {
    /// Returns a download of rows that are already in memory.
    pub(crate) fn respond(self, format: Format, rows: Vec<Row>) -> Response {
        self.stream(format, streaming::stream_batches(rows, ROW_BATCH_SIZE).boxed())
    }

    /// Like [`stream`](Self::stream), but waits for the first batch, so that its failure gets an error response.
    pub(crate) async fn start(self, format: Format, batches: RowBatches) -> Result<Response, Problem> {
        self.start_with(Vec::new(), format, batches).await
    }

    /// Like [`start`](Self::start), with further columns that depend on the data.
    pub(crate) async fn start_with(
        self,
        more_columns: Row,
        format: Format,
        mut batches: RowBatches,
    ) -> Result<Response, Problem> {
        let all: RowBatches = match batches.try_next().await? {
            Some(first) => stream::iter([Ok(first)]).chain(batches).boxed(),
            None => stream::empty().boxed(),
        };
        Ok(self.stream_with(more_columns, format, all))
    }

    /// Returns a download that reads each batch when the client is ready for it. A batch may be empty. An error aborts
    /// the connection.
    pub(crate) fn stream(self, format: Format, batches: RowBatches) -> Response {
        self.stream_with(Vec::new(), format, batches)
    }

    pub(crate) fn header_row(self, more_columns: Row) -> Row {
        self.columns.iter().copied().map(Cell::text).chain(more_columns).collect()
    }

    fn stream_with(self, more_columns: Row, format: Format, batches: RowBatches) -> Response {
        let header_row = self.header_row(more_columns);
        match format {
            Format::Csv => {
                let head = with_byte_order_mark(&format_csv(&[header_row]));
                csv_response(self.name, table_body(TableWriter::Csv { head }, batches))
            }
            Format::Xlsx => {
                let writer = TableWriter::Workbook(Box::new(WorkbookWriter::new(self.name, header_row)));
                download(&format!("{}.xlsx", self.name), workbook::CONTENT_TYPE, table_body(writer, batches))
            }
        }
    }
}

/// Builds a batch on the blocking pool, where it may read from storage.
pub(crate) async fn build_batch(
    build: Box<dyn FnOnce() -> Result<Vec<Row>, Problem> + Send>,
) -> Result<Vec<Row>, Problem> {
    tokio::task::spawn_blocking(build).await.map_err(|panicked| Problem::internal(&panicked))?
}

impl Cell {
    pub(crate) fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    fn to_csv_field(&self) -> String {
        match self {
            Self::Empty => String::new(),
            Self::Text(text) => escape_formulas(text),
            Self::Integer(number) => number.to_string(),
            Self::Money(amount, currency) => format_decimal(*amount, *currency),
            Self::LocalTime(at_ms, zone) => format_local_time(*at_ms, zone),
            Self::Timestamp(at_ms, _zone) => format_timestamp(*at_ms),
        }
    }
}

/// Without the mark, Excel on Windows decodes CSV with the system's legacy code page.
pub(crate) fn with_byte_order_mark(head: &str) -> String {
    format!("\u{feff}{head}")
}

pub(crate) fn csv_response(name: &str, body: Body) -> Response {
    download(&format!("{name}.csv"), "text/csv; charset=utf-8", body)
}

fn download(file_name: &str, content_type: &str, body: Body) -> Response {
    let headers = [
        (header::CONTENT_TYPE, content_type.to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{file_name}\"")),
        (header::CACHE_CONTROL, "private, no-store".to_owned()),
    ];
    (headers, body).into_response()
}

pub(crate) fn format_csv(rows: &[Row]) -> String {
    CsvDialect::COMMA.format_rows(rows.iter().map(|row| row.iter().map(Cell::to_csv_field)))
}

enum TableWriter {
    /// `head` is empty once it has been sent.
    Csv {
        head: String,
    },
    Workbook(Box<WorkbookWriter>),
}

impl TableWriter {
    fn write_rows(&mut self, rows: &[Row]) -> io::Result<Vec<u8>> {
        match self {
            Self::Csv { head } => Ok([std::mem::take(head), format_csv(rows)].concat().into_bytes()),
            Self::Workbook(writer) => writer.write_rows(rows),
        }
    }

    fn finish(self) -> io::Result<Vec<u8>> {
        match self {
            Self::Csv { head } => Ok(head.into_bytes()),
            Self::Workbook(writer) => writer.finish(),
        }
    }
}

enum Progress {
    Writing { writer: TableWriter, batches: RowBatches, pause: Duration },
    Failed(io::Error),
    Finished,
}

fn table_body(writer: TableWriter, batches: RowBatches) -> Body {
    let chunks = stream::try_unfold(Progress::Writing { writer, batches, pause: Duration::ZERO }, next_chunk)
        // In HTTP/1.1, an empty chunk would mark the end of the body.
        .try_filter(|chunk: &Vec<u8>| std::future::ready(!chunk.is_empty()))
        .inspect_err(|error| tracing::warn!(%error, "failed to export a table; aborting the connection"));
    Body::from_stream(chunks)
}

async fn next_chunk(progress: Progress) -> io::Result<Option<(Vec<u8>, Progress)>> {
    let (mut writer, mut batches, pause) = match progress {
        Progress::Writing { writer, batches, pause } => (writer, batches, pause),
        Progress::Failed(error) => {
            // Aborting discards the bytes that the connection has not sent yet.
            tokio::time::sleep(PAUSE_MAX).await;
            return Err(error);
        }
        Progress::Finished => return Ok(None),
    };
    tokio::time::sleep(pause).await;
    let started = Instant::now();
    let rows = match batches.next().await {
        Some(Ok(rows)) => rows,
        Some(Err(problem)) => {
            // A workbook is invalid without its end.
            let notice = if matches!(writer, TableWriter::Csv { .. }) { CSV_FAILURE_LINE } else { "" };
            return Ok(Some((notice.into(), Progress::Failed(io::Error::other(problem.code().to_owned())))));
        }
        None => return Ok(Some((writer.finish()?, Progress::Finished))),
    };
    let (chunk, writer) = tokio::task::spawn_blocking(move || (writer.write_rows(&rows), writer)).await?;
    Ok(Some((chunk?, Progress::Writing { writer, batches, pause: started.elapsed().min(PAUSE_MAX) })))
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    const TABLE: Spreadsheet = Spreadsheet { name: "sample", columns: &["name", "count", "amount", "at"] };

    async fn export(format: Format) -> Vec<u8> {
        let dollar = "USD".parse().unwrap();
        let yen = "JPY".parse().unwrap();
        // 2024-01-01T11:00:00Z.
        let at_ms = 1_704_106_800_000;
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let rows = vec![
            vec![
                Cell::text("=1,\"<a>\""),
                Cell::Integer(-2),
                Cell::Money(-450, dollar),
                Cell::LocalTime(at_ms, zone.clone()),
            ],
            vec![
                Cell::text("\u{1}_x0041_"),
                Cell::Empty,
                Cell::Money(450, yen),
                Cell::Timestamp(at_ms, zone),
            ],
        ];
        axum::body::to_bytes(TABLE.respond(format, rows).into_body(), usize::MAX).await.unwrap().to_vec()
    }

    /// Reads a ZIP archive through its central directory, and checks each file's size and checksum.
    pub(super) fn unzip(archive: &[u8]) -> Vec<(String, String)> {
        let number = |at: usize, bytes: usize| {
            archive[at..at + bytes].iter().rev().fold(0, |sum, byte| sum * 256 + usize::from(*byte))
        };
        let end = archive.len() - 22;
        let mut at = number(end + 16, 4);
        let mut files = Vec::new();
        assert_eq!(at + number(end + 12, 4), end);
        for _file in 0..number(end + 10, 2) {
            let name = &archive[at + 46..][..number(at + 28, 2)];
            let local = number(at + 42, 4);
            assert_eq!(&archive[local..local + 4], b"PK\x03\x04");
            let data = &archive[local + 30 + name.len()..][..number(at + 20, 4)];
            let mut text = String::new();
            flate2::read::DeflateDecoder::new(data).read_to_string(&mut text).unwrap();
            let mut checksum = flate2::Crc::new();
            checksum.update(text.as_bytes());
            assert_eq!((checksum.sum() as usize, text.len()), (number(at + 16, 4), number(at + 24, 4)));
            files.push((String::from_utf8(name.to_vec()).unwrap(), text));
            at += 46 + name.len();
        }
        files
    }

    #[tokio::test]
    async fn csv_escapes_text_but_not_negative_numbers() {
        assert_eq!(
            String::from_utf8(export(Format::Csv).await).unwrap(),
            "\u{feff}name,count,amount,at\r\n\"'=1,\"\"<a>\"\"\",-2,-4.50,2024-01-01T12:00\r\n\
             \u{1}_x0041_,,450,2024-01-01T11:00:00Z\r\n"
        );
    }

    #[tokio::test]
    async fn failed_download_never_looks_complete() {
        let failing_after = |count: usize| -> RowBatches {
            let rows = (0..count).map(|_batch| Ok(vec![vec![Cell::Integer(7)]]));
            stream::iter(rows.chain([Err(Problem::not_found("order"))])).boxed()
        };
        for format in [Format::Csv, Format::Xlsx] {
            assert!(TABLE.start(format, failing_after(0)).await.is_err());
            let body = TABLE.start(format, failing_after(2)).await.unwrap().into_body();
            let mut chunks: Vec<_> = body.into_data_stream().collect().await;
            assert!(chunks.pop().unwrap().is_err());
            let received: Vec<u8> = chunks.into_iter().flat_map(Result::unwrap).collect();
            let text = String::from_utf8_lossy(&received);
            match format {
                Format::Csv => {
                    assert!(text.ends_with(&format!("at\r\n7\r\n7\r\n{CSV_FAILURE_LINE}")), "{text}")
                }
                Format::Xlsx => assert!(text.starts_with("PK") && !text.contains("PK\x05\x06")),
            }
        }
    }

    #[tokio::test]
    async fn endless_table_is_sent_as_it_is_read() {
        for format in [Format::Csv, Format::Xlsx] {
            let batch = |first: i64| (first..first + 500).map(|number| vec![Cell::Integer(number)]);
            let batches: RowBatches =
                stream::iter((0..).step_by(500).map(move |first| Ok(batch(first).collect::<Vec<Row>>())))
                    .boxed();
            let mut chunks = TABLE.start(format, batches).await.unwrap().into_body().into_data_stream();
            for _chunk in 0..3 {
                assert!(chunks.next().await.unwrap().unwrap().len() < 1 << 20);
            }
        }
    }

    #[tokio::test]
    async fn workbook_has_the_required_parts_and_typed_cells() {
        let files = unzip(&export(Format::Xlsx).await);
        let names: Vec<&str> = files.iter().map(|(name, _text)| name.as_str()).collect();
        assert_eq!(
            names.join(" "),
            "_rels/.rels xl/styles.xml xl/worksheets/sheet1.xml xl/workbook.xml xl/_rels/workbook.xml.rels \
             [Content_Types].xml"
        );
        let sheet = &files[2].1;
        for expected in [
            r#"<c r="A2" t="inlineStr"><is><t xml:space="preserve">=1,"&lt;a&gt;"</t></is></c>"#,
            r#"<c r="B2" s="0"><v>-2</v></c><c r="C2" s="2"><v>-4.50</v></c><c r="D2" s="1"><v>45292.5</v>"#,
            r#">_x0001__x005F_x0041_</t></is></c><c r="C3" s="0"><v>450</v></c><c r="D3" s="1"><v>45292.5</v>"#,
            "</row></sheetData></worksheet>",
        ] {
            assert!(sheet.contains(expected), "{expected} is missing: {sheet}");
        }
    }
}
