package dev.sluice.sim.story;

import dev.sluice.linux.Addresses;

/**
 * Something that is the case for a while.
 *
 * @param director whom it befalls; of a partition, the last director on the first side
 * @param detail as its kind says
 * @param until {@link Time#NEVER}: for good
 * @param subject an interface or an instance, as its kind says
 */
public record Fault(Kind kind, int director, int detail, long from, long until, String subject) {
  /** The detail of {@link Kind#BLIND} for all servers. */
  public static final int ALL_SERVERS = -1;

  /** The detail of an order with {@code --force}. */
  public static final int FORCED = 1;

  /** The detail of a {@link Kind#POWER_CUT} after which the state directory is empty. */
  public static final int NEW_DISK = 1;

  /** The detail of a {@link Kind#KILL} before which the director hands its clients over. */
  public static final int UPGRADE = 1;

  /** The detail of a {@link Kind#LEFT_OUT} that ends with a copy and a reload. */
  public static final int BY_HAND = 1;

  /** The detail of a {@link Kind#PROTOCOL_FILTERED} that lets the director's own adverts leave. */
  public static final int INCOMING = 1;

  /** How long before the kill of an {@link #UPGRADE} that handover is ordered. */
  public static final long HANDOVER_NANOS = 10 * Time.SECOND;

  /** The name of the script behind a {@link Kind#TRACKER}. */
  public static final String SCRIPT = "simulated";

  /** The subject of a {@link Kind#SERVER_DIES} whose machine goes on, and refuses connections. */
  private static final String PROGRAM = "program";

