package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Warns about unicast VRRP instances whose settings for the other routers result in two masters or
 * in none.
 */
final class UnicastPeerLint {
  private final ParseContext context;
  private final DiagnosticCollector diagnostics;
  private final List<BfdInstance> sessions;

  private UnicastPeerLint(ParseContext context, List<BfdInstance> sessions) {
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.sessions = sessions;
  }

  static void run(
      List<VrrpInstance> instances,
      List<BfdInstance> sessions,
      ConfigurationBuilder config,
      ParseContext context) {
    UnicastPeerLint lint = new UnicastPeerLint(context, sessions);
    for (VrrpInstance instance : instances) {
      VrrpInstanceBuilder builder = config.instances.get(instance.name());
      if (builder != null && instance.unicast()) {
        lint.checkPeerIsSelf(instance, builder);
        lint.checkSourceOnLoopback(instance, builder);
        lint.checkUnweightedBfdToPeer(instance, builder);
      }
    }
  }

  /**
   * Warns about a peer with this host's own address, as happens when the other host's file is
   * copied unchanged.
   */
  private void checkPeerIsSelf(VrrpInstance instance, VrrpInstanceBuilder builder) {
    String device = instance.interfaceName();
    List<InetAddress> own =
        device == null ? List.of() : context.environment().ipv4Addresses(device);
    for (UnicastPeer peer : instance.transport().unicastPeers()) {
      // A link-local peer is valid only with an interface, which identifies the link.
      if (device == null) {
        LinkLocalLint.lint(diagnostics, builder.unicastAt, "unicast_peer", peer.address());
      }
      if (own.contains(peer.address())
          || peer.address().equals(instance.transport().unicastSource())) {
        diagnostics.lint(
            builder.at,
            "own-peer",
            "unicast_peer " + Addresses.text(peer.address()) + " is this machine's own address",
            "a router that is not listed receives no adverts, and also becomes MASTER",
            "on each machine, list only the other machines' addresses");
      }
    }
  }

  /**
   * Warns about a source address on lo. Adverts to it may arrive on any interface, but the instance
   * listens on only one.
   */
  private void checkSourceOnLoopback(VrrpInstance instance, VrrpInstanceBuilder builder) {
    String device = instance.interfaceName();
    InetAddress source = instance.transport().unicastSource();
    if (device != null
        && source != null
        && !device.equals("lo")
        && !context.environment().ipv4Addresses(device).contains(source)
        && context.environment().ipv4Addresses("lo").contains(source)) {
      diagnostics.lint(
          builder.at,
          "source-on-lo",
          "unicast_src_ip "
              + Addresses.text(source)
              + " is on lo, and with 'interface "
              + device
              + "' only adverts that arrive on that interface are received",
          "if the adverts arrive on another interface, both routers become MASTER",
          "leave 'interface' out, and write 'dev' after the virtual addresses");
    }
  }

  /**
   * Warns about an unweighted BFD session with the other router. If that router fails, this one
   * enters FAULT instead of taking over.
   */
  private void checkUnweightedBfdToPeer(VrrpInstance instance, VrrpInstanceBuilder builder) {
    Set<InetAddress> peers =
        instance.transport().unicastPeers().stream()
            .map(UnicastPeer::address)
            .collect(Collectors.toSet());
    instance.tracking().bfds().stream()
        .filter(tracked -> tracked.weight() == 0 && !tracked.fused())
        .flatMap(tracked -> sessions.stream().filter(s -> s.name().equals(tracked.name())))
        .filter(session -> peers.contains(session.transport().neighbour()))
        .forEach(session ->
            diagnostics.lint(
                builder.at,
                "peer-is-fault",
                "bfd_instance " + session.name() + " monitors the other router of this instance",
                "when the other router fails, this router goes into FAULT, so no router holds the VIPs",
                "write '@sluice "
                    + session.name()
                    + " fused' in track_bfd; for keepalived, give the entry a weight instead"));
  }
}
