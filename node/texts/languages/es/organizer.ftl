# The organizer pages.

org-organize = Panel
org-value-add = Añadir
org-value-remove = Quitar este valor
org-warnings = Revisar antes de guardar
org-input-restored = Este formulario muestra lo que escribió antes, que quizá aún no se haya guardado.
org-save-anyway = Guardar de todos modos
org-optional = opcional
org-save = Guardar
org-back = Cancelar
org-busy = Un momento…
org-more = Mostrar los siguientes
org-edit = Editar
org-apply = Aplicar
org-find = Buscar
org-done = Hecho
org-actions = Acciones
org-status = Estado
org-keep = Dejarlo como está
org-faults = { $count ->
    [one] Hay un dato que corregir
   *[other] Hay { $count } datos que corregir
}
org-sees-all = Como operador, ve los eventos de todos los organizadores.
org-performance-pages = Páginas de esta función
org-venue-pages = Páginas de este recinto
org-as-customers-see = Así lo ven los clientes
org-not-known = Aún no se sabe
org-counting = Contando…
org-key = Referencia
org-key-hint = Para importaciones: si se importa dos veces, se crea una sola.
org-kind = Tipo

org-steps-title = De cero a la primera entrada
org-steps-lead = Después empieza la venta.
org-step-venue = Un recinto
org-step-venue-words = Dónde tiene lugar: dirección, ciudad y zona horaria.
org-step-hall = Una sala con su plano
org-step-hall-words = Solo para butacas numeradas: dibuje filas y zonas y asigne categorías de precio.
org-step-event = Un evento
org-step-event-words = Qué se presenta: título, artistas, descripción.
org-step-dates = Fechas y precios
org-step-dates-words = Programe una función o repita el evento en muchos días.

org-venues = Recintos
org-venue-new = Nuevo recinto
org-venue-make = Crear el recinto
org-venue-about = El recinto
org-venue-name = Nombre
org-venue-place = Dónde está
org-venue-delete = Eliminar el recinto
org-venue-delete-words = El recinto y sus salas se eliminarán definitivamente.
org-venue-delete-not = Tiene funciones o tarjetas regalo, por eso no se puede eliminar.
org-no-venues = Aún no hay recintos
org-address = Calle y número
org-city = Ciudad
org-zip = Código postal
org-region = Estado o región
org-country = País
org-country-hint = Dos letras, por ejemplo ES.
org-time-zone = Zona horaria
org-time-zone-hint = Todas las horas son las de esta zona, por ejemplo Europe/Madrid.
org-convert-times = Convertir las horas de inicio a una nueva zona horaria
org-convert-times-hint = Las 19:30 de Londres pasan entonces a ser las 20:30 de Berlín, en vez de seguir siendo las 19:30.
org-latitude = Latitud
org-longitude = Longitud
org-halls = { $count ->
    [one] Una sala
   *[other] { $count } salas
}
org-places = { $count ->
    [one] Aforo 1
   *[other] Aforo { $count }
}
org-halls-title = Salas
org-hall = Sala
org-hall-new = Nueva sala
org-no-halls = Aún no hay salas. Dibuje la primera.
org-needs-hall = Primero necesita una sala.
org-seats = Asientos
org-standing = De pie
org-capacity = Aforo
org-categories = Categorías de precio
org-category = Categoría de precio
org-edit-hall = Editar la sala

org-event-new = Nuevo evento
org-event-make = Crear el evento
org-event-edit = Editar el evento
org-event-about = El evento
org-event-people = Personas
org-event-title = Título
org-genres = Géneros
org-description = Descripción
org-performers = Artistas
org-host = Presentado por
org-host-hint = Si conviene indicarlo.
org-duration = Duración en minutos
org-duration-hint = Con descansos.
org-duration-overlap = { $when } ({ $hall }) conserva su hora de finalización, porque se solaparía con la siguiente función de la sala.
org-language = Idioma hablado
org-language-hint = Como código: es, en, es-MX
org-subtitles = Subtítulos
org-age-rating = Clasificación por edades
org-age-rating-hint = Como se usa en su país: PG-13, FSK 12
org-event-delete = Eliminar el evento
org-event-delete-words = { $count ->
    [one] El evento y su única fecha se eliminarán definitivamente. Solo es posible mientras nadie haya pedido nada.
   *[other] El evento y sus { $count } fechas se eliminarán definitivamente. Solo es posible mientras nadie haya pedido nada.
}

