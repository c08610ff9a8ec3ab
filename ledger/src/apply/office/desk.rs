//! Will-call reservations and order notes for door staff.

use super::trades::check_counter_sale;
use super::{check_venue, invalid};
use crate::apply::holds::Granted;
use crate::apply::{Decided, LedgerEntry, Stop, selection};
use crate::broken::Broken;
use crate::command::{HoldRequest, Holder, Outcome};
use crate::hold::Hold;
use crate::ids::{HoldId, OfficeId, PerformanceId};
use crate::office::OfficeOutcome;
use crate::office::rows::OfficeRows;
use crate::office::till::{DeskAct, Reservation};
use crate::refusal::Refusal;
use crate::tables;

/// Placeholder holder for the holds that back reservations. When a hold with any other holder ends, there is
/// no reservation record to look up and delete.
pub(in crate::apply) const RESERVED: Holder = Holder::Guest(0);

impl LedgerEntry<'_> {
    pub(super) fn desk(&mut self, office: OfficeId, act: &DeskAct) -> Decided {
        match act {
            DeskAct::Reserve { performance, selection, reservation, secret } => {
                check_venue(office, performance.partition(), Refusal::UnknownPerformance)?;
                let request = HoldRequest {
                    performance: *performance,
                    holder: RESERVED,
                    selection: selection.clone(),
                    secret: *secret,
                };
                self.reserve(&request, reservation)
            }
            DeskAct::Release(id) => {
                let (hold, _reservation) = self.reservation(office, *id)?;
                self.let_go(*id, &hold)?;
                Ok(Outcome::Done)
            }
            DeskAct::Note(id, note) => {
                check_venue(office, id.partition(), Refusal::UnknownOrder)?;
                let order = self.order(*id)?;
                self.tables.offices.keep(order.performance.0, id.0, note)?;
                Ok(Outcome::Done)
            }
        }
    }

    /// Returns a reservation and its hold, even if the hold is past its expiry time.
    pub(super) fn reservation(&self, office: OfficeId, id: HoldId) -> Result<(Hold, Reservation), Stop> {
        check_venue(office, id.partition(), Refusal::UnknownHold)?;
        let hold = tables::hold_of(&*self.tables.holds, id.0)?.filter(|hold| hold.order.is_none());
        let hold = hold.ok_or(Refusal::UnknownHold)?;
        let reservation = self.tables.offices.one(hold.performance.0, id.0)?.ok_or(Refusal::UnknownHold)?;
        Ok((hold, reservation))
    }

    /// Recomputes the expiry of a performance's reservations for a new start time.
    pub(in crate::apply) fn move_reservations(
        &mut self,
        performance: PerformanceId,
        starts_at_ms: u64,
    ) -> Result<(), Broken> {
        for (id, reservation) in self.tables.offices.all::<Reservation>(performance.0)? {
            if let Some(mut hold) = tables::hold_of(&*self.tables.holds, id)? {
                self.set_expiry(
                    HoldId(id),
                    &mut hold,
                    starts_at_ms.saturating_sub(reservation.until_ms_before),
                );
                self.save_hold(HoldId(id), &hold)?;
            }
        }
        Ok(())
    }

    fn reserve(&mut self, request: &HoldRequest, reservation: &Reservation) -> Decided {
        let (now_ms, places_max) = (self.at.now_ms, self.limits.places_max());
        let inventory = self.scheduled(request.performance)?;
        let terms = &inventory.offer.terms;
        check_counter_sale(terms, now_ms)?;
        let expires_at_ms = terms.starts_at_ms.saturating_sub(reservation.until_ms_before);
        if expires_at_ms <= now_ms {
            return Err(invalid(
                "the reservation would have ended already: keep it until nearer to the start",
            ));
        }
        let places = selection::choose(inventory, &request.selection, places_max)?;
        let granted = Granted {
            places,
            customers: Vec::new(),
            ticket_limit: 0,
            currency: terms.currency,
            expires_at_ms,
        };
        // All checks passed; no rejection past this point.
        let (id, hold) = self.make_hold(request, granted)?;
        self.save_hold(id, &hold)?;
        self.tables.offices.keep(request.performance.0, id.0, reservation)?;
        Ok(OfficeOutcome::Reserved(id).into())
    }
}
