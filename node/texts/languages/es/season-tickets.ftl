season-ticket = Abono
season-tickets = Abonos
season-series-summary = { $count ->
    [one] { $count } función restante
   *[other] Las mismas butacas en { $count } funciones
}
season-choice-summary = { $count ->
    [one] Elija al menos { $count } evento
   *[other] Elija al menos { $count } eventos
}
season-save-up-to = Ahorre hasta un { $share }
season-save = Ahorre { $amount }
season-performances = Funciones
season-price-series = Por butaca, para todas las funciones.
season-price-remaining = Por butaca. Solo paga las funciones restantes.
season-price-choice = { $count ->
    [one] Por butaca, para { $count } evento. Añada más con la misma tarifa.
   *[other] Por butaca, para { $count } eventos. Añada más con la misma tarifa.
}
season-not-chosen = Sin fecha elegida
season-choose-between = Elija una fecha para entre { $least } y { $max } eventos.
season-choose-seats = Elegir butacas
season-map-series = Las butacas ofrecidas están libres en todas las funciones. Los precios son de la serie completa.
season-step = Función { $nth } de { $max }. Sus butacas se reservan cuando las haya elegido todas. Estos precios son promedios; al pagar, el total se reparte en proporción a los precios de las entradas sueltas.
season-same-types = Elija { $types }, como antes.
season-queue = Entre en la sala de espera en otra pestaña. Cuando sea su turno, vuelva aquí y elija sus entradas.
season-next = Siguiente función
season-terms = Los abonos no son reembolsables. Desde que se venden entradas sueltas y dentro del plazo de cada función, puede cambiar sus entradas por otra fecha del mismo evento. Si se cancela una función, recibirá su parte del precio.
season-choose-again = Para cambiar estas entradas, quítelas y vuelva a elegirlas.
season-exchange-event = Estas entradas solo se pueden cambiar por otra fecha del mismo evento.
season-exchange-until = Puede cambiar las entradas de esta función hasta el { $until }.
season-exchange-note = Conserva el precio del abono. Si la butaca o la fecha es más cara, paga la diferencia; si es más barata, no hay reembolso. En la puerta, muestre las entradas nuevas.
season-code = Este código permite entrar una vez a cada función de abono de esta reserva.
season-code-printed = Las entradas sueltas que siguen indican las fechas. En la puerta sirven ambos.
season-code-terms = No vale para entradas transferidas, cambiadas o trasladadas a otra butaca, ni para fechas añadidas después. No lo comparta.
season-email = Su abono: { $name }

season-new = Nuevo abono
season-new-venue = Elija un recinto
season-empty = Aún no hay abonos
season-empty-words = Programe sus funciones y véndalas juntas como serie fija o como abono a la carta.
season-unavailable = Estos recintos no responden, por lo que faltan sus abonos: { $names }
season-subscribers = Abonados
season-view = Ver en la tienda
season-kind-series = Serie fija, mismas butacas
season-kind-choice = A la carta
season-min-events = Número de eventos que se eligen
season-performances-hint = Seleccione las fechas de la serie o todas las que se pueden elegir.
season-truncated = Hay demasiadas funciones para mostrarlas todas. Para ver las posteriores, filtre por evento antes de rellenar el formulario.
season-truncated-events = Eventos con funciones sin mostrar: { $events }
season-filter = Filtrar por evento
season-filter-apply = Mostrar sus funciones
season-price-per-seat = Precio de una butaca para todo el abono
season-prices-hint = Los campos vacíos no se venden. Los gastos e impuestos se aplican como en las entradas sueltas.
season-sales-period = Periodo de venta
season-on-sale-from-hint = Enseguida si se deja vacío, incluso antes que las entradas sueltas.
season-on-sale-until-hint = Si se deja vacío, se siguen vendiendo las funciones restantes.
season-delete = Eliminar abono
season-delete-words = Solo es posible mientras no tenga abonados.
season-fault-name = Escriba un nombre de una sola línea.
season-fault-performances = Seleccione de 2 a { $max } funciones con la misma moneda, o hasta { $most } para un abono a la carta.
season-fault-maps = Las funciones de una serie necesitan la misma sala y versión del plano.
season-fault-prices = Escriba de 1 a { $max } precios, solo para categorías y tipos de entrada de las funciones elegidas.
season-fault-minimum = Escriba de 2 a { $max } y seleccione fechas de al menos ese número de eventos.
season-fault-renewal = Seleccione otra serie del mismo recinto.
season-fault-count = Un recinto puede tener { $max } abonos. Elimine uno que no tenga abonados.
season-fault-period = La venta debe terminar después de empezar.

