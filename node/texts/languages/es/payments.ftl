# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Pago en disputa: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = Un comprador dijo a su banco que un pago de { $amount } no es correcto. El banco ha retirado el dinero hasta que decida. Hasta entonces, las entradas de la reserva no dan acceso.
letter-disputed-answer = Usted puede oponerse: quien se ocupa de los pagos responde al banco en la pasarela de pago, que indica hasta cuándo.
letter-dispute-won = Disputa resuelta a su favor: { $title }
letter-dispute-won-words = El banco concluyó que el pago de { $amount } es correcto. El dinero se queda con usted y las entradas vuelven a dar acceso.
letter-dispute-lost = Disputa resuelta a favor del comprador: { $title }
letter-dispute-lost-words = El banco devolvió { $amount } al comprador. Las entradas ya no dan acceso.
letter-see-order = Ver el pedido
letter-organizer-foot = Recibe este correo porque el evento es suyo.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Se preguntó { $count } veces por el pago a la pasarela. Su última respuesta: { $said }
org-history-asked-refund = Se preguntó { $count } veces por una devolución a la pasarela. Su última respuesta: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = La pasarela de pago avisó por sí misma del pago: { $said }
org-history-told-refund = La pasarela de pago avisó por sí misma de una devolución: { $said }
