package dev.sluice.plane.xdp.layout;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.MapType;
import java.util.List;

/**
 * Offsets of {@code include/types.h}, in bytes; LayoutTest compares them with the compiler's. Names
 * are those of the structs.
 */
public final class Layout {
  public static final int MAGIC = 0x736c7563;
  public static final int VERSION = 30;

  /** Numbers of address families: AF_INET and AF_INET6. */
  public static final int FAMILY_IPV4 = 2;

  public static final int FAMILY_IPV6 = 10;
  public static final int ADDRESS_BYTES = 16;
  public static final int WAYS = 4;

  public static final int WAY_BYTES = 16;
  public static final int WAY_KEY = 0;
  public static final int WAY_SERVICE = 8;
  public static final int WAY_FULL_NAT = 12;
  public static final int BUCKET_BYTES = 64;

  /** In a way's key: of an IPv6 address there is a hash. */
  public static final long WAY_IPV6 = 1L << 56;

  public static final int SERVICE_BYTES = 192;
  public static final int SERVICE_FLAGS = 0;
  public static final int SERVICE_ACTIVE = 4;
  public static final int SERVICE_RING = 8;
  public static final int SERVICE_PERSISTENCE = 56;
  public static final int SERVICE_CLIENT_MASK = 60;
  public static final int SERVICE_KEY = 64;
  public static final int SERVICE_RETIRED_CONNECTIONS = 72;
  public static final int SERVICE_RETIRED_PACKETS = 80;
  public static final int SERVICE_RETIRED_BYTES = 88;
  public static final int SERVICE_TOP = 96;
  public static final int SERVICE_RETIRED_OUT_PACKETS = 104;
  public static final int SERVICE_RETIRED_OUT_BYTES = 112;
  public static final int SERVICE_EPOCH = 120;
  public static final int SERVICE_BEGUN = 124;
  public static final int SERVICE_ADDRESS = 128;
  public static final int SERVICE_FAMILY = 144;
  public static final int SERVICE_PROTOCOL = 145;
  public static final int SERVICE_PORT = 146;
  public static final int SERVICE_CLIENT_PREFIX = 148;
  public static final int SERVICE_UNSHARED = 149;
  public static final int SERVICE_FTP = 150;
  public static final int SERVICE_MARK = 152;
  public static final int SERVICE_HALF_OPEN = 156;
  public static final int SERVICE_OWN_TIME = 160;
  public static final int SERVICE_GUARD = 176;
  public static final int SERVICE_HASHED = 188;
  public static final int SERVICE_USED = 1;
  public static final int SERVICE_REMOVED = 2;
  public static final int SERVICE_ONE_PACKET = 4;
  public static final int SERVICE_LOST_DROP = 8;
  public static final int SERVICE_LOST_RESET = 16;
  public static final int SERVICE_LOST_RESCHEDULE = 32;
  public static final int SERVICE_LISTED = 64;
  public static final int SERVICE_STRANGERS = 128;
  public static final int SERVICE_OWN_TIMES = 256;
  public static final int SERVICE_SIP = 512;
  public static final int SERVICE_BY_ROUTE = 1024;
  public static final int SERVICE_PROXIED = 2048;
  public static final int SERVICE_CALM = 4096;
  public static final int SERVICE_REDISPATCH = 8192;
  public static final int SERVICE_MAY_RECOVER = 65536;
  public static final int SERVICE_PROBES_IDLE = 131072;
  public static final int TELLS_SOURCE = 4;

  /** A counter for each verdict. */
  public static final int DROPS_BYTES = 288;

  public static final int RULE_BYTES = 96;
  public static final int RULE_SERVICE = 0;
  public static final int RULE_IFINDEX = 4;
  public static final int RULE_SOURCE = 8;
  public static final int RULE_SOURCE_MASK = 24;
  public static final int RULE_DESTINATION = 40;
  public static final int RULE_DESTINATION_MASK = 56;
  public static final int RULE_SOURCE_PORTS = 72;
  public static final int RULE_DESTINATION_PORTS = 76;
  public static final int RULE_PROTOCOL = 80;
  public static final int RULE_FAMILY = 81;
  public static final int RULES = 64;

