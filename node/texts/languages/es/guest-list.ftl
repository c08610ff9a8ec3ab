# The guest list of a performance.

guests-title = Lista de invitados
guests-add = Añadir invitados
guests-lines = Invitados
guests-lines-hint = Un invitado por línea, como «Ana Ruiz», «Ana Ruiz +2» o «Ana Ruiz, 3». Puede pegar una hoja de cálculo con su fila de encabezados. Añada un correo electrónico para enviar las entradas.
guests-note = Nota
guests-preview = Vista previa
guests-confirm = Añadir a la lista de invitados
guests-result = Resultado
guests-new = { $count ->
    [one] { $count } invitado nuevo
   *[other] { $count } invitados nuevos
}
guests-status-new = Nuevo
guests-similar = Posible duplicado de { $name }
guests-status-listed = Ya está en la lista
guests-status-repeated = Duplicado, se omite
guests-status-left-out = Omitir
guests-status-invalid-name = Falta el nombre o es muy largo
guests-status-invalid-quantity = Cantidad dudosa o muy alta
guests-status-invalid-email = Correo electrónico no válido
guests-doubtful = Revise esta línea
guests-doubts = Las líneas marcadas pueden haberse leído mal. Decida sobre cada una, o corrija la lista y vuelva a abrir la vista previa. En una hoja de cálculo, use los encabezados «Nombre» y «Entradas» o «Acompañantes».
guests-doubt-quantity = La cantidad puede ser otra.
guests-doubt-several-guests = Pueden ser varios invitados.
guests-doubt-remark = Puede ser un encabezado o contener un comentario.
guests-doubt-shifted-cells = Las celdas no coinciden con las columnas.
guests-doubt-long-number = Un número largo no se ha leído como cantidad.
guests-unread = No se ha leído: { $parts }
guests-decide = Elegir…
guests-decide-add = Añadir como se muestra
guests-ignored = No se han leído estos títulos, columnas y totales: { $parts }
guests-listed-with = Ya está en la lista con { $tickets }
guests-quantities-kept = Las cantidades de los invitados de la lista no cambian. Para reducirlas, cancele entradas en el pedido del invitado. Para aumentarlas, añada una línea con otro nombre, o use este formulario con el correo electrónico del invitado:
guests-too-few-tickets = { $count ->
    [0] No quedan entradas. Acorte la lista o habilite más entradas.
    [one] Solo queda una entrada. Acorte la lista o habilite más entradas.
   *[other] Solo quedan { $count } entradas. Acorte la lista o habilite más entradas.
}
guests-fault-lines = Corrija las líneas marcadas en la vista previa.
guests-fault-undecided = Añada u omita cada línea marcada en la vista previa.
guests-fault-count = Indique entre 1 y { $most } invitados cada vez.
guests-fault-tickets = Añada como máximo { $most } entradas cada vez.
guests-added = { $count ->
    [one] Se ha añadido { $count } invitado.
   *[other] Se han añadido { $count } invitados.
}
guests-count = { $count ->
    [0] Aún no hay invitados
    [one] { $count } invitado
   *[other] { $count } invitados
}
guests-arrived = Han llegado
guests-arrived-of = Han llegado { $arrived } de { $tickets }
guests-remove = Quitar
guests-remove-words = Al quitar a un invitado se cancelan sus entradas sin usar.
guests-removed = Se han cancelado las entradas sin usar del invitado.
guests-canceled = Las entradas de estos invitados se cancelaron con la función. No se ha avisado a los invitados sin dirección de correo; contacte usted con ellos.
