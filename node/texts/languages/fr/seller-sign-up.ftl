sell-link = Vendre des billets
sell-continue = Ouvrir votre liste de configuration
help-selling = Comment devenir organisateur
help-selling-start = Ouvrez [Vendre des billets], connectez-vous et saisissez le nom de votre organisation. Si une approbation est nécessaire, nous vous informons de la décision.
help-selling-steps = Une liste vous guide ensuite pour les versements, votre lieu, sa salle et votre premier événement. Un brouillon reste privé jusqu’à sa publication.
