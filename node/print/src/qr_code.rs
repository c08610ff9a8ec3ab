//! Encodes QR codes.
//!
//! The `qrcode` crate scores the eight masks module by module. That takes 12 million instructions for a ticket's code,
//! and would add about a third to the CPU time of a browser purchase of two tickets. This module applies the same penalty
//! rules (ISO/IEC 18004) to a whole row at a time, and needs 0.8 million.

use std::io;
use std::sync::{LazyLock, OnceLock};

use flate2::Crc;
use qrcode::canvas::{Canvas, MaskPattern};
use qrcode::{Color, EcLevel, bits, ec};

use super::text_cache::TextCache;
use super::{PrintError, zlib};

const MASKS: [MaskPattern; 8] = [
    MaskPattern::Checkerboard,
    MaskPattern::HorizontalLines,
    MaskPattern::VerticalLines,
    MaskPattern::DiagonalLines,
    MaskPattern::LargeCheckerboard,
    MaskPattern::Fields,
    MaskPattern::Diamonds,
    MaskPattern::Meadow,
];

/// A row or column of modules, one bit each. A set bit is a dark module.
type Line = u128;

/// The mask of a wider code is chosen by its top left corner.
const SCORED_WIDTH_MAX: usize = Line::BITS as usize - 1;
/// The light margin that the standard requires, in modules.
const QUIET_ZONE: usize = 4;
/// The end of a PNG header: one bit per pixel, grayscale, the standard compression and filters, and no interlacing.
const PNG_BLACK_AND_WHITE: [u8; 5] = [1, 0, 0, 0, 0];
/// Stores a scanline as its difference from the previous one. The fast compressor misses most plain repetitions.
const PNG_FILTER_UP: u8 = 2;

/// For each of the 40 sizes of a code, the modules that each mask inverts, in the layout of [`pack_lines`].
type MaskTable = [OnceLock<[Vec<Line>; 8]>; 40];

/// A QR code without its quiet zone.
#[derive(Debug, Clone)]
pub struct QrMatrix {
    /// The number of modules per side.
    pub(super) width: usize,
    /// The modules, row by row.
    modules: Vec<Color>,
}

impl QrMatrix {
    /// Encodes a text with error correction level M, at which 15 % of the code may be damaged.
    ///
    /// # Errors
    /// Fails if the text is too long.
    pub fn encode(text: &str) -> Result<Self, PrintError> {
        static TABLE: MaskTable = [const { OnceLock::new() }; 40];
        // The booking page and the confirmation e-mail show the same codes within moments.
        static RECENT: LazyLock<TextCache<QrMatrix>> = LazyLock::new(TextCache::new);
        if let Some(code) = RECENT.get(text) {
            return Ok(code);
        }
        Self::encode_at(text, EcLevel::M, &TABLE).inspect(|code| RECENT.insert(text, code))
    }

    /// Encodes a text with error correction level Q, at which 25 % of the code may be damaged.
    ///
    /// # Errors
    /// Fails if the text is too long.
    pub fn encode_robust(text: &str) -> Result<Self, PrintError> {
        static TABLE: MaskTable = [const { OnceLock::new() }; 40];
        Self::encode_at(text, EcLevel::Q, &TABLE)
    }

    /// Returns an `svg` element for a page: dark on light regardless of the theme, and with the quiet zone.
    #[must_use]
    pub fn to_svg_element(&self, pixels_min: usize) -> String {
        self.to_svg("", pixels_min)
    }

    /// Like [`to_svg_element`](Self::to_svg_element), but returns an image file.
    #[must_use]
    pub fn to_svg_file(&self, pixels_min: usize) -> String {
        self.to_svg(" xmlns=\"http://www.w3.org/2000/svg\"", pixels_min)
    }

    /// Returns a PNG file with the quiet zone and eight pixels per module, for mail clients, which do not show SVG.
    ///
    /// # Errors
    /// Fails if the image cannot be compressed.
    pub fn to_png(&self) -> io::Result<Vec<u8>> {
        let side = self.width + 2 * QUIET_ZONE;
        let margin = std::iter::repeat_n(&[][..], QUIET_ZONE);
        // A scanline starts with its filter type. At one bit per pixel, each further byte is one module.
        let mut repetition = vec![0; 1 + side];
        repetition[0] = PNG_FILTER_UP;
        let repetitions = repetition.repeat(7);
        let mut scanlines: Vec<u8> = Vec::with_capacity(8 * side * (1 + side));
        for row in margin.clone().chain(self.modules.chunks(self.width)).chain(margin) {
            let mut scanline = vec![0xff; 1 + side];
            scanline[0] = 0;
            for (byte, color) in scanline[1 + QUIET_ZONE..].iter_mut().zip(row) {
                *byte = color.select(0, 0xff);
            }
            scanlines.extend_from_slice(&scanline);
            scanlines.extend_from_slice(&repetitions);
        }
        encode_png(&scanlines, 8 * side)
    }

