//! Tests of till output: ESC/POS against a printer emulator, and PDF against poppler and zbar.
#![cfg(test)]

mod printer;

use std::process::Command;

use marquee_print::escpos::{self, PrinterStatus};
use marquee_print::receipt::{self, PrintoutLine, ReceiptPrintout};
use marquee_print::ticket::{PrintableBooking, PrintableTicket};
use printer::{PaperSegment, PrinterEmulator};

const MULTISCRIPT_NAMES: [&str; 8] =
    ["王小明", "김민준", "ليلى حداد", "שירה כהן", "नेहा शर्मा", "สมศักดิ์", "Ольга", "Łucja Dvořák"];

fn sample_booking() -> PrintableBooking {
    let ticket = |seat: &str| PrintableTicket {
        place: vec![("Seat".into(), seat.into())],
        facts: vec![("Name".into(), "Zoë Muñoz".into())],
        code: format!("MQ1.{}", format!("x_Y{seat}").repeat(37)),
        ..PrintableTicket::default()
    };
    PrintableBooking {
        event: "Die Zauberflöte".into(),
        language: "en".into(),
        tickets: vec![ticket("7"), ticket("8")],
        ..PrintableBooking::default()
    }
}

fn printout_with_lines(lines: Vec<PrintoutLine>) -> ReceiptPrintout {
    ReceiptPrintout { title: "Receipt".into(), language: "en".into(), lines }
}

fn sample_receipt() -> ReceiptPrintout {
    printout_with_lines(vec![
        PrintoutLine::Heading("Receipt 12".into()),
        PrintoutLine::Pair("2 × Die Zauberflöte, stalls on the left, reduced".into(), "58,00\u{a0}€".into()),
        PrintoutLine::Rule,
        PrintoutLine::Total("Total".into(), "58,00 €".into()),
        PrintoutLine::Code("till 1;12;58.00".into()),
    ])
}

fn print_single_line(line: PrintoutLine) -> PaperSegment {
    let mut printer = PrinterEmulator::run_job(
        &escpos::encode_job(None, Some(&printout_with_lines(vec![line])), false).unwrap(),
    );
    assert_eq!((printer.pieces.len(), printer.pulses), (1, 0));
    printer.pieces.remove(0)
}

#[test]
fn each_ticket_and_the_slip_is_cut_off_with_its_code() {
    let sheet = sample_booking();
    let printer =
        PrinterEmulator::run_job(&escpos::encode_job(Some(&sheet), Some(&sample_receipt()), true).unwrap());
    let codes: Vec<_> = printer.pieces.iter().map(|piece| piece.codes.concat()).collect();
    assert_eq!(codes, [&sheet.tickets[0].code, &sheet.tickets[1].code, "till 1;12;58.00"]);
    assert_eq!(printer.pulses, 1);
    assert!(printer.pieces[1].lines.contains(&format!("Name{:>38}", "Zoë Muñoz")));
    assert_eq!(
        printer.pieces[2].lines[..5],
        [
            "Receipt 12",
            "2 × Die Zauberflöte, stalls on the left,",
            "reduced                            58,00 €",
            "------------------------------------------",
            "Total                              58,00 €",
        ]
    );
}

#[test]
fn the_drawer_opens_without_paper() {
    let printer = PrinterEmulator::run_job(&escpos::encode_job(None, None, true).unwrap());
    assert_eq!((printer.pieces.len(), printer.pulses), (0, 1));
}

#[test]
fn text_cannot_inject_printer_commands() {
    assert_eq!(
        print_single_line(PrintoutLine::Text("a\x1bp\x0022\x1dVA\0\x10\x14\x01\x7f\u{9b}\nb".into())).lines
            [0],
        "ap22VA b"
    );
    let letters = "€‚ƒ„…†‡‰Š‹ŒŽ‘’“”•–—™š›œžŸ¿ßÿ";
    assert_eq!(print_single_line(PrintoutLine::Text(letters.into())).lines[0], letters);
}

#[test]
fn long_text_wraps_without_loss_up_to_the_line_limit() {
    for left in [0, 1, 20, 41, 42, 43, 90] {
        for right in [0, 1, 21, 22, 42, 43] {
            let words = "ä".repeat(left);
            let value = "9".repeat(right);
            let lines = print_single_line(PrintoutLine::Total(words.clone(), value.clone())).lines;
            assert!(!lines.iter().any(|line| line.contains("ä9")), "{lines:?}");
            assert_eq!(lines.concat().replace(' ', ""), words + &value);
        }
    }
    assert!(print_single_line(PrintoutLine::Text("word ".repeat(900))).lines[59].ends_with('…'));
}

