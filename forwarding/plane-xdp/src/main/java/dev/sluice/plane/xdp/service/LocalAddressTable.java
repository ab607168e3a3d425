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
 * Manages the local addresses of full NAT, which are the source addresses from which the director
 * connects to a real server, in the BPF maps that {@code datapath/fnat/lport_assign.h} reads.
 *
 * <p>All local addresses lie in one array. Each distinct list of addresses occupies a contiguous
 * <em>range</em> of the array, which servers with the same list share. A server's {@code struct
 * fnat_source} holds the start and length of its range, its port cursor, and the method by which
 * the server learns the client's address. A range stays while any server uses it. Unused ranges are
 * reclaimed only when the end of the array is reached.
 *
 * <p>{@link ServerForwardingWriter} uses the table on the core thread. Ranges are allocated under a
 * lock, because the last pass of a connection migration calls {@link #indexOf} on another thread.
 */
public final class LocalAddressTable {
  /**
   * The methods of passing the client's address to the server, indexed by their codes in the BPF
   * programs.
   */
  private static final List<ClientAddress> CLIENT_ADDRESS_METHODS =
      List.of(
          ClientAddress.HIDDEN, ClientAddress.TOA, ClientAddress.PROXY_V1, ClientAddress.PROXY_V2);

  private final MemorySegment sourceRecords;
  private final MemorySegment addresses;

  /** The start index of the range of each list of addresses. Index 0 is never used. */
  private final Map<List<InetAddress>, Integer> rangeStarts = new HashMap<>();

  /** The local addresses of each server, by server index. */
  private final Map<Integer, List<InetAddress>> addressesByReal = new HashMap<>();

  /**
   * Caches the results of {@link #indexOf}, including addresses that only imported connections use.
   */
  private final Map<InetAddress, Integer> indexByAddress = new HashMap<>();

  /** The first index after the part of the array that has ever been allocated. */
  private int allocatedEnd = 1;

  LocalAddressTable(PlaneMaps maps) {
    sourceRecords = maps.fullNatSources;
    addresses = maps.localAddresses;
    // Start behind the last used slot: connections of an adopted plane may refer to addresses that
    // no server has any more.
    for (int i = Layout.MAX_LOCAL_ADDRS - 1; i > 0 && allocatedEnd == 1; i--) {
      long offsetInTable = (long) i * Layout.Address.SIZE;
      if ((addresses.get(JAVA_LONG, offsetInTable)
              | addresses.get(JAVA_LONG, offsetInTable + Long.BYTES))
          != 0) {
        allocatedEnd = i + 1;
      }
    }
  }

  /**
   * Returns the index of a local address that an imported connection uses, and adds the address if
   * necessary. Returns 0 if the array is full.
   */
  synchronized int indexOf(InetAddress address) {
    Integer index = indexByAddress.get(address);
    if (index == null) {
      index =
          rangeStarts.entrySet().stream()
              .filter(range -> range.getKey().contains(address))
              .map(range -> range.getValue() + range.getKey().indexOf(address))
              .findFirst()
              .orElse(null);
    }
    if (index == null && allocatedEnd < Layout.MAX_LOCAL_ADDRS) {
      index = findOrAddRange(List.of(address));
    }
    if (index != null) {
      indexByAddress.put(address, index);
    }
    return index == null ? 0 : index;
  }

  /**
   * Sets the cursor from which the server's next local port is allocated, in order to continue
   * where a replaced plane has stopped.
   */
  void setPortCursor(int real, int cursor) {
    sourceRecords.set(JAVA_INT, sourceOffset(real) + Layout.FnatSource.PORT_CURSOR, cursor);
  }

  /**
   * Reads and returns the full-NAT settings of a server in an adopted plane, and reserves the
   * server's range so that its addresses stay unchanged.
   */
  synchronized FullNat adopt(int real, int family) {
    long offset = sourceOffset(real);
    // The lower 16 bits are the index of the first address, and the upper 16 bits are the number of
    // addresses.
    int packedRange = sourceRecords.get(JAVA_INT, offset + Layout.FnatSource.ADDR_RANGE);
    int first = packedRange & 0xffff;
    int count = packedRange >>> 16;
    List<InetAddress> range = new ArrayList<>();
    for (int i = first; i < first + count; i++) {
      range.add(AddressBytes.read(addresses, (long) i * Layout.Address.SIZE, family));
    }
    if (!range.isEmpty()) {
      rangeStarts.put(List.copyOf(range), first);
      addressesByReal.put(real, List.copyOf(range));
      allocatedEnd = Math.max(allocatedEnd, first + count);
    }
    int addressMethod = sourceRecords.get(JAVA_INT, offset + Layout.FnatSource.ADDR_METHOD);
    return new FullNat(
        range,
        addressMethod < CLIENT_ADDRESS_METHODS.size()
            ? CLIENT_ADDRESS_METHODS.get(addressMethod)
            : ClientAddress.HIDDEN);
  }

  private static long sourceOffset(int real) {
    return (long) real * Layout.FnatSource.SIZE;
  }

  /**
   * Sets the local addresses of a server. With an empty list, the server gets no packets.
   *
   * @throws PlaneException if the array has no space for the addresses
   */
  synchronized void write(int real, List<InetAddress> localAddresses) {
    List<InetAddress> previous = addressesByReal.get(real);
    if (Objects.equals(previous, localAddresses)) {
      return;
    }
    int first = localAddresses.isEmpty() ? 0 : findOrAddRange(localAddresses);
    long offset = sourceOffset(real);
    if (previous == null) {
      // Start at a random port. Another director may have started at the first port, and the server
      // may still remember those connections.
      sourceRecords.set(
          JAVA_INT,
          offset + Layout.FnatSource.PORT_CURSOR,
          ThreadLocalRandom.current().nextInt(1 << 16));
    }
    SharedMemory.putInt(
        sourceRecords, offset + Layout.FnatSource.ADDR_RANGE, first | localAddresses.size() << 16);
    addressesByReal.put(real, List.copyOf(localAddresses));
  }

  /**
   * Sets the method by which a server learns the client's address. Open connections keep their
   * method.
   *
   * @param headerBytes the maximum number of bytes that the method adds to a packet
   * @param narrowPath whether these bytes do not fit on the path when the packet has IPv6's minimum
   *     MTU
   */
  void write(int real, ClientAddress addressMethod, int headerBytes, boolean narrowPath) {
    writeHeaderBytes(real, headerBytes, narrowPath);
    SharedMemory.putInt(
        sourceRecords,
        sourceOffset(real) + Layout.FnatSource.ADDR_METHOD,
        CLIENT_ADDRESS_METHODS.indexOf(addressMethod));
  }

  /**
   * Makes the programs keep the client's address as the source of packets to this server. This is
   * the mode for NAT behind a SYN proxy; see {@link SynProxyNatAdapter}.
   */
  void preserveClientSource(int real) {
    writeHeaderBytes(real, 0, false);
    SharedMemory.putInt(
        sourceRecords,
        sourceOffset(real) + Layout.FnatSource.ADDR_METHOD,
        Layout.CLIENT_ADDR_AS_SOURCE);
  }

  /**
   * Writes the header size and the narrow-path flag. The last byte of the same word, {@code
   * no_timestamps}, belongs to the BPF programs and is preserved.
   */
  private void writeHeaderBytes(int real, int headerBytes, boolean narrowPath) {
    SharedMemory.updateBits(
        sourceRecords,
        sourceOffset(real) + Layout.FnatSource.HEADER_RESERVE,
        0xff_ffff,
        headerBytes | (narrowPath ? 1 << Short.SIZE : 0));
  }

  /** Returns whether {@link #preserveClientSource} has been called for this full-NAT server. */
  public static boolean preservesClientSource(PlaneMaps maps, int real) {
    return maps.fullNatSources.get(JAVA_INT, sourceOffset(real) + Layout.FnatSource.ADDR_METHOD)
        == Layout.CLIENT_ADDR_AS_SOURCE;
  }

  /** Returns the maximum number of bytes that the method adds to a packet. */
  static int maxHeaderBytes(ClientAddress addressMethod, boolean ipv6) {
    return switch (addressMethod) {
      case HIDDEN -> 0;
      case TOA -> ipv6 ? 20 : 8;
      case PROXY_V1 -> ipv6 ? 104 : 56;
      case PROXY_V2 -> ipv6 ? 52 : 28;
    };
  }

  /** Returns the local addresses of a server. */
  List<InetAddress> addressesOf(int real) {
    return addressesByReal.getOrDefault(real, List.of());
  }

  /** Clears the record of a server whose index is being freed. */
  void remove(int real) {
    if (addressesByReal.remove(real) != null) {
      sourceRecords.asSlice(sourceOffset(real), Layout.FnatSource.SIZE).fill((byte) 0);
    }
  }

  private int findOrAddRange(List<InetAddress> localAddresses) {
    Integer index = rangeStarts.get(localAddresses);
    if (index != null) {
      return index;
    }
    int first = allocate(localAddresses.size());
    for (int i = 0; i < localAddresses.size(); i++) {
      AddressBytes.write(
          addresses, (long) (first + i) * Layout.Address.SIZE, localAddresses.get(i));
    }
    rangeStarts.put(List.copyOf(localAddresses), first);
    return first;
  }

  /**
   * Returns the start of a free range of the given length. If the end of the array is reached,
   * drops the unused ranges and takes the first gap that fits.
   */
  private int allocate(int count) {
    if (allocatedEnd + count <= Layout.MAX_LOCAL_ADDRS) {
      allocatedEnd += count;
      return allocatedEnd - count;
    }
    Set<List<InetAddress>> used = new HashSet<>(addressesByReal.values());
    rangeStarts.keySet().removeIf(range -> !used.contains(range));
    indexByAddress.clear();
    int first = 1;
    while (first + count <= Layout.MAX_LOCAL_ADDRS) {
      int next = endOfOverlap(first, count);
      if (next == first) {
        return first;
      }
      first = next;
    }
    throw new PlaneException(
        "there is no room for more than " + (Layout.MAX_LOCAL_ADDRS - 1) + " local addresses");
  }

  /**
   * Returns the end of the last range that overlaps the given slots, or {@code first} if the slots
   * are free.
   */
  private int endOfOverlap(int first, int count) {
    return rangeStarts.entrySet().stream()
        .filter(range -> range.getValue() < first + count)
        .mapToInt(range -> range.getValue() + range.getKey().size())
        .filter(rangeEnd -> rangeEnd > first)
        .max()
        .orElse(first);
  }
}
