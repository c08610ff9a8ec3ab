//! `/organizer/accounting/statement-entries` and `/operator/seller-payments`: deposits, payments and fees.

use askama::Template;
use axum::http::{StatusCode, Uri};
use axum::response::Response;
use jiff::civil::Date;
use marquee_formats::forms::amount::{normalize_currency_code, parse_amount};
use marquee_http::extract::{Pagination, encode_cursor};
use marquee_http::routes;
use marquee_http::routing::AccessRule;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_services::RequestContext;
use marquee_services::accounting::books::Books;
use marquee_services::accounting::statements;
use marquee_services::accounting::statements::{
    ListedStatement, StatementForm, StatementPosition, StatementReversalForm,
};
use marquee_services::problem::{Problem, kinds};
use marquee_services::reports::params::{ReportPeriod, invalid_param};
use marquee_state::organizations::{Grant, Permission, Resource};

use super::accounting_balances::organization_name;
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

const PAGE_SIZE: usize = 50;

#[derive(Template)]
#[template(path = "accounting/statements.html")]
struct StatementsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    here: &'static str,
    organization: OrganizationId,
    seller_name: String,
    is_saved: bool,
    /// `None` if the caller cannot record entries.
    entry_form: Option<FormView>,
    from: Date,
    to: Date,
    warnings: Vec<String>,
    rows: Vec<StatementRow>,
    next_href: Option<String>,
}

struct StatementRow {
    listed: ListedStatement,
    venue_name: String,
    /// Each amount with its kind and the other party.
    amounts: Vec<String>,
    request: String,
}

/// The organization whose books the page shows.
struct StatementContext {
    page_context: PageContext,
    localizer: Localizer,
    grant: Grant,
    is_operator_page: bool,
}

/// Shows the entries. The query string can fill in the form.
pub(crate) async fn show_statements(
    page_context: PageContext,
    uri: Uri,
    page: Pagination,
) -> Result<Response, Problem> {
    let query = FormValues::from_query(&uri);
    if !query.contains("organization") && uri.path() == routes::OPERATOR_SELLER_PAYMENTS.path {
        return Ok(redirect_to("/operator/seller-balances"));
    }
    let context = StatementContext::authorize(page_context, &query)?;
    context.render(StatusCode::OK, &FormState::from_fields(query), page.decode_cursor()?).await
}

/// Records or reverses an entry, and shows the month of its value date.
pub(crate) async fn submit_statement(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = StatementContext::authorize(page_context, &posted.form)?;
    let caller = context.page_context.context();
    let organization = context.grant.organization;
    let result = apply_form(&caller, posted.idempotency_key(), organization, &posted.form).await;
    let mut form_state = FormState::from_submission(&posted);
    if let Some(day) = form_state.record_result(result, first_pointer_segment)? {
        let path = context.path();
        let from = day.first_of_month();
        let to = day.last_of_month();
        return Ok(redirect_to(&format!("{path}?organization={organization}&from={from}&to={to}&saved")));
    }
    let status = form_state.problem.as_ref().map_or(StatusCode::UNPROCESSABLE_ENTITY, Problem::status);
    context.render(status, &form_state, None).await
}

async fn apply_form(
    caller: &RequestContext,
    key: Option<RequestKey>,
    organization: OrganizationId,
    fields: &FormValues,
) -> Result<Date, Problem> {
    let identity = (fields.get("venue_id"), fields.get("reference"), fields.get_non_empty("guest_id"));
    if fields.get("do") == "reverse" {
        let mut form = StatementReversalForm::default();
        (form.venue_id, form.reference, form.guest_id) = identity;
        return statements::reverse_entry(caller, key, organization, &form).await;
    }
    let mut form = StatementForm::default();
    (form.venue_id, form.reference, form.guest_id) = identity;
    form.kind = fields.get("kind");
    form.value_date = fields.get("value_date");
    form.reseller = fields.get_non_empty("reseller");
    form.currency = normalize_currency_code(&fields.get("currency"));
    let currency = statements::parse_currency(&form.currency)?;
    let text = fields.get("amount");
    let amount = match text.strip_prefix('-') {
        Some(digits) => parse_amount(digits.trim_start(), currency).map(i64::saturating_neg),
        None => parse_amount(&text, currency),
    };
    form.amount = amount.map_err(|error| Problem::invalid("/amount", &error.to_string()))?;
    statements::record_entry(caller, key, organization, &form).await
}

