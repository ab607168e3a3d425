package dev.sluice.lvs.connection;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Numbers;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.lvs.scheduler.SipHash;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A datagram by which a peer's plane reports a new TCP connection: {@code struct record} of the BPF
 * programs (docs/development/records.md).
 */
public final class ConnectionRecord {
  /** The length of each one. */
  public static final int BYTES = 152;

  private static final int SIGNATURE = 0;
  private static final int CHANNEL = 16;
  private static final int NANOS = 24;
  private static final int KIND = 32;
  private static final int STATE = 33;
  private static final int METHOD = 34;
  private static final int FAMILY = 35;
  private static final int SERVER_FAMILY = 36;
  private static final int PROXIED = 37;
  private static final int TOLD = 38;
  private static final int CLIENT = 40;
  private static final int VIP = 56;
  private static final int SERVER = 72;
  private static final int LOCAL = 88;
  private static final int CLIENT_PORT = 104;
  private static final int VIP_PORT = 106;
  private static final int SERVER_PORT = 108;
  private static final int LOCAL_PORT = 110;
  private static final int PORT_AT_SERVER = 112;
  private static final int MARK = 116;
  private static final int NUMBERS = 120;
  private static final int AF_INET6 = 10;

  private static final List<Kind> KINDS = List.of(Kind.PROBE, Kind.CONNECTION, Kind.PAUSED);
  private static final List<ForwardingMethod> METHODS =
      List.of(
          ForwardingMethod.DR,
          ForwardingMethod.NAT,
          ForwardingMethod.TUN,
          ForwardingMethod.FULLNAT);

  /** What a record says. */
  public enum Kind {
    /** Only that records arrive. */
    PROBE,
    CONNECTION,
    /** That the plane has too many new connections to record them. */
    PAUSED
  }

  private final ByteBuffer bytes;

  private ConnectionRecord(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /** A view of a datagram, which may be anybody's; null: it has another length. */
  public static @Nullable ConnectionRecord of(ByteBuffer datagram) {
    return datagram.remaining() == BYTES
        ? new ConnectionRecord(datagram.slice().order(LITTLE_ENDIAN))
        : null;
  }

  /** The number that the recipient has given its sender. */
  public long channel() {
    return bytes.getLong(CHANNEL);
  }

  /** Whether its sender has this key. Nothing else in it counts before. */
  public boolean isSignedBy(Secret key) {
    return SipHash.of(bytes, CHANNEL, BYTES, key.first(), key.second()) == bytes.getLong(SIGNATURE);
  }

  /** When it was sent, by the channel's clock. */
  public long nanos() {
    return bytes.getLong(NANOS);
  }

  /** A kind of a later version counts as a probe. */
  public Kind kind() {
    return unsigned(KIND) < KINDS.size() ? KINDS.get(unsigned(KIND)) : Kind.PROBE;
  }

  /**
   * Its connection, which is always half open; null: it has none that this version knows.
   *
   * @param idle as in {@link SharedConnection}
   */
  public @Nullable SharedConnection connection(int idle) {
    ConnectionState state = ConnectionState.of(unsigned(STATE));
    if (kind() != Kind.CONNECTION
        || unsigned(METHOD) >= METHODS.size()
        || (state != ConnectionState.SYN_RECV && state != ConnectionState.SYNACK)) {
      return null;
    }
    boolean ipv6 = unsigned(FAMILY) == AF_INET6;
    ForwardingMethod method = METHODS.get(unsigned(METHOD));
    long mark = Integer.toUnsignedLong(bytes.getInt(MARK));
    InetAddress vip = address(VIP, FAMILY);
    var server =
        new Server(
            mark == 0
                ? new VirtualServer.Key(vip, port(VIP_PORT), Protocol.TCP)
                : VirtualServer.Key.ofMark(mark, ipv6 ? 6 : 4),
            new RealKey(address(SERVER, SERVER_FAMILY), port(SERVER_PORT)),
            method);
    Destination to =
        mark != 0 && method.translates()
            ? new Destination(Protocol.TCP, vip, port(VIP_PORT))
            : null;
    return new SharedConnection(
        server,
        ipv6 ? networkLong(CLIENT) : 0,
        ipv6 ? networkLong(CLIENT + Long.BYTES) : networkLong(CLIENT) >>> Integer.SIZE,
        port(CLIENT_PORT),
        state,
        idle,
        port(LOCAL_PORT) == 0 ? to : localPort(to));
  }

  private LocalPort localPort(@Nullable Destination to) {
    return new LocalPort(
        address(LOCAL, SERVER_FAMILY),
        port(LOCAL_PORT),
        Protocol.TCP,
        port(PORT_AT_SERVER),
        new Numbers(
            number(0),
            number(1),
            number(2),
            number(3),
            unsigned(PROXIED),
            number(4),
            number(5),
            number(6),
            Short.toUnsignedInt(bytes.getShort(TOLD))),
        to);
  }

  private int number(int index) {
    return bytes.getInt(NUMBERS + index * Integer.BYTES);
  }

  private int unsigned(int at) {
    return Byte.toUnsignedInt(bytes.get(at));
  }

  private int port(int at) {
    return Short.toUnsignedInt(Short.reverseBytes(bytes.getShort(at)));
  }

  private long networkLong(int at) {
    return Long.reverseBytes(bytes.getLong(at));
  }

  private InetAddress address(int at, int familyAt) {
    byte[] address = new byte[unsigned(familyAt) == AF_INET6 ? 16 : 4];
    bytes.get(at, address);
    return Addresses.of(address);
  }
}
