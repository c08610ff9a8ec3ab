# The hall editor. Most of these are used by scripts, which support only text, arguments and plurals.

editor-first-category = Standard
editor-first-section = Stalls
editor-category = Category
editor-section = Section
editor-stage = Stage
editor-standing = Standing
editor-people = { $count ->
    [one] { $count } person
   *[other] { $count } people
}
editor-unnamed = Unnamed
editor-automatic = automatic
editor-several = mixed
editor-dismiss = Dismiss
editor-part-lost = This part of the page could not be loaded. Check your connection and try again; your drawing is still here.

editor-a-block = Block
editor-a-tables = Tables
editor-a-row = Row
editor-a-area = Area
editor-a-stage = Stage
editor-the-block = Block of rows
editor-the-tables = Tables
editor-the-row = Row
editor-the-area = Area
editor-the-stage = Stage
editor-the-section = Section
editor-name-block = Rows { $first } – { $last }
editor-name-row = Row { $label }
editor-seat-name = Row { $row }, seat { $number }
editor-things = { $count ->
    [one] { $count } item
   *[other] { $count } items
}
editor-seats = { $count ->
    [one] { $count } seat
   *[other] { $count } seats
}
editor-capacity = { $count ->
    [one] Capacity: { $count }
   *[other] Capacity: { $count }
}
editor-count-block = { $rows ->
    [one] { $rows } row
   *[other] { $rows } rows
} × { $seats } = { $count }
editor-count-tables = { $tables ->
    [one] { $tables } table
   *[other] { $tables } tables
}, { $count ->
    [one] { $count } seat
   *[other] { $count } seats
}
editor-count-row = { $count ->
    [one] { $count } seat
   *[other] { $count } seats
}

editor-undo = Nothing to undo
editor-redo = Nothing to redo
editor-undo-what = Undo: { $words } (Ctrl Z)
editor-redo-what = Redo: { $words } (Ctrl Shift Z)
editor-said-undone = Undone: { $words }
editor-said-redone = Redone: { $words }
editor-said-drawn = { $what } added, capacity { $count }
editor-said-removed = { $count ->
    [one] { $count } item removed
   *[other] { $count } items removed
}
editor-said-copied = { $count ->
    [one] { $count } item copied
   *[other] { $count } items copied
}
editor-said-copies = { $count ->
    [one] { $count } copy added
   *[other] { $count } copies added
}
editor-capacity-kept = The new capacity applies to new performances. Existing performances keep theirs.
editor-capacity-apply = Apply to upcoming performances
editor-outdated-show = Show performances
editor-said-saved = Hall saved

editor-did-block = add a block
editor-did-row = add a row
editor-did-tables = add tables
editor-did-area = add an area
editor-did-stage = draw the stage
editor-did-move = move
editor-did-turn = rotate
editor-did-resize = resize
editor-did-align = align
editor-did-distribute = distribute
editor-did-mirror = mirror
editor-did-duplicate = duplicate
editor-did-paste = paste
editor-did-remove = remove
editor-did-gaps = remove seats
editor-did-restore = restore seats
editor-did-paint = paint prices
editor-did-kind = mark seats
editor-did-change = change a field
editor-did-rows = split into rows
editor-did-straighten = straighten
editor-did-number = number seats
editor-did-section = change the section
editor-did-add-section = add a section
editor-did-remove-section = remove the section
editor-did-category = add a price category
editor-did-category-change = change the price category
editor-did-category-remove = remove the price category
editor-did-restore-draft = restore the draft
editor-did-theirs = load the saved hall

editor-align = Align
editor-distribute = Distribute
editor-change = Change
editor-align-left = Align left
editor-align-centre = Center horizontally
editor-align-right = Align right
editor-align-top = Align top
editor-align-middle = Center vertically
editor-align-bottom = Align bottom
editor-distribute-x = Distribute horizontally
editor-distribute-y = Distribute vertically
editor-act-duplicate = Duplicate and continue labels (Ctrl D)
editor-act-mirror = Mirror
editor-act-turn-left = Rotate 15° left
editor-act-turn-right = Rotate 15° right
editor-act-remove = Remove (Delete)
editor-act-rows = Split into rows
editor-act-gaps = Restore removed seats
editor-act-gap = Remove seats
editor-act-straighten = Straighten
editor-act-select-section = Select contents
editor-act-remove-section = Remove section and contents
editor-act-edit-section = Edit section
editor-act-draw-here = Draw here
editor-draws-here = Drawing here

