checkout = Pago
kept-for = Tiempo restante: [4:05]. Sus entradas están reservadas hasta las { $until }.
more-time = Añadir { $time }
choose-other-seats = Elegir otras butacas
choose-other-tickets = Elegir otras entradas
where-tickets-go = Sus datos
email-hint-buyer = Le enviaremos las entradas a esta dirección.
buying-as-guest = Está comprando como invitado. [Inicie sesión] para tener las entradas en su cuenta.
how-you-pay = Cómo pagar
test-gateway = Esta es la pasarela de pruebas: no se mueve dinero real. Cada tarjeta muestra una forma en que puede ir un pago.
pay-elsewhere = Pagará en la página siguiente, con nuestro proveedor de pagos.
booking-now = Reservando…
paying-now = Pagando…
book-now = Reservar ahora
pay-amount = Pagar { $amount }
total = Total
seat-words = { $section }, fila { $row }, butaca { $seat }
no-refund = Las entradas no se pueden devolver. Si se cancela la función, recibirá el importe íntegro.
refund-until = Puede cancelar hasta el { $until } y recuperar el { $share } del precio. Si se cancela la función, recibirá el importe íntegro.
free-cancel-until = Si no puede asistir, cancele antes del { $until } para que otra persona pueda venir.
free-cancel-over = El plazo para cancelar estas entradas ha terminado.
free-tickets-canceled = Su cancelación está confirmada. Gracias por avisarnos.
refund-after-move = Si no puede asistir, cancele hasta el { $until } y recuperará todo el importe.
moved-from = La función, prevista para el { $before }, ha cambiado de fecha. Sus entradas siguen siendo válidas.
# Lo que quien compró puede decir de un nuevo comienzo: en la página de la reserva y en el correo.
will-come = Conservar mis entradas
cannot-come = Solicitar el reembolso
comes-noted = Gracias por confirmar su asistencia.

card-ok = Tarjeta que funciona
card-ok-hint = Se paga al instante.
card-two-step = Tarjeta que pide confirmación
card-two-step-hint = La página de su banco le pide que apruebe.
card-declined = Tarjeta rechazada
card-declined-hint = Puede probar con otra.
card-slow = Tarjeta lenta
card-slow-hint = Tarda unos segundos.
card-late = Tarjeta muy tardía
card-late-hint = Se paga cuando la reserva ya ha vencido.
card-twice = Tarjeta que avisa dos veces
card-twice-hint = Solo se le cobra una vez.
card-lost = Tarjeta cuyo aviso se pierde
card-lost-hint = El servidor pregunta por sí mismo a la pasarela.

concession-adult = Adulto
concession-child = Infantil
concession-infant = Bebé
concession-student = Estudiante
concession-senior = Mayores
concession-senior-citizen = Mayores
concession-reduced = Reducida
concession-standard = General

booking-of = Reserva: { $title }
your-tickets = Sus entradas
one-more-step = Un paso más
paying = Pagando
still-waiting = Seguimos esperando su pago
not-paid = Sin pagar
seats-were-gone = Lo sentimos, sus entradas ya no están disponibles
cancelled-booking = Reserva cancelada
order-awaiting-payment = Pendiente de pago
order-lapsed = Pago retrasado
order-booked = Reservado
order-declined = Pago fallido
order-unfulfilled = Reembolsado
order-cancelled = Cancelada
payment-free = Nada que pagar
payment-pending = En curso
payment-action-required = Pendiente de confirmación
payment-captured = Pagado en línea
payment-transferred = Pagado por transferencia bancaria
payment-imported = Pagado en la tienda de entradas anterior
payment-invoiced = Con factura
payment-invoice-open = Factura pendiente de pago
payment-invoice-open-words = Quedan { $amount } por pagar. Si ya ha pagado, el organizador aún no ha registrado el pago.
choose-seats-again = Volver a elegir entradas
go-to-your-bank = Continuar con el pago
bank-asks = Complete el pago
bank-asks-words = Termínelo en la página del banco o del proveedor de pagos; después vuelve aquí. Sus entradas siguen reservadas mientras tanto.
payment-under-way = Su pago está en curso
payment-under-way-words = Sus entradas están reservadas. Puede cerrar esta página: aparecerán aquí.
payment-takes-long = Su pago tarda más que la reserva
payment-takes-long-words = Cuando llegue, tendrá las mismas entradas si siguen libres. Si no, el dinero se le devolverá automáticamente.
payment-declined = El pago no se ha completado
payment-declined-words = { $said } No se ha cobrado nada.
payment-reordered-words = No se ha cobrado nada por este intento. Las mismas entradas se volvieron a pedir después.
pay-again = Volver a intentar el pago
paid-too-late = Las entradas se vendieron antes de que llegara el pago
paid-too-late-words = Se le devolverá todo el dinero por la misma vía, sin que tenga que pedirlo.
changes-by-itself = Esta página se actualiza automáticamente. [Actualizar ahora]
bought-as-guest = Compró como invitado. Este navegador recuerda la reserva. En otro dispositivo, use [este enlace]. No lo comparta.
cancel-tickets = Cancelar entradas
qr-label = Código QR de esta entrada, para mostrar en la puerta
ticket-cancelled = Cancelada
ticket-blocked = Suspendida
ticket-blocked-by-dispute = El pago de esta entrada está en disputa, por lo que no se puede usar ni ceder. Póngase en contacto con quien la compró.
ticket-blocked-by-staff = El recinto ha suspendido esta entrada. Póngase en contacto con la taquilla antes de acudir.
ticket-was-used = Esta entrada se ha escaneado en la puerta y ya no se puede cancelar ni ceder.
ticket-was-transferred = Para cancelar esta entrada, póngase en contacto con el organizador. Si el evento permite cesiones, también puede pedir a quien la tiene que la devuelva a su cuenta.
payment = Pago
placed = Realizada
refund = Reembolso
refund-requested = En camino
refund-settled = Completado
refund-failed = Fallida
refund-still-owed = No se ha podido pagar su reembolso
refund-still-owed-words = Se le siguen debiendo { $amount }. El organizador lo intentará de nuevo o le pagará por otro medio.
refund-held = A la espera de su banco
refund-held-words = Ha disputado este pago, así que su reembolso de { $amount } espera la decisión de su banco. Si el banco no le devuelve el dinero, el reembolso se paga automáticamente.
refund-by-transfer = Pendiente del organizador
refund-by-transfer-words = Se le deben { $amount }. Envíe al organizador sus datos bancarios y su número de reserva.
refund-dropped = Sustituido por otra devolución
refund-not-paid = No pagado
cancelled-by-buyer = Cancelado por el comprador
cancelled-by-organizer = Cancelado por el organizador
good-to-know = Conviene saber
booking-number = Número de reserva
section = Sector
area = Zona

