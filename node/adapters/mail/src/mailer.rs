//! Sends e-mails through a list of SMTP servers, with failover.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::{Duration, SystemTime};

use lettre::Address;
use lettre::address::Envelope;
use lettre::message::Mailbox;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::{Error, PoolConfig};
use marquee_retry::{Backoff, Breaker, BreakerPolicy, CallOutcome};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::email::Email;
use crate::dkim::{InvalidKey, Signer};
use crate::send_metrics::SendMetrics;
use crate::server::{SendSlot, SmtpFailure, SmtpServer};
use crate::tls;

/// Circuit breaker settings for recipient domains. The threshold is high because several people in a row may
/// mistype their e-mail address.
const DOMAIN_BREAKER_POLICY: BreakerPolicy = BreakerPolicy {
    failures_to_open: 20,
    open_for: Backoff::exponential(Duration::from_secs(60), Duration::from_secs(3_600)),
    probe_timeout: Some(Duration::from_secs(60)),
};
/// The maximum number of failing domains tracked at a time.
const FAILING_DOMAINS_MAX: usize = 10_000;
/// If this many different recipients in a row are rejected, the cause is probably not their e-mail addresses.
const REJECTED_RECIPIENTS_MIN: usize = 3;

/// Limits concurrent signatures to one per core. More would only add blocking threads, each with its own heap.
static SIGNING_PERMITS: LazyLock<Semaphore> =
    LazyLock::new(|| Semaphore::new(std::thread::available_parallelism().map_or(1, usize::from)));

/// An SMTP client that signs e-mails and fails over between servers.
pub struct Mailer {
    from: Mailbox,
    servers: Vec<SmtpServer>,
    signer: Option<Arc<Signer>>,
    /// Circuit breakers of the recipient domains that rejected their most recent e-mail.
    domains: Mutex<HashMap<String, Breaker>>,
    rejections: Mutex<Rejections>,
    metrics: OnceLock<SendMetrics>,
}

/// The rejections since a server last accepted an e-mail.
#[derive(Default)]
struct Rejections {
    /// At most [`REJECTED_RECIPIENTS_MIN`].
    recipients: HashSet<String>,
    last_reply: String,
}

/// Settings for sending e-mail.
#[derive(Debug, Clone)]
pub struct MailerOptions {
    /// The `From` mailbox, such as `Marquee <tickets@example.com>`.
    pub from: String,
    /// The servers, in the order in which they are tried.
    pub servers: Vec<ServerOptions>,
    /// The timeout for sending one e-mail through one server.
    pub timeout: Duration,
    /// The maximum number of concurrent connections per server.
    pub connections: u32,
    /// The DKIM selector and PEM private key. `None` leaves signing to the SMTP server.
    pub dkim: Option<(String, Zeroizing<String>)>,
}

/// Settings of one SMTP server.
#[derive(Clone)]
pub struct ServerOptions {
    /// The server's URL: `smtps://smtp.example.com`, or `smtp://…?tls=required`. A path, as in
    /// `smtps://smtp.example.com/shop.example.com`, sets the `EHLO` name.
    pub url: String,
    /// The SMTP user name and password.
    pub credentials: Option<(String, Zeroizing<String>)>,
    /// The server's rate limit in e-mails per second, if it has one.
    pub per_second: Option<u32>,
}

impl std::fmt::Debug for ServerOptions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ServerOptions").field("url", &without_credentials(&self.url)).finish_non_exhaustive()
    }
}

/// An invalid sender, server URL or DKIM key in the settings.
#[derive(Debug, thiserror::Error)]
pub enum MailerConfigError {
    /// The sender is not a valid mailbox.
    #[error(
        "invalid sender {from:?}: use an e-mail address, optionally with a name, such as Marquee \
         <tickets@example.com>"
    )]
    From {
        /// The configured sender.
        from: String,
    },
    /// A server URL is invalid.
    #[error("invalid SMTP server URL {url}: {source}")]
    Server {
        /// The configured URL, without its user and password.
        url: String,
        /// The parse error.
        source: Error,
    },
    /// The DKIM key is invalid.
    #[error("the key in cluster.mail.dkim {0}")]
    Key(#[from] InvalidKey),
}

