# Rules for Prometheus beside a node's /metrics (`http.monitor`).
groups:
  - name: marquee
    rules:
      - alert: GroupWithoutHome
        expr: max by (group) (marquee_group_has_home) == 0
        for: 1m
        annotations:
          summary: "{{ $labels.group }} has no home: nobody sells what it owns"
      - alert: StateDiffers
        expr: marquee_group_state_differs > 0
        annotations:
          summary: "A replica of {{ $labels.group }} has another state than the others: see `marquee cluster status`"
      - alert: LedgerViolated
        expr: marquee_ledger_violations_total > 0
        annotations:
          summary: "Orders and seats contradict each other at {{ $labels.instance }}: its log names them"
      - alert: ClockUnconfirmed
        expr: marquee_clock_unconfirmed == 1
        annotations:
          summary: "{{ $labels.instance }} sells nothing until somebody runs `marquee clock confirm`"
      - alert: QuorumSilent
        expr: marquee_group_quorum_silent_milliseconds > 5000
        for: 1m
        annotations:
          summary: "The home of {{ $labels.group }} does not hear enough of its replicas"
      - alert: ReplicaBehind
        expr: marquee_group_lag_entries > 10000
        for: 10m
        annotations:
          summary: "A replica of {{ $labels.group }} is far behind"
      - alert: TimeAhead
        expr: marquee_group_time_ahead_seconds > 60
        annotations:
          summary: "The time of {{ $labels.group }} is ahead, so that sales end too early: see `marquee clock confirm`"
      - alert: ClockWrong
        expr: abs(marquee_clock_ahead_seconds) > 0
        for: 1m
        annotations:
          summary: "The clock of {{ $labels.instance }} is not that of the other nodes"
      - alert: PaymentsWait
        expr: marquee_group_task_oldest_seconds > 3600 and marquee_group_is_home == 1
        annotations:
          summary: "{{ $labels.group }} has had something to pay, or to pay back, for an hour"
      - alert: LettersWait
        expr: min_over_time(marquee_group_letters_waiting[1h]) > 0 and marquee_group_is_home == 1
        annotations:
          summary: "{{ $labels.group }} has had letters to send for an hour: see the log for what mail servers say"
      - alert: NodeNotHeard
        expr: marquee_peer_alive == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not hear {{ $labels.node }}"
      - alert: DiskNearlyFull
        # The database doubles its file when it is full.
        expr: marquee_disk_free_bytes < ignoring (file) marquee_file_bytes{file="state.redb"}
        annotations:
          summary: "{{ $labels.instance }} has no room for its state to double"
      - alert: CertificateEnds
        expr: marquee_certificate_expires_seconds - time() < 3 * 24 * 3600
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within three days, and was not renewed"
      - alert: Errors
        expr: rate(marquee_answers_total{status="5xx"}[5m]) > 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} fails to answer"
      - alert: Guessing
        expr: rate(marquee_refusals_total{code="credentials-wrong"}[5m]) > 5
        for: 5m
        annotations:
          summary: "Somebody tries passwords at {{ $labels.instance }}"
