package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Call;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.Detail;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Numbers;
import dev.sluice.lvs.connection.SharedConnection.Server;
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
 * Reads messages out of bytes as they come. Additions of a later version are skipped: frames of
 * another type, longer ones, and connections of unknown kinds. Used by one thread.
 */
public final class FrameReader {
  private static final int STATES = ConnectionState.values().length;

  /** One TLS record; it grows for a large frame. */
  private ByteBuffer bytes = ByteBuffer.allocate(1 << 14).limit(0);

  /** Servers by their numbers; null: a kind that is not known here. */
  private final List<@Nullable Server> servers = new ArrayList<>();

  private final ChangeReader changes = new ChangeReader();
  private final TrafficFrames traffic = new TrafficFrames();

  /** The newest summary, perhaps not complete. */
  private SummaryReader summary = new SummaryReader();

  /** Creates a reader without input. */
  public FrameReader() {}

  /**
   * Reads the bytes that are available, and waits if there are none. To be called when there is no
   * {@link #next}.
   *
   * @throws EOFException the stream has ended
   */
  public void fill(InputStream in) throws IOException {
    bytes.compact();
    if (!bytes.hasRemaining()) {
      bytes = ByteBuffer.allocate(2 * FrameFormat.MAX_FRAME).put(bytes.flip());
    }
    int read = in.read(bytes.array(), bytes.position(), bytes.remaining());
    if (read > 0) {
      bytes.position(bytes.position() + read);
    }
    bytes.flip();
    if (read < 0) {
      throw new EOFException("it closed the connection");
    }
  }

  /**
   * The next message.
   *
   * @return null: its end is not here yet
   * @throws ProtocolException this is none; the connection is of no more use
   */
  public @Nullable Message next() throws ProtocolException {
    while (bytes.remaining() >= FrameFormat.HEADER) {
      int length = bytes.getInt(bytes.position());
      if (length < 1 || length > FrameFormat.MAX_FRAME) {
        throw new ProtocolException("it sent a frame of " + (length & 0xffff_ffffL) + " bytes");
      }
      if (bytes.remaining() < 4 + length) {
        return null;
      }
      int type = bytes.get(bytes.position() + 4) & 0xff;
      ByteBuffer body = bytes.slice(bytes.position() + FrameFormat.HEADER, length - 1);
      bytes.position(bytes.position() + 4 + length);
      Message message = message(type, body);
      if (message != null) {
        return message;
      }
    }
    return null;
  }