/// The reason an e-mail was not sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// A temporary failure: no server accepted the e-mail, but a retry may succeed.
    #[error("{because}")]
    Now {
        /// The error message.
        because: String,
    },
    /// A permanent failure: the e-mail could not be built or signed.
    #[error("{because}")]
    Never {
        /// The error message.
        because: String,
    },
    /// The recipient's mailbox does not exist.
    #[error("{because}")]
    NoMailbox {
        /// The server's reply.
        because: String,
    },
}

impl Mailer {
    /// Creates the client without connecting to any server. Its `EHLO` name is the sender's domain.
    ///
    /// # Errors
    /// If the sender, a server URL or the DKIM key is invalid.
    pub fn new(options: &MailerOptions) -> Result<Self, MailerConfigError> {
        Self::for_host(options, None)
    }

    /// Like [`new`](Self::new), but uses `host` as the `EHLO` name if it is a fully qualified domain name.
    ///
    /// # Errors
    /// If the sender, a server URL or the DKIM key is invalid.
    pub fn for_host(options: &MailerOptions, host: Option<&str>) -> Result<Self, MailerConfigError> {
        let invalid = |_no_mailbox| MailerConfigError::From { from: options.from.clone() };
        let from: Mailbox = options.from.parse().map_err(invalid)?;
        // Some relays reject `lettre`'s default name, `[127.0.0.1]`.
        let hello_name = host.into_iter().chain([from.email.domain()]).find(|name| is_qualified_domain(name));
        let servers = options.servers.iter().map(|server| {
            let url = without_credentials(&server.url);
            let mut transport = tls::transport_builder(&server.url)
                .map_err(|source| MailerConfigError::Server { url: url.clone(), source })?;
            if let Some(name) = hello_name.filter(|_name| !has_path(&server.url)) {
                transport = transport.hello_name(ClientId::Domain(name.to_owned()));
            }
            if let Some((user, password)) = &server.credentials {
                transport = transport.credentials(Credentials::new(user.clone(), password.to_string()));
            }
            let pool = PoolConfig::new().max_size(options.connections);
            let transport = transport.timeout(Some(options.timeout)).pool_config(pool).build();
            Ok(SmtpServer::new(url, transport, options.timeout, options.connections, server.per_second))
        });
        let servers = servers.collect::<Result<_, MailerConfigError>>()?;
        let signer =
            options.dkim.as_ref().map(|(selector, key)| Signer::new(from.email.domain(), selector, key));
        let signer = signer.transpose()?.map(Arc::new);
        Ok(Self {
            from,
            servers,
            signer,
            domains: Mutex::default(),
            rejections: Mutex::default(),
            metrics: OnceLock::new(),
        })
    }

    /// Reports the duration and outcome of later sends to `recorder`. Only the first recorder takes effect.
    pub fn register_metrics(&self, recorder: &dyn metrics::Recorder) {
        self.metrics.get_or_init(|| SendMetrics::register(recorder, &self.servers));
    }

    /// Sends an e-mail through the first server that is healthy and within its rate limit. If a server's
    /// reply is lost, the next server may send the e-mail too. Both copies have the same `Message-ID`, so
    /// mail clients show only one.
    ///
    /// # Errors
    /// The variant indicates whether a retry may succeed.
    pub async fn send(&self, email: &Email) -> Result<(), SendError> {
        self.send_as(email, None).await
    }

    /// Like [`send`](Self::send), but `sender_name` replaces the display name in `From`. The sender's e-mail address
    /// and the DKIM domain stay the same.
    ///
    /// # Errors
    /// The variant indicates whether a retry may succeed.
    pub async fn send_as(&self, email: &Email, sender_name: Option<&str>) -> Result<(), SendError> {
        self.deliver(email, sender_name, Some(&self.rejections)).await
    }

    /// Like [`send`](Self::send), but leaves [`persistent_rejection`](Self::persistent_rejection) unchanged. A server
    /// that refuses to relay may still accept e-mail for the operators' own domain.
    ///
    /// # Errors
    /// The variant indicates whether a retry may succeed.
    pub async fn send_alert(&self, email: &Email) -> Result<(), SendError> {
        self.deliver(email, None, None).await
    }

