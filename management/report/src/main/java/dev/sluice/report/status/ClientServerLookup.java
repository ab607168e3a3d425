package dev.sluice.report.status;

import dev.sluice.api.override.ClientBlock;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.ServiceStateSources;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result of asking the data plane which real server a client's packet would go to, for {@code
 * sluice which}. {@link #of} runs the lookup on the core thread, and {@link WhichResponseBuilder}
 * turns the result into a response.
 *
 * @param service the service that the packet is for, whether or not this director currently serves
 *     it; null if there is none
 * @param otherServices the services at the packet's destination address, if none of them matches
 *     the packet
 * @param block the block that covers the client for this service, or null
 */
public record ClientServerLookup(
    PredictedServerChoice.Packet packet,
    PredictedServerChoice choice,
    ServiceTable.@Nullable Service service,
    List<VirtualServer.Key> otherServices,
    @Nullable ClientBlock block) {
  /**
   * Looks up the server in the data plane. Call it on the core thread.
   *
   * @throws PlaneException if there is no plane, or if it cannot do the lookup
   * @throws IllegalArgumentException if the request is invalid on this director
   */
  public static ClientServerLookup of(ServiceStateSources services, WhichQuestion request) {
    DataPlane plane = services.plane();
    if (plane == null) {
      throw new PlaneException(
          services.view().planeFault().isEmpty()
              ? "no packets are forwarded here: the daemon runs with --plane none"
              : "no packets are forwarded here: " + services.view().planeFault());
    }
    List<ServiceTable.Service> table = services.view().activeTable().services();
    PredictedServerChoice.Packet packet = packet(request, table);
    PredictedServerChoice choice = plane.predictServer(packet);
    ServiceTable.Service service = null;
    for (ServiceTable.Service s : table) {
      if (s.key().equals(choice.service())
          || (choice.service() == null && matchesPacket(s.key(), packet, packet.protocol()))) {
        service = s;
      }
    }
    return new ClientServerLookup(
        packet,
        choice,
        service,
        service != null
            ? List.of()
            : table.stream()
                .map(ServiceTable.Service::key)
                .filter(k -> k.mark() == 0 && k.address().equals(packet.destination()))
                .toList(),
        service == null ? null : block(services.view(), packet.client(), service.key()));
  }

  private static @Nullable ClientBlock block(
      DirectorView view, InetAddress client, VirtualServer.Key service) {
    return view.overrides()
        .blocks()
        .findCovering(
            new Net(client, Addresses.width(client)),
            pool -> view.plan().members(pool).contains(service));
  }

  private static PredictedServerChoice.Packet packet(
      WhichQuestion request, List<ServiceTable.Service> table) {
    var packet =
        new PredictedServerChoice.Packet(
            InetAddress.ofLiteral(request.client()),
            request.clientPort(),
            InetAddress.ofLiteral(request.address()),
            request.port(),
            Protocol.TCP,
            device(request.device()));
    String protocolName = request.protocol();
    return packet.withProtocol(
        protocolName == null
            ? defaultProtocol(packet, table)
            : Protocol.valueOf(protocolName.toUpperCase(Locale.ROOT)));
  }

  /**
   * Returns the protocol to assume if the request names none: that of the service at the
   * destination, or TCP if there are several or none.
   */
  private static Protocol defaultProtocol(
      PredictedServerChoice.Packet packet, List<ServiceTable.Service> table) {
    for (Protocol protocol : Protocol.values()) {
      if (table.stream().anyMatch(s -> matchesPacket(s.key(), packet, protocol))) {
        return protocol;
      }
    }
    return Protocol.TCP;
  }

  private static boolean matchesPacket(
      VirtualServer.Key service, PredictedServerChoice.Packet packet, Protocol protocol) {
    return service.mark() == 0
        && service.protocol() == protocol
        && (service.port() == packet.port() || service.port() == 0)
        && service.address().equals(packet.destination());
  }

  private static int device(@Nullable String name) {
    if (name == null) {
      return 0;
    }
    try {
      NetworkInterface device = NetworkInterface.getByName(name);
      if (device != null) {
        return device.getIndex();
      }
    } catch (SocketException e) {
      // Treat the device as missing.
    }
    throw new IllegalArgumentException("there is no device '" + name + "'");
  }
}
