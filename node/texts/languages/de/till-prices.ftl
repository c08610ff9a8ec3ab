counter-split = Bar und mit Karte an der Kasse
slip-discount = Rabatt
slip-net = Netto zu { $rate } %
slip-tax = Enthaltene Steuer zu { $rate } %
slip-untaxed = Ohne Steuer
slip-without-lines = Steuer nicht erfasst
slip-rounding = Barrundung
