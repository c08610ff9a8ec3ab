# A package whose dates have no seats. Each text replaces one about season tickets.

pass-name = Pass
pass-names = Passes
pass-series-summary = { $count ->
    [one] Admission on { $count } remaining date
   *[other] Admission on { $count } dates
}
pass-dates = Dates
pass-price-series = Per person, for all dates.
pass-price-remaining = Per person. You pay only for the remaining dates.
pass-price-choice = { $count ->
    [one] Per person, for { $count } event. Add more at the same rate.
   *[other] Per person, for { $count } events. Add more at the same rate.
}
pass-choose = Choose passes
pass-quantity-note = Each pass admits one person on every date. Prices are for the whole pass.
pass-step = Date { $nth } of { $max }. Your tickets are held once you have chosen them all. Prices here are averages; the checkout divides the total in proportion to the single prices.
pass-terms = These tickets are non-refundable. A date can be exchanged only if the same event has a date that your pass does not include, and only from the start of single ticket sales until the date’s deadline. If a date is canceled, you get its share of the price back.
pass-exchange-note = You keep the price of your pass, and can choose a date that it does not include yet. A more expensive ticket costs the difference, and a cheaper one is not refunded. At the door, show the new tickets.
pass-code = This code admits once on each date of the pass.
pass-code-except = This code admits once on each date of the pass, except: { $items }.
pass-code-terms = It does not cover a ticket that is transferred or exchanged, or a date that is added later. Do not share it.
pass-use-code = At the door, show the code of your pass above.
pass-email = Your pass: { $name }
pass-added-words = This date was added to your pass. Its tickets have their own codes.
pass-new = New pass
pass-empty = No passes yet
pass-empty-words = Schedule your dates, then sell several of them together at one price.
pass-holders = Pass holders
pass-kind-series = All selected dates
pass-dates-hint = Select the dates of the pass, or all dates that buyers can choose from.
pass-price = Price of one pass
pass-delete = Delete pass
pass-delete-words = This is possible only while nobody has the pass.
pass-date-added = Passes that are already sold do not include the added dates. You can give or sell them to each holder on the next page.
pass-renewals-source = Offer a renewal to the holders of
pass-renewals-hint = Saving sends no e-mail yet.
pass-no-holders = No pass holders found.
pass-without-ticket = { $count ->
    [one] This date was added to the pass. { $count } holder has no ticket yet.
   *[other] This date was added to the pass. { $count } holders have no ticket yet.
}
pass-give-all-words = The holders get complimentary tickets, up to 200 at a time. If some remain, choose this again.