org-dates = { $count ->
    [one] Una fecha próxima
   *[other] { $count } fechas próximas
}
org-dates-all = { $count ->
    [one] una fecha
   *[other] { $count } fechas
}
org-dates-title = Fechas
org-no-dates = Aquí no hay fechas
org-no-dates-ahead = No hay fechas próximas.
org-later-dates = Fechas posteriores
org-dates-whole = Todas las fechas en una página
org-dates-table = Descargar todas las fechas (CSV)
org-filter = Qué fechas
org-filter-show = Mostrar
org-filter-from = Desde
org-filter-from-fault = Escriba un día como 2026-12-01.
org-show-coming = Próximas
org-show-on-sale = A la venta
org-show-cancelled = Canceladas
org-show-over = Pasadas
org-show-all = Todas
org-status-cancelled = Cancelada
org-status-over = Pasada
org-status-not-yet = Aún no a la venta
org-status-sale-over = Venta cerrada
org-status-sold-out = Agotada
org-status-on-sale = A la venta
org-sold-of = { $sold } de { $capacity } vendidas
org-when = Cuándo
org-where = Dónde
org-sold = Vendidas
org-held = Reservadas
org-free = Libres
org-killed = Bloqueadas
org-revenue = Ingresos
org-refunded = Devuelto
org-refunded-elsewhere = También devuelto: cargos y donaciones de otras fechas
org-waiting = Pagos en curso
org-tickets = { $count ->
    [one] Una entrada
   *[other] { $count } entradas
}
org-valid-tickets = Entradas válidas
org-tickets-word = Entradas
org-total = Total
org-prices = Precios

org-performance-new = Nueva función
org-performance-make = Ponerla a la venta
org-performance-edit = Editar la función
org-performance-delete = Eliminar la función
org-performance-delete-words = Nadie tiene entradas, así que se puede eliminar para siempre.
org-performances-made = { $count ->
    [one] Se creó una función.
   *[other] Se crearon { $count } funciones.
}
org-when-hint = Según la hora del recinto, { $zone }.
org-starts-at = Comienzo
org-doors-at = Apertura de puertas
org-on-sale-from = A la venta desde
org-on-sale-from-hint = Enseguida si se deja vacío.
org-on-sale-until = A la venta hasta
org-on-sale-until-hint = Hasta el comienzo si se deja vacío.
org-on-sale-span = A la venta desde { $from } hasta { $until }
org-currency = Moneda
org-currency-hint = Tres letras, por ejemplo EUR.
org-concessions = Tarifas
org-concessions-hint = La primera es la habitual.
org-prices-hint = Escriba 0 para una entrada gratuita, o un guion (-) si no la vende.
org-table-update = Actualizar la tabla
org-refund-policy = Política de cancelación
org-refund-policy-hint = Lo que usted cancele se devuelve por completo, salvo que elija un importe menor.
org-refund-hours = Cancelable hasta (horas antes del comienzo)
org-refund-hours-hint = 24 significa: hasta un día antes. Los pedidos gratuitos se pueden cancelar hasta el comienzo, salvo que el cargo sea del 100 %.
org-fee = Cargo en porcentaje del precio
org-fee-hint = Lo que usted retiene. 100 significa que no se devuelve nada.
org-limits = Límites
org-ticket-limit = Entradas por cliente
org-ticket-limit-hint = 0 para no limitar.
org-hold-minutes = Tiempo de reserva (minutos)
org-hold-minutes-hint = Mientras alguien decide.
org-extension-minutes = Minutos de prórroga, una vez
org-payment-minutes = Minutos para pagar, como mínimo
org-note-prices = Los precios y límites valen para lo que se venda después. Las entradas vendidas conservan su precio.
org-note-refunds = La regla de cancelación también vale para pedidos posteriores: cada pedido conserva la suya.
org-note-times = Ya hay entradas pedidas. Para cambiar la hora, vea antes a quién afecta:
org-seat-map = Versión de la sala
org-seat-map-current = Actual (versión { $version })
org-seat-map-latest = El último de la sala (versión { $version })
org-seat-map-hint = Se rechaza si se perdieran entradas vendidas o reservadas.

