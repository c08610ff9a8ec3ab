//! Reads the XML parts of a ZIP package within a memory budget.

use std::collections::BTreeMap;
use std::io::Read;

use flate2::bufread::DeflateDecoder;
use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};
use rawzip::{CompressionMethod, ZipArchive, ZipArchiveEntryWayfinder, ZipSliceArchive};

use super::{check_limit, damaged};

/// Maximum total size of the parts that are read, after decompression.
pub(super) const UNPACKED_BYTES_MAX: usize = 64 << 20;
/// Maximum compression ratio of a part. Real sheets reach about 30.
const RATIO_MAX: usize = 200;
/// Parts up to this size may have any compression ratio.
const ANY_RATIO_BYTES: usize = 1 << 20;
/// Maximum number of files in the archive.
const PARTS_MAX: usize = 10_000;
/// Maximum nesting of XML elements.
const DEPTH_MAX: usize = 64;

pub(super) struct Package<'b> {
    archive: ZipSliceArchive<&'b [u8]>,
    /// Parts by lowercase name, because part names are case-insensitive.
    parts: BTreeMap<Vec<u8>, (ZipArchiveEntryWayfinder, CompressionMethod)>,
    unpacked_bytes: usize,
}

impl<'b> Package<'b> {
    pub(super) fn open(bytes: &'b [u8]) -> Result<Self, String> {
        let archive = ZipArchive::from_slice(bytes).map_err(damaged)?;
        let mut parts = BTreeMap::new();
        let mut entries = archive.entries();
        while let Some(entry) = entries.next_entry().map_err(damaged)? {
            let name = entry.file_path().as_bytes().to_ascii_lowercase();
            parts.insert(name, (entry.wayfinder(), entry.compression_method()));
            check_limit(parts.len(), PARTS_MAX, "parts")?;
        }
        Ok(Self { archive, parts, unpacked_bytes: 0 })
    }

    /// Returns the text of a part, or `None` if there is no such part.
    pub(super) fn read(&mut self, path: &str) -> Result<Option<String>, String> {
        let Some(&(location, method)) = self.parts.get(path.to_ascii_lowercase().as_bytes()) else {
            return Ok(None);
        };
        let entry = self.archive.get_entry(location).map_err(damaged)?;
        let size = usize::try_from(location.uncompressed_size_hint()).unwrap_or(usize::MAX);
        self.unpacked_bytes = self.unpacked_bytes.saturating_add(size);
        check_limit(self.unpacked_bytes, UNPACKED_BYTES_MAX, "bytes when unpacked")?;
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
        let mut bytes = Vec::with_capacity(size + 1);
        entry.verifying_reader(source.take(size as u64 + 1)).read_to_end(&mut bytes).map_err(damaged)?;
        String::from_utf8(bytes).map(Some).map_err(damaged)
    }
}

/// An XML event. Element names have no namespace prefix.
#[derive(Clone, Copy)]
pub(super) enum Xml<'e> {
    Open(&'e [u8], &'e BytesStart<'e>),
    Close(&'e [u8]),
    Text(&'e str),
}

/// Calls `visit` for each event of a document. Entities that the document defines are never expanded.
pub(super) fn walk(xml: &str, visit: &mut dyn FnMut(Xml<'_>) -> Result<(), String>) -> Result<(), String> {
    let mut reader = Reader::from_str(xml);
    reader.config_mut().expand_empty_elements = true;
    let mut depth = 0_usize;
    loop {
        match reader.read_event().map_err(damaged)? {
            Event::Start(tag) => {
                depth += 1;
                check_limit(depth, DEPTH_MAX, "levels of nested XML")?;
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
