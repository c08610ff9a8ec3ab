cluster-alone = Einzelner Knoten
cluster-seen-by = { $cluster } (gemeldet von { $node })
cluster-all-is-well = Alles in Ordnung: Jede Spielstätte hat einen Heimatknoten.
cluster-stale = Kein Knoten liefert den Status, daher ist diese Seite veraltet. Sie versucht es weiter.
cluster-paused = Solange Text markiert ist, wird diese Seite nicht aktualisiert und ist daher veraltet.
cluster-picture = Regionen, Knoten und Spielstätten
cluster-network = Katalog-Gossip und Replikation über QUIC
cluster-regional-node = Regionaler Knoten
cluster-office-node = Abendkasse
cluster-link-up = Mit dem Cluster verbunden
cluster-link-down = Verbindung getrennt
cluster-key-node = Der Heimatknoten einer Spielstätte vergibt jeden Platz. Fällt er aus, übernimmt eine Replik, solange eine Mehrheit läuft.
cluster-key-office = Eine geöffnete Abendkasse ist der Heimatknoten ihrer Spielstätte. Ohne Verbindung verkaufen die Kassen weiter, und der Onlineverkauf wartet.
cluster-office-closed = Geschlossen, zuständig für
cluster-look-at-this = Das sollte sich jemand ansehen
cluster-severity-critical = Kritisch
cluster-severity-warning = Warnung
cluster-severity-notice = Hinweis
cluster-since = seit { $time }
cluster-nodes = URLs, Versionen und Last der Knoten
cluster-table-of-nodes = Tabelle der Knoten
cluster-node = Knoten
cluster-node-details = Details
cluster-round-trip = Umlaufzeit
cluster-home-of = { $count ->
    [0] Keine Spielstätten
    [one] Heimat von 1 Spielstätte
   *[other] Heimat von { $count } Spielstätten
}
cluster-took-over = { $count ->
    [0] Von { $node } übernommen, ohne Spielstätten
    [one] 1 Spielstätte von { $node } übernommen
   *[other] { $count } Spielstätten von { $node } übernommen
}
cluster-handed-over = { $count ->
    [0] { $node } ist vorerst Leader seiner Gruppe.
    [one] Seine Spielstätte ist vorerst bei { $node }.
   *[other] Seine { $count } Spielstätten sind vorerst bei { $node }.
}
cluster-not-selling = { $count ->
    [0] Kein Leader
    [one] Kein Leader: 1 Spielstätte verkauft nicht
   *[other] Kein Leader: { $count } Spielstätten verkaufen nicht
}
cluster-office-only = { $count ->
    [0] Keine Spielstätten
    [one] Nur Abendkasse: kein Onlineverkauf für 1 Spielstätte
   *[other] Nur Abendkasse: kein Onlineverkauf für { $count } Spielstätten
}
cluster-replicas = Repliken
cluster-standbys = Standbys
cluster-address = Adresse
cluster-this-node = dieser Knoten
cluster-not-connected = nicht verbunden
cluster-milliseconds = { $ms } ms
cluster-zone = Zone { $zone }
cluster-load = Last { $percent } %
cluster-version = Version { $version }
cluster-certificate = Zertifikat bis { $until }
node-alive = erreichbar
node-suspect = fraglich
node-down = ausgefallen
node-left = angehalten
node-unknown = nicht gesehen
node-draining = wird geleert
cluster-groups = Raft-Gruppen
cluster-table-of-groups = Tabelle der Gruppen
cluster-group = Gruppe
cluster-home = Leader
cluster-term = Amtszeit
cluster-log = Protokoll
cluster-venues = Spielstätten
cluster-shards = Kontenteile
cluster-news = Feed-Rückstand
cluster-box-office = Abendkasse
cluster-not-usual = nicht der bevorzugte Leader
cluster-nobody = kein Leader
cluster-replica-home = Leader
cluster-replica-even = synchron
cluster-replica-behind = { $count ->
    [one] 1 Eintrag zurück
   *[other] { $count } Einträge zurück
}
cluster-replica-unknown = Rückstand unbekannt
cluster-replica-diverged = abweichend
node-offline = offline
node-leaderless = kein Leader
node-removed = entfernt
replica-learner = lernt mit
replica-joining = kommt hinzu
replica-leaving = scheidet aus
cluster-news-current = Eintrag { $index }, aktuell
cluster-news-old = Eintrag { $index }, { $seconds } s alt
cluster-news-unheard = Eintrag { $index }, kein Kontakt zum Leader
cluster-venue-moving = zieht um nach { $node }
cluster-taken-over = Von Abendkassen übernommen
cluster-table-of-takeovers = Tabelle der Übernahmen
cluster-takeover-venue = Spielstätte
cluster-takeover-from = Von
cluster-takeover-to = An
cluster-takeover-as-of = Stand von
cluster-takeover-sold = Was seither verkauft wurde
cluster-takeover-under-way = im Gang
cluster-takeover-unheard = seither nicht gehört
cluster-takeover-settled = keine Bestellung strittig
cluster-conflicts-hint = Jede strittige Bestellung wird behalten, erstattet oder belassen:
cluster-counted = Netzwerkzähler von { $node } seit dem Start
cluster-count-transport = Verbindungen
cluster-count-refused = Abgelehnter Verkehr
cluster-count-membership = Ausfallerkennung
cluster-count-gossip = Gossip
cluster-count-feed = Katalog-Feed
cluster-counter-connections = Jetzt offen
cluster-counter-dials = Ausgehende Versuche
cluster-counter-dials-failed = Gescheiterte ausgehende Versuche
cluster-counter-accepted = Von anderen Knoten angenommen
cluster-counter-lost = Geschlossen
cluster-counter-datagrams-dropped = Nicht gesendete Datagramme
cluster-counter-refused = Ungültige Nachrichten
cluster-counter-dropped = Wegen voller Warteschlange verworfen
cluster-counter-rejoined = Rückkehr nach Ausfallmeldung
cluster-counter-nodes = Bekannte Knoten
cluster-counter-unsent = Nicht gesendete Nachrichten
cluster-counter-restarts = Neustarts
cluster-counter-broadcasts = Empfangene Änderungen
cluster-counter-pulls = Nachgeholte Änderungen
cluster-counter-pulls-failed = Gescheiterte Abrufe
cluster-counter-snapshots = Empfangene Snapshots
cluster-counter-rebuilds = Neuaufbau der lokalen Kopie
cluster-counter-handshake = Handshake gescheitert
cluster-counter-handshake-late = Zeitüberschreitung beim Handshake
cluster-counter-too-many-handshakes = Zu viele Handshakes
cluster-counter-too-many-connections = Zu viele Verbindungen
cluster-counter-own-name = Gegenstelle mit der ID dieses Knotens
cluster-counter-forgotten = Entfernter Knoten
cluster-counter-no-certificate = Kein Zertifikat
cluster-counter-unknown-version = Unbekannte Protokollversion
cluster-counter-unknown-kind = Unbekannter Nachrichtentyp
cluster-counter-frame-too-long = Nachricht zu groß
cluster-counter-too-many-long-frames = Empfangspuffer voll
cluster-counter-late = Zeitüberschreitung einer Nachricht
cluster-counter-stray-datagram = Datagramm ohne Verbindung
cluster-counter-outdated = Knoten mit veralteten Dateien
cluster-counter-twin = Zweite Instanz eines laufenden Knotens
cluster-counter-errands-to-nobody = Nachricht ohne Empfänger
cluster-counter-consensus = Ungültige oder fehlgeleitete Raft-Nachricht
cluster-for-scripts = Für Skripte:
finding-node-down = { $id } ({ $name }) antwortet nicht.
finding-repair-paused = Die Selbstreparatur ist angehalten, daher werden die Replikate ausgefallener Knoten nicht ersetzt.
finding-repair-blocked = Die Selbstreparatur kann die Replikate eines ausgefallenen Knotens nicht ersetzen ({ $subject }).
finding-node-replaced = { $id } ({ $name }) antwortet nicht, und andere Knoten haben alle seine Replikate ersetzt.
finding-node-left = { $id } ({ $name }) wurde angehalten.
finding-node-drained = { $id } ({ $name }) ist für die Wartung entlastet, daher senden Load Balancer keine Kunden dorthin.
finding-node-unknown = { $id } ({ $name }) wurde nicht gesehen, seit dieser Knoten läuft.
finding-takeover-under-way = { $name } (Spielstätte { $venue }) wird gerade von { $from } an { $to } übernommen.
finding-loss-unknown = { $name } (Spielstätte { $venue }) wurde von { $from } übernommen, das noch nicht gesagt hat, was es seit { $since } verkauft hat. Ist das endgültig verloren: den Knoten mit `marquee cluster remove { $node } --accept-loss` entfernen.
finding-loss-unknown-time = { $name } (Spielstätte { $venue }) wurde von { $from } übernommen, das noch nicht gesagt hat, was es inzwischen verkauft hat. Ist das endgültig verloren: den Knoten mit `marquee cluster remove { $node } --accept-loss` entfernen.
finding-taken-over = { $name } (Spielstätte { $venue }) wurde von { $from } übernommen. Keine Bestellung ist strittig; was sonst abweicht, zeigt `marquee cluster conflicts { $venue }`.
finding-conflicts = { $open } der Bestellungen, die { $from } für { $name } (Spielstätte { $venue }) verkauft hat, sind strittig: siehe `marquee cluster conflicts { $venue }`.
finding-certificate-ends = Das Zertifikat von { $id } ({ $name }) endet am { $until } und wurde nicht erneuert: siehe sein Protokoll.
finding-no-home = { $group } hat keinen Leader. Für ihre Spielstätten können keine Tickets verkauft werden.
finding-home-silent = Der Leader von { $group }, { $node }, meldet seinen Status nicht.
finding-solo-away = Die Kasse { $node } antwortet nicht. Die Spielstätten von { $group } verkaufen deshalb nicht online.
finding-box-office-offline = Die Kasse { $node } ist geöffnet, antwortet aber nicht. { $name } verkauft deshalb nicht online.
finding-box-office-not-open = Die Kasse { $node } sollte für { $name } geöffnet sein, ist es aber nicht. Die Spielstätte verkauft online, und ihre Kassen brauchen Internet.
finding-box-office-off = Die Kasse { $id } ({ $name }) ist geschlossen und antwortet nicht. Ihre Spielstätten verkaufen ohne sie online.
finding-assignment-suspended = Die Zuweisung von { $name } zu seiner Kasse ist ausgesetzt. Die Spielstätte bleibt, wo sie ist.
finding-venue-frozen = Spielstätte { $venue } verkauft nicht, weil ihr Umzug von { $group } nach { $to } unterbrochen wurde.
finding-move-waiting = Der Umzug von Spielstätte { $venue } nach { $to } wartet auf die Kasse von { $group }.
finding-move-cancel-pending = Der Abbruch des Umzugs von Spielstätte { $venue } wartet auf die Kasse von { $group }.
finding-removal-unfinished = Die Kasse { $node } wurde entfernt, aber ihre Gruppe { $group } ist noch nicht aufgelöst.
finding-no-quorum = { $group } hat seine Mehrheit verloren: { $there } von { $all } Stimmberechtigten { $there ->
    [one] antwortet
   *[other] antworten
}.
finding-commits-stalled = { $group } schließt keine Schreibvorgänge ab, obwohl ihr Leader { $node } antwortet.
finding-one-loss-away = { $group } steht still, wenn noch eine Replik ausfällt: { $there } von { $all } { $there ->
    [one] antwortet
   *[other] antworten
}.
finding-too-few-replicas = { $group } hat { $there } von { $all ->
    [one] { $all } Replik
   *[other] { $all } Repliken
}; weitere entstehen gerade.
finding-replica-lags = { $node } { $lag ->
    [one] fehlt { $lag } Eintrag
   *[other] fehlen { $lag } Einträge
} von { $group }.
finding-venue-missing = Das Verzeichnis ordnet die Spielstätte { $number } der Gruppe { $assigned } zu, aber in { $group } fehlt sie. Sie kann nichts verkaufen.
finding-venue-misplaced = Das Verzeichnis ordnet die Spielstätte { $number } der Gruppe { $assigned } zu, aber { $group } verkauft ihre Plätze.
finding-shard-incomplete = Das Verzeichnis ordnet den Konten-Shard { $number } der Gruppe { $assigned } zu, aber die Gruppen stehen bei anderen Schritten seines Umzugs.
finding-shard-misplaced = Das Verzeichnis ordnet den Konten-Shard { $number } der Gruppe { $assigned } zu, aber seine Konten liegen in { $group }.
finding-clock-ahead = Die Uhr von { $name } ({ $id }) geht den anderen { $minutes ->
    [one] { $minutes } Minute
   *[other] { $minutes } Minuten
} vor, deren Zeit zählt: Stellen Sie sie.
finding-clock-behind = Die Uhr von { $name } ({ $id }) geht den anderen { $minutes ->
    [one] { $minutes } Minute
   *[other] { $minutes } Minuten
} nach, deren Zeit zählt: Stellen Sie sie.
finding-sales-paused = Der Onlineverkauf der Spielstätten in { $group } ist angehalten, weil Verkäufe verloren sein können. Führen Sie `marquee payments reconcile --plan` aus und folgen Sie den ausgegebenen Schritten. Erfassen Sie vorher keinen Verkauf erneut.
finding-time-ahead = Die Log-Zeit von { $group } geht der Systemuhr { $minutes ->
    [one] { $minutes } Minute
   *[other] { $minutes } Minuten
} vor, sodass Verkäufe zu früh enden. Prüfen Sie die Uhr auf dem Leader und führen Sie dort `marquee clock confirm` aus.
finding-limits-differ = { $group } erlaubt andere Reservierungen als { $first }: Sagen Sie mit marquee cluster set noch einmal, was für alle gilt.
finding-replica-parted = { $node } hat einen anderen Stand von { $group } als die Mehrheit, gesehen bei Eintrag { $since }: Er bedient niemanden und holt den Stand neu.
finding-replicas-differ = Die Replikate von { $group } unterscheiden sich, sagt { $node } bei Eintrag { $since }, und keines hat eine Mehrheit: Niemand verkauft, bis ein weiteres Replikat zurück ist oder ein Betreiber sagt, welches stimmt (marquee cluster reconcile).
finding-news-old = Der Änderungsfeed von { $group } ist auf { $node } { $seconds } s im Rückstand.
finding-news-unheard = { $node } hat seit dem Start keine Änderungen von { $group } empfangen.
finding-worker-failing = Der Hintergrundprozess { $worker } schlägt auf { $id } ({ $name }) wiederholt fehl und wird erneut ausgeführt. Die Ursache steht im Log dieses Knotens.
finding-two-voters = { $group } hat nur zwei stimmberechtigte Repliken und steht still, wenn eine davon ausfällt.
finding-unbalanced = Konten-Shards oder Spielstätten sind ungleich verteilt, oder ein entfernter Knoten hat noch eine Gruppe.
finding-replica-outside = { $group } muss in { $region } bleiben, aber { $node } außerhalb dieser Region hat eine Replik.
finding-region-too-small = { $group } muss in { $region } bleiben, wo es zu wenige Knoten für die Repliken gibt.
finding-not-spread = { $group } aus { $region } muss über Regionen verteilt sein, steht aber still, wenn eine Region ausfällt.
finding-single-replica = { $group } hat nur eine Replik, sodass die Daten von einem einzigen Knoten abhängen.
finding-gateway-down = Aufrufe von { $id } ({ $name }) an den Zahlungsanbieter schlagen wiederholt fehl, sodass Käufer nicht bezahlen können.
finding-gateway-slow = Zahlungen auf { $id } ({ $name }) warten länger als 30 Sekunden auf den Zahlungsanbieter.
finding-payments-blocked = Der Zahlungsanbieter hat Zahlungen auf das Konto des Betreibers gesperrt; kein Verkäufer auf diesem Konto kann online bezahlt werden.
finding-seller-blocked = Der Zahlungsanbieter lehnt die Zahlungen der Organisation { $seller } ab ({ $reason }); ihre Käufer können nicht online bezahlen.
finding-card-testing = { $id } ({ $name }) hat in den letzten 24 Stunden ungewöhnlich viele abgelehnte Zahlungen für die Spielstätte { $subject } festgestellt. Möglicherweise testet jemand gestohlene Karten.
finding-payments-rejected = Der Zahlungsanbieter hat { $amount ->
    [one] die letzte Zahlung
   *[other] die letzten { $amount } Zahlungen
} von { $id } ({ $name }) als ungültig zurückgewiesen (Konto: { $subject }).
finding-payout-import-failing = { $id } ({ $name }) konnte die Zahlungsgebühren und Auszahlungen der Organisation { $subject } nicht importieren.
finding-webhooks-missed = { $id } ({ $name }) hat eine Erstattung oder Anfechtung verbucht, deren Webhook nicht angekommen war (Konto: { $subject }).
finding-webhook-setup-failed = { $id } ({ $name }) kann die Webhook-Endpunkte für { $subject } bei Stripe nicht anlegen oder prüfen. Zahlungen werden möglicherweise verspätet bestätigt.
finding-gateway-events-unread = { $id } ({ $name }) kann die Suche nach verpassten Erstattungen und Anfechtungen beim Zahlungsanbieter nicht abschließen (Konto: { $subject }).
finding-email-down = Kein SMTP-Server nimmt E-Mails von { $id } ({ $name }) an. Tickets und Anmeldelinks bleiben in der Warteschlange.
finding-email-missing = Die in { $group } wartenden Tickets und anderen E-Mails werden nicht gesendet, weil der Leader { $id } ({ $name }) keinen SMTP-Server hat.
finding-email-delayed = E-Mails auf { $id } ({ $name }), die nach 15 Minuten noch nicht versendet sind: { $amount }.
finding-settings-differ = { $id } ({ $name }) und n{ $amount } haben unterschiedliche Werte für { $subject }.
finding-settings-file-ignored = { $id } ({ $name }) ignoriert diese Änderungen in seiner Konfigurationsdatei, weil die Einstellungen repliziert werden: { $subject }.
finding-settings-unusable = { $id } ({ $name }) kann die geänderten Einstellungen in { $subject } nicht anwenden und verwendet weiter die bisherigen.
finding-geoip-unusable = { $id } ({ $name }) kann dns.geoip_database nicht verwenden, daher ortet sein DNS-Server nur die eingetragenen Netze: { $subject }.
finding-location-missing = Der Knoten { $subject } hat keinen Standort, daher werden Kunden nicht nach Entfernung zu ihm geleitet. Setzen Sie dort node.location.
finding-disk-low = { $id } ({ $name }) hat nur noch { $amount } MiB freien Speicherplatz und stoppt, wenn die Festplatte voll ist.
finding-archive-behind = Das kontinuierliche Backup von { $id } ({ $name }) ist im Rückstand, sodass dem Archiv die neuesten Verkäufe fehlen.
finding-archive-missing = { $group } fehlt in der fortlaufenden Sicherung, weil für { $id } ({ $name }) kein Archiv eingerichtet ist.
finding-https-expiring = Das HTTPS-Zertifikat von { $id } ({ $name }) läuft am { $until } ab.
finding-https-expired = Das HTTPS-Zertifikat von { $id } ({ $name }) ist am { $until } abgelaufen, sodass Browser diesen Knoten ablehnen.
finding-staff-url-missing = { $id } ({ $name }) kann sein HTTPS-Zertifikat nicht über einen vollwertigen Knoten beziehen, weil { $subject } nicht seine Personal-URL ist.
finding-https-order-failed = { $id } ({ $name }) kann sein HTTPS-Zertifikat nicht über einen vollwertigen Knoten beziehen: { $subject }.
finding-clock-unconfirmed = { $id } ({ $name }) lehnt alle Verkäufe und Scans ab, weil seine Uhr mehr als 30 Tage nach seinem letzten Log-Eintrag steht.
finding-https-missing = { $id } ({ $name }) hat kein gültiges HTTPS-Zertifikat für { $subject }.
finding-backup-old = Das letzte vollständige Backup ist vom { $at }.
finding-backup-none = Es ist kein Backup verzeichnet.
finding-restore-unconfirmed = Dieser Knoten wurde wiederhergestellt und hält Zahlungen, Erstattungen, Nachrichten, Webhooks, Wallet-Aktualisierungen und das kontinuierliche Backup zurück.
finding-payments-stuck = Seit über einer Stunde ausstehende Zahlungen und Erstattungen: { $amount }. Die älteste gehört zur Bestellung { $order }.
finding-refunds-failed = Fehlgeschlagene Erstattungen, die noch geschuldet sind: { $amount }. Die älteste gehört zur Bestellung { $order }.
finding-disputes-open = Bestellungen mit angefochtener Zahlung: { $amount }. Die älteste Anfechtung betrifft die Bestellung { $order }.
finding-sales-indexing = Die Gruppe { $group } indiziert noch ältere Verkäufe. Offene Anfechtungen, Suchen und Berichte können unvollständig sein.
finding-omitted = Weitere nicht aufgeführte Probleme der Art { $code } auf { $id } ({ $name }): { $amount }.
finding-quorum-lost = Das Quorum ist verloren, weil diese Knoten nicht antworten: { $nodes }. Die Spielstätten und Konten in { $groups } sind nicht verfügbar.
finding-email-rejected = Der SMTP-Server lehnt die E-Mails von { $id } ({ $name }) ab, sodass keine Tickets per E-Mail ankommen. Letzte Antwort: { $subject }
finding-archive-none = Das kontinuierliche Backup ist aus. Bei einer Wiederherstellung gingen die Verkäufe seit dem letzten Backup verloren.
finding-alerts-off = Niemand erhält E-Mails über Probleme, weil { $subject ->
    [operator] kein Konto die Betreiberrolle hat
   *[server] kein SMTP-Server eingerichtet ist
}.
advice-continuous-backup = Setzen Sie `cluster.archive.location`. Die Schritte stehen in der Installationsanleitung.
finding-second-factor-missing = Betreiber ohne Zwei-Faktor-Authentifizierung: { $amount }. Schon ihr Passwort gibt Zugriff auf alle Einstellungen und Bestellungen.
advice-second-factor = Lassen Sie sie diese unter `/account/two-factor` einschalten. Die Seite `/cluster/setup` nennt die Konten.
finding-recovery-file-outdated = Die Wiederherstellungsdatei ist veraltet, weil sich das Archiv oder andere Einstellungen darin geändert haben. Eine Wiederherstellung damit kann fehlschlagen oder alle späteren Verkäufe auslassen.
advice-recovery-file = Laden Sie unter `/operator/recovery-file` eine neue herunter und ersetzen Sie jede Kopie der alten.
advice-alerts = { $subject ->
    [operator] Stoppen Sie den Knoten und führen Sie `marquee account create --email EMAIL --name NAME --role operator` aus.
   *[server] Setzen Sie `cluster.mail.from` und `cluster.mail.servers` und testen Sie beides mit `marquee mail check --to EMAIL`.
}
advice-start-node = Starten Sie die ausgefallenen Knoten oder stellen Sie ihre Netzwerkverbindung wieder her. Ist ein Knoten endgültig verloren, führen Sie `marquee cluster remove NODE --yes` aus.
advice-recover = Starten Sie die ausgefallenen Knoten; dabei gehen keine Daten verloren. Sind sie endgültig verloren, führen Sie `marquee cluster recover --config FILE --lost NODE…` auf einem verbliebenen vollwertigen Knoten aus.
advice-box-office = Warten ist meist richtig, denn eine Kasse verkauft und scannt auch offline. Kann sie zurückkehren, der Onlineverkauf aber nicht warten, führen Sie `marquee cluster promote { $node } --accept-loss` aus. Ist sie endgültig verloren, führen Sie `marquee cluster remove { $node } --accept-loss` aus.
advice-box-office-not-open = Prüfen Sie, ob die Kasse läuft und verbunden ist. Das Öffnen wartet auch auf das Ende eines Warteraums.
advice-box-office-off = Schalten Sie sie vor der nächsten Vorstellung ein.
advice-assign-again = Setzen Sie sie mit `marquee cluster assign { $venue } { $options }` fort oder beenden Sie sie mit `marquee cluster unassign { $venue }`.
advice-frozen-venue = Verbinden Sie die Knoten von { $to } wieder oder brechen Sie den Umzug mit `marquee cluster move { $venue } --to { $group }` ab.
advice-waiting-move = Verbinden Sie die Kasse wieder oder brechen Sie den Umzug mit `marquee cluster move { $venue } --to { $group }` ab.
advice-pending-cancellation = Verbinden Sie die Kasse wieder. Die Spielstätte bleibt dann in { $group } oder zieht dorthin zurück.
advice-finish-removal = Führen Sie `marquee cluster remove { $node } --accept-loss` aus.
advice-check-node = Falls das anhält, prüfen Sie Netzwerk, Festplatte und CPU-Last der Knoten dieser Gruppe.
advice-wait = Warten Sie, bis die Daten kopiert sind. Falls das anhält, lesen Sie das Log des Leaders der Gruppe.
advice-rebalance = Prüfen Sie `marquee cluster rebalance --plan` und führen Sie den Befehl zu einer ruhigen Zeit ohne `--plan` aus.
advice-resume-repair = Führen Sie `marquee cluster repair resume` aus.
advice-node-replaced = Starten Sie den Knoten oder führen Sie `marquee cluster remove { $id }` aus, wenn er endgültig verloren ist.
advice-placement-rule = Wenn das anhält, ergänzen oder starten Sie Knoten in den benötigten Regionen, oder ändern Sie die Regel mit `marquee cluster placement-rule { $region } RULE`.
advice-add-node = Fügen Sie Knoten hinzu, bis die Gruppe drei Repliken hat. `marquee cluster token` gibt den Befehl für einen neuen Knoten aus.
advice-restore = Stellen Sie ein Backup wieder her, das `marquee backup verify` besteht. Lesen Sie vorher das Runbook.
advice-runbook = Das Vorgehen steht im Runbook unter { $code }.
advice-gateway = Prüfen Sie die Statusseite des Anbieters, den API-Schlüssel und ausgehendes HTTPS von diesem Knoten. Zahlungen werden automatisch wiederholt.
advice-gateway-limit = Bitten Sie den Zahlungsanbieter um ein höheres Ratenlimit. Weitere Knoten helfen nicht.
advice-email = Suchen Sie im Log dieses Knotens nach SMTP-Fehlern und führen Sie dort `marquee mail check --to EMAIL` aus. Der Versand wird drei Tage lang wiederholt.
advice-adopt-settings = Führen Sie `marquee cluster settings adopt` auf dem Knoten mit den richtigen Werten aus.
advice-set-settings = Übernehmen Sie die Werte mit `marquee cluster settings set KEY=VALUE`, oder machen Sie die Änderungen rückgängig und starten Sie den Knoten neu.
advice-disk = Vergrößern Sie die Festplatte oder verschieben Sie Backups und andere Dateien auf eine andere, bis mindestens 1 GiB frei ist.
advice-archive = Suchen Sie im Log dieses Knotens nach `failed to archive`. Führen Sie `marquee backup --key KEY_FILE --to NEW_DIRECTORY` aus, bis die Archivierung wieder läuft.
advice-staff-url = Führen Sie auf einem vollwertigen Knoten `marquee cluster assign --to { $id } --staff-url URL` mit der http.public_url des Kassenknotens aus.
advice-https-order = Prüfen Sie, ob der öffentliche DNS-Eintrag der Personal-URL auf Port 443 zu einem vollwertigen Knoten führt. Die Bestellung wird automatisch wiederholt.
advice-clock = Prüfen Sie `date` auf diesem Knoten und korrigieren Sie eine falsche Systemzeit. Ist der Knoten offline, führen Sie dort danach `marquee clock confirm` aus.
advice-https = Ersetzen Sie die Zertifikatsdateien; der Knoten lädt sie ohne Neustart. Suchen Sie bei ACME im Log dieses Knotens nach dem Fehler der Erneuerung.
advice-backup = Führen Sie regelmäßig `marquee backup --key KEY_FILE --to NEW_DIRECTORY` aus und prüfen Sie den Exit-Status, oder richten Sie das kontinuierliche Backup ein.
advice-confirm-restore = Wenn er den alten Cluster ersetzt, führen Sie auf seinem Rechner `marquee restore confirm --config { $config }` aus. Bestätigen Sie keinen Probelauf.
advice-rejoin = Führen Sie nach der Wartung `marquee cluster rejoin { $id }` aus.
advice-stuck-payments = Führen Sie `marquee payments list --stuck` aus, um die Antworten des Zahlungsanbieters zu sehen.
advice-failed-refunds = Führen Sie `marquee payments list` aus. Wiederholen Sie dann jede Erstattung, überweisen Sie sie oder schreiben Sie sie ab.
advice-disputes = Antworten Sie vor Ablauf der Frist im Dashboard des Zahlungsanbieters. Die Tickets sind gesperrt, bis die Bank entscheidet.
cluster-more-venues = { $count ->
    [one] … und eine weitere
   *[other] … und { $count } weitere
}
cluster-venue-count = { $count ->
    [one] 1 Spielstätte
   *[other] { $count } Spielstätten
}
cluster-takeover-open = { $count ->
    [one] 1 Bestellung strittig
   *[other] { $count } Bestellungen strittig
}

