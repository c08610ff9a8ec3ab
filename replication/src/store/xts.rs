//! XTS mode (IEEE 1619) over AES-256, for whole blocks only.
//!
//! All blocks of a sector are passed to the cipher at once, so that the CPU can process several in parallel.
//! One block at a time is three times slower. The tests compare the output with the `xts-mode` crate.

use aes::Aes256;
use aes::cipher::{Array, Block, BlockCipherDecrypt, BlockCipherEncrypt, KeyInit};

use super::key::StorageKey;

/// The length of a cipher block, in bytes.
pub(super) const BLOCK_BYTES: usize = 16;

/// The data cipher and the tweak cipher of XTS.
pub(super) struct XtsCipher {
    data: Aes256,
    tweak: Aes256,
}

impl XtsCipher {
    pub(super) fn new(key: &StorageKey) -> Self {
        let (data, tweak) = key.halves();
        let cipher = |half: &[u8]| {
            // Each half is 32 bytes, the length of an AES-256 key.
            Aes256::new_from_slice(half).expect("half a storage key is an AES-256 key")
        };
        Self { data: cipher(data), tweak: cipher(tweak) }
    }

    /// Encrypts a sector in place. Its length must be a multiple of [`BLOCK_BYTES`].
    pub(super) fn encrypt(&self, sector: &mut [u8], tweak: [u8; BLOCK_BYTES]) {
        let first = self.encrypt_tweak(tweak);
        let blocks = as_blocks(sector);
        xor_tweaks(blocks, first);
        self.data.encrypt_blocks(blocks);
        xor_tweaks(blocks, first);
    }

    /// Decrypts a sector in place. Its length must be a multiple of [`BLOCK_BYTES`].
    pub(super) fn decrypt(&self, sector: &mut [u8], tweak: [u8; BLOCK_BYTES]) {
        let first = self.encrypt_tweak(tweak);
        let blocks = as_blocks(sector);
        xor_tweaks(blocks, first);
        self.data.decrypt_blocks(blocks);
        xor_tweaks(blocks, first);
    }

    fn encrypt_tweak(&self, tweak: [u8; BLOCK_BYTES]) -> u128 {
        let mut block = Array(tweak);
        self.tweak.encrypt_block(&mut block);
        u128::from_le_bytes(block.into())
    }
}

fn as_blocks(sector: &mut [u8]) -> &mut [Block<Aes256>] {
    let (blocks, rest) = Block::<Aes256>::slice_as_chunks_mut(sector);
    assert!(rest.is_empty(), "a sector must consist of whole blocks");
    blocks
}

/// XORs each block with its tweak: `first` multiplied by successive powers of α in GF(2¹²⁸).
fn xor_tweaks(blocks: &mut [Block<Aes256>], first: u128) {
    let mut tweak = first;
    for block in blocks {
        let masked = u128::from_le_bytes((*block).into()) ^ tweak;
        *block = Array(masked.to_le_bytes());
        let carry = tweak >> 127;
        tweak = (tweak << 1) ^ (carry * 0x87);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use xts_mode::Xts128;

    use super::*;

    proptest! {
        #[test]
        fn output_matches_the_xts_mode_crate(
            key in any::<[u8; 32]>(), other in any::<[u8; 32]>(), tweak in any::<[u8; BLOCK_BYTES]>(),
            seed in any::<u8>(), blocks in 1_usize..257,
        ) {
            prop_assume!(key != other);
            let plain: Vec<u8> = (0..blocks * BLOCK_BYTES).map(|place| seed.wrapping_add((place * 7) as u8)).collect();
            let storage_key = StorageKey::new([key, other].concat().try_into().unwrap()).unwrap();
            let xts = XtsCipher::new(&storage_key);
            let mut ours = plain.clone();
            xts.encrypt(&mut ours, tweak);
            let mut theirs = plain.clone();
            Xts128::new(Aes256::new(&Array(key)), Aes256::new(&Array(other))).encrypt_sector(&mut theirs, Array(tweak));
            prop_assert_eq!(&ours, &theirs);
            xts.decrypt(&mut ours, tweak);
            prop_assert_eq!(ours, plain);
        }
    }
}