#[test]
fn non_latin_names_are_rasterized_and_right_aligned() {
    let mut seen = Vec::new();
    for name in MULTISCRIPT_NAMES {
        let PaperSegment { rows, lines, .. } =
            print_single_line(PrintoutLine::Pair("Name".into(), name.into()));
        let has_ink = |bytes: &[u8]| bytes.iter().any(|byte| *byte != 0);
        let inked = [0..8, 12..36, 59..63].map(|part| rows.iter().any(|row| has_ink(&row[part.clone()])));
        assert_eq!(inked, [true, false, true], "{name}");
        assert!(!has_ink(&rows[0]) && !has_ink(rows.last().unwrap()), "{name} is clipped");
        assert!(lines.concat().is_empty() && !seen.contains(&rows), "{name}");
        seen.push(rows);
    }
    let rows = seen.concat();
    let image = [format!("P4 504 {}\n", rows.len()).into_bytes(), rows.concat()].concat();
    // Saved for visual inspection.
    std::fs::write(concat!(env!("CARGO_TARGET_TMPDIR"), "/names.pbm"), image).unwrap();
}

#[test]
fn a_code_is_printed_as_it_is_or_refused() {
    for code in [1, 13, 253, 400, 1_000].map(|length| "x".repeat(length)) {
        assert_eq!(print_single_line(PrintoutLine::Code(code.clone())).codes, [code]);
    }
    for code in [String::new(), "x".repeat(1_001), "a\x10\x14\x01\0\x01".into()] {
        assert!(
            escpos::encode_job(None, Some(&printout_with_lines(vec![PrintoutLine::Code(code)])), false)
                .is_err()
        );
    }
}

#[test]
fn only_valid_status_responses_are_parsed() {
    let well = PrinterStatus::default();
    let offline = PrinterStatus { is_offline: true, ..PrinterStatus::default() };
    for (by_request, expected) in [
        ([0x12, 0x12, 0x12, 0x1e], well),
        ([0x16, 0x12, 0x12, 0x12], PrinterStatus { is_drawer_signal_high: true, ..well }),
        ([0x1a, 0x52, 0x5a, 0x12], offline),
        ([0x1a, 0x16, 0x12, 0x12], PrinterStatus { is_cover_open: true, ..offline }),
        ([0x1a, 0x32, 0x12, 0x1e], PrinterStatus { is_out_of_paper: true, ..offline }),
        ([0x1a, 0x12, 0x12, 0x7e], PrinterStatus { is_out_of_paper: true, ..offline }),
    ] {
        let asked =
            escpos::STATUS_REQUEST.chunks(3).map(|request| request.strip_prefix(b"\x10\x04").unwrap()[0]);
        let answer: Vec<u8> = asked.map(|number| by_request[usize::from(number) - 1]).collect();
        assert_eq!(PrinterStatus::parse(&answer), Some(expected));
    }
    for answer in [&b"HTT"[..], &[], &[0x12; 2], &[0x12; 4], &[0x12, 0x12, 0x92]] {
        assert_eq!(PrinterStatus::parse(answer), None);
    }
}

/// Runs a shell command in a folder that contains the PDF as `roll.pdf`, and returns its output.
fn run_tool_on_pdf(name: &str, pdf: &[u8], command: &str) -> String {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("roll.pdf"), pdf).unwrap();
    let output = Command::new("sh").args(["-c", command]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "tests/prepare installs the tools: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn pdf_codes_scan_at_printer_resolution() {
    let sheet = sample_booking();
    let mut receipt = sample_receipt();
    receipt.lines.extend(MULTISCRIPT_NAMES.map(|name| PrintoutLine::Pair("Name".into(), name.into())));
    let pdf = receipt::render_pdf(Some(&sheet), Some(&receipt)).unwrap();
    let codes = run_tool_on_pdf(
        "sale",
        &pdf,
        "pdftoppm -r 180 -png roll.pdf page && zbarimg -q --raw --nodbus page-[123].png",
    );
    assert_eq!(codes, format!("{}\n{}\ntill 1;12;58.00\n", sheet.tickets[0].code, sheet.tickets[1].code));
    assert!(receipt::render_pdf(None, None).is_err());
}

#[test]
fn long_closing_report_continues_on_another_page() {
    let lines = (0..500).map(|nth| PrintoutLine::Pair("Sale".into(), nth.to_string()));
    let text = run_tool_on_pdf(
        "closing",
        &receipt::render_pdf(None, Some(&printout_with_lines(lines.collect()))).unwrap(),
        "pdftotext -layout roll.pdf -",
    );
    assert_eq!(text.matches('\x0c').count(), 2);
    assert!(text.split_whitespace().filter_map(|word| word.parse::<u32>().ok()).eq(0..500));
}
