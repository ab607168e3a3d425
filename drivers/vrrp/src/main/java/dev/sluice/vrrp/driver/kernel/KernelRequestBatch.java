package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.RtnetlinkBatch;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.AddressLifetime;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * Collects rtnetlink requests to add and remove addresses, routes and rules, and sends them to the
 * kernel as one batch. {@link #send} returns one response for each request, in the same order.
 *
 * <p>{@link KernelObjectManager} and {@link VipLeaseRenewer} share one reusable batch on the VRRP
 * thread.
 */
public final class KernelRequestBatch {
  /**
   * A metric above those that NetworkManager and DHCP clients use, so that the subnet route of a
   * macvlan loses against the route of its parent interface.
   */
  private static final int MACVLAN_ROUTE_METRIC = 65_535;

  private final RtnetlinkBatch batch;
  private final InterfaceTable interfaces;

  /** The positions of requests that only tidy up after another one, and get no response. */
  private final BitSet unreported = new BitSet();

  public KernelRequestBatch(RtnetlinkClient netlink, InterfaceTable interfaces) {
    this.batch = netlink.batch();
    this.interfaces = interfaces;
  }

  /**
   * The kernel's response to one request.
   *
   * @param unchanged whether the object to add already existed, or the object to remove was already
   *     gone
   * @param failure the error message, or empty on success
   * @param unanswered whether the netlink socket has failed, so that the kernel may or may not have
   *     applied the request
   */
  record Response(boolean unchanged, String failure, boolean unanswered) {
    boolean isOk() {
      return failure.isEmpty();
    }
  }

  /** Queues a request that adds an address, or updates its lifetime if it already exists. */
  void put(KernelObject.Address address, int ifindex, AddressLifetime lifetime) {
    InterfaceAddress request = KernelRequestBuilder.address(address.config(), ifindex, lifetime);
    RtnetlinkBatch _ =
        batch.replace(
            wouldShadowParentRoute(request) ? request.withMetric(MACVLAN_ROUTE_METRIC) : request);
  }

  /**
   * Returns whether an IPv4 address is on a macvlan, and its subnet route could take precedence
   * over the parent interface's route to the same subnet. The parent has {@code arp_filter} set, so
   * it answers ARP only for senders that are routed through it. It would then stop answering ARP
   * requests for the host's own address.
   */
  private boolean wouldShadowParentRoute(InterfaceAddress address) {
    return address.ipv4()
        && address.metric() == 0
        && interfaces
            .byIndex(address.ifindex())
            .filter(link -> "macvlan".equals(link.kind()))
            .stream()
            .flatMap(link -> interfaces.addresses(link.lowerIndex()).stream())
            .anyMatch(
                parentAddress -> mayHaveMetric(parentAddress) && parentAddress.sameSubnet(address));
  }

  /**
   * Returns whether the subnet route of an address may have a nonzero metric. NetworkManager and
   * dhcpcd set NOPREFIXROUTE and add the route themselves. If neither route has a metric, the
   * parent's route wins because it is older.
   */
  private static boolean mayHaveMetric(InterfaceAddress parentAddress) {
    return parentAddress.metric() != 0
        || (parentAddress.flags() & InterfaceAddress.NOPREFIXROUTE) != 0;
  }

  /**
   * Queues a request that removes an address. Linux 6.18 keeps the route of an IPv6 /128 address
   * until the address's lifetime would have ended. The host would meanwhile look for the new master
   * on this interface, whatever its other routes say, so the route is removed as well.
   */
  void remove(KernelObject.Address address, int ifindex) {
    InterfaceAddress request =
        KernelRequestBuilder.address(
            address.config(), ifindex, AddressLifetime.of(address.config(), 0));
    RtnetlinkBatch _ = batch.delete(request);
    if (request.prefixLength() == 128 && (request.flags() & InterfaceAddress.NOPREFIXROUTE) == 0) {
      unreported.set(batch.size());
      RtnetlinkBatch _ =
          batch.delete(
              KernelRequestBuilder.prefixRoute(request.address(), 128, ifindex, interfaces));
    }
  }

  /**
   * Queues a request that adds a route. An existing route is left unchanged.
   *
   * @throws IllegalArgumentException if no request can be built, with a message for the operator
   */
  void put(KernelObject.Route route) {
    RtnetlinkBatch _ =
        batch.add(
            KernelRequestBuilder.route(route.spec(), interfaces),
            KernelRequestBuilder.insertion(route.spec()));
  }

  /** Queues a request that removes a route. Throws like {@link #put(KernelObject.Route)}. */
  void remove(KernelObject.Route route) {
    RtnetlinkBatch _ = batch.delete(KernelRequestBuilder.route(route.spec(), interfaces));
  }

  /**
   * Queues a request that adds a rule. An existing rule is left unchanged.
   *
   * @throws IllegalArgumentException if no request can be built, with a message for the operator
   */
  void put(KernelObject.Rule rule) {
    RtnetlinkBatch _ = batch.add(KernelRequestBuilder.rule(rule.spec()));
  }

  /** Queues a request that removes a rule. Throws like {@link #put(KernelObject.Rule)}. */
  void remove(KernelObject.Rule rule) {
    RtnetlinkBatch _ = batch.delete(KernelRequestBuilder.rule(rule.spec()));
  }

  /** Discards the requests that an exception has kept from being sent. */
  void clear() {
    batch.clear();
    unreported.clear();
  }

  /**
   * Sends all queued requests, and returns their responses in the same order. If the socket fails,
   * all requests count as unanswered.
   */
  List<Response> send() {
    int count = batch.size() - unreported.cardinality();
    List<Response> responses = new ArrayList<>(count);
    try {
      List<RtnetlinkBatch.Outcome> outcomes = batch.send();
      for (int i = unreported.nextClearBit(0);
          i < outcomes.size();
          i = unreported.nextClearBit(i + 1)) {
        RtnetlinkBatch.Outcome outcome = outcomes.get(i);
        SyscallException failure = outcome.failure();
        responses.add(
            new Response(outcome.already(), failure == null ? "" : describe(failure), false));
      }
    } catch (SyscallException e) {
      // The exception's message names only the first request of the batch.
      String failure =
          "netlink failed: " + Errno.name(e.errno()) + " (" + Errno.text(e.errno()) + ")";
      return Collections.nCopies(count, new Response(false, failure, true));
    } finally {
      unreported.clear();
    }
    return responses;
  }

  private static String describe(SyscallException failure) {
    return Objects.requireNonNullElse(failure.getMessage(), Errno.name(failure.errno()));
  }
}
