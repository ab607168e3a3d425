package dev.sluice.plane.xdp.maps;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Numbers;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceIndex;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TableDescription;
import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the local ports of full NAT, of this version's plane or another's. A connection's port lies
 * at its place in a table beside that of connections; who has a port at which server, in a table of
 * its own.
 */
public final class PortTable {
  private final MemorySegment given;
  private final MemorySegment givenEmbryos;
  private final MemorySegment ports;
  private final @Nullable MemorySegment proxied;
  private final MemorySegment addresses;

  /** By their numbers, as far as they were read. */
  private final @Nullable InetAddress[] known;

  private final int addressBytes;
  private final int addressMask;
  private final int givenBytes;
  private final int givenNumber;
  private final int givenAddress;
  private final int portBytes;
  private final int key;
  private final int number;
  private final int address;
  private final int serverPort;
  private final int protocol;
  private final int sequence;
  private final int timestamp;
  private final int answer;
  private final int isProxied;
  private final int proxiedBytes;
  private final int answerTimestamp;
  private final int state;
  private final int nextSequence;
  private final int nextTimestamp;
  private final int header;
  private final int first;
  private final int told;

  /**
   * @param given the ports of connections
   * @param givenEmbryos those of half open ones
   * @param proxied what the SYN proxy has of ports; null: that plane has none
   */
  public PortTable(
      TableDescription of,
      MemorySegment given,
      MemorySegment givenEmbryos,
      MemorySegment ports,
      @Nullable MemorySegment proxied,
      MemorySegment addresses) {
    this.given = given;
    this.givenEmbryos = givenEmbryos;
    this.ports = ports;
    this.proxied = proxied;
    this.addresses = addresses;
    addressBytes = of.small("local.address.bytes");
    addressMask = of.small("local.address.mask");
    givenBytes = of.small("given.port.bytes");
    givenNumber = of.small("given.port.number");
    givenAddress = of.small("given.port.address");
    portBytes = of.small("local.port.bytes");
    key = of.small("local.port.key");
    number = of.small("local.port.number");
    address = of.small("local.port.address");
    serverPort = of.small("local.port.server.port");
    protocol = of.small("local.port.protocol");
    sequence = of.small("local.port.shift.sequence");
    timestamp = of.small("local.port.shift.timestamp");
    answer = of.small("local.port.shift.answer");
    boolean proxies = proxied != null;
    isProxied = proxies ? of.small("local.port.address.proxied") : 0;
    proxiedBytes = proxies ? of.small("proxied.port.bytes") : 0;
    answerTimestamp = proxies ? of.small("proxied.port.shift.answer.timestamp") : 0;
    state = proxies ? of.small("proxied.port.state") : 0;
    nextSequence = of.small("local.port.next.sequence");
    nextTimestamp = of.small("local.port.next.timestamp");
    header = of.small("local.port.header");
    first = of.small("local.port.first");
    told = of.small("local.port.address.told");
    known = new InetAddress[addressMask + 1];
  }

  /** The ports of this version's plane. */
  public static PortTable of(PlaneMaps maps) {
    return new PortTable(
        TableDescription.ours(),
        maps.map(Layout.GIVEN_PORTS_MAP).mmap(),
        maps.map(Layout.GIVEN_EMBRYOS_MAP).mmap(),
        maps.map(Layout.LOCAL_PORTS_MAP).mmap(),
        maps.map(Layout.PROXIED_PORTS_MAP).mmap(),
        maps.localAddresses);
  }

  /** A connection's port as it lies in memory, and the number of its address. */
  public record Given(short port, int address) {}

  /**
   * The port beside an entry, which may be that of an entry before it.
   *
   * @param way the entry's place in its table
   * @return null: there is no room for any
   */
  public @Nullable Given given(boolean halfOpen, long way) {
    MemorySegment table = halfOpen ? givenEmbryos : given;
    long at = way * givenBytes;
    return at >= table.byteSize()
        ? null
        : new Given(
            table.get(JAVA_SHORT, at + givenNumber),
            table.get(JAVA_SHORT, at + givenAddress) & addressMask);
  }