    async fn deliver(
        &self,
        email: &Email,
        sender_name: Option<&str>,
        rejections: Option<&Mutex<Rejections>>,
    ) -> Result<(), SendError> {
        // `lettre` panics on a line break in a name.
        let name =
            sender_name.map(|name| name.replace(char::is_control, " ")).or_else(|| self.from.name.clone());
        let message = email.to_mime(&Mailbox::new(name, self.from.email.clone()))?;
        let never = |because: String| SendError::Never { because };
        let to: Address =
            email.to.parse().map_err(|error: lettre::address::AddressError| never(error.to_string()))?;
        let sender = match &email.returns_to {
            Some(returns) => {
                returns.parse().map_err(|error: lettre::address::AddressError| never(error.to_string()))?
            }
            None => self.from.email.clone(),
        };
        let domain = to.domain().to_ascii_lowercase();
        let envelope = Envelope::new(Some(sender), vec![to]).map_err(|error| never(error.to_string()))?;
        let mut written = message.formatted();
        if let Some(signer) = self.signer.clone() {
            let _permit = SIGNING_PERMITS.acquire().await;
            let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            // An RSA signature takes too long for an async worker thread.
            let signed = tokio::task::spawn_blocking(move || signer.sign(&written, since.as_secs())).await;
            written =
                signed.map_err(|error| SendError::Now { because: error.to_string() })?.map_err(never)?;
        }
        let started = Instant::now();
        let sent = self.send_with_failover(&envelope, &written).await;
        if let Some(metrics) = self.metrics.get() {
            metrics.record(started.elapsed(), sent.as_ref().err(), &self.servers);
        }
        self.record_domain_outcome(domain, &sent);
        if let Some(rejections) = rejections {
            rejections.lock().record(&email.to, &sent);
        }
        sent.map_err(|refusal| match refusal {
            SmtpFailure::NoMailbox(because) => SendError::NoMailbox { because },
            SmtpFailure::Email(because) | SmtpFailure::Server(because) => SendError::Now { because },
        })
    }

    /// Tries each server at most once. Waits while all healthy servers are at their rate limit.
    async fn send_with_failover(&self, envelope: &Envelope, email: &[u8]) -> Result<(), SmtpFailure> {
        let mut left: Vec<&SmtpServer> = self.servers.iter().collect();
        let mut refusal = SmtpFailure::Server("no SMTP server is available".to_owned());
        loop {
            let now = Instant::now();
            let mut next = None::<Instant>;
            let free = left.iter().position(|server| match server.claim_send_slot(now) {
                SendSlot::Now => true,
                SendSlot::At(at) => {
                    next = Some(next.map_or(at, |next| next.min(at)));
                    false
                }
                SendSlot::Rests => false,
            });
            match (free, next) {
                (Some(free), _) => {
                    let server = left.remove(free);
                    let because = match server.send(envelope, email).await {
                        Ok(()) => return Ok(()),
                        Err(SmtpFailure::NoMailbox(because)) => {
                            return Err(SmtpFailure::NoMailbox(format!("{}: {because}", server.name)));
                        }
                        Err(SmtpFailure::Email(because)) => {
                            refusal = SmtpFailure::Email(format!("{}: {because}", server.name));
                            because
                        }
                        Err(SmtpFailure::Server(because)) => {
                            // If an earlier server rejected this e-mail, report that error: it is more
                            // informative than an outage.
                            if !matches!(refusal, SmtpFailure::Email(_)) {
                                refusal = SmtpFailure::Server(format!("{}: {because}", server.name));
                            }
                            because
                        }
                    };
                    tracing::warn!(
                        server = server.name,
                        because,
                        "SMTP server did not accept an e-mail; trying the next server, if any"
                    );
                }
                (None, Some(next)) => tokio::time::sleep_until(next).await,
                (None, None) => return Err(refusal),
            }
        }
    }

    /// Waits until a server is available, then returns how many e-mails can be sent in about one second.
    /// Callers should start no more sends than that, or urgent e-mails will queue behind them.
    pub async fn wait_for_capacity(&self) -> usize {
        loop {
            let now = Instant::now();
            let mut back = None::<Instant>;
            let room = self.servers.iter().map(|server| {
                server.send_capacity(now).unwrap_or_else(|until| {
                    back = Some(back.map_or(until, |back| back.min(until)));
                    0
                })
            });
            match (room.fold(0, usize::saturating_add), back) {
                (0, Some(back)) => tokio::time::sleep_until(back).await,
                (room, _) => return room.max(1),
            }
        }
    }

    /// Whether every SMTP server has failed repeatedly and not answered since. Rejected recipients do not count.
    #[must_use]
    pub fn is_down(&self) -> bool {
        self.servers.iter().all(SmtpServer::is_down)
    }

