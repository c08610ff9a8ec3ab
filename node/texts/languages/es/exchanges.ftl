# Exchanges: the pages, the e-mail, the order history and errors.

email-exchanged = Sus entradas se han cambiado: { $title }
email-exchanged-words = Estas entradas sustituyen a entradas de la reserva { $number }. Las entradas cambiadas ya no son válidas.
email-exchange-paid = Ha pagado una diferencia de { $amount }.
email-exchange-retained = El vendedor retiene { $amount } según la política de reembolso.
email-exchange-even = No ha tenido que pagar nada más.
email-exchange-failed = Sus entradas no se han cambiado. Este pago no ha modificado su reserva anterior.

exchange-email-kind = Entradas cambiadas
exchange-history-for = Se cambiaron entradas por la reserva { $number }.
exchange-history-from = Estas entradas sustituyen a entradas de la reserva { $number }.
exchange-history-refund = Se devuelven { $amount } del pago de la reserva { $number }.
webhook-booking-exchanged = Entradas cambiadas

problem-exchange-not-allowed = Estas entradas no se pueden cambiar en línea
problem-exchange-not-allowed-words = Póngase en contacto con el organizador.
problem-exchange-ticket-count = El número de entradas no coincide
problem-exchange-ticket-count-words = Elija una entrada nueva por cada una que cambie.
problem-exchange-other-performance = No se puede cambiar a esta función
problem-exchange-other-performance-words = Elija una función del mismo organizador en el mismo recinto.
problem-exchange-outdated = Sus entradas se han modificado entretanto
problem-exchange-outdated-words = No se ha cambiado ni cobrado nada. Abra su reserva y empiece de nuevo.
problem-payment-method-required = Se necesita una forma de pago
problem-payment-method-required-words = Elija cómo quiere pagar.

exchange-title = Cambiar entradas
exchange-unavailable = Estas entradas no se pueden cambiar en este momento.
exchange-which-tickets = Entradas que se cambian
exchange-which-date = Fecha de las entradas nuevas
exchange-which-time = Nueva hora el { $day }
exchange-other-events = Elegir otro evento
exchange-current-date = Fecha actual
exchange-waive = No cobrar la diferencia si las entradas nuevas cuestan más
exchange-use-map = Elegir asientos y tipos de entrada
exchange-choose-types = Elegir tipos de entrada
exchange-choose-tickets = { $count ->
    [one] Elija una entrada nueva para el cambio.
   *[other] Elija { $count } entradas nuevas para el cambio.
}
exchange-hint = Verá la diferencia de precio antes de confirmar. Las entradas actuales siguen siendo válidas hasta que se complete el cambio.
exchange-choose-seats = { $count ->
        [one] Elija un asiento nuevo para el cambio.
       *[other] Elija { $count } asientos nuevos para el cambio.
    }
