package dev.sluice.lvs.connection;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.RecordLayout.ShortRecord;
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
  /** The length of a whole record. */
  public static final int BYTES = RecordLayout.Record.SIZE;

  /** The length of the short form, which leaves out what most IPv4 connections do not need. */
  private static final int SHORT_BYTES = ShortRecord.SIZE;

  /** The length of the array that {@link #copyServerFields} fills. */
  static final int SERVER_WORDS = 6;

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
    ByteBuffer bytes = datagram.slice().order(LITTLE_ENDIAN);
    return switch (bytes.remaining()) {
      case BYTES -> new ConnectionRecord(bytes);
      case SHORT_BYTES -> new ConnectionRecord(expand(bytes));
      default -> null;
    };
  }

  /** The whole record that {@code record_shorten} of the BPF programs has shortened. */
  private static ByteBuffer expand(ByteBuffer from) {
    return ByteBuffer.allocate(BYTES)
        .order(LITTLE_ENDIAN)
        .putLong(RecordLayout.Record.SIGNATURE, from.getLong(ShortRecord.SIGNATURE))
        .putLong(RecordLayout.Record.CHANNEL, from.getLong(ShortRecord.CHANNEL))
        .putLong(RecordLayout.Record.NANOS, from.getLong(ShortRecord.NANOS))
        .putInt(RecordLayout.Record.NUMBER, from.getInt(ShortRecord.NUMBER))
        .putInt(RecordLayout.Record.CLIENT, from.getInt(ShortRecord.CLIENT))
        .putInt(RecordLayout.Record.VIP, from.getInt(ShortRecord.VIP))
        .putInt(RecordLayout.Record.SERVER, from.getInt(ShortRecord.SERVER))
        .putShort(RecordLayout.Record.PROCESSOR, from.getShort(ShortRecord.PROCESSOR))
        .putShort(RecordLayout.Record.CLIENT_PORT, from.getShort(ShortRecord.CLIENT_PORT))
        .putShort(RecordLayout.Record.VIP_PORT, from.getShort(ShortRecord.VIP_PORT))
        .putShort(RecordLayout.Record.SERVER_PORT, from.getShort(ShortRecord.SERVER_PORT))
        .put(RecordLayout.Record.STATE, from.get(ShortRecord.STATE))
        .put(RecordLayout.Record.METHOD, from.get(ShortRecord.METHOD))
        .put(RecordLayout.Record.KIND, (byte) RecordLayout.RECORD_CONNECTION)
        .put(RecordLayout.Record.FAMILY, (byte) RecordLayout.FAMILY_IPV4)
        .put(RecordLayout.Record.SERVER_FAMILY, (byte) RecordLayout.FAMILY_IPV4);
  }

  /**
   * Makes a channel number from a random one. It is not 0, and it is even, which tells the sender
   * that the recipient reads short records.
   */
  public static long newChannel(long random) {
    return random << 2 | 2;
  }

  /**
   * The number that the recipient has given a datagram's sender; 0: it is no record. This copies
   * nothing, so a stranger's datagram costs little.
   *
   * @param datagram in network byte order
   */
  public static long channelOf(ByteBuffer datagram) {
    int start = datagram.position();
    return Long.reverseBytes(
        switch (datagram.remaining()) {
          case BYTES -> datagram.getLong(start + RecordLayout.Record.CHANNEL);
          case SHORT_BYTES -> datagram.getLong(start + ShortRecord.CHANNEL);
          default -> 0;
        });
  }

  /** Whether its sender has this key. Nothing else in it counts before. */
  public boolean isSignedBy(Secret key) {
    return SipHash.of(bytes, RecordLayout.Record.CHANNEL, BYTES, key.first(), key.second())
        == bytes.getLong(RecordLayout.Record.SIGNATURE);
  }

  /** When it was sent, by the channel's clock. */
  public long nanos() {
    return bytes.getLong(RecordLayout.Record.NANOS);
  }

  /** The sender's processor that has sent it. */
  public int processor() {
    return Short.toUnsignedInt(bytes.getShort(RecordLayout.Record.PROCESSOR));
  }

  /** Counts that processor's records, and wraps around. Earlier releases always send 0. */
  public int number() {
    return bytes.getInt(RecordLayout.Record.NUMBER);
  }

  /** A kind of a later version counts as a probe. */
  public Kind kind() {
    return unsigned(RecordLayout.Record.KIND) < KINDS.size()
        ? KINDS.get(unsigned(RecordLayout.Record.KIND))
        : Kind.PROBE;
  }

  /**
   * Its connection, which is always half open; null: it has none that this version knows.
   *
   * @param idle as in {@link SharedConnection}
   */
  public @Nullable SharedConnection connection(int idle, RecordServers servers) {
    ConnectionState state = ConnectionState.of(unsigned(RecordLayout.Record.STATE));
    if (kind() != Kind.CONNECTION
        || unsigned(RecordLayout.Record.METHOD) >= METHODS.size()
        || (state != ConnectionState.SYN_RECV && state != ConnectionState.SYNACK)) {
      return null;
    }
    boolean ipv6 = unsigned(RecordLayout.Record.FAMILY) == RecordLayout.FAMILY_IPV6;
    Server server = servers.of(this);
    Destination to =
        server.service().mark() != 0 && server.method().translates()
            ? new Destination(Protocol.TCP, vip(), port(RecordLayout.Record.VIP_PORT))
            : null;
    return new SharedConnection(
        server,
        ipv6 ? networkLong(RecordLayout.Record.CLIENT) : 0,
        ipv6
            ? networkLong(RecordLayout.Record.CLIENT + Long.BYTES)
            : networkLong(RecordLayout.Record.CLIENT) >>> Integer.SIZE,
        port(RecordLayout.Record.CLIENT_PORT),
        state,
        idle,
        port(RecordLayout.Record.LOCAL_PORT) == 0 ? to : localPort(to));
  }

  Server server() {
    boolean ipv6 = unsigned(RecordLayout.Record.FAMILY) == RecordLayout.FAMILY_IPV6;
    long mark = Integer.toUnsignedLong(bytes.getInt(RecordLayout.Record.MARK));
    return new Server(
        mark == 0
            ? new VirtualServer.Key(vip(), port(RecordLayout.Record.VIP_PORT), Protocol.TCP)
            : VirtualServer.Key.ofMark(mark, ipv6 ? 6 : 4),
        new RealKey(
            address(RecordLayout.Record.SERVER, RecordLayout.Record.SERVER_FAMILY),
            port(RecordLayout.Record.SERVER_PORT)),
        METHODS.get(unsigned(RecordLayout.Record.METHOD)));
  }

  /** Copies every field that {@link #server} reads. */
  void copyServerFields(long[] to) {
    to[0] = bytes.getLong(RecordLayout.Record.VIP);
    to[1] = bytes.getLong(RecordLayout.Record.VIP + Long.BYTES);
    to[2] = bytes.getLong(RecordLayout.Record.SERVER);
    to[3] = bytes.getLong(RecordLayout.Record.SERVER + Long.BYTES);
    to[4] =
        (long) bytes.getInt(RecordLayout.Record.MARK) << 32
            | (long) port(RecordLayout.Record.VIP_PORT) << 16
            | port(RecordLayout.Record.SERVER_PORT);
    to[5] =
        (long) unsigned(RecordLayout.Record.METHOD) << 16
            | (long) unsigned(RecordLayout.Record.FAMILY) << 8
            | unsigned(RecordLayout.Record.SERVER_FAMILY);
  }

  private InetAddress vip() {
    return address(RecordLayout.Record.VIP, RecordLayout.Record.FAMILY);
  }

  private LocalPort localPort(@Nullable Destination to) {
    return new LocalPort(
        address(RecordLayout.Record.LOCAL, RecordLayout.Record.SERVER_FAMILY),
        port(RecordLayout.Record.LOCAL_PORT),
        Protocol.TCP,
        port(RecordLayout.Record.PORT_AT_SERVER),
        new Numbers(
            bytes.getInt(RecordLayout.Record.SEQUENCE),
            bytes.getInt(RecordLayout.Record.STAMP),
            bytes.getInt(RecordLayout.Record.ANSWER),
            bytes.getInt(RecordLayout.Record.ANSWER_STAMP),
            unsigned(RecordLayout.Record.PROXIED),
            bytes.getInt(RecordLayout.Record.ENDS),
            bytes.getInt(RecordLayout.Record.COOKIE),
            bytes.getInt(RecordLayout.Record.FIRST),
            Short.toUnsignedInt(bytes.getShort(RecordLayout.Record.TOLD))),
        to);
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
    byte[] address = new byte[unsigned(familyAt) == RecordLayout.FAMILY_IPV6 ? 16 : 4];
    bytes.get(at, address);
    return Addresses.of(address);
  }
}
