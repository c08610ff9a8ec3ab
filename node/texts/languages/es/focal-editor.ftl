editor-focal = Mejores butacas
editor-focal-set = Se ofrecen primero las butacas más cercanas al punto marcado.
editor-focal-screen = Al guardar se sitúan en el centro, a dos tercios de la sala, salvo que haya dado prioridad a filas traseras.
editor-focal-ranks = Las butacas se ofrecen por orden, empezando por las primeras filas.
editor-focal-hint = Para cambiarlo, seleccione las mejores butacas de la sala.
editor-focal-here = Las mejores están aquí
editor-focal-reset = Volver a automático
editor-did-focal = fijar las mejores butacas