  /** What happens. In the words, D is the director and X the detail. */
  public enum Kind {
    POWER_CUT("D loses powerX", "D has power again"),
    KILL("the daemon of D is killedX", "the daemon of D starts"),
    STOP("the daemon of D is stopped", "the daemon of D starts"),
    FREEZE("the daemon of D is frozen", "the daemon of D goes on"),
    SLOW_DIRECTOR("the director's thread on D stalls", "the director's thread on D goes on"),
    CABLE("the cable of D is pulled", "the cable of D is back"),
    ISOLATION("the switch blocks the port of D", "the switch opens the port of D"),
    /** It still reaches its peers and servers. */
    UPLINK("D is cut off from the routers", "D reaches the routers again"),
    /** The subject is the instance; a later one replaces an earlier one. */
    TRACKER("a tracker adds X to a priority of D", "the tracker of D no longer adds X"),
    /** The subject is the interface, as with {@link #CABLE}. */
    TRACKED_LINK("an interface that D tracks goes down", "the interface that D tracks is up"),
    /** Clients and servers reach both sides. */
    PARTITION("the directors up to D are cut off from the others", "the partition after D heals"),
    /** Each side keeps one of the clients' two gateways. */
    SPLIT("the network splits after D", "the split after D heals"),
    /** The copies of adverts are lost, too, as if connection sync used another network. */
    ADVERTS_FILTERED("a filter after D drops VRRP and BFD", "the filter for VRRP after D is gone"),
    /**
     * Adverts that have copies still arrive, so it excuses nothing. The detail is 0 or {@link
     * #INCOMING}.
     */
    PROTOCOL_FILTERED("a firewall on D drops IP protocol 112X", "D lets IP protocol 112 pass"),
    SYNC_FILTERED("a filter after D drops connection sync", "the filter for sync after D is gone"),
    /** The detail is the other director. */
    ONE_WAY("packets from D to X are lost", "packets from D reach X again"),
    RELOAD("D reloads its unchanged file", "D reloads it again"),
    RENAME("a reload renames the instances of D", "a reload gives D its old names"),
    /** The detail is the server. With {@link Layout.Option#DISCOVERY} no file is read. */
    SERVER_REMOVED("a reload takes X from D", "a reload gives X back to D"),
    SERVICE_ADDED("a reload gives D another service", "a reload takes that service from D"),
    PRIORITY_RAISED("a reload gives D the highest priority", "a reload lowers D's priority"),
    /** The others get a change that only its revision shows. See {@link #BY_HAND}. */
    LEFT_OUT("a rollout leaves out D", "D gets the newest fileX"),
    HOOKS_REFUSED("the plane of D attaches nowhere", "the plane of D can attach"),
    TABLES_REFUSED("the kernel of D refuses tables", "the kernel of D takes tables"),
    PLANE_REFUSED("the kernel of D loads no plane", "the kernel of D loads planes"),
    /** NAT and full NAT need it. */
    FORWARDING_OFF("IP forwarding is off on D", "IP forwarding is on on D"),
    DISK_FULL("the disk of D is full", "the disk of D has room"),
    /** The detail is the server. */
    SERVER_DIES("X dies", "X is back"),
    /** The detail is the server, or {@link #ALL_SERVERS}. */
    BLIND("D no longer reaches X", "D reaches X again"),
    /** In the first service, on every director or as a shared change; the detail is the server. */
    DRAIN_SERVER("X is drained", "X is undrained"),
    /** The same with {@code maintenance}. */
    MAINTAIN_SERVER("X goes into maintenance", "X is undrained"),
    /** These two name no service, and so apply to all. */
    DRAIN_ADDRESS("X is drained in all services", "X is undrained in all services"),
    MAINTAIN_ADDRESS("X goes into maintenance in all services", "X is undrained in all services"),
    REMOVE_REAL("remove real X", "add real X"),
    WEIGHT_ZERO("X gets weight 0", "reset real X"),
    /** These three are typed once, whatever the answer. */
    DRAIN_KEEPING("on D: drain real X --keep 1", "X is undrained"),
    LOCAL_DRAIN("on D: drain real X --local", "X is undrained"),
    LOCAL_UNDRAIN("on D: undrain real X --local", "X is left as it is on D"),
    CLIENTS_LEAVE("name servers send new clients elsewhere", "new clients come again"),
    /** It goes on serving; the detail is the server. */
    SERVER_SHUTS_DOWN("X fails its checks", "X passes its checks"),
    /** The detail is the step in seconds. */
    CLOCK_STEP("the wall clock of D jumps by X s", "the wall clock of D jumps back"),
    SHARING_OFF("a reload takes share_changes from D", "a reload gives share_changes back to D"),
    /** The detail of these three is a server of {@link Layout#MANAGED}. */
    SHARED_DRAIN("on D: drain real X", "on D: undrain real X"),
    WEIGHT_SET("on D: set a weight of X", "on D: reset real X"),
    SERVER_TAKEN_OUT("on D: remove real X", "on D: add real X"),
    SWITCHOVER("on D: switchoverX", "on D: switchover --backX"),
    DRAIN("on D: drain directorX", "on D: undrain directorX"),
    /** Of that director's site. */
    DRAIN_SITE("on D: drain siteX", "on D: undrain siteX"),
    API_LOST("D loses the API server", "D reaches the API server"),
    BLOCK_REMOVED(
        "a reload takes the block kubernetes from D", "a reload gives D the block kubernetes"),
    SYNC_SLOW("D takes seconds to enter its peers' connections", "D enters connections at once"),
    NO_ROOM("D has no room for its peers' connections", "D has room for its peers' connections");

    private final String begins;
    private final String ends;

    Kind(String begins, String ends) {
      this.begins = begins;
      this.ends = ends;
    }

    /** Whether it is an operator's order. */
    public boolean isOrder() {
      return this == SWITCHOVER || this == DRAIN || this == DRAIN_SITE;
    }

    /** Whether it is a runtime override. */
    public boolean isChange() {
      return this == SHARED_DRAIN || this == WEIGHT_SET || this == SERVER_TAKEN_OUT;
    }

    /** Whether an operator keeps new clients from a server that has some. */
    public boolean drainsServer() {
      return this == DRAIN_SERVER
          || this == MAINTAIN_SERVER
          || this == DRAIN_ADDRESS
          || this == MAINTAIN_ADDRESS;
    }

    /** Whether a new daemon starts at its end. */
    public boolean restarts() {
      return this == POWER_CUT || this == KILL || this == STOP;
    }

    /** Whether the director reaches nothing meanwhile. */
    public boolean cutsOff() {
      return this == CABLE || this == ISOLATION;
    }
  }

