# The capacity and the withheld tickets of general admission areas.

capacity-withheld = Entradas retenidas
capacity-withheld-hint = No están a la venta. Las invitaciones las usan primero y las devuelven si se cancelan.
capacity-release = Poner a la venta las invitaciones que se cancelen
capacity-own-hint = Solo para esta función. El aforo predeterminado de la sala no cambia.
capacity-back = Volver
capacity-counts = Vendidas: { $sold } · Reservadas: { $held } · Disponibles: { $free }
capacity-saved = Se ha guardado el aforo.
capacity-no-areas = Esta sala no tiene ninguna zona de entrada general.
capacity-area = Zona
capacity-bulk = Cambiar aforo
capacity-select-some = Seleccione al menos una función programada con entrada general en la página del evento.
capacity-hall-hint = El valor predeterminado para las funciones nuevas. Las funciones existentes conservan su aforo.
capacity-hall-areas = Las funciones nuevas reciben estos aforos: { $areas }. Las funciones existentes conservan los suyos.
capacity-hall-apply = { $count ->
    [one] Aplicar también a la próxima función
   *[other] Aplicar también a las { $count } próximas funciones
}
capacity-hall-apply-hint = Esto sustituye cualquier aforo fijado para una función concreta.
capacity-hall-apply-events = Afecta a estos eventos: { $events }. Para cambiar solo uno, use «Cambiar aforo» en su página.
capacity-hall-saved = Las funciones nuevas reciben el aforo de la sala. Las funciones existentes conservan el suyo.
capacity-fault-taken = Escriba al menos { $taken }, el número de entradas vendidas o reservadas para { $when }.
capacity-fault-withheld = Retenga como máximo { $max }, el número de entradas que quedarían para { $when }.
capacity-fault-area = Las funciones no tienen esta zona de entrada general.
capacity-hall-change = Su aforo propio y sus entradas retenidas pertenecen a la sala anterior. Tendrá el aforo de la sala nueva.

# Edits that affect the sale of a package.

package-impact-title = Este cambio afecta a un abono
package-impact-stops = Nadie podría comprar ya «{ $name }».
package-impact-prices = «{ $name }» ya no se podría comprar a algunos de sus precios.
package-impact-performance = «{ $name }» perdería una función.
package-impact-words = Todavía no se ha guardado nada. Un abono necesita su moneda y un precio individual para cada uno de sus tipos de entrada. Además, las funciones de una serie deben compartir una misma versión del plano.
package-impact-confirm = Hacer el cambio de todos modos
package-impact-discard = Descartar el cambio
package-unsellable-maps = No se puede vender: sus funciones usan versiones distintas del plano
package-unsellable-prices = No se puede vender: a una función le faltan sus tipos de entrada o su moneda