org-series-new = Repetir
org-series-preview = Vista previa de fechas
org-series-make = Crearlas todas
org-series-make-hint = Aún no se ha creado nada.
org-series-count = { $count ->
    [one] Se crearía una función
   *[other] Se crearían { $count } funciones
}
org-shares-hall = Otras funciones a la misma hora
org-shares-hall-hint = Solo para funciones que comparten una sala a propósito. Cada una vende todo su aforo.
org-shares-hall-yes = Comparten la sala
org-hall-twice = { $count ->
    [one] En una fecha, la sala tiene otra función a la misma hora. El aforo se vende dos veces.
   *[other] En { $count } fechas, la sala tiene otra función a la misma hora. El aforo se vende dos veces.
}
org-series-taken = { $count ->
    [one] Una función coincidiría con otra en esta sala
   *[other] { $count } funciones coincidirían con otras en esta sala
}
org-series-overlap-advice = { $count ->
    [one] Cada función ocupa la sala durante un minuto.
   *[other] Cada función ocupa la sala durante { $count } minutos.
} Elija otras horas, acorte la duración del evento o permita que las funciones compartan la sala.
org-series-shared = Estas funciones comparten la sala. Cada una vende todo el aforo.
org-series-capacity = Aforo de cada función nueva: { $capacity }
org-series-nothing = No se creará ninguna función
org-series-existing = { $count ->
    [one] Una función ya existe y no cambia.
   *[other] { $count } funciones ya existen y no cambian.
}
org-series-interrupted = { $count ->
    [one] Se creó una función antes de este error.
   *[other] Se crearon { $count } funciones antes de este error.
} Abra de nuevo la vista previa para crear las demás.
org-series-share = Compartir la sala
org-series-from = Primer día
org-series-until = Último día
org-weekdays = Días de la semana
org-series-times = Horas
org-series-each-day = Cada día
org-series-night-hint = Una hora anterior a las 6:00 pertenece a la noche que sigue al día elegido.
org-series-listed-times = A horas concretas
org-series-every = { $minutes ->
    [one] Cada minuto
   *[other] Cada { $minutes } minutos
}
org-series-first-time = Primera hora
org-series-last-time = Última hora
org-fault-time-order = La última hora no puede ser anterior a la primera, salvo en la madrugada siguiente, antes de las 6:00.
org-fault-night-change = Los relojes cambian en la noche que sigue al { $day }. Elija otra hora u omita ese día.
org-series-window = Franja de acceso
org-series-window-hint = Fuera de esta franja, el control de acceso rechaza la entrada. Un campo vacío mantiene las reglas de acceso del recinto, que por defecto admiten con cualquier antelación y hasta después del final.
org-series-opens = Acceso desde (minutos antes del comienzo)
org-series-closes = Acceso hasta (minutos después del comienzo)
org-series-opens-at = { $count ->
    [one] El acceso abre un minuto antes de cada comienzo.
   *[other] El acceso abre { $count } minutos antes de cada comienzo.
}
org-series-closes-at = { $count ->
    [one] El acceso cierra un minuto después de cada comienzo.
   *[other] El acceso cierra { $count } minutos después de cada comienzo.
}
org-series-existing-window = { $count ->
    [one] Una función ya existe. Solo cambia su franja de acceso.
   *[other] { $count } funciones ya existen. Solo cambia su franja de acceso.
}
org-series-except = Pero no el
org-series-except-ranges = Ni en estos períodos
org-series-except-ranges-hint = Por ejemplo: 24/12/2027 – 26/12/2027, 17/7/2028 – 31/7/2028
org-sale = Venta
org-doors-before = Puertas, minutos antes
org-sale-ends-before = Fin de venta, minutos antes
org-minutes-before-hint = 0: al comienzo.

org-now = Ahora mismo
org-admissions = Accesos
org-admitted = Han entrado
org-not-arrived = No han llegado
org-inside = Dentro ahora
org-by-category = Por categoría de precio
org-refunds-failed = { $count ->
    [one] La pasarela rechazó una devolución.
   *[other] La pasarela rechazó { $count } devoluciones.
}
# $before: fecha y hora.
org-moved-from = Cambiado, antes { $before }.
org-coming = { $count ->
    [0] Nadie ha dicho todavía que asistirá.
    [one] Se ha confirmado la asistencia para { $count } entrada.
   *[other] Se ha confirmado la asistencia para { $count } entradas.
}
org-told-cancelled = La función está cancelada. Ya no se vende nada.
org-told-rescheduled = Tiene el nuevo horario.
org-cancelled-title = Esta función se canceló
org-cancelled-progress = Pedidos por cancelar: { $orders }. Devoluciones aún sin pagar: { $refunds }.
org-cancelled-all-refunded = Todos los pedidos están cancelados y no queda ninguna devolución pendiente.

