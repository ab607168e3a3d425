package dev.sluice.daemon.command;

import dev.sluice.daemon.vrrp.StrandedConnectionResetter;
import java.net.InetAddress;
import java.util.Collections;
import java.util.Set;

/**
 * Formats the message that explains what moving a VIP does to stranded connections. These
 * connections are not forwarded to a real server. They end at a program on this host, such as a
 * proxy that VRRP monitors with {@code vrrp_track_program}, so they break when the VIP moves.
 * {@link StrandedConnectionReporter} adds the message to a command's response.
 */
final class StrandedConnectionFormatter {
  private StrandedConnectionFormatter() {}

  /**
   * Returns the message for VIPs that will leave this director, or that have left it if {@code
   * happened} is true.
   */
  static String describeLeaving(
      Set<InetAddress> vips, StrandedConnectionResetter.Count count, boolean happened) {
    String destination = " to " + StrandedConnectionResetter.text(vips);
    // The counts are missing if the kernel does not list its sockets.
    if (!count.byAddress().keySet().containsAll(vips)) {
      return "all connections"
          + destination
          + " break; this kernel can neither count nor reset them";
    }
    long open = vips.stream().mapToLong(vip -> count.byAddress().getOrDefault(vip, 0L)).sum();
    boolean hidden = !Collections.disjoint(vips, count.hidden());
    if (hidden && open == 0) {
      return "all connections"
          + destination
          + (happened ? " broke" : " will break")
          + "; the program does not listen in this network namespace, as with a container, so sluice"
          + " can neither count nor reset its connections, and downloads may hang";
    }
    String summary =
        "%,d connection%s%s %s"
            .formatted(open, open == 1 ? "" : "s", destination, happened ? "broke" : "will break");
    if (open == 0) {
      return summary;
    }
    return summary
        + ", as a program's connections cannot move with its VIP: "
        + (count.resettable()
            ? "the clients " + (happened ? "got" : "get") + " a reset, and can retry at once"
            : "this kernel cannot reset them (CONFIG_INET_DIAG_DESTROY), so downloads hang until"
                + " the clients give up")
        + (hidden
            ? "; the connections of a program in a container are neither counted nor reset"
            : "");
  }

  /**
   * Returns the message for VIPs that move to this director. It has no count, because this director
   * cannot count the connections on another director.
   */
  static String describeArriving(Set<InetAddress> vips, boolean happened) {
    String address = StrandedConnectionResetter.text(vips);
    return happened
        ? "the connections to " + address + " broke; the former master's log has their number"
        : "if this moves "
            + address
            + " here, its connections will break; 'sluice drain director --dry-run' on the master"
            + " counts them";
  }
}
