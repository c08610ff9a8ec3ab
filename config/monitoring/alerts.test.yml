# Unit tests for the alert rules: `promtool test rules config/monitoring/alerts.test.yml`.
# Samples are one minute apart. Each check lists every alert that is firing at that time.
rule_files:
  - ../../docs/alerts.yml
tests:
  - name: a short election is no outage
    interval: 1m
    input_series:
      - { series: 'marquee_group_has_leader', values: '1 0 1 1 0x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: &firing 'group by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="GroupWithoutHome"}', value: 1 }] }

  - name: a replica diverges
    interval: 1m
    input_series:
      - { series: 'marquee_group_state_differs', values: '0 1' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="StateDiffers"}', value: 1 }] }

  - name: the consistency check fails
    interval: 1m
    input_series:
      - { series: 'marquee_ledger_violations_total', values: '0 1' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="LedgerViolated"}', value: 1 }] }

  - name: the clock needs confirmation
    interval: 1m
    input_series:
      - { series: 'marquee_clock_unconfirmed', values: '0 1' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="ClockUnconfirmed"}', value: 1 }] }

  - name: the leader loses its quorum
    interval: 1m
    input_series:
      - { series: 'marquee_group_quorum_silent_milliseconds', values: '50x2 6000x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 5m, expr: *firing, exp_samples: [{ labels: '{alertname="QuorumSilent"}', value: 1 }] }

  - name: a leader stalls
    interval: 1m
    input_series:
      - { series: 'marquee_group_stalled_seconds', values: '2x2 60x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="CommitsStalled"}', value: 1 }] }

  - name: one node cannot apply the settings
    interval: 1m
    input_series:
      - { series: 'marquee_settings_unusable', values: '0 1 0 1x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="SettingsUnusable"}', value: 1 }] }

  - name: one node has no archive
    interval: 1m
    input_series:
      - { series: 'marquee_groups_without_archive', values: '0 1 0 1x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="ArchiveMissing"}', value: 1 }] }

  - name: one node has no SMTP server
    interval: 1m
    input_series:
      - { series: 'marquee_groups_without_email', values: '0 1 0 1x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="EmailMissing"}', value: 1 }] }

  - name: a seller cannot be paid
    interval: 1m
    input_series:
      - { series: 'marquee_sellers_blocked', values: '0x2 1x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="SellerBlocked"}', value: 1 }] }

  - name: an account rejects charges
    interval: 1m
    input_series:
      - { series: 'marquee_gateway_accounts_rejecting', values: '0 1 0 1x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="PaymentsRejected"}', value: 1 }] }

  - name: somebody tests cards for two minutes
    interval: 1m
    input_series:
      - { series: 'marquee_payments_suspicious_total', values: '0x4 1 40x20' }
    promql_expr_test:
      - { eval_time: 4m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="CardTesting"}', value: 1 }] }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: one of three voters fails
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_voters', values: '3x20' }
      - { series: 'marquee_group_voters_alive', values: '3x9 2x10' }
    promql_expr_test:
      - { eval_time: 12m, expr: *firing, exp_samples: [] }
      - { eval_time: 16m, expr: *firing, exp_samples: [{ labels: '{alertname="RedundancyLost"}', value: 1 }] }

  - name: two voters are left after a removal
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_voters', values: '2x10' }
      - { series: 'marquee_group_voters_alive', values: '2x10' }
    promql_expr_test:
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="RedundancyLost"}', value: 1 }] }

  - name: five voters tolerate two failures
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_voters', values: '5x20' }
      - { series: 'marquee_group_voters_alive', values: '4x9 3x10' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 16m, expr: *firing, exp_samples: [{ labels: '{alertname="RedundancyLost"}', value: 1 }] }

  - name: a single voter is no loss of redundancy
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_voters', values: '1x10' }
      - { series: 'marquee_group_voters_alive', values: '1x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }

  - name: a replica stays behind
    interval: 1m
    input_series:
      - { series: 'marquee_group_lag_entries', values: '20000x15' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 11m, expr: *firing, exp_samples: [{ labels: '{alertname="ReplicaBehind"}', value: 1 }] }

  - name: log time runs ahead
    interval: 1m
    input_series:
      - { series: 'marquee_group_time_ahead_seconds', values: '1 120' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="TimeAhead"}', value: 1 }] }

  - name: a clock is behind
    interval: 1m
    input_series:
      - { series: 'marquee_clock_ahead_seconds', values: '0x2 -5x5' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 5m, expr: *firing, exp_samples: [{ labels: '{alertname="ClockWrong"}', value: 1 }] }

  - name: the gateway fails and recovers
    interval: 1m
    input_series:
      - { series: 'marquee_gateway_calls_total{outcome="ok"}', values: '0+60x5 300x9 360+60x5' }
      - { series: 'marquee_gateway_calls_total{outcome="failed"}', values: '0x5 5+5x9 50x5' }
    promql_expr_test:
      - { eval_time: 5m, expr: *firing, exp_samples: [] }
      - { eval_time: 11m, expr: *firing, exp_samples: [{ labels: '{alertname="GatewayFailing"}', value: 1 }] }
      - { eval_time: 18m, expr: *firing, exp_samples: [] }

  - name: a few failed calls are no outage
    interval: 1m
    input_series:
      - { series: 'marquee_gateway_calls_total{outcome="ok"}', values: '0+60x10' }
      - { series: 'marquee_gateway_calls_total{outcome="failed"}', values: '0+5x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }

  - name: a single failed call on an idle node is no outage
    interval: 1m
    input_series:
      - { series: 'marquee_gateway_calls_total{outcome="ok"}', values: '0x10' }
      - { series: 'marquee_gateway_calls_total{outcome="failed"}', values: '0 0 1x8' }
    promql_expr_test:
      - { eval_time: 3m, expr: *firing, exp_samples: [] }
      - { eval_time: 4m, expr: *firing, exp_samples: [] }
      - { eval_time: 5m, expr: *firing, exp_samples: [] }

  - name: rejected calls are no outage
    interval: 1m
    input_series:
      - { series: 'marquee_gateway_calls_total{outcome="rejected"}', values: '0+60x10' }
      - { series: 'marquee_gateway_calls_total{outcome="failed"}', values: '0x10' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }

  - name: an outbox task is stuck
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_task_oldest_seconds', values: '60 4000' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="PaymentsWait"}', value: 1 }] }

  - name: a refund fails
    interval: 1m
    input_series:
      - { series: 'marquee_group_refunds_failed', values: '0 1' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="RefundFailed"}', value: 1 }] }

  - name: the SMTP servers are down, which matters only with e-mails to send
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader{group="g1"}', values: '1x20' }
      - { series: 'marquee_email_servers_available', values: '0x20' }
      - { series: 'marquee_group_emails_queued{group="g1"}', values: '0x9 4x10' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 16m, expr: *firing, exp_samples: [{ labels: '{alertname="EmailFailing"}', value: 1 }] }

  - name: the SMTP server rejects every recipient
    interval: 1m
    input_series:
      - { series: 'marquee_email_rejected', values: '0x4 1x10' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 11m, expr: *firing, exp_samples: [{ labels: '{alertname="EmailFailing"}', value: 1 }] }

  - name: the e-mail queue never empties
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_emails_queued', values: '0 1x70' }
    promql_expr_test:
      - { eval_time: 30m, expr: *firing, exp_samples: [] }
      - { eval_time: 65m, expr: *firing, exp_samples: [{ labels: '{alertname="LettersWait"}', value: 1 }] }

  - name: the SMS budget runs low
    interval: 1m
    input_series:
      - { series: 'marquee_group_is_leader', values: '1x90' }
      - { series: 'marquee_group_sms_budget', values: '100x2' }
      - { series: 'marquee_group_sms_budget_used', values: '79 80' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="SmsBudgetLow"}', value: 1 }] }

  - name: a worker is stuck
    interval: 1m
    input_series:
      - { series: 'marquee_worker_last_success_timestamp_seconds', values: '0x20' }
    promql_expr_test:
      - { eval_time: 10m, expr: *firing, exp_samples: [] }
      - { eval_time: 19m, expr: *firing, exp_samples: [{ labels: '{alertname="WorkerFailing"}', value: 1 }] }

  - name: a node stops
    interval: 1m
    input_series:
      - { series: 'up{job="marquee"}', values: '1 0x15' }
      - { series: 'marquee_peer_alive', values: '1 0x15' }
      - { series: 'marquee_peer_replaced', values: '0x16' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 4m, expr: *firing, exp_samples: [{ labels: '{alertname="NodeDown"}', value: 1 }] }
      - { eval_time: 12m, expr: *firing, exp_samples: [{ labels: '{alertname="NodeDown"}', value: 1 }, { labels: '{alertname="NodeNotHeard"}', value: 1 }] }

  - name: self-repair replaces a node
    interval: 1m
    input_series:
      - { series: 'marquee_peer_alive', values: '1 0x15' }
      - { series: 'marquee_peer_replaced', values: '0x7 1x8' }
    promql_expr_test:
      - { eval_time: 7m, expr: *firing, exp_samples: [] }
      - { eval_time: 12m, expr: *firing, exp_samples: [] }

  - name: a closed box office is switched off
    interval: 1m
    input_series:
      - { series: 'marquee_peer_alive{node="n4"}', values: '1 0x15' }
      - { series: 'marquee_group_has_leader{group="g4"}', values: '1 0x15' }
      - { series: 'marquee_box_office_closed{node="n4",group="g4"}', values: '1x16' }
    promql_expr_test:
      - { eval_time: 12m, expr: *firing, exp_samples: [] }

  - name: the disk fills up
    interval: 1m
    input_series:
      - { series: 'marquee_disk_free_bytes', values: '2e9x2 5e8x4 1e6x2' }
      - { series: 'marquee_file_bytes{file="state.redb"}', values: '1e8x10' }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [{ labels: '{alertname="DiskSpaceLow"}', value: 1 }] }
      - { eval_time: 9m, expr: *firing, exp_samples: [{ labels: '{alertname="DiskSpaceLow"}', value: 1 }, { labels: '{alertname="DiskNearlyFull"}', value: 1 }] }

  - name: there has never been a backup
    interval: 1m
    input_series:
      - { series: 'marquee_uptime_seconds', values: '93000+60x40' }
      - { series: 'marquee_backup_max_age_seconds', values: '93600x40' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 25m, expr: *firing, exp_samples: [{ labels: '{alertname="BackupTooOld"}', value: 1 }] }

  - name: continuous backup needs no backup job
    interval: 1m
    input_series:
      - { series: 'marquee_uptime_seconds', values: '93000+60x40' }
      - { series: 'marquee_backup_max_age_seconds', values: '93600x40' }
      - { series: 'marquee_archive_enabled', values: '1x40' }
    promql_expr_test:
      - { eval_time: 25m, expr: *firing, exp_samples: [] }

  - name: the backup check is turned off
    interval: 1m
    input_series:
      - { series: 'marquee_uptime_seconds', values: '93000+60x40' }
      - { series: 'marquee_backup_max_age_seconds', values: '0x40' }
    promql_expr_test:
      - { eval_time: 25m, expr: *firing, exp_samples: [] }

  - name: a backup on any node counts
    interval: 1m
    input_series:
      - { series: 'marquee_uptime_seconds', values: '93000+60x40' }
      - { series: 'marquee_backup_max_age_seconds', values: '93600x40' }
      - { series: 'marquee_backup_last_success_timestamp_seconds{instance="a"}', values: '-100000x40' }
      - { series: 'marquee_backup_last_success_timestamp_seconds{instance="b"}', values: '-100000x19 1200x20' }
    promql_expr_test:
      - { eval_time: 15m, expr: *firing, exp_samples: [{ labels: '{alertname="BackupTooOld"}', value: 1 }] }
      - { eval_time: 35m, expr: *firing, exp_samples: [] }

  - name: the archive falls behind
    interval: 1m
    input_series:
      - { series: 'marquee_archive_lag_seconds', values: '2 60' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="ArchiveBehind"}', value: 1 }] }

  - name: a first order passes, but a certificate that stays missing does not
    interval: 1m
    input_series:
      - { series: 'marquee_https_names_without_certificate', values: '2 2 0 1x6' }
    promql_expr_test:
      - { eval_time: 7m, expr: *firing, exp_samples: [] }
      - { eval_time: 8m, expr: *firing, exp_samples: [{ labels: '{alertname="HttpsCertificateMissing"}', value: 1 }] }

  - name: certificates are about to expire
    interval: 1m
    input_series:
      - { series: 'marquee_certificate_expires_seconds', values: '900000 100000' }
      - { series: 'marquee_https_certificate_expiry_timestamp_seconds', values: '900000 500000' }
    promql_expr_test:
      - { eval_time: 0m, expr: *firing, exp_samples: [] }
      - { eval_time: 1m, expr: *firing, exp_samples: [{ labels: '{alertname="CertificateEnds"}', value: 1 }, { labels: '{alertname="HttpsCertificateExpiring"}', value: 1 }] }

  - name: a burst of shed requests passes, but sustained shedding does not
    interval: 1m
    input_series:
      - { series: 'marquee_http_requests_shed_total{class="browsing"}', values: '0 0 50x5 100+50x5' }
    promql_expr_test:
      - { eval_time: 3m, expr: *firing, exp_samples: [] }
      - { eval_time: 6m, expr: *firing, exp_samples: [] }
      - { eval_time: 11m, expr: *firing, exp_samples: [{ labels: '{alertname="LoadShedding"}', value: 1 }] }

  - name: server errors persist
    interval: 1m
    input_series:
      - { series: 'marquee_http_responses_total{status="5xx"}', values: '0+10x9 300+200x15' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 20m, expr: *firing, exp_samples: [{ labels: '{alertname="Errors"}', value: 1 }] }

  - name: passwords are being guessed
    interval: 1m
    input_series:
      - { series: 'marquee_http_errors_total{code="credentials-wrong"}', values: '0+10x9 700+600x15' }
    promql_expr_test:
      - { eval_time: 9m, expr: *firing, exp_samples: [] }
      - { eval_time: 20m, expr: *firing, exp_samples: [{ labels: '{alertname="Guessing"}', value: 1 }] }
