//! A minimal keep-alive HTTP/1.1 client connection that sends one request at a time.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::request::Request;

/// Response timeout.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum size of the response headers.
const HEAD_BYTES_MAX: usize = 64 * 1024;
const READ_BUFFER_BYTES: usize = 4 * 1024;

/// The reason why a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum ExchangeError {
    /// An I/O error occurred.
    #[error("the connection failed")]
    Broken(#[from] io::Error),
    /// The node closed the connection before the response was complete.
    #[error("the node closed the connection before responding")]
    Closed,
    /// The response is not valid HTTP/1.1.
    #[error("the response is not valid HTTP/1.1: {0}")]
    Garbled(&'static str),
    /// No response arrived within a minute.
    #[error("no response within {} s", RESPONSE_TIMEOUT.as_secs())]
    Late,
}

/// A response. Its body is valid until the next request.
#[derive(Debug, Clone, Copy)]
pub struct HttpResponse<'a> {
    /// The HTTP status.
    pub status: u16,
    /// The complete body.
    pub body: &'a [u8],
}

/// A keep-alive connection. If the node closes it while idle, it reconnects on the next request.
#[derive(Debug)]
pub struct Connection {
    stream: TcpStream,
    address: SocketAddr,
    host: String,
    /// An `X-Forwarded-For` header line, or nothing.
    forwarded_for: String,
    output: Vec<u8>,
    /// Receive buffer, which holds the response body.
    input: Vec<u8>,
    usable: bool,
}

impl Connection {
    /// Connects to a node.
    ///
    /// # Errors
    /// Fails if nothing listens at `address` or no socket is available.
    pub async fn open(address: SocketAddr) -> io::Result<Self> {
        let stream = connect(address).await?;
        let host = address.to_string();
        let forwarded_for = String::new();
        Ok(Self { stream, address, host, forwarded_for, output: Vec::new(), input: Vec::new(), usable: true })
    }

    /// Sends the following requests as a proxy would for this client.
    pub(super) fn forward_for(&mut self, client: Ipv4Addr) {
        self.forwarded_for = format!("x-forwarded-for: {client}\r\n");
    }

    /// Returns whether another request can be sent.
    #[must_use]
    pub fn is_usable(&self) -> bool {
        self.usable
    }

