door-title = Acceso
door-needs-scripts = El escáner necesita JavaScript.
door-needs-https = La cámara y el escaneo sin conexión necesitan una dirección https.
door-elsewhere = El escáner está abierto en otra pestaña.
door-resume = Escanear aquí

door-setup = Configurar este teléfono
door-setup-hint = Escanee o pegue el código de configuración del organizador.
door-home-screen = Añada primero esta página a la pantalla de inicio: toque Compartir y luego Añadir a pantalla de inicio. Ábrala desde allí y escanee o pegue el código de configuración. En Safari, la configuración y los escaneos sin enviar se borran tras una semana sin uso.
door-setup-code = Código de configuración
door-setup-go = Configurar
door-setup-again = Este teléfono ya está configurado. ¿Sustituir su configuración?
door-clerk = Personal de taquilla
door-clerk-name = Nombre
door-clerk-password = Contraseña
door-clerk-go = Iniciar sesión
door-sign-in-again = Entrar de otra forma
door-failed-lapsed = La sesión de su cuenta ha caducado. Use una contraseña de taquilla o configure este teléfono como dispositivo. No se pierde ningún escaneo.
door-with-account = Iniciar sesión con una cuenta
door-account-needs-internet = Iniciar sesión con una cuenta requiere internet. El nombre y la contraseña de taquilla también funcionan sin conexión.
door-venues = Sus recintos
door-venues-none = Su cuenta no figura en el personal de ningún recinto.
door-revoked = Este dispositivo fue revocado y sus listas se han borrado. Pida al organizador un nuevo código de configuración.
door-shift-over = Su sesión terminó y las listas de este teléfono se han borrado. Vuelva a iniciar sesión.
door-failed-no-code = Esto no es un código de configuración.
door-failed-invitation-spent = Este código ya se usó o ha caducado. Pida otro al organizador.
door-failed-credentials-wrong = El nombre o la contraseña no son correctos.
door-failed-forbidden = No tiene permiso para escanear en este recinto.
door-failed-rate-limited = Demasiados intentos. Espere un minuto.
door-failed-offline = El servidor no responde. Compruebe el wifi y vuelva a intentarlo.
door-failed-other = No ha funcionado ({ $code }). Vuelva a intentarlo o consulte al organizador.

door-camera-start = Activar cámara
door-camera-stop = Apagar cámara
door-camera-hint = Un lector de mano funciona sin ella.
door-camera-refused = La cámara no se activa. Permítala en los ajustes del navegador y cierre otras aplicaciones que la usen.
door-torch = Linterna
door-direction = Sentido
door-entry = Entrada
door-exit = Salida
door-undo = Deshacer el último escaneo
door-undo-sure = ¿Deshacer este escaneo? { $scan }
door-undone = Se ha deshecho el escaneo.
door-inside = Dentro
door-arrived = Han llegado
door-sold = Vendidas
door-nothing-today = Hoy no hay función.
door-choose = Elegir

door-line-loading = Cargando listas
door-line-online = En línea
door-line-alone = Sin conexión
door-alone = Siga escaneando. Este teléfono decide por sí solo con sus listas ({ $time }).
door-decided-alone = Sin conexión: decidido por este teléfono
door-storage-failing = Este teléfono no puede guardar escaneos, así que no puede dar acceso sin conexión. Libere espacio y recargue la página mientras tenga conexión.
door-page-not-kept = No recargue esta página sin conexión: el navegador no la ha guardado.
door-unsent = { $count ->
    [one] { $count } escaneo sin enviar
   *[other] { $count } escaneos sin enviar
}
door-stranded = Los escaneos quedan en este teléfono y se envían al configurarlo o iniciar sesión de nuevo en su recinto.
door-save = Guardar archivo
door-discard = Descartar
door-discard-sure = ¿Descartar estos escaneos? Sus entradas contarán como no usadas.
door-objections = { $count ->
    [one] { $count } entrada admitida por error sin conexión
   *[other] { $count } entradas admitidas por error sin conexión
}
door-seen = Visto

door-search = Buscar
door-search-label = Nombre o reserva
door-check = Comprobar
door-code-label = Código de la entrada
door-close = Cerrar
door-found-nobody = No existe esa reserva para las funciones de este acceso.
door-accessible = Plazas para silla de ruedas y de acompañante
door-accessible-none = No hay ninguna vendida ni apartada.
door-found-more = Puede haber más. Escriba el nombre más completo.
door-let-in = Dar acceso
door-let-out = Dar salida
door-let-all-in = Dar acceso a todos
door-outside = { $count ->
    [one] { $count } entrada
   *[other] { $count } entradas
}
door-group = { $count ->
    [one] { $count } entrada más en esta reserva
   *[other] { $count } entradas más en esta reserva
}
door-group-result = Han entrado { $admitted } de { $count }
door-ticket-number = Entrada { $number }
door-found-nobody-offline = Sin resultados en la lista de invitados ni en las entradas nominativas.
door-found-offline = Sin conexión, solo se puede buscar en la lista de invitados y las entradas nominativas.
door-later = Franja posterior
door-later-advice = La entrada es para: { $time }. Aún no se ha registrado el acceso.
door-later-admit = Dar acceso igualmente

