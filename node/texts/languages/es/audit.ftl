# The audit log pages.

audit-title = Registro de auditoría
audit-lead = Cambios y exportaciones del equipo y de las claves de API, y accesos del personal de la plataforma a los datos de clientes.
audit-lead-platform = Cambios de los operadores y del personal de soporte, y sus accesos a datos personales.
audit-time = Hora (UTC)
audit-actor = Autor
audit-actor-id = ID de cuenta o clave
audit-reported-by = Notificado por el equipo de taquilla { $name }
audit-action = Acción
audit-target = Objeto
audit-from = Desde
audit-to = Hasta
audit-empty = No hay entradas que coincidan.
audit-unfinished = La búsqueda no ha terminado. Elija «Entradas anteriores» para continuar o descargue todos los resultados.
audit-older = Entradas anteriores
audit-csv = Descargar como CSV
audit-xlsx = Descargar para Excel
audit-capacity-member = Miembro del equipo
audit-capacity-api-key = Clave de API
audit-capacity-support = Soporte de la plataforma
audit-capacity-operator = Operador de la plataforma
