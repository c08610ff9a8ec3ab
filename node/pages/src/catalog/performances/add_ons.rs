//! The table of add-ons on the pages of a performance and of an event.

use marquee_cluster::queries::indexed::Gaps;
use marquee_services::problem::Problem;
use marquee_services::reports::scope::RevenueScope;

use crate::back_office::access::OrganizerContext;

#[derive(Default)]
pub(crate) struct AddOnTable {
    pub(crate) rows: Vec<AddOnRow>,
    pub(crate) shows_stock: bool,
}

pub(crate) struct AddOnRow {
    pub(crate) name: String,
    pub(crate) sold: String,
    pub(crate) remaining: String,
}

impl AddOnTable {
    pub(crate) async fn load(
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
