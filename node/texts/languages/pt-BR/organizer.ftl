org-organize = Painel
org-seats = Assentos
org-tickets-word = Ingressos
org-prices = Preços
org-by-now-conflict = Alterado nesse meio-tempo. Salve novamente para substituir pelo que você digitou.
org-by-now = Valor atual: { $value }
org-by-now-nothing = Valor atual: vazio
org-purchase-dates = { $count ->
    [one] { $count } data
   *[other] { $count } datas
}
org-purchase-canceled = cancelamentos: { $count }
org-refund-all = Esta data
org-refund-all-words = Todos os ingressos desta sessão são cancelados e reembolsados.
org-refund-tickets = Ingressos selecionados
org-refund-tickets-words = Os ingressos selecionados desta sessão são cancelados e reembolsados.
org-refund-review-tickets = { $count ->
    [one] Cancelar { $count } ingresso?
   *[other] Cancelar { $count } ingressos?
}
org-refund-confirm = Reembolsar { $amount }
org-refund-after-dispute = O pagamento foi contestado, por isso este reembolso aguarda a decisão do banco. Ele é pago se você ganhar a contestação, e descartado se o banco devolver o dinheiro ao comprador.
org-refund-bank-transfer = Este pedido foi pago por fatura ou importado, por isso o reembolso não é automático. Transfira o dinheiro e marque o reembolso como pago.
