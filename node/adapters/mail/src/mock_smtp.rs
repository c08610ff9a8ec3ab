//! The mail catcher's SMTP server with a mailbox for tests, which accepts a set number of e-mails and stores their
//! exact bytes. It rejects all recipients at `gone.example`.

#![allow(clippy::unwrap_used, reason = "test support code reports failures by panicking")]

use std::sync::Arc;

use mail_parser::MessageParser;
use parking_lot::Mutex;
use tokio::net::TcpListener;

use crate::catcher::smtp::{self, Mailbox};

/// The accepted e-mails, each as envelope sender and raw message.
pub type AcceptedEmails = Arc<Mutex<Vec<(String, Vec<u8>)>>>;

/// A running test server. It stops with the runtime.
pub struct MockSmtpServer {
    /// The server's URL, in the form that the settings use.
    pub url: String,
    /// The accepted e-mails, including duplicates.
    pub taken: AcceptedEmails,
    state: Arc<Mutex<ServerState>>,
}

struct ServerState {
    /// How many more e-mails the server accepts.
    left: usize,
    /// The reply to `MAIL` once `left` is 0.
    rejection: &'static str,
    rejected_content: Option<&'static str>,
    hello_name: String,
    accepted: AcceptedEmails,
}

impl MockSmtpServer {
    /// Starts a server on loopback that accepts `takes` e-mails.
    pub async fn start(takes: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("smtp://{}", listener.local_addr().unwrap());
        let taken = AcceptedEmails::default();
        let state = Arc::new(Mutex::new(ServerState {
            left: takes,
            rejection: "421 4.3.2 closing for the night",
            rejected_content: None,
            hello_name: String::new(),
            accepted: Arc::clone(&taken),
        }));
        tokio::spawn(smtp::serve(listener, state.clone()));
        Self { url, taken, state }
    }

    /// Makes the server accept the next `takes` e-mails.
    pub fn accept_next(&self, takes: usize) {
        self.state.lock().left = takes;
    }

    /// Sets the reply to e-mails beyond the accepted number.
    pub fn reject_with(&self, reply: &'static str) {
        self.state.lock().rejection = reply;
    }

    /// Makes the server reply 554 to e-mails whose plain text contains `text`, like a spam filter.
    pub fn reject_content(&self, text: &'static str) {
        self.state.lock().rejected_content = Some(text);
    }

    /// Returns the name in the most recent `EHLO` command.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn hello_name(&self) -> String {
        self.state.lock().hello_name.clone()
    }
}

impl Mailbox for Mutex<ServerState> {
    fn greet(&self, name: &str) -> &'static str {
        self.lock().hello_name = name.to_owned();
        "250-scripted\r\n250 8BITMIME"
    }

    fn admit(&self) -> Result<(), &'static str> {
        let mut state = self.lock();
        state.left = state.left.checked_sub(1).ok_or(state.rejection)?;
        Ok(())
    }

    fn accepts(&self, message: &[u8]) -> bool {
        let Some(text) = self.lock().rejected_content else { return true };
        !MessageParser::default().parse(message).unwrap().body_text(0).unwrap().contains(text)
    }

    fn store(&self, from: String, _to: Vec<String>, message: Vec<u8>) {
        self.lock().accepted.lock().push((from, message));
    }
}
