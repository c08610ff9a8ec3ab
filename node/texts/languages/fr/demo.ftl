demo-title = À essayer