    /// Returns the last reply, without e-mail addresses, if several recipients in a row were rejected and none has been
    /// accepted since.
    #[must_use]
    pub fn persistent_rejection(&self) -> Option<String> {
        let rejections = self.rejections.lock();
        (rejections.recipients.len() >= REJECTED_RECIPIENTS_MIN).then(|| rejections.last_reply.clone())
    }

    /// Returns how long to delay e-mails to `to` because its domain's circuit breaker is open. After `None`
    /// the caller should send the e-mail, because the breaker may be waiting for that attempt to test whether
    /// the domain has recovered.
    #[must_use]
    pub fn domain_cooldown(&self, to: &str) -> Option<Duration> {
        let now = Instant::now();
        let domain = to.rsplit_once('@')?.1.to_ascii_lowercase();
        self.domains.lock().get_mut(&domain)?.begin(now).err()
    }

    /// Records the outcome in the recipient domain's circuit breaker. An outage of our own SMTP server does
    /// not count.
    fn record_domain_outcome(&self, domain: String, sent: &Result<(), SmtpFailure>) {
        let mut domains = self.domains.lock();
        match sent {
            Ok(()) => _ = domains.remove(&domain),
            Err(SmtpFailure::Server(_because)) => {}
            Err(SmtpFailure::Email(_) | SmtpFailure::NoMailbox(_)) => {
                if domains.len() < FAILING_DOMAINS_MAX || domains.contains_key(&domain) {
                    let breaker = domains.entry(domain).or_insert(Breaker::new(DOMAIN_BREAKER_POLICY));
                    breaker.record(CallOutcome::Failed, Instant::now());
                } else {
                    let now = Instant::now();
                    domains.retain(|_domain, breaker| breaker.retry_after(now).is_some());
                }
            }
        }
    }

    /// Connects and authenticates to each server without sending anything. Returns each server's URL and
    /// result.
    pub async fn check_servers(&self) -> Vec<(String, Result<(), String>)> {
        let mut said = Vec::with_capacity(self.servers.len());
        for server in &self.servers {
            said.push((server.name.clone(), server.check_connection().await));
        }
        said
    }
}

impl Rejections {
    fn record(&mut self, to: &str, sent: &Result<(), SmtpFailure>) {
        match sent {
            Ok(()) => self.recipients.clear(),
            Err(SmtpFailure::Server(_because)) => {}
            Err(SmtpFailure::Email(reply) | SmtpFailure::NoMailbox(reply)) => {
                if self.recipients.len() < REJECTED_RECIPIENTS_MIN {
                    self.recipients.insert(to.to_owned());
                }
                let words: Vec<&str> = reply.split_whitespace().filter(|word| !word.contains('@')).collect();
                self.last_reply = words.join(" ");
            }
        }
    }
}

impl std::fmt::Debug for Mailer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Mailer").field("from", &self.from).finish_non_exhaustive()
    }
}

/// Returns `false` for IP addresses and for names such as `localhost`.
fn is_qualified_domain(name: &str) -> bool {
    let last_label = name.rsplit_once('.').map_or("", |(_rest, label)| label);
    name.is_ascii() && last_label.starts_with(|char: char| char.is_ascii_alphabetic())
}

/// Removes the user and password from a server URL, even if it is malformed.
fn without_credentials(url: &str) -> String {
    let Some((before, host)) = url.rsplit_once('@') else { return url.to_owned() };
    before
        .split_once("://")
        .map_or_else(|| host.to_owned(), |(scheme, _credentials)| format!("{scheme}://{host}"))
}

