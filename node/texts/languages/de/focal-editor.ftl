editor-focal = Beste Plätze
editor-focal-set = Die Plätze um den markierten Punkt werden zuerst angeboten.
editor-focal-screen = Beim Speichern werden sie mittig auf zwei Drittel der Saaltiefe gelegt, sofern Sie nicht hinteren Reihen den besten Rang geben.
editor-focal-ranks = Plätze werden nach Rang angeboten, vordere Reihen zuerst.
editor-focal-hint = Um das zu ändern, wählen Sie die besten Plätze im Saal aus.
editor-focal-here = Hier sind die besten Plätze
editor-focal-reset = Wieder automatisch
editor-did-focal = beste Plätze festlegen
