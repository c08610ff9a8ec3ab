# The capacity and the withheld tickets of general admission areas.

capacity-withheld = Withheld tickets
capacity-withheld-hint = They are not on sale. Complimentary tickets take them first, and return them if canceled.
capacity-release = Put complimentary tickets on sale if they are canceled
capacity-own-hint = For this performance only. The hall’s default does not change.
capacity-back = Back
capacity-counts = Sold: { $sold } · Held: { $held } · Available: { $free }
capacity-saved = The capacity was saved.
capacity-no-areas = This hall has no general admission area.
capacity-area = Area
capacity-bulk = Change capacity
capacity-select-some = Select at least one scheduled performance with general admission on the event’s page.
capacity-hall-hint = The default for new performances. Existing performances keep their capacity.
capacity-hall-areas = New performances get these capacities: { $areas }. Existing performances keep theirs.
capacity-hall-apply = { $count ->
    [one] Also apply to the upcoming performance
   *[other] Also apply to all { $count } upcoming performances
}
capacity-hall-apply-hint = This replaces any capacity that was set for a single performance.
capacity-hall-apply-events = It affects these events: { $events }. To change only one event, use “Change capacity” on its page.
capacity-hall-saved = New performances get the hall’s capacity. Existing performances keep theirs.
capacity-fault-taken = Enter at least { $taken }, the number of tickets that are sold or held for { $when }.
capacity-fault-withheld = Withhold at most { $max }, the number of tickets that would be left for { $when }.
capacity-fault-area = The performances do not have this general admission area.
capacity-hall-change = Its own capacity and withheld tickets belong to the old hall. It will have the new hall’s capacity.

# Edits that affect the sale of a package.

package-impact-title = This change affects a package
package-impact-stops = Nobody could buy “{ $name }” any more.
package-impact-prices = “{ $name }” could no longer be bought at some of its prices.
package-impact-performance = “{ $name }” would lose a performance.
package-impact-words = Nothing has been saved yet. A package needs its currency and a single-ticket price for each of its ticket types. The performances of a series must also share one version of a seat map.
package-impact-confirm = Make the change anyway
package-impact-discard = Discard the change
package-unsellable-maps = Cannot be sold: its performances use different seat map versions
package-unsellable-prices = Cannot be sold: a performance lacks its ticket types or currency
