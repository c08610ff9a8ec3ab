# Lo que se escribe a la gente por correo.

# $title: del evento, aquí y abajo.
letter-booked = Sus entradas: { $title }
letter-booked-words = Sus entradas van adjuntas en PDF y también puede abrirlas con el enlace de abajo. Muéstrelas en la puerta, en el móvil o en papel.
letter-unfulfilled = Sin entradas: { $title }
letter-unfulfilled-words = No pudimos darle las entradas que pagó. Se le devuelve todo el dinero; no tiene que hacer nada.
letter-unpaid = Pago fallido: { $title }
letter-unpaid-words = Su pago no se completó, así que no tiene entradas. Lo que su banco haya reservado para él vuelve a quedar libre por sí solo.
letter-cancelled = Entradas anuladas: { $title }
# $places: sections, rows and seats.
letter-kept = Conserva: { $places }.
email-canceled-seats = Entradas canceladas: { $places }.
email-your-seats = Sus entradas:
email-seats-on-date = Entradas en esta fecha:
email-seat-transferred = { $seat } (entrada transferida)
email-other-dates = { $count ->
    [one] Sus entradas para la otra fecha siguen siendo válidas.
   *[other] Sus entradas para las otras { $count } fechas siguen siendo válidas.
}
email-remaining-canceled = Se han cancelado sus entradas para las siguientes fechas.
email-subscription-ended = Su abono ha finalizado, por lo que no le reservamos los asientos para la próxima temporada.
email-invoice-credited = Su factura se reduce en { $amount }.
email-invoice-due = Importe pendiente: { $amount }
email-invoice-due-for = Importe pendiente de la factura de { $item }: { $amount }
email-exchanged-from = Estas entradas sustituyen a las de { $performance }. Las entradas cambiadas ya no son válidas.
email-exchanged-codes = Para esta fecha, use los códigos de este correo.
email-greeting = Hola, { $name }:
email-greeting-unnamed = Hola:
email-total-before-fee = Total sin la tarifa del pedido
letter-off = Cancelado: { $title }
# $reason: en palabras del organizador.
letter-off-words = El organizador dice: { $reason }
letter-refunded = Devolución: { $title }
# $amount: con su moneda.
letter-refund-words = Se le devuelven { $amount } por la misma vía por la que pagó. Su banco puede tardar unos días.
email-refund-sum = La devolución asciende en total a { $amount }.
email-donation-refunded = También se devuelve su donación ({ $name }): { $amount }. El justificante fiscal de la donación ya no es válido para este importe.
email-refund-source = De su pago de la reserva { $number }:
letter-refund-held = Se le deben { $amount }. La devolución espera a que su banco resuelva la disputa sobre este pago. Si el banco le devuelve el dinero, no lo enviamos otra vez.
letter-refund-dropped = Su devolución de { $amount } se compensa con el dinero que ya se le devolvió. Si queda un resto, aparece en su reserva.
letter-refund-transfer = Se le deben { $amount }. El organizador los pagará por transferencia bancaria. Indique a la taquilla sus datos bancarios y su número de reserva.
letter-refund-invoice-unknown = Se abonan { $amount } a esta reserva. Si aún no ha pagado, su factura se reduce en ese importe y no hay devolución. Si ya pagó y no ha recuperado el dinero, diríjase a la taquilla o al distribuidor.
letter-refund-paid-otherwise = El organizador le ha pagado { $amount } por otra vía, por ejemplo por transferencia. Si el dinero no llega, póngase en contacto con nosotros.
letter-refund-sent = Devolución enviada: { $title }
letter-refund-failed = Su devolución ha fallado: { $title }
letter-refund-failed-words = No pudimos devolver { $amount } a su medio de pago.
letter-refund-still-owed = El dinero se le sigue debiendo. El organizador lo enviará de nuevo o acordará con usted otra forma de pago.
letter-invoice-reduced = Su factura se reduce en el precio de las entradas anuladas. Quedan por pagar { $amount }.
letter-invoice-cleared = Su factura se reduce en el precio de las entradas anuladas. No queda nada por pagar ni corresponde devolución por ellas.
letter-charged-back = Anulado por contracargo: { $title }
letter-charged-back-words = Su banco ha revertido un pago, así que quedan anuladas las entradas sin usar que se pagaron con ese dinero.
email-dismissed = Revise su reserva { $number }
email-dismissed-kind = Cambios perdidos
email-dismissed-loss = Tras un fallo del sistema, tuvimos que restaurar datos anteriores. No se pudo conservar esta reserva o sus últimas modificaciones, como un pago, un cambio, una cancelación o una transferencia de entradas. Las entradas que recibió con ellas ya no son válidas.
email-dismissed-advice = Abra el enlace de su primera confirmación para ver qué entradas son válidas. Si ha pagado y no tiene ni entradas ni un reembolso, póngase en contacto con el organizador e indique el número de reserva.
email-lost-payment = Su reserva { $number } se perdió y se le reembolsará
email-lost-payment-loss = Lo sentimos: por un fallo del sistema se perdió esta reserva y todo lo que compró con el mismo pago. Esas entradas y tarjetas ya no son válidas, así que le rogamos que vuelva a reservar.
email-lost-payment-refund = Le reembolsamos su pago de { $amount } en el método de pago original. Si también usó una tarjeta regalo o un bono, no se ha descontado su parte.
email-payment-link = Pague sus entradas: { $title }
email-payment-link-words = La taquilla le ha apartado estas entradas. Si no las paga a tiempo, vuelven a la venta. Plazo: { $when }
email-payment-link-action = Pagar ahora
email-payment-link-foot = Si no ha pedido estas entradas, puede ignorar este correo.
email-reservation-canceled-words = La taquilla le había apartado entradas para esta función. No se le han cobrado y ya no se pueden pagar. Si su enlace de pago incluye otras funciones, sigue sirviendo para ellas.
letter-reissued = Sus nuevas entradas: { $title }
letter-reissued-words = El banco ha anulado el contracargo, así que sus entradas vuelven a ser válidas. Tienen códigos nuevos; las copias anteriores ya no sirven.
letter-blocked = Entrada suspendida: { $title }
letter-blocked-words = El pago está en disputa en el banco del comprador. Las entradas de esta compra no dan acceso a menos que el banco confirme el pago.
letter-valid-again = Su entrada vuelve a ser válida: { $title }
letter-valid-again-words = La disputa del pago ha terminado y su entrada vuelve a ser válida. El código puede haber cambiado, así que no use una copia anterior.
letter-holder-cancelled-words = Esta entrada fue anulada. Ya no sirve para entrar; cualquier devolución va a quien la compró.
letter-holder-free-canceled = Esta entrada se ha cancelado y ya no es válida.
letter-moved = Nueva fecha: { $title }
# $before: fecha y hora.
letter-moved-words = Estaba previsto para { $before }.
letter-moved-valid = Sus entradas siguen siendo válidas.
letter-moved-scanned = Las entradas que no se han escaneado en la puerta siguen siendo válidas. Una entrada escaneada cuenta como usada y no se puede cancelar, salvo que el organizador deshaga el escaneo. El enlace de abajo muestra si sus entradas están usadas.
letter-moved-unused-terms = Para las entradas sin usar: { $terms }
notification-moved-valid = Las entradas sin usar siguen siendo válidas.
letter-venue-changed = Cambios en el recinto: { $title }
letter-venue-address = La dirección del recinto es ahora { $address }.
letter-venue-time-zone = La zona horaria del recinto ha cambiado, por lo que sus entradas anteriores pueden indicar otra hora. La función empieza: { $when }
letter-venue-changed-words = Sus entradas siguen siendo válidas.
letter-see-booking = Ver su reserva
email-resubscribe = Reactivar los correos de este organizador
email-storefront = Más eventos
letter-foot = Recibe este correo porque se indicó esta dirección en la reserva.
letter-password = Elija una contraseña nueva
letter-password-words = Hemos recibido una solicitud para restablecer su contraseña. El enlace es de un solo uso y caduca en una hora.
letter-password-foot = Si no fue usted, puede ignorar este correo: su contraseña no cambia.
letter-bookings = Sus reservas
letter-bookings-words = Estas son las reservas y entradas asociadas a su dirección. Cualquiera que tenga estos enlaces puede usar las entradas.
letter-bookings-more = Solo se muestran las más recientes. Para ver todas sus reservas, inicie sesión o cree una cuenta con esta dirección de correo.
letter-bookings-foot = Recibe este correo porque alguien buscó reservas con esta dirección.

