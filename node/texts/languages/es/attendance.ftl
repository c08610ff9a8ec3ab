# Attendance in the sales report, and the scans of a rescheduled performance.

report-title-attendance = Asistencia
report-about-attendance = Según el día de la función. Las ausencias se cuentan cuando termina, y solo si se escaneó alguna entrada. Una función aparece cuando empieza o se escanea una entrada.
report-column-starts-at = Inicio
report-column-admitted = Han entrado
report-column-no-shows = Ausencias
attendance-since = Estas cifras empiezan el { $date }. Para funciones anteriores, elija fechas o use la descarga.
attendance-partial = Faltan algunas funciones, porque su recinto no responde.
attendance-too-long = El periodo tiene demasiadas funciones. Elija uno más corto.
attendance-download = Descargar la asistencia (CSV)

scans-earlier = { $count ->
    [one] Se escaneó { $count } entrada para la fecha anterior. Cuenta como usada en la nueva fecha.
   *[other] Se escanearon { $count } entradas para la fecha anterior. Cuentan como usadas en la nueva fecha.
}
scans-undo = Deshacer estos escaneos
scans-undo-hint = Deshaga los escaneos si el público se fue a casa. Sus entradas vuelven a dar acceso, y los compradores pueden cancelarlas.
scans-undo-refunds = Los reembolsos pueden llegar entonces a { $amount }.
scans-ask-venue = Solo el personal del recinto que puede editar pedidos puede deshacer escaneos.
scans-reschedule-words = Las entradas sin usar siguen siendo válidas para la nueva fecha. Los compradores pueden cancelarlas con reembolso íntegro durante dos semanas, o hasta el inicio si es antes.
scans-undone = Se han deshecho los escaneos.
scans-kept = Se han deshecho los escaneos, salvo en las entradas cuya salida se escaneó después o que tienen demasiados escaneos deshechos.
