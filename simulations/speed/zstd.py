"""Decodes Zstandard with the system's library, because Python has no module for it before 3.14."""

import ctypes
import functools

from figures import Unavailable, require

DECODED_BYTES_MAX = 1 << 20


def decompress(frame: bytes) -> bytes:
    decoded = ctypes.create_string_buffer(DECODED_BYTES_MAX)
    size = load_library().ZSTD_decompress(decoded, ctypes.c_size_t(len(decoded)), frame, ctypes.c_size_t(len(frame)))
    require(size >= 0, f"failed to decode a Zstandard response: error {-size}")
    return ctypes.string_at(decoded, size)


@functools.cache
def load_library() -> ctypes.CDLL:
    try:
        return ctypes.CDLL("libzstd.so.1")
    except OSError:
        raise Unavailable("it needs libzstd") from None
