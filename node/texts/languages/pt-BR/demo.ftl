demo-title = O que experimentar
