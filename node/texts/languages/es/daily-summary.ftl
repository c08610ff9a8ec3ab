# The export for accounting programs, and its account mapping.

daily-summary-title = Resumen diario para Xero, QuickBooks o DATEV
daily-summary-link = Resumen diario
daily-summary-unmapped = Asigne primero estas cuentas
daily-summary-files-hint = Importe cada día una sola vez, cuando haya terminado. Los importes no se convierten: importe cada archivo solo en una contabilidad con la misma moneda.
daily-summary-import-none = Elija su programa de contabilidad en la asignación de cuentas.
daily-summary-import-xero = Importe los archivos en Xero como «Manual journals». Si usa códigos de impuesto, elija «Tax inclusive» antes de contabilizar los borradores.
daily-summary-import-quickbooks = Importe los archivos en QuickBooks Online como asientos de diario, con los números de cuenta desactivados y el formato de fecha MM/DD/YYYY.
daily-summary-import-datev = Importe los archivos en DATEV como lotes de asientos. Cada tipo impositivo necesita su propia asignación con un código de impuesto.
accounting-account-deferred-revenue = Ingresos anticipados
accounting-account-revenue-adjustment = Ajuste de ingresos por venta anticipada
accounting-account-clearing = Cuenta puente para DATEV
mapping-title = Asignación de cuentas
mapping-program = Programa de contabilidad
mapping-no-tax = Tipo impositivo de Xero para líneas sin impuesto
mapping-no-tax-hint = El valor predeterminado es «Tax Exempt».
mapping-field-datev-consultant-number = Número de asesor
mapping-field-datev-client-number = Número de cliente
mapping-field-datev-fiscal-year-start-month = Primer mes del ejercicio (1–12)
mapping-field-datev-account-length = Longitud de las cuentas (4–8)
mapping-accounts-hint = Introduzca sus números de cuenta, o los nombres para QuickBooks. Deje vacías las cuentas que no use. Las cuentas automáticas de DATEV van más abajo, en las asignaciones por tipo impositivo.
mapping-bank-hint = Use una cuenta transitoria para no contabilizar dos veces los movimientos bancarios.
mapping-deferred-hint = Difiere la venta anticipada el último día de la exportación y lo revierte al día siguiente.
mapping-rate-group = Asignación por tipo impositivo ({ $number })
mapping-rate-hint = Con un código de impuesto, los importes son brutos y su programa calcula el impuesto. Para Xero, introduzca el nombre del tipo impositivo. Para DATEV, la clave de contabilización, o «auto» si la cuenta es automática. Guarde para obtener más filas.
mapping-code = Cuenta en su programa
mapping-tax-code = Código de impuesto
mapping-fault-no-tax-code = Deje este campo vacío para la cuenta de impuestos y para QuickBooks.
mapping-fault-key = Introduzca la clave de contabilización del tipo impositivo, o «auto» si la cuenta es automática.
mapping-fault-number = Introduzca un número de cuenta de hasta { $most } dígitos.
mapping-fault-clearing = Debe ser distinta de la cuenta puente.
mapping-fault-formula = El texto no puede empezar por =, +, - o @, ni contener un punto y coma.
problem-accounts-unmapped = La asignación de cuentas está incompleta
problem-accounts-unmapped-words = El resumen diario indica las cuentas que faltan.
problem-summary-too-large = Un día supera los límites del programa de contabilidad
problem-summary-too-large-words = Tiene demasiadas líneas o un importe demasiado grande. Exporte cada recinto por separado.
