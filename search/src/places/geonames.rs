//! Imports `GeoNames` files: postal codes (12 columns) and gazetteers (19 columns), as plain text or ZIP
//! archives. They are combined into one table in the node's data folder, which takes precedence over the
//! built-in table.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};

use flate2::bufread::DeflateDecoder;
use rawzip::{CompressionMethod, ZipArchive};

use super::table::{IMPORTED_TABLE, PlaceTable};
use super::{Country, Point, PostalCode};
use crate::fold::fold;

/// File name of the table in the data folder.
pub(crate) const TABLE_FILE_NAME: &str = "places.bin";
/// Maximum number of codes and names per import. They are sorted in memory and take about 100 bytes each.
pub const ROWS_MAX: usize = 8_000_000;
/// Maximum line length. The longest column, alternate names, has up to 10,000 characters.
const LINE_BYTES_MAX: u64 = 64 << 10;
/// Minimum population for which alternate names are imported.
const ALTERNATE_NAMES_POPULATION_MIN: f64 = 15_000.0;

/// Line counts of an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportCounts {
    /// Lines with a postal code.
    pub codes: usize,
    /// Lines with a populated place.
    pub cities: usize,
    /// Skipped lines: those without coordinates or a code, and features such as rivers and mountains.
    pub skipped: usize,
}

/// Error from reading or writing a file. The existing table is unchanged.
#[derive(Debug, thiserror::Error)]
#[error("cannot use {}", .path.display())]
pub struct PlacesFileError {
    path: PathBuf,
    source: io::Error,
}

/// Builds the table from `files` and replaces the previous one in the data folder.
///
/// # Errors
/// Returns [`PlacesFileError`] with the file's path and, for a format error, the line number.
pub fn import(files: &[PathBuf], folder: &Path) -> Result<ImportCounts, PlacesFileError> {
    let mut rows = TableBuilder::default();
    for path in files {
        rows.add_file(path).map_err(|source| PlacesFileError { path: path.clone(), source })?;
    }
    let TableBuilder { mut lines, shapes, counts } = rows;
    lines.extend(shapes);
    let path = folder.join(TABLE_FILE_NAME);
    let beside = folder.join("places.next");
    let written = PlaceTable::pack(lines).and_then(|bytes| {
        let mut file = File::create(&beside)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        fs::rename(&beside, &path)
    });
    written.map(|()| counts).map_err(|source| PlacesFileError { path, source })
}

/// Loads the imported table from a data folder, if there is one. Only the first table loaded in a process is
/// used.
///
/// # Errors
/// Returns [`PlacesFileError`] if the table cannot be read. Only the built-in table is used in that case.
pub fn load(folder: &Path) -> Result<(), PlacesFileError> {
    let path = folder.join(TABLE_FILE_NAME);
    let open = |bytes: Vec<u8>| {
        PlaceTable::open(bytes.into())
            .ok_or_else(|| io::Error::other("the file is corrupt: run the import again"))
    };
    match fs::read(&path).and_then(open) {
        Ok(table) => _ = IMPORTED_TABLE.set(table),
        Err(missing) if missing.kind() == io::ErrorKind::NotFound => {}
        Err(source) => return Err(PlacesFileError { path, source }),
    }
    Ok(())
}

#[derive(Default)]
struct TableBuilder {
    lines: Vec<String>,
    shapes: BTreeSet<String>,
    counts: ImportCounts,
}

impl TableBuilder {
    fn add_file(&mut self, path: &Path) -> io::Result<()> {
        let before = self.lines.len();
        let mut file = BufReader::new(File::open(path)?);
        if file.fill_buf()?.starts_with(b"PK\x03\x04") {
            self.add_zip_archive(&fs::read(path)?)?;
        } else {
            self.add_lines(file)?;
        }
        if self.lines.len() == before {
            Err(io::Error::other("the file contains no postal codes or cities"))
        } else {
            Ok(())
        }
    }