  private @Nullable Message message(int type, ByteBuffer body) throws ProtocolException {
    return switch (type) {
      case FrameFormat.HELLO -> {
        if (need(type, body, 16).getInt() != FrameFormat.MAGIC) {
          throw new ProtocolException("it does not speak sluice's sync protocol");
        }
        yield new Message.Hello(body.getShort() & 0xffff, body.getShort() & 0xffff, body.getLong());
      }
      case FrameFormat.HAVE ->
          new Message.Have(
              need(type, body, 16).getLong(),
              body.getLong(),
              optionalCount(body),
              optionalGap(body));
      case FrameFormat.WANT_RECORDS ->
          new Message.WantRecords(need(type, body, 16).getLong(), body.getLong());
      case FrameFormat.CLOCK -> new Message.Clock(need(type, body, 8).getLong());
      case FrameFormat.NOT_YET -> new Message.NotYet();
      case FrameFormat.ROUND ->
          new Message.Round(
              need(type, body, 24).getLong(), body.getLong(), body.getLong(), optionalCount(body));
      case FrameFormat.SERVER -> {
        if (servers.size() == FrameFormat.MAX_SERVERS) {
          throw new ProtocolException("it named more than " + FrameFormat.MAX_SERVERS + " servers");
        }
        servers.add(server(need(type, body, 12)));
        yield null;
      }
      case FrameFormat.GONE -> {
        Server server = server(need(type, body, 12));
        yield server == null ? null : new Message.Removed(server);
      }
      case FrameFormat.AFRESH -> {
        servers.clear();
        yield null;
      }
      case FrameFormat.CONNECTIONS -> new Message.Connections(connections(body));
      case FrameFormat.DIRECTOR -> {
        int flags = need(type, body, 3).get();
        int count = body.getShort() & 0xffff;
        nextSummary().changes(changes.complete());
        summary.begin(flags, count, oneLine(body, FrameFormat.MAX_NAME));
        yield summary.complete();
      }
      case FrameFormat.ANNOUNCED -> {
        nextSummary().announced(body);
        yield null;
      }
      case FrameFormat.SITE -> {
        nextSummary().site(body);
        yield null;
      }
      case FrameFormat.HANDOVER -> {
        nextSummary().handover(need(type, body, HandoverFrame.HEAD));
        yield null;
      }
      case FrameFormat.SITE_ORDER -> {
        nextSummary().order(need(type, body, FrameFormat.SITE_ORDER_NUMBERS));
        yield null;
      }
      case FrameFormat.CHANGE_PART,
          FrameFormat.CHANGE,
          FrameFormat.CHANGE_DROPPED,
          FrameFormat.CHANGE_SKIPPED,
          FrameFormat.CHANGES,
          FrameFormat.SITE_ORDER_VERSION -> {
        changes.read(type, body, nextSummary());
        yield null;
      }
      case FrameFormat.TABLE -> {
        nextSummary().table(need(type, body, FrameFormat.TABLE_NUMBERS));
        yield null;
      }
      case FrameFormat.HEALTH,
          FrameFormat.UNFORWARDED,
          FrameFormat.ANSWER,
          FrameFormat.SERVICE,
          FrameFormat.SERVICE_SERVERS -> {
        nextSummary().health(type, body);
        yield null;
      }
      case ServerUseFrames.BEGIN, ServerUseFrames.ROW -> {
        nextSummary().use.read(type, body);
        yield null;
      }
      case DrainStandingFrames.STANDING, DrainStandingFrames.NETWORK -> {
        nextSummary().standing.read(type, body);
        yield null;
      }
      case FrameFormat.ROUTER -> {
        if (!summary.hasBegun()) {
          throw new ProtocolException("it reported a VRRP instance out of sequence");
        }
        summary.add(need(type, body, 3));
        yield summary.complete();
      }
      case TrafficFrames.OFFER -> new Message.OffersTraffic();
      case TrafficFrames.WANT -> new Message.WantTraffic();
      case TrafficFrames.ROW -> {
        traffic.read(body);
        yield null;
      }
      case TrafficFrames.END -> traffic.complete();
      case FrameFormat.END -> new Message.End();
      case FrameFormat.BYE -> new Message.Bye(oneLine(body, FrameFormat.MAX_REASON));
      default -> {
        if (ReportFormat.has(type)) {
          nextSummary().report(type, body);
        }
        yield null;
      }
    };
  }

  private SummaryReader nextSummary() {
    if (summary.hasBegun()) {
      summary = new SummaryReader();
    }
    return summary;
  }

  static ByteBuffer need(int type, ByteBuffer body, int length) throws ProtocolException {
    if (body.remaining() < length) {
      throw new ProtocolException(
          "it sent a frame of type " + type + " that ends after " + body.remaining() + " bytes");
    }
    return body;
  }

  private static @Nullable Server server(ByteBuffer body) throws ProtocolException {
    Protocol protocol = protocol(body.get() & 0xff);
    ForwardingMethod method = FrameFormat.method(body.get() & 0xff);
    int serviceBytes = body.get() & 0xff;
    int realBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int realPort = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    need(FrameFormat.SERVER, body, serviceBytes + realBytes);
    InetAddress service = address(body, serviceBytes);
    InetAddress real = address(body, realBytes);
    if (protocol == null || method == null || service == null || real == null) {
      return null;
    }
    return new Server(
        mark == 0
            ? new VirtualServer.Key(service, port, protocol)
            : VirtualServer.Key.ofMark(mark, serviceBytes == 16 ? 6 : 4),
        new RealKey(real, realPort),
        method,
        body.hasRemaining() && body.get() == FrameFormat.REMOVED);
  }

  static @Nullable Protocol protocol(int number) {
    for (Protocol protocol : Protocol.values()) {
      if (protocol.number() == number) {
        return protocol;
      }
    }
    return null;
  }

  /** Null: an address does not have this length. */
  static @Nullable InetAddress address(ByteBuffer body, int length) {
    byte[] address = new byte[length];
    body.get(address);
    return length == 4 || length == 16 ? Addresses.of(address) : null;
  }