  public static final int PLACE_KEY_BYTES = 24;
  public static final int PLACE_BYTES = 80;

  /** Lists of {@code stages/ipsec.h} among those of services; IPv6 has the next number. */
  public static final int IPSEC_TO = 32770;

  public static final int IPSEC_FROM = 32772;

  /** Bytes by which encryption makes a packet longer, at most. */
  public static final int IPSEC_BYTES = 128;

  public static final int ACCESS_KEY_BYTES = 24;
  public static final int ACCESS_KEY_BITS = 0;
  public static final int ACCESS_KEY_SERVICE = 4;
  public static final int ACCESS_KEY_ADDRESS = 8;

  public static final int RING_BYTES = 24;
  public static final int RING_BASE = 0;
  public static final int RING_PREAMBLE = 4;
  public static final int RING_PERIOD = 8;
  public static final int RING_POLICY = 12;
  public static final int RING_NEXT = 16;

  public static final int REAL_BYTES = 128;
  public static final int REAL_PLAIN = 0;
  public static final int REAL_HOPS = 24;
  public static final int REAL_ADDRESS = 64;
  public static final int REAL_GATEWAYS = 80;
  public static final int REAL_PORT = 112;
  public static final int REAL_METHOD = 114;
  public static final int REAL_FLAGS = 115;
  public static final int REAL_SERVICE = 116;
  public static final int REAL_WEIGHT = 120;
  public static final int REAL_FAMILY = 124;
  public static final int REAL_PAUSED = 125;
  public static final int METHOD_DR = 0;
  public static final int METHOD_NAT = 1;
  public static final int METHOD_TUN = 2;
  public static final int REAL_USED = 1;
  public static final int REAL_REMOVED = 2;
  public static final int REAL_HOP = 4;
  public static final int REAL_BY_ROUTE = 8;
  public static final int REAL_LOST = 16;
  public static final int REAL_DRAINED = 32;
  public static final int REAL_ENDED = 64;
  public static final int REAL_FULL = 128;

  public static final int HOP_BYTES = 20;
  public static final int HOP_DST = 0;
  public static final int HOP_SRC = 6;
  public static final int HOP_IFINDEX = 12;
  public static final int HOP_FLAGS = 16;
  public static final int HOP_RESOLVED = 1;
  public static final int HOP_LOCAL = 2;
  public static final int HOP_GATEWAY6 = 4;
  public static final int HOP_BY_TC = 8;
  public static final int HOP_IPSEC = 16;
  public static final int HOP_MTU_SHIFT = 16;

  public static final int PLAIN_HOP_BYTES = 24;
  public static final int PLAIN_MTU = 16;

  public static final int TUNNEL_BYTES = 40;
  public static final int TUNNEL_SOURCE = 0;
  public static final int TUNNEL_ADDRESS = 16;
  public static final int TUNNEL_PORT = 32;
  public static final int TUNNEL_KIND = 34;
  public static final int TUNNEL_FLAGS = 35;
  public static final int TUNNEL_IPV6 = 36;
  public static final int TUNNEL_IPIP = 0;
  public static final int TUNNEL_GUE = 1;
  public static final int TUNNEL_GRE = 2;
  public static final int TUNNEL_CHECKSUM = 1;
  public static final int TUNNEL_REMOTE_CHECKSUM = 2;

  public static final int SOURCE_BYTES = 16;
  public static final int SOURCE_NEXT = 0;
  public static final int SOURCE_RANGE = 4;
  public static final int SOURCE_TELLS = 8;
  public static final int SOURCE_ROOM = 12;
  public static final int SOURCE_UNSTAMPED = 15;

  /** Before the number of a service: its list in {@code access} of clients with a PROXY header. */
  public static final int TRUSTED_LISTS = 0x10000;