impl StatementContext {
    fn authorize(page_context: PageContext, fields: &FormValues) -> Result<Self, Problem> {
        let named = fields.get("organization").parse::<OrganizationId>().ok();
        if page_context.route.is_some_and(|route| route.who == AccessRule::Operator) {
            let seller =
                named.ok_or_else(|| invalid_param("organization", "must be an organization's id"))?;
            let grant =
                page_context.context().authorize(Permission::ViewSales, Resource::AnyVenueOf(seller))?;
            let localizer = Localizer::new(&page_context);
            return Ok(Self { page_context, localizer, grant, is_operator_page: true });
        }
        let OrganizerContext { page_context, localizer, grant, .. } =
            OrganizerContext::authorize(page_context)?;
        if named.is_some_and(|id| id != grant.organization) {
            return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
                .detail("you have switched to another organization; open the page again"));
        }
        Ok(Self { page_context, localizer, grant, is_operator_page: false })
    }

    fn path(&self) -> &'static str {
        if self.is_operator_page {
            routes::OPERATOR_SELLER_PAYMENTS.path
        } else {
            routes::ORGANIZER_STATEMENTS.path
        }
    }

    async fn render(
        &self,
        status: StatusCode,
        form_state: &FormState,
        first: Option<StatementPosition>,
    ) -> Result<Response, Problem> {
        let caller = self.page_context.context();
        let localizer = &self.localizer;
        let organization = self.grant.organization;
        let days = ReportPeriod {
            from: form_state.fields.get_non_empty("from"),
            to: form_state.fields.get_non_empty("to"),
        };
        let mut list =
            statements::list_entries(&caller, organization, &None, &days, first, PAGE_SIZE).await?;
        let next = list.next.take().and_then(encode_cursor);
        let path = self.path();
        let from = list.from;
        let to = list.to;
        let books = Books::new(caller.replica(), &self.grant);
        let warnings: Vec<String> = list
            .unreachable
            .iter()
            .map(|(venue, _failure)| localizer.with("accounting-venue-unavailable", "venue", &venue.name))
            .collect();
        let (section, parent) = if self.is_operator_page {
            (
                NavItem::Cluster,
                Breadcrumb::new("/operator/seller-balances", localizer.t("accounting-seller-balances")),
            )
        } else {
            (NavItem::Organize, Breadcrumb::new("/organizer/accounting", localizer.t("accounting-title")))
        };
        let may_record = caller.is_allowed(Permission::SettleBalances, Resource::AnyVenueOf(organization));
        let page = StatementsPage {
            frame: self.page_context.layout(section),
            trail: vec![parent],
            heading: localizer.t("statement-title"),
            problem: form_state.problem_view(),
            here: path,
            organization,
            seller_name: organization_name(&self.page_context, organization),
            is_saved: form_state.fields.contains("saved"),
            entry_form: (may_record && !books.venues.is_empty()).then(|| self.entry_form(&books, form_state)),
            from,
            to,
            warnings,
            rows: list.entries.into_iter().map(|listed| self.row(&books, listed)).collect(),
            next_href: next.map(|cursor| {
                format!("{path}?organization={organization}&from={from}&to={to}&cursor={cursor}")
            }),
        };
        self.page_context.render_with_status(status, &page)
    }

    fn entry_form(&self, books: &Books, form_state: &FormState) -> FormView {
        let localizer = &self.localizer;
        let guests = statements::guests(books);
        let mut offered = statements::manual_kinds(self.grant.organization, "");
        offered.retain(|kind| {
            kind.is_from_operator() == self.is_operator_page
                && (kind.host().is_none() || !guests.is_empty())
                && books.venues.iter().any(|venue| statements::check_party(&self.grant, venue, kind).is_ok())
        });
        let options = offered
            .iter()
            .map(|kind| FieldOption::new(kind.name(), localizer.texts().word("statement-kind", kind.name())));
        let venues =
            books.venues.iter().map(|venue| FieldOption::new(venue.id.to_string(), venue.name.clone()));
        let mut fields = vec![
            Field::select("kind", localizer.t("statement-kind"), options.collect()).required(),
            Field::select("venue_id", localizer.t("accounting-venue"), venues.collect()).required(),
            Field::text("amount", localizer.t("report-column-amount"))
                .with_hint(localizer.t("statement-amount-hint"))
                .required(),
            Field::text("currency", localizer.t("org-currency"))
                .with_hint(localizer.t("org-currency-hint"))
                .required(),
            Field::with_kind("date", "value_date", localizer.t("statement-value-date")).required(),
            Field::text("reference", localizer.t("statement-reference"))
                .with_hint(localizer.t("statement-reference-hint"))
                .required(),
        ];
        if offered.iter().any(|kind| kind.reseller().is_some()) {
            fields.push(Field::text("reseller", localizer.t("accounting-channel-reseller")));
        }
        if offered.iter().any(|kind| kind.host().is_some()) {
            let mut options = vec![FieldOption::new("", "–")];
            options.extend(
                guests
                    .iter()
                    .map(|id| FieldOption::new(id.to_string(), organization_name(&self.page_context, *id))),
            );
            fields.push(Field::select("guest_id", localizer.t("statement-guest"), options));
        }
        let group =
            FieldGroup::new(localizer.t("statement-record"), fields).with_hint(localizer.t("statement-hint"));
        FormView::new(localizer, self.path().to_owned(), vec![group], form_state)
            .with_hidden_field("organization", self.grant.organization.to_string())
    }

    fn row(&self, books: &Books, listed: ListedStatement) -> StatementRow {
        let mut amounts = Vec::new();
        for item in &listed.entry.items {
            let mut parts = vec![
                self.localizer.format_money(item.money.amount, item.money.currency),
                self.localizer.texts().word("statement-kind", item.kind.name()),
            ];
            parts.extend(item.kind.reseller().map(str::to_owned));
            parts.extend(
                item.kind.host().map(|_host| organization_name(&self.page_context, listed.entry.seller)),
            );
            amounts.push(parts.join(" · "));
        }
        let venue = books.venues.iter().find(|venue| venue.id == listed.venue);
        let venue_name = venue.map(|venue| venue.name.clone()).unwrap_or_default();
        StatementRow { listed, venue_name, amounts, request: random_token() }
    }
}
