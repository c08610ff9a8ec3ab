# Prometheus alerting rules for the metrics that each node serves at `http.monitor`.
# monitoring.md describes the metrics, and runbook.md has an entry for every alert.
groups:
  - name: marquee
    rules:
      - alert: GroupWithoutHome
        expr: max by (group) (marquee_group_has_leader) == 0 unless on (group) marquee_box_office_closed
        for: 1m
        annotations:
          summary: "Raft group {{ $labels.group }} has no leader; its venues and accounts are unavailable"
          runbook: docs/runbook.md#groupwithouthome
      - alert: StateDiffers
        expr: marquee_group_state_differs > 0
        annotations:
          summary: "The replica of {{ $labels.group }} on {{ $labels.instance }} has diverged from the other replicas"
          runbook: docs/runbook.md#statediffers
      - alert: LedgerViolated
        expr: marquee_ledger_violations_total > 0
        annotations:
          summary: "The ledger consistency check failed on {{ $labels.instance }}"
          runbook: docs/runbook.md#ledgerviolated
      - alert: ClockUnconfirmed
        expr: marquee_clock_unconfirmed == 1
        annotations:
          summary: "{{ $labels.instance }} rejects writes until an operator confirms its clock"
          runbook: docs/runbook.md#clockunconfirmed
      - alert: QuorumSilent
        expr: marquee_group_quorum_silent_milliseconds > 5000
        for: 1m
        annotations:
          summary: "The leader of {{ $labels.group }} cannot reach a quorum"
          runbook: docs/runbook.md#quorumsilent
      - alert: CommitsStalled
        expr: marquee_group_stalled_seconds > 10
        annotations:
          summary: "The leader of {{ $labels.group }} on {{ $labels.instance }} does not commit writes"
          runbook: docs/runbook.md#commitsstalled
      - alert: RedundancyLost
        # A group with a single voter has no redundancy by design.
        expr: |
          max by (job, group) (
            marquee_group_voters > 1
            and marquee_group_voters_alive - 1 <= marquee_group_voters / 2
            and marquee_group_is_leader == 1
          )
        for: 5m
        annotations:
          summary: "Raft group {{ $labels.group }} cannot tolerate another node failure"
          runbook: docs/runbook.md#redundancylost
      - alert: ReplicaBehind
        expr: marquee_group_lag_entries > 10000
        for: 10m
        annotations:
          summary: "A replica of {{ $labels.group }} is more than 10,000 log entries behind"
          runbook: docs/runbook.md#replicabehind
      - alert: TimeAhead
        expr: marquee_group_time_ahead_seconds > 60
        annotations:
          summary: "The time of {{ $labels.group }} is ahead of the system clock, so sales end too early"
          runbook: docs/runbook.md#timeahead
      - alert: ClockWrong
        expr: abs(marquee_clock_ahead_seconds) > 0
        for: 1m
        annotations:
          summary: "The system clock of {{ $labels.instance }} differs from the other nodes' clocks"
          runbook: docs/runbook.md#clockwrong
      - alert: GatewayFailing
        expr: |
          sum without (outcome) (rate(marquee_gateway_calls_total{outcome="failed"}[2m]))
            > 0.5 * sum without (outcome) (rate(marquee_gateway_calls_total[2m]))
          and sum without (outcome) (increase(marquee_gateway_calls_total{outcome="failed"}[5m])) >= 3
        for: 2m
        annotations:
          summary: "Most calls from {{ $labels.instance }} to the payment gateway fail"
          runbook: docs/runbook.md#gatewayfailing
      - alert: SellerBlocked
        expr: max by (job) (marquee_sellers_blocked) > 0
        annotations:
          summary: "The gateway rejects a seller's payments, so they are paused"
          runbook: docs/runbook.md#sellerblocked
      - alert: PaymentsRejected
        expr: marquee_gateway_accounts_rejecting > 0
        for: 1m
        annotations:
          summary: "The gateway keeps rejecting payments from {{ $labels.instance }} for reasons other than a decline"
          runbook: docs/runbook.md#paymentsrejected
      - alert: CardTesting
        expr: increase(marquee_payments_suspicious_total[15m]) > 0
        annotations:
          summary: "{{ $labels.instance }} sees unusually many declined payments; somebody may be testing stolen cards"
          runbook: docs/runbook.md#cardtesting
      - alert: PaymentsWait
        expr: marquee_group_task_oldest_seconds > 3600 and marquee_group_is_leader == 1
        annotations:
          summary: "A payment, refund or other outbox task of {{ $labels.group }} has been pending for over an hour"
          runbook: docs/runbook.md#paymentswait
      - alert: RefundFailed
        expr: marquee_group_refunds_failed > 0
        annotations:
          summary: "{{ $labels.group }} owes {{ $value }} refunds that the payment gateway could not pay"
          runbook: docs/runbook.md#refundfailed
      - alert: EmailMissing
        expr: marquee_groups_without_email > 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} sends no e-mail for its groups, although other nodes do"
          runbook: docs/runbook.md#emailmissing
      - alert: EmailFailing
        # A node notices that a server has recovered only when it sends, so ignore nodes with nothing to send.
        expr: |
          marquee_email_servers_available == 0
          and on (job, instance) (marquee_group_emails_queued > 0 and marquee_group_is_leader == 1)
          or marquee_email_rejected == 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} cannot send e-mail through any SMTP server"
          runbook: docs/runbook.md#emailfailing
      - alert: LettersWait
        expr: min_over_time(marquee_group_emails_queued[1h]) > 0 and marquee_group_is_leader == 1
        annotations:
          summary: "The e-mail queue of {{ $labels.group }} has not been empty for an hour"
          runbook: docs/runbook.md#letterswait
      - alert: SmsBudgetLow
        expr: marquee_group_sms_budget_used >= 0.8 * marquee_group_sms_budget and marquee_group_sms_budget > 0 and marquee_group_is_leader == 1
        annotations:
          summary: "At least 80% of the daily SMS budget is used"
          runbook: docs/runbook.md#smsbudgetlow
      - alert: WorkerFailing
        expr: marquee_worker_failing == 1 or time() - marquee_worker_last_success_timestamp_seconds > 900
        for: 2m
        annotations:
          summary: "Worker {{ $labels.worker }} {{ $labels.group }} on {{ $labels.instance }} keeps failing or is stuck"
          runbook: docs/runbook.md#workerfailing
      - alert: NodeDown
        # Change the job name if your scrape configuration uses another one.
        expr: up{job="marquee"} == 0
        for: 2m
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          runbook: docs/runbook.md#nodedown
      - alert: NodeNotHeard
        expr: marquee_peer_alive == 0 unless marquee_peer_replaced == 1 unless on (node) marquee_box_office_closed
        # Longer than cluster.repair.dead_after, so that self-repair can finish first.
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.node }}"
          runbook: docs/runbook.md#nodenotheard
      - alert: DiskSpaceLow
        expr: marquee_disk_free_bytes < 2^30
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GiB of free disk space"
          runbook: docs/runbook.md#diskspacelow
      - alert: DiskNearlyFull
        # The database doubles the size of its file when it needs more space.
        expr: marquee_disk_free_bytes < ignoring (file) marquee_file_bytes{file="state.redb"}
        annotations:
          summary: "{{ $labels.instance }} does not have enough free disk space for state.redb to double"
          runbook: docs/runbook.md#disknearlyfull
      - alert: BackupTooOld
        # Until the first backup, the longest uptime stands in for its age.
        expr: |
          (
            time() - max by (job) (marquee_backup_last_success_timestamp_seconds)
            or max by (job) (marquee_uptime_seconds)
          ) > (max by (job) (marquee_backup_max_age_seconds) > 0)
          unless max by (job) (marquee_archive_enabled) == 1
        for: 10m
        annotations:
          summary: "No complete backup has been made within storage.backup_max_age"
          runbook: docs/runbook.md#backuptooold
      - alert: SettingsUnusable
        expr: marquee_settings_unusable > 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot apply changed cluster settings, and still uses the previous ones"
          runbook: docs/runbook.md#settingsunusable
      - alert: ArchiveMissing
        expr: marquee_groups_without_archive > 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} does not archive its groups, although other nodes do"
          runbook: docs/runbook.md#archivemissing
      - alert: ArchiveBehind
        expr: marquee_archive_lag_seconds > 30
        annotations:
          summary: "The continuous backup of {{ $labels.instance }} is more than 30 seconds behind"
          runbook: docs/runbook.md#archivebehind
      - alert: CertificateEnds
        expr: marquee_certificate_expires_seconds - time() < 3 * 24 * 3600
        annotations:
          summary: "The node certificate of {{ $labels.instance }} expires within three days and has not been renewed"
          runbook: docs/runbook.md#certificateends
      - alert: HttpsCertificateMissing
        expr: marquee_https_names_without_certificate > 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has no valid HTTPS certificate for one of its host names"
          runbook: docs/runbook.md#httpscertificatemissing
      - alert: HttpsCertificateExpiring
        expr: marquee_https_certificate_expiry_timestamp_seconds - time() < 7 * 24 * 3600
        annotations:
          summary: "The HTTPS certificate of {{ $labels.instance }} expires within seven days"
          runbook: docs/runbook.md#httpscertificateexpiring
      - alert: LoadShedding
        expr: sum without (class) (rate(marquee_http_requests_shed_total[1m])) > 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} is overloaded and rejects requests"
          runbook: docs/runbook.md#loadshedding
      - alert: Errors
        expr: rate(marquee_http_responses_total{status="5xx"}[5m]) > 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} returns more than one 5xx response per second"
          runbook: docs/runbook.md#errors
      - alert: Guessing
        expr: rate(marquee_http_errors_total{code="credentials-wrong"}[5m]) > 5
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} sees more than five failed sign-ins per second"
          runbook: docs/runbook.md#guessing
