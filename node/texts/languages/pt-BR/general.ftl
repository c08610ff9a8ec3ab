skip-to-content = Ir para o conteúdo
main-navigation = Principal
breadcrumb = Trilha de navegação
language = Idioma
whats-on = Programação
my-bookings = Meus pedidos
cluster = Cluster
help = Ajuda
refunds = Reembolsos
for-developers = Para desenvolvedores
promise = Você vê o total com todas as taxas antes de pagar.
stale = Última atualização há { $age }. A disponibilidade pode ter mudado, e algumas compras podem não ser possíveis agora.
site-description = Ingressos para teatro, shows, cinema, esportes e museus.
search = Buscar
search-everything = Tudo
more-menu = Mais
how-refunds-work = Como funciona o cancelamento
from-price = a partir de [{ $price }]
sold-out-except-wheelchair = Esgotado, exceto espaços para cadeira de rodas
promo-code-required = Requer cupom
stars-of-five = { $stars } de 5 estrelas
tickets = { $count ->
    [0] { $count } ingressos
    [one] { $count } ingresso
   *[other] { $count } ingressos
}
seconds = { $count ->
    [0] { $count } segundos
    [one] { $count } segundo
   *[other] { $count } segundos
}
minutes = { $count ->
    [0] { $count } minutos
    [one] { $count } minuto
   *[other] { $count } minutos
}
hours = { $count ->
    [one] { $count } hora
   *[other] { $count } horas
}
days = { $count ->
    [one] { $count } dia
   *[other] { $count } dias
}
metres-away = { $distance }{ "\u00A0" }m
kilometres-away = { $distance }{ "\u00A0" }km
miles-away = { $distance }{ "\u00A0" }mi
