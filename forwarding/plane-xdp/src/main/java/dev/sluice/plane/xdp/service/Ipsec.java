package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.XfrmPolicies;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessLists;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.route.IpsecRules;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells the programs which packets the kernel may have to encrypt (datapath/packet/ipsec.h), and
 * follows its policies. They change seldom, and on most machines there are none.
 */
public final class Ipsec {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private static final int GRE = 47;

  private final @Nullable XfrmPolicies kernel;
  private final AccessLists lists;

  /** The lists that the programs have: answers and requests of IPv4, then of IPv6. */
  private final Access[] written = {
    Access.EVERYBODY, Access.EVERYBODY, Access.EVERYBODY, Access.EVERYBODY
  };

  private IpsecRules rules = IpsecRules.NONE;

  /**
   * @param kernel whose policies these are; null: there are none
   */
  Ipsec(@Nullable XfrmPolicies kernel, AccessLists lists) {
    this.kernel = kernel;
    this.lists = lists;
    if (kernel != null) {
      read(kernel);
    }
  }

  /** Reads the kernel's notifications; true when the policies changed. */
  public boolean refresh() {
    return kernel != null && kernel.changed() && read(kernel);
  }

  private boolean read(XfrmPolicies from) {
    try {
      return set(new IpsecRules(from.read()));
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "{0}", e.getMessage());
      return false;
    }
  }

  /** Sets what is in force; whether that is something else. */
  public boolean set(IpsecRules next) {
    boolean other = !next.equals(rules);
    rules = next;
    return other;
  }

  public IpsecRules rules() {
    return rules;
  }

  /**
   * Whether the kernel may have to encrypt packets to this server.
   *
   * @param from what a tunnel's packets come from; null: not known
   */
  boolean mayEncrypt(Service service, Service.Real real, @Nullable InetAddress from) {
    InetAddress server = real.key.address();
    if (real.method == ForwardingMethod.TUN) {
      return rules.mayDemand(from, server, protocol(real));
    }
    int protocol = service.key.mark() == 0 ? service.key.protocol().number() : 0;
    return rules.mayDemand(null, server, protocol);
  }

  /** The protocol in the outer header. */
  private static int protocol(Service.Real real) {
    return switch (real.tunnel.type()) {
      case IPIP -> 0; // one of two
      case GUE -> Protocol.UDP.number();
      case GRE -> GRE;
    };
  }

  /** Writes who is concerned by services as they are, and as they shall be. */
  void write(Collection<Service> present, ServiceTable desired) {
    if (rules.isEmpty()) {
      return;
    }
    Set<InetAddress> virtual = new HashSet<>();
    Set<InetAddress> servers = new HashSet<>();
    boolean marks = false;
    for (Service s : present) {
      marks |= s.key.mark() != 0;
      virtual.add(s.key.address());
      s.allReals().values().forEach(r -> servers.add(r.key.address()));
    }
    for (ServiceTable.Service s : desired.services()) {
      marks |= s.key().mark() != 0;
      virtual.add(s.key().address());
      s.reals().forEach(r -> servers.add(r.key().address()));
    }
    servers.removeIf(server -> !rules.mayDemand(null, server, 0));
    write(marks ? null : virtual, servers);
  }

  private void write(@Nullable Collection<InetAddress> virtual, Set<InetAddress> servers) {
    for (int family = 0; family < 2; family++) {
      boolean ipv6 = family == 1;
      Access answers = rules.destinations(virtual, ipv6);
      List<Prefix> to = new ArrayList<>(answers.allow());
      servers.stream()
          .filter(s -> s.getAddress().length == (ipv6 ? 16 : 4))
          .map(s -> new Prefix(s, s.getAddress().length * 8))
          .forEach(to::add);
      List<Prefix> not = answers.deny().stream().filter(p -> !to.contains(p)).toList();
      write(Layout.IPSEC_TO + family, family, new Access(to, not), ipv6);
      write(Layout.IPSEC_FROM + family, 2 + family, rules.sources(servers, ipv6), ipv6);
    }
  }

  private void write(int list, int at, Access next, boolean ipv6) {
    if (next.equals(written[at])) {
      return;
    }
    try {
      lists.change(list, written[at], next);
      written[at] = next;
    } catch (PlaneException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "all packets are passed to the kernel, because there are too many IPsec policies: {0}",
          e.getMessage());
      Access all = new Access(List.of(ANY[ipv6 ? 1 : 0]), List.of());
      lists.change(list, written[at], all);
      written[at] = all;
    }
  }

  private static final Prefix[] ANY = {
    new Prefix(InetAddress.ofLiteral("0.0.0.0"), 0), new Prefix(InetAddress.ofLiteral("::"), 0)
  };
}
