package dev.sluice.sim.scenario;

import dev.sluice.linux.Addresses;

/**
 * A disturbance in a simulation that lasts from one time to another. It is a failure, such as a
 * power cut or a partition, or an operator's action, such as a reload or a drain. The simulator
 * applies it at {@code from} and reverts it at {@code until}; both are nanoseconds since the start
 * of the run.
 *
 * @param director the index of the affected director; for a partition, the last director on the
 *     first side
 * @param detail an argument whose meaning depends on the kind, such as the index of a server
 * @param until the time at which the fault ends, or {@link SimulationTime#NEVER} if it is permanent
 * @param subject the name of an interface or an instance, for the kinds that need one
 */
public record Fault(Kind kind, int director, int detail, long from, long until, String subject) {
  /** The value of {@code detail} with which {@link Kind#BLIND} applies to all servers. */
  public static final int ALL_SERVERS = -1;

  /** The value of {@code detail} for a switchover or a drain with {@code --force}. */
  public static final int FORCED = 1;

  /** The value of {@code detail} with which a {@link Kind#DRAIN} is {@code drain machine}. */
  public static final int MACHINE = 2;

  /**
   * The value of {@code detail} for a {@link Kind#POWER_CUT} after which the state directory is
   * empty.
   */
  public static final int NEW_DISK = 1;

  /**
   * The value of {@code detail} for a {@link Kind#KILL} before which the director hands its clients
   * over.
   */
  public static final int UPGRADE = 1;

  /**
   * The value of {@code detail} for a {@link Kind#KILL} before which the daemon asks the backups to
   * wait.
   */
  public static final int PLANNED_RESTART = 2;

  /** How long before its end the daemon announces a {@link #PLANNED_RESTART}. */
  public static final long ANNOUNCEMENT_NANOS = 250 * SimulationTime.MILLI;

  /**
   * The value of {@code detail} for a {@link Kind#LEFT_OUT} that ends with a manual copy and a
   * reload.
   */
  public static final int BY_HAND = 1;

  /**
   * The value of {@code detail} for a {@link Kind#PROTOCOL_FILTERED} that drops only incoming
   * adverts.
   */
  public static final int INCOMING = 1;

  /**
   * The value of {@code detail} for a {@link Kind#ISOLATION} behind an uplink that several
   * directors share, as on one hypervisor. These directors still reach each other.
   */
  public static final int SHARED_UPLINK = 1;

  /** How long before the kill of an {@link #UPGRADE} the handover command is sent. */
  public static final long HANDOVER_NANOS = 10 * SimulationTime.SECOND;

  /** The name of the script behind a {@link Kind#TRACKER}. */
  public static final String SCRIPT = "simulated";

  /**
   * The value of {@code subject} for a {@link Kind#SERVER_DIES} in which only the server's program
   * ends, so that its host refuses connections.
   */
  private static final String PROGRAM = "program";

