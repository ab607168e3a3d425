package dev.sluice.diagnose.symptom;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tests from a backup whether frames pass to and from the virtual MAC address of the master. It
 * asks for the VIP as a client does, and then asks again at the MAC address that has answered. A
 * request for the master's own address shows whether such requests work at all. A call blocks for
 * 800 ms.
 */
public final class VirtualMacProbe {
  /** The number of copies of each request for the VIP, so that packet loss is no failure. */
  private static final int COPIES = 4;

  private VirtualMacProbe() {}

  /** Sends requests for addresses, and returns the MAC addresses that answered for each one. */
  interface Requester {
    Map<InetAddress, Set<MacAddress>> ask(List<InetAddress> addresses, @Nullable MacAddress only);
  }

  /** The master of an instance, one of its VIPs, and the interface below the instance's macvlan. */
  public record Target(String device, InetAddress master, InetAddress vip) {}

  /** The result of a probe. */
  public enum Result {
    REACHABLE,
    /** The master does not answer for its own address either, or the probe cannot be sent. */
    UNKNOWN,
    /** No answer for the VIP arrives. */
    CANNOT_SEND,
    /** The master answers for the VIP, but not if the request goes to the virtual MAC address. */
    CANNOT_RECEIVE
  }

  public static Result probe(Target target) {
    try (var netlink = RtnetlinkClient.open()) {
      Link link = netlink.link(target.device).orElse(null);
      var solicitor =
          link == null
              ? null
              : new ProbeSourceSelector(netlink.addresses(), Set.of(target.vip))
                  .solicitor(link, netlink.links());
      if (link == null || (solicitor == null && target.vip instanceof Inet6Address)) {
        return Result.UNKNOWN;
      }
      return probe(
          target,
          (addresses, only) -> AddressClaimProbe.probe(link, solicitor, addresses, Set.of(), only));
    } catch (SyscallException _) {
      return Result.UNKNOWN;
    }
  }

  static Result probe(Target target, Requester requester) {
    List<InetAddress> vip = Collections.nCopies(COPIES, target.vip);
    List<InetAddress> both = new ArrayList<>(vip);
    both.add(target.master);
    Map<InetAddress, Set<MacAddress>> claims = requester.ask(both, null);
    Set<MacAddress> macs = claims.get(target.vip);
    if (!claims.containsKey(target.master) || (macs != null && macs.size() > 1)) {
      return Result.UNKNOWN;
    }
    if (macs == null) {
      return Result.CANNOT_SEND;
    }
    return requester.ask(vip, macs.iterator().next()).isEmpty()
        ? Result.CANNOT_RECEIVE
        : Result.REACHABLE;
  }
}
