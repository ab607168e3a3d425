package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalLvsKeywords.LVS_SYNC_DAEMON;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.global.GlobalLvsKeywords;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Warnings about VRRP instances and the sync daemon that follows one that are legal and probably
 * wrong; keepalived does not give them. Each says what will happen and why; none changes the
 * verdict.
 */
final class InstanceLint {
  private final ConfigurationBuilder config;
  private final Configuration configuration;
  private final Diagnostics diagnostics;

  InstanceLint(ConfigurationBuilder config, Configuration configuration, Context context) {
    this.config = config;
    this.configuration = configuration;
    this.diagnostics = context.diagnostics();
  }

  void run() {
    Map<String, String> holders = new HashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      InstanceBuilder builder = config.instances.get(instance.name());
      if (builder != null) {
        strict(instance, builder);
        holders(instance, builder, holders);
        ownAddress(instance, builder);
        trackQuorum(instance, builder);
      }
    }
    syncDaemon();
  }

  private void trackQuorum(VrrpInstance instance, InstanceBuilder builder) {
    boolean owner = instance.election().priority() == 255;
    if (instance.election().trackQuorum() && (owner || configuration.connectionSync() == null)) {
      diagnostics.lint(
          builder.at,
          "track-quorum",
          "track_quorum of " + instance.name() + " has no effect",
          owner
              ? "the address owner is always MASTER"
              : "a master does not learn whether its backup has the quorum",
          owner ? "use a priority below 255" : "add a connection_sync block on all directors");
    } else if (instance.election().trackQuorum()
        && instance.held().addresses().isEmpty()
        && instance.held().excludedAddresses().isEmpty()) {
      diagnostics.lint(
          builder.at,
          "track-quorum",
          "track_quorum of " + instance.name() + " has no effect",
          "track_quorum follows the services on the instance's virtual addresses, but the instance has no virtual address",
          "remove the line, or add the services' addresses to the instance");
    }
  }

  private void syncDaemon() {
    GlobalLvsKeywords.SyncLine line = config.global.find(LVS_SYNC_DAEMON);
    Word instance = line == null ? null : line.instance();
    if (instance != null && !config.instances.containsKey(instance.text())) {
      diagnostics.lint(
          instance.at(),
          "unknown-instance",
          "lvs_sync_daemon follows vrrp_instance " + instance.text() + ", which does not exist",
          "connections are not synchronised",
          "name a vrrp_instance that this file defines");
    }
    GlobalDefs.SyncDaemon daemon = configuration.global().lvs().syncDaemon();
    if (daemon != null) {
      trust(config.global.lineAt(LVS_SYNC_DAEMON), daemon.interfaceName(), daemon.group());
      return;
    }
    for (VrrpInstance each : configuration.vrrpInstances()) {
      InstanceBuilder builder = config.instances.get(each.name());
      String device = each.link().syncDaemonInterface();
      if (device != null && builder != null) {
        trust(builder.at, device, null);
        return; // there is one daemon
      }
    }
  }

  /** IPVS's protocol has no password: whom to believe is known from VRRP alone. */
  private void trust(@Nullable TextSpan at, String device, @Nullable InetAddress group) {
    boolean ipv6 = group instanceof Inet6Address;
    boolean known =
        configuration.vrrpInstances().stream()
            .anyMatch(i -> device.equals(i.interfaceName()) && i.transport().ipv6() == ipv6);
    if (!known) {
      diagnostics.lint(
          at,
          "unauthenticated",
          "lvs_sync_daemon accepts sync datagrams from any machine on " + device,
          "no vrrp_instance uses "
              + (ipv6 ? "IPv6" : "IPv4")
              + " on that interface, so the other director cannot be identified, and anybody can fill the connection table",
          "use the interface of a vrrp_instance, or let a firewall pass lvs_sync_daemon's UDP port"
              + " only from the other director");
    }
  }

  private void strict(VrrpInstance instance, InstanceBuilder builder) {
    if (instance.election().strict()
        && !instance.held().accept()
        && instance.election().priority() != 255) {
      diagnostics.lint(
          builder.at,
          "strict-drops",
          "in strict mode, all packets to the addresses of "
              + instance.name()
              + " are dropped, even ping",
          "services on these addresses cannot be reached",
          instance.adverts().version() == 3
              ? "add accept to the instance, or remove vrrp_strict"
              : "remove vrrp_strict");
    }
  }

  private void holders(
      VrrpInstance instance, InstanceBuilder builder, Map<String, String> holders) {
    Set<String> own = new HashSet<>();
    for (VirtualAddress address : instance.held().addresses()) {
      own.add(key(instance, address));
    }
    for (VirtualAddress address : instance.held().excludedAddresses()) {
      own.add(key(instance, address));
    }
    for (String key : own) {
      String other = holders.putIfAbsent(key, instance.name());
      if (other != null) {
        diagnostics.lint(
            builder.at,
            "shared-address",
            "instances " + other + " and " + instance.name() + " both hold " + key,
            "when one leaves MASTER it takes the address from the other",
            "give every address to one instance");
      }
    }
  }

  private static String key(VrrpInstance instance, VirtualAddress address) {
    String device = address.device() == null ? instance.interfaceName() : address.device();
    return Addresses.text(address.address()) + " on " + device;
  }

  private void ownAddress(VrrpInstance instance, InstanceBuilder builder) {
    InetAddress source =
        instance.unicast()
            ? instance.transport().unicastSource()
            : instance.transport().multicastSource();
    for (VirtualAddress address : instance.held().addresses()) {
      if (source != null && address.address().equals(source)) {
        diagnostics.lint(
            builder.at,
            "source-is-virtual",
            instance.name()
                + " sends from "
                + Addresses.text(source)
                + ", an address it holds only as MASTER",
            "the instance cannot send adverts without that address, not even to announce that it stops being MASTER",
            "send from an address that always stays on this machine");
      }
    }
  }
}
