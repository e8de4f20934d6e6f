# promtool test rules strongroom.rules.test.yaml
rule_files:
  - strongroom.rules.yaml
evaluation_interval: 5s
# To try a rule, give the series that it reads, and say what fires by then: whatever else fires shows, too.
tests:
  - name: of two clusters the one that is gone altogether pages
    interval: 10s
    input_series:
      - series: up{job="strongroom",cluster="east",instance="a"}
        values: 1x60
      - series: strongroom_raft_is_leader{job="strongroom",cluster="east",instance="a"}
        values: 1x60
      - series: up{job="strongroom",cluster="west",instance="b"}
        values: 1x5 0x55
      - series: strongroom_raft_is_leader{job="strongroom",cluster="west",instance="b"}
        values: 1x5 stale
    promql_expr_test:
      - eval_time: 40s
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
      - eval_time: 5m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomNoLeader", cluster="west"}'
            value: 1
          - labels: '{alertname="StrongroomNodeDown", cluster="west"}'
            value: 1
  - name: a cluster that nobody scrapes any more pages
    interval: 1m
    input_series:
      - series: up{job="another",instance="a"}
        values: 1x10
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomNotWatched"}'
            value: 1
  - name: a cluster that lost its leader pages, and one that has one does not
    interval: 5s
    external_labels: { strongroom_manual: https://git.example.org/strongroom/blob/main }
    input_series:
      - series: strongroom_raft_is_leader{job="strongroom",instance="a"}
        values: 1x6 0x20
      - series: strongroom_raft_is_leader{job="strongroom",instance="b"}
        values: 0x26
    alert_rule_test:
      - eval_time: 20s
        alertname: StrongroomNoLeader
        exp_alerts: []
      - eval_time: 60s
        alertname: StrongroomNoLeader
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations:
              summary: The cluster has no leader
              description: Writes and linearizable reads stop.
              runbook: https://git.example.org/strongroom/blob/main/docs/guides/problems/lost-majority.md#lost-quorum
  - name: whoever opens a node with shares is noticed at once
    interval: 1m
    input_series:
      - series: strongroom_seal_break_glass_ratio{job="strongroom",instance="a"}
        values: 0x5 1x5
      - series: strongroom_seal_break_glass_ratio{job="strongroom",instance="b"}
        values: 0x10
    alert_rule_test:
      - eval_time: 7m
        alertname: StrongroomBreakGlass
        exp_alerts:
          - exp_labels: { severity: page, job: strongroom, instance: a }
            exp_annotations:
              summary: A node was unsealed with shares although there is an HSM
              description: If none of you did that on a, seal the cluster. The root key is rotated once an HSM is back.
              runbook: /user/docs/guides/operations/hsm.md#break-glass
  - name: seal-wrapped mounts that an HSM should open are missed after two minutes
    interval: 1m
    input_series:
      - series: strongroom_seal_wrap_closed{job="strongroom",instance="a"}
        values: 0x5 1x5
      - series: strongroom_seal_wrap_closed{job="strongroom",instance="b"}
        values: 0x10
    alert_rule_test:
      - eval_time: 9m
        alertname: StrongroomSealWrapClosed
        exp_alerts:
          - exp_labels: { severity: page, job: strongroom, instance: a }
            exp_annotations:
              summary: Seal-wrapped mounts are unavailable on a node
              description: No HSM has decrypted their key for a for an hour, or since it started. strongroom status says why.
              runbook: /user/docs/guides/operations/hsm.md#seal-wrapped-mounts
  - name: new shares are told to everybody, since those who hold the former ones do not see them end
    interval: 1m
    input_series:
      - series: strongroom_seal_new_shares_timestamp_seconds{job="strongroom",instance="a"}
        values: -90000x5 300x5
    alert_rule_test:
      - eval_time: 4m
        alertname: StrongroomNewShares
        exp_alerts: []
      - eval_time: 7m
        alertname: StrongroomNewShares
        exp_alerts:
          - exp_labels: { severity: page, job: strongroom, instance: a }
            exp_annotations:
              summary: Shares of the root key were replaced or removed
              description: The old shares are invalid. If none of you did that, somebody may have all of the new ones. strongroom status says since when.
              runbook: /user/docs/guides/operations/hsm.md#custodians
  # A day is too long to be played: that it waits for its day is enough.
  - name: a keyring rotation that comes to its end is quiet, and one that does not is told
    interval: 1m
    input_series:
      - series: strongroom_barrier_epoch_records{job="strongroom",instance="a",epoch="1"}
        values: 0x5 3x10
      - series: strongroom_barrier_epoch_records{job="strongroom",instance="a",epoch="2"}
        values: 900x15
    promql_expr_test:
      - eval_time: 4m
        expr: ALERTS{alertname="StrongroomOldEpochStays"}
      - eval_time: 10m
        expr: count by (alertstate) (ALERTS{alertname="StrongroomOldEpochStays"})
        exp_samples:
          - labels: '{alertstate="pending"}'
            value: 1
  - name: a voter that stands still warns, and one that is confirmed to be up to date does not
    interval: 10s
    input_series:
      - series: strongroom_raft_lag_seconds{job="strongroom",instance="a"}
        values: 0x6 10+10x30
      - series: strongroom_raft_lag_seconds{job="strongroom",instance="b"}
        values: 0x40
    alert_rule_test:
      - eval_time: 90s
        alertname: StrongroomVoterBehind
        exp_alerts: []
      - eval_time: 4m
        alertname: StrongroomVoterBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: strongroom, instance: a }
            exp_annotations:
              summary: A voter lags behind the committed log
              description: Losing another one may stop writes. strongroom operator members list says how far a is behind.
              runbook: /user/docs/guides/problems/troubleshooting.md#is-the-cluster-healthy
