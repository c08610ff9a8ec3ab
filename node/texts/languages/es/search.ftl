search-found = { $count ->
    [one] { $count } resultado para «{ $words }»
   *[other] { $count } resultados para «{ $words }»
}
search-found-nothing = Ningún resultado para «{ $words }»
find-something = Encuentre algo que ver
narrow-results = Filtrar los resultados
price-up-to = Precio máximo
any-price = Cualquiera
order-of-results = Orden
sort-relevance = Más relevantes
sort-date = Más próximos en fecha
sort-distance = Más cercanos
sort-price = Más baratos
sort-rating = Mejor valorados
with-free-places = Ocultar agotados
apply = Aplicar
search-understood = Entendido:
search-did-you-mean = ¿Quiso decir [{ $words }]?
no-such-zip = El código postal { $zip } no existe. Cerca están
no-results-hint = Pruebe con menos palabras, otro día o un lugar más grande. Puede escribir como habla: «jazz en Madrid este fin de semana».
search-instead-there = No hay resultados para «{ $words }» cerca de { $place }. Estos son otros eventos en la zona.
search-instead-near-you = No hay resultados para «{ $words }» cerca de usted. Estos son otros eventos en su zona.
search-instead-then = No hay resultados para «{ $words }» en esas fechas. Estos son otros eventos para entonces.
search-instead-for-audience = No hay resultados de «{ $words }» para este público. Estos eventos cumplen sus demás condiciones.
search-dropped-words = Ningún resultado contiene todas sus palabras. Estos contienen algunas.
search-dropped-conditions = No hay resultados con ese lugar, horario o precio. Estos solo contienen sus palabras.
search-location-unknown = No conocemos su ubicación, así que estos resultados son de cualquier lugar.
search-where-are-you = ¿Dónde está?
no-upcoming-dates = Sin próximas fechas
see-whats-on = Ver la cartelera
more-results = Más resultados
sold-out = Agotado
places-left = { $count ->
    [one] Queda { $count } entrada
   *[other] Quedan { $count } entradas
}
within = { $place }, a menos de { $distance }
near-you = cerca de usted
day-to-day = { $from } al { $to }
free-of-charge = gratis
up-to-price = hasta { $price }
search-not-sold-out = con entradas
search-time = Hora de inicio
search-time-any = Cualquier hora
search-time-between = de { $from } a { $to }
search-time-from = { $from } o más tarde
search-time-until = { $to } o antes
search-audience = Público
search-audience-any = Cualquiera
search-for-children = para niños
search-for-all-ages = para todas las edades
search-for-age = para la edad de { $age }
search-for-adults = para adultos
search-for-adults-only = solo para adultos
search-rated = clasificación +{ $age }
search-rated-pg = clasificación PG

kinds-concert = Conciertos
kinds-movie = Películas
kinds-theatre = Teatro
kinds-musical = Musicales
kinds-opera = Ópera
kinds-dance = Danza
kinds-sport = Deporte
kinds-comedy = Comedia
kinds-family = Familia
kinds-festival = Festivales
kinds-talk = Charlas
kinds-other = Otros eventos
kinds-venue = Recintos
kinds-person = Artistas