  private List<SharedConnection> connections(ByteBuffer body) throws ProtocolException {
    var found = new ArrayList<SharedConnection>(body.remaining() / FrameFormat.ENTRY);
    while (body.hasRemaining()) {
      int head = need(FrameFormat.CONNECTIONS, body, FrameFormat.ENTRY).getInt();
      int form = head >>> 16 & 0xff;
      boolean ipv6 = (form & FrameFormat.IPV6) != 0;
      boolean longServer = (form & FrameFormat.LONG_SERVER) != 0;
      boolean longIdle = (form & FrameFormat.LONG_IDLE) != 0;
      ByteBuffer _ =
          need(
              FrameFormat.CONNECTIONS,
              body,
              (longServer ? 4 : 2) + (longIdle ? 4 : 2) + (ipv6 ? 16 : 4));
      int number = longServer ? body.getInt() : body.getShort() & 0xffff;
      int idle = longIdle ? body.getInt() : body.getShort() & 0xffff;
      if (number < 0 || number >= servers.size() || form > FrameFormat.FORMS) {
        throw new ProtocolException("it sent an invalid connection entry");
      }
      long high = ipv6 ? body.getLong() : 0;
      long low = ipv6 ? body.getLong() : body.getInt() & 0xffff_ffffL;
      Detail detail = null;
      boolean known = head >>> 24 < STATES;
      if ((form & FrameFormat.DETAIL) != 0) {
        int length = need(FrameFormat.CONNECTIONS, body, 2).getShort() & 0xffff;
        detail = detail(need(FrameFormat.CONNECTIONS, body, length).slice(body.position(), length));
        body.position(body.position() + length);
        known &= detail != null;
      }
      Server server = servers.get(number);
      if (known && server != null) {
        if (server.service().ipv6() != ipv6) {
          throw new ProtocolException("it sent a connection between IPv4 and IPv6");
        }
        ConnectionState state = ConnectionState.of(head >>> 24);
        found.add(new SharedConnection(server, high, low, head & 0xffff, state, idle, detail));
      }
    }
    return found;
  }

  /** Null: the detail's kind is not known here. */
  private static @Nullable Detail detail(ByteBuffer body) {
    int kind = body.hasRemaining() ? body.get() : 0;
    if (kind == FrameFormat.CALL) {
      return new Call(StandardCharsets.UTF_8.decode(body).toString());
    }
    if (kind == FrameFormat.LOCAL_PORT && body.remaining() >= FrameFormat.LOCAL_PORT_HEAD) {
      return localPort(body);
    }
    return kind == FrameFormat.DESTINATION ? destination(body) : null;
  }

  private static @Nullable Destination destination(ByteBuffer body) {
    if (body.remaining() < 7) {
      return null;
    }
    Protocol protocol = protocol(body.get() & 0xff);
    int port = body.getShort() & 0xffff;
    InetAddress address = address(body, body.remaining());
    return protocol == null || address == null ? null : new Destination(protocol, address, port);
  }

  private static @Nullable LocalPort localPort(ByteBuffer body) {
    Protocol protocol = protocol(body.get() & 0xff);
    int addressBytes = body.get() & 0xff;
    int destinationBytes = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    int serverPort = body.getShort() & 0xffff;
    Numbers numbers =
        new Numbers(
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
    InetAddress address = address(body, addressBytes);
    Destination to =
        destinationBytes == 0 ? null : destination(body.slice(body.position(), destinationBytes));
    return protocol == null || address == null
        ? null
        : new LocalPort(address, port, protocol, serverPort, numbers, to);
  }

  /** Another machine's text goes into our log: one line, without control characters. */
  static String oneLine(ByteBuffer body, int most) {
    String text = StandardCharsets.UTF_8.decode(body).toString();
    return text.substring(0, Math.min(text.length(), most))
        .replaceAll("\\p{C}|\\p{Zl}|\\p{Zp}", " ");
  }

  private static long optionalCount(ByteBuffer body) {
    return body.remaining() < Long.BYTES ? 0 : Math.max(0, body.getLong());
  }

  private static Gap optionalGap(ByteBuffer body) {
    int number = body.hasRemaining() ? Byte.toUnsignedInt(body.get()) : 0;
    return number < FrameFormat.GAPS.size() ? FrameFormat.GAPS.get(number) : Gap.OTHER;
  }
}
