package dev.sluice.cli.realserver;

import dev.sluice.diagnose.symptom.FailingServerProbe;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.socket.TcpClientSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nftables rule that drops the TCP resets with which a real server refuses clients of a VIP.
 * The client then retransmits its SYN, and the director can redispatch it to another server
 * (docs/reference/redispatch.md#drop-refusals-on-the-servers).
 *
 * <p>A refusal is a reset with sequence number 0 (RFC 9293, 3.10.7.1). Resets of established
 * connections pass. So do the refusals that go to local programs, to the director's diagnostic
 * probe, and to its health checks with {@code through_vip}, which are recognized by the DSCP that a
 * reset repeats.
 *
 * @param ports the ports in ascending order; an empty list means that there is to be no rule
 */
record TcpResetDropRule(InetAddress vip, List<Integer> ports) {
  static final String OPTION = "--drop-refusals";

  private static final Pattern PORTS_IN_NFT_LISTING =
      Pattern.compile("tcp sport (?:\\{ )?(\\d+(?:, \\d+)*)");
  private static final Pattern PORTS_IN_COMMAND =
      Pattern.compile(OPTION + " (\\d{1,5}(?:,\\d{1,5})*)");

  TcpResetDropRule {
    ports = ports.stream().distinct().sorted().toList();
  }

  /**
   * Returns the name of the VIP's nftables table. Each VIP has its own table in the family inet.
   */
  static String table(InetAddress vip) {
    return "sluice_refusals_" + Addresses.text(vip).replaceAll("[.:]", "_");
  }

  /**
   * Returns the nft commands that replace the VIP's table in one transaction. They add the table
   * before deleting it, so that the deletion succeeds even if the table did not exist.
   */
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
                    TcpClientSocket.Options.DSCP_WITH_PRIORITY,
                    portList(", "))
            + " tcp flags & rst == rst tcp sequence 0 tcp ackseq != %d counter drop"
                .formatted(FailingServerProbe.SYN_SEQUENCE + 1));
  }

  String portList(String separator) {
    return ports.stream().map(String::valueOf).collect(Collectors.joining(separator));
  }

  /** Extracts the ports from nft's listing of the table. */
  static List<Integer> listedPorts(String listing) {
    return ports(PORTS_IN_NFT_LISTING.matcher(listing));
  }

  /** Extracts the ports from a boot file that runs {@code sluice realserver add}. */
  static List<Integer> persistedPorts(String text) {
    return ports(PORTS_IN_COMMAND.matcher(text));
  }

  private static List<Integer> ports(Matcher matcher) {
    return matcher.find()
        ? Stream.of(matcher.group(1).split(", ?", -1)).map(Integer::valueOf).toList()
        : List.of();
  }
}
