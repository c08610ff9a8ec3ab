### The actions on a customer's page, and the confirmation of a customer's new e-mail address.

customer-actions = Acciones
customer-other-emails = También figura como { $emails }
customer-other-name = A nombre de { $name }
customer-paid-by = Pagado por { $name }
customer-download = Descargar los datos
customer-email-add = Añadir dirección de correo electrónico
customer-email-change = Cambiar la dirección de correo electrónico
customer-email-new = Nueva dirección de correo electrónico
customer-email-hint = Solo recibe un enlace, en el que el cliente introduce un código que usted le facilita. Las entradas y los enlaces actuales siguen siendo válidos.
customer-email-bookings = Reservas que reciben la nueva dirección
customer-email-limit = Una confirmación cambia como máximo 100 reservas por recinto. Después, introduzca de nuevo la misma dirección para las demás.
customer-email-renewals = Las renovaciones de abonos la reciben siempre.
customer-email-accounts = Las reservas hechas con una cuenta conservan la dirección de la cuenta. El cliente la cambia en su cuenta.
customer-email-send = Enviar el enlace y mostrar el código
customer-fault-no-mail = Este sitio no envía correos, por lo que no se puede confirmar una nueva dirección.
customer-fault-bookings = Elija solo reservas propias del cliente hechas sin cuenta.
customer-fault-account = Ninguna reserva recibiría esta dirección de correo. Las reservas hechas con una cuenta conservan la dirección de la cuenta. Pida al cliente que la cambie en su cuenta.
customer-pending = Pendiente de confirmación
customer-pending-until = Válido hasta
customer-pending-words = Facilite este código al cliente en persona, por teléfono o por carta. Nunca lo envíe a la nueva dirección. El cliente lo introduce en la página a la que enlaza nuestro correo.
customer-pending-cancel = Descartar esta dirección
customer-search = Nombre, correo electrónico o teléfono
customer-search-none = Ningún otro cliente coincide.
customer-merge = Fusionar con otro cliente
customer-merge-lead = Úselo si { $name } figura dos veces.
customer-merge-with = Fusionar con { $name }
customer-merge-words = Todas las reservas pasan a ser de un solo cliente, que conserva las direcciones de correo, los teléfonos y las notas de ambos. El nombre que elija sustituye al otro en las compras, renovaciones, reservas y entradas. La dirección postal que no elija se elimina. No se envía nada, y la fusión no se puede deshacer.
customer-merge-too-long = Las dos notas juntas son demasiado largas. Acorte una de ellas y fusione después los clientes.
customer-merge-confirm = Fusionar los clientes
customer-move = Asignar a otro cliente
customer-move-lead = La reserva { $number } pertenece a { $name }.
customer-move-lead-renewal = Esta renovación pertenece a { $name }.
customer-move-to = Asignar a { $name }
customer-move-words = El resto de la compra y su abono también se asignan. El comprador, las entradas y los enlaces no cambian, y no se envía nada.
customer-move-confirm = Asignar
customer-separate = Crear un cliente aparte
customer-separate-words = ¿Es { $name } otra persona que solo comparte la dirección de correo?
customer-erase = Borrar el cliente
customer-erase-records = Compras, renovaciones y reservas
customer-erase-renewal = La renovación se eliminará.
customer-erase-reservation = La reserva se cancelará.
customer-erase-other-name = Las reservas a nombre de { $name } solo comparten la dirección de correo, así que no se borran. Si se trata de la misma persona, fusione antes ambos clientes.
customer-erase-other-payer = Pagado por { $name }, cuyos datos se conservan.
customer-upcoming = { $count ->
    [one] { $count } entrada para una fecha futura
   *[other] { $count } entradas para fechas futuras
}
customer-erase-words = Se eliminan los datos anteriores y se quitan de las reservas y de las entradas recibidas el nombre, la dirección de correo, las respuestas y el consentimiento de marketing del cliente. También se eliminan sus consultas de soporte sobre los eventos que usted organiza y sus inscripciones en las listas de espera de estos. Los importes permanecen en su contabilidad. No se puede deshacer.
customer-erase-tickets = { $count ->
    [one] { $count } entrada futura sigue siendo válida, pero ya no podrá buscarla por nombre ni avisar al cliente.
   *[other] { $count } entradas futuras siguen siendo válidas, pero ya no podrá buscarlas por nombre ni avisar al cliente.
}
customer-erase-seats = { $count ->
    [one] { $count } asiento guardado para una renovación sale a la venta.
   *[other] { $count } asientos guardados para una renovación salen a la venta.
}
customer-erase-limited = Esto solo abarca sus recintos. Para borrar al cliente en todos, pídaselo a un propietario.
customer-retained-contact = Una reserva con un pago, reembolso o disputa pendiente conserva el nombre y la dirección de correo hasta que se resuelva.
customer-retained-invoice = Las facturas emitidas conservan su destinatario hasta que finalice el plazo legal de conservación.
customer-retained-count = Las entradas cuentan para el límite de entradas bajo un seudónimo hasta que termine la venta.
customer-erase-counts = Todo lo que se borra
customer-remaining = Datos que se conservan
customer-remaining-name = Los registros a nombre de { $name } se conservan, porque solo comparten la dirección de correo.
customer-remaining-duplicate = Otro cliente, { $name }, tiene el mismo teléfono o la misma dirección postal. Sus datos se conservan. Si se trata de la misma persona, borre también ese cliente.
customer-remaining-unnamed = { $count ->
    [one] Se conserva { $count } registro sin nombre (lista de espera, entrada o consulta), porque varias personas comparten la dirección de correo.
   *[other] Se conservan { $count } registros sin nombre (lista de espera, entrada o consulta), porque varias personas comparten la dirección de correo.
}
customer-remaining-payers = Las reservas pagadas por otra persona conservan los datos de esa persona.
customer-remaining-account = Usted no puede borrar una cuenta ni los datos de otros vendedores. El cliente puede hacerlo en este sitio.
customer-remaining-copies = Las copias de seguridad guardan una copia hasta que caducan, y el proveedor de pagos conserva sus propios registros. Las bajas se conservan con un seudónimo para que sigan vigentes. Se conservan indefinidamente hashes del nombre con los datos de contacto, para que sus importaciones omitan a esta persona.
customer-erase-confirm = Borrar definitivamente
customer-erased = Cliente borrado
customer-erased-words = Los datos del cliente se han borrado. Los que deban conservarse por ahora se borrarán automáticamente más adelante.
customer-unknown = No se ha encontrado el cliente
customer-unknown-words = Puede que el cliente se haya borrado, o que pertenezca a un recinto o a una organización a los que usted no tiene acceso.
confirm-email-title = Confirme su dirección de correo electrónico
confirm-email-words = Introduzca el código de seis dígitos que le ha facilitado el personal de { $seller }.
confirm-email-code = Código
confirm-email-submit = Confirmar
confirm-email-digits = El código tiene seis dígitos.
confirm-email-wrong = { $count ->
    [one] El código no es correcto. Le queda { $count } intento.
   *[other] El código no es correcto. Le quedan { $count } intentos.
}
confirm-email-done = Su dirección de correo está confirmada
confirm-email-done-words = Los correos sobre sus reservas se envían ahora a esta dirección. Sus entradas y enlaces siguen siendo válidos.
confirm-email-kept = El organizador ya tiene esta dirección de correo. Las reservas hechas con una cuenta y las que el personal no ha seleccionado conservan la anterior. Si tiene una cuenta, cambie allí la dirección. Sus entradas y enlaces siguen siendo válidos.
confirm-email-partial = Algunas de sus reservas no se han podido actualizar y conservan la dirección de correo anterior. Pida un nuevo enlace a la taquilla. Sus entradas siguen siendo válidas.
confirm-email-find = Recibir los enlaces a mis reservas
email-confirm-customer-words = El personal de { $seller } ha registrado esta dirección para un cliente. Si es usted, abra el enlace en el plazo de una semana e introduzca el código que le han facilitado.
email-confirm-customer-action = Introducir el código
email-confirm-customer-foot = Si no esperaba este correo, ignórelo. Sin el código, esta dirección no se utiliza.
email-subscriber-canceled = Se han cancelado entradas de su abono para esta fecha.
email-subscriber-payer = Otra persona pagó su abono. Pregúntele por las entradas y por un posible reembolso.
email-subscriber-foot = Recibe este correo porque es titular del abono.
