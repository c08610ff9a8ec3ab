//! The pages that import schedules and orders.

pub(crate) mod orders;
pub(crate) mod schedule;

/// The character encodings that the import pages offer, by the names of the WHATWG Encoding Standard.
const ENCODINGS: [&str; 18] = [
    "UTF-8",
    "UTF-16LE",
    "UTF-16BE",
    "windows-1250",
    "windows-1251",
    "windows-1252",
    "windows-1253",
    "windows-1254",
    "windows-1255",
    "windows-1256",
    "windows-1257",
    "windows-1258",
    "windows-874",
    "macintosh",
    "Shift_JIS",
    "EUC-KR",
    "GBK",
    "Big5",
];
