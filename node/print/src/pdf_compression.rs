//! Compresses the streams of a finished PDF at a fast level.
//!
//! `krilla` has a fixed compression level, and allocates a compressor for each stream. That takes 6 million instructions
//! for two tickets, against 2 million here, and would add about 7 % to the CPU time of a browser purchase.

use std::io::Write as _;

use super::zlib;

const LENGTH_KEY: &str = "<</Length ";
/// Smaller streams, such as the character maps of a ticket, do not repay the cost of a compressor.
const STREAM_BYTES_MIN: usize = 2_048;

/// Returns `None` unless `pdf` has `krilla`'s layout: objects in numerical order, then one cross-reference table.
/// Objects are located only through that table, so no text in the document can be mistaken for one.
pub(super) fn compress_streams(pdf: &[u8]) -> Option<Vec<u8>> {
    let table_at = parse_offset(pdf.rsplit(|byte| *byte == b'\n').nth(1)?)?;
    let (table, trailer) = std::str::from_utf8(pdf.get(table_at..)?).ok()?.split_once("trailer\n")?;
    let (trailer, _table_at) = trailer.rsplit_once("startxref\n")?;
    // The first entry is the head of the free list.
    let (heading, entries) = table.split_once(" f\r\n")?;
    let starts = entries.lines().map(|entry| parse_offset(entry.strip_suffix(" 00000 n")?.as_bytes()));
    let bounds: Vec<usize> = starts.chain([Some(table_at)]).collect::<Option<_>>()?;

    let mut output = Vec::with_capacity(pdf.len());
    output.extend_from_slice(pdf.get(..bounds[0])?);
    let mut new_table = format!("{heading} f\r\n").into_bytes();
    for pair in bounds.windows(2) {
        new_table.extend_from_slice(format!("{:010} 00000 n\r\n", output.len()).as_bytes());
        let object = pdf.get(pair[0]..pair[1])?;
        output.extend_from_slice(compress_object(object).as_deref().unwrap_or(object));
    }
    write!(new_table, "trailer\n{trailer}startxref\n{}\n%%EOF", output.len()).ok()?;
    output.append(&mut new_table);
    Some(output)
}

/// Returns `None` unless the object is a large stream without a filter.
fn compress_object(object: &[u8]) -> Option<Vec<u8>> {
    if object.len() < STREAM_BYTES_MIN {
        return None;
    }
    let mut lines = object.splitn(3, |byte| *byte == b'\n');
    let id = std::str::from_utf8(lines.next()?).ok()?;
    let dictionary = std::str::from_utf8(lines.next()?).ok()?.strip_prefix(LENGTH_KEY)?;
    let (length, other_keys) = dictionary.split_at(dictionary.find(['/', '>'])?);
    // Metadata must stay readable for programs that do not parse PDF.
    if other_keys.contains("/Filter") || other_keys.contains("/Metadata") {
        return None;
    }
    let (plain, end) = lines.next()?.strip_prefix(b"stream\n")?.split_at_checked(length.parse().ok()?)?;
    let compressed = zlib::compress(plain).ok()?;
    let head = format!("{id}\n{LENGTH_KEY}{}/Filter/FlateDecode{other_keys}\nstream\n", compressed.len());
    Some([head.as_bytes(), compressed.as_slice(), end].concat())
}

fn parse_offset(digits: &[u8]) -> Option<usize> {
    std::str::from_utf8(digits).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use flate2::read::ZlibDecoder;

    use super::*;
    use crate::ticket::{PaperFormat, PrintableBooking, PrintableTicket, render_pdf};

    #[test]
    fn every_page_is_compressed_and_the_table_locates_every_object() {
        let ticket = PrintableTicket { code: "MQ1.a7Zk_09x".repeat(12), ..PrintableTicket::default() };
        let booking = PrintableBooking {
            title: "\nendobj\n1 0 obj\n<</Length 1>>\nstream\ntrailer\nstartxref\n0".to_owned(),
            language: "en".to_owned(),
            tickets: vec![ticket; 3],
            ..PrintableBooking::default()
        };
        let pdf = render_pdf(&booking, PaperFormat::Home).unwrap();
        let table_at = parse_offset(pdf.rsplit(|byte| *byte == b'\n').nth(1).unwrap()).unwrap();
        let table = std::str::from_utf8(&pdf[table_at..]).unwrap().strip_prefix("xref\n").unwrap();
        let mut pages = 0;
        for (index, entry) in table.lines().filter(|line| line.ends_with(" n")).enumerate() {
            let object = &pdf[entry[..10].parse::<usize>().unwrap()..];
            let lines: Vec<&[u8]> = object.splitn(4, |byte| *byte == b'\n').collect();
            assert_eq!(lines[0], format!("{} 0 obj", index + 1).as_bytes());
            let Some(start) = lines[1].strip_suffix(b"/Filter/FlateDecode>>") else { continue };
            let (stream, rest) = lines[3].split_at(parse_offset(&start[LENGTH_KEY.len()..]).unwrap());
            assert!(rest.starts_with(b"\nendstream"));
            let mut content = Vec::new();
            ZlibDecoder::new(stream).read_to_end(&mut content).unwrap();
            pages += usize::from(content.starts_with(b"/Artifact"));
        }
        assert_eq!(pages, 3);
    }
}
