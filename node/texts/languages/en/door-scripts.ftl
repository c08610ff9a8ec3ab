door-title = Door
door-needs-scripts = The scanner needs JavaScript.
door-needs-https = The camera and offline scanning require an HTTPS connection.
door-elsewhere = The scanner is open in another tab.
door-resume = Scan here

door-setup = Set up this phone
door-setup-hint = Scan or paste the setup code from the organizer.
door-home-screen = First add this page to the Home Screen: tap Share, then Add to Home Screen. Open it from there, and scan or paste the setup code. In Safari itself, the setup and unsent scans are deleted after a week without use.
door-setup-code = Setup code
door-setup-go = Set up
door-setup-again = This phone is already set up. Replace its setup?
door-clerk = Box office staff
door-clerk-name = Name
door-clerk-password = Password
door-clerk-go = Sign in
door-sign-in-again = Sign in another way
door-failed-lapsed = Your session has expired. Sign in with a clerk password, or set up this phone as a scanner. No scans are lost.
door-with-account = Sign in with an account
door-account-needs-internet = Signing in with an account needs the internet. A clerk's name and password also work offline.
door-venues = Your venues
door-venues-none = Your account is not on the staff of any venue.
door-revoked = This device was revoked, and its ticket lists were deleted. Ask the organizer for a new setup code.
door-shift-over = You were signed out, and the ticket lists on this phone were deleted. Sign in again.
door-failed-no-code = This is not a setup code.
door-failed-invitation-spent = This setup code has already been used or has expired. Ask the organizer for a new one.
door-failed-credentials-wrong = Incorrect name or password.
door-failed-forbidden = You do not have permission to scan at this venue.
door-failed-rate-limited = Too many attempts. Wait a minute.
door-failed-offline = The server is not responding. Check the Wi-Fi and try again.
door-failed-other = That did not work ({ $code }). Try again, or ask the organizer.

door-camera-start = Start camera
door-camera-stop = Stop camera
door-camera-hint = A handheld scanner works without the camera.
door-camera-refused = The camera could not start. Allow camera access in the browser settings, and close other apps that use it.
door-torch = Flashlight
door-direction = Direction
door-entry = Entry
door-exit = Exit
door-undo = Undo last scan
door-undo-sure = Undo this scan? { $scan }
door-undone = The scan was undone.
door-inside = Inside
door-arrived = Arrived
door-sold = Sold
door-nothing-today = No performance today.
door-choose = Choose

door-line-loading = Loading tickets
door-line-online = Online
door-line-alone = Offline
door-alone = Keep scanning. This phone is checking tickets offline, using data from { $time }.
door-decided-alone = Checked offline on this phone
door-storage-failing = This phone cannot save scans, so it cannot admit guests offline. Free some space, and reload the page while online.
door-page-not-kept = Do not reload this page while offline: the browser has not saved it.
door-unsent = { $count ->
    [one] { $count } scan not synced yet
   *[other] { $count } scans not synced yet
}
door-stranded = Scans stay on this phone and will sync once it is set up or signed in for their venue again.
door-save = Save as file
door-discard = Discard
door-discard-sure = Discard these scans? Their tickets will count as unused.
door-objections = { $count ->
    [one] { $count } ticket wrongly admitted offline
   *[other] { $count } tickets wrongly admitted offline
}
door-seen = Dismiss

door-search = Search
door-search-label = Name or booking
door-check = Check
door-code-label = Ticket code
door-close = Close
door-found-nobody = No matching booking for the performances at this door.
door-accessible = Wheelchair spaces and companion seats
door-accessible-none = None are sold or reserved.
door-found-more = There may be more results. Type more of the name.
door-let-in = Check in
door-let-out = Check out
door-let-all-in = Check in all
door-outside = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets
}
door-group = { $count ->
    [one] { $count } more ticket in this booking
   *[other] { $count } more tickets in this booking
}
door-group-result = { $admitted } of { $count } checked in
door-ticket-number = Ticket { $number }
door-found-nobody-offline = No match on the guest list or among the attendees.
door-found-offline = Offline, only the guest list and tickets with an attendee’s name can be searched.
door-later = Later time slot
door-later-advice = The ticket is for { $time }. It has not been checked in.
door-later-admit = Check in anyway

