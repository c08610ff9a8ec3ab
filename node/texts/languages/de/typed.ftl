# Ambiguous or invalid dates and times.
org-fault-either = { $word } kann { $one } oder { $other } bedeuten. Schreiben Sie, was Sie meinen.
org-fault-no-such-day = { $word } gibt es im Kalender nicht.
org-fault-weekday = { $word }: Dieses Datum fällt auf einen anderen Wochentag.
org-fault-backward-range = { $word }: Das Ende liegt vor dem Anfang.
org-fault-outside-period = { $word } liegt nicht zwischen dem ersten und dem letzten Tag. Korrigieren oder entfernen Sie die Angabe.
org-fault-span = { $word } sieht nach Anfang und Ende aus. Schreiben Sie nur die erste Uhrzeit.