    /// Like [`to_png`](Self::to_png), with one pixel per module. In a compressed page, it takes half the bytes of an
    /// SVG.
    ///
    /// # Errors
    /// Fails if the image cannot be compressed.
    pub fn to_small_png(&self) -> io::Result<Vec<u8>> {
        let side = self.width + 2 * QUIET_ZONE;
        let mut blank = vec![0xff_u8; 1 + side.div_ceil(8)];
        blank[0] = 0;
        let mut scanlines = blank.repeat(side);
        for (index, color) in self.modules.iter().enumerate() {
            let x = QUIET_ZONE + index % self.width;
            let y = QUIET_ZONE + index / self.width;
            scanlines[y * blank.len() + 1 + x / 8] ^= color.select(0x80_u8 >> (x % 8), 0);
        }
        encode_png(&scanlines, side)
    }

    /// Returns the rows, with `#` for a dark module and `.` for a light one.
    #[must_use]
    pub fn to_text_rows(&self) -> Vec<String> {
        let rows = self.modules.chunks(self.width);
        rows.map(|row| row.iter().map(|color| color.select('#', '.')).collect()).collect()
    }

    /// Uses the mask that is easiest to scan. Each level needs its own `table`, because masking also writes the level.
    fn encode_at(text: &str, level: EcLevel, table: &MaskTable) -> Result<Self, PrintError> {
        let bits = bits::encode_auto(text.as_bytes(), level)?;
        let version = bits.version();
        let (data, correction) = ec::construct_codewords(&bits.into_bytes(), version, level)?;
        let width = usize::from(version.width().unsigned_abs());
        let mut canvas = Canvas::new(version, level);
        canvas.draw_all_functional_patterns();
        // The widths are 21, 25 and so on.
        let inversions = table[(width - 21) / 4].get_or_init(|| {
            let blank = pack_lines(canvas.clone(), width);
            MASKS.map(|mask| {
                let mut masked = canvas.clone();
                masked.apply_mask(mask);
                xor_lines(&blank, &pack_lines(masked, width))
            })
        });
        canvas.draw_data(&data, &correction);
        let unmasked = pack_lines(canvas.clone(), width);
        let best =
            (0..MASKS.len()).min_by_key(|mask| mask_penalty(&xor_lines(&unmasked, &inversions[*mask])));
        canvas.apply_mask(MASKS[best.unwrap_or_default()]);
        Ok(Self { width, modules: canvas.into_colors() })
    }

    fn to_svg(&self, attributes: &str, pixels_min: usize) -> String {
        // One stroke per run of dark modules, with relative moves, compresses far better than a square per module.
        let mut path = String::with_capacity(2 * self.modules.len());
        for (y, row) in self.modules.chunks(self.width).enumerate() {
            path.push_str("M0 ");
            push_number(&mut path, y);
            path.push_str(".5");
            for run in row.chunk_by(|left, right| left == right) {
                path.push(run[0].select('h', 'm'));
                push_number(&mut path, run.len());
                if run[0] == Color::Light {
                    path.push_str(" 0");
                }
            }
        }
        let side = self.width + 2 * QUIET_ZONE;
        let pixels = pixels_min.next_multiple_of(side);
        format!(
            "<svg{attributes} width=\"{pixels}\" height=\"{pixels}\" \
             viewBox=\"-{QUIET_ZONE} -{QUIET_ZONE} {side} {side}\" shape-rendering=\"crispEdges\">\
             <path fill=\"#fff\" d=\"M-{QUIET_ZONE}-{QUIET_ZONE}h{side}v{side}H-{QUIET_ZONE}z\"/>\
             <path stroke=\"#000\" d=\"{path}\"/></svg>"
        )
    }

