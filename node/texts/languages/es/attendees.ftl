# Names on tickets, for buyers.

attendees-title = Nombres en las entradas
attendees-ticket = Entrada { $number }
attendees-until = Puede cambiar los nombres hasta el { $until }.
attendees-final = Después del pedido, solo el organizador puede cambiar los nombres.
attendees-package = Cada nombre vale para todas las fechas.
attendees-missing = Escriba el nombre de cada asistente.
attendees-change = Cambiar los nombres
attendees-save = Guardar los nombres
attendees-back = Volver a la reserva
attendees-reprint = Los códigos siguen siendo válidos. Si imprimió o descargó una entrada, obtenga una copia nueva con el nombre nuevo.
attendees-locked = Los nombres de estas entradas no se pueden cambiar en línea. Póngase en contacto con el organizador.
attendees-no-transfers = Las entradas no se pueden ceder.
attendees-given-terms = Para cancelar esta entrada, póngase en contacto con el organizador. Cualquier reembolso va a quien la compró.
problem-name-locked = Este nombre no se puede cambiar
problem-name-locked-words = El plazo ha terminado, o la entrada se ha usado, cedido o cancelado.
problem-transfers-disabled = Esta entrada no se puede ceder
problem-transfers-disabled-words = El organizador no permite cesiones en este evento.
art-transfer-policy = Algunos eventos no permiten cesiones, y entonces su reserva no tiene ese botón. Si cada entrada lleva un nombre, elija «Cambiar los nombres» en su reserva antes del plazo del organizador.

# The back office.

attendees-staff-lead = Una entrada sin nombre muestra el de su titular. Los códigos siguen siendo válidos y no se envía ningún correo.
attendees-staff-none = Este pedido no tiene ninguna entrada a la que se pueda poner nombre.
attendees-staff-locked = Esta entrada se ha usado o ya no es válida, así que solo puede quitar el nombre.
policy-title = Nombres y cesiones
policy-names = Nombre en las entradas
policy-names-buyer = El del comprador
policy-names-each = Pedir el nombre de cada asistente
policy-names-hint = Los nombres aparecen en las entradas, en la puerta y en la exportación.
policy-deadline = Plazo para cambiar nombres (horas antes del inicio)
policy-deadline-hint = Con 0, los compradores pueden cambiarlos hasta el inicio. El personal no tiene plazo.
policy-transfers = Cesión de entradas
policy-transfers-on = Los compradores pueden ceder entradas
policy-transfers-off = Solo el personal puede ceder entradas
policy-transfers-hint = Las cesiones pendientes aún se pueden aceptar. Hasta el plazo para los nombres, un comprador también puede pasar una entrada cambiando su nombre.
