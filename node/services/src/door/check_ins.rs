//! Checks tickets in and out at the door, and undoes scans. An invalid code produces a verdict, not an error.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::command::Secret;
use marquee_ledger::door::{Denial, GatePassage, Scan, ScanResult, ScanUndo, Visitors};
use marquee_ledger::packages::SubscriptionTicket;
use marquee_ledger::{OfficeId, PerformanceId, Refusal, RequestKey, TicketId};

use super::admission_period::ScanScope;
use super::tickets::{DoorTicket, companion_claims};
use super::{old_barcodes, scanning};
use crate::box_office::staff_access::{AuthorizedStaff, StaffPermission, authorize};
use crate::box_office::{read_ledger, staff};
use crate::sales::SalesError;
use crate::tickets::codes::TicketClaims;
use crate::{NodeServices, Problem, RequestContext};

/// A scan as a scanner reports it.
pub struct ScanRequest {
    /// The scanned code, or the old barcode of an imported ticket.
    pub code: Option<String>,
    /// The ticket of an attendee who was found by name, in place of `code`.
    pub ticket: Option<TicketId>,
    /// Another ticket of the code's group, to check in instead.
    pub companion: Option<TicketId>,
    /// The name of the gate. A scanner always uses its assigned gate.
    pub gate: Option<String>,
    /// Whether the attendee is leaving.
    pub is_exit: bool,
    /// The performances that the door admits to. If it is empty, their admission periods decide.
    pub performances: Vec<PerformanceId>,
    /// The scanner's own idempotency key.
    pub key: Option<String>,
    /// For an offline scan, the time of passage in Unix milliseconds.
    pub passed_at_ms: Option<u64>,
}

/// The verdict on a scan.
pub struct ScanVerdict {
    /// `None` if the attendee may pass.
    pub denial: Option<Denial>,
    /// Whether the scan was an exit.
    pub is_exit: bool,
    /// The ticket's first entry, excluding this scan.
    pub first: Option<GatePassage>,
    /// `None` if the code is not for this venue.
    pub ticket: Option<DoorTicket>,
    /// The performance's attendance, unless the scan was rejected before it was recorded.
    pub count: Option<Visitors>,
    /// Whether an offline box office cannot judge the code, because another node may have issued it since.
    pub is_inconclusive: bool,
}

/// A scan whose ticket has been looked up.
struct ResolvedScan<'r> {
    request: &'r ScanRequest,
    /// The verified claims of the scanned ticket itself. For a companion, they differ from `claims`.
    own: Option<TicketClaims>,
    claims: Result<TicketClaims, Denial>,
    key: u128,
    gate: String,
}

/// Decides a batch of scans. Scans of one ticket run in order; different tickets run concurrently. The keys of scans
/// that have none derive from `secret`, which is equal for retries.
#[compile_once]
pub async fn check_in(
    context: &RequestContext,
    requests: &[ScanRequest],
    secret: Secret,
) -> Result<Vec<ScanVerdict>, Problem> {
    if requests.iter().any(|request| request.code.is_none() && request.ticket.is_none()) {
        return Err(Problem::invalid("/code", "specify \"code\" or \"ticket_id\""));
    }
    let Some(office) = scanning_office(context, requests)? else {
        return Ok(requests
            .iter()
            .map(|request| request.refuse(request.denial_without_ticket(), None))
            .collect());
    };
    let has_codes = requests.iter().all(|request| request.code.is_some());
    let work = if has_codes { StaffPermission::Scanning } else { StaffPermission::Searching };
    let worker = &authorize(context, office, work)?;
    let node = context.node();
    let mut by_ticket = BTreeMap::<_, Vec<_>>::new();
    for (nth, request) in (0_u128..).zip(requests) {
        let own = request.own_claims(node, office)?;
        let scan = ResolvedScan {
            request,
            own: own.ok(),
            claims: match (own, request.companion) {
                (Ok(shown), Some(companion)) => companion_claims(node, shown, companion)?,
                (claims, _) => claims,
            },
            key: request.key.as_ref().map_or(secret.0 ^ nth, |key| scan_idempotency_key(&worker.name, key)),
            gate: worker.resolve_gate(request.gate.as_deref())?,
        };
        by_ticket.entry(scan.claims.ok().map(|claims| claims.ticket)).or_default().push((nth, scan));
    }
    let mut deciding = Vec::with_capacity(by_ticket.len());
    for scans in by_ticket.into_values() {
        deciding.push(async move {
            let mut verdicts = Vec::with_capacity(scans.len());
            for (nth, scan) in scans {
                verdicts.push((nth, process_scan(node, office, worker, scan).await?));
            }
            Ok::<_, Problem>(verdicts)
        });
    }
    let in_order: BTreeMap<_, _> = try_join_all(deciding).await?.into_iter().flatten().collect();
    Ok(in_order.into_values().collect())
}

