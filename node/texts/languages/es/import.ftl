# La página en la que los organizadores importan funciones.

import-link = Importar
import-title = Importar funciones
import-lead = Suba una hoja de cálculo o un calendario. Verá cada cambio antes de que se guarde.
import-needs-script = Active JavaScript para importar un archivo.
import-file = Archivo
import-limits = CSV, Excel (.xlsx), iCalendar o JSON-LD, hasta { $limit } MB.
import-sample = Descargar un archivo CSV de ejemplo
import-defaults = Si el archivo no los incluye
import-defaults-hint = Un calendario siempre necesita un evento y una sala. Sin precios, se usan los últimos del evento en esa sala.
import-event = Evento
import-event-hint = Muestra los eventos actuales y nuevos. Para uno anterior, inicie la importación desde su página.
import-from-file = Del archivo
import-prices-hint = Un precio por categoría, separados por punto y coma: categoría=45; categoría/child=20
import-option-update = Actualizar los eventos y las funciones que difieran del archivo
import-option-draft = Crear los eventos nuevos como borradores
import-preview = Ver los cambios
import-previewed = Vista previa: aún no se ha guardado nada
import-apply = Aplicar los cambios
import-done = Importación completada
import-create = Nuevo
import-update = Actualizado
import-leave = Difiere, pero no se cambia
import-none = Ya al día
import-confirm = Tiene ventas: cambiarla de todos modos
import-doors = Apertura de puertas
import-on-sale = A la venta desde
import-missing = No están en el archivo, pero siguen a la venta
import-notes = Avisos
import-line = Línea
import-invalid = El archivo contiene errores. No se ha importado nada.
import-too-large = El archivo es demasiado grande. Divídalo en archivos más pequeños.
import-unreadable = El archivo ha cambiado o no se puede leer. Vuelva a elegirlo.
import-stale = Sus funciones o sus ventas han cambiado desde la vista previa. Revise los cambios de nuevo.
import-interrupted = La importación se ha interrumpido. La nueva vista previa muestra lo que ya está guardado y lo que falta.