door-settings = Ajustes
door-done = Listo
door-dates = Funciones en este acceso
door-dates-hint = Si no selecciona ninguna, se aceptan las entradas de las funciones de hoy, hasta que llegue la siguiente en su sala.
door-dates-none = Este recinto no tiene próximas funciones.
door-dates-later = Funciones posteriores
door-dates-count = { $count ->
    [one] { $count } función
   *[other] { $count } funciones
}
door-gate = Puerta
door-sound = Sonido
door-sound-hint = Agudo: sí. Doble: ya usada. Grave: no.
door-storage-unsure = Este navegador puede borrar escaneos sin enviar si falta espacio o se cierra una pestaña privada.
door-leave = Dejar este acceso
door-leave-sure = ¿Dejar este acceso? Para volver a escanear hará falta un nuevo código o iniciar sesión.
door-leave-unsent = Hay escaneos sin enviar, que esperarán hasta que se configure de nuevo este teléfono. ¿Salir de todos modos?

door-next = Siguiente
door-first-entry = Primer acceso: { $passage }
door-verdict-admitted = Adelante
door-verdict-left = Salida registrada
door-verdict-used = Ya usada
door-verdict-just-admitted = Recién admitida aquí
door-verdict-refused = Acceso denegado
door-verdict-unreadable = Vuelva a escanear
door-verdict-unreadable-words = El escaneo quedó incompleto, o este no es el código QR de una entrada.
door-verdict-number = Escanee el código QR
door-verdict-number-words = Un número de reserva o de entrada no se puede comprobar por sí solo. Si el código QR es ilegible, la taquilla puede buscar la reserva.
door-verdict-forged = Entrada no válida
door-verdict-forged-words = El código es falso, está alterado o no es nuestro.
door-verdict-not-here = Otro recinto
door-verdict-not-here-words = Compruebe la dirección en la entrada.
door-verdict-other-date = Fecha u hora incorrecta
door-verdict-other-date-words = Esta entrada es para otra función.
door-verdict-ended = Función terminada
door-verdict-ended-words = Esta entrada es para una función que ya ha terminado.
door-verdict-unknown = Entrada desconocida
door-verdict-unknown-words = No consta una reserva pagada. Remita a taquilla.
door-verdict-unknown-barcode = Código no encontrado
door-verdict-unknown-barcode-words = Ninguna entrada de esta función tiene este código. Vuelva a escanear o remita a taquilla.
door-verdict-cancelled = Cancelada
door-verdict-cancelled-words = La entrada se devolvió o se cambió, o la función se canceló. Pida una entrada más reciente o busque por nombre.
door-exchanged = Cambiada
door-exchanged-advice = Ahora tiene { $ticket }. Pida la nueva entrada o busque por nombre.
door-verdict-given-away = Cedida
door-verdict-given-away-words = Esta entrada tiene un código más reciente. Pídalo.
door-verdict-blocked = Bloqueada
door-verdict-blocked-words = Remita a taquilla.
door-verdict-too-early = Demasiado pronto
door-verdict-too-early-words = Las puertas aún no han abierto. La entrada sigue siendo válida.
door-verdict-too-late = Demasiado tarde
door-verdict-too-late-words = El acceso a esta función ha terminado.
door-verdict-other-gate = Otra puerta
door-verdict-other-gate-words = Esta puerta no admite esa categoría de precio.
door-verdict-not-inside = No consta dentro
door-verdict-not-inside-words = Está escaneando salidas. Cambie a Entrada para dar acceso.
door-verdict-undecided = Sin comprobar
door-verdict-no-signatures-words = Este navegador no puede comprobar entradas sin conexión. Actualícelo o use otro teléfono.
door-verdict-no-lists-words = A este teléfono le faltan las listas de una función. Acérquelo al wifi.
door-verdict-no-dates-words = Elija primero una función en los ajustes.
door-verdict-no-line-words = Esta lista requiere conexión.
door-verdict-shut-out-words = Este teléfono ya no puede escanear.
door-verdict-broken-words = Este teléfono no puede guardar escaneos. Libere espacio, permita los datos del sitio y recargue.
