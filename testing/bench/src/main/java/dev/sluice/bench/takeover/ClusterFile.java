package dev.sluice.bench.takeover;

import dev.sluice.bench.takeover.Features.Limit;
import dev.sluice.bench.takeover.Features.Scheduler;
import dev.sluice.bench.takeover.Features.ServiceKind;
import dev.sluice.bench.takeover.Features.SynProxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Generates the configuration file that both directors share in the pairwise test. Each {@link
 * Service} becomes a {@code virtual_server} with the keywords for its {@link Features}. Everything
 * else keeps the defaults of a {@code cluster} block.
 */
final class ClusterFile {
  /** Well above the clients' usual rates, so that a limit may delay a burst but never fail it. */
  private static final int MAX_NEW_CONNECTIONS = 500;

  private static final int MAX_SERVER_CONNECTIONS = 100_000;

  private ClusterFile() {}

  /** The file in which the first server of each service has this weight. */
  static String text(Family directors, List<Service> services, Path key, int weight) {
    var text = new StringBuilder(Configurations.cluster(directors.front, key));
    for (Family family : Family.values()) {
      // No server has the address .9, so full NAT always finds a local address that moves.
      List<String> vips =
          Stream.concat(
                  Stream.of(family.vip(), family.front + 9),
                  services.stream()
                      .filter(service -> service.features().family() == family)
                      .map(Service::vip))
              .distinct()
              .toList();
      text.append(Configurations.instance(family, "", vips, false));
    }
    services.forEach(service -> text.append(virtualServer(service, weight)));
    return text.toString();
  }

  /** The name of the first or second server of all services. */
  static String serverName(int number) {
    return "server" + number;
  }

  private static String virtualServer(Service service, int weight) {
    Features features = service.features();
    List<String> lines = new ArrayList<>();
    lines.add("name " + service.name());
    lines.add("lb_kind " + features.method().keyword);
    lines.add("lb_algo " + keyword(features.scheduler()));
    if (features.scheduler() == Scheduler.SH || features.scheduler() == Scheduler.MH) {
      lines.add(keyword(features.scheduler()) + "-fallback");
    }
    if (service.isPersistent()) {
      lines.add("persistence_timeout 600");
    }
    if (features.synProxy() == SynProxy.SYN_PROXY) {
      lines.add("syn_proxy on");
    }
    if (service.proxyVersion() > 0) {
      lines.add("proxy_protocol v" + service.proxyVersion());
    }
    switch (features.limit()) {
      case SERVICE_RATE_LIMIT -> lines.add("max_new_connections " + MAX_NEW_CONNECTIONS);
      case CLIENT_RATE_LIMIT -> lines.add("max_new_connections_per_client " + MAX_NEW_CONNECTIONS);
      case NO_LIMIT, SERVER_THRESHOLD -> {}
    }
    String head = service.vip() + " " + configuredPort(service);
    if (features.kind() != ServiceKind.FIREWALL_MARK) {
      lines.add("protocol " + features.protocol());
    } else {
      head = "fwmark " + service.number();
      for (int port : service.ports()) {
        lines.add(
            "match destination %s protocol %s port %d"
                .formatted(service.vip(), keyword(features.protocol()), port));
      }
    }
    lines.add(realServer(service, 1, weight));
    lines.add(realServer(service, 2, 1));
    return block("virtual_server " + head, lines);
  }

  private static String realServer(Service service, int number, int weight) {
    List<String> lines = new ArrayList<>(List.of("name " + serverName(number), "weight " + weight));
    if (service.features().limit() == Limit.SERVER_THRESHOLD) {
      lines.add("uthreshold " + MAX_SERVER_CONNECTIONS);
    }
    int port = configuredPort(service);
    if (port == 0) {
      // Without a port there is no automatic check.
      lines.add(
          block("TCP_CHECK", List.of("connect_port " + service.ports().getFirst(), "half_open")));
    }
    return block("real_server " + service.server(number) + " " + port, lines);
  }

  private static int configuredPort(Service service) {
    return switch (service.features().kind()) {
      case ONE_PORT, FTP -> service.entryPorts().getFirst();
      case ALL_PORTS, FIREWALL_MARK -> 0;
    };
  }

  private static String block(String head, List<String> lines) {
    String body = String.join("\n", lines.stream().map(String::strip).toList());
    return head + " {\n" + body.indent(2) + "}\n";
  }

  private static String keyword(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
