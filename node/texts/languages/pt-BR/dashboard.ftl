staff-checklist = Lista de configuração
staff-till = Caixa
staff-door = Portaria
result-indexing = Este resultado está incompleto: as vendas antigas ainda estão sendo indexadas. Tente novamente em alguns minutos.
result-unreachable = { $count ->
    [one] Este resultado está incompleto: não foi possível acessar um local.
   *[other] Este resultado está incompleto: não foi possível acessar { $count } locais.
}
