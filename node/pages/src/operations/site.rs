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

use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "operations/operator_site.html")]
struct SitePage {
    frame: PageLayout,
    form: SiteForm,
    sellers: Vec<SellerOption>,
    is_editable: bool,
    is_saved: bool,
    problem: Option<ProblemView>,
    logo: Option<Logo>,
    logo_api: &'static str,
    bytes_max: usize,
}

struct SellerOption {
    id: String,
    name: String,
    is_selected: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct SiteForm {
    name: String,
    color: String,
    single_seller: String,
}

#[derive(Deserialize)]
pub(crate) struct SavedQuery {
    #[serde(default)]
    saved: bool,
}

/// Shows the form. Until the site has a name, it suggests the operator's.
pub(crate) async fn show_site(
    page_context: PageContext,
    Query(SavedQuery { saved }): Query<SavedQuery>,
) -> Result<Response, Problem> {
    let settings = page_context.app.settings();
    let name = if settings.cluster.site.name.is_empty() && !saved {
        &settings.cluster.seller.name
    } else {
        &settings.cluster.site.name
    };
    let form = SiteForm {
        name: name.clone(),
        color: settings.cluster.site.color.clone(),
        single_seller: settings.cluster.site.single_seller.clone(),
    };
    page_context.render(&SitePage { is_saved: saved, ..build_page(&page_context, form)? })
}

pub(crate) async fn save_site(
    page_context: PageContext,
    posted: PostedForm<SiteForm>,
) -> Result<Response, Problem> {
    let form = posted.form;
    let result = site::update(&page_context.context(), &form.name, &form.color, &form.single_seller).await;
    match result {
        Ok(()) => Ok(redirect_to(&format!("{}?saved=true", routes::OPERATOR_SITE.path))),
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(SitePage { problem: Some(ProblemView::new(&problem)), ..build_page(&page_context, form)? })
        }),
    }
}

fn build_page(page_context: &PageContext, form: SiteForm) -> Result<SitePage, Problem> {
    page_context.context().require(Role::Operator)?;
    let replica = &page_context.app.replica;
    let catalog = replica.catalog_cache().read();
    let mut sellers = Vec::new();
    let venue_names: BTreeMap<_, _> =
        catalog.venues_all().map(|venue| (venue.stamp.owner, &venue.facts.name)).collect();
    for seller in catalog.sellers() {
        let id = seller.to_string();
        let is_selected = id == form.single_seller;
        if is_selected || catalog.has_storefront(seller) {
            let own_name = catalog.organizations().get(seller).map(|record| &record.profile.name);
            let name = own_name
                .filter(|name| !name.is_empty())
                .or_else(|| venue_names.get(&seller.owner()).copied());
            sellers.push(SellerOption { name: name.unwrap_or(&id).clone(), id, is_selected });
        }
    }
    drop(catalog);
    sellers.sort_by_cached_key(|seller| seller.name.to_lowercase());
    Ok(SitePage {
        frame: page_context.layout(NavItem::Cluster),
        form,
        sellers,
        is_editable: site::is_editable(replica),
        is_saved: false,
        problem: None,
        logo: Branding::for_operator(replica).logo,
        logo_api: routes::SITE_LOGO_PUT.path,
        bytes_max: UPLOAD_BYTES_MAX,
    })
}
