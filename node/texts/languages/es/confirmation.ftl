# After the purchase: the booking page, My bookings and the confirmation e-mail.

confirmation-thanks = Gracias por su compra
confirmation-sent-to = Hemos enviado sus entradas a { $email }.
confirmation-wrong-email = ¿Correo electrónico incorrecto?
confirmation-correct-email = Dirección correcta
confirmation-correct-hint = Sus entradas tendrán códigos nuevos y los ya enviados dejarán de funcionar. Puede hacerlo dos veces, durante la hora siguiente a la compra.
confirmation-resend = Reenviar entradas
confirmation-corrected = Hemos actualizado su correo electrónico. El enlace y los códigos anteriores ya no funcionan.
confirmation-not-corrected = No es posible cambiar aquí el correo electrónico. Escríbanos y lo cambiaremos por usted.
payment-return-title = Revise su correo electrónico
payment-return-text = Le enviaremos sus entradas por correo electrónico en cuanto se confirme el pago. Si ya ha pagado, no vuelva a pagar.
payment-return-browser = Para ver si el pago se ha realizado, vuelva al navegador o a la aplicación donde hizo el pedido.
confirmation-tickets-canceled = Su anulación está confirmada. Si hay reembolso, aparece en «Pago».
confirmation-performance-canceled = Esta función se ha cancelado
confirmation-withheld-discount = Descuento de grupo de las entradas restantes
confirmation-cancellation-fee = Gastos de anulación
confirmation-not-refunded = No se reembolsa: { $name }
confirmation-remembered = Este navegador recuerda sus reservas como invitado. En un dispositivo compartido puede quitarlas. Sus entradas y los enlaces de sus reservas siguen siendo válidos.
confirmation-forget = Olvidar las reservas en este dispositivo
confirmation-booking-missing = ¿Falta alguna reserva?
confirmation-receipt = Resumen de la compra
confirmation-receipt-pdf = Obtener el recibo o la factura en PDF
confirmation-partly-canceled = Reserva cancelada en parte: { $title }
confirmation-new-time = Nueva fecha y hora: { $when }
confirmation-help-wrong-email = ¿Escribió mal su correo al comprar como invitado? Durante la primera hora, abra la reserva desde [Mis reservas] en el navegador con el que compró y corríjalo. Después, escríbanos.
