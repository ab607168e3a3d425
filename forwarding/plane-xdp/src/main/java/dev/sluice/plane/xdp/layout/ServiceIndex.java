package dev.sluice.plane.xdp.layout;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A table in which programs find a service, or a NAT server, by address, port and protocol: buckets
 * of four, two candidate buckets by two hashes. The first bucket is preferred, so one cache line
 * answers. Keys of IPv6 have a hash of the address: two may be equal, and what they lead to
 * decides.
 */
public final class ServiceIndex {
  /** Keys of firewall marks: protocol 0, and for IPv6 this bit. */
  public static final long MARK6 = 1L << 63;

  public static final String FULL =
      "no room in the service table for one more service with this address; a plane with more"
          + " room for services is needed";

  private final MemorySegment table;
  private final int mask;
  private final IntFunction<InetAddress> addressOf;

  /** The one that was read last: only we write to it. */
  private final long[] bucket = new long[Layout.ServiceBucket.SIZE / Long.BYTES];

  /**
   * An address, port and protocol to look up.
   *
   * @param port 0: all of them
   * @param protocol null: all of them
   */
  public record Endpoint(InetAddress address, int port, @Nullable Protocol protocol) {
    public static Endpoint of(VirtualServer.Key service) {
      return new Endpoint(service.address(), service.port(), service.protocol());
    }

    /**
     * The source of answers of a service's server. A service of many ports keeps the client's port.
     */
    public static Endpoint of(RealKey server, VirtualServer.Key service) {
      if (service.mark() != 0) {
        return new Endpoint(server.address(), 0, null);
      }
      boolean own = service.port() != 0 && server.port() != 0;
      return new Endpoint(
          server.address(), own ? server.port() : service.port(), service.protocol());
    }

    /** As programs compute it. */
    public long key() {
      return ServiceIndex.key(address, port, protocol);
    }
  }

  /** The key of a service: its address's, as programs compute it, or its firewall mark's. */
  public static long key(VirtualServer.Key service) {
    if (service.mark() != 0) {
      return service.mark() | (service.ipv6() ? MARK6 : 0);
    }
    return Endpoint.of(service).key();
  }

  /**
   * @param addressOf the address of what a number in the table names
   */
  public ServiceIndex(MemorySegment table, IntFunction<InetAddress> addressOf) {
    this.table = table;
    this.addressOf = addressOf;
    this.mask = (int) (table.byteSize() / Layout.ServiceBucket.SIZE) - 1;
  }

  /** Buckets for so many services: at most a quarter full, so that two candidates suffice. */
  public static int bucketsFor(int services) {
    return Math.max(16, Integer.highestOneBit(Math.max(1, services - 1)) * 2);
  }

  /** The key of an address and port. */
  public static long key(InetAddress address, int port, @Nullable Protocol protocol) {
    boolean ipv6 = address instanceof Inet6Address;
    int name = ipv6 ? AddressBytes.endpointHash(address.getAddress()) : address(address);
    return (name & 0xffffffffL)
        | (ipv6 ? Layout.WAY_IPV6 : 0)
        | (port(port) & 0xffffL) << 32
        | (protocol == null ? 0L : (long) protocol.number() << 48);
  }

  /** An IPv4 address as it lies in memory, read as a little-endian number. */
  public static int address(InetAddress address) {
    byte[] bytes = address.getAddress();
    return (bytes[0] & 0xff) | (bytes[1] & 0xff) << 8 | (bytes[2] & 0xff) << 16 | bytes[3] << 24;
  }

  /** An address in 32 bits as the hash schedulers see it: IPv4 as a number, IPv6's words xor-ed. */
  public static int fold(InetAddress address) {
    ByteBuffer words = ByteBuffer.wrap(address.getAddress());
    int folded = 0;
    while (words.hasRemaining()) {
      folded ^= words.getInt();
    }
    return folded;
  }

  /** A port in network order, read as a little-endian number. */
  public static int port(int port) {
    return (port & 0xff) << 8 | port >>> 8;
  }

  /** The hash function of datapath/service/endpoint.h: the upper half of a product. */
  public static long hash(long key) {
    return key * Layout.SERVICE_HASH;
  }

  private long first(long hash) {
    return (long) ((int) (hash >>> 48) & mask) * Layout.ServiceBucket.SIZE;
  }

  private long second(long hash) {
    return (long) ((int) (hash >>> 32) & mask) * Layout.ServiceBucket.SIZE;
  }

  /**
   * Makes programs find the service.
   *
   * @throws PlaneException when both buckets are full
   */
  public void put(Endpoint endpoint, int service) {
    if (find(endpoint) < 0) {
      add(endpoint, service);
    }
  }

  /**
   * Adds an endpoint that {@link #find} does not find.
   *
   * @throws PlaneException when both buckets are full
   */
  public void add(Endpoint endpoint, int service) {
    long key = endpoint.key();
    long hash = hash(key);
    long way = freeWay(first(hash));
    if (way < 0) {
      way = freeWay(second(hash));
    }
    if (way < 0) {
      way = makeRoom(first(hash), second(hash));
    }
    write(way, key, service, 0);
  }

