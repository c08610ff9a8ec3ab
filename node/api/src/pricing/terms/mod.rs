//! Routes for price lists and inherited terms.

mod changes;
mod layers;
mod performance;
mod price_lists;
pub(crate) mod warnings;

use marquee_http::App;
use marquee_http::routing::Routes;

pub(crate) fn router(app: &App) -> Routes {
    price_lists::router(app)
        .merge(layers::router(app))
        .merge(changes::router(app))
        .merge(performance::router(app))
}
