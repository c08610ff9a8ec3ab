suggestions = Sugerencias
what-movie = película
what-concert = concierto
what-theatre = teatro
what-musical = musical
what-opera = ópera
what-dance = danza
what-sport = deporte
what-comedy = comedia
what-family = familiar
what-festival = festival
what-talk = charla
what-other = otros
what-venue = recinto
what-performer = artista
what-help = ayuda
what-city = ciudad
what-genre = género

one-minute-left = Queda un minuto para pagar sus entradas.
fifteen-seconds-left = Quedan quince segundos.
one-moment = Un momento…

moved-here = El servidor en el que estaba no responde, así que continúa en este.
moved-on = El servidor en el que estaba no responde, así que otro continúa por usted.
go-on-there = Continuar en el siguiente servidor
no-connection = Sin conexión
no-connection-staff-words = No se puede contactar con el servidor, o su certificado HTTPS no es válido. Vuelva a intentarlo para ver el mensaje de error del navegador.
no-connection-words = No se puede contactar con el servidor. Compruebe su conexión y vuelva a intentarlo.
did-not-work = No ha funcionado
answer-not-understood = Respuesta inesperada del servidor. Vuelva a cargar la página.

dismiss = Cerrar
seat-not-sold-online = no se vende en línea
seat-selected = seleccionada
seat-taken = ocupada
seat-name = Fila { $row }, butaca { $seat }
seat-place = { $section }, fila { $row }, butaca { $seat }
seat-place-short = { $section } · Fila { $row } · Butaca { $seat }
row-name = Fila { $row }
row-of-section = { $section }, fila { $row }
seat-number = Butaca { $seat }
is-taken = { $place } está ocupada.
now-selected = { $place } seleccionada. { $tickets }, { $total }.
now-removed = { $place } quitada. { $tickets }, { $total }.
ticket-count = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas
}
area-shrank = { $count ->
    [one] En { $area } solo queda { $count } plaza. Se ha reducido su selección.
   *[other] En { $area } solo quedan { $count } plazas. Se ha reducido su selección.
}
live = En directo
reconnecting = Reconectando…
map-changed = Cambiado
load-again = Volver a cargarlo
continue-with-rest = Continúe con el resto o elija otras.
choose-others = Elija otras.
still-held = Reserva activa: quedan { $left }
go-to-checkout = Ir al pago
give-back = Liberar las entradas
ticket-for = Entrada para { $place }
remove = Quitar
remove-place = Quitar { $place }
tickets-for-area = Entradas de { $kind } para { $area }, { $price } cada una
one-less = Una menos: { $kind }, { $area }
one-more = Una más: { $kind }, { $area }
places-left-in-area = { $count ->
    [one] queda { $count }
   *[other] quedan { $count }
}
area-sold-out = Agotado
none-free = ninguna libre
free-count = { $count ->
    [one] { $count } libre
   *[other] { $count } libres
}
wheelchair-spaces-free = { $count ->
    [one] { $count } plaza para silla de ruedas
   *[other] { $count } plazas para silla de ruedas
}
companion-seats-free = { $count ->
    [one] { $count } butaca de acompañante
   *[other] { $count } butacas de acompañante
}
join-waitlist = Apuntarme a la lista de espera
not-for-sale = { $place } ya no está a la venta.
place-not-sold-online = { $place } no se vende en línea.
area-has-left = { $count ->
    [one] En { $area } queda { $count } plaza.
   *[other] En { $area } quedan { $count } plazas.
}
one-customer-limit = { $count ->
    [one] Cada cliente puede tener { $count } entrada para esta función.
   *[other] Cada cliente puede tener { $count } entradas para esta función.
}
seat-is-wheelchair = plaza para silla de ruedas
seat-is-companion = butaca de acompañante
seat-is-restricted = visibilidad reducida
seats-fit = { $count ->
    [one] Coincide { $count } butaca libre.
   *[other] Coinciden { $count } butacas libres.
}
list-none-fit = Ninguna butaca libre coincide. Pruebe a cambiar los filtros.
map-not-shown = El plano no se puede mostrar aquí. «Las mejores disponibles» funciona sin él.
map-did-not-arrive = No se ha podido cargar el plano
try-again = Reintentar
seats-place = { $section }, fila { $row }, butacas { $seats }
just-taken = { $count ->
    [one] Otra persona acaba de reservar { $places }; se ha quitado de su selección.
   *[other] Otra persona acaba de reservar { $places }; se han quitado de su selección.
}
find-nearest = { $count ->
    [one] Buscar la más cercana
   *[other] Buscar las más cercanas
}
taken-before-hold = { $count ->
    [one] Otra persona acaba de reservar { $places }, así que no se ha reservado nada.
   *[other] Otra persona acaba de reservar { $places }, así que no se ha reservado nada.
}
from-amount = desde { $price }
seats-free = { $count ->
    [one] { $count } butaca libre
   *[other] { $count } butacas libres
}
section-sold-out = agotado
map-filtered = El plano muestra solo las butacas que coinciden con sus filtros.
map-unfiltered = El plano muestra todas las butacas.
none-like-these = No hay otras como estas.
ask-for-fewer = Pida menos entradas o busque en cualquier lugar.
best-for-you = Las mejores para usted: { $places }. Entradas: { $total }.
not-side-by-side = No juntas, pero cerca: { $places }. Entradas: { $total }.
show-others = Mostrar otras
none-together = { $seats ->
    [one] No hemos encontrado ninguna butaca.
   *[other] No hemos encontrado { $seats } butacas juntas.
}
places-selected = { $places } seleccionadas.
nothing-like-it = No queda nada parecido.
row-and-seat = fila { $row }, butaca { $seats }
row-and-seats = fila { $row }, butacas { $seats }
two-apart = Estas dos están separadas: { $places }.
some-apart = Estas no están todas juntas: { $places }.
find-together = { $seats ->
    [one] Buscar una cerca
   *[other] Buscar { $seats } juntas cerca
}
seat-in-row = la butaca { $seat } de la fila { $row }
leaves-single = { $count ->
    [one] Así queda suelta { $places }. Si puede, desplace su selección una butaca.
   *[other] Así quedan sueltas { $places }. Si puede, desplace su selección una butaca.
}
map-live-again = El plano vuelve a estar en directo.
map-changed-words = El plano o los precios han cambiado.
you-are-offline = No tiene conexión.
line-is-broken = Se ha perdido la conexión.
map-shows-state-of = El plano muestra lo que estaba libre a las { $time }; se actualizará en cuanto vuelva la conexión.
map-may-be-old = El plano puede estar desactualizado; se actualizará en cuanto vuelva la conexión.
sketch-of-view = Boceto de la vista. { $words }
payment-incomplete = Revise los datos del pago, por favor.
payment-not-started = No se pudo iniciar el pago. Inténtelo de nuevo, por favor.
gateway-silent = El proveedor de pagos no responde. Inténtelo de nuevo, por favor.
kept-ticket = No hay conexión. Esta es su entrada tal como estaba la última vez que la abrió.
