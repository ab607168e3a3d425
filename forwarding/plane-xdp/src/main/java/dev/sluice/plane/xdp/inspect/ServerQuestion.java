package dev.sluice.plane.xdp.inspect;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.lvs.ServerChoice;
import dev.sluice.lvs.ServerChoice.Reason;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.service.LocalAddresses;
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
 * Asks the programs which server a packet would get: {@code sluice_which.bpf.c} gets the packet in
 * the kernel's test-run. It is loaded with the first question.
 */
public final class ServerQuestion {
  private static final int FRAME_AT_MOST = 128;
  private static final byte HOPS = 64;
  private static final byte SYN = 2;
  private static final byte ACK = 16;
  private static final byte DATA = 0;
  private static final byte INIT = 1;

  /** Ports that clients have by themselves (RFC 6335, section 6). */
  private static final int FIRST_PORT = 49152;

  /** So many in a row are hardly taken. */
  private static final int TRIES = 16;

  private final PlaneMaps maps;

  public ServerQuestion(PlaneMaps maps) {
    this.maps = maps;
  }

  public ServerChoice ask(
      ServerChoice.Packet packet, TableReader readings, TableReader.Clock clock) {
    if (packet.clientPort() != 0) {
      // A server that gets nobody new may keep the connections that it has.
      ServerChoice inside = put(packet, false, readings, clock);
      return isOpen(inside) ? inside : put(packet, true, readings, clock);
    }
    ServerChoice answer = null;
    for (int i = 0; i < TRIES && (answer == null || isTaken(answer)); i++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, 1 << 16);
      answer = put(packet.from(port), true, readings, clock);
    }
    return Objects.requireNonNull(answer);
  }

  private static boolean isOpen(ServerChoice answer) {
    return answer.reason() instanceof Reason.Connection(String state, long _)
        && state.equals(ConnectionState.ESTABLISHED.shown());
  }

  private static boolean isTaken(ServerChoice answer) {
    return answer.reason() instanceof Reason.Connection
        || answer.verdict().equals(Verdict.COLLISION.label());
  }

  /**
   * Puts one question.
   *
   * @param opens the packet opens a connection; where the protocol knows no such thing, all do
   */
  private ServerChoice put(
      ServerChoice.Packet packet, boolean opens, TableReader readings, TableReader.Clock clock) {
    boolean ipv6 = packet.destination() instanceof Inet6Address;
    BpfProgram program = maps.program(ipv6 ? "sluice_which6" : "sluice_which4");
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocateFrom(JAVA_BYTE, frame(packet, opens));
      MemorySegment answer = arena.allocate(FRAME_AT_MOST, 8);
      var _ = program.testRun(frame, answer, MemorySegment.NULL, 1);
      return read(answer, readings, clock);
    }
  }

  private ServerChoice read(MemorySegment answer, TableReader readings, TableReader.Clock clock) {
    TableReader.Names names = readings.names();
    int service = answer.get(JAVA_INT, Layout.WhichResult.SERVICE_IDX);
    int real = answer.get(JAVA_INT, Layout.WhichResult.REAL_IDX);
    Verdict verdict = Verdict.of(answer.get(JAVA_INT, Layout.WhichResult.VERDICT));
    return new ServerChoice(
        verdict.label(),
        names.service(service),
        names.real(real),
        real == 0 ? null : method(real),
        real == 0 ? null : reason(answer, service, readings, clock));
  }

  /** As the configuration has it. */
  private ForwardingMethod method(int real) {
    ForwardingMethod method = new RealServerRecords(maps.reals).method(real);
    return method == ForwardingMethod.FULLNAT && LocalAddresses.showsClients(maps, real)
        ? ForwardingMethod.NAT
        : method;
  }

  private static Reason reason(
      MemorySegment answer, int service, TableReader readings, TableReader.Clock clock) {
    ConnectionState state = ConnectionState.of(answer.get(JAVA_INT, Layout.WhichResult.STATE));
    long left = readings.left(service, state, answer.get(JAVA_INT, Layout.WhichResult.AGE), clock);
    long seconds = Math.max(0, left / clock.jiffiesPerSecond());
    return switch (answer.get(JAVA_INT, Layout.WhichResult.ORIGIN)) {
      case Layout.CHOSEN_BY_CONNECTION -> new Reason.Connection(state.shown(), seconds);
      case Layout.CHOSEN_BY_TEMPLATE -> new Reason.Persistence(seconds);
      default -> new Reason.Scheduled();
    };
  }

  /** Ethernet, IP, and what opens a connection; no checksum is asked for. */
  private static byte[] frame(ServerChoice.Packet packet, boolean opens) {
    byte[] above = above(packet, opens);
    ByteBuffer frame = ByteBuffer.allocate(FRAME_AT_MOST);
    // The program looks for the device at the end of the sender's MAC.
    frame.putLong(0).order(ByteOrder.nativeOrder()).putInt(packet.ifindex());
    frame.order(ByteOrder.BIG_ENDIAN);
    if (packet.destination() instanceof Inet6Address) {
      frame.putShort((short) 0x86dd).putInt(6 << 28).putShort((short) above.length);
      frame.put((byte) packet.protocol().number()).put(HOPS);
    } else {
      frame.putShort((short) 0x0800).putShort((short) 0x4500).putShort((short) (20 + above.length));
      frame.putInt(0).put(HOPS).put((byte) packet.protocol().number()).putShort((short) 0);
    }
    frame.put(packet.client().getAddress()).put(packet.destination().getAddress()).put(above);
    return Arrays.copyOf(frame.array(), frame.position());
  }

  private static byte[] above(ServerChoice.Packet packet, boolean opens) {
    ByteBuffer above = ByteBuffer.allocate(20);
    above.putShort((short) packet.clientPort()).putShort((short) packet.port());
    switch (packet.protocol()) {
      case TCP -> above.position(12).put((byte) 0x50).put(opens ? SYN : ACK).position(20);
      case UDP -> above.putShort((short) 8).position(8);
      case SCTP -> above.position(12).put(opens ? INIT : DATA).put((byte) 0).putShort((short) 4);
    }
    return Arrays.copyOf(above.array(), above.position());
  }
}
