package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.DiagnosticCollector;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Reports full NAT in front of FTP, SSH, SMTP or DNS servers, which trust or limit their clients by
 * source address. With full NAT, they see all clients at the director's address. See
 * docs/how-to/full-nat.md#servers-see-all-clients-as-one-machine.
 */
final class HiddenClientAddressLint {
  private enum Application {
    FTP(
        "vsftpd by default accepts only 50 sessions from one address",
        "set max_per_ip=0 in vsftpd.conf"),
    SSH(
        "with OpenSSH 9.8 or later, a few failed logins of one client lock out all clients",
        "add that address to PerSourcePenaltyExemptList in sshd_config"),
    SMTP(
        "a mail server that relays for its own network becomes an open relay, and its limits per"
            + " client apply to all clients together",
        "in Postfix, exclude that address from mynetworks and raise"
            + " smtpd_client_connection_count_limit"),
    DNS(
        "a name server that allows recursion for its own network, as BIND does by default, becomes"
            + " an open resolver",
        "on an authoritative BIND, set allow-recursion { none; }; for a resolver, list the clients' networks in allow lines of the virtual_server");

    private final String consequence;
    private final String serverSetting;

    Application(String consequence, String serverSetting) {
      this.consequence = consequence;
      this.serverSetting = serverSetting;
    }

    private boolean usesPort(int port) {
      return switch (this) {
        case FTP -> port == 21 || port == 990;
        case SSH -> port == 22;
        case SMTP -> port == 25 || port == 465 || port == 587;
        case DNS -> port == 53 || port == 853;
      };
    }

    /**
     * Returns whether a real server appears to run this application. Both the service's and the
     * server's port are considered, because full NAT can change the port.
     */
    boolean isServedBy(VirtualServer service, RealServer real) {
      return (this == DNS || service.protocol() != Protocol.UDP)
          && (usesPort(service.port()) || usesPort(real.port()));
    }

    /**
     * Returns whether the warning is unnecessary. A DNS resolver is not open if the director admits
     * only the listed networks.
     */
    boolean isSafeIn(VirtualServer service) {
      return this == DNS && !service.limits().allow().isEmpty();
    }
  }

  private HiddenClientAddressLint() {}

  /** Reports each application once, at its first service. */
  static void run(List<VirtualServerBuilder> services, DiagnosticCollector diagnostics) {
    Map<Application, List<VirtualServerBuilder>> affected = new EnumMap<>(Application.class);
    for (VirtualServerBuilder b : services) {
      VirtualServer service = b.cached != null ? b.cached.server() : b.server;
      if (service == null) {
        continue;
      }
      List<RealServer> servers =
          service.serversAndTemplates().stream()
              .filter(HiddenClientAddressLint::seesOneAddress)
              .toList();
      for (Application application : Application.values()) {
        if (!application.isSafeIn(service)
            && servers.stream().anyMatch(real -> application.isServedBy(service, real))) {
          affected.computeIfAbsent(application, _ -> new ArrayList<>()).add(b);
        }
      }
    }
    affected.forEach((application, found) -> report(application, found, diagnostics));
  }

  private static boolean seesOneAddress(RealServer real) {
    return real.forwarding().method() == ForwardingMethod.FULLNAT
        && real.forwarding().fullNat().tells() == ClientAddress.HIDDEN;
  }

  private static void report(
      Application application,
      List<VirtualServerBuilder> services,
      DiagnosticCollector diagnostics) {
    VirtualServerBuilder first = services.getFirst();
    String others = services.size() == 1 ? "" : " (and " + (services.size() - 1) + " more)";
    diagnostics.info(
        first.at,
        "clients-share-address",
        "with full NAT, the %s servers of virtual_server %s%s see all clients at one address, the director's local address"
            .formatted(application, first.label(), others),
        application.consequence,
        application.serverSetting + "; or use DR, NAT or TUN, which keep the client's address");
  }
}