  public static final int LOCALS = 1024;
  public static final int GIVEN_SET_BYTES = 32;
  public static final int GIVEN_PORT_BYTES = 8;
  public static final int GIVEN_PORT_PORT = 0;
  public static final int GIVEN_PORT_LOCAL = 2;
  public static final int LOCAL_PORT_BYTES = 64;
  public static final int LOCAL_PORT_KEY = 0;
  public static final int LOCAL_PORT_PORT = 32;
  public static final int LOCAL_PORT_LOCAL = 34;
  public static final int LOCAL_PORT_SEQUENCE = 36;
  public static final int LOCAL_PORT_STAMP = 40;
  public static final int LOCAL_PORT_ANSWER = 44;
  public static final int LOCAL_PORT_NEXT_SEQUENCE = 48;
  public static final int LOCAL_PORT_NEXT_STAMP = 52;
  public static final int LOCAL_PORT_SERVER_PORT = 56;
  public static final int LOCAL_PORT_PROTOCOL = 58;
  public static final int LOCAL_PORT_HEADER = 59;
  public static final int LOCAL_PORT_FIRST = 60;
  public static final int TOLD_ALL = 0x3c00;
  public static final int PROXY_WAITING = 1;
  public static final int PROXIED_PORT_BYTES = 16;
  public static final int PROXIED_PORT_ANSWER_STAMP = 0;
  public static final int PROXIED_PORT_STATE = 7;
  public static final int PROXIED_PORT_SINCE = 8;
  public static final int GIVEN_PROXIED = 0x4000;
  public static final int OUTGOING_BYTES = 240;
  public static final int PROOF_BYTES = 40;

  public static final int LOAD_BYTES = 32;
  public static final int LOAD_ACTIVE = 0;
  public static final int LOAD_INACTIVE = 8;
  public static final int LOAD_UPPER = 16;
  public static final int LOAD_LOWER = 20;
  public static final int LOAD_OVERLOADED = 24;
  public static final int LOAD_SAME = 28;

  public static final int STREAK_BYTES = 40;
  public static final int STREAK_MOVED = 0;
  public static final int STREAK_PENDING = 4;
  public static final int STREAK_ABANDONED = 32;
  public static final int STREAK_REFUSED = 36;
  public static final int HANDSHAKES = 16384;
  public static final int HANDSHAKE_BYTES = 64;
  public static final int REPLAY_BYTES = 104;
  public static final int SIGNAL_REFUSED_PROXY = 1;
  public static final int SIGNAL_REFUSED_DATAGRAM = 2;

  public static final int TRAFFIC_BYTES = 48;
  public static final int TRAFFIC_CONNECTIONS = 0;
  public static final int TRAFFIC_PACKETS = 8;
  public static final int TRAFFIC_FAST_PACKETS = 16;
  public static final int TRAFFIC_BYTES_IN = 24;
  public static final int TRAFFIC_OUT_PACKETS = 32;
  public static final int TRAFFIC_OUT_BYTES = 40;
  public static final int POOL_LINE_BYTES = 64;
  public static final int POOL_LINE = 16;

  public static final int CONN_BYTES = 16;
  public static final int CONN_KEY = 0;
  public static final int CONN_META = 8;
  public static final int CONN_SEEN = 12;
  public static final int SET_BYTES = 64;

  /** Numbers of four servers. */
  public static final int HINT_SET_BYTES = 16;

  public static final long KEY_LOCK = 1L << 63;
  public static final int SERVICE_SHIFT = 48;
  public static final int MAX_SERVICES = 32768;
  public static final int MAX_REALS = 1 << 20;
  public static final int REAL_MASK = 0xfffff;
  public static final int STATE_SHIFT = 20;
  public static final int STATE_MASK = 0x1f;
  public static final int GENERATION_SHIFT = 25;

