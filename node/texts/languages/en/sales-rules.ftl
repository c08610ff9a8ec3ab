# The organizer's forms for tax, fees and the other sales rules.

rules-short = Prices and rules
rules-saved = Saved. Existing orders keep their prices.
rules-not-saved = This is a preview. Your changes have not been saved yet.
rules-buyers-see = Buyers see
rules-buyers-see-hint = The price that you entered, then today's online price with tax and per-ticket fees.
rules-preview-tier = { $name }, then { $price }
rules-preview-order-fee = { $name }: { $amount } per order
rules-name = Name
rules-remove-hint = To remove this entry, clear its first field.
rules-options = Options
rules-key = Key
rules-key-hint = Used in exports and the API. Leave it blank to generate one.
rules-tax = Tax
rules-tax-venue-hint = Applies to future sales of all performances here that have no tax of their own. Leave the rate blank to record no tax.
rules-tax-inherits-included = Leave the rate blank to use the venue's tax: { $rate }%, included in prices. Enter 0 for an exemption.
rules-tax-inherits-added = Leave the rate blank to use the venue's tax: { $rate }%, added to prices. Enter 0 for an exemption.
rules-tax-inherits-none = Leave the rate blank to use the venue's tax, if it has one.
rules-tax-rate = Tax rate (%)
rules-own-rate-hint = Leave it blank to use the rate of the tickets.
rules-tax-mode = The amounts that you enter
rules-tax-included = Include tax (gross)
rules-tax-added = Exclude tax (net)
rules-rounding = Round tax
rules-rounding-line = On each line
rules-rounding-total = On the order total
rules-rounding-hint = The buyer pays the same either way.
rules-fees = Fees
rules-fees-add = Add a fee
rules-fees-hint = A fee is a fixed amount, a percentage, or both.
rules-per = Charged
rules-per-ticket = Per ticket
rules-per-order = Per order
rules-fixed-amount = Fixed amount
rules-fee-percent = Percentage of the ticket price
rules-refund = If the buyer cancels
rules-refund-policy = Follow the refund policy
rules-refund-always = Refund the whole fee
rules-refund-never = Keep the fee
rules-online-only = Online sales only
rules-grossed-up = Percentage of the price including this fee
rules-tiers = Early-bird tiers
rules-tiers-add = Add an early-bird tier
rules-tiers-hint = Enter an end time, a number of tickets or both, and one kind of discount. The tier that ends next applies.
rules-until = Ends at (venue time)
rules-hours-before = Or ends this many hours before the start
rules-percent-off = Discount (%)
rules-amount-off = Or discount per ticket
rules-set-price = Or fixed price
rules-groups = Group discounts
rules-groups-add = Add a group discount
rules-groups-hint = The best discount applies. Free tickets do not count.
rules-min-tickets = Minimum number of tickets
rules-cheapest = Discounted tickets per group
rules-cheapest-hint = The cheapest come first. Blank or 0 discounts all tickets.
rules-partial-returns = Buyers may cancel part of the group
rules-add-ons = Add-ons
rules-add-ons-add = Add an add-on
rules-add-ons-hint = A product that is sold with tickets, such as a program or parking.
rules-unit-price = Unit price
rules-max-per-order = Maximum per order
rules-max-per-order-hint = The default is 10.
rules-donation = Donation
rules-donation-hint = Asks for a donation at checkout. Donations are not taxed. Clear all fields to turn this off.
rules-donation-note = Text for receipts
rules-donation-note-hint = Shown beside the donation on receipts, invoices and the confirmation, such as a statement for tax purposes.
rules-cause = Cause
rules-suggested = Suggested amounts
rules-questions = Checkout questions
rules-questions-add = Add a checkout question
rules-questions-hint = Buyers answer once per order.
rules-question = Question
rules-choices = Possible answers
rules-choices-hint = Leave it blank for free text.
rules-answer-required = Answer required
rules-shown-at-door = Show the answer at the door
rules-transfer = Payment by bank transfer
rules-transfer-hint = Fill in all three fields to offer bank transfer. Clear them to turn it off.
rules-transfer-days = Days to pay
rules-transfer-tickets = Maximum number of unpaid tickets
rules-transfer-details = Payment instructions or bank details (public)
rules-exchanges = Exchanges
rules-exchanges-allowed = Buyers may exchange tickets
rules-exchanges-hint = Buyers can exchange until the cancellation deadline.
rules-needs-code = Needs a code
rules-needs-code-hint = Online, a checked type is sold only with a promo code that unlocks it. The default type is always public and is not listed here.
rules-copy = Other performances
rules-copy-yes = Apply to all upcoming
rules-copy-hint = After saving, you review and confirm the changed rules for this event's upcoming performances at { $venue }. Prices, limits and the cancellation policy are not copied.
rules-bulk = Copy sales rules
rules-bulk-hint = The checked settings replace those of each selected performance. All other settings stay as they are.
rules-copy-source = Copy from
rules-copy-which = Settings to copy
rules-fault-none-chosen = Choose at least one setting.
rules-fault-entries = The list can have at most { $most } entries.
rules-fault-grossed-up = Enter 50 or less if the percentage includes the fee itself.
rules-fault-step = Amounts in { $currency } must be a multiple of { $step } of its smallest unit.
rules-fault-percent = Enter a percentage from 0 to 100 with at most four decimals, such as 8.875.
rules-fault-tier-end = Enter either an end time or a number of hours before the start. A tier with a number of tickets needs neither.
rules-fault-tier-discount = Enter exactly one: a percentage, a discount per ticket or a fixed price.
rules-fault-default-hidden = The first ticket type is the default and cannot need a code.
rules-fault-currency-change = To change the currency, first remove the amounts under “Prices and rules”.

