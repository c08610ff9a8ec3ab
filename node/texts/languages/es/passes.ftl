# A package whose dates have no seats. Each text replaces one about season tickets.

pass-name = Pase
pass-names = Pases
pass-series-summary = { $count ->
    [one] Acceso en { $count } fecha restante
   *[other] Acceso en { $count } fechas
}
pass-dates = Fechas
pass-price-series = Por persona, para todas las fechas.
pass-price-remaining = Por persona. Solo paga las fechas restantes.
pass-price-choice = { $count ->
    [one] Por persona, para { $count } evento. Añada más con la misma tarifa.
   *[other] Por persona, para { $count } eventos. Añada más con la misma tarifa.
}
pass-choose = Elegir pases
pass-quantity-note = Cada pase admite a una persona en todas las fechas. Los precios son del pase completo.
pass-step = Fecha { $nth } de { $max }. Sus entradas se reservan cuando las haya elegido todas. Estos precios son promedios; al pagar, el total se reparte en proporción a los precios de las entradas sueltas.
pass-terms = Estas entradas no son reembolsables. Solo puede cambiar una fecha si el mismo evento ofrece otra que usted aún no tenga, y solo desde que se venden entradas sueltas y dentro del plazo de esa fecha. Si se cancela una fecha, recibirá su parte del precio.
pass-exchange-note = Conserva el precio del pase y puede elegir una fecha que aún no incluya. Si la entrada es más cara, paga la diferencia; si es más barata, no hay reembolso. En la puerta, muestre las entradas nuevas.
pass-code = Este código permite entrar una vez en cada fecha del pase.
pass-code-except = Este código permite entrar una vez en cada fecha del pase, excepto: { $items }.
pass-code-terms = No vale para entradas transferidas o cambiadas, ni para fechas añadidas después. No lo comparta.
pass-use-code = En la puerta, muestre el código del pase que aparece arriba.
pass-email = Su pase: { $name }
pass-added-words = Esta fecha se añadió a su pase. Sus entradas tienen sus propios códigos.
pass-new = Nuevo pase
pass-empty = Aún no hay pases
pass-empty-words = Programe sus fechas y venda varias juntas a un solo precio.
pass-holders = Titulares del pase
pass-kind-series = Todas las fechas seleccionadas
pass-dates-hint = Seleccione las fechas del pase o todas las que se pueden elegir.
pass-price = Precio de un pase
pass-delete = Eliminar pase
pass-delete-words = Solo es posible mientras nadie tenga el pase.
pass-date-added = Los pases ya vendidos no incluyen las fechas añadidas. En la página siguiente puede regalarlas o venderlas a cada titular.
pass-renewals-source = Ofrecer la renovación a los titulares de
pass-renewals-hint = Al guardar aún no se envía ningún correo.
pass-no-holders = No se encontraron titulares.
pass-without-ticket = { $count ->
    [one] Esta fecha se añadió al pase. { $count } titular aún no tiene entrada.
   *[other] Esta fecha se añadió al pase. { $count } titulares aún no tienen entrada.
}
pass-give-all-words = Los titulares reciben invitaciones, hasta 200 cada vez. Si quedan más, vuelva a elegir esta opción.
