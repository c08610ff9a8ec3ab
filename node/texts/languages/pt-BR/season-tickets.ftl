season-ticket = Assinatura
season-tickets = Assinaturas
season-series-summary = { $count ->
    [one] { $count } sessão restante
   *[other] Os mesmos assentos em { $count } sessões
}
season-choice-summary = { $count ->
    [one] Escolha { $count } evento ou mais
   *[other] Escolha { $count } eventos ou mais
}
season-save-up-to = Economize até { $share }
season-save = Economize { $amount }
season-performances = Sessões
season-price-series = Por assento, para todas as sessões.
season-price-remaining = Por assento. Você paga apenas pelas sessões restantes.
season-price-choice = { $count ->
    [one] Por assento, para { $count } evento. Adicione mais pelo mesmo preço unitário.
   *[other] Por assento, para { $count } eventos. Adicione mais pelo mesmo preço unitário.
}
season-not-chosen = Nenhuma data escolhida
season-choose-between = Escolha uma data para { $least } a { $max } eventos.
season-choose-seats = Escolher assentos
season-map-series = Os assentos oferecidos estão livres em todas as sessões. Os preços são da série inteira.
season-step = Sessão { $nth } de { $max }. Seus assentos são reservados depois que você escolher todos. Os preços aqui são médias; na finalização, o total é dividido na proporção dos preços avulsos.
season-same-types = Escolha { $types }, como antes.
season-queue = Entre na sala de espera em uma nova aba. Quando chegar a sua vez, volte aqui e escolha seus ingressos.
season-next = Próxima sessão
season-terms = As assinaturas não são reembolsáveis. Do início da venda avulsa até o prazo de uma sessão, você pode trocar os ingressos dela por outra data do mesmo evento. Se uma sessão for cancelada, você recebe de volta a parte dela no preço.
season-choose-again = Para alterar estes ingressos, remova-os e escolha de novo.
season-exchange-event = Você só pode trocar estes ingressos por outra data do mesmo evento.
season-exchange-until = Você pode trocar os ingressos desta sessão até { $until }.
season-exchange-note = Você mantém o preço de assinante. Se o novo ingresso for mais caro, você paga a diferença. Se for mais barato, não há reembolso. Na entrada, mostre os novos ingressos.
season-code = Este código dá uma entrada em cada sessão da série neste pedido.
season-code-printed = Os ingressos individuais a seguir mostram as datas. Use qualquer um dos dois na entrada.
season-code-terms = Ele não cobre um ingresso transferido, trocado ou mudado de assento, nem uma data adicionada depois. Não o compartilhe.
season-email = Sua assinatura: { $name }
season-new = Nova assinatura
season-empty = Nenhuma assinatura ainda
season-empty-words = Programe suas sessões e venda-as juntas como série fixa ou pacote de livre escolha.
season-subscribers = Assinantes
season-kind-series = Série fixa, mesmos assentos
season-performances-hint = Selecione as datas da série, ou todas as datas que os compradores podem escolher.
season-price-per-seat = Preço de um assento no pacote inteiro
season-delete = Excluir assinatura
season-delete-words = Isso só é possível enquanto não houver assinantes.
renewal-title = Renove seus assentos
renewal-kept-until = Guardamos seus assentos para a nova temporada até { $when }. Depois disso, eles vão para a venda geral.
renewal-conflict = Não conseguimos guardar todos os seus assentos. Fale com a bilheteria para escolher outros antes de renovar.
renewal-skip-seat = Não renovar este assento
renewal-other-seats = Para mudar de assentos, fale com a bilheteria.
renewal-decline = Não vai renovar nesta temporada?
renewal-release = Liberar os assentos
renewal-release-words = Os assentos vão para a venda geral. Não é possível desfazer.
renewal-renewed = Você renovou seus assentos. Obrigado!
renewal-released = Seus assentos foram liberados. Você ainda pode comprar a série se houver assentos livres.
renewal-email = Renove seus assentos: { $name }
renewal-email-reminder = Últimos dias para renovar: { $name }
renewal-email-change = Alterar ou recusar
renewal-email-foot = Nada é renovado automaticamente. Qualquer pessoa com estes links pode renovar ou liberar seus assentos, por isso não os encaminhe.
renewals-source = Guardar assentos para assinantes de
renewals-source-hint = Salvar guarda os assentos dos assinantes, por isso faça isso antes de abrir qualquer venda. Nenhum e-mail é enviado ainda.
renewals-stage-unpublished = Publique todas as sessões e depois convide os assinantes.
renewals-empty = Nenhum assinante encontrado.
season-date-added = Os assentos dos assinantes serão guardados nas datas adicionadas, se estiverem livres. Ninguém é cobrado automaticamente.
basket-package-saving = “{ $name }” inclui sessões do seu carrinho, e você economizaria { $amount }.
basket-package-view = Veja a oferta e remova os ingressos avulsos se a escolher
renewals-status-subscribed = Assinante
renewals-status-no-ticket = Ainda sem ingresso
subscribers-seat-count = { $count ->
    [one] { $count } assento por sessão
   *[other] { $count } assentos por sessão
}
subscribers-without-ticket = { $count ->
    [one] Esta data foi adicionada à série. { $count } assinante ainda não tem ingresso.
   *[other] Esta data foi adicionada à série. { $count } assinantes ainda não têm ingresso.
}
subscribers-date-kept = Assentos guardados
season-added-words = Esta data foi adicionada à sua série. Os ingressos dela são um pedido separado, com códigos próprios.
season-added-open = Abrir estes ingressos
subscribers-settle = Marcar como resolvido
subscribers-give-all-words = Os assinantes com todos os assentos guardados recebem cortesias, até 200 por vez. Se restarem alguns, escolha isto de novo.
