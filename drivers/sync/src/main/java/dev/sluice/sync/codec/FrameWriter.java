package dev.sluice.sync.codec;

import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.Detail;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.lvs.connection.SyncedConnection.SipCall;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PrimaryChoice;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes {@link SyncMessage}s as the frames of a sync link; {@link FrameFormat} describes the
 * frames.
 *
 * <p>Output is buffered until {@link #flush}. Connection entries are collected in a large frame,
 * the <em>page</em>, which is also sent as soon as it is full. An entry refers to its server by an
 * ID, so a server's definition is written ahead of the page that first uses it. Each {@code
 * PeerLink} owns one writer, and uses it on one thread.
 */
public final class FrameWriter {
  private static final int MAX_PAGE_BYTES =
      FrameFormat.HEADER_BYTES - 1 + FrameFormat.MAX_FRAME_BYTES;

  /** The initial size of both buffers, which is one TLS record. The page grows when necessary. */
  private static final int INITIAL_BUFFER_BYTES = 1 << 14;

  /**
   * The space that is kept free for the next frame. It fits the longest frame other than
   * connections and problems, which is a reason with three bytes per character.
   */
  private static final int RESERVED_FRAME_BYTES =
      FrameFormat.HEADER_BYTES + 3 * FrameFormat.MAX_REASON_CHARS;

  private final OutputStream out;
  private final ServerIdTable serverIds = new ServerIdTable();
  private final SharedChangeWriter changes = new SharedChangeWriter();

