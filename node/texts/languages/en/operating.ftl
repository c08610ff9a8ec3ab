cluster-alone = Single node
cluster-seen-by = { $cluster } (reported by { $node })
cluster-all-is-well = Healthy: every venue has a home node.
cluster-stale = No node is responding with the status, so this page is out of date. It keeps retrying.
cluster-paused = Updates are paused while text is selected, so this page is out of date.
cluster-picture = Regions, nodes and venues
cluster-network = Catalog gossip and replication over QUIC
cluster-regional-node = Regional node
cluster-office-node = Box office
cluster-link-up = Connected to the cluster
cluster-link-down = Link down
cluster-key-node = A venue’s home node decides who gets each seat. If that node fails, a replica takes over while a majority is running.
cluster-key-office = An open box office is its venue’s home node. If its link fails, the tills keep selling and online sales wait.
cluster-office-closed = Closed, and assigned to
cluster-look-at-this = Needs attention
cluster-severity-critical = Critical
cluster-severity-warning = Warning
cluster-severity-notice = Notice
cluster-since = since { $time }
cluster-nodes = URLs, versions and load of the nodes
cluster-table-of-nodes = Table of nodes
cluster-node = Node
cluster-node-details = Details
cluster-round-trip = Round trip
cluster-home-of = { $count ->
    [0] No venues
    [one] Home of 1 venue
   *[other] Home of { $count } venues
}
cluster-took-over = { $count ->
    [0] Took over from { $node }, without venues
    [one] Took over 1 venue from { $node }
   *[other] Took over { $count } venues from { $node }
}
cluster-handed-over = { $count ->
    [0] { $node } leads its group for now.
    [one] Its venue is at { $node } for now.
   *[other] Its { $count } venues are at { $node } for now.
}
cluster-not-selling = { $count ->
    [0] No leader
    [one] No leader: 1 venue is not selling
   *[other] No leader: { $count } venues are not selling
}
cluster-office-only = { $count ->
    [0] No venues
    [one] Box office only: no online sales for 1 venue
   *[other] Box office only: no online sales for { $count } venues
}
cluster-replicas = Replicas
cluster-standbys = Standbys
cluster-address = URL
cluster-this-node = this node
cluster-not-connected = not connected
cluster-milliseconds = { $ms } ms
cluster-zone = zone { $zone }
cluster-load = load { $percent }%
cluster-version = version { $version }
cluster-certificate = certificate expires { $until }
node-alive = alive
node-suspect = suspect
node-down = down
node-left = stopped
node-unknown = not seen
node-draining = draining
cluster-groups = Raft groups
cluster-table-of-groups = Table of groups
cluster-group = Group
cluster-home = Leader
cluster-term = Term
cluster-log = Log
cluster-venues = Venues
cluster-shards = Account shards
cluster-news = Feed lag
cluster-box-office = box office
cluster-not-usual = not the preferred leader
cluster-nobody = no leader
cluster-replica-home = leader
cluster-replica-even = in sync
cluster-replica-behind = { $count ->
    [one] 1 entry behind
   *[other] { $count } entries behind
}
cluster-replica-unknown = lag unknown
cluster-replica-diverged = diverged
node-offline = offline
node-leaderless = no leader
node-removed = removed
replica-learner = learner
replica-joining = joining
replica-leaving = leaving
cluster-news-current = entry { $index }, up to date
cluster-news-old = entry { $index }, { $seconds } s old
cluster-news-unheard = entry { $index }, no contact with the leader
cluster-venue-moving = moving to { $node }
cluster-taken-over = Taken over from box offices
cluster-table-of-takeovers = Table of takeovers
cluster-takeover-venue = Venue
cluster-takeover-from = From
cluster-takeover-to = To
cluster-takeover-as-of = Data as of
cluster-takeover-sold = Sales since then
cluster-takeover-under-way = in progress
cluster-takeover-unheard = not reported yet
cluster-takeover-settled = no conflicting orders
cluster-conflicts-hint = To keep, refund or leave each conflicting order, run:
cluster-counted = Network counters of { $node } since its start
cluster-count-transport = Connections
cluster-count-refused = Rejected traffic
cluster-count-membership = Failure detection
cluster-count-gossip = Gossip
cluster-count-feed = Catalog feed
cluster-counter-connections = Open now
cluster-counter-dials = Outgoing attempts
cluster-counter-dials-failed = Failed outgoing attempts
cluster-counter-accepted = Accepted from other nodes
cluster-counter-lost = Closed
cluster-counter-datagrams-dropped = Datagrams not sent
cluster-counter-refused = Invalid messages
cluster-counter-dropped = Messages dropped from a full queue
cluster-counter-rejoined = Returns after being declared down
cluster-counter-nodes = Known nodes
cluster-counter-unsent = Messages not sent
cluster-counter-restarts = Restarts
cluster-counter-broadcasts = Updates received
cluster-counter-pulls = Missed updates fetched
cluster-counter-pulls-failed = Failed fetches
cluster-counter-snapshots = Snapshots received
cluster-counter-rebuilds = Rebuilds of the local copy
cluster-counter-handshake = Failed handshake
cluster-counter-handshake-late = Handshake timeout
cluster-counter-too-many-handshakes = Too many handshakes
cluster-counter-too-many-connections = Too many connections
cluster-counter-own-name = Peer with this node’s id
cluster-counter-forgotten = Removed node
cluster-counter-no-certificate = No certificate
cluster-counter-unknown-version = Unknown protocol version
cluster-counter-unknown-kind = Unknown message type
cluster-counter-frame-too-long = Message too large
cluster-counter-too-many-long-frames = Receive buffer full
cluster-counter-late = Message timeout
cluster-counter-stray-datagram = Datagram without a connection
cluster-counter-outdated = Node started from outdated files
cluster-counter-twin = Second instance of a running node
cluster-counter-errands-to-nobody = Message without a handler
cluster-counter-consensus = Invalid or misdirected Raft message
cluster-for-scripts = For scripts:
finding-node-down = { $id } ({ $name }) is not responding.
finding-repair-paused = Self-repair is paused, so the replicas of dead nodes are not replaced.
finding-repair-blocked = Self-repair cannot replace the replicas of a node that is down ({ $subject }).
finding-node-replaced = { $id } ({ $name }) is not responding, and other nodes have replaced all its replicas.
finding-node-left = { $id } ({ $name }) was stopped.
finding-node-drained = { $id } ({ $name }) is drained, so load balancers send it no customers.
finding-node-unknown = { $id } ({ $name }) has not been seen since this node started.
finding-takeover-under-way = { $name } (venue { $venue }) is being taken over from { $from } by { $to }.
finding-loss-unknown = { $name } (venue { $venue }) was taken over from { $from }, which has not yet reported its sales since { $since }. If its data is permanently lost, remove its node with `marquee cluster remove { $node } --accept-loss`.
finding-loss-unknown-time = { $name } (venue { $venue }) was taken over from { $from }, which has not yet reported its latest sales. If its data is permanently lost, remove its node with `marquee cluster remove { $node } --accept-loss`.
finding-taken-over = { $name } (venue { $venue }) was taken over from { $from }. No orders conflict. Run `marquee cluster conflicts { $venue }` to see other differences.
finding-conflicts = Conflicting orders sold by { $from } for { $name } (venue { $venue }): { $open }. Run `marquee cluster conflicts { $venue }` to review them.
finding-certificate-ends = The certificate of { $id } ({ $name }) expires at { $until } and has not been renewed. Check that node’s log.
finding-no-home = { $group } has no leader, so tickets for its venues cannot be sold.
finding-home-silent = The leader of { $group }, { $node }, is not reporting its status.
finding-solo-away = The box office { $node } is not responding, so the venues of { $group } do not sell online.
finding-box-office-offline = The box office { $node } is open but not responding, so { $name } does not sell online.
finding-box-office-not-open = The box office { $node } should be open for { $name }, but is not. The venue sells online, and its tills need the internet.
finding-box-office-off = The box office { $id } ({ $name }) is closed and not responding. Its venues sell online without it.
finding-assignment-suspended = The assignment of { $name } to its box office is suspended, so the venue stays where it is.
finding-venue-frozen = Venue { $venue } is not selling, because its move from { $group } to { $to } was interrupted.
finding-move-waiting = The move of venue { $venue } to { $to } waits for the box office of { $group }.
finding-move-cancel-pending = The cancellation of the move of venue { $venue } waits for the box office of { $group }.
finding-removal-unfinished = The box office { $node } was removed, but its group { $group } is not retired yet.
finding-no-quorum = { $group } has lost its quorum. Voters responding: { $there } of { $all }.
finding-commits-stalled = { $group } does not commit writes, although its leader { $node } is responding.
finding-one-loss-away = { $group } will stop if it loses one more replica: { $there } of { $all } { $there ->
    [one] is
   *[other] are
} responding.
finding-too-few-replicas = { $group } has { $there } of { $all ->
    [one] { $all } replica
   *[other] { $all } replicas
}; more are being added.
finding-replica-lags = { $node } is { $lag ->
    [one] { $lag } entry
   *[other] { $lag } entries
} behind in { $group }.
finding-venue-missing = The directory assigns venue { $number } to { $assigned }, but { $group } does not have it. The venue cannot sell.
finding-venue-misplaced = The directory assigns venue { $number } to { $assigned }, but { $group } sells it.
finding-shard-incomplete = The directory assigns account shard { $number } to { $assigned }, but the groups are at other steps of its move.
finding-shard-misplaced = The directory assigns account shard { $number } to { $assigned }, but { $group } has its accounts.
finding-clock-ahead = The clock of { $name } ({ $id }) is { $minutes ->
    [one] { $minutes } minute
   *[other] { $minutes } minutes
} ahead of the other nodes, whose time is used instead. Correct its system time.
finding-clock-behind = The clock of { $name } ({ $id }) is { $minutes ->
    [one] { $minutes } minute
   *[other] { $minutes } minutes
} behind the other nodes, whose time is used instead. Correct its system time.
finding-sales-paused = Online sales of venues in { $group } are paused, because sales may have been lost. Run `marquee payments reconcile --plan`, and follow the steps that it prints. Do not enter any sale again before that.
finding-time-ahead = The log time of { $group } is { $minutes ->
    [one] { $minutes } minute
   *[other] { $minutes } minutes
} ahead of the system clock, so sales end too early. Check the clock on its leader, then run `marquee clock confirm` there.
finding-limits-differ = { $group } has different hold limits than { $first }. Apply the same limits to all groups with `marquee cluster set NAME=NUMBER`.
finding-replica-parted = The replica of { $group } on { $node } diverged from the majority, detected at entry { $since }. It has stopped serving requests and is rebuilding its state.
finding-replicas-differ = The replicas of { $group } have diverged with no majority, as reported by { $node } at entry { $since }. Sales are stopped until another replica returns or an operator selects the correct one with `marquee cluster reconcile { $group } --right NODE`.
finding-news-old = The change feed of { $group } is { $seconds } s behind on { $node }.
finding-news-unheard = { $node } has received no change events from { $group } since it started.
finding-worker-failing = Background worker { $worker } keeps failing on { $id } ({ $name }) and is being retried. See the log of that node for the cause.
finding-two-voters = { $group } has only two voting replicas, and stops if either fails.
finding-unbalanced = Account shards or venues are unevenly distributed, or a removed node still has a group.
finding-replica-outside = { $group } must stay within { $region }, but { $node } outside that region has a replica.
finding-region-too-small = { $group } must stay within { $region }, which has too few nodes for its replicas.
finding-not-spread = { $group } of { $region } must be spread across regions, but stops if one region fails.
finding-single-replica = { $group } has only one replica, so its data depends on a single node.
finding-gateway-down = Calls from { $id } ({ $name }) to the payment gateway keep failing, so buyers cannot pay.
finding-gateway-slow = Payments on { $id } ({ $name }) wait more than 30 seconds for the payment gateway.
finding-payments-blocked = The gateway has disabled payments on the operator’s account, so no seller on that account can be paid online.
finding-seller-blocked = The gateway rejects the payments of organization { $seller } ({ $reason }), so its buyers cannot pay online.
finding-card-testing = { $id } ({ $name }) saw unusually many declined payments at venue { $subject } within the last day. Somebody may be testing stolen cards.
finding-payments-rejected = The gateway has rejected the last { $amount ->
    [one] payment
   *[other] { $amount } payments
} from { $id } ({ $name }) for reasons other than a decline (account: { $subject }).
finding-payout-import-failing = { $id } ({ $name }) failed to import the gateway fees and payouts of organization { $subject }.
finding-webhooks-missed = { $id } ({ $name }) recorded a refund or dispute whose webhook had not arrived (account: { $subject }).
finding-webhook-setup-failed = { $id } ({ $name }) cannot create or check Stripe's webhook endpoints for { $subject }. Payments may be confirmed late.
finding-gateway-events-unread = { $id } ({ $name }) cannot finish checking the gateway for missed refunds and disputes (account: { $subject }).
finding-email-down = No SMTP server accepts e-mail from { $id } ({ $name }). Tickets and sign-in links stay queued.
finding-email-missing = The tickets and other e-mails queued in { $group } are not sent, because its leader { $id } ({ $name }) has no SMTP server.
finding-email-delayed = E-mails on { $id } ({ $name }) that are still unsent after 15 minutes: { $amount }.
finding-settings-differ = { $id } ({ $name }) and n{ $amount } have different values for { $subject }.
finding-settings-file-ignored = { $id } ({ $name }) ignores these edits in its configuration file, because the settings are replicated: { $subject }.
finding-settings-unusable = { $id } ({ $name }) cannot apply the changed settings in { $subject }, and still uses the previous ones.
finding-geoip-unusable = { $id } ({ $name }) cannot use dns.geoip_database, so its DNS server locates only the listed networks: { $subject }.
finding-location-missing = Node { $subject } has no location, so customers are not routed to it by distance. Set its node.location.
finding-disk-low = { $id } ({ $name }) has only { $amount } MiB of free disk space, and stops when the disk is full.
finding-archive-behind = The continuous backup of { $id } ({ $name }) is behind, so the archive lacks the latest sales.
finding-archive-missing = { $group } is missing from the continuous backup, because { $id } ({ $name }) has no archive location.
finding-https-expiring = The HTTPS certificate of { $id } ({ $name }) expires at { $until }.
finding-https-expired = The HTTPS certificate of { $id } ({ $name }) expired at { $until }, so browsers reject that node.
finding-staff-url-missing = { $id } ({ $name }) cannot get its HTTPS certificate through a full node, because { $subject } is not its staff URL.
finding-https-order-failed = { $id } ({ $name }) cannot get its HTTPS certificate through a full node: { $subject }.
finding-clock-unconfirmed = { $id } ({ $name }) rejects all sales and scans, because its clock is more than 30 days past its last log entry.
finding-https-missing = { $id } ({ $name }) has no valid HTTPS certificate for { $subject }.
finding-backup-old = The last complete backup is from { $at }.
finding-backup-none = No backup has been recorded.
finding-restore-unconfirmed = This node was restored, and holds back its payments, refunds, messages, webhooks, wallet updates and continuous backup.
finding-payments-stuck = Payments and refunds pending for more than an hour: { $amount }. The oldest belongs to order { $order }.
finding-refunds-failed = Failed refunds that are still owed: { $amount }. The oldest belongs to order { $order }.
finding-disputes-open = Orders with an open dispute: { $amount }. The oldest dispute concerns order { $order }.
finding-sales-indexing = Group { $group } is still indexing older sales. Open disputes, searches and reports may be incomplete.
finding-omitted = Further { $code } problems on { $id } ({ $name }) that are not listed: { $amount }.
finding-quorum-lost = The quorum is lost, because these nodes are not responding: { $nodes }. The venues and accounts in { $groups } are unavailable.
finding-email-rejected = The SMTP server rejects the e-mails of { $id } ({ $name }), so buyers get no tickets by e-mail. Last reply: { $subject }
finding-archive-none = Continuous backup is off, so a restore would lose the sales since the last backup.
finding-alerts-off = Nobody is e-mailed about problems, because { $subject ->
    [operator] no account has the operator role
   *[server] no SMTP server is configured
}.
advice-continuous-backup = Set `cluster.archive.location`. The deployment guide has the steps.
finding-second-factor-missing = Operators without two-factor authentication: { $amount }. Their password alone gives access to all settings and orders.
advice-second-factor = Have them turn it on at `/account/two-factor`. The page `/cluster/setup` lists them.
finding-recovery-file-outdated = The recovery file is out of date, because the archive or other settings in it have changed. A restore with it may fail, or lack all later sales.
advice-recovery-file = Download a new one at `/operator/recovery-file`, and replace every copy of the old one.
advice-alerts = { $subject ->
    [operator] Stop the node, and run `marquee account create --email EMAIL --name NAME --role operator`.
   *[server] Set `cluster.mail.from` and `cluster.mail.servers`, and test them with `marquee mail check --to EMAIL`.
}
advice-start-node = Start the nodes that are down, or restore their network connection. If a node is permanently lost, run `marquee cluster remove NODE --yes`.
advice-recover = Start the nodes that are down, which loses no data. If they are permanently lost, run `marquee cluster recover --config FILE --lost NODE…` on a surviving full node.
advice-box-office = Waiting is usually right, because an offline box office keeps selling and scanning. If it may return but online sales cannot wait, run `marquee cluster promote { $node } --accept-loss`. If it is permanently lost, run `marquee cluster remove { $node } --accept-loss`.
advice-box-office-not-open = Check that the box office is running and connected. An opening also waits for the end of a waiting room.
advice-box-office-off = Switch it on before the next performance.
advice-assign-again = Resume it with `marquee cluster assign { $venue } { $options }`, or end it with `marquee cluster unassign { $venue }`.
advice-frozen-venue = Reconnect the nodes of { $to }, or cancel the move with `marquee cluster move { $venue } --to { $group }`.
advice-waiting-move = Reconnect the box office, or cancel the move with `marquee cluster move { $venue } --to { $group }`.
advice-pending-cancellation = Reconnect the box office. The venue then stays in { $group }, or moves back to it.
advice-finish-removal = Run `marquee cluster remove { $node } --accept-loss`.
advice-check-node = If this persists, check the network, disk and CPU load of the group’s nodes.
advice-wait = Wait until the data has been copied. If this persists, read the log of the group’s leader.
advice-rebalance = Review `marquee cluster rebalance --plan`, then run the command without `--plan` at a quiet time.
advice-resume-repair = Run `marquee cluster repair resume`.
advice-node-replaced = Start the node, or run `marquee cluster remove { $id }` if it is permanently lost.
advice-placement-rule = If this persists, add or start nodes in the regions that the rule needs, or change the rule with `marquee cluster placement-rule { $region } RULE`.
advice-add-node = Add nodes until the group has three replicas. `marquee cluster token` prints the command for a new node.
advice-restore = Restore from a backup that passes `marquee backup verify`. Read the runbook first.
advice-runbook = For the procedure, see { $code } in the runbook.
advice-gateway = Check the gateway’s status page, the API key, and outbound HTTPS from that node. Payments are retried automatically.
advice-gateway-limit = Ask the gateway for a higher rate limit. More nodes do not help.
advice-email = Look for SMTP errors in that node’s log, and run `marquee mail check --to EMAIL` there. E-mails are retried for three days.
advice-adopt-settings = Run `marquee cluster settings adopt` on the node that has the correct values.
advice-set-settings = Apply the values with `marquee cluster settings set KEY=VALUE`, or undo the edits and restart that node.
advice-disk = Enlarge the disk, or move backups and other files off it, until at least 1 GiB is free.
advice-archive = Search that node’s log for `failed to archive`. Run `marquee backup --key KEY_FILE --to NEW_DIRECTORY` until archiving resumes.
advice-staff-url = On a full node, run `marquee cluster assign --to { $id } --staff-url URL` with the box office’s http.public_url.
advice-https-order = Check that the public DNS record of the staff URL leads to a full node on port 443. The order is retried automatically.
advice-clock = Check `date` on that node, and correct the system time if it is wrong. If the node is offline, then run `marquee clock confirm` there.
advice-https = Replace the certificate files; the node loads them without a restart. With ACME, look for the renewal error in that node’s log.
advice-backup = Run `marquee backup --key KEY_FILE --to NEW_DIRECTORY` regularly and check its exit status, or configure continuous backup.
advice-confirm-restore = If it replaces the old cluster, run `marquee restore confirm --config { $config }` on its machine. Do not confirm a rehearsal.
advice-rejoin = After the maintenance, run `marquee cluster rejoin { $id }`.
advice-stuck-payments = Run `marquee payments list --stuck` to see the gateway’s responses.
advice-failed-refunds = Run `marquee payments list`, then retry each refund, pay it by bank transfer, or write it off.
advice-disputes = Respond in the gateway’s dashboard before the deadline. The tickets are blocked until the bank decides.
cluster-more-venues = { $count ->
    [one] … and one more
   *[other] … and { $count } more
}
cluster-venue-count = { $count ->
    [one] 1 venue
   *[other] { $count } venues
}
cluster-takeover-open = { $count ->
    [one] 1 conflicting order
   *[other] { $count } conflicting orders
}

