//! An encrypted file format that detects truncation and tampering.
//!
//! ```text
//! file    magic (16) | salt (16) | frames
//! frame   length (4) | ciphertext, including a 16-byte tag
//! ```
//!
//! Each file has its own key, derived from the given key and the salt. Each frame is encrypted with
//! AES-256-GCM, using a nonce made of its number and whether it is the last frame.

use std::io::{self, Read, Write};

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use zeroize::Zeroizing;

/// Context string for key derivation. Change it together with the format.
const KEY_DERIVATION_CONTEXT: &str = "marquee 2026 backup";
const MAGIC: &[u8; 16] = b"marquee backup 1";
const SALT_BYTES: usize = 16;
/// Maximum size of an encrypted frame, well above that of the largest table row.
const FRAME_BYTES_MAX: usize = 64 << 20;

/// Error returned when an encrypted file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum DecryptError {
    /// The file does not start with the magic bytes.
    #[error("not a backup file")]
    Foreign,
    /// The first frame fails authentication.
    #[error("cannot decrypt the file: the key is wrong, or the start of the file is corrupt")]
    WrongKey,
    /// The frame at this byte offset is too long or fails authentication.
    #[error("the file is corrupt or was modified at byte {0}")]
    Damaged(u64),
    /// The file ends within or before the frame at this byte offset.
    #[error("the file is truncated at byte {0}")]
    Short(u64),
    /// Reading failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

fn derive_file_key(secret: &[u8; 32], salt: &[u8]) -> io::Result<LessSafeKey> {
    let material = Zeroizing::new([secret.as_slice(), salt].concat());
    let key = Zeroizing::new(blake3::derive_key(KEY_DERIVATION_CONTEXT, &material));
    let key = UnboundKey::new(&AES_256_GCM, &*key).map_err(crypto_error)?;
    Ok(LessSafeKey::new(key))
}

fn crypto_error(_unspecified: ring::error::Unspecified) -> io::Error {
    io::Error::other("a cryptographic operation failed")
}

fn nonce(number: u64, is_last: bool) -> Nonce {
    let mut nonce = [0; NONCE_LEN];
    nonce[..8].copy_from_slice(&number.to_le_bytes());
    nonce[8] = is_last.into();
    Nonce::assume_unique_for_key(nonce)
}

/// Writes an encrypted file.
pub struct EncryptingWriter<W> {
    out: W,
    key: LessSafeKey,
    frames: u64,
}

impl<W: Write> EncryptingWriter<W> {
    /// Writes the file header, with a random salt.
    pub fn new(mut out: W, secret: &[u8; 32]) -> io::Result<Self> {
        let salt: [u8; SALT_BYTES] = crate::keys::random_bytes();
        out.write_all(MAGIC)?;
        out.write_all(&salt)?;
        Ok(Self { out, key: derive_file_key(secret, &salt)?, frames: 0 })
    }

    /// Encrypts and writes a frame. It must not be empty, because an empty frame marks the end of the file.
    pub fn write_frame(&mut self, plain: Vec<u8>) -> io::Result<()> {
        self.encrypt_frame(plain, false)
    }

    /// Writes the final frame.
    pub fn finish(mut self) -> io::Result<W> {
        self.encrypt_frame(Vec::new(), true)?;
        Ok(self.out)
    }

    fn encrypt_frame(&mut self, mut frame: Vec<u8>, is_last: bool) -> io::Result<()> {
        let nonce = nonce(self.frames, is_last);
        self.key.seal_in_place_append_tag(nonce, Aad::empty(), &mut frame).map_err(crypto_error)?;
        self.frames += 1;
        let length = u32::try_from(frame.len()).map_err(io::Error::other)?;
        self.out.write_all(&length.to_le_bytes())?;
        self.out.write_all(&frame)
    }
}

/// Reads an encrypted file.
pub struct DecryptingReader<R> {
    from: R,
    key: LessSafeKey,
    frames: u64,
    at: u64,
}

