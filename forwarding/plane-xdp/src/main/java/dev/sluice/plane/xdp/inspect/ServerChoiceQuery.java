package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.PredictedServerChoice.Reason;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.LocalAddressTable;
import dev.sluice.plane.xdp.service.RealServerRecords;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds out which real server a packet would be sent to, and why, for {@code sluice which}.
 *
 * <p>The class builds the packet, and passes it to {@code sluice_which.bpf.c} through the kernel's
 * test run. That program is the forwarding pipeline, compiled so that it changes no table, and it
 * overwrites the packet with its result. The program is loaded at the first query. Runs on the
 * thread that owns the plane.
 */
public final class ServerChoiceQuery {
  private static final int MAX_FRAME_BYTES = 128;
  private static final byte TTL = 64;
  private static final byte TCP_SYN = 2;
  private static final byte TCP_ACK = 16;
  private static final byte SCTP_DATA = 0;
  private static final byte SCTP_INIT = 1;

  /** The beginning of the range of ports that clients choose dynamically (RFC 6335, section 6). */
  private static final int FIRST_EPHEMERAL_PORT = 49152;

  /** The number of random client ports to try. It is unlikely that so many in a row are in use. */
  private static final int MAX_PORT_ATTEMPTS = 16;

  private final PlaneMaps maps;

  public ServerChoiceQuery(PlaneMaps maps) {
    this.maps = maps;
  }

