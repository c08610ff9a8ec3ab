# The organizer's navigation and dashboard.

dashboard-nav = Páginas del organizador
dashboard-nav-customers = Clientes
dashboard-nav-import = Importar
dashboard-nav-payouts = Cobros
dashboard-nav-team = Equipo
dashboard-nav-api-keys = Claves de API
dashboard-nav-audit = Registro de auditoría
dashboard-nav-settings = Ajustes
staff-events = Eventos
staff-all-events = Todos los eventos
staff-price-lists = Listas de precios
staff-calendar = Calendario
staff-box-office = Taquilla
staff-reports = Informes
staff-general = General
staff-checklist = Primeros pasos
staff-shop = Ver la tienda
staff-till = Caja
staff-door = Acceso
staff-open-report = Abrir informe
staff-alerts-takedowns = Eventos retirados
staff-alerts-keys = Claves de API que caducan pronto
staff-alerts-disputes = Recintos con pagos en disputa
staff-alerts-invoices = Recintos con facturas en espera
staff-alerts-refunds = Recintos con reembolsos fallidos
staff-alerts-balances = Recintos con saldos pendientes
staff-new-standing = Nuevo evento sin asientos
staff-with-seats = Con asientos
staff-with-seats-words = Los compradores eligen su asiento en un plano, como en un teatro o un cine.
staff-without-seats = Sin asientos
staff-without-seats-words = Los compradores eligen cuántas entradas quieren, como en un club, un festival o un museo.
staff-no-events = Aún no hay eventos
staff-no-events-words = Un evento es una obra, una película, un concierto, un festival o una exposición con una o varias funciones.
staff-no-customers = Los clientes aparecen aquí tras su primer pedido.
staff-filter-events = Filtrar por título
staff-filter-venues = Filtrar por nombre o ciudad
staff-next-performance = Próxima función
staff-no-matches = Revise la ortografía o pruebe con menos palabras.
staff-all-matches = Ver todos los resultados
staff-search-scope = Pedidos, clientes y eventos
staff-search-hint = Introduzca un nombre, un correo electrónico, un teléfono, un número de reserva o de factura, el código de una tarjeta regalo o un título.
search-similar = Nombres parecidos
search-similar-tag = Nombre parecido
search-subscribers = Abonados que no han renovado
search-more-subscribers = Hay más abonados. Escriba más letras del nombre.
search-open-renewal = Abrir la renovación
staff-box-office-lead = Venda entradas en la caja y escanéelas en el acceso.
staff-no-box-office = Cada uno de sus recintos tiene una caja y un lector de entradas.
dashboard-own-organization = Mi organización
dashboard-switch = Cambiar de organización
dashboard-attention = Requiere atención
dashboard-attention-incomplete = Esta lista está incompleta: algunas comprobaciones no han terminado. Vuelve a cargar la página.
dashboard-setup = Prepárese para vender entradas
dashboard-setup-open = Abrir la lista de pasos
dashboard-payouts = Termine de configurar los cobros.
dashboard-key-expires = La clave de API «{ $name }» caduca pronto.
dashboard-failed-refunds = { $venue } tiene reembolsos fallidos.
dashboard-disputes = Pagos en disputa en { $venue }: { $number }. Abre la disputa más antigua.
dashboard-questions = Hay clientes esperando una respuesta.
dashboard-invoices = Hay facturas de { $venue } que no se pueden emitir porque faltan datos.
dashboard-webhooks = Fallan las entregas a un endpoint de webhook.
dashboard-drafts = { $count ->
    [one] { $count } evento sigue en borrador.
   *[other] { $count } eventos siguen en borrador.
}
dashboard-today-performances = Funciones de hoy
dashboard-nothing-today = Hoy no hay funciones.
dashboard-later-today = Funciones posteriores de hoy
dashboard-admitted = { $count ->
    [one] { $count } acceso
   *[other] { $count } accesos
}
dashboard-sales = Ventas tras reembolsos
dashboard-today = Hoy
dashboard-week = Últimos 7 días
dashboard-partial = En estas cifras faltan algunas funciones.

result-indexing = Este resultado está incompleto: todavía se están indexando ventas anteriores. Vuelve a intentarlo en unos minutos.
result-unreachable = { $count ->
    [one] Este resultado está incompleto: no se pudo contactar con un recinto.
   *[other] Este resultado está incompleto: no se pudo contactar con { $count } recintos.
}
