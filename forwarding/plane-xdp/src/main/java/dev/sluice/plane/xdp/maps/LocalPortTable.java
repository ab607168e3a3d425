package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.TcpOffsets;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.EndpointHashTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TableDescription;
import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the local ports of full NAT from the BPF maps. With full NAT, the director connects to the
 * server from a local address and port, which it allocates for each connection.
 *
 * <p>Two kinds of tables are involved. The <em>allocation</em> tables are parallel to the two
 * connection tables, and give the local port and address of each entry. The <em>port table</em> is
 * for the opposite direction. Its slot is chosen by the server, the local address and the port, and
 * it has the key of the connection that owns the port, together with its TCP sequence and timestamp
 * adjustments.
 *
 * <p>All offsets come from a {@link TableDescription}, so the class can also read the plane of
 * another version. Connection sync, {@link ReplacedPlaneReader} and the collision probes each
 * create their own instance, and read while the BPF programs write.
 */
public final class LocalPortTable {
  private final MemorySegment allocation;
  private final MemorySegment halfOpenAllocations;
  private final MemorySegment ports;
  private final MemorySegment proxied;
  private final MemorySegment addresses;

  /** The local addresses that have been read so far, by index. */
  private final @Nullable InetAddress[] addressCache;

  // The remaining fields are record sizes, field offsets and masks from the table description.
  private final int addressBytes;
  private final int addressMask;
  private final int allocationBytes;
  private final int allocationPortOffset;
  private final int allocationAddressOffset;
  private final int portBytes;
  private final int key;
  private final int portOffset;
  private final int address;
  private final int serverPortOffset;
  private final int protocolOffset;
  private final int sequenceOffset;
  private final int timestampOffset;
  private final int replySequenceOffset;
  private final int proxiedFlag;
  private final int proxiedBytes;
  private final int replyTimestampOffset;
  private final int proxyStateOffset;
  private final int nextSequenceOffset;
  private final int nextTimestampOffset;
  private final int headerOffset;
  private final int firstByteOffset;
  private final int addressHeaderMask;

  /**
   * Creates a reader for the tables that the description describes.
   *
   * @param allocation the allocation table of the main connection table
   * @param halfOpenAllocations the allocation table of the half-open connections
   * @param proxied the SYN proxy's state for each slot of the port table
   */
  public LocalPortTable(
      TableDescription description,
      MemorySegment allocation,
      MemorySegment halfOpenAllocations,
      MemorySegment ports,
      MemorySegment proxied,
      MemorySegment addresses) {
    this.allocation = allocation;
    this.halfOpenAllocations = halfOpenAllocations;
    this.ports = ports;
    this.proxied = proxied;
    this.addresses = addresses;
    // The stored names keep older terms: "given.port" is a record of an allocation table, "shift"
    // is an amount that is added to a TCP number, "answer" is the reply direction, and "told"
    // refers to the header that carries the client's address.
    addressBytes = description.getInt("local.address.bytes");
    addressMask = description.getInt("local.address.mask");
    allocationBytes = description.getInt("given.port.bytes");
    allocationPortOffset = description.getInt("given.port.number");
    allocationAddressOffset = description.getInt("given.port.address");
    portBytes = description.getInt("local.port.bytes");
    key = description.getInt("local.port.key");
    portOffset = description.getInt("local.port.number");
    address = description.getInt("local.port.address");
    serverPortOffset = description.getInt("local.port.server.port");
    protocolOffset = description.getInt("local.port.protocol");
    sequenceOffset = description.getInt("local.port.shift.sequence");
    timestampOffset = description.getInt("local.port.shift.timestamp");
    replySequenceOffset = description.getInt("local.port.shift.answer");
    proxiedFlag = description.getInt("local.port.address.proxied");
    proxiedBytes = description.getInt("proxied.port.bytes");
    replyTimestampOffset = description.getInt("proxied.port.shift.answer.timestamp");
    proxyStateOffset = description.getInt("proxied.port.state");
    nextSequenceOffset = description.getInt("local.port.next.sequence");
    nextTimestampOffset = description.getInt("local.port.next.timestamp");
    headerOffset = description.getInt("local.port.header");
    firstByteOffset = description.getInt("local.port.first");
    addressHeaderMask = description.getInt("local.port.address.told");
    addressCache = new InetAddress[addressMask + 1];
  }

  /** Returns a reader for the tables of this version's plane. */
  public static LocalPortTable of(PlaneMaps maps) {
    return new LocalPortTable(
        TableDescription.current(),
        maps.map(Layout.GIVEN_PORTS_MAP).mmap(),
        maps.map(Layout.GIVEN_EMBRYOS_MAP).mmap(),
        maps.map(Layout.LOCAL_PORTS_MAP).mmap(),
        maps.map(Layout.PROXIED_PORTS_MAP).mmap(),
        maps.localAddresses);
  }

  /** The local port of a connection in network byte order, and the index of its local address. */
  public record Allocation(short port, int addressIndex) {}

  /**
   * Returns the allocation that is stored for a connection entry. It may be left over from an
   * earlier entry in the same slot, so check it with {@link #belongsTo}.
   *
   * @param way the index of the entry in its connection table
   * @return null if the allocation table has no such slot, as in a plane without full NAT
   */
  public @Nullable Allocation allocation(boolean halfOpen, long way) {
    MemorySegment table = halfOpen ? halfOpenAllocations : allocation;
    long offset = way * allocationBytes;
    return offset >= table.byteSize()
        ? null
        : new Allocation(
            table.get(JAVA_SHORT, offset + allocationPortOffset),
            table.get(JAVA_SHORT, offset + allocationAddressOffset) & addressMask);
  }

  /** Returns the number of slots in the port table, which all servers share. */
  public long size() {
    return ports.byteSize() / portBytes;
  }

