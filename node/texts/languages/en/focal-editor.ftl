# The focal point in the editor of halls.

editor-focal = Best seats
editor-focal-set = The seats nearest the marked point are offered first.
editor-focal-screen = When you save, they are set two thirds back and in the middle, unless you have ranked rear rows first.
editor-focal-ranks = Seats are offered by rank, front rows first.
editor-focal-hint = To change this, select the best seats in the house.
editor-focal-here = The best seats are here
editor-focal-reset = Back to automatic
editor-did-focal = set the best seats
