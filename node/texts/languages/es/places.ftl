# Locations in search and in the venue form. Parts in brackets are links.

search-filters = Filtros
search-words = Qué busca
search-radius = Distancia
any-distance = Cualquiera
search-elsewhere = O quizá buscaba:
search-approximate = Hemos situado este código postal por sus primeros caracteres; las distancias son aproximadas.
search-nothing-near = No hay nada cerca
search-nearest = El resultado más cercano está a { $distance }: { $place }.
search-farther = Buscar más lejos
unknown-place = No conocemos este lugar. Pruebe con una ciudad cercana o añada el país: «75009 Francia».
places-source = Datos de lugares adaptados de [GeoNames],
places-licence = con licencia [CC BY 4.0].
org-place-follows = Indique la ciudad, el código postal o ambos. De ahí deducimos el país y la zona horaria.
org-venue-change-time = Si corrige la zona horaria, las próximas funciones conservan su hora local y sus entradas siguen siendo válidas.
org-venue-change-email = Si cambia la dirección o la zona horaria, quienes tengan entradas para una función próxima recibirán un correo con las entradas actualizadas.
org-place-understood = Entendido: { $place } · zona horaria { $zone }
org-place-by-hand = Indicar a mano el país, la zona horaria o la posición
org-place-by-hand-hint = Lo que deje vacío se deduce de la dirección. Con latitud y longitud, en grados, las distancias son exactas.
org-fault-place-unknown = No podemos situar esta dirección. Revise la ciudad y el código postal, o indique el país y la zona horaria.
org-fault-place-several = Podría ser { $places }. Indique la ciudad y el código postal, o elija el país y, si hace falta, la zona horaria.
