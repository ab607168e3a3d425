package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.Detail;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.lvs.connection.SyncedConnection.SipCall;
import dev.sluice.lvs.connection.SyncedConnection.TcpOffsets;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the byte stream of a sync link into {@link SyncMessage}s. The caller alternates between
 * {@link #next}, which parses buffered frames, and {@link #fill}, which reads more bytes. {@link
 * FrameFormat} describes the frames.
 *
 * <p>Additions of a later release are skipped: unknown frame types, extra bytes at the end of a
 * frame, and connections of unknown kinds. The reader keeps state for its link, such as the server
 * IDs. Each {@code PeerLink} owns one reader, and uses it on one thread.
 */
public final class FrameReader {
  private static final int STATE_COUNT = ConnectionState.values().length;

  /**
   * The bytes that have not been parsed yet. The buffer starts with the size of one TLS record, and
   * grows for a large frame.
   */
  private ByteBuffer buffer = ByteBuffer.allocate(1 << 14).limit(0);

  /**
   * The servers that the sender has defined, indexed by server ID. An element is null if this
   * release does not support that kind of server.
   */
  private final List<@Nullable Server> servers = new ArrayList<>();

  private final SharedChangeReader changes = new SharedChangeReader();
  private final ConnectionAttemptFrames traffic = new ConnectionAttemptFrames();

  /** Assembles the newest summary, which may still be incomplete. */
  private DirectorSummaryReader summary = new DirectorSummaryReader();

  /** The stamps of the next frame of connections. It is empty if that has none. */
  private long[] stamps = {};

  /** Creates a reader with an empty buffer. */
  public FrameReader() {}

  /**
   * Reads the available bytes into the buffer, and blocks if there are none. Call this method when
   * {@link #next} has returned null.
   *
   * @throws EOFException if the stream has ended
   */
  public void fill(InputStream in) throws IOException {
    buffer.compact();
    if (!buffer.hasRemaining()) {
      buffer = ByteBuffer.allocate(2 * FrameFormat.MAX_FRAME_BYTES).put(buffer.flip());
    }
    int read = in.read(buffer.array(), buffer.position(), buffer.remaining());
    if (read > 0) {
      buffer.position(buffer.position() + read);
    }
    buffer.flip();
    if (read < 0) {
      throw new EOFException("it closed the connection");
    }
  }

  /**
   * Decodes the next message from the buffered bytes.
   *
   * @return the message, or null if it has not arrived completely
   * @throws ProtocolException if the bytes are not a valid message; the link is then unusable
   */
  public @Nullable SyncMessage next() throws ProtocolException {
    while (buffer.remaining() >= FrameFormat.HEADER_BYTES) {
      int length = buffer.getInt(buffer.position());
      if (length < 1 || length > FrameFormat.MAX_FRAME_BYTES) {
        throw new ProtocolException("it sent a frame of " + (length & 0xffff_ffffL) + " bytes");
      }
      if (buffer.remaining() < 4 + length) {
        return null;
      }
      int type = buffer.get(buffer.position() + 4) & 0xff;
      ByteBuffer body = buffer.slice(buffer.position() + FrameFormat.HEADER_BYTES, length - 1);
      buffer.position(buffer.position() + 4 + length);
      SyncMessage message = decodeFrame(type, body);
      if (message != null) {
        return message;
      }
    }
    return null;
  }

