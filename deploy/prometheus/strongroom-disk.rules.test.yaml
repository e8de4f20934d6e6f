# promtool test rules strongroom-disk.rules.test.yaml
rule_files:
  - strongroom-disk.rules.yaml
evaluation_interval: 10s
tests:
  - name: a disk that fills up is told long before it is full
    interval: 1m
    external_url: https://prometheus.example.org
    input_series:
      - series: strongroom_disk_free_bytes{job="strongroom",instance="a",folder="state"}
        values: 3000x10 1000x20 100x10
      - series: strongroom_disk_warn_bytes{job="strongroom",instance="a",folder="state"}
        values: 2000x42
      - series: strongroom_disk_refuse_bytes{job="strongroom",instance="a",folder="state"}
        values: 250x42
    alert_rule_test:
      - eval_time: 9m
        alertname: StrongroomDiskFillsUp
        exp_alerts: []
      - eval_time: 25m
        alertname: StrongroomDiskFillsUp
        exp_alerts:
          - exp_labels: { severity: warning, job: strongroom, instance: a, folder: state }
            exp_annotations:
              summary: A node's disk is filling up
              description: "The state folder of a is low on space. Free some before writes are refused."
              runbook: https://prometheus.example.org/user/docs/guides/problems/troubleshooting.md#a-disk-fills-up
      - eval_time: 25m
        alertname: StrongroomDiskFull
        exp_alerts: []
      - eval_time: 38m
        alertname: StrongroomDiskFull
        exp_alerts:
          - exp_labels: { severity: page, job: strongroom, instance: a, folder: state }
            exp_annotations:
              summary: A disk is nearly full, and its node refuses new data
              description: "The state folder of a."
              runbook: https://prometheus.example.org/user/docs/guides/problems/troubleshooting.md#a-disk-fills-up
