//! The minimal subset of SMTP (RFC 5321) that a client needs to submit an e-mail.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use mail_parser::{MessageParser, MimeHeaders};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::{CaughtAttachment, CaughtMessage, Inbox};

/// The maximum message size in bytes.
const MESSAGE_BYTES_MAX: usize = 32 << 20;
/// The maximum line length in bytes.
const LINE_BYTES_MAX: u64 = 64 << 10;
/// The maximum duration of a connection.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(300);
/// Recipients in these domains are rejected, so that tests can provoke a rejection.
const REJECTED_DOMAINS: [&str; 2] = ["@invalid>", "@gone.example>"];

/// Decides which e-mails the server accepts, and stores them.
pub(crate) trait Mailbox: Send + Sync {
    /// Notes the client's `EHLO` name, and returns the reply that lists the extensions.
    fn greet(&self, _name: &str) -> &'static str {
        "250-mail catcher\r\n250-8BITMIME\r\n250 SMTPUTF8"
    }

    /// Called for each `MAIL` command. An error is the reply with which the server closes the connection.
    fn admit(&self) -> Result<(), &'static str> {
        Ok(())
    }

    /// Called for each complete message. False rejects it as spam.
    fn accepts(&self, _message: &[u8]) -> bool {
        true
    }

    fn store(&self, from: String, to: Vec<String>, message: Vec<u8>);
}

impl Mailbox for Inbox {
    fn store(&self, from: String, to: Vec<String>, message: Vec<u8>) {
        self.add(CaughtMessage { returns_to: from, ..parse_message(&message, to) });
    }
}

pub(crate) async fn serve(listener: TcpListener, mailbox: Arc<dyn Mailbox>) {
    loop {
        let Ok((stream, _client)) = listener.accept().await else { continue };
        let mailbox = Arc::clone(&mailbox);
        tokio::spawn(async move {
            if let Ok(Err(error)) =
                tokio::time::timeout(CONNECTION_TIMEOUT, handle_connection(stream, &*mailbox)).await
            {
                tracing::debug!(%error, "mail catcher connection failed");
            }
        });
    }
}

async fn handle_connection(mut stream: TcpStream, mailbox: &dyn Mailbox) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut reader = BufReader::new(reader);
    let (mut to, mut from): (Vec<String>, String) = Default::default();
    writer.write_all(b"220 mail catcher\r\n").await?;
    while let Some(line) = read_line(&mut reader).await? {
        let line = String::from_utf8_lossy(&line).trim_end().to_owned();
        let verb = line.split(' ').next().unwrap_or_default().to_ascii_uppercase();
        if verb == "MAIL"
            && let Err(reply) = mailbox.admit()
        {
            return writer.write_all(format!("{reply}\r\n").as_bytes()).await;
        }
        let answer = match verb.as_str() {
            "EHLO" => mailbox.greet(line[verb.len()..].trim()),
            "HELO" | "NOOP" | "RSET" | "MAIL" => {
                to.clear();
                from = parse_address(&line).unwrap_or_default().to_owned();
                "250 OK"
            }
            "RCPT" if REJECTED_DOMAINS.iter().any(|domain| line.to_ascii_lowercase().contains(domain)) => {
                "550 5.1.1 no such mailbox"
            }
            "RCPT" => {
                to.extend(parse_address(&line).map(ToOwned::to_owned));
                "250 OK"
            }
            "DATA" if to.is_empty() => "503 to whom?",
            "DATA" => {
                writer.write_all(b"354 go on\r\n").await?;
                let Some(message) = read_data(&mut reader).await? else { return Ok(()) };
                if mailbox.accepts(&message) {
                    mailbox.store(std::mem::take(&mut from), std::mem::take(&mut to), message);
                    "250 OK"
                } else {
                    "554 5.7.1 rejected as spam"
                }
            }
            "QUIT" => {
                writer.write_all(b"221 bye\r\n").await?;
                return Ok(());
            }
            _unknown => "502 the mail catcher does not know this",
        };
        writer.write_all(format!("{answer}\r\n").as_bytes()).await?;
    }
    Ok(())
}

/// Extracts the e-mail address from a `MAIL` or `RCPT` command.
fn parse_address(command: &str) -> Option<&str> {
    let (address, _rest) = command.split_once('<')?.1.split_once('>')?;
    Some(address)
}

/// Reads a line, including its terminator. Returns `None` at end of stream or if the line is too long.
async fn read_line(reader: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.take(LINE_BYTES_MAX).read_until(b'\n', &mut line).await?;
    Ok(line.ends_with(b"\n").then_some(line))
}

/// Reads a message up to the line with a single dot, and undoes dot-stuffing.
async fn read_data(reader: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let mut content = Vec::new();
    while let Some(line) = read_line(reader).await? {
        if line == b".\r\n" {
            return Ok(Some(content));
        }
        content.extend_from_slice(line.strip_prefix(b".").unwrap_or(&line));
        if content.len() > MESSAGE_BYTES_MAX {
            break;
        }
    }
    Ok(None)
}

fn parse_message(message: &[u8], to: Vec<String>) -> CaughtMessage {
    let Some(message) = MessageParser::default().parse(message) else {
        return CaughtMessage { to, ..CaughtMessage::default() };
    };
    let file = |part: &mail_parser::MessagePart<'_>| CaughtAttachment {
        name: part.attachment_name().unwrap_or_default().to_owned(),
        bytes: part.contents().len(),
    };
    let raw = |name: &'static str| message.header_raw(name).unwrap_or_default().trim().to_owned();
    let reply_to = message.reply_to().and_then(|answers| answers.first()).and_then(|first| first.address());
    let from = message.from().and_then(|senders| senders.first()).map(|sender| {
        format!("{} <{}>", sender.name().unwrap_or_default(), sender.address().unwrap_or_default())
    });
    // Like a mail client, show embedded images in the body, and not as attachments.
    let mut html = message.body_html(0).unwrap_or_default().into_owned();
    let mut attachments = Vec::new();
    for part in message.attachments() {
        match part.content_id() {
            Some(id) => {
                let url = format!("data:image/png;base64,{}", BASE64.encode(part.contents()));
                html = html.replace(&format!("cid:{id}"), &url);
            }
            None => attachments.push(file(part)),
        }
    }
    CaughtMessage {
        from: from.unwrap_or_default(),
        id: message.message_id().unwrap_or_default().to_owned(),
        to,
        subject: message.subject().unwrap_or_default().to_owned(),
        text: message.body_text(0).unwrap_or_default().into_owned(),
        html,
        attachments,
        reply_to: reply_to.unwrap_or_default().to_owned(),
        unsubscribe: raw("List-Unsubscribe").trim_matches(['<', '>']).to_owned(),
        unsubscribe_post: raw("List-Unsubscribe-Post"),
        returns_to: String::new(),
    }
}
