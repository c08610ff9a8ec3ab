# Ambiguous or invalid dates and times.
org-fault-either = { $word } kann { $one } oder { $other } bedeuten. Schreiben Sie, was Sie meinen.
org-fault-no-such-day = { $word } gibt es im Kalender nicht.
org-fault-weekday = { $word }: Dieses Datum fällt auf einen anderen Wochentag.
org-fault-span = { $word } sieht nach Anfang und Ende aus. Schreiben Sie nur die erste Uhrzeit.
