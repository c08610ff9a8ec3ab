//! A receipt printer on the node's network, driven by ESC/POS over TCP.
//!
//! Printers do not acknowledge jobs, and they answer status requests while a job is still in their buffer. A
//! job therefore ends with a request that is answered in order, and counts as printed once that response
//! arrives. After a fault the whole job is sent again, so a ticket may be printed twice. The ticket can still
//! be used only once.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_print::escpos::{
    PROGRESS_REQUEST, PrinterStatus, STATUS_REQUEST, STATUS_RESPONSE_LEN, is_progress_response,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

/// The timeout for connecting and for a status response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for a job. A printer reads data only as fast as it prints.
const JOB_TIMEOUT: Duration = Duration::from_secs(180);
/// How long to wait for the response to the [`PROGRESS_REQUEST`] before a job. Without one, the printer is
/// assumed to ignore that command.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// The interval between status requests while waiting for a job or for the cash drawer.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The reason a printer cannot print.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PrinterFault {
    /// The printer does not respond or reports that it is offline.
    Offline,
    /// The cover is open.
    CoverOpen,
    /// The paper roll is empty.
    OutOfPaper,
}

impl From<io::Error> for PrinterFault {
    fn from(_error: io::Error) -> Self {
        Self::Offline
    }
}

/// A printer that is ready for a job.
pub struct Printer {
    line: TcpStream,
    /// The drawer signal at connection time. Which level means "open" varies by drawer, so only a change is
    /// meaningful.
    drawer_signal: bool,
    /// Whether any status since then had a different drawer signal.
    has_signal_changed: bool,
    /// The number of responses to [`PROGRESS_REQUEST`] since the current job began.
    progress_responses: usize,
}

impl Printer {
    /// Connects to a printer and checks that it is ready.
    #[compile_once]
    pub async fn connect(address: SocketAddr) -> Result<Self, PrinterFault> {
        let call = async {
            let line = TcpStream::connect(address).await?;
            let mut printer =
                Self { line, drawer_signal: false, has_signal_changed: false, progress_responses: 0 };
            let drawer_signal = printer.query_status().await?.is_drawer_signal_high;
            Ok(Self { drawer_signal, has_signal_changed: false, ..printer })
        };
        timeout(RESPONSE_TIMEOUT, call).await.unwrap_or(Err(PrinterFault::Offline))
    }

    /// Sends a job and waits until the printer has processed it.
    #[compile_once]
    pub async fn print(&mut self, bytes: &[u8]) -> Result<(), PrinterFault> {
        let job = async {
            self.progress_responses = 0;
            // The first request shows whether the printer supports the command, and the second ends the job.
            self.line.write_all(&[PROGRESS_REQUEST, bytes, PROGRESS_REQUEST].concat()).await?;
            let sent = Instant::now();
            loop {
                self.query_status().await?;
                let is_unsupported = self.progress_responses == 0 && sent.elapsed() >= PROBE_TIMEOUT;
                if self.progress_responses >= 2 || is_unsupported {
                    return Ok(());
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        timeout(JOB_TIMEOUT, job).await.unwrap_or(Err(PrinterFault::Offline))
    }

    /// Returns whether the cash drawer has moved since connecting, waiting briefly for it.
    pub async fn has_drawer_moved(mut self) -> bool {
        let watch = async {
            while !self.has_signal_changed {
                sleep(POLL_INTERVAL).await;
                self.query_status().await?;
            }
            Ok::<_, PrinterFault>(())
        };
        timeout(RESPONSE_TIMEOUT, watch).await == Ok(Ok(()))
    }

    /// Requests the status, and counts the progress responses that arrive before it.
    async fn query_status(&mut self) -> Result<PrinterStatus, PrinterFault> {
        self.line.write_all(STATUS_REQUEST).await?;
        let mut answer = Vec::with_capacity(STATUS_RESPONSE_LEN);
        while answer.len() < STATUS_RESPONSE_LEN {
            match self.line.read_u8().await? {
                byte if is_progress_response(byte) => self.progress_responses += 1,
                byte => answer.push(byte),
            }
        }
        match PrinterStatus::parse(&answer) {
            Some(status) if status.is_cover_open => Err(PrinterFault::CoverOpen),
            Some(status) if status.is_out_of_paper => Err(PrinterFault::OutOfPaper),
            Some(status) if !status.is_offline => {
                self.has_signal_changed |= status.is_drawer_signal_high != self.drawer_signal;
                Ok(status)
            }
            Some(_) | None => Err(PrinterFault::Offline),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    const READY: &[u8] = &[0x12, 0x12, 0x12];
    const PROGRESS_AND_READY: &[u8] = &[0x00, 0x12, 0x12, 0x12];
    const DRAWER_OPEN: &[u8] = &[0x16, 0x12, 0x12];
    const OUT_OF_PAPER: &[u8] = &[0x1a, 0x32, 0x72];

    /// Connects to a mock printer that answers status requests with `responses` in turn, then with `READY`.
    async fn connect_to_mock(responses: Vec<&'static [u8]>) -> Printer {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move {
            let (mut stream, _client) = listener.accept().await.unwrap();
            let mut responses = responses.into_iter();
            let mut received = Vec::new();
            while let Ok(byte) = stream.read_u8().await {
                received.push(byte);
                if received.ends_with(STATUS_REQUEST) {
                    stream.write_all(responses.next().unwrap_or(READY)).await.unwrap();
                }
            }
        });
        Printer::connect(address).await.unwrap()
    }

    #[tokio::test]
    async fn job_fails_if_the_paper_runs_out_while_it_is_buffered() {
        let mut printer = connect_to_mock(vec![READY, PROGRESS_AND_READY, READY, OUT_OF_PAPER]).await;
        assert_eq!(printer.print(b"ticket").await, Err(PrinterFault::OutOfPaper));
    }

    #[tokio::test]
    async fn drawer_that_opens_and_closes_during_a_job_has_moved() {
        let mut printer =
            connect_to_mock(vec![READY, PROGRESS_AND_READY, DRAWER_OPEN, PROGRESS_AND_READY]).await;
        assert_eq!(printer.print(b"ticket").await, Ok(()));
        assert!(printer.has_drawer_moved().await);
    }

    #[tokio::test]
    async fn printer_that_ignores_progress_requests_still_prints() {
        assert_eq!(connect_to_mock(Vec::new()).await.print(b"ticket").await, Ok(()));
    }
}
