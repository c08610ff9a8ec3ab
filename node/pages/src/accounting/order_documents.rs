//! An order's receipts, invoices and credit notes, on the booking page and on the staff's order page.

use std::borrow::Cow;

use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::accounting::documents::{Document, DocumentKind, WaitingInvoice};
use marquee_ledger::checkout::input::MAX_ANSWER_CHARS;
use marquee_ledger::{Order, OrderId};
use marquee_services::accounting::document_use_cases;
use marquee_services::orders::permissions::CallerCredentials;
use marquee_services::problem::Problem;
use marquee_state::organizations::Permission;
use marquee_texts::Texts;
use marquee_views::accounting::document_pdf::{document_title, format_issue_date};
use marquee_views::accounting::documents::{
    document_path, document_pdf_response, purchase_documents_response,
};
use marquee_views::orders::purchase_details::PurchaseDetails;
use serde::Deserialize;

use crate::orders::booking::access::OpenedPurchase;
use crate::orders::booking::load_visible_order;
use crate::site::page_context::{PageContext, PostedForm, redirect_to, safe_redirect_path};

/// The documents of a purchase. `document_section.html` takes this as `documents`.
pub(crate) struct PurchaseDocuments {
    /// Omits the items that have neither documents nor forms.
    pub(crate) sections: Vec<DocumentsSection>,
    /// Link to one PDF with all documents, if there are several.
    pub(crate) pdf_href: Option<String>,
}

/// The documents of one order.
pub(crate) struct DocumentsSection {
    pub(crate) links: Vec<DocumentLink>,
    /// Action URL of both forms.
    pub(crate) action: String,
    /// Path of the page that shows the section.
    pub(crate) back: String,
    /// Label of the button that issues the first document, if the visitor can.
    pub(crate) first_label: Option<Cow<'static, str>>,
    /// Heading of the form for a billing address, if the visitor can send one.
    pub(crate) address_label: Option<Cow<'static, str>>,
    /// The recipient of the latest document.
    pub(crate) recipient: String,
    pub(crate) max_chars: usize,
    /// The reason why the invoice waits, if it does.
    pub(crate) missing: Option<String>,
    pub(crate) may_reissue: bool,
    /// Names the order's item, if the page shows others.
    pub(crate) covers: Option<String>,
}

/// A document in a list.
pub(crate) struct DocumentLink {
    pub(crate) href: String,
    pub(crate) title: String,
    pub(crate) date: String,
    pub(crate) total: String,
}

/// Form that requests a document.
#[derive(Deserialize)]
pub(crate) struct DocumentForm {
    #[serde(default)]
    billing_address: String,
    #[serde(default)]
    back: String,
    /// Not empty if staff reissue the document.
    #[serde(default)]
    reissue: String,
    /// Not empty to issue the missing documents of the whole purchase.
    #[serde(default)]
    whole_purchase: String,
}

impl PurchaseDocuments {
    /// `back` is the path of the page.
    pub(crate) fn new(
        page_context: &PageContext,
        purchase: &PurchaseDetails,
        credentials: &dyn Fn(OrderId) -> CallerCredentials,
        back: &str,
    ) -> Result<Self, Problem> {
        let mut sections = Vec::new();
        for item in &purchase.items {
            let section = DocumentsSection::load(
                page_context,
                &item.order,
                &credentials(item.order.id),
                back.to_owned(),
            )?;
            let covers = (purchase.items.len() > 1).then(|| item.label());
            sections.extend(section.map(|section| DocumentsSection { covers, ..section }));
        }
        let count: usize = sections.iter().map(|section| section.links.len()).sum();
        let pdf_href = (count > 1).then(|| format!("/bookings/{}/documents.pdf", purchase.id));
        Ok(Self { sections, pdf_href })
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.sections.is_empty()
    }

    /// Returns the first of the items that lack a document, if there are several.
    pub(crate) fn first_of_missing(&self) -> Option<&DocumentsSection> {
        let mut missing = self.sections.iter().filter(|section| section.first_label.is_some());
        let first = missing.next();
        missing.next().and(first)
    }
}

impl DocumentsSection {
    /// Returns whether the visitor can request a document.
    pub(crate) const fn has_forms(&self) -> bool {
        self.first_label.is_some() || self.address_label.is_some()
    }

