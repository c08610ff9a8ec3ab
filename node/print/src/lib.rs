//! Rendering of tickets and receipts (PDF and ESC/POS), link preview images and generated artwork.
//!
//! Every function takes finished text and returns bytes; the crate has no clock, catalog or translations.
//! Callers decide who may get a ticket.
//!
//! Text is user input in any common writing system. A character that no font has is printed without its
//! accents or as an empty box, and pictographs are dropped. A ticket therefore always prints, and its code
//! and numbers are always legible.
//!
//! Modules, in reading order: `fonts` has the fonts; `typeface` measures text and breaks lines; `text_run`
//! splits a line by font and direction; [`qr_code`] encodes QR codes; `painter` draws on a page and tags the
//! content for screen readers; `column` stacks blocks; [`ticket`] lays out tickets for each paper format, and
//! [`receipt`] till receipts, which [`invoice`] puts on A4 pages; `pdf_compression` shrinks the finished file;
//! [`escpos`] encodes both for receipt printers; [`link_preview`] renders link
//! previews, and [`art`] generates posters.

pub mod art;
mod column;
pub mod escpos;
mod fonts;
pub mod gift_card;
pub mod invoice;
pub mod link_preview;
mod painter;
mod pdf_compression;
pub mod qr_code;
pub mod receipt;
mod text_cache;
mod text_run;
pub mod ticket;
mod typeface;
mod zlib;

/// An error while rendering a document or image.
#[derive(Debug, thiserror::Error)]
pub enum PrintError {
    /// The text is too long for a QR code.
    #[error("the code does not fit into a QR code: {0}")]
    Code(#[from] qrcode::types::QrError),
    /// The PDF could not be written.
    #[error("failed to write the PDF: {0}")]
    Pdf(String),
    /// The content cannot be encoded for a receipt printer.
    #[error("failed to build the receipt printer job: {0}")]
    Escpos(String),
    /// The image could not be rendered.
    #[error("failed to render the image: {0}")]
    Image(String),
}
