package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Features.Persistence;
import dev.sluice.bench.takeover.Features.Placement;
import dev.sluice.bench.takeover.Features.Protocol;
import dev.sluice.bench.takeover.Features.ServiceKind;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A virtual server of the pairwise test, with one combination of {@link Features}. Its number
 * determines its ports, so no two services share a port on a server, except FTP's port 21.
 */
record Service(int number, Features features, String vip) implements Target {
  static final int FTP_PORT = 21;

  /**
   * Numbers the services and assigns their VIPs. A VIP is shared by services of different kinds,
   * with at most one service of each kind.
   */
  static List<Service> of(List<Features> combinations) {
    List<Service> services = new ArrayList<>();
    for (Features features : combinations) {
      Family family = features.family();
      long earlier =
          services.stream()
              .map(Service::features)
              .filter(other -> other.family() == family && other.kind() == features.kind())
              .count();
      String vip = earlier == 0 ? family.vip() : family.front + (100 + earlier);
      services.add(new Service(services.size() + 1, features, vip));
    }
    return services;
  }

  /** The ports that clients use; with FTP, those of the data connections. */
  List<Integer> ports() {
    int first =
        2 * number
            + switch (features.kind()) {
              case ONE_PORT -> 100;
              case FIREWALL_MARK -> 300;
              // From 1024 up, the FTP service of the same VIP would take them.
              case ALL_PORTS -> 500;
              case FTP -> 2000;
            };
    return features.kind() == ServiceKind.ONE_PORT ? List.of(first) : List.of(first, first + 1);
  }

  /** The ports at which a client begins. */
  List<Integer> entryPorts() {
    return isFtp() ? List.of(FTP_PORT) : ports();
  }

  List<Integer> allPorts() {
    return Stream.concat(entryPorts().stream(), ports().stream()).distinct().toList();
  }

  InetSocketAddress address(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(vip), port);
  }

  /** The address of its first or second server. */
  String server(int number) {
    Family family = features.family();
    String network = features.method().usesBackNetwork ? family.back : family.front;
    return network + ((isOnDirectors() ? 10 : 20) + number);
  }

  boolean isOnDirectors() {
    return features.placement() == Placement.SERVERS_ON_DIRECTORS;
  }

  boolean isFtp() {
    return features.kind() == ServiceKind.FTP;
  }

  /** The manual rules out one NAT server in an FTP service and an all-port service. */
  boolean hasAmbiguousRepliesWith(Service other) {
    return isFtp()
        && other.features.kind() == ServiceKind.ALL_PORTS
        && features.method() == Features.Method.NAT
        && other.features.method() == Features.Method.NAT;
  }

  boolean isUdp() {
    return features.protocol() == Protocol.UDP;
  }

  @Override
  public boolean showsClient() {
    return !features.method().isFullNat() || proxyVersion() > 0;
  }

  @Override
  public boolean isPersistent() {
    return features.persistence() == Persistence.PERSISTENT;
  }

  @Override
  public int proxyVersion() {
    return switch (features.proxyProtocol()) {
      case NO_PROXY_HEADER -> 0;
      case PROXY_V1 -> 1;
      case PROXY_V2 -> 2;
    };
  }

  /** Its name in the configuration. */
  String name() {
    return "service" + number;
  }

  @Override
  public String toString() {
    return name() + " (" + features + ")";
  }
}
