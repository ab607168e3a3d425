package dev.sluice.api.problem;

import static dev.sluice.api.problem.Severity.CRITICAL;
import static dev.sluice.api.problem.Severity.NOTICE;
import static dev.sluice.api.problem.Severity.WARNING;

import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The catalog of all problems that sluice can report, each with its severity, its meaning and a
 * general fix. These texts are also the problem's entry in the reference manual. Code that detects
 * a problem creates the {@link Problem} with one of the {@code of} methods.
 *
 * <p>The names of the constants are part of the API. Within a severity, problems are listed in the
 * order of the constants, so causes are declared before their effects.
 */
public enum ProblemCode {
  PLANE_FAILED(
      CRITICAL,
      "The forwarding plane is not loaded, is not attached, or lacks part of its table.",
      "fix the cause that 'sluice doctor' names, then run '{sluice reload}'"),
  CANNOT_FORWARD(
      CRITICAL,
      "This director cannot forward a VIP, or a probe fails here that passes on a peer.",
      "fix the cause that 'sluice doctor' names; until then, let another director serve the address"),
  FORWARDING_OFF(
      CRITICAL,
      "IP forwarding is off, so the replies of servers with NAT or full NAT are dropped. A service without lb_kind uses NAT.",
      "turn forwarding on in a file in /etc/sysctl.d, and run 'sysctl --system'; if you meant direct routing, write 'lb_kind DR' instead"),
  LOCAL_ADDRESS_MISSING(
      CRITICAL,
      "No interface has a local_address of full NAT, so the servers' replies do not arrive.",
      "correct local_address, or add the address to static_ipaddress"),
  GATEWAY_UNREACHABLE(
      CRITICAL,
      "The gateway to all servers of a service does not answer, or replies of NAT or full NAT have no working default route.",
      "fix the gateway or the link to it, or correct the route, also in the saved network configuration"),
  SERVICE_DOWN(
      CRITICAL,
      "A service has no server that takes new clients.",
      "start or undrain its servers; 'sluice why service ADDRESS' shows their checks"),
  SERVICE_BELOW_QUORUM(
      CRITICAL,
      "A service has fewer healthy servers than its quorum.",
      "start or undrain its servers, or lower the quorum and reload"),
  SPLIT_BRAIN(
      CRITICAL,
      "Another machine is also master of an address of this director. A master whose daemon was killed does not count while its addresses expire (vip_lease). The problem ends some seconds after the last sign of the other master.",
      "allow VRRP adverts in both directions, and give both directors the same instance settings but different IP addresses; with use_vmac, allow the virtual MAC address in the hypervisor's filter"),
  ADDRESS_TAKEN(
      CRITICAL,
      "Another machine answers ARP or neighbor discovery for a virtual address.",
      "remove the address there; on a real server, hide it with 'sluice realserver script VIP | ssh SERVER sh'"),
  ADDRESS_NOT_ADDED(
      CRITICAL,
      "A master could not add a virtual address to its interface.",
      "fix the cause that the kernel gives; sluice keeps trying"),
  CLIENTS_UNANSWERED(
      CRITICAL,
      "Servers pass their checks or have none, but the connections of clients are refused or never completed, or UDP flows through NAT no longer get replies. Checks use other addresses than clients, so they do not notice a missing VIP or route on a server, a firewall ban, or a hypervisor's source address filter. The problem is critical only while clients fail, and ends within 10 s after the servers serve them again. A cluster pauses a server that does not accept the VIP, and the problem then ends when the server accepts a probe.",
      "follow the steps of 'sluice why service ADDRESS'"),
  STRICT_MODE_DROPS(
      CRITICAL,
      "A master in strict mode drops all packets to its VIP, although a tracked program or a service of the IPVS data plane should get them. It is only a warning if sluice merely sees a program listen: on the VIP itself, or on port 80 or 443 while the instance tracks a script or process.",
      "remove vrrp_strict from global_defs, or write 'strict_mode off' in the instance, and reload"),
  SERVER_LOOPS(
      CRITICAL,
      "A server sends the clients' packets back to the director.",
      "put the virtual address on the server's loopback interface; 'sluice realserver script VIP | ssh SERVER sh' does that"),
  LOCAL_PORTS_EXHAUSTED(
      CRITICAL,
      "Full NAT has no free local port to a server, so new clients are dropped.",
      "add a local_address and reload"),
  TABLE_FULL(
      CRITICAL,
      "The connection table is full.",
      "raise 'connections' in lvs_settings and reload, or shorten the timeouts"),
  FLOATING_NOT_MOVED(
      CRITICAL,
      "The provider does not deliver a floating address to the master.",
      "run 'sluice status' on the master, and check the provider's status"),
  FLOATING_CONTESTED(
      WARNING,
      "Another machine or program has taken a floating address.",
      "stop the program that moves the address; if it is a director, check why adverts do not arrive"),
  ROUTER_UNREACHABLE(
      CRITICAL,
      "BIRD or FRR does not answer, so routers may send no clients here.",
      "enable and start the routing daemon, or correct routing_daemon and control_socket"),
  ROUTE_NOT_EXPORTED(
      CRITICAL,
      "The routing daemon exports an announced address to no router.",
      "correct the routing daemon's sessions and export filter"),
  ANNOUNCEMENT_DEGRADED(
      CRITICAL,
      "An announced address is withdrawn, or has a worse route class than configured.",
      "fix the condition that 'sluice why vip ADDRESS' marks"),
  ALL_SITES_DRAINED(
      CRITICAL,
      "Every site is drained, or the remaining ones are down or unreachable.",
      "run 'sluice undrain site NAME' for one of them"),
  SERVICE_UNREACHABLE(
      CRITICAL,
      "No VRRP instance, interface or match line brings packets to a service.",
      "correct the service's address, or add it to virtual_ipaddress"),
  INSTANCE_FAULT(
      CRITICAL,
      "A VRRP instance is in FAULT, so this director cannot hold its addresses. It is critical only if connection_sync shows that no peer can either, or if a director has lost a cable to its peer and sees no other master.",
      "fix the interface or the tracker that 'sluice why instance NAME' shows"),
  PROGRAM_DOWN(
      CRITICAL,
      "A program of vrrp_track_program, such as nginx, fails its checks on this director. It is critical only on a master, whose clients then fail.",
      "start or restart the program; if it runs, compare the address and port that it listens on with vrrp_track_program"),
  CHECK_OVERDUE(
      WARNING,
      "A health check has had no result for 5 s longer than its interval and timeout allow, so the state of its server or program is unknown. The last result stays in use. With connection_sync, a master whose checks do not run hands its addresses to a peer whose checks do.",
      "look for the cause in the log and under work_stuck, such as a lack of file descriptors or a hung disk; if checks wait for each other, raise delay_loop or lower connect_timeout"),
  TRACKER_FAILED(
      WARNING,
      "A tracker with a weight has failed, which lowers the priority of a VRRP instance. A master keeps its addresses unless a backup then has a higher priority. Without a weight, the problem is instance_fault.",
      "fix the script, interface or process that the tracker monitors; if the addresses should have moved, undrain the backup, or raise or remove the weight"),
  PEER_DOWN(
      WARNING,
      "A peer does not answer on the sync port, and no adverts arrive from it. A backup sends none, so at the master a blocked port looks the same. If no director of another site answers, there is one problem for that site, which also covers the site's servers.",
      "start the peer, or open the sync port in both firewalls"),
  BACKUP_UNFIT(
      WARNING,
      "A backup is drained, is in FAULT or cannot forward, so it would not take over safely.",
      "run 'sluice status' there, and undrain or fix it"),
  DIRECTOR_UNFIT(
      WARNING,
      "This director does not take an address over from its peer, because it would fail clients that the peer serves.",
      "give both directors the same services ('sluice diff --peer'), and restore this director's access to its servers"),
  CLIENTS_MISDIRECTED(
      WARNING,
      "Clients of a VIP have been arriving for 10 s at a director that does not have the VIP. They fail when that director goes down, or already now if it neither forwards them with eBPF nor routes them to the master. The master repeats its gratuitous ARP if connection sync runs. For an announced VIP: a director with the class up has lost its clients while a peer keeps them, or one with a worse class than a peer keeps getting new clients. With DNS failover: a site keeps getting new clients more than 5 minutes after its drain.",
      "on the router with that MAC address, delete the VIP's ARP or neighbor entry or correct its route, and make it accept gratuitous ARP; for an announced VIP, check how the routers pass on and rank its routes; with DNS failover, check the name servers' health checks and the TTL"),
  ALL_DIRECTORS_DRAINED(
      WARNING,
      "Every director is drained, and one of them serves anyway.",
      "run 'sluice undrain director' on the director that should keep serving"),
  SERVICE_FAILS_OPEN(
      WARNING,
      "Too few servers pass their checks, so fail_open sends clients to all of them.",
      "fix the servers, or the check if they are healthy"),
  QUORUM_BEHIND_PEER(
      WARNING,
      "A service lacks its quorum here, while a peer has it.",
      "restore this director's route to the servers"),
  ADVERT_DROPPED(
      WARNING,
      "Adverts of another router are dropped, so both may become master.",
      "give both routers the same instance settings, or different virtual_router_ids"),
  INSTANCE_FLAPPING(
      WARNING,
      "A VRRP instance has failed over repeatedly in the last 15 minutes.",
      "'sluice why instance NAME' lists the causes; fix the most frequent one. Meanwhile 'sluice drain director' on the backup stops it from preempting. If the instance tracks no program, preempt_delay postpones each failback"),
  ROUTE_MISSING(
      WARNING,
      "A configured route, rule or static address is not in the kernel.",
      "fix the cause; sluice keeps trying, but an object with no_track returns only with '{sluice reload}'"),
  SERVER_BEHIND_ROUTER(
      WARNING,
      "A server with direct routing is not on a network of this director.",
      "use lb_kind TUN or NAT for it, or move it to this network"),
  UDP_REPLIES_MISSING(
      WARNING,
      "The new flows of a UDP service with NAT get no reply, and no client was served just before. The replies may bypass the director, the protocol may have none, or the servers may ignore a scan.",
      "make the director the servers' gateway to the clients, or use 'lb_kind FNAT' (with full NAT, servers trust and limit all clients as one machine); if the protocol has no replies, add 'ops' to the virtual_server"),
  PACKETS_DROPPED(
      WARNING,
      "This director keeps dropping packets of a service, and the configuration does not ask for that. The message names the verdict. It ends 6 s after the last drop, or up to 30 s after it if the drops were rare.",
      "apply the fix that 'sluice status' gives for the verdict; 'sluice trace' shows the packets"),
  SOME_CLIENTS_FAIL(
      WARNING,
      "For 15 s or more, at least a tenth of the clients of a TCP service have not completed their handshake, while the others are served. The message names the network or the server that the failing clients have in common. Scans and SYN floods do not count. It ends 30 s after the last failure.",
      "check the firewalls and routes on the return path from the servers to these clients; 'sluice trace' shows their packets"),
  VIRTUAL_MAC_BLOCKED(
      WARNING,
      "A backup in a cluster reaches the master at its own address, but not at the virtual MAC address of use_vmac, so clients probably fail too. The VIP does not move because of this.",
      "allow the virtual MAC address in the hypervisor or switch (promiscuous mode, forged transmits, MAC spoofing), or remove use_vmac"),
  SERVERS_DOWN(
      WARNING,
      "Some servers of a service are down. The others serve its clients.",
      "start them, or remove them from the configuration; 'sluice why service ADDRESS' shows their checks"),
  TOO_MANY_SERVERS_UP(
      WARNING,
      "More servers of a service pass their checks than expected_servers says, such as two databases that both accept writes.",
      "stop or demote the server that should not pass, or drain it; if all of them should pass, raise expected_servers"),
  SYNC_FAILED(
      WARNING,
      "connection_sync cannot run, so connections would break in a failover.",
      "fix the key file or the address that it listens on"),
  SYNC_PEER_MISSING(
      WARNING,
      "connection_sync lacks the peer line of another director.",
      "add 'peer ADDRESS' to the block, and reload; in a cluster without peer lines, add a"
          + " director line with '{sluice edit}' instead"),
  PEER_NOT_IN_SYNC(
      WARNING,
      "Connections are not shared with a peer in both directions.",
      "open the sync port in both firewalls, and give both directors the same key"),
  SYNC_LAGGING(
      WARNING,
      "Connection sync is more than 3 s behind, so a failover would break the newest connections. Planned moves and preemption are held back.",
      "check the CPU load of both directors, and the bandwidth and packet loss between them; if a director reports ipvs_sync_failed, fix that first"),
  SYNC_NO_ROOM(
      WARNING,
      "A director has had no room for live connections of its peer, so a failover would break them. Planned moves and preemption are held back until a full copy succeeds, unless the message says that connections were evicted.",
      "raise 'connections' in lvs_settings to the same value on all directors, and reload"),
  PEER_TOO_OLD(
      WARNING,
      "A peer runs a version that this version does not work with. The link and the copies of adverts stay, so that there is only one master, but a move of the VIPs may break connections.",
      "upgrade the peer, first to 0.4.0"),
  PEER_SERVICES_DIFFER(
      WARNING,
      "A peer has other services or servers, so a failover would change how clients are served.",
      "run 'sluice diff --peer', and apply the same configuration to both"),
  PEER_FILES_DIFFER(
      WARNING,
      "A script, certificate, key, token or server list that the configuration names has other contents on a peer, or is missing on one. 'sluice edit' and 'sluice apply --all' replace such a file only with --copy FILE. Directors of one site with a cluster block compare them by keyed digests, except compiled programs. A differing credential is only a notice.",
      "run '{sluice edit --copy FILE}' on the director that has the right file, for a certificate also with its key; copy a file outside the configuration's folder by hand; if each needs its own, give each another path on an @NAME line"),
  PEER_LACKS_FLOATING_ADDRESS(
      WARNING,
      "A peer runs the VRRP instance of a floating address, but has no floating_address block for it, so the address would not follow a failover.",
      "add the block to the peer's configuration, and reload there"),
  PEER_TABLES_DIFFER(
      WARNING,
      "A peer's maglev table sends clients to other servers.",
      "compare 'sluice get servers' on both directors"),
  PEER_SERVER_UNKNOWN(
      WARNING,
      "A peer has connections to a server that is not configured here.",
      "apply the same configuration to both directors"),
  CHANGES_NOT_SHARED(
      WARNING,
      "A peer does not share runtime changes, so a failover would undo them.",
      "set share_changes on every director"),
  CHANGE_REFUSED(
      WARNING,
      "A runtime change of a peer or of ipvsadm, or a stored block, cannot be applied here.",
      "apply the same configuration to both directors, or undo the change"),
  CHANGE_SET_ASIDE(
      WARNING,
      "Runtime changes from two directors together would have broken --keep, so the later one was undone.",
      "repeat the change when enough servers are back, or leave it undone"),
  IPVS_SYNC_FAILED(
      WARNING,
      "lvs_sync_daemon does not send or receive connections, or they do not get between the kernel's IPVS and connection sync.",
      "correct the interface and addresses of lvs_sync_daemon, and reload; without it, accept packets on lo and load nf_tables"),
  IPVS_SYNC_REJECTED(
      WARNING,
      "lvs_sync_daemon rejects connections from a machine that VRRP does not know.",
      "if it is the other director, make its VRRP send from that address too"),
  ROUTER_SESSION_DOWN(
      CRITICAL,
      "The routing daemon has no BGP session or OSPF neighbor, or one of them is down.",
      "compare the session's settings with the router's"),
  FLOATING_API_FAILED(
      WARNING,
      "Calls to the provider's API fail, so a floating address would not follow a failover.",
      "check the credentials and the route to the API, then run '{sluice reload}'"),
  BFD_NOT_RUNNING(
      WARNING,
      "A BFD session cannot run, so failures are detected more slowly.",
      "free the BFD port, or correct the session's addresses and interface"),
  SITE_BORROWS_SERVERS(
      WARNING,
      "This site has too few healthy servers, and also uses those of other sites.",
      "start or undrain this site's servers"),
  RESERVE_SERVER_UNUSABLE(
      WARNING,
      "A server of another site passes its check, but does not accept a connection to the VIP through its tunnel. Clients would fail if this site borrowed the server, or took over its connections.",
      "run 'sluice realserver add VIP --tunnel --persist' on the server, and let the tunnel and the server's replies pass the firewalls between the sites"),
  SITE_MISMATCH(
      WARNING,
      "A peer's site name does not match the network that it is in.",
      "correct the block 'site' on one of the directors"),
  HEALTH_FILE_NOT_WRITTEN(
      WARNING,
      "The health_file cannot be written, so name servers do not follow this site.",
      "create its directory, and make it writable for the daemon"),
  CONNECTION_LOG_INCOMPLETE(
      WARNING,
      "A connection_log cannot be opened, or has lost lines in the last minute.",
      "make it a regular file on a local disk with free space"),
  LOCAL_PORTS_LOW(
      WARNING,
      "Full NAT has few free local ports left to a server.",
      "add a local_address and reload"),
  SYN_PROXY_NO_TIMESTAMPS(
      WARNING,
      "A server behind the SYN proxy sends no TCP timestamps, which the proxy has already agreed with the client. Clients that follow RFC 7323 strictly drop its segments; Linux and FreeBSD accept them.",
      "turn timestamps on at the server (Linux: net.ipv4.tcp_timestamps=1), or remove syn_proxy"),
  SYN_PROXY_REFUSED(
      WARNING,
      "The kernel refuses the eBPF programs of the SYN proxy. The services still work, but their servers receive every SYN.",
      "use Linux 6.0 or later, or RHEL 9.6 or later, or remove syn_proxy"),
  SCRIPT_NOT_RUN(
      WARNING, "A script of the configuration cannot be run.", "fix its path, mode or user"),
  SOURCE_FAILED(
      WARNING,
      "A DNS name or a file that lists real servers cannot be read.",
      "fix the name or the file; sluice keeps trying"),
  SOURCE_IGNORED(
      WARNING,
      "Some of the servers that a DNS name or a file lists are not used as listed.",
      "correct the list"),
  KUBERNETES_UNREACHABLE(
      WARNING,
      "The Kubernetes API cannot be read, so changes in the cluster are not followed.",
      "check the kubeconfig, its permissions and the route to the API server"),
  KUBERNETES_WRITE_FAILED(
      WARNING,
      "Addresses or Events cannot be recorded in the Kubernetes cluster.",
      "give sluice's service account the permissions in the manifest that 'sluice kubernetes-config' prints"),
  KUBERNETES_PORTS_OPEN(
      WARNING,
      "The director's own ports answer on the addresses of Kubernetes Services.",
      "load the kernel modules nf_tables and nft_reject_inet"),
  KUBERNETES_SERVICE(
      WARNING,
      "A Kubernetes Service is not served as it is specified.",
      "correct the Service or the pool; 'kubectl describe service' shows its Events"),
  CERTIFICATE_EXPIRING(
      WARNING,
      "The client certificate of the checks is not valid, or expires soon.",
      "renew it; the checks read the new files by themselves"),
  CLIENTS_LOST_AFTER_CHANGE(
      WARNING,
      "A service lost most of its clients on this director right after a reload or an apply. The message names the change. It ends when this director serves the clients again, when the change is undone, or ten minutes after the change. It stays after a switchover, because the clients may fail again when they return; the message then says that they are left to another director.",
      "'{sluice rollback}' undoes the latest change; after a later reload, undo the named change in the file and run '{sluice reload}'"),
  CONFIG_REFUSED(
      WARNING,
      "The last reload was refused, or was applied only in part.",
      "fix the file, then run '{sluice reload}'"),
  ROLLOUT_INCOMPLETE(
      WARNING,
      "A change of all directors was interrupted or left one out, so their files may differ.",
      "repeat '{sluice apply FILE --all}', or run '{sluice rollback --all}'"),
  CONFIG_OUTDATED(
      WARNING,
      "This director has missed an `apply --all`, so it does not take clients from a director that has the change.",
      "run '{sluice apply --from NAME}' here, with the name of a director that has the change"),
  LOCAL_SERVER_UNPREPARED(
      WARNING,
      "This backup is also a real server with direct routing, but lacks the VIP, because IPVS forwards.",
      "run 'sluice realserver add VIP --persist' here, and set 'backup_only 1' in lvs_settings"),
  PLANE_FALLBACK(
      WARNING,
      "eBPF cannot be used on this machine, so the kernel's IPVS forwards, which has fewer features.",
      "use a kernel and permissions that allow eBPF and restart the daemon, or accept IPVS with 'lvs_plane ipvs' and '{sluice reload}'"),
  FIREWALL_BYPASSED(
      WARNING,
      "The firewall restricts the clients of a service, but eBPF forwards their packets before the firewall sees them. Any other rule that may apply to a service, and a firewall that cannot be read, is only a notice.",
      "replace the rule as 'sluice doctor' shows, or set 'lvs_plane ipvs'; 'lvs_plane xdp' ends the notice"),
  CONFIG_IGNORED(
      WARNING,
      "A line of the active configuration has an error, and is ignored.",
      "fix what 'sluice check' shows, then run '{sluice reload}'"),
  STATE_NOT_STORED(
      WARNING,
      "A state file cannot be written, so its contents would be lost in a restart.",
      "remove the cause that the message names: free space on that file system, make the directory writable, or raise the limit of open files"),
  CLOCKS_DIFFER(
      WARNING,
      "The wall clock of a peer differs from this director's by 3 s or more. Deadlines of drains and blocks are converted, but auth_hmac drops adverts if the difference exceeds its time window, SYN cookies of the peer are refused if it exceeds a minute, and the logs do not line up.",
      "synchronize the clocks of all directors, for example with NTP"),
  STATE_DAMAGED(
      WARNING,
      "A state file was found damaged, and its contents are lost.",
      "if drains or other runtime changes are lost, enter them again; to end this warning, delete the damaged file"),
  WORK_STUCK(
      WARNING,
      "A loop of the daemon, a poll or an access to a disk has made no progress for 10 s. Under systemd, a stuck loop ends in a restart of the daemon, but a wait for a disk or another program does not.",
      "check the disk or the other program that the work waits for; if a loop is stuck, restart the daemon and report this as a bug"),
  THREAD_FAILING(
      WARNING,
      "A thread of the daemon has died or keeps failing, and its work is retried. The problem ends"
          + " after a minute without a failure.",
      "report the error in the log as a bug; if it lasts, run 'sluice switchover' and restart the"
          + " daemon"),
  API_FAILED(
      WARNING,
      "An address of the HTTP API is not open, or its certificate needs attention.",
      "correct the block 'api' or its files; sluice keeps trying"),