org-call-off = Cancelar la función
org-call-off-words = Se detendrá la venta y se reembolsará el importe íntegro a todos, sea cual sea la política de cancelación. No se puede deshacer.
org-call-off-follow-up = Después podrá seguir escribiendo a quienes tenían entradas. Las reservas permanecen en la página de la función con su teléfono, para que pueda llamar a esos clientes. Quienes recibieron un enlace de pago reciben también un correo.
org-call-off-unreachable = { $count ->
    [one] Un pedido no tiene dirección de correo. No se avisará a esa persona; contacte usted con ella.
   *[other] { $count } pedidos no tienen dirección de correo. No se avisará a esas personas; contacte usted con ellas.
}
org-call-off-unpaid-baskets = { $count ->
    [one] { $count } compra por transferencia sin pagar incluye otras funciones. Finaliza por completo, así que el comprador pierde también esas entradas y debe volver a pedirlas.
   *[other] { $count } compras por transferencia sin pagar incluyen otras funciones. Finalizan por completo, así que los compradores pierden también esas entradas y deben volver a pedirlas.
}
org-reservations = Reservas en taquilla
org-call-off-reason-hint = Lo leen los compradores.
org-affected = Pedidos afectados
org-nobody-affected = Nadie ha pedido ni reservado nada.
org-goes-back = Se devuelve
org-reason = Motivo
org-reschedule = Cambiar la fecha
org-reschedule-see = Ver a quién afecta
org-reschedule-words = Todas las entradas valen para el nuevo horario. Quien no pueda asistir puede cancelar durante dos semanas, como máximo hasta el comienzo, y recupera todo el precio.
org-moves-along = Se mueve con el comienzo si se deja vacío.
org-hall-is-taken = La sala está ocupada a esa hora.
org-before = Antes
org-after = Después
org-may-cancel = Pedidos cancelables
org-at-most = Reembolso máximo

