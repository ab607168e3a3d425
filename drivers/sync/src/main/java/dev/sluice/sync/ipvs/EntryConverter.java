package dev.sluice.sync.ipvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import dev.sluice.sync.ipvs.SyncEntry.Place;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts between entries of IPVS and connections of this director's plane. An entry that cannot
 * be converted is refused with the reason.
 */
final class EntryConverter {
  /** Lifetime of a template that does not state one. */
  private static final int TEMPLATE_SECONDS = 180;

  /** Longest lifetime without a client, whatever a message says. */
  private static final int LONGEST_SECONDS = 86_400;

  private static final int SCTP_NONE = ConnectionState.SCTP_NONE.number();
  private static final int NOT_SENT = -1;

  private final LocalServices here;
  private final Consumer<Refusal> refused;

  EntryConverter(LocalServices here, Consumer<Refusal> refused) {
    this.here = here;
    this.refused = refused;
  }

  /** The connection that was received; null: it was refused. */
  @Nullable SharedConnection connection(SyncEntry entry) {
    Service service = here.of(entry);
    if (service == null) {
      refused.accept(Refusal.SERVICE);
      return null;
    }
    if (entry.template()) {
      return template(entry, service);
    }
    if (entry.has(SyncEntry.NO_CLIENT_PORT) || entry.client().port() == 0) {
      refused.accept(Refusal.NO_CLIENT_PORT);
      return null;
    }
    ConnectionState state = state(entry);
    if (state.begins() && !state.refused()) {
      refused.accept(Refusal.STATE);
      return null;
    }
    SharedConnection.Server server = server(entry, service);
    if (server == null) {
      refused.accept(Refusal.METHOD);
      return null;
    }
    boolean throughDirector =
        server.method() == ForwardingMethod.NAT || server.method() == ForwardingMethod.FULLNAT;
    return connection(
        entry,
        server,
        state,
        Math.max(0, idle(entry, here.timeoutSeconds(service, state))),
        service.key().mark() != 0 && throughDirector
            ? new SharedConnection.Destination(
                Protocol.of(entry.protocol()), entry.virtual().address(), entry.virtual().port())
            : null);
  }

  private @Nullable SharedConnection template(SyncEntry entry, Service service) {
    Persistence persistence = entry.persistence();
    String engine = service.features().engine();
    boolean alike = persistence == null ? engine == null : persistence.engine().equals(engine);
    if (service.persistence().timeoutSeconds() == 0 || !alike) {
      refused.accept(Refusal.PERSISTENCE);
      return null;
    }
    SharedConnection.Server server = server(entry, service);
    if (server == null) {
      refused.accept(Refusal.METHOD);
      return null;
    }
    boolean assured = (entry.state() & 1) != 0;
    return connection(
        entry,
        server,
        assured ? ConnectionState.TEMPLATE_ASSURED : ConnectionState.TEMPLATE,
        idle(entry, service.persistence().timeoutSeconds()),
        persistence == null ? null : new SharedConnection.Call(persistence.data()));
  }

  private static SharedConnection connection(
      SyncEntry entry,
      SharedConnection.Server server,
      ConnectionState state,
      int idle,
      SharedConnection.@Nullable Detail detail) {
    Place client = entry.client();
    ByteBuffer bytes = ByteBuffer.wrap(client.address().getAddress());
    boolean ipv6 = client.address() instanceof Inet6Address;
    return new SharedConnection(
        server,
        ipv6 ? bytes.getLong(0) : 0,
        ipv6 ? bytes.getLong(8) : bytes.getInt(0) & 0xffffffffL,
        entry.template() ? 0 : client.port(),
        state,
        idle,
        detail);
  }

  /**
   * The server, with our own forwarding method: the other director may reach it in another way.
   * Null: it is not here, and IPVS did not use a server.
   */
  private SharedConnection.@Nullable Server server(SyncEntry entry, Service service) {
    Place at = entry.server();
    Real real = here.real(service, at.address(), at.port());
    if (real != null) {
      return new SharedConnection.Server(service.key(), real.key(), real.method());
    }
    int method = entry.flags() & SyncEntry.METHOD;
    if (method == SyncEntry.BYPASS) {
      return null;
    }
    boolean ofPacket =
        LocalServices.templatesWithoutPort(service.key()) && at.port() == entry.virtual().port();
    return new SharedConnection.Server(
        service.key(),
        new RealKey(at.address(), ofPacket ? service.key().port() : at.port()),
        switch (method) {
          case SyncEntry.MASQUERADE -> ForwardingMethod.NAT;
          case SyncEntry.TUNNEL -> ForwardingMethod.TUN;
          default -> ForwardingMethod.DR;
        });
  }

  private static ConnectionState state(SyncEntry entry) {
    return switch (Protocol.of(entry.protocol())) {
      case TCP -> ConnectionState.of(entry.state());
      case UDP -> ConnectionState.UDP;
      case SCTP -> ConnectionState.of(SCTP_NONE + entry.state());
    };
  }

  /** The idle time with which the entry lives here for as long as the message says. */
  private static int idle(SyncEntry entry, long lifeSeconds) {
    long left = entry.timeoutSeconds();
    if (left == 0) {
      left = entry.template() ? TEMPLATE_SECONDS : lifeSeconds;
    }
    return (int) (lifeSeconds - Math.min(left, Math.max(lifeSeconds, LONGEST_SECONDS))) * 100;
  }

