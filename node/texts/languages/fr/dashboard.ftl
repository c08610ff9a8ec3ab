staff-checklist = Liste de configuration
staff-till = Caisse
staff-door = Entrée
result-indexing = Ce résultat est incomplet : les anciennes ventes sont en cours d’indexation. Réessayez dans quelques minutes.
result-unreachable = { $count ->
    [one] Ce résultat est incomplet : un lieu est injoignable.
   *[other] Ce résultat est incomplet : { $count } lieux sont injoignables.
}
