# Sales reports for organizers.

sales-title = Ventas
sales-about = Así se venden sus eventos. Los días siguen la zona horaria de cada recinto.
sales-download = Descargar como tabla (CSV)
sales-period = Periodo
sales-days = { $count ->
    [one] Hoy
   *[other] Últimos { $count } días
}
sales-always = Todo
sales-from = Desde
sales-to = Hasta
sales-fault-order = El último día es anterior al primero. Se muestran todos los días.
sales-currency = Moneda
sales-uncounted = { $count ->
    [one] Faltan las ventas de una fecha: todavía se están contando, o no se puede contactar con su recinto.
   *[other] Faltan las ventas de { $count } fechas: todavía se están contando, o no se puede contactar con sus recintos.
}

sales-sold = Ventas brutas
sales-net = Tras reembolsos
sales-net-seasons = De ello, abonos y pases de festival
sales-net-singles = De ello, entradas sueltas
sales-tickets = Entradas vendidas
sales-tickets-gross = Entradas vendidas, incluidas las canceladas
sales-cancelled = Entradas canceladas
sales-views = Visitas a la página de entradas
sales-views-words = en total; reservas: { $holds }, compras: { $bought }
sales-conversion = Reservas que acabaron en compra
sales-conversion-words = { $bought } de { $holds } en total

sales-by-day = Ventas por día
sales-by-week = Ventas por semana
sales-by-month = Ventas cada 30 días
sales-best = El mejor momento: { $when }, { $amount }
sales-as-table = Mostrar como tabla
sales-when = Cuándo
sales-day = Día
sales-nothing = No se vendió nada en este periodo
sales-nothing-words = En cuanto alguien compre una entrada, aparecerá aquí.

sales-pace = Ritmo de venta
sales-pace-words = Entradas vendidas tras cancelaciones: { $own }. A estas alturas, las fechas anteriores en esta sala llevaban { $earlier } de media.
sales-days-before = { $count ->
    [0] El mismo día
    [one] 1 día antes
   *[other] { $count } días antes
}
sales-start = Inicio
sales-this-date = Esta fecha
sales-earlier-dates = Fechas anteriores, de media

sales-all-events = Mostrar todos los eventos
sales-by-event = Por evento
sales-event = Evento
sales-compared = Comparación
sales-by-campaign = Por campaña
sales-by-campaign-words = Para ver qué enlaces venden entradas, basta con añadirles parámetros UTM. Por ejemplo:
sales-by-campaign-example = ?utm_source=newsletter&utm_campaign=primavera
sales-campaign = Campaña
sales-source = Fuente
sales-medium = Medio
sales-campaigns-top = Solo se muestran las campañas con más ingresos.
sales-campaigns-download = Descargar todas las campañas (CSV)
sales-campaigns-truncated = Hay demasiadas campañas, así que estas cifras están incompletas. Se puede elegir un periodo más corto o un solo evento, o exportar los pedidos.
sales-by-type = Por categoría y tipo de entrada
sales-by-type-words = Entradas válidas ahora, sin importar cuándo se vendieron.
sales-type = Entrada
sales-valid = Entradas válidas

sales-heat = Qué asientos se venden
sales-heat-dates = { $count ->
    [one] De una fecha
   *[other] De las últimas { $count } fechas
}
sales-heat-sample = Esta es una muestra de una sala y no incluye todas las fechas del evento.
sales-heat-words = La sala: cuanto más intenso es el color de un asiento, más veces se vendió. La tabla de abajo muestra lo mismo por zonas.
sales-never = Nunca vendido
sales-most-often = Los más vendidos
sales-section = Zona
