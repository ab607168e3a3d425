package dev.sluice.daemon.kubernetes;

import dev.sluice.linux.StopRetry;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.nftables.NftTable;
import dev.sluice.linux.nftables.NftTable.Expression;
import dev.sluice.linux.nftables.NftTable.Rule;
import dev.sluice.linux.nftables.NftablesClient;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Maintains an nftables table that keeps clients from reaching the director's own programs, such as
 * sshd, through the address of a Kubernetes Service.
 *
 * <p>The table rejects input traffic to these addresses. It needs no list of ports, because both
 * data planes take the packets for a Service's ports before the table sees them. ICMP passes, and
 * with it IPv6 neighbor discovery. {@link KubernetesService} calls this class on the core thread.
 * Any thread may call {@link #fault}.
 */
final class ServicePortFirewall {
  /** Places the chain after IPVS, whose input hooks have the priorities 98 and 99. */
  private static final int CHAIN_PRIORITY = 200;

  /**
   * The number of ticks (seconds) for which a released address stays protected, because VRRP
   * removes the address a moment later.
   */
  private static final int LINGER_TICKS = 3;

  /** Netfilter's number of the address family, NFPROTO_IPV4. The next constant is NFPROTO_IPV6. */
  private static final int IPV4 = 2;

  private static final int IPV6 = 10;
  private static final int ICMP = 1;
  private static final int TCP = 6;
  private static final int ICMPV6 = 58;

  private final String tableName;
  private @Nullable NftablesClient nftables;
  private Set<InetAddress> desiredAddresses = Set.of();
  private final Set<InetAddress> protectedAddresses = new HashSet<>();

  /**
   * The fingerprint of the table as last installed. A different one means that another program has
   * changed or removed the table.
   */
  private OptionalLong fingerprint = OptionalLong.empty();

  private int ticksSinceRelease;

  /** Whether the last change has failed for a shortage. That may have been a removal. */
  private boolean failed;

  private volatile @Nullable String fault;

  ServicePortFirewall(String tableName) {
    this.tableName = tableName;
  }

  /**
   * Sets the addresses of all Services. Call this method before the host gets the addresses. New
   * addresses are protected at once, and released ones are dropped by {@link #tick}.
   */
  void setAddresses(Set<InetAddress> addresses) {
    if (!addresses.containsAll(desiredAddresses)) {
      ticksSinceRelease = 0;
    }
    desiredAddresses = addresses;
    if (protectedAddresses.addAll(addresses)) {
      reconcile(true);
    }
  }

  /**
   * Drops released addresses, and restores the table if a firewall reload has flushed it. Called
   * once a second.
   */
  void tick() {
    reconcile(
        (++ticksSinceRelease >= LINGER_TICKS && protectedAddresses.retainAll(desiredAddresses))
            || fault != null
            || failed);
  }

  /** Removes the table, even if a killed daemon created it. */
  void remove() {
    desiredAddresses = Set.of();
    protectedAddresses.clear();
    var retry = new StopRetry();
    do {
      reconcile(true);
    } while (failed && retry.pause());
    if (nftables != null) {
      nftables.close();
      nftables = null;
    }
  }

  /**
   * Returns the reason why the addresses are unprotected, or null if the table is in place or not
   * needed.
   */
  @Nullable String fault() {
    return fault;
  }

  private void reconcile(boolean changed) {
    try {
      if (nftables == null) {
        nftables = NftablesClient.open();
      }
      if (changed || !nftables.fingerprint(tableName).equals(fingerprint)) {
        if (protectedAddresses.isEmpty()) {
          nftables.delete(tableName);
        } else {
          nftables.replace(table());
        }
        fingerprint = nftables.fingerprint(tableName);
      }
      fault = null;
      failed = false;
    } catch (SyscallException e) {
      failed = e.isTransient();
      fault = protectedAddresses.isEmpty() ? null : e.getMessage();
    } catch (UnsupportedKernelException _) {
      fault = protectedAddresses.isEmpty() ? null : "the kernel has no nf_tables";
    }
  }

  private NftTable table() {
    List<Rule> rules = new ArrayList<>();
    for (int protocol : List.of(ICMP, ICMPV6)) {
      rules.add(
          Rule.of(
              new Expression.TransportProtocol(),
              new Expression.EqualTo(protocol),
              Expression.Verdict.ACCEPT));
    }
    // The numbers are the offset of the source address in the IP header, and its length in bytes.
    // The destination address follows the source address.
    rules.addAll(rules(IPV4, "services4", 12, 4));
    rules.addAll(rules(IPV6, "services6", 8, 16));
    return new NftTable(
        tableName,
        List.of(
            new NftTable.KeySet("services4", NftTable.KeyType.IPV4_ADDRESS, keys(4)),
            new NftTable.KeySet("services6", NftTable.KeyType.IPV6_ADDRESS, keys(16))),
        List.of(new NftTable.Chain("in", NftTable.Hook.INPUT, CHAIN_PRIORITY, rules)));
  }

  private List<byte[]> keys(int bytes) {
    return protectedAddresses.stream()
        .map(InetAddress::getAddress)
        .filter(key -> key.length == bytes)
        .toList();
  }

  private static List<Rule> rules(int family, String setName, int sourceOffset, int bytes) {
    var load = new Expression.Family();
    var isFamily = new Expression.EqualTo(family);
    var destination = new Expression.NetworkHeader(sourceOffset + bytes, bytes);
    var listed = new Expression.In(setName);
    return List.of(
        // Accept packets from a Service's address: a client on the director itself sends from that
        // address, and receives its replies there.
        Rule.of(
            load,
            isFamily,
            new Expression.NetworkHeader(sourceOffset, bytes),
            listed,
            Expression.Verdict.ACCEPT),
        Rule.of(
            load,
            isFamily,
            destination,
            listed,
            new Expression.TransportProtocol(),
            new Expression.EqualTo(TCP),
            new Expression.Reject(true)),
        Rule.of(load, isFamily, destination, listed, new Expression.Reject(false)));
  }
}
