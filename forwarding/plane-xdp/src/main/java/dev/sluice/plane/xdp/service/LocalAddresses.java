package dev.sluice.plane.xdp.service;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.lvs.PlaneException;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The addresses of ours that servers with full NAT see, as {@code datapath/fnat/lport_assign.h}
 * reads them. Each different list lies in a row of its own in the table of addresses; a server's
 * record says where. A row stays as long as a server has it, and its place is used again when there
 * is no other left.
 *
 * <p>Rows are made under a lock, as a migration's last walk asks for numbers on another thread.
 */
public final class LocalAddresses {
  /** By their numbers in the programs. */
  private static final List<ClientAddress> TELLS =
      List.of(
          ClientAddress.HIDDEN, ClientAddress.TOA, ClientAddress.PROXY_V1, ClientAddress.PROXY_V2);

  private final MemorySegment sources;
  private final MemorySegment addresses;

  /** The first number of each row; number 0 stays empty. */
  private final Map<List<InetAddress>, Integer> rows = new HashMap<>();

  /** The row of each server. */
  private final Map<Integer, List<InetAddress>> ofReal = new HashMap<>();

  /** Of single addresses, also of those that only connections of before have. */
  private final Map<InetAddress, Integer> numbers = new HashMap<>();

  private int end = 1;

  LocalAddresses(PlaneMaps maps) {
    sources = maps.sources;
    addresses = maps.localAddresses;
    // An adopted plane's connections may have addresses that no server has any more.
    for (int i = Layout.MAX_LOCAL_ADDRS - 1; i > 0 && end == 1; i--) {
      long at = (long) i * Layout.Address.SIZE;
      if ((addresses.get(JAVA_LONG, at) | addresses.get(JAVA_LONG, at + Long.BYTES)) != 0) {
        end = i + 1;
      }
    }
  }

  /** The number of an address that another plane's connections have; 0: there is no room for it. */
  synchronized int number(InetAddress address) {
    Integer known = numbers.get(address);
    if (known == null) {
      known =
          rows.entrySet().stream()
              .filter(row -> row.getKey().contains(address))
              .map(row -> row.getValue() + row.getKey().indexOf(address))
              .findFirst()
              .orElse(null);
    }
    if (known == null && end < Layout.MAX_LOCAL_ADDRS) {
      known = row(List.of(address));
    }
    if (known != null) {
      numbers.put(address, known);
    }
    return known == null ? 0 : known;
  }

  /** Lets the ports of a server go on in turn, as another plane gave them. */
  void turn(int real, int next) {
    sources.set(JAVA_INT, line(real) + Layout.FnatSource.PORT_CURSOR, next);
  }

  /** Reads what a server of an adopted plane sees, so that nothing changes for it meanwhile. */
  synchronized FullNat adopt(int real, int family) {
    long line = line(real);
    int range = sources.get(JAVA_INT, line + Layout.FnatSource.ADDR_RANGE);
    int first = range & 0xffff;
    int count = range >>> 16;
    List<InetAddress> row = new ArrayList<>();
    for (int i = first; i < first + count; i++) {
      row.add(AddressBytes.read(addresses, (long) i * Layout.Address.SIZE, family));
    }
    if (!row.isEmpty()) {
      rows.put(List.copyOf(row), first);
      ofReal.put(real, List.copyOf(row));
      end = Math.max(end, first + count);
    }
    int tells = sources.get(JAVA_INT, line + Layout.FnatSource.ADDR_METHOD);
    return new FullNat(row, tells < TELLS.size() ? TELLS.get(tells) : ClientAddress.HIDDEN);
  }

  private static long line(int real) {
    return (long) real * Layout.FnatSource.SIZE;
  }