  IPVS_SETTING_REFUSED(
      NOTICE,
      "The kernel does not accept a setting of IPVS.",
      "set it in a file in /etc/sysctl.d, or remove it from lvs_settings"),
  IPVS_FOREIGN_ENTRIES(
      NOTICE,
      "The kernel's IPVS table has entries that sluice did not create.",
      "add them to the configuration, or remove them and what creates them"),
  ADVERTS_FILTERED(
      NOTICE,
      "The master's VRRP adverts do not arrive, but their copies on the sync port do. Failover works, and depends on that port alone. It is a warning if the interface of the adverts has failed altogether, and the election continues on the network of the VIPs.",
      "repair the link, or allow IP protocol 112 between the directors, in their firewalls and in the network; if the network cannot carry it, nothing needs to be done"),
  SYNC_RECORDS_MISSING(
      NOTICE,
      "A peer's sync datagrams, which announce new connections, do not arrive, or some keep getting lost, so a takeover from it would break connections of its last 0.1 s, or of about a second if only its daemon dies.",
      "allow the sync port for UDP, too, remove any packet loss between the directors, and run the same version on all of them"),
  IPVS_SYNC_OPEN(
      NOTICE,
      "lvs_sync_daemon accepts connections from any machine on its network, or connection sync with IPVS accepts them from any local user.",
      "allow the UDP port of lvs_sync_daemon only from the other director, in the firewall's saved rules; without lvs_sync_daemon, give the daemon CAP_BPF, and load sch_ingress and cls_bpf"),
  CONNTRACK_UNAVAILABLE(
      NOTICE,
      "The firewall has NAT rules, but the eBPF programs cannot query conntrack. The clients of a failed server get a reset only if the firewall accepts their packets, and replies to source NAT from a VIP may reach the wrong server.",
      "accept the services' ports in the firewall, and use no VIP for source NAT; or run the daemon as root, on Linux 5.18 or later"),
  PLANE_CHANGE_PENDING(
      NOTICE,
      "The next start of the daemon will use another forwarding plane.",
      "restart the daemon while it is a backup, or set lvs_plane to the running plane"),
  CONFIG_ON_TRIAL(
      NOTICE,
      "A configuration is on trial, and will be rolled back unless it is confirmed.",
      "'{sluice apply FILE}' keeps it, '{sluice rollback}' ends the trial now"),
  CONFIG_EDITED(
      NOTICE,
      "The configuration was edited and not reloaded, so a restart would change what runs.",
      "'sluice diff' shows the changes, '{sluice reload}' applies them");

