//! Signs and prints receipts on the leader of the till's group. Pending jobs are stored in the ledger, so
//! they survive a printer running out of paper and a power failure.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::join_all;
use marquee_cluster::workers::Worker;
use marquee_config::{CashDrawer, TillDevices};
use marquee_http::App;
use marquee_http::box_office::devices::DeviceFaults;
use marquee_ledger::TillId;
use marquee_ledger::box_office::till::{ReceiptEvent, Tender};
use marquee_print::escpos;
use marquee_services::box_office::tills;
use marquee_services::box_office::tills::printer::{Printer, PrinterFault};
use marquee_services::box_office::tills::printouts::Printout;
use marquee_services::box_office::tills::receipts::{TillReceipt, load_receipt};
use marquee_services::box_office::tills::signer;
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use marquee_views::tickets::pdf;

use super::receipt_layout::build_printout;
use super::receipts::TillReceiptBody;

/// Retry interval for a failed device.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// The cash drawer opens only if the receipt being printed is younger than this. Otherwise it could open
/// unattended when a backlog of receipts is printed later.
const DRAWER_OPEN_WINDOW_MS: u64 = 30_000;

/// Returns the numbers of a till's receipts that are waiting to be printed, oldest first.
///
/// # Errors
/// If reading the state fails.
pub fn unprinted_receipts(app: &App, till: TillId) -> Result<Vec<u64>, Problem> {
    let first = app.devices.printed_below.lock().get(&till).copied().unwrap_or(0);
    let jobs = tills::pending_device_jobs(&app.replica, till, first, usize::MAX)?;
    Ok(jobs.into_iter().filter_map(|(number, job)| job.prints.map(|_language| number)).collect())
}

/// Runs a worker for each till with configured devices. A worker is active only while this node leads the
/// till's group.
pub async fn run_device_workers(app: App) {
    let app = &app;
    let tills: Vec<(TillId, &TillDevices)> =
        app.settings.tills.iter().filter_map(|devices| Some((devices.id.parse().ok()?, devices))).collect();
    if tills.is_empty() {
        return;
    }
    let worker = app.replica.register_worker("till-devices");
    let start = || {
        let stations = tills.iter().map(|&(till, devices)| TillWorker {
            app,
            till,
            devices,
            troubles: DeviceFaults::default(),
            printed_below: 0,
        });
        join_all(stations.map(|station| station.run(&worker))).map(drop)
    };
    worker.run_on_leader(start).await;
}

/// A till with its devices.
struct TillWorker<'a> {
    app: &'a App,
    till: TillId,
    devices: &'a TillDevices,
    troubles: DeviceFaults,
    /// No receipt below this number is waiting to be printed. During a signer outage, those receipts keep their jobs.
    printed_below: u64,
}

impl TillWorker<'_> {
    async fn run(mut self, worker: &Worker) {
        let replica = &self.app.replica;
        let mut work = self.app.devices.work.subscribe();
        loop {
            if !replica.sells_venue(self.till.partition()).unwrap_or(false) {
                // The venue may return with another history.
                self.printed_below = 0;
            } else if let Ok(Err(problem)) =
                worker.run_round(worker.catch_panic(self.process_jobs(worker))).await
            {
                tracing::warn!(till = %self.till, problem = problem.message(), "failed to process the till's receipts; will retry");
            }
            self.app.devices.printed_below.lock().insert(self.till, self.printed_below);
            self.app.devices.troubles.lock().insert(self.till, self.troubles);
            let _woken = tokio::time::timeout(RETRY_INTERVAL, work.changed()).await;
        }
    }

    /// Processes the pending jobs in order. A device that fails is skipped for the rest of the round.
    async fn process_jobs(&mut self, worker: &Worker) -> Result<(), Problem> {
        let app = self.app;
        let till = self.till;
        let was_silent = std::mem::take(&mut self.troubles.is_signer_silent);
        self.troubles.printer = None;
        let mut first = 0;
        let mut is_all_printed = true;
        while let Some((number, job)) = tills::pending_device_jobs(&app.replica, till, first, 1)?.pop() {
            // Stop if this worker is shutting down. Otherwise the next leader could print the same jobs
            // again.
            if worker.is_draining() {
                break;
            }
            first = number + 1;
            if let Some(program) =
                self.devices.signer.as_ref().filter(|_program| job.signs && !self.troubles.is_signer_silent)
            {
                let stored = TillReceipt::load(&app.replica, till, number)?;
                let receipt = TillReceiptBody::new(app, &stored, Texts::for_language(Language::English))?;
                match signer::sign(
                    program,
                    &serde_json::to_vec(&receipt).map_err(|error| Problem::internal(&error))?,
                )
                .await
                {
                    Ok(signature) => tills::mark_signed(&app.replica, till, number, signature).await?,
                    Err(error) => {
                        self.troubles.is_signer_silent = true;
                        if !was_silent {
                            tracing::warn!(%till, program = %program.display(), %error, "failed to sign a receipt; will retry");
                        }
                    }
                }
            }
            is_all_printed &= job.prints.is_none();
            if is_all_printed {
                self.printed_below = self.printed_below.max(first);
            }
            if self.troubles.is_signer_silent {
                first = first.max(self.printed_below);
            }
            if let Some(language) = job.prints
                && self.troubles.printer.is_none()
                && !tills::is_card_payment_pending(&app.replica, till, number)?
            {
                self.troubles.printer = self.print_receipt(number, Texts::for_tag(&language)).await?;
            }
        }
        Ok(())
    }

    /// Prints a receipt. Returns the printer fault if it could not be printed.
    async fn print_receipt(&mut self, number: u64, texts: Texts) -> Result<Option<PrinterFault>, Problem> {
        let Some(address) = self.devices.printer else { return Ok(None) };
        let mut printer = match Printer::connect(address).await {
            Ok(printer) => printer,
            Err(fault) => return Ok(Some(fault)),
        };
        let receipt = load_receipt(&self.app.replica, self.till, number)?;
        let opens_drawer = self.devices.drawer != CashDrawer::None
            && matches!(
                receipt.event,
                ReceiptEvent::Moved { .. }
                    | ReceiptEvent::Transacted { tender: Tender::Cash { .. } | Tender::Split { .. }, .. }
            )
            && self.app.replica.now_ms() < receipt.at_ms + DRAWER_OPEN_WINDOW_MS;
        let printout = Printout::load(&self.app.replica, self.till, number, &receipt.clerk)?;
        let (tickets, slips) = build_printout(self.app, &printout, texts)?;
        let bytes =
            pdf::run_render_job(move || escpos::encode_roll_job(&tickets, &slips, opens_drawer)).await?;
        if let Err(fault) = printer.print(&bytes).await {
            return Ok(Some(fault));
        }
        tills::mark_printed(&self.app.replica, self.till, number).await?;
        if opens_drawer && self.devices.drawer == CashDrawer::Sensed {
            self.troubles.is_drawer_stuck = !printer.has_drawer_moved().await;
        }
        Ok(None)
    }
}
