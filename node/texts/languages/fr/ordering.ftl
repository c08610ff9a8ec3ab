order-and-pay = Commander et payer · { $amount }
fees-included = Tous frais compris.
types-can-differ = Vous pourrez ensuite le modifier pour chaque place.
venue-on-map = Plan
printed-table = Table
printed-chair = Place
time-at-venue = heure locale
