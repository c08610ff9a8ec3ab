# The focal point in the hall editor.

editor-focal = Best seats
editor-focal-set = The seats nearest the marked point are offered first.
editor-focal-screen = On saving, the best seats are set to the center, two-thirds back, unless rear rows rank first.
editor-focal-ranks = Seats are offered by rank, front rows first.
editor-focal-hint = To change this, select the best seats in the house.
editor-focal-here = Set as best seats
editor-focal-reset = Reset to auto
editor-did-focal = set the best seats
