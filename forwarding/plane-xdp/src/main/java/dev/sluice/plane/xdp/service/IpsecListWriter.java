package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.XfrmPolicyReader;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessListTrie;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.route.IpsecPolicyMatcher;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the kernel's IPsec policies, and writes the prefix lists by which the BPF programs
 * recognize packets that may have to be encrypted (datapath/packet/ipsec.h). The programs cannot
 * encrypt, so they pass such packets to the kernel. The lists err on the side of naming too many
 * addresses.
 *
 * <p>For each IP version there are two lists in the trie of the access lists: the destinations for
 * which packets may be encrypted, and the sources whose packets to a server may be encrypted.
 * Policies rarely change, and most hosts have none. {@link ServiceMapWriter} owns the writer, which
 * runs on the core thread.
 */
public final class IpsecListWriter {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private static final int IPPROTO_GRE = 47;

  private final @Nullable XfrmPolicyReader kernelPolicies;
  private final AccessListTrie lists;

  /**
   * The lists as they are in the trie: the destinations for IPv4 and IPv6, and then the sources for
   * IPv4 and IPv6.
   */
  private final Access[] writtenLists = {
    Access.EVERYBODY, Access.EVERYBODY, Access.EVERYBODY, Access.EVERYBODY
  };

  private IpsecPolicyMatcher rules = IpsecPolicyMatcher.NONE;

  /** Whether the last read has failed. The kernel does not repeat its notification. */
  private boolean readFailed;

  /**
   * Creates the writer, and reads the current policies.
   *
   * @param kernelPolicies the access to the kernel's policies, or null if there are none
   */
  IpsecListWriter(@Nullable XfrmPolicyReader kernelPolicies, AccessListTrie lists) {
    this.kernelPolicies = kernelPolicies;
    this.lists = lists;
    if (kernelPolicies != null) {
      read(kernelPolicies);
    }
  }

  /**
   * Processes the kernel's pending notifications, and returns whether the policies have changed.
   */
  public boolean refresh() {
    return kernelPolicies != null
        && (kernelPolicies.changed() || readFailed)
        && read(kernelPolicies);
  }

  private boolean read(XfrmPolicyReader source) {
    try {
      var next = new IpsecPolicyMatcher(source.read());
      readFailed = false;
      return setRules(next);
    } catch (SyscallException e) {
      if (!readFailed) {
        LOG.log(System.Logger.Level.WARNING, "{0}; it is retried every second", e.getMessage());
      }
      readFailed = true;
      return false;
    }
  }

  /** Sets the active policies, and returns whether they differ from the previous ones. */
  public boolean setRules(IpsecPolicyMatcher next) {
    boolean changed = !next.equals(rules);
    rules = next;
    return changed;
  }

  public IpsecPolicyMatcher rules() {
    return rules;
  }

  /**
   * Returns whether the kernel may have to encrypt packets to the given server.
   *
   * @param tunnelSource the source address of the outer header if the server is reached through a
   *     tunnel, or null if it is unknown
   */
  boolean mayEncrypt(
      PlaneService service, PlaneService.Real real, @Nullable InetAddress tunnelSource) {
    InetAddress server = real.key.address();
    if (real.method == ForwardingMethod.TUN) {
      return rules.mayEncrypt(tunnelSource, server, outerProtocol(real));
    }
    int protocol = service.key.mark() == 0 ? service.key.protocol().number() : 0;
    return rules.mayEncrypt(null, server, protocol);
  }

  /** Returns the IP protocol in the outer header of the server's tunnel, or 0 for any protocol. */
  private static int outerProtocol(PlaneService.Real real) {
    return switch (real.tunnel.type()) {
      case IPIP -> 0; // The protocol depends on the inner packet's IP version.
      case GUE -> Protocol.UDP.number();
      case GRE -> IPPROTO_GRE;
    };
  }

  /**
   * Writes the lists for the VIPs and servers of both the current and the desired services, so that
   * the lists are valid before and after the table is applied.
   */
  void write(Collection<PlaneService> current, ServiceTable desired) {
    if (rules.isEmpty()) {
      return;
    }
    Set<InetAddress> vips = new HashSet<>();
    Set<InetAddress> servers = new HashSet<>();
    boolean hasMarkService = false;
    for (PlaneService s : current) {
      hasMarkService |= s.key.mark() != 0;
      vips.add(s.key.address());
      s.allReals().values().forEach(r -> servers.add(r.key.address()));
    }
    for (ServiceTable.Service s : desired.services()) {
      hasMarkService |= s.key().mark() != 0;
      vips.add(s.key().address());
      s.reals().forEach(r -> servers.add(r.key().address()));
    }
    servers.removeIf(server -> !rules.mayEncrypt(null, server, 0));
    // A firewall-mark service can have any address as its VIP.
    write(hasMarkService ? null : vips, servers);
  }

  private void write(@Nullable Collection<InetAddress> vips, Set<InetAddress> servers) {
    for (int family = 0; family < 2; family++) {
      boolean ipv6 = family == 1;
      Access replyDestinations = rules.encryptedDestinations(vips, ipv6);
      List<Prefix> encrypted = new ArrayList<>(replyDestinations.allow());
      servers.stream()
          .filter(s -> s.getAddress().length == (ipv6 ? 16 : 4))
          .map(s -> new Prefix(s, s.getAddress().length * 8))
          .forEach(encrypted::add);
      List<Prefix> exceptions =
          replyDestinations.deny().stream().filter(p -> !encrypted.contains(p)).toList();
      write(Layout.IPSEC_TO + family, family, new Access(encrypted, exceptions), ipv6);
      write(Layout.IPSEC_FROM + family, 2 + family, rules.encryptedSources(servers, ipv6), ipv6);
    }
  }

  private void write(int listId, int slot, Access next, boolean ipv6) {
    if (next.equals(writtenLists[slot])) {
      return;
    }
    try {
      lists.replaceList(listId, writtenLists[slot], next);
      writtenLists[slot] = next;
    } catch (PlaneException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "all packets are passed to the kernel, because there are too many IPsec policies: {0}",
          e.getMessage());
      Access all = new Access(List.of(MATCH_ALL[ipv6 ? 1 : 0]), List.of());
      lists.replaceList(listId, writtenLists[slot], all);
      writtenLists[slot] = all;
    }
  }

  private static final Prefix[] MATCH_ALL = {
    new Prefix(InetAddress.ofLiteral("0.0.0.0"), 0), new Prefix(InetAddress.ofLiteral("::"), 0)
  };
}
