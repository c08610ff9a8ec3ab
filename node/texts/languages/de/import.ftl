# Die Seite, auf der Veranstalter Vorstellungen importieren.

import-link = Importieren
import-title = Vorstellungen importieren
import-lead = Laden Sie eine Tabelle oder einen Kalender hoch. Sie sehen jede Änderung, bevor sie gespeichert wird.
import-needs-script = Schalten Sie JavaScript ein, um eine Datei zu importieren.
import-file = Datei
import-limits = CSV, Excel (.xlsx), iCalendar oder JSON-LD, bis zu { $limit } MB.
import-sample = CSV-Beispieldatei herunterladen
import-defaults = Falls die Angaben in der Datei fehlen
import-defaults-hint = Ein Kalender braucht immer Veranstaltung und Saal. Ohne Preise gelten die letzten Preise der Veranstaltung in diesem Saal.
import-event = Veranstaltung
import-event-hint = Zeigt laufende und neue Veranstaltungen. Für eine ältere starten Sie den Import auf deren Seite.
import-from-file = Aus der Datei
import-prices-hint = Ein Preis je Kategorie, durch Semikolons getrennt: Kategorie=45; Kategorie/child=20
import-option-update = Vorhandene Veranstaltungen und Vorstellungen an die Datei anpassen
import-option-draft = Neue Veranstaltungen als Entwürfe anlegen
import-preview = Änderungen ansehen
import-previewed = Vorschau: Noch ist nichts gespeichert
import-apply = Änderungen übernehmen
import-done = Import abgeschlossen
import-create = Neu
import-update = Geändert
import-leave = Weicht ab, bleibt aber unverändert
import-none = Bereits aktuell
import-confirm = Hat Verkäufe: trotzdem ändern
import-doors = Einlass
import-on-sale = Verkauf ab
import-missing = Nicht in der Datei, aber weiter im Verkauf
import-notes = Hinweise
import-line = Zeile
import-invalid = Die Datei enthält Fehler. Es wurde nichts importiert.
import-too-large = Die Datei ist zu groß. Teilen Sie sie in kleinere Dateien auf.
import-unreadable = Die Datei wurde geändert oder ist nicht lesbar. Wählen Sie sie erneut aus.
import-stale = Ihre Vorstellungen oder deren Verkäufe haben sich seit der Vorschau geändert. Prüfen Sie die Änderungen erneut.
import-interrupted = Der Import wurde unterbrochen. Die neue Vorschau zeigt, was schon gespeichert ist und was noch fehlt.
