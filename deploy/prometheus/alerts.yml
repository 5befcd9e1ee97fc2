# Alerts. docs/operators/monitoring.md shows how to scrape the nodes.
# Nodes and workers are one mesh: its jobs are named testmesh….
#
# Warning signs that have no alert (the names begin with testmesh_):
#   evaluations_underreplicated or evaluations_unconfirmed stay above 0
#       Replace the dead node, and stop no other one until both are 0 everywhere.
#   mesh_members_incompatible, mesh_messages_refused_total
#       Finish the upgrade: stop all nodes, install, start all.
#   mesh_names_failed_total
#       A name in --join does not exist.
#   mesh_probes_failed_total, mesh_links_failed_total, mesh_queued_bytes or claims_unanswered_total grow
#       The network loses packets, or machines are too busy to respond.
#   mesh_local_health, mesh_pauses_total
#       The machine is overloaded or was suspended. Reduce --slots.
#   queue_lost_total, ownership_lost_total or replicas_replaced_total grow
#       Nodes or runners die, or are out of reach.
#   queue_modules stays above 0 beside free slots
#       Projects are still being prepared. Check the environments.
#   calls_waiting grows
#       Raise --calls, or add nodes.
#   environments_evicted_total grows
#       Raise --envs-max-bytes.
#   http_connections_evicted_total grows
#       Raise --connections-max, or find the client that keeps connections open.
#   commit_statuses_waiting grows
#       The git host limits requests. See status_failed and status_waits in the log.
#   store_blobs_needed_bytes nears the size of the disk
#       Delete old assignments.
#   replication_conflicts_total
#       Two requests have one id. `testmesh mesh` names it.
#   blobs_corrupt_total
#       A disk corrupts data. See blob_corrupt in the log.
groups:
  - name: testmesh
    rules:
      - alert: TestmeshNodeDown
        expr: up{job=~"testmesh.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The other nodes do its work. The end of its log has the reason. After exit code 78 an operator must decide what to do."

      - alert: TestmeshAllDown
        expr: sum(up{job=~"testmesh.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node answers"
          description: "No work is accepted or done. Accepted evaluations are safe and continue when the nodes are back."

      - alert: TestmeshMembersDisagree
        expr: |
          max(sum by (instance) (testmesh_mesh_members{state=~"alive|suspect"}))
            - min(sum by (instance) (testmesh_mesh_members{state=~"alive|suspect"})) > 0
          or
          sum(up{job=~"testmesh.*"})
            - min(sum by (instance) (testmesh_mesh_members{state=~"alive|suspect"})) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The nodes see different members"
          description: "Some nodes cannot reach each other. Check UDP and TCP between them, their keys and --advertise. /nodes of each node shows what it sees."

      - alert: TestmeshWrongKey
        expr: sum by (instance) (increase(testmesh_mesh_datagrams_dropped_total{reason=~"unknown_key|forged|foreign"}[10m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives datagrams that it cannot decrypt"
          description: "They come from a node with another key or without one, or from a stranger."

      - alert: TestmeshNotReady
        expr: testmesh_ready == 0 and on (instance) testmesh_draining == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} accepts no work"
          description: "Its /readyz has the reason."

      - alert: TestmeshStoreStopped
        expr: testmesh_store_writable == 0
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.instance }} has stopped writing"
          description: "Its disk has failed or is full. The node restarts itself when the disk takes writes."

      - alert: TestmeshStoreRepairing
        expr: testmesh_store_repairing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has damaged records and cannot repair them"
          description: "Check its disk, quarantine/ and the log events store_damaged and eval_lost."

      - alert: TestmeshDataLost
        expr: testmesh_store_losses > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost stored data"
          description: "`testmesh mesh` lists the losses. Restore a backup, or acknowledge them."

      - alert: TestmeshHistoryLong
        expr: testmesh_store_documents / testmesh_store_documents_max >= 0.8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stores {{ $value | humanizePercentage }} of the evaluations that a mesh can have"
          description: "Beyond the limit, nodes may not catch up. Deleted evaluations count too, so start a new mesh for new work."

      - alert: TestmeshStoresDiffer
        expr: testmesh_mesh_store_differs_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The store of {{ $labels.instance }} has differed from another one for {{ $value | humanizeDuration }}"
          description: "Replication is stuck. See the counters for failed links and corrupt blobs."

      - alert: TestmeshDegraded
        expr: increase(testmesh_evaluations_degraded_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} committed results without a majority of the replicas"
          description: "The results are valid, but only one copy may exist until the other nodes are back."

      - alert: TestmeshNoProgress
        expr: |
          max(testmesh_evaluations_oldest_open_age_seconds) > 900
          and on () sum(increase(testmesh_modules_total[10m])) == 0
          and on () sum(increase(testmesh_projects_total[10m])) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "An evaluation has been open for {{ $value | humanizeDuration }}, and nothing has finished for 10 minutes"
          description: "GET /evaluation/ID shows what it waits for, and /nodes which nodes have slots."

      - alert: TestmeshClusterFaults
        expr: |
          sum by (instance) (increase(testmesh_modules_total{blame="cluster"}[15m]))
            > 0.05 * sum by (instance) (increase(testmesh_modules_total[15m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the modules on {{ $labels.instance }} failed because of the node"
          description: "They run again on other nodes. See attempt_lost and job_not_started in the log."

      - alert: TestmeshEnvironmentsFail
        expr: increase(testmesh_environment_builds_total{outcome="failed", blame="cluster"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot install environments"
          description: "Usually the package index or a proxy cannot be reached. See env_failed in the log."

      - alert: TestmeshRepositoriesFail
        expr: increase(testmesh_repositories_total{outcome="failed", blame="cluster"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot clone repositories"
          description: "The git host or the connection to it has failed. See repository_failed in the log."

      - alert: TestmeshQueueLong
        expr: sum(testmesh_queue_predicted_seconds) / sum(testmesh_slots) > 3600
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "The waiting work will take {{ $value | humanizeDuration }}"
          description: "Add slots or nodes: `--scale worker=N`, or testmesh join."

      - alert: TestmeshDiskFilling
        expr: testmesh_disk_free_bytes / testmesh_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left"
          description: "Free some space before it refuses uploads (disk-full). --envs-max-bytes limits the environments; the node never deletes quarantine/."

      - alert: TestmeshDiskFull
        expr: testmesh_disk_free_bytes / testmesh_disk_size_bytes < 0.02 or testmesh_disk_free_files < 1000 and testmesh_disk_size_files > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: "It refuses uploads, and the store stops if the log cannot be written."

      - alert: TestmeshDiskSlow
        expr: histogram_quantile(0.9, sum by (instance, le) (rate(testmesh_store_append_duration_seconds_bucket[10m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value | humanizeDuration }} to store a record"
          description: "Uploads and results wait for it."

      - alert: TestmeshLoopLate
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(testmesh_loop_late_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The event loop of {{ $labels.instance }} is late by {{ $value | humanizeDuration }}"
          description: "The machine is overloaded: reduce --slots. Other nodes may declare this one dead."

      - alert: TestmeshServerErrors
        expr: |
          sum by (instance) (rate(testmesh_http_requests_total{status="5xx"}[5m]))
            > 0.05 * sum by (instance) (rate(testmesh_http_requests_total[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers many requests with 5xx"
          description: "testmesh_http_problems_total has the reasons."

      - alert: TestmeshDescriptors
        expr: process_open_fds{job=~"testmesh.*"} / process_max_fds{job=~"testmesh.*"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has almost no file descriptors left"
          description: "Raise LimitNOFILE, or reduce --connections-max."

      - alert: TestmeshRestarts
        expr: changes(process_start_time_seconds{job=~"testmesh.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts repeatedly"
          description: "Its log has the reason."
