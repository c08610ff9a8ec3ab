problem-gift-card-unknown = Este vale não é válido aqui
problem-gift-card-unknown-words = Confira o código e o PIN, se houver. Um vale só funciona no local que o emitiu.
problem-gift-card-pin = Este código está incompleto ou precisa de PIN
problem-gift-card-pin-words = Confira o código. Se estiver completo, digite também o PIN do vale ou use-o na bilheteria.
problem-gift-card-empty = Este vale está sem saldo
problem-gift-card-empty-words = Não resta nada nele, ou um pagamento não concluído reservou o restante.
problem-gift-card-expired = Este vale venceu
problem-gift-card-expired-words = Use outro vale ou outra forma de pagamento.
problem-gift-card-blocked = Este vale está bloqueado
problem-gift-card-blocked-words = O vendedor pode informar o motivo. Até lá, use outro vale ou outra forma de pagamento.
problem-gift-card-not-applicable = Este vale não pode pagar este pedido
problem-gift-card-not-applicable-words = Um vale paga ingressos do próprio vendedor, na própria moeda. Ele não pode comprar outro vale.
problem-pass-limit = Este passe atingiu o limite para esta sessão
problem-pass-limit-words = Pague de outra forma ou escolha outra sessão.
problem-too-many-gift-cards = Vales demais
problem-too-many-gift-cards-words = Um pedido pode usar até cinco vales-presente ou passes.
problem-gift-card-guesses = Muitos códigos ou PINs errados
problem-gift-card-guesses-words = Confira o código e tente mais tarde, ou use o vale na bilheteria.
problem-gift-card-pending = Este vale ainda não é válido
problem-gift-card-pending-words = Ele funcionará assim que o pagamento for confirmado.
cards-gift-card = Vale-presente …{ $suffix }
cards-credit = Crédito …{ $suffix }
cards-pass = Passe …{ $suffix }
cards-code = Código do vale-presente ou passe
cards-pin = PIN, se houver
cards-check = Consultar saldo
cards-check-lead = Para vales-presente, créditos e passes de { $venue }.
cards-choose-tickets = Escolher ingressos
cards-left = Saldo
cards-reserved = Um pagamento não concluído reservou mais { $amount }.
cards-valid-until = Válido até { $date }.
cards-no-expiry = Não tem prazo de validade.
cards-only-at = Válido somente em { $venue }.
cards-covers = Uma visita cobre um ingresso de até { $amount }. O restante é pago à parte.
cards-visits = { $count ->
    [0] { $count } visitas
    [one] { $count } visita
   *[other] { $count } visitas
}
cards-per-performance = Ingressos por sessão: até { $count }.
cards-status-active = Válido
cards-status-empty = Sem saldo
cards-status-pending = Ainda não pago
cards-status-expired = Vencido
cards-status-blocked = Bloqueado
cards-status-frozen = Pagamento contestado
cards-status-canceled = Cancelado
cards-refund-visits = { $count ->
    [one] { $count } visita volta para o passe …{ $suffix }.
   *[other] { $count } visitas voltam para o passe …{ $suffix }.
}
cards-refund-amount = O valor de { $amount } volta para o vale-presente …{ $suffix }.
cards-as-credit = Como crédito
cards-refund-lost = Se você não tem mais o vale, a bilheteria pode substituí-lo.
cards-visit = Visita do passe
cards-qr = QR code deste vale, para mostrar na bilheteria
cards-have = Pagar com vale-presente ou passe
cards-have-another = Adicionar outro vale-presente ou passe
cards-not-promo = Se for um vale-presente ou passe, digite-o abaixo, com o PIN, se houver.
cards-use = Usar
cards-remove = Remover
cards-rest = Falta pagar
cards-left-after = Saldo restante: { $left }
cards-waived = O restante de { $amount } é baixo demais para um pagamento online. Ele é abatido do total como desconto.
cards-repriced = Um ingresso pago com passe conta pelo valor de uma visita, mais a diferença, se houver.
cards-order-button = Comprar e pagar com vale-presente ou passe
cards-paid = { $amount } com vale-presente ou passe
cards-credit-given = Você tem { $amount } de crédito em { $venue }.
cards-credit-code = Use o código { $code } como um vale-presente, online ou na bilheteria.
invoicing-tender-gift-card = Vale-presente ou passe
cards-exchange-paid = Desse valor, { $amount } veio de um vale-presente.
cards-paid-of = Vales-presente ou passes cobriram { $amount } do pagamento de { $total } desta compra.