  public static final int DEVICES = 4096;
  public static final int DEVICE_BYTES = 32;
  public static final int DEVICE_IFINDEX = 0;
  public static final int DEVICE_FLAGS = 4;
  public static final int DEVICE_MAC = 6;
  public static final int DEVICE_NEEDS_STAGES = 12;
  public static final int DEVICE_XDP_MISSED = 20;
  public static final int DEVICE_TX = 1;
  public static final int DEVICE_XMIT = 2;
  public static final int DEVICE_XDP = 4;
  public static final int DEVICE_VLAN0 = 8;
  public static final int DEVICE_SENDER = 16;

  public static final int CALL_BYTES = 276;
  public static final int CALL_CLIENT = 0;
  public static final int CALL_ID_BYTES = 16;
  public static final int CALL_ID = 20;
  public static final int CALL_ID_MOST = 256;

  public static final int TRACE_FILTER_BYTES = 40;
  public static final int TRACE_FILTER_ADDRESS = 0;
  public static final int TRACE_FILTER_MASK = 16;
  public static final int TRACE_FILTER_SEEN = 32;
  public static final int TRACE_FILTER_PORT = 36;
  public static final int TRACE_FILTER_FAMILY = 38;
  public static final int TRACE_FILTER_FRAMES = 39;

  public static final int TRACE_RECORDS = 1024;
  public static final int TRACE_FRAME = 1520;
  public static final int TRACE_DRAFT_BYTES = 2128;
  public static final int TRACE_RECORD_BYTES = 1600;
  public static final int TRACE_RECORD_SOURCE = 0;
  public static final int TRACE_RECORD_DESTINATION = 16;
  public static final int TRACE_RECORD_NUMBER = 32;
  public static final int TRACE_RECORD_SERVICE = 36;
  public static final int TRACE_RECORD_REAL = 40;
  public static final int TRACE_RECORD_IFINDEX = 44;
  public static final int TRACE_RECORD_LENGTH = 48;
  public static final int TRACE_RECORD_SOURCE_PORT = 52;
  public static final int TRACE_RECORD_DESTINATION_PORT = 54;
  public static final int TRACE_RECORD_PROTOCOL = 56;
  public static final int TRACE_RECORD_VERDICT = 57;
  public static final int TRACE_RECORD_FAMILY = 58;
  public static final int TRACE_RECORD_MOVED = 60;
  public static final int TRACE_RECORD_NANOS = 64;
  public static final int TRACE_RECORD_FRAME_BYTES = 72;
  public static final int TRACE_RECORD_CAPTURED = 76;
  public static final int TRACE_RECORD_FRAME = 80;

  public static final int DATAGRAM_BYTES = 40;
  public static final int TRAIL_BYTES = 32;
  public static final int TRAIL_REAL = 0;
  public static final int TRAIL_SERVICE = 4;

  public static final int NAT_CLIENT_BYTES = 28;
  public static final int NAT_CLIENT_REAL = 16;
  public static final int VIRTUAL_ENDPOINT_BYTES = 20;

  public static final int RECIPIENTS = 16;
  public static final int RECIPIENT_BYTES = 72;
  public static final int RECIPIENT_KEY = 0;
  public static final int RECIPIENT_CHANNEL = 16;
  public static final int RECIPIENT_CLOCK = 24;
  public static final int RECIPIENT_ADDRESS = 32;
  public static final int RECIPIENT_SOURCE = 48;
  public static final int RECIPIENT_IFINDEX = 64;
  public static final int RECIPIENT_PORT = 68;
  public static final int RECIPIENT_FAMILY = 70;
  public static final int PREFIX_WORDS = 1024;
  public static final int DEFAULT_ROUTE_BYTES = 16408;
  public static final int DEFAULT_ROUTE_RENEWED = 0;
  public static final int DEFAULT_ROUTE_LONGEST = 4;
  public static final int DEFAULT_ROUTE_STAND_IN = 8;
  public static final int DEFAULT_ROUTE_WIDE = 24;
  public static final int DEFAULT_ROUTE_NARROW = 8216;
  public static final int RECORDING_BYTES = 1272;
  public static final int RECORDING_ENTERED_AT = 64;
  public static final int RECORDING_ENDED_AT = 68;
  public static final int RECORDING_RECIPIENTS = 72;
  public static final int RECORDING_COOKIE_KEYS = 76;
  public static final int RECORDING_COOKIE_CLOCK = 80;
  public static final int RECORDING_COOKIE_KEY = 88;
  public static final int RECORDING_RECIPIENT = 120;
  public static final int DUE_RECORDS_BYTES = 56;
  public static final int SIGHTING_SET_BYTES = 32;
  public static final int USED_HOPS = 4096;
  public static final int USED_HOP_STRIDE = 1021;

