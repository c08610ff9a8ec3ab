waitlist-heading = Esperar entradas
waitlist-words = Apúntese a la lista de espera. Cuando queden libres suficientes entradas, se las reservaremos por orden de inscripción y le enviaremos un correo.
waitlist-privacy = El organizador puede ver su dirección de correo electrónico en esta lista.
waitlist-size = Número de personas
waitlist-category = Categoría de precio
waitlist-any-category = Cualquier categoría
waitlist-apart = Podemos sentarnos separados
waitlist-party-together = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas, juntas
}
waitlist-party-apart = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas, juntas o separadas
}
waitlist-inbox = Revise su correo
waitlist-inbox-words = Le hemos enviado un correo. Abra su enlace en un plazo de 24 horas para entrar en la lista de espera.
waitlist-confirm = Confirmar la inscripción
waitlist-confirm-words = Apuntarse es gratis y no le obliga a comprar.
waitlist-joined = Está en la lista de espera
waitlist-joined-words = Cuando sea su turno y haya suficientes entradas libres, se las reservaremos y le enviaremos un correo. La lista se cierra una hora antes del comienzo o al terminar la venta.
waitlist-manage = Ver o cancelar la inscripción
waitlist-leave = Salir de la lista de espera
waitlist-left = Ha salido de la lista de espera
waitlist-left-words = Si teníamos entradas reservadas para usted, pasan a las siguientes personas en espera.
waitlist-offer = Tiene entradas reservadas
waitlist-offer-words = Es su turno en la lista de espera. Puede cambiar los tipos de entrada al pagar. Si rechaza la oferta o vence el plazo, saldrá de la lista y las entradas pasarán a las siguientes personas en espera.
waitlist-total = Total: { $total }
waitlist-deadline = Reserva válida hasta: { $when }
waitlist-accept = Comprar estas entradas
waitlist-decline = Rechazar la oferta
email-waitlist-confirm = Confirme su inscripción en la lista de espera: { $title }
email-waitlist-confirm-words = Abra el enlace en un plazo de 24 horas para entrar en la lista de espera. Si no lo ha solicitado, ignore este correo.
email-waitlist-joined = Está en la lista de espera: { $title }
email-waitlist-offer = Tiene entradas reservadas: { $title }
email-waitlist-foot = Recibe este correo porque se indicó su dirección para una lista de espera. No lo reenvíe: cualquiera puede usar sus enlaces.
org-waitlist = Lista de espera
org-waitlist-notify = Avisar de las entradas disponibles
org-waitlist-offers = Reservar las entradas disponibles para quienes esperan
org-waitlist-hint = Las entradas se reservan hasta 12 horas para el primer grupo que quepa. Volver a los avisos elimina los grupos en espera.
org-waitlist-parties = Grupos en espera
org-waitlist-lead = Las entradas que quedan libres se ofrecen al primer grupo en espera que encaje.
org-waitlist-off = Este evento solo avisa de las entradas disponibles. Para reservarlas a los grupos en espera, cambie el ajuste de la lista de espera del evento.
org-waitlist-seats = Entradas solicitadas
org-waitlist-apart = Pueden sentarse separados
org-waitlist-waiting = En espera
org-waitlist-offered = Entradas reservadas hasta: { $until }
org-waitlist-notified = Personas que esperan un aviso de entradas disponibles
org-waitlist-since = En espera desde
org-waitlist-nobody = Nadie espera un aviso.
org-waitlist-more-people = Más personas
org-waitlist-unavailable = El servidor que vende esta función no puede leer esta lista.
org-waitlist-more = Más grupos
problem-waitlist-queue-first = La sala de espera tiene prioridad
problem-waitlist-queue-first-words = Las entradas que quedan libres son para quienes están en la sala de espera. Podrá apuntarse a la lista de espera cuando se agoten las entradas.
problem-waitlist-duplicate = Ya está en la lista de espera
problem-waitlist-duplicate-words = Se apuntó con otra dirección de correo electrónico o con otra variante de esta. Para cambiar su solicitud, salga antes de la lista con el enlace de nuestro correo.
problem-waitlist-closed = La lista de espera está cerrada
problem-waitlist-closed-words = Para esta función no se reservan entradas a quienes esperan.
problem-waitlist-entry-ended = Este enlace ya no es válido
problem-waitlist-entry-ended-words = El enlace o la oferta ha caducado, las entradas se compraron o se rechazaron, o la lista se ha cerrado. Mientras siga abierta, puede volver a apuntarse.
problem-waitlist-offers-pending = La lista de espera tiene prioridad
problem-waitlist-offers-pending-words = Se están ofreciendo las entradas libres a quienes esperan. Vuelva a intentarlo en unos segundos.
