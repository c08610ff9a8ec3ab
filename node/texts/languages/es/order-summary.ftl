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
purchase-reversal = Pago registrado por error
purchase-returned = Devuelto al vendedor
purchase-online = En línea
purchase-by-transfer = Por transferencia
purchase-at-till = En taquilla
purchase-elsewhere = En la tienda anterior
purchase-net-paid = Total pagado
purchase-unpaid = Pendiente de pago
purchase-owed = Pendiente de devolución
purchase-invoice-reduced = Descontado de la factura
purchase-original-order = Pedido original
purchase-adjustment = Otros ajustes