  /**
   * The kinds of faults. Each has two messages, for its beginning and its end, in which D stands
   * for the director and X for the detail.
   */
  public enum Kind {
    POWER_CUT("D loses powerX", "D has power again"),
    KILL("the daemon of D is killedX", "the daemon of D starts"),
    STOP("the daemon of D is stopped", "the daemon of D starts"),
    FREEZE("the daemon of D is frozen", "the daemon of D goes on"),
    SLOW_DIRECTOR("the director's thread on D stalls", "the director's thread on D goes on"),
    CABLE("the cable of D is pulled", "the cable of D is back"),
    ISOLATION("the switch blocks the port of D", "the switch opens the port of D"),
    /** The director loses its link to the routers, but still reaches its peers and servers. */
    UPLINK("D is cut off from the routers", "D reaches the routers again"),
    /**
     * A tracker changes the priority of the instance in {@code subject}. A later fault of this kind
     * replaces an earlier one.
     */
    TRACKER("a tracker adds X to a priority of D", "the tracker of D no longer adds X"),
    /**
     * A tracked interface goes down. As with {@link #CABLE}, {@code subject} names the interface.
     */
    TRACKED_LINK("an interface that D tracks goes down", "the interface that D tracks is up"),
    /** Only the directors are separated. Clients and servers reach both sides. */
    PARTITION("the directors up to D are cut off from the others", "the partition after D heals"),
    /** The directors are separated, and each side keeps one of the clients' two gateways. */
    SPLIT("the network splits after D", "the split after D heals"),
    /**
     * VRRP and BFD are dropped between the two sides. The UDP copies of adverts are lost too, as if
     * connection sync used another network.
     */
    ADVERTS_FILTERED("a filter after D drops VRRP and BFD", "the filter for VRRP after D is gone"),
    /**
     * A firewall drops VRRP. The UDP copies of adverts still arrive, so this fault must not cause a
     * failure. The detail is 0 or {@link #INCOMING}.
     */
    PROTOCOL_FILTERED("a firewall on D drops IP protocol 112X", "D lets IP protocol 112 pass"),
    SYNC_FILTERED("a filter after D drops connection sync", "the filter for sync after D is gone"),
    /** Packets are lost in one direction. The detail is the index of the receiving director. */
    ONE_WAY("packets from D to X are lost", "packets from D reach X again"),
    RELOAD("D reloads its unchanged file", "D reloads it again"),
    RENAME("a reload renames the instances of D", "a reload gives D its old names"),
    /**
     * The detail is the index of the server. With {@link ClusterLayout.Option#DISCOVERY}, the
     * server is removed without a reload.
     */
    SERVER_REMOVED("SOURCE takes X from D", "SOURCE gives X back to D"),
    SERVICE_ADDED("a reload gives D another service", "a reload takes that service from D"),
    PRIORITY_RAISED("a reload gives D the highest priority", "a reload lowers D's priority"),
    /**
     * A rollout skips this director. The others get a new file that differs only in its revision.
     * See also {@link #BY_HAND}.
     */
    LEFT_OUT("a rollout leaves out D", "D gets the newest fileX"),
    HOOKS_REFUSED("the plane of D attaches nowhere", "the plane of D can attach"),
    TABLES_REFUSED("the kernel of D refuses tables", "the kernel of D takes tables"),
    PLANE_REFUSED("the kernel of D loads no plane", "the kernel of D loads planes"),
    /** IP forwarding is off, which breaks NAT and full NAT. */
    FORWARDING_OFF("IP forwarding is off on D", "IP forwarding is on on D"),
    /** The switch passes the director's own packets, but none that it forwards. */
    SOURCE_FILTER("the switch drops what D forwards", "the switch passes what D forwards"),
    /** Handshakes that never complete reach the director, whatever the clients do. */
    SYN_FLOOD("forged SYNs reach D", "the flood at D ends"),
    DISK_FULL("the disk of D is full", "the disk of D has room"),
    /** The detail is the index of the server. */
    SERVER_DIES("X dies", "X is back"),
    /**
     * The director cannot reach a server. The detail is the index of the server, or {@link
     * #ALL_SERVERS}.
     */
    BLIND("D no longer reaches X", "D reaches X again"),
    /**
     * A server is drained in the first service, on every director or as a shared change. The detail
     * is the index of the server.
     */
    DRAIN_SERVER("X is drained", "X is undrained"),
    /** Like {@link #DRAIN_SERVER}, but with {@code maintenance}. */
    MAINTAIN_SERVER("X goes into maintenance", "X is undrained"),
    /** This command and the next name no service, and so apply to all services. */
    DRAIN_ADDRESS("X is drained in all services", "X is undrained in all services"),
    MAINTAIN_ADDRESS("X goes into maintenance in all services", "X is undrained in all services"),
    REMOVE_REAL("remove real X", "add real X"),
    WEIGHT_ZERO("X gets weight 0", "reset real X"),
    /** This command and the next two are sent only once, whatever the response. */
    DRAIN_KEEPING("on D: drain real X --keep 1", "X is undrained"),
    LOCAL_DRAIN("on D: drain real X --local", "X is undrained"),
    LOCAL_UNDRAIN("on D: undrain real X --local", "X is left as it is on D"),
    CLIENTS_LEAVE("name servers send new clients elsewhere", "new clients come again"),
    /** The server fails its checks but keeps serving. The detail is the index of the server. */
    SERVER_SHUTS_DOWN("X fails its checks", "X passes its checks"),
    /** The detail is the step in seconds. */
    CLOCK_STEP("the wall clock of D jumps by X s", "the wall clock of D jumps back"),
    SHARING_OFF("a reload takes share_changes from D", "a reload gives share_changes back to D"),
    /**
     * For this kind and the next two, the detail is the index of a server of {@link
     * ClusterLayout#MANAGED}.
     */
    SHARED_DRAIN("on D: drain real X", "on D: undrain real X"),
    WEIGHT_SET("on D: set a weight of X", "on D: reset real X"),
    SERVER_TAKEN_OUT("on D: remove real X", "on D: add real X"),
    SWITCHOVER("on D: switchoverX", "on D: switchover --backX"),
    DRAIN("on D: drain directorX", "on D: undrain directorX"),
    /** The site of the affected director is drained. */
    DRAIN_SITE("on D: drain siteX", "on D: undrain siteX"),
    API_LOST("D loses the API server", "D reaches the API server"),
    BLOCK_REMOVED(
        "a reload takes the block kubernetes from D", "a reload gives D the block kubernetes"),
    FLOATING_BLOCK_REMOVED(
        "a reload takes the block floating_address from D",
        "a reload gives D the block floating_address"),
    ROUTE_CHANGED("a reload changes the route of D", "a reload gives D its old route"),
    SYNC_SLOW("D takes seconds to enter its peers' connections", "D enters connections at once"),
    NO_ROOM("D has no room for its peers' connections", "D has room for its peers' connections"),
    CHECKS_HANG("the check thread of D hangs", "the check thread of D goes on"),
    /** The kernel refuses a route of each instance that is MASTER. No client needs that route. */
    ROUTE_REFUSED("the kernel of D refuses a route", "the kernel of D takes that route");

