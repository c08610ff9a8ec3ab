//! `/organizer/orders/{id}/buyer`: corrects the buyer or hands the order over to another person, after a review step.
//!
//! Every step is a `POST`, to keep personal data out of URLs.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::command::BuyerChange;
use marquee_ledger::gift_cards::CardStatus;
use marquee_ledger::orders::buyer_change::BuyerChangeKind;
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::packages::RenewalStatus;
use marquee_ledger::{Order, OrderId};
use marquee_services::catalog::derive_idempotency_key;
use marquee_services::orders::buyer_change::{BuyerData, BuyerEdit, change_buyer, lost_data};
use marquee_services::orders::lifecycle::OrderWithReceipt;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_views::orders::donations::donation_line;
use marquee_views::orders::purchase_details::PurchaseDetails;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FormValues, first_pointer_segment};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::packages::added_date_bookings;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "orders/staff/buyer.html")]
struct ChangeBuyerPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    back: String,
    action: String,
    problem: Option<ProblemView>,
    /// The form for tickets that someone else will use, if the order has any.
    transfer_href: Option<String>,
    has_account: bool,
    /// `correction`, `handover`, or empty if staff have not chosen.
    kind: String,
    leaves: bool,
    name: String,
    email: String,
    reason: String,
    /// The ids of the exchanged or added dates that staff unchecked in an earlier review.
    unchecked: Vec<String>,
    faults: Vec<(&'static str, String)>,
    review: Option<BuyerChangeReview>,
    request: String,
    original: String,
}

/// The current and the new buyer.
struct BuyerChangeReview {
    before: String,
    after: String,
    is_handover: bool,
    leaves_account: bool,
    /// The data that the `affected` orders lose.
    lost: Vec<String>,
    keeps_donor: bool,
    /// The dates, cards and renewals that the change covers.
    affected: Vec<String>,
    /// The id, label and lost data of each exchanged or added date that can be changed too.
    exchanged: Vec<(String, String, Vec<String>)>,
    /// The valid dates of the purchase that keep their buyer.
    unaffected: Vec<String>,
    /// Log index of the order's last change, used to detect changes made after the review.
    seen: u64,
}

/// Shows the form for changing the buyer.
pub(crate) async fn show_buyer_form(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    if stored.order.status != OrderStatus::Booked
        && let Some(current) = booked_orders_of_buyer(&organizer, &stored.order)?.first()
    {
        return Ok(redirect_to(&format!("{}/buyer", organizer.order_path(current.id))));
    }
    let form = FormState::for_edit(stored_values(&stored.order));
    organizer.render(&build_page(&organizer, &stored, &details, &form, None))
}

/// Shows the review step, returns from it to the form, or applies the change once it is confirmed.
pub(crate) async fn submit_buyer_change(
    organizer: OrganizerContext,
    Id(id): Id<OrderId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (stored, details) = organizer.load_order(id)?;
    if organizer.app.selling.recorded_outcome(id.partition(), posted.idempotency_key()).await?.is_some() {
        return Ok(redirect_to(&organizer.order_path(id)));
    }
    let mut form = FormState::from_submission(&posted).merged_with(&stored_values(&stored.order));
    let localizer = &organizer.localizer;
    let labels =
        || vec![Field::text("name", localizer.t("name")), Field::text("email", localizer.t("email"))];
    if let Err(conflict) = form.check_conflicts(localizer, labels) {
        form.problem = Some(conflict);
        return organizer.show_rejected_form(&form, &build_page(&organizer, &stored, &details, &form, None));
    }
    if form.fields.contains("edit") {
        return organizer.render(&build_page(&organizer, &stored, &details, &form, None));
    }
    let mut edit = BuyerEdit {
        name: Some(form.fields.get("name")),
        email: Some(form.fields.get("email")),
        is_handover: form.fields.get_non_empty("kind").map(|kind| kind == "handover"),
        leaves_account: form.fields.contains("leaves"),
        reason: form.fields.get("reason"),
    };
    let context = organizer.context();
    let secret = posted.derive_token();
    let change = form.record_result(edit.validate(&context, &stored.order, secret), first_pointer_segment)?;
    if let Some(change) = &change
        && edit.is_handover.is_none()
        && edit.suggests_handover(&stored.order.buyer, &change.buyer)
    {
        form.errors.add("kind", organizer.localizer.t("org-buyer-kind-missing"));
    }
    let Some(change) = change.filter(|_change| form.errors.is_empty()) else {
        return organizer.show_rejected_form(&form, &build_page(&organizer, &stored, &details, &form, None));
    };
    // If the order changed after the review, show the review again.
    let seen = form.fields.get("seen");
    if seen.parse() != Ok(stored.order.changed_at_index) {
        let review = build_review(&organizer, &stored.order, &change)?;
        let page = build_page(&organizer, &stored, &details, &form, Some(review));
        let status = if seen.is_empty() { StatusCode::OK } else { StatusCode::CONFLICT };
        return organizer.render_with_status(status, &page);
    }
    // An exchanged date may have another name, but must get the kind of change that was reviewed.
    edit.is_handover = edit.is_handover.or_else(|| change.kind.map(|kind| kind == BuyerChangeKind::Handover));
    let key = posted.idempotency_key();
    // The oldest order goes last: its e-mail then has all dates, and its key marks the whole form as done.
    let ticked = form.fields.get_all("also");
    let mut changes = Vec::new();
    for other in later_exchanges(&organizer, &stored.order)?.into_iter().rev() {
        if let Some(position) = ticked.iter().position(|text| *text == other.to_string()) {
            changes.push((other, key.map(|key| derive_idempotency_key(key, position as u64))));
        }
    }
    changes.push((id, key));
    let mut done = Ok(());
    for (order, key) in changes {
        done = change_buyer(&context, key, secret, order, &edit).await;
        if done.is_err() {
            break;
        }
    }
    match form.record_result(done, first_pointer_segment)? {
        Some(()) => Ok(redirect_to(&organizer.order_path(id))),
        None => organizer.show_rejected_form(&form, &build_page(&organizer, &stored, &details, &form, None)),
    }
}

