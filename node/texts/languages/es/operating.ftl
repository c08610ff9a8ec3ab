cluster-alone = Nodo único
cluster-seen-by = { $cluster } (según { $node })
cluster-all-is-well = Todo está bien: cada recinto tiene un nodo principal.
cluster-stale = Ningún nodo devuelve el estado, así que esta página está desactualizada. Se sigue intentando.
cluster-paused = Mientras haya texto seleccionado, esta página no se actualiza y está desactualizada.
cluster-picture = Regiones, nodos y recintos
cluster-network = Gossip del catálogo y replicación por QUIC
cluster-regional-node = Nodo regional
cluster-office-node = Taquilla
cluster-link-up = Conectada al clúster
cluster-link-down = Enlace caído
cluster-key-node = El nodo principal de un recinto asigna cada butaca. Si falla, una réplica lo sustituye mientras funcione la mayoría.
cluster-key-office = Una taquilla abierta es el nodo principal de su recinto. Sin enlace, las cajas siguen vendiendo y la venta en línea espera.
cluster-office-closed = Cerrada y asignada a
cluster-look-at-this = Alguien debería mirar esto
cluster-severity-critical = Crítico
cluster-severity-warning = Advertencia
cluster-severity-notice = Aviso
cluster-since = desde { $time }
cluster-nodes = URL, versiones y carga de los nodos
cluster-table-of-nodes = Tabla de nodos
cluster-node = Nodo
cluster-node-details = Detalles
cluster-round-trip = Ida y vuelta
cluster-home-of = { $count ->
    [0] Sin recintos
    [one] Nodo principal de 1 recinto
   *[other] Nodo principal de { $count } recintos
}
cluster-took-over = { $count ->
    [0] Sustituye a { $node }, sin recintos
    [one] Asumió 1 recinto de { $node }
   *[other] Asumió { $count } recintos de { $node }
}
cluster-handed-over = { $count ->
    [0] { $node } lidera su grupo por ahora.
    [one] Su recinto está por ahora en { $node }.
   *[other] Sus { $count } recintos están por ahora en { $node }.
}
cluster-not-selling = { $count ->
    [0] Sin líder
    [one] Sin líder: 1 recinto no vende
   *[other] Sin líder: { $count } recintos no venden
}
cluster-office-only = { $count ->
    [0] Sin recintos
    [one] Solo en taquilla: 1 recinto sin venta en línea
   *[other] Solo en taquilla: { $count } recintos sin venta en línea
}
cluster-replicas = Réplicas
cluster-standbys = En reserva
cluster-address = Dirección
cluster-this-node = este nodo
cluster-not-connected = sin conexión
cluster-milliseconds = { $ms } ms
cluster-zone = zona { $zone }
cluster-load = carga { $percent } %
cluster-version = versión { $version }
cluster-certificate = certificado hasta { $until }
node-alive = activo
node-suspect = dudoso
node-down = caído
node-left = detenido
node-unknown = no visto
node-draining = vaciándose
cluster-groups = Grupos de Raft
cluster-table-of-groups = Tabla de grupos
cluster-group = Grupo
cluster-home = Líder
cluster-term = Mandato
cluster-log = Registro
cluster-venues = Recintos
cluster-shards = Partes de cuentas
cluster-news = Retraso del feed
cluster-box-office = taquilla
cluster-not-usual = no es el líder preferido
cluster-nobody = sin líder
cluster-replica-home = líder
cluster-replica-even = al día
cluster-replica-behind = { $count ->
    [one] 1 entrada de retraso
   *[other] { $count } entradas de retraso
}
cluster-replica-unknown = retraso desconocido
cluster-replica-diverged = divergente
node-offline = sin conexión
node-leaderless = sin líder
node-removed = eliminado
replica-learner = aprendiz
replica-joining = se incorpora
replica-leaving = se retira
cluster-news-current = entrada { $index }, al día
cluster-news-old = entrada { $index }, de hace { $seconds } s
cluster-news-unheard = entrada { $index }, sin contacto con el líder
cluster-venue-moving = se traslada a { $node }
cluster-taken-over = Tomados de taquillas
cluster-table-of-takeovers = Tabla de tomas
cluster-takeover-venue = Recinto
cluster-takeover-from = De
cluster-takeover-to = A
cluster-takeover-as-of = Estado de
cluster-takeover-sold = Qué se vendió desde entonces
cluster-takeover-under-way = en curso
cluster-takeover-unheard = sin noticias desde entonces
cluster-takeover-settled = ningún pedido en conflicto
cluster-conflicts-hint = Cada pedido en conflicto se conserva, se reembolsa o se deja:
cluster-counted = Contadores de red de { $node } desde su inicio
cluster-count-transport = Conexiones
cluster-count-refused = Tráfico rechazado
cluster-count-membership = Detección de fallos
cluster-count-gossip = Gossip
cluster-count-feed = Feed del catálogo
cluster-counter-connections = Abiertas ahora
cluster-counter-dials = Intentos salientes
cluster-counter-dials-failed = Intentos salientes fallidos
cluster-counter-accepted = Aceptadas de otros nodos
cluster-counter-lost = Cerradas
cluster-counter-datagrams-dropped = Datagramas no enviados
cluster-counter-refused = Mensajes no válidos
cluster-counter-dropped = Mensajes descartados por cola llena
cluster-counter-rejoined = Regresos tras darse por caído
cluster-counter-nodes = Nodos conocidos
cluster-counter-unsent = Mensajes no enviados
cluster-counter-restarts = Reinicios
cluster-counter-broadcasts = Cambios recibidos
cluster-counter-pulls = Cambios recuperados
cluster-counter-pulls-failed = Recuperaciones fallidas
cluster-counter-snapshots = Instantáneas recibidas
cluster-counter-rebuilds = Reconstrucciones de la copia local
cluster-counter-handshake = Negociación fallida
cluster-counter-handshake-late = Negociación fuera de plazo
cluster-counter-too-many-handshakes = Demasiadas negociaciones
cluster-counter-too-many-connections = Demasiadas conexiones
cluster-counter-own-name = Par con el id de este nodo
cluster-counter-forgotten = Nodo eliminado
cluster-counter-no-certificate = Sin certificado
cluster-counter-unknown-version = Versión de protocolo desconocida
cluster-counter-unknown-kind = Tipo de mensaje desconocido
cluster-counter-frame-too-long = Mensaje demasiado grande
cluster-counter-too-many-long-frames = Búfer de recepción lleno
cluster-counter-late = Mensaje fuera de plazo
cluster-counter-stray-datagram = Datagrama sin conexión
cluster-counter-outdated = Nodo iniciado con archivos antiguos
cluster-counter-twin = Segunda instancia de un nodo activo
cluster-counter-errands-to-nobody = Mensaje sin destinatario
cluster-counter-consensus = Mensaje de Raft no válido o mal dirigido
cluster-for-scripts = Para scripts:
finding-node-down = { $id } ({ $name }) no responde.
finding-repair-paused = La reparación automática está en pausa, por lo que no se sustituyen las réplicas de los nodos caídos.
finding-repair-blocked = La reparación automática no puede sustituir las réplicas de un nodo caído ({ $subject }).
finding-node-replaced = { $id } ({ $name }) no responde y otros nodos han sustituido todas sus réplicas.
finding-node-left = { $id } ({ $name }) fue detenido.
finding-node-drained = { $id } ({ $name }) está vaciado para mantenimiento, por lo que los balanceadores de carga no le envían clientes.
finding-node-unknown = { $id } ({ $name }) no ha sido visto desde que arrancó este nodo.
finding-takeover-under-way = { $name } (recinto { $venue }) está pasando de { $from } a { $to }.
finding-loss-unknown = { $name } (recinto { $venue }) se tomó de { $from }, que todavía no ha dicho qué vendió desde { $since }. Si eso se perdió para siempre: retire su nodo con `marquee cluster remove { $node } --accept-loss`.
finding-loss-unknown-time = { $name } (recinto { $venue }) se tomó de { $from }, que todavía no ha dicho qué vendió mientras tanto. Si eso se perdió para siempre: retire su nodo con `marquee cluster remove { $node } --accept-loss`.
finding-taken-over = { $name } (recinto { $venue }) se tomó de { $from }. Ningún pedido está en conflicto; vea en `marquee cluster conflicts { $venue }` qué más difiere.
finding-conflicts = { $open } de los pedidos que { $from } vendió de { $name } (recinto { $venue }) están en conflicto: vea `marquee cluster conflicts { $venue }`.
finding-certificate-ends = El certificado de { $id } ({ $name }) termina el { $until } y no se renovó: vea su registro.
finding-no-home = { $group } no tiene líder, por lo que no se pueden vender entradas de sus recintos.
finding-home-silent = El líder de { $group }, { $node }, no informa de su estado.
finding-solo-away = La taquilla { $node } no responde, por lo que los recintos de { $group } no venden en línea.
finding-box-office-offline = La taquilla { $node } está abierta pero no responde, por lo que { $name } no vende en línea.
finding-box-office-not-open = La taquilla { $node } debería estar abierta para { $name }, pero no lo está. El recinto vende en línea y sus cajas necesitan internet.
finding-box-office-off = La taquilla { $id } ({ $name }) está cerrada y no responde. Sus recintos venden en línea sin ella.
finding-assignment-suspended = La asignación de { $name } a su taquilla está suspendida, por lo que el recinto se queda donde está.
finding-venue-frozen = El recinto { $venue } no vende porque se interrumpió su traslado de { $group } a { $to }.
finding-move-waiting = El traslado del recinto { $venue } a { $to } espera a la taquilla de { $group }.
finding-move-cancel-pending = La cancelación del traslado del recinto { $venue } espera a la taquilla de { $group }.
finding-removal-unfinished = La taquilla { $node } se retiró, pero su grupo { $group } todavía existe.
finding-no-quorum = { $group } ha perdido su quórum: { $there ->
    [one] responde { $there }
   *[other] responden { $there }
} de { $all } votantes.
finding-commits-stalled = { $group } no confirma escrituras, aunque su líder { $node } responde.
finding-one-loss-away = { $group } se detiene si pierde otra réplica: { $there ->
    [one] responde { $there }
   *[other] responden { $there }
} de { $all }.
finding-too-few-replicas = { $group } tiene { $there } de { $all ->
    [one] { $all } réplica
   *[other] { $all } réplicas
}; se están creando más.
finding-replica-lags = A { $node } le { $lag ->
    [one] falta { $lag } entrada
   *[other] faltan { $lag } entradas
} de { $group }.
finding-venue-missing = El directorio asigna el recinto { $number } a { $assigned }, pero { $group } no lo tiene. El recinto no puede vender.
finding-venue-misplaced = El directorio asigna el recinto { $number } a { $assigned }, pero lo vende { $group }.
finding-shard-incomplete = El directorio asigna el fragmento de cuentas { $number } a { $assigned }, pero los grupos están en otros pasos de su traslado.
finding-shard-misplaced = El directorio asigna el fragmento de cuentas { $number } a { $assigned }, pero sus cuentas están en { $group }.
finding-clock-ahead = El reloj de { $name } ({ $id }) va { $minutes ->
    [one] { $minutes } minuto
   *[other] { $minutes } minutos
} por delante de los demás, cuya hora cuenta: póngalo en hora.
finding-clock-behind = El reloj de { $name } ({ $id }) va { $minutes ->
    [one] { $minutes } minuto
   *[other] { $minutes } minutos
} por detrás de los demás, cuya hora cuenta: póngalo en hora.
finding-sales-paused = La venta en línea de los recintos de { $group } está en pausa porque pueden haberse perdido ventas. Ejecute `marquee payments reconcile --plan` y siga los pasos que muestra. No vuelva a registrar ninguna venta antes.
finding-time-ahead = La hora del registro de { $group } va { $minutes ->
    [one] { $minutes } minuto
   *[other] { $minutes } minutos
} por delante del reloj del sistema, por lo que las ventas terminan demasiado pronto. Compruebe el reloj de su líder y ejecute allí `marquee clock confirm`.
finding-limits-differ = { $group } permite otras reservas que { $first }: indique otra vez, con marquee cluster set, qué vale para todos.
finding-replica-parted = { $node } tiene otro estado de { $group } que la mayoría, visto en la entrada { $since }: no atiende a nadie y vuelve a tomar el estado.
finding-replicas-differ = Las réplicas de { $group } difieren, dice { $node } en la entrada { $since }, y ninguna tiene mayoría: nadie vende hasta que vuelva otra réplica o un operador diga cuál es la correcta (marquee cluster reconcile).
finding-news-old = El feed de cambios de { $group } lleva { $seconds } s de retraso en { $node }.
finding-news-unheard = { $node } no ha recibido cambios de { $group } desde que arrancó.
finding-worker-failing = El proceso en segundo plano { $worker } falla repetidamente en { $id } ({ $name }) y se está reintentando. La causa figura en el registro de ese nodo.
finding-two-voters = { $group } solo tiene dos réplicas con voto y se detiene si falla cualquiera de ellas.
finding-unbalanced = Los fragmentos de cuentas o los recintos están repartidos de forma desigual, o un nodo eliminado aún tiene un grupo.
finding-replica-outside = { $group } debe permanecer en { $region }, pero { $node }, fuera de esa región, tiene una réplica.
finding-region-too-small = { $group } debe permanecer en { $region }, que no tiene suficientes nodos para sus réplicas.
finding-not-spread = { $group } de { $region } debe repartirse entre regiones, pero se detiene si falla una región.
finding-single-replica = { $group } solo tiene una réplica, por lo que sus datos dependen de un único nodo.
finding-gateway-down = Las llamadas de { $id } ({ $name }) a la pasarela de pago fallan repetidamente, por lo que los compradores no pueden pagar.
finding-gateway-slow = Los pagos en { $id } ({ $name }) esperan más de 30 segundos a la pasarela de pago.
finding-payments-blocked = La pasarela ha desactivado los pagos en la cuenta del operador, por lo que ningún vendedor de esa cuenta puede cobrar en línea.
finding-seller-blocked = La pasarela rechaza los pagos de la organización { $seller } ({ $reason }), por lo que sus compradores no pueden pagar en línea.
finding-card-testing = { $id } ({ $name }) ha detectado un número inusual de pagos rechazados en el recinto { $subject } en las últimas 24 horas. Puede que alguien esté probando tarjetas robadas.
finding-payments-rejected = La pasarela ha rechazado { $amount ->
    [one] el último pago
   *[other] los últimos { $amount } pagos
} de { $id } ({ $name }) por causas distintas de una denegación del banco (cuenta: { $subject }).
finding-payout-import-failing = { $id } ({ $name }) no pudo importar las comisiones y liquidaciones de la organización { $subject }.
finding-webhooks-missed = { $id } ({ $name }) registró un reembolso o una disputa cuyo webhook no había llegado (cuenta: { $subject }).
finding-webhook-setup-failed = { $id } ({ $name }) no puede crear ni comprobar en Stripe los endpoints de webhook para { $subject }. Los pagos pueden confirmarse con retraso.
finding-gateway-events-unread = { $id } ({ $name }) no puede terminar de buscar en la pasarela reembolsos y disputas sin registrar (cuenta: { $subject }).
finding-email-down = Ningún servidor SMTP acepta correos de { $id } ({ $name }). Las entradas y los enlaces de acceso siguen en cola.
finding-email-missing = Las entradas y demás correos en cola en { $group } no se envían porque su líder { $id } ({ $name }) no tiene servidor SMTP.
finding-email-delayed = Correos en { $id } ({ $name }) que siguen sin enviarse tras 15 minutos: { $amount }.
finding-settings-differ = { $id } ({ $name }) y n{ $amount } tienen valores distintos para { $subject }.
finding-settings-file-ignored = { $id } ({ $name }) ignora estos cambios en su archivo de configuración porque los ajustes se replican: { $subject }.
finding-settings-unusable = { $id } ({ $name }) no puede aplicar los ajustes modificados de { $subject } y sigue usando los anteriores.
finding-geoip-unusable = { $id } ({ $name }) no puede usar dns.geoip_database, por lo que su servidor DNS solo localiza las redes configuradas: { $subject }.
finding-location-missing = El nodo { $subject } no tiene ubicación, por lo que no se le envían clientes según la distancia. Defina su node.location.
finding-disk-low = A { $id } ({ $name }) solo le quedan { $amount } MiB libres y se detendrá cuando el disco se llene.
finding-archive-behind = La copia de seguridad continua de { $id } ({ $name }) va con retraso, por lo que al archivo le faltan las últimas ventas.
finding-archive-missing = { $group } falta en la copia de seguridad continua porque { $id } ({ $name }) no tiene configurada la ubicación del archivo.
finding-https-expiring = El certificado HTTPS de { $id } ({ $name }) caduca el { $until }.
finding-https-expired = El certificado HTTPS de { $id } ({ $name }) caducó el { $until }, por lo que los navegadores rechazan ese nodo.
finding-staff-url-missing = { $id } ({ $name }) no puede obtener su certificado HTTPS a través de un nodo completo, porque { $subject } no es su URL para el personal.
finding-https-order-failed = { $id } ({ $name }) no puede obtener su certificado HTTPS a través de un nodo completo: { $subject }.
finding-clock-unconfirmed = { $id } ({ $name }) rechaza todas las ventas y los escaneos, porque su reloj va más de 30 días por delante de la última entrada de su registro.
finding-https-missing = { $id } ({ $name }) no tiene un certificado HTTPS válido para { $subject }.
finding-backup-old = La última copia de seguridad completa es del { $at }.
finding-backup-none = No consta ninguna copia de seguridad.
finding-restore-unconfirmed = Este nodo se ha restaurado y retiene sus pagos, reembolsos, mensajes, webhooks, actualizaciones de wallet y la copia de seguridad continua.
finding-payments-stuck = Pagos y reembolsos pendientes desde hace más de una hora: { $amount }. El más antiguo es del pedido { $order }.
finding-refunds-failed = Reembolsos fallidos que aún se deben: { $amount }. El más antiguo es del pedido { $order }.
finding-disputes-open = Pedidos con una disputa abierta: { $amount }. La disputa más antigua es del pedido { $order }.
finding-sales-indexing = El grupo { $group } todavía está indexando ventas anteriores. Las disputas abiertas, las búsquedas y los informes pueden estar incompletos.
finding-omitted = Otros problemas de tipo { $code } en { $id } ({ $name }) que no aparecen en la lista: { $amount }.
finding-quorum-lost = Se ha perdido el cuórum porque estos nodos no responden: { $nodes }. Los recintos y las cuentas de { $groups } no están disponibles.
finding-email-rejected = El servidor SMTP rechaza los correos de { $id } ({ $name }), por lo que las entradas no llegan por correo. Última respuesta: { $subject }
finding-archive-none = La copia de seguridad continua está desactivada, por lo que una restauración perdería las ventas posteriores a la última copia.
finding-alerts-off = Nadie recibe correos sobre los problemas porque { $subject ->
    [operator] ninguna cuenta tiene el rol de operador
   *[server] no hay ningún servidor SMTP configurado
}.
advice-continuous-backup = Defina `cluster.archive.location`. Los pasos están en la guía de despliegue.
finding-second-factor-missing = Operadores sin autenticación en dos pasos: { $amount }. Su contraseña basta para acceder a todos los ajustes y pedidos.
advice-second-factor = Pídales que la activen en `/account/two-factor`. La página `/cluster/setup` indica quiénes son.
finding-recovery-file-outdated = El archivo de recuperación está desactualizado, porque han cambiado la copia continua u otros ajustes que contiene. Una restauración con él puede fallar u omitir todas las ventas posteriores.
advice-recovery-file = Descargue uno nuevo en `/operator/recovery-file` y sustituya todas las copias del anterior.
advice-alerts = { $subject ->
    [operator] Detenga el nodo y ejecute `marquee account create --email EMAIL --name NAME --role operator`.
   *[server] Defina `cluster.mail.from` y `cluster.mail.servers`, y pruébelos con `marquee mail check --to EMAIL`.
}
advice-start-node = Inicie los nodos caídos o restablezca su conexión de red. Si un nodo se ha perdido definitivamente, ejecute `marquee cluster remove NODE --yes`.
advice-recover = Inicie los nodos caídos; así no se pierden datos. Si se han perdido definitivamente, ejecute `marquee cluster recover --config FILE --lost NODE…` en un nodo completo que siga activo.
advice-box-office = Normalmente conviene esperar, porque una taquilla sin conexión sigue vendiendo y escaneando. Si puede volver pero la venta en línea no puede esperar, ejecute `marquee cluster promote { $node } --accept-loss`. Si se ha perdido definitivamente, ejecute `marquee cluster remove { $node } --accept-loss`.
advice-box-office-not-open = Compruebe que la taquilla está en marcha y conectada. La apertura también espera al final de una sala de espera.
advice-box-office-off = Enciéndala antes de la próxima función.
advice-assign-again = Reanúdela con `marquee cluster assign { $venue } { $options }` o termínela con `marquee cluster unassign { $venue }`.
advice-frozen-venue = Reconecte los nodos de { $to } o cancele el traslado con `marquee cluster move { $venue } --to { $group }`.
advice-waiting-move = Reconecte la taquilla o cancele el traslado con `marquee cluster move { $venue } --to { $group }`.
advice-pending-cancellation = Reconecte la taquilla. El recinto se quedará entonces en { $group } o volverá allí.
advice-finish-removal = Ejecute `marquee cluster remove { $node } --accept-loss`.
advice-check-node = Si persiste, compruebe la red, el disco y la carga de CPU de los nodos del grupo.
advice-wait = Espere a que se copien los datos. Si persiste, lea el registro del líder del grupo.
advice-rebalance = Revise `marquee cluster rebalance --plan` y ejecute el comando sin `--plan` en un momento de poca actividad.
advice-resume-repair = Ejecute `marquee cluster repair resume`.
advice-node-replaced = Inicie el nodo o ejecute `marquee cluster remove { $id }` si se ha perdido definitivamente.
advice-placement-rule = Si persiste, añada o inicie nodos en las regiones que la regla necesita, o cambie la regla con `marquee cluster placement-rule { $region } RULE`.
advice-add-node = Añada nodos hasta que el grupo tenga tres réplicas. `marquee cluster token` muestra el comando para un nodo nuevo.
advice-restore = Restaure una copia de seguridad que supere `marquee backup verify`. Lea antes el manual de operaciones.
advice-runbook = Para el procedimiento, consulte { $code } en el manual de operaciones.
advice-gateway = Compruebe la página de estado de la pasarela, la clave de API y el HTTPS saliente de ese nodo. Los pagos se reintentan automáticamente.
advice-gateway-limit = Pida a la pasarela un límite de solicitudes más alto. Añadir nodos no ayuda.
advice-email = Busque errores SMTP en el registro de ese nodo y ejecute allí `marquee mail check --to EMAIL`. Los correos se reintentan durante tres días.
advice-adopt-settings = Ejecute `marquee cluster settings adopt` en el nodo que tenga los valores correctos.
advice-set-settings = Aplique los valores con `marquee cluster settings set KEY=VALUE`, o deshaga los cambios y reinicie ese nodo.
advice-disk = Amplíe el disco o mueva a otro las copias de seguridad y otros archivos hasta que quede al menos 1 GiB libre.
advice-archive = Busque `failed to archive` en el registro de ese nodo. Ejecute `marquee backup --key KEY_FILE --to NEW_DIRECTORY` hasta que se reanude el archivado.
advice-staff-url = En un nodo completo, ejecute `marquee cluster assign --to { $id } --staff-url URL` con la http.public_url de la taquilla.
advice-https-order = Compruebe que el registro DNS público de la URL para el personal lleva a un nodo completo en el puerto 443. La solicitud se reintenta automáticamente.
advice-clock = Compruebe `date` en ese nodo y corrija la hora del sistema si es incorrecta. Si el nodo está sin conexión, ejecute después allí `marquee clock confirm`.
advice-https = Sustituya los archivos del certificado; el nodo los carga sin reiniciarse. Con ACME, busque el error de renovación en el registro de ese nodo.
advice-backup = Ejecute `marquee backup --key KEY_FILE --to NEW_DIRECTORY` con regularidad y compruebe su código de salida, o configure la copia de seguridad continua.
advice-confirm-restore = Si sustituye al clúster anterior, ejecute `marquee restore confirm --config { $config }` en su máquina. No confirme un ensayo.
advice-rejoin = Tras el mantenimiento, ejecute `marquee cluster rejoin { $id }`.
advice-stuck-payments = Ejecute `marquee payments list --stuck` para ver las respuestas de la pasarela.
advice-failed-refunds = Ejecute `marquee payments list` y después reintente cada reembolso, páguelo por transferencia o délo de baja.
advice-disputes = Responda en el panel de la pasarela antes de que venza el plazo. Las entradas están bloqueadas hasta que decida el banco.
cluster-more-venues = { $count ->
    [one] … y uno más
   *[other] … y { $count } más
}
cluster-venue-count = { $count ->
    [one] 1 recinto
   *[other] { $count } recintos
}
cluster-takeover-open = { $count ->
    [one] 1 pedido en conflicto
   *[other] { $count } pedidos en conflicto
}