impl<R: Read> DecryptingReader<R> {
    /// Reads the file header. A wrong key is detected only at the first frame.
    pub fn new(mut from: R, secret: &[u8; 32]) -> Result<Self, DecryptError> {
        let mut head = [0; MAGIC.len() + SALT_BYTES];
        from.read_exact(&mut head).map_err(|error| map_read_error(error, 0))?;
        let (magic, salt) = head.split_at(MAGIC.len());
        if magic != MAGIC {
            return Err(DecryptError::Foreign);
        }
        Ok(Self { from, key: derive_file_key(secret, salt)?, frames: 0, at: head.len() as u64 })
    }

    /// Returns the next frame, or `None` after the last.
    pub fn next_frame(&mut self) -> Result<Option<Vec<u8>>, DecryptError> {
        let at = self.at;
        let mut length = [0; 4];
        self.from.read_exact(&mut length).map_err(|error| map_read_error(error, at))?;
        let length = u32::from_le_bytes(length) as usize;
        if length > FRAME_BYTES_MAX {
            return Err(DecryptError::Damaged(at));
        }
        let mut frame = vec![0; length];
        self.from.read_exact(&mut frame).map_err(|error| map_read_error(error, at))?;
        let is_last = length == AES_256_GCM.tag_len();
        let opened = self.key.open_in_place(nonce(self.frames, is_last), Aad::empty(), &mut frame);
        let opened = opened.map(|plain| plain.len());
        let plain = opened.map_err(|_refused| match self.frames {
            0 => DecryptError::WrongKey,
            _ => DecryptError::Damaged(at),
        })?;
        self.frames += 1;
        self.at += 4 + length as u64;
        if is_last {
            return Ok(None);
        }
        frame.truncate(plain);
        Ok(Some(frame))
    }
}

fn map_read_error(error: io::Error, at: u64) -> DecryptError {
    if error.kind() == io::ErrorKind::UnexpectedEof {
        DecryptError::Short(at)
    } else {
        DecryptError::Io(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: [u8; 32] = [7; 32];

    fn encrypted_sample() -> Vec<u8> {
        let mut sealer = EncryptingWriter::new(Vec::new(), &KEY).unwrap();
        for frame in ["one", "two", "three"] {
            sealer.write_frame(frame.as_bytes().to_vec()).unwrap();
        }
        sealer.finish().unwrap()
    }

    fn decrypt(file: &[u8], key: &[u8; 32]) -> Result<String, DecryptError> {
        let mut opener = DecryptingReader::new(file, key)?;
        let mut text = String::new();
        while let Some(frame) = opener.next_frame()? {
            text.push_str(std::str::from_utf8(&frame).unwrap());
        }
        Ok(text)
    }

    #[test]
    fn file_decrypts_only_with_its_key() {
        let file = encrypted_sample();
        assert!(!file.windows(3).any(|window| window == b"two"));
        assert_eq!(decrypt(&file, &KEY).unwrap(), "onetwothree");
        assert!(matches!(decrypt(&file, &[8; 32]), Err(DecryptError::WrongKey)));
        assert!(matches!(decrypt(b"a letter of some length, and more", &KEY), Err(DecryptError::Foreign)));
    }

    #[test]
    fn bit_flips_and_truncation_are_detected() {
        let file = encrypted_sample();
        for place in 0..file.len() {
            let mut other = file.clone();
            other[place] ^= 1 << (place % 8);
            assert!(decrypt(&other, &KEY).is_err(), "byte {place}");
            assert!(decrypt(&file[..place], &KEY).is_err(), "cut at {place}");
        }
        // Drop or reorder whole frames.
        let frame = |number: usize| 32 + [0, 23, 46, 71][number]..32 + [23, 46, 71, 91][number];
        let of = |frames: &[usize]| {
            let frames = frames.iter().flat_map(|number| &file[frame(*number)]);
            file[..32].iter().chain(frames).copied().collect::<Vec<_>>()
        };
        assert_eq!(of(&[0, 1, 2, 3]), file);
        for frames in [&[0, 1, 3][..], &[1, 0, 2, 3], &[0, 1, 2], &[3]] {
            assert!(decrypt(&of(frames), &KEY).is_err(), "{frames:?}");
        }
    }
}
