//! An SMTP server for demos and tests that displays e-mails instead of delivering them.

mod page;
pub(crate) mod smtp;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::Serialize;
use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

/// The maximum number of stored messages. The oldest is evicted first.
const MESSAGES_MAX: usize = 500;

/// A running mail catcher, with a web page that lists the received e-mails. It stops when dropped.
pub struct MailCatcher {
    smtp: SocketAddr,
    http: SocketAddr,
    caught: Arc<Inbox>,
    _stopping: DropGuard,
}

/// The received messages, oldest first.
#[derive(Default)]
struct Inbox(Mutex<Vec<CaughtMessage>>);

/// An e-mail received by the catcher.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct CaughtMessage {
    /// The `Message-ID` header.
    pub id: String,
    /// The decoded `From` header, as `Name <e-mail address>`.
    pub from: String,
    /// The envelope recipients.
    pub to: Vec<String>,
    /// The decoded subject.
    pub subject: String,
    /// The plain-text body.
    pub text: String,
    /// The HTML body.
    pub html: String,
    /// The attached files.
    pub attachments: Vec<CaughtAttachment>,
    /// The `Reply-To` address; empty if there is none.
    pub reply_to: String,
    /// The `List-Unsubscribe` URL; empty if there is none.
    pub unsubscribe: String,
    /// The `List-Unsubscribe-Post` header; empty if there is none.
    pub unsubscribe_post: String,
    /// The envelope sender, which receives bounces.
    pub returns_to: String,
}

/// An attachment of a received e-mail.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct CaughtAttachment {
    /// The file name.
    pub name: String,
    /// The size in bytes.
    pub bytes: usize,
}

impl MailCatcher {
    /// Starts the catcher on free loopback ports.
    ///
    /// # Errors
    /// If a port cannot be bound.
    pub async fn start() -> io::Result<Self> {
        Self::start_at(TcpListener::bind("127.0.0.1:0").await?).await
    }

    /// Starts the catcher and serves its web page on `page`.
    ///
    /// # Errors
    /// If no loopback port can be bound for SMTP.
    pub async fn start_at(page: TcpListener) -> io::Result<Self> {
        let http = page.local_addr()?;
        let mail = TcpListener::bind("127.0.0.1:0").await?;
        let smtp = mail.local_addr()?;
        let caught = Arc::<Inbox>::default();
        let stopping = CancellationToken::new();
        let tracker = TaskTracker::new();
        tracker.spawn(stopping.clone().run_until_cancelled_owned(smtp::serve(mail, caught.clone())));
        tracker.spawn(stopping.clone().run_until_cancelled_owned(page::serve(page, Arc::clone(&caught))));
        Ok(Self { smtp, http, caught, _stopping: stopping.drop_guard() })
    }

    /// Returns the URL of the SMTP server.
    #[must_use]
    pub fn smtp_url(&self) -> String {
        format!("smtp://{}", self.smtp)
    }

    /// Returns the URL of the web page. The messages are also available as JSON at `/messages`.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}", self.http)
    }

    /// Returns the received messages, newest first.
    #[must_use]
    pub fn messages(&self) -> Vec<CaughtMessage> {
        self.caught.newest_first()
    }
}

impl Inbox {
    /// Stores a message. Like a mail client, ignores a duplicate with the same id and recipients.
    fn add(&self, message: CaughtMessage) {
        let mut all = self.0.lock();
        if all.iter().any(|known| known.id == message.id && known.to == message.to) {
            return;
        }
        if all.len() >= MESSAGES_MAX {
            all.remove(0);
        }
        all.push(message);
    }

    fn newest_first(&self) -> Vec<CaughtMessage> {
        self.0.lock().iter().rev().cloned().collect()
    }
}