renewal-title = Renueve sus butacas
renewal-kept-until = Le guardamos sus butacas para la nueva temporada hasta el { $when }. Después saldrán a la venta general.
renewal-conflict = No hemos podido guardar todas sus butacas. Contacte con la taquilla para elegir otras antes de renovar.
renewal-skip-seat = No renovar esta butaca
renewal-other-seats = Para cambiar de butacas, contacte con la taquilla.
renewal-decline = ¿No desea renovar?
renewal-release = Liberar las butacas
renewal-release-words = Las butacas salen a la venta general. No se puede deshacer.
renewal-renewed = Ya ha renovado sus butacas. ¡Gracias!
renewal-released = Sus butacas se han liberado. Aún puede comprar la serie si quedan butacas.
renewal-email = Renueve sus butacas: { $name }
renewal-email-reminder = Últimos días para renovar: { $name }
renewal-email-change = Modificar o rechazar
renewal-email-foot = Nada se renueva automáticamente. Con estos enlaces cualquiera puede renovar o liberar sus butacas, así que no los reenvíe.

renewals-title = Renovaciones
renewals-source = Guardar butacas a los abonados de
renewals-source-none = Sin renovaciones
renewals-source-import = Una hoja de cálculo que importaré
renewals-source-hint = Al guardar se apartan las butacas de los abonados: hágalo antes de abrir cualquier venta. Aún no se envía ningún correo.
renewals-deadline = Plazo de renovación
renewals-deadline-fault = Escriba una fecha futura.
renewals-stage-ended = Las butacas no renovadas quedan liberadas.
renewals-stage-preparing = Aún se están apartando las butacas. Recargue la página en un momento.
renewals-stage-unpublished = Publique todas las funciones e invite después a los abonados.
renewals-stage-no-mail = El correo no está configurado. Envíe usted cada enlace o renueve en la taquilla.
renewals-stage-invited = Los abonados reciben una invitación por correo y un recordatorio tres días antes del plazo.
renewals-stage-ready = Revise la lista y envíe las invitaciones.
renewals-status-open = Sin renovar
renewals-status-renewed = Renovado
renewals-status-released = Liberado
renewals-status-conflict = Conflictos
renewals-search = Nombre, correo electrónico o teléfono
renewals-empty = No se encontraron abonados.
renewals-no-email = Sin correo electrónico
renewals-invited = Invitado
renewals-seat-taken = { $seat } ya estaba ocupada para el { $when }
renewals-seats-missing = Butacas que faltan en el nuevo plano: { $number }
renewals-seat-unpriced = { $seat } no tiene precio en este abono
renewals-not-invited = No se puede renovar ninguna butaca, por lo que no se envía la invitación
renewals-category-unpriced = «{ $name }» tenía precio la temporada pasada, pero ahora no. Los abonados no pueden renovar esas butacas.
renewals-invite = Enviar invitaciones
renewals-booking = Ver el pedido
renewals-link = Enlace de renovación
renewals-resend = Enviar el enlace
renewals-erase = Eliminar de la lista
renewals-end = Liberar ya las butacas no renovadas
renewals-done-invite = Se están enviando las invitaciones.
renewals-done-resend = Se está enviando el enlace.
renewals-done-release = Se han liberado las butacas.
renewals-done-erase = Se ha eliminado al abonado de la lista.
renewals-done-end = El periodo de renovación ha terminado.

