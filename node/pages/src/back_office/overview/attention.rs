//! The dashboard's list of things that need attention. Each check is limited to members who may act on it. If a
//! check cannot finish, the list says that it is incomplete.

use marquee_services::accounting::queries::invoices::WaitingInvoicesQuery;
use marquee_services::orders::search::keywords::Keywords;
use marquee_services::organizations::{credentials, record_or_implicit};
use marquee_services::payments::queries::disputes::OpenDisputesQuery;
use marquee_services::reports::queries::dashboard::HasFailingWebhookQuery;
use marquee_services::reports::queries::totals::BalanceAlertsQuery;
use marquee_services::reports::scope::OrganizerScope;
use marquee_services::support::list_for_agent;
use marquee_services::support::queries::ConversationSearchQuery;
use marquee_services::webhooks::use_cases::allowed_destinations;
use marquee_state::organizations::{Permission, Resource};
use marquee_state::partition::Partition;
use marquee_state::support::ConversationStatus;

use super::today::if_prompt;
use crate::back_office::access::OrganizerContext;
use crate::payments::balances::balances_path;
use crate::site::page_context::PageLayout;

/// How long before its expiry an API key is listed.
const KEY_EXPIRY_WARNING_MS: u64 = 14 * 24 * 3_600_000;
/// The kind of the item that stands in for unfinished checks.
const INCOMPLETE: &str = "incomplete";

pub(super) struct AttentionItem {
    /// The test id, without its suffix.
    pub(crate) kind: &'static str,
    pub(crate) text: String,
    pub(crate) href: String,
}

impl AttentionItem {
    fn new(kind: &'static str, text: String, href: &str) -> Self {
        Self { kind, text, href: href.to_owned() }
    }

    fn incomplete(organizer: &OrganizerContext) -> Self {
        Self::new(INCOMPLETE, organizer.localizer.t("dashboard-attention-incomplete"), "/organizer")
    }
}

/// One item, or several of a kind that are collapsed under a title.
pub(super) struct AttentionGroup {
    pub(crate) kind: &'static str,
    /// Empty for kinds that are never collapsed.
    pub(super) title_key: &'static str,
    pub(crate) items: Vec<AttentionItem>,
}

/// Groups the kinds whose number grows with the organization, in the order of their first items.
pub(super) fn group_by_kind(items: Vec<AttentionItem>) -> Vec<AttentionGroup> {
    let mut groups: Vec<AttentionGroup> = Vec::new();
    for item in items {
        let title_key = match item.kind {
            "takedown" => "staff-alerts-takedowns",
            "api-key" => "staff-alerts-keys",
            "dispute" => "staff-alerts-disputes",
            "failed-refund" => "staff-alerts-refunds",
            "balances" => "staff-alerts-balances",
            "invoices" => "staff-alerts-invoices",
            _ => "",
        };
        match groups.iter_mut().find(|group| group.kind == item.kind && !title_key.is_empty()) {
            Some(group) => group.items.push(item),
            None => groups.push(AttentionGroup { kind: item.kind, title_key, items: vec![item] }),
        }
    }
    groups
}

pub(super) async fn list_items(organizer: &OrganizerContext, frame: &PageLayout) -> Vec<AttentionItem> {
    let (disputes, invoices, balances, questions, webhooks) = tokio::join!(
        Box::pin(dispute_items(organizer)),
        Box::pin(invoice_items(organizer)),
        balance_items(organizer),
        question_item(organizer),
        webhook_item(organizer, frame)
    );
    let mut items = organization_items(organizer, frame);
    items.extend(disputes);
    items.extend(invoices);
    items.extend(balances.into_iter().chain(questions).chain(webhooks).chain(draft_item(organizer, frame)));
    if items.iter().any(|item| item.kind == INCOMPLETE) {
        items.retain(|item| item.kind != INCOMPLETE);
        items.insert(0, AttentionItem::incomplete(organizer));
    }
    items
}

