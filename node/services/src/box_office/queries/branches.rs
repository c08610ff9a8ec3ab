//! Branch queries, answered by the venue's home node.

use std::collections::BTreeMap;

use marquee_cluster::queries::{ConfinedAccess, ReadQuery};
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::box_office::allotment::{
    Allotment, AllotmentGrant, AllotmentStatus, AutoAllotmentRule, Branch,
};
use marquee_ledger::box_office::member::{Member, OfficeRole};
use marquee_ledger::box_office::till::LATE_SALE_WINDOW_MS;
use marquee_ledger::catalog::terms::{PerformanceStatus, Terms};
use marquee_ledger::pricing::promo_codes::PromoCode;
use marquee_ledger::store::record;
use marquee_ledger::{AccountId, AllotmentId, OfficeId};
use serde::{Deserialize, Serialize};

/// Maximum number of new or changed allotments whose details one response includes.
const GRANTS_MAX: usize = 16;

/// Fetches a branch's allotments.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AllotmentsQuery {
    /// The requesting branch.
    pub branch: OfficeId,
    /// The allotments that the branch has accepted, with the terms it knows.
    pub accepted: Vec<(AllotmentId, TermsVersion)>,
}

/// The [`AllotmentGrant::seq`] and the [`grant_fingerprint`] of the terms and promo codes that a branch currently uses.
pub type TermsVersion = ((u64, u64), [u8; 8]);

/// The venue's response to a branch.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct AllotmentsResponse {
    /// The venue's time in Unix milliseconds. The branch's own clock may be wrong.
    pub now_ms: u64,
    /// The rule for the branch's automatic allotment of every performance.
    pub rule: Option<AutoAllotmentRule>,
    /// The branch's open allotments, each with whether the venue wants it returned.
    pub open: Vec<(Allotment, bool)>,
    /// The seats and terms of up to `GRANTS_MAX` allotments that the branch has not accepted yet or whose
    /// terms have changed.
    pub grants: Vec<AllotmentGrant>,
}

/// Returns a short hash for detecting changed terms or promo codes. Without codes, it equals the hash that earlier
/// releases compute.
#[must_use]
pub fn grant_fingerprint(terms: &Terms, codes: &[PromoCode]) -> [u8; 8] {
    let mut hasher = blake3::Hasher::new();
    let mut print = [0; 8];
    hasher.update(&record::encode(terms));
    for code in codes {
        hasher.update(&record::encode(code));
    }
    hasher.finalize_xof().fill(&mut print);
    print
}

/// Returns the time at which an allotment must be returned, in Unix milliseconds. Without `back_ms_before`, the
/// result holds only if the end is unknown; see [`Terms::default_closing_ms`].
#[must_use]
pub(crate) fn return_deadline_ms(starts_at_ms: u64, back_ms_before: Option<u64>) -> u64 {
    back_ms_before.map_or(starts_at_ms.saturating_add(LATE_SALE_WINDOW_MS), |before_ms| {
        starts_at_ms.saturating_sub(before_ms)
    })
}

remote_query!(AllottedTo(AllotmentsQuery) -> BranchNews);

impl ReadQuery for AllotmentsQuery {
    type Answer = AllotmentsResponse;

    const CONFINED_ACCESS: ConfinedAccess<Self> = Some(|query, sender| sender.owns_branch(query.branch));

    fn sold(&self) -> Vec<u32> {
        vec![self.branch.venue()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<AllotmentsResponse, Failure> {
        let ledger = state.ledger()?;
        let venue = self.branch.venue();
        let epoch = ledger.migration_state(venue)?.epoch;
        let accepted: BTreeMap<_, _> = self.accepted.into_iter().collect();
        let branch = ledger.branches(venue)?.into_iter().find(|(id, _branch)| *id == self.branch);
        let mut news = AllotmentsResponse {
            now_ms: replica.now_ms(),
            rule: branch.and_then(|(_id, branch)| branch.rule),
            ..AllotmentsResponse::default()
        };
        for (id, performance) in ledger.open_allotments(OfficeId::for_venue(venue))? {
            let Some(allotment) = ledger.allotment(id)?.filter(|allotment| allotment.branch == self.branch)
            else {
                continue;
            };
            let Some(sold) = ledger.performance(performance)? else { continue };
            let is_news = match accepted.get(&id) {
                Some((seq, print)) => {
                    *seq < (epoch, sold.seq)
                        && *print
                            != grant_fingerprint(
                                &ledger.branch_terms(allotment.performance, &sold.terms)?,
                                &ledger.branch_codes(venue, sold.terms.event)?,
                            )
                }
                None => allotment.reported == 0,
            };
            if is_news && news.grants.len() < GRANTS_MAX {
                news.grants.extend(ledger.allotment_grant(id)?);
            }
            let deadline_ms = match allotment.back_ms_before {
                Some(before_ms) => return_deadline_ms(sold.terms.starts_at_ms, Some(before_ms)),
                None => sold.terms.default_closing_ms(replica.group().level()),
            };
            let is_wanted = allotment.status == AllotmentStatus::Recalled
                || sold.status == PerformanceStatus::Cancelled
                || news.now_ms >= deadline_ms;
            news.open.push((allotment, is_wanted));
        }
        Ok(news)
    }
}

/// Lists an office's members, each with its [creator](marquee_ledger::store::read::Reader::member_creator).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OfficeMembersQuery(pub OfficeId);

remote_query!(OfficeMembers(OfficeMembersQuery));

impl ReadQuery for OfficeMembersQuery {
    type Answer = Vec<(Member, Option<(AccountId, u64)>)>;

    fn sold(&self) -> Vec<u32> {
        if self.0.is_venue_office() { vec![self.0.venue()] } else { Vec::new() }
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut members = Vec::new();
        for member in ledger.members(self.0)? {
            let creator = ledger.member_creator(self.0, member.number)?;
            members.push((member, creator));
        }
        Ok(members)
    }
}

/// Finds an account's clerks in the offices of venues of one group. Each comes with its venue's number and its creator.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ClerkOfficesQuery {
    account: AccountId,
    venues: Vec<u32>,
}

impl ClerkOfficesQuery {
    /// Creates the query for the venues with these numbers.
    #[must_use]
    pub const fn new(account: AccountId, venues: Vec<u32>) -> Self {
        Self { account, venues }
    }
}

remote_query!(ClerkOffices(ClerkOfficesQuery));

impl ReadQuery for ClerkOfficesQuery {
    type Answer = Vec<(u32, Member, Option<(AccountId, u64)>)>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut clerks = Vec::new();
        for &venue in &self.venues {
            for (member, creator) in OfficeMembersQuery(OfficeId::for_venue(venue)).read(replica, state)? {
                if matches!(member.role, OfficeRole::Clerk { account, .. } if account == Some(self.account)) {
                    clerks.push((venue, member, creator));
                }
            }
        }
        Ok(clerks)
    }
}

/// Lists the branches of the venue with this number.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VenueBranchesQuery(pub u32);

remote_query!(BranchesOf(VenueBranchesQuery) -> Branches);

impl ReadQuery for VenueBranchesQuery {
    type Answer = Vec<(OfficeId, Branch)>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.branches(self.0)?)
    }
}
