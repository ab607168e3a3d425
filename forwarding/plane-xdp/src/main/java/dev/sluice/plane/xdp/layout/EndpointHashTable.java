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
 * Writes a hash table in which the BPF programs look up an address, port and protocol. A plane has
 * two such tables: one gives the index of a service, and the other gives the index of the NAT
 * server from which a reply comes.
 *
 * <p>It is a cuckoo hash table. Each key has two candidate buckets, and each bucket has four slots,
 * called ways. The first bucket is preferred, so a lookup usually reads one cache line. If both
 * buckets are full, other entries are moved to their alternative buckets.
 *
 * <p>The key of an IPv6 endpoint has only a hash of the address. Two keys may therefore be equal,
 * and the full address of the service or server decides.
 *
 * <p>The BPF programs read the table concurrently. Only the thread that owns the plane may use an
 * instance. The static methods, which compute keys and byte orders as the programs do, may be
 * called from any thread.
 */
public final class EndpointHashTable {
  /** Marks the key of an IPv6 firewall mark service. The keys of firewall marks have protocol 0. */
  public static final long MARK_IPV6_BIT = 1L << 63;

  public static final String TABLE_FULL_MESSAGE =
      "no room in the service table for one more service with this address; a plane with more"
          + " room for services is needed";

  private final MemorySegment table;
  private final int mask;
  private final IntFunction<InetAddress> addressOf;

  /**
   * A copy of the bucket that was read last. It is accurate because the BPF programs never write to
   * the table.
   */
  private final long[] bucket = new long[Layout.ServiceBucket.SIZE / Long.BYTES];

  /**
   * An address, port and protocol to look up.
   *
   * @param port the port, or 0 for all ports
   * @param protocol the protocol, or null for all protocols
   */
  public record Endpoint(InetAddress address, int port, @Nullable Protocol protocol) {
    public static Endpoint of(VirtualServer.Key service) {
      return new Endpoint(service.address(), service.port(), service.protocol());
    }

    /**
     * Returns the endpoint from which a server's replies come. In a service with many ports, the
     * server is reached at the port to which the client has connected, so the endpoint matches all
     * ports.
     */
    public static Endpoint of(RealKey server, VirtualServer.Key service) {
      if (service.mark() != 0) {
        return new Endpoint(server.address(), 0, null);
      }
      boolean useServerPort = service.port() != 0 && server.port() != 0;
      return new Endpoint(
          server.address(), useServerPort ? server.port() : service.port(), service.protocol());
    }

    /** Returns the table key, as the BPF programs compute it. */
    public long key() {
      return EndpointHashTable.key(address, port, protocol);
    }
  }

  /**
   * Returns the key of a service: that of its endpoint, as the BPF programs compute it, or that of
   * its firewall mark.
   */
  public static long key(VirtualServer.Key service) {
    if (service.mark() != 0) {
      return service.mark() | (service.ipv6() ? MARK_IPV6_BIT : 0);
    }
    return Endpoint.of(service).key();
  }

  /**
   * Wraps the mapped memory of a table.
   *
   * @param addressOf returns the full address of the service or server with an index
   */
  public EndpointHashTable(MemorySegment table, IntFunction<InetAddress> addressOf) {
    this.table = table;
    this.addressOf = addressOf;
    this.mask = (int) (table.byteSize() / Layout.ServiceBucket.SIZE) - 1;
  }

  /**
   * Returns the number of buckets for this many services. The table is then at most a quarter full,
   * so that two candidate buckets suffice.
   */
  public static int bucketsFor(int services) {
    return Math.max(16, Integer.highestOneBit(Math.max(1, services - 1)) * 2);
  }

  /** Returns the table key of an address, port and protocol. */
  public static long key(InetAddress address, int port, @Nullable Protocol protocol) {
    boolean ipv6 = address instanceof Inet6Address;
    int addressBits = ipv6 ? AddressBytes.endpointHash(address.getAddress()) : rawIpv4(address);
    return (addressBits & 0xffffffffL)
        | (ipv6 ? Layout.WAY_IPV6 : 0)
        | (swapPortBytes(port) & 0xffffL) << 32
        | (protocol == null ? 0L : (long) protocol.number() << 48);
  }