# Warnings about terms that are probably a mistake.

terms-warning-price-high = The price { $value } is unusually high. Check its decimal separator.
terms-warning-fee-high = The fee “{ $name }” of { $value } is unusually high.
terms-lost-fee = The event’s last performance has the fee “{ $name }”, but the new terms have no fee. To keep it, add it to the price list or the event’s terms.
terms-lost-tax = The event’s last performance has a tax, but the new terms have none. To keep it, add it to the price list or the event’s terms.
terms-warning-donation-high = The suggested donation of { $value } is unusually high. Enter each amount separately.
terms-warning-tax-unusual = A tax rate of { $value }% is unusual. Enter a percentage, such as 19 for 19%.
terms-warning-tier-ended = The tier “{ $name }” has already ended, or ends before sales start.
terms-warning-tier-late = The tier “{ $name }” ends after the performance starts.
terms-warning-tier-shadowed = The tier “{ $name }” never applies, because “{ $value }” comes first and lasts as long.
terms-warning-reduction-above-price = “{ $name }” takes { $value } off, which is more than the lowest ticket price. Such tickets become free.
terms-warning-no-reduction = “{ $name }” does not lower any ticket price.
terms-warning-group-above-limit = The group discount “{ $name }” needs more tickets than the limit of { $value } per customer.
terms-warning-group-dominated = The group discount “{ $name }” has no effect, because “{ $value }” always saves at least as much.
terms-warning-choice-list = The question “{ $name }” has only one possible answer: “{ $value }”. Enter each answer separately.
terms-warning-list-shadowed = This price list never applies automatically, because other lists take precedence whenever its conditions are met.

# Inherited terms and price lists.

