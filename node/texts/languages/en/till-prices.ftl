counter-split = In cash and by card at the box office
slip-discount = Discount
slip-net = Net at { $rate }%
slip-tax = Included tax at { $rate }%
slip-untaxed = Not taxed
slip-without-lines = Tax not recorded
slip-rounding = Cash rounding
