//! Reads the header of the PROXY protocol, version 1 or 2, in which a TCP load balancer sends the client's IP address.

use std::io;
use std::net::IpAddr;

use tokio::io::{AsyncRead, AsyncReadExt};

const V1_PREFIX: &[u8] = b"PROXY ";
/// The protocol's limit, including the line ending.
const V1_BYTES_MAX: usize = 107;
const V2_SIGNATURE: [u8; 12] = *b"\r\n\r\n\0\r\nQUIT\n";
/// Maximum size of the addresses and extensions. The protocol allows 64 KiB.
const V2_PAYLOAD_BYTES_MAX: usize = 4_096;
const V2_LOCAL: u8 = 0x20;
const V2_PROXY: u8 = 0x21;
const V2_TCP4: u8 = 0x11;
const V2_TCP6: u8 = 0x21;

/// Reads a header and no byte after it. Returns `None` if it names no TCP client, as in a health check.
///
/// # Errors
/// [`io::ErrorKind::InvalidData`] if the header is missing, malformed or too long.
pub(super) async fn read_client_ip(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<IpAddr>> {
    // Every header of version 1 is longer than this too.
    let mut start = [0_u8; 12];
    stream.read_exact(&mut start).await?;
    if start == V2_SIGNATURE {
        return read_v2(stream).await;
    }
    if !start.starts_with(V1_PREFIX) {
        return Err(invalid("the connection does not start with a PROXY header"));
    }
    let mut line = start.to_vec();
    while !line.ends_with(b"\n") {
        if line.len() == V1_BYTES_MAX {
            return Err(invalid("the PROXY header is too long"));
        }
        line.push(stream.read_u8().await?);
    }
    parse_v1(&String::from_utf8_lossy(&line))
}

fn parse_v1(line: &str) -> io::Result<Option<IpAddr>> {
    let fields: Vec<&str> = line.strip_suffix("\r\n").unwrap_or_default().split(' ').collect();
    let client = match fields[..] {
        [_, "UNKNOWN", ..] => return Ok(None),
        [_, family @ ("TCP4" | "TCP6"), source, destination, source_port, destination_port]
            if destination.parse::<IpAddr>().is_ok()
                && source_port.parse::<u16>().is_ok()
                && destination_port.parse::<u16>().is_ok() =>
        {
            source.parse::<IpAddr>().ok().filter(|source| source.is_ipv4() == (family == "TCP4"))
        }
        _ => None,
    };
    client.map(Some).ok_or_else(|| invalid("the PROXY header is malformed"))
}

async fn read_v2(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<IpAddr>> {
    let [command, family, high, low] = stream.read_u32().await?.to_be_bytes();
    let length = usize::from(u16::from_be_bytes([high, low]));
    if length > V2_PAYLOAD_BYTES_MAX {
        return Err(invalid("the PROXY header is too long"));
    }
    let mut payload = vec![0_u8; length];
    stream.read_exact(&mut payload).await?;
    // The payload has the source, the destination and two ports. The extensions after them are ignored.
    let client = match (command, family) {
        (V2_PROXY, V2_TCP4) if length >= 12 => payload.first_chunk::<4>().copied().map(IpAddr::from),
        (V2_PROXY, V2_TCP6) if length >= 36 => payload.first_chunk::<16>().copied().map(IpAddr::from),
        // These families are unspecified, UDP and Unix sockets.
        (V2_LOCAL, _) | (V2_PROXY, 0x00 | 0x12 | 0x22 | 0x31 | 0x32) => return Ok(None),
        _ => None,
    };
    client.map(Some).ok_or_else(|| invalid("the PROXY header is malformed"))
}

fn invalid(reason: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn v1(fields: &str) -> Vec<u8> {
        format!("PROXY {fields}\r\n").into_bytes()
    }

    /// Returns a header whose payload has the bytes 1, 2, 3 and so on.
    fn v2(command: u8, family: u8, length: u16) -> Vec<u8> {
        let mut header =
            vec![0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a, command, family];
        header.extend(length.to_be_bytes());
        header.extend((1..=u8::MAX).cycle().take(usize::from(length)));
        header
    }

    #[tokio::test]
    async fn a_header_is_read_exactly_however_it_is_split() {
        for (header, expected) in [
            (v1("TCP4 203.0.113.9 192.0.2.1 50000 443"), Some("203.0.113.9")),
            (v1("TCP6 2001:db8::9 2001:db8::1 50000 443"), Some("2001:db8::9")),
            (v1("UNKNOWN"), None),
            (v1(&format!("UNKNOWN {}", "f".repeat(91))), None),
            (v2(0x21, 0x11, 12), Some("1.2.3.4")),
            (v2(0x21, 0x11, 4_096), Some("1.2.3.4")),
            (v2(0x21, 0x21, 36), Some("102:304:506:708:90a:b0c:d0e:f10")),
            (v2(0x21, 0x00, 0), None),
            (v2(0x21, 0x31, 216), None),
            (v2(0x20, 0x00, 0), None),
            (v2(0x20, 0x11, 12), None),
        ] {
            let expected = expected.map(|text| text.parse::<IpAddr>().unwrap());
            let bytes = [header.as_slice(), b"GET".as_slice()].concat();
            for length in 0..header.len() {
                let (mut first, second) = bytes.split_at(length);
                let mut stream = AsyncReadExt::chain(first, second);
                assert_eq!(read_client_ip(&mut stream).await.unwrap(), expected, "{header:?}");
                assert_eq!(stream.into_inner().1, b"GET");
                assert_eq!(
                    read_client_ip(&mut first).await.unwrap_err().kind(),
                    io::ErrorKind::UnexpectedEof
                );
            }
        }
    }

    #[tokio::test]
    async fn invalid_headers_are_rejected() {
        for header in [
            b"GET / HTTP/1.1\r\n".to_vec(),
            b"PROXY UNKNOWN\n".to_vec(),
            b"PROXY TCP4 \xff 192.0.2.1 1 2\r\n".to_vec(),
            v1(&format!("UNKNOWN {}", "f".repeat(92))),
            v1("UDP4 203.0.113.9 192.0.2.1 1 2"),
            v1("TCP4 2001:db8::9 192.0.2.1 1 2"),
            v1("TCP4 203.0.113.9 example.com 1 2"),
            v1("TCP4 203.0.113.9 192.0.2.1 65536 2"),
            v1("TCP4 203.0.113.9 192.0.2.1 1"),
            v1("TCP4 203.0.113.9 192.0.2.1 1 2 3"),
            v2(0x11, 0x11, 12),
            v2(0x22, 0x11, 12),
            v2(0x21, 0x41, 12),
            v2(0x21, 0x11, 11),
            v2(0x21, 0x21, 35),
            v2(0x21, 0x11, 4_097),
        ] {
            let error = read_client_ip(&mut header.as_slice()).await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData, "{header:?}");
        }
    }
}