subscriber-import-title = Importar abonados
subscriber-import-lead = Sus butacas se guardan hasta el plazo de renovación. Cada fila necesita una butaca y un nombre o un correo. Las invitaciones usan el idioma de esta página.
subscriber-import-limits = CSV o Excel (.xlsx) con una fila por butaca o abonado, hasta { $max } filas y { $size } MB de texto.
subscriber-import-new = Abonados nuevos
subscriber-import-imported = Abonados importados
subscriber-import-erased-hint = Estas personas pidieron que se borraran sus datos. Los abonados se omiten y sus asientos siguen a la venta. Hay que borrar a estas personas también de los archivos propios.
subscriber-import-apply = Importar los abonados
subscriber-import-interrupted = La importación se interrumpió. Para continuar, importe de nuevo el mismo archivo. Ningún abonado se añade dos veces.
subscriber-import-as-valid = Importar en esta serie
subscriber-import-status-hint = Omita a los antiguos abonados. Sus butacas no se guardan.
subscriber-import-values-series = Series del archivo
subscriber-import-values-product = Tipos de entrada
subscriber-import-field-status = Estado
subscriber-import-field-series = Serie
subscriber-import-field-customer-no = Número de cliente

season-buyers-pay = Los compradores pagan ahora
season-price-change = los compradores pagarán { $amount } en lugar de { $before }. Las mismas entradas sueltas cuestan { $singles }.
season-date-added = Las butacas de los abonados se guardarán en las fechas añadidas, si están libres. No se cobra nada automáticamente.
season-costs-more = { $amount } es más de lo que cuestan ahora las mismas entradas sueltas ({ $singles }).
season-fault-added = A una serie con abonados solo se pueden añadir funciones futuras que no estén canceladas.
basket-package-saving = «{ $name }» incluye funciones de su cesta, y le ahorraría { $amount }.
basket-package-view = Ver la oferta, y quitar las entradas sueltas si la elige
renewals-status-subscribed = Abonado
renewals-status-no-ticket = Aún sin entrada
renewals-done-give = Se han emitido las entradas. Los abonados con correo electrónico las reciben por correo.
renewals-done-reserve = Las butacas están reservadas a nombre del abonado. Abra la reserva en la taquilla para cobrar o enviar un enlace de pago.
renewals-done-release-seats = Se han liberado las butacas.
renewals-done-release-date = Se han liberado las butacas guardadas.
subscribers-no-name = Sin nombre
subscribers-next-season = Próxima temporada
subscribers-seat-count = { $count ->
    [one] { $count } butaca por función
   *[other] { $count } butacas por función
}
subscribers-without-ticket = { $count ->
    [one] Esta fecha se añadió a la serie. { $count } abonado aún no tiene entrada.
   *[other] Esta fecha se añadió a la serie. { $count } abonados aún no tienen entrada.
}
subscribers-release-date = Liberar todas las butacas guardadas de esta fecha
subscribers-release-date-words = Las butacas salen a la venta general, salvo las reservadas o pendientes de renovación. No se puede deshacer.
subscribers-release-seats-words = Si libera las butacas, salen a la venta general para esta función.
subscribers-date-kept = Butacas guardadas
subscribers-date-taken = Butacas ocupadas
subscribers-date-reserved = Reservado en la taquilla
subscribers-date-booked = Tiene entradas
subscribers-date-released = Liberado
subscribers-reserve = Vender en la taquilla
subscribers-give = Emitir gratis
season-added-words = Esta fecha se añadió a su serie. Sus entradas son una reserva aparte, con sus propios códigos.
season-added-open = Abrir estas entradas
season-added-date = Fecha añadida
season-added-stays = Las entradas para { $item } son una compra aparte y siguen siendo válidas hasta que las reembolse.
subscribers-settle = Marcar como resuelto
subscribers-give-all = Regalar esta fecha a todos
subscribers-give-all-words = Los abonados con todas sus butacas guardadas reciben invitaciones, hasta 200 cada vez. Si quedan más, vuelva a elegir esta opción.
renewals-done-give-all = Se han emitido las entradas y se están enviando. Los abonados que aún no tienen se cuentan abajo.
subscribers-contact = Contacto
renewals-status-all = Total
renewals-status-new = Nuevo abonado
subscribers-has-other-tickets = Ya tiene otras entradas para { $when }. Libere las butacas guardadas si no las quiere también.
