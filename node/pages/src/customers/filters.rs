//! The search and the filters of the customer list.

use marquee_services::customers::audiences::{ANY_PACKAGE, AudienceParams};
use marquee_services::customers::queries::customer_list::CustomerScan;
use marquee_services::problem::Problem;
use marquee_services::reports::params::non_empty_param;
use marquee_views::customers::bodies::truncate_search;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldOption};
use crate::orders::staff::order_filters::{OrderFilterForm, encode_param};

/// The parameters that the API has under other names, or not at all.
#[derive(Deserialize)]
pub(crate) struct CustomerQuery {
    pub(crate) q: Option<String>,
    /// `yes` or `no`. Any other value lists all customers.
    consent: Option<String>,
    /// A part of an event's title.
    title: Option<String>,
}

impl CustomerQuery {
    /// Starts reading the selected customers.
    pub(super) fn scan(
        &self,
        organizer: &OrganizerContext,
        params: &AudienceParams,
    ) -> Result<CustomerScan, Problem> {
        let selling = &organizer.app.selling;
        let audience = selling.audience(&organizer.grant, params)?;
        let words = truncate_search(self.q.as_deref().unwrap_or_default());
        let consent = self.consent.as_deref().filter(|value| matches!(*value, "yes" | "no"));
        Ok(selling
            .scan_customers(&organizer.grant, &words, consent.map(|value| value == "yes"))
            .of_people()
            .within(audience))
    }

    /// Builds the form. If a title was submitted, it decides the event in `params`.
    pub(crate) async fn form(
        &self,
        organizer: &OrganizerContext,
        params: &mut AudienceParams,
    ) -> OrderFilterForm {
        let packages = organizer.app.selling.audience_packages(&organizer.grant).await;
        let mut event_id = params.event_id.take();
        let mut form =
            OrderFilterForm::for_event(organizer, &mut event_id, self.title.as_deref(), &self.encode(params));
        params.event_id = event_id;
        let localizer = &organizer.localizer;
        let option = |value: &str, label: &str| FieldOption::new(value, localizer.t(label));
        let mut fields = Vec::new();
        if !packages.is_empty() || non_empty_param(&params.package_id).is_some() {
            let mut options =
                vec![option("", "customers-all"), option(ANY_PACKAGE, "customers-any-season-ticket")];
            options.extend(packages.into_iter().map(|(id, name)| FieldOption::new(id.to_string(), name)));
            fields.push(Field::select("package_id", localizer.t("customers-season-ticket"), options));
        }
        let consents = vec![
            option("", "customers-all"),
            option("yes", "customers-with-consent"),
            option("no", "customers-without-consent"),
        ];
        fields.extend([
            Field::select("consent", localizer.t("consent-title"), consents),
            Field::with_kind("date", "last_purchase_from", localizer.t("customers-last-purchase-from")),
            Field::with_kind("date", "last_purchase_to", localizer.t("customers-last-purchase-to"))
                .with_hint(localizer.t("orders-filter-to-hint")),
        ]);
        form.add_fields(fields, &self.named_values(params));
        form
    }

    /// Returns the search text, unless it is empty or a filter is set.
    pub(super) fn unfiltered_search(&self, params: &AudienceParams) -> Option<String> {
        let values = self.named_values(params);
        let [("q", words)] = values.as_slice() else { return None };
        Some(truncate_search(words.trim())).filter(|words| !words.is_empty())
    }

    /// Returns the search and the filters as the start of a query string, with `&` after each.
    pub(crate) fn encode(&self, params: &AudienceParams) -> String {
        self.named_values(params).into_iter().map(|(name, value)| encode_param(name, value)).collect()
    }

    fn named_values<'a>(&'a self, params: &'a AudienceParams) -> Vec<(&'a str, &'a str)> {
        let all = [
            ("q", &self.q),
            ("event_id", &params.event_id),
            ("package_id", &params.package_id),
            ("consent", &self.consent),
            ("last_purchase_from", &params.last_purchase_from),
            ("last_purchase_to", &params.last_purchase_to),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, non_empty_param(value)?))).collect()
    }
}