  /** How many ports there are at all servers. */
  public long size() {
    return ports.byteSize() / portBytes;
  }

  /** The connection that had the port last; 0: none. Locked ones are negative. */
  long key(long place) {
    return SharedMemory.getLong(ports, place * portBytes + key);
  }

  short port(long place) {
    return ports.get(JAVA_SHORT, place * portBytes + number);
  }

  /** Whether the port there is this connection's. */
  public boolean isOf(long place, long connection, Given port) {
    long at = place * portBytes;
    return key(place) == connection
        && port(place) == port.port
        && (ports.get(JAVA_SHORT, at + address) & addressMask) == port.address;
  }

  /**
   * Finds a connection's port where this version's {@code lport_slot} puts it.
   *
   * @param serverPorts the ports of the server that the connection may go to
   * @return null: it goes to none of them
   */
  public @Nullable LocalPort find(
      long connection, Given port, InetAddress server, Protocol of, int... serverPorts) {
    int family = AddressBytes.family(server);
    long local = shortAddress(address(port.address, family)) * Layout.SECOND_HASH;
    long endpoint = shortAddress(server) | (long) of.number() << 48;
    for (int candidate : serverPorts) {
      long at = endpoint | (long) ServiceIndex.port(candidate) << 32;
      long begin = (at * Layout.SERVICE_HASH + local) >>> Layout.SET_SHIFT;
      long place = (begin + ServiceIndex.port(port.port & 0xffff)) & (size() - 1);
      if (isOf(place, connection, port)) {
        return read(place, family);
      }
    }
    return null;
  }

  /** The same for a connection that may go to any port of its server: all are tried. */
  public @Nullable LocalPort search(long connection, Given port, InetAddress server, Protocol of) {
    return find(connection, port, server, of, AllPorts.PORTS);
  }

  /** Made when it is first needed. */
  private static final class AllPorts {
    static final int[] PORTS = IntStream.rangeClosed(1, 0xffff).toArray();
  }

  /** {@code addr_key32} of datapath/fnat/lport_alloc.h. */
  private static long shortAddress(InetAddress address) {
    return Integer.toUnsignedLong(
        address instanceof Inet6Address
            ? AddressBytes.endpointHash(address.getAddress())
            : ServiceIndex.address(address));
  }

  /**
   * All about a port.
   *
   * @param family the server's
   */
  public LocalPort read(long place, int family) {
    long at = place * portBytes;
    MemorySegment proxy = (ports.get(JAVA_SHORT, at + address) & isProxied) == 0 ? null : proxied;
    return new LocalPort(
        address(ports.get(JAVA_SHORT, at + address) & addressMask, family),
        ServiceIndex.port(port(place) & 0xffff),
        Protocol.of(ports.get(JAVA_BYTE, at + protocol) & 0xff),
        ServiceIndex.port(ports.get(JAVA_SHORT, at + serverPort) & 0xffff),
        new Numbers(
            ports.get(JAVA_INT, at + sequence),
            ports.get(JAVA_INT, at + timestamp),
            ports.get(JAVA_INT, at + answer),
            proxy == null ? 0 : proxy.get(JAVA_INT, place * proxiedBytes + answerTimestamp),
            proxy == null ? 0 : proxy.get(JAVA_BYTE, place * proxiedBytes + state) & 0xff,
            ports.get(JAVA_INT, at + nextSequence),
            ports.get(JAVA_INT, at + nextTimestamp),
            ports.get(JAVA_INT, at + first),
            (ports.get(JAVA_SHORT, at + address) & told)
                | sharedHeader(ports.get(JAVA_BYTE, at + header))),
        null);
  }

  /**
   * The header's length, and above its byte the bit {@code unconfirmed}: older directors take all
   * of the low byte as the length.
   */
  private static int sharedHeader(byte header) {
    return (header & 0x7f) | (header & 0x80) << 1;
  }

  /** A local address by its number. */
  public InetAddress address(int of, int family) {
    InetAddress there = known[of];
    if (there == null) {
      there = AddressBytes.read(addresses, (long) of * addressBytes, family);
      known[of] = there;
    }
    return there;
  }
}
