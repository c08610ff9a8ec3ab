//! Tickets and receipts in ESC/POS, the command language of receipt printers.
//!
//! Lines have 42 characters, which fits both the Epson TM-T88 (512 dots) and TM-T20 (576 dots). Text that
//! Windows-1252 can encode uses the printer's font. Other text is sent as a raster image in our own fonts,
//! because printers differ in their other code pages and do no text shaping.

mod raster;
mod status;

use std::cell::RefCell;

use escpos::driver::Driver;
use escpos::errors::PrinterError;
use escpos::printer::Printer;
use escpos::utils::{JustifyMode, PageCode, Protocol, QRCodeCorrectionLevel, QRCodeModel, QRCodeOption};
pub use status::{
    PROGRESS_REQUEST, PrinterStatus, STATUS_REQUEST, STATUS_RESPONSE_LEN, is_progress_response,
};

use super::PrintError;
use super::column::LINES_MAX;
use super::qr_code::QrMatrix;
use super::receipt::{PrintoutLine, ReceiptPrintout};
use super::ticket::{PrintableBooking, PrintableTicket};
use super::typeface::{FontWeight, sanitize_text};

const CHARS_PER_LINE: usize = 42;
/// Line width in dots. A character of font A is twelve dots wide.
const LINE_WIDTH_DOTS: usize = CHARS_PER_LINE * 12;
/// `GS W`: sets the same print area on printers of both widths.
const SET_PRINT_AREA: [u8; 4] = [0x1d, b'W', (LINE_WIDTH_DOTS % 256) as u8, (LINE_WIDTH_DOTS / 256) as u8];
/// `ESC p`: pulses pin 2, on for 100 ms and off for 500 ms. The `escpos` crate's command omits the two
/// durations, so a printer would consume the next two bytes instead.
const OPEN_DRAWER_COMMAND: [u8; 5] = [0x1b, b'p', 0, 50, 250];
/// Maximum QR code payload. It keeps the code's squares at least three dots wide, and ensures that the
/// printer cannot mistake the two length bytes for a real-time command.
const QR_BYTES_MAX: usize = 1_000;
/// Maximum size of a QR code module (one square) in dots, so that the required four-module margin fits into
/// one empty line.
const QR_MODULE_DOTS_MAX: usize = 7;

/// Builds a print job. The drawer opens first, so that the clerk can give change during printing. Then each
/// ticket and the receipt (`slip`) are printed and cut.
///
/// # Errors
/// Fails if a code is empty, exceeds 1,000 bytes, or contains a control character.
pub fn encode_job(
    tickets: Option<&PrintableBooking>,
    slip: Option<&ReceiptPrintout>,
    opens_drawer: bool,
) -> Result<Vec<u8>, PrintError> {
    encode_roll_job(tickets.cloned().as_slice(), slip.cloned().as_slice(), opens_drawer)
}

/// Like [`encode_job`], for several bookings and slips.
///
/// # Errors
/// See [`encode_job`].
pub fn encode_roll_job(
    tickets: &[PrintableBooking],
    slips: &[ReceiptPrintout],
    opens_drawer: bool,
) -> Result<Vec<u8>, PrintError> {
    let mut job = PrintJob(Printer::new(MemoryDriver::default(), Protocol::default(), None));
    job.0.init()?.page_code(PageCode::WPC1252)?.custom(&SET_PRINT_AREA)?;
    if opens_drawer {
        job.0.custom(&OPEN_DRAWER_COMMAND)?;
    }
    for sheet in tickets {
        sheet.tickets.iter().try_for_each(|ticket| job.print_ticket(sheet, ticket))?;
    }
    for slip in slips {
        job.print_receipt(slip)?;
    }
    job.0.print()?;
    Ok(job.0.driver().0.into_inner())
}