recovery-file = Recovery file
recovery-file-text = If you lose this server, this file and the archive are all that you need to restore it. Keep it in a password manager, not on the server.
recovery-file-no-archive = Set up the archive first.
recovery-file-unavailable = The file cannot be created: { $reason }
recovery-file-missing = Nobody has downloaded the file yet.
recovery-file-outdated = The file from { $time } is out of date, because the archive’s settings or this node’s configuration have changed. Download it again, because a restore with the old file may lack all later sales.
recovery-file-current = The file from { $time } is up to date.
recovery-file-started = The download is starting. Keep the file on another machine.
recovery-file-needs-code = To download it, turn on two-factor authentication.
recovery-file-warning = Anyone with this file can read all data and delete the archive. Every operator gets an e-mail about the download.
recovery-file-download = Download recovery file
recovery-file-email = The recovery file was downloaded
recovery-file-email-text = The operator below downloaded the recovery file, which gives access to all data in the archive. If you did not expect this, secure that account, revoke the archive’s credentials, and set up a new archive with a new key.

repair-title = Self-repair
repair-is-on = Self-repair is on.
repair-is-off = Self-repair is off. The setting `cluster.repair.enabled` turns it on.
repair-is-paused = Self-repair is paused. The replicas of dead nodes are not replaced.
repair-pause = Pause self-repair
repair-resume = Resume self-repair
repair-decisions = Recent decisions
repair-node-dead = { $node } counts as dead, because it has not responded for { $seconds } s.
repair-node-returned = { $node } can receive data again, because it is back and stable.
repair-replica-replaced = { $to } gets a replica of { $group }, because { $from } is dead.
repair-replica-returned = { $group } moves back to { $to }, because that node created the group and has returned.
repair-replica-balanced = A replica of { $group } moves from { $from } to { $to }, which has fewer replicas.
repair-shard-balanced = Account shard { $shard } moves from { $from } to { $to }, which has fewer shards.
repair-shard-evacuated = Account shard { $shard } moves to { $to }, because the node that created { $from } is gone.
repair-venue-balanced = Venue { $venue } moves from { $from } to { $to }, which has fewer venues.
repair-venue-evacuated = Venue { $venue } moves to { $to }, because the node that created { $from } is gone.
repair-balancing-finished = Balancing for { $nodes } is complete, because no permitted move improves the distribution.
repair-many-nodes-down = Self-repair has stopped, because { $down } of { $total ->
    [one] { $total } node
   *[other] { $total } nodes
} disappeared at once. Check the network, and start or remove these nodes.
repair-grace-period = { $node } is not responding, and will count as dead in { $seconds } s.
repair-node-unstable = { $node } has only just become reachable, is shutting down or runs an older version.
repair-group-unavailable = { $group } cannot change, because it has no quorum or its box office is offline.
repair-group-changing = { $group } is still completing an earlier change.
repair-no-spare-node = No node can replace the dead replica of { $group }. Add a node that the placement rules permit.
repair-waiting-room = Balancing is postponed, because venue { $venue } has an active waiting room.
repair-sales-paused = Balancing is postponed until the paused sales of { $group } reopen.
repair-move-in-progress = Balancing continues when the current move has ended.
repair-move-failed = The latest move was canceled and will be retried later.

