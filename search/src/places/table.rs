//! A sorted, block-compressed table of places. A lookup decompresses one block of about 8 kB, unless
//! the block was used recently.
//!
//! The file consists of [`MAGIC`], the length of the index (four bytes, little-endian), the index, and the
//! blocks. The index has one line per block: its first key, a tab, and its length. A block is a
//! zlib-compressed run of lines sorted by their bytes. All lines with the same key are in one block. The
//! tab-separated columns are key, name, region, country, latitude, longitude, size and time zone. An empty
//! time zone means the country's main zone, and `?` means unknown.
//!
//! | key | row |
//! |---|---|
//! | `munchen` | a city under one of its folded names; an empty name means the capitalized key |
//! | `#DE 01067` | a postal code or a prefix of postal codes |
//! | `%` | only a postal code pattern (`A9 9AA`) and a country that uses it |

use std::borrow::Cow;
use std::io::{self, Read as _, Write as _};
use std::ops::Range;
use std::sync::{Arc, LazyLock, OnceLock};

use flate2::Compression;
use flate2::bufread::ZlibDecoder;
use flate2::write::ZlibEncoder;

use super::cache::BoundedCache;
use super::{Country, Locality, Point};

const MAGIC: &[u8] = b"marquee places 1\n";
const BLOCK_BYTES: usize = 8_192;
/// A table caches up to twice as many decompressed blocks, about 4 MB.
const RECENT_BLOCKS: usize = 256;

static BUILT_IN_TABLE: LazyLock<PlaceTable> = LazyLock::new(|| {
    // Cannot fail: tests parse the same bytes.
    PlaceTable::open(Cow::Borrowed(include_bytes!("../../data/places.bin")))
        .expect("the shipped table is well formed")
});

/// The table imported by the operator. Like the time zone database, it is global to the process.
pub(super) static IMPORTED_TABLE: OnceLock<PlaceTable> = OnceLock::new();

/// Returns the tables in order of precedence.
pub(super) fn all_tables() -> impl Iterator<Item = &'static PlaceTable> {
    IMPORTED_TABLE.get().into_iter().chain([&*BUILT_IN_TABLE])
}

pub(super) struct PlaceTable {
    bytes: Cow<'static, [u8]>,
    /// First key of each block, and the block's range in `bytes`.
    blocks: Vec<(Box<str>, Range<usize>)>,
    shapes: Vec<(String, Country)>,
    decompressed: BoundedCache<usize, Arc<str>, RECENT_BLOCKS>,
}