  private static final Map<String, ProblemCode> BY_WIRE_NAME =
      Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ProblemCode::wireName, c -> c));

  private final String wireName = name().toLowerCase(Locale.ROOT);
  private final Severity severity;
  private final String meaning;
  private final String remedy;

  /** The remedy is a template for {@link Advice#of}. */
  ProblemCode(Severity severity, String meaning, String remedy) {
    this.severity = severity;
    this.meaning = meaning;
    this.remedy = remedy;
  }

  /** Returns the code with this wire name, or an empty result if this version does not know it. */
  public static Optional<ProblemCode> named(String wireName) {
    return Optional.ofNullable(BY_WIRE_NAME.get(wireName));
  }

  /** Returns the name of this code in JSON and in metrics. */
  public String wireName() {
    return wireName;
  }

  /**
   * Returns the worst severity of this code. A critical problem is reported as a warning while no
   * client depends on this director.
   */
  public Severity severity() {
    return severity;
  }

  /** Returns the explanation of this code, in whole sentences. */
  public String meaning() {
    return meaning;
  }

  /** Returns the general fix. Most reported problems carry a more specific one. */
  public Advice remedy() {
    return Advice.of(remedy);
  }

  /** Creates a problem with the general fix. */
  public Problem of(Subject subject, String summary) {
    return of(subject, summary, "");
  }

  /**
   * Creates a problem with the fix of a diagnosis, or with the general fix if it has none. The
   * start time is added later, when the problems are collected.
   */
  public Problem of(Subject subject, Diagnosis diagnosis) {
    Advice fix = diagnosis.remedy().isEmpty() ? remedy() : diagnosis.advice();
    return new Problem(
        wireName, severity, subject, null, diagnosis.fact(), fix.text(), null, fix.partsToSend());
  }

  /**
   * Creates a problem for each of a driver's diagnoses. The keys of the map identify subjects of
   * the given kind.
   */
  public List<Problem> ofEach(Subject.Kind kind, Map<?, Diagnosis> findings) {
    return findings.entrySet().stream()
        .map(e -> of(Subject.of(kind, e.getKey().toString()), e.getValue()))
        .toList();
  }

  /** Creates a problem with a specific fix, or with the general fix if that is empty. */
  public Problem of(Subject subject, String summary, String specificRemedy) {
    return of(subject, new Diagnosis(summary, specificRemedy));
  }
}