    fn add_zip_archive(&mut self, bytes: &[u8]) -> io::Result<()> {
        let archive = ZipArchive::from_slice(bytes).map_err(io::Error::other)?;
        let mut entries = archive.entries();
        while let Some(header) = entries.next_entry().map_err(io::Error::other)? {
            let name = String::from_utf8_lossy(header.file_path().as_ref()).to_lowercase();
            if !name.ends_with(".txt") || name.ends_with("readme.txt") {
                continue;
            }
            let entry = archive.get_entry(header.wayfinder()).map_err(io::Error::other)?;
            if header.compression_method() == CompressionMethod::DEFLATE {
                self.add_lines(BufReader::new(entry.verifying_reader(DeflateDecoder::new(entry.data()))))?;
            } else {
                self.add_lines(BufReader::new(entry.verifying_reader(entry.data())))?;
            }
        }
        Ok(())
    }

    fn add_lines(&mut self, mut text: impl BufRead) -> io::Result<()> {
        let mut bytes = Vec::new();
        for number in 1_u64.. {
            let wrong = |what: String| io::Error::other(format!("line {number}: {what}"));
            bytes.clear();
            let read = (&mut text).take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes);
            if read.map_err(|error| wrong(error.to_string()))? == 0 {
                break;
            }
            let (line, is_malformed) = encoding_rs::UTF_8.decode_with_bom_removal(&bytes);
            if is_malformed {
                return Err(wrong("the text is not valid UTF-8".to_owned()));
            }
            let columns: Vec<&str> = line.split('\t').map(str::trim).collect();
            let taken = match columns.len() {
                _ if line.trim().is_empty() => continue,
                11 | 12 => self.add_postal_code(&columns),
                19 => self.add_city(&columns),
                count => {
                    return Err(wrong(format!(
                        "GeoNames has 12 or 19 tab-separated columns, but this line has {count}"
                    )));
                }
            };
            self.counts.skipped += usize::from(taken.is_none());
            if self.lines.len() > ROWS_MAX {
                return Err(wrong(format!("more than {ROWS_MAX} codes and names; import fewer countries")));
            }
        }
        Ok(())
    }

    fn add_postal_code(&mut self, columns: &[&str]) -> Option<()> {
        let &[country, code, name, _, region, _, _, _, _, lat, lon, ..] = columns else { return None };
        let place = format_place_columns(name, region, country, lat, lon)?;
        let country = Country::new(country)?;
        // Strip the extra parts of codes such as `75008 CEDEX 08` and `LV-1050`.
        let code =
            code.split(" CEDEX").next()?.trim_start_matches(&format!("{country}-")).trim_start_matches("L-");
        let code = PostalCode::new(code)?;
        // Postal code files have no time zones.
        self.lines.push(format!("#{country} {}\t{place}\t\t?", code.as_str()));
        self.shapes.insert(format!("%\t{}\t{country}", code.format_pattern()));
        self.counts.codes += 1;
        Some(())
    }

    fn add_city(&mut self, columns: &[&str]) -> Option<()> {
        let &[_, name, plain, others, lat, lon, "P", _, country, _, region, _, _, _, people, _, _, zone, _] =
            columns
        else {
            return None;
        };
        let place = format_place_columns(name, region, country, lat, lon)?;
        let people = people.parse().unwrap_or(0.0_f64).clamp(10.0, 1e8);
        let zone = if zone.is_empty() { "?" } else { zone };
        // All-uppercase names are airport codes.
        let others = others.split(',').filter(|other| {
            people >= ALTERNATE_NAMES_POPULATION_MIN && !other.bytes().all(|b| b.is_ascii_uppercase())
        });
        let keys: BTreeSet<String> =
            others.chain([name, plain]).map(fold).filter(|key| !key.is_empty()).collect();
        self.lines
            .extend(keys.iter().map(|key| format!("{key}\t{place}\t{:.0}\t{zone}", 10.0 * people.log10())));
        self.counts.cities += 1;
        Some(())
    }
}

/// Formats the table columns from name to longitude.
fn format_place_columns(name: &str, region: &str, country: &str, lat: &str, lon: &str) -> Option<String> {
    let country = Country::new(country)?;
    let point = Point::new(lat.parse().ok()?, lon.parse().ok()?)?;
    // Outside the US, regions are numeric codes that street addresses do not use.
    let region = if country == Country::US { region } else { "" };
    (!name.is_empty())
        .then(|| format!("{name}\t{region}\t{country}\t{:.3}\t{:.3}", point.lat_deg(), point.lon_deg()))
}
