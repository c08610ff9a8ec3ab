//! Failure and recovery of till devices: printer, cash drawer, card terminal and fiscal signer.

use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::time::Duration;

use marquee_api::box_office::devices::unprinted_receipts;
use marquee_config::{CashDrawer, Settings, TerminalKind, TillDevices};
use marquee_ledger::OfficeId;
use marquee_ledger::store::rows_read::RowCounter;
use marquee_print::escpos::{PROGRESS_REQUEST, STATUS_REQUEST, STATUS_RESPONSE_LEN};
use parking_lot::Mutex;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::{best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::fixtures::test_cluster::with_timeout;

/// Output of the mock printer. While it is `None`, the printer closes every connection. Its drawer never
/// opens.
type PrinterOutput = Arc<Mutex<Option<Vec<u8>>>>;

async fn run_mock_printer(listener: TcpListener, roll: PrinterOutput) {
    /// A healthy status byte: only the fixed bits are set.
    const WELL: u8 = 0x12;
    loop {
        let mut line = listener.accept().await.unwrap().0;
        let mut job = Vec::new();
        while roll.lock().is_some() && line.read_buf(&mut job).await.is_ok_and(|count| count > 0) {
            if job.ends_with(STATUS_REQUEST) {
                // A job begins and ends with a progress request.
                let mut response = if job.starts_with(PROGRESS_REQUEST) { vec![0, 0] } else { Vec::new() };
                response.extend([WELL; STATUS_RESPONSE_LEN]);
                roll.lock().as_mut().unwrap().append(&mut job);
                let _hung_up = line.write_all(&response).await;
            }
        }
    }
}

#[tokio::test]
async fn sale_stands_and_prints_when_the_devices_recover() {
    let folder = tempfile::tempdir().unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let roll = PrinterOutput::default();
    let signer = folder.path().join("sign");
    let devices = TillDevices {
        id: OfficeId::for_venue(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: CashDrawer::Sensed,
        terminal: Some(TerminalKind::Simulated),
        signer: Some(signer.clone()),
    };
    tokio::spawn(run_mock_printer(listener, Arc::clone(&roll)));
    let (show, office, _organizer, clerk) =
        set_up_box_office(Settings { tills: vec![devices], ..Settings::default() }).await;
    let state = till_path(office, "");
    let printed = |words: &str| String::from_utf8_lossy(roll.lock().as_ref().unwrap()).matches(words).count();
    let by_card = clerk
        .post(
            &till_path(office, "/trades"),
            json!({"sale": best_seats_sale(show.performance, 1), "tender": "card"}),
        )
        .await;
    let in_cash = clerk.sell(office, show.performance, 1).await;
    clerk.poll_until(&state, "/troubles", json!(["printer_offline", "signer_silent"])).await;
    assert_eq!(clerk.get(&state).await["unprinted"], json!([1, 2, 3]));

    *roll.lock() = Some(Vec::new());
    clerk.poll_until(&state, "/troubles", json!(["drawer_stuck", "signer_silent"])).await;
    let codes = [&by_card["booking"], &in_cash].map(|booking| expect_str(&booking["tickets"][0]["code"]));
    assert_eq!((codes.map(printed), printed("Not signed")), ([0, 1], 2), "tickets wait for the card payment");

    std::fs::write(&signer, "#!/bin/sh\nsed 's/.*\"amount\":\\([0-9]*\\),\"tender\".*/signed-\\1/'\n")
        .unwrap();
    std::fs::set_permissions(&signer, std::fs::Permissions::from_mode(0o700)).unwrap();
    clerk.poll_until(&till_path(office, "/receipts"), "/items/0/signature", json!("signed-4500")).await;
    for _twice in 0..2 {
        assert_eq!(clerk.post(&till_path(office, "/receipts/2/card"), json!({})).await["result"], "approved");
    }
    clerk.poll_until(&state, "/unprinted", json!([])).await;
    assert_eq!((codes.map(printed), printed("signed-4500"), printed("SIMULATED")), ([1, 1], 1, 1));
    show.close().await;
}

#[tokio::test]
async fn ticket_waits_for_card_payment_after_a_partial_return() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let roll = Arc::new(Mutex::new(Some(Vec::new())));
    let devices = TillDevices {
        id: OfficeId::for_venue(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: CashDrawer::None,
        terminal: None,
        signer: None,
    };
    tokio::spawn(run_mock_printer(listener, Arc::clone(&roll)));
    let (show, office, _organizer, clerk) =
        set_up_box_office(Settings { tills: vec![devices], ..Settings::default() }).await;
    let state = till_path(office, "");
    let till_transactions = till_path(office, "/trades");
    let sold = clerk
        .post(&till_transactions, json!({"sale": best_seats_sale(show.performance, 2), "tender": "card"}))
        .await["booking"]
        .take();
    let back =
        json!({"booking_id": sold["id"], "ticket_ids": [sold["tickets"][0]["id"]], "reason": "One less"});
    clerk.post(&till_transactions, json!({"return": back, "tender": "card"})).await;
    // Print jobs run in order, so once this one is done, the earlier ones have been checked.
    clerk.sell(office, show.performance, 1).await;
    clerk.poll_until(&state, "/unprinted", json!([2, 3])).await;
    let is_printed = || {
        String::from_utf8_lossy(roll.lock().as_ref().unwrap())
            .contains(expect_str(&sold["tickets"][1]["code"]))
    };
    assert!(!is_printed());
    clerk.post(&till_path(office, "/receipts/3/card"), json!({"is_confirmed": true})).await;
    clerk.poll_until(&state, "/unprinted", json!([])).await;
    assert!(is_printed());
    show.close().await;
}

#[tokio::test]
async fn queued_receipt_does_not_print_a_replaced_code() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let roll = PrinterOutput::default();
    let devices = TillDevices {
        id: OfficeId::for_venue(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: CashDrawer::None,
        terminal: None,
        signer: None,
    };
    tokio::spawn(run_mock_printer(listener, Arc::clone(&roll)));
    let (show, office, organizer, clerk) =
        set_up_box_office(Settings { tills: vec![devices], ..Settings::default() }).await;
    let state = till_path(office, "");
    let printed = |words: &str| String::from_utf8_lossy(roll.lock().as_ref().unwrap()).matches(words).count();
    let sold = clerk.sell(office, show.performance, 1).await;
    let change = json!({"email": "new@example.com", "reason": "The code was photographed"});
    organizer.send_ok("PATCH", &format!("bookings/{}", expect_str(&sold["id"])), change).await;

    *roll.lock() = Some(Vec::new());
    clerk.poll_until(&state, "/unprinted", json!([])).await;
    assert_eq!(printed("MQ1."), 0);
    let handout = clerk.post(&till_path(office, "/handouts"), json!({"booking_id": sold["id"]})).await;
    clerk.poll_until(&state, "/unprinted", json!([])).await;
    assert_eq!(printed(expect_str(&handout["booking"]["tickets"][0]["code"])), 1);
    show.close().await;
}

#[tokio::test]
async fn a_long_print_queue_is_listed_completely() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let devices = TillDevices {
        id: OfficeId::for_venue(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: CashDrawer::None,
        terminal: None,
        signer: None,
    };
    tokio::spawn(run_mock_printer(listener, PrinterOutput::default()));
    let (show, office, _organizer, clerk) =
        set_up_box_office(Settings { tills: vec![devices], ..Settings::default() }).await;
    for _receipt in 0..100 {
        clerk.post(&till_path(office, "/movements"), json!({"amount": 100, "reason": "Change"})).await;
    }
    // The first receipt opened the till.
    let receipts: Vec<u64> = (1..=101).collect();
    assert_eq!(clerk.get(&till_path(office, "")).await["unprinted"], json!(receipts));
    show.close().await;
}

#[tokio::test]
async fn the_print_queue_skips_receipts_that_only_await_a_signature() {
    let folder = tempfile::tempdir().unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let till = OfficeId::for_venue(1).till(1);
    let roll = Arc::new(Mutex::new(Some(Vec::new())));
    let devices = TillDevices {
        id: till.to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: CashDrawer::None,
        terminal: None,
        signer: Some(folder.path().join("missing")),
    };
    tokio::spawn(run_mock_printer(listener, Arc::clone(&roll)));
    let (show, office, _organizer, clerk) =
        set_up_box_office(Settings { tills: vec![devices], ..Settings::default() }).await;
    let state = till_path(office, "");
    let movements = till_path(office, "/movements");
    for _receipt in 0..20 {
        clerk.post(&movements, json!({"amount": 100, "reason": "Change"})).await;
    }
    clerk.poll_until(&state, "/unprinted", json!([])).await;

    *roll.lock() = None;
    clerk.post(&movements, json!({"amount": 100, "reason": "Change"})).await;
    let counter = RowCounter::named("test", "print-queue");
    let count_rows = || {
        let _guard = counter.enter();
        let before = counter.rows();
        assert_eq!(unprinted_receipts(&show.house.app, till).unwrap(), [22]);
        counter.rows() - before
    };
    let skipping = async {
        while count_rows() > 10 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the print queue to skip the printed receipts", skipping).await;
    show.close().await;
}