org-orders = Pedidos
org-order = Pedido
org-order-search = Buscar un pedido
org-orders-q = Número, nombre, correo o plaza
org-orders-q-hint = Una plaza: Stalls row C seat 12, o C12.
org-orders-go-on = Más pedidos
org-orders-table = Descargar todas las entradas (CSV)
org-orders-looked = Quedan más pedidos por revisar.
org-no-orders = Aún no hay pedidos
org-no-orders-words = Cuando alguien compre, aparecerá aquí.
org-no-orders-found = No se encontró nada
org-no-orders-found-words = Pruebe con menos palabras o con parte del correo.
orders-search-hint = Nombre, correo, teléfono, número de reserva, número de factura o referencia de transferencia.
orders-filters = Filtros
orders-filter-all = Todos
orders-filter-event = Evento
orders-filter-event-hint = Escriba parte del título, también de un evento pasado.
orders-filter-venue = Recinto
orders-filter-from = Pedidos desde
orders-filter-to = Pedidos hasta
orders-filter-to-hint = Incluye este día, según la hora de cada recinto.
orders-filter-apply = Aplicar filtros
orders-filter-clear = Mostrar todos los pedidos
orders-filter-link = Los más recientes primero, con filtros
orders-filter-invalid = Un filtro no es válido. El último día no puede ser anterior al primero.
orders-no-event = Ningún evento tiene este título
orders-choose-event = Elija un evento
orders-more-events = También coinciden eventos anteriores. Escriba más del título o abra los pedidos desde la página del evento.
orders-none-found = Pruebe con menos palabras o menos filtros.
orders-no-more = No hay más pedidos.
orders-first-page = Primera página
orders-download = Descargar esta lista
orders-download-orders-xlsx = Pedidos (Excel)
orders-download-orders-csv = Pedidos (CSV)
orders-download-tickets-xlsx = Entradas (Excel)
orders-download-tickets-csv = Entradas (CSV)
org-order-placed = Fecha del pedido
org-order-awaiting = Pendiente de pago
org-order-lapsed = Pago tardío
org-order-booked = Confirmado
org-order-declined = Pago rechazado
org-order-unfulfilled = Pagado tarde, devuelto
org-order-cancelled = Cancelado
org-buyer = Comprador
org-buyer-account = Compró con cuenta.
org-buyer-guest = Compró como invitado.
org-booking-link = Enlace a la reserva
org-booking-link-account = Se abre cuando el comprador inicia sesión.
org-booking-link-guest = Quien tenga este enlace tiene las entradas: déselo solo al comprador. El enlace de un miembro del equipo caduca cuando este pierde el acceso al pedido.
org-copy = Copiar
org-copied = Copiado
org-ticket-pending = Sin pagar
org-ticket-valid = Válida
org-ticket-cancelled = Cancelada
org-ticket-used = Usada
org-ticket-used-cancelled = Usada y cancelada
org-ticket-blocked = Bloqueada
org-door-note = Nota para el acceso: { $note }
org-scan-undo = Deshacer escaneo
org-payment = Pago
org-payment-free = Nada que pagar
org-payment-imported = Importado, pagado en otro sistema
org-payment-import-undone = Importación deshecha
org-imported-reference = Número de pedido original
org-payment-pending = En curso
org-payment-action = A la espera del comprador
org-payment-captured = Pagado
org-payment-disputed = Pagado, pero en disputa: los códigos no se muestran y los accesos que preguntan lo saben
org-payment-partly-charged-back = Pagado, con un contracargo en esta compra
org-payment-invoiced = Con factura; quedan { $amount } por pagar
org-payment-invoice-paid = Factura pagada
org-payment-declined = Rechazado: { $message } ({ $code })
org-gateway = Referencia del pago
org-cancel-until = El comprador puede cancelar hasta
org-purchase-dates = { $count ->
    [one] { $count } fecha
   *[other] { $count } fechas
}
org-purchase-canceled = { $count ->
    [one] { $count } anulada
   *[other] { $count } anuladas
}
org-purchase-refund-date = Devolver esta fecha
org-purchase-refund-cards = Devolver estas tarjetas
org-purchase-refund-remaining = Devolver todas las fechas restantes
org-purchase-buyer-scope = El cambio se aplica a todas las fechas y tarjetas de esta persona en la compra.
org-purchase-has-balances = Esta compra tiene un saldo pendiente.
org-purchase-item-details = Detalles
org-purchase-money = Pagos y devoluciones
org-refunds = Devoluciones
org-no-refunds = No se ha devuelto nada.
org-reservations-at-till = Las reservas se venden o se liberan desde la búsqueda de una caja.
org-refundable = Se pueden devolver como máximo { $amount }.
org-refund-requested = En camino
org-refund-settled = Devuelto
org-refund-at-gateway = En el proveedor de pagos
org-refund-failed = Rechazada
org-refund-owed = Se debe al comprador
org-refund-held = Retenida durante la disputa
org-refund-retried = Fallida y reintentada
org-refund-dropped = Ya no se debe
org-refund-paid-otherwise = Pagada por otro medio
org-refund-written-off = Dada de baja
org-history = Historial
org-history-placed = Se hizo el pedido.
org-history-paid = Se pagaron { $amount }.
org-history-imported = Importado con { $amount } pagados en otro sistema.
org-history-import-reversed = Una importación posterior o su anulación canceló entradas por valor de { $amount }. No se debe ninguna devolución por ellas.
org-history-paid-late = { $amount } llegaron tarde y se devuelven.
org-history-items-canceled = Se cancelaron artículos por { $price }; se devuelven { $back }.
org-history-cancelled = Se cancelaron entradas por { $price }; se devuelven { $back }.
org-history-kept = { $back } (cargo { $fee })
org-history-granted = Se concedió una devolución de { $amount }.
org-history-refunded = Se devolvieron { $amount }.
org-history-came-back = Una devolución de { $amount } fue rechazada después.
org-history-failed = Se rechazó una devolución de { $amount }.
org-history-refund-requested = Se solicitó una devolución de { $amount }.
org-history-paid-out = Se devolvieron { $amount } en una caja.
org-history-paid-otherwise = Se pagó por otro medio una devolución de { $amount }.
org-history-written-off = Se dio de baja una devolución de { $amount }.
org-history-dropped = No se envió un reembolso de { $amount } porque ya no se debe.
org-history-invoiced = Se facturaron { $amount }.
org-history-payment-reversed = Se anuló un pago registrado de { $amount }.
org-history-invoice-paid = Se registró un pago de { $amount } para la factura.
org-history-invoice-written-off = Se dieron de baja { $amount } de la factura.
org-history-disputed = El comprador impugnó { $amount } ante su banco.
org-history-dispute-won = El comprador impugnó { $amount }. Después, el banco dio la razón al vendedor.
org-history-charged-back = El banco aplicó un contracargo de { $amount }.
org-history-chargeback-written-off = Se dieron de baja { $amount } del contracargo.
org-history-chargeback-paid = Se registró un pago de { $amount } por el contracargo.
org-history-remainder-kept = El vendedor conservó el resto del precio tras el contracargo.
org-history-chargeback-reversed = El banco anuló un contracargo de { $amount }.
org-history-reissued = { $count ->
    [one] Se volvió a emitir una entrada.
   *[other] Se volvieron a emitir { $count } entradas.
}
org-history-printed = Las entradas se imprimieron en una caja.
org-history-used-freed = { $count ->
    [one] Se devolvió una entrada usada y su asiento volvió a la venta.
   *[other] Se devolvieron { $count } entradas usadas y sus asientos volvieron a la venta.
}
org-history-used-kept = { $count ->
    [one] Se devolvió una entrada usada. Los asientos numerados no volvieron a la venta.
   *[other] Se devolvieron { $count } entradas usadas. Los asientos numerados no volvieron a la venta.
}
org-history-used = { $count ->
    [one] Se devolvió una entrada usada.
   *[other] Se devolvieron { $count } entradas usadas.
}
org-history-transfer-offered = Cesión ofrecida: { $seat }
org-history-transfer-accepted = Cesión aceptada: { $seat }
org-history-transfer-withdrawn = Cesión retirada: { $seat }
org-history-note = Se cambió la nota para el acceso. El acceso no está bloqueado.
org-history-note-blocked = Se cambió la nota para el acceso. El acceso está bloqueado.
org-history-attendance-confirmed = Se confirmó la asistencia en el nuevo horario.
org-history-linked = El pedido se vinculó a la cuenta del comprador.
org-history-entry = Ingreso escaneado: { $seat }
org-history-exit = Salida escaneada: { $seat }
org-history-gate = Puerta: { $gate }
org-history-objection = Aceptado sin conexión; una comprobación en línea lo habría rechazado
org-history-scan-undone = Deshecho
org-history-undo = Escaneo deshecho: { $seat }
org-actor-holder = Titular de la entrada
org-actor-clerk = { $name } (taquilla)
org-actor-clerk-receipt = { $name } (caja { $till }, recibo { $receipt })
org-actor-reseller = { $name } (distribuidor)
org-actor-gateway = Proveedor de pagos
org-actor-system = Marquee (automático)
org-refund = Devolver
org-refund-what = ¿Qué se devuelve?
org-refund-all = Esta fecha
org-refund-all-words = Se cancelan todas las entradas de esta función y se devuelve su precio.
org-refund-tickets = Algunas entradas
org-refund-tickets-words = Se cancelan las entradas elegidas de esta función y se devuelve su precio.
org-refund-remaining = Todas las fechas restantes
org-refund-remaining-words = { $count ->
    [one] Se cancelan las entradas sin usar de esta compra para una función futura y se devuelve su precio.
   *[other] Se cancelan las entradas sin usar de esta compra para { $count } funciones futuras y se devuelve su precio.
}
org-refund-none-remaining = Esta compra no tiene fechas restantes que se puedan devolver en un solo paso.
org-refund-review-remaining = { $count ->
    [one] ¿Cancelar la fecha restante?
   *[other] ¿Cancelar las { $count } fechas restantes?
}
org-refund-left = No se cancela ni se devuelve
org-refund-left-card = { $item }: las tarjetas regalo y los bonos siguen siendo válidos.
org-refund-left-past = { $item }: la función ya ha empezado.
org-refund-left-used = { $item }: ya se usó para entrar ({ $seats }).
org-refund-holders-told = Se avisa a los titulares de las entradas cedidas. La devolución es para el comprador.
org-refund-ends-subscription = El abono { $name } termina. No se guardan asientos para la próxima temporada ni se envía una invitación para renovar.
org-refund-renewal-released = Se retira la renovación pendiente de { $name } y sus asientos salen a la venta.
org-refund-renewal-stays = El abonado ya ha renovado para { $name }. Es una compra aparte y sigue siendo válida.
org-refund-amount = Un importe
org-refund-amount-words = Las entradas siguen siendo válidas.
org-amount = Importe
org-refund-most = Se pueden devolver como máximo { $amount }.
org-refund-for-tickets = Seleccione las entradas a las que corresponde la devolución. Si no, se reparte por todo el pedido.
org-refund-chosen = Devolución por las entradas canceladas (opcional)
org-refund-chosen-hint = Déjelo vacío para devolverlo todo. Escriba 0 para cancelar sin devolución.
org-refund-reason-hint = Lo lee el comprador.
org-refund-see = Ver lo que se devuelve
org-refund-review-amount = ¿Devolver este importe?
org-refund-review-tickets = { $count ->
    [one] ¿Cancelar una entrada?
   *[other] ¿Cancelar { $count } entradas?
}
org-refund-goes-back = Se devuelve
org-refund-reason = Motivo: { $reason }
org-refund-confirm = Devolver { $amount }
org-refund-confirm-nothing = Cancelar entradas
org-refund-extras = Extras, gastos o donativo
org-refund-part = Devolución parcial (opcional)
org-refund-no-extra = Hay que elegir al menos un extra, un gasto o un donativo.
org-reversal = Anular el pago
org-reversal-hint = Si queda vacío, se anula el total de { $amount }.
org-reversal-effect = Corrige una transferencia registrada por error. No se envía dinero, y el importe vuelve a constar como no pagado.
org-refund-credited = La factura pendiente se reduce en { $amount }.
org-refund-retained = El vendedor conserva { $amount }.
org-refund-already-returned = Las devoluciones o los contracargos anteriores ya cubren { $amount }.
org-refund-after-dispute = El pago está en disputa, así que esta devolución espera la decisión del banco. Se paga si usted gana la disputa y se descarta si el banco devuelve el dinero al comprador.
org-refund-bank-transfer = Este pedido se pagó con factura o se importó, así que la devolución no es automática. Transfiera el dinero y marque después la devolución como pagada.
org-refund-used = { $count ->
    [one] Una de estas entradas ya se usó para acceder.
   *[other] { $count } de estas entradas ya se usaron para acceder.
}
org-refund-free-seats = Volver a poner sus asientos a la venta
org-refund-free-seats-hint = De lo contrario, los asientos numerados de las entradas usadas no vuelven a la venta, porque podrían estar ocupados.

