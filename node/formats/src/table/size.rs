//! Counts the rows and columns of a CSV file without storing them.

use csv_core::{ReadFieldResult, ReaderBuilder};

use crate::import::VALUE_BYTES_MAX;

/// The width of a sheet in Excel, which exports formatted columns even if they are empty.
const COLUMNS_MAX: usize = 16_384;
/// Maximum number of rows with values in an upload, including skipped ones.
const UPLOAD_ROWS_MAX: usize = 250_000;

/// Returns the line number and a message for the first row that exceeds a limit.
pub(super) fn check(text: &str, delimiter: u8, is_upload: bool) -> Result<(), (u64, String)> {
    let mut reader = ReaderBuilder::new().delimiter(delimiter).build();
    let mut rest = text.as_bytes();
    let mut cell = vec![0; VALUE_BYTES_MAX + 1];
    let mut rows = 0;
    let mut columns = 0;
    let mut has_values = false;
    loop {
        let line = reader.line();
        let (result, consumed_bytes, cell_bytes) = reader.read_field(rest, &mut cell);
        rest = &rest[consumed_bytes..];
        has_values |= cell_bytes > 0;
        if cell_bytes > VALUE_BYTES_MAX {
            let remedy = "shorten it, or add its closing quote";
            return Err((line, format!("a cell has more than {VALUE_BYTES_MAX} bytes: {remedy}")));
        }
        let is_row_end = match result {
            ReadFieldResult::Field { record_end } => record_end,
            ReadFieldResult::InputEmpty | ReadFieldResult::OutputFull => continue,
            ReadFieldResult::End => return Ok(()),
        };
        columns += 1;
        if columns > COLUMNS_MAX {
            return Err((
                line,
                format!("the row has more than {COLUMNS_MAX} columns: remove the unused ones"),
            ));
        }
        if is_row_end {
            rows += usize::from(has_values);
            columns = 0;
            has_values = false;
        }
        if is_upload && rows > UPLOAD_ROWS_MAX {
            return Err((line, format!("the file has more than {UPLOAD_ROWS_MAX} rows: split it")));
        }
    }
}
