//! DKIM signatures (RFC 6376; Ed25519 per RFC 8463), which let receivers authenticate our e-mails.

use data_encoding::BASE64;
use rcgen::{KeyPair, PKCS_ED25519, PKCS_RSA_SHA256, PublicKeyData, SigningKey as _};
use ring::digest::{SHA256, digest};
use rsa::PrivateKey;
use rsa::pkcs1::DecodeRsaPrivateKey as _;
use rsa::pkcs8::{EncodePrivateKey as _, LineEnding};
use zeroize::Zeroizing;

/// The headers that are signed if present. RFC 8058 requires `List-Unsubscribe` and `List-Unsubscribe-Post`
/// to be among them.
const SIGNED_HEADERS: [&str; 12] = [
    "from",
    "to",
    "subject",
    "date",
    "message-id",
    "reply-to",
    "mime-version",
    "content-type",
    "content-transfer-encoding",
    "auto-submitted",
    "list-unsubscribe",
    "list-unsubscribe-post",
];
/// Oversigned headers: listed one extra time, so that adding another in transit breaks the signature.
const OVERSIGNED_HEADERS: [&str; 6] =
    ["from", "to", "subject", "reply-to", "list-unsubscribe", "list-unsubscribe-post"];
/// The line length at which the signature is folded.
const FOLD_WIDTH: usize = 72;
/// Receivers distrust shorter keys, and some DNS providers cannot store longer ones.
const RSA_BITS: usize = 2_048;

/// Signs e-mails with a DKIM key.
pub struct Signer {
    domain: String,
    selector: String,
    key: KeyPair,
}

/// The reason a DKIM key cannot be loaded or generated.
#[derive(Debug, thiserror::Error)]
pub enum InvalidKey {
    /// The key cannot be parsed.
    #[error("is not a PEM private key; generate one with `marquee mail key`")]
    Pem,
    /// The key uses an algorithm that DKIM does not support.
    #[error("uses an algorithm that DKIM does not support; it must be RSA or Ed25519")]
    Kind,
    /// Key generation failed.
    #[error("failed to generate a key: {0}")]
    Made(String),
}

/// The algorithm of a DKIM key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyKind {
    /// RSA, which every receiver can verify.
    Rsa,
    /// Ed25519, which is shorter but is ignored by some large receivers.
    Ed25519,
}

impl Signer {
    /// Loads a private key whose public key `domain` publishes under `selector`.
    ///
    /// # Errors
    /// If `pem` is not an RSA or Ed25519 private key.
    pub fn new(domain: &str, selector: &str, pem: &str) -> Result<Self, InvalidKey> {
        let unreadable = |_reason| InvalidKey::Pem;
        let key = if pem.contains("BEGIN RSA PRIVATE KEY") {
            // Convert PKCS #1 to PKCS #8, the only format that `KeyPair` reads.
            let key = PrivateKey::from_pkcs1_pem(pem).map_err(|_reason| InvalidKey::Pem)?;
            let pem = key.to_pkcs8_pem(LineEnding::LF).map_err(|_reason| InvalidKey::Pem)?;
            KeyPair::from_pem(&pem).map_err(unreadable)?
        } else {
            KeyPair::from_pem(pem).map_err(unreadable)?
        };
        if ![&PKCS_RSA_SHA256, &PKCS_ED25519].contains(&PublicKeyData::algorithm(&key)) {
            return Err(InvalidKey::Kind);
        }
        Ok(Self { domain: domain.to_owned(), selector: selector.to_owned(), key })
    }

    /// Returns the name of the DNS record that publishes the public key.
    #[must_use]
    pub fn record_name(&self) -> String {
        format!("{}._domainkey.{}", self.selector, self.domain)
    }

    /// Returns the value of the DNS TXT record that publishes the public key.
    #[must_use]
    pub fn record(&self) -> String {
        let (kind, key) = match self.kind() {
            KeyKind::Rsa => ("rsa", self.key.subject_public_key_info()),
            KeyKind::Ed25519 => ("ed25519", self.key.public_key_raw().to_vec()),
        };
        format!("v=DKIM1; k={kind}; p={}", BASE64.encode(&key))
    }

