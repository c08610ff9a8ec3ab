//! Signs and prints receipts on the leader of the till's group. Pending jobs are stored in the ledger, so
//! they survive a printer running out of paper and a power failure.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::join_all;
use marquee_cluster::workers::Worker;
use marquee_config::{Drawer, TillDevices};
use marquee_ledger::TillId;
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::till::{Event, Tender, TillAct};
use marquee_print::escpos;
use marquee_services::office::printer::{Fault, Printer};
use marquee_services::office::{act, read, signer};
use marquee_services::selling::NotDone;
use marquee_texts::{Language, Texts};
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

use super::receipts::{ReceiptBody, receipt_of};
use super::slips::paper;
use crate::{App, Problem, printing};

/// Retry interval for a failed device.
const AGAIN: Duration = Duration::from_secs(2);
/// The cash drawer opens only if the receipt being printed is younger than this. Otherwise it could open
/// unattended when a backlog of receipts is printed later.
const DRAWER_MS_MAX: u64 = 30_000;

/// The last known device status of a group's tills.
#[derive(Default)]
pub struct Devices {
    work: watch::Sender<()>,
    troubles: Mutex<BTreeMap<TillId, Troubles>>,
}

/// A device fault that needs attention. It does not affect the sale.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = TillTrouble)]
pub(super) enum Trouble {
    PrinterOffline,
    CoverOpen,
    OutOfPaper,
    DrawerStuck,
    SignerSilent,
}

#[derive(Clone, Copy, Default)]
struct Troubles {
    printer: Option<Fault>,
    is_drawer_stuck: bool,
    is_signer_silent: bool,
}

impl Devices {
    /// Wakes the device workers because a till has a new job.
    pub(super) fn wake(&self) {
        self.work.send_replace(());
    }

    pub(super) fn troubles(&self, till: TillId) -> Vec<Trouble> {
        let known = self.troubles.lock().get(&till).copied().unwrap_or_default();
        let printer = known.printer.map(|fault| match fault {
            Fault::Offline => Trouble::PrinterOffline,
            Fault::CoverOpen => Trouble::CoverOpen,
            Fault::OutOfPaper => Trouble::OutOfPaper,
        });
        let all = [
            printer,
            known.is_drawer_stuck.then_some(Trouble::DrawerStuck),
            known.is_signer_silent.then_some(Trouble::SignerSilent),
        ];
        all.into_iter().flatten().collect()
    }
}

/// Returns the devices configured for a till on this node.
pub(super) fn devices_of(app: &App, till: TillId) -> Option<&TillDevices> {
    app.settings.tills.iter().find(|devices| devices.id.parse() == Ok(till))
}

/// Runs a worker for each till with configured devices. A worker is active only while this node leads the
/// till's group.
pub async fn serve_all(app: App) {
    let app = &app;
    let tills: Vec<(TillId, &TillDevices)> =
        app.settings.tills.iter().filter_map(|devices| Some((devices.id.parse().ok()?, devices))).collect();
    if tills.is_empty() {
        return;
    }
    let worker = app.replica.worker("till-devices");
    let start = || {
        let stations = tills.iter().map(|&(till, devices)| Station {
            app,
            till,
            devices,
            troubles: Troubles::default(),
        });
        join_all(stations.map(|station| station.serve(&worker))).map(drop)
    };
    worker.run_on_leader(start).await;
}

/// A till with its devices.
struct Station<'a> {
    app: &'a App,
    till: TillId,
    devices: &'a TillDevices,
    troubles: Troubles,
}

/// Returns whether a card payment is pending for the receipt or for the order on it. The order is checked too
/// because a partial return moves the amount due to a later receipt.
fn awaits_card(app: &App, till: TillId, number: u64) -> Result<bool, Problem> {
    let tickets = receipt_of(app, till, number)?.0.tickets();
    let unpaid = read(&app.replica, |ledger| ledger.till(till))?.unpaid;
    Ok(unpaid.iter().any(|due| due.receipt == number || (due.amount > 0 && Some(due.order) == tickets)))
}

