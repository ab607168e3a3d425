package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The {@code kubernetes} block: sluice allocates addresses to a Kubernetes cluster's Services of
 * type LoadBalancer, and forwards their traffic.
 *
 * @param instance the VRRP instance that owns the addresses, or null if {@code announce} advertises
 *     them
 * @param alsoWithoutClass whether Services without a load balancer class are served too
 * @param method the method for Services that specify none
 * @param scheduler the scheduler for Services that specify none
 * @param podNetworks the only networks in which pods are used as servers
 * @param localAddresses the source addresses of full NAT; empty for the usual default
 * @param nodeCheckPort the port of kube-proxy's {@code /healthz}, or 0 to skip that check
 * @param connectionLog the connection log of all Services, or null for none
 */
public record Kubernetes(
    Path kubeconfig,
    @Nullable String instance,
    List<Pool> pools,
    String loadBalancerClass,
    boolean alsoWithoutClass,
    Method method,
    String scheduler,
    List<ConnectionLimits.Net> podNetworks,
    List<InetAddress> localAddresses,
    Duration delayLoop,
    int nodeCheckPort,
    @Nullable Path connectionLog) {

  public Kubernetes {
    pools = List.copyOf(pools);
    podNetworks = List.copyOf(podNetworks);
    localAddresses = List.copyOf(localAddresses);
  }

  /** How packets are forwarded into the cluster. */
  public enum Method {
    /** Direct routing to nodes. */
    DIRECT,
    /** Full NAT to the node port of nodes. */
    NODEPORT,
    /** Full NAT to pods. */
    PODS;

    /** Returns the spelling in the configuration file and in annotations. */
    public String keyword() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A pool of addresses that can be allocated to Services.
   *
   * @param onRequest whether the pool serves only Services that request it or one of its addresses
   * @param device the interface for the addresses, or null for the interface of their subnet
   * @param namespaces the namespaces whose Services may use the pool; empty for all
   */
  public record Pool(
      String name,
      List<Range> ranges,
      boolean onRequest,
      @Nullable String device,
      List<String> namespaces) {
    public Pool {
      ranges = List.copyOf(ranges);
      namespaces = List.copyOf(namespaces);
    }

    /** Whether the Services of a namespace may get its addresses. */
    public boolean admits(String namespace) {
      return namespaces.isEmpty() || namespaces.contains(namespace);
    }

    public boolean contains(InetAddress address) {
      return ranges.stream().anyMatch(range -> range.contains(address));
    }
  }

  /**
   * An inclusive range of addresses.
   *
   * @param margin the number of addresses at each end that are allocated only on request; 1 for a
   *     prefix, whose first and last addresses may be the network and broadcast addresses
   */
  public record Range(InetAddress first, InetAddress last, int margin) {
    public boolean contains(InetAddress address) {
      byte[] bytes = address.getAddress();
      return Addresses.width(address) == Addresses.width(first)
          && Arrays.compareUnsigned(first.getAddress(), bytes) <= 0
          && Arrays.compareUnsigned(bytes, last.getAddress()) <= 0;
    }

    /**
     * Returns the number of addresses that can be allocated automatically, capped at {@link
     * Integer#MAX_VALUE}.
     */
    public int size() {
      BigInteger all =
          number(last).subtract(number(first)).add(BigInteger.valueOf(1 - 2L * margin));
      return all.min(BigInteger.valueOf(Integer.MAX_VALUE)).intValue();
    }

    /** Returns the automatically allocatable address with this zero-based index. */
    public InetAddress get(int index) {
      byte[] digits = number(first).add(BigInteger.valueOf((long) index + margin)).toByteArray();
      byte[] bytes = new byte[Addresses.width(first) / 8];
      int used = Math.min(digits.length, bytes.length);
      System.arraycopy(digits, digits.length - used, bytes, bytes.length - used, used);
      return Addresses.of(bytes);
    }

    /** All addresses of a network. */
    public static Range of(ConnectionLimits.Net net) {
      byte[] low = net.address().getAddress();
      byte[] high = low.clone();
      for (int bit = net.bits(); bit < 8 * low.length; bit++) {
        low[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
        high[bit / 8] |= (byte) (0x80 >> (bit % 8));
      }
      return new Range(
          Addresses.of(low), Addresses.of(high), 8 * low.length - net.bits() > 1 ? 1 : 0);
    }

    private static BigInteger number(InetAddress address) {
      return new BigInteger(1, address.getAddress());
    }

    @Override
    public String toString() {
      return Addresses.text(first) + "-" + Addresses.text(last);
    }
  }

  /** Returns the pool that contains an address, or null if there is none. */
  public @Nullable Pool poolOf(InetAddress address) {
    return pools.stream().filter(pool -> pool.contains(address)).findFirst().orElse(null);
  }
}
