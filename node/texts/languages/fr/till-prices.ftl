counter-split = En espèces et par carte au guichet