recovery-file = Wiederherstellungsdatei
recovery-file-text = Wenn Sie diesen Server verlieren, genügen diese Datei und das Archiv, um ihn wiederherzustellen. Bewahren Sie sie in einem Passwortmanager auf, nicht auf dem Server.
recovery-file-no-archive = Richten Sie zuerst das Archiv ein.
recovery-file-unavailable = Die Datei kann nicht erstellt werden: { $reason }
recovery-file-missing = Die Datei wurde noch nicht heruntergeladen.
recovery-file-outdated = Die Datei vom { $time } ist veraltet, weil sich die Einstellungen des Archivs oder die Konfiguration dieses Knotens geändert haben. Laden Sie sie erneut herunter, denn einer Wiederherstellung mit der alten Datei können alle späteren Verkäufe fehlen.
recovery-file-current = Die Datei vom { $time } ist aktuell.
recovery-file-started = Der Download beginnt. Bewahren Sie die Datei auf einem anderen Rechner auf.
recovery-file-needs-code = Schalten Sie zum Herunterladen die Zwei-Faktor-Authentifizierung ein.
recovery-file-warning = Wer diese Datei hat, kann alle Daten lesen und das Archiv löschen. Alle Betreiber erhalten eine E-Mail über den Download.
recovery-file-download = Wiederherstellungsdatei herunterladen
recovery-file-email = Die Wiederherstellungsdatei wurde heruntergeladen
recovery-file-email-text = Das unten genannte Betreiberkonto hat die Wiederherstellungsdatei heruntergeladen, die Zugriff auf alle Daten im Archiv gibt. Wenn Sie das nicht erwartet haben, sichern Sie dieses Konto, widerrufen Sie die Zugangsdaten des Archivs und richten Sie ein neues Archiv mit einem neuen Schlüssel ein.