    private final String begins;
    private final String ends;

    Kind(String begins, String ends) {
      this.begins = begins;
      this.ends = ends;
    }

    /** Returns whether this is an operator's command that moves VIPs. */
    public boolean isHandover() {
      return this == SWITCHOVER || this == DRAIN || this == DRAIN_SITE;
    }

    /** Returns whether this is a runtime override that the directors share. */
    public boolean isChange() {
      return this == SHARED_DRAIN || this == WEIGHT_SET || this == SERVER_TAKEN_OUT;
    }

    /**
     * Returns whether an operator drains a server that clients use, or puts it into maintenance.
     */
    public boolean drainsServer() {
      return this == DRAIN_SERVER
          || this == MAINTAIN_SERVER
          || this == DRAIN_ADDRESS
          || this == MAINTAIN_ADDRESS;
    }

    /** Returns whether a new daemon starts when the fault ends. */
    public boolean restarts() {
      return this == POWER_CUT || this == KILL || this == STOP;
    }

    /** Returns whether the director can reach nothing during the fault. */
    public boolean cutsOff() {
      return this == CABLE || this == ISOLATION;
    }
  }

  /**
   * Creates a fault whose subject, if the kind needs one, is the matching interface of the
   * generated configurations.
   */
  public Fault(Kind kind, int director, int detail, long from, long until) {
    this(
        kind,
        director,
        detail,
        from,
        until,
        switch (kind) {
          case CABLE -> ScenarioConfigGenerator.DEVICE;
          case TRACKED_LINK -> ScenarioConfigGenerator.TRACKED;
          default -> "";
        });
  }

  /** Returns a copy with another end time. */
  public Fault until(long end) {
    return new Fault(kind, director, detail, from, end, subject);
  }

  /**
   * Returns a fault without a detail, with its times in seconds. An infinite {@code until} makes it
   * permanent.
   */
  public static Fault of(Kind kind, int director, double from, double until) {
    return of(kind, director, 0, from, until);
  }

  /** Returns a fault with a detail, with its times in seconds. */
  public static Fault of(Kind kind, int director, int detail, double from, double until) {
    return new Fault(kind, director, detail, Math.round(from * 1e9), Math.round(until * 1e9));
  }

  /** Returns whether the fault is active at some time from {@code begin} to {@code end}. */
  public boolean overlaps(long begin, long end) {
    return from <= end && until > begin;
  }

  public boolean is(Kind wanted, int of) {
    return kind == wanted && director == of;
  }

  /**
   * Returns whether the director learns of this change through discovery (DNS or a list of servers)
   * instead of a reload.
   */
  public boolean isDiscovered(ClusterLayout layout) {
    return kind == Kind.SERVER_REMOVED && layout.has(ClusterLayout.Option.DISCOVERY);
  }

  /**
   * Returns a copy of a {@link Kind#SERVER_DIES} in which only the server's program ends, so that
   * connections are refused. Other faults are returned unchanged.
   */
  public Fault refusing() {
    return kind == Kind.SERVER_DIES
        ? new Fault(kind, director, detail, from, until, PROGRAM)
        : this;
  }

