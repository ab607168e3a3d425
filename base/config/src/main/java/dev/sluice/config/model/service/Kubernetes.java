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
 * {@code kubernetes}: the Services of type LoadBalancer of a cluster get addresses and are served.
 *
 * @param instance the VRRP instance that carries their addresses; null: {@code announce} does
 * @param alsoWithoutClass Services that name no class are ours, too
 * @param method of Services that name none
 * @param scheduler of Services that name none
 * @param podNetworks the only networks in which pods are used as servers
 * @param localAddresses of full NAT; empty: as for any service
 * @param nodeCheckPort of kube-proxy's {@code /healthz}; 0: it is not asked
 * @param connectionLog of all Services; null: none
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

  /** The way of packets into the cluster. */
  public enum Method {
    /** Direct routing to nodes. */
    DIRECT,
    /** Full NAT to the node port of nodes. */
    NODEPORT,
    /** Full NAT to pods. */
    PODS;

    /** As the file and annotations write it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Addresses for Services.
   *
   * @param onRequest only Services that ask for the pool, or for an address of it, get one
   * @param device the interface of its addresses; null: that of their subnet
   * @param namespaces only their Services get an address; empty: all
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
   * The addresses from one to another, both included.
   *
   * @param margin so many addresses at each end are not handed out unasked: 1 for a prefix, whose
   *     first and last address may be those of the network and of its broadcast
   */
  public record Range(InetAddress first, InetAddress last, int margin) {
    public boolean contains(InetAddress address) {
      byte[] bytes = address.getAddress();
      return Addresses.width(address) == Addresses.width(first)
          && Arrays.compareUnsigned(first.getAddress(), bytes) <= 0
          && Arrays.compareUnsigned(bytes, last.getAddress()) <= 0;
    }

    /** The number of addresses that are handed out unasked, up to {@link Integer#MAX_VALUE}. */
    public int size() {
      BigInteger all =
          number(last).subtract(number(first)).add(BigInteger.valueOf(1 - 2L * margin));
      return all.min(BigInteger.valueOf(Integer.MAX_VALUE)).intValue();
    }

    /** One of these, from 0. */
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

  /** The pool that has an address; null: none does. */
  public @Nullable Pool poolOf(InetAddress address) {
    return pools.stream().filter(pool -> pool.contains(address)).findFirst().orElse(null);
  }
}