test-mode = Test mode.
test-mode-text = Every sale is a test and will be deleted.
test-mode-sale = TEST: this sale will be deleted
launch-welcome = Your site is running, but has nothing on sale yet
launch-sales-paused = Online sales are paused after a restore. To reopen them, run `marquee payments reconcile --plan`, and follow the steps that it prints.
launch-lead = These steps lead to your first real sale. Changes take effect without a restart.
launch-open = Set up
launch-not-editable = This node takes these settings from its configuration file. In a cluster, run “marquee cluster settings adopt” to change them here.
launch-secret-stored = A secret is stored. Leave this empty to keep it, unless you change the server or the account.
launch-check = Check
launch-check-passed = Passed
launch-check-skipped = Skipped
launch-check-warning = Warning
launch-check-failed = Failed
launch-fault-secret = Enter this again, because the server or the account has changed.
launch-fault-secret-removed = Enter this again. The form was not saved, and it never shows a secret.
launch-fault-credentials = Enter the user name and the password in their own fields.
launch-fault-mode = Both keys must be for test mode, or both for live mode.
launch-fault-second-factor = This would end test mode. First, every operator must turn on two-factor authentication.
launch-fault-location = Enter s3://BUCKET/PREFIX, or the absolute path of a directory.
launch-fault-sender = Enter an e-mail address, with or without a name, such as Tickets <tickets@example.com>.
launch-fault-smtp-url = Enter a URL such as smtps://smtp.example.com, or smtp://smtp.example.com:587?tls=required.
launch-fault-publishable = Enter the key that starts with pk_. It is sent to every buyer’s browser.
launch-fault-https = Enter a URL that starts with https://.
launch-fault-test-sales = There may be test sales, so this form cannot end test mode. Finish the checklist, then stop the node and run “marquee go-live”. It deletes the test sales, and asks for your live Stripe keys or whether you sell without a gateway.
launch-fault-live = This site is live and cannot return to test mode. Enter live Stripe keys, or choose no gateway.
launch-fault-gateway-in-use = Keep Stripe, because refunds and disputes of its payments need it.
launch-fault-region = Enter the bucket’s region, such as eu-central-1.
launch-fault-access = The S3 server denied access. Check the key, its secret and its permissions for the bucket.
launch-fault-bucket = The S3 server has no such bucket. Create it, or correct its name.
launch-fault-endpoint = The S3 server cannot be reached. Check its URL, its certificate and the firewall.
launch-fault-check = Nothing was saved, because the check failed: { $reason }
launch-second-factor = Turn on two-factor authentication
launch-second-factor-text = Operators can change payment keys and read all orders, so each of them needs a second factor.
launch-brand = Name your site
launch-brand-text = Choose the name, logo and color that buyers see.
launch-legal = Add your company details and legal pages
launch-legal-text = Buyers see them at checkout. These are missing, or still have placeholders from the template:
launch-legal-placeholders = { $page }: replace or delete these parts of the template.
launch-legal-complete = Your company details and legal pages are complete.
launch-company = Company
launch-company-name = Name and legal form
launch-company-email = E-mail address for buyers’ questions
launch-company-address = Postal address
launch-pages = Legal pages
launch-pages-hint = The pages use Markdown, and are public once you save. Keep [SELLER NAME], [SELLER NAME AND LEGAL FORM], [POSTAL ADDRESS] and [E-MAIL ADDRESS]: buyers see your current details there. Replace the other placeholders in square brackets, and delete each template’s first paragraph.
launch-mail = Set up e-mail
launch-mail-text = Tickets, invitations, password resets and alerts about problems need an SMTP server.
launch-mail-failed-text = E-mails cannot be sent, because the check of the SMTP server failed:
launch-mail-from = Sender
launch-mail-from-hint = For example: Tickets <tickets@example.com>
launch-mail-url = URL of the SMTP server
launch-mail-url-hint = smtps://smtp.example.com for port 465, or smtp://smtp.example.com:587?tls=required for STARTTLS.
launch-mail-user = SMTP user name
launch-mail-password = SMTP password
launch-mail-signed = My mail provider signs e-mails with DKIM
launch-mail-signed-hint = Otherwise, Marquee generates a key and signs them. Checking this box deletes that key.
launch-mail-records = DNS records
launch-mail-records-hint = Add these TXT records at your DNS provider. Your mail provider gives you the value for YOUR-MAIL-SERVERS. If the domain already has an SPF or DMARC record, do not add a second one.
launch-mail-test = Test e-mail
launch-mail-test-to = Recipient’s e-mail address
launch-mail-test-send = Send test e-mail
launch-gateway = Choose how buyers pay online
launch-gateway-text = For card payments, start with your Stripe test keys. For only bank transfers and the box office, you need no gateway.
launch-gateway-kind = Payment gateway
launch-gateway-hint = Saving “None” or live Stripe keys ends test mode at once. If you have a venue or want to make test sales first, leave that choice to the checklist’s last step, Go live.
launch-gateway-stripe = Stripe: card payments online
launch-gateway-none = None: only bank transfers and the box office
launch-gateway-sandbox = Sandbox: only test cards
launch-gateway-goes-live = This ends test mode for good. Every later sale is real, and test keys are rejected.
launch-gateway-replaced = Orders that were paid through the previous gateway can no longer be refunded through it.
launch-stripe-keys = Stripe’s keys
launch-stripe-keys-hint = Only for Stripe. Copy them from the API keys in Stripe’s dashboard.
launch-stripe-key = Secret or restricted key
launch-stripe-publishable = Publishable key
launch-stripe-publishable-hint = With it, buyers pay in your checkout. Without it, they pay on a page of Stripe.
launch-stripe-advanced = Webhooks and API URL
launch-stripe-advanced-hint = Without signing secrets, Marquee creates its own webhook endpoints, if the key may do so. Enter the secrets only if you create the endpoints yourself.
launch-stripe-webhook = Signing secret for your account
launch-stripe-connect-webhook = Signing secret for connected accounts
launch-stripe-url = API URL
launch-stripe-url-hint = Leave this empty, unless you use a proxy or a test server.
launch-seller = Decide who sells
launch-seller-text = Sell only your own events, or run a marketplace: organizers then apply on your site, and you approve them under Organizations.
launch-own-events = Sell my own events
launch-own-events-name = Organizer’s name
launch-own-events-hint = Your storefront becomes the home page, and other sellers can no longer sign up. You can undo this under Name and logo.
launch-event = Publish an event
launch-event-text = Create a venue and an event with at least one performance.
launch-purchase = Make a test purchase
launch-purchase-text = Sell a ticket at a till, and add your e-mail address to the sale. To buy one online with a test card, you need Stripe test keys or the sandbox gateway, which “marquee gateway” runs. Check the e-mail, and scan the ticket at the door.
launch-backup = Set up backups
launch-backup-text = This node has made no backup yet. Turn on continuous backup, or schedule this command:
launch-archive-hint = Continuous backup writes every change to an encrypted archive, which must outlive this server. Saving tests the archive, and generates its key if it has none.
launch-archive-location = Location of the archive
launch-archive-location-hint = s3://BUCKET/PREFIX, or a directory on another machine’s storage that the service may write to.
launch-archive-bucket = S3 bucket
launch-archive-endpoint = Endpoint URL
launch-archive-endpoint-hint = Leave this empty for Amazon S3.
launch-archive-region = Region
launch-archive-key-id = Access key ID
launch-archive-secret = Secret access key
launch-live = Go live
launch-live-blocked-text = First, every operator must turn on two-factor authentication.
launch-live-text = This deletes all orders, tickets and payout accounts, and keeps venues, halls, events and price lists. Do it before you add nodes. Stop the node, and run this command. It asks for your live Stripe keys, if you use Stripe, and shows a preview:
launch-live-permanent-text = In the step for payments, enter your live Stripe keys or choose no gateway. This installation may have real sales, so its test orders cannot be deleted.
