host-review = Vérifier votre domaine
