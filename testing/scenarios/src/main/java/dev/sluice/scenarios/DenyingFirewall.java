package dev.sluice.scenarios;

import dev.sluice.lab.LabHost;

/**
 * The firewall of a director that follows the manual: it denies by default, admits the other
 * directors' protocols, and has no rule for any service. A scenario behind it shows that the eBPF
 * data plane needs nothing from the host's stack.
 */
public final class DenyingFirewall {
  private static final String RULES =
      """
      table inet filter {
        chain input {
          type filter hook input priority 0; policy drop;
          ct state established,related accept
          iif lo accept
          meta l4proto { 112, icmp, ipv6-icmp } accept
          tcp dport 8849 accept
          udp dport { 3784, 4784, 8848, 8849 } accept
        }
        chain forward {
          type filter hook forward priority 0; policy drop;
        }
      }
      """;

  private DenyingFirewall() {}

  /** Loads the rules on a host, and returns that host. */
  public static LabHost on(LabHost director) {
    director.exec("nft", RULES);
    return director;
  }
}