fn stored_values(order: &Order) -> FormValues {
    FormValues::from_pairs([("name", &order.buyer.name), ("email", &order.buyer.email)])
}

/// Returns the booked orders of the purchase that have the same buyer as `order`, oldest first.
fn booked_orders_of_buyer(organizer: &OrganizerContext, order: &Order) -> Result<Vec<Order>, Problem> {
    let mut orders = organizer.app.selling.purchase_view(order)?.orders().to_vec();
    orders.retain(|other| {
        other.status == OrderStatus::Booked
            && other.buyer.account == order.buyer.account
            && other.buyer.email.eq_ignore_ascii_case(&order.buyer.email)
    });
    Ok(orders)
}

/// Returns the same buyer's later exchanges, oldest first, and then their added dates. The ledger changes each of them separately.
fn later_exchanges(organizer: &OrganizerContext, order: &Order) -> Result<Vec<OrderId>, Problem> {
    let mut orders = booked_orders_of_buyer(organizer, order)?;
    orders.retain(|other| {
        order.status == OrderStatus::Booked && other.id > order.id && !order.changes_buyer_of(other)
    });
    let added = added_date_bookings(&organizer.page_context, order)?.into_iter().map(|(added, _date)| added);
    orders.extend(added.filter(|added| {
        added.status == OrderStatus::Booked && added.buyer.email.eq_ignore_ascii_case(&order.buyer.email)
    }));
    Ok(orders.iter().map(|other| other.id).collect())
}

fn build_page(
    organizer: &OrganizerContext,
    stored: &OrderWithReceipt,
    details: &PerformanceDetails,
    form: &FormState,
    review: Option<BuyerChangeReview>,
) -> ChangeBuyerPage {
    let order = &stored.order;
    let localizer = &organizer.localizer;
    let fields = &form.fields;
    let when = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let back = organizer.order_path(order.id);
    let mut trail = organizer.order_breadcrumbs(details, &when);
    trail.push(Breadcrumb::new(back.clone(), localizer.t("org-order")));
    let names = ["name", "email", "kind", "reason"];
    let faults = names.into_iter().filter_map(|name| Some((name, form.errors.message_for(name, localizer)?)));
    let is_transferable = |index| order.permits(Action::Transfer, Party::Buyer, index, false).is_ok();
    let has_transfers = (0..order.tickets.len()).any(is_transferable);
    let checked = fields.get_all("also");
    let mut unchecked = fields.get_all("listed");
    unchecked.retain(|id| !checked.contains(id));
    ChangeBuyerPage {
        frame: organizer.order_page_layout(),
        trail,
        action: format!("{back}/buyer"),
        transfer_href: has_transfers.then(|| format!("{back}/transfer")),
        back,
        problem: form.problem_view(),
        has_account: order.buyer.account.is_some(),
        kind: fields.get("kind"),
        leaves: fields.contains("leaves"),
        name: fields.get("name"),
        email: fields.get("email"),
        reason: fields.get("reason"),
        unchecked,
        faults: faults.collect(),
        review,
        request: random_token(),
        original: stored_values(order).original(),
    }
}

