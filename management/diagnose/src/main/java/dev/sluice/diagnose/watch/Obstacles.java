package dev.sluice.diagnose.watch;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ForwardingRemedy;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Force;
import dev.sluice.lvs.ServiceTable.MarkRule;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds settings of this machine that keep a service's clients from being served, however healthy
 * its servers are.
 */
public final class Obstacles {
  /** Limit of services that are named. */
  private static final int NAMED = 5;

  private static final String IPV4 = "net.ipv4.ip_forward";
  private static final String IPV6 = ForwardingRemedy.IPV6;

  private final Set<String> known = new LinkedHashSet<>();
  private ServiceTable last = ServiceTable.empty();
  private boolean wasMarked;
  private Needs needs = Needs.of(last, false);

  /**
   * The settings that services need.
   *
   * @param rules services by a firewall mark that no rule sets
   * @param ipv4 services that need the kernel to forward IPv4
   * @param ipv6 services that need the kernel to forward IPv6
   */
  private record Needs(
      List<VirtualServer.Key> rules, List<VirtualServer.Key> ipv4, List<VirtualServer.Key> ipv6) {

    static Needs of(ServiceTable table, boolean marked) {
      var needs = new Needs(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
      for (ServiceTable.Service s : table.services()) {
        if (!marked && !reached(s.key(), table.rules())) {
          needs.rules.add(s.key());
        } else if (s.features().force() != Force.NEVER
            && s.reals().stream().anyMatch(r -> r.method().translates())) {
          (s.key().ipv6() ? needs.ipv6 : needs.ipv4).add(s.key());
        }
      }
      return needs;
    }

    /** The missing settings, a sentence each, with the remedy. */
    List<String> missing(boolean forwardsIpv4, boolean forwardsIpv6) {
      List<String> found = new ArrayList<>();
      rules.forEach(service -> found.add(unreached(service)));
      if (!forwardsIpv4 && !ipv4.isEmpty()) {
        found.add(unanswered(ipv4, IPV4));
      }
      if (!forwardsIpv6 && !ipv6.isEmpty()) {
        found.add(unanswered(ipv6, IPV6));
      }
      return found;
    }
  }

  /** Creates one in its initial state. */
  public Obstacles() {}

  /**
   * Checks the table and the machine's settings.
   *
   * @param marked whether the plane sees the firewall's marks
   * @return new obstacles
   */
  public List<String> look(ServiceTable table, boolean marked) {
    if (marked != wasMarked || !table.hasSameRoutes(last)) {
      needs = Needs.of(table, marked);
    }
    last = table;
    wasMarked = marked;
    List<String> now = needs.missing(isOn(IPV4), isOn(IPV6));
    List<String> news = now.stream().filter(o -> !known.contains(o)).toList();
    known.clear();
    known.addAll(now);
    return news;
  }

  /** The obstacles of the last check. */
  List<String> known() {
    return List.copyOf(known);
  }

  private static boolean isOn(String sysctl) {
    return !Sysctl.read(sysctl).equals(Optional.of("0"));
  }

  /** Whether any packet reaches this service. */
  public static boolean reached(VirtualServer.Key service, List<MarkRule> rules) {
    return service.mark() == 0
        || rules.stream()
            .anyMatch(r -> r.mark() == service.mark() && (r.ipVersion() == 6) == service.ipv6());
  }

  /**
   * The obstacles for a table, a sentence each, with the remedy.
   *
   * @param ipv4 whether the kernel forwards IPv4
   * @param ipv6 whether the kernel forwards IPv6
   */
  public static List<String> of(ServiceTable table, boolean ipv4, boolean ipv6) {
    return Needs.of(table, false).missing(ipv4, ipv6);
  }

  /** Why a service by firewall mark gets no packet, and the remedy. */
  public static String unreached(VirtualServer.Key service) {
    return service
        + " receives no packets: nftables and iptables set marks too late for it, and no"
        + " 'match' line sets this one; remedy: add the line that 'sluice doctor' shows";
  }

  private static String unanswered(List<VirtualServer.Key> services, String sysctl) {
    int more = services.size() - NAMED;
    return String.join(
            ", ", services.stream().limit(NAMED).map(VirtualServer.Key::toString).toList())
        + (more > 0 ? " and " + more + " more" : "")
        + ": servers with NAT or full NAT cannot serve, as this director drops their answers while "
        + sysctl
        + " is 0; remedy: "
        + ForwardingRemedy.of(sysctl);
  }
}