  /** Decodes one frame. Returns null if the frame is skipped, or does not complete a message. */
  private @Nullable SyncMessage decodeFrame(int type, ByteBuffer body) throws ProtocolException {
    return switch (type) {
      case FrameFormat.HELLO -> {
        if (requireBytes(type, body, 16).getInt() != FrameFormat.MAGIC) {
          throw new ProtocolException("it does not speak sluice's sync protocol");
        }
        yield new SyncMessage.Hello(
            body.getShort() & 0xffff, body.getShort() & 0xffff, body.getLong());
      }
      case FrameFormat.ACK ->
          new SyncMessage.Ack(
              requireBytes(type, body, 16).getLong(),
              body.getLong(),
              readOptionalCount(body),
              readOptionalGap(body));
      case FrameFormat.SYNC_RECORD_REQUEST ->
          new SyncMessage.SyncRecordRequest(
              requireBytes(type, body, 16).getLong(),
              body.getLong(),
              body.hasRemaining() && body.get() == 1);
      case FrameFormat.WALL_CLOCK ->
          new SyncMessage.WallClock(requireBytes(type, body, 8).getLong());
      case FrameFormat.CLOCK -> new SyncMessage.Clock(requireBytes(type, body, 8).getLong());
      case FrameFormat.STAMP_CLOCK ->
          new SyncMessage.StampClock(requireBytes(type, body, 8).getLong());
      case FrameFormat.STAMPS -> {
        stamps = new long[body.remaining() / Long.BYTES];
        body.asLongBuffer().get(stamps);
        yield null;
      }
      case FrameFormat.NOT_READY -> new SyncMessage.NotReady();
      case FrameFormat.ROUND ->
          new SyncMessage.Round(
              requireBytes(type, body, 24).getLong(),
              body.getLong(),
              body.getLong(),
              readOptionalCount(body));
      case FrameFormat.SERVER -> {
        if (servers.size() == FrameFormat.MAX_SERVERS) {
          throw new ProtocolException("it named more than " + FrameFormat.MAX_SERVERS + " servers");
        }
        servers.add(readServer(requireBytes(type, body, 12)));
        yield null;
      }
      case FrameFormat.SERVER_REMOVED -> {
        Server server = readServer(requireBytes(type, body, 12));
        yield server == null ? null : new SyncMessage.ServerRemoved(server);
      }
      case FrameFormat.RESET_SERVER_IDS -> {
        servers.clear();
        yield null;
      }
      case FrameFormat.CONNECTIONS -> new SyncMessage.Connections(readConnections(body));
      case FrameFormat.DIRECTOR -> {
        int flags = requireBytes(type, body, 3).get();
        int count = body.getShort() & 0xffff;
        pendingSummary().changes(changes.lastComplete());
        summary.begin(flags, count, readSanitizedLine(body, FrameFormat.MAX_NAME_CHARS));
        yield summary.buildIfComplete();
      }
      case FrameFormat.ANNOUNCED -> {
        pendingSummary().announced(body);
        yield null;
      }
      case FrameFormat.SITE -> {
        pendingSummary().site(body);
        yield null;
      }
      case FrameFormat.HANDOVER -> {
        pendingSummary().handover(requireBytes(type, body, HandoverFrame.HEADER_BYTES));
        yield null;
      }
      case FrameFormat.SITE_COMMAND -> {
        pendingSummary()
            .readSiteCommand(requireBytes(type, body, FrameFormat.SITE_COMMAND_HEADER_BYTES));
        yield null;
      }
      case FrameFormat.CHANGE_PART,
          FrameFormat.CHANGE,
          FrameFormat.CHANGE_DROPPED,
          FrameFormat.CHANGE_SKIPPED,
          FrameFormat.CHANGES,
          FrameFormat.SITE_COMMAND_VERSION -> {
        changes.read(type, body, pendingSummary());
        yield null;
      }
      case FrameFormat.TABLE -> {
        pendingSummary().readMaglevDigest(requireBytes(type, body, FrameFormat.TABLE_HEADER_BYTES));
        yield null;
      }
      case FrameFormat.HEALTH,
          FrameFormat.UNFORWARDED,
          FrameFormat.ANSWERED_REQUEST,
          FrameFormat.SERVICE,
          FrameFormat.SERVICE_SERVERS -> {
        pendingSummary().health(type, body);
        yield null;
      }
      case ServerUsageFrames.BEGIN, ServerUsageFrames.ROW -> {
        pendingSummary().serverUsage.read(type, body);
        yield null;
      }
      case DrainStatusFrames.STATUS,
          DrainStatusFrames.NETWORK,
          DrainStatusFrames.ROUTES,
          DrainStatusFrames.BACKUP_ROUTE,
          DrainStatusFrames.STOPPED_TUNNEL,
          DrainStatusFrames.UNPROVEN_TUNNEL -> {
        pendingSummary().drainStatus.read(type, body);
        yield null;
      }
      case PathFrames.RESULT, PathFrames.LIST -> {
        pendingSummary().paths.read(type, body);
        yield null;
      }
      case ServerWithoutVipFrame.TYPE -> {
        pendingSummary().readServerWithoutVip(body);
        yield null;
      }
      case FrameFormat.PRIMARY -> {
        pendingSummary().readPrimary(requireBytes(type, body, FrameFormat.PRIMARY_HEADER_BYTES));
        yield null;
      }
      case ClientArrivalFrames.SERVED, ClientArrivalFrames.MISDIRECTED -> {
        pendingSummary().arrivals.read(type, body);
        yield null;
      }
      case FrameFormat.ROUTER -> {
        if (!summary.hasStarted()) {
          throw new ProtocolException("it reported a VRRP instance out of sequence");
        }
        summary.readRouter(requireBytes(type, body, 3));
        yield summary.buildIfComplete();
      }
      case ConnectionAttemptFrames.OFFER -> new SyncMessage.TrafficOffer();
      case ConnectionAttemptFrames.REQUEST -> new SyncMessage.TrafficRequest();
      case ConnectionAttemptFrames.ROW -> {
        traffic.read(body);
        yield null;
      }
      case ConnectionAttemptFrames.END -> traffic.build();
      case FrameFormat.ROUND_END -> new SyncMessage.RoundEnd();
      case FrameFormat.BYE ->
          new SyncMessage.Bye(readSanitizedLine(body, FrameFormat.MAX_REASON_CHARS));
      default -> {
        if (PeerReportFormat.isReportFrame(type)) {
          pendingSummary().report(type, body);
        }
        yield null;
      }
    };
  }

