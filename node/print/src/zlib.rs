//! Compresses with one reused compressor per thread. For a ticket, allocating one costs as much as running it.

use std::cell::RefCell;
use std::io;

use flate2::{Compress, Compression, FlushCompress, Status};

thread_local! {
    // Level 1 uses only fixed Huffman codes, which suit neither digits nor bitmaps.
    static COMPRESSOR: RefCell<Compress> = RefCell::new(Compress::new(Compression::new(2), true));
}

pub(super) fn compress(plain: &[u8]) -> io::Result<Vec<u8>> {
    // Deflate adds at most one bit per byte, and a few bytes of framing.
    let mut compressed = Vec::with_capacity(plain.len() + plain.len() / 4 + 64);
    let status = COMPRESSOR.with_borrow_mut(|compressor| {
        compressor.reset();
        compressor.compress_vec(plain, &mut compressed, FlushCompress::Finish)
    })?;
    if status == Status::StreamEnd { Ok(compressed) } else { Err(io::ErrorKind::WriteZero.into()) }
}