/// Undoes the scan that was sent with the key `scan`, and returns the attendance without it. The ticket is given by its
/// `code` or its id. Staff can undo their own scans. The venue's organizer can undo any, and by default the last one.
#[compile_once]
pub async fn undo_check_in(
    context: &RequestContext,
    key: Option<RequestKey>,
    code: Option<&str>,
    ticket: Option<TicketId>,
    scan: Option<&str>,
) -> Result<Visitors, Problem> {
    let claimed = claimed_ticket_id(code, ticket)
        .ok_or_else(|| Problem::invalid("/code", "specify a ticket's \"code\" or \"ticket_id\""))?;
    let office = OfficeId::for_venue(claimed.partition());
    let worker = if scanning::may_undo_any_scan(context, office) {
        None
    } else {
        Some(authorize(context, office, StaffPermission::Scanning)?)
    };
    // Otherwise a clerk could turn any used ticket into an unused one and return it.
    if scan.is_none() && worker.is_some() {
        return Err(Problem::forbidden(
            "send the \"key\" of your own scan; only the venue's organizer can undo other scans",
        ));
    }
    let TicketClaims { ticket, performance, .. } = verified_claims(context.node(), office, code, ticket)?
        .map_err(|_denial| Problem::not_found("ticket"))?;
    let scan_by = |name: &str| scan.map(|key| scan_idempotency_key(name, key));
    let result = if let Some(worker) = worker {
        let undo = ScanUndo { ticket, performance, key: scan_by(&worker.name), by: worker.name };
        scanning::undo_scan(context.replica(), key, undo).await?
    } else {
        let scan = scan_by(&context.account()?.account.to_string());
        scanning::undo_any_scan(context, key, ticket, performance, scan).await?
    };
    Ok(result.count)
}

/// Returns the box office of the caller's key, or else the one that the scans name, if it exists.
fn scanning_office(context: &RequestContext, requests: &[ScanRequest]) -> Result<Option<OfficeId>, Problem> {
    if let Some(key) = context.member_key {
        return if key.office.is_venue_office() {
            Ok(Some(key.office))
        } else {
            Err(OfficeRefusal::OtherOffice.into())
        };
    }
    let named = requests
        .iter()
        .find_map(|request| claimed_ticket_id(request.code.as_deref(), request.ticket))
        .map(|ticket| OfficeId::for_venue(ticket.partition()))
        .or_else(|| requests.iter().find_map(|request| Some(request.performances.first()?.office())));
    Ok(named.filter(|office| staff::office_venue(context.replica(), *office).is_some()))
}

async fn process_scan(
    node: &dyn NodeServices,
    office: OfficeId,
    worker: &AuthorizedStaff,
    scan: ResolvedScan<'_>,
) -> Result<ScanVerdict, Problem> {
    let ResolvedScan { request, own, claims, key, gate } = scan;
    let ScanRequest { is_exit, passed_at_ms, .. } = *request;
    let may_be_promoted = may_miss_promotion(node);
    let TicketClaims { ticket, performance, serial, .. } = match claims {
        Ok(claims) => claims,
        Err(denial) => {
            tracing::info!(%office, gate, ?denial, has_passed = passed_at_ms.is_some(), "scan rejected: invalid ticket code");
            let is_inconclusive = may_be_promoted && request.has_newer_code(node, own)?;
            return Ok(ScanVerdict { is_inconclusive, ..request.refuse(denial, None) });
        }
    };
    let mut shown = DoorTicket::load(node, ticket, performance)?;
    // Otherwise a lost scanner could list the guests by guessing barcodes.
    if request.old_barcode().is_some_and(|barcode| SubscriptionTicket::first_ticket(barcode).is_none())
        && !worker.may_search()
        && let Some(DoorTicket { holder: Some(holder), .. }) = &mut shown
    {
        holder.remove_personal_data();
    }
    if passed_at_ms.is_none() && !request.scope(node).accepts(node.replica(), performance)? {
        return Ok(request.refuse(Denial::OtherDate, shown));
    }
    let by = worker.name.clone();
    let scan = Scan { key, ticket, performance, serial, gate, is_exit, passed_at_ms, by, day: None };
    let ScanResult { denial, first, count } = match scanning::submit_scan(node.replica(), scan).await {
        Err(SalesError::Refused(Refusal::UnknownPerformance)) => {
            return Ok(request.refuse(Denial::Unknown, shown));
        }
        decided => decided?,
    };
    let is_inconclusive = may_be_promoted && request.has_newer_code(node, own)?;
    Ok(ScanVerdict { denial, is_exit, first, ticket: shown, count: Some(count), is_inconclusive })
}