    /// Returns closed polygons that cover exactly the dark modules when filled with the even-odd rule. A vertex is
    /// `(column, row)`. The polygons have half as many vertices as one rectangle per run of modules, and no
    /// shared edges at which a hairline could show.
    pub(super) fn outlines(&self) -> Vec<Vec<(usize, usize)>> {
        let side = self.width + 1;
        // A grid point is a vertex if an odd number of dark modules touch it.
        let mut is_vertex = vec![false; side * side];
        for (row, colors) in self.modules.chunks(self.width).enumerate() {
            for corner in [0, 1, side, side + 1] {
                for (point, color) in is_vertex[row * side + corner..].iter_mut().zip(colors) {
                    *point ^= *color == Color::Dark;
                }
            }
        }
        // Each row and column has an even number of vertices. An edge joins the first and second, the third and
        // fourth, and so on.
        let mut horizontal = vec![0_u16; side * side];
        let mut vertical = vec![0_u16; side * side];
        let mut open_in_row = None;
        let mut open_in_columns = vec![None; side];
        for point in (0..side * side).filter(|point| is_vertex[*point]) {
            pair_vertex(point, &mut open_in_row, &mut horizontal);
            pair_vertex(point, &mut open_in_columns[point % side], &mut vertical);
        }
        let mut outlines = Vec::new();
        for start in 0..side * side {
            let mut outline = Vec::new();
            let mut point = start;
            while is_vertex[point] {
                let across = usize::from(horizontal[point]);
                for vertex in [point, across] {
                    is_vertex[vertex] = false;
                    outline.push((vertex % side, vertex / side));
                }
                point = usize::from(vertical[across]);
            }
            if !outline.is_empty() {
                outlines.push(outline);
            }
        }
        outlines
    }
}

/// Encodes a square black and white image of `side` pixels.
fn encode_png(scanlines: &[u8], side: usize) -> io::Result<Vec<u8>> {
    let size = (side as u32).to_be_bytes();
    let header = [&size[..], &size, &PNG_BLACK_AND_WHITE].concat();
    let mut file = b"\x89PNG\r\n\x1a\n".to_vec();
    for (kind, data) in [(b"IHDR", header), (b"IDAT", zlib::compress(scanlines)?), (b"IEND", Vec::new())] {
        let chunk = [&kind[..], &data].concat();
        let mut checksum = Crc::new();
        checksum.update(&chunk);
        file.extend((data.len() as u32).to_be_bytes());
        file.extend(chunk);
        file.extend(checksum.sum().to_be_bytes());
    }
    Ok(file)
}

/// Joins `point` to the vertex that waits in `open`, or makes it wait there. A code has at most 178² points.
fn pair_vertex(point: usize, open: &mut Option<usize>, partners: &mut [u16]) {
    match open.take() {
        Some(other) => (partners[point], partners[other]) = (other as u16, point as u16),
        None => *open = Some(point),
    }
}

/// A ticket's path has about 1,500 numbers, for which `write!` would take longer than the encoding.
fn push_number(text: &mut String, number: usize) {
    if number >= 10 {
        push_number(text, number / 10);
    }
    text.push(char::from(b'0' + (number % 10) as u8));
}

/// Returns the rows, followed by the columns.
fn pack_lines(canvas: Canvas, width: usize) -> Vec<Line> {
    let side = width.min(SCORED_WIDTH_MAX);
    let mut lines: Vec<Line> = vec![0; 2 * side];
    let (rows, columns) = lines.split_at_mut(side);
    for (row, colors) in rows.iter_mut().zip(canvas.into_colors().chunks(width)) {
        for (column, color) in columns.iter_mut().zip(colors) {
            let bit = Line::from(*color == Color::Dark);
            *row = (*row << 1) | bit;
            *column = (*column << 1) | bit;
        }
    }
    lines
}

fn xor_lines(left: &[Line], right: &[Line]) -> Vec<Line> {
    left.iter().zip(right).map(|(left, right)| left ^ right).collect()
}

/// Scores the features that make a code hard to scan. Lower is better.
fn mask_penalty(packed: &[Line]) -> u32 {
    let rows = &packed[..packed.len() / 2];
    let all: Line = (1 << rows.len()) - 1;
    let lines: u32 = packed.iter().map(|line| line_penalty(*line, all)).sum();
    // Blocks of two by two modules in one color.
    let blocks = rows.windows(2).map(|pair| {
        let vertical = !(pair[0] ^ pair[1]);
        (vertical & (vertical >> 1) & equal_neighbors(pair[0], all)).count_ones()
    });
    let dark: u32 = rows.iter().map(|row| row.count_ones()).sum();
    let imbalance = (dark * 200 / all.count_ones().pow(2)).abs_diff(100);
    lines + 3 * blocks.sum::<u32>() + imbalance
}

