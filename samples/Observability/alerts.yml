# Each expression is a value, a comparison and a limit. A test queries the values without the comparisons.
groups:
  - name: gossip
    rules:
      - alert: GossipMemberDied
        expr: sum(increase(gossip_deaths_total[10m])) > 0
        annotations:
          summary: A member was declared dead. ExplainAsync(id) and the dashboard say why.
      - alert: GossipFalseAlarms
        expr: sum(increase(gossip_suspicions_refuted_total[10m])) > 10
        annotations:
          summary: Living members are suspected again and again. A host is overloaded, or the network loses packets.
      - alert: GossipNodeUnhealthy
        expr: max by (gossip_node) (gossip_health_score) > 3
        for: 5m
        annotations:
          summary: Node {{ $labels.gossip_node }} misses answers. Look at its processor and its network.
      - alert: GossipNoMajority
        expr: min by (gossip_register) (gossip_table_majority) < 1
        for: 1m
        annotations:
          summary: The {{ $labels.gossip_register }} register has no majority. GetTableStatusAsync names the missing nodes.
      - alert: GossipVoterMissing
        expr: max by (gossip_register) (gossip_table_voters_missing) > 0
        for: 5m
        annotations:
          summary: The {{ $labels.gossip_register }} register has fewer serving voters than seats. Repair the node, add another one, or remove the voter.
      - alert: GossipMessagesFail
        expr: sum(rate(messaging_client_operation_duration_seconds_count{error_type!=""}[5m])) / sum(rate(messaging_client_sent_messages_total[5m])) > 0.5
        for: 5m
        annotations:
          summary: More than half of the messages fail. The label error_type has the reason.
      - alert: GossipHandlersTooSlow
        expr: sum by (gossip_node) (gossip_handlers_waiting) > 1000
        for: 1m
        annotations:
          summary: Messages wait for the handlers of node {{ $labels.gossip_node }}.
      - alert: GossipLocksLost
        expr: sum(increase(gossip_locks_lost_total[10m])) > 0
        annotations:
          summary: A node lost a lock. It was cut off from the voters, or paused.
      - alert: GossipStoreNearlyFull
        expr: max by (gossip_share) (gossip_store_size_bytes / gossip_store_max_size_bytes) > 0.8
        for: 5m
        annotations:
          summary: The share {{ $labels.gossip_share }} of the store is 80 % full. The health check and 'gossip table status' name the remedy.
      - alert: GossipStreamStuck
        expr: max by (gossip_stream_provider, gossip_stream_namespace) (gossip_events_backlog_age_seconds or vector(0)) > 60
        annotations:
          summary: An event of the namespace {{ $labels.gossip_stream_namespace }} has waited for a minute. 'gossip streams' names its subscriber.
