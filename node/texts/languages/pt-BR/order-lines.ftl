order-lines-not-recorded = Imposto não registrado
order-lines-refunded = Reembolsado: { $amount }
order-lines-billing = Endereço de cobrança
problem-unknown-add-on = Este extra não está disponível
problem-unknown-add-on-words = Escolha seus extras de novo. Seus ingressos continuam reservados.
checkout-add-on-left = { $count ->
    [one] Resta só { $count }
   *[other] Restam só { $count }
}
problem-add-on-sold-out = Este extra está esgotado
problem-add-on-sold-out-words = Você pode continuar sem ele.
problem-too-many-add-ons = Você escolheu unidades demais de um extra
problem-too-many-add-ons-words = Escolha uma quantidade menor.
problem-invalid-donation = Esta doação não é possível
problem-invalid-donation-words = Informe outro valor ou continue sem doação.
problem-ticket-type-count = Cada ingresso precisa de um tipo
problem-ticket-type-count-words = Escolha um tipo para cada ingresso.
problem-tax-changed = O imposto mudou
problem-tax-changed-words = Nada foi cobrado, e seus ingressos continuam reservados. Confira o total e confirme o pedido de novo.
problem-total-changed = O total mudou
problem-total-changed-words = Nada foi cobrado. Confira o novo total e confirme o pedido de novo.
problem-below-minimum-charge = O total é baixo demais para um pagamento online
problem-below-minimum-charge-words = Adicione um ingresso ou um extra, ou compre na bilheteria.
problem-invalid-answer = Uma resposta está faltando ou é inválida
problem-invalid-answer-words = Responda a todas as perguntas obrigatórias.
problem-partial-group-return = Estes ingressos só podem ser cancelados ou trocados juntos
problem-partial-group-return-words = Eles têm desconto de grupo. Selecione todos ou fale com o organizador. Um ingresso sozinho só pode mudar dentro da mesma sessão e categoria de preço.
problem-order-too-large = Este pedido é grande demais
problem-order-too-large-words = Divida-o em pedidos menores.
problem-too-many-hold-changes = Esta reserva foi alterada vezes demais
problem-too-many-hold-changes-words = Você pode comprá-la como está ou escolher os ingressos de novo.
