# The audit log pages.

audit-title = Audit log
audit-lead = Changes and exports by your team and API keys, and access to your customers’ data by platform staff.
audit-lead-platform = Changes by operators and support staff, and their access to personal data.
audit-time = Time (UTC)
audit-actor = Actor
audit-actor-id = Account or key ID
audit-reported-by = Reported by the box office computer { $name }
audit-action = Action
audit-target = Target
audit-from = From
audit-to = To
audit-empty = No matching entries.
audit-unfinished = The search is not finished. Choose “Older entries” to continue, or download all matches.
audit-older = Older entries
audit-csv = Download as CSV
audit-xlsx = Download for Excel
audit-capacity-member = Team member
audit-capacity-api-key = API key
audit-capacity-support = Platform support
audit-capacity-operator = Platform operator
