# What the dashboards show. `npm run generate` writes the JSON files beside this one.
#   as       stat: one number; lines: over time; bars: a bar for each series; table: the series themselves
#   target   what a number should be: it is green then, and red else
#   about    what the "i" of a panel shows
#   query    PromQL; $in stands for the clusters, and the nodes, that are chosen
#   within   instead of a query: the time in which so many of a histogram's cases are done
- uid: strongroom-service
  title: Strongroom, the service
  about: For service owners. Single numbers cover the whole selected time range.
  time: 30d
  refresh: 5m
  variables: [cluster]
  rows:
    - title: Do programs get their secrets?
      panels:
        - title: Successful fetches
          about: Reads of secrets and passwords that did not fail because of the vault. At least 99.9 %.
          as: stat
          unit: percentunit
          none: no fetches
          target: { min: 0.999 }
          show:
            - query: >-
                1 - sum(increase(strongroom_fetches_total{outcome="failed",$in}[$__range]))
                / sum(increase(strongroom_fetches_total{outcome!="refused",$in}[$__range])) >= 0
        - title: Available
          about: The share of the time in which at least one node of each cluster served requests. At least 99.95 %.
          as: stat
          unit: percentunit
          target: { min: 0.9995 }
          show:
            - query: 1 - max(avg_over_time(strongroom:unserved:ratio{$in}[$__range]))
        - title: 95 % of fetches within
          about: Under 200 ms.
          as: stat
          unit: s
          target: { max: 0.2 }
          show:
            - within: { share: 0.95, of: strongroom_fetch_seconds, time: $__range }
        - title: Error budget left
          about: 99.95 % allows 21 minutes of outage in 30 days. Below 0, the objective was missed.
          as: stat
          unit: percentunit
          target: { min: 0.25 }
          show:
            - query: 1 - max(avg_over_time(strongroom:unserved:ratio{$in}[$__range])) / 0.0005
        - title: Fetches per second
          as: lines
          unit: reqps
          show:
            - query: sum by (cluster) (strongroom:fetches:rate5m{$in})
              name: "{{cluster}}"
        - title: Failed fetches
          as: lines
          unit: percentunit
          target: { max: 0.001 }
          show:
            - query: >-
                sum by (cluster) (strongroom:failed_fetches:rate5m{$in})
                / sum by (cluster) (strongroom:fetches:rate5m{$in})
              name: "{{cluster}}"
    - title: Are secrets rotated?
      panels:
        - title: Successful rotations
          about: Secrets and passwords that were rotated on schedule or on request.
          as: stat
          show:
            - query: sum(increase(strongroom_rotations_total{result="done",$in}[$__range]))
        - title: Failed rotations
          about: Programs keep the value that works, and the vault retries.
          as: stat
          target: { max: 1 }
          show:
            - query: sum(increase(strongroom_rotations_total{result="failed",$in}[$__range]))
        - title: From exposure to rotation
          about: 95 % of leaked secrets were rotated or revoked within this time.
          as: stat
          unit: s
          none: nothing leaked
          target: { max: 3600 }
          show:
            - within: { share: 0.95, of: strongroom_exposure_seconds, time: $__range }
        - title: Programs with an old value
          about: They have not read a secret since it was changed.
          as: stat
          target: { max: 1 }
          show:
            - query: sum(max by (cluster) (strongroom_drift_lagging_consumers{$in}))
        - title: Secrets by age
          about: How old their values are. "strongroom inventory" lists the old ones.
          as: bars
          show:
            - query: sum by (age) (max by (cluster, age) (strongroom_secrets{$in}))
              name: "{{age}}"
        - title: Expiring within two weeks
          about: Secrets, certificates, secret ids and tokens that no program renews.
          as: bars
          show:
            - query: sum by (kind) (max by (cluster, kind) (strongroom_ending_soon{within="14d",$in}))
              name: "{{kind}}"
    - title: Is there unauthorised access?
      panels:
        - title: Unauthorised requests
          about: Requests and logins that were denied.
          as: stat
          show:
            - query: sum(increase(strongroom_unauthorised_total{$in}[$__range]))
        - title: Leaks found
          about: Secrets that were found where they should not be.
          as: stat
          show:
            - query: sum(increase(strongroom_leaks_total{$in}[$__range]))
        - title: Open leaks
          about: Leaked secrets that can still be used. "strongroom leaked" replaces them.
          as: stat
          target: { max: 1 }
          show:
            - query: sum(max by (cluster) (strongroom_leaks_open{$in}))
        - title: Emergency accesses
          about: Each was approved by others, and has to be reviewed.
          as: stat
          show:
            - query: sum(increase(strongroom_emergency_steps_total{event="used",$in}[$__range]))
        - title: Readable secrets per identity
          about: Nine of ten people and programs can read no more than that.
          as: stat
          show:
            - query: max(max by (cluster) (strongroom_reach_secrets{quantile="0.9",$in}))
        - title: Unauthorised requests over time
          as: lines
          show:
            - query: sum by (code) (increase(strongroom_unauthorised_total{$in}[$__rate_interval]))
              name: "{{code}}"
