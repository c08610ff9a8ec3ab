# Changing several performances at once.

bulk-change = Cambiar varias funciones
bulk-for-selected = Para las seleccionadas
bulk-for-upcoming = Para todas las próximas
bulk-for-upcoming-from = Para todas las próximas desde esta fecha
bulk-prices = Cambiar precios
bulk-policy = Cambiar condiciones
bulk-kills = Copiar butacas fuera de venta
bulk-seat-map = Usar el plano más reciente
bulk-seat-map-outdated = { $count ->
    [one] { $count } próxima función se vende todavía con un plano anterior.
   *[other] { $count } próximas funciones se venden todavía con un plano anterior.
}
bulk-seat-map-unpriced = «{ $name }» no tiene precio, por lo que sus butacas no están a la venta.
bulk-cancel = Cancelar funciones
bulk-select-some = Seleccione entre 1 y { $most } funciones en la página del evento.
bulk-first-only = Solo se han seleccionado las primeras { $most } funciones. Para las demás, elija una fecha posterior en la lista y repita el cambio.
bulk-selected = { $count ->
    [one] { $count } función seleccionada
   *[other] { $count } funciones seleccionadas
}
bulk-blank-hint = Deje un campo vacío para conservar el valor actual de cada función.
bulk-source = Copiar de
bulk-kills-hint = Las butacas se identifican por zona, fila y número. Las que ya están fuera de venta siguen así. Los clientes no ven el motivo.
bulk-fault-blank = Rellene al menos un campo.
bulk-fault-source = Elija una función que tenga entre 1 y { $most } butacas fuera de venta.
bulk-preview = Vista previa
bulk-will-change = { $count ->
    [one] Se cambiará { $count } función
   *[other] Se cambiarán { $count } funciones
}
bulk-changed = { $count ->
    [one] Se ha cambiado { $count } función
   *[other] Se han cambiado { $count } funciones
}
bulk-details = Detalles
bulk-total = Total
bulk-kills-seats = { $count ->
    [one] Se retira de la venta { $count } butaca: { $seats }
   *[other] Se retiran de la venta { $count } butacas: { $seats }
}
bulk-refunds = Pedidos: { $orders } · Entradas: { $tickets } · Se devuelve: { $amount }
bulk-planned = Se cambiará
bulk-done = Hecho
bulk-skipped = Omitida
bulk-failed = Error
bulk-unknown = Sin respuesta
bulk-unknown-words = No se sabe si las funciones marcadas «Sin respuesta» han cambiado. Puede volver a intentarlo: ningún cambio se aplica dos veces.
bulk-retry = Volver a intentarlo
bulk-edit-again = Volver al formulario
bulk-back = Volver al evento
bulk-skip-same = No cambiaría nada.
bulk-skip-canceled = La función está cancelada.
bulk-skip-past = La función ya ha comenzado.
bulk-skip-currency = Sus precios están en { $currency }.
bulk-skip-category = Su sala no tiene la categoría de precio «{ $name }».
bulk-skip-concession = No tiene el tipo de entrada «{ $name }».
bulk-skip-hall = Su sala no tiene las mismas butacas.
bulk-skip-taken = Estas butacas están reservadas, vendidas o en un cupo: { $seats }
bulk-skip-changed = La función o las butacas que se copian cambiaron después de la vista previa.
bulk-skip-preview = La vista previa no mostraba ningún cambio para esta función.
bulk-skip-unavailable = La función se ha eliminado o usted no puede editarla.