  /** Returns the four bytes of an IPv4 address, read as a little-endian number. */
  public static int rawIpv4(InetAddress address) {
    byte[] bytes = address.getAddress();
    return (bytes[0] & 0xff) | (bytes[1] & 0xff) << 8 | (bytes[2] & 0xff) << 16 | bytes[3] << 24;
  }

  /**
   * Folds an address into 32 bits as the hash schedulers do: an IPv4 address is taken as a number,
   * and the four words of an IPv6 address are combined by XOR.
   */
  public static int fold(InetAddress address) {
    ByteBuffer words = ByteBuffer.wrap(address.getAddress());
    int folded = 0;
    while (words.hasRemaining()) {
      folded ^= words.getInt();
    }
    return folded;
  }

  /**
   * Swaps the two bytes of a port. That converts in either direction between a port number and its
   * network byte order in a map.
   */
  public static int swapPortBytes(int port) {
    return (port & 0xff) << 8 | port >>> 8;
  }

  /**
   * Returns the hash of a key, as datapath/service/endpoint_lookup.h computes it. The upper half of
   * the product selects the buckets.
   */
  public static long hash(long key) {
    return key * Layout.SERVICE_HASH;
  }

  private long firstBucket(long hash) {
    return (long) ((int) (hash >>> 48) & mask) * Layout.ServiceBucket.SIZE;
  }

  private long secondBucket(long hash) {
    return (long) ((int) (hash >>> 32) & mask) * Layout.ServiceBucket.SIZE;
  }

  /**
   * Adds an endpoint that leads to the given index, unless the endpoint is already in the table.
   *
   * @throws PlaneException if both of its buckets are full and no entry can be moved
   */
  public void put(Endpoint endpoint, int service) {
    if (find(endpoint) < 0) {
      add(endpoint, service);
    }
  }

  /**
   * Adds an endpoint that {@link #find} does not find.
   *
   * @throws PlaneException if both of its buckets are full and no entry can be moved
   */
  public void add(Endpoint endpoint, int service) {
    long key = endpoint.key();
    long hash = hash(key);
    long way = freeWay(firstBucket(hash));
    if (way < 0) {
      way = freeWay(secondBucket(hash));
    }
    if (way < 0) {
      way = freeWayByMoving(firstBucket(hash), secondBucket(hash));
    }
    writeWay(way, key, service, 0);
  }

  private long freeWay(long bucketOffset) {
    readBucket(bucketOffset);
    for (int i = 0; i < Layout.WAYS; i++) {
      if (key(i) == 0) {
        return bucketOffset + (long) i * Layout.ServiceWay.SIZE;
      }
    }
    return -1;
  }

  private void readBucket(long bucketOffset) {
    MemorySegment.copy(table, ValueLayout.JAVA_LONG, bucketOffset, bucket, 0, bucket.length);
  }

  /** Returns the key of a way in the bucket that was read last. */
  private long key(int way) {
    return bucket[(way * Layout.ServiceWay.SIZE + Layout.ServiceWay.KEY) / Long.BYTES];
  }

  private int service(int way) {
    return (int) bucket[(way * Layout.ServiceWay.SIZE + Layout.ServiceWay.INDEX) / Long.BYTES];
  }

