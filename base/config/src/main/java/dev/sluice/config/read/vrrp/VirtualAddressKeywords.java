package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.InstanceGarpKeywords.GARP_EXTRA_IF;
import static dev.sluice.config.read.vrrp.InstanceGarpKeywords.VIP_LEASE;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.address.AddressLineParser;
import dev.sluice.config.read.address.RouteLineParser;
import dev.sluice.config.read.address.RoutingRuleParser;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Declares the keywords of {@code vrrp_instance} for the virtual addresses, routes and rules that a
 * master installs, and builds their model. Duplicate addresses and addresses of the wrong family
 * are reported during parsing.
 */
final class VirtualAddressKeywords {
  static final KeywordTable<VrrpInstanceBuilder> KEYWORDS = KeywordTable.part();

  static {
    KEYWORDS
        .lines(
            "virtual_ipaddress",
            "ADDRESS[/LENGTH] [options]",
            (b, args) -> parseAddressLine(b, args, false))
        .meaning(
            "The addresses that the MASTER holds and advertises. If one names another"
                + " device, that device's failure is a FAULT, unless it has no_track.");
    KEYWORDS
        .lines(
            "virtual_ipaddress_excluded",
            "ADDRESS[/LENGTH] [options]",
            (b, args) -> parseAddressLine(b, args, true))
        .meaning("Addresses the MASTER holds and does not advertise, of either family.");
  }

  static final Setting<Boolean> NO_VIRTUAL_IPADDRESS =
      KEYWORDS
          .flag("no_virtual_ipaddress")
          .since("2.4")
          .meaning("The instance intentionally has no address.");

  static final Setting<RouteSpec> VIRTUAL_ROUTES =
      KEYWORDS
          .list("virtual_routes", "ROUTE", args -> RouteLineParser.read(args, null))
          .meaning("Routes that exist while MASTER.");

  private static final Setting<RuleSpec> VIRTUAL_RULES =
      KEYWORDS
          .list("virtual_rules", "RULE", args -> RoutingRuleParser.read(args, null))
          .meaning("Routing rules that exist while MASTER.");

  static final Setting<Boolean> PROMOTE_SECONDARIES =
      KEYWORDS
          .flag("promote_secondaries")
          .meaning(
              "Set the interface's sysctl, so that a secondary address is promoted when the"
                  + " primary is removed.");

  private VirtualAddressKeywords() {}

  /** Builds the model from the parsed values and the arguments, which the caller has corrected. */
  static VrrpInstance.Held build(
      VrrpInstanceBuilder b,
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
        InstanceGarpKeywords.build(b),
        b.get(GARP_EXTRA_IF).seconds());
  }

  private static void parseAddressLine(
      VrrpInstanceBuilder b, LineArguments args, boolean excluded) {
    AddressLineParser.Parsed parsed = AddressLineParser.read(args, null);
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
    // A link-local address may appear once per device, and any other address only once.
    String device = address.address().isLinkLocalAddress() ? " " + address.device() : "";
    if (!b.seenAddresses.add(Addresses.text(address.address()) + device)) {
      reportDuplicate(b, args, parsed, excluded);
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
      b.addressesWithErrors.add(address);
      return;
    }
    (excluded ? b.excluded : b.addresses).add(address);
  }

  private static void reportDuplicate(
      VrrpInstanceBuilder b,
      LineArguments args,
      AddressLineParser.Parsed parsed,
      boolean excluded) {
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