fn build_review(
    organizer: &OrganizerContext,
    order: &Order,
    change: &BuyerChange,
) -> Result<BuyerChangeReview, Problem> {
    let app = &organizer.app;
    let localizer = &organizer.localizer;
    let orders = app.selling.purchase_view(order)?.orders().to_vec();
    let purchase = PurchaseDetails::new(app, localizer.texts(), orders)?;
    let mut affected = Vec::new();
    let later = later_exchanges(organizer, order)?;
    let mut exchanged = Vec::new();
    let mut unaffected = Vec::new();
    let mut renewals = Vec::new();
    let mut lost = Vec::new();
    for item in &purchase.items {
        if later.contains(&item.order.id) {
            exchanged.push((
                item.order.id.to_string(),
                item.label(),
                describe_losses(organizer, item.order.id, change)?,
            ));
            continue;
        }
        if !order.changes_buyer_of(&item.order) {
            unaffected.extend((!item.state.has_ended()).then(|| item.label()));
            continue;
        }
        let quantity = item.quantity_text(localizer.texts());
        affected.push(format!("{} · {quantity} · {}", item.label(), item.state_text(localizer.texts())));
        affected.extend(describe_cards(organizer, &item.order, change)?);
        for line in describe_losses(organizer, item.order.id, change)? {
            if !lost.contains(&line) {
                lost.push(line);
            }
        }
        if item.kind.is_in_package() && item.order.replacement().is_none() {
            for (series, renewal) in app.selling.next_renewals(item.order.id)? {
                let line = localizer.with("org-buyer-renewal", "name", &series.definition.name);
                if renewal.status == RenewalStatus::Open && !renewals.contains(&line) {
                    renewals.push(line);
                }
            }
        }
    }
    affected.extend(renewals);
    for (added, date) in added_date_bookings(&organizer.page_context, order)? {
        if later.contains(&added.id) {
            exchanged.push((added.id.to_string(), date, describe_losses(organizer, added.id, change)?));
        }
    }
    let has_donation = purchase.items.iter().any(|item| donation_line(&item.order).is_some());
    Ok(BuyerChangeReview {
        before: format_buyer(&order.buyer),
        after: format_buyer(&change.buyer),
        is_handover: change.effects(&order.buyer).deletes_names,
        leaves_account: change.buyer.account.is_none(),
        lost,
        keeps_donor: has_donation && change.kind == Some(BuyerChangeKind::Handover),
        affected,
        exchanged,
        unaffected,
        seen: order.changed_at_index,
    })
}

fn describe_losses(
    organizer: &OrganizerContext,
    order: OrderId,
    change: &BuyerChange,
) -> Result<Vec<String>, Problem> {
    let localizer = &organizer.localizer;
    let describe = |data| match data {
        BuyerData::Answer(label) => localizer.with("org-buyer-loses-answer", "question", &label),
        BuyerData::BillingAddress => localizer.t("org-buyer-loses-billing-address"),
        BuyerData::Invoices => localizer.t("org-buyer-loses-invoices"),
        BuyerData::Attendees => localizer.t("org-buyer-loses-attendees"),
        BuyerData::Phone => localizer.t("org-buyer-loses-phone"),
        BuyerData::PostalAddress => localizer.t("org-buyer-loses-postal-address"),
        BuyerData::Note => localizer.t("org-buyer-loses-note"),
        BuyerData::Consent => localizer.t("org-buyer-loses-consent"),
    };
    Ok(lost_data(&organizer.context(), order, change)?.into_iter().map(describe).collect())
}

/// States what happens to the code of each card that the order sold or issued as credit.
fn describe_cards(
    organizer: &OrganizerContext,
    order: &Order,
    change: &BuyerChange,
) -> Result<Vec<String>, Problem> {
    let selling = &organizer.app.selling;
    let localizer = &organizer.localizer;
    let mut lines = Vec::new();
    for state in selling.purchase_gift_cards(order, localizer.now_ms())? {
        let card = &state.card;
        if card.order != Some(order.id) || state.status == CardStatus::Canceled {
            continue;
        }
        let key = if !change.effects(&order.buyer).replaces_card_codes {
            "org-buyer-card-unchanged"
        } else if card.is_replaced || selling.gift_card_stays_with_holder(order, card)? {
            "org-buyer-card-hidden"
        } else if order.is_paid_at_counter() {
            "org-buyer-card-unchanged"
        } else {
            "org-buyer-card-replaced"
        };
        let label = if card.pass.is_some() { "cards-pass" } else { "cards-gift-card" };
        lines.push(localizer.with(key, "card", &localizer.with(label, "suffix", card.suffix())));
    }
    Ok(lines)
}

/// Formats a buyer, for example `Ada Lovelace, ada@example.com`.
fn format_buyer(buyer: &Buyer) -> String {
    if buyer.name.is_empty() { buyer.email.clone() } else { format!("{}, {}", buyer.name, buyer.email) }
}

impl ChangeBuyerPage {
    fn is_checked(&self, id: &str) -> bool {
        !self.unchecked.iter().any(|other| other == id)
    }

    /// Returns the validation error of a field.
    fn field_error(&self, name: &str) -> Option<&str> {
        self.faults.iter().find(|(known, _)| *known == name).map(|(_, fault)| fault.as_str())
    }
}