no-bookings-yet = Aún no hay reservas
no-bookings-hint = Cuando compre entradas, aparecerán aquí.
bookings-unavailable = Algunas de sus reservas no se pueden mostrar ahora porque su recinto está sin conexión. No se ven afectadas. Vuelva a intentarlo más tarde.
bookings-outdated = Un recinto está sin conexión, así que pueden faltar los últimos cambios de sus reservas en él.
older-bookings = Reservas anteriores
sign-in-for-bookings = Inicie sesión para ver sus reservas
guest-bookings-hint = ¿Compró como invitado? Su reserva está en la dirección que vio después de pagar y en el historial de este navegador.

cancel-question = { $count ->
    [one] ¿Quiere cancelar { $count } entrada?
   *[other] ¿Quiere cancelar { $count } entradas?
}
cancel-count = { $count ->
    [one] Cancelar { $count } entrada
   *[other] Cancelar { $count } entradas
}
cancelling-now = Cancelando…
paid-amount = pagado: { $price }
you-get-back = Usted recupera
cancel-refund-method = El reembolso se abona al medio de pago con el que se pagó la reserva.
cancel-warning = El reembolso se abona al medio de pago con el que se pagó la reserva. Las entradas vuelven a la venta de inmediato, así que esto no se puede deshacer.
cancel-warning-disputed = El pago está en disputa, así que el reembolso espera la decisión del banco. Las entradas vuelven a la venta de inmediato, por lo que no se puede deshacer.
cancel-warning-invoice = Primero se reduce la parte pendiente de la factura y el organizador devuelve el resto. Las entradas vuelven a la venta de inmediato, por lo que no se puede deshacer.
cancel-final = Las entradas vuelven a la venta de inmediato, así que no se puede deshacer.
cancel-part-bank-transfer = El organizador paga { $amount } por transferencia.
cancel-part-box-office = Puede recoger { $amount } en la taquilla.
cancel-part-disputed = { $amount } quedan a la espera de la decisión del banco.
cancel-part-gateway = Se devuelven { $amount } al medio de pago con el que se pagó la reserva.
keep-them = Conservarlas
keep-all = Conservar todas
which-tickets = ¿Qué entradas?
cancel-line = { $kind }, pagado: { $price }, recupera: { $refund }
cancel-with-last-ticket = { $name } (se devuelve con la última entrada)
booking-inherited-extras = También forma parte de esta compra
see-what-comes-back = Ver cuánto recupera

# Quién vende.
sold-by = Vendido por { $seller }. Se aplican sus [condiciones].
seller = Vendedor
terms = Condiciones
privacy = Privacidad
imprint = Aviso legal
seller-unknown = El operador aún no ha facilitado los datos del vendedor.
ask-seller = Preguntas: [dirección]

# Un pago que su comprador disputa.
payment-disputed = Este pago está en disputa
payment-disputed-words = Los códigos de las entradas no se muestran hasta que el banco decida. Si fue un error, pida a su banco que retire la disputa.
payment-charged-back = Su banco le devolvió el dinero
payment-charged-back-words = Estas entradas ya no son válidas.
payment-charged-back-unpaid = Las entradas restantes quedan suspendidas hasta que se resuelva el pago. Póngase en contacto con el organizador.
payment-charged-back-some = Su banco le ha devuelto parte de lo pagado, así que algunas entradas quedan anuladas. Las demás siguen siendo válidas.
dispute-open = En disputa
dispute-won = Disputa cerrada
dispute-lost = Devuelto por el banco

past-bookings = Pasadas y canceladas
