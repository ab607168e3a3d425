package dev.sluice.daemon.order;

import dev.sluice.daemon.vrrp.StrandedConnections;
import java.net.InetAddress;
import java.util.Set;

/** Says what a move does to the connections of a tracked program. */
final class StrandedText {
  private StrandedText() {}

  /** For VIPs that leave this director, or that have left it if {@code happened}. */
  static String leaving(Set<InetAddress> vips, StrandedConnections.Count count, boolean happened) {
    String to = " to " + StrandedConnections.text(vips);
    if (!count.byAddress().keySet().containsAll(vips)) {
      return "all connections" + to + " break; this kernel can neither count nor reset them";
    }
    long open = vips.stream().mapToLong(vip -> count.byAddress().getOrDefault(vip, 0L)).sum();
    String fact =
        "%,d connection%s%s %s"
            .formatted(open, open == 1 ? "" : "s", to, happened ? "broke" : "will break");
    if (open == 0) {
      return fact;
    }
    return fact
        + ", as a program's connections cannot move with its VIP: "
        + (count.resettable()
            ? "the clients " + (happened ? "got" : "get") + " a reset, and can retry at once"
            : "this kernel cannot reset them (CONFIG_INET_DIAG_DESTROY), so downloads hang until"
                + " the clients give up");
  }

  /** For VIPs that come to this director, which cannot count the connections of another. */
  static String arriving(Set<InetAddress> vips, boolean happened) {
    String address = StrandedConnections.text(vips);
    return happened
        ? "the connections to " + address + " broke; the former master's log has their number"
        : "if this moves "
            + address
            + " here, its connections will break; 'sluice drain director --dry-run' on the master"
            + " counts them";
  }
}
