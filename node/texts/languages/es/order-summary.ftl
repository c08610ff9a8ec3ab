# The breakdown of a total, at checkout and on the booking page.
summary-tickets = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas
}
summary-discount = Descuento
summary-named-discount = Descuento: { $name }
summary-donation = Donación: { $name }
summary-fee = Incluye { $name }
summary-tax = Incluye { $rate } % de impuestos
