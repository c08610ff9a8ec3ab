home-location-near = Perto de { $place }
home-location-change = Alterar localização
home-location-clear = Limpar localização
home-location-nothing-near = Não há próximos eventos perto desta localização, por isso mostramos eventos em outros lugares.
home-location-prompt = Informe sua localização para ver eventos perto de você
