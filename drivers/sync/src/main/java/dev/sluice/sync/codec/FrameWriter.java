package dev.sluice.sync.codec;

import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Call;
import dev.sluice.lvs.connection.SharedConnection.Destination;
import dev.sluice.lvs.connection.SharedConnection.Detail;
import dev.sluice.lvs.connection.SharedConnection.LocalPort;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes messages. They are on their way after {@link #flush}; connections are gathered into large
 * frames, and go out by themselves when there are many. Used by one thread.
 */
public final class FrameWriter {
  private static final int PAGE = FrameFormat.HEADER - 1 + FrameFormat.MAX_FRAME;

  /** One TLS record; a page grows when necessary. */
  private static final int FIRST = 1 << 14;

  /**
   * The longest frame, connections and problems aside: a reason, each character of at most three
   * bytes.
   */
  private static final int LONGEST = FrameFormat.HEADER + 3 * FrameFormat.MAX_REASON;

  private final OutputStream out;
  private final ServerNumbers numbers = new ServerNumbers();
  private final ChangeWriter changes = new ChangeWriter();

  /** Frames that go out before the page: servers must be known before their connections. */
  private final ByteBuffer first = ByteBuffer.allocate(FIRST);

  /** A frame of connections that is being filled. */
  private ByteBuffer page = ByteBuffer.allocate(FIRST).position(FrameFormat.HEADER);

  /** A writer to this stream. */
  public FrameWriter(OutputStream out) {
    this.out = out;
  }

  /** Writes a message; connections one by one. */
  public void write(Message message) throws IOException {
    switch (message) {
      case Message.Hello(int version, int oldest, long director) ->
          begin(FrameFormat.HELLO, 16)
              .putInt(FrameFormat.MAGIC)
              .putShort((short) version)
              .putShort((short) oldest)
              .putLong(director);
      case Message.Have(long table, long scan, long withoutRoom, Gap gap) -> {
        boolean whole = withoutRoom == 0 && gap == Gap.NONE;
        ByteBuffer frame = begin(FrameFormat.HAVE, whole ? 16 : 25).putLong(table).putLong(scan);
        if (!whole) {
          frame.putLong(withoutRoom).put((byte) FrameFormat.GAPS.indexOf(gap));
        }
      }
      case Message.WantRecords(long channel, long nanos) ->
          begin(FrameFormat.WANT_RECORDS, 16).putLong(channel).putLong(nanos);
      case Message.Clock(long nanos) -> begin(FrameFormat.CLOCK, 8).putLong(nanos);
      case Message.NotYet _ -> begin(FrameFormat.NOT_YET, 0);
      case Message.Round(long table, long after, long upTo, long slots) -> {
        ByteBuffer frame = begin(FrameFormat.ROUND, slots == 0 ? 24 : 32);
        frame.putLong(table).putLong(after).putLong(upTo);
        if (slots != 0) {
          frame.putLong(slots);
        }
      }
      case Message.Connections(var connections) -> {
        for (SharedConnection connection : connections) {
          connection(connection);
        }
      }
      case Message.Removed(Server server) -> {
        gather();
        write(FrameFormat.GONE, server);
      }
      case Message.Summary(DirectorSummary director) -> summary(director);
      case Message.OffersTraffic _ -> begin(TrafficFrames.OFFER, 0);
      case Message.WantTraffic _ -> begin(TrafficFrames.WANT, 0);
      case Message.Traffic(var counts) -> TrafficFrames.write(counts, this);
      case Message.End _ -> begin(FrameFormat.END, 0);
      case Message.Bye(String reason) -> {
        byte[] text =
            reason
                .substring(0, Math.min(reason.length(), FrameFormat.MAX_REASON))
                .getBytes(StandardCharsets.UTF_8);
        begin(FrameFormat.BYE, text.length).put(text);
      }
    }
  }

  private void sites(DirectorSummary director) throws IOException {
    if (director.site() != null) {
      byte[] site = director.site().getBytes(StandardCharsets.UTF_8);
      begin(FrameFormat.SITE, site.length).put(site);
    }
    for (var order : director.orders().bySite().entrySet()) {
      byte[] site = order.getKey().getBytes(StandardCharsets.UTF_8);
      begin(FrameFormat.SITE_ORDER, FrameFormat.SITE_ORDER_NUMBERS + site.length)
          .putLong(order.getValue().millis())
          .put((byte) (order.getValue().drained() ? 1 : 0))
          .put(site);
      changes.siteOrder(order.getKey(), order.getValue().version(), this);
    }
  }

  private void summary(DirectorSummary director) throws IOException {
    sites(director);
    if (director.changes() != null) {
      changes.write(director.changes(), this);
    }
    if (director.handover() != null) {
      HandoverFrame.write(director.handover(), this);
    }
    ServerUseFrames.write(director.use(), this);
    DrainStandingFrames.write(director.standing(), this);
    if (director.health() != null) {
      HealthWriter.write(director.health(), this);
    }
    if (director.report() != null) {
      ReportWriter.write(director.report(), this);
    }
    for (InetAddress address :
        director.announced().stream().limit(FrameFormat.MAX_ANNOUNCED).toList()) {
      byte[] bytes = address.getAddress();
      begin(FrameFormat.ANNOUNCED, bytes.length).put(bytes);
    }
    List<DirectorSummary.Table> tables = director.tables();
    for (DirectorSummary.Table table : tables == null ? List.<DirectorSummary.Table>of() : tables) {
      byte[] service = table.service().getBytes(StandardCharsets.UTF_8);
      begin(FrameFormat.TABLE, FrameFormat.TABLE_NUMBERS + service.length)
          .putLong(table.table())
          .putLong(table.configured())
          .putLong(table.living())
          .putInt(table.count())
          .put(
              (byte)
                  ((table.checked() ? FrameFormat.CHECKED : 0)
                      | (table.sufficient() ? FrameFormat.SUFFICIENT : 0)))
          .put(service);
    }
    String name = director.name();
    byte[] text =
        name.substring(0, Math.min(name.length(), FrameFormat.MAX_NAME))
            .getBytes(StandardCharsets.UTF_8);
    int count = Math.min(director.routers().size(), FrameFormat.MAX_ROUTERS);
    int flags =
        (director.handsOver() ? FrameFormat.HANDS_OVER : 0)
            | (director.follows() ? FrameFormat.FOLLOWS : 0)
            | (tables == null ? 0 : FrameFormat.TELLS_TABLES);
    begin(FrameFormat.DIRECTOR, 3 + text.length)
        .put((byte) flags)
        .putShort((short) count)
        .put(text);
    for (DirectorSummary.Router router : director.routers().subList(0, count)) {
      List<byte[]> addresses =
          router.addresses().stream()
              .limit(DirectorSummary.MOST_ADDRESSES)
              .map(InetAddress::getAddress)
              .toList();
      int length = addresses.stream().mapToInt(address -> 1 + address.length).sum();
      ByteBuffer frame =
          begin(FrameFormat.ROUTER, 3 + length + (router.fullPriority() == 0 ? 0 : 2))
              .put((byte) router.id())
              .put((byte) FrameFormat.number(router.state()))
              .put((byte) router.priority());
      addresses.forEach(address -> frame.put((byte) address.length).put(address));
      if (router.fullPriority() != 0) {
        // As an address of one byte, which older versions pass over.
        frame.put((byte) 1).put((byte) router.fullPriority());
      }
    }
  }

  /** Writes a connection of the current round. */
  public void connection(SharedConnection c) throws IOException {
    byte @Nullable [] detail = c.detail() == null ? null : detail(c.detail());
    boolean ipv6 = c.server().service().ipv6();
    int length = FrameFormat.LONG_ENTRY + (detail == null ? 0 : 2 + detail.length);
    if (page.remaining() < length && !room(length)) {
      return;
    }
    int server = numbers.of(c.server());
    if (server < 0) {
      server = announce(c.server());
    }
    boolean longServer = server > 0xffff;
    boolean longIdle = (c.idle() & ~0xffff) != 0;
    int form =
        (ipv6 ? FrameFormat.IPV6 : 0)
            | (detail == null ? 0 : FrameFormat.DETAIL)
            | (longServer ? FrameFormat.LONG_SERVER : 0)
            | (longIdle ? FrameFormat.LONG_IDLE : 0);
    page.putInt(c.state().number() << 24 | form << 16 | (c.clientPort() & 0xffff));
    put(server, longServer);
    put(c.idle(), longIdle);
    if (ipv6) {
      page.putLong(c.clientHigh()).putLong(c.clientLow());
    } else {
      page.putInt((int) c.clientLow());
    }
    if (detail != null) {
      page.putShort((short) detail.length).put(detail);
    }
  }

  private void put(int value, boolean all) {
    if (all) {
      page.putInt(value);
    } else {
      page.putShort((short) value);
    }
  }

  /** Makes room in the page. False: it fits into no page, as if a call had a name of 64 KiB. */
  private boolean room(int length) throws IOException {
    if (page.capacity() < PAGE) {
      page = ByteBuffer.allocate(PAGE).put(page.flip());
    }
    if (page.remaining() < length) {
      flush();
    }
    return page.remaining() >= length;
  }

  private static byte[] detail(Detail detail) {
    return switch (detail) {
      case Call(String id) -> {
        byte[] text = id.getBytes(StandardCharsets.UTF_8);
        yield ByteBuffer.allocate(1 + text.length).put((byte) FrameFormat.CALL).put(text).array();
      }
      case Destination to -> {
        byte[] bytes = destination(to);
        yield ByteBuffer.allocate(1 + bytes.length)
            .put((byte) FrameFormat.DESTINATION)
            .put(bytes)
            .array();
      }
      case LocalPort port -> localPort(port);
    };
  }

  private static byte[] destination(Destination to) {
    byte[] address = to.address().getAddress();
    return ByteBuffer.allocate(3 + address.length)
        .put((byte) to.protocol().number())
        .putShort((short) to.port())
        .put(address)
        .array();
  }

  private static byte[] localPort(LocalPort port) {
    byte[] address = port.address().getAddress();
    byte[] destination = port.destination() == null ? new byte[0] : destination(port.destination());
    int length = 1 + FrameFormat.LOCAL_PORT_HEAD + address.length + destination.length;
    return ByteBuffer.allocate(length)
        .put((byte) FrameFormat.LOCAL_PORT)
        .put((byte) port.protocol().number())
        .put((byte) address.length)
        .put((byte) destination.length)
        .putShort((short) port.port())
        .putShort((short) port.serverPort())
        .putInt(port.numbers().sequence())
        .putInt(port.numbers().timestamp())
        .putInt(port.numbers().answer())
        .putInt(port.numbers().answerTimestamp())
        .putInt(port.numbers().proxied())
        .putInt(port.numbers().nextSequence())
        .putInt(port.numbers().nextTimestamp())
        .putInt(port.numbers().first())
        .putInt(port.numbers().told())
        .put(address)
        .put(destination)
        .array();
  }

  private int announce(Server server) throws IOException {
    if (numbers.full()) {
      flush();
      numbers.forget();
      frame(FrameFormat.AFRESH, 0);
    }
    write(FrameFormat.SERVER, server);
    return numbers.add(server);
  }

  private void write(int type, Server server) throws IOException {
    byte[] service = server.service().address().getAddress();
    byte[] real = server.real().address().getAddress();
    boolean removed = server.removed();
    ByteBuffer frame =
        frame(type, 12 + service.length + real.length + (removed ? 1 : 0))
            .put((byte) server.service().protocol().number())
            .put((byte) FrameFormat.number(server.method()))
            .put((byte) service.length)
            .put((byte) real.length)
            .putShort((short) server.service().port())
            .putShort((short) server.real().port())
            .putInt((int) server.service().mark())
            .put(service)
            .put(real);
    if (removed) {
      frame.put((byte) FrameFormat.REMOVED);
    }
  }

  /** A frame that comes after the connections so far. */
  ByteBuffer begin(int type, int length) throws IOException {
    gather();
    return frame(type, length);
  }

  /** A frame that comes before the connections of the page. */
  private ByteBuffer frame(int type, int length) throws IOException {
    if (first.remaining() < Math.max(LONGEST, FrameFormat.HEADER + length)) {
      out.write(first.array(), 0, first.position());
      first.clear();
    }
    return first.putInt(1 + length).put((byte) type);
  }

  /** Ends the page. */
  private void gather() throws IOException {
    int length = page.position();
    if (length == FrameFormat.HEADER) {
      return;
    }
    page.putInt(0, length - 4).put(4, (byte) FrameFormat.CONNECTIONS);
    if (first.remaining() - LONGEST >= length) {
      first.put(page.array(), 0, length);
    } else {
      out.write(first.array(), 0, first.position());
      first.clear();
      out.write(page.array(), 0, length);
    }
    page.position(FrameFormat.HEADER);
  }

  /** Sends what has been written. */
  public void flush() throws IOException {
    gather();
    if (first.position() > 0) {
      out.write(first.array(), 0, first.position());
      first.clear();
    }
    out.flush();
  }
}
