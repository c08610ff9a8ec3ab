counter-split = En efectivo y con tarjeta en taquilla
slip-discount = Descuento
slip-net = Base imponible al { $rate } %
slip-tax = Impuesto incluido al { $rate } %
slip-untaxed = Sin impuesto
slip-without-lines = Impuesto no registrado
slip-rounding = Redondeo de efectivo
