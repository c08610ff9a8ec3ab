//! Failure and recovery of till devices: printer, cash drawer, card terminal and fiscal signer.

use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;

use marquee_config::{Drawer, Settings, TerminalKind, TillDevices};
use marquee_ledger::OfficeId;
use marquee_print::escpos::{ASK_STATUS, STATUS_BYTES};
use parking_lot::Mutex;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::{best, counter, text, till};

/// Output of the mock printer. While it is `None`, the printer closes every connection. Its drawer never
/// opens.
type Roll = Arc<Mutex<Option<Vec<u8>>>>;

async fn printer(listener: TcpListener, roll: Roll) {
    /// A healthy status byte: only the fixed bits are set.
    const WELL: u8 = 0x12;
    loop {
        let (mut line, mut job) = (listener.accept().await.unwrap().0, Vec::new());
        while roll.lock().is_some() && line.read_buf(&mut job).await.is_ok_and(|count| count > 0) {
            if job.ends_with(ASK_STATUS) {
                roll.lock().as_mut().unwrap().append(&mut job);
                let _hung_up = line.write_all(&[WELL; STATUS_BYTES]).await;
            }
        }
    }
}

#[tokio::test]
async fn sale_stands_and_prints_when_the_devices_recover() {
    let (folder, listener, roll) =
        (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").await.unwrap(), Roll::default());
    let signer = folder.path().join("sign");
    let devices = TillDevices {
        id: OfficeId::own(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: Drawer::Sensed,
        terminal: Some(TerminalKind::Simulated),
        signer: Some(signer.clone()),
    };
    tokio::spawn(printer(listener, Arc::clone(&roll)));
    let (show, office, _organizer, clerk) =
        counter(Settings { tills: vec![devices], ..Settings::default() }).await;
    let state = till(office, "");
    let printed = |words: &str| String::from_utf8_lossy(roll.lock().as_ref().unwrap()).matches(words).count();
    let by_card = clerk
        .posts(&till(office, "/trades"), json!({"sale": best(show.performance, 1), "tender": "card"}))
        .await;
    let in_cash = clerk.sells(office, show.performance, 1).await;
    clerk.awaits(&state, "/troubles", json!(["printer_offline", "signer_silent"])).await;
    assert_eq!(clerk.reads(&state).await["unprinted"], json!([1, 2, 3]));

    *roll.lock() = Some(Vec::new());
    clerk.awaits(&state, "/troubles", json!(["drawer_stuck", "signer_silent"])).await;
    let codes = [&by_card["booking"], &in_cash].map(|booking| text(&booking["tickets"][0]["code"]));
    assert_eq!((codes.map(printed), printed("Not signed")), ([0, 1], 2), "tickets wait for the card payment");

    std::fs::write(&signer, "#!/bin/sh\nsed 's/.*\"amount\":\\([0-9]*\\),\"tender\".*/signed-\\1/'\n")
        .unwrap();
    std::fs::set_permissions(&signer, std::fs::Permissions::from_mode(0o700)).unwrap();
    clerk.awaits(&till(office, "/receipts"), "/items/0/signature", json!("signed-4500")).await;
    for _twice in 0..2 {
        assert_eq!(clerk.posts(&till(office, "/receipts/2/card"), json!({})).await["result"], "approved");
    }
    clerk.awaits(&state, "/unprinted", json!([])).await;
    assert_eq!((codes.map(printed), printed("signed-4500"), printed("SIMULATED")), ([1, 1], 1, 1));
    show.close().await;
}

#[tokio::test]
async fn ticket_waits_for_card_payment_after_a_partial_return() {
    let (listener, roll) =
        (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::new(Mutex::new(Some(Vec::new()))));
    let devices = TillDevices {
        id: OfficeId::own(1).till(1).to_string(),
        printer: Some(listener.local_addr().unwrap()),
        drawer: Drawer::None,
        terminal: None,
        signer: None,
    };
    tokio::spawn(printer(listener, Arc::clone(&roll)));
    let (show, office, _organizer, clerk) =
        counter(Settings { tills: vec![devices], ..Settings::default() }).await;
    let (state, trades) = (till(office, ""), till(office, "/trades"));
    let sold =
        clerk.posts(&trades, json!({"sale": best(show.performance, 2), "tender": "card"})).await["booking"]
            .take();
    let back =
        json!({"booking_id": sold["id"], "ticket_ids": [sold["tickets"][0]["id"]], "reason": "One less"});
    clerk.posts(&trades, json!({"return": back, "tender": "card"})).await;
    // Print jobs run in order, so once this one is done, the earlier ones have been checked.
    clerk.sells(office, show.performance, 1).await;
    clerk.awaits(&state, "/unprinted", json!([2, 3])).await;
    let is_printed =
        || String::from_utf8_lossy(roll.lock().as_ref().unwrap()).contains(text(&sold["tickets"][1]["code"]));
    assert!(!is_printed());
    clerk.posts(&till(office, "/receipts/3/card"), json!({"is_confirmed": true})).await;
    clerk.awaits(&state, "/unprinted", json!([])).await;
    assert!(is_printed());
    show.close().await;
}
