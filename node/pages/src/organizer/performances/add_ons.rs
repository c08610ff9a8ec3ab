//! The table of add-ons on the pages of a performance and of an event.

use marquee_cluster::queries::indexed::Gaps;
use marquee_http::Problem;
use marquee_services::selling::reports::scope::RevenueScope;

use crate::organizer::access::OrganizerContext;

#[derive(Default)]
pub(in crate::organizer) struct AddOnTable {
    pub(in crate::organizer) rows: Vec<AddOnRow>,
    pub(in crate::organizer) shows_stock: bool,
}

pub(in crate::organizer) struct AddOnRow {
    pub(in crate::organizer) name: String,
    pub(in crate::organizer) sold: String,
    pub(in crate::organizer) remaining: String,
}

impl AddOnTable {
    pub(in crate::organizer) async fn load(
        organizer: &OrganizerContext,
        scope: RevenueScope,
    ) -> Result<(Self, Gaps), Problem> {
        let (counts, gaps) = organizer.app.selling.add_on_counts(scope).await?;
        let localizer = &organizer.localizer;
        let shows_stock = counts.values().any(|count| count.remaining.is_some());
        let rows = counts.into_iter().map(|(name, count)| AddOnRow {
            name,
            sold: localizer.format_number(count.sold),
            remaining: count.remaining.map_or_else(
                || localizer.t("add-ons-unlimited"),
                |units| localizer.format_number(units.into()),
            ),
        });
        Ok((Self { rows: rows.collect(), shows_stock }, gaps))
    }
}
