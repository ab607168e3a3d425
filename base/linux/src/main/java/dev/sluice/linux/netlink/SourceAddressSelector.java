package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.ConnectedDatagramSocket;
import dev.sluice.linux.socket.TcpClientSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the source address for sluice's own connections, such as health checks, DNS queries and
 * mail, so that they do not come from a VIP. Replies to a VIP go to whichever host has it next, and
 * a real server that has the VIP on its loopback never sends its replies out.
 *
 * <p>The kernel usually picks a permanent address by itself. It picks a VIP if the VIP fits the
 * destination best, if a route names it as {@code src}, or if it was on the interface before the
 * permanent address, as happens when that address was briefly removed. This class asks the kernel
 * for its choice by connecting a UDP socket, and substitutes a permanent address if the choice is a
 * VIP. The kernel's choice is kept for a destination behind a router in whose network the host has
 * no other address.
 *
 * <p>The daemon passes the current VIPs to {@link #avoid}. Thread-safe.
 */
public final class SourceAddressSelector {
  private static final System.Logger LOG = System.getLogger(SourceAddressSelector.class.getName());

  /**
   * How long the list of this host's addresses is cached, because many connections start at the
   * same time.
   */
  private static final long CACHE_TTL_NANOS = 1_000_000_000L;

  private static final int DISCARD_PORT = 9;

  private static final int UNUSABLE = InterfaceAddress.TENTATIVE | InterfaceAddress.DAD_FAILED;

  /**
   * IFAPROT_KERNEL_LL. An address protocol up to this value means that the kernel added the
   * address, or a program that set no protocol.
   */
  private static final int BY_KERNEL = 3;

  private static volatile Set<InetAddress> vips = Set.of();
  private static volatile CachedAddresses cache =
      new CachedAddresses(List.of(), System.nanoTime() - CACHE_TTL_NANOS);

  /**
   * The VIPs for which a warning about a missing permanent address in their network has been
   * logged.
   */
  private static final Set<InetAddress> LOGGED = ConcurrentHashMap.newKeySet();

  private record CachedAddresses(List<InterfaceAddress> addresses, long atNanos) {}

  private SourceAddressSelector() {}

  /**
   * Sets the VIPs to avoid: those of all VRRP instances, including instances that are not MASTER.
   */
  public static void avoid(Set<InetAddress> addresses) {
    vips = Set.copyOf(addresses);
  }

  /**
   * Returns the source address to bind to, or null if the kernel's own choice is fine. Sends no
   * packet.
   *
   * @throws SyscallException with EADDRNOTAVAIL if the destination is in a VIP's network and the
   *     host has no permanent address
   */
  public static @Nullable InetAddress to(InetAddress destination) {
    return withBindAddress(destination, TcpClientSocket.Options.NONE).bindAddress();
  }

  /**
   * Returns the options with a permanent bind address if the kernel would choose a VIP as the
   * source. Otherwise the options are returned unchanged.
   */
  public static TcpClientSocket.Options withBindAddress(
      InetAddress to, TcpClientSocket.Options options) {
    if (vips.isEmpty() || options.bindAddress() != null) {
      return options;
    }
    InetAddress choice = kernelChoice(to, options);
    if (choice == null || choice.equals(to) || !vips.contains(choice)) {
      return options;
    }
    List<InterfaceAddress> all = addresses(choice);
    InterfaceAddress chosenVip =
        all.stream().filter(a -> a.address().equals(choice)).findFirst().orElse(null);
    // An address that VRRP did not add is the machine's own, even if an instance lists it.
    if (chosenVip == null || chosenVip.protocol() <= BY_KERNEL) {
      return options;
    }
    boolean inVipSubnet = chosenVip.covers(to);
    InterfaceAddress permanent =
        all.stream()
            .filter(a -> canSubstitute(a, chosenVip))
            // A host behind a router may have no route back to another network of this host.
            .filter(a -> inVipSubnet || a.covers(to) || shareSubnet(a, chosenVip))
            .max(
                Comparator.<InterfaceAddress, Boolean>comparing(a -> a.covers(to))
                    .thenComparing(a -> a.scope() == InterfaceAddress.SCOPE_GLOBAL)
                    .thenComparing(a -> (a.flags() & InterfaceAddress.DEPRECATED) == 0)
                    .thenComparing(a -> a.ifindex() == chosenVip.ifindex()))
            .orElse(null);
    if (permanent == null && inVipSubnet) {
      throw new SyscallException(
          "bind",
          Errno.EADDRNOTAVAIL,
          "reach " + Addresses.text(to),
          "this machine has only virtual addresses to use as the source, such as "
              + chosenVip.cidr()
              + ": give the machine a permanent address");
    }
    if ((permanent == null || (inVipSubnet && !permanent.covers(to))) && LOGGED.add(choice)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} is contacted from the source address {1}: in {3} network this machine has only the virtual address {2}; if"
              + " no answer comes, give the machine a permanent address in that network",
          Addresses.text(to),
          Addresses.text(permanent == null ? choice : permanent.address()),
          chosenVip.cidr(),
          inVipSubnet ? "its" : "the router's");
    }
    if (permanent == null) {
      return options;
    }
    return new TcpClientSocket.Options(
        bindable(permanent),
        options.bindPort(),
        options.bindDevice(),
        options.mark(),
        options.priority());
  }

  /**
   * Returns the source address that the kernel would choose. Returns null if the kernel has no
   * route, which the real connection then reports.
   */
  private static @Nullable InetAddress kernelChoice(
      InetAddress to, TcpClientSocket.Options options) {
    var free = new TcpClientSocket.Options(null, 0, options.bindDevice(), options.mark());
    try (var probe = ConnectedDatagramSocket.udp(to, DISCARD_PORT, free)) {
      return probe.startError() == 0 ? probe.localAddress() : null;
    }
  }

  /**
   * Returns this host's addresses. The cached list is used only if it is recent and contains the
   * given address.
   */
  private static List<InterfaceAddress> addresses(InetAddress with) {
    CachedAddresses last = cache;
    if (System.nanoTime() - last.atNanos < CACHE_TTL_NANOS
        && last.addresses.stream().anyMatch(a -> a.address().equals(with))) {
      return last.addresses;
    }
    try (var netlink = RtnetlinkClient.open()) {
      List<InterfaceAddress> current = netlink.addresses();
      cache = new CachedAddresses(current, System.nanoTime());
      return current;
    }
  }

  private static boolean canSubstitute(InterfaceAddress a, InterfaceAddress vip) {
    return a.ipv4() == vip.ipv4()
        && (a.flags() & UNUSABLE) == 0
        && a.scope() != InterfaceAddress.SCOPE_HOST
        && (a.scope() != InterfaceAddress.SCOPE_LINK || a.ifindex() == vip.ifindex())
        && !vips.contains(a.address());
  }

  /**
   * Returns whether either address is in the other's subnet, so that hosts that reach one reach
   * both. For example, a permanent /32 may be inside a VIP's /24.
   */
  private static boolean shareSubnet(InterfaceAddress one, InterfaceAddress other) {
    return one.covers(other.address()) || other.covers(one.address());
  }

  /**
   * Returns the address in the form that bind needs. An IPv6 link-local address must carry its
   * interface as the scope.
   */
  private static InetAddress bindable(InterfaceAddress permanent) {
    if (permanent.ipv4() || !permanent.address().isLinkLocalAddress()) {
      return permanent.address();
    }
    try {
      return Inet6Address.getByAddress(null, permanent.address().getAddress(), permanent.ifindex());
    } catch (UnknownHostException e) {
      throw new AssertionError("it had 16 bytes before", e);
    }
  }
}
