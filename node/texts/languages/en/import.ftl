# The page where organizers import performances.

import-link = Import
import-title = Import performances
import-lead = Upload a spreadsheet or calendar. You see every change before it is saved.
import-needs-script = Turn on JavaScript to import a file.
import-file = File
import-limits = CSV, Excel (.xlsx), iCalendar or JSON-LD, up to { $limit } MB.
import-sample = Download a sample CSV file
import-defaults = If the file does not have them
import-defaults-hint = A calendar always needs an event and a hall. Without prices, the event’s last prices in that hall are used.
import-event = Event
import-event-hint = Lists current and new events. For an older event, start the import from its page.
import-from-file = From the file
import-prices-hint = One price per category, separated by semicolons: category=45; category/child=20
import-option-update = Update existing events and performances that differ from the file
import-option-draft = Create new events as drafts
import-preview = Preview changes
import-previewed = Preview: nothing is saved yet
import-apply = Apply changes
import-done = Import complete
import-create = New
import-update = Updated
import-leave = Differs, but stays unchanged
import-none = Already up to date
import-confirm = Has sales: change it anyway
import-doors = Doors
import-on-sale = On sale from
import-missing = Not in the file, but still on sale
import-notes = Notes
import-line = Line
import-invalid = The file has errors. Nothing was imported.
import-too-large = The file is too large. Split it into smaller files.
import-unreadable = The file has changed or cannot be read. Choose it again.
import-stale = Your performances or their sales have changed since the preview. Review the changes again.
import-interrupted = The import was interrupted. The new preview shows what is already saved and what remains.