    fn load(
        page_context: &PageContext,
        order: &Order,
        credentials: &CallerCredentials,
        back: String,
    ) -> Result<Option<Self>, Problem> {
        let app = &page_context.app;
        let texts = page_context.texts();
        let mut documents = app.selling.unconfirmed_documents(order.id)?;
        let is_first = documents.is_empty();
        let billed: i64 = documents.iter().map(Document::total).sum();
        document_use_cases::retain_readable(app, order, credentials, &mut documents);
        let may_issue = order.can_have_documents()
            && app.selling.order_role(order, credentials).is_some_and(|role| {
                app.authorize_seller(page_context.caller.caller(), Permission::Refund, order, role).is_ok()
            });
        let takes_address = may_issue
            && (is_first || billed > 0)
            && document_use_cases::may_name_recipient(app, order, credentials)?;
        let waiting =
            if is_first && order.needs_invoice() { app.selling.waiting_invoice(order.id)? } else { None };
        if documents.is_empty() && !takes_address && !(is_first && may_issue) && waiting.is_none() {
            return Ok(None);
        }
        let has_invoice = documents.iter().any(|document| document.kind == DocumentKind::Invoice);
        let first_key = if order.needs_invoice() { "invoicing-get-invoice" } else { "invoicing-get-receipt" };
        let address_key = if has_invoice { "invoicing-correct" } else { "invoicing-with-address" };
        Ok(Some(Self {
            links: documents.iter().map(|document| DocumentLink::new(texts, document)).collect(),
            action: format!("/bookings/{}/documents", order.id),
            back,
            covers: None,
            first_label: (is_first && may_issue).then(|| texts.t(first_key)),
            address_label: takes_address.then(|| texts.t(address_key)),
            recipient: documents.last().map_or_else(String::new, |document| document.recipient.clone()),
            max_chars: MAX_ANSWER_CHARS,
            missing: waiting.map(|invoice| describe_missing(texts, &invoice)),
            may_reissue: takes_address && !is_first && app.selling.may_manage_order(order, credentials),
        }))
    }
}

impl DocumentLink {
    pub(crate) fn new(texts: Texts, document: &Document) -> Self {
        Self {
            href: document_path(document),
            title: document_title(texts, document),
            date: format_issue_date(texts, document),
            total: texts.money(document.total(), document.currency),
        }
    }
}

/// Returns a sentence that lists the content for which an invoice waits.
pub(crate) fn describe_missing(texts: Texts, invoice: &WaitingInvoice) -> String {
    let names: Vec<String> =
        invoice.missing.iter().map(|content| texts.word("invoicing-missing", content.name())).collect();
    texts.with("invoicing-waits-for", "content", names.join(", "))
}

/// Issues the order's first document, or replaces it.
pub(crate) async fn request_document(
    page_context: PageContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<DocumentForm>,
) -> Result<Response, Problem> {
    // Repeating a request is harmless. With an idempotency key, it would miss the settings that have changed since.
    let context = page_context.context();
    let billing_address = &posted.form.billing_address;
    if !posted.form.whole_purchase.is_empty() {
        document_use_cases::issue_purchase_documents(&context, id).await?;
    } else if posted.form.reissue.is_empty() {
        document_use_cases::issue_document(&context, None, id, billing_address).await?;
    } else {
        document_use_cases::reissue_document(&context, None, id, billing_address).await?;
    }
    let back = match safe_redirect_path(&posted.form.back) {
        "/" => format!("/bookings/{id}"),
        path => path.to_owned(),
    };
    Ok(redirect_to(&format!("{back}#documents")))
}

/// Returns the PDF of an existing document.
pub(crate) async fn download_document(
    page_context: PageContext,
    Path((id, number)): Path<(String, String)>,
) -> Result<Response, Problem> {
    document_pdf_response(&page_context.app, &id, &number, &page_context.credentials()).await
}

/// Returns one PDF with the documents on a booking's page.
pub(crate) async fn download_purchase_documents(
    page_context: PageContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (stored, _role) = load_visible_order(&page_context, id)?;
    let purchase = OpenedPurchase::load(&page_context, &stored.order)?;
    // The credentials for the oldest order extend to the later ones.
    let oldest = purchase.details.id;
    let credentials = purchase.credentials(oldest);
    purchase_documents_response(&page_context.app, oldest, &credentials).await
}
