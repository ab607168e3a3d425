package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalLvsKeywords.LVS_SYNC_DAEMON;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.global.GlobalLvsKeywords;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Warns about settings of VRRP instances and of the IPVS sync daemon that are valid but probably
 * wrong, such as one address in two instances. keepalived gives none of these warnings. Each says
 * what will happen and why, and none changes whether the file is accepted.
 */
final class VrrpInstanceLint {
  private final ConfigurationBuilder config;
  private final Configuration configuration;
  private final DiagnosticCollector diagnostics;

  VrrpInstanceLint(ConfigurationBuilder config, Configuration configuration, ParseContext context) {
    this.config = config;
    this.configuration = configuration;
    this.diagnostics = context.diagnostics();
  }

  void run() {
    Map<String, String> holders = new HashMap<>();
    for (VrrpInstance instance : configuration.vrrpInstances()) {
      VrrpInstanceBuilder builder = config.instances.get(instance.name());
      if (builder != null) {
        checkStrictMode(instance, builder);
        checkSharedAddresses(instance, builder, holders);
        checkSourceAddress(instance, builder);
        checkTrackQuorum(instance, builder);
      }
    }
    checkSyncDaemon();
  }

  private void checkTrackQuorum(VrrpInstance instance, VrrpInstanceBuilder builder) {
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

  private void checkSyncDaemon() {
    GlobalLvsKeywords.SyncLine line = config.global.find(LVS_SYNC_DAEMON);
    ConfigToken instance = line == null ? null : line.instance();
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
      warnIfUnauthenticated(
          config.global.lineAt(LVS_SYNC_DAEMON), daemon.interfaceName(), daemon.group());
      return;
    }
    for (VrrpInstance vrrpInstance : configuration.vrrpInstances()) {
      VrrpInstanceBuilder builder = config.instances.get(vrrpInstance.name());
      String device = vrrpInstance.link().syncDaemonInterface();
      if (device != null && builder != null) {
        warnIfUnauthenticated(builder.at, device, null);
        // There is only one sync daemon, so the first instance that names an interface decides.
        return;
      }
    }
  }

  /**
   * Warns if no VRRP instance uses the sync daemon's interface. IPVS's sync protocol has no
   * authentication, so only VRRP can identify the other director.
   */
  private void warnIfUnauthenticated(
      @Nullable TextSpan at, String device, @Nullable InetAddress group) {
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

  private void checkStrictMode(VrrpInstance instance, VrrpInstanceBuilder builder) {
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

  private void checkSharedAddresses(
      VrrpInstance instance, VrrpInstanceBuilder builder, Map<String, String> holders) {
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

  private void checkSourceAddress(VrrpInstance instance, VrrpInstanceBuilder builder) {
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