  public boolean refuses() {
    return kind == Kind.SERVER_DIES && subject.equals(PROGRAM);
  }

  /**
   * Returns whether the cluster must behave as if this fault did not exist. Such a fault is hidden
   * from the invariant checks, so that it cannot excuse a failure.
   */
  public boolean mustNotMatter() {
    return kind == Kind.PROTOCOL_FILTERED;
  }

  public boolean isUpgrade() {
    return kind == Kind.KILL && detail == UPGRADE;
  }

  public boolean isPlannedRestart() {
    return kind == Kind.KILL && detail == PLANNED_RESTART;
  }

  /** Returns whether this fault erases the director's state directory. */
  public boolean losesDisk() {
    return kind == Kind.POWER_CUT && detail == NEW_DISK;
  }

  /** Returns whether this fault drops packets of connection sync from one director to the other. */
  public boolean dropsSync(int sender, int receiver) {
    return kind != Kind.ADVERTS_FILTERED && drops(sender, receiver);
  }

  /** Returns whether this fault drops VRRP adverts from one director to the other. */
  public boolean dropsAdverts(int sender, int receiver) {
    return kind != Kind.SYNC_FILTERED && drops(sender, receiver);
  }

  /**
   * Returns whether this fault drops only the VRRP packets from one director to the other, and lets
   * their UDP copies pass.
   */
  public boolean filtersProtocol(int sender, int receiver) {
    return kind == Kind.PROTOCOL_FILTERED
        && (director == receiver || (director == sender && detail != INCOMING));
  }

  private boolean drops(int sender, int receiver) {
    return switch (kind) {
      case CABLE, ISOLATION -> director == sender || director == receiver;
      case PARTITION, SPLIT, ADVERTS_FILTERED, SYNC_FILTERED ->
          sender <= director != receiver <= director;
      case ONE_WAY -> director == sender && detail == receiver;
      default -> false;
    };
  }

  /**
   * Returns whether this fault keeps the director {@code of} from reaching a server, while clients
   * can still reach that director.
   */
  public boolean makesUnreachable(int server, int of) {
    return (kind == Kind.SERVER_DIES && detail == server)
        || (is(Kind.BLIND, of) && (detail == server || detail == ALL_SERVERS));
  }

  /**
   * Returns whether this fault makes the health checks of a server fail on the director {@code of}.
   */
  public boolean failsChecks(int server, int of) {
    return makesUnreachable(server, of)
        || (kind == Kind.SERVER_SHUTS_DOWN && detail == server)
        || (kind.cutsOff() && director == of);
  }

  /** Returns the log message for the beginning or the end of this fault. */
  public String text(boolean begins, ClusterLayout layout) {
    String x =
        switch (kind) {
          case ONE_WAY -> ClusterLayout.name(detail);
          case PROTOCOL_FILTERED -> detail == INCOMING ? " that comes in" : "";
          case LEFT_OUT -> detail == BY_HAND ? " by hand" : "";
          case KILL ->
              isUpgrade() ? " for an upgrade" : isPlannedRestart() ? " for a planned restart" : "";
          case POWER_CUT -> losesDisk() ? " and its disk" : "";
          case SHARED_DRAIN, WEIGHT_SET, SERVER_TAKEN_OUT ->
              ClusterLayout.managed(layout.servers().get(detail));
          case SERVER_REMOVED,
              SERVER_DIES,
              BLIND,
              DRAIN_SERVER,
              MAINTAIN_SERVER,
              DRAIN_ADDRESS,
              MAINTAIN_ADDRESS,
              REMOVE_REAL,
              WEIGHT_ZERO,
              DRAIN_KEEPING,
              LOCAL_DRAIN,
              LOCAL_UNDRAIN,
              SERVER_SHUTS_DOWN ->
              detail == ALL_SERVERS ? "its servers" : Addresses.text(layout.servers().get(detail));
          case SWITCHOVER, DRAIN, DRAIN_SITE ->
              detail == FORCED ? " --force" : detail == MACHINE ? ", and its server" : "";
          default -> String.valueOf(detail);
        };
    return (begins ? kind.begins : kind.ends)
        .replaceAll("\\bD\\b", ClusterLayout.name(director))
        .replace("X", refuses() ? "the program on " + x : x)
        .replace("SOURCE", isDiscovered(layout) ? "discovery" : "a reload");
  }
}