repair-title = Selbstreparatur
repair-is-on = Die Selbstreparatur ist eingeschaltet.
repair-is-off = Die Selbstreparatur ist ausgeschaltet. Die Einstellung `cluster.repair.enabled` schaltet sie ein.
repair-is-paused = Die Selbstreparatur ist angehalten. Die Replikate ausgefallener Knoten werden nicht ersetzt.
repair-pause = Selbstreparatur anhalten
repair-resume = Selbstreparatur fortsetzen
repair-decisions = Letzte Entscheidungen
repair-node-dead = { $node } gilt als ausgefallen, weil der Knoten seit { $seconds } s nicht antwortet.
repair-node-returned = { $node } kann wieder Daten erhalten, weil der Knoten wieder stabil läuft.
repair-replica-replaced = { $to } erhält ein Replikat von { $group }, weil { $from } ausgefallen ist.
repair-replica-returned = { $group } wechselt zurück zu { $to }, weil dieser Knoten die Gruppe angelegt hat und wieder läuft.
repair-replica-balanced = Ein Replikat von { $group } wechselt von { $from } zu { $to }, weil dort weniger Replikate liegen.
repair-shard-balanced = Konten-Shard { $shard } wechselt von { $from } zu { $to }, weil dort weniger Shards liegen.
repair-shard-evacuated = Konten-Shard { $shard } wechselt zu { $to }, weil der Knoten fehlt, der { $from } angelegt hat.
repair-venue-balanced = Spielstätte { $venue } wechselt von { $from } zu { $to }, weil dort weniger Spielstätten liegen.
repair-venue-evacuated = Spielstätte { $venue } wechselt zu { $to }, weil der Knoten fehlt, der { $from } angelegt hat.
repair-balancing-finished = Der Ausgleich für { $nodes } ist abgeschlossen, weil kein erlaubter Umzug die Verteilung verbessert.
repair-many-nodes-down = Die Selbstreparatur ruht, weil { $down } von { $total } Knoten zugleich ausgefallen sind. Prüfen Sie das Netzwerk und starten oder entfernen Sie diese Knoten.
repair-grace-period = { $node } antwortet nicht und gilt in { $seconds } s als ausgefallen.
repair-node-unstable = { $node } ist erst seit Kurzem erreichbar, fährt herunter oder nutzt eine ältere Version.
repair-group-unavailable = { $group } lässt sich nicht ändern, weil das Quorum fehlt oder die Kasse offline ist.
repair-group-changing = { $group } schließt noch eine frühere Änderung ab.
repair-no-spare-node = Kein Knoten kann das ausgefallene Replikat von { $group } ersetzen. Fügen Sie einen Knoten hinzu, den die Platzierungsregeln erlauben.
repair-waiting-room = Der Ausgleich ist aufgeschoben, weil Spielstätte { $venue } einen aktiven Warteraum hat.
repair-sales-paused = Der Ausgleich ist aufgeschoben, bis der angehaltene Verkauf von { $group } wieder öffnet.
repair-move-in-progress = Der Ausgleich geht weiter, sobald der laufende Umzug beendet ist.
repair-move-failed = Der letzte Umzug wurde abgebrochen und wird später wiederholt.

