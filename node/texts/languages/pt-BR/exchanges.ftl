email-exchanged = Seus ingressos foram trocados: { $title }
email-exchanged-words = Estes ingressos substituem ingressos do pedido { $number }. Os ingressos trocados não são mais válidos.
email-exchange-paid = Você pagou uma diferença de { $amount }.
email-exchange-retained = O vendedor retém { $amount }, conforme a política de reembolso.
email-exchange-even = Não houve nada a mais a pagar.
email-exchange-failed = Seus ingressos não foram trocados. Este pagamento não alterou seu pedido anterior.
exchange-email-kind = Ingressos trocados
exchange-history-for = Ingressos foram trocados pelo pedido { $number }.
exchange-history-from = Estes ingressos substituem ingressos do pedido { $number }.
exchange-history-refund = O valor de { $amount } é reembolsado do pagamento do pedido { $number }.
webhook-booking-exchanged = Ingressos trocados
problem-exchange-not-allowed = Estes ingressos não podem ser trocados online
problem-exchange-not-allowed-words = Fale com o organizador.
problem-exchange-ticket-count = O número de ingressos não confere
problem-exchange-ticket-count-words = Escolha um novo ingresso para cada ingresso que você troca.
problem-exchange-other-performance = Não é possível trocar para esta sessão
problem-exchange-other-performance-words = Escolha uma sessão do mesmo organizador no mesmo local.
problem-exchange-outdated = Seus ingressos mudaram nesse meio-tempo
problem-exchange-outdated-words = Nada foi trocado nem cobrado. Abra seu pedido e comece de novo.
problem-payment-method-required = É necessária uma forma de pagamento
problem-payment-method-required-words = Escolha como deseja pagar.
exchange-title = Trocar ingressos
exchange-unavailable = Estes ingressos não podem ser trocados no momento.
exchange-which-tickets = Ingressos a trocar
exchange-which-date = Data dos novos ingressos
exchange-which-time = Novo horário para { $day }
exchange-other-events = Escolher outro evento
exchange-current-date = Data atual
exchange-waive = Não cobrar a diferença se os novos ingressos custarem mais
exchange-use-map = Escolher assentos e tipos de ingresso
exchange-choose-types = Escolher tipos de ingresso
exchange-choose-tickets = { $count ->
    [one] Escolha um novo ingresso para a troca.
   *[other] Escolha { $count } novos ingressos para a troca.
}
exchange-hint = Você vê a diferença de preço antes de confirmar. Os ingressos atuais continuam válidos até a conclusão da troca.
exchange-choose-seats = { $count ->
    [one] Escolha um novo assento para a troca.
   *[other] Escolha { $count } novos assentos para a troca.
}
exchange-change-choice = Alterar ingressos ou data
exchange-review = Conferir a troca
exchange-old = Ingressos atuais
exchange-new = Novos ingressos
exchange-new-total = Total do novo pedido
exchange-credit = Crédito dos ingressos atuais
exchange-add-on-ends = Cancelado, pois a nova sessão não oferece: { $name }
exchange-retained = Retido conforme a política de reembolso
exchange-you-pay = Você paga { $amount }
exchange-buyer-pays = O comprador paga { $amount }
exchange-we-refund = Reembolsamos { $amount }
exchange-refund-gateway = O reembolso vai para a forma de pagamento original do comprador.
exchange-refund-reason = Diferença de preço de uma troca
exchange-no-difference = Sem diferença
exchange-confirm = Confirmar a troca
exchange-terms = Os ingressos atuais continuam válidos até a conclusão da troca. Na mesma sessão, as condições de reembolso não mudam. Ingressos para outra sessão ficam com o prazo de cancelamento mais curto e o menor percentual de reembolso entre os dois pedidos.
exchange-terms-free = Os ingressos atuais continuam válidos até a conclusão da troca. Ingressos pagos ficam com o mais curto de dois prazos de cancelamento: o seu atual e o normal da sessão deles.
exchange-complete = Seus ingressos foram trocados
exchange-complete-sign-in = Entre para ver seus novos ingressos
exchange-complete-guest = Para ver seus novos ingressos, abra o link do nosso e-mail ou da página do seu pedido anterior.
exchange-payment-link = Link de pagamento
exchange-payment-link-hint = Envie este link apenas ao comprador, pois ele mostra os detalhes do pedido. Os ingressos são trocados quando o comprador paga. O link só funciona enquanto os novos ingressos estiverem reservados. Você também pode fazer a troca no caixa ou não cobrar a diferença.
exchange-extend = Reservar por até 24 horas
exchange-held-until = Os novos ingressos estão reservados até { $when }.
exchange-status = Troca realizada
exchange-failed = Seus ingressos não foram trocados
exchange-failed-words = Os ingressos mudaram, ou os novos foram vendidos antes de seu pagamento chegar. Este pagamento será reembolsado integralmente.
exchange-headline = Pedido trocado
exchange-paid-by-credit = Pago com ingressos trocados
exchange-credit-from = Pago com crédito do pedido { $number }
exchange-credit-to = Crédito transferido para o pedido { $number }
exchange-item-for = Houve uma troca por ingressos para { $item }.
exchange-item-from = Estes ingressos substituem seus ingressos para { $item }.
exchange-item-credit = Crédito transferido para os novos ingressos
exchange-item-show = Mostrar esses ingressos
exchange-open-new = Abrir o novo pedido
exchange-open-old = Abrir o pedido anterior
art-exchange = Posso mudar a data ou os assentos?
art-exchange-how = Sim, se o organizador permitir e o prazo de cancelamento não tiver terminado. Abra [seu pedido] e escolha “Trocar ingressos”. Escolha os ingressos, uma data do mesmo evento no mesmo local e os novos assentos.
art-exchange-price = Outros assentos na mesma sessão e categoria de preço não custam nada se você mantiver os tipos de ingresso. Se os novos ingressos custarem mais, você paga só a diferença. Se custarem menos, a diferença é reembolsada conforme a [política de reembolso]. Você vê o valor antes de confirmar, e seus ingressos continuam válidos até a conclusão da troca.
art-exchange-limits = Não é possível trocar online ingressos já lidos na entrada, transferidos ou comprados na bilheteria. Se o seu pedido não oferece troca, [fale conosco].
seat-move-title = Mudar para outros assentos
seat-move-which = Assentos a liberar
seat-move-dates = { $count ->
    [0] { $count } datas restantes
    [one] { $count } data restante
   *[other] { $count } datas restantes
}
seat-move-hint = Nada é cobrado nem reembolsado, e a renovação mantém os novos assentos. Uma temporada já renovada deve ser alterada separadamente. Ingressos usados, transferidos ou trocados para outra sessão ficam como estão.
seat-move-choose = Escolher os novos assentos
seat-move-pick = { $count ->
    [one] Escolha um novo assento. Os assentos oferecidos estão livres em todas as datas restantes.
   *[other] Escolha { $count } novos assentos. Os assentos oferecidos estão livres em todas as datas restantes.
}
seat-move-confirm = Mudar para estes assentos
seat-move-nothing = Este pedido não tem ingressos de série que possam mudar de assento.
seat-move-notice = Seus assentos foram alterados. Para estes assentos, mostre os códigos desta página.
seat-move-same = O assinante já tem estes assentos.
seat-move-count = { $count ->
    [one] O assinante deve ter exatamente um assento após a mudança.
   *[other] O assinante deve ter { $count } assentos diferentes após a mudança.
}
seat-move-unavailable = { $seat } não está disponível para { $date }.
seat-move-other-hall = { $date } usa outra sala ou outro mapa. Troque os ingressos data por data.
seat-move-blocked = Os ingressos para { $date } não podem ser trocados: { $reason }.
problem-seat-move-impossible = O assinante não mudou de assento
problem-seat-move-impossible-words = Nenhum ingresso foi alterado.
email-seat-move = Seus novos assentos: { $title }
email-seat-move-words = Mudamos você para outros assentos, sem custo. Cada um destes ingressos tem seu próprio código. Seus ingressos anteriores e o código da sua assinatura não valem mais para os assentos que você liberou.
