package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.FullNat;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.List;

/**
 * A way in which the firewall treats, or may treat, the packets of a service, and which the eBPF
 * data plane would not reproduce.
 *
 * @param vip the address to which these clients connect
 * @param cause the chain with the deciding rule or policy, or the table that cannot be read
 * @param certain false if the rule may not apply, or applies to few clients
 * @param lines the {@code allow} or {@code deny} lines with the same effect, or for a closed
 *     service the command that opens it; empty if there are no such lines, or too many
 */
public record FirewallBypass(
    AuditedService service,
    InetAddress vip,
    Kind kind,
    String cause,
    boolean certain,
    List<String> lines) {
  FirewallBypass(AuditedService service, InetAddress vip, Kind kind, String cause) {
    this(service, vip, kind, cause, true, List.of());
  }

  /** What the firewall does, in the order of importance. */
  public enum Kind {
    /** It admits some clients and not others, or closes this very service. */
    RESTRICTED("the firewall restricts the clients of %s"),
    MASQUERADED("the firewall masquerades the clients of %s"),
    /** It sends clients to another address or port. */
    REDIRECTED("the firewall redirects clients of %s"),
    /** It sends packets to the service that were not addressed to it. */
    STEERED("the firewall may send other packets to %s"),
    /** It writes to a header, or sets a mark by which the kernel chooses a route. */
    CHANGED("the firewall changes the packets of %s, or their route"),
    /** It denies by default, and opens only a part of what the service covers. */
    PARTLY_OPEN(
        "the firewall admits the clients of %s only on some interfaces, ports or addresses"),
    /** It denies by default, and has a rule for some service, or lets another one pass. */
    CLOSED("the firewall admits no client of %s"),
    /** It may drop packets, by a test that cannot be evaluated. */
    UNKNOWN("sluice cannot tell whether the firewall admits all clients of %s"),
    /** It has a rule of unknown effect, a table that cannot be read, or too many rules. */
    UNJUDGED("sluice cannot tell what the firewall does with the packets of %s"),
    /** It closes a server on this director, whose packets pass the firewall with either plane. */
    SERVER_CLOSED("the firewall keeps the clients of %s from its server on this director"),
    /** It denies by default, and has no rule for any service. */
    DEFAULT_DENIAL("the firewall admits no client of %s");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    /** Returns whether the service would behave differently without netfilter. */
    public boolean isDependence() {
      return compareTo(UNJUDGED) <= 0;
    }

    /** Returns whether {@code allow} and {@code deny} lines take the place of such rules. */
    boolean filters() {
      return EnumSet.of(RESTRICTED, PARTLY_OPEN, CLOSED, UNKNOWN, DEFAULT_DENIAL).contains(this);
    }
  }

  FirewallBypass as(Kind other) {
    return new FirewallBypass(service, vip, other, cause, certain, lines);
  }

  /** Says what the firewall does, and names the rule. */
  public String fact() {
    return (certain ? "" : "sluice cannot rule out that ")
        + kind.text.formatted(service.name())
        + " ("
        + cause
        + ")";
  }

  /** Says what the firewall does, and that it has no effect with eBPF. */
  public String factWithEbpf() {
    return switch (kind) {
      case SERVER_CLOSED -> fact();
      case STEERED ->
          fact() + ", but they reach no server, because the rule comes too late for eBPF";
      case UNKNOWN, UNJUDGED -> fact() + "; packets of a virtual server bypass the firewall";
      default -> fact() + ", but packets of a virtual server bypass the firewall";
    };
  }

  /** Says what replaces the rules with eBPF. */
  public String replacement() {
    boolean known = kind == Kind.RESTRICTED && !lines.isEmpty();
    String access = "'" + (known ? String.join("', '", lines) : "allow NET' or 'deny NET") + "'";
    return switch (kind) {
      case RESTRICTED, CLOSED, DEFAULT_DENIAL, SERVER_CLOSED ->
          "write " + access + " into its virtual_server";
      case UNKNOWN ->
          "write "
              + access
              + " into its virtual_server (for a rate limit max_new_connections_per_client; for bans, run 'sluice block')";
      case PARTLY_OPEN ->
          "write "
              + access
              + " into its virtual_server, or narrow it with a fwmark service and match lines";
      case MASQUERADED ->
          "write 'lb_kind FNAT' (" + FullNat.CAVEAT + "), or let the servers route through a VIP";
      case REDIRECTED -> "remove the rule, or exempt the service from it";
      case STEERED ->
          service.key().mark() == 0
              ? "replace the rule with a virtual_server for the original port, with 'lb_kind NAT' and the same real_servers"
              : "add match lines for everything that the rule marks";
      case CHANGED -> "make the change on a router or on the servers instead";
      case UNJUDGED ->
          "make sure that the service does not need those rules (to read them, sluice needs root, nft and iptables-save)";
    };
  }

  /** Says how to make the firewall and the eBPF data plane agree. */
  public String remedy() {
    return switch (kind) {
      case RESTRICTED ->
          replacement()
              + ", or set 'lvs_plane ipvs'; if the service is meant for everybody, accept its port in the firewall instead";
      case CLOSED, DEFAULT_DENIAL ->
          replacement() + "; or if the service is meant for everybody: " + opening();
      case SERVER_CLOSED -> opening();
      default -> replacement() + ", or set 'lvs_plane ipvs'";
    };
  }

  /** Says how to open a closed service. */
  public String opening() {
    return lines.isEmpty() ? "accept its packets in that chain" : DroppingChain.permanent(lines);
  }
}
