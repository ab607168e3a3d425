package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The protocol's numbers. A frame is its length (32 bits, what follows), its type (8 bits) and its
 * body, all in network order.
 */
final class FrameFormat {
  /** "slce": the first bytes of a hello. */
  static final int MAGIC = 0x736c6365;

  /** A length and a type. */
  static final int HEADER = 5;

  /** The most that a frame's length may say. */
  static final int MAX_FRAME = 1 << 16;

  /** The most servers that have a number at a time. */
  static final int MAX_SERVERS = 1 << 18;

  /** The most characters of a reason that are shown. */
  static final int MAX_REASON = 300;

  /** By their numbers in a HAVE. */
  static final List<Gap> GAPS = List.of(Gap.NONE, Gap.SERVERS, Gap.PORTS, Gap.OTHER, Gap.EVICTED);

  static final int HELLO = 1;
  static final int HAVE = 2;
  static final int NOT_YET = 3;
  static final int ROUND = 4;

  /** A server gets the next number. */
  static final int SERVER = 5;

  /** Follows a server's addresses: it was removed. Not all of version 1 say it. */
  static final int REMOVED = 1;

  /** All servers' numbers are forgotten. */
  static final int AFRESH = 6;

  static final int CONNECTIONS = 7;
  static final int END = 8;
  static final int BYE = 9;

  /**
   * A server that was removed: its body is that of {@link #SERVER}, without a number. The first
   * releases skip it.
   */
  static final int GONE = 10;

  /**
   * A director's word about itself: flags (8 bits), the number of its VRRP instances (16 bits), its
   * name. So many frames of {@link #ROUTER} follow. The first releases skip both.
   */
  static final int DIRECTOR = 11;

  /**
   * A VRRP instance: its id, state and priority (8 bits each), then its addresses, each behind its
   * length (8 bits).
   */
  static final int ROUTER = 12;

  /**
   * An address that the director announces; it belongs to the next {@link #DIRECTOR}. Releases
   * without {@code announce} skip it.
   */
  static final int ANNOUNCED = 13;

  /**
   * A service with {@code maglev}: three digests (64 bits each), the number of living servers (32
   * bits), flags (8 bits), its name. It belongs to the next {@link #DIRECTOR}. Releases that
   * compare no tables skip it.
   */
  static final int TABLE = 14;

  /** The bytes of such a frame before the name. */
  static final int TABLE_NUMBERS = 29;

  /** Its flags: see {@code DirectorSummary.Table}. */
  static final int CHECKED = 1;

  static final int SUFFICIENT = 2;

  /**
   * The name of the director's site; it belongs to the next {@link #DIRECTOR}. Releases without
   * sites skip it.
   */
  static final int SITE = 15;

  /**
   * An order about a site: its time (64 bits), whether it drains (8 bits), the site's name. It
   * belongs to the next {@link #DIRECTOR}, too.
   */
  static final int SITE_ORDER = 16;

  /** The bytes of such a frame before the name. */
  static final int SITE_ORDER_NUMBERS = 9;

  /**
   * Why the director moves VRRP instances: whether they return to it (8 bits), a bit for each
   * virtual router ID (256 bits), the reason. It belongs to the next {@link #DIRECTOR}. Earlier
   * releases skip it.
   */
  static final int HANDOVER = 48;

  /**
   * Begins the director's {@code ServiceHealth}: its question (64 bits), then how many unforwarded
   * addresses, answers, services and servers follow (32 bits each). All of it belongs to the next
   * {@link #DIRECTOR}. Releases without it skip this frame and the four below.
   */
  static final int HEALTH = 17;

  /** The bytes of such a frame. */
  static final int HEALTH_BYTES = 24;

  /** An address with a service that the director cannot forward. */
  static final int UNFORWARDED = 18;

  /** A peer's question that the services answer (64 bits). */
  static final int ANSWER = 19;

  /**
   * A service: flags, protocol and the length of its address (8 bits each), its port (16 bits), its
   * mark (32 bits), its address.
   */
  static final int SERVICE = 20;

  /** The bytes of such a frame before the address. */
  static final int SERVICE_HEAD = 9;

  /** Flags of a service. */
  static final int FORWARDED = 1;

  static final int QUORUM = 2;
  static final int UNROUTED = 4;

  /**
   * Some servers of the last {@link #SERVICE}. Each has flags and the length of its address (8 bits
   * each), its port (16 bits) and its address.
   */
  static final int SERVICE_SERVERS = 21;

  /** The bytes of such a server before the address. */
  static final int SERVICE_SERVER_HEAD = 4;

  /** Flags of a server. */
  static final int UP = 1;

  static final int BUSY = 2;
  static final int PRESUMED = 4;
  static final int SCHEDULED = 8;