impl Station<'_> {
    async fn serve(mut self, worker: &Worker) {
        let (replica, mut work) = (&self.app.replica, self.app.devices.work.subscribe());
        loop {
            if replica.sells(self.till.partition()).unwrap_or(false)
                && let Ok(Err(problem)) = worker.round(worker.isolate(self.round(worker))).await
            {
                tracing::warn!(till = %self.till, problem = problem.words(), "failed to process the till's receipts; will retry");
            }
            self.app.devices.troubles.lock().insert(self.till, self.troubles);
            let _woken = tokio::time::timeout(AGAIN, work.changed()).await;
        }
    }

    /// Processes the pending jobs in order. A device that fails is skipped for the rest of the round.
    async fn round(&mut self, worker: &Worker) -> Result<(), Problem> {
        let (app, till) = (self.app, self.till);
        let was_silent = std::mem::take(&mut self.troubles.is_signer_silent);
        self.troubles.printer = None;
        let mut first = 0;
        while let Some((number, job)) = read(&app.replica, |ledger| ledger.jobs(till, first, 1))?.pop() {
            // Stop if this worker is shutting down. Otherwise the next leader could print the same jobs
            // again.
            if worker.is_draining() {
                break;
            }
            first = number + 1;
            if let Some(program) =
                self.devices.signer.as_ref().filter(|_program| job.signs && !self.troubles.is_signer_silent)
            {
                let receipt = ReceiptBody::of(app, till, number, Texts::of(Language::English))?;
                match signer::sign(
                    program,
                    &serde_json::to_vec(&receipt).map_err(|error| Problem::internal(&error))?,
                )
                .await
                {
                    Ok(signature) => self.note(TillAct::Signed(number, signature)).await?,
                    Err(error) => {
                        self.troubles.is_signer_silent = true;
                        if !was_silent {
                            tracing::warn!(%till, program = %program.display(), %error, "failed to sign a receipt; will retry");
                        }
                    }
                }
            }
            if let Some(language) = job.prints
                && self.troubles.printer.is_none()
                && !awaits_card(app, till, number)?
            {
                self.troubles.printer = self
                    .print(number, Texts::of(Language::by_tag(&language).unwrap_or(Language::English)))
                    .await?;
            }
        }
        Ok(())
    }

    /// Prints a receipt. Returns the printer fault if it could not be printed.
    async fn print(&mut self, number: u64, texts: Texts) -> Result<Option<Fault>, Problem> {
        let Some(address) = self.devices.printer else { return Ok(None) };
        let mut printer = match Printer::ready(address).await {
            Ok(printer) => printer,
            Err(fault) => return Ok(Some(fault)),
        };
        let (receipt, _endorsed) = receipt_of(self.app, self.till, number)?;
        let opens_drawer = self.devices.drawer != Drawer::None
            && matches!(
                receipt.event,
                Event::Moved { .. } | Event::Traded { tender: Tender::Cash { .. }, .. }
            )
            && self.app.replica.now_ms() < receipt.at_ms + DRAWER_MS_MAX;
        let (tickets, slip) = paper(self.app, self.till, number, texts)?;
        let bytes =
            printing::typeset(move || escpos::bytes(tickets.as_ref(), slip.as_ref(), opens_drawer)).await?;
        if let Err(fault) = printer.print(&bytes).await {
            return Ok(Some(fault));
        }
        self.note(TillAct::Printed(number)).await?;
        if opens_drawer && self.devices.drawer == Drawer::Sensed {
            self.troubles.is_drawer_stuck = !printer.has_drawer_moved().await;
        }
        Ok(None)
    }

    async fn note(&self, done: TillAct) -> Result<(), NotDone> {
        act(&self.app.replica, None, self.till.office(), OfficeAct::Till(self.till.number(), done))
            .await
            .map(drop)
    }
}
