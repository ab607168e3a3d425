package dev.sluice.cli.realserver;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;

/**
 * The undo log of {@code sluice realserver add}: the changes that the removal of the last VIP
 * reverts. {@link RealServerSetup} updates the mutable collections. The log is stored in the state
 * directory as plain text, because an operator may want to read it.
 *
 * @param bootId the ID of the boot during which the changes were made
 * @param vips the VIPs on lo
 * @param sysctls the changed sysctls by dotted name, in the order of their changes
 * @param links the interfaces that were set up
 */
record RealServerUndoLog(
    String bootId,
    SequencedSet<InetAddress> vips,
    Map<String, Change> sysctls,
    SequencedSet<String> links) {

  /** A sysctl's original value, and the value that sluice has set. */
  record Change(String former, String applied) {}

  /** Returns a log without any changes. */
  static RealServerUndoLog empty(String bootId) {
    return new RealServerUndoLog(
        bootId, new LinkedHashSet<>(), new LinkedHashMap<>(), new LinkedHashSet<>());
  }

  /** Returns whether there is nothing to undo. */
  boolean isEmpty() {
    return vips.isEmpty() && sysctls.isEmpty() && links.isEmpty();
  }

  /** Serializes the log into the lines of its file. */
  List<String> toLines() {
    List<String> lines = new ArrayList<>();
    lines.add("# what 'sluice realserver add' changed; the last 'remove' undoes it");
    lines.add("boot " + bootId);
    vips.forEach(vip -> lines.add("vip " + Addresses.text(vip)));
    sysctls.forEach(
        (name, c) -> lines.add("sysctl " + name + " " + c.former() + " " + c.applied()));
    links.forEach(link -> lines.add("link " + link));
    return lines;
  }

  /**
   * Parses the stored lines. The result is empty if they are from another boot, because the
   * settings have not survived it.
   */
  static RealServerUndoLog fromLines(List<String> lines, String bootId) {
    RealServerUndoLog changes = empty(bootId);
    boolean sameBoot = false;
    for (String line : lines) {
      String[] words = line.split(" ", -1);
      switch (words[0]) {
        case "boot" -> sameBoot = words.length == 2 && words[1].equals(bootId);
        case "vip" -> {
          if (words.length == 2) {
            changes.vips.add(InetAddress.ofLiteral(words[1]));
          }
        }
        case "sysctl" -> {
          if (words.length == 4) {
            changes.sysctls.put(words[1], new Change(words[2], words[3]));
          }
        }
        case "link" -> {
          if (words.length == 2) {
            changes.links.add(words[1]);
          }
        }
        default -> {
          // Comments and unknown lines are ignored.
        }
      }
    }
    return sameBoot ? changes : empty(bootId);
  }
}
