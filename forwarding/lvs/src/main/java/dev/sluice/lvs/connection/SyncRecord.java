package dev.sluice.lvs.connection;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.RecordLayout.ShortRecord;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.lvs.connection.SyncedConnection.TcpOffsets;
import dev.sluice.lvs.scheduler.SipHash;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a sync record: the UDP payload with which a peer's eBPF data plane reports
 * one new TCP connection, so that this director can continue the connection after a failover. The
 * layout is {@code struct record} of the BPF programs (docs/development/records.md).
 *
 * <p>The sync driver's listener thread decodes these datagrams. It finds the sender with {@link
 * #channelOf}, verifies the signature with {@link #isSignedBy}, and then gets the connection from
 * {@link #connection}. A channel is the stream of records from one sender, identified by a random
 * number that the recipient has chosen.
 */
public final class SyncRecord {
  /** The length of a full record. */
  public static final int BYTES = RecordLayout.Record.SIZE;

  /**
   * The length of the short form, which omits the fields that most IPv4 connections do not need.
   */
  private static final int SHORT_BYTES = ShortRecord.SIZE;

  /** The length of the connection's stamp, which ends both forms. 0.4.0 leaves it out. */
  private static final int STAMP_BYTES = Long.BYTES;

  /** The length of the array that {@link #copyServerFields} fills. */
  static final int SERVER_FIELD_LONGS = 6;

  private static final List<Kind> KINDS = List.of(Kind.PROBE, Kind.CONNECTION, Kind.PAUSED);
  private static final List<ForwardingMethod> METHODS =
      List.of(
          ForwardingMethod.DR,
          ForwardingMethod.NAT,
          ForwardingMethod.TUN,
          ForwardingMethod.FULLNAT);

  /** The type of a record. {@code CONNECTION} reports a new connection. */
  public enum Kind {
    /** A heartbeat, which only shows that records arrive. */
    PROBE,
    CONNECTION,
    /** The sender has paused its records, because it has too many new connections. */
    PAUSED
  }

  private final ByteBuffer bytes;

  /** The words that the signature covers. */
  private final ByteBuffer signed;

  private SyncRecord(ByteBuffer bytes, ByteBuffer signed) {
    this.bytes = bytes;
    this.signed = signed.order(LITTLE_ENDIAN);
  }

  private SyncRecord(ByteBuffer full) {
    this(full, full.slice(RecordLayout.Record.CHANNEL, full.limit() - RecordLayout.Record.CHANNEL));
  }

  /**
   * Wraps an untrusted datagram without verifying it. Returns null if its length is not that of a
   * full or a short record.
   */
  public static @Nullable SyncRecord of(ByteBuffer datagram) {
    ByteBuffer bytes = datagram.slice().order(LITTLE_ENDIAN);
    return switch (bytes.remaining()) {
      case BYTES, BYTES - STAMP_BYTES -> new SyncRecord(bytes);
      case SHORT_BYTES ->
          new SyncRecord(
              expand(bytes)
                  .putLong(RecordLayout.Record.CONN_STAMP, bytes.getLong(ShortRecord.CONN_STAMP)),
              signedWordsOf(bytes));
      case SHORT_BYTES - STAMP_BYTES -> new SyncRecord(expand(bytes).limit(BYTES - STAMP_BYTES));
      default -> null;
    };
  }

  /** Leaves the filler 0, because the sender's device may have overwritten it. */
  private static ByteBuffer signedWordsOf(ByteBuffer shortRecord) {
    int from = ShortRecord.PROCESSOR;
    return ByteBuffer.allocate(SHORT_BYTES / Long.BYTES * Long.BYTES)
        .put(from - ShortRecord.OFFLOADED, shortRecord, from, SHORT_BYTES - from);
  }

  /**
   * Restores the full record from the short form that {@code record_shorten} of the BPF programs
   * produces.
   */
  private static ByteBuffer expand(ByteBuffer shortRecord) {
    return ByteBuffer.allocate(BYTES)
        .order(LITTLE_ENDIAN)
        .putLong(RecordLayout.Record.SIGNATURE, shortRecord.getLong(ShortRecord.SIGNATURE))
        .putLong(RecordLayout.Record.CHANNEL, shortRecord.getLong(ShortRecord.CHANNEL))
        .putLong(RecordLayout.Record.NANOS, shortRecord.getLong(ShortRecord.NANOS))
        .putInt(RecordLayout.Record.NUMBER, shortRecord.getInt(ShortRecord.NUMBER))
        .putInt(RecordLayout.Record.CLIENT, shortRecord.getInt(ShortRecord.CLIENT))
        .putInt(RecordLayout.Record.VIP, shortRecord.getInt(ShortRecord.VIP))
        .putInt(RecordLayout.Record.SERVER, shortRecord.getInt(ShortRecord.SERVER))
        .putShort(RecordLayout.Record.PROCESSOR, shortRecord.getShort(ShortRecord.PROCESSOR))
        .putShort(RecordLayout.Record.CLIENT_PORT, shortRecord.getShort(ShortRecord.CLIENT_PORT))
        .putShort(RecordLayout.Record.VIP_PORT, shortRecord.getShort(ShortRecord.VIP_PORT))
        .putShort(RecordLayout.Record.SERVER_PORT, shortRecord.getShort(ShortRecord.SERVER_PORT))
        .put(RecordLayout.Record.STATE, shortRecord.get(ShortRecord.STATE))
        .put(RecordLayout.Record.METHOD, shortRecord.get(ShortRecord.METHOD))
        .put(RecordLayout.Record.KIND, (byte) RecordLayout.RECORD_CONNECTION)
        .put(RecordLayout.Record.FAMILY, (byte) RecordLayout.FAMILY_IPV4)
        .put(RecordLayout.Record.SERVER_FAMILY, (byte) RecordLayout.FAMILY_IPV4);
  }

  /**
   * Derives a channel number from a random value. Bit 2 is set, so the result is never 0. Bits 0
   * and 1 are clear, which signals that this recipient understands short records and stamps.
   */
  public static long newChannel(long random) {
    return random << 3 | 4;
  }

  /**
   * Returns the channel number that the recipient has assigned to the datagram's sender, or 0 if
   * the datagram is not a record. Nothing is copied, so a datagram from an unknown sender is cheap
   * to reject.
   *
   * @param datagram a buffer whose byte order is big-endian
   */
  public static long channelOf(ByteBuffer datagram) {
    int start = datagram.position();
    return Long.reverseBytes(
        switch (datagram.remaining()) {
          case BYTES, BYTES - STAMP_BYTES -> datagram.getLong(start + RecordLayout.Record.CHANNEL);
          case SHORT_BYTES, SHORT_BYTES - STAMP_BYTES ->
              datagram.getLong(start + ShortRecord.CHANNEL);
          default -> 0;
        });
  }

  /**
   * Returns whether the record is signed with the given key. No other field may be trusted before
   * this check has passed.
   */
  public boolean isSignedBy(SipHashKey key) {
    return SipHash.of(signed, 0, signed.limit(), key.first(), key.second())
        == bytes.getLong(RecordLayout.Record.SIGNATURE);
  }

  /** Returns the time at which the record was sent, on the channel's clock. */
  public long nanos() {
    return bytes.getLong(RecordLayout.Record.NANOS);
  }

  /** Returns the number of the sender's CPU that sent the record. */
  public int cpu() {
    return Short.toUnsignedInt(bytes.getShort(RecordLayout.Record.PROCESSOR));
  }

  /** Returns the sequence number, which counts the records of the sending CPU and wraps around. */
  public int sequence() {
    return bytes.getInt(RecordLayout.Record.NUMBER);
  }

  /** Returns the type of the record. An unknown type from a later version counts as a probe. */
  public Kind kind() {
    return unsigned(RecordLayout.Record.KIND) < KINDS.size()
        ? KINDS.get(unsigned(RecordLayout.Record.KIND))
        : Kind.PROBE;
  }

  /**
   * Returns the reported connection, which is always half-open. Returns null if the record has no
   * connection, or has a state or forwarding method that this version does not know.
   *
   * @param idle the time since the connection's last packet, in hundredths of a second
   * @param servers the cache that supplies the connection's server object
   */
  public @Nullable SyncedConnection connection(int idle, SyncRecordServerCache servers) {
    ConnectionState state = ConnectionState.of(unsigned(RecordLayout.Record.STATE));
    if (kind() != Kind.CONNECTION
        || unsigned(RecordLayout.Record.METHOD) >= METHODS.size()
        || (state != ConnectionState.SYN_RECV && state != ConnectionState.SYNACK)) {
      return null;
    }
    boolean ipv6 = unsigned(RecordLayout.Record.FAMILY) == RecordLayout.FAMILY_IPV6;
    Server server = servers.serverOf(this);
    Destination destination =
        server.service().mark() != 0 && server.method().translates()
            ? new Destination(Protocol.TCP, vip(), port(RecordLayout.Record.VIP_PORT))
            : null;
    return new SyncedConnection(
        server,
        ipv6 ? networkLong(RecordLayout.Record.CLIENT) : 0,
        ipv6
            ? networkLong(RecordLayout.Record.CLIENT + Long.BYTES)
            : networkLong(RecordLayout.Record.CLIENT) >>> Integer.SIZE,
        port(RecordLayout.Record.CLIENT_PORT),
        state,
        idle,
        port(RecordLayout.Record.LOCAL_PORT) == 0 ? destination : localPort(destination),
        bytes.limit() == BYTES ? bytes.getLong(RecordLayout.Record.CONN_STAMP) : 0);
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

  /**
   * Packs every field that {@link #server} reads into the array, which {@link
   * SyncRecordServerCache} uses as its cache key.
   */
  void copyServerFields(long[] target) {
    target[0] = bytes.getLong(RecordLayout.Record.VIP);
    target[1] = bytes.getLong(RecordLayout.Record.VIP + Long.BYTES);
    target[2] = bytes.getLong(RecordLayout.Record.SERVER);
    target[3] = bytes.getLong(RecordLayout.Record.SERVER + Long.BYTES);
    target[4] =
        (long) bytes.getInt(RecordLayout.Record.MARK) << 32
            | (long) port(RecordLayout.Record.VIP_PORT) << 16
            | port(RecordLayout.Record.SERVER_PORT);
    target[5] =
        (long) unsigned(RecordLayout.Record.METHOD) << 16
            | (long) unsigned(RecordLayout.Record.FAMILY) << 8
            | unsigned(RecordLayout.Record.SERVER_FAMILY);
  }

  private InetAddress vip() {
    return address(RecordLayout.Record.VIP, RecordLayout.Record.FAMILY);
  }

  private LocalPort localPort(@Nullable Destination destination) {
    return new LocalPort(
        address(RecordLayout.Record.LOCAL, RecordLayout.Record.SERVER_FAMILY),
        port(RecordLayout.Record.LOCAL_PORT),
        Protocol.TCP,
        port(RecordLayout.Record.PORT_AT_SERVER),
        new TcpOffsets(
            bytes.getInt(RecordLayout.Record.SEQUENCE),
            bytes.getInt(RecordLayout.Record.STAMP),
            bytes.getInt(RecordLayout.Record.ANSWER),
            bytes.getInt(RecordLayout.Record.ANSWER_STAMP),
            unsigned(RecordLayout.Record.PROXIED),
            bytes.getInt(RecordLayout.Record.ENDS),
            bytes.getInt(RecordLayout.Record.COOKIE),
            bytes.getInt(RecordLayout.Record.FIRST),
            Short.toUnsignedInt(bytes.getShort(RecordLayout.Record.TOLD))),
        destination);
  }

  private int unsigned(int offset) {
    return Byte.toUnsignedInt(bytes.get(offset));
  }

  private int port(int offset) {
    return Short.toUnsignedInt(Short.reverseBytes(bytes.getShort(offset)));
  }

  private long networkLong(int offset) {
    return Long.reverseBytes(bytes.getLong(offset));
  }

  private InetAddress address(int offset, int familyOffset) {
    byte[] address = new byte[unsigned(familyOffset) == RecordLayout.FAMILY_IPV6 ? 16 : 4];
    bytes.get(offset, address);
    return Addresses.of(address);
  }
}