    fn kind(&self) -> KeyKind {
        if PublicKeyData::algorithm(&self.key) == &PKCS_ED25519 { KeyKind::Ed25519 } else { KeyKind::Rsa }
    }

    /// Returns the unchanged e-mail with a `DKIM-Signature` header prepended. `now_s` is the Unix time in
    /// seconds.
    pub(super) fn sign(&self, email: &[u8], now_s: u64) -> Result<Vec<u8>, String> {
        let end = email.windows(4).position(|bytes| bytes == b"\r\n\r\n").ok_or("the e-mail has no body")?;
        let head = String::from_utf8_lossy(&email[..end + 2]);
        let body = &email[end + 4..];
        let fields = parse_headers(&head);
        let is_there = |name: &&str| fields.iter().any(|(known, _value)| known == name);
        let names: Vec<&str> =
            SIGNED_HEADERS.into_iter().filter(is_there).chain(OVERSIGNED_HEADERS).collect();
        let lines: Vec<String> = names.chunks(4).map(|names| names.join(":")).collect();
        let algorithm = match self.kind() {
            KeyKind::Rsa => "rsa-sha256",
            KeyKind::Ed25519 => "ed25519-sha256",
        };
        let mut signature = format!(
            "v=1; a={algorithm}; c=relaxed/relaxed; d={}; s={};\r\n\tt={now_s}; h={};\r\n\tbh={};\r\n\tb=",
            self.domain,
            self.selector,
            lines.join(":\r\n\t "),
            BASE64.encode(digest(&SHA256, &canonicalize_body(body)).as_ref()),
        );
        let mut data = String::new();
        for (nth, name) in names.iter().enumerate() {
            // The second listing of an oversigned header name matches no header, so it adds no signed data.
            let value =
                fields.iter().find(|(known, _value)| known == name).filter(|_| !names[..nth].contains(name));
            if let Some((name, value)) = value {
                data.push_str(&format!("{name}:{value}\r\n"));
            }
        }
        data.push_str(&format!("dkim-signature:{}", canonicalize_header(&signature)));
        let signed = match self.kind() {
            KeyKind::Rsa => self.key.sign(data.as_bytes()),
            KeyKind::Ed25519 => self.key.sign(digest(&SHA256, data.as_bytes()).as_ref()),
        };
        let signed = BASE64.encode(&signed.map_err(|error| error.to_string())?);
        let lines: Vec<&str> = (0..signed.len())
            .step_by(FOLD_WIDTH)
            .map(|at| &signed[at..signed.len().min(at + FOLD_WIDTH)])
            .collect();
        signature.push_str(&lines.join("\r\n\t "));
        Ok([b"DKIM-Signature: ", signature.as_bytes(), b"\r\n", email].concat())
    }
}

impl std::fmt::Debug for Signer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Signer").field("record", &self.record_name()).finish_non_exhaustive()
    }
}

/// Generates a private key in PEM format.
///
/// # Errors
/// If the system's random number generator fails.
pub fn new_key(kind: KeyKind) -> Result<Zeroizing<String>, InvalidKey> {
    let made = |error: &dyn std::fmt::Display| InvalidKey::Made(error.to_string());
    match kind {
        KeyKind::Rsa => {
            let key = PrivateKey::new(&mut getrandom::SysRng, RSA_BITS).map_err(|error| made(&error))?;
            key.to_pkcs8_pem(LineEnding::LF).map_err(|error| made(&error))
        }
        KeyKind::Ed25519 => {
            let key = KeyPair::generate_for(&PKCS_ED25519).map_err(|error| made(&error))?;
            Ok(Zeroizing::new(key.serialize_pem()))
        }
    }
}

/// Parses an e-mail's headers into relaxed canonical form.
fn parse_headers(head: &str) -> Vec<(String, String)> {
    let mut fields: Vec<(String, String)> = Vec::new();
    for line in head.split_terminator("\r\n") {
        match (line.starts_with([' ', '\t']), line.split_once(':'), fields.last_mut()) {
            (true, _colon, Some((_name, value))) => value.push_str(line),
            (false, Some((name, value)), _last) => {
                fields.push((name.trim_end().to_ascii_lowercase(), value.to_owned()));
            }
            (true, _, None) | (false, None, _) => {}
        }
    }
    fields.into_iter().map(|(name, value)| (name, canonicalize_header(&value))).collect()
}

