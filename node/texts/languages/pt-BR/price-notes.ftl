price-note-order-fees = mais { $fees } por pedido
price-note-fee = { $amount } ({ $name })
price-note-tier-quantity = { $name } enquanto houver ingressos
price-note-tier-limited = { $name } até { $when }, enquanto houver ingressos
price-note-tier = { $name } até { $when }
