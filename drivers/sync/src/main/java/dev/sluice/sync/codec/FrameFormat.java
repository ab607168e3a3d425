package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Impairment;
import dev.sluice.sync.DirectorSummary.SyncDaemon;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of sluice's sync protocol: frame types, flags, sizes and limits. {@link
 * FrameWriter} and {@link FrameReader} share these constants, and {@link SyncMessage} explains the
 * messages that the frames carry.
 *
 * <p>A frame consists of the length of what follows (32 bits), the type (8 bits) and the body, all
 * in network byte order. A reader skips frame types that it does not know, which lets different
 * releases work together.
 *
 * <p>A director's summary, the state that it publishes to its peers, takes many frames. Most of its
 * parts are sent first, and "belong to" the {@link #DIRECTOR} frame that follows them.
 */
final class FrameFormat {
  /** The first bytes of a hello frame's body: "slce" in ASCII. */
  static final int MAGIC = 0x736c6365;

  /** The size of a frame's length and type fields. */
  static final int HEADER_BYTES = 5;

  /** The maximum value of a frame's length field. */
  static final int MAX_FRAME_BYTES = 1 << 16;

  /** The maximum number of servers that have an ID on one link at the same time. */
  static final int MAX_SERVERS = 1 << 18;

  /** The maximum length of a reason; a longer one is truncated. */
  static final int MAX_REASON_CHARS = 300;

  /**
   * The reasons why a receiver lacks connections, indexed by their wire value in an {@link #ACK}
   * frame.
   */
  static final List<Gap> GAPS = List.of(Gap.NONE, Gap.SERVERS, Gap.PORTS, Gap.OTHER, Gap.EVICTED);

  /** The impairments of a VRRP instance, indexed by their wire value in a {@link #ROUTER} frame. */
  static final List<Impairment> IMPAIRMENTS =
      List.of(Impairment.NONE, Impairment.STALE_CHECKS, Impairment.MISSING_OBJECT);

  static final int HELLO = 1;
  static final int ACK = 2;
  static final int NOT_READY = 3;
  static final int ROUND = 4;

  /**
   * Defines a server, and implicitly assigns it the next server ID. Connection entries refer to
   * their server by this ID.
   */
  static final int SERVER = 5;

  /**
   * An optional byte after the addresses in a server frame, which marks the server as removed. Not
   * all releases of protocol version 1 send it.
   */
  static final int REMOVED_MARKER = 1;

  /** Discards all server IDs, so that they are assigned from 0 again. */
  static final int RESET_SERVER_IDS = 6;

  static final int CONNECTIONS = 7;
  static final int ROUND_END = 8;
  static final int BYE = 9;

  /**
   * Reports a removed server. The body is that of {@link #SERVER}, but no ID is assigned. The first
   * releases skip this frame.
   */
  static final int SERVER_REMOVED = 10;

  /**
   * The main frame of a director's summary: flags (8 bits), the number of its VRRP instances (16
   * bits), and its name. One {@link #ROUTER} frame follows for each instance.
   */
  static final int DIRECTOR = 11;

  /**
   * A VRRP instance: its ID, state and priority (8 bits each), then its addresses, each preceded by
   * its length (8 bits). An "address" of one byte is the full priority, and one of two bytes is the
   * impairment. An empty one says that a list of eight or more addresses is not cut off. One of
   * three bytes holds flags, and is sent even if none is set, because 0.4.0 takes its absence for
   * an older release.
   */
  static final int ROUTER = 12;

  /** The flag of a {@link #ROUTER} frame for an instance that receives only copies of adverts. */
  static final int ONLY_COPIES = 1;

  /**
   * An address that the director announces to routers. It belongs to the next {@link #DIRECTOR}.
   * Releases without {@code announce} skip it.
   */
  static final int ANNOUNCED = 13;

  /**
   * The digests of a service with {@code maglev}: three digests (64 bits each), the number of live
   * servers (32 bits), flags (8 bits), and the service's name. It belongs to the next {@link
   * #DIRECTOR}.
   */
  static final int TABLE = 14;

  /** The number of bytes before the name in a {@link #TABLE} frame. */
  static final int TABLE_HEADER_BYTES = 29;

  /**
   * This flag and the next belong to a {@link #TABLE} frame; see {@code
   * DirectorSummary.MaglevSummary}.
   */
  static final int CHECKED = 1;

  static final int SUFFICIENT = 2;

  /**
   * The name of the director's site. It belongs to the next {@link #DIRECTOR}. Releases without
   * sites skip it.
   */
  static final int SITE = 15;

  /**
   * A drain or undrain command for a site: its time (64 bits), whether it drains (8 bits), and the
   * site's name. It belongs to the next {@link #DIRECTOR}.
   */
  static final int SITE_COMMAND = 16;

  /** The number of bytes before the name in a {@link #SITE_COMMAND} frame. */
  static final int SITE_COMMAND_HEADER_BYTES = 9;

  /**
   * The reason why the director is moving VRRP instances: whether they move to this director (8
   * bits), one bit for each virtual router ID (256 bits), and the reason's text. It belongs to the
   * next {@link #DIRECTOR}.
   */
  static final int HANDOVER = 48;

  /**
   * Starts the director's health report ({@code DirectorHealthReport}): its request ID (64 bits),
   * then the numbers of {@link #UNFORWARDED} addresses, answered requests, services and servers
   * that follow (32 bits each). The whole report belongs to the next {@link #DIRECTOR}. Releases
   * without health reports skip this frame type and the next four.
   */
  static final int HEALTH = 17;

  /** The size of the body of a {@link #HEALTH} frame. */
  static final int HEALTH_BYTES = 24;

  /** A VIP with a service that the director cannot forward. */
  static final int UNFORWARDED = 18;

  /** The ID (64 bits) of a peer's request to which the health report responds. */
  static final int ANSWERED_REQUEST = 19;

  /**
   * A service in a health report: flags, protocol and the length of its address (8 bits each), its
   * port (16 bits), its firewall mark (32 bits), and its address.
   */
  static final int SERVICE = 20;

  /** The number of bytes before the address in a {@link #SERVICE} frame. */
  static final int SERVICE_HEADER_BYTES = 9;

  /** This flag and the next two belong to a {@link #SERVICE} frame. */
  static final int FORWARDED = 1;

  static final int QUORUM = 2;
  static final int UNROUTED = 4;

  /**
   * Some servers of the preceding {@link #SERVICE}. Each server has flags and the length of its
   * address (8 bits each), its port (16 bits), and its address.
   */
  static final int SERVICE_SERVERS = 21;

  /** The number of bytes before each server's address in a {@link #SERVICE_SERVERS} frame. */
  static final int SERVICE_SERVER_HEADER_BYTES = 4;

  /** This flag and the next four belong to a server in a {@link #SERVICE_SERVERS} frame. */
  static final int UP = 1;

  static final int BUSY = 2;
  static final int PRESUMED = 4;
  static final int SCHEDULED = 8;

  /** Set if the result of the server's health checks is the opposite of {@link #UP}. */
  static final int CHECKS_DIFFER = 16;

  /**
   * A leading part of a long body. The next frame of one of the five types below completes the
   * body. These types replicate runtime overrides, and releases without {@code share_changes} skip
   * them all.
   *
   * <p>In these frames, a text is its length (32 bits) followed by UTF-8. An item, which names what
   * is changed, is four texts: site, service, server and aspect. A version is its time and origin
   * (64 bits each), the length of its vector (8 bits), and that many pairs of origin and time.
   */
  static final int CHANGE_PART = 22;

  /**
   * A change that has not been sent on this link yet: item, version, author, whether it has a value
   * (8 bits), and the value.
   */
  static final int CHANGE = 23;

  /** An item whose change the sender no longer keeps. */
  static final int CHANGE_DROPPED = 24;

  /** An item whose change the sender has not applied, followed by the reason. */
  static final int CHANGE_SKIPPED = 25;

  /**
   * Completes a sequence of the change frames above: whether the sender shares changes (8 bits),
   * the fault of its data plane, whether it supports client blocks (8 bits), and whether it
   * supports compact drains (8 bits, absent in 0.4.0). The resulting state applies to every summary
   * from the next {@link #DIRECTOR} until the next frame of this type.
   */
  static final int CHANGES = 26;

  /**
   * The name of a site, and the version of the {@link #SITE_COMMAND} for that site that precedes
   * this frame.
   */
  static final int SITE_COMMAND_VERSION = 27;

  /**
   * Requests sync records, the UDP reports of new connections: the ID that the records must carry,
   * and the time on the requester's clock for them (64 bits each).
   */
  static final int SYNC_RECORD_REQUEST = 51;

  /** The sender's monotonic clock in nanoseconds (64 bits). */
  static final int CLOCK = 70;

  /** The sender's wall clock in milliseconds since the epoch (64 bits). */
  static final int WALL_CLOCK = 71;

  /** A reading of the clock of the sender's stamps (64 bits). */
  static final int STAMP_CLOCK = 72;

  /**
   * The stamp of each entry in the {@link #CONNECTIONS} frame that follows (64 bits each). They
   * have a frame of their own, because 0.4.0 refuses an entry with an unknown flag.
   */
  static final int STAMPS = 73;

  /**
   * A {@code PrimaryChoice}: whether the director is master (8 bits), the time (64 bits), the
   * server, a space and the service. It belongs to the next {@link #DIRECTOR}. 0.4.0 skips it.
   */
  static final int PRIMARY = 90;

  /** The number of bytes before the text in a {@link #PRIMARY} frame. */
  static final int PRIMARY_HEADER_BYTES = 9;

  /** The maximum number of services in a health report, and also of unforwarded addresses. */
  static final int MAX_SERVICES = 1 << 17;

  /** The maximum number of servers in a health report, over all of its services. */
  static final int MAX_SERVICE_SERVERS = 1 << 20;

  /** The maximum number of requests to which one health report responds. */
  static final int MAX_ANSWERED_REQUESTS = 1 << 10;

  /** The maximum number of announced addresses in a summary. */
  static final int MAX_ANNOUNCED = 1 << 14;

  /** The maximum number of VRRP instances in a summary. */
  static final int MAX_ROUTERS = 1 << 12;

  /** The maximum length of a host name. */
  static final int MAX_NAME_CHARS = 64;

  /** This flag and the next two belong to a {@link #DIRECTOR} frame. */
  static final int HANDING_OVER = 1;

  static final int ASSISTING_HANDOVER = 2;

  /** Set if the summary lists all {@code maglev} tables of the director, even if there are none. */
  static final int HAS_TABLES = 4;

  /** The position of the two bits in these flags that hold a {@code DirectorSummary.SyncDaemon}. */
  static final int SYNC_DAEMON_SHIFT = 3;

  static final List<SyncDaemon> SYNC_DAEMONS =
      List.of(
          SyncDaemon.UNKNOWN, SyncDaemon.NONE, SyncDaemon.BESIDE_LINK, SyncDaemon.INSTEAD_OF_LINK);

  /**
   * The size of the smallest connection entry: state, flags, client port, server ID, idle time and
   * client address.
   */
  static final int MIN_ENTRY_BYTES = 12;

  /** The size of the largest connection entry, not counting a detail. */
  static final int MAX_ENTRY_BYTES = 28;

  /** Entry flag: the client's address has 128 bits. */
  static final int IPV6 = 1;

  /** Entry flag: a detail follows, which starts with its length (16 bits) and its kind (8 bits). */
  static final int DETAIL = 2;

  /** Entry flag: the server ID has 32 bits instead of 16. */
  static final int LONG_SERVER = 4;

  /** Entry flag: the idle time has 32 bits instead of 16 unsigned bits. */
  static final int LONG_IDLE = 8;

  /** The highest valid value of an entry's flags. */
  static final int ALL_ENTRY_FLAGS = 15;

  /** Detail kind: the SIP Call-ID of a persistence template. */
  static final int CALL_ID = 1;

  /**
   * Detail kind: the protocol, port and address to which a client of a firewall-mark service
   * connected.
   */
  static final int DESTINATION = 2;

  /**
   * Detail kind for full NAT: the protocol, the length of the local address and the length of a
   * destination (8 bits each), two ports, nine numbers of 32 bits, the local address, and the
   * destination in the format of {@link #DESTINATION}. Anything that a later release appends is
   * skipped.
   */
  static final int LOCAL_PORT = 3;

  /** The number of bytes before the address in a {@link #LOCAL_PORT} detail. */
  static final int LOCAL_PORT_HEADER_BYTES = 43;

  private FrameFormat() {}

  static int encode(ForwardingMethod method) {
    return switch (method) {
      case DR -> 1;
      case NAT -> 2;
      case TUN -> 3;
      case FULLNAT -> 4;
    };
  }

  static int encode(DirectorSummary.State state) {
    return switch (state) {
      case INIT -> 0;
      case BACKUP -> 1;
      case MASTER -> 2;
      case FAULT -> 3;
    };
  }

  /**
   * Returns the VRRP state with this wire value, or null if only a later release knows the value.
   */
  static DirectorSummary.@Nullable State decodeState(int number) {
    return switch (number) {
      case 0 -> DirectorSummary.State.INIT;
      case 1 -> DirectorSummary.State.BACKUP;
      case 2 -> DirectorSummary.State.MASTER;
      case 3 -> DirectorSummary.State.FAULT;
      default -> null;
    };
  }

  /**
   * Returns the forwarding method with this wire value, or null if only a later release knows the
   * value.
   */
  static @Nullable ForwardingMethod decodeMethod(int number) {
    return switch (number) {
      case 1 -> ForwardingMethod.DR;
      case 2 -> ForwardingMethod.NAT;
      case 3 -> ForwardingMethod.TUN;
      case 4 -> ForwardingMethod.FULLNAT;
      default -> null;
    };
  }
}
