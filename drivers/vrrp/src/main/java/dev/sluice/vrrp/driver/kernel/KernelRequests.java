package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RouteBatch;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.objects.KernelObject;
import dev.sluice.vrrp.objects.Lifetime;
import java.util.ArrayList;
import java.util.List;

/** Requests about addresses, routes and rules, collected and sent to the kernel together. */
public final class KernelRequests {
  /** Above the metrics that NetworkManager and DHCP clients give their routes. */
  private static final int BEHIND_OWN_ROUTE = 65_535;

  private final RouteBatch batch;
  private final Interfaces interfaces;

  public KernelRequests(RouteNetlink netlink, Interfaces interfaces) {
    this.batch = netlink.batch();
    this.interfaces = interfaces;
  }

  /**
   * The kernel's answer to a request.
   *
   * @param already it was there, or was not there, already
   * @param failure in words; empty: none
   */
  record Answer(boolean already, String failure) {
    boolean ok() {
      return failure.isEmpty();
    }
  }

  /** Adds an address or, where it is there, gives it this lifetime. */
  void put(KernelObject.Address address, int ifindex, Lifetime lifetime) {
    InterfaceAddress request = KernelRequestBuilder.address(address.config(), ifindex, lifetime);
    RouteBatch _ =
        batch.replace(hidesOwnRoute(request) ? request.withMetric(BEHIND_OWN_ROUTE) : request);
  }

  /**
   * Whether it is on a macvlan, in a subnet of the interface under it. If the macvlan's route won,
   * that interface would answer no ARP request for the machine's own address.
   */
  private boolean hidesOwnRoute(InterfaceAddress address) {
    return address.ipv4()
        && address.metric() == 0
        && interfaces
            .byIndex(address.ifindex())
            .filter(link -> "macvlan".equals(link.kind()))
            .stream()
            .flatMap(link -> interfaces.addresses(link.lowerIndex()).stream())
            .anyMatch(own -> mayHaveMetric(own) && own.sameSubnet(address));
  }

  /** NetworkManager and dhcpcd add the route themselves. Without a metric the older route wins. */
  private static boolean mayHaveMetric(InterfaceAddress own) {
    return own.metric() != 0 || (own.flags() & InterfaceAddress.NOPREFIXROUTE) != 0;
  }

  void remove(KernelObject.Address address, int ifindex) {
    RouteBatch _ =
        batch.delete(
            KernelRequestBuilder.address(
                address.config(), ifindex, Lifetime.of(address.config(), 0)));
  }

  /**
   * Adds a route; one that is there already stays.
   *
   * @throws IllegalArgumentException when it cannot be asked for, in words for the operator
   */
  void put(KernelObject.Route route) {
    RouteBatch _ =
        batch.add(
            KernelRequestBuilder.route(route.spec(), interfaces),
            KernelRequestBuilder.insertion(route.spec()));
  }

  /** Removes a route; throws as {@link #put(KernelObject.Route)}. */
  void remove(KernelObject.Route route) {
    RouteBatch _ = batch.delete(KernelRequestBuilder.route(route.spec(), interfaces));
  }

  /** Adds a rule; one that is there already stays. Throws as for a route. */
  void put(KernelObject.Rule rule) {
    RouteBatch _ = batch.add(KernelRequestBuilder.rule(rule.spec()));
  }

  /** Removes a rule; throws as for a route. */
  void remove(KernelObject.Rule rule) {
    RouteBatch _ = batch.delete(KernelRequestBuilder.rule(rule.spec()));
  }

  /** Sends all; the answers in their order. */
  List<Answer> send() {
    List<Answer> answers = new ArrayList<>(batch.size());
    for (RouteBatch.Outcome outcome : batch.send()) {
      SyscallException failure = outcome.failure();
      answers.add(
          new Answer(
              outcome.already(),
              failure == null
                  ? ""
                  : failure.getMessage() == null
                      ? Errno.name(failure.errno())
                      : failure.getMessage()));
    }
    return answers;
  }
}