  /**
   * The finished frames, which are sent before the page, because the receiver must know a server
   * before its connections.
   */
  private final ByteBuffer frames = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);

  /** The {@code CONNECTIONS} frame that is being filled. */
  private ByteBuffer page =
      ByteBuffer.allocate(INITIAL_BUFFER_BYTES).position(FrameFormat.HEADER_BYTES);

  /** The {@code STAMPS} frame of the page. It is sent only if {@link #hasStamps} is set. */
  private ByteBuffer stamps =
      ByteBuffer.allocate(INITIAL_BUFFER_BYTES).position(FrameFormat.HEADER_BYTES);

  private boolean hasStamps;

  public FrameWriter(OutputStream out) {
    this.out = out;
  }

  /**
   * Buffers a message. The connections of a {@code Connections} message are appended to the page
   * individually.
   */
  public void write(SyncMessage message) throws IOException {
    switch (message) {
      case SyncMessage.Hello(int version, int oldest, long director) ->
          beginFrame(FrameFormat.HELLO, 16)
              .putInt(FrameFormat.MAGIC)
              .putShort((short) version)
              .putShort((short) oldest)
              .putLong(director);
      case SyncMessage.Ack(long table, long scan, long overflowCount, Gap gap) -> {
        // The overflow count (8 bytes) and the gap (1 byte) are sent only if the receiver lacks
        // connections.
        boolean hasAll = overflowCount == 0 && gap == Gap.NONE;
        ByteBuffer frame =
            beginFrame(FrameFormat.ACK, hasAll ? 16 : 25).putLong(table).putLong(scan);
        if (!hasAll) {
          frame.putLong(overflowCount).put((byte) FrameFormat.GAPS.indexOf(gap));
        }
      }
      case SyncMessage.SyncRecordRequest(long channel, long nanos, boolean lossless) ->
          beginFrame(FrameFormat.SYNC_RECORD_REQUEST, 17)
              .putLong(channel)
              .putLong(nanos)
              .put((byte) (lossless ? 1 : 0));
      case SyncMessage.WallClock(long millis) ->
          beginFrame(FrameFormat.WALL_CLOCK, 8).putLong(millis);
      case SyncMessage.Clock(long nanos) -> beginFrame(FrameFormat.CLOCK, 8).putLong(nanos);
      case SyncMessage.StampClock(long reading) ->
          beginFrame(FrameFormat.STAMP_CLOCK, 8).putLong(reading);
      case SyncMessage.NotReady _ -> beginFrame(FrameFormat.NOT_READY, 0);
      case SyncMessage.Round(long table, long after, long upTo, long slots) -> {
        ByteBuffer frame = beginFrame(FrameFormat.ROUND, slots == 0 ? 24 : 32);
        frame.putLong(table).putLong(after).putLong(upTo);
        if (slots != 0) {
          frame.putLong(slots);
        }
      }
      case SyncMessage.Connections(var connections) -> {
        for (SyncedConnection connection : connections) {
          writeConnection(connection);
        }
      }
      case SyncMessage.ServerRemoved(Server server) -> {
        finishPage();
        write(FrameFormat.SERVER_REMOVED, server);
      }
      case SyncMessage.Summary(DirectorSummary director) -> writeSummary(director);
      case SyncMessage.TrafficOffer _ -> beginFrame(ConnectionAttemptFrames.OFFER, 0);
      case SyncMessage.TrafficRequest _ -> beginFrame(ConnectionAttemptFrames.REQUEST, 0);
      case SyncMessage.Traffic(var counts) -> ConnectionAttemptFrames.write(counts, this);
      case SyncMessage.RoundEnd _ -> beginFrame(FrameFormat.ROUND_END, 0);
      case SyncMessage.Bye(String reason) -> {
        byte[] text =
            reason
                .substring(0, Math.min(reason.length(), FrameFormat.MAX_REASON_CHARS))
                .getBytes(StandardCharsets.UTF_8);
        beginFrame(FrameFormat.BYE, text.length).put(text);
      }
    }
  }

  private void writeSiteFrames(DirectorSummary director) throws IOException {
    if (director.site() != null) {
      byte[] site = director.site().getBytes(StandardCharsets.UTF_8);
      beginFrame(FrameFormat.SITE, site.length).put(site);
    }
    for (var command : director.siteCommands().bySite().entrySet()) {
      byte[] site = command.getKey().getBytes(StandardCharsets.UTF_8);
      beginFrame(FrameFormat.SITE_COMMAND, FrameFormat.SITE_COMMAND_HEADER_BYTES + site.length)
          .putLong(command.getValue().millis())
          .put((byte) (command.getValue().drained() ? 1 : 0))
          .put(site);
      changes.writeSiteCommandVersion(command.getKey(), command.getValue().version(), this);
    }
  }

  private void writeSummary(DirectorSummary director) throws IOException {
    writeSiteFrames(director);
    if (director.changes() != null) {
      changes.write(director.changes(), this);
    }
    if (director.handover() != null) {
      HandoverFrame.write(director.handover(), this);
    }
    ServerUsageFrames.write(director.serverUsage(), this);
    DrainStatusFrames.write(director.drainStatus(), this);
    ClientArrivalFrames.write(director.arrivals(), this);
    PathFrames.write(director.paths(), this);
    for (ServerWithoutVip server : director.serversWithoutVip()) {
      ServerWithoutVipFrame.write(ServerWithoutVipFrame.TYPE, server, this);
    }
    for (PrimaryChoice choice : director.primaries()) {
      byte[] text = (choice.server() + " " + choice.service()).getBytes(StandardCharsets.UTF_8);
      beginFrame(FrameFormat.PRIMARY, FrameFormat.PRIMARY_HEADER_BYTES + text.length)
          .put((byte) (choice.master() ? 1 : 0))
          .putLong(choice.sinceMillis())
          .put(text);
    }
    if (director.health() != null) {
      HealthReportWriter.write(director.health(), this);
    }
    if (director.report() != null) {
      PeerReportWriter.write(director.report(), this);
    }
    for (InetAddress address :
        director.announced().stream().limit(FrameFormat.MAX_ANNOUNCED).toList()) {
      byte[] bytes = address.getAddress();
      beginFrame(FrameFormat.ANNOUNCED, bytes.length).put(bytes);
    }
    List<DirectorSummary.MaglevSummary> tables = director.tables();
    for (DirectorSummary.MaglevSummary table :
        tables == null ? List.<DirectorSummary.MaglevSummary>of() : tables) {
      byte[] service = table.service().getBytes(StandardCharsets.UTF_8);
      beginFrame(FrameFormat.TABLE, FrameFormat.TABLE_HEADER_BYTES + service.length)
          .putLong(table.tableDigest())
          .putLong(table.configuredDigest())
          .putLong(table.liveDigest())
          .putInt(table.liveCount())
          .put(
              (byte)
                  ((table.checked() ? FrameFormat.CHECKED : 0)
                      | (table.sufficient() ? FrameFormat.SUFFICIENT : 0)))
          .put(service);
    }
    String name = director.name();
    byte[] text =
        name.substring(0, Math.min(name.length(), FrameFormat.MAX_NAME_CHARS))
            .getBytes(StandardCharsets.UTF_8);
    int count = Math.min(director.routers().size(), FrameFormat.MAX_ROUTERS);
    int flags =
        (director.handingOver() ? FrameFormat.HANDING_OVER : 0)
            | (director.assistingHandover() ? FrameFormat.ASSISTING_HANDOVER : 0)
            | (tables == null ? 0 : FrameFormat.HAS_TABLES)
            | (FrameFormat.SYNC_DAEMONS.indexOf(director.syncDaemon())
                << FrameFormat.SYNC_DAEMON_SHIFT);
    beginFrame(FrameFormat.DIRECTOR, 3 + text.length)
        .put((byte) flags)
        .putShort((short) count)
        .put(text);
    for (DirectorSummary.Router router : director.routers().subList(0, count)) {
      List<byte[]> addresses =
          router.addresses().stream()
              .limit(DirectorSummary.MAX_ADDRESSES)
              .map(InetAddress::getAddress)
              .toList();
      int length = addresses.stream().mapToInt(address -> 1 + address.length).sum();
      boolean impaired = router.impairment() != DirectorSummary.Impairment.NONE;
      Boolean onlyCopies = router.onlyCopies();
      boolean marksEnd =
          router.listsAllAddresses() && addresses.size() >= DirectorSummary.OLD_MAX_ADDRESSES;
      ByteBuffer frame =
          beginFrame(
                  FrameFormat.ROUTER,
                  3
                      + length
                      + (marksEnd ? 1 : 0)
                      + (impaired ? 3 : 0)
                      + (onlyCopies == null ? 0 : 4)
                      + (router.fullPriority() == 0 ? 0 : 2))
              .put((byte) router.id())
              .put((byte) FrameFormat.encode(router.state()))
              .put((byte) router.priority());
      addresses.forEach(address -> frame.put((byte) address.length).put(address));
      if (marksEnd) {
        // 0.4.0 takes a router without this and the three fields below for that of an older peer.
        frame.put((byte) 0);
      }
      if (router.fullPriority() != 0) {
        frame.put((byte) 1).put((byte) router.fullPriority());
      }
      if (impaired) {
        frame.put((byte) 2).putShort((short) FrameFormat.IMPAIRMENTS.indexOf(router.impairment()));
      }
      if (onlyCopies != null) {
        frame
            .put((byte) 3)
            .putShort((short) 0)
            .put((byte) (onlyCopies ? FrameFormat.ONLY_COPIES : 0));
      }
    }
  }

  /**
   * Appends a connection to the page. The entry starts with one word of state (8 bits), flags (8
   * bits) and client port (16 bits). The server ID, the idle time, the client's address and an
   * optional detail follow.
   */
  public void writeConnection(SyncedConnection connection) throws IOException {
    byte @Nullable [] detail =
        connection.detail() == null ? null : encodeDetail(connection.detail());
    boolean ipv6 = connection.server().service().ipv6();
    int length = FrameFormat.MAX_ENTRY_BYTES + (detail == null ? 0 : 2 + detail.length);
    if (page.remaining() < length && !ensurePageCapacity(length)) {
      return;
    }
    int serverId = serverIds.idOf(connection.server());
    if (serverId < 0) {
      serverId = defineServer(connection.server());
    }
    boolean longServer = serverId > 0xffff;
    boolean longIdle = (connection.idle() & ~0xffff) != 0;
    int entryFlags =
        (ipv6 ? FrameFormat.IPV6 : 0)
            | (detail == null ? 0 : FrameFormat.DETAIL)
            | (longServer ? FrameFormat.LONG_SERVER : 0)
            | (longIdle ? FrameFormat.LONG_IDLE : 0);
    page.putInt(
        connection.state().number() << 24 | entryFlags << 16 | (connection.clientPort() & 0xffff));
    putIntOrShort(serverId, longServer);
    putIntOrShort(connection.idle(), longIdle);
    if (ipv6) {
      page.putLong(connection.clientHigh()).putLong(connection.clientLow());
    } else {
      page.putInt((int) connection.clientLow());
    }
    if (detail != null) {
      page.putShort((short) detail.length).put(detail);
    }
    stamps.putLong(connection.stamp());
    hasStamps |= connection.stamp() != 0;
  }

  private void putIntOrShort(int value, boolean asInt) {
    if (asInt) {
      page.putInt(value);
    } else {
      page.putShort((short) value);
    }
  }

  /**
   * Grows or flushes the page so that an entry of this length fits. Returns false if the entry fits
   * into no page, which would take something like a Call-ID of 64 KiB.
   */
  private boolean ensurePageCapacity(int length) throws IOException {
    if (page.capacity() < MAX_PAGE_BYTES) {
      page = ByteBuffer.allocate(MAX_PAGE_BYTES).put(page.flip());
      stamps = ByteBuffer.allocate(MAX_PAGE_BYTES).put(stamps.flip());
    }
    if (page.remaining() < length) {
      flush();
    }
    return page.remaining() >= length;
  }

  private static byte[] encodeDetail(Detail detail) {
    return switch (detail) {
      case SipCall(String id) -> {
        byte[] text = id.getBytes(StandardCharsets.UTF_8);
        yield ByteBuffer.allocate(1 + text.length)
            .put((byte) FrameFormat.CALL_ID)
            .put(text)
            .array();
      }
      case Destination to -> {
        byte[] bytes = encodeDestination(to);
        yield ByteBuffer.allocate(1 + bytes.length)
            .put((byte) FrameFormat.DESTINATION)
            .put(bytes)
            .array();
      }
      case LocalPort port -> encodeLocalPort(port);
    };
  }

  private static byte[] encodeDestination(Destination to) {
    byte[] address = to.address().getAddress();
    return ByteBuffer.allocate(3 + address.length)
        .put((byte) to.protocol().number())
        .putShort((short) to.port())
        .put(address)
        .array();
  }

  private static byte[] encodeLocalPort(LocalPort port) {
    byte[] address = port.address().getAddress();
    byte[] destination =
        port.destination() == null ? new byte[0] : encodeDestination(port.destination());
    int length = 1 + FrameFormat.LOCAL_PORT_HEADER_BYTES + address.length + destination.length;
    return ByteBuffer.allocate(length)
        .put((byte) FrameFormat.LOCAL_PORT)
        .put((byte) port.protocol().number())
        .put((byte) address.length)
        .put((byte) destination.length)
        .putShort((short) port.port())
        .putShort((short) port.serverPort())
        .putInt(port.offsets().clientSequence())
        .putInt(port.offsets().clientTimestamp())
        .putInt(port.offsets().replySequence())
        .putInt(port.offsets().replyTimestamp())
        .putInt(port.offsets().synProxyState())
        .putInt(port.offsets().nextSequence())
        .putInt(port.offsets().nextTimestamp())
        .putInt(port.offsets().headerSequence())
        .putInt(port.offsets().headerState())
        .put(address)
        .put(destination)
        .array();
  }

  /**
   * Writes the definition of a server and returns its new ID. If all IDs are in use, they are reset
   * first.
   */
  private int defineServer(Server server) throws IOException {
    if (serverIds.isFull()) {
      flush();
      serverIds.clear();
      beginFrameBeforePage(FrameFormat.RESET_SERVER_IDS, 0);
    }
    write(FrameFormat.SERVER, server);
    return serverIds.add(server);
  }

  /**
   * Writes a frame that describes a server. Its fixed fields take 12 bytes, and the two addresses
   * follow.
   */
  private void write(int type, Server server) throws IOException {
    byte[] service = server.service().address().getAddress();
    byte[] real = server.real().address().getAddress();
    boolean removed = server.removed();
    ByteBuffer frame =
        beginFrameBeforePage(type, 12 + service.length + real.length + (removed ? 1 : 0))
            .put((byte) server.service().protocol().number())
            .put((byte) FrameFormat.encode(server.method()))
            .put((byte) service.length)
            .put((byte) real.length)
            .putShort((short) server.service().port())
            .putShort((short) server.real().port())
            .putInt((int) server.service().mark())
            .put(service)
            .put(real);
    if (removed) {
      frame.put((byte) FrameFormat.REMOVED_MARKER);
    }
  }

  /**
   * Starts a frame that follows all connections written so far. Returns the buffer into which the
   * caller puts the body.
   */
  ByteBuffer beginFrame(int type, int length) throws IOException {
    finishPage();
    return beginFrameBeforePage(type, length);
  }

  /** Starts a frame that is sent before the connections in the current page. */
  private ByteBuffer beginFrameBeforePage(int type, int length) throws IOException {
    if (frames.remaining() < Math.max(RESERVED_FRAME_BYTES, FrameFormat.HEADER_BYTES + length)) {
      out.write(frames.array(), 0, frames.position());
      frames.clear();
    }
    return frames.putInt(1 + length).put((byte) type);
  }

  /** Completes the page as a {@code CONNECTIONS} frame, and starts an empty page. */
  private void finishPage() throws IOException {
    if (hasStamps) {
      finishFrame(stamps, FrameFormat.STAMPS);
    }
    hasStamps = false;
    stamps.position(FrameFormat.HEADER_BYTES);
    if (page.position() > FrameFormat.HEADER_BYTES) {
      finishFrame(page, FrameFormat.CONNECTIONS);
    }
  }

  private void finishFrame(ByteBuffer frame, int type) throws IOException {
    int length = frame.position();
    frame.putInt(0, length - 4).put(4, (byte) type);
    if (frames.remaining() - RESERVED_FRAME_BYTES >= length) {
      frames.put(frame.array(), frame.arrayOffset(), length);
    } else {
      out.write(frames.array(), 0, frames.position());
      frames.clear();
      out.write(frame.array(), frame.arrayOffset(), length);
    }
    frame.position(FrameFormat.HEADER_BYTES);
  }

  /** Sends everything that is buffered. */
  public void flush() throws IOException {
    finishPage();
    if (frames.position() > 0) {
      out.write(frames.array(), 0, frames.position());
      frames.clear();
    }
    out.flush();
  }
}
