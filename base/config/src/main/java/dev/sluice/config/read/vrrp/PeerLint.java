package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.address.LinkLocalLint;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Instances whose lines about the other routers leave two masters, or none. */
final class PeerLint {
  private final Context context;
  private final Diagnostics diagnostics;
  private final List<BfdInstance> sessions;

  private PeerLint(Context context, List<BfdInstance> sessions) {
    this.context = context;
    this.diagnostics = context.diagnostics();
    this.sessions = sessions;
  }

  static void judge(
      List<VrrpInstance> instances,
      List<BfdInstance> sessions,
      ConfigurationBuilder config,
      Context context) {
    PeerLint lint = new PeerLint(context, sessions);
    for (VrrpInstance instance : instances) {
      InstanceBuilder builder = config.instances.get(instance.name());
      if (builder != null && instance.unicast()) {
        lint.self(instance, builder);
        lint.source(instance, builder);
        lint.faultOfTheOther(instance, builder);
      }
    }
  }

  /** The file of the other machine, copied as it is. */
  private void self(VrrpInstance instance, InstanceBuilder builder) {
    String device = instance.interfaceName();
    List<InetAddress> own =
        device == null ? List.of() : context.environment().ipv4Addresses(device);
    for (UnicastPeer peer : instance.transport().unicastPeers()) {
      if (device == null) { // with one, adverts leave there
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

  /** An address on lo is reached by every interface, and one alone is listened to. */
  private void source(VrrpInstance instance, InstanceBuilder builder) {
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

  /** Without a weight, a session that is down is our own FAULT. */
  private void faultOfTheOther(VrrpInstance instance, InstanceBuilder builder) {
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
