//! `/support/accounts`: support and operators find an account by its e-mail address, and operators set its roles
//! or end its sessions.

use askama::Template;
use axum::response::Response;
use marquee_cluster::queries::indexed::Gaps;
use marquee_http::extract::{Id, Pagination, Query, encode_cursor};
use marquee_http::routes;
use marquee_ledger::{AccountId, Order, OrderId};
use marquee_services::accounts::use_cases;
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::{Account, EmailAddress, Role};
use serde::Deserialize;

use crate::orders::staff::purchase_rows::PurchaseRow;
use crate::site::page_context::{
    EmptyForm, NavItem, PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to,
};

/// Purchases per page.
const PAGE_SIZE: usize = 20;

#[derive(Template)]
#[template(path = "support/accounts.html")]
struct AccountsPage {
    frame: PageLayout,
    search: String,
    found: Option<AccountView>,
    /// Whether changing roles requires the operator's one-time code.
    needs_code: bool,
    is_signed_out: bool,
}

struct AccountView {
    id: String,
    version: u64,
    name: String,
    email: String,
    is_verified: bool,
    has_second_factor: bool,
    role_labels: String,
    /// The roles that an operator can grant or remove.
    choices: Vec<RoleChoice>,
    /// The id and name of each organization.
    organizations: Vec<(String, String)>,
    /// `None` if the bookings could not be loaded.
    bookings: Option<Vec<PurchaseRow>>,
    /// The cursor of the next page of bookings.
    next: Option<String>,
}

struct RoleChoice {
    name: &'static str,
    label: String,
    is_granted: bool,
}

/// The e-mail address to look up.
#[derive(Deserialize)]
pub(super) struct AccountQuery {
    #[serde(default)]
    email: String,
    /// Present after the account's sessions were ended.
    signed_out: Option<String>,
}

/// An account's new roles, as checkboxes.
#[derive(Deserialize)]
pub(super) struct RolesForm {
    version: u64,
    code: Option<String>,
    organizer: Option<String>,
    box_office: Option<String>,
    support: Option<String>,
    operator: Option<String>,
}

/// Shows the search form and the account that it finds.
pub(super) async fn find_account(
    page_context: PageContext,
    Query(AccountQuery { email, signed_out }): Query<AccountQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    let before = page.decode_cursor::<OrderId>()?;
    let by = page_context.caller.caller().account()?;
    let forms = EmailAddress::lookup_forms(email.trim()).unwrap_or_default();
    let account = page_context.app.accounts().find_by_email(by, &forms).await?;
    let found = match account {
        Some(account) => Some(Box::pin(build_view(&page_context, &account, before)).await),
        None => None,
    };
    let needs_code = page_context.context().has_second_factor().await;
    page_context.render(&AccountsPage {
        frame: page_context.layout(NavItem::Support),
        search: email,
        found,
        needs_code,
        is_signed_out: signed_out.is_some(),
    })
}

/// Sets an account's roles, unless the account has changed since the form was shown.
pub(super) async fn set_roles(
    page_context: PageContext,
    Id(id): Id<AccountId>,
    posted: PostedForm<RolesForm>,
) -> Result<Response, Problem> {
    let form = &posted.form;
    let context = page_context.context().with_code(form.code.as_deref());
    let checkboxes = [
        form.organizer.as_ref().and(Some(Role::Organizer)),
        form.box_office.as_ref().and(Some(Role::BoxOffice)),
        form.support.as_ref().and(Some(Role::Support)),
        form.operator.as_ref().and(Some(Role::Operator)),
    ];
    let roles = checkboxes.into_iter().flatten().collect();
    let account = use_cases::set_roles(&context, id, Some(form.version), roles).await?;
    Ok(redirect_to(&account_url(&account)))
}

/// Ends all of an account's sessions.
pub(super) async fn sign_out(
    page_context: PageContext,
    Id(id): Id<AccountId>,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let account = use_cases::end_sessions(&page_context.context(), id).await?;
    Ok(redirect_to(&format!("{}&signed_out=1", account_url(&account))))
}

fn account_url(account: &Account) -> String {
    let email: String = form_urlencoded::byte_serialize(account.email.as_str().as_bytes()).collect();
    format!("{}?email={email}", routes::SUPPORT_ACCOUNTS.path)
}

async fn build_view(page_context: &PageContext, account: &Account, before: Option<OrderId>) -> AccountView {
    let replica = &page_context.app.replica;
    let texts = page_context.texts();
    let listed = ok_within_timeout(list_purchases(page_context, account.id, before)).await;
    let (bookings, next) = listed.unzip();
    let organizations = {
        let catalog = replica.catalog_cache().read();
        let joined = catalog.organizations().of_member(account.id);
        joined.map(|record| (record.id.to_string(), record.profile.name.clone())).collect()
    };
    let label = |role: Role| texts.word("lookup-role", role.name());
    let grantable = Role::ALL.into_iter().filter(|role| *role != Role::Customer);
    AccountView {
        id: account.id.to_string(),
        version: account.version,
        name: account.name.as_str().to_owned(),
        email: account.email.to_string(),
        is_verified: account.address.is_proved,
        has_second_factor: account.has_second_factor,
        role_labels: account.roles.iter().map(label).collect::<Vec<_>>().join(", "),
        choices: grantable
            .map(|role| RoleChoice {
                name: role.name(),
                label: label(role),
                is_granted: account.roles.contains(role),
            })
            .collect(),
        organizations,
        next: next.flatten().and_then(encode_cursor),
        bookings,
    }
}

/// Returns a page of the purchases that the account made or has tickets from, and the cursor of the next page. A purchase
/// is listed at the account's newest order in it.
async fn list_purchases(
    page_context: &PageContext,
    account: AccountId,
    mut before: Option<OrderId>,
) -> Result<(Vec<PurchaseRow>, Option<OrderId>), Problem> {
    let replica = &page_context.app.replica;
    let is_own = |order: &Order| {
        order.buyer.account == Some(account)
            || order.tickets.iter().any(|ticket| order.holder(ticket).account == Some(account))
    };
    let mut rows = Vec::<PurchaseRow>::new();
    loop {
        let ids = replica.context().account_order_ids(replica.id(), account, before, PAGE_SIZE + 1).await?;
        let found = replica.context().orders(replica.id(), &ids).await?;
        let mut orders: Vec<Order> = found.into_iter().map(|(order, _receipt)| order).collect();
        orders.sort_by_key(|order| std::cmp::Reverse(order.id));
        let mut gaps = Gaps::default();
        let listed = PurchaseRow::list(page_context, &orders, &mut gaps).await?;
        if !gaps.is_empty() {
            return Err(Problem::new(kinds::RESULT_INCOMPLETE));
        }
        let is_newest =
            |row: &PurchaseRow| !row.orders.iter().any(|other| other.id > row.order().id && is_own(other));
        rows.extend(listed.into_iter().filter(is_newest));
        if rows.len() > PAGE_SIZE || ids.len() <= PAGE_SIZE {
            let next = (rows.len() > PAGE_SIZE).then(|| rows[PAGE_SIZE - 1].order().id);
            rows.truncate(PAGE_SIZE);
            return Ok((rows, next));
        }
        before = ids.last().copied();
    }
}
