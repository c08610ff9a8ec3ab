//! Verifies the till, door and allotment invariants listed in [`office`](crate::office).

use redb::ReadableTable;

use super::Findings;
use crate::broken::Broken;
use crate::ids::{AllotmentId, OfficeId, PerformanceId, TillId};
use crate::migration::venue_in;
use crate::office::door::Visitors;
use crate::office::rows::{Kept, Open};
use crate::office::till::{Event, Session, Till};
use crate::read::Reader;
use crate::record;
use crate::tables::{self, Kill, split_pair};

pub(super) fn check(ledger: &Reader<'_>, findings: &mut Findings<'_>) -> Result<(), Broken> {
    let Some(rows) = ledger.offices()? else { return Ok(()) };
    for row in rows.iter()? {
        let (key, bytes) = row?;
        let (scope, item) = split_pair(key.value());
        let (scope, kind) = (scope & !0xff, scope as u8);
        let fault = record::unseal(bytes.value()).and_then(|_content| match kind {
            // A venue that is not sold here may be mid-migration and missing some rows.
            Till::KIND | Visitors::KIND | Open::KIND if !ledger.standing(venue_in(key.value()))?.sells() => {
                Ok(None)
            }
            Till::KIND => till_fault(ledger, OfficeId(scope).till(item as u8)),
            Visitors::KIND => door_fault(ledger, PerformanceId(scope)),
            Open::KIND if OfficeId(scope).is_own() => allotment_fault(ledger, AllotmentId(item)),
            _others => Ok(None),
        });
        if let Some(Some(fault)) = findings
            .sound(fault, || format!("row {item:x} of kind {kind} of office or performance {scope:x}"))
        {
            findings.violated(|| fault);
        }
    }
    Ok(())
}

fn till_fault(ledger: &Reader<'_>, id: TillId) -> Result<Option<String>, Broken> {
    let till = ledger.till(id)?;
    let (mut hash, mut session) = ([0; 32], None);
    for number in 1..=till.receipts {
        let Some((receipt, _said)) = ledger.till_receipt(id, number)? else {
            return Ok(Some(format!("{id} has lost receipt {number}")));
        };
        let has_other_sums =
            matches!(receipt.event, Event::Closed { session: closed } if Some(closed) != session);
        if receipt.follows != hash || has_other_sums {
            return Ok(Some(format!("receipt {number} of {id} does not follow from those before")));
        }
        (hash, session) = (receipt.hash(), Session::after(session, &receipt));
    }
    Ok(((hash, session) != (till.hash, till.session)).then(|| format!("{id} is not what its receipts say")))
}

fn door_fault(ledger: &Reader<'_>, id: PerformanceId) -> Result<Option<String>, Broken> {
    let (count, used) = (ledger.visitors(id)?, ledger.attendances(id)?);
    let inside: u32 = used.iter().map(|(_ticket, used)| used.entries.saturating_sub(used.exits)).sum();
    let is_right = (count.admitted as usize, count.inside) == (used.len(), inside);
    Ok((!is_right)
        .then(|| format!("{id} counts {count:?}; {} tickets were used, and {inside} are inside", used.len())))
}

fn allotment_fault(ledger: &Reader<'_>, id: AllotmentId) -> Result<Option<String>, Broken> {
    let kill = tables::record_of::<Kill>(&ledger.state.open_table(ledger.names.kills())?, id.0)?;
    let out = kill.map_or(0, |kill| kill.seats.len() as u32);
    let is_right =
        ledger.allotment(id)?.is_some_and(|known| known.is_open() && known.sold + out == known.seats);
    Ok((!is_right).then(|| format!("{id} keeps {out} seats out of sale, which is not what it has left")))
}
