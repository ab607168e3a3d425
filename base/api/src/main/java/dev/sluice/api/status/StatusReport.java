package dev.sluice.api.status;

import dev.sluice.api.PagedList;
import dev.sluice.api.override.DrainState;
import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.LegacySentences;
import dev.sluice.linux.ObjectNames;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code status}: a snapshot of one director, with its VRRP instances, services,
 * data plane, peers and problems.
 *
 * @param version the version of sluice
 * @param generation a counter that rises with each accepted configuration or runtime override; 0 if
 *     no configuration was accepted yet
 * @param configFile the path of the configuration file; null if the daemon was started without one
 * @param startedAt when the daemon started (ISO-8601, UTC)
 * @param warnings the {@code problems} as sentences, except those in {@code flapping}
 * @param vrrpLoop how late the timers of the VRRP thread run
 * @param signs symptoms that clients are not served, or will not be served, although health checks
 *     pass
 * @param bfdUnmatched the number of dropped packets that belong to no BFD session, by reason
 * @param peers the directors with which connections are shared
 * @param refusal why the newest configuration file is not active, or only partly, in a sentence
 *     that also appears in {@code warnings}; null if it is active
 * @param fileFaults the parts of the active file that the daemon does not run, in sentences that
 *     also appear in {@code warnings}
 * @param overrides the runtime overrides, which take precedence over the file
 * @param announce the addresses that are announced to routers; null if there are none
 * @param sources the DNS names and files from which real servers are discovered
 * @param site this director's site; null if it has none
 * @param editedFiles the configuration files, including the included ones, that were edited and not
 *     reloaded
 * @param kubernetes the Kubernetes cluster whose Services are served; null if there is none
 * @param flapping a sentence for each instance that has recently failed over repeatedly; unlike
 *     {@code warnings}, which end with their cause, these stay for up to 15 minutes
 * @param problems everything that needs an operator, worst first
 * @param revision the number of runs of {@code apply --all} and {@code rollback --all} that the
 *     file includes; 0 if there were none
 * @param blockCount the number of blocked client networks, which are not listed in {@code
 *     overrides}
 * @param ratesLack the directors whose clients are missing from the services' rates, each as a
 *     sentence with the reason
 * @param cluster every director with its state and its clients; null without peers
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record StatusReport(
    String version,
    long pid,
    long generation,
    @Nullable String configFile,
    String startedAt,
    List<VrrpReport> vrrp,
    List<SyncGroup> syncGroups,
    List<Script> scripts,
    List<Service> services,
    Plane plane,
    List<Bfd> bfd,
    List<String> warnings,
    VrrpLoop vrrpLoop,
    List<Symptom> signs,
    Map<String, Long> bfdUnmatched,
    List<Peer> peers,
    @Nullable String refusal,
    List<String> fileFaults,
    List<ServiceOverride> overrides,
    @Nullable AnnounceReport announce,
    List<SourceReport> sources,
    @Nullable SiteReport site,
    List<String> editedFiles,
    List<FloatingReport> floatingAddresses,
    @Nullable KubernetesReport kubernetes,
    List<String> flapping,
    List<Problem> problems,
    long revision,
    int blockCount,
    List<String> ratesLack,
    @Nullable ClusterReport cluster) {

  /** Derives the field {@code warnings} from the problems. */
  public static List<String> warningsOf(List<Problem> all) {
    return sentences(all, false);
  }

  /** Derives the field {@code flapping} from the problems. */
  public static List<String> flappingOf(List<Problem> all) {
    return sentences(all, true);
  }

  private static List<String> sentences(List<Problem> all, boolean flapping) {
    return new PagedList<>(
        all,
        p -> p.is(ProblemCode.INSTANCE_FLAPPING) == flapping ? List.of(p.sentence()) : List.of());
  }

  /**
   * The connection sync with another director.
   *
   * @param taking the inbound direction, in which this director receives the peer's connections
   * @param giving the outbound direction, in which this director sends its connections to the peer
   * @param unknown the number of received connections whose services do not exist on this director
   * @param homeless the number of received connections that did not fit into the connection table
   * @param clashed the number of received full NAT connections whose local address and port were
   *     already in use
   * @param state the peer's version, sync state, drift and problems
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Peer(
      String address,
      Way taking,
      Way giving,
      long unknown,
      long homeless,
      long clashed,
      @Nullable PeerState state) {}

  /**
   * One direction of the connection sync with a peer.
   *
   * @param state {@code in_step} if the receiver is in sync; {@code snapshot} while all connections
   *     are being copied; {@code behind} if the receiver lags or cannot continue some connections;
   *     {@code apart} if the directors are not connected
   * @param reason why the direction is not in sync; empty if it is
   * @param connections the number of connections sent since the daemon started, including
   *     repetitions
   * @param behindMs the age of the newest unconfirmed update, in milliseconds; null if unknown
   * @param withoutRoom the number of live connections that did not fit into the receiver's table
   *     since its last full copy, including repetitions
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Way(
      WayState state,
      String reason,
      long connections,
      @Nullable Double behindMs,
      long withoutRoom) {}

  /**
   * An observation which suggests that clients are not served, with its likely cause and a fix.
   *
   * @param kind {@code unanswered}, {@code unfinished}, {@code refused}, {@code returning}, {@code
   *     behind_router}, {@code address_taken} or {@code no_port}
   * @param vip the virtual address; null if the service matches a firewall mark
   * @param service the service, as {@code 192.0.2.10:80/tcp}; null if all services at the address
   *     are affected
   * @param reals the affected real servers, as {@code 10.0.0.11:80}
   * @param nobody whether all clients of the service are affected
   * @param since when the symptom began (ISO-8601, UTC)
   * @param fact what was observed
   * @param likely the probable cause
   * @param proof a command that confirms the cause
   * @param remedy a command that fixes the cause
   * @param otherwise another possible fix; empty if there is none
   * @param serviceName the service's name; null if it has none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Symptom(
      SymptomKind kind,
      @Nullable String vip,
      @Nullable String service,
      List<String> reals,
      boolean nobody,
      String since,
      String fact,
      String likely,
      String proof,
      String remedy,
      String otherwise,
      @Nullable String serviceName) {
    /** Returns the label of the affected service, or the VIP if all its services are affected. */
    public String subject() {
      return service == null ? String.valueOf(vip) : ObjectNames.label(serviceName, service);
    }
  }

  /**
   * The timer latency of the VRRP thread since its start.
   *
   * @param realTime whether the thread has real-time priority
   * @param timers the number of timers that have run
   * @param lateMedianMicros the median delay of a timer in microseconds, accurate to a factor of
   *     two
   * @param unmatched the number of packets that belong to no instance
   * @param lateRecentMicros the worst delay of the last five minutes
   * @param delay the last long delay and its likely cause, as a sentence; null without one
   * @param memory how much of the daemon is locked in memory; null if that is not known
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record VrrpLoop(
      boolean realTime,
      long timers,
      long lateMedianMicros,
      long lateP99Micros,
      long lateWorstMicros,
      Map<String, Long> unmatched,
      long lateRecentMicros,
      @Nullable String delay,
      @Nullable MemoryProtection memory) {}

  /** A VRRP sync group: instances that change their state together. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record SyncGroup(String name, InstanceState state, List<String> members) {}

  /**
   * A {@code vrrp_script}, or a notify script that has been running for a while.
   *
   * @param result {@code unknown}, {@code good} or {@code bad} for a {@code vrrp_script}; {@code
   *     running} for a notify script
   * @param flaps how often its result changed from good to bad
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Script(String name, ScriptResult result, String evidence, long flaps) {}

  /**
   * A virtual service with its real servers.
   *
   * @param mode the forwarding method: {@code DR}, {@code NAT}, {@code TUN} or {@code FNAT}
   * @param state {@code up}, {@code degraded}, {@code below_quorum} or {@code down}; {@code
   *     never_reached} if the service matches a firewall mark that nothing sets on this director
   * @param sorryServer the fallback server; null if none is configured
   * @param byHand whether ipvsadm created the service, rather than the configuration
   * @param serving whether clients come to this director, and why. They do with {@code master},
   *     {@code held}, {@code local} and {@code by_mark}. With {@code standby} and {@code
   *     elsewhere}, a VRRP instance has the address and is not MASTER. With {@code absent} and
   *     {@code unrouted}, no instance or interface has the address. With {@code withdrawn}, the
   *     address is currently not announced. The value may also be {@code unknown}
   * @param persistence the seconds for which a client stays with its server; 0 if each connection
   *     is scheduled separately
   * @param clientPrefix with persistence, clients whose addresses share this many leading bits are
   *     treated as one
   * @param outPackets the number of packets from the servers; 0 if their replies do not pass
   *     through this director
   * @param drops the number of dropped packets, by the data plane's verdict; null if there are none
   * @param localAddresses the source addresses that the servers see with {@code lb_kind FNAT}; null
   *     if the servers see the clients' addresses
   * @param synProxy whether the SYN proxy currently answers the service's SYNs
   * @param failOpenActive whether {@code fail_open} currently sends clients to servers that are
   *     down
   * @param notForwarded why this director cannot forward the service; null if it can
   * @param name the name from the configuration; null if the service has none
   * @param healthHold why {@code /healthz} does not count the service as healthy: {@code plane},
   *     {@code table}, {@code machine} or {@code quorum}; null if there is no such reason
   * @param clients the rates of served and failed clients on all directors together; null if the
   *     service has had no connection attempt in the last minute
   * @param expectedServers how many servers should pass their checks; null if all should
   * @param idleExpiry the established TCP connections that have expired on this director; null if
   *     there are none, or if the data plane does not count them
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Service(
      String vip,
      int port,
      String protocol,
      String scheduler,
      String mode,
      ServiceCondition state,
      int quorum,
      @Nullable String sorryServer,
      boolean sorryServerActive,
      long connections,
      long inPackets,
      long inBytes,
      List<Real> reals,
      boolean byHand,
      @Nullable Serving serving,
      long persistence,
      int clientPrefix,
      long outPackets,
      long outBytes,
      @Nullable Map<String, Long> drops,
      @Nullable List<String> localAddresses,
      boolean synProxy,
      boolean failOpenActive,
      @Nullable String notForwarded,
      @Nullable String name,
      @Nullable String healthHold,
      @Nullable ClientRates clients,
      @Nullable Integer expectedServers,
      @Nullable IdleExpiry idleExpiry) {

    /**
     * Returns the service's label for messages: {@code web (192.0.2.10:80/tcp)}, or the address
     * alone if it has no name.
     */
    public String label() {
      return ObjectNames.label(name, Addresses.endpoint(vip, port) + "/" + protocol);
    }

    /**
     * Returns whether this director is not MASTER of the service's address, or has withdrawn the
     * route to it.
     */
    public boolean isLeftToPeers() {
      return serving == Serving.STANDBY
          || serving == Serving.ELSEWHERE
          || serving == Serving.WITHDRAWN;
    }

    /**
     * Returns whether the service's clients go to another director, or reach no director at all.
     */
    public boolean clientsStayAway() {
      return isLeftToPeers() || serving == Serving.ABSENT || serving == Serving.UNROUTED;
    }
  }

  /**
   * The established TCP connections of a service that the data plane has forgotten, because they
   * were idle for too long.
   *
   * @param connections their number since the data plane was loaded
   * @param timeoutSeconds the service's idle timeout
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record IdleExpiry(long connections, int timeoutSeconds) {}

  /**
   * A real server (backend) of a service, whether it is up or down.
   *
   * @param weight the effective weight; 0 while the server is down
   * @param state {@code up}, {@code going_down}, {@code down}, {@code going_up}, {@code unchecked},
   *     {@code draining} or {@code maintenance}
   * @param silent whether {@code passive_check} keeps new clients away from the server
   * @param reserve whether the server belongs to another site, and gets no new clients while this
   *     site has enough servers
   * @param name the name from the configuration; null if the server has none
   * @param drain the state of an operator's drain or maintenance; null if there is none
   * @param paused why redispatch or {@code passive_check} keeps new clients away from the server;
   *     null if neither does
   * @param redispatched the number of connections that were moved from this server to others since
   *     the daemon started; null if the service has no redispatch
   * @param weightSource a text that says where the weight comes from: an agent, a header, a script,
   *     a file or an operator; null if it comes from the configuration
   * @param leavesAt for a server that has left the configuration or its list and only finishes its
   *     connections, when they end at the latest (ISO-8601, UTC); otherwise null
   * @param keptServing whether the server has asked for a drain, but keeps its clients because no
   *     other server can take them; null from 0.4.0
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Real(
      String address,
      int port,
      int weight,
      int configuredWeight,
      ServerCondition state,
      int active,
      int inactive,
      long connections,
      long inPackets,
      long inBytes,
      @Nullable Check check,
      List<CheckDetail> checks,
      boolean silent,
      boolean reserve,
      @Nullable String name,
      @Nullable ServerDrain drain,
      @Nullable String paused,
      @Nullable Long redispatched,
      @Nullable String weightSource,
      @Nullable String leavesAt,
      @Nullable Boolean keptServing) {

    /**
     * The reason that is shown while {@code passive_check} keeps new clients away from a server.
     */
    public static final String SILENT = "not answering clients (passive_check)";

    /**
     * Returns why the server is paused, or null if it is not. This also works with a daemon that
     * reports only {@code silent}.
     */
    public @Nullable String pauseReason() {
      return silent ? SILENT : paused;
    }

    /**
     * Returns whether the server has drained itself, through its agent or its {@code
     * weight_header}, and no operator has drained it.
     */
    public boolean drainsItself() {
      return state == ServerCondition.DRAINING && drain == null && weightSource != null;
    }

    /**
     * Returns the director on the same host as this drained server. Returns null if there is none,
     * or if the server is not drained.
     */
    public @Nullable DrainedMachine drainedMachine() {
      return drain == null ? null : drain.machine();
    }

    /** Returns whether an operator has put the server into maintenance, which pauses its checks. */
    public boolean inMaintenance() {
      return drain == null
          ? state == ServerCondition.MAINTENANCE
          : drain.state() == DrainState.MAINTENANCE;
    }

    /** Returns whether a pause is the only reason why the server gets no new clients. */
    public boolean showsPause() {
      return paused != null && drain == null && carriesTraffic();
    }

    /**
     * Returns the state for display. An operator's drain takes precedence, with the prefix "down"
     * if the server is down too.
     */
    public String displayState() {
      if (drain == null) {
        return showsPause() ? "paused" : state.wireName();
      }
      return state == ServerCondition.DOWN
          ? "down, " + drain.state().wireName()
          : drain.state().wireName();
    }

    /**
     * Returns whether a name or an address that a user has typed, with or without a port, refers to
     * this server.
     */
    public boolean isCalled(String typed) {
      return typed.equals(name)
          || typed.equals(address)
          || typed.equals("[" + address + "]")
          || typed.equals(Addresses.endpoint(address, port));
    }

    /**
     * Returns the server's label for messages: {@code web1 (192.0.2.21:80)}, or the address and
     * port alone if it has no name.
     */
    public String label() {
      return ObjectNames.label(name, Addresses.endpoint(address, port));
    }

    /**
     * Returns whether the server's state allows new clients. Its weight or a pause may still keep
     * them away.
     */
    public boolean carriesTraffic() {
      return switch (state) {
        case UP, UNCHECKED, GOING_DOWN -> true;
        default -> false;
      };
    }
  }

  /**
   * The latest health check result of a real server. If the server has several checks, this is the
   * one that determines its state.
   *
   * @param since since when the result has been the same (ISO-8601, UTC); null if the server was
   *     not checked yet
   * @param remedy how to fix a server that the data plane cannot use; otherwise null
   * @param ignored whether the last attempt has failed, but counts as passed; null from 0.4.0
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Check(
      String type,
      boolean up,
      String evidence,
      double durationMs,
      @Nullable String since,
      @Nullable String remedy,
      @Nullable Boolean ignored) {
    /** Returns whether the check passes only because its failures are ignored. */
    public boolean isIgnored() {
      return up && (ignored != null ? ignored : LegacySentences.isIgnoredFailure(evidence));
    }

    /** Creates a result without a remedy. */
    public Check(
        String type, boolean up, String evidence, double durationMs, @Nullable String since) {
      this(type, up, evidence, durationMs, since, null, false);
    }
  }

  /**
   * The details of one health check of a real server.
   *
   * @param target what is checked: an address and port, a web page, or a command
   * @param phase {@code unchecked}, {@code up}, {@code going_down}, {@code down} or {@code
   *     going_up}
   * @param inARow how many consecutive attempts had the same result as the last one
   * @param at the time of the last attempt (ISO-8601, UTC); null if there was none yet
   * @param changes the changes between up and down, newest first
   * @param vipTimeout whether the last attempt of a check with {@code through_vip} has got no
   *     connection; null from 0.4.0
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record CheckDetail(
      String type,
      String target,
      CheckState phase,
      boolean passed,
      String evidence,
      double durationMs,
      @Nullable String at,
      @Nullable String since,
      long runs,
      long failed,
      long inARow,
      double downtimeSeconds,
      List<CheckChange> changes,
      @Nullable Boolean vipTimeout) {
    /**
     * Returns whether this is an agent check, which always passes and says nothing about the
     * server's health.
     */
    public boolean ofAgent() {
      return type.equals("AGENT_CHECK");
    }
  }

  /** A change of a health check between up and down, with the evidence for it. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record CheckChange(String at, boolean up, String evidence) {}

  /**
   * The data plane, which forwards the packets.
   *
   * @param kind "xdp" for the eBPF programs, "ipvs" or "none"
   * @param note why there is no data plane, or what it lacks; null if there is nothing to report
   * @param table the usage of the connection table; null if there is none
   * @param failed whether the data plane fails to forward what it should; the note says why
   * @param localPorts the port usage for each server with {@code lb_kind FNAT}; null if there is no
   *     such server
   * @param reason why this kind of data plane was chosen; null if there is none
   * @param untold the number of packets that lost data or options, or were dropped, so that the
   *     client address which is passed to the server stays correct; null if there is no data plane
   * @param tablePending whether the data plane has yet to get the changes that earlier reports have
   *     shown: it is not loaded, is being enlarged, has refused them, or pauses after a slow update
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Plane(
      PlaneType kind,
      String mode,
      boolean adopted,
      List<Interface> interfaces,
      Map<String, Long> verdicts,
      @Nullable String note,
      @Nullable ConnectionTable table,
      boolean failed,
      @Nullable List<LocalPorts> localPorts,
      @Nullable String reason,
      @Nullable Long untold,
      @Nullable Boolean tablePending) {}

  /**
   * The usage of the source ports from which this director connects to one server with {@code
   * lb_kind FNAT}.
   *
   * @param server the server's address and port
   * @param addresses the local addresses from which the server gets packets
   * @param used the number of ports that the connections of all services use
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record LocalPorts(
      String server, String protocol, List<String> addresses, long used, long ports) {
    /** Returns whether more than 80% of the ports are in use. */
    public boolean scarce() {
      return ports > 0 && 100 * used > 80 * ports;
    }

    /**
     * Returns whether more than 75% of the ports are in use. A warning ends at this lower
     * threshold, so that it does not flap.
     */
    public boolean stillScarce() {
      return ports > 0 && 100 * used > 75 * ports;
    }

    /** Returns the advice on how to get more local ports. */
    public String remedy() {
      return ("another local_address in its virtual_server, or a narrower"
              + " net.ipv4.ip_local_port_range, which now leaves %,d ports per address")
          .formatted(ports / Math.max(1, addresses.size()));
    }
  }

  /**
   * The usage of the connection table, not counting half-open connections.
   *
   * @param places the capacity of the table, in entries
   * @param full whether connections were evicted for newer ones within the last minute
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record ConnectionTable(long entries, long places, boolean full) {
    /** Returns a sentence about what a full table means for clients. */
    public String fact() {
      return ("the connection table is full (%,d of %,d entries used): new connections evict"
              + " closing, short-lived and long idle ones")
          .formatted(entries, places);
    }

    /** Returns the advice on how to enlarge a full table. */
    public String remedy() {
      return "write 'connections %d' into lvs_settings and reload, which doubles the table"
          .formatted(places);
    }
  }

  /**
   * A network interface of the data plane.
   *
   * @param hook the kernel hook at which the data plane is attached; null if it is not attached
   * @param origin how the hook was chosen; null from 0.4.0
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Interface(
      String name, int index, @Nullable String hook, String reason, @Nullable HookOrigin origin) {
    /** Returns whether the hook has this origin. */
    public boolean is(HookOrigin asked) {
      if (origin != null) {
        return origin == asked;
      }
      return asked
          == (LegacySentences.isFallbackHook(reason)
              ? HookOrigin.FALLBACK
              : LegacySentences.isInheritedHook(reason)
                  ? HookOrigin.INHERITED
                  : HookOrigin.PREFERRED);
    }
  }

  /**
   * A BFD session.
   *
   * @param state {@code up}, {@code init}, {@code down} or {@code admin_down}
   * @param neighbour the address of the other end
   * @param since when the session entered this state (ISO-8601, UTC)
   * @param reason why the session is not up; empty if it is up
   * @param txMs the negotiated interval between this director's packets, in milliseconds
   * @param rxMs the interval between the neighbor's packets, in milliseconds; 0 if none was
   *     received
   * @param detectionMs the milliseconds without a packet after which the session fails; 0 if no
   *     packet was received
   * @param flaps how often the session failed after being up; an administrative shutdown does not
   *     count
   * @param counters the counters by name; those of dropped packets begin with {@code dropped_}
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Bfd(
      String name,
      SessionState state,
      String neighbour,
      String since,
      String reason,
      double txMs,
      double rxMs,
      double detectionMs,
      long flaps,
      Map<String, Long> counters) {}
}