fn organization_items(organizer: &OrganizerContext, frame: &PageLayout) -> Vec<AttentionItem> {
    let localizer = &organizer.localizer;
    let record =
        record_or_implicit(&organizer.app.replica.catalog_cache().read(), organizer.grant.organization);
    let mut items = Vec::new();
    for notice in super::setup::restrictions(organizer) {
        items.push(AttentionItem::new("status", notice.title, "/organizer/setup"));
    }
    {
        let catalog = organizer.app.replica.catalog_cache().read();
        let taken_down = &catalog.organizations().supplement(record.id).taken_down;
        for event in taken_down.iter().filter_map(|id| catalog.event_or_draft(*id)) {
            let text = localizer.with("takedown-notice", "title", &event.facts.title);
            items.push(AttentionItem::new("takedown", text, &format!("/organizer/events/{}", event.id)));
        }
    }
    if frame.may_open("/organizer/payouts")
        && record.payout_account.as_ref().is_some_and(|account| !account.is_ready)
    {
        items.push(AttentionItem::new("payouts", localizer.t("dashboard-payouts"), "/organizer/payouts"));
    }
    if frame.may_open("/organizer/api-keys") {
        let known = credentials::in_catalog(&organizer.app.replica.catalog_cache().read(), &record);
        if known.iter().any(|credential| credential.needs_review(&record)) {
            items.push(AttentionItem::new(
                "credentials",
                localizer.t("credentials-attention"),
                "/organizer/team?credentials#credentials",
            ));
        }
        let soon = localizer.now_ms()..localizer.now_ms() + KEY_EXPIRY_WARNING_MS;
        for key in
            record.api_keys.iter().filter(|key| key.expires_ms.is_some_and(|at_ms| soon.contains(&at_ms)))
        {
            let text = localizer.with("dashboard-key-expires", "name", &key.name);
            items.push(AttentionItem::new("api-key", text, "/organizer/api-keys"));
        }
    }
    items
}

/// A guest may not open the balances of its host's whole venue, so it gets an item for each performance.
async fn balance_items(organizer: &OrganizerContext) -> Vec<AttentionItem> {
    let app = &organizer.app;
    let grant = &organizer.grant;
    let localizer = &organizer.localizer;
    if !grant.has(Permission::ViewOrders) {
        return Vec::new();
    }
    let (selection, own_venues) = {
        let catalog = app.replica.catalog_cache().read();
        let own: Vec<u32> =
            catalog.organization_venues(grant.organization).map(|venue| venue.id.partition()).collect();
        (OrganizerScope::Of(grant.organization.owner()).selection_for(grant, &catalog), own)
    };
    let (answers, gaps) = app.replica.query_index(&selection, BalanceAlertsQuery(own_venues)).await;
    let mut items = Vec::from_iter((!gaps.is_empty()).then(|| AttentionItem::incomplete(organizer)));
    for (performance, has_failed_refund) in answers.into_iter().flatten() {
        let Some(details) = app.selling.performance_details_or_draft(performance) else {
            items.push(AttentionItem::incomplete(organizer));
            continue;
        };
        let mut name = details.venue.facts.name.clone();
        let mut href = balances_path(details.venue.id);
        if details.venue.stamp.owner != grant.organization.owner() {
            let start = localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
            name = format!("{name} ({}, {})", details.event.facts.title, start.text);
            href = format!("{href}?performance={performance}");
        }
        if has_failed_refund {
            let text = localizer.with("dashboard-failed-refunds", "venue", &name);
            items.push(AttentionItem::new("failed-refund", text, &href));
        }
        items.push(AttentionItem::new("balances", localizer.with("balances-notice", "venue", &name), &href));
    }
    items
}

async fn dispute_items(organizer: &OrganizerContext) -> Vec<AttentionItem> {
    let replica = &organizer.app.replica;
    let grant = &organizer.grant;
    let localizer = &organizer.localizer;
    if !grant.has(Permission::ViewOrders) {
        return Vec::new();
    }
    let selection =
        OrganizerScope::Of(grant.organization.owner()).selection_for(grant, &replica.catalog_cache().read());
    let (groups, gaps) = replica.query_index(&selection, OpenDisputesQuery).await;
    let catalog = replica.catalog_cache().read();
    let mut items = Vec::new();
    for venue in catalog.seller_venues(grant.organization) {
        if let Some(disputes) =
            groups.iter().flatten().find(|disputes| disputes.venue == venue.id.partition())
        {
            let number = localizer.format_number(disputes.count);
            let text = localizer.with2("dashboard-disputes", "venue", &venue.facts.name, "number", &number);
            items.push(AttentionItem::new(
                "dispute",
                text,
                &format!("/organizer/orders/{}", disputes.oldest),
            ));
        }
    }
    if !gaps.is_empty() {
        items.push(AttentionItem::incomplete(organizer));
    }
    items
}