impl ScanRequest {
    const fn refuse(&self, denial: Denial, ticket: Option<DoorTicket>) -> ScanVerdict {
        ScanVerdict {
            denial: Some(denial),
            is_exit: self.is_exit,
            first: None,
            ticket,
            count: None,
            is_inconclusive: false,
        }
    }

    fn scope(&self, node: &dyn NodeServices) -> ScanScope<'_> {
        let at_ms = self.passed_at_ms.unwrap_or(u64::MAX).min(node.replica().now_ms());
        ScanScope { named: &self.performances, is_exit: self.is_exit, at_ms }
    }

    fn old_barcode(&self) -> Option<&str> {
        self.code.as_deref().map(str::trim).filter(|code| TicketClaims::parse_unverified(code).is_none())
    }

    fn own_claims(
        &self,
        node: &dyn NodeServices,
        office: OfficeId,
    ) -> Result<Result<TicketClaims, Denial>, Failure> {
        let Some(barcode) = self.old_barcode() else {
            return verified_claims(node, office, self.code.as_deref(), self.ticket);
        };
        let claims = old_barcodes::find_claims(
            node.replica(),
            office,
            barcode,
            self.scope(node),
            self.passed_at_ms.is_some(),
        )?;
        Ok(claims.ok_or_else(|| self.denial_without_ticket()))
    }

    /// Returns whether another node may have issued the scanned code, whose verified claims are `own`, after this ledger's
    /// last update. The ledger then cannot judge the other tickets of its booking either.
    fn has_newer_code(&self, node: &dyn NodeServices, own: Option<TicketClaims>) -> Result<bool, Failure> {
        let own = own.filter(|own| {
            self.code.as_deref().is_some_and(|code| TicketClaims::names_cluster_key(code.trim()))
                && self.companion.is_none_or(|companion| companion.order() == own.ticket.order())
        });
        let Some(own) = own else { return Ok(false) };
        read_ledger(node.replica(), |ledger| scanning::is_newer_than_ledger(ledger, &own))
    }

    /// Only its order can verify a series barcode. The scan may not name that order's venue, and a restore or a takeover
    /// may have lost the order.
    fn denial_without_ticket(&self) -> Denial {
        let is_fixed = self.old_barcode().and_then(SubscriptionTicket::first_ticket).is_some();
        if is_fixed { Denial::Unknown } else { Denial::Forged }
    }
}

/// Returns the ticket that a request claims to be for, without verifying the code.
fn claimed_ticket_id(code: Option<&str>, ticket: Option<TicketId>) -> Option<TicketId> {
    code.map_or(ticket, |code| Some(TicketClaims::parse_unverified(code.trim())?.ticket))
}

/// Verifies a request's code, or looks up its ticket if it has no code.
fn verified_claims(
    node: &dyn NodeServices,
    office: OfficeId,
    code: Option<&str>,
    ticket: Option<TicketId>,
) -> Result<Result<TicketClaims, Denial>, Failure> {
    Ok(match code {
        Some(code) => scanning::verify_ticket_code(node.selling().ticket_keys(), office, code.trim()),
        None => ticket
            .map_or(Ok(None), |ticket| current_ticket_claims(node, office, ticket))?
            .ok_or(Denial::Unknown),
    })
}

/// Returns the ticket id, performance and serial that the ticket's current QR code would contain, for a
/// check-in without a code.
fn current_ticket_claims(
    node: &dyn NodeServices,
    office: OfficeId,
    ticket: TicketId,
) -> Result<Option<TicketClaims>, Failure> {
    let order = read_ledger(node.replica(), |ledger| ledger.office_order(office, ticket.order()))?;
    Ok(order.and_then(|order| {
        let serial = order.tickets.get(usize::from(ticket.index()?))?.serial;
        Some(TicketClaims { ticket, performance: order.performance, serial, starts_at_ms: 0 })
    }))
}

/// Hashes a scan's idempotency key with the scanner's name, so that two scanners that both count from 1 do
/// not collide.
fn scan_idempotency_key(worker: &str, key: &str) -> u128 {
    let mut hash = [0; 16];
    blake3::Hasher::new()
        .update(worker.as_bytes())
        .update(b"\n")
        .update(key.as_bytes())
        .finalize_xof()
        .fill(&mut hash);
    u128::from_be_bytes(hash)
}

/// Returns whether this node is a box office without a current copy of the directory. It then cannot know whether its
/// venues were taken over and sell elsewhere. That lasts a little longer than an outage.
fn may_miss_promotion(node: &dyn NodeServices) -> bool {
    node.replica().context().views.current().is_box_office(node.geo().local_node_id())
        && !node.is_directory_current()
}
