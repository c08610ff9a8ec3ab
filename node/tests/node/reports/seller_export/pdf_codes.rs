//! Compares a code with the QR codes that a ticket's PDF draws.

use std::io::Read;
use std::net::SocketAddr;

use flate2::read::ZlibDecoder;
use marquee_http::App;
use marquee_http::credentials::guest_tokens;
use marquee_ledger::TicketId;
use marquee_print::qr_code::QrMatrix;
use marquee_services::orders::account_lists::GROUP_TIMEOUT;
use regex::bytes::Regex;

use crate::fixtures::test_node::{TestResponse, build_request, send};

/// Downloads the PDF of one ticket as its holder.
pub(crate) async fn ticket_pdf(app: &App, node: SocketAddr, id: TicketId) -> TestResponse {
    let context = app.replica.context();
    let group = context.views.current().group_of_venue(id.partition());
    let (order, _receipt) =
        context.reachable_orders(group, &[id.order()], GROUP_TIMEOUT).await.orders.remove(0);
    let (header, secret) = match &order.tickets[usize::from(id.index().unwrap())].transferred {
        Some(transfer) => ("x-ticket-token", transfer.secret),
        None => ("x-order-token", order.secret),
    };
    let request = build_request("GET", &format!("/v1/tickets/{id}/ticket.pdf"));
    let pdf =
        send(node, request.header(header, guest_tokens::encode(secret)).body(Default::default()).unwrap())
            .await;
    assert_eq!(pdf.status, 200, "{pdf:?}");
    pdf
}

pub(crate) fn shows_code(pdf: &TestResponse, code: &str) -> bool {
    let expected = QrMatrix::encode(code).unwrap().to_text_rows();
    let streams = Regex::new(r"(?s-u)\nstream\n(.*?)\nendstream").unwrap();
    // A QR code is one path with whole coordinates and the even-odd rule.
    let paths = Regex::new(r"((?:\d+ \d+ [ml]\s+|h\s+)+)f\*").unwrap();
    streams.captures_iter(&pdf.body).any(|stream| {
        let mut content = Vec::new();
        if ZlibDecoder::new(&stream[1]).read_to_end(&mut content).is_err() {
            content = stream[1].to_vec();
        }
        paths
            .captures_iter(&content)
            .any(|path| fill(&String::from_utf8_lossy(&path[1]), expected.len()) == expected)
    })
}

/// Returns the rows of modules that a path covers. Each vertical edge inverts the modules to its right.
fn fill(path: &str, width: usize) -> Vec<String> {
    let mut rows = vec![vec![false; width]; width];
    for outline in path.split('h') {
        let numbers: Vec<usize> = outline.split_whitespace().filter_map(|word| word.parse().ok()).collect();
        let corners = numbers.chunks(2);
        for (from, to) in corners.clone().zip(corners.cycle().skip(1)) {
            for row in rows.iter_mut().take(from[1].max(to[1])).skip(from[1].min(to[1])) {
                row.iter_mut().skip(from[0]).for_each(|is_dark| *is_dark = !*is_dark);
            }
        }
    }
    rows.iter().map(|row| row.iter().map(|is_dark| if *is_dark { '#' } else { '.' }).collect()).collect()
}