recovery-file = Archivo de recuperación
recovery-file-text = Si pierde este servidor, basta con este archivo y la copia continua para restaurarlo. Guárdelo en un gestor de contraseñas, no en el servidor.
recovery-file-no-archive = Configure primero la copia continua.
recovery-file-unavailable = No se puede crear el archivo: { $reason }
recovery-file-missing = Nadie ha descargado aún el archivo.
recovery-file-outdated = El archivo del { $time } está desactualizado, porque han cambiado los ajustes de la copia continua o la configuración de este nodo. Descárguelo de nuevo, porque una restauración con el anterior puede omitir todas las ventas posteriores.
recovery-file-current = El archivo del { $time } está al día.
recovery-file-started = La descarga está empezando. Guarde el archivo en otra máquina.
recovery-file-needs-code = Para descargarlo, active la autenticación en dos pasos.
recovery-file-warning = Quien tenga este archivo puede leer todos los datos y borrar la copia continua. Todos los operadores reciben un correo sobre la descarga.
recovery-file-download = Descargar el archivo de recuperación
recovery-file-email = Se ha descargado el archivo de recuperación
recovery-file-email-text = El operador indicado abajo ha descargado el archivo de recuperación, que da acceso a todos los datos de la copia continua. Si no lo esperaba, proteja esa cuenta, revoque las credenciales de la copia y configure una nueva con otra clave.