  /**
   * Returns the server that a packet would get. If the packet has no client port, a random port
   * that has no connection is used.
   */
  public PredictedServerChoice query(
      PredictedServerChoice.Packet packet,
      MapReportReader tableReader,
      MapReportReader.ExpiryClock clock) {
    if (packet.clientPort() != 0) {
      // First query for an existing connection, because a server that gets no new clients may keep
      // the connections that it has.
      PredictedServerChoice existing = runOnce(packet, false, tableReader, clock);
      return isEstablished(existing) ? existing : runOnce(packet, true, tableReader, clock);
    }
    PredictedServerChoice result = null;
    for (int i = 0; i < MAX_PORT_ATTEMPTS && (result == null || isPortInUse(result)); i++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST_EPHEMERAL_PORT, 1 << 16);
      result = runOnce(packet.withClientPort(port), true, tableReader, clock);
    }
    return Objects.requireNonNull(result);
  }

  private static boolean isEstablished(PredictedServerChoice result) {
    return result.reason() instanceof Reason.Connection(String state, long _)
        && state.equals(ConnectionState.ESTABLISHED.displayName());
  }

  private static boolean isPortInUse(PredictedServerChoice result) {
    return result.reason() instanceof Reason.Connection
        || result.verdict().equals(Verdict.COLLISION.label());
  }

  /**
   * Runs the program for one packet.
   *
   * @param opensConnection whether the packet is a TCP SYN or an SCTP INIT. It makes no difference
   *     for UDP, where any packet can open a connection
   */
  private PredictedServerChoice runOnce(
      PredictedServerChoice.Packet packet,
      boolean opensConnection,
      MapReportReader tableReader,
      MapReportReader.ExpiryClock clock) {
    boolean ipv6 = packet.destination() instanceof Inet6Address;
    BpfProgram program = maps.program(ipv6 ? "sluice_which6" : "sluice_which4");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocateFrom(JAVA_BYTE, buildFrame(packet, opensConnection));
      MemorySegment result = arena.allocate(MAX_FRAME_BYTES, 8);
      var _ = program.testRun(frame, result, MemorySegment.NULL, 1);
      return decodeResult(result, tableReader, clock);
    }
  }

  private PredictedServerChoice decodeResult(
      MemorySegment result, MapReportReader tableReader, MapReportReader.ExpiryClock clock) {
    MapReportReader.KeyLookup keys = tableReader.keyLookup();
    int service = result.get(JAVA_INT, Layout.WhichResult.SERVICE_IDX);
    int real = result.get(JAVA_INT, Layout.WhichResult.REAL_IDX);
    Verdict verdict = Verdict.of(result.get(JAVA_INT, Layout.WhichResult.VERDICT));
    return new PredictedServerChoice(
        verdict.label(),
        keys.service(service),
        keys.real(real),
        real == 0 ? null : configuredMethod(real),
        real == 0 ? null : reason(result, service, tableReader, clock));
  }

  /**
   * Returns a server's forwarding method as configured. NAT behind a SYN proxy is stored as full
   * NAT, but is reported as NAT.
   */
  private ForwardingMethod configuredMethod(int real) {
    ForwardingMethod method = new RealServerRecords(maps.reals).method(real);
    return method == ForwardingMethod.FULLNAT && LocalAddressTable.preservesClientSource(maps, real)
        ? ForwardingMethod.NAT
        : method;
  }

  private static Reason reason(
      MemorySegment result,
      int service,
      MapReportReader tableReader,
      MapReportReader.ExpiryClock clock) {
    ConnectionState state = ConnectionState.of(result.get(JAVA_INT, Layout.WhichResult.STATE));
    long remainingJiffies =
        tableReader.remainingJiffies(
            service, state, result.get(JAVA_INT, Layout.WhichResult.AGE), clock);
    long seconds = Math.max(0, remainingJiffies / clock.jiffiesPerSecond());
    return switch (result.get(JAVA_INT, Layout.WhichResult.ORIGIN)) {
      case Layout.CHOSEN_BY_CONNECTION -> new Reason.Connection(state.displayName(), seconds);
      case Layout.CHOSEN_BY_TEMPLATE -> new Reason.Persistence(seconds);
      default -> new Reason.Scheduled();
    };
  }

  /**
   * Builds a frame with Ethernet, IP and transport headers. The checksums stay 0, because the
   * program does not verify them.
   */
  private static byte[] buildFrame(PredictedServerChoice.Packet packet, boolean opensConnection) {
    byte[] transport = transportHeader(packet, opensConnection);
    ByteBuffer frame = ByteBuffer.allocate(MAX_FRAME_BYTES);
    // The program reads the interface index from the last four bytes of the source MAC address.
    frame.putLong(0).order(ByteOrder.nativeOrder()).putInt(packet.ifindex());
    frame.order(ByteOrder.BIG_ENDIAN);
    if (packet.destination() instanceof Inet6Address) {
      // The EtherType of IPv6, the IP version 6, and the payload length.
      frame.putShort((short) 0x86dd).putInt(6 << 28).putShort((short) transport.length);
      frame.put((byte) packet.protocol().number()).put(TTL);
    } else {
      // The EtherType of IPv4, the IP version 4 with a 20-byte header, and the total length.
      frame
          .putShort((short) 0x0800)
          .putShort((short) 0x4500)
          .putShort((short) (20 + transport.length));
      frame.putInt(0).put(TTL).put((byte) packet.protocol().number()).putShort((short) 0);
    }
    frame.put(packet.client().getAddress()).put(packet.destination().getAddress()).put(transport);
    return Arrays.copyOf(frame.array(), frame.position());
  }

  private static byte[] transportHeader(
      PredictedServerChoice.Packet packet, boolean opensConnection) {
    ByteBuffer transport = ByteBuffer.allocate(20);
    transport.putShort((short) packet.clientPort()).putShort((short) packet.port());
    // After the ports, TCP gets its header length (0x50 is five words) and flags, UDP its length,
    // and SCTP an empty chunk of four bytes.
    switch (packet.protocol()) {
      case TCP ->
          transport
              .position(12)
              .put((byte) 0x50)
              .put(opensConnection ? TCP_SYN : TCP_ACK)
              .position(20);
      case UDP -> transport.putShort((short) 8).position(8);
      case SCTP ->
          transport
              .position(12)
              .put(opensConnection ? SCTP_INIT : SCTP_DATA)
              .put((byte) 0)
              .putShort((short) 4);
    }
    return Arrays.copyOf(transport.array(), transport.position());
  }
}