/// Canonicalizes a header value: collapses whitespace and trims both ends (RFC 6376, 3.4.2).
fn canonicalize_header(value: &str) -> String {
    value.split([' ', '\t', '\r', '\n']).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Canonicalizes a body: collapses whitespace, and removes it at line ends along with trailing empty lines
/// (RFC 6376, 3.4.4).
fn canonicalize_body(body: &[u8]) -> Vec<u8> {
    let mut relaxed = Vec::with_capacity(body.len());
    let mut blank = false;
    let mut ends = 0;
    let mut rest = body;
    while let Some((byte, after)) = rest.split_first() {
        if rest.starts_with(b"\r\n") {
            blank = false;
            ends += 1;
            rest = &rest[2..];
            continue;
        }
        rest = after;
        if matches!(byte, b' ' | b'\t') {
            blank = true;
            continue;
        }
        (0..std::mem::take(&mut ends)).for_each(|_line| relaxed.extend_from_slice(b"\r\n"));
        if std::mem::take(&mut blank) {
            relaxed.push(b' ');
        }
        relaxed.push(*byte);
        // Copy the rest of the word at once. In an attachment, that is the whole line.
        let word_end = word_length(rest);
        relaxed.extend_from_slice(&rest[..word_end]);
        rest = &rest[word_end..];
    }
    if !relaxed.is_empty() {
        relaxed.extend_from_slice(b"\r\n");
    }
    relaxed
}

/// Returns the number of bytes before the first space or control character.
fn word_length(bytes: &[u8]) -> usize {
    const BLOCK_BYTES: usize = 16;
    // Without an early exit, the compiler tests a whole block at once.
    let is_in_word = |block: &&[u8; BLOCK_BYTES]| block.iter().fold(true, |all, byte| all & (*byte > b' '));
    let skipped = bytes.as_chunks().0.iter().take_while(is_in_word).count() * BLOCK_BYTES;
    skipped + bytes[skipped..].iter().take_while(|byte| **byte > b' ').count()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Verifies a signature as a receiver would, using only the received bytes and the DNS record.
    pub(crate) fn is_signature_valid(email: &[u8], record: &str) -> bool {
        let text = String::from_utf8_lossy(email);
        let (head, _body) = text.split_once("\r\n\r\n").unwrap();
        let body = &email[head.len() + 4..];
        let all = parse_headers(&format!("{head}\r\n"));
        let signature = &all.iter().find(|(name, _value)| name == "dkim-signature").unwrap().1;
        let tag = |name: &str| {
            let tag = signature.split("; ").find_map(|tag| tag.trim().strip_prefix(name)).unwrap();
            tag.trim_end_matches(';').replace(' ', "")
        };
        let mut left = all.clone();
        let mut data = String::new();
        for name in tag("h=").split(':') {
            if let Some(at) = left.iter().rposition(|(known, _value)| known == name) {
                let (name, value) = left.remove(at);
                data.push_str(&format!("{name}:{value}\r\n"));
            }
        }
        let unsigned = signature.split_once(" b=").unwrap().0;
        data.push_str(&format!("dkim-signature:{unsigned} b="));
        let key = BASE64.decode(record.split_once("p=").unwrap().1.as_bytes()).unwrap();
        let signed = BASE64.decode(tag("b=").as_bytes()).unwrap();
        let is_signed = if record.contains("k=rsa") {
            // Skip the 24-byte prefix that identifies the key's algorithm.
            ring::signature::UnparsedPublicKey::new(&ring::signature::RSA_PKCS1_2048_8192_SHA256, &key[24..])
                .verify(data.as_bytes(), &signed)
        } else {
            ring::signature::UnparsedPublicKey::new(&ring::signature::ED25519, &key)
                .verify(digest(&SHA256, data.as_bytes()).as_ref(), &signed)
        };
        is_signed.is_ok() && tag("bh=") == BASE64.encode(digest(&SHA256, &canonicalize_body(body)).as_ref())
    }

    const SAMPLE_EMAIL: &str = "From: Marquee <tickets@example.com>\r\nTo: ann@example.org\r\nSubject: Your\r\n  tickets \r\n\
        List-Unsubscribe: <https://example.com/a>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n\r\n\
        Hello  Ann, \t\r\n\r\n\tgood day.\r\n\r\n \r\n";

    #[test]
    fn whitespace_is_collapsed_after_a_word_of_any_length() {
        for length in 1..50 {
            let word = "x".repeat(length);
            let body = canonicalize_body(format!("{word}\t {word} \r\n{word}").as_bytes());
            assert_eq!(body, format!("{word} {word}\r\n{word}\r\n").as_bytes());
        }
    }

    #[test]
    fn both_key_types_sign_and_tampering_is_detected() {
        for kind in [KeyKind::Ed25519, KeyKind::Rsa] {
            let signer = Signer::new("example.com", "marquee", &new_key(kind).unwrap()).unwrap();
            let record = signer.record();
            let signed = signer.sign(SAMPLE_EMAIL.as_bytes(), 1_700_000_000).unwrap();
            assert!(signed.ends_with(SAMPLE_EMAIL.as_bytes()), "signing must not change the e-mail");
            assert!(is_signature_valid(&signed, &record), "{}", String::from_utf8_lossy(&signed));
            let signed = String::from_utf8(signed).unwrap();
            assert!(signed.lines().all(|line| line.len() < 100), "{signed}");
            for (from, to) in [
                ("Hello", "Hallo"),
                ("One-Click", "Two-Click"),
                ("com/a>", "com/b>"),
                ("To: ann", "From: eve@example.org\r\nTo: ann"),
                ("To: ann", "Reply-To: eve@example.org\r\nTo: ann"),
            ] {
                assert!(!is_signature_valid(signed.replacen(from, to, 1).as_bytes(), &record), "{to}");
            }
            assert!(
                is_signature_valid(signed.replace("Hello  Ann", "Hello Ann").as_bytes(), &record),
                "whitespace changes are tolerated"
            );
        }
    }

    /// A signature from another implementation (dkimpy), with the key bytes 0 to 31.
    const DKIMPY_SIGNATURE: &str = "DKIM-Signature: v=1; a=ed25519-sha256; c=relaxed/relaxed; d=example.com;\r\n \
        i=@example.com; q=dns/txt; s=s1; t=1700000000; h=from : to : subject :\r\n \
        list-unsubscribe : list-unsubscribe-post : from;\r\n bh=ntpd1FDasswYNVgGIK1p2Y21Mh1gL97uGdK9g4vaVuM=;\r\n \
        b=Cl6REqBEzbWpJuM/9Xp4nN28FKYP2yBcf6XPxpqZIjBxRV2ZlNErz4DIwuXFRQMjIv6Av\r\n mPIvxGIbEC12w8QCw==\r\n";

    #[test]
    fn signature_from_another_implementation_verifies() {
        let record = "v=DKIM1; k=ed25519; p=A6EHv/POEL4dcN0Y50vAmWfk1jCbpQ1fHdyGZBJVMbg=";
        assert!(is_signature_valid(format!("{DKIMPY_SIGNATURE}{SAMPLE_EMAIL}").as_bytes(), record));
    }

    #[test]
    fn canonicalization_matches_rfc_examples() {
        for (body, relaxed) in [
            (" C \r\nD \t E\r\n\r\n\r\n", " C\r\nD E\r\n"),
            ("", ""),
            ("\r\n\r\n", ""),
            ("a", "a\r\n"),
            ("one\t two\rthree\r\nfour ", "one two\rthree\r\nfour\r\n"),
            ("\r\n\r\na \r\n \r\nb", "\r\n\r\na\r\n\r\nb\r\n"),
        ] {
            assert_eq!(String::from_utf8(canonicalize_body(body.as_bytes())).unwrap(), relaxed, "{body:?}");
        }
        assert_eq!(
            parse_headers("A: X\r\nB : Y\t\r\n\tZ  \r\n"),
            [("a".into(), "X".into()), ("b".into(), "Y Z".into())]
        );
    }

    #[test]
    fn invalid_key_is_rejected_on_load() {
        let other = KeyPair::generate().unwrap().serialize_pem();
        assert!(matches!(Signer::new("example.com", "a", &other), Err(InvalidKey::Kind)));
        assert!(matches!(Signer::new("example.com", "a", "secret"), Err(InvalidKey::Pem)));
    }
}
