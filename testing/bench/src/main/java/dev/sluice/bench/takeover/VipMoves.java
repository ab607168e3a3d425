package dev.sluice.bench.takeover;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts how often a VIP has changed its director or its route class, from what {@code ip monitor
 * address} has printed on each director. Unlike polling, this misses no short move, and it does not
 * rely on what the daemons report. Each route class is a device, so both changes look alike.
 *
 * @param gains how often a device got the VIP
 * @param losses how often a device lost it
 * @param demotions how often the device of the class {@code last} got it
 * @param devices for each director, the devices that have the VIP now
 */
record VipMoves(int gains, int losses, int demotions, List<Set<String>> devices) {
  /** Reads the output of each director's monitor, which has started before the daemon. */
  static VipMoves of(String vip, List<String> outputs) {
    var change = Pattern.compile("(?m)^(Deleted )?\\d+: (\\S+) +inet " + Pattern.quote(vip) + "/");
    int gains = 0;
    int losses = 0;
    int demotions = 0;
    List<Set<String>> devices = outputs.stream().<Set<String>>map(_ -> new HashSet<>()).toList();
    for (int i = 0; i < outputs.size(); i++) {
      for (Matcher line = change.matcher(outputs.get(i)); line.find(); ) {
        if (line.group(1) != null) {
          losses += devices.get(i).remove(line.group(2)) ? 1 : 0;
        } else if (devices.get(i).add(line.group(2))) {
          // The kernel also reports each renewal of the VIP's lease.
          gains++;
          demotions += line.group(2).equals("sluice-last") ? 1 : 0;
        }
      }
    }
    return new VipMoves(gains, losses, demotions, devices);
  }

  /** A loss and a gain are one move. So is either alone: a withdrawal, or a second master. */
  int since(VipMoves earlier) {
    return Math.max(gains - earlier.gains, losses - earlier.losses);
  }
}
