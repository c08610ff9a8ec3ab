# The organizer's navigation and dashboard.

dashboard-nav = Páginas del organizador
dashboard-nav-customers = Clientes
dashboard-nav-import = Importar
dashboard-nav-payouts = Cobros
dashboard-nav-team = Equipo
dashboard-nav-api-keys = Claves de API
dashboard-nav-audit = Registro de auditoría
dashboard-nav-settings = Ajustes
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
