locale-name = Português
