summary-tickets = { $count ->
    [0] { $count } ingressos
    [one] { $count } ingresso
   *[other] { $count } ingressos
}
summary-discount = Desconto
summary-named-discount = Desconto: { $name }
summary-donation = Doação: { $name }
summary-fee = Inclui { $name }
summary-tax = Inclui { $rate }% de imposto
purchase-reversal = Pagamento registrado por engano
purchase-returned = Devolvido ao vendedor
purchase-online = Online
purchase-by-transfer = Por transferência bancária
purchase-at-till = Na bilheteria
purchase-elsewhere = Na loja de ingressos anterior
purchase-net-paid = Total pago
purchase-unpaid = Falta pagar
purchase-owed = Falta reembolsar
purchase-invoice-reduced = Descontado da fatura
purchase-original-order = Pedido original
purchase-adjustment = Outros ajustes