  /**
   * Returns the key of the connection that last had the port in this slot, or 0 if there was none.
   * A locked key is negative.
   */
  long key(long slot) {
    return SharedMemory.getLong(ports, slot * portBytes + key);
  }

  short port(long slot) {
    return ports.get(JAVA_SHORT, slot * portBytes + portOffset);
  }

  /** Returns whether a slot of the port table has this connection and this allocation. */
  public boolean belongsTo(long slot, long connectionKey, Allocation port) {
    long offset = slot * portBytes;
    return key(slot) == connectionKey
        && port(slot) == port.port
        && (ports.get(JAVA_SHORT, offset + address) & addressMask) == port.addressIndex;
  }

  /**
   * Finds a connection's local port by computing its slot, as this version's {@code lport_slot}
   * does.
   *
   * @param serverPorts the ports of the server to which the connection may go
   * @return null if the connection goes to none of these ports
   */
  public @Nullable LocalPort find(
      long connectionKey,
      Allocation port,
      InetAddress server,
      Protocol protocol,
      int... serverPorts) {
    int family = AddressBytes.family(server);
    long local = shortAddress(address(port.addressIndex, family)) * Layout.SECOND_HASH;
    long endpoint = shortAddress(server) | (long) protocol.number() << 48;
    long newest = -1;
    for (int candidate : serverPorts) {
      long serverEndpoint = endpoint | (long) EndpointHashTable.swapPortBytes(candidate) << 32;
      long baseSlot = (serverEndpoint * Layout.SERVICE_HASH + local) >>> Layout.SET_SHIFT;
      long slot = (baseSlot + EndpointHashTable.swapPortBytes(port.port & 0xffff)) & (size() - 1);
      // Two ports of a server can have the same slots.
      if (belongsTo(slot, connectionKey, port)
          && serverPort(slot) == candidate
          && isNewer(slot, newest)) {
        newest = slot;
      }
    }
    return newest < 0 ? null : read(newest, family);
  }

  private int serverPort(long slot) {
    return EndpointHashTable.swapPortBytes(
        ports.get(JAVA_SHORT, slot * portBytes + serverPortOffset) & 0xffff);
  }

  /**
   * Compares two records of one client port, whose earlier connection may have had the same number
   * elsewhere. The times are coarse. If they are equal, the open connection is the newer.
   *
   * @param other a slot, or -1 for none
   */
  boolean isNewer(long slot, long other) {
    if (other < 0) {
      return true;
    }
    int lastEvent = Layout.LocalPort.LAST_EVENT;
    short later =
        (short)
            (ports.get(JAVA_SHORT, slot * portBytes + lastEvent)
                - ports.get(JAVA_SHORT, other * portBytes + lastEvent));
    return later == 0 ? ports.get(JAVA_INT, slot * portBytes + nextSequenceOffset) == 0 : later > 0;
  }

  /** Like {@link #find}, but tries all 65,535 ports of the server. */
  public @Nullable LocalPort search(
      long connectionKey, Allocation port, InetAddress server, Protocol protocol) {
    return find(connectionKey, port, server, protocol, AllPorts.PORTS);
  }

  /** A holder class, so that the array is created only when it is first needed. */
  private static final class AllPorts {
    static final int[] PORTS = IntStream.rangeClosed(1, 0xffff).toArray();
  }

  /** Returns an address in 32 bits, like {@code addr_key32} of datapath/fnat/lport_alloc.h. */
  private static long shortAddress(InetAddress address) {
    return Integer.toUnsignedLong(
        address instanceof Inet6Address
            ? AddressBytes.endpointHash(address.getAddress())
            : EndpointHashTable.rawIpv4(address));
  }

  /**
   * Reads the complete state of the local port in a slot.
   *
   * @param family the address family of the server
   */
  public LocalPort read(long slot, int family) {
    long offset = slot * portBytes;
    MemorySegment proxy =
        (ports.get(JAVA_SHORT, offset + address) & proxiedFlag) == 0 ? null : proxied;
    return new LocalPort(
        address(ports.get(JAVA_SHORT, offset + address) & addressMask, family),
        EndpointHashTable.swapPortBytes(port(slot) & 0xffff),
        Protocol.of(ports.get(JAVA_BYTE, offset + protocolOffset) & 0xff),
        serverPort(slot),
        new TcpOffsets(
            ports.get(JAVA_INT, offset + sequenceOffset),
            ports.get(JAVA_INT, offset + timestampOffset),
            ports.get(JAVA_INT, offset + replySequenceOffset),
            proxy == null ? 0 : proxy.get(JAVA_INT, slot * proxiedBytes + replyTimestampOffset),
            proxy == null ? 0 : proxy.get(JAVA_BYTE, slot * proxiedBytes + proxyStateOffset) & 0xff,
            ports.get(JAVA_INT, offset + nextSequenceOffset),
            ports.get(JAVA_INT, offset + nextTimestampOffset),
            ports.get(JAVA_INT, offset + firstByteOffset),
            (ports.get(JAVA_SHORT, offset + address) & addressHeaderMask)
                | encodeHeaderForSync(ports.get(JAVA_BYTE, offset + headerOffset))),
        null);
  }

  /**
   * Encodes the length of the client address header for connection sync. The bit {@code
   * unconfirmed} moves from bit 7 to bit 8, because 0.4.0 expects it there.
   */
  private static int encodeHeaderForSync(byte header) {
    return (header & 0x7f) | (header & 0x80) << 1;
  }

  /** Returns the local address with this index. */
  public InetAddress address(int index, int family) {
    InetAddress cached = addressCache[index];
    if (cached == null) {
      cached = AddressBytes.read(addresses, (long) index * addressBytes, family);
      addressCache[index] = cached;
    }
    return cached;
  }
}
