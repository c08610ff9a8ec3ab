cards-title = Vales-presente e passes
cards-origin-credit = Crédito de um reembolso
cards-not-refundable = A venda deste vale não pode ser reembolsada
problem-gift-card-changed = O saldo mudou
problem-gift-card-changed-words = Nada foi salvo. Confira o saldo atual e o histórico do vale e salve de novo.
problem-gift-card-not-adjustable = Este vale não permite essa alteração
problem-gift-card-not-adjustable-words = Um vale não pago, contestado ou cancelado não pode ser corrigido nem convertido em dinheiro. Um vale emitido pela equipe não pode ser convertido em dinheiro.
cards-open = Abrir vale
