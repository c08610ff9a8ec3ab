//! Will-call reservations and order notes for door staff.

use super::till_transactions::check_counter_sale_window;
use super::{check_same_venue, invalid_refusal};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeOutcome;
use crate::box_office::counter_pricing::PricedSale;
use crate::box_office::member::{ClerkPermission, ClerkPermissions};
use crate::box_office::till::{DeskCommand, DoorNote, Reservation};
use crate::catalog::terms::Terms;
use crate::command::{HoldRequest, Holder, Outcome};
use crate::customers::contact_records::CustomerRecord;
use crate::holds::hold::Hold;
use crate::holds::rules::lifecycle::ValidatedHold;
use crate::holds::rules::seat_selection;
use crate::ids::{HoldId, OfficeId, OrderId, PerformanceId};
use crate::orders::history::{Actor, MAX_REMARKS, OrderAction};
use crate::orders::rules::history::Cause;
use crate::pricing::SaleKind;
use crate::privacy::rules::erased_tables::Erased;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;
use crate::store::tables;

/// Placeholder holder for the holds that back reservations and a till's pending exchanges. When a hold with any other
/// holder ends, there is no reservation record to look up and delete.
pub(crate) const RESERVATION_HOLDER: Holder = Holder::Guest(0);

impl LedgerEntry<'_> {
    pub(super) fn apply_desk_command(&mut self, office: OfficeId, act: &DeskCommand) -> CommandResult {
        match act {
            DeskCommand::Reserve { performance, selection, reservation, secret } => {
                check_same_venue(office, performance.partition(), Refusal::UnknownPerformance)?;
                let request = HoldRequest {
                    performance: *performance,
                    holder: RESERVATION_HOLDER,
                    selection: selection.clone(),
                    secret: *secret,
                    options: None,
                };
                self.reserve(&request, reservation)
            }
            DeskCommand::Release(id) => {
                let (hold, _reservation) = self.load_reservation(office, *id)?;
                self.release_with_link(*id, &hold)
            }
            DeskCommand::Note(order, note) => {
                self.set_door_note(office, *order, note, Actor::System, ClerkPermissions::default())
            }
            DeskCommand::SetNote { order, note, clerk, permissions } => {
                let clerk = Actor::Clerk { name: clerk.clone(), receipt: None };
                self.set_door_note(office, *order, note, clerk, *permissions)
            }
        }
    }

    fn set_door_note(
        &mut self,
        office: OfficeId,
        id: OrderId,
        note: &DoorNote,
        actor: Actor,
        permissions: ClerkPermissions,
    ) -> CommandResult {
        check_same_venue(office, id.partition(), Refusal::UnknownOrder)?;
        let mut order = self.load_order(id)?;
        let before: DoorNote = self.tables.offices.one(order.performance.0, id.0)?.unwrap_or_default();
        if before.is_blocked != note.is_blocked {
            permissions.require(ClerkPermission::Block)?;
        }
        self.check_history_length(&order, MAX_REMARKS)?;
        // All checks passed; no rejection past this point.
        self.tables.offices.put_record(order.performance.0, id.0, note)?;
        if !before.text.is_empty() && before.text != note.text {
            self.note_erased(Erased::OfficeRow);
        }
        if before != *note && self.has_after_sales_rules() {
            let action = OrderAction::DoorNoteChanged { is_blocked: note.is_blocked };
            self.add_remark(&mut order, action, &Cause { reason: &note.text, actor });
            self.save_order(&mut order)?;
        }
        Ok(Outcome::Done)
    }

    /// Returns a reservation and its hold, even if the hold is past its expiry time.
    pub(super) fn load_reservation(
        &self,
        office: OfficeId,
        id: HoldId,
    ) -> Result<(Hold, Reservation), ApplyError> {
        check_same_venue(office, id.partition(), Refusal::UnknownHold)?;
        let hold = tables::read_hold(&*self.tables.holds, id.0)?.ok_or(Refusal::UnknownHold)?;
        if let Some(order) = hold.order {
            let has_link = self.load_payment_link(id, &hold)?.is_some();
            let refusal = if has_link { Refusal::HoldOrdered { order } } else { Refusal::UnknownHold };
            return Err(refusal.into());
        }
        let reservation = self.tables.offices.one(hold.performance.0, id.0)?.ok_or(Refusal::UnknownHold)?;
        Ok((hold, reservation))
    }

    /// Recomputes the expiry of a performance's reservations for a new start time.
    pub(crate) fn reschedule_reservations(
        &mut self,
        performance: PerformanceId,
        starts_at_ms: u64,
    ) -> Result<(), FatalError> {
        for (id, reservation) in self.tables.offices.all::<Reservation>(performance.0)? {
            if let Some(mut hold) = tables::read_hold(&*self.tables.holds, id)? {
                let pickup_ms = starts_at_ms.saturating_sub(reservation.until_ms_before);
                let expires_at_ms = self.move_pickup_deadline(HoldId(id), &hold, pickup_ms)?;
                self.set_expiry(HoldId(id), &mut hold, expires_at_ms);
                self.save_hold(HoldId(id), &hold)?;
            }
        }
        Ok(())
    }

    fn reserve(&mut self, request: &HoldRequest, reservation: &Reservation) -> CommandResult {
        let now_ms = self.at.now_ms;
        let places_max = self.limits.max_seats_per_hold();
        let level = self.level();
        let inventory = self.scheduled_inventory(request.performance)?;
        let terms = &inventory.offer.terms;
        check_counter_sale_window(terms, now_ms, level)?;
        let expires_at_ms = pickup_deadline(terms, reservation.until_ms_before, now_ms)?;
        let places = seat_selection::select_seats(inventory, &request.selection, places_max)?;
        let currency = terms.currency;
        let PricedSale { places, pricing } =
            self.price_at_venue(request.performance, places, SaleKind::Counter, None, None)?;
        let granted = ValidatedHold {
            places,
            customers: Vec::new(),
            ticket_limit: 0,
            currency,
            expires_at_ms,
            pricing,
        };
        // All checks passed; no rejection past this point.
        let (id, hold) = self.make_hold(request, granted)?;
        self.save_hold(id, &hold)?;
        self.tables.offices.put_record(request.performance.0, id.0, reservation)?;
        // A phone number is stored with a customer.
        self.customer_to_inherit(CustomerRecord::Reservation(request.performance, id))?;
        Ok(OfficeOutcome::Reserved(id).into())
    }
}

/// Returns the time at which a new reservation's seats go back on sale.
pub(super) fn pickup_deadline(terms: &Terms, until_ms_before: u64, now_ms: u64) -> Result<u64, ApplyError> {
    let deadline_ms = terms.starts_at_ms.saturating_sub(until_ms_before);
    if deadline_ms <= now_ms {
        return Err(invalid_refusal(
            "the reservation would have ended already: keep it until nearer to the start",
        ));
    }
    Ok(deadline_ms)
}
