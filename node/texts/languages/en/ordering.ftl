# Checkout and tickets. The wording of order-and-pay is prescribed by Directive 2011/83/EU, article 8(2).

order-and-pay = Order with obligation to pay · { $amount }
fees-included = Includes all fees.
types-can-differ = You can change it for each seat afterwards.
venue-on-map = Map
printed-table = Table
printed-chair = Seat
time-at-venue = local time