  public static final int LOCK_BYTES = 8;

  public static final int BUSY_MARK_BYTES = 8;
  public static final int OWN_BYTES = 32;
  public static final int OWN_HELD = 0;
  public static final int OWN_SHIFT = 24;
  public static final int OWN_INACTIVE_SHIFT = 20;
  public static final int OWN_COUNTER_BITS = 6;
  public static final int OWN_HALF_OPEN = 63;
  public static final int OWN_COUNTERS = 1024;
  public static final int OWN_TURNS = 1280;
  public static final int OWN_SLOTS = 2048;

  public static final int CONFIG_BYTES = 288;
  public static final int CONFIG_MAGIC = 0;
  public static final int CONFIG_LAYOUT = 4;
  public static final int CONFIG_SEED = 8;
  public static final int CONFIG_FACTORS = 16;
  public static final int CONFIG_SETS_IN_USE = 40;
  public static final int CONFIG_COMMON = 48;
  public static final int CONFIG_SETTLE = 52;
  public static final int CONFIG_FEATURES = 56;
  public static final int CONFIG_NAT = 60;
  public static final int CONFIG_TIMEOUT = 64;
  public static final int CONFIG_CLOCK = 192;
  public static final int CONFIG_KNOBS = 200;
  public static final int CONFIG_CONN_REUSE_MODE = 204;
  public static final int CONFIG_RULES = 208;
  public static final int CONFIG_LBLC_EXPIRATION = 212;
  public static final int CONFIG_LBLCR_EXPIRATION = 216;
  public static final int CONFIG_DROP_RATE = 220;
  public static final int CONFIG_DROP_COUNTER = 224;
  public static final int CONFIG_FILTER = 228;
  public static final int CONFIG_FILTER_BYTES = 232;
  public static final int CONFIG_SPILLED = 240;
  public static final int CONFIG_KEY_COLLISIONS = 248;
  public static final int CONFIG_FULL_AT = 252;
  public static final int CONFIG_PORTS = 256;
  public static final int CONFIG_FIRST_PORT = 260;
  public static final int CONFIG_GAP_FROM = 262;
  public static final int CONFIG_GAP = 264;
  public static final int CONFIG_SEVERAL = 266;
  public static final int CONFIG_PORTS_CROWDED = 268;
  public static final int CONFIG_AWAITING_FROM = 272;
  public static final int CONFIG_QUIET = 280;
  public static final int CONFIG_EVICTED_AT = 284;

  public static final int WAY_FLAGS_BYTES = 16;
  public static final int WAY_FLAGS_CHANGED = 0;
  public static final int WAY_FLAGS_COPIED = 8;
  public static final int BLOCK_WAYS = 4096;
  public static final int BLOCK_WORDS = 256;
  public static final long AWAITING_NO_HOLD = 1L << 62;
  public static final int FEATURE_RULES = 1;
  public static final int FEATURE_FTP = 2;
  public static final int FEATURE_PORTS = 4;
  public static final int FEATURE_TIMES = 8;
  public static final int FEATURE_TRACE = 16;
  public static final int FEATURE_IPSEC = 64;
  public static final int FEATURE_TRACKED = 128;
  public static final int FEATURE_PUBLISHED = 256;
  public static final int FEATURE_FULL = 512;
  public static final int FEATURE_REDISPATCH = 1024;
  public static final int QUESTION_BYTES = 56;