    /// Sends a request and waits for the complete response.
    ///
    /// # Errors
    /// Returns [`ExchangeError`] if there is no response. The request may or may not have been executed, and the
    /// connection is no longer usable.
    pub async fn exchange(&mut self, request: &Request<'_>) -> Result<HttpResponse<'_>, ExchangeError> {
        request.write(&self.host, &mut self.output);
        let headers_at = find_bytes(&self.output, b"\r\n").map_or(0, |line_end| line_end + 2);
        self.output.splice(headers_at..headers_at, self.forwarded_for.bytes());
        self.usable = false;
        if self.was_closed() {
            self.stream = connect(self.address).await?;
        }
        let exchanged = tokio::time::timeout(RESPONSE_TIMEOUT, self.send_and_receive()).await;
        let head = exchanged.map_err(|_elapsed| ExchangeError::Late)??;
        self.usable = head.keep_alive;
        Ok(HttpResponse { status: head.status, body: &self.input[head.body_from..head.body_until] })
    }

    /// Returns whether the node has closed the connection since the last response.
    fn was_closed(&self) -> bool {
        // No request is pending, so only EOF can have arrived. This makes no system call unless the socket is
        // readable.
        let read = self.stream.try_read(&mut [0]);
        !matches!(read, Err(error) if error.kind() == io::ErrorKind::WouldBlock)
    }

    async fn send_and_receive(&mut self) -> Result<ResponseHead, ExchangeError> {
        self.stream.write_all(&self.output).await?;
        self.input.clear();
        let mut searched: usize = 0;
        let head_end = loop {
            if let Some(at) = find_bytes(&self.input[searched..], b"\r\n\r\n") {
                break searched + at + 4;
            }
            if self.input.len() > HEAD_BYTES_MAX {
                return Err(ExchangeError::Garbled("the headers are too long"));
            }
            searched = self.input.len().saturating_sub(3);
            self.read_more().await?;
        };
        let mut head = ResponseHead::parse(&self.input[..head_end])?;
        head.body_from = head_end;
        head.body_until = match head.framing {
            Framing::Length(length) => {
                while self.input.len() < head_end + length {
                    self.read_more().await?;
                }
                head_end + length
            }
            Framing::Chunks => self.join_chunks(head_end).await?,
        };
        Ok(head)
    }

    async fn read_more(&mut self) -> Result<(), ExchangeError> {
        // Grow the buffer geometrically, so that a large seat map needs few reads.
        self.input.reserve(READ_BUFFER_BYTES.max(self.input.len()));
        match self.stream.read_buf(&mut self.input).await? {
            0 => Err(ExchangeError::Closed),
            _some => Ok(()),
        }
    }

    /// Concatenates the chunks of a chunked body in place and returns the end offset.
    async fn join_chunks(&mut self, body_from: usize) -> Result<usize, ExchangeError> {
        let mut joined = body_from;
        let mut at = body_from;
        loop {
            let line = loop {
                match find_bytes(&self.input[at..], b"\r\n") {
                    Some(end) => break &self.input[at..at + end],
                    None => self.read_more().await?,
                }
            };
            let contents = at + line.len() + 2;
            let size = chunk_size(line).ok_or(ExchangeError::Garbled("a chunk's size is not a number"))?;
            while self.input.len() < contents + size + 2 {
                self.read_more().await?;
            }
            if size == 0 {
                return Ok(joined);
            }
            self.input.copy_within(contents..contents + size, joined);
            joined += size;
            at = contents + size + 2;
        }
    }
}

async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

#[derive(Debug, Clone, Copy)]
enum Framing {
    Length(usize),
    Chunks,
}

#[derive(Debug, Clone, Copy)]
struct ResponseHead {
    status: u16,
    framing: Framing,
    keep_alive: bool,
    body_from: usize,
    body_until: usize,
}

impl ResponseHead {
    fn parse(bytes: &[u8]) -> Result<Self, ExchangeError> {
        let mut lines = bytes.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii);
        let status = lines
            .next()
            .and_then(|line| line.strip_prefix(b"HTTP/1.1 "))
            .and_then(|rest| parse_number(rest.get(..3)?, 10))
            .ok_or(ExchangeError::Garbled("the status line is missing"))?;
        // Without framing headers, the body is empty, as for status 204.
        let mut framing = Framing::Length(0);
        let mut keep_alive = true;
        for line in lines.filter(|line| !line.is_empty()) {
            let colon = line.iter().position(|byte| *byte == b':').unwrap_or(line.len() - 1);
            let name = &line[..colon];
            let value = line[colon + 1..].trim_ascii();
            if name.eq_ignore_ascii_case(b"content-length") {
                let length = parse_number(value, 10)
                    .ok_or(ExchangeError::Garbled("the content length is not a number"))?;
                framing = Framing::Length(length);
            } else if name.eq_ignore_ascii_case(b"transfer-encoding") {
                framing = Framing::Chunks;
            } else if name.eq_ignore_ascii_case(b"connection") {
                keep_alive = !value.eq_ignore_ascii_case(b"close");
            }
        }
        // A three-digit status fits in a `u16`.
        Ok(Self { status: status as u16, framing, keep_alive, body_from: 0, body_until: 0 })
    }
}

fn chunk_size(line: &[u8]) -> Option<usize> {
    parse_number(line.split(|byte| *byte == b';').next()?.trim_ascii(), 16)
}

fn parse_number(digits: &[u8], radix: u32) -> Option<usize> {
    usize::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok()
}

fn find_bytes(bytes: &[u8], wanted: &[u8]) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted)
}
