//! Former names of public items, so that programs written for earlier releases still compile. Do not use them in
//! new code.

#![doc(hidden)]

pub(crate) mod art {
    pub use crate::art::{ArtworkSubject as Subject, BACKDROP_SIZE as BACKDROP, POSTER_SIZE as POSTER};
}

pub(crate) mod escpos {
    pub use crate::escpos::{
        PrinterStatus as Status, STATUS_REQUEST as ASK_STATUS, STATUS_RESPONSE_LEN as STATUS_BYTES,
        encode_job as bytes,
    };
}

pub mod picture {
    pub use crate::link_preview::*;
    pub use crate::link_preview::{render_icon as icon, render_png as png};
}

pub mod slip {
    pub use crate::receipt::*;
    pub use crate::receipt::{PrintoutLine as Line, ReceiptPrintout as Slip, render_pdf as pdf};
}

pub(crate) mod ticket {
    pub use crate::ticket::{
        PaperFormat as Paper, PrintableBooking as Sheet, PrintableTicket as Ticket,
        UnknownPaperFormat as UnknownPaper, render_pdf as pdf,
    };
}

pub(crate) mod typeface {
    pub use crate::typeface::{FontWeight as Weight, sanitize_text as legible};
}

mod methods {

    use crate::escpos::PrinterStatus;
    use crate::typeface::FontWeight;

    impl FontWeight {
        pub fn width(self, size: f32, text: &str) -> f32 {
            self.text_width(size, text)
        }
        pub fn lines(self, size: f32, text: &str, width: f32, lines_max: usize) -> Vec<String> {
            self.wrap_text(size, text, width, lines_max)
        }
    }

    impl PrinterStatus {
        pub fn read(answer: &[u8]) -> Option<Self> {
            Self::parse(answer)
        }
    }
}
