package dev.sluice.diagnose.splitbrain;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.director.event.Explanation;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Texts and commands for every cause of two masters. */
final class CauseText {
  private final VrrpSnapshot.Instance instance;
  private final boolean virtualMac;
  private final String vip;

  private CauseText(VrrpSnapshot.Instance instance, boolean virtualMac, InetAddress vip) {
    this.instance = instance;
    this.virtualMac = virtualMac;
    this.vip = Addresses.text(vip);
  }

  static Explanation of(
      VrrpSnapshot.Instance instance, boolean virtualMac, InetAddress vip, Cause cause) {
    return new CauseText(instance, virtualMac, vip).of(cause);
  }

  private Explanation of(Cause cause) {
    return switch (cause) {
      case Cause.NotSent c -> notSent(c);
      case Cause.Dropped c ->
          too(
              c.advert().sender(),
              instance.name() + " drops its adverts: " + c.advert().text(),
              "journalctl -u sluice | grep 'advert from'",
              c.advert().remedy());
      case Cause.OtherId c ->
          too(
              c.advert().sender(),
              "it advertises virtual router "
                  + c.advert().virtualRouterId()
                  + ", "
                  + "but "
                  + instance.name()
                  + " has virtual_router_id "
                  + instance.virtualRouterId(),
              dump(c.advert()),
              "write the same virtual_router_id into both files, and reload");
      case Cause.OtherKind c -> otherKind(c.advert());
      case Cause.OtherInterface c -> otherInterface(c.advert());
      case Cause.Withheld c -> withheld(c);
      case Cause.Deaf c ->
          too(
              c.sender(),
              "it does not receive our adverts, or drops them" + macFilter(),
              arriving(c.sender()),
              ask(c.sender()));
      case Cause.SameAddress c -> sameAddress(c.claim(), Addresses.text(c.address()));
      case Cause.Silent c -> silent(c.claim());
    };
  }

  private Explanation too(InetAddress who, String likely, String proof, String remedy) {
    return explain(Addresses.text(who) + " is MASTER, too", likely, proof, remedy);
  }

  private Explanation explain(String fact, String likely, String proof, String remedy) {
    return new Explanation(SymptomKind.ADDRESS_TAKEN, vip, fact, likely, proof, remedy);
  }

  private Explanation notSent(Cause.NotSent c) {
    String fact =
        "the adverts of "
            + instance.name()
            + " do not leave this machine ("
            + Errno.text(c.errno())
            + "): every other router becomes MASTER, too";
    if (c.errno() != Errno.EPERM) {
      return explain(
          fact,
          "this machine has no route to them",
          ipv6() ? "ip -6 route" : "ip route",
          "add the route that is missing, also to the saved network configuration");
    }
    return c.by().isEmpty()
        ? explain(
            fact,
            "its own firewall drops them",
            "nft list ruleset",
            "allow outgoing "
                + protocol()
                + " to the other routers, also in the saved firewall rules")
        : explain(
            fact,
            "its own firewall drops them: " + places(c.by()),
            c.by().getFirst().proof(),
            DroppingChain.permanentRemedy(c.by()));
  }

  private Explanation withheld(Cause.Withheld c) {
    InetAddress sender = c.advert().sender();
    String device = c.advert().device();
    String arrive = "its adverts arrive on " + device + ", and ";
    if (!c.by().isEmpty()) {
      return too(
          sender,
          arrive + "this machine's firewall drops them: " + places(c.by()),
          c.by().getFirst().proof(),
          DroppingChain.permanentRemedy(c.by()));
    }
    return c.strict()
        ? too(
            sender,
            arrive
                + "the kernel drops them, because its route to "
                + Addresses.text(sender)
                + " leads elsewhere (rp_filter)",
            "ip route get " + Addresses.text(sender) + "  (must say: dev " + device + ")",
            // A sender of multicast is on the link; another one may be behind a router.
            c.advert().destination() == null
                ? Permanent.network("ip route add " + Addresses.text(sender) + " dev " + device)
                : Permanent.sysctl(Sysctl.dotted("ipv4", device, "rp_filter") + "=2"))
        : too(
            sender,
            arrive + "do not reach sluice, so a firewall on this machine drops them",
            "nft list ruleset",
            "allow incoming "
                + protocol()
                + " from "
                + Addresses.text(sender)
                + ", also in the saved firewall rules");
  }

