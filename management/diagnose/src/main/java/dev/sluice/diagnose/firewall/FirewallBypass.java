package dev.sluice.diagnose.firewall;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A way in which the firewall treats the clients of a service, and which the eBPF data plane would
 * not reproduce.
 *
 * @param vip the address to which these clients connect
 * @param cause the chain with the deciding rule or policy
 * @param lines the {@code allow} or {@code deny} lines with the same effect; empty if there are no
 *     such lines, or too many
 */
public record FirewallBypass(
    AuditedService service, InetAddress vip, Kind kind, String cause, List<String> lines) {

  /** What the firewall does, in the order of importance. */
  public enum Kind {
    /** It admits some clients and not others, or has a rule that closes this very service. */
    RESTRICTED("the firewall restricts the clients of %s"),
    /** It admits clients on some interfaces and not on others. */
    BY_INTERFACE("the firewall admits the clients of %s only on some interfaces"),
    /** It opens only a part of the ports or addresses that the service covers. */
    BY_PORT("the firewall admits the clients of %s only on some ports or addresses"),
    /** It may drop clients, by a rule that cannot be evaluated. */
    UNKNOWN("sluice cannot tell whether the firewall admits all clients of %s"),
    /** It sends clients to another address or port. */
    REDIRECTED("the firewall redirects clients of %s"),
    /** It has no rule for the service, and drops what it has no rule for. */
    CLOSED("the firewall admits no client of %s"),
    /** It drops only the addresses that fail2ban has banned from all ports because of SSH. */
    SSH_BANS("the bans for SSH also apply to the clients of %s");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  /** Says what the firewall does, and names the rule. */
  public String fact() {
    return kind.text.formatted(service.name()) + " (" + cause + ")";
  }

  /** Says what the firewall does, and that it has no effect with eBPF. */
  public String factWithEbpf() {
    return fact()
        + (kind == Kind.UNKNOWN ? "; " : ", but ")
        + "packets of a virtual server bypass the firewall";
  }

  /** Says which lines of the configuration replace the rules. */
  public String replacement() {
    if (kind == Kind.BY_PORT) {
      return "limit the service to the open ports with a fwmark service and its match lines";
    }
    String quoted = lines.stream().map(line -> "'" + line + "'").collect(Collectors.joining(", "));
    return "write "
        + (lines.isEmpty() ? "'allow NET' or 'deny NET'" : quoted)
        + " into its virtual_server";
  }

  /** Says how to make the firewall and the eBPF data plane agree. */
  public String remedy() {
    return switch (kind) {
      case RESTRICTED ->
          replacement()
              + ", or set 'lvs_plane ipvs'; if the service is meant for everybody, accept its port in the firewall instead";
      case BY_INTERFACE, BY_PORT -> replacement() + ", or set 'lvs_plane ipvs'";
      case UNKNOWN ->
          replacement()
              + ", or set 'lvs_plane ipvs'; for a rate limit, use max_new_connections_per_client";
      case REDIRECTED -> "remove the rule, or set 'lvs_plane ipvs'";
      case CLOSED ->
          "if the service is meant for everybody, accept its port in the firewall too; otherwise "
              + replacement();
      case SSH_BANS -> "limit the bans to the port of SSH, or let fail2ban run 'sluice block' too";
    };
  }
}