  /**
   * Returns the reader for a summary whose {@code DIRECTOR} frame is still to come, and starts a
   * new one if necessary.
   */
  private DirectorSummaryReader pendingSummary() {
    if (summary.hasStarted()) {
      summary = new DirectorSummaryReader();
    }
    return summary;
  }

  static ByteBuffer requireBytes(int type, ByteBuffer body, int length) throws ProtocolException {
    if (body.remaining() < length) {
      throw new ProtocolException(
          "it sent a frame of type " + type + " that ends after " + body.remaining() + " bytes");
    }
    return body;
  }

  /**
   * Reads a server definition: protocol, forwarding method and the lengths of two addresses (8 bits
   * each), two ports (16 bits each) and the firewall mark (32 bits), which make 12 bytes, and then
   * the addresses of the service and the server. Returns null if only a later release knows one of
   * the values.
   */
  private static @Nullable Server readServer(ByteBuffer body) throws ProtocolException {
    Protocol protocol = decodeProtocol(body.get() & 0xff);
    ForwardingMethod method = FrameFormat.decodeMethod(body.get() & 0xff);
    int serviceBytes = body.get() & 0xff;
    int realBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int realPort = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    requireBytes(FrameFormat.SERVER, body, serviceBytes + realBytes);
    InetAddress service = readAddress(body, serviceBytes);
    InetAddress real = readAddress(body, realBytes);
    if (protocol == null || method == null || service == null || real == null) {
      return null;
    }
    return new Server(
        mark == 0
            ? new VirtualServer.Key(service, port, protocol)
            : VirtualServer.Key.ofMark(mark, serviceBytes == 16 ? 6 : 4),
        new RealKey(real, realPort),
        method,
        body.hasRemaining() && body.get() == FrameFormat.REMOVED_MARKER);
  }

  static @Nullable Protocol decodeProtocol(int number) {
    for (Protocol protocol : Protocol.values()) {
      if (protocol.number() == number) {
        return protocol;
      }
    }
    return null;
  }

  /** Reads an IP address of the given length. Returns null if the length is neither 4 nor 16. */
  static @Nullable InetAddress readAddress(ByteBuffer body, int length) {
    byte[] address = new byte[length];
    body.get(address);
    return length == 4 || length == 16 ? Addresses.of(address) : null;
  }

