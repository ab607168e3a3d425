# What 'promtool test rules' plays: a pair, web, to which one thing after the other happens. 'db1' is
# another program's, and down all the time.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: while the pair is well, and while it changes places, nobody is alarmed
    interval: 15s
    input_series:
      - {series: 'up{job="web", instance="lb1"}', values: '1x40'}
      - {series: 'up{job="web", instance="lb2"}', values: '1x40'}
      - {series: 'up{job="others", instance="db1"}', values: '0x40'}
      - {series: 'sluice_info{job="web", instance="lb1", version="1"}', values: '1x40'}
      - {series: 'sluice_info{job="web", instance="lb2", version="1"}', values: '1x40'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="VI_1", state="MASTER"}', values: '1x20 0x19'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb2", exported_instance="VI_1", state="MASTER"}', values: '0x21 1x18'}
      - {series: 'sluice_service_up{job="web", instance="lb1", service="192.0.2.10:80/tcp"}', values: '1x40'}
      - {series: 'sluice_warnings{job="web", instance="lb1"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 5m15s}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 5m30s}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m}

  - name: no master, a service without servers, clients without answers
    interval: 15s
    input_series:
      - {series: 'up{job="web", instance="lb1"}', values: '1x40'}
      - {series: 'sluice_info{job="web", instance="lb1", version="1"}', values: '1x40'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="VI_1", state="MASTER"}', values: '0x40'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb2", exported_instance="VI_1", state="MASTER"}', values: '0x40'}
      - {series: 'sluice_vrrp_state{job="shop", instance="lb7", exported_instance="VI_1", state="MASTER"}', values: '1x40'}
      - {series: 'sluice_service_up{job="web", instance="lb1", service="192.0.2.10:80/tcp"}', values: '0x40'}
      - {series: 'sluice_client_trouble{job="web", instance="lb1", kind="refused", service="a", real="b"}', values: '1x40'}
      - {series: 'sluice_warnings{job="web", instance="lb1"}', values: '2x40'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="SluiceNoMaster"}', value: 1}
          - {labels: '{alertname="SluiceServiceDown"}', value: 1}
          - {labels: '{alertname="SluiceClientsNotServed"}', value: 1}
          - {labels: '{alertname="SluiceTrouble"}', value: 1}

  - name: a director that cannot forward is critical only while it has the clients
    interval: 15s
    input_series:
      - {series: 'sluice_service_not_forwarded{job="web", instance="lb1", service="a", clients="elsewhere"}', values: '1x10 stale'}
      - {series: 'sluice_service_not_forwarded{job="web", instance="lb1", service="a", clients="here"}', values: '_x11 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="SluiceNotForwarding"}', value: 1}

  - name: two masters
    interval: 15s
    input_series:
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="VI_1", state="MASTER"}', values: '1x40'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb2", exported_instance="VI_1", state="MASTER"}', values: '1x40'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="SluiceTwoMasters"}', value: 1}

  - name: a fault of both directors, and a split brain, each page with one alert
    interval: 15s
    input_series:
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="VI_1", state="MASTER"}', values: '0x20'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="instance_fault", severity="critical"}', values: '1x20'}
      - {series: 'sluice_vrrp_state{job="shop", instance="lb7", exported_instance="VI_1", state="MASTER"}', values: '1x20'}
      - {series: 'sluice_vrrp_state{job="shop", instance="lb8", exported_instance="VI_1", state="MASTER"}', values: '1x20'}
      - {series: 'sluice_problems{job="shop", instance="lb7", code="split_brain", severity="critical"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[5m]))
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="SluiceNoMaster"}', value: 1}
          - {labels: '{alertname="SluiceTwoMasters"}', value: 1}

  - name: a restart of one director after the other does not page
    interval: 15s
    input_series:
      - {series: 'up{job="web", instance="lb1"}', values: '1 _ _ _ 0 _ _ _ 1x10'}
      - {series: 'up{job="web", instance="lb2"}', values: '1 1 _ _ _ 0 _ _ _ 1x10'}
      - {series: 'sluice_info{job="web", instance="lb1"}', values: '1'}
      - {series: 'sluice_info{job="web", instance="lb2"}', values: '1'}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[5m])', eval_time: 4m}

  - name: one director dies, later the other
    interval: 15s
    input_series:
      - {series: 'up{job="web", instance="lb1"}', values: '1x10 0x200'}
      - {series: 'up{job="web", instance="lb2"}', values: '1x30 0x200'}
      - {series: 'up{job="others", instance="db1"}', values: '0x240'}
      - {series: 'sluice_info{job="web", instance="lb1", version="1"}', values: '1x10 stale'}
      - {series: 'sluice_info{job="web", instance="lb2", version="1"}', values: '1x30 stale'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SluiceDirectorDown"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="SluiceDirectorDown"}', value: 2}
          - {labels: '{alertname="SluiceAllDirectorsDown"}', value: 1}

  - name: a backup alone that cannot serve is a warning, and critical once it has the clients
    interval: 1m
    input_series:
      - {series: 'sluice_service_up{job="web", instance="lb1", service="a"}', values: '1x10 stale'}
      - {series: 'sluice_service_up{job="web", instance="lb1", service="b"}', values: '1x10 stale'}
      - {series: 'sluice_service_up{job="web", instance="lb2", service="a"}', values: '0x20'}
      - {series: 'sluice_service_up{job="web", instance="lb2", service="b"}', values: '1x20'}
      - {series: 'sluice_client_trouble{job="web", instance="lb2", service="b", kind="refused", real="r"}', values: '1x20'}
      - {series: 'sluice_service_standby{job="web", instance="lb2", service="a"}', values: '1x10 stale'}
      - {series: 'sluice_service_standby{job="web", instance="lb2", service="b"}', values: '1x10 stale'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="SluiceBackupCannotServe", severity="warning"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SluiceServiceDown", severity="critical"}', value: 1}
          - {labels: '{alertname="SluiceClientsNotServed", severity="critical"}', value: 1}

  - name: a master without servers is critical though its backup has some, and so is an address that all have withdrawn
    interval: 1m
    input_series:
      - {series: 'sluice_service_up{job="web", instance="lb1", service="a"}', values: '0x10'}
      - {series: 'sluice_service_up{job="web", instance="lb2", service="a"}', values: '1x10'}
      - {series: 'sluice_service_standby{job="web", instance="lb2", service="a"}', values: '1x10'}
      - {series: 'sluice_service_up{job="web", instance="lb1", service="b"}', values: '0x10'}
      - {series: 'sluice_service_standby{job="web", instance="lb1", service="b"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="SluiceServiceDown", severity="critical"}', value: 2}

  - name: a failover is reported once for ten minutes, and flapping while it lasts
    interval: 1m
    input_series:
      - {series: 'sluice_vrrp_last_failover_timestamp_seconds{job="web", instance="lb1", exported_instance="VI_1"}', values: '_x5 290x30'}
      - {series: 'sluice_vrrp_last_failover_timestamp_seconds{job="web", instance="lb2", exported_instance="VI_1"}', values: '-9000x4 290x30'}
      - {series: 'sluice_vrrp_flapping{job="web", instance="lb2", exported_instance="VI_1"}', values: '0x19 1x4 0x10'}
    promql_expr_test:
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 4m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="SluiceFailover", severity="warning"}', value: 1}
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 16m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="SluiceFlapping", severity="warning"}', value: 1}
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 30m}

  - name: a missing backup, with and without connection_sync; a single director misses none
    interval: 1m
    input_series:
      - {series: 'sluice_vrrp_backups{job="web", instance="lb1", exported_instance="synced"}', values: '1x9 0x20'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="plain", state="MASTER"}', values: '1x30'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="plain", state="BACKUP"}', values: '0x30'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb2", exported_instance="plain", state="BACKUP"}', values: '1x9 stale'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="single", state="MASTER"}', values: '1x30'}
      - {series: 'sluice_vrrp_state{job="web", instance="lb1", exported_instance="single", state="BACKUP"}', values: '1 0x29'}
    promql_expr_test:
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 14m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="SluiceNoBackup", severity="warning"}', value: 2}

  - name: only the director whose adverts were late
    interval: 1m
    input_series:
      - {series: 'sluice_vrrp_lateness_seconds{job="web", instance="lb1"}', values: '0.6x3'}
      - {series: 'sluice_vrrp_lateness_seconds{job="web", instance="lb2"}', values: '0.04x3'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SluiceAdvertsLate", instance="lb1"}', value: 1}

  - name: drift and an edited file, once they outlast a rollout
    interval: 1m
    input_series:
      - {series: 'sluice_peer_drifted_services{job="web", instance="lb1", peer="192.0.2.2"}', values: '3x40'}
      - {series: 'sluice_peer_drifted_services{job="web", instance="lb1", peer="192.0.2.3"}', values: '0x40'}
      - {series: 'sluice_config_edited{job="web", instance="lb1"}', values: '1x40'}
      - {series: 'sluice_config_edited{job="web", instance="lb2"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 9m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - {labels: '{alertname="SluiceDrift", severity="warning"}', value: 1}
          - {labels: '{alertname="SluiceConfigNotReloaded", severity="notice"}', value: 1}

  - name: drains that are older than a day, each once
    interval: 1m
    input_series:
      - {series: 'sluice_real_drained_since_seconds{job="web", instance="lb1", service="a", real="r"}', values: '-86000x20'}
      - {series: 'sluice_real_drained_since_seconds{job="web", instance="lb2", service="b", real="r"}', values: '-86000x20'}
      - {series: 'sluice_real_drained_since_seconds{job="web", instance="lb1", service="a", real="fresh"}', values: '0x20'}
      - {series: 'sluice_site_drained_since_seconds{job="web", instance="lb1", site="west"}', values: '-86000x20'}
      - {series: 'sluice_director_drained_since_seconds{job="web", instance="lb2"}', values: '-86000x20'}
    promql_expr_test:
      - {expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})', eval_time: 6m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="SluiceForgottenDrain", severity="warning"}', value: 3}

  - name: a notice is silent, 200 warnings do not page, and a critical problem pages while it lasts
    interval: 1m
    input_series:
      - {series: 'sluice_warnings{job="web", instance="lb1"}', values: '1x9 201x20'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="firewall_bypassed", severity="notice"}', values: '1x30'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="servers_down", severity="warning"}', values: '0x9 200x20'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="table_full", severity="critical"}', values: '0x19 1x4 0x5'}
    promql_expr_test:
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 9m
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="SluiceTrouble", severity="warning"}', value: 1}
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="SluiceTrouble", severity="warning"}', value: 1}
          - {labels: '{alertname="SluiceCriticalProblem", severity="critical", code="table_full"}', value: 1}
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 26m
        exp_samples:
          - {labels: '{alertname="SluiceTrouble", severity="warning"}', value: 1}

  - name: a service pages only once its director calls that critical, and then with one alert
    interval: 1m
    input_series:
      - {series: 'sluice_service_up{job="web", instance="lb1", service="a"}', values: '0x20'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="service_down", severity="warning"}', values: '1x9 0x10'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="service_down", severity="critical"}', values: '0x9 1x10'}
    promql_expr_test:
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="SluiceTrouble", severity="warning"}', value: 1}
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="SluiceServiceDown", severity="critical"}', value: 1}

  - name: unserved clients page with one alert, and a problem that its own alert misses still pages
    interval: 1m
    input_series:
      - {series: 'sluice_client_trouble{job="web", instance="lb1", service="a", kind="refused"}', values: '1x9'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="clients_unanswered", severity="critical"}', values: '1x9'}
      - {series: 'sluice_problems{job="web", instance="lb1", code="plane_failed", severity="critical"}', values: '1x9'}
    promql_expr_test:
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="SluiceClientsNotServed", severity="critical"}', value: 1}
          - {labels: '{alertname="SluiceCriticalProblem", severity="critical", code="plane_failed"}', value: 1}

  - name: a director that has never been scraped is noticed
    interval: 1m
    input_series:
      - {series: 'up{job="web", instance="lb1"}', values: '1x9'}
      - {series: 'sluice_info{job="web", instance="lb1"}', values: '1x9'}
      - {series: 'up{job="web", instance="lb2"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname, severity, code) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="SluiceDirectorDown", severity="warning"}', value: 1}
