package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.GarpKeywords.GARP_EXTRA_IF;
import static dev.sluice.config.read.vrrp.GarpKeywords.VIP_LEASE;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.address.AddressLine;
import dev.sluice.config.read.address.RouteLine;
import dev.sluice.config.read.address.RuleLine;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The keywords of {@code vrrp_instance} for what a MASTER holds: addresses, routes, rules. */
final class AddressKeywords {
  static final Block<InstanceBuilder> ROWS = Block.part();

  static {
    ROWS.lines(
            "virtual_ipaddress", "ADDRESS[/LENGTH] [options]", (b, args) -> address(b, args, false))
        .meaning(
            "The addresses that the MASTER holds and advertises. If one names another"
                + " device, that device's failure is a FAULT, unless it has no_track.");
    ROWS.lines(
            "virtual_ipaddress_excluded",
            "ADDRESS[/LENGTH] [options]",
            (b, args) -> address(b, args, true))
        .meaning("Addresses the MASTER holds and does not advertise, of either family.");
  }

  static final Setting<Boolean> NO_VIRTUAL_IPADDRESS =
      ROWS.flag("no_virtual_ipaddress")
          .since("2.4")
          .meaning("The instance intentionally has no address.");

  private static final Setting<RouteSpec> VIRTUAL_ROUTES =
      ROWS.list("virtual_routes", "ROUTE", args -> RouteLine.read(args, null))
          .meaning("Routes that exist while MASTER.");

  private static final Setting<RuleSpec> VIRTUAL_RULES =
      ROWS.list("virtual_rules", "RULE", args -> RuleLine.read(args, null))
          .meaning("Routing rules that exist while MASTER.");

  static final Setting<Boolean> PROMOTE_SECONDARIES =
      ROWS.flag("promote_secondaries")
          .meaning(
              "Set the interface's sysctl, so that a secondary address is promoted when the"
                  + " primary is removed.");

  private AddressKeywords() {}

  /** With the values that were corrected. */
  static VrrpInstance.Held build(
      InstanceBuilder b,
      List<VirtualAddress> addresses,
      List<VirtualAddress> excluded,
      boolean accept) {
    return new VrrpInstance.Held(
        addresses,
        excluded,
        b.repeated,
        b.all(VIRTUAL_ROUTES),
        b.all(VIRTUAL_RULES),
        accept,
        b.get(VIP_LEASE),
        GarpKeywords.build(b),
        b.get(GARP_EXTRA_IF).seconds());
  }

  private static void address(InstanceBuilder b, Args args, boolean excluded) {
    AddressLine.Parsed parsed = AddressLine.read(args, null);
    if (parsed == null) {
      return;
    }

    VirtualAddress address = parsed.address();
    boolean v4 = address.address() instanceof Inet4Address;
    if (!excluded
        && !b.addresses.isEmpty()
        && v4 != b.addresses.get(0).address() instanceof Inet4Address) {
      args.diagnostics()
          .error(
              parsed.word().at(),
              "address-family",
              parsed.word().text() + " has a different address family from the first address",
              "it is ignored",
              "put it into virtual_ipaddress_excluded, or into an instance of its own");
      return;
    }
    // The same link-local address may live on several devices; any other address only once.
    String device = address.address().isLinkLocalAddress() ? " " + address.device() : "";
    if (!b.seenAddresses.add(Addresses.text(address.address()) + device)) {
      repeated(b, args, parsed, excluded);
      return;
    }
    if (!excluded && parsed.disputed()) {
      args.diagnostics()
          .info(
              parsed.word().at(),
              "not-advertised",
              "keepalived leaves " + parsed.word().text() + " out for that",
              "it is held, but not in adverts, which a keepalived would refuse",
              "");
      b.disputed.add(address);
      return;
    }
    (excluded ? b.excluded : b.addresses).add(address);
  }

  private static void repeated(
      InstanceBuilder b, Args args, AddressLine.Parsed parsed, boolean excluded) {
    VirtualAddress again = parsed.address();
    String what = parsed.word().text() + " is given twice";
    if (Stream.concat(b.addresses.stream(), b.excluded.stream())
        .anyMatch(a ->
            a.address().equals(again.address()) && Objects.equals(a.device(), again.device()))) {
      args.diagnostics().info(parsed.word().at(), "duplicate-address", what, "it is held once", "");
    } else {
      args.diagnostics()
          .error(
              parsed.word().at(),
              "duplicate-address",
              what,
              "it is held on the first device only; keepalived would hold it on both",
              "");
    }
    if (!excluded) {
      b.repeated.add(again.address());
    }
  }
}
