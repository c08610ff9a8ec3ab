# The week planner.

planner-venue = Recinto
planner-first-day = Inicio de la semana
planner-turnaround = Preparación (min)
planner-show = Mostrar
planner-previous = Semana anterior
planner-next = Semana siguiente
planner-this-week = Esta semana
planner-no-venue = El calendario necesita un recinto con una sala.
planner-no-hall = Este recinto aún no tiene salas.
planner-no-event = Aún no hay películas ni otros eventos que programar.
planner-other-seller = Otro organizador
planner-overlap = Se solapa
planner-gap = Margen: { $count } min
planner-minutes = { $count } min
planner-clashes = { $count ->
    [one] Una función empieza demasiado pronto tras la anterior.
   *[other] { $count } funciones empiezan demasiado pronto tras la anterior.
}
planner-add = Añadir funciones
planner-add-drafts = Añadir como borradores
planner-event = Película o evento
planner-older-events = Incluir eventos anteriores
planner-days = Días
planner-day = Día
planner-night-hint = Una hora anterior a las 6:00 corresponde a la noche que sigue al día elegido.
planner-list = Lista de precios
planner-list-automatic = Automática, según día, hora y versión
planner-next-free = Próxima hora libre: { $time }
planner-use-time = Usar esta hora
planner-from-list = Lista de precios «{ $name }»
planner-from-last = Precios de la última función en esta sala
planner-from-terms = No se aplica ninguna lista de precios
planner-buyers-pay = { $source }. El comprador paga: { $prices }
planner-new-terms = Los nuevos pedidos tendrán las condiciones del nuevo horario.
planner-copy-title = Copiar un día o una semana
planner-source = Copiar de
planner-target = Copiar a
planner-target-hint = Para una semana, elija su primer día.
planner-kills-hint = Las butacas que retiró de la venta siguen fuera de venta en las copias.
planner-omit = Omitir
planner-copy = Copiar como borradores
planner-repeat = Copiar a la semana siguiente
planner-not-copied = No se copió nada debido a estos problemas
planner-copy-rest = Copiar solo las demás
planner-copy-loses-kills = { $count ->
    [one] Las butacas bloqueadas saldrían a la venta en una copia ({ $copies }). Para evitarlo, marque «Copiar butacas fuera de venta».
   *[other] Las butacas bloqueadas saldrían a la venta en { $count } copias ({ $copies }). Para evitarlo, marque «Copiar butacas fuera de venta».
}
planner-copy-outdated-kills = { $count ->
    [one] El plano de la sala ha cambiado, por lo que las butacas bloqueadas saldrán a la venta en una copia ({ $copies }). Bloquéelas de nuevo antes de publicar.
   *[other] El plano de la sala ha cambiado, por lo que las butacas bloqueadas saldrán a la venta en { $count } copias ({ $copies }). Bloquéelas de nuevo antes de publicar.
}
planner-copy-loses-room = { $count ->
    [one] Una copia no tendrá la sala de espera de su original ({ $copies }). Configúrela de nuevo si la necesita.
   *[other] { $count } copias no tendrán la sala de espera de sus originales ({ $copies }). Configúrela de nuevo si la necesita.
}
planner-kill-reason = Copiado de otra función
planner-details = Ventas y detalles
planner-move = Mover
planner-remove = Eliminar la función
planner-hall-hint = Solo una función sin pedidos ni reservas puede cambiar de sala. Recibe un enlace nuevo y una lista de espera vacía.
planner-loses-kills = Los asientos bloqueados pertenecen a la sala anterior. En la nueva sala, todos los asientos estarán a la venta.
planner-loses-room = La sala de espera dejará de aplicarse a esta función. Configúrela de nuevo tras el cambio.
planner-loses-key = Se eliminará la clave de importación «{ $key }». Cambie también la sala y la hora en su archivo, o la próxima importación volverá a crear la función.
planner-keys = Arrastre una función, o enfóquela y use las flechas: izquierda y derecha cambian la hora, arriba y abajo la sala. Con Mayús, se mueve una hora o un día. Intro guarda y Escape cancela.
planner-tight = El tiempo de preparación es insuficiente.
planner-not-moved = No se ha movido.
planner-no-response = No se confirmó el cambio. Recargue la página para ver la programación actual.
planner-unpublished = { $count ->
    [one] Una función de esta semana es un borrador y aún no está a la venta.
   *[other] { $count } funciones de esta semana son borradores y aún no están a la venta.
}
planner-publish = Publicar esta semana
planner-publish-event = Publicar también el borrador «{ $title }», en todos los recintos. Hasta entonces, sus funciones siguen ocultas.
planner-done-add = Las funciones están en el calendario. Los borradores salen a la venta después de publicar la semana.
planner-done-move = Se ha movido la función.
planner-done-remove = Se ha eliminado la función.
planner-done-publish = La semana está publicada.
planner-done-publish-drafts = Las funciones de eventos en borrador siguen ocultas hasta que publique esos eventos. Las demás funciones de la semana están publicadas.
planner-fault-no-price = Faltan precios para esta sala y hora. Elija o cree una lista de precios.
planner-fault-skipped = Esta hora no existe por el cambio de horario.
planner-fault-same-days = La copia no debe solaparse con los días copiados.
planner-fault-empty = No hay funciones que copiar.
planner-fault-orders = Una función con pedidos no puede cambiar de sala.
planner-fault-holds = Hay entradas reservadas. Podrá cambiar la sala cuando se liberen.
planner-has-orders = Esta función tiene pedidos. Cancélela en «Ventas y detalles» para reembolsar a los compradores.