repair-title = Reparación automática
repair-is-on = La reparación automática está activada.
repair-is-off = La reparación automática está desactivada. Se activa con el ajuste `cluster.repair.enabled`.
repair-is-paused = La reparación automática está en pausa. Las réplicas de los nodos caídos no se sustituyen.
repair-pause = Pausar la reparación automática
repair-resume = Reanudar la reparación automática
repair-decisions = Decisiones recientes
repair-node-dead = { $node } se da por caído, porque lleva { $seconds } s sin responder.
repair-node-returned = { $node } puede volver a recibir datos, porque ha vuelto y es estable.
repair-replica-replaced = { $to } recibe una réplica de { $group }, porque { $from } está caído.
repair-replica-returned = { $group } regresa a { $to }, porque ese nodo creó el grupo y ha vuelto.
repair-replica-balanced = Una réplica de { $group } pasa de { $from } a { $to }, que tiene menos réplicas.
repair-shard-balanced = El fragmento de cuentas { $shard } pasa de { $from } a { $to }, que tiene menos fragmentos.
repair-shard-evacuated = El fragmento de cuentas { $shard } pasa a { $to }, porque falta el nodo que creó { $from }.
repair-venue-balanced = El recinto { $venue } pasa de { $from } a { $to }, que tiene menos recintos.
repair-venue-evacuated = El recinto { $venue } pasa a { $to }, porque falta el nodo que creó { $from }.
repair-balancing-finished = El reparto para { $nodes } ha terminado, porque ningún traslado permitido mejora la distribución.
repair-many-nodes-down = La reparación automática se ha detenido, porque { $down } de { $total ->
    [one] { $total } nodo
   *[other] { $total } nodos
} han desaparecido a la vez. Revise la red e inicie o retire esos nodos.
repair-grace-period = { $node } no responde y se dará por caído dentro de { $seconds } s.
repair-node-unstable = { $node } responde desde hace poco, se está apagando o usa una versión anterior.
repair-group-unavailable = { $group } no puede cambiar, porque no tiene cuórum o su taquilla está sin conexión.
repair-group-changing = { $group } aún está completando un cambio anterior.
repair-no-spare-node = Ningún nodo puede sustituir la réplica caída de { $group }. Añada un nodo que las reglas de ubicación permitan.
repair-waiting-room = El reparto se aplaza, porque el recinto { $venue } tiene una sala de espera activa.
repair-sales-paused = El reparto se aplaza hasta que se reanude la venta en pausa de { $group }.
repair-move-in-progress = El reparto continuará cuando termine el traslado en curso.
repair-move-failed = El último traslado se canceló y se reintentará más tarde.

