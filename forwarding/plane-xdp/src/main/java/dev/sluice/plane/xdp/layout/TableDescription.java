package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.lvs.connection.ConnectionState;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * Describes a plane's tables for versions with another layout: lines of text such as {@code
 * conn.seen=12}, in a map of their own. Offsets and sizes are in bytes, addresses and ports in
 * network order, times in jiffies.
 *
 * <p>A name never changes its meaning. A field that comes to mean something else gets another name,
 * and versions that look for the old one find nothing.
 */
public final class TableDescription {
  /**
   * Values missing in the description of planes with layout 18, the first that had one: it covered
   * connections only.
   */
  private static final Map<String, Long> UNSAID_18 =
      Map.ofEntries(
          Map.entry("real.method", 114L),
          Map.entry("real.method.nat", 1L),
          Map.entry("service.retired.connections", 72L),
          Map.entry("service.retired.in.packets", 80L),
          Map.entry("service.retired.in.bytes", 88L),
          Map.entry("service.retired.out.packets", 104L),
          Map.entry("service.retired.out.bytes", 112L),
          Map.entry("traffic.bytes", 48L),
          Map.entry("traffic.connections", 0L),
          Map.entry("traffic.in.packets", 8L),
          Map.entry("traffic.in.packets.known", 16L),
          Map.entry("traffic.in.bytes", 24L),
          Map.entry("traffic.out.packets", 32L),
          Map.entry("traffic.out.bytes", 40L),
          Map.entry("call.seed", 8L),
          Map.entry("askers.real", 16L),
          Map.entry("fragments.real", 0L),
          Map.entry("fragments.service", 4L),
          Map.entry("knobs", 200L),
          Map.entry("knobs.inherits", 0x200L));

  private final Map<String, Long> numbers;

  private TableDescription(Map<String, Long> numbers) {
    this.numbers = numbers;
  }

