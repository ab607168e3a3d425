package dev.sluice.linux.netlink;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.socket.ConnectedDatagram;
import dev.sluice.linux.socket.StreamSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps our own connections from coming from a virtual address: the answers would go to the machine
 * that has it next, and those of a real server that has it on its loopback never leave that one.
 * Mostly the kernel takes another address by itself. It takes a virtual one where that fits the
 * destination best, where a route names it as {@code src}, and where it was on the interface before
 * the machine's own, as after the own one was gone for a moment. Its choice stands for destinations
 * behind a router in whose network the machine has no other address.
 */
public final class SourceAddress {
  private static final System.Logger LOG = System.getLogger(SourceAddress.class.getName());

  /** So long a list of this machine's addresses is good: many ask at once. */
  private static final long FRESH_NANOS = 1_000_000_000L;

  private static final int DISCARD = 9;

  private static final int UNUSABLE = InterfaceAddress.TENTATIVE | InterfaceAddress.DAD_FAILED;

  /** IFAPROT_KERNEL_LL: up to this it was the kernel, or somebody who did not say. */
  private static final int BY_KERNEL = 3;

  private static volatile Set<InetAddress> virtual = Set.of();
  private static volatile Known known = new Known(List.of(), System.nanoTime() - FRESH_NANOS);

  /** Virtual addresses in whose network an own one is missing, as the log says. */
  private static final Set<InetAddress> LOGGED = ConcurrentHashMap.newKeySet();

  private record Known(List<InterfaceAddress> addresses, long atNanos) {}

  private SourceAddress() {}

  /** The addresses of all VRRP instances, also of those that are not MASTER. */
  public static void avoid(Set<InetAddress> addresses) {
    virtual = Set.copyOf(addresses);
  }

  /**
   * The address to bind to; null: the kernel chooses well. Sends nothing.
   *
   * @throws SyscallException EADDRNOTAVAIL: the destination is in the network of a virtual address,
   *     and the machine has no address of its own
   */
  public static @Nullable InetAddress to(InetAddress destination) {
    return settled(destination, StreamSocket.Options.NONE).bindAddress();
  }

  /** The options of a connection, with the address to bind to. */
  public static StreamSocket.Options settled(InetAddress to, StreamSocket.Options as) {
    if (virtual.isEmpty() || as.bindAddress() != null) {
      return as;
    }
    InetAddress choice = choice(to, as);
    if (choice == null || choice.equals(to) || !virtual.contains(choice)) {
      return as;
    }
    List<InterfaceAddress> all = addresses(choice);
    InterfaceAddress taken =
        all.stream().filter(a -> a.address().equals(choice)).findFirst().orElse(null);
    // An address that VRRP did not add is the machine's own, even if an instance lists it. Before
    // Linux 5.18 the kernel does not know who added it.
    if (taken == null || taken.protocol() <= BY_KERNEL) {
      return as;
    }
    boolean near = taken.covers(to);
    InterfaceAddress own =
        all.stream()
            .filter(a -> mayReach(a, taken))
            // Behind a router nobody may know the way back to another network of ours.
            .filter(a -> near || a.covers(to) || neighbours(a, taken))
            .max(
                Comparator.<InterfaceAddress, Boolean>comparing(a -> a.covers(to))
                    .thenComparing(a -> a.scope() == InterfaceAddress.SCOPE_GLOBAL)
                    .thenComparing(a -> (a.flags() & InterfaceAddress.DEPRECATED) == 0)
                    .thenComparing(a -> a.ifindex() == taken.ifindex()))
            .orElse(null);
    if (own == null && near) {
      throw new SyscallException(
          "bind",
          Errno.EADDRNOTAVAIL,
          "reach " + Addresses.text(to),
          "this machine has only virtual addresses to use as the source, such as "
              + taken.cidr()
              + ": give the machine a permanent address");
    }
    if ((own == null || (near && !own.covers(to))) && LOGGED.add(choice)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} is contacted from the source address {1}: in {3} network this machine has only the virtual address {2}; if"
              + " no answer comes, give the machine a permanent address in that network",
          Addresses.text(to),
          Addresses.text(own == null ? choice : own.address()),
          taken.cidr(),
          near ? "its" : "the router's");
    }
    if (own == null) {
      return as;
    }
    return new StreamSocket.Options(
        bindable(own), as.bindPort(), as.bindDevice(), as.mark(), as.priority());
  }

  /** The kernel's choice; null: it knows no way, and will say so. */
  private static @Nullable InetAddress choice(InetAddress to, StreamSocket.Options as) {
    var free = new StreamSocket.Options(null, 0, as.bindDevice(), as.mark());
    try (var probe = ConnectedDatagram.udp(to, DISCARD, free)) {
      return probe.startError() == 0 ? probe.localAddress() : null;
    }
  }

  /** This machine's addresses, this one among them unless it is gone already. */
  private static List<InterfaceAddress> addresses(InetAddress with) {
    Known last = known;
    if (System.nanoTime() - last.atNanos < FRESH_NANOS
        && last.addresses.stream().anyMatch(a -> a.address().equals(with))) {
      return last.addresses;
    }
    try (var netlink = RouteNetlink.open()) {
      List<InterfaceAddress> now = netlink.addresses();
      known = new Known(now, System.nanoTime());
      return now;
    }
  }

  private static boolean mayReach(InterfaceAddress a, InterfaceAddress instead) {
    return a.ipv4() == instead.ipv4()
        && (a.flags() & UNUSABLE) == 0
        && a.scope() != InterfaceAddress.SCOPE_HOST
        && (a.scope() != InterfaceAddress.SCOPE_LINK || a.ifindex() == instead.ifindex())
        && !virtual.contains(a.address());
  }

  /**
   * Whether hosts that reach the one reach the other: an own /32 is in the network of a VIP's /24.
   */
  private static boolean neighbours(InterfaceAddress one, InterfaceAddress other) {
    return one.covers(other.address()) || other.covers(one.address());
  }

  /** A link-local address is one together with its interface. */
  private static InetAddress bindable(InterfaceAddress own) {
    if (own.ipv4() || !own.address().isLinkLocalAddress()) {
      return own.address();
    }
    try {
      return Inet6Address.getByAddress(null, own.address().getAddress(), own.ifindex());
    } catch (UnknownHostException e) {
      throw new AssertionError("it had 16 bytes before", e);
    }
  }
}
