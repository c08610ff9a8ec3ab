sell-link = Vender entradas
sell-title = Venda entradas para sus eventos
sell-lead = Desde una lectura para cuarenta personas hasta una temporada entera: cree su organización, dibuje su sala y empiece a vender.
sell-seats = Su sala, asiento por asiento
sell-seats-text = Dibuje filas, mesas y zonas de pie. El público elige sus asientos en un plano en tiempo real.
sell-channels = En línea y en taquilla
sell-channels-text = Venda los mismos asientos por ambas vías y escanee las entradas en la puerta con un móvil.
sell-team = Para todo su equipo
sell-team-text = Invite a sus colegas, cada uno con su propio acceso y su rol.
sell-approval = Revisamos cada organización nueva antes de que pueda vender.
sell-continue = Abrir su lista de pasos
sell-name-hint = El público verá este nombre. Puede cambiar todos los datos más tarde.
sell-legal-name = Razón social (opcional)
sell-street-address = Dirección postal (opcional)
sell-contact-email = Correo electrónico para clientes (opcional)
sell-create = Crear organización

setup-organization = Su organización
setup-organization-text = Es la titular de sus recintos y eventos.
setup-approval = Aprobación
setup-payouts = Cobros
setup-payouts-text = Conecte una cuenta para cobrar directamente. Hasta entonces, los pagos en línea van al operador de este sitio.
setup-payouts-link = Configurar cobros
setup-publish = Publicar
setup-publish-text = Revise la vista previa y publique su evento.
setup-waiting = Todavía no
setup-complete = Su evento está publicado. Siga las ventas en el panel.

decision-title-pending = Su organización está pendiente de aprobación
decision-text-pending = Mientras tanto, puede configurar los cobros e invitar a su equipo.
decision-title-active = Su organización ya puede vender entradas
decision-text-active = Hemos aprobado su organización para la venta. Su lista muestra los pasos que falten.
decision-title-suspended = Las ventas de su organización están suspendidas
decision-text-suspended = No se pueden vender entradas nuevas. Las ya vendidas siguen siendo válidas, y los reembolsos y el acceso continúan. Contacte con el soporte para resolverlo.
decision-title-declined = Su solicitud ha sido rechazada
decision-text-declined = Su organización no puede vender entradas aquí. Contacte con el soporte si desea que la revisemos de nuevo.

help-selling = Cómo ser organizador
help-selling-start = Abra [Vender entradas], inicie sesión e indique el nombre de su organización. Si necesita aprobación, le comunicaremos la decisión.
help-selling-steps = Después, una lista de pasos le guía por los cobros, el recinto, la sala y su primer evento. Un borrador es privado hasta que lo publique.
help-selling-also = venta vendedor promotor solicitud

operator-organizations = Organizaciones
operator-pending = { $count ->
    [one] { $count } organización espera su aprobación
   *[other] { $count } organizaciones esperan su aprobación
}
operator-search = Nombre, contacto o ID
operator-show-all = Mostrar todas
operator-none = No se encontraron organizaciones.
operator-owner = Titular
operator-status-pending = Pendiente
operator-status-active = Activa
operator-status-suspended = Suspendida
operator-status-declined = Rechazada
operator-approve = Aprobar
operator-decline = Rechazar
operator-suspend = Suspender ventas
operator-reinstate = Reactivar
operator-fee = Comisión: { $percent } % + { $fixed } céntimos por pedido
operator-fee-percent = Porcentaje del total
operator-fee-fixed = Por pedido, en céntimos o la unidad mínima
operator-fee-default = Usar la comisión predeterminada

lookup-title = Buscar una cuenta
lookup-none = Ninguna cuenta tiene este correo electrónico. Escríbalo completo.
lookup-id = ID
lookup-verified = Verificado
lookup-unverified = Sin verificar
lookup-two-factor = Dos factores
lookup-on = Activado
lookup-off = Desactivado
lookup-roles = Roles
lookup-role-customer = Cliente
lookup-role-organizer = Organizador
lookup-role-box-office = Taquilla
lookup-role-support = Soporte
lookup-role-operator = Operador
lookup-change-roles = Cambiar roles
lookup-roles-hint = Al quitar un rol, se cierra la sesión de la cuenta en todos los dispositivos.
lookup-code = Su código de un solo uso
lookup-bookings = Reservas recientes
lookup-no-bookings = Esta cuenta no tiene reservas.
lookup-bookings-failed = No se pudieron cargar las reservas. Vuelva a cargar la página.