async fn invoice_items(organizer: &OrganizerContext) -> Vec<AttentionItem> {
    let replica = &organizer.app.replica;
    let grant = &organizer.grant;
    if !grant.has(Permission::ViewOrders) {
        return Vec::new();
    }
    let selection =
        OrganizerScope::Of(grant.organization.owner()).selection_for(grant, &replica.catalog_cache().read());
    let (groups, gaps) = replica.query_index(&selection, WaitingInvoicesQuery).await;
    let waiting = groups.concat();
    let mut items = Vec::from_iter((!gaps.is_empty()).then(|| AttentionItem::incomplete(organizer)));
    let catalog = replica.catalog_cache().read();
    for venue in catalog.seller_venues(grant.organization) {
        if waiting.contains(&venue.id.partition()) {
            let text = organizer.localizer.with("dashboard-invoices", "venue", &venue.facts.name);
            items.push(AttentionItem::new(
                "invoices",
                text,
                &format!("/organizer/venues/{}/documents", venue.id),
            ));
        }
    }
    items
}

async fn question_item(organizer: &OrganizerContext) -> Option<AttentionItem> {
    let organization = organizer.grant.organization;
    if !organizer.is_allowed(Permission::ContactCustomers, Resource::Organization(organization)) {
        return None;
    }
    let query = ConversationSearchQuery {
        state: ConversationStatus::Open,
        seller: Some(organization.owner()),
        assignee: None,
        words: Keywords::default(),
        after: None,
        limit: 1,
    };
    let replica = &organizer.app.replica;
    let claims = organizer.caller.claims()?;
    let open = list_for_agent(replica, claims, query).await.ok()?;
    if open.conversations.is_empty() {
        return (open.silent > 0).then(|| AttentionItem::incomplete(organizer));
    }
    Some(AttentionItem::new("questions", organizer.localizer.t("dashboard-questions"), "/support"))
}

async fn webhook_item(organizer: &OrganizerContext, frame: &PageLayout) -> Option<AttentionItem> {
    let app = &organizer.app;
    let owner = organizer.grant.organization.owner();
    let replica = &app.replica;
    if !frame.may_open("/organizer/webhooks")
        || allowed_destinations(app.settings().cluster.webhooks.receivers).is_none()
    {
        return None;
    }
    let group = replica.context().owning_group(Partition::Shard(owner.partition()), replica.id());
    let Some(is_failing) = if_prompt(replica.context().query(group, HasFailingWebhookQuery(owner))).await
    else {
        return Some(AttentionItem::incomplete(organizer));
    };
    is_failing.then(|| {
        AttentionItem::new("webhooks", organizer.localizer.t("dashboard-webhooks"), "/organizer/webhooks")
    })
}

fn draft_item(organizer: &OrganizerContext, frame: &PageLayout) -> Option<AttentionItem> {
    let catalog = organizer.app.replica.catalog_cache().read();
    let count = catalog.drafts().filter(|event| organizer.can_access(event.stamp.owner)).count() as u64;
    (count > 0 && frame.may_open("/organizer/programme")).then(|| {
        AttentionItem::new(
            "drafts",
            organizer.localizer.count("dashboard-drafts", count),
            "/organizer/programme",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alerts_of_many_venues_are_grouped_without_loss() {
        let kinds = ["status"; 2].into_iter().chain(["failed-refund", "balances"].repeat(60));
        let groups = group_by_kind(kinds.map(|kind| AttentionItem::new(kind, String::new(), "/")).collect());
        let sizes: Vec<_> = groups.iter().map(|group| (group.kind, group.items.len())).collect();
        assert_eq!(sizes, [("status", 1), ("status", 1), ("failed-refund", 60), ("balances", 60)]);
    }
}
