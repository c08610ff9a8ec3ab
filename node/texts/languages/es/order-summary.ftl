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
purchase-title = Resumen de la compra
purchase-current = Entradas actuales
purchase-money-in = Pago
purchase-money-out = Devolución o anulación
purchase-online = En línea
purchase-by-transfer = Por transferencia
purchase-by-transfer-or-till = Por transferencia o en taquilla
purchase-elsewhere = En la tienda anterior
purchase-net-paid = Total pagado
purchase-unpaid = Pendiente de pago
purchase-owed = Pendiente de devolución
