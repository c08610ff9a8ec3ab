# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Pago en disputa: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = Un comprador dijo a su banco que un pago de { $amount } no es correcto. El banco ha retirado el dinero hasta que decida.
letter-disputed-answer = Usted puede oponerse: quien se ocupa de los pagos responde al banco en la pasarela de pago, que indica hasta cuándo.
letter-dispute-won = Disputa resuelta a su favor: { $title }
letter-dispute-won-words = El banco concluyó que el pago de { $amount } es correcto.
letter-dispute-lost = Disputa resuelta a favor del comprador: { $title }
letter-dispute-lost-words = El banco devolvió { $amount } al comprador.
letter-dispute-lost-unknown = El banco devolvió al comprador el importe en disputa. La pasarela de pago indica cuánto fue.
letter-dispute-tickets-blocked = Las entradas del pedido están suspendidas.
letter-dispute-tickets-valid = Las entradas del pedido vuelven a ser válidas.
letter-dispute-tickets-cancelled = El contracargo anuló las entradas del pedido y las liberó para la venta.
letter-dispute-tickets-none = El pedido no tiene entradas válidas.
email-dispute-none-canceled = El contracargo no anuló ninguna entrada.
email-dispute-some-canceled = El contracargo anuló algunas entradas y las liberó para la venta. El comprador conserva las demás.
letter-dispute-refunds-held = Hay devoluciones por { $amount } a la espera de la decisión del banco.
letter-dispute-refunds-sent = Aparte de la disputa, se han devuelto o se están devolviendo { $amount } al comprador.
letter-dispute-refunds-failed = Hay devoluciones por { $amount } que fallaron y se siguen debiendo.
letter-dispute-refunds-dropped = Las devoluciones sin enviar se compensaron con el dinero que recuperó el comprador.
letter-dispute-overpaid = En total, el comprador recupera { $amount } más de lo que pagó.
email-dispute-remainder = Aún tiene { $amount } de las entradas anuladas. Puede devolver o conservar el importe desde el pedido.
email-dispute-unpaid = El comprador le debe ahora { $amount }. Registre un pago en el pedido o dé de baja el importe.
letter-alert-failed = Una devolución ha fallado: { $title }
letter-alert-failed-words = La pasarela de pago no pudo devolver { $amount }, así que usted se los sigue debiendo al comprador. En la página del pedido puede reintentar la devolución, anotar que la pagó por otra vía o darla de baja.
letter-alert-still-valid = Devolución total con entradas aún válidas: { $title }
letter-alert-still-valid-words = Tras una devolución en el panel de la pasarela de pago, el comprador recupera el pago completo de { $amount }. Las entradas siguen siendo válidas. Si no es lo previsto, anúlelas en la página del pedido; nada se devuelve dos veces.
letter-see-order = Ver el pedido
letter-organizer-foot = Recibe este correo porque el evento es suyo.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Se preguntó { $count ->
    [one] { $count } vez
   *[other] { $count } veces
} por el pago a la pasarela. Su última respuesta: { $said }
org-history-asked-refund = Se preguntó { $count ->
    [one] { $count } vez
   *[other] { $count } veces
} por una devolución a la pasarela. Su última respuesta: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = La pasarela de pago avisó por sí misma del pago: { $said }
org-history-told-refund = La pasarela de pago avisó por sí misma de una devolución: { $said }
