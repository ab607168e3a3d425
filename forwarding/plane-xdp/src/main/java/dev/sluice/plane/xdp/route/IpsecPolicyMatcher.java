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
 * Evaluates the kernel's outbound IPsec policies for packets of which only some header fields are
 * known. The BPF programs cannot encrypt, so the data plane has to know which packets it must leave
 * to the kernel. In case of doubt the result is "may be encrypted", and the kernel makes the exact
 * decision.
 *
 * @param policies the policies in the order in which the kernel evaluates them
 */
public record IpsecPolicyMatcher(List<XfrmPolicy> policies) {
  public static final IpsecPolicyMatcher NONE = new IpsecPolicyMatcher(List.of());

  public IpsecPolicyMatcher {
    policies = List.copyOf(policies);
  }

  /** Returns whether no policy requires encryption. */
  public boolean isEmpty() {
    return policies.stream().noneMatch(XfrmPolicy::demands);
  }

  /**
   * Returns whether some packets to the destination may have to be encrypted.
   *
   * @param source the packets' source address, or null for any
   * @param protocol the packets' IP protocol, or 0 for any
   */
  public boolean mayEncrypt(@Nullable InetAddress source, InetAddress destination, int protocol) {
    for (XfrmPolicy p : policies) {
      if (!p.destination().contains(destination)
          || (source != null && !p.source().contains(source))
          || (p.protocol() != 0 && protocol != 0 && p.protocol() != protocol)) {
        continue;
      }
      if (p.demands()) {
        return true;
      }
      boolean coversProtocol = p.protocol() == 0 || p.protocol() == protocol;
      if (coversProtocol && !p.ports() && (source != null || p.source().bits() == 0)) {
        return false;
      }
    }
    return false;
  }

  /**
   * Returns whether all packets to the destination have to be encrypted, whatever their source,
   * protocol and ports.
   */
  public boolean alwaysEncrypts(InetAddress destination) {
    for (XfrmPolicy p : policies) {
      if (p.destination().contains(destination)) {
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
   * Returns the destinations for which packets from the given sources may have to be encrypted. The
   * result's allow list holds these networks, and its deny list holds the exceptions.
   *
   * @param sources the source addresses, or null if they are unknown
   */
  public Access encryptedDestinations(@Nullable Collection<InetAddress> sources, boolean ipv6) {
    return matchOtherEnd(XfrmPolicy::source, XfrmPolicy::destination, sources, ipv6);
  }

  /**
   * Returns the sources whose packets to the given destinations may have to be encrypted, in the
   * same form as {@link #encryptedDestinations}.
   */
  public Access encryptedSources(Collection<InetAddress> destinations, boolean ipv6) {
    return matchOtherEnd(XfrmPolicy::destination, XfrmPolicy::source, destinations, ipv6);
  }

  private Access matchOtherEnd(
      Function<XfrmPolicy, Net> knownEnd,
      Function<XfrmPolicy, Net> otherEnd,
      @Nullable Collection<InetAddress> knownAddresses,
      boolean ipv6) {
    int addressBytes = ipv6 ? 16 : 4;
    List<XfrmPolicy> relevant =
        policies.stream()
            .filter(p -> knownEnd.apply(p).address().getAddress().length == addressBytes)
            .filter(p ->
                knownAddresses == null
                    || knownAddresses.stream().anyMatch(knownEnd.apply(p)::contains))
            .toList();
    Map<Net, Boolean> encryptedByNet = new LinkedHashMap<>();
    for (int i = 0; i < relevant.size(); i++) {
      XfrmPolicy p = relevant.get(i);
      if (p.demands()) {
        encryptedByNet.putIfAbsent(otherEnd.apply(p), true);
      } else if (p.protocol() == 0 && !p.ports()) {
        // This policy lets packets pass unencrypted. It becomes an exception only if no earlier
        // policy encrypts for an overlapping network, and if its known end covers the known end of
        // every later policy that does.
        Net knownNet = knownEnd.apply(p);
        Net otherNet = otherEnd.apply(p);
        boolean encryptedEarlier =
            relevant.subList(0, i).stream()
                .anyMatch(q -> q.demands() && otherNet.overlaps(otherEnd.apply(q)));
        boolean coversLaterPolicies =
            relevant.subList(i, relevant.size()).stream()
                .filter(q -> q.demands() && otherNet.overlaps(otherEnd.apply(q)))
                .allMatch(q -> covers(knownNet, knownEnd.apply(q), knownAddresses));
        if (!encryptedEarlier && coversLaterPolicies) {
          encryptedByNet.putIfAbsent(otherNet, false);
        }
      }
    }
    List<Prefix> allow = new ArrayList<>();
    List<Prefix> deny = new ArrayList<>();
    encryptedByNet.forEach(
        (net, encrypted) -> (encrypted ? allow : deny).add(new Prefix(net.address(), net.bits())));
    return new Access(allow, deny);
  }

  /**
   * Returns whether {@code outer} contains all of {@code inner}, or at least all known addresses
   * that lie in {@code inner}.
   */
  private static boolean covers(
      Net outer, Net inner, @Nullable Collection<InetAddress> knownAddresses) {
    return (outer.bits() <= inner.bits() && outer.contains(inner.address()))
        || (knownAddresses != null
            && knownAddresses.stream().filter(inner::contains).allMatch(outer::contains));
  }
}
