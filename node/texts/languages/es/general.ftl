skip-to-content = Saltar al contenido
main-navigation = Navegación principal
breadcrumb = Ruta de navegación
language = Idioma
whats-on = Cartelera
my-bookings = Mis reservas
cluster = Clúster
help = Ayuda
refunds = Reembolsos
for-developers = Para desarrolladores
promise = Verá el total con todos los gastos antes de pagar.
stale = Está viendo los datos de hace { $age }. La disponibilidad puede haber cambiado y algunas compras no son posibles ahora.
site-description = Entradas para teatro, conciertos, cine, deporte y museos.
search = Buscar
search-everything = Buscar en todo el sitio
more-menu = Más
how-refunds-work = Cómo funcionan las cancelaciones
from-price = desde [{ $price }]
sold-out-except-wheelchair = Agotado, salvo plazas para silla de ruedas
promo-code-required = Solo con código promocional
stars-of-five = { $stars } de 5 estrellas

tickets = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas
}
seconds = { $count ->
    [one] { $count } segundo
   *[other] { $count } segundos
}
minutes = { $count ->
    [one] { $count } minuto
   *[other] { $count } minutos
}
hours = { $count ->
    [one] { $count } hora
   *[other] { $count } horas
}
days = { $count ->
    [one] { $count } día
   *[other] { $count } días
}
metres-away = { $distance }{ "\u00A0" }m
kilometres-away = { $distance }{ "\u00A0" }km
miles-away = { $distance }{ "\u00A0" }millas
