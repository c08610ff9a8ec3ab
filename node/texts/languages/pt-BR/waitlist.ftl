waitlist-heading = Aguardar ingressos
waitlist-words = Entre na lista de espera. Quando houver ingressos suficientes, nós os reservamos para você e enviamos um e-mail, por ordem de inscrição.
waitlist-privacy = O organizador pode ver seu e-mail nesta lista.
waitlist-size = Número de pessoas
waitlist-category = Categoria de preço
waitlist-any-category = Qualquer categoria
waitlist-apart = Podemos sentar separados
waitlist-party-together = { $count ->
    [one] { $count } ingresso
   *[other] { $count } ingressos, juntos
}
waitlist-party-apart = { $count ->
    [one] { $count } ingresso
   *[other] { $count } ingressos, juntos ou separados
}
waitlist-inbox = Verifique sua caixa de entrada
waitlist-inbox-words = Enviamos um e-mail. Abra o link em até 24 horas para garantir seu lugar na lista de espera.
waitlist-confirm = Confirmar seu lugar
waitlist-confirm-words = Entrar na lista é grátis, e você não precisa comprar os ingressos que oferecermos.
waitlist-replace-words = Você já está nesta lista com outra solicitação. Se confirmar, esta substitui a anterior, e você vai para o fim da lista.
waitlist-joined = Você está na lista de espera
waitlist-joined-words = Quando for a sua vez e houver ingressos suficientes, nós os reservamos para você e enviamos um e-mail. A lista fecha uma hora antes do início ou quando as vendas terminam.
waitlist-manage = Ver a lista de espera ou sair dela
waitlist-leave = Sair da lista de espera
waitlist-leave-words = Se você sair, perde sua posição. Se entrar de novo, vai para o fim da lista.
waitlist-left = Você saiu da lista de espera
waitlist-left-words = Os ingressos que estavam reservados para você vão para as próximas pessoas da lista.
waitlist-offer = Há ingressos reservados para você
waitlist-offer-words = Chegou a sua vez na lista de espera. Você pode mudar os tipos de ingresso ao finalizar a compra. Se recusar ou o prazo terminar, você sai da lista e os ingressos vão para as próximas pessoas.
waitlist-total = Total: { $total }
waitlist-deadline = Reservados até { $when }
waitlist-accept = Comprar estes ingressos
waitlist-decline = Recusar a oferta
waitlist-decline-words = Os ingressos vão para as próximas pessoas, e você perde sua posição na lista. Não é possível desfazer.
waitlist-checkout = Estes ingressos são a sua oferta da lista de espera.
waitlist-view-offer = Ver a oferta
waitlist-own-entries = Listas de espera
waitlist-status-waiting = Em espera
waitlist-status-offered = Reservados para você
email-waitlist-confirm = Confirme seu lugar na lista de espera: { $title }
email-waitlist-confirm-words = Abra o link em até 24 horas para entrar na lista de espera. Se você não pediu isso, ignore este e-mail.
email-waitlist-joined = Você está na lista de espera: { $title }
email-waitlist-offer = Há ingressos reservados para você: { $title }
email-waitlist-foot = Você recebeu este e-mail porque seu endereço foi inscrito em uma lista de espera. Não o encaminhe: qualquer pessoa pode usar os links.
problem-waitlist-queue-first = A sala de espera tem prioridade
problem-waitlist-queue-first-words = Os ingressos que ficam disponíveis vão para quem está na sala de espera. Você poderá entrar na lista de espera quando a sessão estiver esgotada.
problem-waitlist-duplicate = Você já está na lista de espera
problem-waitlist-duplicate-words = Você entrou com outro e-mail ou com outra grafia deste. Para alterar sua solicitação, primeiro saia da lista pelo link do nosso e-mail.
problem-waitlist-closed = A lista de espera está fechada
problem-waitlist-closed-words = Nesta sessão, os ingressos não são reservados para quem está esperando.
problem-waitlist-entry-ended = Este link não é mais válido
problem-waitlist-entry-ended-words = O link ou a oferta expirou, os ingressos foram comprados ou recusados, ou a lista de espera foi fechada. Enquanto ela estiver aberta, você pode entrar de novo.
problem-waitlist-offers-pending = A lista de espera tem prioridade
problem-waitlist-offers-pending-words = Os ingressos disponíveis estão sendo oferecidos às pessoas da lista de espera. Tente novamente em alguns segundos.