exchange-change-choice = Modificar las entradas o la fecha
exchange-review = Revisar el cambio
exchange-old = Entradas actuales
exchange-new = Entradas nuevas
exchange-new-total = Total de la reserva nueva
exchange-credit = Saldo de las entradas actuales
exchange-add-on-ends = Se cancela porque la nueva función no lo ofrece: { $name }
exchange-retained = Retenido según la política de reembolso
exchange-you-pay = Usted paga { $amount }
exchange-buyer-pays = El comprador paga { $amount }
exchange-we-refund = Reembolsamos { $amount }
exchange-refund-gateway = El reembolso va al método de pago original del comprador.
exchange-refund-reason = Diferencia de precio de un cambio
exchange-no-difference = Sin diferencia
exchange-confirm = Confirmar el cambio
exchange-terms = Las entradas actuales siguen siendo válidas hasta que se complete el cambio. Dentro de una función, las condiciones de reembolso no cambian. Las entradas de otra función tienen el plazo de cancelación más temprano y el porcentaje de reembolso más bajo de las dos reservas.
exchange-terms-free = Las entradas actuales siguen siendo válidas hasta que se complete el cambio. Las entradas de pago tienen el más temprano de dos plazos de cancelación: el suyo actual y el habitual de su función.
exchange-complete = Sus entradas se han cambiado
exchange-complete-sign-in = Inicie sesión para ver sus entradas nuevas
exchange-complete-guest = Para ver sus entradas nuevas, abra el enlace de nuestro correo o de la página de su reserva anterior.
exchange-payment-link = Enlace de pago
exchange-payment-link-hint = Envíe este enlace solo al comprador, porque muestra los datos de su reserva. Las entradas se cambian cuando el comprador haya pagado. El enlace solo funciona mientras las entradas nuevas estén reservadas. También puede hacer el cambio en la taquilla o renunciar a la diferencia.
exchange-extend = Reservar hasta 24 horas
exchange-held-until = Las entradas nuevas están reservadas hasta el { $when }.
exchange-status = Cambiada
exchange-failed = Sus entradas no se han cambiado
exchange-failed-words = Las entradas se modificaron o las entradas nuevas se ocuparon antes de que llegara su pago. Este pago se reembolsa por completo.
exchange-headline = Reserva cambiada
exchange-paid-by-credit = Pagado con entradas cambiadas
exchange-credit-from = Pagado con saldo de la reserva { $number }
exchange-credit-to = Saldo transferido a la reserva { $number }
exchange-item-for = Se cambiaron entradas por otras para { $item }.
exchange-item-from = Estas entradas sustituyen a sus entradas para { $item }.
exchange-item-credit = Importe aplicado a las entradas nuevas
exchange-item-show = Ver esas entradas
exchange-open-new = Abrir la reserva nueva
exchange-open-old = Abrir la reserva anterior
art-exchange = ¿Puedo cambiar la fecha o los asientos?
art-exchange-how = Sí, si el organizador lo permite y no ha vencido el plazo de cancelación. Abra [su reserva] y seleccione «Cambiar entradas». Elija las entradas, una fecha del mismo evento en el mismo recinto y los asientos nuevos.
art-exchange-price = Otros asientos de la misma función y categoría de precio no cuestan nada si mantiene el tipo de entrada. Si las entradas nuevas cuestan más, solo paga la diferencia. Si cuestan menos, la diferencia se devuelve según la [política de reembolso]. Verá el importe antes de confirmar, y sus entradas siguen siendo válidas hasta que se complete el cambio.
art-exchange-limits = No puede cambiar en línea entradas escaneadas, transferidas o compradas en taquilla. Si su reserva no ofrece el cambio, [escríbanos].

# Moving a subscriber to other seats.
seat-move-title = Trasladar a otras butacas
seat-move-which = Butacas que se dejan
seat-move-dates = { $count ->
    [one] Una fecha restante
   *[other] { $count } fechas restantes
}
seat-move-hint = No se cobra ni se reembolsa nada, y la renovación conserva las nuevas butacas. Una temporada ya renovada se traslada por separado. Las entradas usadas, transferidas o cambiadas por otra función no se modifican.
seat-move-choose = Elegir las nuevas butacas
seat-move-pick = { $count ->
    [one] Elija una butaca nueva. Las butacas ofrecidas están libres en todas las fechas restantes.
   *[other] Elija { $count } butacas nuevas. Las butacas ofrecidas están libres en todas las fechas restantes.
}
seat-move-confirm = Trasladar a estas butacas
seat-move-nothing = Esta reserva no tiene entradas de abono que se puedan trasladar.
seat-move-notice = Se le ha trasladado de butaca. Para estas butacas, muestre los códigos de esta página.
seat-move-same = El abono ya tiene estas butacas.
seat-move-count = { $count ->
    [one] Tras el traslado, el abono debe tener exactamente una butaca.
   *[other] Tras el traslado, el abono debe tener { $count } butacas distintas.
}
seat-move-unavailable = { $seat } no está disponible para { $date }.
seat-move-other-hall = { $date } usa otra sala u otro plano. Cambie las entradas fecha por fecha.
seat-move-blocked = Las entradas de { $date } no se pueden cambiar: { $reason }.
problem-seat-move-impossible = El abono no se ha trasladado
problem-seat-move-impossible-words = No se ha modificado ninguna entrada.
email-seat-move = Sus nuevas butacas: { $title }
email-seat-move-words = Le hemos trasladado a otras butacas sin coste. Cada una de estas entradas tiene su propio código. Sus entradas anteriores y el código de su abono ya no valen para las butacas que ha dejado.
