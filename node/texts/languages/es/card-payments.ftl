problem-gift-card-unknown = Esta tarjeta no es válida aquí
problem-gift-card-unknown-words = Compruebe el código y, si lo tiene, el PIN. Una tarjeta solo vale en el recinto que la emitió.
problem-gift-card-pin = Este código está incompleto o necesita un PIN
problem-gift-card-pin-words = Compruebe el código. Si está completo, introduzca también el PIN o use la tarjeta en taquilla.
problem-gift-card-empty = Esta tarjeta está agotada
problem-gift-card-empty-words = No le queda saldo, o el resto está reservado para un pago sin terminar.
problem-gift-card-expired = Esta tarjeta ha caducado
problem-gift-card-expired-words = Use otra tarjeta u otra forma de pago.
problem-gift-card-blocked = Esta tarjeta está bloqueada
problem-gift-card-blocked-words = El vendedor puede indicarle el motivo. Mientras tanto, use otra tarjeta u otra forma de pago.
problem-gift-card-not-applicable = Esta tarjeta no sirve para este pedido
problem-gift-card-not-applicable-words = Una tarjeta paga entradas de su vendedor y en su moneda. No sirve para comprar otra tarjeta.
problem-pass-limit = Este bono ha alcanzado su límite para esta función
problem-pass-limit-words = Pague de otra forma o elija otra función.
problem-too-many-gift-cards = Demasiadas tarjetas
problem-too-many-gift-cards-words = Un pedido admite hasta cinco tarjetas regalo o bonos.
problem-gift-card-guesses = Demasiados códigos o PIN incorrectos
problem-gift-card-guesses-words = Compruebe el código y vuelva a intentarlo más tarde, o use la tarjeta en taquilla.
problem-gift-card-pending = Esta tarjeta aún no es válida
problem-gift-card-pending-words = Funcionará en cuanto se confirme su pago.
cards-gift-card = Tarjeta regalo …{ $suffix }
cards-credit = Saldo a favor …{ $suffix }
cards-pass = Bono …{ $suffix }
cards-code = Código de la tarjeta regalo o del bono
cards-pin = PIN, si la tarjeta lo tiene
cards-check = Consultar el saldo
cards-check-lead = Para tarjetas regalo, saldos a favor y bonos de { $venue }.
cards-choose-tickets = Elegir entradas
cards-left = Restante
cards-reserved = Un pago sin terminar ha reservado otros { $amount }.
cards-valid-until = Válida hasta: { $date }.
cards-no-expiry = No caduca.
cards-only-at = Solo vale en { $venue }.
cards-covers = Una visita cubre una entrada de hasta { $amount }. El resto es un suplemento.
cards-visits = { $count ->
    [one] { $count } visita
   *[other] { $count } visitas
}
cards-per-performance = Entradas por función: hasta { $count }.
cards-status-active = Válida
cards-status-empty = Agotada
cards-status-pending = Pago pendiente
cards-status-expired = Caducada
cards-status-blocked = Bloqueada
cards-status-frozen = Pago en disputa
cards-status-canceled = Cancelada
cards-refund-visits = { $count ->
    [one] { $count } visita vuelve al bono …{ $suffix }.
   *[other] { $count } visitas vuelven al bono …{ $suffix }.
}
cards-refund-amount = Se devuelven { $amount } a la tarjeta regalo …{ $suffix }.
cards-as-credit = Como saldo a favor
cards-have = Pagar con tarjeta regalo o bono
cards-have-another = Añadir otra tarjeta regalo o bono
cards-use = Canjear
cards-remove = Quitar
cards-rest = Queda por pagar
cards-left-after = Después quedará: { $left }
cards-waived = El resto de { $amount } es demasiado pequeño para un pago en línea. Ya se ha restado del total como descuento.
cards-repriced = Una entrada pagada con bono cuenta por el valor de una visita, más el posible suplemento.
cards-order-button = Comprar y pagar con tarjeta regalo o bono
cards-paid = { $amount } pagados con tarjeta regalo o bono
cards-credit-given = Tiene { $amount } de saldo a favor en { $venue }.
cards-credit-code = Use el código { $code } como una tarjeta regalo, en línea o en taquilla.
invoicing-tender-gift-card = Tarjeta regalo o bono
cards-exchange-paid = De ese importe, { $amount } proceden de una tarjeta regalo.
cards-paid-of = Del pago de { $total } de esta compra, { $amount } se abonaron con tarjetas regalo o bonos.