  /**
   * Sets the addresses that a server sees; none: it gets no packets.
   *
   * @throws PlaneException when there is no room for so many
   */
  synchronized void write(int real, List<InetAddress> local) {
    List<InetAddress> before = ofReal.get(real);
    if (Objects.equals(before, local)) {
      return;
    }
    int first = local.isEmpty() ? 0 : row(local);
    long line = line(real);
    if (before == null) {
      // Another director may have begun at the first port, and the server remembers it.
      sources.set(
          JAVA_INT,
          line + Layout.FnatSource.PORT_CURSOR,
          ThreadLocalRandom.current().nextInt(1 << 16));
    }
    SharedMemory.putInt(sources, line + Layout.FnatSource.ADDR_RANGE, first | local.size() << 16);
    ofReal.put(real, List.copyOf(local));
  }

  /**
   * Sets how a server learns who its client is; open connections go on as they are.
   *
   * @param narrow whether the link has no room for that in a packet of IPv6's smallest MTU
   */
  void write(int real, ClientAddress tells, int room, boolean narrow) {
    writeRoom(real, room, narrow);
    SharedMemory.putInt(sources, line(real) + Layout.FnatSource.ADDR_METHOD, TELLS.indexOf(tells));
  }

  /** Lets a server see its clients themselves: NAT behind a SYN proxy. */
  void showClients(int real) {
    writeRoom(real, 0, false);
    SharedMemory.putInt(
        sources, line(real) + Layout.FnatSource.ADDR_METHOD, Layout.CLIENT_ADDR_AS_SOURCE);
  }

  /** The last byte of that word is the programs': {@code unstamped}. */
  private void writeRoom(int real, int room, boolean narrow) {
    SharedMemory.changeBits(
        sources,
        line(real) + Layout.FnatSource.HEADER_RESERVE,
        0xff_ffff,
        room | (narrow ? 1 << Short.SIZE : 0));
  }

  /** Whether {@link #showClients} has been called for this server with full NAT. */
  public static boolean showsClients(PlaneMaps maps, int real) {
    return maps.sources.get(JAVA_INT, line(real) + Layout.FnatSource.ADDR_METHOD)
        == Layout.CLIENT_ADDR_AS_SOURCE;
  }

  /** The most bytes of a packet that this takes. */
  static int room(ClientAddress tells, boolean ipv6) {
    return switch (tells) {
      case HIDDEN -> 0;
      case TOA -> ipv6 ? 20 : 8;
      case PROXY_V1 -> ipv6 ? 104 : 56;
      case PROXY_V2 -> ipv6 ? 52 : 28;
    };
  }

  /** The addresses that a server sees. */
  List<InetAddress> of(int real) {
    return ofReal.getOrDefault(real, List.of());
  }

  /** Forgets a server. */
  void forget(int real) {
    if (ofReal.remove(real) != null) {
      sources.asSlice(line(real), Layout.FnatSource.SIZE).fill((byte) 0);
    }
  }

  private int row(List<InetAddress> local) {
    Integer known = rows.get(local);
    if (known != null) {
      return known;
    }
    int first = free(local.size());
    for (int i = 0; i < local.size(); i++) {
      AddressBytes.write(addresses, (long) (first + i) * Layout.Address.SIZE, local.get(i));
    }
    rows.put(List.copyOf(local), first);
    return first;
  }

  private int free(int count) {
    if (end + count <= Layout.MAX_LOCAL_ADDRS) {
      end += count;
      return end - count;
    }
    Set<List<InetAddress>> used = new HashSet<>(ofReal.values());
    rows.keySet().removeIf(row -> !used.contains(row));
    numbers.clear();
    int first = 1;
    while (first + count <= Layout.MAX_LOCAL_ADDRS) {
      int next = after(first, count);
      if (next == first) {
        return first;
      }
      first = next;
    }
    throw new PlaneException(
        "there is no room for more than " + (Layout.MAX_LOCAL_ADDRS - 1) + " local addresses");
  }

  /** The end of a row that lies there; the place itself when it is free. */
  private int after(int first, int count) {
    return rows.entrySet().stream()
        .filter(row -> row.getValue() < first + count)
        .mapToInt(row -> row.getValue() + row.getKey().size())
        .filter(rowEnd -> rowEnd > first)
        .max()
        .orElse(first);
  }
}
