suggestions = Sugestões
what-movie = filme
what-concert = show
what-theatre = teatro
what-musical = musical
what-opera = ópera
what-dance = dança
what-sport = esporte
what-comedy = comédia
what-family = família
what-festival = festival
what-talk = palestra
what-other = outro
what-venue = local
what-performer = artista
what-help = ajuda
what-city = cidade
what-genre = gênero
one-minute-left = Falta um minuto para pagar seus ingressos.
fifteen-seconds-left = Faltam quinze segundos.
one-moment = Um momento…
moved-here = O servidor parou de responder, por isso trouxemos você para este.
moved-on = O servidor parou de responder, e outro assumiu.
go-on-there = Continuar em outro servidor
no-connection = Sem conexão
no-connection-staff-words = Não é possível acessar o servidor, ou o certificado HTTPS dele é inválido. Tente novamente para ver a mensagem de erro do navegador.
no-connection-words = Não é possível acessar o servidor. Verifique sua conexão e tente novamente.
did-not-work = Não deu certo
answer-not-understood = Recebemos uma resposta inesperada. Recarregue a página.
dismiss = Fechar
seat-not-sold-online = não vendido online
seat-selected = selecionado
seat-taken = ocupado
seat-name = Fileira { $row }, assento { $seat }
seat-place = { $section }, fileira { $row }, assento { $seat }
seat-place-short = { $section } · Fileira { $row } · Assento { $seat }
row-name = Fileira { $row }
row-of-section = { $section }, fileira { $row }
seat-number = Assento { $seat }
is-taken = { $place }: ocupado.
now-selected = Selecionado: { $place }. { $tickets }, { $total }.
now-removed = Removido: { $place }. { $tickets }, { $total }.
ticket-count = { $count ->
    [0] { $count } ingressos
    [one] { $count } ingresso
   *[other] { $count } ingressos
}
area-shrank = { $count ->
    [one] { $area } tem só { $count } lugar livre. Sua seleção foi reduzida.
   *[other] { $area } tem só { $count } lugares livres. Sua seleção foi reduzida.
}
live = Ao vivo
reconnecting = Reconectando…
map-changed = Alterado
load-again = Recarregar
continue-with-rest = Continue com o restante ou escolha outros.
choose-others = Escolha outros.
still-held = Reservado para você por mais { $left }
go-to-checkout = Finalizar compra
give-back = Liberar ingressos
ticket-for = Ingresso para { $place }
remove = Remover
remove-place = Remover { $place }
tickets-for-area = Ingressos { $kind } para { $area }, { $price } cada
one-less = Um a menos: { $kind }, { $area }
one-more = Um a mais: { $kind }, { $area }
places-left-in-area = { $count ->
    [0] { $count } disponíveis
    [one] { $count } disponível
   *[other] { $count } disponíveis
}
area-sold-out = Esgotado
none-free = esgotado
free-count = { $count ->
    [0] { $count } disponíveis
    [one] { $count } disponível
   *[other] { $count } disponíveis
}
wheelchair-spaces-free = { $count ->
    [0] { $count } espaços para cadeira de rodas
    [one] { $count } espaço para cadeira de rodas
   *[other] { $count } espaços para cadeira de rodas
}
companion-seats-free = { $count ->
    [0] { $count } assentos de acompanhante
    [one] { $count } assento de acompanhante
   *[other] { $count } assentos de acompanhante
}
join-waitlist = Entrar na lista de espera
not-for-sale = { $place } não está mais disponível.
place-not-sold-online = { $place }: sem venda online.
area-has-left = { $count ->
    [0] { $area } tem { $count } lugares livres.
    [one] { $area } tem { $count } lugar livre.
   *[other] { $area } tem { $count } lugares livres.
}
one-customer-limit = { $count ->
    [one] O limite desta sessão é de { $count } ingresso por cliente.
   *[other] O limite desta sessão é de { $count } ingressos por cliente.
}
seat-is-wheelchair = espaço para cadeira de rodas
seat-is-companion = assento de acompanhante
seat-is-restricted = visão parcial
seats-fit = { $count ->
    [0] { $count } assentos disponíveis correspondem.
    [one] { $count } assento disponível corresponde.
   *[other] { $count } assentos disponíveis correspondem.
}
list-none-fit = Nenhum assento disponível corresponde. Tente mudar os filtros.
map-not-shown = O mapa de assentos não pode ser mostrado aqui. “Melhores disponíveis” funciona sem ele.
map-did-not-arrive = Não foi possível carregar o mapa de assentos
try-again = Tentar novamente
seats-place = { $section }, fileira { $row }, assentos { $seats }
just-taken = { $count ->
    [one] { $places }: este assento acabou de ser ocupado por outra pessoa e foi removido da sua seleção.
   *[other] { $places }: estes assentos acabaram de ser ocupados por outra pessoa e foram removidos da sua seleção.
}
find-nearest = { $count ->
    [one] Encontrar o assento mais próximo
   *[other] Encontrar os assentos mais próximos
}
taken-before-hold = { $count ->
    [one] { $places }: este assento acabou de ser ocupado por outra pessoa, por isso nada foi reservado.
   *[other] { $places }: estes assentos acabaram de ser ocupados por outra pessoa, por isso nada foi reservado.
}
from-amount = a partir de { $price }
seats-free = { $count ->
    [0] { $count } assentos livres
    [one] { $count } assento livre
   *[other] { $count } assentos livres
}
section-sold-out = esgotado
map-filtered = O mapa mostra apenas os assentos que correspondem aos seus filtros.
map-unfiltered = O mapa mostra todos os assentos.
none-like-these = Não há outros assentos correspondentes.
ask-for-fewer = Tente menos ingressos ou outra parte da sala.
best-for-you = Melhores disponíveis: { $places }. Ingressos: { $total }.
not-side-by-side = Não lado a lado, mas próximos: { $places }. Ingressos: { $total }.
show-others = Mostrar outros
none-together = { $seats ->
    [one] Não encontramos um assento.
   *[other] Não encontramos { $seats } assentos juntos.
}
places-selected = Seleção: { $places }.
nothing-like-it = Não restam assentos parecidos.
row-and-seat = fileira { $row }, assento { $seats }
row-and-seats = fileira { $row }, assentos { $seats }
two-apart = Estes assentos não ficam lado a lado: { $places }.
some-apart = Nem todos ficam lado a lado: { $places }.
find-together = Encontrar { $seats } juntos por perto
seat-in-row = o assento { $seat } da fileira { $row }
leaves-single = { $count ->
    [one] Assim { $places } fica isolado. Se puder, desloque sua seleção um assento para o lado.
   *[other] Assim { $places } ficam isolados. Se puder, desloque sua seleção um assento para o lado.
}
map-live-again = O mapa de assentos está ao vivo de novo.
map-changed-words = O mapa de assentos ou os preços mudaram.
you-are-offline = Você está sem internet.
line-is-broken = A conexão caiu.
map-shows-state-of = O mapa mostra a disponibilidade das { $time }. Ele será atualizado quando a conexão voltar.
map-may-be-old = O mapa pode estar desatualizado. Ele será atualizado quando a conexão voltar.
sketch-of-view = Esboço da vista. { $words }
payment-incomplete = Confira seus dados de pagamento.
payment-not-started = Não foi possível iniciar o pagamento. Tente novamente.
gateway-silent = O provedor de pagamento não está respondendo. Tente novamente.
kept-ticket = Você está sem internet. Este é o seu ingresso como estava na última vez que você o abriu.