  /** With the interfaces of generated files. */
  public Fault(Kind kind, int director, int detail, long from, long until) {
    this(
        kind,
        director,
        detail,
        from,
        until,
        switch (kind) {
          case CABLE -> Configurations.DEVICE;
          case TRACKED_LINK -> Configurations.TRACKED;
          default -> "";
        });
  }

  /** The same with another end. */
  public Fault until(long end) {
    return new Fault(kind, director, detail, from, end, subject);
  }

  /** A fault without a detail, with its times in seconds; an infinite one is for good. */
  public static Fault of(Kind kind, int director, double from, double until) {
    return of(kind, director, 0, from, until);
  }

  /** The same with a detail. */
  public static Fault of(Kind kind, int director, int detail, double from, double until) {
    return new Fault(kind, director, detail, Math.round(from * 1e9), Math.round(until * 1e9));
  }

  /** Whether it is the case at some moment from {@code begin} to {@code end}. */
  public boolean overlaps(long begin, long end) {
    return from <= end && until > begin;
  }

  public boolean is(Kind wanted, int of) {
    return kind == wanted && director == of;
  }

  /** Whether a director learns of it from DNS or a list of servers. */
  public boolean isDiscovered(Layout layout) {
    return kind == Kind.SERVER_REMOVED && layout.has(Layout.Option.DISCOVERY);
  }

  /** The same, but if a server dies, only its program ends. */
  public Fault refusing() {
    return kind == Kind.SERVER_DIES
        ? new Fault(kind, director, detail, from, until, PROGRAM)
        : this;
  }

  public boolean refuses() {
    return kind == Kind.SERVER_DIES && subject.equals(PROGRAM);
  }

  /** Whether the cluster has to behave as without it, so that it is hidden from the judge. */
  public boolean mustNotMatter() {
    return kind == Kind.PROTOCOL_FILTERED;
  }

  public boolean isUpgrade() {
    return kind == Kind.KILL && detail == UPGRADE;
  }

  /** Whether the director's state directory is lost by it. */
  public boolean losesDisk() {
    return kind == Kind.POWER_CUT && detail == NEW_DISK;
  }

  /** Whether packets of connection sync are lost by it. */
  public boolean dropsSync(int sender, int receiver) {
    return kind != Kind.ADVERTS_FILTERED && drops(sender, receiver);
  }

  /** Whether adverts are lost by it. */
  public boolean dropsAdverts(int sender, int receiver) {
    return kind != Kind.SYNC_FILTERED && drops(sender, receiver);
  }

  /** Whether it drops the adverts themselves, and nothing else. */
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

  /** Whether a director does not reach a server, although it reaches clients. */
  public boolean hides(int server, int of) {
    return (kind == Kind.SERVER_DIES && detail == server)
        || (is(Kind.BLIND, of) && (detail == server || detail == ALL_SERVERS));
  }

  /** Whether the checks of a server fail on a director. */
  public boolean failsChecks(int server, int of) {
    return hides(server, of)
        || (kind == Kind.SERVER_SHUTS_DOWN && detail == server)
        || (kind.cutsOff() && director == of);
  }

  /** Its beginning or its end, in words. */
  public String text(boolean begins, Layout layout) {
    String x =
        switch (kind) {
          case ONE_WAY -> Layout.name(detail);
          case PROTOCOL_FILTERED -> detail == INCOMING ? " that comes in" : "";
          case LEFT_OUT -> detail == BY_HAND ? " by hand" : "";
          case KILL -> isUpgrade() ? " for an upgrade" : "";
          case POWER_CUT -> losesDisk() ? " and its disk" : "";
          case SHARED_DRAIN, WEIGHT_SET, SERVER_TAKEN_OUT ->
              Layout.managed(layout.servers().get(detail));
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
          case SWITCHOVER, DRAIN, DRAIN_SITE -> detail == FORCED ? " --force" : "";
          default -> String.valueOf(detail);
        };
    return (begins ? kind.begins : kind.ends)
        .replaceAll("\\bD\\b", Layout.name(director))
        .replace("X", refuses() ? "the program on " + x : x)
        .replace("a reload", isDiscovered(layout) ? "discovery" : "a reload");
  }
}
