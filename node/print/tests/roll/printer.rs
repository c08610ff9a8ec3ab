//! A printer emulator that accepts only the commands and ranges common to the Epson TM-T88 and TM-T20, and
//! panics on anything else.

const PAPER_WIDTH_DOTS: usize = 512;

/// The paper between two cuts.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct PaperSegment {
    pub(crate) lines: Vec<String>,
    pub(crate) codes: Vec<String>,
    /// The dot rows of all raster images.
    pub(crate) rows: Vec<Vec<u8>>,
}

#[derive(Default)]
pub(crate) struct PrinterEmulator {
    pub(crate) pieces: Vec<PaperSegment>,
    pub(crate) pulses: usize,
    piece: PaperSegment,
    line: Vec<u8>,
    area: usize,
    letter_dots: usize,
    code_page: u8,
    module_dots: usize,
    correction: usize,
    symbol: Vec<u8>,
}

impl PrinterEmulator {
    pub(crate) fn run_job(job: &[u8]) -> Self {
        assert!(
            !job.windows(2).any(|two| matches!(two, [0x10, 0x04 | 0x05 | 0x14])),
            "the job contains a real-time command"
        );
        let mut rest = job.strip_prefix(b"\x1b@").expect("a job begins with ESC @");
        let mut printer = Self { area: PAPER_WIDTH_DOTS, letter_dots: 12, module_dots: 3, ..Self::default() };
        while !rest.is_empty() {
            rest = &rest[printer.execute_command(rest)..];
        }
        assert!(printer.line.is_empty() && printer.piece == PaperSegment::default(), "paper is left uncut");
        printer
    }

    /// Executes the first command and returns its length in bytes.
    fn execute_command(&mut self, bytes: &[u8]) -> usize {
        let number = |low, high| usize::from(u16::from_le_bytes([low, high]));
        let begins_line = self.line.is_empty();
        match *bytes {
            [letter @ (0x20..=0x7e | 0x80..), ..] => {
                assert!(letter < 0x80 || self.code_page == 16, "Windows-1252 is not selected");
                self.line.push(letter);
                assert!(self.line.len() * self.letter_dots <= self.area, "a line is too wide");
                1
            }
            [0x1b, b'd', _lines, ..] => {
                let line = std::mem::take(&mut self.line);
                self.piece.lines.push(encoding_rs::WINDOWS_1252.decode(&line).0.into_owned());
                3
            }
            [0x1b, b't', page @ (0..=5 | 16..=19), ..] => {
                self.code_page = page;
                3
            }
            [0x1b, b'E', 0 | 1, ..] => 3,
            [0x1b, b'a', 0..=2, ..] if begins_line => 3,
            [0x1b, b'p', 0 | 1, on @ 1..=255, off, ..] if u16::from(off) >= 4 * u16::from(on) => {
                self.pulses += 1;
                5
            }
            [0x1d, b'!', size, ..] if size & 0x88 == 0 => {
                self.letter_dots = 12 * usize::from((size >> 4) + 1);
                3
            }
            [0x1d, b'W', low, high, ..] if begins_line && number(low, high) <= PAPER_WIDTH_DOTS => {
                self.area = number(low, high);
                4
            }
            [0x1d, b'V', 65 | 66, _feed, ..] if begins_line => {
                self.pieces.push(std::mem::take(&mut self.piece));
                4
            }
            [0x1d, b'v', b'0', 0, x_low, x_high, y_low, y_high @ 0..=8, ..] if begins_line => {
                let width = number(x_low, x_high);
                let height = number(y_low, y_high);
                assert!(
                    width * 8 <= self.area && width * height > 0,
                    "invalid image size: {width} by {height}"
                );
                self.piece.rows.extend(bytes[8..][..width * height].chunks(width).map(<[u8]>::to_vec));
                8 + width * height
            }
            [0x1d, b'(', b'k', low, high, ..] if begins_line => {
                self.execute_qr_function(&bytes[5..][..number(low, high)]);
                5 + number(low, high)
            }
            _ => panic!("not allowed here: {:02x?}", &bytes[..bytes.len().min(8)]),
        }
    }

    fn execute_qr_function(&mut self, function: &[u8]) {
        use qrcode::EcLevel::{H, L, M, Q};
        match *function {
            [49, 65, 50, 0] => {}
            [49, 67, dots @ 1..=16] => self.module_dots = dots.into(),
            [49, 69, level @ 48..=51] => self.correction = usize::from(level - 48),
            [49, 80, 48, ref data @ ..] if (1..=7_089).contains(&data.len()) => self.symbol = data.to_vec(),
            [49, 81, 48] => {
                let code =
                    qrcode::QrCode::with_error_correction_level(&self.symbol, [L, M, Q, H][self.correction]);
                assert!(
                    (code.expect("the data fits").width() + 8) * self.module_dots <= self.area,
                    "a code is too wide"
                );
                self.piece.codes.push(String::from_utf8_lossy(&self.symbol).into_owned());
            }
            _ => panic!("unknown QR code function: {function:?}"),
        }
    }
}