editor-nothing-selected = Nothing selected
editor-nothing-hint = Select a block, row or area to edit it, or draw a new one with the tools above.
editor-part-rows = Rows and seats
editor-part-shape = Shape
editor-part-place = Position
editor-part-tables = Tables
editor-part-row = Row
editor-part-area = Area
editor-part-stage = Stage
editor-part-kind = Seat type
editor-part-section = Section
editor-part-pick = Single seats
editor-label-section = Section
editor-label-price = Price category
editor-label-name = Name
editor-label-section-price = Default price category
editor-label-section-rank = Rank
editor-hint-rank = Sections with a lower rank are offered first, unless the hall has a focal point for its best seats.
editor-price-of-section = Same as section
editor-no-price = None
editor-label-rows = Rows
editor-label-seats = Seats per row
editor-label-first-row = First row
editor-label-first = First number
editor-label-skip = Skip I and O
editor-label-labels = Row labels
editor-hint-labels = For example A-H,J-N or 1-20 or AA-DD
editor-label-numbering = Numbering
editor-numbering-own = As is
editor-numbering-left = 1, 2, 3 from the left
editor-numbering-right = 1, 2, 3 from the right
editor-numbering-odd = Odd: 1, 3, 5 from the right
editor-numbering-even = Even: 2, 4, 6 from the left
editor-numbering-center = From the center: 5, 3, 1, 2, 4, 6
editor-label-growth = Extra seats/row
editor-label-curve = Curve
editor-hint-curve = Radius; 0 is straight
editor-label-aisles = Aisle after seat
editor-hint-aisles = For example 7, -7; negative numbers count from the right
editor-label-aisle = Aisle width
editor-label-rowGap = Row gap
editor-label-seatGap = Seat gap
editor-label-facing = Facing °
editor-label-turn = Arc rotation °
editor-label-wedge = Angle °
editor-label-rank = Rank
editor-label-left = Left
editor-label-top = Top
editor-label-width = Width
editor-label-height = Height
editor-label-chairs = Chairs each
editor-label-columns = Columns
editor-label-lines = Rows
editor-label-prefix = Label prefix
editor-label-gapX = Gap across
editor-label-gapY = Gap down
editor-label-radius = Radius
editor-label-tables-labels = Table labels
editor-label-tables-accessible = Tables with a wheelchair space
editor-label-row-label = Label
editor-label-capacity = Capacity
editor-label-stage-label = Label
editor-label-shape = Type
editor-label-number = Number
editor-shape-stage = Stage
editor-shape-screen = Screen
editor-shape-pitch = Field
editor-hint-rows = The seats stay in place. Each row can then be moved and curved on its own.
editor-colour-of = Color of { $name }
editor-paint-with = Paint with { $name }
editor-use-brush = Use as brush
editor-remove-name = Remove { $name }
editor-paint-standard = Standard seat
editor-paint-accessible = Wheelchair space
editor-paint-companion = Companion seat
editor-paint-restricted = Restricted view
editor-label-color = Color
editor-hint-color = The background color of this section on the map.
editor-no-color = No color
editor-paint-gap = No seat

editor-no-problems = No problems
editor-problems = { $count ->
    [one] { $count } problem
   *[other] { $count } problems
}
editor-labels-many = Use at most { $most } labels
editor-labels-strange = Labels need 1 to { $most } characters
editor-labels-twice = The label { $label } is used twice
editor-labels-range = { $range } is not a valid range: use two numbers, two letters, or two doubled letters as in AA-DD
editor-fault-section-empty = A section has no name
editor-fault-section-twice = Two sections are called { $name }
editor-fault-category-empty = A price category has no name
editor-fault-category-twice = Two price categories are called { $name }
editor-fault-no-categories = There is no price category
editor-fault-outline = An outline needs 3 to 500 corners
editor-fault-counts = A row needs 1 to 2,000 seats
editor-fault-chairs = Tables need 1–30 chairs
editor-fault-far = This is too far from the rest of the hall
editor-fault-row-label = A row needs a label of up to 40 characters
editor-fault-seat-number = A seat number in row { $row } is missing or too long
editor-fault-row-empty = A row has no seats
editor-fault-area-name = An area has no name
editor-fault-capacity = Area capacity must be 1 to 500,000
editor-fault-area-key = Two areas are called { $name }
editor-fault-no-section = This is not in a section
editor-fault-area-price = { $name } has no price category
editor-fault-price = { $count ->
    [one] { $count } seat has no price category
   *[other] { $count } seats have no price category
}
editor-fault-twice = { $section } has two seats { $row } { $number }
editor-fault-overlap = { $count ->
    [one] { $count } pair of seats overlaps
   *[other] { $count } pairs of seats overlap
}
editor-fault-nothing = There are no seats or areas yet
editor-fault-many = A hall has at most { $seats ->
    [one] { $seats } seat
   *[other] { $seats } seats
} in { $rows ->
    [one] { $rows } row
   *[other] { $rows } rows
}
editor-fault-server = { $field }: { $detail }

