card-sale-link = Vales-presente
card-sale-gift-card = Vale-presente
card-sale-pass = Passe
card-sale-undated = Sem data fixa
card-sale-lead = Válido somente em { $venue }, online e na bilheteria. Depois de pagar, você recebe um PDF para imprimir ou encaminhar.
card-sale-check-balance = Consultar o saldo de um vale
card-sale-other-venues = Outros locais:
card-sale-unavailable = Isto não está à venda online no momento. Consulte a bilheteria.
card-sale-amount = Valor
card-sale-other-amount = Outro
card-sale-message = Mensagem no vale (opcional)
card-sale-quantity = Quantidade
card-sale-wrong-amount = Informe um valor nesta faixa: { $range }.
card-sale-wrong-quantity = Informe uma quantidade de 1 a { $most }.
card-sale-wrong-message = A mensagem é muito longa. Número máximo de caracteres: { $most }.
card-sale-in-parts = Pode ser usado aos poucos.
card-sale-pass-limit = { $count ->
    [one] Paga { $count } ingresso por sessão.
   *[other] Paga até { $count } ingressos por sessão.
}
card-sale-surcharge = Para ingressos acima de { $price }, você paga a diferença.
card-sale-valid-for = { $count ->
    [one] Válido por { $count } dia a partir da compra.
   *[other] Válido por { $count } dias a partir da compra.
}
card-sale-how-to-pay = Para pagar ingressos, mostre este código na bilheteria ou digite-o ao finalizar a compra: { $url }
card-sale-how-to-check = Para ver o saldo, escolha lá “{ $link }”.
card-sale-how-to-use = Mostre este código na bilheteria, ou [escolha ingressos] e digite-o ao finalizar a compra.
card-sale-balance-at = Data do saldo: { $time }. Valor original: { $value }.
card-sale-only-at = Válido somente em { $venue }, { $address }.
card-sale-refund-terms = Para devolver um vale-presente ou passe não usado, fale com o vendedor.
card-sale-download = Baixar o PDF
card-sale-code-withheld = Só o titular tem o código
card-sale-subtotal = Subtotal
card-sale-kept-for = Tempo restante: [4:05]. Conclua a compra dentro do prazo ({ $until }).
card-sale-email-hint = Enviaremos o PDF para este e-mail.
card-sale-headline = Seu pedido
card-sale-sent-to = Enviamos o PDF para { $email }.
card-sale-booked = Seu pedido: { $title }
card-sale-booked-words = Obrigado pelo seu pedido.
card-sale-attached = Seu vale-presente ou passe está no PDF anexo. Para presentear, imprima ou encaminhe apenas esse arquivo, pois este e-mail dá acesso ao seu pedido.
card-sale-canceled = Cancelado: { $title }
card-sale-unpaid-words = Seu pagamento não foi aprovado. Seu banco liberará qualquer valor que tenha bloqueado.
card-sale-charged-back-words = Seu banco estornou o pagamento, por isso o código não funciona mais.
card-sale-seller-lead = Eles são vendidos online e no caixa, e pagam suas sessões neste local. O imposto é cobrado quando são usados.
card-sale-add = Adicionar vale-presente ou passe
card-sale-kind = Tipo
card-sale-on-sale = À venda
card-sale-off-sale = Fora de venda
card-sale-valid-days = Dias até o vencimento
card-sale-valid-days-hint = Deixe em branco para não vencer. Muitos países exigem um prazo mínimo.
card-sale-suggested = Valores sugeridos
card-sale-min = Valor mínimo
card-sale-max = Valor máximo
card-sale-visit-count = Número de visitas
card-sale-visit-value = Preço por visita
card-sale-visit-value-hint = O passe custa este valor vezes o número de visitas.
card-sale-per-performance = Máximo de ingressos por sessão
card-sale-covers = Cobre ingressos de até
card-sale-covers-hint = Acima deste preço, com impostos, o titular paga a diferença. Deixe em branco para cobrir qualquer ingresso.
card-sale-delete = Excluir esta oferta
card-sale-delete-hint = Isso só é possível até o primeiro pedido. Depois, retire-a de venda; os vales vendidos continuam válidos.
card-sale-refund-words = Só vales não usados podem ser reembolsados. Os códigos deixam de funcionar.
card-sale-refund-all = Todos os vales
card-sale-refund-selected = Vales selecionados
card-sale-refund-review = { $count ->
    [one] Cancelar { $count } vale?
   *[other] Cancelar { $count } vales?
}
card-sale-fault-bounds = Deve ser pelo menos o valor mínimo, que deve ser maior que zero.
card-sale-fault-suggested = Informe no máximo { $most }, cada um entre o valor mínimo e o máximo.
card-sale-fault-covers = Deve ser pelo menos o preço por visita.
card-sale-fault-fixed = Isto não pode mudar. Adicione outro vale-presente ou passe.
problem-card-product-sold = O vale-presente ou passe já tem pedidos
problem-card-product-sold-words = Em vez disso, retire-o de venda. Os vales vendidos continuam válidos.
