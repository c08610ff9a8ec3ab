//! Reads the XML parts of a ZIP package within a memory budget.

use std::collections::BTreeMap;
use std::io::{BufReader, Read};

use flate2::bufread::DeflateDecoder;
use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use rawzip::{CompressionMethod, ZipArchive, ZipArchiveEntryWayfinder, ZipSliceArchive};

use super::{check_limit, damaged};

/// Maximum total size of the parts that are read for a program, after decompression.
pub(super) const UNPACKED_BYTES_MAX: usize = 64 << 20;
/// Maximum compression ratio of a part. Real sheets reach about 30.
const RATIO_MAX: usize = 200;
/// Parts up to this size may have any compression ratio.
const ANY_RATIO_BYTES: usize = 1 << 20;
/// Maximum number of files in the archive.
pub(super) const PARTS_MAX: usize = 10_000;
/// Maximum nesting of XML elements.
const DEPTH_MAX: usize = 64;
/// Maximum size of one tag or text.
pub(super) const TOKEN_BYTES_MAX: usize = 1 << 20;
/// Maximum size of the name or id of an element or part.
pub(super) const NAME_BYTES_MAX: usize = 255;

/// The content of a part, which is decompressed as it is read.
pub(super) type Part<'p> = Box<dyn Read + 'p>;

pub(super) struct Package<'b> {
    archive: ZipSliceArchive<&'b [u8]>,
    /// Parts by lowercase name, because part names are case-insensitive.
    parts: BTreeMap<Vec<u8>, (ZipArchiveEntryWayfinder, CompressionMethod)>,
    unpacked_bytes: usize,
    unpacked_bytes_max: usize,
}

impl<'b> Package<'b> {
    pub(super) fn open(bytes: &'b [u8], unpacked_bytes_max: usize) -> Result<Self, String> {
        let archive = ZipArchive::from_slice(bytes).map_err(damaged)?;
        let mut parts = BTreeMap::new();
        let mut entries = archive.entries();
        while let Some(entry) = entries.next_entry().map_err(damaged)? {
            let name = entry.file_path().as_bytes().to_ascii_lowercase();
            parts.insert(name, (entry.wayfinder(), entry.compression_method()));
            check_limit(parts.len(), PARTS_MAX, "parts")?;
        }
        Ok(Self { archive, parts, unpacked_bytes: 0, unpacked_bytes_max })
    }

    /// Opens a part, or returns `None` if there is no such part.
    pub(super) fn read(&mut self, path: &str) -> Result<Option<Part<'_>>, String> {
        let Some(&(location, method)) = self.parts.get(path.to_ascii_lowercase().as_bytes()) else {
            return Ok(None);
        };
        let entry = self.archive.get_entry(location).map_err(damaged)?;
        let size = usize::try_from(location.uncompressed_size_hint()).unwrap_or(usize::MAX);
        self.unpacked_bytes = self.unpacked_bytes.saturating_add(size);
        check_limit(self.unpacked_bytes, self.unpacked_bytes_max, "bytes when unpacked")?;
        if size > ANY_RATIO_BYTES && size / RATIO_MAX > entry.data().len() {
            return Err(format!(
                "it is compressed by more than {RATIO_MAX} to 1: save its table as \"CSV UTF-8\""
            ));
        }
        let source: Box<dyn Read + '_> = match method == CompressionMethod::STORE {
            true => Box::new(entry.data()),
            false => Box::new(DeflateDecoder::new(entry.data())),
        };
        // The declared size may be false. One more byte is enough for the verification to notice.
        Ok(Some(Box::new(entry.verifying_reader(source.take(size as u64 + 1)))))
    }
}

/// An XML event. Element names have no namespace prefix.
#[derive(Clone, Copy)]
pub(super) enum Xml<'e> {
    Open(&'e [u8], &'e BytesStart<'e>),
    Close(&'e [u8]),
    Text(&'e str),
}

/// Calls `visit` for each event of a part, if it exists. Entities that it defines are never expanded.
pub(super) fn walk(
    xml: Option<Part<'_>>,
    visit: &mut dyn FnMut(Xml<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let Some(xml) = xml else { return Ok(()) };
    let mut reader = Reader::from_reader(BufReader::new(xml).take(0));
    let mut token = Vec::new();
    reader.config_mut().expand_empty_elements = true;
    let mut depth = 0_usize;
    loop {
        token.clear();
        reader.get_mut().set_limit(TOKEN_BYTES_MAX as u64 + 1);
        let event = reader.read_event_into(&mut token);
        let token_bytes = TOKEN_BYTES_MAX + 1 - reader.get_ref().limit() as usize;
        check_limit(token_bytes, TOKEN_BYTES_MAX, "bytes in one tag or text")?;
        match event.map_err(damaged)? {
            Event::Start(tag) => {
                depth += 1;
                check_limit(depth, DEPTH_MAX, "levels of nested XML")?;
                check_limit(tag.name().into_inner().len(), NAME_BYTES_MAX, "bytes in the name of a tag")?;
                visit(Xml::Open(tag.local_name().into_inner(), &tag))?;
            }
            Event::End(tag) => {
                depth = depth.saturating_sub(1);
                visit(Xml::Close(tag.local_name().into_inner()))?;
            }
            Event::Text(text) => visit(Xml::Text(&text.decode().map_err(damaged)?))?,
            Event::CData(text) => visit(Xml::Text(&text.decode().map_err(damaged)?))?,
            Event::GeneralRef(name) => {
                let reference = format!("&{};", name.decode().map_err(damaged)?);
                visit(Xml::Text(&unescape(&reference).map_err(damaged)?))?;
            }
            Event::Eof if depth > 0 => return Err(damaged("a part is truncated")),
            Event::Eof => return Ok(()),
            Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
        }
    }
}

/// Returns the value of an attribute, whatever its namespace prefix.
pub(super) fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = tag.attributes();
    attributes.with_checks(false);
    let found = attributes.map_while(Result::ok).find(|found| {
        found.key.local_name().into_inner() == name.as_bytes() && found.key.as_namespace_binding().is_none()
    })?;
    let value = unescape(str::from_utf8(&found.value).ok()?).ok()?;
    Some(value.into_owned())
}
