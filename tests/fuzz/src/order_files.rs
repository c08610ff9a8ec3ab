//! Files of sold tickets, from their bytes to the orders.

use std::collections::BTreeSet;

use marquee_ledger::OrganizationId;
use marquee_services::imports::order_file;
use marquee_services::imports::order_file::ReadOptions;
use marquee_state::organizations::{Authority, Grant};

use crate::catalog::{CATALOG, OWNER};

pub(crate) fn run(input: &[u8]) -> bool {
    let grant = Grant {
        account: OWNER,
        organization: OrganizationId::from_owner(OWNER),
        authority: Authority::Operator,
    };
    let Ok(file) = order_file::read(input, &ReadOptions::default(), &CATALOG.replica, &grant) else {
        return false;
    };
    let mut barcodes = BTreeSet::new();
    for entry in &file.orders {
        let order = entry.order().expect("only an import drops orders");
        for ticket in order.tickets.iter().filter(|ticket| ticket.is_valid && !ticket.barcode.is_empty()) {
            assert!(barcodes.insert((order.performance, &ticket.barcode)), "duplicate barcode: {ticket:?}");
        }
    }
    file.report.error_count == 0 && !file.orders.is_empty()
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let files = [
        "Order code,Position ID,Status,Email,Date,Start date,Price,Ticket secret,Seat zone,Seat row,Seat number\n\
         Q7,1,paid,ada@example.com,Twelfth Night,2027-03-05 19:30:00,45.00,k2,Balcony,A,101\n\
         Q7,2,canceled,ada@example.com,Twelfth Night,2027-03-05 19:30:00,25.00,k3,,,\n",
        "Order #;Date;Time;First Name;Ticket Type;Total Paid;Barcode #;Attendee Status;Consent\n\
         31;3/5/2027;7:30 PM;Ada;Floor;$25;0031;Checked In;yes\n32;05.03.2027;19:30;;Floor;25,00;0032;Attending;\n",
    ];
    files.map(|file| file.as_bytes().to_vec()).into()
}
