search-found = { $count ->
    [0] { $count } resultados para “{ $words }”
    [one] { $count } resultado para “{ $words }”
   *[other] { $count } resultados para “{ $words }”
}
search-found-nothing = Nada para “{ $words }”
find-something = Encontre algo para ver
narrow-results = Refinar os resultados
price-up-to = Preço até
any-price = Qualquer
order-of-results = Ordenar por
sort-relevance = Relevância
sort-date = Data mais próxima
sort-distance = Mais perto
sort-price = Menor preço
sort-rating = Melhor avaliação
with-free-places = Ocultar esgotados
apply = Aplicar
search-understood = Sua busca:
search-did-you-mean = Você quis dizer [{ $words }]?
no-such-zip = O CEP { $zip } não existe. Códigos próximos:
no-results-hint = Tente menos palavras, outro dia ou uma área maior. Use os filtros para escolher o lugar e a data.
search-instead-there = Nada corresponde a “{ $words }” perto de { $place }. Veja o que mais há por lá.
search-instead-near-you = Nada corresponde a “{ $words }” perto de você. Veja outros eventos.
search-instead-then = Nada corresponde a “{ $words }” nesse período. Veja outros eventos no mesmo período.
search-instead-for-audience = Nada corresponde a “{ $words }” para este público. Estes eventos atendem aos seus outros critérios.
search-dropped-words = Nada corresponde a todas as suas palavras. Estes resultados correspondem a algumas delas.
search-dropped-conditions = Nada corresponde a esse lugar, horário ou preço. Estes resultados apenas contêm suas palavras.
search-location-unknown = Não sabemos sua localização, por isso estes resultados são de todos os lugares.
search-where-are-you = Onde você está?
no-upcoming-dates = Sem próximas datas
see-whats-on = Ver a programação
more-results = Mais resultados
sold-out = Esgotado
places-left = { $count ->
    [0] { $count } disponíveis
    [one] { $count } disponível
   *[other] { $count } disponíveis
}
within = { $place }, em um raio de { $distance }
near-you = perto de você
day-to-day = de { $from } a { $to }
free-of-charge = grátis
up-to-price = até { $price }
search-not-sold-out = com ingressos disponíveis
search-time = Horário de início
search-time-any = Qualquer horário
search-time-between = das { $from } às { $to }
search-time-from = a partir das { $from }
search-time-until = até as { $to }
search-audience = Público
search-audience-any = Qualquer pessoa
search-for-children = para crianças
search-for-all-ages = para todas as idades
search-for-age = para { $age } anos
search-for-adults = para adultos
search-for-adults-only = somente adultos
search-rated = classificação { $age }+
search-rated-pg = com orientação dos pais
kinds-concert = Shows
kinds-movie = Filmes
kinds-theatre = Teatro
kinds-musical = Musicais
kinds-opera = Ópera
kinds-dance = Dança
kinds-sport = Esporte
kinds-comedy = Comédia
kinds-family = Família
kinds-festival = Festivais
kinds-talk = Palestras
kinds-other = Outros eventos
kinds-venue = Locais
kinds-person = Artistas