editor-state-saved = Saved
editor-state-changed = Not saved
editor-state-saving = Saving…
editor-name-missing = Enter a hall name first.
editor-faults-first = { $count ->
    [one] Fix the problem in the list before saving the hall.
   *[other] Fix the { $count } problems in the list before saving the hall.
}
editor-refused-faults = { $count ->
    [one] The hall was not saved. Fix the problem in the list.
   *[other] The hall was not saved. Fix the { $count } problems in the list.
}
editor-conflict = Someone else saved this hall while you were editing. Nothing is lost: choose which version to keep.
editor-conflict-theirs = Load their version (can be undone)
editor-conflict-mine = Overwrite with mine
editor-conflict-later = Not now
editor-theirs-taken = This is the saved version. Undo brings back your drawing.
editor-draft-found = This browser has unsaved changes from { $when }.
editor-draft-old = This browser has unsaved changes from { $when }, made before someone else saved the hall.
editor-draft-restore = Restore
editor-draft-discard = Discard
editor-plan-unreadable = Your browser cannot open this file as an image.

editor-new-hall = New hall
editor-tool-select = Select and move
editor-tool-seats = Select seats and rows
editor-tool-brush = Paint
editor-tool-hand = Pan
editor-tool-block = Block of rows
editor-tool-curve = Curved block
editor-tool-row = Single row
editor-tool-tables = Tables
editor-tool-area = Standing area
editor-tool-stage = Stage
editor-heading = Draw a hall for { $venue }
editor-name-placeholder = Hall name
editor-save-key = Ctrl S
editor-tools = Tools
editor-undo-tool = Undo
editor-redo-tool = Redo
editor-grid = Grid and guides
editor-grid-hint = Grid and guides (hold Alt to turn off snapping)
editor-contents = Hall contents
editor-sheet = Sheet
editor-brush = Brush
editor-zoom-in = Zoom in
editor-zoom-out = Zoom out
editor-fit = Show the whole hall
editor-selected = Selection
editor-save = Save
editor-categories = Price categories
editor-sections = Sections
editor-add = Add
editor-add-category = Add a price category
editor-add-section = Add a section
editor-add-by-numbers = Quick add
editor-add-what = Type
editor-plan = Trace an image
editor-plan-picture = Image
editor-plan-stays = It stays in your browser.
editor-plan-strength = Opacity
editor-plan-width = Width in seats
editor-plan-hold = Lock in place
editor-plan-move = Move
editor-plan-remove = Remove image
editor-loading = Loading the hall
editor-brush-on = on
editor-brush-seats = seats
editor-brush-rows = rows
editor-brush-blocks = whole blocks
editor-brush-breadth = Width
editor-problems-heading = Problems
editor-keys = Arrow keys move the selection; hold Shift for larger steps. Delete removes it and Ctrl+D duplicates it. You can also edit the hall with the contents list and “Quick add”.
editor-noscript = Drawing a hall needs JavaScript. You can also create halls through the API; see “For developers”.
editor-pretix = Import from pretix
editor-pretix-open = Open a seating plan
editor-pretix-hint = You can undo the import. Nothing changes until you save.
editor-pretix-download = Download the saved hall as a plan
editor-pretix-download-hint = The plan omits wheelchair, companion and restricted-view markings. Standing areas are exported as shapes only.
editor-pretix-no-json = This file is not a seating plan: it is not valid JSON.
editor-pretix-unreadable = The plan cannot be read: { $why }
editor-pretix-left-out = { $count ->
    [one] One item in the plan was left out: { $what }
   *[other] { $count } items in the plan were left out, among them: { $what }
}
editor-pretix-unsaid = Plans do not identify wheelchair, companion or restricted-view seats. Please mark them.
editor-pretix-note = Please note: { $what }
editor-pretix-large = The size limit is { $most } MB.
editor-did-open-plan = open a plan

# The page that blocks seats of a performance.
kills-title = Blocked seats: { $title }
kills-heading = Blocked seats
kills-sheet-keys = You can also select seats with the form “By row and seat”.
kills-map = Seat map
kills-by-names = By row and seat
kills-section = Section
kills-rows = Rows
kills-rows-hint = For example A-C; blank for all
kills-seats = Seats
kills-seats-hint = For example 1-4,9; blank for all
kills-do-select = Select
kills-clear = Deselect
kills-reason = Reason (internal)
kills-kill = Block seats
kills-revive = Put back on sale
kills-list = Currently blocked
kills-none = Every seat is on sale, held or sold.
kills-loading = Loading the seats
kills-no-such = No seats match.
kills-reason-missing = Please enter a reason first.
kills-label-failed = These labels are not valid: { $why }
kills-killed = Blocked
kills-taken = Held or sold
kills-selected = { $count ->
    [one] { $count } seat selected
   *[other] { $count } seats selected
}
kills-of-them = { $free } on sale, { $killed } blocked, { $taken } held or sold
kills-nothing-selected = Click a seat or drag across several. Hold Alt to select a whole row, or Shift to add to the selection.
kills-done = { $count ->
    [one] { $count } seat is blocked
   *[other] { $count } seats are blocked
}
kills-revived = { $count ->
    [one] { $count } seat is back on sale
   *[other] { $count } seats are back on sale
}
kills-taken-meanwhile = Some of these seats have just been taken. Nothing was changed; please check your selection.
