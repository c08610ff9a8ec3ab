problem-value-date-out-of-range = Cette date de valeur n’est pas possible
problem-value-date-out-of-range-words = La date ne doit être ni future, ni antérieure de plus de 90 jours à la commande.