- uid: strongroom-on-call
  title: Strongroom, on call
  about: What is wrong, and where. Panels name their page of the manual.
  time: 1h
  refresh: 10s
  variables: [cluster]
  rows:
    - title: What is wrong
      panels:
        - title: Alerts
          about: docs/guides/operations/monitoring.md#when-an-alert-fires
          as: table
          show:
            - query: ALERTS{alertname=~"Strongroom.*",$in}
    - title: The chain, from the client to the disk
      panels:
        - title: Nodes that serve
          about: docs/guides/operations/monitoring.md#clients-are-not-served
          as: stat
          target: { min: 1 }
          show:
            - query: sum by (cluster) (strongroom_serving_ratio{$in})
              name: "{{cluster}}"
        - title: Leaders
          about: docs/guides/problems/lost-majority.md#lost-quorum
          as: stat
          target: { min: 1 }
          show:
            - query: sum by (cluster) (strongroom_raft_is_leader{$in})
              name: "{{cluster}}"
        - title: Sealed nodes
          about: docs/guides/operations/unseal.md#unseal-a-node
          as: stat
          target: { max: 1 }
          show:
            - query: sum by (cluster) (1 - strongroom_seal_unsealed_ratio{$in})
              name: "{{cluster}}"
        - title: Failing seal slots
          about: docs/guides/operations/hsm-failures.md#when-a-call-fails
          as: stat
          target: { max: 1 }
          show:
            - query: sum by (cluster) (1 - strongroom_seal_slot_ok_ratio{$in})
              name: "{{cluster}}"
        - title: Failing audit files
          about: docs/guides/operations/audit.md#when-a-sink-fails
          as: stat
          target: { max: 1 }
          show:
            - query: sum by (cluster) (1 - strongroom_audit_sink_healthy{$in})
              name: "{{cluster}}"
        - title: Least free disk
          about: docs/guides/problems/troubleshooting.md#a-disk-fills-up
          as: stat
          unit: bytes
          show:
            - query: min by (cluster) (strongroom_disk_free_bytes{$in})
              name: "{{cluster}}"
        - title: Overdue leases
          about: docs/guides/access/tokens.md#when-the-other-system-is-down
          as: stat
          target: { max: 1 }
          show:
            - query: max by (cluster) (strongroom_lease_overdue{$in})
              name: "{{cluster}}"
        - title: Since the last verified backup
          about: docs/guides/operations/backups.md#when-backups-fail
          as: stat
          unit: s
          none: no backups
          show:
            - query: time() - max by (cluster) (strongroom_backup_proved_timestamp_seconds{$in} > 0)
              name: "{{cluster}}"
    - title: What clients notice
      panels:
        - title: Requests per second, by outcome
          as: lines
          unit: reqps
          show:
            - query: sum by (outcome) (rate(strongroom_vault_requests_total{$in}[$__rate_interval]))
              name: "{{outcome}}"
        - title: Fetch latency
          about: docs/guides/operations/monitoring.md#a-node-is-slow
          as: lines
          unit: s
          target: { max: 0.2 }
          show:
            - within: { share: 0.5, of: strongroom_fetch_seconds }
              name: median
            - within: { share: 0.95, of: strongroom_fetch_seconds }
              name: 95 %
            - within: { share: 0.99, of: strongroom_fetch_seconds }
              name: 99 %
        - title: Replication lag by region
          about: docs/concepts/replication.md#lag
          as: lines
          unit: s
          target: { max: 10 }
          show:
            - query: max by (cluster, region) (strongroom_replication_lag_seconds{$in})
              name: "{{cluster}} {{region}}"
        - title: Denied requests
          about: docs/guides/operations/monitoring.md#many-unauthenticated-requests
          as: lines
          unit: reqps
          show:
            - query: sum by (code) (rate(strongroom_unauthorised_total{$in}[$__rate_interval]))
              name: "{{code}}"
