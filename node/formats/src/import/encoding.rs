//! Detects a file's character encoding and decodes it.

use std::fmt;
use std::str::FromStr;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};

/// Number of bytes sampled to guess the code page, counted from the first non-ASCII byte.
const SAMPLE_BYTES_MAX: usize = 64 << 10;

/// An encoding from the WHATWG Encoding Standard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Encoding(&'static encoding_rs::Encoding);

/// The hints about a file's encoding.
#[derive(Debug, Clone, Copy, Default)]
pub struct EncodingHints<'a> {
    /// The encoding that the user chose.
    pub chosen: Option<Encoding>,
    /// The ISO 3166 code of the country that the file is from, or an empty text. A guess prefers its encodings.
    pub country: &'a str,
}

/// Error for an unknown encoding name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("unknown encoding: use a name such as utf-8, windows-1252, macintosh or shift_jis")]
pub struct UnknownEncoding;

impl Encoding {
    /// Decodes a file and normalizes its line endings to `\n`. A byte order mark overrides the hints, and is removed.
    /// Also returns the encoding if that had to be guessed.
    pub(super) fn decode(bytes: &[u8], hints: EncodingHints<'_>) -> (String, Option<Self>) {
        let EncodingHints { chosen, country } = hints;
        let is_unicode = encoding_rs::Encoding::for_bom(bytes).is_some() || str::from_utf8(bytes).is_ok();
        let guess = (chosen.is_none() && !is_unicode).then(|| Self::guess(bytes, country));
        let encoding = chosen.or(guess).map_or(encoding_rs::UTF_8, |encoding| encoding.0);
        let mut text = encoding.decode(bytes).0.replace("\r\n", "\n");
        if text.contains('\r') {
            text = text.replace('\r', "\n");
        }
        (text, guess)
    }

    /// Guesses the legacy code page in which the bytes most resemble natural language.
    fn guess(bytes: &[u8], country: &str) -> Self {
        let end = bytes.len().min(encoding_rs::Encoding::ascii_valid_up_to(bytes) + SAMPLE_BYTES_MAX);
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        detector.feed(&bytes[..end], end == bytes.len());
        // A country's code is its top-level domain, and `gb` counts as Western like `uk`. The detector panics on
        // capitals, periods and non-ASCII text.
        let domain = country.to_ascii_lowercase().into_bytes();
        let domain = domain.iter().all(u8::is_ascii_lowercase).then_some(domain.as_slice());
        Self(detector.guess(domain, Utf8Detection::Deny))
    }
}

impl FromStr for Encoding {
    type Err = UnknownEncoding;

    fn from_str(text: &str) -> Result<Self, UnknownEncoding> {
        encoding_rs::Encoding::for_label_no_replacement(text.as_bytes()).map(Self).ok_or(UnknownEncoding)
    }
}

impl fmt::Display for Encoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode(text: &str, name: &str) -> Vec<u8> {
        match name {
            "utf-16le" => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "utf-16be" => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            _ => name.parse::<Encoding>().unwrap().0.encode(text).0.into_owned(),
        }
    }

    #[test]
    fn utf_8_and_marked_utf_16_need_no_guess() {
        for (name, text) in [
            ("utf-8", "\nCafé\n"),
            ("utf-8", "\rCafé\r"),
            ("utf-8", "\u{feff}\r\nCafé\r\n"),
            ("utf-16le", "\u{feff}\r\nCafé\r\n"),
            ("utf-16be", "\u{feff}\r\nCafé\r\n"),
        ] {
            assert_eq!(
                Encoding::decode(&encode(text, name), EncodingHints::default()),
                ("\nCafé\n".to_owned(), None),
                "{name}"
            );
        }
    }

    #[test]
    fn code_pages_are_guessed_from_content() {
        for (name, title) in [
            ("windows-1252", "Café"),
            ("windows-1252", "Die Zauberflöte;Großer Saal;45,00 €"),
            ("windows-1252", "La vida es sueño"),
            ("windows-1250", "Příhody lišky Bystroušky"),
            ("windows-1251", "Лебединое озеро"),
            ("shift_jis", "白鳥の湖;大ホール"),
            ("euc-kr", "백조의 호수"),
        ] {
            let text = format!("event\n{title}\n");
            assert_eq!(
                Encoding::decode(&encode(&text, name), EncodingHints::default()),
                (text, name.parse().ok())
            );
        }
    }

    #[test]
    fn the_country_decides_between_similar_code_pages() {
        for (country, name, title) in [
            ("GB", "windows-1252", "Hamlet;£45"),
            ("GB", "windows-1252", "Night’s Dream – live;£45"),
            ("US", "windows-1252", "Così fan tutte;Aïda"),
            ("PL", "windows-1250", "Łódź"),
            ("GB", "windows-1251", "Лебединое озеро"),
            ("É.", "windows-1252", "Café"),
        ] {
            let text = format!("event\n{title}\n");
            let hints = EncodingHints { chosen: None, country };
            assert_eq!(Encoding::decode(&encode(&text, name), hints), (text, name.parse().ok()));
        }
    }

    #[test]
    fn a_chosen_encoding_reads_files_that_mislead_the_detector() {
        for (name, title) in [
            ("windows-1252", "Hamlet;£45"),
            ("windows-1252", "Night’s Dream – live;£45"),
            ("windows-1252", "Così fan tutte;Aïda"),
            ("utf-16le", "Café"),
            ("utf-16be", "Café"),
        ] {
            let text = format!("event\n{title}\n");
            let hints = EncodingHints { chosen: name.parse().ok(), country: "PL" };
            assert_eq!(Encoding::decode(&encode(&text, name), hints), (text, None));
        }
    }
}
