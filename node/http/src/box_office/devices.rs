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
    /// Wakes the device workers when a till has a new job.
    pub work: watch::Sender<()>,
    /// The faults that each till's worker last observed.
    pub troubles: Mutex<BTreeMap<TillId, DeviceFaults>>,
    /// The `printed_below` that each till's worker last reported.
    pub printed_below: Mutex<BTreeMap<TillId, u64>>,
}

/// A device fault that needs attention. It does not affect the sale.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = TillTrouble)]
#[allow(missing_docs, reason = "a doc comment would become part of the OpenAPI document")]
pub enum DeviceFault {
    PrinterOffline,
    CoverOpen,
    OutOfPaper,
    DrawerStuck,
    SignerSilent,
}

/// The current faults of one till's devices. The default is no fault.
#[derive(Clone, Copy, Default)]
pub struct DeviceFaults {
    /// `None` if the printer works.
    pub printer: Option<PrinterFault>,
    /// Whether the cash drawer failed to open.
    pub is_drawer_stuck: bool,
    /// Whether the signing device does not respond.
    pub is_signer_silent: bool,
}

impl DeviceMonitor {
    /// Wakes the device workers because a till has a new job.
    pub(crate) fn wake_workers(&self) {
        self.work.send_replace(());
    }

    /// Lists a till's current faults. A till whose worker has not reported yet has none.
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