  /** The entry to send for a connection; null: none, and if there is a reason, it is counted. */
  @Nullable SyncEntry entry(SharedConnection connection) {
    int state = sentState(connection.state());
    VirtualServer.Key key = connection.server().service();
    Service service = here.service(key);
    if (state == NOT_SENT || service == null) {
      return null;
    }
    RealKey real = connection.server().real();
    if (real.address() instanceof Inet6Address != key.ipv6()) {
      refused.accept(Refusal.FAMILY);
      return null;
    }
    return connection.state().template()
        ? template(connection, service, state)
        : entry(connection, service, state);
  }

  private @Nullable SyncEntry entry(SharedConnection connection, Service service, int state) {
    VirtualServer.Key key = service.key();
    Protocol protocol = key.protocol();
    Place virtual = new Place(key.address(), key.port());
    if (connection.detail() instanceof SharedConnection.Destination to) {
      protocol = to.protocol();
      virtual = new Place(to.address(), to.port());
    } else if (LocalServices.severalPorts(key)) {
      refused.accept(Refusal.DESTINATION);
      return null;
    }
    int port = connection.server().real().port();
    // With persistence IPVS keeps the port of the packet, unless it is the service's.
    boolean ofPacket =
        port == 0 || (virtual.port() != key.port() && service.persistence().timeoutSeconds() > 0);
    return entry(
        connection, service, protocol.number(), state, virtual, ofPacket ? virtual.port() : port);
  }

  private @Nullable SyncEntry template(SharedConnection connection, Service service, int state) {
    VirtualServer.Key key = service.key();
    if (service.features().engine() != null && callId(connection).isEmpty()) {
      refused.accept(Refusal.CALL);
      return null;
    }
    boolean marked = key.mark() != 0;
    boolean anyPort = LocalServices.templatesWithoutPort(key);
    return entry(
        connection,
        service,
        marked ? 0 : key.protocol().number(),
        state,
        new Place(
            marked ? address(key.mark(), key.ipv6()) : key.address(), anyPort ? 0 : key.port()),
        anyPort ? 0 : connection.server().real().port());
  }

  /** Writes a firewall mark as an address: in its first four bytes. */
  private static InetAddress address(long mark, boolean ipv6) {
    return ipv6 ? Addresses.ofHalves(mark << 32, 0) : Addresses.ofBits((int) mark);
  }

  private static String callId(SharedConnection connection) {
    return connection.detail() instanceof SharedConnection.Call(String id) ? id : "";
  }

  private SyncEntry entry(
      SharedConnection connection,
      Service service,
      int protocol,
      int state,
      Place virtual,
      int serverPort) {
    VirtualServer.Key key = service.key();
    String engine = service.features().engine();
    InetAddress client =
        key.ipv6()
            ? Addresses.ofHalves(connection.clientHigh(), connection.clientLow())
            : Addresses.ofBits((int) connection.clientLow());
    return new SyncEntry(
        protocol,
        flags(connection),
        state,
        new Place(client, connection.clientPort()),
        virtual,
        new Place(connection.server().real().address(), serverPort),
        key.mark(),
        secondsLeft(connection, here.timeoutSeconds(service, connection.state())),
        null,
        engine == null || !connection.state().template()
            ? null
            : new Persistence(engine, callId(connection)));
  }

  private static int flags(SharedConnection connection) {
    int method =
        switch (connection.server().method()) {
          case NAT, FULLNAT -> SyncEntry.MASQUERADE;
          case TUN -> SyncEntry.TUNNEL | SyncEntry.NO_OUTPUT;
          case DR -> SyncEntry.DIRECT | SyncEntry.NO_OUTPUT;
        };
    return method
        | (connection.state().active() ? 0 : SyncEntry.INACTIVE)
        | (connection.state().template() ? SyncEntry.TEMPLATE : 0);
  }

  /** The seconds left, rounded up: right after a packet they are the whole timeout. */
  private static int secondsLeft(SharedConnection connection, long lifeSeconds) {
    long hundredths = lifeSeconds * 100 - connection.idle();
    return Math.clamp((hundredths + 99) / 100, 1, Timeouts.MOST);
  }

  /**
   * IPVS's number of a state; {@link #NOT_SENT}: it does not send connections that are only
   * beginning.
   */
  private static int sentState(ConnectionState state) {
    return switch (state) {
      case ESTABLISHED, ESTABLISHED_NEW -> ConnectionState.ESTABLISHED.number();
      case FIN_WAIT, TIME_WAIT, CLOSE, CLOSE_WAIT -> state.number();
      case UDP, UDP_NEW, TEMPLATE -> 0;
      case TEMPLATE_ASSURED -> 1;
      case SCTP_ESTABLISHED, SCTP_ESTABLISHED_NEW ->
          ConnectionState.SCTP_ESTABLISHED.number() - SCTP_NONE;
      case SCTP_SHUTDOWN_SENT, SCTP_SHUTDOWN_RECEIVED, SCTP_SHUTDOWN_ACK_SENT, SCTP_CLOSED ->
          state.number() - SCTP_NONE;
      case NONE,
          SYN_SENT,
          SYN_RECV,
          LAST_ACK,
          LISTEN,
          SYNACK,
          SCTP_NONE,
          SCTP_INIT1,
          SCTP_INIT,
          SCTP_COOKIE_SENT,
          SCTP_COOKIE_REPLIED,
          SCTP_COOKIE_WAIT,
          SCTP_COOKIE,
          SCTP_COOKIE_ECHOED,
          SCTP_REJECTED ->
          NOT_SENT;
    };
  }
}
