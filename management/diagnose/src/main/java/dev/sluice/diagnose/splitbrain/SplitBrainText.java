package dev.sluice.diagnose.splitbrain;

import dev.sluice.api.status.SymptomKind;
import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.PersistentFixCommands;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Turns the {@link SplitBrainCause} of a split brain into a {@link SymptomExplanation} for the
 * operator: what was observed, the likely reason, a command that confirms it, and the fix. {@link
 * SplitBrainWatch} calls {@link #of}.
 */
final class SplitBrainText {
  private final VrrpSnapshot.Instance instance;
  private final boolean virtualMac;
  private final String vip;

  private SplitBrainText(VrrpSnapshot.Instance instance, boolean virtualMac, InetAddress vip) {
    this.instance = instance;
    this.virtualMac = virtualMac;
    this.vip = Addresses.text(vip);
  }

  static SymptomExplanation of(
      VrrpSnapshot.Instance instance, boolean virtualMac, InetAddress vip, SplitBrainCause cause) {
    return new SplitBrainText(instance, virtualMac, vip).of(cause);
  }

  private SymptomExplanation of(SplitBrainCause cause) {
    return switch (cause) {
      case SplitBrainCause.NotSent c -> notSent(c);
      case SplitBrainCause.Dropped c ->
          alsoMaster(
              c.advert().sender(),
              instance.name() + " drops its adverts: " + c.advert().text(),
              "journalctl -u sluice | grep 'advert from'",
              c.advert().remedy());
      case SplitBrainCause.OtherId c ->
          alsoMaster(
              c.advert().sender(),
              "it advertises virtual router "
                  + c.advert().virtualRouterId()
                  + ", "
                  + "but "
                  + instance.name()
                  + " has virtual_router_id "
                  + instance.virtualRouterId(),
              tcpdumpCommand(c.advert()),
              "write the same virtual_router_id into both files, and reload");
      case SplitBrainCause.OtherKind c -> otherKind(c.advert());
      case SplitBrainCause.OtherInterface c -> otherInterface(c.advert());
      case SplitBrainCause.DroppedByKernel c -> droppedByKernel(c);
      case SplitBrainCause.IgnoresOurAdverts c ->
          alsoMaster(
              c.sender(),
              "it does not receive our adverts, or drops them" + macFilter(),
              arrivalCheckCommand(c.sender()),
              statusAdvice(c.sender()));
      case SplitBrainCause.SameAddress c -> sameAddress(c.claim(), Addresses.text(c.address()));
      case SplitBrainCause.Reported c -> reported(c.peer());
      case SplitBrainCause.Silent c -> silent(c.claim());
    };
  }

  private SymptomExplanation alsoMaster(
      InetAddress who, String likely, String proof, String remedy) {
    return alsoMaster(who, likely, proof, Advice.plain(remedy));
  }

  private SymptomExplanation alsoMaster(
      InetAddress who, String likely, String proof, Advice remedy) {
    String fact = Addresses.text(who) + " is MASTER, too";
    return new SymptomExplanation(SymptomKind.ADDRESS_TAKEN, vip, fact, likely, proof, remedy, "");
  }

  private SymptomExplanation explain(String fact, String likely, String proof, String remedy) {
    return new SymptomExplanation(SymptomKind.ADDRESS_TAKEN, vip, fact, likely, proof, remedy);
  }

  private SymptomExplanation notSent(SplitBrainCause.NotSent c) {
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
            "its own firewall drops them: " + locations(c.by()),
            c.by().getFirst().proof(),
            DroppingChain.permanentRemedy(c.by()));
  }

  private SymptomExplanation droppedByKernel(SplitBrainCause.DroppedByKernel c) {
    InetAddress sender = c.advert().sender();
    String device = c.advert().device();
    String arrive = "its adverts arrive on " + device + ", and ";
    if (!c.by().isEmpty()) {
      return alsoMaster(
          sender,
          arrive + "this machine's firewall drops them: " + locations(c.by()),
          c.by().getFirst().proof(),
          DroppingChain.permanentRemedy(c.by()));
    }
    return c.strict()
        ? alsoMaster(
            sender,
            arrive
                + "the kernel drops them, because its route to "
                + Addresses.text(sender)
                + " leads elsewhere (rp_filter)",
            "ip route get " + Addresses.text(sender) + "  (must say: dev " + device + ")",
            // A sender of multicast is on the link; another one may be behind a router.
            c.advert().destination() == null
                ? PersistentFixCommands.network(
                    "ip route add " + Addresses.text(sender) + " dev " + device)
                : PersistentFixCommands.sysctl(Sysctl.dotted("ipv4", device, "rp_filter") + "=2"))
        : alsoMaster(
            sender,
            arrive + "do not reach sluice, so a firewall on this machine drops them",
            "nft list ruleset",
            "allow incoming "
                + protocol()
                + " from "
                + Addresses.text(sender)
                + ", also in the saved firewall rules");
  }

  private SymptomExplanation otherKind(CapturedAdvert advert) {
    InetAddress sender = advert.sender();
    String who = Addresses.text(sender);
    InetAddress source = instance.source();
    String localAddress = source == null ? "this machine" : Addresses.text(source);
    return instance.adverts().unicast()
        ? alsoMaster(
            sender,
            "it sends multicast adverts, but "
                + instance.name()
                + " only accepts unicast (unicast_peer)",
            tcpdumpCommand(advert),
            on(sender)
                + "write "
                + localAddress
                + " into unicast_peer of the vrrp_instance, and reload")
        : alsoMaster(
            sender,
            "it sends unicast adverts (unicast_peer), but "
                + instance.name()
                + " only accepts multicast",
            tcpdumpCommand(advert),
            Advice.of(
                "write %s into unicast_peer of vrrp_instance %s here, then: {sluice reload}",
                who, instance.name()));
  }

  private SymptomExplanation otherInterface(CapturedAdvert advert) {
    String configured = "interface " + instance.interfaceName();
    boolean named =
        instance.addresses().stream().noneMatch(a -> a.device().equals(instance.interfaceName()));
    return alsoMaster(
        advert.sender(),
        "its adverts arrive on "
            + advert.device()
            + ", and "
            + instance.name()
            + " listens only on "
            + instance.interfaceName(),
        tcpdumpCommand(advert),
        instance.adverts().unicast()
            ? Advice.of(
                "remove '%s' from vrrp_instance %s%s, then: {sluice reload}",
                configured,
                instance.name(),
                named ? "" : ", write 'dev " + instance.interfaceName() + "' after its addresses")
            : Advice.plain(
                "in both files, set 'interface' to the link that the two machines share; here that may be "
                    + advert.device()));
  }

  private SymptomExplanation reported(String peer) {
    String device = instance.interfaceName().isEmpty() ? "any" : instance.interfaceName();
    String link = instance.interfaceName().isEmpty() ? "" : " on " + device;
    return explain(
        peer + " is MASTER, too, as it reports through connection sync",
        "the directors do not receive each other's adverts"
            + link
            + ": a switch port has lost its VLAN, or a firewall or the network drops them"
            + macFilter(),
        "on both directors: " + tcpdumpCommand(device) + "  (must show the adverts of both)",
        "check that the directors reach each other"
            + link
            + ", and repair the switch port or VLAN if they do not; otherwise allow "
            + protocol()
            + " between them"
            + (instance.adverts().unicast()
                ? ""
                : ", or list the other director's address in unicast_peer, in both files"));
  }

  private SymptomExplanation silent(Symptom.AddressTaken claim) {
    InetAddress host = claim.host();
    return explain(
        (host == null ? "another machine (" + claim.mac() + ")" : Addresses.text(host))
            + " has "
            + Addresses.text(claim.vip())
            + ", too, but no adverts arrive from that machine",
        "it is MASTER as well, and its firewall or the network between drops the adverts; or its daemon has died and left the address behind; or somebody added the address manually"
            + macFilter(),
        arrivalCheckCommand(host),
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

  private SymptomExplanation sameAddress(Symptom.AddressTaken claim, String localAddress) {
    return explain(
        "another machine ("
            + claim.mac()
            + ") has "
            + Addresses.text(claim.vip())
            + ", and also this director's own address "
            + localAddress,
        "one machine is a clone of the other. With the same address, neither accepts the other's adverts",
        "arping -D -c 2 -I " + claim.device() + " " + localAddress + "  (must get no reply)",
        "stop sluice on the clone, give that machine its own IP address and host name, also in the saved configuration, and start sluice again");
  }

  /**
   * Returns a hint about hypervisors, which may filter adverts from a virtual MAC address. The hint
   * is empty if the instance has no virtual MAC.
   */
  private String macFilter() {
    return virtualMac
        ? ". With use_vmac, a hypervisor's MAC address filter also drops adverts, unless it allows the virtual MAC address"
        : "";
  }

  private String arrivalCheckCommand(@Nullable InetAddress host) {
    return where(host) + tcpdumpCommand("any") + "  (shows whether our adverts arrive)";
  }

  private static String statusAdvice(@Nullable InetAddress host) {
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

  private String tcpdumpCommand(CapturedAdvert advert) {
    return tcpdumpCommand(advert.device());
  }

  private String tcpdumpCommand(String device) {
    return "tcpdump -ni " + device + (ipv6() ? " ip6" : " ip") + " proto 112";
  }

  private static String on(InetAddress host) {
    return "on " + Addresses.text(host) + ": ";
  }

  private static String locations(List<DroppingChain> chains) {
    return chains.stream().map(DroppingChain::location).collect(Collectors.joining("; "));
  }
}