  /** The description of this version's tables. */
  public static TableDescription ours() {
    Map<String, Long> n = new LinkedHashMap<>();
    n.put("service.bytes", (long) Layout.Service.SIZE);
    n.put("service.flags", (long) Layout.Service.FLAGS);
    n.put("service.flag.used", (long) Layout.SERVICE_USED);
    n.put("service.flag.calls", (long) Layout.SERVICE_SIP);
    n.put("service.family", (long) Layout.Service.FAMILY);
    n.put("service.address", (long) Layout.Service.ADDRESS);
    n.put("service.port", (long) Layout.Service.PORT);
    n.put("service.protocol", (long) Layout.Service.PROTOCOL);
    n.put("service.mark", (long) Layout.Service.MARK);
    n.put("real.bytes", (long) Layout.Real.SIZE);
    n.put("real.flags", (long) Layout.Real.FLAGS);
    n.put("real.flag.used", (long) Layout.REAL_USED);
    n.put("real.family", (long) Layout.Real.FAMILY);
    n.put("real.address", (long) Layout.Real.ADDRESS);
    n.put("real.port", (long) Layout.Real.PORT);
    n.put("real.service", (long) Layout.Real.SERVICE_IDX);
    n.put("real.method", (long) Layout.Real.METHOD);
    n.put("real.method.nat", (long) Layout.METHOD_NAT);
    n.put("service.retired.connections", (long) Layout.Service.RETIRED_CONNECTIONS);
    n.put("service.retired.in.packets", (long) Layout.Service.RETIRED_PACKETS);
    n.put("service.retired.in.bytes", (long) Layout.Service.RETIRED_BYTES);
    n.put("service.retired.out.packets", (long) Layout.Service.RETIRED_OUT_PACKETS);
    n.put("service.retired.out.bytes", (long) Layout.Service.RETIRED_OUT_BYTES);
    n.put("owns.form", 1L); // another number when HeldCounts reads them otherwise
    n.put("drops.bytes", (long) Layout.Drops.SIZE);
    n.put("traffic.bytes", (long) Layout.Traffic.SIZE);
    n.put("traffic.connections", (long) Layout.Traffic.CONNECTIONS);
    n.put("traffic.in.packets", (long) Layout.Traffic.PACKETS);
    n.put("traffic.in.packets.known", (long) Layout.Traffic.FAST_PACKETS);
    n.put("traffic.in.bytes", (long) Layout.Traffic.BYTES);
    n.put("traffic.out.packets", (long) Layout.Traffic.OUT_PACKETS);
    n.put("traffic.out.bytes", (long) Layout.Traffic.OUT_BYTES);
    n.put("call.seed", (long) Layout.Config.SEED);
    n.put("askers.real", (long) Layout.NatClient.REAL_IDX);
    n.put("fragments.real", (long) Layout.FragEntry.REAL_IDX);
    n.put("fragments.service", (long) Layout.FragEntry.SERVICE_IDX);
    n.put("knobs", (long) Layout.Config.KNOBS);
    n.put("knobs.inherits", (long) Layout.KNOB_MIGRATING);
    n.put("client.bytes", (long) Layout.Address.SIZE);
    n.put("client.hash.factors", (long) Layout.Config.HASH_FACTOR);
    n.put("conn.bytes", (long) Layout.Conn.SIZE);
    n.put("conn.key", (long) Layout.Conn.KEY);
    n.put("conn.key.port.shift", (long) Integer.SIZE);
    n.put("conn.key.service.shift", (long) Layout.SERVICE_SHIFT);
    n.put("conn.key.service.mask", Layout.MAX_SERVICES - 1L);
    n.put("conn.key.lock.shift", (long) Long.numberOfTrailingZeros(Layout.KEY_LOCK));
    n.put("conn.meta", (long) Layout.Conn.META);
    n.put("conn.meta.real.mask", (long) Layout.REAL_MASK);
    n.put("conn.meta.state.shift", (long) Layout.STATE_SHIFT);
    n.put("conn.meta.state.mask", (long) Layout.STATE_MASK);
    n.put("conn.seen", (long) Layout.Conn.LAST_SEEN);
    // Full NAT. A connection's local port lies beside its entry, and what belongs to it in a table
    // of ports.
    n.put("real.flag.full.nat", (long) Layout.REAL_FNAT);
    n.put("source.bytes", (long) Layout.FnatSource.SIZE);
    n.put("source.turn", (long) Layout.FnatSource.PORT_CURSOR);
    n.put("local.address.bytes", (long) Layout.Address.SIZE);
    n.put("local.address.mask", Layout.MAX_LOCAL_ADDRS - 1L);
    n.put("given.port.bytes", (long) Layout.ConnLport.SIZE);
    n.put("given.port.number", (long) Layout.ConnLport.PORT);
    n.put("given.port.address", (long) Layout.ConnLport.ADDR_FLAGS);
    n.put("local.port.bytes", (long) Layout.LocalPort.SIZE);
    n.put("local.port.key", (long) Layout.LocalPort.KEY);
    n.put("local.port.number", (long) Layout.LocalPort.PORT);
    n.put("local.port.address", (long) Layout.LocalPort.ADDR_FLAGS);
    n.put("local.port.server.port", (long) Layout.LocalPort.SERVER_PORT);
    n.put("local.port.protocol", (long) Layout.LocalPort.PROTOCOL);
    n.put("local.port.shift.sequence", (long) Layout.LocalPort.SEQ_DELTA);
    n.put("local.port.shift.timestamp", (long) Layout.LocalPort.TSVAL_DELTA);
    n.put("local.port.shift.answer", (long) Layout.LocalPort.REPLY_SEQ_DELTA);
    n.put("local.port.next.sequence", (long) Layout.LocalPort.CLOSE_INFO);
    n.put("local.port.next.timestamp", (long) Layout.LocalPort.LAST_TSVAL);
    n.put("local.port.header", (long) Layout.LocalPort.HEADER_LEN);
    n.put("local.port.first", (long) Layout.LocalPort.FIRST_SEQ);
    n.put("local.port.address.told", (long) Layout.DELIVERY_BITS);
    n.put("local.port.address.proxied", (long) Layout.LPORT_SYNPROXY);
    n.put("proxied.port.bytes", (long) Layout.SynproxyPort.SIZE);
    n.put("proxied.port.shift.answer.timestamp", (long) Layout.SynproxyPort.REPLY_TSVAL_DELTA);
    n.put("proxied.port.state", (long) Layout.SynproxyPort.STATE);
    for (ConnectionState state : ConnectionState.values()) {
      n.put("state." + state.name(), (long) state.number());
    }
    // Numbers of the map `counters`.
    for (Verdict verdict : Verdict.values()) {
      n.put("verdict." + verdict.name(), (long) verdict.number());
    }
    for (Event event : Event.values()) {
      n.put("event." + event.name(), (long) Verdict.values().length + event.number());
    }
    return new TableDescription(n);
  }