org-fault-empty = Rellene este campo.
org-fault-one-line = Debe ser una sola línea.
org-fault-characters = Como máximo { $most } caracteres.
org-fault-control = Contiene caracteres que no se pueden mostrar.
org-fault-country = Escriba las dos letras de un país, por ejemplo ES.
org-fault-zone = Esa zona horaria no existe. Escriba una como Europe/Madrid.
org-fault-point = Los grados están entre -90 y 90, y entre -180 y 180.
org-fault-degrees = Escriba grados como 40,4168.
org-fault-both-degrees = Escriba los dos grados o ninguno.
org-fault-price = El precio es demasiado alto.
org-fault-minutes = Escriba minutos de { $least } a { $most }.
org-fault-between = Escriba un número de { $least } a { $most }.
org-fault-at-most = Como máximo { $most }.
org-fault-items = Elija como máximo { $most }.
org-fault-same-venue = Elija solo funciones del mismo recinto.
org-fault-whole = Escriba un número entero.
org-fault-doors = Las puertas deben abrirse antes del comienzo.
org-fault-same-time = La función ya tiene este horario. Escriba otra hora.
org-fault-sale-order = La venta debe terminar después de empezar.
org-fault-sale-late = La venta debe terminar dentro del día siguiente al comienzo.
org-fault-twice = Está repetido.
org-fault-time = Escriba día y hora, por ejemplo 2026-12-05 19:30.
org-fault-year = Elija un año de { $least } a { $most }.
org-fault-gap = { $time } no existe en { $zone }: los relojes se adelantan { $minutes ->
    [one] { $minutes } minuto
   *[other] { $minutes } minutos
}. Elija otra hora.
org-fault-gap-day = { $time } no existe en { $zone }: los relojes se adelantan { $minutes ->
    [one] { $minutes } minuto
   *[other] { $minutes } minutos
}. Elija otra hora u omita ese día.
org-fault-fold = { $time } ocurre dos veces en { $zone } porque los relojes se atrasan. Añada el desfase: { $offsets }.
org-fault-fold-day = { $time } ocurre dos veces en { $zone } porque los relojes se atrasan ({ $offsets }). Omita ese día y créelo aparte.
org-fault-currency = Escriba tres letras, por ejemplo EUR.
org-fault-currency-unknown = No existe la moneda { $code }.
org-fault-amount = Escriba un importe como 45 o 45,50.
org-fault-no-price = Escriba al menos un precio.
org-fault-negative = No puede ser menor que cero.
org-fault-digits = Como máximo { $digits ->
    [one] { $digits } decimal
   *[other] { $digits } decimales
}.
org-fault-no-cents = Esta moneda no tiene fracciones: escriba un número entero.
org-fault-too-much = Es demasiado.
org-fault-thousands = Pueden ser miles: escríbalo sin signo entre ellos, por ejemplo 1500 o 1500,50.
org-fault-other-currency = No es la moneda que ha elegido.
org-fault-nothing = El importe debe ser mayor que cero.
org-fault-reason = Indique el motivo. Los compradores lo verán.
org-fault-day = Escriba un día como 2026-12-01.
org-fault-no-day = { $word } no es un día. Escriba días como 2026-12-24.
org-fault-no-time = { $word } no es una hora. Escriba horas como 19:30.
org-fault-no-times = Escriba al menos una hora, por ejemplo 19:30.
org-fault-no-weekday = Elija al menos un día de la semana.
org-fault-no-days = Ninguno de esos días está entre el primero y el último.
org-fault-many = Puede crear como máximo { $most } funciones a la vez, y estas son { $count }.
org-fault-backwards = El último día no puede ser anterior al primero.
org-fault-long = Como máximo cinco años después del primer día.
org-fault-past = Está en el pasado.
org-fault-hall = De { $from } a { $until } la sala tiene { $title }.
org-fault-no-ticket = Elija al menos una entrada.
org-fault-no-ticket-left = Ya no queda ninguna entrada válida que cancelar.
org-fault-table = La tabla de precios ha cambiado. Rellénela y guarde de nuevo.
org-fault-key-taken = Ya tiene otro con ese nombre: { $key }.
org-by-now-conflict = Se ha modificado entretanto. Guarde de nuevo para sustituirlo por lo que ha escrito.
org-by-now = Valor actual: { $value }
org-by-now-nothing = Ahora está vacío.