  private List<SyncedConnection> readConnections(ByteBuffer body) throws ProtocolException {
    var decoded = new ArrayList<SyncedConnection>(body.remaining() / FrameFormat.MIN_ENTRY_BYTES);
    long[] pageStamps = stamps;
    stamps = new long[0];
    for (int i = 0; body.hasRemaining(); i++) {
      int header =
          requireBytes(FrameFormat.CONNECTIONS, body, FrameFormat.MIN_ENTRY_BYTES).getInt();
      // The header holds the state (8 bits), the flags (8 bits) and the client's port (16 bits).
      int entryFlags = header >>> 16 & 0xff;
      boolean ipv6 = (entryFlags & FrameFormat.IPV6) != 0;
      boolean longServer = (entryFlags & FrameFormat.LONG_SERVER) != 0;
      boolean longIdle = (entryFlags & FrameFormat.LONG_IDLE) != 0;
      ByteBuffer _ =
          requireBytes(
              FrameFormat.CONNECTIONS,
              body,
              (longServer ? 4 : 2) + (longIdle ? 4 : 2) + (ipv6 ? 16 : 4));
      int serverId = longServer ? body.getInt() : body.getShort() & 0xffff;
      int idle = longIdle ? body.getInt() : body.getShort() & 0xffff;
      if (serverId < 0 || serverId >= servers.size() || entryFlags > FrameFormat.ALL_ENTRY_FLAGS) {
        throw new ProtocolException("it sent an invalid connection entry");
      }
      long high = ipv6 ? body.getLong() : 0;
      long low = ipv6 ? body.getLong() : body.getInt() & 0xffff_ffffL;
      Detail detail = null;
      boolean supported = header >>> 24 < STATE_COUNT;
      if ((entryFlags & FrameFormat.DETAIL) != 0) {
        int length = requireBytes(FrameFormat.CONNECTIONS, body, 2).getShort() & 0xffff;
        detail =
            readDetail(
                requireBytes(FrameFormat.CONNECTIONS, body, length).slice(body.position(), length));
        body.position(body.position() + length);
        supported &= detail != null;
      }
      Server server = servers.get(serverId);
      if (supported && server != null) {
        if (server.service().ipv6() != ipv6) {
          throw new ProtocolException("it sent a connection between IPv4 and IPv6");
        }
        ConnectionState state = ConnectionState.of(header >>> 24);
        long stamp = i < pageStamps.length ? pageStamps[i] : 0;
        decoded.add(
            new SyncedConnection(server, high, low, header & 0xffff, state, idle, detail, stamp));
      }
    }
    return decoded;
  }

  /**
   * Reads the detail of a connection entry. Returns null if this release does not know its kind.
   */
  private static @Nullable Detail readDetail(ByteBuffer body) {
    int kind = body.hasRemaining() ? body.get() : 0;
    if (kind == FrameFormat.CALL_ID) {
      return new SipCall(StandardCharsets.UTF_8.decode(body).toString());
    }
    if (kind == FrameFormat.LOCAL_PORT && body.remaining() >= FrameFormat.LOCAL_PORT_HEADER_BYTES) {
      return readLocalPort(body);
    }
    return kind == FrameFormat.DESTINATION ? readDestination(body) : null;
  }

  private static @Nullable Destination readDestination(ByteBuffer body) {
    // The shortest destination has a protocol (1 byte), a port (2) and an IPv4 address (4).
    if (body.remaining() < 7) {
      return null;
    }
    Protocol protocol = decodeProtocol(body.get() & 0xff);
    int port = body.getShort() & 0xffff;
    InetAddress address = readAddress(body, body.remaining());
    return protocol == null || address == null ? null : new Destination(protocol, address, port);
  }

  private static @Nullable LocalPort readLocalPort(ByteBuffer body) {
    Protocol protocol = decodeProtocol(body.get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int destinationBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int serverPort = body.getShort() & 0xffff;
    TcpOffsets numbers =
        new TcpOffsets(
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt(),
            body.getInt());
    if (body.remaining() < addressBytes + destinationBytes) {
      return null;
    }
    InetAddress address = readAddress(body, addressBytes);
    Destination destination =
        destinationBytes == 0
            ? null
            : readDestination(body.slice(body.position(), destinationBytes));
    return protocol == null || address == null
        ? null
        : new LocalPort(address, port, protocol, serverPort, numbers, destination);
  }

  /**
   * Reads the rest of the body as text, truncates it, and replaces control characters and line
   * breaks. Text from another host ends up in the local log, where it must stay on one line.
   */
  static String readSanitizedLine(ByteBuffer body, int maxChars) {
    String text = StandardCharsets.UTF_8.decode(body).toString();
    return text.substring(0, Math.min(text.length(), maxChars))
        .replaceAll("\\p{C}|\\p{Zl}|\\p{Zp}", " ");
  }

  private static long readOptionalCount(ByteBuffer body) {
    return body.remaining() < Long.BYTES ? 0 : Math.max(0, body.getLong());
  }

  private static Gap readOptionalGap(ByteBuffer body) {
    int number = body.hasRemaining() ? Byte.toUnsignedInt(body.get()) : 0;
    return number < FrameFormat.GAPS.size() ? FrameFormat.GAPS.get(number) : Gap.OTHER;
  }
}