  /** The place of the first stage of IPv6 among the stages' programs. */
  public static final int PROGRAM_IPV6 = 0;

  /** The same for IPv4. */
  public static final int PROGRAM_IPV4 = 2;

  /** The place of {@code sluice_tracked} among the stages' programs. */
  public static final int PROGRAM_TRACKED = 5;

  /** The place of the first program of full NAT. */
  public static final int PROGRAM_SOURCE = 6;

  /** The place of the first program of the SYN proxy. */
  public static final int PROGRAM_COOKIE = 11;

  /** The place of the first program that sends a refused SYN again. */
  public static final int PROGRAM_REPLAY = 17;

  public static final int FEATURE_CALLS = 32;
  public static final int NO_FAST_PATH = FEATURE_RULES | FEATURE_TRACE;
  public static final int KNOB_SLOPPY_TCP = 1;
  public static final int KNOB_SECURE_TCP = 2;
  public static final int KNOB_EXPIRE_NODEST = 4;
  public static final int KNOB_EXPIRE_QUIESCENT = 8;
  public static final int KNOB_SLOPPY_SCTP = 16;
  public static final int KNOB_CACHE_BYPASS = 32;
  public static final int KNOB_NAT_ICMP_SEND = 64;
  public static final int KNOB_SCHEDULE_ICMP = 128;
  public static final int KNOB_NO_PMTU_DISC = 0x100;
  public static final int KNOB_MIGRATING = 0x200;
  public static final int KNOB_AWAITING = 0x400;
  public static final int KNOB_SYNCED = 0x800;
  public static final int KNOB_RECORDS = 0x1000;

  /**
   * A map as the programs declare it.
   *
   * @param pin the name of the map's file, and its name in Java
   * @param valueSize bytes of a value; for a table, of an entry
   * @param table whether all entries are one value of the map; if the kernel takes no large values,
   *     each is a value
   */
  public record MapShape(
      String name, String pin, MapType type, int keySize, int valueSize, int flags, boolean table) {
    public MapShape(String name, String pin, MapType type, int keySize, int valueSize, int flags) {
      this(name, pin, type, keySize, valueSize, flags, false);
    }

    public boolean matches(BpfMap.MapInfo info) {
      return info.type() == type.number()
          && info.keySize() == keySize
          && (info.valueSize() == valueSize || isWhole(info))
          && info.flags() == flags;
    }

    /** Whether this map of the kernel's has the whole table in one value. */
    public boolean isWhole(BpfMap.MapInfo info) {
      return table && info.maxEntries() == 1 && info.valueSize() % valueSize == 0;
    }

    public int entries(BpfMap.MapInfo info) {
      return isWhole(info) ? info.valueSize() / valueSize : info.maxEntries();
    }

    /**
     * The map's name in libbpf: for a whole table the section's, in as many letters as the kernel
     * takes.
     */
    public String name(boolean whole) {
      String section = ".bss." + name;
      return table && whole
          ? section.substring(0, Math.min(section.length(), BpfMap.NAME_AT_MOST))
          : name;
    }
  }

  public static final String FAMILIES_XDP = "families_xdp";
  public static final String FAMILIES_TC = "families_tc";
  public static final String TABLE_DESCRIPTION = "portrait";
  public static final String CONFIG_MAP = ".data.config";

