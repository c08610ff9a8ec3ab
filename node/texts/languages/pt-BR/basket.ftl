basket-title = Carrinho
basket-is-empty = Seu carrinho está vazio.
basket-add-more = Adicionar outra sessão
basket-change = Escolher de novo
basket-remove = Remover
basket-paid-separately = Ingressos de locais ou vendedores diferentes são pagos separadamente.
basket-still-held = Estes continuam reservados para você:
basket-repeated = Já está no seu carrinho: { $name }
basket-repeated-words = Você já escolheu isto ({ $choice }). A nova escolha deve substituir a anterior ou ser somada a ela?
basket-replace = Substituir: manter só a nova escolha ({ $choice })
basket-keep-all = Adicionar: quero tudo ({ $choice })
basket-lost = Não está mais no seu carrinho
basket-lost-words = A reserva terminou ou a sessão foi cancelada. Nada foi cobrado, e o restante continua reservado para você.
basket-bought-together = Também nesta compra
booking-show-tickets = Ingressos e detalhes
booking-show-own-codes = Ingressos com código próprio
booking-show-cards = Mostrar o código
booking-all-performances = Todas as sessões:
booking-performances = { $count ->
    [one] { $count } sessão
   *[other] { $count } sessões
}
booking-only-for = Somente para { $item }:
booking-series-code-except = Este código dá uma entrada em cada sessão da série neste pedido, exceto: { $items }.
booking-other-documents = Para as outras partes desta compra
booking-transfer-covers = Isto transfere apenas este ingresso para { $item }.
booking-use-series-code = Na entrada, mostre o código da assinatura acima.
booking-rescheduled = Remarcada
booking-ended-items = Passados, cancelados ou trocados
booking-payment-history = Todos os pagamentos e reembolsos
booking-partial = Este link abre apenas uma parte da sua compra. Para os outros ingressos, use o link do primeiro e-mail de confirmação.
problem-basket-limit = Seu carrinho está cheio
problem-basket-limit-words = Um carrinho comporta até 20 sessões e 200 ingressos. Pague estes primeiro e depois escolha mais.
purchase-item-past = Já ocorreu
purchase-item-performance-canceled = Sessão cancelada