test-mode = Modo de prueba.
test-mode-text = Todas las ventas son pruebas y se eliminarán.
test-mode-sale = PRUEBA: esta venta se eliminará
launch-welcome = Su sitio funciona, pero aún no tiene nada a la venta
launch-sales-paused = La venta en línea está en pausa tras una restauración. Para reabrirla, ejecute `marquee payments reconcile --plan` y siga los pasos que indica.
launch-lead = Estos pasos llevan a su primera venta real. Los cambios se aplican sin reiniciar.
launch-open = Configurar
launch-not-editable = Este nodo lee estos ajustes de su archivo de configuración. En un clúster, ejecute «marquee cluster settings adopt» para cambiarlos aquí.
launch-secret-stored = Hay un secreto guardado. Deje el campo vacío para conservarlo, salvo que cambie el servidor o la cuenta.
launch-check = Comprobación
launch-check-passed = Correcto
launch-check-skipped = Omitido
launch-check-warning = Advertencia
launch-check-failed = Error
launch-fault-secret = Vuelva a introducirlo, porque el servidor o la cuenta han cambiado.
launch-fault-secret-removed = Vuelva a introducirlo. El formulario no se ha guardado y nunca muestra un secreto.
launch-fault-credentials = Introduzca el usuario y la contraseña en sus propios campos.
launch-fault-mode = Las dos claves deben ser de prueba, o las dos reales.
launch-fault-second-factor = Esto terminaría el modo de prueba. Antes, todos los operadores deben activar la autenticación en dos pasos.
launch-fault-location = Introduzca s3://BUCKET/PREFIX o la ruta absoluta de un directorio.
launch-fault-sender = Introduzca una dirección de correo electrónico, con o sin nombre, como Entradas <tickets@example.com>.
launch-fault-smtp-url = Introduzca una URL como smtps://smtp.example.com o smtp://smtp.example.com:587?tls=required.
launch-fault-publishable = Introduzca la clave que empieza por pk_. Se envía al navegador de cada comprador.
launch-fault-https = Introduzca una URL que empiece por https://.
launch-fault-test-sales = Puede haber ventas de prueba, por lo que este formulario no puede terminar el modo de prueba. Complete la lista de pasos, detenga el nodo y ejecute «marquee go-live». El comando elimina las ventas de prueba y pregunta por sus claves reales de Stripe o si vende sin pasarela.
launch-fault-live = Este sitio ya vende de verdad y no puede volver al modo de prueba. Introduzca claves reales de Stripe o no elija ninguna pasarela.
launch-fault-gateway-in-use = Conserve Stripe, porque los reembolsos y las disputas de sus pagos lo necesitan.
launch-fault-region = Introduzca la región del bucket, como eu-central-1.
launch-fault-access = El servidor S3 ha denegado el acceso. Compruebe la clave, su secreto y sus permisos para el bucket.
launch-fault-bucket = El servidor S3 no tiene ese bucket. Créelo o corrija su nombre.
launch-fault-endpoint = No se puede conectar con el servidor S3. Compruebe su URL, su certificado y el cortafuegos.
launch-fault-check = No se ha guardado nada porque la comprobación ha fallado: { $reason }
launch-second-factor = Activar la autenticación en dos pasos
launch-second-factor-text = Los operadores pueden cambiar las claves de pago y leer todos los pedidos, por lo que cada uno necesita un segundo factor.
launch-brand = Poner nombre al sitio
launch-brand-text = Elija el nombre, el logotipo y el color que ven los compradores.
launch-legal = Añadir los datos de la empresa y los textos legales
launch-legal-text = Los compradores los ven al pagar. Lo siguiente falta o aún contiene marcadores de la plantilla:
launch-legal-placeholders = { $page }: sustituya o borre estas partes de la plantilla.
launch-legal-complete = Los datos de la empresa y los textos legales están completos.
launch-company = Empresa
launch-company-name = Nombre y forma jurídica
launch-company-email = Correo electrónico para consultas de compradores
launch-company-address = Dirección postal
launch-pages = Textos legales
launch-pages-hint = Las páginas usan Markdown y son públicas en cuanto guarda. Conserve [SELLER NAME], [SELLER NAME AND LEGAL FORM], [POSTAL ADDRESS] y [E-MAIL ADDRESS]: los compradores ven ahí sus datos actuales. Sustituya los demás marcadores entre corchetes y borre el primer párrafo de cada plantilla.
launch-mail = Configurar el correo electrónico
launch-mail-text = Las entradas, las invitaciones, el cambio de contraseña y los avisos de problemas necesitan un servidor SMTP.
launch-mail-failed-text = No se pueden enviar correos porque la comprobación del servidor SMTP ha fallado:
launch-mail-from = Remitente
launch-mail-from-hint = Por ejemplo: Entradas <tickets@example.com>
launch-mail-url = URL del servidor SMTP
launch-mail-url-hint = smtps://smtp.example.com para el puerto 465, o smtp://smtp.example.com:587?tls=required para STARTTLS.
launch-mail-user = Usuario de SMTP
launch-mail-password = Contraseña de SMTP
launch-mail-signed = Mi proveedor de correo firma los mensajes con DKIM
launch-mail-signed-hint = De lo contrario, Marquee genera una clave y los firma. Al marcar esta casilla se elimina esa clave.
launch-mail-records = Registros DNS
launch-mail-records-hint = Añada estos registros TXT en su proveedor de DNS. Su proveedor de correo le indica el valor de YOUR-MAIL-SERVERS. Si el dominio ya tiene un registro SPF o DMARC, no añada otro.
launch-mail-test = Correo de prueba
launch-mail-test-to = Correo electrónico del destinatario
launch-mail-test-send = Enviar correo de prueba
launch-gateway = Elegir cómo se paga en línea
launch-gateway-text = Para pagos con tarjeta, empiece con sus claves de prueba de Stripe. Para las transferencias y la taquilla no necesita ninguna pasarela.
launch-gateway-kind = Pasarela de pago
launch-gateway-hint = Al guardar «Ninguna» o claves reales de Stripe, el modo de prueba termina de inmediato. Si ya tiene un recinto o quiere hacer antes ventas de prueba, deje esa elección para el último paso de la lista.
launch-gateway-stripe = Stripe: pagos con tarjeta en línea
launch-gateway-none = Ninguna: solo transferencias y taquilla
launch-gateway-sandbox = Pasarela de pruebas: solo tarjetas de prueba
launch-gateway-goes-live = Esto termina definitivamente el modo de prueba. Toda venta posterior es real y las claves de prueba se rechazan.
launch-gateway-replaced = Los pedidos pagados con la pasarela anterior ya no se podrán reembolsar a través de ella.
launch-stripe-keys = Claves de Stripe
launch-stripe-keys-hint = Solo para Stripe. Cópielas de las claves de API del panel de Stripe.
launch-stripe-key = Clave secreta o restringida
launch-stripe-publishable = Clave publicable
launch-stripe-publishable-hint = Con ella, los compradores pagan en su tienda. Sin ella, pagan en una página de Stripe.
launch-stripe-advanced = Webhooks y URL de la API
launch-stripe-advanced-hint = Sin secretos de firma, Marquee crea sus propios puntos de conexión de webhook, si la clave lo permite. Introduzca los secretos solo si los crea usted.
launch-stripe-webhook = Secreto de firma de su cuenta
launch-stripe-connect-webhook = Secreto de firma de las cuentas conectadas
launch-stripe-url = URL de la API
launch-stripe-url-hint = Déjelo vacío, salvo que use un proxy o un servidor de pruebas.
launch-seller = Decidir quién vende
launch-seller-text = Venda solo sus propios eventos o gestione un mercado: los organizadores solicitan el alta en su sitio y usted los aprueba en «Organizaciones».
launch-own-events = Vender mis propios eventos
launch-own-events-name = Nombre del organizador
launch-own-events-hint = Su tienda pasa a ser la página de inicio y otros vendedores ya no pueden registrarse. Puede deshacerlo en «Nombre y logotipo».
launch-event = Publicar un evento
launch-event-text = Cree un recinto y un evento con al menos una función.
launch-purchase = Hacer una compra de prueba
launch-purchase-text = Venda una entrada en la taquilla y añada su correo electrónico a la venta. Para comprarla en línea con una tarjeta de prueba, necesita claves de prueba de Stripe o la pasarela de pruebas, que se inicia con «marquee gateway». Revise el correo y escanee la entrada en la puerta.
launch-backup = Configurar las copias de seguridad
launch-backup-text = Este nodo aún no ha hecho ninguna copia. Active la copia continua o programe este comando:
launch-archive-hint = La copia continua escribe cada cambio en un archivo cifrado, que debe sobrevivir a este servidor. Al guardar se comprueba el archivo y se genera su clave, si no la tiene.
launch-archive-location = Ubicación del archivo
launch-archive-location-hint = s3://BUCKET/PREFIX, o un directorio en el almacenamiento de otra máquina en el que el servicio pueda escribir.
launch-archive-bucket = Bucket de S3
launch-archive-endpoint = URL del punto de conexión
launch-archive-endpoint-hint = Déjelo vacío para Amazon S3.
launch-archive-region = Región
launch-archive-key-id = ID de la clave de acceso
launch-archive-secret = Clave de acceso secreta
launch-live = Pasar a producción
launch-live-blocked-text = Antes, todos los operadores deben activar la autenticación en dos pasos.
launch-live-text = Se eliminan todos los pedidos, entradas y cuentas de cobro, y se conservan los recintos, salas, eventos y listas de precios. Hágalo antes de añadir nodos. Detenga el nodo y ejecute este comando. Pide sus claves reales, si usa Stripe, y muestra una vista previa:
launch-live-permanent-text = En el paso de los pagos, introduzca sus claves reales de Stripe o elija no usar pasarela. Esta instalación puede tener ventas reales, por lo que sus pedidos de prueba no se pueden eliminar.