org-letters = Correos
org-letter-booked = Entradas
org-letter-unfulfilled = Pago tardío
org-letter-cancelled = Entradas anuladas
org-letter-refunded = Devolución
org-letter-refund-failed = Devolución fallida
org-letter-charged-back = Contracargo
org-letter-reissued = Entradas emitidas de nuevo
org-letter-moved = Nueva fecha
org-letter-venue-changed = Cambios en el recinto
org-letter-unpaid = Pago fallido
org-letter-given = Sobre una entrada cedida
org-letter-waiting = En espera
org-letter-sent = Enviado
org-letter-given-up = No entregado
org-letter-bounced = Devuelto
org-letter-again = Enviar de nuevo

org-buyer-change = Cambiar nombre o correo
org-buyer-change-words = Corrija una errata en el nombre o en el correo, o traspase el pedido a otra persona. El cambio afecta a todo lo que se compró junto.
org-buyer-kind = ¿Quién recibe las entradas?
org-buyer-kind-missing = Elija si las entradas son para la misma persona o para otra.
org-buyer-correction = La misma persona
org-buyer-keeps = Se conservan las respuestas, la dirección de facturación, los nombres de las entradas, los datos de contacto y el consentimiento para publicidad.
org-buyer-handover = Otra persona
org-buyer-handover-words = El pedido pierde los datos del comprador anterior y sale de su cuenta. El paso siguiente indica qué se borra.
org-buyer-review-handover = ¿Traspasar el pedido a otra persona?
org-buyer-confirm-handover = Traspasar y enviar las entradas
org-buyer-keeps-donor = La donación sigue a nombre de quien la hizo.
org-buyer-loses = Se quita del pedido
org-buyer-loses-answer = La respuesta a «{ $question }»
org-buyer-loses-billing-address = La dirección de facturación
org-buyer-loses-invoices = El acceso del comprador a las facturas emitidas, que usted puede seguir abriendo
org-buyer-loses-attendees = Los nombres de las entradas
org-buyer-loses-phone = El teléfono
org-buyer-loses-postal-address = La dirección postal
org-buyer-loses-note = La nota interna
org-buyer-loses-consent = El consentimiento para correos publicitarios
org-buyer-leaves = Quitar la compra de la cuenta del comprador
org-buyer-reason-hint = Se guarda con el pedido, para usted y atención al cliente.
org-buyer-see = Ver quién recibe las entradas
org-buyer-review = ¿Enviar las entradas allí?
org-buyer-review-words = Las entradas enviadas antes y su enlace dejarán de valer. Se retiran las ofertas que nadie haya aceptado. Las entradas regaladas siguen siendo de quien las tiene.
org-buyer-stays-words = La cuenta con la que se compró conserva la reserva.
org-buyer-leaves-words = La cuenta con la que se compró ya no verá la reserva.
org-buyer-transfer-instead = Si a una función viene otra persona, ceda solo esas entradas.
org-buyer-affected = El cambio afecta a
org-buyer-exchanged = Cambiar también los datos de las entradas para { $item }
org-buyer-unaffected = Sin cambios, porque las entradas cambiadas tienen sus propios datos de comprador
org-buyer-renewal = Renovación de { $name }: los asientos guardados y una nueva invitación pasan a este comprador, y el enlace anterior deja de valer.
org-buyer-card-replaced = { $card }: este comprador recibe un código nuevo. El anterior deja de valer, aunque la tarjeta se haya regalado.
org-buyer-card-hidden = { $card }: el código sigue valiendo para su titular actual, y este comprador no lo ve.
org-buyer-card-unchanged = { $card }: el código no cambia.
org-buyer-confirm = Cambiar y enviar las entradas
org-transfer = Viene otra persona
org-transfer-words = El destinatario recibe un correo por cada entrada elegida y, al aceptarla, un código nuevo. El código actual deja de valer de inmediato para esta función, también en una entrada impresa. El resto de la compra sigue siendo del comprador.
org-transfer-recipient = Entradas y destinatario
org-transfer-tickets = Entradas que se ceden
org-transfer-send = Ceder las entradas
org-transfer-back = Volver al pedido
org-transfer-link = Enlace para aceptar la entrada, por si el correo no llega
org-transfer-canceled = Se ha cancelado la cesión. La entrada tiene un código nuevo y las copias anteriores del comprador ya no sirven. Vuelva a enviar las entradas desde la página del pedido.
org-transfer-used = Esta entrada ya se usó para entrar, así que no se puede ceder.
org-transfer-held = Esta entrada ya se cedió. Su titular puede cederla desde su propio enlace.
org-transfer-no-ticket = Este pedido no tiene ninguna entrada válida. Las entradas sin pagar, las tarjetas regalo y los bonos no se pueden ceder.
org-history-buyer = El pedido cambió de nombre o dirección.
org-history-given-back = { $count ->
    [one] Se canceló una entrada por la que no se devolvió nada.
   *[other] Se cancelaron { $count } entradas por las que no se devolvió nada.
}
org-letter-stop = Detener
org-letter-stopped = Detenido
