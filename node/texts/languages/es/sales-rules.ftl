# The organizer's forms for tax, fees and the other sales rules.

rules-short = Precios y reglas
rules-saved = Guardado. Los pedidos existentes conservan sus precios.
rules-not-saved = Esto es una vista previa. Sus cambios aún no se han guardado.
rules-buyers-see = Precios que ve el comprador
rules-buyers-see-hint = El precio introducido y, después, el precio en línea de hoy con impuestos y cargos por entrada.
rules-preview-tier = { $name }, después { $price }
rules-preview-order-fee = { $name }: { $amount } por pedido
rules-name = Nombre
rules-remove-hint = Para quitar este elemento, vacíe su primer campo.
rules-options = Opciones
rules-key = Clave
rules-key-hint = Se usa en las exportaciones y la API. Si la deja en blanco, se genera una.
rules-tax = Impuesto
rules-tax-venue-hint = Se aplica a las ventas futuras de todas las funciones de este recinto sin impuesto propio. Deje el tipo en blanco para no registrar impuestos.
rules-tax-inherits-included = Deje el tipo en blanco para usar el impuesto del recinto: { $rate } %, incluido en el precio. Escriba 0 si hay exención.
rules-tax-inherits-added = Deje el tipo en blanco para usar el impuesto del recinto: { $rate } %, añadido al precio. Escriba 0 si hay exención.
rules-tax-inherits-none = Deje el tipo en blanco para usar el impuesto del recinto, si lo tiene.
rules-tax-rate = Tipo impositivo (%)
rules-own-rate-hint = Déjelo en blanco para usar el tipo de las entradas.
rules-tax-mode = Los importes que usted introduce
rules-tax-included = Incluyen el impuesto (brutos)
rules-tax-added = No incluyen el impuesto (netos)
rules-rounding = Redondear el impuesto
rules-rounding-line = En cada línea
rules-rounding-total = En el total del pedido
rules-rounding-hint = El comprador paga lo mismo en ambos casos.
rules-fees = Cargos
rules-fees-add = Añadir un cargo
rules-fees-hint = Un cargo es un importe fijo, un porcentaje o ambos.
rules-per = Se cobra
rules-per-ticket = Por entrada
rules-per-order = Por pedido
rules-fixed-amount = Importe fijo
rules-fee-percent = Porcentaje del precio de la entrada
rules-refund = Si el comprador cancela
rules-refund-policy = Seguir la política de reembolso
rules-refund-always = Reembolsar todo el cargo
rules-refund-never = Retener el cargo
rules-online-only = Solo en la venta en línea
rules-grossed-up = Porcentaje del precio con este cargo incluido
rules-tiers = Precios de venta anticipada
rules-tiers-add = Añadir un precio de venta anticipada
rules-tiers-hint = Indique un final, un número de entradas o ambos, y un tipo de descuento. Se aplica el precio que termina antes.
rules-until = Termina el (hora del recinto)
rules-hours-before = O termina estas horas antes del inicio
rules-percent-off = Descuento (%)
rules-amount-off = O descuento por entrada
rules-set-price = O precio fijo
rules-groups = Descuentos para grupos
rules-groups-add = Añadir un descuento para grupos
rules-groups-hint = Se aplica el mejor descuento. Las entradas gratuitas no cuentan.
rules-min-tickets = Número mínimo de entradas
rules-cheapest = Entradas con descuento por grupo
rules-cheapest-hint = Primero las más baratas. En blanco o 0, se descuentan todas.
rules-partial-returns = Se puede cancelar parte del grupo
rules-add-ons = Complementos
rules-add-ons-add = Añadir un complemento
rules-add-ons-hint = Un producto que se vende con las entradas, como un programa o el aparcamiento.
rules-unit-price = Precio unitario
rules-max-per-order = Máximo por pedido
rules-max-per-order-hint = El valor predeterminado es 10.
rules-donation = Donativo
rules-donation-hint = Pide un donativo al comprar. Los donativos no llevan impuestos. Vacíe todos los campos para desactivarlo.
rules-donation-note = Texto para los recibos
rules-donation-note-hint = Aparece junto al donativo en los recibos, las facturas y la confirmación; por ejemplo, una declaración a efectos fiscales.
rules-cause = Causa
rules-suggested = Importes sugeridos
rules-questions = Preguntas al comprar
rules-questions-add = Añadir una pregunta
rules-questions-hint = El comprador responde una vez por pedido.
rules-question = Pregunta
rules-choices = Respuestas posibles
rules-choices-hint = Déjelo en blanco para texto libre.
rules-answer-required = Respuesta obligatoria
rules-shown-at-door = Mostrar la respuesta en el acceso
rules-transfer = Pago por transferencia
rules-transfer-hint = Rellene los tres campos para ofrecer la transferencia. Vacíelos para desactivarla.
rules-transfer-days = Días para pagar
rules-transfer-tickets = Máximo de entradas sin pagar
rules-transfer-details = Instrucciones de pago o datos bancarios (públicos)
rules-exchanges = Cambios
rules-exchanges-allowed = El comprador puede cambiar sus entradas
rules-exchanges-hint = El cambio es posible hasta el plazo de cancelación.
rules-needs-code = Requiere un código
rules-needs-code-hint = En línea, una tarifa marcada solo se vende con un código promocional que la desbloquee. La tarifa habitual siempre es pública y no aparece aquí.
rules-copy = Otras funciones
rules-copy-yes = Aplicar a todas las próximas
rules-copy-hint = Después de guardar, revisará y confirmará las reglas modificadas para las próximas funciones de este evento en { $venue }. No se copian los precios, los límites ni la política de cancelación.
rules-bulk = Copiar reglas de venta
rules-bulk-hint = Los ajustes marcados sustituyen a los de cada función seleccionada. Los demás no cambian.
rules-copy-source = Copiar de
rules-copy-which = Ajustes que se copian
rules-fault-none-chosen = Elija al menos un ajuste.
rules-fault-entries = La lista puede tener como máximo { $most } elementos.
rules-fault-grossed-up = Escriba 50 o menos si el porcentaje incluye el propio cargo.
rules-fault-step = Los importes en { $currency } deben ser múltiplos de { $step } de su unidad más pequeña.
rules-fault-percent = Escriba un porcentaje de 0 a 100 con un máximo de cuatro decimales, como 8,875.
rules-fault-tier-end = Indique una fecha de fin o las horas antes del inicio, pero no ambas. Con un número de entradas no hace falta ninguna.
rules-fault-tier-discount = Indique solo uno: un porcentaje, un descuento por entrada o un precio fijo.
rules-fault-default-hidden = La primera tarifa es la habitual y no puede requerir un código.
rules-fault-currency-change = Para cambiar la moneda, quite antes los importes de «Precios y reglas».