  private void writeWay(long way, long key, int service, int fullNat) {
    SharedMemory.putInt(table, way + Layout.ServiceWay.FNAT_HINT, fullNat);
    SharedMemory.putInt(table, way + Layout.ServiceWay.INDEX, service);
    // The key is written last, because it makes the entry visible to the BPF programs.
    SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, key);
  }

  /**
   * A step in a chain of moves: the entry at the offset {@code way} moves to its other bucket,
   * which frees its way for the entry of the previous step.
   */
  private record Move(long way, @Nullable Move previous) {}

  /**
   * Frees a way in one of two full buckets, and returns its offset. A breadth-first search finds
   * the shortest chain of entries that can move to their other buckets. Consecutive addresses
   * cluster in the same buckets, so this is needed long before the table is full.
   */
  private long freeWayByMoving(long first, long second) {
    Deque<Move> moves = new ArrayDeque<>();
    Set<Long> seen = new HashSet<>();
    for (long bucket : new long[] {first, second}) {
      enqueueBucket(moves, seen, bucket, null);
    }
    while (!moves.isEmpty()) {
      Move move = moves.remove();
      long hash = hash(table.get(ValueLayout.JAVA_LONG, move.way + Layout.ServiceWay.KEY));
      long currentBucket = move.way - move.way % Layout.ServiceBucket.SIZE;
      long otherBucket =
          currentBucket == firstBucket(hash) ? secondBucket(hash) : firstBucket(hash);
      long free = freeWay(otherBucket);
      if (free >= 0) {
        return applyMoves(move, free);
      }
      enqueueBucket(moves, seen, otherBucket, move);
    }
    throw PlaneException.tableFull(TABLE_FULL_MESSAGE);
  }

  private static void enqueueBucket(
      Deque<Move> moves, Set<Long> seen, long bucket, @Nullable Move previous) {
    if (seen.add(bucket)) {
      for (int i = 0; i < Layout.WAYS; i++) {
        moves.add(new Move(bucket + (long) i * Layout.ServiceWay.SIZE, previous));
      }
    }
  }

  /**
   * Carries out a chain of moves, beginning with the last, and returns the offset of the way that
   * is then free.
   */
  private long applyMoves(Move last, long free) {
    long to = free;
    for (Move move = last; move != null; move = move.previous) {
      long way = move.way;
      writeWay(
          to,
          table.get(ValueLayout.JAVA_LONG, way + Layout.ServiceWay.KEY),
          table.get(ValueLayout.JAVA_INT, way + Layout.ServiceWay.INDEX),
          table.get(ValueLayout.JAVA_INT, way + Layout.ServiceWay.FNAT_HINT));
      // A BPF program that read the other bucket before the copy arrived must still find the entry
      // here.
      SharedMemory.awaitInFlightPackets();
      SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, 0);
      to = way;
    }
    return to;
  }

  /**
   * Sets the hint by which the BPF programs prefetch the full NAT local port together with each
   * connection entry of a service.
   */
  public void setFullNatHint(Endpoint endpoint, boolean enabled) {
    long way = find(endpoint);
    if (way >= 0) {
      SharedMemory.putInt(table, way + Layout.ServiceWay.FNAT_HINT, enabled ? 1 : 0);
    }
  }

  /** Removes an endpoint, if it is in the table. */
  public void remove(Endpoint endpoint) {
    long way = find(endpoint);
    if (way >= 0) {
      SharedMemory.putLong(table, way + Layout.ServiceWay.KEY, 0);
    }
  }

  /** Returns the index to which an endpoint leads, or 0 if the endpoint is not in the table. */
  public int get(Endpoint endpoint) {
    long wayOffset = find(endpoint);
    return wayOffset < 0 ? 0 : get(wayOffset);
  }

  /**
   * Returns the index that is stored at an offset from {@link #find}. The offset is valid only
   * until the table changes.
   */
  public int get(long wayOffset) {
    return table.get(ValueLayout.JAVA_INT, wayOffset + Layout.ServiceWay.INDEX);
  }

  /** Changes the index that is stored at an offset from {@link #find}. */
  public void replace(long wayOffset, int number) {
    SharedMemory.putInt(table, wayOffset + Layout.ServiceWay.INDEX, number);
  }

  /**
   * Returns the byte offset of an endpoint's way, or a negative number if the endpoint is not in
   * the table.
   */
  public long find(Endpoint endpoint) {
    long key = endpoint.key();
    long hash = hash(key);
    long way = findInBucket(firstBucket(hash), key, endpoint.address());
    return way >= 0 ? way : findInBucket(secondBucket(hash), key, endpoint.address());
  }

  private long findInBucket(long bucketOffset, long key, InetAddress address) {
    readBucket(bucketOffset);
    for (int i = 0; i < Layout.WAYS; i++) {
      if (key(i) == key
          && ((key & Layout.WAY_IPV6) == 0 || addressOf.apply(service(i)).equals(address))) {
        return bucketOffset + (long) i * Layout.ServiceWay.SIZE;
      }
    }
    return -1;
  }
}
