//! The outage of the cinema's box office, which `/demo` starts and ends.
//!
//! The demo's nodes share a machine, so a file carries the order to the box office. Unlike the cluster's network, it
//! also works during the outage.

use std::io::ErrorKind;
use std::time::Duration;

use axum::response::Response;
use marquee_cluster::box_office::assignments::BoxOfficeState;
use marquee_http::App;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{PerformanceId, VenueId};
use marquee_services::problem::{Problem, kinds};
use serde::Deserialize;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

use super::{CINEMA_KEY, Tour, outage_file, venue_by_key};
use crate::site::page_context::{PageContext, PostedForm, redirect_to};

/// The longest wait for this node to detect that the box office has gone or returned.
const DETECTION_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The state of the cinema's box office node.
pub(super) struct BoxOffice {
    /// Whether it owns the cinema. A manager can close it.
    pub(super) is_open: bool,
    pub(super) is_disconnected: bool,
    /// As in the shop, a node that is only suspected of having failed counts as alive.
    pub(super) is_alive: bool,
    /// The next screening that is on sale.
    pub(super) screening: Option<PerformanceId>,
}

#[derive(Deserialize)]
pub(crate) struct LinkForm {
    disconnect: bool,
}

impl BoxOffice {
    pub(super) fn find(app: &App, cinema: VenueId) -> Option<Self> {
        let context = app.replica.context();
        let status = context.assignments().status(&context.views.current(), cinema.partition())?;
        let now_ms = app.now_ms();
        let catalog = app.replica.catalog_cache().read();
        let screening = catalog.listed_at_venue(cinema, now_ms).find(|screening| {
            let sale = screening.schedule.on_sale_from_ms..screening.schedule.on_sale_until_ms;
            sale.contains(&now_ms) && screening.status == PerformanceStatus::Scheduled
        });
        Some(Self {
            is_open: status.state == BoxOfficeState::Open,
            is_disconnected: outage_file()?.exists(),
            is_alive: app.net.as_ref()?.liveness(status.node).is_some_and(|state| state.is_active()),
            screening: screening.map(|screening| screening.id),
        })
    }
}

/// Disconnects or reconnects the box office. It responds once this node has noticed, so that the shop already shows the
/// result.
pub(crate) async fn switch_link(
    page_context: PageContext,
    posted: PostedForm<LinkForm>,
) -> Result<Response, Problem> {
    let app = &page_context.app;
    let cinema = venue_by_key(&app.replica.catalog_cache().read(), CINEMA_KEY).map(|venue| venue.id);
    let is_alive = || Some(BoxOffice::find(app, cinema?)?.is_alive);
    let file = Tour::for_page(&page_context).and_then(|tour| tour.outage_file.as_ref());
    let file = file.filter(|_file| is_alive().is_some()).ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let disconnect = posted.form.disconnect;
    let result =
        if disconnect { tokio::fs::write(file, "").await } else { tokio::fs::remove_file(file).await };
    if let Err(error) = result
        && (disconnect || error.kind() != ErrorKind::NotFound)
    {
        return Err(Problem::internal(&error));
    }
    let deadline = Instant::now() + DETECTION_TIMEOUT;
    while is_alive() == Some(disconnect) && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
    Ok(redirect_to("/demo#outage"))
}

/// Redirects from the box office, which cannot sign in accounts while it is offline. It cannot tell then which nodes are
/// running either, so it tries their HTTP ports.
pub(super) async fn redirect_to_full_node(app: &App) -> Result<Response, Problem> {
    let view = app.replica.context().views.current();
    let full_nodes = view.members().filter(|node| !view.is_box_office(node.id));
    let urls: Vec<String> = full_nodes.map(|node| node.facts.http.clone()).collect();
    for url in urls {
        if TcpStream::connect(url.trim_start_matches("http://")).await.is_ok() {
            return Ok(redirect_to(&format!("{url}/demo")));
        }
    }
    Err(Problem::new(kinds::NOT_FOUND))
}