  public static final List<MapShape> MAPS =
      List.of(
          table("service_table", BUCKET_BYTES),
          table("nat_table", BUCKET_BYTES),
          table("services", SERVICE_BYTES),
          table("drops", DROPS_BYTES),
          table("pool", POOL_LINE_BYTES),
          table("reals", REAL_BYTES),
          table("tunnels", TUNNEL_BYTES),
          table("loads", LOAD_BYTES),
          table("streaks", STREAK_BYTES),
          table("handshakes", HANDSHAKE_BYTES),
          new MapShape("signals", "signals", MapType.RINGBUF, 0, 0, 0),
          new MapShape("replays", "replays", MapType.PERCPU_ARRAY, 4, REPLAY_BYTES, 0),
          table("traffic", TRAFFIC_BYTES),
          new MapShape("counters", "counters", MapType.PERCPU_ARRAY, 4, 8, 0),
          table("conns", SET_BYTES),
          table("embryos", SET_BYTES),
          table("presence", 8),
          table("way_flags", WAY_FLAGS_BYTES),
          table("block_flags", 8),
          new MapShape("fragments", "fragments", MapType.LRU_HASH, DATAGRAM_BYTES, TRAIL_BYTES, 0),
          new MapShape(
              "askers", "askers", MapType.LRU_HASH, NAT_CLIENT_BYTES, VIRTUAL_ENDPOINT_BYTES, 0),
          table("clients6", SET_BYTES),
          table("embryos6", SET_BYTES),
          table("locks", LOCK_BYTES),
          table("owns", OWN_BYTES),
          table("busy_marks", BUSY_MARK_BYTES),
          table("hints", HINT_SET_BYTES),
          table("used_hops", Long.BYTES),
          table("devices", DEVICE_BYTES),
          table("sources", SOURCE_BYTES),
          table("given_ports", GIVEN_SET_BYTES),
          table("given_embryos", GIVEN_SET_BYTES),
          table("local_ports", LOCAL_PORT_BYTES),
          table("proxied_ports", PROXIED_PORT_BYTES),
          table("local_addresses", ADDRESS_BYTES),
          new MapShape("outgoings", "outgoings", MapType.PERCPU_ARRAY, 4, OUTGOING_BYTES, 0),
          new MapShape("proofs", "proofs", MapType.PERCPU_ARRAY, 4, PROOF_BYTES, 0),
          new MapShape(
              "trace_records", "trace_records", MapType.PERCPU_ARRAY, 4, TRACE_DRAFT_BYTES, 0),
          shared("recording", RECORDING_BYTES),
          shared("sightings", SIGHTING_SET_BYTES),
          new MapShape("due_records", "due_records", MapType.PERCPU_ARRAY, 4, DUE_RECORDS_BYTES, 0),
          shared("default_routes", DEFAULT_ROUTE_BYTES),
          shared("rules", RULE_BYTES),
          new MapShape("places", "places", MapType.LRU_HASH, PLACE_KEY_BYTES, PLACE_BYTES, 0),
          shared("watches", TRACE_FILTER_BYTES),
          shared("sights", TRACE_RECORD_BYTES),
          new MapShape("calls", "calls", MapType.LRU_HASH, 8, CALL_BYTES, 0),
          new MapShape("access", "access", MapType.LPM_TRIE, ACCESS_KEY_BYTES, 4, 1),
          shared(TABLE_DESCRIPTION, TableDescription.BYTES),
          new MapShape("questions", "questions", MapType.PERCPU_ARRAY, 4, QUESTION_BYTES, 0),
          programs(FAMILIES_XDP),
          programs(FAMILIES_TC),
          new MapShape(CONFIG_MAP, "config", MapType.ARRAY, 4, CONFIG_BYTES, BpfMap.MMAPABLE));

  private Layout() {}

  /** The stages of a hook, by the numbers of {@code include/hook.h}. */
  private static MapShape programs(String name) {
    return new MapShape(name, name, MapType.PROG_ARRAY, 4, 4, 0);
  }

  private static MapShape table(String name, int entryBytes) {
    return new MapShape(name, name, MapType.ARRAY, 4, entryBytes, BpfMap.MMAPABLE, true);
  }

  private static MapShape shared(String name, int valueSize) {
    return new MapShape(name, name, MapType.ARRAY, 4, valueSize, BpfMap.MMAPABLE);
  }
}
