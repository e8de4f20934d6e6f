# promtool test rules strongroom-hours.rules.test.yaml
# What takes its time to become wrong, judged once a minute.
rule_files:
  - strongroom.rules.yaml
evaluation_interval: 1m
tests:
  - name: a node that could not unseal again pages while it still runs, and not when it is sealed
    interval: 1m
    input_series:
      - series: strongroom_seal_restart_ready_ratio{job="strongroom",instance="a"}
        values: 0x30
      - series: strongroom_seal_unsealed_ratio{job="strongroom",instance="a"}
        values: 1x30
      - series: strongroom_seal_restart_ready_ratio{job="strongroom",instance="b"}
        values: 0x30
      - series: strongroom_seal_unsealed_ratio{job="strongroom",instance="b"}
        values: 0x30
    alert_rule_test:
      - eval_time: 20m
        alertname: StrongroomCannotRestart
        exp_alerts:
          - exp_labels: { severity: page, job: strongroom, instance: a }
            exp_annotations:
              summary: A node runs but could not unseal after a restart
              description: Repair the seal of a before anything restarts it.
              runbook: /user/docs/guides/operations/hsm-failures.md#what-to-watch
  - name: connections near the limit of a port are told before it is reached
    interval: 1m
    input_series:
      - series: strongroom_connections{job="strongroom",instance="a",port="api"}
        values: 79x10 81x20
      - series: strongroom_connections_max{job="strongroom",instance="a",port="api"}
        values: 100x30
    alert_rule_test:
      - eval_time: 10m
        alertname: StrongroomConnectionsNearLimit
        exp_alerts: []
      - eval_time: 20m
        alertname: StrongroomConnectionsNearLimit
        exp_alerts:
          - exp_labels: { severity: warning, job: strongroom, instance: a, port: api }
            exp_annotations:
              summary: A port is near its connection limit
              description: The api port of a will soon close new ones.
              runbook: /user/docs/reference/configuration.md#limits
  - name: a cluster whose backups are no longer proved warns, and so does one that never had any
    interval: 1m
    input_series:
      - series: strongroom_backup_proved_timestamp_seconds{cluster="east",instance="a"}
        values: 0x60 3600x200
      - series: strongroom_backup_proved_timestamp_seconds{cluster="east",instance="b"}
        values: 0x60 3600x200
      - series: strongroom_backup_proved_age_max_seconds{cluster="east",instance="a"}
        values: 7200x260
      - series: strongroom_backup_proved_timestamp_seconds{cluster="west",instance="c"}
        values: 0x260
      - series: strongroom_backup_proved_age_max_seconds{cluster="west",instance="c"}
        values: 7200x260
    promql_expr_test:
      - eval_time: 150m
        expr: count by (cluster) (ALERTS{alertname="StrongroomBackupTooOld",alertstate="firing"})
        exp_samples:
          - labels: '{cluster="west"}'
            value: 1
      - eval_time: 210m
        expr: count by (cluster) (ALERTS{alertname="StrongroomBackupTooOld",alertstate="firing"})
        exp_samples:
          - labels: '{cluster="east"}'
            value: 1
          - labels: '{cluster="west"}'
            value: 1
  - name: logins that outlive their leases warn, unless their server is soon back
    interval: 1m
    input_series:
      - series: strongroom_lease_overdue{cluster="east",instance="a"}
        values: 0x5 400x10 0x10 50000x30
      - series: strongroom_lease_overdue{cluster="east",instance="b"}
        values: 0x60
    alert_rule_test:
      - eval_time: 20m
        alertname: StrongroomLeasesOverdue
        exp_alerts: []
      - eval_time: 45m
        alertname: StrongroomLeasesOverdue
        exp_alerts:
          - exp_labels: { severity: warning, cluster: east }
            exp_annotations:
              summary: Expired leases are not revoked, and their credentials still work
              description: A database or another server is unreachable, or refuses. strongroom lease list --stuck says which, and why.
              runbook: /user/docs/guides/access/tokens.md#when-the-other-system-is-down
  - name: a restored cluster that stays on hold warns
    interval: 1m
    input_series:
      - series: strongroom_restore_on_hold{cluster="east",instance="a"}
        values: 1x20
      - series: strongroom_restore_on_hold{cluster="west",instance="b"}
        values: 1x10 0x10
    alert_rule_test:
      - eval_time: 20m
        alertname: StrongroomOnHold
        exp_alerts:
          - exp_labels: { severity: warning, cluster: east }
            exp_annotations:
              summary: A restored cluster rotates no password, renews no public certificate and revokes no restored lease
              description: If the cluster that took the snapshot is gone, run strongroom restore release-cluster.
              runbook: /user/docs/guides/problems/gone-or-wrong.md#restore-into-a-new-cluster
  - name: a tenant that stays near a limit warns, and a short peak does not
    interval: 1m
    input_series:
      - series: strongroom_tenant_usage_ratio{cluster="east",instance="a",tenant="shop",limit="max_bytes"}
        values: 0.95x20
      - series: strongroom_tenant_usage_ratio{cluster="east",instance="a",tenant="bank",limit="max_tokens"}
        values: 0.6x15 1x5
    alert_rule_test:
      - eval_time: 20m
        alertname: StrongroomTenantNearLimit
        exp_alerts:
          - exp_labels: { severity: warning, cluster: east, tenant: shop, limit: max_bytes }
            exp_annotations:
              summary: A tenant is near a limit of its profile
              description: shop uses over 90 % of its max_bytes. strongroom namespace usage shows the numbers.
              runbook: /user/docs/guides/operations/tenants.md#see-who-uses-what
  - name: a program that has not read a changed secret for a quarter of an hour warns, and one that has does not
    interval: 1m
    input_series:
      - series: strongroom_drift_oldest_lag_seconds{cluster="east",instance="a"}
        values: 0 30+60x30
      - series: strongroom_drift_oldest_lag_seconds{cluster="west",instance="b"}
        values: 0 30+60x5 0x30
    alert_rule_test:
      - eval_time: 10m
        alertname: StrongroomProgramLags
        exp_alerts: []
      - eval_time: 25m
        alertname: StrongroomProgramLags
        exp_alerts:
          - exp_labels: { severity: warning, cluster: east }
            exp_annotations:
              summary: A program still has an older version of a secret that was changed
              description: strongroom drift --all says which one. Restart it.
              runbook: /user/docs/guides/problems/leaks-and-offboarding.md#who-has-which-version
  - name: a rotation that keeps failing warns, and one that failed once does not
    interval: 10m
    input_series:
      - series: strongroom_rotations_total{result="failed",cluster="east",instance="a"}
        values: 0 1 2 3 4x20
      - series: strongroom_rotations_total{result="failed",cluster="west",instance="b"}
        values: 0 1x23
    promql_expr_test:
      - eval_time: 1h
        expr: count by (cluster) (ALERTS{alertname="StrongroomRotationsFail",alertstate="firing"})
        exp_samples:
          - labels: '{cluster="east"}'
            value: 1
  - name: what ends within two days is told by its kind, and what has more time is not
    interval: 1m
    input_series:
      - series: strongroom_ending_soon{kind="certificate",within="2d",cluster="east",instance="a"}
        values: 0x10 1x30
      - series: strongroom_ending_soon{kind="certificate",within="2d",cluster="east",instance="b"}
        values: 0x40
      - series: strongroom_ending_soon{kind="token",within="14d",cluster="east",instance="a"}
        values: 3x40
    alert_rule_test:
      - eval_time: 30m
        alertname: StrongroomEndsSoon
        exp_alerts:
          - exp_labels: { severity: warning, cluster: east, kind: certificate }
            exp_annotations:
              summary: Something expires within two days, and no program renews it
              description: It is a certificate. strongroom inventory --ending says which.
              runbook: /user/docs/guides/secrets/inventory.md#expiry-warnings
  - name: a KMIP certificate alerts 30 days ahead, and other certificates do not
    interval: 1m
    input_series:
      - series: strongroom_ending_soon{kind="kmip-certificate",within="30d",cluster="east",instance="a"}
        values: 0x10 1x30
      - series: strongroom_ending_soon{kind="certificate",within="14d",cluster="west",instance="b"}
        values: 1x40
    promql_expr_test:
      - eval_time: 30m
        expr: count by (cluster) (ALERTS{alertname="StrongroomKmipCertificateExpires",alertstate="firing"})
        exp_samples:
          - labels: '{cluster="east"}'
            value: 1
  - name: a leak that is not answered within an hour pages, and one that is does not
    interval: 1m
    input_series:
      - series: strongroom_leaks_open{cluster="east",instance="a"}
        values: 0x10 1x100
      - series: strongroom_leaks_open{cluster="west",instance="b"}
        values: 0x10 1x40 0x60
    alert_rule_test:
      - eval_time: 90m
        alertname: StrongroomLeakOpen
        exp_alerts:
          - exp_labels: { severity: page, cluster: east }
            exp_annotations:
              summary: A secret leaked and can still be used
              description: strongroom list sys/leaks/found says which. Replace it with strongroom leaked.
              runbook: /user/docs/guides/problems/leaks-and-offboarding.md#revoke-a-leaked-password-or-token
