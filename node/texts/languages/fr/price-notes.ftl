price-note-order-fees = plus { $fees } par commande
price-note-fee = { $amount } ({ $name })
price-note-tier-quantity = { $name }, dans la limite des billets disponibles
price-note-tier-limited = { $name } jusqu’au { $when }, dans la limite des billets disponibles
price-note-tier = { $name } jusqu’au { $when }