  private Explanation otherKind(ReceivedAdvert advert) {
    InetAddress sender = advert.sender();
    String who = Addresses.text(sender);
    InetAddress source = instance.source();
    String own = source == null ? "this machine" : Addresses.text(source);
    return instance.adverts().unicast()
        ? too(
            sender,
            "it sends multicast adverts, but "
                + instance.name()
                + " only accepts unicast (unicast_peer)",
            dump(advert),
            on(sender) + "write " + own + " into unicast_peer of the vrrp_instance, and reload")
        : too(
            sender,
            "it sends unicast adverts (unicast_peer), but "
                + instance.name()
                + " only accepts multicast",
            dump(advert),
            "write "
                + who
                + " into unicast_peer of vrrp_instance "
                + instance.name()
                + " here, then: sluice reload");
  }

  private Explanation otherInterface(ReceivedAdvert advert) {
    String configured = "interface " + instance.interfaceName();
    boolean named =
        instance.addresses().stream().noneMatch(a -> a.device().equals(instance.interfaceName()));
    return too(
        advert.sender(),
        "its adverts arrive on "
            + advert.device()
            + ", and "
            + instance.name()
            + " listens only on "
            + instance.interfaceName(),
        dump(advert),
        instance.adverts().unicast()
            ? "remove '"
                + configured
                + "' from vrrp_instance "
                + instance.name()
                + (named
                    ? ""
                    : ", write 'dev " + instance.interfaceName() + "' after its addresses")
                + ", then: sluice reload"
            : "in both files, set 'interface' to the link that the two machines share; here that may be "
                + advert.device());
  }

  private Explanation silent(Symptom.AddressTaken claim) {
    InetAddress host = claim.host();
    return explain(
        (host == null ? "another machine (" + claim.mac() + ")" : Addresses.text(host))
            + " has "
            + Addresses.text(claim.vip())
            + ", too, but no adverts arrive from that machine",
        "it is MASTER as well, and its firewall or the network between drops the adverts; or its daemon has died and left the address behind; or somebody added the address manually"
            + macFilter(),
        arriving(host),
        where(host)
            + "start sluice if it does not run; otherwise run 'sluice status', and follow its remedy"
            + (instance.adverts().copies().silent().isEmpty()
                ? ""
                : "; if you have just changed the sync port or the key, undo that change")
            + "; if there is no other cause, "
            + (instance.adverts().unicast()
                ? "allow " + protocol() + " in the network between the directors"
                : "list the other director's address in unicast_peer, in both files"));
  }

  private Explanation sameAddress(Symptom.AddressTaken claim, String own) {
    return explain(
        "another machine ("
            + claim.mac()
            + ") has "
            + Addresses.text(claim.vip())
            + ", and also this director's own address "
            + own,
        "one machine is a clone of the other. With the same address, neither accepts the other's adverts",
        "arping -D -c 2 -I " + claim.device() + " " + own + "  (must get no reply)",
        "stop sluice on the clone, give that machine its own IP address and host name, also in the saved configuration, and start sluice again");
  }

  /** With a virtual MAC address, adverts have a source that a hypervisor does not expect. */
  private String macFilter() {
    return virtualMac
        ? ". With use_vmac, a hypervisor's MAC address filter also drops adverts, unless it allows the virtual MAC address"
        : "";
  }

  private String arriving(@Nullable InetAddress host) {
    return where(host) + dump("any") + "  (shows whether our adverts arrive)";
  }

  private static String ask(@Nullable InetAddress host) {
    return where(host) + "run 'sluice status', and follow its remedy";
  }

  private static String where(@Nullable InetAddress host) {
    return host == null ? "on that machine: " : on(host);
  }

  private boolean ipv6() {
    return instance.source() instanceof Inet6Address;
  }

  private String protocol() {
    return (ipv6() ? "IPv6" : "IP") + " protocol 112 (VRRP)";
  }

  private String dump(ReceivedAdvert advert) {
    return dump(advert.device());
  }

  private String dump(String device) {
    return "tcpdump -ni " + device + (ipv6() ? " ip6" : " ip") + " proto 112";
  }

  private static String on(InetAddress machine) {
    return "on " + Addresses.text(machine) + ": ";
  }

  private static String places(List<DroppingChain> chains) {
    return chains.stream().map(DroppingChain::place).collect(Collectors.joining("; "));
  }
}