# Warnings about terms that are probably a mistake.

terms-warning-price-high = El precio de { $value } es inusualmente alto. Revise el separador decimal.
terms-warning-fee-high = El cargo «{ $name }» de { $value } es inusualmente alto.
terms-lost-fee = La última función del evento tiene el cargo «{ $name }», pero las nuevas condiciones no tienen ninguno. Para conservarlo, añádalo a la lista de precios o a las condiciones del evento.
terms-lost-tax = La última función del evento tiene un impuesto, pero las nuevas condiciones no tienen ninguno. Para conservarlo, añádalo a la lista de precios o a las condiciones del evento.
terms-warning-donation-high = El donativo sugerido de { $value } es inusualmente alto. Escriba cada importe por separado.
terms-warning-tax-unusual = Un tipo impositivo del { $value } % es inusual. Escriba un porcentaje, como 21 para el 21 %.
terms-warning-tier-ended = El precio anticipado «{ $name }» ya ha terminado o termina antes de que empiece la venta.
terms-warning-tier-late = El precio anticipado «{ $name }» termina después del inicio de la función.
terms-warning-tier-shadowed = El precio anticipado «{ $name }» nunca se aplica, porque «{ $value }» tiene prioridad y dura lo mismo.
terms-warning-reduction-above-price = «{ $name }» descuenta { $value }, más que el precio más bajo. Esas entradas serán gratuitas.
terms-warning-no-reduction = «{ $name }» no rebaja ningún precio.
terms-warning-group-above-limit = El descuento para grupos «{ $name }» requiere más entradas que el límite de { $value } por cliente.
terms-warning-group-dominated = El descuento para grupos «{ $name }» no tiene efecto, porque «{ $value }» siempre ahorra al menos lo mismo.
terms-warning-choice-list = La pregunta «{ $name }» solo tiene una respuesta posible: «{ $value }». Escriba cada respuesta por separado.
terms-warning-list-shadowed = Esta lista de precios nunca se aplica automáticamente, porque otras tienen prioridad siempre que se cumplen sus condiciones.

# Inherited terms and price lists.

