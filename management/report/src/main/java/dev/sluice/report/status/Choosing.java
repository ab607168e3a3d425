package dev.sluice.report.status;

import dev.sluice.api.override.ClientBlock;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.report.source.ServiceFacts;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the plane says about a client's packet.
 *
 * @param service that the packet is for, whether or not it is in force here; null: there is none
 * @param beside the services at the packet's address, where none is for it
 * @param block that covers the client there; null: none does
 */
public record Choosing(
    ServerChoice.Packet packet,
    ServerChoice choice,
    ServiceTable.@Nullable Service service,
    List<VirtualServer.Key> beside,
    @Nullable ClientBlock block) {
  /**
   * Asks the plane; on the core thread.
   *
   * @throws PlaneException when there is no plane, or it cannot say
   * @throws IllegalArgumentException when the question makes no sense here
   */
  public static Choosing of(ServiceFacts services, WhichQuestion question) {
    Plane plane = services.plane();
    if (plane == null) {
      throw new PlaneException(
          services.view().planeFault().isEmpty()
              ? "no packets are forwarded here: the daemon runs with --plane none"
              : "no packets are forwarded here: " + services.view().planeFault());
    }
    List<ServiceTable.Service> table = services.view().inForce().services();
    ServerChoice.Packet packet = packet(question, table);
    ServerChoice choice = plane.choice(packet);
    ServiceTable.Service service = null;
    for (ServiceTable.Service s : table) {
      if (s.key().equals(choice.service())
          || (choice.service() == null && takes(s.key(), packet, packet.protocol()))) {
        service = s;
      }
    }
    return new Choosing(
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
        .covering(
            new Net(client, Addresses.width(client)),
            pool -> view.plan().members(pool).contains(service));
  }

  private static ServerChoice.Packet packet(
      WhichQuestion question, List<ServiceTable.Service> table) {
    var packet =
        new ServerChoice.Packet(
            InetAddress.ofLiteral(question.client()),
            question.clientPort(),
            InetAddress.ofLiteral(question.address()),
            question.port(),
            Protocol.TCP,
            device(question.device()));
    String word = question.protocol();
    return packet.by(
        word == null ? usual(packet, table) : Protocol.valueOf(word.toUpperCase(Locale.ROOT)));
  }

  /** The protocol of the service there; TCP where there are several, or none. */
  private static Protocol usual(ServerChoice.Packet packet, List<ServiceTable.Service> table) {
    for (Protocol protocol : Protocol.values()) {
      if (table.stream().anyMatch(s -> takes(s.key(), packet, protocol))) {
        return protocol;
      }
    }
    return Protocol.TCP;
  }

  private static boolean takes(
      VirtualServer.Key service, ServerChoice.Packet packet, Protocol protocol) {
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
      // As one that is not there.
    }
    throw new IllegalArgumentException("there is no device '" + name + "'");
  }
}
