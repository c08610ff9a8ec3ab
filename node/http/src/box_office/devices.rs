//! The status of the tills' printers, cash drawers and signing devices.

use std::collections::BTreeMap;

use marquee_ledger::TillId;
use marquee_services::box_office::tills::printer::PrinterFault;
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

/// The last known device status of a group's tills.
#[derive(Default)]
pub struct DeviceMonitor {
    pub work: watch::Sender<()>,
    pub troubles: Mutex<BTreeMap<TillId, DeviceFaults>>,
    /// Each worker's last [`TillWorker::printed_below`].
    pub printed_below: Mutex<BTreeMap<TillId, u64>>,
}

/// A device fault that needs attention. It does not affect the sale.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = TillTrouble)]
pub enum DeviceFault {
    PrinterOffline,
    CoverOpen,
    OutOfPaper,
    DrawerStuck,
    SignerSilent,
}

#[derive(Clone, Copy, Default)]
pub struct DeviceFaults {
    pub printer: Option<PrinterFault>,
    pub is_drawer_stuck: bool,
    pub is_signer_silent: bool,
}

impl DeviceMonitor {
    /// Wakes the device workers because a till has a new job.
    pub(crate) fn wake_workers(&self) {
        self.work.send_replace(());
    }

    pub fn faults(&self, till: TillId) -> Vec<DeviceFault> {
        let known = self.troubles.lock().get(&till).copied().unwrap_or_default();
        let printer = known.printer.map(|fault| match fault {
            PrinterFault::Offline => DeviceFault::PrinterOffline,
            PrinterFault::CoverOpen => DeviceFault::CoverOpen,
            PrinterFault::OutOfPaper => DeviceFault::OutOfPaper,
        });
        let all = [
            printer,
            known.is_drawer_stuck.then_some(DeviceFault::DrawerStuck),
            known.is_signer_silent.then_some(DeviceFault::SignerSilent),
        ];
        all.into_iter().flatten().collect()
    }
}
