### The customer list and marketing consent.

consent-checkbox = Quiero recibir novedades y ofertas por correo electrónico. Remitente: { $organization }. Puedo retirar este consentimiento en cualquier momento.
consent-organizer-of = el organizador de «{ $event }»
consent-notice-granted = Aceptó recibir novedades y ofertas por correo electrónico. Remitente: { $organization }.
consent-notice-withdrawn = Se retiró su consentimiento para recibir novedades y ofertas. Remitente: { $organization }.
consent-withdraw = Retirar el consentimiento
consent-withdraw-for-customer = Retirar el consentimiento a petición del cliente
consent-history-withdrawn = Se retiró el consentimiento de marketing.
consent-title = Consentimiento de marketing
consent-granted = Otorgado
consent-withdrawn = Retirado
consent-none = No otorgado
customers-title = Clientes
customers-count = { $count ->
    [one] Un cliente
   *[other] { $count } clientes
}
customers-search = Nombre o correo electrónico
customers-all = Todos los clientes
customers-with-consent = Con consentimiento
customers-without-consent = Sin consentimiento
customers-season-ticket = Abono
customers-any-season-ticket = Cualquier abono
customers-last-purchase-from = Última compra desde
customers-last-purchase-to = Última compra hasta
customers-filter-clear = Mostrar todos los clientes
withdrawals-title = Consentimientos retirados
withdrawals-lead = Quite estos contactos de su herramienta de envíos. Un cliente borrado no tiene aquí dirección de correo. Búsquelo por la reserva, que figura en la última columna de la lista de clientes descargada.
withdrawals-since = Desde
withdrawals-since-hint = Indique el día de su última descarga, o déjelo vacío para obtener todos.
withdrawals-csv = Descargar (CSV)
withdrawals-xlsx = Descargar (Excel)
customers-sorted = Ordenados por su última compra, de la más reciente a la más antigua.
customers-unfinished = Aún no se ha buscado en las compras anteriores. La búsqueda continúa con «Más clientes».
customers-no-more = No hay más clientes.
customers-older-purchases = Compras anteriores
customers-spend = Gasto neto
customers-last-purchase = Última compra
customers-more = Más clientes
customers-csv = Descargar esta lista (CSV)
customers-xlsx = Descargar esta lista (Excel)
customers-history = Historial de compras
customers-purchase = Compra
customers-bookings = Reservas
customers-attended = Asistieron
customers-refunded = Reembolsado
customers-open = Datos e historial del cliente
customers-no-email = Sin dirección de correo electrónico
customers-subscriptions = Abonos
contact-title = Datos de contacto
contact-none = Aún no hay teléfono, dirección postal ni nota.
contact-edit = Editar los datos de contacto
contact-phone = Teléfono
contact-address = Dirección postal
contact-note = Nota interna
contact-note-hint = Solo el personal ve la nota. Los clientes pueden solicitarla con sus datos personales.