forgotten-password = ¿Olvidó su contraseña?
forgotten-password-words = Le enviamos un enlace para elegir una nueva.
choose-password = Elegir una contraseña nueva
password-was-reset = Su contraseña se ha cambiado.
find-bookings = Encontrar sus reservas
find-bookings-words = Le enviamos enlaces a todo lo que se reservó con su dirección.
write-to-me = Enviar el correo
look-into-mail = Si conocemos esta dirección, hay un correo en camino. Mire también entre el correo no deseado.
ask-again = Pedir otro enlace

letter-address = Confirme su dirección
letter-address-sent = Le enviamos un correo con un enlace.
letter-address-words = Hay una cuenta con esta dirección. Si es suya, siga el enlace e inicie sesión. El enlace vale una semana, y una sola vez.
letter-address-foot = Si no tiene cuenta con nosotros, puede ignorar este correo.
letter-address-change = Se va a cambiar su dirección de correo
letter-address-change-words = Lo pidió alguien que tiene la sesión iniciada. Si no fue usted, conserve esta dirección y elija una contraseña nueva: así se cierran todas las sesiones. Si había confirmado esta dirección, puede hacerlo hasta una semana después del cambio.
letter-address-change-foot = Si fue usted, puede ignorar este correo.
email-password-changed = Se ha cambiado su contraseña
email-password-changed-text = Si lo ha hecho o solicitado usted, no tiene que hacer nada. Si no, elija ahora una contraseña nueva: así se cierran todas las sesiones.
letter-sign-in = Nuevo inicio de sesión en su cuenta
letter-sign-in-words = Alguien inició sesión con un dispositivo que aún no habíamos visto con su cuenta. Si no fue usted, elija una contraseña nueva: así se cierran todas las sesiones.
letter-sign-in-foot = Si fue usted, puede ignorar este correo.
