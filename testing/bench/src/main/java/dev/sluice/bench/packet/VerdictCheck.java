package dev.sluice.bench.packet;

import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks by the data plane's verdict counters that the timed packets were really forwarded, or
 * passed to the kernel. Dropping a packet is cheap, so a benchmark that dropped its packets would
 * seem fast. A benchmark creates an instance before a block of packets, and checks it afterwards.
 */
final class VerdictCheck {
  private static final Set<String> SENT_ON = Set.of("forwarded", "reply", "hashed");
  private static final Set<String> PASSED = Set.of("no_service");

  /** A core that is interrupted while it opens a connection may cost another one a packet. */
  private static final int ONE_IN = 1_000;

  private static final int XDP_REDIRECT = 4;
  private static final int TC_ACT_REDIRECT = 7;

  private final DetachedPlane plane;
  private final Map<String, Long> before;

  /** Counts from now on. */
  VerdictCheck(DetachedPlane plane) {
    this.plane = plane;
    before = plane.plane().status().verdicts();
  }

  /**
   * Fails unless the data plane has forwarded the given number of packets, with a tolerance of one
   * in a thousand.
   */
  void requireForwarded(String what, long packets) {
    require(SENT_ON, what, packets);
  }

  /** Fails unless the plane has left what it got to the kernel. */
  void requirePassed(String what, long packets) {
    require(PASSED, what, packets);
  }

  private void require(Set<String> expected, String what, long packets) {
    Map<String, Long> others = new TreeMap<>(plane.plane().status().verdicts());
    others.replaceAll((verdict, count) -> count - before.getOrDefault(verdict, 0L));
    others.entrySet().removeIf(e -> e.getValue() == 0 || expected.contains(e.getKey()));
    if (others.values().stream().mapToLong(Long::longValue).sum() > packets / ONE_IN) {
      throw new IllegalStateException(
          "%s: of %d packets some had other verdicts than expected: %s"
              .formatted(what, packets, others));
    }
  }

  /** Fails unless the sender's last packet was redirected: the references count no verdicts. */
  static void requireRedirected(String what, PacketSender sender) {
    if (sender.lastReturnCode() != XDP_REDIRECT && sender.lastReturnCode() != TC_ACT_REDIRECT) {
      throw new IllegalStateException(
          what + ": the program returned " + sender.lastReturnCode() + ", which is no redirect");
    }
  }
}
