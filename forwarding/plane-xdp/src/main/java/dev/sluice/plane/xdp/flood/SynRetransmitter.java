package dev.sluice.plane.xdp.flood;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;

/**
 * The SYN proxy's retransmission timer. Once a client has answered its cookie, the proxy sends a
 * SYN to the real server. If the server does not reply, it gets the SYN again at the first tick
 * after 1, 2, 4, 8, 16 and 32 seconds.
 *
 * <p>Each tick scans the table of proxied ports for connections that still wait for their server.
 * For each SYN to retransmit, it runs the BPF program of {@code hooks/tc_syn_resend.h} through the
 * kernel's test run, and that program builds and sends the packet.
 *
 * <p>{@link SynProxyManager} calls {@link #tick} on the sweep thread. It also calls {@link #send}
 * on the thread that owns the plane, when a server has refused.
 */
final class SynRetransmitter {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");
  private static final int LAST_RETRANSMIT_SECONDS = 32;

  /** Limits the time that one tick takes when a busy server has stopped replying. */
  private static final int MAX_SYNS_PER_TICK = 2048;

  private static final int FRAME_BYTES = 64;
  private static final int ETHER_TYPE_OFFSET = 12;
  private static final int PORT_SLOT_OFFSET = 14;

  private final PlaneMaps maps;
  private final MemorySegment proxiedPorts;
  private int lastTick;

  /** The slot at which the next scan begins, so that the limit per tick starves no port. */
  private int scanCursor;

  /**
   * Creates the timer.
   *
   * @param now the time, in jiffies, that counts as that of the previous tick
   */
  SynRetransmitter(PlaneMaps maps, int now) {
    this.maps = maps;
    proxiedPorts = maps.map(Layout.PROXIED_PORTS_MAP).mmap();
    lastTick = now;
  }

  /**
   * Returns whether a retransmission time (1, 2, 4, … seconds) has passed between two ages of a
   * SYN.
   */
  static boolean shouldRetransmit(int previousAgeSeconds, int ageSeconds) {
    int retransmitAge = Integer.highestOneBit(ageSeconds);
    return retransmitAge > 0
        && retransmitAge <= LAST_RETRANSMIT_SECONDS
        && previousAgeSeconds < retransmitAge;
  }

  /**
   * Retransmits the SYNs whose time has come since the last tick.
   *
   * @param now the current time in jiffies
   */
  void tick(int now, int jiffiesPerSecond) {
    int ports = (int) (proxiedPorts.byteSize() / Layout.SynproxyPort.SIZE);
    int budget = MAX_SYNS_PER_TICK;
    int scanned = 0;
    for (; scanned < ports && budget > 0; scanned++) {
      int portSlot = (scanCursor + scanned) & (ports - 1);
      long offset = (long) portSlot * Layout.SynproxyPort.SIZE;
      if (proxiedPorts.get(JAVA_BYTE, offset + Layout.SynproxyPort.STATE)
          == Layout.SYNPROXY_WAITING) {
        int firstSentAt = proxiedPorts.get(JAVA_INT, offset + Layout.SynproxyPort.SYN_SENT_AT);
        if (shouldRetransmit(
            (lastTick - firstSentAt) / jiffiesPerSecond, (now - firstSentAt) / jiffiesPerSecond)) {
          send(portSlot);
          budget--;
        }
      }
    }
    scanCursor = (scanCursor + scanned) & (ports - 1);
    lastTick = now;
  }

  /**
   * Sends the SYN of the connection in this slot of the port table. The IPv4 and the IPv6 program
   * are tried in turn, and each ignores ports of the other IP version. The method is synchronized
   * because the programs share their scratch memory.
   */
  synchronized void send(int portSlot) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocate(FRAME_BYTES, Long.BYTES);
      frame.set(JAVA_INT_UNALIGNED, PORT_SLOT_OFFSET, portSlot);
      boolean _ = run("sluice_resend4", frame, 0x0800) || run("sluice_resend6", frame, 0x86dd);
    } catch (BpfException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "a SYN was not retransmitted", e);
    }
  }

  private boolean run(String program, MemorySegment frame, int etherType) {
    frame.set(JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN), ETHER_TYPE_OFFSET, (short) etherType);
    return maps.program(program)
            .testRun(frame, MemorySegment.NULL, MemorySegment.NULL, 1)
            .returned()
        != 0;
  }
}
