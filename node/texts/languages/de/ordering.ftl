order-and-pay = Zahlungspflichtig bestellen · { $amount }
fees-included = Inklusive aller Gebühren.
types-can-differ = Sie können ihn danach für jeden Platz ändern.
venue-on-map = Anfahrt
printed-table = Tisch
printed-chair = Platz
time-at-venue = Ortszeit
