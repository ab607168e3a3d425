package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts the entries of {@code /proc/net/ip_vs_conn} to connections of sluice's data plane. That
 * file shows neither the firewall mark nor the forwarding method, so both come from the local
 * services. An instance is used by one thread.
 */
public final class KernelEntryConverter {
  private final List<MarkRule> rules;
  private final LocalServiceIndex services;
  private final IpvsSyncEntryConverter converter;

  /**
   * A line of the kernel's table.
   *
   * @param protocol {@code TCP}, {@code UDP} or {@code SCTP}; or {@code IP} for a template of a
   *     firewall-mark service, whose mark is in the first bytes of the virtual address
   */
  public record Entry(
      String protocol,
      InetSocketAddress client,
      InetSocketAddress virtual,
      RealKey server,
      String state,
      long expiresInSeconds,
      @Nullable String engine,
      @Nullable String callId) {}

  /** Creates a converter for these services, with the timeouts of those that have none. */
  public KernelEntryConverter(ServiceTable table, Timeouts timeouts) {
    rules = table.rules();
    services = new LocalServiceIndex(table, timeouts);
    converter = new IpvsSyncEntryConverter(services, _ -> {});
  }

  /**
   * Converts an entry. The result is empty if no service here has it, or if it is a connection that
   * has not been established or has ended.
   */
  public Optional<SyncedConnection> convert(Entry entry) {
    boolean template = entry.client.getPort() == 0 && entry.state.matches("NONE|ASSURED");
    int state = template ? (entry.state.equals("ASSURED") ? 1 : 0) : stateNumber(entry);
    if (state < 0 || !entry.protocol.matches(template ? "TCP|UDP|SCTP|IP" : "TCP|UDP|SCTP")) {
      return Optional.empty();
    }
    Service service = services.matching(toSyncEntry(entry, template, state, SyncEntry.DIRECT));
    if (service == null) {
      return Optional.empty();
    }
    // A server that is not in the table yet is taken to have the method of the service's others.
    ForwardingMethod method =
        service.reals().isEmpty() ? ForwardingMethod.DR : service.reals().getFirst().method();
    int flag =
        switch (method) {
          case NAT, FULLNAT -> SyncEntry.MASQUERADE;
          case TUN -> SyncEntry.TUNNEL;
          case DR -> SyncEntry.DIRECT;
        };
    // IPVS has no local port for a connection, so full NAT could not continue it.
    return Optional.ofNullable(converter.toConnection(toSyncEntry(entry, template, state, flag)))
        .filter(c -> template || c.server().method() != ForwardingMethod.FULLNAT);
  }

  private static int stateNumber(Entry entry) {
    return switch (entry.protocol + " " + entry.state) {
      case "TCP ESTABLISHED" -> ConnectionState.ESTABLISHED.number();
      case "TCP FIN_WAIT" -> ConnectionState.FIN_WAIT.number();
      case "TCP CLOSE_WAIT" -> ConnectionState.CLOSE_WAIT.number();
      case "UDP UDP" -> 0;
      case "SCTP ESTABLISHED" ->
          ConnectionState.SCTP_ESTABLISHED.number() - ConnectionState.SCTP_NONE.number();
      default -> -1;
    };
  }

  private SyncEntry toSyncEntry(Entry entry, boolean template, int state, int method) {
    Protocol protocol = entry.protocol.equals("IP") ? null : Protocol.valueOf(entry.protocol);
    long mark =
        protocol == null
            ? Integer.toUnsignedLong(
                ByteBuffer.wrap(entry.virtual.getAddress().getAddress()).getInt())
            : template ? 0 : mark(entry, protocol);
    return new SyncEntry(
        protocol == null ? 0 : protocol.number(),
        method | (template ? SyncEntry.TEMPLATE : 0),
        state,
        new Endpoint(entry.client.getAddress(), entry.client.getPort()),
        new Endpoint(entry.virtual.getAddress(), entry.virtual.getPort()),
        new Endpoint(entry.server.address(), entry.server.port()),
        mark,
        Math.clamp(entry.expiresInSeconds, 1, Timeouts.MAX_SECONDS),
        null,
        entry.engine == null || entry.callId == null
            ? null
            : new SyncEntry.Persistence(entry.engine, entry.callId));
  }

  /** Returns the mark that a {@code match} line gives the entry's packets, or 0. */
  private long mark(Entry entry, Protocol protocol) {
    boolean ipv6 = entry.virtual.getAddress() instanceof Inet6Address;
    return rules.stream()
        .filter(rule -> (rule.ipVersion() == 6) == ipv6)
        .filter(rule -> rule.protocol() == null || rule.protocol() == protocol)
        .filter(rule -> covers(rule.source(), rule.sourcePorts(), entry.client))
        .filter(rule -> covers(rule.destination(), rule.destinationPorts(), entry.virtual))
        .mapToLong(MarkRule::mark)
        .findFirst()
        .orElse(0);
  }

  private static boolean covers(@Nullable Prefix network, Ports ports, InetSocketAddress endpoint) {
    return (network == null || network.contains(endpoint.getAddress()))
        && ports.first() <= endpoint.getPort()
        && endpoint.getPort() <= ports.last();
  }
}