test-mode = Testmodus.
test-mode-text = Jeder Verkauf ist ein Test und wird gelöscht.
test-mode-sale = TEST: Verkauf wird gelöscht
launch-welcome = Ihre Website läuft, verkauft aber noch nichts
launch-sales-paused = Der Online-Verkauf ist nach einer Wiederherstellung pausiert. Um ihn wieder zu öffnen, führen Sie `marquee payments reconcile --plan` aus und folgen Sie den ausgegebenen Schritten.
launch-lead = Diese Schritte führen zum ersten echten Verkauf. Änderungen wirken ohne Neustart.
launch-open = Einrichten
launch-not-editable = Dieser Knoten liest diese Einstellungen aus seiner Konfigurationsdatei. Führen Sie in einem Cluster „marquee cluster settings adopt“ aus, um sie hier zu ändern.
launch-secret-stored = Ein Geheimnis ist gespeichert. Lassen Sie das Feld leer, um es zu behalten, sofern Sie weder Server noch Konto ändern.
launch-check = Prüfung
launch-check-passed = Bestanden
launch-check-skipped = Übersprungen
launch-check-warning = Warnung
launch-check-failed = Fehlgeschlagen
launch-fault-secret = Geben Sie dies erneut ein, weil sich der Server oder das Konto geändert hat.
launch-fault-secret-removed = Geben Sie dies erneut ein. Das Formular wurde nicht gespeichert und zeigt nie ein Geheimnis an.
launch-fault-credentials = Geben Sie Benutzername und Passwort in ihre eigenen Felder ein.
launch-fault-mode = Beide Schlüssel müssen Testschlüssel oder beide Live-Schlüssel sein.
launch-fault-second-factor = Das würde den Testmodus beenden. Zuerst müssen alle Betreiber die Zwei-Faktor-Authentifizierung einschalten.
launch-fault-location = Geben Sie s3://BUCKET/PREFIX oder den absoluten Pfad eines Verzeichnisses ein.
launch-fault-sender = Geben Sie eine E-Mail-Adresse mit oder ohne Namen ein, etwa Tickets <tickets@example.com>.
launch-fault-smtp-url = Geben Sie eine URL wie smtps://smtp.example.com oder smtp://smtp.example.com:587?tls=required ein.
launch-fault-publishable = Geben Sie den Schlüssel ein, der mit pk_ beginnt. Er wird an den Browser jedes Käufers gesendet.
launch-fault-https = Geben Sie eine URL ein, die mit https:// beginnt.
launch-fault-test-sales = Es kann Testverkäufe geben, daher kann dieses Formular den Testmodus nicht beenden. Schließen Sie die Checkliste ab, stoppen Sie den Knoten und führen Sie „marquee go-live“ aus. Der Befehl löscht die Testverkäufe und fragt nach Ihren Live-Schlüsseln von Stripe oder ob Sie ohne Zahlungsanbieter verkaufen.
launch-fault-live = Diese Website ist live und kann nicht in den Testmodus zurückkehren. Geben Sie Live-Schlüssel von Stripe ein oder wählen Sie keinen Zahlungsanbieter.
launch-fault-gateway-in-use = Behalten Sie Stripe, weil Erstattungen und Rückbuchungen der bisherigen Zahlungen darüber laufen.
launch-fault-region = Geben Sie die Region des Buckets ein, etwa eu-central-1.
launch-fault-access = Der S3-Server hat den Zugriff verweigert. Prüfen Sie beide Teile des Schlüssels und seine Rechte für den Bucket.
launch-fault-bucket = Der S3-Server kennt diesen Bucket nicht. Legen Sie ihn an oder korrigieren Sie den Namen.
launch-fault-endpoint = Der S3-Server ist nicht erreichbar. Prüfen Sie seine URL, sein Zertifikat und die Firewall.
launch-fault-check = Es wurde nichts gespeichert, weil die Prüfung fehlgeschlagen ist: { $reason }
launch-second-factor = Zwei-Faktor-Authentifizierung einschalten
launch-second-factor-text = Betreiber können Zahlungsschlüssel ändern und alle Bestellungen lesen. Daher brauchen alle einen zweiten Faktor.
launch-brand = Der Website einen Namen geben
launch-brand-text = Wählen Sie den Namen, das Logo und die Farbe, die Käufer sehen.
launch-legal = Firmenangaben und Rechtstexte ergänzen
launch-legal-text = Käufer sehen sie an der Kasse. Folgendes fehlt noch oder enthält Platzhalter der Vorlage:
launch-legal-placeholders = { $page }: Ersetzen oder löschen Sie diese Teile der Vorlage.
launch-legal-complete = Ihre Firmenangaben und Rechtstexte sind vollständig.
launch-company = Firma
launch-company-name = Name und Rechtsform
launch-company-email = E-Mail-Adresse für Fragen von Käufern
launch-company-address = Postanschrift
launch-pages = Rechtstexte
launch-pages-hint = Die Seiten verwenden Markdown und sind nach dem Speichern öffentlich. Lassen Sie [SELLER NAME], [SELLER NAME AND LEGAL FORM], [POSTAL ADDRESS] und [E-MAIL ADDRESS] stehen: Käufer sehen dort Ihre aktuellen Angaben. Ersetzen Sie die übrigen Platzhalter in eckigen Klammern und löschen Sie den ersten Absatz jeder Vorlage.
launch-mail = E-Mail einrichten
launch-mail-text = Tickets, Einladungen, neue Passwörter und Störungsmeldungen brauchen einen SMTP-Server.
launch-mail-failed-text = E-Mails können nicht gesendet werden, weil die Prüfung des SMTP-Servers fehlgeschlagen ist:
launch-mail-from = Absender
launch-mail-from-hint = Zum Beispiel: Tickets <tickets@example.com>
launch-mail-url = URL des SMTP-Servers
launch-mail-url-hint = smtps://smtp.example.com für Port 465 oder smtp://smtp.example.com:587?tls=required für STARTTLS.
launch-mail-user = SMTP-Benutzername
launch-mail-password = SMTP-Passwort
launch-mail-signed = Mein E-Mail-Anbieter signiert E-Mails mit DKIM
launch-mail-signed-hint = Andernfalls erzeugt Marquee einen Schlüssel und signiert sie. Wenn Sie dies ankreuzen, wird dieser Schlüssel gelöscht.
launch-mail-records = DNS-Einträge
launch-mail-records-hint = Legen Sie diese TXT-Einträge bei Ihrem DNS-Anbieter an. Den Wert für YOUR-MAIL-SERVERS nennt Ihr E-Mail-Anbieter. Hat die Domain schon einen SPF- oder DMARC-Eintrag, legen Sie keinen zweiten an.
launch-mail-test = Test-E-Mail
launch-mail-test-to = E-Mail-Adresse des Empfängers
launch-mail-test-send = Test-E-Mail senden
launch-gateway = Online-Zahlung festlegen
launch-gateway-text = Für Kartenzahlungen beginnen Sie mit Ihren Testschlüsseln von Stripe. Für Überweisung und Kasse brauchen Sie keinen Zahlungsdienst.
launch-gateway-kind = Zahlungsdienst
launch-gateway-hint = Wenn Sie „Keiner“ oder Live-Schlüssel von Stripe speichern, endet der Testmodus sofort. Wenn Sie schon eine Spielstätte haben oder erst testweise verkaufen möchten, treffen Sie diese Wahl im letzten Schritt der Checkliste.
launch-gateway-stripe = Stripe: Kartenzahlung im Internet
launch-gateway-none = Keiner: nur Überweisung und Kasse
launch-gateway-sandbox = Sandbox: nur Testkarten
launch-gateway-goes-live = Damit endet der Testmodus endgültig. Jeder weitere Verkauf ist echt, und Testschlüssel werden abgelehnt.
launch-gateway-replaced = Bestellungen, die über den bisherigen Zahlungsdienst bezahlt wurden, lassen sich darüber nicht mehr erstatten.
launch-stripe-keys = Schlüssel von Stripe
launch-stripe-keys-hint = Nur für Stripe. Kopieren Sie sie aus den API-Schlüsseln im Dashboard von Stripe.
launch-stripe-key = Geheimer oder eingeschränkter Schlüssel
launch-stripe-publishable = Veröffentlichbarer Schlüssel
launch-stripe-publishable-hint = Mit ihm zahlen Käufer direkt in Ihrem Shop, ohne ihn auf einer Seite von Stripe.
launch-stripe-advanced = Webhooks und API-URL
launch-stripe-advanced-hint = Ohne Signaturgeheimnisse legt Marquee eigene Webhook-Endpunkte an, sofern der Schlüssel das darf. Geben Sie die Geheimnisse nur ein, wenn Sie die Endpunkte selbst anlegen.
launch-stripe-webhook = Signaturgeheimnis für Ihr Konto
launch-stripe-connect-webhook = Signaturgeheimnis für verbundene Konten
launch-stripe-url = API-URL
launch-stripe-url-hint = Lassen Sie das Feld leer, sofern Sie keinen Proxy oder Testserver verwenden.
launch-seller = Festlegen, wer verkauft
launch-seller-text = Verkaufen Sie nur eigene Veranstaltungen oder betreiben Sie einen Marktplatz: Veranstalter bewerben sich dann auf Ihrer Website, und Sie geben sie unter „Organisationen“ frei.
launch-own-events = Eigene Veranstaltungen verkaufen
launch-own-events-name = Name des Veranstalters
launch-own-events-hint = Ihr Shop wird zur Startseite, und andere Veranstalter können sich nicht mehr registrieren. Unter „Name und Logo“ können Sie das rückgängig machen.
launch-event = Eine Veranstaltung veröffentlichen
launch-event-text = Legen Sie eine Spielstätte und eine Veranstaltung mit mindestens einer Vorstellung an.
launch-purchase = Einen Testkauf machen
launch-purchase-text = Verkaufen Sie ein Ticket an der Kasse und geben Sie dabei Ihre E-Mail-Adresse an. Für einen Online-Kauf mit einer Testkarte brauchen Sie Testschlüssel von Stripe oder das Sandbox-Gateway, das Sie mit „marquee gateway“ starten. Prüfen Sie die E-Mail und scannen Sie das Ticket am Einlass.
launch-backup = Sicherungen einrichten
launch-backup-text = Dieser Knoten hat noch keine Sicherung erstellt. Schalten Sie die fortlaufende Sicherung ein oder planen Sie diesen Befehl:
launch-archive-hint = Die fortlaufende Sicherung schreibt jede Änderung in ein verschlüsseltes Archiv, das diesen Server überdauern muss. Beim Speichern wird das Archiv geprüft und sein Schlüssel erzeugt, falls es keinen hat.
launch-archive-location = Speicherort des Archivs
launch-archive-location-hint = s3://BUCKET/PREFIX oder ein Verzeichnis auf dem Speicher eines anderen Rechners, in das der Dienst schreiben darf.
launch-archive-bucket = S3-Bucket
launch-archive-endpoint = Endpunkt-URL
launch-archive-endpoint-hint = Lassen Sie das Feld für Amazon S3 leer.
launch-archive-region = Region
launch-archive-key-id = Zugriffsschlüssel-ID
launch-archive-secret = Geheimer Zugriffsschlüssel
launch-live = In den Echtbetrieb wechseln
launch-live-blocked-text = Zuerst müssen alle Betreiber die Zwei-Faktor-Authentifizierung einschalten.
launch-live-text = Dabei werden alle Bestellungen, Tickets und Auszahlungskonten gelöscht. Spielstätten, Säle, Veranstaltungen und Preislisten bleiben. Tun Sie das, bevor Sie Knoten hinzufügen. Stoppen Sie den Knoten und führen Sie diesen Befehl aus. Er fragt nach Ihren Live-Schlüsseln, falls Sie Stripe verwenden, und zeigt eine Vorschau:
launch-live-permanent-text = Tragen Sie im Schritt zur Online-Zahlung Ihre Live-Schlüssel von Stripe ein oder wählen Sie keinen Zahlungsdienst. Diese Installation kann echte Verkäufe enthalten, daher lassen sich ihre Testbestellungen nicht löschen.
