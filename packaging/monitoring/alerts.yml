# Alerts for directors that run sluice: name this file in rule_files of prometheus.yml.
# Scrape the directors of one group under one job, and no others under it: several alerts
# compare them. Page on severity critical only: it means that clients fail now. A warning means
# that redundancy is lost or that clients will fail later, and a notice means neither.
#
# Scrape every 15 to 60 s. Directors are read at different moments, so a switchover looks like no
# master, or like two, until each has been read again. The first three alerts wait longer than that.
#
# An alert about one director is critical only while that director reports its cause as critical.
# "unless ... == 0" keeps those alerts working for versions without sluice_problems.
groups:
  - name: sluice
    rules:
      - alert: SluiceNoMaster
        expr: sum by (job, exported_instance) (sluice_vrrp_state{state="MASTER"}) == 0
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: No director is MASTER of {{ $labels.exported_instance }}, so nobody has its addresses.
          remedy: >-
            Run 'sluice why instance {{ $labels.exported_instance }}' on each director of
            {{ $labels.job }}: it names each fault, such as an interface or a script. Fix one of them.

      - alert: SluiceTwoMasters
        expr: sum by (job, exported_instance) (sluice_vrrp_state{state="MASTER"}) > 1
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} directors are MASTER of {{ $labels.exported_instance }}, so clients reach one or the other."
          remedy: >-
            The directors do not receive each other's adverts: check the switch, and firewalls
            that drop VRRP (IP protocol 112). To serve clients meanwhile, run 'sluice stop' on one.

      - alert: SluiceAllDirectorsDown
        expr: >-
          max by (job) (up and on (job, instance) max_over_time(sluice_info[1d])) == 0
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: No director of {{ $labels.job }} answers.
          remedy: >-
            Run 'systemctl status sluice' on each: it says why the daemon does not run. If a machine
            is out of reach, look at its console and its switch.

      - alert: SluiceServiceDown
        # Not on a backup while another director serves the clients: see SluiceBackupCannotServe.
        expr: >-
          sluice_service_up == 0 unless
          (sluice_service_standby and on (job, service)
            (sluice_service_up == 1 unless sluice_service_standby))
          unless on (job, instance) max by (job, instance)
            (sluice_problems{severity="critical", code=~"service_down|service_below_quorum"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.service }} has too few servers that pass their checks, as {{ $labels.instance }} sees it."
          remedy: >-
            Run 'sluice status' on {{ $labels.instance }}: it lists the servers that are down, and
            what each check got. Start the servers, or fix the path to them.

      - alert: SluiceClientsNotServed
        expr: >-
          max by (job, instance, service, kind) (sluice_client_trouble) == 1
          unless on (job, instance, service)
          (sluice_service_standby and on (job, service)
            (sluice_service_up == 1 unless sluice_service_standby))
          unless on (job, instance) max by (job, instance)
            (sluice_problems{severity="critical", code=~"clients_.*|server_loops|local_ports_exhausted|address_taken|split_brain|forwarding_off|local_address_missing|gateway_unreachable"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Clients of {{ $labels.service }} get no answer although checks pass ({{ $labels.kind }})."
          remedy: >-
            Run 'sluice status' on {{ $labels.instance }}: under Trouble it has the probable cause
            and the command that fixes it.

      - alert: SluiceNotForwarding
        expr: >-
          count by (job, instance) (sluice_service_not_forwarded{clients="here"}) > 0
          unless on (job, instance) max by (job, instance)
            (sluice_problems{severity="critical", code=~"plane_failed|cannot_forward"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} gets the clients of {{ $value }} services that it cannot forward."
          remedy: >-
            Run 'sluice status' on {{ $labels.instance }}: Trouble has the cause and the fix. If
            another director can forward, run 'sluice stop' on this one meanwhile.

      - alert: SluiceCriticalProblem
        # Every critical problem that no alert above already reports in more detail. It waits as long
        # as they do, or it would page first.
        expr: >-
          sluice_problems{severity="critical"} > 0
          unless (sluice_problems{code=~"instance_fault"}
            and on (job) ALERTS{alertname="SluiceNoMaster", alertstate="firing"})
          unless (sluice_problems{code=~"split_brain"}
            and on (job) ALERTS{alertname="SluiceTwoMasters", alertstate="firing"})
          unless (sluice_problems{code=~"service_down|service_below_quorum"}
            and on (job, instance) ALERTS{alertname="SluiceServiceDown", alertstate="firing"})
          unless (sluice_problems{code=~"clients_unanswered|server_loops|local_ports_exhausted|address_taken"}
            and on (job, instance) ALERTS{alertname="SluiceClientsNotServed", alertstate="firing"})
          unless (sluice_problems{code=~"plane_failed|cannot_forward"}
            and on (job, instance) ALERTS{alertname="SluiceNotForwarding", alertstate="firing"})
        for: 90s
        labels:
          severity: critical
        annotations:
          summary: "Clients of {{ $labels.instance }} fail: {{ $labels.code }}."
          remedy: >-
            Run 'sluice status' on {{ $labels.instance }}: Trouble begins with the cause and the
            fix. 'sluice help {{ $labels.code }}' explains the code.

      - alert: SluiceDirectorDown
        # By job, to include a director that has never answered, or not for a day.
        expr: up == 0 and on (job) max_over_time(sluice_info[1d])
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer: the next failure of another director is an outage."
          remedy: Run 'systemctl status sluice' there; its last lines say why the daemon does not run.

      - alert: SluiceBackupCannotServe
        expr: >-
          count by (job, instance) (group by (job, instance, service) (
            (sluice_service_up == 0 or sluice_client_trouble == 1 or sluice_service_not_forwarded)
            and on (job, instance, service) sluice_service_standby
            and on (job, service) (sluice_service_up == 1 unless sluice_service_standby)))
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} could not serve {{ $value }} services if it took over. Their clients are served now."
          remedy: Run 'sluice status' there; Trouble names the services and the cause.

      - alert: SluiceNoBackup
        # The second half is for directors without connection_sync, and leaves out a single one.
        expr: >-
          min by (job, exported_instance) (sluice_vrrp_backups) == 0
          or (sum by (job, exported_instance) (sluice_vrrp_state{state="BACKUP"}) == 0
            and sum by (job, exported_instance) (sluice_vrrp_state{state="MASTER"}) == 1
            and count by (job, exported_instance) (max_over_time(sluice_vrrp_state{state="BACKUP"}[1d])) > 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.exported_instance }} has no backup: if its master fails, its addresses are gone."
          remedy: >-
            Run 'sluice why instance {{ $labels.exported_instance }}' on the other directors of
            {{ $labels.job }}, or start them.

      - alert: SluiceFailover
        expr: max by (job, exported_instance) (abs(time() - sluice_vrrp_last_failover_timestamp_seconds) < bool 600) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.exported_instance }} has moved to another director without a switchover."
          remedy: Run 'sluice why instance {{ $labels.exported_instance }}' on each director for the cause.

      - alert: SluiceFlapping
        expr: max by (job, exported_instance) (sluice_vrrp_flapping) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.exported_instance }} has failed over five times or more in 15 minutes."
          remedy: >-
            Run 'sluice why instance {{ $labels.exported_instance }}' on each director for the causes.
            To keep the addresses in place meanwhile, run 'sluice drain director' on the unstable one.

      - alert: SluiceAdvertsLate
        expr: sluice_vrrp_lateness_seconds > 0.25
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} was {{ $value | humanizeDuration }} late with VRRP; a longer delay causes a failover."
          remedy: Run 'sluice why instance NAME' there for the likely cause.

      - alert: SluiceDrift
        expr: max by (job, instance, peer) (sluice_peer_drifted_services) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} services differ between {{ $labels.instance }} and {{ $labels.peer }}, so a failover would change them."
          remedy: Run 'sluice diff --peer' on {{ $labels.instance }}, and make the change on the director that lacks it.

      - alert: SluiceConfigNotReloaded
        expr: sluice_config_edited == 1
        for: 30m
        labels:
          severity: notice
        annotations:
          summary: The configuration of {{ $labels.instance }} was edited and not reloaded; the next restart applies it.
          remedy: Run 'sluice diff' there, and then 'sluice reload' or undo the edit.

      - alert: SluiceForgottenDrain
        expr: >-
          min by (job, real) (time() - sluice_real_drained_since_seconds > 86400)
          or min by (job, site) (time() - sluice_site_drained_since_seconds > 86400)
          or min by (job, instance) (time() - sluice_director_drained_since_seconds > 86400)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.real }}{{ $labels.site }}{{ $labels.instance }} has been drained for {{ $value | humanizeDuration }}."
          remedy: Run 'sluice status' on a director of {{ $labels.job }}, and 'sluice undrain' if the work is done.

      - alert: SluiceTrouble
        # The second half is for versions without severities.
        expr: >-
          sum without (code, severity) (sluice_problems{severity="warning"}) > 0
          or (sluice_warnings > 0 unless on (job, instance) sluice_problems)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} warnings: redundancy is lost, or clients will fail later."
          remedy: Run 'sluice status' there; each line under Trouble says what to do.
