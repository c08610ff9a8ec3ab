//! `/operator/site`: the site's name, color, logo and single seller.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_http::routes;
use marquee_images::UPLOAD_BYTES_MAX;
use marquee_services::organizations::branding::{Branding, site};
use marquee_services::organizations::seller_branding::Logo;
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use serde::Deserialize;

use crate::back_office::forms::form::{Field, FieldOption, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "operations/operator_site.html")]
struct SitePage {
    frame: PageLayout,
    form: FormValues,
    original: String,
    sellers: Vec<FieldOption>,
    is_editable: bool,
    is_saved: bool,
    problem: Option<ProblemView>,
    logo: Option<Logo>,
    logo_api: &'static str,
    bytes_max: usize,
}

#[derive(Deserialize)]
pub(crate) struct SavedQuery {
    #[serde(default)]
    pub(super) saved: bool,
}

/// Shows the form. Until the site has a name, it suggests the operator's.
pub(crate) async fn show_site(
    page_context: PageContext,
    Query(SavedQuery { saved }): Query<SavedQuery>,
) -> Result<Response, Problem> {
    let settings = page_context.app.settings();
    let mut form = stored_values(&page_context);
    if settings.cluster.site.name.is_empty() && !saved {
        form.map_values("name", |_empty| settings.cluster.seller.name.clone());
    }
    page_context.render(&SitePage { is_saved: saved, ..build_page(&page_context, form)? })
}

pub(crate) async fn save_site(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let form = FormState::from_submission(&posted).merged_with(&stored_values(&page_context));
    let localizer = Localizer::new(&page_context);
    let mut result = form.check_conflicts(&localizer, || {
        vec![
            Field::text("name", localizer.t("site-name")),
            Field::text("color", localizer.t("settings-color")),
            Field::select(
                "single_seller",
                localizer.t("site-single-seller"),
                seller_options(&page_context, ""),
            ),
        ]
    });
    if result.is_ok() {
        let [name, color, seller] = ["name", "color", "single_seller"].map(|name| form.fields.get(name));
        result = site::update(&page_context.context(), &name, &color, &seller).await;
    }
    match result {
        Ok(()) => Ok(redirect_to(&format!("{}?saved=true", routes::OPERATOR_SITE.path))),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(SitePage {
                problem: Some(ProblemView::new(&problem)),
                ..build_page(&page_context, form.fields)?
            })
        }),
    }
}

fn stored_values(page_context: &PageContext) -> FormValues {
    let settings = page_context.app.settings();
    let site = &settings.cluster.site;
    FormValues::from_pairs([
        ("name", &site.name),
        ("color", &site.color),
        ("single_seller", &site.single_seller),
    ])
}

/// Returns the sellers that have a storefront, and the `chosen` one.
fn seller_options(page_context: &PageContext, chosen: &str) -> Vec<FieldOption> {
    let catalog = page_context.app.replica.catalog_cache().read();
    let mut sellers = Vec::new();
    let venue_names: BTreeMap<_, _> =
        catalog.venues_all().map(|venue| (venue.stamp.owner, &venue.facts.name)).collect();
    for seller in catalog.sellers() {
        let id = seller.to_string();
        let is_chosen = id == chosen;
        if is_chosen || catalog.has_storefront(seller) {
            let own_name = catalog.organizations().get(seller).map(|record| &record.profile.name);
            let name = own_name
                .filter(|name| !name.is_empty())
                .or_else(|| venue_names.get(&seller.owner()).copied());
            sellers.push(FieldOption { label: name.unwrap_or(&id).clone(), value: id, is_chosen });
        }
    }
    drop(catalog);
    sellers.sort_by_cached_key(|seller| seller.label.to_lowercase());
    sellers
}

fn build_page(page_context: &PageContext, form: FormValues) -> Result<SitePage, Problem> {
    page_context.context().require(Role::Operator)?;
    let replica = &page_context.app.replica;
    Ok(SitePage {
        frame: page_context.layout(NavItem::Cluster),
        sellers: seller_options(page_context, &form.get("single_seller")),
        form,
        original: stored_values(page_context).original(),
        is_editable: site::is_editable(replica),
        is_saved: false,
        problem: None,
        logo: Branding::for_operator(replica).logo,
        logo_api: routes::SITE_LOGO_PUT.path,
        bytes_max: UPLOAD_BYTES_MAX,
    })
}
