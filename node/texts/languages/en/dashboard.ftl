# The organizer's navigation and dashboard.

dashboard-nav = Organizer pages
dashboard-nav-customers = Customers
dashboard-nav-import = Import
dashboard-nav-payouts = Payouts
dashboard-nav-team = Team
dashboard-nav-api-keys = API keys
dashboard-nav-audit = Audit log
dashboard-nav-settings = Settings
dashboard-own-organization = My organization
dashboard-switch = Switch organization
dashboard-attention = Needs attention
dashboard-attention-incomplete = This list is incomplete: some checks could not finish. Reload the page to try again.
dashboard-setup = Get ready to sell tickets
dashboard-setup-open = Open the checklist
dashboard-payouts = Finish setting up payouts.
dashboard-key-expires = The API key “{ $name }” expires soon.
dashboard-failed-refunds = { $venue } has failed refunds.
dashboard-disputes = Disputed payments at { $venue }: { $number }. Open the oldest dispute.
dashboard-questions = Customers are waiting for an answer.
dashboard-webhooks = Deliveries to a webhook endpoint are failing.
dashboard-drafts = { $count ->
    [one] { $count } event is still a draft.
   *[other] { $count } events are still drafts.
}
dashboard-today-performances = Today’s performances
dashboard-nothing-today = No performances today.
dashboard-later-today = Later performances today
dashboard-admitted = { $count ->
    [one] { $count } admitted
   *[other] { $count } admitted
}
dashboard-sales = Sales after refunds
dashboard-today = Today
dashboard-week = Last 7 days
dashboard-partial = Some performances are missing from these figures.

result-indexing = This result is incomplete: older sales are still being indexed. Try again in a few minutes.
result-unreachable = { $count ->
    [one] This result is incomplete: one venue could not be reached.
   *[other] This result is incomplete: { $count } venues could not be reached.
}
