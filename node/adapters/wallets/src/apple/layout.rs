//! The layout of an event ticket in `pass.json`.

use serde_json::{Value, json};

use crate::pass::{Pass, PassField, format_local_time};

pub(super) fn build_pass_json(pass: &Pass) -> Value {
    let occasion = &pass.occasion;
    let place = [("section", &pass.section), ("row", &pass.row), ("seat", &pass.seat)];
    let place: Value =
        place.into_iter().filter_map(|(key, part)| Some(field_json(key, part.as_ref()?))).collect();
    let address = json!({"key": "address", "label": occasion.venue, "value": occasion.address});
    let notes = pass
        .attendee
        .iter()
        .chain(&pass.notes)
        .enumerate()
        .map(|(nth, note)| field_json(&format!("note-{nth}"), note));
    let mut status = field_json("status", &pass.status);
    status["changeMessage"] = "%@".into();
    let start = json!({
        "key": "start",
        "label": pass.start_label,
        "value": format_local_time(&occasion.starts_at),
        "dateStyle": "PKDateStyleMedium",
        "timeStyle": "PKDateStyleShort",
        // Show the venue's local time, wherever the phone is.
        "ignoresTimeZone": true,
        "changeMessage": pass.moved,
    });
    let [red, green, blue] = occasion.background();
    // Only white is certain to be legible on a seller's own color.
    let label_color = if occasion.color.is_some() { "rgb(255, 255, 255)" } else { "rgb(255, 222, 230)" };
    let mut document = json!({
        "formatVersion": 1,
        "serialNumber": pass.id,
        "groupingIdentifier": occasion.id,
        "organizationName": occasion.seller,
        "logoText": occasion.seller,
        "description": occasion.title,
        "backgroundColor": format!("rgb({red}, {green}, {blue})"),
        "foregroundColor": "rgb(255, 255, 255)",
        "labelColor": label_color,
        "expirationDate": format_local_time(&occasion.expires_at),
        "voided": pass.code.is_none(),
        // A shared copy would have the same code. Tickets are transferred on their page instead.
        "sharingProhibited": true,
        "eventTicket": {
            "headerFields": [status],
            "primaryFields": [{"key": "title", "value": occasion.title}],
            "secondaryFields": [start, {"key": "venue", "label": pass.venue_label, "value": occasion.venue}],
            "auxiliaryFields": place,
            "backFields": notes.chain([address]).collect::<Value>(),
        },
    });
    if let Some(code) = &pass.code {
        document["relevantDate"] = format_local_time(&occasion.starts_at).into();
        document["barcodes"] =
            json!([{"format": "PKBarcodeFormatQR", "message": code, "messageEncoding": "iso-8859-1"}]);
    }
    document
}

fn field_json(key: &str, field: &PassField) -> Value {
    json!({"key": key, "label": field.label, "value": field.value})
}
