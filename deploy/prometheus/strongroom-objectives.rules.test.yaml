# promtool test rules strongroom-objectives.rules.test.yaml
rule_files:
  - strongroom-objectives.rules.yaml
evaluation_interval: 10s
tests:
  - name: a total outage pages within a minute, and one node of three that is away does not
    interval: 10s
    input_series:
      - series: up{job="strongroom",cluster="east",instance="a"}
        values: 1x60 0x30
      - series: strongroom_serving_ratio{job="strongroom",cluster="east",instance="a"}
        values: 1x60 stale
      - series: up{job="strongroom",cluster="west",instance="b"}
        values: 1x90
      - series: strongroom_serving_ratio{job="strongroom",cluster="west",instance="b"}
        values: 1x90
      - series: up{job="strongroom",cluster="west",instance="c"}
        values: 1x60 0x30
      - series: strongroom_serving_ratio{job="strongroom",cluster="west",instance="c"}
        values: 1x60 stale
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
      - eval_time: 11m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomUnavailable", cluster="east"}'
            value: 1
          - labels: '{alertname="StrongroomOftenUnavailable", cluster="east"}'
            value: 1
  - name: a cluster that runs and answers nobody pages, and a change of leader that one probe sees does not
    interval: 10s
    input_series:
      - series: up{job="strongroom",cluster="east",instance="a"}
        values: 1x90
      - series: strongroom_serving_ratio{job="strongroom",cluster="east",instance="a"}
        values: 1x60 0x30
      - series: strongroom_serving_ratio{job="strongroom",cluster="west",instance="b"}
        values: 1x60 0 1x30
    alert_rule_test:
      - eval_time: 12m
        alertname: StrongroomUnavailable
        exp_alerts:
          - exp_labels: { severity: page, cluster: east }
            exp_annotations:
              summary: No node serves clients, or none did for a while
              description: At this rate, the 30-day error budget is used up within days.
              runbook: /user/docs/guides/operations/monitoring.md#clients-are-not-served
  - name: fetches that fail page when they are many, wait for the morning when few, and are ignored when rare
    interval: 1m
    input_series:
      # One in twenty fails.
      - series: strongroom_fetches_total{outcome="ok",cluster="many",instance="a"}
        values: 0+570x45
      - series: strongroom_fetches_total{outcome="failed",cluster="many",instance="a"}
        values: 0+30x45
      # One in 500.
      - series: strongroom_fetches_total{outcome="ok",cluster="few",instance="a"}
        values: 0+998x45
      - series: strongroom_fetches_total{outcome="failed",cluster="few",instance="a"}
        values: 0+2x45
      # Three of thirty, on a cluster that nearly nobody uses.
      - series: strongroom_fetches_total{outcome="ok",cluster="rare",instance="a"}
        values: 0x25 1+1x20
      - series: strongroom_fetches_total{outcome="failed",cluster="rare",instance="a"}
        values: 0x35 1 2 3x8
      # What clients do wrong spends nobody's budget.
      - series: strongroom_fetches_total{outcome="ok",cluster="refused",instance="a"}
        values: 0+10x45
      - series: strongroom_fetches_total{outcome="refused",cluster="refused",instance="a"}
        values: 0+1000x45
      - series: strongroom_fetches_total{outcome="failed",cluster="refused",instance="a"}
        values: 0x45
    promql_expr_test:
      - eval_time: 45m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomFetchesFail", cluster="many"}'
            value: 1
          - labels: '{alertname="StrongroomFetchesOftenFail", cluster="many"}'
            value: 1
          - labels: '{alertname="StrongroomFetchesOftenFail", cluster="few"}'
            value: 1
  - name: fetches that are slow page when most are, and wait for the morning when one in ten is
    interval: 1m
    input_series:
      - series: strongroom_fetch_seconds_count{cluster="most",instance="a"}
        values: 0+100x45
      - series: strongroom_fetch_seconds_bucket{le="0.2",cluster="most",instance="a"}
        values: 0+10x45
      - series: strongroom_fetch_seconds_count{cluster="some",instance="a"}
        values: 0+100x45
      - series: strongroom_fetch_seconds_bucket{le="0.2",cluster="some",instance="a"}
        values: 0+90x45
      - series: strongroom_fetch_seconds_count{cluster="usual",instance="a"}
        values: 0+100x45
      - series: strongroom_fetch_seconds_bucket{le="0.2",cluster="usual",instance="a"}
        values: 0+99x45
    promql_expr_test:
      - eval_time: 45m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomFetchesSlow", cluster="most"}'
            value: 1
          - labels: '{alertname="StrongroomFetchesOftenSlow", cluster="most"}'
            value: 1
          - labels: '{alertname="StrongroomFetchesOftenSlow", cluster="some"}'
            value: 1
  - name: the first use of emergency rights after a restart is told, and so is one on the next leader
    interval: 1m
    input_series:
      - series: strongroom_emergency_steps_total{event="used",cluster="east",instance="a"}
        values: 3x20 0x5 1x10
      - series: strongroom_emergency_steps_total{event="used",cluster="west",instance="b"}
        values: 3x40
      - series: strongroom_emergency_steps_total{event="used",cluster="west",instance="c"}
        values: 0x25 1x10
      - series: strongroom_emergency_steps_total{event="used",cluster="quiet",instance="d"}
        values: 3x20 0x20
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples:
          - labels: '{alertname="StrongroomEmergencyUsed", cluster="east"}'
            value: 1
          - labels: '{alertname="StrongroomEmergencyUsed", cluster="west"}'
            value: 1