- uid: strongroom-nodes
  title: Strongroom, inside the nodes
  about: For investigating a problem. Choose one node, or compare all.
  time: 1h
  refresh: 10s
  variables: [cluster, instance]
  rows:
    - title: Requests
      panels:
        - title: Requests per second, by operation
          as: lines
          unit: reqps
          show:
            - query: topk(10, sum by (operation) (rate(strongroom_vault_requests_total{$in}[$__rate_interval])))
              name: "{{operation}}"
        - title: 95 % within, by operation
          as: lines
          unit: s
          show:
            - within: { share: 0.95, of: strongroom_vault_request_seconds, by: [operation] }
        - title: In flight
          as: lines
          show:
            - query: strongroom_vault_requests_in_flight{$in}
              name: "{{instance}}"
        - title: Connections
          as: lines
          show:
            - query: strongroom_connections{$in}
              name: "{{instance}} {{port}}"
    - title: Raft
      panels:
        - title: From proposal to apply, 99 %
          as: lines
          unit: s
          show:
            - within: { share: 0.99, of: strongroom_raft_commit_seconds, by: [instance] }
        - title: Writing and syncing the log, 99 %
          as: lines
          unit: s
          target: { max: 0.1 }
          show:
            - within: { share: 0.99, of: strongroom_raft_fsync_seconds, by: [instance] }
        - title: Term
          about: It rises with each election.
          as: lines
          show:
            - query: strongroom_raft_term{$in}
              name: "{{instance}}"
        - title: Entries behind the leader
          as: lines
          show:
            - query: strongroom_raft_lag_entries{$in}
              name: "{{instance}}"
    - title: State and audit
      panels:
        - title: Transactions per second
          as: lines
          unit: ops
          show:
            - query: sum by (instance, outcome) (rate(strongroom_store_transactions_total{$in}[$__rate_interval]))
              name: "{{instance}} {{outcome}}"
        - title: Writing the state, 99 %
          as: lines
          unit: s
          show:
            - within: { share: 0.99, of: strongroom_store_flush_seconds, by: [instance] }
        - title: Writing audit records, 99 %
          as: lines
          unit: s
          show:
            - within: { share: 0.99, of: strongroom_audit_write_seconds, by: [instance, sink] }
        - title: Free disk
          as: lines
          unit: bytes
          show:
            - query: strongroom_disk_free_bytes{$in}
              name: "{{instance}} {{folder}}"
    - title: HSM
      panels:
        - title: Calls, 99 %
          about: They time out after 2 s.
          as: lines
          unit: s
          show:
            - within: { share: 0.99, of: strongroom_hsm_call_seconds, by: [instance, method] }
        - title: Healthy seal slots
          as: lines
          show:
            - query: strongroom_seal_slot_ok_ratio{$in}
              name: "{{instance}} {{slot}}"
    - title: The process
      panels:
        - title: Event loop delay, 99 %
          as: lines
          unit: s
          target: { max: 0.15 }
          show:
            - query: nodejs_eventloop_lag_p99_seconds{job="strongroom",$in}
              name: "{{instance}}"
        - title: Processors in use
          as: lines
          show:
            - query: rate(process_cpu_seconds_total{job="strongroom",$in}[$__rate_interval])
              name: "{{instance}}"
        - title: Memory
          as: lines
          unit: bytes
          show:
            - query: process_resident_memory_bytes{job="strongroom",$in}
              name: "{{instance}}"
        - title: Private memory by part
          as: lines
          unit: bytes
          show:
            - query: strongroom_memory_bytes{job="strongroom",$in}
              name: "{{instance}} {{part}}"
        - title: Garbage collection
          about: The share of the time.
          as: lines
          unit: percentunit
          show:
            - query: sum by (instance) (rate(nodejs_gc_duration_seconds_sum{job="strongroom",$in}[$__rate_interval]))
              name: "{{instance}}"
