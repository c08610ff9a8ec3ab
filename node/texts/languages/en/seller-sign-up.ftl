sell-link = Sell tickets
sell-title = Sell tickets for your events
sell-lead = From a reading for forty to a whole season: set up your organization, draw your hall and go on sale.
sell-seats = Your hall, seat by seat
sell-seats-text = Draw rows, tables and standing areas. Buyers choose their seats on a live map.
sell-channels = Online and at the box office
sell-channels-text = Sell the same seats in both places, and scan tickets at the door with a phone.
sell-team = Made for a team
sell-team-text = Invite your colleagues, each with their own login and role.
sell-approval = We review each new organization before it can sell.
sell-continue = Open your checklist
sell-name-hint = Buyers see this name. You can change all details later.
sell-legal-name = Legal name (optional)
sell-street-address = Street address (optional)
sell-contact-email = E-mail address for customers (optional)
sell-create = Create organization

setup-organization = Your organization
setup-organization-text = It owns your venues and events.
setup-approval = Approval
setup-payouts = Payouts
setup-payouts-text = Connect an account to be paid directly. Until then, online payments go to the operator of this site.
setup-payouts-link = Set up payouts
setup-publish = Publish
setup-publish-text = Check the preview, then make your event public.
setup-waiting = Not yet
setup-complete = Your event is published. Follow its sales on the dashboard.

decision-title-pending = Your organization is waiting for approval
decision-text-pending = Meanwhile, you can set up payouts and invite your team.
decision-title-active = Your organization can sell tickets
decision-text-active = We have approved your organization for sales. Your checklist shows any remaining steps.
decision-title-suspended = Your organization's sales are suspended
decision-text-suspended = No new tickets can be sold. Existing tickets stay valid, and refunds and admission continue. Contact support to resolve this.
decision-title-declined = Your application was declined
decision-text-declined = Your organization cannot sell tickets here. Contact support if you would like us to review it again.

help-selling = How to become an organizer
help-selling-start = Open [Sell tickets], sign in and enter the name of your organization. If it needs approval, we notify you of the decision.
help-selling-steps = A checklist then guides you through payouts, your venue, its hall and your first event. A draft stays private until you publish it.
help-selling-also = selling seller promoter apply application

operator-organizations = Organizations
operator-pending = { $count ->
    [one] { $count } organization is waiting for approval
   *[other] { $count } organizations are waiting for approval
}
operator-search = Name, contact or ID
operator-show-all = Show all
operator-none = No organizations found.
operator-owner = Owner
operator-status-pending = Pending
operator-status-active = Active
operator-status-suspended = Suspended
operator-status-declined = Declined
operator-approve = Approve
operator-decline = Decline
operator-suspend = Suspend sales
operator-reinstate = Reinstate
operator-fee = Fee: { $percent }% + { $fixed } cents per order
operator-fee-percent = Percent of the total
operator-fee-fixed = Per order, in cents or the smallest unit
operator-fee-default = Use the default fee

lookup-title = Find an account
lookup-none = No account has this e-mail address. Enter the complete e-mail address.
lookup-id = ID
lookup-verified = Verified
lookup-unverified = Not verified
lookup-two-factor = Two-factor
lookup-on = On
lookup-off = Off
lookup-roles = Roles
lookup-role-customer = Customer
lookup-role-organizer = Organizer
lookup-role-box-office = Box office
lookup-role-support = Support
lookup-role-operator = Operator
lookup-change-roles = Change roles
lookup-roles-hint = Removing a role signs the account out on all devices.
lookup-code = Your one-time code
lookup-bookings = Recent bookings
lookup-no-bookings = This account has no bookings.
lookup-bookings-failed = The bookings could not be loaded. Reload the page to try again.
