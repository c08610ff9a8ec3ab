# Ambiguous or invalid dates and times.
org-fault-either = { $word } puede ser { $one } o { $other }. Escriba la opción correcta.
org-fault-no-such-day = { $word } no existe en el calendario.
org-fault-weekday = { $word }: esa fecha cae en otro día de la semana.
org-fault-backward-range = { $word } termina antes de empezar.
org-fault-outside-period = { $word } no está entre el primer y el último día. Corrija o quite esa fecha.
org-fault-span = { $word } parece un inicio y un final. Escriba solo la primera hora.
