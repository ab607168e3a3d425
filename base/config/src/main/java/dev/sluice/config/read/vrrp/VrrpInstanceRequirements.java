package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.UNICAST_FAULT_NO_PEER;
import static dev.sluice.config.read.vrrp.AdvertTransportKeywords.UNICAST_SRC_IP;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.INTERFACE;
import static dev.sluice.config.read.vrrp.VirtualAddressKeywords.NO_VIRTUAL_IPADDRESS;

import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.DiagnosticCollector;

/**
 * Checks that a VRRP instance has the settings without which keepalived refuses to run it, such as
 * an interface and a virtual address. {@link VrrpInstanceResolver} drops an instance that fails the
 * check.
 */
final class VrrpInstanceRequirements {
  private final ParseContext context;
  private final DiagnosticCollector diagnostics;

  VrrpInstanceRequirements(ParseContext context) {
    this.context = context;
    this.diagnostics = context.diagnostics();
  }

  /** Returns whether the instance can run, and reports any setting that it lacks. */
  boolean validate(VrrpInstanceBuilder b, boolean strict, boolean ipv6, int version) {
    if (b.has(BasicInstanceKeywords.VRF)
        && !b.has(INTERFACE)
        && (b.peers.isEmpty() || !b.has(UNICAST_SRC_IP))) {
      diagnostics.refused(
          b.lineAt(BasicInstanceKeywords.VRF),
          "no-interface",
          "vrf needs unicast_src_ip and unicast_peer",
          "the daemon does not start",
          "add them, or replace vrf with 'interface NAME', a member of the VRF");
      return false;
    }
    if (!b.has(INTERFACE) && !b.has(UNICAST_SRC_IP)) {
      diagnostics.refused(
          b.at,
          "no-interface",
          "instance " + b.name + context.hasNo(b, "interface"),
          "the daemon does not start",
          b.peers.isEmpty() ? "interface NAME" : "interface NAME, or unicast_src_ip ADDRESS");
      return false;
    }
    if (!b.has(INTERFACE) && b.peers.isEmpty()) {
      diagnostics.refused(
          b.at,
          "no-interface",
          "instance " + b.name + context.hasNo(b, "interface") + ", and multicast needs one",
          "the daemon does not start",
          "interface NAME");
      return false;
    }
    if (!b.has(INTERFACE)
        && ipv6
        && b.has(UNICAST_SRC_IP)
        && b.get(UNICAST_SRC_IP).isLinkLocalAddress()) {
      diagnostics.refused(
          b.at,
          "no-interface",
          "a link-local source address needs an interface",
          "the daemon does not start",
          "interface NAME");
      return false;
    }
    if (strict && !b.peers.isEmpty() && b.has(INTERFACE)) {
      diagnostics.refused(
          b.unicastAt,
          "strict",
          "strict mode has no unicast",
          "the daemon does not start",
          "remove vrrp_strict, or write strict_mode off in the instance");
      return false;
    }
    if (b.unicastAt != null && b.peers.isEmpty() && !b.get(UNICAST_FAULT_NO_PEER)) {
      diagnostics.warning(
          b.unicastAt,
          "unicast-without-peer",
          "a unicast keyword, and no unicast_peer",
          "multicast is used",
          "add unicast_peer { ADDRESS … }");
    }
    if (b.addresses.isEmpty() && !b.get(NO_VIRTUAL_IPADDRESS)) {
      boolean needed = version == 3 || strict;
      diagnostics.add(
          needed
              ? dev.sluice.config.Diagnostic.Severity.FATAL
              : dev.sluice.config.Diagnostic.Severity.WARNING,
          needed ? DiagnosticCollector.Effect.REFUSED : DiagnosticCollector.Effect.ERROR,
          "no-address",
          b.at,
          "instance " + b.name + context.hasNo(b, "virtual_ipaddress"),
          needed ? "the daemon does not start" : "the instance runs without a virtual address",
          "virtual_ipaddress { ADDRESS/LENGTH }");
      return !needed;
    }
    return true;
  }
}