rules-quantity = Termina tras este número de entradas
rules-quantity-hint = Por función, incluido lo ya vendido. En blanco, sin límite.
rules-stock = Existencias
rules-stock-title = Precios anticipados y complementos limitados
rules-stock-count = vendido { $sold }, reservado { $held }, disponible { $left }
rules-types = Tarifas y precios
rules-by-category = Precios por categoría
rules-cancellation = Cancelaciones y cambios
rules-exchanges-refused = El comprador no puede cambiar sus entradas
rules-inherit = Usar el ajuste heredado
rules-blank-inherits = Un campo en blanco usa el valor indicado debajo.
rules-own = { $rule }: usar estos valores
rules-own-hint = Desmarque la casilla para volver al valor predeterminado.
rules-outdated = Esta función aún se vende con las condiciones anteriores. Guarde para aplicar las que se muestran aquí.
rules-reset = Heredarlo todo
rules-reset-hint = Quita los precios y las reglas propios de esta función. Verá el resultado antes de guardarlo.
rules-own-prices-win = Los precios propios de esta función tienen prioridad sobre «{ $name }». Para usar los de la lista, vacíelos o marque «Heredarlo todo».
lists-new = Nueva lista de precios
lists-empty = Aún no hay listas de precios
lists-lead = Una lista de precios da las mismas tarifas, precios y reglas de venta a muchas funciones.
lists-lead-organization = Los valores predeterminados de sus funciones. Un recinto, evento, lista de precios o función puede sustituir cada uno.
lists-all = Todas las listas de precios
lists-lead-venue = Los valores predeterminados de sus funciones en { $name }. El impuesto se define en la página del recinto.
lists-lead-event = Para todas las funciones de { $name }.
lists-event-hint = Un evento usa listas de precios o sus propios precios. Al introducir un precio abajo se desactivan las listas, y al elegir una lista se quitan esos precios.
lists-name-hint = Por ejemplo, Matinal o Fin de semana. El comprador no lo ve.
lists-copy-name = { $name } (copia)
lists-when = Cuándo se aplica
lists-automatic = Aplicar automáticamente
lists-automatic-hint = Una condición en blanco vale para todas las funciones. Sin esta opción, la lista solo se aplica donde usted la elija.
lists-time-from = Empieza a partir de
lists-time-hint = Si indica una sola hora, se usan las 6:00 para la otra.
lists-time-until = Empieza antes de
lists-formats-hint = La función debe tener todas las que marque.
lists-venues = Solo en estos recintos
lists-when-chosen = Solo donde se elija
lists-always = En cualquier momento
lists-precedence = Si varias listas coinciden con una función, se aplica la que tiene más condiciones.
lists-delete = Eliminar
lists-delete-title = ¿Eliminar la lista de precios «{ $name }»?
lists-weekdays-hint = Una función que empieza antes de las 6:00 cuenta para la noche anterior.
rules-all-categories = Todas las categorías
rules-general-prices = Precios para toda la sala
rules-currency-and-codes = Moneda y tipos de entrada ocultos
lists-fault-amount = Introduzca un importe.
lists-buyers-pay = Los compradores pagan
lists-own-prices = Ninguna: este evento tiene sus propios precios
lists-exceptions-title = Funciones con precios propios
lists-include = Incluir estas funciones
lists-include-hint = Los compradores seguirán pagando los precios actuales si no incluye estas funciones. Para cambiar solo algunas, edítelas por separado.
lists-excluded = Los compradores siguen pagando los precios anteriores en las funciones que no incluyó.
lists-exceptions = { $count ->
    [one] { $count } función cambia como sigue solo si la incluye.
   *[other] { $count } funciones cambian como sigue solo si las incluye.
}
lists-not-included = { $count ->
    [one] { $count } función no se pudo incluir. Reinténtelo desde la vista previa de los precios.
   *[other] { $count } funciones no se pudieron incluir. Reinténtelo desde la vista previa de los precios.
}
lists-confirm = Guardar y aplicar
lists-sales-stay = Las entradas reservadas y vendidas conservan sus precios.
lists-none-affected = No cambiará ninguna función existente.
lists-will-change = { $count ->
    [one] Cambiará { $count } función.
   *[other] Cambiarán { $count } funciones.
}
lists-pending = { $count ->
    [one] { $count } función se está actualizando en segundo plano. El proceso termina solo.
   *[other] { $count } funciones se están actualizando en segundo plano. El proceso termina solo.
}
lists-blocked = { $count ->
    [one] { $count } función no se puede actualizar y conserva sus condiciones.
   *[other] { $count } funciones no se pueden actualizar y conservan sus condiciones.
}
lists-performances = { $count ->
    [one] { $count } función en esta página
   *[other] { $count } funciones en esta página
}
lists-up-to-date = Todas las funciones están actualizadas.
lists-read-only = Estas condiciones también se aplican en otros recintos. Solo puede cambiarlas quien tenga acceso a todos.
lists-review = Ver el estado actual
lists-updates = Estado de los cambios de precios
lists-resume = Actualizar ahora
lists-not-applied = Estas funciones conservan sus condiciones actuales.
lists-no-price-left = De lo contrario, se quedarían sin precio.
lists-partial = La lista continúa en la página siguiente.
lists-back = Volver a las listas de precios
lists-not-sold = no se vende
lists-becomes-hidden = { $name }: pública → requiere un código
lists-becomes-public = { $name }: requiere un código → pública
lists-fault-name = Otra lista de precios tiene este nombre.
lists-fault-time = Indique dos horas distintas.
lists-fault-sales = Una función con ventas conserva su moneda y su tarifa habitual.
lists-other-prices = Algunas funciones: { $prices }
lists-prefill-hint = Estos son los precios actuales de las funciones. Si edita la tabla, todos sus precios pasan a ser propios del evento.
