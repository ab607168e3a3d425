package dev.sluice.plane.xdp.route;

import dev.sluice.linux.netlink.XfrmPolicy;
import dev.sluice.linux.netlink.XfrmPolicy.Net;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds packets that the kernel's IPsec policies may encrypt, when only a part of their headers is
 * known. In doubt a packet may have to be encrypted: then the kernel decides.
 *
 * @param policies in the order in which the kernel asks them
 */
public record IpsecRules(List<XfrmPolicy> policies) {
  public static final IpsecRules NONE = new IpsecRules(List.of());

  public IpsecRules {
    policies = List.copyOf(policies);
  }

  /** Whether none demands anything. */
  public boolean isEmpty() {
    return policies.stream().noneMatch(XfrmPolicy::demands);
  }

  /**
   * Whether packets there may have to be encrypted.
   *
   * @param source theirs; null: any
   * @param protocol theirs; 0: any
   */
  public boolean mayDemand(@Nullable InetAddress source, InetAddress destination, int protocol) {
    for (XfrmPolicy p : policies) {
      if (!p.destination().holds(destination)
          || (source != null && !p.source().holds(source))
          || (p.protocol() != 0 && protocol != 0 && p.protocol() != protocol)) {
        continue;
      }
      if (p.demands()) {
        return true;
      }
      boolean all = p.protocol() == 0 || p.protocol() == protocol;
      if (all && !p.ports() && (source != null || p.source().bits() == 0)) {
        return false;
      }
    }
    return false;
  }

  /** Whether no packet from anywhere may go there as it is. */
  public boolean demandsFromAll(InetAddress destination) {
    for (XfrmPolicy p : policies) {
      if (p.destination().holds(destination)) {
        if (!p.demands() || p.ports() || p.protocol() != 0) {
          return false;
        }
        if (p.source().bits() == 0) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * To whom packets from these addresses may have to be encrypted: allowed are those, denied are
   * exceptions.
   *
   * @param sources null: not known
   */
  public Access destinations(@Nullable Collection<InetAddress> sources, boolean ipv6) {
    return others(XfrmPolicy::source, XfrmPolicy::destination, sources, ipv6);
  }

  /** The sources whose packets to these addresses may have to be encrypted. */
  public Access sources(Collection<InetAddress> destinations, boolean ipv6) {
    return others(XfrmPolicy::destination, XfrmPolicy::source, destinations, ipv6);
  }

  private Access others(
      Function<XfrmPolicy, Net> near,
      Function<XfrmPolicy, Net> far,
      @Nullable Collection<InetAddress> known,
      boolean ipv6) {
    int bytes = ipv6 ? 16 : 4;
    List<XfrmPolicy> of =
        policies.stream()
            .filter(p -> near.apply(p).address().getAddress().length == bytes)
            .filter(p -> known == null || known.stream().anyMatch(near.apply(p)::holds))
            .toList();
    Map<Net, Boolean> answers = new LinkedHashMap<>();
    for (int i = 0; i < of.size(); i++) {
      XfrmPolicy p = of.get(i);
      if (p.demands()) {
        answers.putIfAbsent(far.apply(p), true);
      } else if (p.protocol() == 0 && !p.ports()) {
        // An exception holds where no policy before it demands, and for all that later ones do.
        Net ours = near.apply(p);
        Net theirs = far.apply(p);
        boolean before =
            of.subList(0, i).stream().anyMatch(q -> q.demands() && theirs.overlaps(far.apply(q)));
        boolean all =
            of.subList(i, of.size()).stream()
                .filter(q -> q.demands() && theirs.overlaps(far.apply(q)))
                .allMatch(q -> holdsAll(ours, near.apply(q), known));
        if (!before && all) {
          answers.putIfAbsent(theirs, false);
        }
      }
    }
    List<Prefix> allow = new ArrayList<>();
    List<Prefix> deny = new ArrayList<>();
    answers.forEach(
        (net, demands) -> (demands ? allow : deny).add(new Prefix(net.address(), net.bits())));
    return new Access(allow, deny);
  }

  /** Whether the first network has all that the other one has, of what is known. */
  private static boolean holdsAll(Net one, Net other, @Nullable Collection<InetAddress> known) {
    return (one.bits() <= other.bits() && one.holds(other.address()))
        || (known != null && known.stream().filter(other::holds).allMatch(one::holds));
  }
}
