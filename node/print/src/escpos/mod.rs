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
pub use status::{ASK_STATUS, STATUS_BYTES, Status};

use super::PrintError;
use super::column::LINES_MAX;
use super::slip::{Line, Slip};
use super::ticket::{BRAND, Sheet, Ticket};
use super::typeface::{Weight, legible};

const COLUMNS: usize = 42;
/// Line width in dots. A character of font A is twelve dots wide.
const DOTS: usize = COLUMNS * 12;
/// `GS W`: sets the same print area on printers of both widths.
const PRINT_AREA: [u8; 4] = [0x1d, b'W', (DOTS % 256) as u8, (DOTS / 256) as u8];
/// `ESC p`: pulses pin 2, on for 100 ms and off for 500 ms. The `escpos` crate's command omits the two
/// durations, so a printer would consume the next two bytes instead.
const DRAWER_PULSE: [u8; 5] = [0x1b, b'p', 0, 50, 250];
/// Maximum QR code payload. It keeps the code's squares at least three dots wide, and ensures that the
/// printer cannot mistake the two length bytes for a real-time command.
const CODE_BYTES_MAX: usize = 1_000;
/// Maximum size of a QR code module (one square) in dots, so that the required four-module margin fits into
/// one empty line.
const MODULE_DOTS_MAX: usize = 7;

/// Builds a print job. The drawer opens first, so that the clerk can give change during printing. Then each
/// ticket and the receipt (`slip`) are printed and cut.
///
/// # Errors
/// Fails if a code is empty, exceeds 1,000 bytes, or contains a control character.
pub fn bytes(
    tickets: Option<&Sheet>,
    slip: Option<&Slip>,
    opens_drawer: bool,
) -> Result<Vec<u8>, PrintError> {
    let mut job = Job(Printer::new(Spool::default(), Protocol::default(), None));
    job.0.init()?.page_code(PageCode::WPC1252)?.custom(&PRINT_AREA)?;
    if opens_drawer {
        job.0.custom(&DRAWER_PULSE)?;
    }
    if let Some(sheet) = tickets {
        sheet.tickets.iter().try_for_each(|ticket| job.ticket(sheet, ticket))?;
    }
    if let Some(slip) = slip {
        job.slip(slip)?;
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

struct Job(Printer<Spool>);

impl Job {
    fn ticket(&mut self, sheet: &Sheet, ticket: &Ticket) -> Result<(), PrintError> {
        self.text(Emphasis::Bold, BRAND)?;
        self.text(Emphasis::Tall, &sheet.event)?;
        self.text(Emphasis::Bold, &sheet.when)?;
        self.text(Emphasis::Plain, &sheet.when_more)?;
        self.text(Emphasis::Bold, &sheet.place)?;
        self.text(Emphasis::Plain, &sheet.address)?;
        self.rule()?;
        ticket.place.iter().try_for_each(|(word, value)| self.pair(Emphasis::Tall, word, value))?;
        self.rule()?;
        ticket.facts.iter().try_for_each(|(word, value)| self.pair(Emphasis::Plain, word, value))?;
        self.code(&ticket.code)?;
        self.text(Emphasis::Bold, &ticket.counted)?;
        self.text(Emphasis::Plain, &ticket.id)?;
        self.0.feed()?.cut()?;
        Ok(())
    }

    fn slip(&mut self, slip: &Slip) -> Result<(), PrintError> {
        slip.lines.iter().try_for_each(|line| match line {
            Line::Heading(text) => self.text(Emphasis::Tall, text),
            Line::Text(text) => self.text(Emphasis::Plain, text),
            Line::Pair(words, value) => self.pair(Emphasis::Plain, words, value),
            Line::Total(words, value) => self.pair(Emphasis::Tall, words, value),
            Line::Rule => self.rule(),
            Line::Code(text) => self.code(text),
        })?;
        self.0.feed()?.cut()?;
        Ok(())
    }

    fn rule(&mut self) -> Result<(), PrintError> {
        self.text(Emphasis::Plain, &"-".repeat(COLUMNS))
    }

    fn text(&mut self, emphasis: Emphasis, text: &str) -> Result<(), PrintError> {
        self.pair(emphasis, text, "")
    }

    /// Prints a label and a value. All text passes through here and is sanitized.
    fn pair(&mut self, emphasis: Emphasis, words: &str, value: &str) -> Result<(), PrintError> {
        let (words, value) = (legible(words), legible(value));
        let (is_bold, is_tall) = (emphasis != Emphasis::Plain, emphasis == Emphasis::Tall);
        if words.chars().chain(value.chars()).all(is_in_code_page) {
            self.0.bold(is_bold)?.size(1, if is_tall { 2 } else { 1 })?;
            for line in paired(&words, &value) {
                self.0.writeln(&line)?;
            }
        } else {
            let weight = if is_bold { Weight::Bold } else { Weight::Regular };
            self.0.custom(&raster::pair(weight, if is_tall { 36.0 } else { 26.0 }, &words, &value)?)?;
        }
        Ok(())
    }

    fn code(&mut self, text: &str) -> Result<(), PrintError> {
        // Printers execute real-time commands even inside QR code data.
        if !(1..=CODE_BYTES_MAX).contains(&text.len()) || text.contains(char::is_control) {
            return Err(PrintError::Escpos(format!(
                "a QR code must have 1 to {CODE_BYTES_MAX} bytes and no control characters"
            )));
        }
        // Size for the worst case: a printer that encodes everything in byte mode.
        let modules =
            qrcode::QrCode::with_error_correction_level("a".repeat(text.len()), qrcode::EcLevel::M)?.width();
        let dots = (DOTS / (modules + 8)).min(MODULE_DOTS_MAX) as u8;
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
fn paired(words: &str, value: &str) -> Vec<String> {
    let mut lines = wrapped(words);
    for right in wrapped(value) {
        let room = COLUMNS - right.chars().count();
        let left = lines.pop_if(|last| last.chars().count() < room).unwrap_or_default();
        lines.push(format!("{left:room$}{right}"));
    }
    lines
}

fn wrapped(mut rest: &str) -> Vec<String> {
    let mut lines = Vec::new();
    while let Some((edge, beyond)) = rest.char_indices().nth(COLUMNS) {
        if lines.len() + 1 == LINES_MAX {
            lines.push(rest.chars().take(COLUMNS - 1).chain(['…']).collect());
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
struct Spool(RefCell<Vec<u8>>);

impl Driver for Spool {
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