  private long freeWay(long at) {
    read(at);
    for (int i = 0; i < Layout.WAYS; i++) {
      if (key(i) == 0) {
        return at + (long) i * Layout.ServiceWay.SIZE;
      }
    }
    return -1;
  }

  private void read(long at) {
    MemorySegment.copy(table, ValueLayout.JAVA_LONG, at, bucket, 0, bucket.length);
  }

  /** The key of a way in the bucket that was read. */
  private long key(int way) {
    return bucket[(way * Layout.ServiceWay.SIZE + Layout.ServiceWay.KEY) / Long.BYTES];
  }

  private int service(int way) {
    return (int) bucket[(way * Layout.ServiceWay.SIZE + Layout.ServiceWay.INDEX) / Long.BYTES];
  }

  private void write(long way, long key, int service, int fullNat) {
    SharedMemory.putInt(table, way + Layout.ServiceWay.FNAT_HINT, fullNat);
    SharedMemory.putInt(table, way + Layout.ServiceWay.INDEX, service);
    SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, key);
  }

  /** An entry that can move to its other bucket, and so make place for the one before it. */
  private record Move(long way, @Nullable Move before) {}

  /**
   * Frees a way in one of two full buckets: entries go to their other buckets. Addresses in a row
   * crowd together, so this happens long before the table is full.
   */
  private long makeRoom(long first, long second) {
    Deque<Move> moves = new ArrayDeque<>();
    Set<Long> seen = new HashSet<>();
    for (long bucket : new long[] {first, second}) {
      offer(moves, seen, bucket, null);
    }
    while (!moves.isEmpty()) {
      Move move = moves.remove();
      long hash = hash(table.get(ValueLayout.JAVA_LONG, move.way + Layout.ServiceWay.KEY));
      long here = move.way - move.way % Layout.ServiceBucket.SIZE;
      long other = here == first(hash) ? second(hash) : first(hash);
      long free = freeWay(other);
      if (free >= 0) {
        return shift(move, free);
      }
      offer(moves, seen, other, move);
    }
    throw PlaneException.tableFull(FULL);
  }

  private static void offer(Deque<Move> moves, Set<Long> seen, long bucket, @Nullable Move before) {
    if (seen.add(bucket)) {
      for (int i = 0; i < Layout.WAYS; i++) {
        moves.add(new Move(bucket + (long) i * Layout.ServiceWay.SIZE, before));
      }
    }
  }

  /** Carries out the moves, the last one first; the way that is free then. */
  private long shift(Move last, long free) {
    long to = free;
    for (Move move = last; move != null; move = move.before) {
      long way = move.way;
      write(
          to,
          table.get(ValueLayout.JAVA_LONG, way + Layout.ServiceWay.KEY),
          table.get(ValueLayout.JAVA_INT, way + Layout.ServiceWay.INDEX),
          table.get(ValueLayout.JAVA_INT, way + Layout.ServiceWay.FNAT_HINT));
      // A program that looked into the other bucket before the copy came must still find this one.
      SharedMemory.letProgramsPass();
      SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, 0);
      to = way;
    }
    return to;
  }

  /** Says whether programs should fetch a local port with each entry of a service. */
  public void fullNat(Endpoint endpoint, boolean has) {
    long way = find(endpoint);
    if (way >= 0) {
      SharedMemory.putInt(table, way + Layout.ServiceWay.FNAT_HINT, has ? 1 : 0);
    }
  }

  /** Makes programs forget the service. */
  public void remove(Endpoint endpoint) {
    long way = find(endpoint);
    if (way >= 0) {
      SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, 0);
    }
  }

  /** The number at this key; 0: none. */
  public int get(Endpoint endpoint) {
    long place = find(endpoint);
    return place < 0 ? 0 : get(place);
  }

  /** The number at a place that {@link #find} answered, before any other change. */
  public int get(long place) {
    return table.get(ValueLayout.JAVA_INT, place + Layout.ServiceWay.INDEX);
  }

  /** Changes the number there. */
  public void replace(long place, int number) {
    SharedMemory.putInt(table, place + Layout.ServiceWay.INDEX, number);
  }

  /** The place of this key; negative: it has none. */
  public long find(Endpoint endpoint) {
    long key = endpoint.key();
    long hash = hash(key);
    long way = findIn(first(hash), key, endpoint.address());
    return way >= 0 ? way : findIn(second(hash), key, endpoint.address());
  }

  private long findIn(long at, long key, InetAddress address) {
    read(at);
    for (int i = 0; i < Layout.WAYS; i++) {
      if (key(i) == key
          && ((key & Layout.WAY_IPV6) == 0 || addressOf.apply(service(i)).equals(address))) {
        return at + (long) i * Layout.ServiceWay.SIZE;
      }
    }
    return -1;
  }
}