door-settings = Settings
door-done = Done
door-dates = Performances at this door
door-dates-hint = If none are selected, tickets for today’s performances are accepted, until the next one in their hall is due.
door-dates-none = This venue has no upcoming performances.
door-dates-later = Later performances
door-dates-count = { $count ->
    [one] { $count } performance
   *[other] { $count } performances
}
door-gate = Gate
door-sound = Sound
door-sound-hint = High beep: admitted. Double beep: already used. Low beep: rejected.
door-storage-unsure = This browser may delete unsynced scans if the phone runs out of space, or a private tab is closed.
door-leave = Sign out of this door
door-leave-sure = Sign out of this door? To scan again, you will need to sign in or use a new setup code.
door-leave-unsent = Some scans are not synced yet and will wait until this phone is set up again. Sign out anyway?

door-next = Next
door-first-entry = First entry: { $passage }
door-verdict-admitted = Welcome
door-verdict-left = Checked out
door-verdict-used = Already used
door-verdict-just-admitted = Just admitted here
door-verdict-refused = No entry
door-verdict-unreadable = Scan again
door-verdict-unreadable-words = The scan was incomplete, or this is not the QR code of a ticket.
door-verdict-number = Scan the QR code
door-verdict-number-words = A booking or ticket number cannot be checked by itself. If the QR code is unreadable, the box office can find the booking.
door-verdict-forged = Not a valid ticket
door-verdict-forged-words = The code is forged, altered or from another system.
door-verdict-not-here = Wrong venue
door-verdict-not-here-words = Check the venue on the ticket.
door-verdict-other-date = Wrong date or time
door-verdict-other-date-words = This ticket is for a different performance.
door-verdict-ended = Performance ended
door-verdict-ended-words = This ticket is for a performance that has ended.
door-verdict-unknown = Unknown ticket
door-verdict-unknown-words = No paid booking matches this ticket. Send the guest to the box office.
door-verdict-unknown-barcode = Barcode not found
door-verdict-unknown-barcode-words = No ticket for this performance has this barcode. Scan again, or send the guest to the box office.
door-verdict-cancelled = Canceled
door-verdict-cancelled-words = The ticket was returned or exchanged, or the performance was canceled. Ask for a newer ticket, or search by name.
door-exchanged = Exchanged
door-exchanged-advice = The guest now has { $ticket }. Ask for the new ticket, or search by name.
door-verdict-given-away = Transferred
door-verdict-given-away-words = This ticket has a newer code. Ask the guest for the current one.
door-verdict-blocked = Blocked
door-verdict-blocked-words = Send the guest to the box office.
door-verdict-too-early = Too early
door-verdict-too-early-words = The doors are not open yet. The ticket stays valid.
door-verdict-too-late = Too late
door-verdict-too-late-words = The doors have closed for this performance.
door-verdict-other-gate = Wrong gate
door-verdict-other-gate-words = This gate does not admit that price category.
door-verdict-not-inside = Not checked in
door-verdict-not-inside-words = You are scanning exits. Switch to Entry to let the guest in.
door-verdict-undecided = Not checked
door-verdict-no-signatures-words = This browser cannot check tickets while offline. Update it, or use another phone.
door-verdict-no-lists-words = This phone is missing the ticket list for a performance. Connect to Wi-Fi to download it.
door-verdict-no-dates-words = Choose a performance in the settings first.
door-verdict-no-line-words = This list requires a connection.
door-verdict-shut-out-words = This phone is no longer authorized to scan.
door-verdict-broken-words = This phone cannot save scans. Free some space, allow site data, and reload.
