home-location-near = Près de { $place }
home-location-change = Changer de localité
home-location-clear = Effacer la localité
home-location-nothing-near = Il n’y a aucun événement à venir près d’ici : nous affichons donc des événements ailleurs.
home-location-prompt = Indiquez votre localité pour voir les événements près de chez vous
