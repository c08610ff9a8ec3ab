//! A receipt printer on the node's network, driven by ESC/POS over TCP.
//!
//! Printers do not acknowledge jobs. The status is queried before and after a job, and the job counts as
//! printed if both are healthy. Otherwise the whole job is sent again later, so a ticket may be printed
//! twice. The ticket can still be used only once.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::office::printer::*;
use marquee_print::escpos::{PrinterStatus, STATUS_REQUEST, STATUS_RESPONSE_LEN};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// The timeout for connecting and for a status response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for a job. A printer reads data only as fast as it prints.
const JOB_TIMEOUT: Duration = Duration::from_secs(180);
/// The polling interval for the cash drawer's switch.
const DRAWER_POLL_INTERVAL: Duration = Duration::from_millis(100);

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
}

impl Printer {
    /// Connects to a printer and checks that it is ready.
    pub async fn connect(address: SocketAddr) -> Result<Self, PrinterFault> {
        let call = async {
            let mut line = TcpStream::connect(address).await?;
            let drawer_signal = query_status(&mut line).await?.is_drawer_signal_high;
            Ok(Self { line, drawer_signal })
        };
        timeout(RESPONSE_TIMEOUT, call).await.unwrap_or(Err(PrinterFault::Offline))
    }

    /// Sends a job and checks the printer's status afterwards.
    pub async fn print(&mut self, bytes: &[u8]) -> Result<(), PrinterFault> {
        let job = async {
            self.line.write_all(bytes).await?;
            query_status(&mut self.line).await.map(drop)
        };
        timeout(JOB_TIMEOUT, job).await.unwrap_or(Err(PrinterFault::Offline))
    }

    /// Returns whether the cash drawer has moved since connecting, waiting briefly for it.
    pub async fn has_drawer_moved(mut self) -> bool {
        let watch = async {
            while query_status(&mut self.line).await?.is_drawer_signal_high == self.drawer_signal {
                sleep(DRAWER_POLL_INTERVAL).await;
            }
            Ok::<_, PrinterFault>(())
        };
        timeout(RESPONSE_TIMEOUT, watch).await == Ok(Ok(()))
    }
}

async fn query_status(line: &mut TcpStream) -> Result<PrinterStatus, PrinterFault> {
    let mut answer = [0; STATUS_RESPONSE_LEN];
    line.write_all(STATUS_REQUEST).await?;
    line.read_exact(&mut answer).await?;
    match PrinterStatus::parse(&answer) {
        Some(status) if status.is_cover_open => Err(PrinterFault::CoverOpen),
        Some(status) if status.is_out_of_paper => Err(PrinterFault::OutOfPaper),
        Some(status) if !status.is_offline => Ok(status),
        Some(_) | None => Err(PrinterFault::Offline),
    }
}