/// Returns whether a server URL has a path, which `lettre` uses as the `EHLO` name.
fn has_path(url: &str) -> bool {
    let before_query = url.split('?').next().unwrap_or_default();
    before_query.splitn(4, '/').nth(3).is_some_and(|path| !path.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dkim::tests::is_signature_valid;
    use crate::mock_smtp::MockSmtpServer;
    use crate::{Attachment, KeyKind, MailCatcher, new_key};

    #[tokio::test]
    async fn password_in_a_server_url_is_never_quoted() {
        let malformed = mailer_options(&["smtps://me:hunter2/x@example.com".to_owned()]);
        let error = Mailer::new(&malformed).map(drop).unwrap_err();
        assert!(!format!("{error} {error:?} {malformed:?}").contains("hunter2"));
        let mailer = Mailer::new(&mailer_options(&["smtp://me:hunter2@example.com".to_owned()])).unwrap();
        assert_eq!(mailer.servers[0].name, "smtp://example.com");
    }

    fn mailer_options(servers: &[String]) -> MailerOptions {
        let server = |url: &String| ServerOptions { url: url.clone(), credentials: None, per_second: None };
        MailerOptions {
            from: "Marquee Tickets <tickets@example.com>".to_owned(),
            servers: servers.iter().map(server).collect(),
            timeout: Duration::from_secs(10),
            connections: 4,
            dkim: None,
        }
    }

    fn sample_email(to: &str) -> Email {
        Email {
            to: to.to_owned(),
            id: "msg_1".to_owned(),
            subject: "Für Zoë\r\nBcc: eve@example.org".to_owned(),
            text: "Hello\n.\nQUIT\n".to_owned(),
            html: "<p>Hello</p>".to_owned(),
            attachments: vec![Attachment {
                name: "tickets.pdf".to_owned(),
                media_type: "application/pdf",
                content: vec![0, 1, 13, 10, 46, 13, 10],
            }],
            reply_to: Some("box.office@example.com".to_owned()),
            unsubscribe: Some("https://example.com/letters/a".to_owned()),
            returns_to: Some("bounces+msg_1@example.com".to_owned()),
        }
    }

    #[tokio::test]
    async fn no_sender_name_or_reply_address_breaks_the_headers() {
        let catcher = MailCatcher::start().await.unwrap();
        let mailer = Mailer::new(&mailer_options(&[catcher.smtp_url()])).unwrap();
        for (index, name) in
            ["The \"Globe\", Inc.", "東京 🎭", "Eve\nReply-To: <eve>"].into_iter().enumerate()
        {
            let id = index.to_string();
            let reply_to = Some("box office@".to_owned());
            let email = Email { id, reply_to, ..sample_email("zoe@example.org") };
            mailer.send_as(&email, Some(name)).await.unwrap();
            let caught = &catcher.messages()[0];
            assert_eq!(caught.from, format!("{} <tickets@example.com>", name.replace('\n', " ")));
            assert_eq!(caught.reply_to, "");
        }
    }

    #[tokio::test]
    async fn email_arrives_intact_through_first_reachable_server() {
        let catcher = MailCatcher::start().await.unwrap();
        // The listener is dropped, so connections to this port are refused.
        let gone = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
        let post = Mailer::new(&mailer_options(&[format!("smtp://{gone}"), catcher.smtp_url()])).unwrap();
        post.send(&sample_email("zoe@example.org")).await.unwrap();
        let caught = catcher.messages();
        let [caught] = &*caught else { panic!("expected one e-mail: {caught:?}") };
        assert_eq!(caught.to, ["zoe@example.org"]);
        assert_eq!(caught.subject, "Für Zoë Bcc: eve@example.org");
        assert_eq!(caught.text.replace('\r', ""), "Hello\n.\nQUIT\n");
        assert_eq!(caught.html.trim(), "<p>Hello</p>");
        assert_eq!((&*caught.attachments[0].name, caught.attachments[0].bytes), ("tickets.pdf", 7));
        assert!(caught.id.starts_with("msg_1@"), "{}", caught.id);
        assert_eq!(
            (&*caught.reply_to, &*caught.unsubscribe),
            ("box.office@example.com", "https://example.com/letters/a")
        );
        assert_eq!(caught.unsubscribe_post, "List-Unsubscribe=One-Click");

        let plain = Email {
            id: "msg_2".to_owned(),
            reply_to: None,
            unsubscribe: Some("a>\r\nBcc: b".to_owned()),
            ..sample_email("zoe@example.org")
        };
        post.send(&plain).await.unwrap();
        let caught = &catcher.messages()[0];
        assert_eq!(
            (&*caught.reply_to, &*caught.unsubscribe, caught.to.len()),
            ("", "", 1),
            "field values must not inject headers"
        );
    }

    #[tokio::test]
    async fn permanent_and_temporary_failures_are_distinguished() {
        let catcher = MailCatcher::start().await.unwrap();
        let post = Mailer::new(&mailer_options(&[catcher.smtp_url()])).unwrap();
        assert!(matches!(post.send(&sample_email("nobody@invalid")).await, Err(SendError::NoMailbox { .. })));
        for unknown in ["no address", "a@b\r\nRCPT TO:<c@d.example>"] {
            assert!(
                matches!(post.send(&sample_email(unknown)).await, Err(SendError::Never { .. })),
                "{unknown}"
            );
        }
        let gone = Mailer::new(&mailer_options(&["smtp://127.0.0.1:1".to_owned()])).unwrap();
        assert!(matches!(gone.send(&sample_email("zoe@example.org")).await, Err(SendError::Now { .. })));
        assert!(Mailer::new(&MailerOptions { from: "Marquee".to_owned(), ..mailer_options(&[]) }).is_err());
    }

    /// Sends `letters` e-mails concurrently and returns the errors.
    async fn send_all(post: &Mailer, emails: usize) -> Vec<SendError> {
        let sent = (0..emails).map(|nth| async move {
            let id = format!("msg_{nth}");
            post.send(&Email { id, ..sample_email("zoe@example.org") }).await.err()
        });
        futures_util::future::join_all(sent).await.into_iter().flatten().collect()
    }

    #[tokio::test]
    async fn failover_neither_loses_nor_duplicates_emails() {
        let first = MockSmtpServer::start(17).await;
        let second = MockSmtpServer::start(1_000).await;
        let post = Mailer::new(&mailer_options(&[first.url.clone(), second.url.clone()])).unwrap();
        assert_eq!(send_all(&post, 40).await, []);
        let id = |(_sender, email): &(String, Vec<u8>)| {
            let email = String::from_utf8_lossy(email).into_owned();
            email.lines().find_map(|line| line.strip_prefix("Message-ID: ")).unwrap().to_owned()
        };
        let taken = [&first, &second].map(|server| server.taken.lock().iter().map(id).collect::<Vec<_>>());
        assert_eq!(taken[0].len(), 17);
        let all: std::collections::BTreeSet<_> = taken.iter().flatten().collect();
        assert_eq!((taken[0].len() + taken[1].len(), all.len()), (40, 40));

        // The failed server is skipped until its cooldown ends, then used again.
        first.accept_next(1_000);
        assert_eq!(send_all(&post, 5).await, []);
        assert_eq!(first.taken.lock().len(), 17);
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(600)).await;
        tokio::time::resume();
        assert_eq!(send_all(&post, 5).await, []);
        assert!(first.taken.lock().len() > 17);
    }

    #[tokio::test]
    async fn rejection_that_is_not_about_the_recipient_fails_over_and_is_retried() {
        for (reply, is_outage) in [("550 5.4.5 Quota used up for today", true), ("550 Not allowed", false)] {
            let first = MockSmtpServer::start(0).await;
            let second = MockSmtpServer::start(9).await;
            first.reject_with(reply);
            let both = Mailer::new(&mailer_options(&[first.url.clone(), second.url.clone()])).unwrap();
            assert_eq!(send_all(&both, 5).await, []);
            assert_eq!(second.taken.lock().len(), 5);

            let alone = Mailer::new(&mailer_options(std::slice::from_ref(&first.url))).unwrap();
            let errors = send_all(&alone, 5).await;
            assert_eq!(errors.iter().filter(|error| matches!(error, SendError::Now { .. })).count(), 5);
            assert_eq!(alone.is_down(), is_outage, "{reply}");
        }
    }

    #[tokio::test]
    async fn rejections_of_several_recipients_are_reported_until_an_email_is_accepted() {
        let server = MockSmtpServer::start(0).await;
        server.reject_with("554 5.7.1 <cy@example.org>: Access denied");
        let mailer = Mailer::new(&mailer_options(std::slice::from_ref(&server.url))).unwrap();
        for name in ["ann", "ann", "bob", "bob", "cy"] {
            assert_eq!(mailer.persistent_rejection(), None, "before {name}");
            mailer.send(&sample_email(&format!("{name}@example.org"))).await.unwrap_err();
        }
        let reply = mailer.persistent_rejection().unwrap();
        assert!(reply.contains("554") && reply.contains("Access denied") && !reply.contains('@'), "{reply}");
        server.accept_next(2);
        mailer.send_alert(&sample_email("ops@example.org")).await.unwrap();
        assert_eq!(mailer.persistent_rejection(), Some(reply));
        mailer.send(&sample_email("ann@example.org")).await.unwrap();
        assert_eq!(mailer.persistent_rejection(), None);
    }

    #[tokio::test]
    async fn hello_name_is_the_url_path_or_the_host_or_the_senders_domain() {
        for (path, host, expected) in [
            ("/out.example.net", Some("shop.example.com"), "out.example.net"),
            ("/", Some("shop.example.com"), "shop.example.com"),
            ("", Some("127.0.0.1"), "example.com"),
            ("", Some("[::1]"), "example.com"),
            ("", Some("localhost"), "example.com"),
            ("", None, "example.com"),
        ] {
            let server = MockSmtpServer::start(1).await;
            let mailer = Mailer::for_host(&mailer_options(&[format!("{}{path}", server.url)]), host).unwrap();
            mailer.send(&sample_email("zoe@example.org")).await.unwrap();
            assert_eq!(server.hello_name(), expected);
        }
    }

    #[tokio::test]
    async fn delivered_email_has_valid_dkim_signature() {
        let server = MockSmtpServer::start(9).await;
        let key = new_key(KeyKind::Ed25519).unwrap();
        let record = Signer::new("example.com", "s1", &key).unwrap().record();
        let dkim = Some(("s1".to_owned(), key));
        let post = Mailer::new(&MailerOptions { dkim, ..mailer_options(std::slice::from_ref(&server.url)) })
            .unwrap();
        post.send(&sample_email("zoe@example.org")).await.unwrap();
        let taken = server.taken.lock();
        let (sender, arrived) = &taken[0];
        assert_eq!(sender, "bounces+msg_1@example.com");
        assert!(is_signature_valid(arrived, &record), "{}", String::from_utf8_lossy(arrived));
        let text = String::from_utf8(arrived.clone()).unwrap();
        for field in ["From", "Reply-To", "List-Unsubscribe", "List-Unsubscribe-Post"] {
            let other = text.replacen(&format!("\r\n{field}: "), &format!("\r\nX-{field}: "), 1);
            assert!(other != text && !is_signature_valid(other.as_bytes(), &record), "{field} is signed");
        }
    }

    #[tokio::test]
    async fn rate_limited_server_overflows_to_next_server() {
        let slow = MockSmtpServer::start(1_000).await;
        let quick = MockSmtpServer::start(1_000).await;
        let with_rate = |url: &str, per_second| ServerOptions {
            url: url.to_owned(),
            credentials: None,
            per_second: Some(per_second),
        };
        let servers = vec![with_rate(&slow.url, 20)];
        let post = Mailer::new(&MailerOptions { servers, ..mailer_options(&[]) }).unwrap();
        let begun = std::time::Instant::now();
        assert_eq!(post.wait_for_capacity().await, 20);
        assert_eq!(send_all(&post, 11).await, []);
        assert!(begun.elapsed() >= Duration::from_millis(490), "{:?}", begun.elapsed());

        let servers = vec![with_rate(&slow.url, 1), with_rate(&quick.url, 10_000)];
        let post = Mailer::new(&MailerOptions { servers, ..mailer_options(&[]) }).unwrap();
        assert_eq!(send_all(&post, 4).await, []);
        assert!(
            !quick.taken.lock().is_empty(),
            "the second server should be used while the first is rate limited"
        );
    }

    #[tokio::test]
    async fn failing_servers_and_domains_are_skipped() {
        let catcher = MailCatcher::start().await.unwrap();
        let post = Mailer::new(&mailer_options(&[catcher.smtp_url()])).unwrap();
        for _nth in 0..20 {
            assert_eq!(post.domain_cooldown("nobody@invalid"), None);
            assert!(matches!(
                post.send(&sample_email("nobody@invalid")).await,
                Err(SendError::NoMailbox { .. })
            ));
        }
        assert!(post.domain_cooldown("somebody@INVALID").is_some_and(|rest| rest <= Duration::from_secs(60)));
        assert_eq!(post.domain_cooldown("zoe@example.org"), None);
        assert!(!post.is_down(), "rejected recipients are not an outage");
        post.send(&sample_email("zoe@example.org")).await.unwrap();

        let gone = Mailer::new(&mailer_options(&["smtp://127.0.0.1:1".to_owned()])).unwrap();
        assert_eq!(send_all(&gone, 5).await.len(), 5);
        assert!(gone.is_down());
        assert_eq!(
            gone.domain_cooldown("zoe@example.org"),
            None,
            "a server outage must not count against the domain"
        );
        let room = tokio::time::timeout(Duration::from_millis(50), gone.wait_for_capacity()).await;
        assert!(room.is_err(), "`room` should wait until the server's cooldown ends");
        assert!(gone.check_servers().await[0].1.is_err() && post.check_servers().await[0].1.is_ok());
    }
}
