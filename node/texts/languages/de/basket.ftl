# The basket, and purchases of several performances.
basket-title = Warenkorb
basket-is-empty = Ihr Warenkorb ist leer.
basket-add-more = Weitere Vorstellung hinzufügen
basket-change = Neu wählen
basket-remove = Entfernen
basket-paid-separately = Tickets verschiedener Spielstätten oder Veranstalter werden getrennt bezahlt.
basket-still-held = Diese sind weiterhin für Sie reserviert:
basket-lost = Nicht mehr in Ihrem Warenkorb
basket-lost-words = Die Reservierung ist abgelaufen oder die Vorstellung wurde abgesagt. Es wurde nichts abgebucht, und der Rest bleibt für Sie reserviert.
basket-bought-together = In diesem Kauf
problem-basket-limit = Ihr Warenkorb ist voll
problem-basket-limit-words = Ein Warenkorb fasst bis zu 20 Vorstellungen und 200 Tickets. Bitte bezahlen Sie zuerst diese, und wählen Sie dann weitere.
purchase-item-past = Vergangen
purchase-item-performance-canceled = Vorstellung abgesagt
basket-paid-with = Gemeinsame Zahlung mit