  /** Its checks say the opposite of {@link #UP}. */
  static final int CHECKS_DIFFER = 16;

  /**
   * A part of the body of the next frame of the five types below, which releases without {@code
   * share_changes} skip. A text in them is its length (32 bits) and UTF-8; an item is four texts:
   * site, service, server, aspect; a version is its time and origin (64 bits each), the length of
   * its vector (8 bits) and pairs of origin and time.
   */
  static final int CHANGE_PART = 22;

  /**
   * A change that is new on this link: item, version, author, whether it has a value (8 bits), the
   * value.
   */
  static final int CHANGE = 23;

  /** An item whose change the sender no longer keeps. */
  static final int CHANGE_DROPPED = 24;

  /** An item whose change the sender has not applied, and the reason. */
  static final int CHANGE_SKIPPED = 25;

  /**
   * Completes the frames above: whether the sender shares changes (8 bits), its plane's fault. They
   * apply from the next {@link #DIRECTOR} until the next such frame.
   */
  static final int CHANGES = 26;

  /** The name of a site, and the version of its {@link #SITE_ORDER} before this frame. */
  static final int SITE_ORDER_VERSION = 27;

  /** Asks for records: their channel and its clock (64 bits each). Earlier releases skip it. */
  static final int WANT_RECORDS = 51;

  /** The sender's monotonic clock in nanoseconds (64 bits). Earlier releases skip it. */
  static final int CLOCK = 70;

  /** The most services of a health report, and the most unforwarded addresses. */
  static final int MAX_SERVICES = 1 << 17;

  /** The most servers of a health report, of all its services together. */
  static final int MAX_SERVICE_SERVERS = 1 << 20;

  /** The most questions that a health report answers. */
  static final int MAX_ANSWERS = 1 << 10;

  /** The most announced addresses that a director tells of. */
  static final int MAX_ANNOUNCED = 1 << 14;

  /** The most VRRP instances that a director tells of. */
  static final int MAX_ROUTERS = 1 << 12;

  /** The most characters of a host's name. */
  static final int MAX_NAME = 64;

  /** Flags of a director. */
  static final int HANDS_OVER = 1;

  static final int FOLLOWS = 2;

  /** It has told of all its tables, even if these are none. */
  static final int TELLS_TABLES = 4;

  /** Shortest entry: state, form, port, server, idle, client. */
  static final int ENTRY = 12;

  /** Longest entry without a detail. */
  static final int LONG_ENTRY = 28;

  /** Flag in an entry's form: the client's address has 128 bits. */
  static final int IPV6 = 1;

  /** Flag in an entry's form: a detail follows, with its length (16 bits) and its kind (8 bits). */
  static final int DETAIL = 2;

  /** Flag in an entry's form: the server's number has 32 bits, else 16. */
  static final int LONG_SERVER = 4;

  /** Flag in an entry's form: the idle time has 32 bits, else 16 without a sign. */
  static final int LONG_IDLE = 8;

  /** Highest valid form: all flags are set. */
  static final int FORMS = 15;

  static final int CALL = 1;
  static final int DESTINATION = 2;

  /**
   * With full NAT: the protocol, the lengths of the address and of a destination (8 bits each), two
   * ports, nine numbers of 32 bits, the address, the destination as of its own kind. The first
   * releases skip such connections, and what a later one writes behind it is skipped.
   */
  static final int LOCAL_PORT = 3;

  /** What of it comes before the address. */
  static final int LOCAL_PORT_HEAD = 43;

  private FrameFormat() {}

  static int number(ForwardingMethod method) {
    return switch (method) {
      case DR -> 1;
      case NAT -> 2;
      case TUN -> 3;
      case FULLNAT -> 4;
    };
  }

  static int number(DirectorSummary.State state) {
    return switch (state) {
      case INIT -> 0;
      case BACKUP -> 1;
      case MASTER -> 2;
      case FAULT -> 3;
    };
  }

  /** The state with this number; null: a later version defined it. */
  static DirectorSummary.@Nullable State state(int number) {
    return switch (number) {
      case 0 -> DirectorSummary.State.INIT;
      case 1 -> DirectorSummary.State.BACKUP;
      case 2 -> DirectorSummary.State.MASTER;
      case 3 -> DirectorSummary.State.FAULT;
      default -> null;
    };
  }

  /** The method with this number; null: a later version defined it. */
  static @Nullable ForwardingMethod method(int number) {
    return switch (number) {
      case 1 -> ForwardingMethod.DR;
      case 2 -> ForwardingMethod.NAT;
      case 3 -> ForwardingMethod.TUN;
      case 4 -> ForwardingMethod.FULLNAT;
      default -> null;
    };
  }
}
