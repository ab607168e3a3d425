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
 * The SYN proxy's retransmission timer. A server that has not answered gets the SYN again at the
 * first tick after 1, 2, 4, 8, 16 and 32 seconds; {@code hooks/tc_syn_resend.h} builds and sends
 * it.
 */
final class SynRetransmitter {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");
  private static final int LAST_SECONDS = 32;

  /** Limits the time that a tick takes when a busy server has stopped answering. */
  private static final int MOST_PER_TICK = 2048;

  private static final int FRAME_BYTES = 64;
  private static final int ETHER_TYPE = 12;
  private static final int PLACE = 14;

  private final PlaneMaps maps;
  private final MemorySegment proxied;
  private int lastTick;

  /** Where the next scan begins, so that each port has its turn. */
  private int next;

  /**
   * @param now jiffies
   */
  SynRetransmitter(PlaneMaps maps, int now) {
    this.maps = maps;
    proxied = maps.map(Layout.PROXIED_PORTS_MAP).mmap();
    lastTick = now;
  }

  /** Whether a retransmission time lies between two ages of a SYN, in whole seconds. */
  static boolean isDue(int before, int now) {
    int due = Integer.highestOneBit(now);
    return due > 0 && due <= LAST_SECONDS && before < due;
  }

  /**
   * Retransmits what is due.
   *
   * @param now jiffies
   */
  void tick(int now, int jiffiesPerSecond) {
    int ports = (int) (proxied.byteSize() / Layout.SynproxyPort.SIZE);
    int left = MOST_PER_TICK;
    int scanned = 0;
    for (; scanned < ports && left > 0; scanned++) {
      int place = (next + scanned) & (ports - 1);
      long at = (long) place * Layout.SynproxyPort.SIZE;
      if (proxied.get(JAVA_BYTE, at + Layout.SynproxyPort.STATE) == Layout.SYNPROXY_WAITING) {
        int since = proxied.get(JAVA_INT, at + Layout.SynproxyPort.SYN_SENT_AT);
        if (isDue((lastTick - since) / jiffiesPerSecond, (now - since) / jiffiesPerSecond)) {
          send(place);
          left--;
        }
      }
    }
    next = (next + scanned) & (ports - 1);
    lastTick = now;
  }

  /** Each program ignores ports of the other IP version. They share their working memory. */
  synchronized void send(int place) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment frame = arena.allocate(FRAME_BYTES, Long.BYTES);
      frame.set(JAVA_INT_UNALIGNED, PLACE, place);
      boolean _ = run("sluice_resend4", frame, 0x0800) || run("sluice_resend6", frame, 0x86dd);
    } catch (BpfException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "a SYN was not retransmitted", e);
    }
  }

  private boolean run(String program, MemorySegment frame, int etherType) {
    frame.set(JAVA_SHORT.withOrder(ByteOrder.BIG_ENDIAN), ETHER_TYPE, (short) etherType);
    return maps.program(program)
            .testRun(frame, MemorySegment.NULL, MemorySegment.NULL, 1)
            .returned()
        != 0;
  }
}