impl From<PrinterError> for PrintError {
    fn from(error: PrinterError) -> Self {
        Self::Escpos(error.to_string())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Emphasis {
    Plain,
    Bold,
    /// Bold and double height.
    Tall,
}

struct PrintJob(Printer<MemoryDriver>);

impl PrintJob {
    fn print_ticket(&mut self, sheet: &PrintableBooking, ticket: &PrintableTicket) -> Result<(), PrintError> {
        self.print_text(Emphasis::Bold, sheet.heading())?;
        self.print_text(Emphasis::Tall, &sheet.event)?;
        self.print_text(Emphasis::Bold, &sheet.when)?;
        self.print_text(Emphasis::Plain, &sheet.when_more)?;
        self.print_text(Emphasis::Bold, &sheet.place)?;
        self.print_text(Emphasis::Plain, &sheet.address)?;
        self.print_rule()?;
        ticket
            .place
            .iter()
            .try_for_each(|(word, value)| self.print_label_value(Emphasis::Tall, word, value))?;
        self.print_rule()?;
        ticket
            .facts
            .iter()
            .try_for_each(|(word, value)| self.print_label_value(Emphasis::Plain, word, value))?;
        self.print_qr_code(&ticket.code)?;
        self.print_text(Emphasis::Bold, &ticket.counted)?;
        self.print_text(Emphasis::Plain, &ticket.id)?;
        self.0.feed()?.cut()?;
        Ok(())
    }

    fn print_receipt(&mut self, slip: &ReceiptPrintout) -> Result<(), PrintError> {
        slip.lines.iter().try_for_each(|line| match line {
            PrintoutLine::Heading(text) => self.print_text(Emphasis::Tall, text),
            PrintoutLine::Text(text) => self.print_text(Emphasis::Plain, text),
            PrintoutLine::Pair(words, value) => self.print_label_value(Emphasis::Plain, words, value),
            PrintoutLine::Total(words, value) => self.print_label_value(Emphasis::Tall, words, value),
            PrintoutLine::Rule => self.print_rule(),
            PrintoutLine::Code(text) => self.print_qr_code(text),
        })?;
        self.0.feed()?.cut()?;
        Ok(())
    }

    fn print_rule(&mut self) -> Result<(), PrintError> {
        self.print_text(Emphasis::Plain, &"-".repeat(CHARS_PER_LINE))
    }

    fn print_text(&mut self, emphasis: Emphasis, text: &str) -> Result<(), PrintError> {
        self.print_label_value(emphasis, text, "")
    }

    /// Prints a label and a value. All text passes through here and is sanitized.
    fn print_label_value(&mut self, emphasis: Emphasis, words: &str, value: &str) -> Result<(), PrintError> {
        let words = sanitize_text(words);
        let value = sanitize_text(value);
        let is_bold = emphasis != Emphasis::Plain;
        let is_tall = emphasis == Emphasis::Tall;
        if words.chars().chain(value.chars()).all(is_in_code_page) {
            self.0.bold(is_bold)?.size(1, if is_tall { 2 } else { 1 })?;
            for line in lay_out_label_value(&words, &value) {
                self.0.writeln(&line)?;
            }
        } else {
            let weight = if is_bold { FontWeight::Bold } else { FontWeight::Regular };
            self.0.custom(&raster::rasterize_label_value(
                weight,
                if is_tall { 36.0 } else { 26.0 },
                &words,
                &value,
            )?)?;
        }
        Ok(())
    }

    fn print_qr_code(&mut self, text: &str) -> Result<(), PrintError> {
        // Printers execute real-time commands even inside QR code data.
        if !(1..=QR_BYTES_MAX).contains(&text.len()) || text.contains(char::is_control) {
            return Err(PrintError::Escpos(format!(
                "a QR code must have 1 to {QR_BYTES_MAX} bytes and no control characters"
            )));
        }
        // Size for the worst case: a printer that encodes everything in byte mode.
        let modules = QrMatrix::encode(&"a".repeat(text.len()))?.width;
        let dots = (LINE_WIDTH_DOTS / (modules + 8)).min(QR_MODULE_DOTS_MAX) as u8;
        let option = QRCodeOption::new(QRCodeModel::Model2, dots, QRCodeCorrectionLevel::M);
        self.0.feed()?.justify(JustifyMode::CENTER)?.qrcode_option(text, option)?;
        self.0.feed()?.justify(JustifyMode::LEFT)?;
        Ok(())
    }
}

fn is_in_code_page(letter: char) -> bool {
    matches!(letter, ' '..='~' | '¡'..='ÿ') || "€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ".contains(letter)
}

/// Lays out a label on the left and a value on the right. The value shares the label's last line if it fits,
/// and goes below it otherwise.
fn lay_out_label_value(words: &str, value: &str) -> Vec<String> {
    let mut lines = wrap_text(words);
    for right in wrap_text(value) {
        let room = CHARS_PER_LINE - right.chars().count();
        let left = lines.pop_if(|last| last.chars().count() < room).unwrap_or_default();
        lines.push(format!("{left:room$}{right}"));
    }
    lines
}

fn wrap_text(mut rest: &str) -> Vec<String> {
    let mut lines = Vec::new();
    while let Some((edge, beyond)) = rest.char_indices().nth(CHARS_PER_LINE) {
        if lines.len() + 1 == LINES_MAX {
            lines.push(rest.chars().take(CHARS_PER_LINE - 1).chain(['…']).collect());
            return lines;
        }
        let end = rest[..edge + beyond.len_utf8()].rfind(' ').unwrap_or(edge);
        lines.push(rest[..end].to_owned());
        rest = rest[end..].trim_start();
    }
    lines.extend((!rest.is_empty()).then(|| rest.to_owned()));
    lines
}

/// A driver that collects the `escpos` crate's output in memory.
#[derive(Default)]
struct MemoryDriver(RefCell<Vec<u8>>);

impl Driver for MemoryDriver {
    fn name(&self) -> String {
        "spool".to_owned()
    }

    fn write(&self, data: &[u8]) -> Result<(), PrinterError> {
        self.0.borrow_mut().extend_from_slice(data);
        Ok(())
    }

    fn read(&self, _into: &mut [u8]) -> Result<usize, PrinterError> {
        Ok(0)
    }

    fn flush(&self) -> Result<(), PrinterError> {
        Ok(())
    }
}