  /** With what is known of its layout and missing in the description. */
  public TableDescription of(int layout) {
    Map<String, Long> whole = new LinkedHashMap<>(layout == 18 ? UNSAID_18 : Map.of());
    whole.putAll(numbers);
    return new TableDescription(whole);
  }

  /** With another number, or one more. */
  public TableDescription with(String name, long number) {
    Map<String, Long> changed = new LinkedHashMap<>(numbers);
    changed.put(name, number);
    return new TableDescription(changed);
  }

  /** Reads a map; skips unknown lines. */
  public static TableDescription read(MemorySegment map) {
    Map<String, Long> numbers = new LinkedHashMap<>();
    String text = new String(map.toArray(JAVA_BYTE), StandardCharsets.US_ASCII);
    for (String line : text.replace('\0', '\n').split("\n", -1)) {
      int equals = line.indexOf('=');
      if (equals > 0 && line.substring(equals + 1).matches("[0-9]{1,18}")) {
        numbers.put(line.substring(0, equals), Long.parseLong(line.substring(equals + 1)));
      }
    }
    return new TableDescription(numbers);
  }

  /** Fills the map. */
  public void write(MemorySegment map) {
    StringBuilder text = new StringBuilder();
    numbers.forEach((name, number) -> text.append(name).append('=').append(number).append('\n'));
    byte[] bytes = text.toString().getBytes(StandardCharsets.US_ASCII);
    map.fill((byte) 0);
    MemorySegment.copy(bytes, 0, map, JAVA_BYTE, 0, bytes.length);
  }

  /**
   * A number.
   *
   * @throws NoSuchElementException when the plane's version does not describe it
   */
  public long number(String name) {
    Long number = numbers.get(name);
    if (number == null) {
      throw new NoSuchElementException(name);
    }
    return number;
  }

  /** Whether the plane's version describes it. */
  public boolean has(String name) {
    return numbers.containsKey(name);
  }

  /** A {@link #number} that fits into 31 bits. */
  public int small(String name) {
    return Math.toIntExact(number(name));
  }

  /** Places in the map {@code counters} by the names of what is counted there. */
  public Map<String, Integer> counters() {
    Map<String, Integer> places = new LinkedHashMap<>();
    numbers.forEach((name, number) -> {
      if (name.startsWith("verdict.") || name.startsWith("event.")) {
        places.put(name, number.intValue());
      }
    });
    return places;
  }

  /** Our states by their numbers there; those that only that version has are missing. */
  public Map<Integer, ConnectionState> states() {
    Map<Integer, ConnectionState> states = new LinkedHashMap<>();
    for (ConnectionState state : ConnectionState.values()) {
      Long number = numbers.get("state." + state.name());
      if (number != null) {
        states.put(number.intValue(), state);
      }
    }
    return states;
  }
}
