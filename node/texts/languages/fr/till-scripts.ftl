till-refund-card = Rembourser { $amount } sur la carte
till-link = Lien de paiement
till-open = Ouvrir la caisse
