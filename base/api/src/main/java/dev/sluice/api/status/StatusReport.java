package dev.sluice.api.status;

import dev.sluice.api.PagedList;
import dev.sluice.api.override.DrainedMachine;
import dev.sluice.api.override.ServerDrain;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code status}: the whole daemon at one moment.
 *
 * @param version of sluice
 * @param generation counts accepted configurations, from 1; 0: none yet
 * @param configFile null: started without a file
 * @param startedAt ISO-8601, UTC
 * @param warnings the {@code problems} as sentences, except those in {@code flapping}
 * @param vrrpLoop how late the timers of the VRRP thread run
 * @param signs symptoms that clients are not served, or will not be served, although checks pass
 * @param bfdUnmatched packets of no BFD session, by why they were dropped
 * @param peers directors that connections are shared with
 * @param refusal why the newest configuration file is not, or not wholly, active, in a sentence
 *     that {@code warnings} have, too; null: it is
 * @param fileFaults what the active file has and the daemon does not run, in sentences that {@code
 *     warnings} have, too
 * @param overrides what was changed while the daemon ran, and overrides the file
 * @param announce the addresses that are announced to routers; null: there are none
 * @param sources the names in DNS and the files that real servers come from
 * @param site of this director; null: it has none
 * @param editedFiles the configuration file and its includes, as far as they were edited and not
 *     reloaded
 * @param kubernetes the cluster whose Services are served; null: there is none
 * @param flapping a sentence for each instance that has failed over repeatedly of late; unlike
 *     {@code warnings}, which end with their cause, these stay for up to 15 minutes
 * @param problems all that needs an operator, worst first
 * @param revision counts the runs of {@code apply --all} and {@code rollback --all} that the file
 *     has; 0: none
 * @param blockCount how many blocks of clients there are; they are not among the {@code overrides}
 * @param ratesLack the directors whose clients are missing from the services' rates, each as a
 *     sentence with the reason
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
    List<String> ratesLack) {
  public StatusReport {
    // A daemon may be older than the command.
    signs = signs == null ? List.of() : signs;
    bfdUnmatched = bfdUnmatched == null ? Map.of() : bfdUnmatched;
    peers = peers == null ? List.of() : peers;
    fileFaults = fileFaults == null ? List.of() : fileFaults;
    overrides = overrides == null ? List.of() : overrides;
    sources = sources == null ? List.of() : sources;
    editedFiles = editedFiles == null ? List.of() : editedFiles;
    floatingAddresses = floatingAddresses == null ? List.of() : floatingAddresses;
    flapping = flapping == null ? List.of() : flapping;
    ratesLack = ratesLack == null ? List.of() : ratesLack;
    problems = problems == null ? ofOlderVersion(warnings, flapping) : problems;
  }

  private static List<Problem> ofOlderVersion(
      @Nullable List<String> warnings, List<String> flapping) {
    return Stream.of(warnings, flapping)
        .filter(Objects::nonNull)
        .flatMap(List::stream)
        .map(Problem::ofOlderVersion)
        .toList();
  }

  /** The field {@code warnings} of a report with these problems. */
  public static List<String> warningsOf(List<Problem> all) {
    return sentences(all, false);
  }

  /** Its field {@code flapping}. */
  public static List<String> flappingOf(List<Problem> all) {
    return sentences(all, true);
  }

  private static List<String> sentences(List<Problem> all, boolean flapping) {
    return new PagedList<>(
        all,
        p -> p.is(ProblemCode.INSTANCE_FLAPPING) == flapping ? List.of(p.sentence()) : List.of());
  }

  /**
   * Another director of {@code connection_sync}.
   *
   * @param taking the sync of its connections to this director
   * @param giving the sync of this director's connections to it
   * @param unknown connections that it sent and whose services are not here
   * @param homeless connections that it sent and that did not fit into the table
   * @param clashed full NAT connections that it sent, whose local address and port were in use here
   * @param state its version, sync state, drift and Trouble; null: the daemon is older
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
   * One direction.
   *
   * @param state {@code in_step}, {@code snapshot}: all connections are on their way, {@code
   *     behind}: the receiver lags or cannot continue some connections, {@code apart}
   * @param reason why it is not in sync; empty: it is
   * @param connections sent since the daemon began, repetitions included
   * @param behindMs age of the newest update that was not confirmed; null: not known
   * @param withoutRoom live connections that have found no room at the receiver since its last full
   *     copy, repetitions included
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Way(
      WayState state,
      String reason,
      long connections,
      @Nullable Double behindMs,
      long withoutRoom) {}

  /**
   * A sign that clients are not served.
   *
   * @param kind {@code unanswered}, {@code unfinished}, {@code refused}, {@code returning}, {@code
   *     behind_router}, {@code address_taken}, {@code no_port}
   * @param vip the virtual address; null: the service is of a firewall mark
   * @param service as {@code 192.0.2.10:80/tcp}; null: of every service at the address
   * @param reals those that it concerns, as {@code 10.0.0.11:80}
   * @param nobody whether it concerns all clients of the service
   * @param since ISO-8601, UTC
   * @param fact what was seen
   * @param likely what it probably comes from
   * @param proof the command that shows it
   * @param remedy the command that fixes it
   * @param otherwise what else may fix it; empty: nothing
   * @param serviceName null: the service has none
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
    /** The service with its name, or else the address. */
    public String subject() {
      return service == null ? String.valueOf(vip) : ObjectNames.label(serviceName, service);
    }

    public Symptom {
      // A daemon may be older than the command.
      otherwise = otherwise == null ? "" : otherwise;
    }
  }

  /**
   * The VRRP thread since its start.
   *
   * @param realTime whether the thread has real-time priority
   * @param timers that ran
   * @param lateMedianMicros how late, in microseconds, to a factor of two
   * @param unmatched packets that no instance could be found for
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record VrrpLoop(
      boolean realTime,
      long timers,
      long lateMedianMicros,
      long lateP99Micros,
      long lateWorstMicros,
      Map<String, Long> unmatched) {}

  /** A sync group. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record SyncGroup(String name, InstanceState state, List<String> members) {}

  /**
   * A {@code vrrp_script}, or a notify script that has been running for a while.
   *
   * @param result {@code unknown}, {@code good} or {@code bad}; {@code running}: a notify script
   * @param flaps how often its result changed from good to bad
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Script(String name, ScriptResult result, String evidence, long flaps) {}

  /**
   * A virtual service.
   *
   * @param mode {@code DR}, {@code NAT}, {@code TUN}, {@code FNAT}
   * @param state {@code up}, {@code degraded}, {@code below_quorum}, {@code down}; {@code
   *     never_reached}: by a firewall mark that nothing makes here
   * @param sorryServer null: none configured
   * @param byHand made by ipvsadm, not by the configuration
   * @param serving whether clients come to this director, and why: {@code master}, {@code held},
   *     {@code local}, {@code by_mark}; {@code standby}, {@code elsewhere}: an instance has the
   *     address and is not MASTER; {@code absent}, {@code unrouted}: nobody has it here; {@code
   *     withdrawn}: it is not announced at present; {@code unknown}; null: an older daemon does not
   *     say
   * @param persistence seconds for which a client stays with its server; 0: each connection is
   *     scheduled
   * @param clientPrefix with persistence: clients whose addresses share this many leading bits are
   *     treated as one
   * @param outPackets of the servers; 0 where their answers do not pass this director
   * @param drops packets that were dropped, by the plane's verdict; null: none, or an older daemon
   *     does not count them
   * @param localAddresses of this machine, that its servers see with {@code lb_kind FNAT}; null:
   *     they see the clients'
   * @param synProxy whether its SYN proxy answers SYNs now
   * @param failOpenActive whether {@code fail_open} sends clients to servers that are down now
   * @param notForwarded why this director cannot forward it; null: it can, or the daemon is older
   * @param name from the configuration; null: it has none
   * @param healthHold what keeps {@code /healthz} from counting it: {@code plane}, {@code table},
   *     {@code machine}, {@code quorum}; null: nothing does, or the daemon is older
   * @param clients what its clients get, on all directors together; null: it has had no connection
   *     attempt in the last minute, or the daemon is older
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
      @Nullable ClientRates clients) {

    /** {@code web (192.0.2.10:80/tcp)}, or the address alone. */
    public String label() {
      return ObjectNames.label(name, Addresses.endpoint(vip, port) + "/" + protocol);
    }

    /** Whether this director is not MASTER of its address, or has withdrawn the route to it. */
    public boolean isLeftToPeers() {
      return serving == Serving.STANDBY
          || serving == Serving.ELSEWHERE
          || serving == Serving.WITHDRAWN;
    }

    /** Whether its clients go to another director, or to none. */
    public boolean clientsStayAway() {
      return isLeftToPeers() || serving == Serving.ABSENT || serving == Serving.UNROUTED;
    }
  }

  /**
   * A real server, also a dead one.
   *
   * @param weight in effect now; 0 while it is down
   * @param state {@code up}, {@code going_down}, {@code down}, {@code going_up}, {@code unchecked}
   * @param silent {@code passive_check} keeps new clients from it
   * @param reserve it is another site's, and gets no new clients while this one has enough servers
   * @param name from the configuration; null: it has none
   * @param drain null: no operator has taken it out
   * @param paused why redispatch or {@code passive_check} keeps new clients from it; null: neither
   *     does
   * @param redispatched connections that were moved from it to other servers since the daemon
   *     started; null: the service has no redispatch
   * @param weightSource where its weight comes from, in words: an agent, a header, a script, a file
   *     or an operator; null: from the configuration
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
      @Nullable String weightSource) {

    /** The reason of a pause by {@code passive_check}. */
    public static final String SILENT = "not answering clients (passive_check)";

    /** Why it is paused, also from a daemon that reports only {@code silent}; null: it is not. */
    public @Nullable String pauseReason() {
      return silent ? SILENT : paused;
    }

    /** Whether its agent or its {@code weight_header} has drained it, and no operator has. */
    public boolean drainsItself() {
      return state == ServerCondition.DRAINING && drain == null && weightSource != null;
    }

    /** The director that this server is; null if it is none, or is not drained. */
    public @Nullable DrainedMachine drainedMachine() {
      return drain == null ? null : drain.machine();
    }

    /** Whether a pause is all that keeps new clients from it. */
    public boolean showsPause() {
      return paused != null && drain == null && carriesTraffic();
    }

    /** Its state for people: that of an operator's drain, and whether it is down besides. */
    public String shownState() {
      if (drain == null) {
        return showsPause() ? "paused" : state.word();
      }
      return state == ServerCondition.DOWN ? "down, " + drain.state().word() : drain.state().word();
    }

    /** Whether a typed name or address, with or without its port, means this server. */
    public boolean isCalled(String typed) {
      return typed.equals(name)
          || typed.equals(address)
          || typed.equals("[" + address + "]")
          || typed.equals(Addresses.endpoint(address, port));
    }

    /** {@code web1 (192.0.2.21:80)}, or address and port alone. */
    public String label() {
      return ObjectNames.label(name, Addresses.endpoint(address, port));
    }

    /** Whether new clients come to it, as far as its state decides that. */
    public boolean carriesTraffic() {
      return switch (state) {
        case UP, UNCHECKED, GOING_DOWN -> true;
        default -> false;
      };
    }
  }

  /**
   * The newest result of a real server's checks; of several, the one that decides.
   *
   * @param since ISO-8601, UTC: same verdict since; null: not checked yet
   * @param remedy for a server that the plane cannot use; else null
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Check(
      String type,
      boolean up,
      String evidence,
      double durationMs,
      @Nullable String since,
      @Nullable String remedy) {
    /** Without a remedy. */
    public Check(
        String type, boolean up, String evidence, double durationMs, @Nullable String since) {
      this(type, up, evidence, durationMs, since, null);
    }
  }

  /**
   * One check of a real server with all that is known of it.
   *
   * @param target what is asked: an address and port, a page, a command
   * @param phase {@code unchecked}, {@code up}, {@code going_down}, {@code down}, {@code going_up}
   * @param inARow how many tries in a row ended as the last one
   * @param at ISO-8601, UTC: the last try; null: none yet
   * @param changes verdicts, newest first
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
      List<CheckChange> changes) {
    /** Whether it asks an agent: it always passes, and says nothing about the server's health. */
    public boolean ofAgent() {
      return type.equals("AGENT_CHECK");
    }
  }

  /** A check's verdict, and what decided it. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record CheckChange(String at, boolean up, String evidence) {}

  /**
   * The forwarding plane.
   *
   * @param kind "xdp", "ipvs" or "none"
   * @param note why there is none, or what it lacks; null: nothing to say
   * @param table of connections; null: there is none, or the daemon is older
   * @param failed whether it does not forward what it should: the note says why
   * @param localPorts of each server with {@code lb_kind FNAT}; null: there is none
   * @param reason why it is of this kind; null: there is none, or the daemon is older
   * @param untold packets that lost data or options, or were dropped, to keep the client's address
   *     true; null: there is no plane, or the daemon is older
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
      @Nullable Long untold) {}

  /**
   * The ports at which a server with {@code lb_kind FNAT} sees its clients.
   *
   * @param server address and port
   * @param addresses of this machine, from which it gets packets
   * @param used by connections of all services
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record LocalPorts(
      String server, String protocol, List<String> addresses, long used, long ports) {
    /** Whether they run short. */
    public boolean scarce() {
      return ports > 0 && 100 * used > 80 * ports;
    }

    /** The same of a server whose ports did. */
    public boolean stillScarce() {
      return ports > 0 && 100 * used > 75 * ports;
    }

    /** The remedy. */
    public String remedy() {
      return ("another local_address in its virtual_server, or a narrower"
              + " net.ipv4.ip_local_port_range, which now leaves %,d ports per address")
          .formatted(ports / Math.max(1, addresses.size()));
    }
  }

  /**
   * How full the table of connections is, without half-open ones.
   *
   * @param full whether connections were evicted for newer ones within the last minute
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record ConnectionTable(long entries, long places, boolean full) {
    /** The consequence for clients when the table is full. */
    public String fact() {
      return ("the connection table is full (%,d of %,d entries used): new connections evict"
              + " closing, short-lived and long idle ones")
          .formatted(entries, places);
    }

    /** The remedy for a full table. */
    public String remedy() {
      return "write 'connections %d' into lvs_settings and reload, which doubles the table"
          .formatted(places);
    }
  }

  /** A network interface of the plane; {@code hook} null: not attached. */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Interface(String name, int index, @Nullable String hook, String reason) {}

  /**
   * A BFD session.
   *
   * @param state {@code up}, {@code init}, {@code down}, {@code admin_down}
   * @param neighbour the address of the other end
   * @param since of the state; ISO-8601, UTC
   * @param reason why it is not up; empty: it is
   * @param txMs milliseconds between our packets, as negotiated
   * @param rxMs milliseconds between the neighbour's packets; 0: none was received
   * @param detectionMs the session fails after this long without a packet; 0: no packet was
   *     received
   * @param flaps how often it was up and failed; an administrative shutdown does not count
   * @param counters by name; those of dropped packets begin with {@code dropped_}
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
