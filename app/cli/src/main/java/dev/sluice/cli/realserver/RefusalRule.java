package dev.sluice.cli.realserver;

import dev.sluice.diagnose.symptom.ServerProbe;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.socket.StreamSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nftables rule that keeps a server from refusing clients of a VIP, so that they repeat their
 * SYN and redispatch can move it: docs/reference/redispatch.md#drop-refusals-on-the-servers.
 *
 * <p>A refusal is a reset with sequence number 0 (RFC 9293, 3.10.7.1). Resets of established
 * connections pass, and so do refusals of local programs, of the director's diagnostic probe, and
 * of its checks with {@code through_vip}, whose DSCP a reset repeats.
 *
 * @param ports in ascending order; none: there is to be no rule
 */
record RefusalRule(InetAddress vip, List<Integer> ports) {
  static final String OPTION = "--drop-refusals";

  private static final Pattern LISTED = Pattern.compile("tcp sport (?:\\{ )?(\\d+(?:, \\d+)*)");
  private static final Pattern IN_COMMAND = Pattern.compile(OPTION + " (\\d{1,5}(?:,\\d{1,5})*)");

  RefusalRule {
    ports = ports.stream().distinct().sorted().toList();
  }

  /** Each VIP has a table of its own, in the family inet. */
  static String table(InetAddress vip) {
    return "sluice_refusals_" + Addresses.text(vip).replaceAll("[.:]", "_");
  }

  /** One transaction of nft, which replaces the table whether or not it exists. */
  String commands() {
    String table = "inet " + table(vip);
    String removal = "add table %1$s; delete table %1$s".formatted(table);
    if (ports.isEmpty()) {
      return removal;
    }
    return String.join(
        "; ",
        removal,
        "add table " + table,
        "add chain " + table + " output { type filter hook output priority 0; }",
        "add rule %1$s output oif != lo %2$s saddr %3$s %2$s dscp != %4$d tcp sport { %5$s }"
                .formatted(
                    table,
                    vip instanceof Inet4Address ? "ip" : "ip6",
                    Addresses.text(vip),
                    StreamSocket.Options.DSCP_WITH_PRIORITY,
                    portList(", "))
            + " tcp flags & rst == rst tcp sequence 0 tcp ackseq != %d counter drop"
                .formatted(ServerProbe.SYN_SEQUENCE + 1));
  }

  String portList(String separator) {
    return ports.stream().map(String::valueOf).collect(Collectors.joining(separator));
  }

  /** The ports in nft's listing of the table. */
  static List<Integer> listedPorts(String listing) {
    return ports(LISTED.matcher(listing));
  }

  /** The ports in a file that calls {@code sluice realserver add}. */
  static List<Integer> persistedPorts(String text) {
    return ports(IN_COMMAND.matcher(text));
  }

  private static List<Integer> ports(Matcher matcher) {
    return matcher.find()
        ? Stream.of(matcher.group(1).split(", ?", -1)).map(Integer::valueOf).toList()
        : List.of();
  }
}