/// Scores long runs of one color and lookalikes of the finder pattern. `all` has a bit for each module.
fn line_penalty(dark: Line, all: Line) -> u32 {
    let pairs = equal_neighbors(dark, all);
    let fives = pairs & (pairs >> 1) & (pairs >> 2) & (pairs >> 3);
    // A run of n modules costs n - 2, and contains n - 4 runs of five.
    let runs = fives.count_ones() + 2 * (fives & !(fives << 1)).count_ones();
    let finders = dark & !(dark >> 1) & (dark >> 2) & (dark >> 3) & (dark >> 4) & !(dark >> 5) & (dark >> 6);
    let dark_before = (dark << 1) | (dark << 2) | (dark << 3) | (dark << 4);
    let dark_after = (dark >> 7) | (dark >> 8) | (dark >> 9) | (dark >> 10);
    runs + 40 * (finders & !(dark_before & dark_after)).count_ones()
}

/// Marks each module that has the same color as the next one.
const fn equal_neighbors(dark: Line, all: Line) -> Line {
    !(dark ^ (dark >> 1)) & (all >> 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn png_decodes_to_the_modules_and_the_quiet_zone() {
        let code = QrMatrix::encode("a ticket").unwrap();
        let image = resvg::tiny_skia::Pixmap::decode_png(&code.to_png().unwrap()).unwrap();
        let module =
            |x: u32, y: u32| if image.pixel(8 * x, 8 * y + 7).unwrap().red() == 0 { '#' } else { '.' };
        let rows: Vec<String> = (0..29).map(|y| (0..29).map(|x| module(x, y)).collect()).collect();
        let mut expected = vec![".".repeat(29); 8];
        expected.splice(4..4, code.to_text_rows().iter().map(|row| format!("....{row}....")));
        assert_eq!(rows, expected);
    }

    #[test]
    fn code_equals_that_of_the_qrcode_crate() {
        for length in [1, 20, 60, 148, 149, 150, 151, 152, 300] {
            let text: String =
                (0..length).map(|nth: u32| char::from(b'0' + (nth * length % 73) as u8)).collect();
            let expected = qrcode::QrCode::with_error_correction_level(&text, EcLevel::M).unwrap();
            let code = QrMatrix::encode(&text).unwrap();
            assert_eq!(code.width, expected.width());
            assert!(code.modules == expected.into_colors(), "{text}");
            assert!(QrMatrix::encode(&text).unwrap().modules == code.modules, "{text}, repeated");
        }
    }

    #[test]
    fn robust_code_has_the_rows_of_the_qrcode_crate() {
        let text = "MQ1.a7Zk_09x".repeat(12);
        let expected = qrcode::QrCode::with_error_correction_level(&text, EcLevel::Q).unwrap();
        let rows = expected.render().quiet_zone(false).dark_color('#').light_color('.').build();
        assert_eq!(QrMatrix::encode_robust(&text).unwrap().to_text_rows().join("\n"), rows);
    }

    #[test]
    fn svg_file_shows_the_modules_within_the_quiet_zone() {
        use resvg::{tiny_skia, usvg};
        let code = QrMatrix::encode(&"MQ1.a7Zk_09x".repeat(12)).unwrap();
        // Each module is four pixels wide.
        let pixels = 4 * (code.width + 2 * QUIET_ZONE);
        let tree = usvg::Tree::from_str(&code.to_svg_file(pixels), &usvg::Options::default()).unwrap();
        let mut image = tiny_skia::Pixmap::new(pixels as u32, pixels as u32).unwrap();
        resvg::render(&tree, tiny_skia::Transform::identity(), &mut image.as_mut());
        assert_eq!(image.pixel(1, 1).unwrap().red(), 255);
        for (index, color) in code.modules.iter().enumerate() {
            let [x, y] = [index % code.width, index / code.width].map(|at| 4 * (at + QUIET_ZONE) as u32 + 2);
            assert_eq!(image.pixel(x, y).unwrap().red(), color.select(0_u8, 255), "module {index}");
        }
    }

    #[test]
    fn outlines_enclose_exactly_the_dark_modules() {
        let code = QrMatrix::encode(&"MQ1.a7Zk_09x".repeat(12)).unwrap();
        // Cast a ray from each module to the left, and count the edges that it crosses.
        let mut filled = vec![Color::Light; code.modules.len()];
        for outline in code.outlines() {
            for (from, to) in outline.iter().zip(outline.iter().cycle().skip(1)) {
                assert!(from.0 == to.0 || from.1 == to.1, "diagonal edge");
                for row in from.1.min(to.1)..from.1.max(to.1) {
                    for module in &mut filled[row * code.width + from.0..(row + 1) * code.width] {
                        *module = !*module;
                    }
                }
            }
        }
        assert!(filled == code.modules);
    }

    #[test]
    fn code_wider_than_a_line_is_encoded() {
        let code = QrMatrix::encode(&"x".repeat(1_200)).unwrap();
        assert!(code.width > 128 && code.modules.len() == code.width * code.width);
    }
}