rules-quantity = Ends after this many tickets
rules-quantity-hint = Per performance, including those already sold. Blank for no limit.
rules-stock = Stock
rules-stock-title = Limited tiers and add-ons
rules-stock-count = { $sold } sold, { $held } held, { $left } remaining
rules-types = Ticket types and prices
rules-by-category = Prices by category
rules-cancellation = Cancellations and exchanges
rules-exchanges-refused = Buyers may not exchange tickets
rules-inherit = Use the default
rules-blank-inherits = A blank field uses the value shown below it.
rules-own = { $rule }: use these values
rules-own-hint = Clear this box to return to the default.
rules-outdated = This performance is still sold on its earlier terms. Save to apply those shown here.
rules-reset = Remove this performance’s exceptions
rules-reset-hint = Removes this performance's own prices and rules. You see the result before it is saved.
rules-own-prices-win = This performance's own prices take precedence over “{ $name }”. To use the list's prices, clear them or check “Remove this performance’s exceptions”.
lists-new = New price list
lists-empty = No price lists yet
lists-lead = A price list gives many performances the same ticket types, prices and sales rules.
lists-lead-organization = The defaults for your performances. A venue, event, price list or performance can replace each value.
lists-all = All price lists
lists-lead-venue = The defaults for your performances at { $name }. Set the tax on the venue's own page.
lists-lead-event = For all performances of { $name }.
lists-event-hint = An event uses either price lists or its own prices. Entering a price below turns the lists off, and choosing a list removes those prices.
lists-name-hint = For example, Matinee or Weekend. Buyers do not see it.
lists-copy-name = { $name } (copy)
lists-when = When it applies
lists-automatic = Apply automatically
lists-automatic-hint = A blank condition matches every performance. Without this option, the list applies only where you choose it.
lists-time-from = Starts at or after
lists-time-hint = If you enter only one time, the other is 6:00 AM.
lists-time-until = Starts before
lists-formats-hint = A performance must have every selected version.
lists-venues = Only at these venues
lists-when-chosen = Only where chosen
lists-always = At any time
lists-precedence = If several lists match a performance, the one with the most conditions applies.
lists-delete = Delete
lists-delete-title = Delete the price list “{ $name }”?
lists-weekdays-hint = A show that starts before 6:00 AM counts toward the evening before.
rules-all-categories = All categories
rules-general-prices = Prices for the whole hall
rules-currency-and-codes = Currency and hidden ticket types
lists-fault-amount = Enter an amount.
lists-buyers-pay = Buyers pay
lists-own-prices = None: this event has its own prices
lists-exceptions-title = Performances with their own prices
lists-include = Include these performances
lists-include-hint = Buyers keep paying the current prices unless you include these performances. To change only some, edit those performances instead.
lists-excluded = Buyers still pay the previous prices for the performances that you did not include.
lists-exceptions = { $count ->
    [one] { $count } performance changes as follows only if you include it.
   *[other] { $count } performances change as follows only if you include them.
}
lists-not-included = { $count ->
    [one] { $count } performance could not be included. Preview the prices to try again.
   *[other] { $count } performances could not be included. Preview the prices to try again.
}
lists-confirm = Save and apply
lists-sales-stay = Held and sold tickets keep their prices.
lists-none-affected = No existing performance will change.
lists-will-change = { $count ->
    [one] { $count } performance will change.
   *[other] { $count } performances will change.
}
lists-pending = { $count ->
    [one] { $count } performance is being updated in the background. This finishes by itself.
   *[other] { $count } performances are being updated in the background. This finishes by itself.
}
lists-blocked = { $count ->
    [one] { $count } performance cannot be updated and keeps its current terms.
   *[other] { $count } performances cannot be updated and keep their current terms.
}
lists-performances = { $count ->
    [one] { $count } performance on this page
   *[other] { $count } performances on this page
}
lists-up-to-date = All performances are up to date.
lists-read-only = These terms also apply at venues that you do not manage, so you cannot change them.
lists-review = Show the current status
lists-updates = Status of price changes
lists-resume = Update now
lists-not-applied = These performances keep their current terms.
lists-no-price-left = They would otherwise have no price.
lists-partial = The list below continues on the next page.
lists-back = Back to price lists
lists-not-sold = not sold
lists-becomes-hidden = { $name }: public → needs a code
lists-becomes-public = { $name }: needs a code → public
lists-fault-name = Another price list has this name.
lists-fault-time = Enter two different times.
lists-fault-sales = A performance with sales keeps its currency and its default ticket type.
lists-other-prices = Some performances: { $prices }
lists-prefill-hint = These are the performances’ current prices. If you edit the table, all its prices become the event’s own.