impl PlaceTable {
    /// Parses a table. Returns `None` if the bytes are malformed or truncated.
    pub(super) fn open(bytes: Cow<'static, [u8]>) -> Option<Self> {
        let (length, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
        let (index, packed) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        let mut at = bytes.len() - packed.len();
        let mut blocks = Vec::new();
        for line in std::str::from_utf8(index).ok()?.lines() {
            let (key, length) = line.split_once('\t')?;
            let end = at.checked_add(length.parse().ok()?)?;
            blocks.push((key.into(), at..end));
            at = end;
        }
        let mut table = (at == bytes.len()).then_some(Self {
            bytes,
            blocks,
            shapes: Vec::new(),
            decompressed: BoundedCache::default(),
        })?;
        let shape = |line: &str| {
            let (shape, country) = line.strip_prefix("%\t")?.split_once('\t')?;
            Some((shape.to_owned(), Country::new(country)?))
        };
        table.shapes = table.decompress_block(table.block_index("%")).lines().filter_map(shape).collect();
        Some(table)
    }

    /// Builds a table file from lines.
    pub(super) fn pack(mut lines: Vec<String>) -> io::Result<Vec<u8>> {
        lines.sort_unstable();
        lines.dedup();
        let mut index = Vec::new();
        let mut packed = Vec::new();
        let mut block = String::new();
        let mut keys = lines.chunk_by(|a, b| line_key(a) == line_key(b)).peekable();
        while let Some(lines) = keys.next() {
            block.extend(lines.iter().flat_map(|line| [line.as_str(), "\n"]));
            if block.len() >= BLOCK_BYTES || keys.peek().is_none() {
                let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
                encoder.write_all(block.as_bytes())?;
                let small = encoder.finish()?;
                writeln!(index, "{}\t{}", line_key(&block), small.len())?;
                packed.extend(small);
                block.clear();
            }
        }
        let length = u32::try_from(index.len()).map_err(io::Error::other)?;
        Ok([MAGIC, &length.to_le_bytes(), &index, &packed].concat())
    }

    /// Returns the countries that use a postal code pattern.
    pub(super) fn countries_with_pattern(&self, shape: &str) -> impl Iterator<Item = Country> {
        self.shapes.iter().filter(move |(known, _)| known == shape).map(|(_, country)| *country)
    }

    pub(super) fn rows_for_key(&self, key: &str) -> Vec<Locality> {
        let beginning = format!("{key}\t");
        self.block(self.block_index(key))
            .lines()
            .filter(|line| line.starts_with(&beginning))
            .filter_map(parse_row)
            .collect()
    }

    /// Returns the keys and rows with a key prefix. Reads at most two blocks.
    pub(super) fn rows_with_prefix(&self, beginning: &str) -> Vec<(String, Locality)> {
        let nth = self.block_index(beginning);
        let mut text = String::from(&*self.block(nth));
        if self.blocks.get(nth + 1).is_some_and(|(first, _)| first.starts_with(beginning)) {
            text.push_str(&self.block(nth + 1));
        }
        text.lines().filter(|line| line.starts_with(beginning)).filter_map(parse_keyed_row).collect()
    }

    /// Returns the last row at or before `key` and the first row after it. No other key has a longer common
    /// prefix with `key`.
    pub(super) fn neighboring_rows(&self, key: &str) -> impl Iterator<Item = (String, Locality)> + use<> {
        let nth = self.block_index(key);
        let text = self.block(nth);
        let lines: Vec<&str> = text.lines().collect();
        let (before, behind) = lines.split_at(lines.partition_point(|line| line_key(line) <= key));
        let behind = match behind.first() {
            Some(line) => parse_keyed_row(line),
            None => self.block(nth + 1).lines().next().and_then(parse_keyed_row),
        };
        before.last().and_then(|line| parse_keyed_row(line)).into_iter().chain(behind)
    }

    fn block_index(&self, key: &str) -> usize {
        self.blocks.partition_point(|(first, _)| **first <= *key).saturating_sub(1)
    }

    fn block(&self, nth: usize) -> Arc<str> {
        self.decompressed.get_or_compute(nth, || Arc::from(self.decompress_block(nth)))
    }

    /// Decompresses a block. Returns an empty string if it does not exist or its checksum is wrong.
    fn decompress_block(&self, nth: usize) -> String {
        let Some((_, range)) = self.blocks.get(nth) else { return String::new() };
        let mut text = String::with_capacity(2 * BLOCK_BYTES);
        if ZlibDecoder::new(&self.bytes[range.clone()]).read_to_string(&mut text).is_err() {
            text.clear();
        }
        text
    }
}

/// Capitalizes each word of a folded name.
fn capitalize_words(folded: &str) -> String {
    let before = std::iter::once(' ').chain(folded.chars());
    folded
        .chars()
        .zip(before)
        .map(|(c, before)| if before == ' ' { c.to_ascii_uppercase() } else { c })
        .collect()
}

fn line_key(line: &str) -> &str {
    line.split_once('\t').map_or(line, |(key, _)| key)
}

fn parse_keyed_row(line: &str) -> Option<(String, Locality)> {
    Some((line_key(line).to_owned(), parse_row(line)?))
}

fn parse_row(line: &str) -> Option<Locality> {
    let mut fields = line.split('\t');
    let [key, name, region, country, lat, lon, size, zone] =
        [(); 8].map(|()| fields.next().unwrap_or_default());
    let country = Country::new(country)?;
    let name = if name.is_empty() { capitalize_words(key) } else { name.to_owned() };
    let point = Point::new(lat.parse().ok()?, lon.parse().ok()?);
    let zone = match zone {
        "" => country.main_time_zone(),
        "?" => country.sole_time_zone(),
        zone => Some(zone),
    };
    let town = Locality::new(&name, region, country, point);
    Some(Locality { size: size.parse().unwrap_or(town.size), zone: zone.map(str::to_owned), ..town })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fold::fold;

    #[test]
    fn neighbors_are_found_across_blocks_and_truncated_file_is_rejected() {
        let key = |nth: u32| format!("#DE {nth:05}");
        let lines = (0..120).map(|nth| format!("{}\t{}\t\tDE\t50\t10", key(2 * nth), "x".repeat(200)));
        let bytes = PlaceTable::pack(lines.collect()).unwrap();
        assert!(PlaceTable::open(bytes[..bytes.len() - 1].to_vec().into()).is_none());
        let table = PlaceTable::open(bytes.into()).unwrap();
        assert!(table.blocks.len() > 2);
        for nth in 0..238 {
            let found: Vec<String> = table.neighboring_rows(&key(nth)).map(|(key, _)| key).collect();
            assert_eq!(found, [key(nth / 2 * 2), key(nth / 2 * 2 + 2)]);
        }
    }

    #[test]
    fn shipped_table_is_sorted_and_folded() {
        assert!(BUILT_IN_TABLE.blocks.is_sorted_by(|a, b| a.0 < b.0));
        for (key, _) in BUILT_IN_TABLE.blocks.iter().filter(|(key, _)| !key.starts_with(['#', '%'])) {
            assert_eq!(fold(key), **key);
        }
    }
}
