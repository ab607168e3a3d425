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
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ipvs.SyncEntry.Endpoint;
import dev.sluice.sync.ipvs.SyncEntry.Persistence;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts between the entries of IPVS sync messages ({@link SyncEntry}) and the connections of
 * sluice's data plane, in both directions.
 *
 * <p>The conversion needs the local services, which supply the forwarding methods and timeouts. If
 * something cannot be converted, the result is null and the reason is passed to a callback. {@link
 * IpvsSyncBackup} and {@link IpvsSyncMaster} create a converter for each batch, on their own
 * threads.
 */
final class IpvsSyncEntryConverter {
  /** The lifetime of a persistence template whose entry has no timeout. */
  private static final int DEFAULT_TEMPLATE_SECONDS = 180;

  /**
   * The limit on the lifetime that a message can request for an idle entry, unless the local
   * timeout is longer.
   */
  private static final int MAX_LIFETIME_SECONDS = 86_400;

  /**
   * The number of sluice's first SCTP state. IPVS numbers the states of each protocol from 0, so
   * this is the offset between the two numberings.
   */
  private static final int SCTP_NONE = ConnectionState.SCTP_NONE.number();

  private static final int NOT_SENT = -1;

  private final LocalServiceIndex localServices;
  private final Consumer<SyncDropReason> onDrop;

  /**
   * Whether the entries are this host's own, in the kernel's IPVS. They then include handshakes,
   * keep their exact destination, have a configured server, and use the kernel's timeouts.
   */
  private final boolean ofKernel;

  IpvsSyncEntryConverter(LocalServiceIndex localServices, Consumer<SyncDropReason> onDrop) {
    this(localServices, onDrop, false);
  }

  private IpvsSyncEntryConverter(
      LocalServiceIndex localServices, Consumer<SyncDropReason> onDrop, boolean ofKernel) {
    this.localServices = localServices;
    this.onDrop = onDrop;
    this.ofKernel = ofKernel;
  }

  /** Returns a converter for a director whose data plane is the kernel's IPVS. */
  static IpvsSyncEntryConverter ofKernel(LocalServiceIndex localServices) {
    return new IpvsSyncEntryConverter(localServices, _ -> {}, true);
  }

  private long timeoutSeconds(Service service, ConnectionState state) {
    return ofKernel && !state.isTemplate()
        ? state.timeoutSeconds(localServices.defaultTimeouts())
        : localServices.timeoutSeconds(service, state);
  }

  /** Converts a received entry to a connection. Returns null if the entry is dropped. */
  @Nullable SyncedConnection toConnection(SyncEntry entry) {
    Service service = localServices.matching(entry);
    if (service == null) {
      onDrop.accept(SyncDropReason.SERVICE);
      return null;
    }
    if (entry.isTemplate()) {
      return convertTemplate(entry, service);
    }
    if (entry.hasFlag(SyncEntry.NO_CLIENT_PORT) || entry.client().port() == 0) {
      onDrop.accept(SyncDropReason.NO_CLIENT_PORT);
      return null;
    }
    ConnectionState state = decodeState(entry);
    // Drop a connection whose handshake is still in progress.
    if (state.isHandshake() && !ofKernel) {
      onDrop.accept(SyncDropReason.STATE);
      return null;
    }
    SyncedConnection.Server server = resolveServer(entry, service);
    if (server == null) {
      onDrop.accept(SyncDropReason.METHOD);
      return null;
    }
    boolean repliesPassDirector =
        server.method() == ForwardingMethod.NAT || server.method() == ForwardingMethod.FULLNAT;
    VirtualServer.Key key = service.key();
    boolean needsDestination =
        ofKernel
            ? key.mark() != 0 || key.port() != entry.virtual().port()
            : key.mark() != 0 && repliesPassDirector;
    return toConnection(
        entry,
        server,
        state,
        Math.max(0, idleHundredths(entry, timeoutSeconds(service, state))),
        needsDestination
            ? new SyncedConnection.Destination(
                Protocol.of(entry.protocol()), entry.virtual().address(), entry.virtual().port())
            : null);
  }

  private @Nullable SyncedConnection convertTemplate(SyncEntry entry, Service service) {
    Persistence persistence = entry.persistence();
    String engine = service.features().engine();
    boolean sameEngine = persistence == null ? engine == null : persistence.engine().equals(engine);
    if (service.persistence().timeoutSeconds() == 0 || !sameEngine) {
      onDrop.accept(SyncDropReason.PERSISTENCE);
      return null;
    }
    SyncedConnection.Server server = resolveServer(entry, service);
    if (server == null) {
      onDrop.accept(SyncDropReason.METHOD);
      return null;
    }
    // Bit 0 of a template's state is the "assured" flag of IPVS.
    boolean assured = (entry.state() & 1) != 0;
    return toConnection(
        entry,
        server,
        assured ? ConnectionState.TEMPLATE_ASSURED : ConnectionState.TEMPLATE,
        idleHundredths(entry, service.persistence().timeoutSeconds()),
        persistence == null ? null : new SyncedConnection.SipCall(persistence.data()));
  }

  private static SyncedConnection toConnection(
      SyncEntry entry,
      SyncedConnection.Server server,
      ConnectionState state,
      int idle,
      SyncedConnection.@Nullable Detail detail) {
    Endpoint client = entry.client();
    ByteBuffer bytes = ByteBuffer.wrap(client.address().getAddress());
    boolean ipv6 = client.address() instanceof Inet6Address;
    return new SyncedConnection(
        server,
        ipv6 ? bytes.getLong(0) : 0,
        ipv6 ? bytes.getLong(8) : bytes.getInt(0) & 0xffffffffL,
        entry.isTemplate() ? 0 : client.port(),
        state,
        idle,
        detail);
  }

  /**
   * Finds the server of an entry. A locally configured server keeps its local forwarding method,
   * because the other director may reach it in another way. Returns null if the server is not
   * configured here and IPVS bypassed all servers.
   */
  private SyncedConnection.@Nullable Server resolveServer(SyncEntry entry, Service service) {
    Endpoint endpoint = entry.server();
    Real real = localServices.findReal(service, endpoint.address(), endpoint.port());
    if (real != null) {
      return new SyncedConnection.Server(service.key(), real.key(), real.method());
    }
    int method = entry.flags() & SyncEntry.METHOD_MASK;
    if (method == SyncEntry.BYPASS || ofKernel) {
      return null;
    }
    boolean usesPacketPort =
        LocalServiceIndex.hasPortlessTemplates(service.key())
            && endpoint.port() == entry.virtual().port();
    return new SyncedConnection.Server(
        service.key(),
        new RealKey(endpoint.address(), usesPacketPort ? service.key().port() : endpoint.port()),
        switch (method) {
          case SyncEntry.MASQUERADE -> ForwardingMethod.NAT;
          case SyncEntry.TUNNEL -> ForwardingMethod.TUN;
          default -> ForwardingMethod.DR;
        });
  }

  private static ConnectionState decodeState(SyncEntry entry) {
    return switch (Protocol.of(entry.protocol())) {
      case TCP -> ConnectionState.of(entry.state());
      case UDP -> ConnectionState.UDP;
      case SCTP -> ConnectionState.of(SCTP_NONE + entry.state());
    };
  }

  /**
   * Returns the idle time, in hundredths of a second, that makes the local entry expire when the
   * message says it should.
   */
  private static int idleHundredths(SyncEntry entry, long timeoutSeconds) {
    long remainingSeconds = entry.timeoutSeconds();
    if (remainingSeconds == 0) {
      remainingSeconds = entry.isTemplate() ? DEFAULT_TEMPLATE_SECONDS : timeoutSeconds;
    }
    return (int)
            (timeoutSeconds
                - Math.min(remainingSeconds, Math.max(timeoutSeconds, MAX_LIFETIME_SECONDS)))
        * 100;
  }

  /**
   * Converts a local connection to the entry to send. Returns null if nothing is sent, and reports
   * the drop reason if there is one.
   */
  @Nullable SyncEntry toEntry(SyncedConnection connection) {
    int state = encodeState(connection.state());
    if (state == NOT_SENT && ofKernel) {
      int number = connection.state().number();
      state = number < SCTP_NONE ? number : number - SCTP_NONE;
    }
    VirtualServer.Key key = connection.server().service();
    Service service = localServices.service(key);
    if (state == NOT_SENT || service == null) {
      return null;
    }
    RealKey real = connection.server().real();
    if (real.address() instanceof Inet6Address != key.ipv6()) {
      onDrop.accept(SyncDropReason.FAMILY);
      return null;
    }
    return connection.state().isTemplate()
        ? convertTemplate(connection, service, state)
        : toEntry(connection, service, state);
  }

  private @Nullable SyncEntry toEntry(SyncedConnection connection, Service service, int state) {
    VirtualServer.Key key = service.key();
    Protocol protocol = key.protocol();
    Endpoint virtual = new Endpoint(key.address(), key.port());
    if (connection.detail() instanceof SyncedConnection.Destination destination) {
      protocol = destination.protocol();
      virtual = new Endpoint(destination.address(), destination.port());
    } else if (key.mark() != 0 && connection.server().method().translates()) {
      onDrop.accept(SyncDropReason.DESTINATION);
      return null;
    } else if (key.mark() != 0) {
      // The eBPF plane neither knows nor needs the destination. IPVS does need it, so it is filled
      // in as far as the match lines determine it.
      protocol = protocolOf(connection.state());
      virtual = localServices.destinationOf(key);
    }
    int port = connection.server().real().port();
    // With persistence, IPVS keeps the packet's destination port, unless it is the service's own
    // port.
    boolean usesPacketPort =
        port == 0 || (virtual.port() != key.port() && service.persistence().timeoutSeconds() > 0);
    return toEntry(
        connection,
        service,
        protocol.number(),
        state,
        virtual,
        usesPacketPort ? virtual.port() : port);
  }

  private static Protocol protocolOf(ConnectionState state) {
    return switch (state) {
      case UDP, UDP_NEW -> Protocol.UDP;
      default -> state.number() < SCTP_NONE ? Protocol.TCP : Protocol.SCTP;
    };
  }

  private @Nullable SyncEntry convertTemplate(
      SyncedConnection connection, Service service, int state) {
    VirtualServer.Key key = service.key();
    if (service.features().engine() != null && callId(connection).isEmpty()) {
      onDrop.accept(SyncDropReason.CALL);
      return null;
    }
    boolean marked = key.mark() != 0;
    boolean anyPort = LocalServiceIndex.hasPortlessTemplates(key);
    return toEntry(
        connection,
        service,
        marked ? 0 : key.protocol().number(),
        state,
        new Endpoint(
            marked ? markAsAddress(key.mark(), key.ipv6()) : key.address(),
            anyPort ? 0 : key.port()),
        anyPort ? 0 : connection.server().real().port());
  }

  /** Encodes a firewall mark in the first four bytes of an address. */
  private static InetAddress markAsAddress(long mark, boolean ipv6) {
    return ipv6 ? Addresses.ofHalves(mark << 32, 0) : Addresses.ofBits((int) mark);
  }

  private static String callId(SyncedConnection connection) {
    return connection.detail() instanceof SyncedConnection.SipCall(String id) ? id : "";
  }

  private SyncEntry toEntry(
      SyncedConnection connection,
      Service service,
      int protocol,
      int state,
      Endpoint virtual,
      int serverPort) {
    VirtualServer.Key key = service.key();
    String engine = service.features().engine();
    InetAddress client =
        key.ipv6()
            ? Addresses.ofHalves(connection.clientHigh(), connection.clientLow())
            : Addresses.ofBits((int) connection.clientLow());
    return new SyncEntry(
        protocol,
        encodeFlags(connection),
        state,
        new Endpoint(client, connection.clientPort()),
        virtual,
        new Endpoint(connection.server().real().address(), serverPort),
        key.mark(),
        secondsLeft(connection, timeoutSeconds(service, connection.state())),
        null,
        engine == null || !connection.state().isTemplate()
            ? null
            : new Persistence(engine, callId(connection)));
  }

  private static int encodeFlags(SyncedConnection connection) {
    int method =
        switch (connection.server().method()) {
          case NAT, FULLNAT -> SyncEntry.MASQUERADE;
          case TUN -> SyncEntry.TUNNEL | SyncEntry.NO_OUTPUT;
          case DR -> SyncEntry.DIRECT | SyncEntry.NO_OUTPUT;
        };
    return method
        // The kernel lets an active entry replace one with another server, even a newer one.
        | (connection.state().active() && !connection.state().isHandshake()
            ? 0
            : SyncEntry.INACTIVE)
        | (connection.state().isTemplate() ? SyncEntry.TEMPLATE : 0);
  }

  /**
   * Returns the remaining lifetime in seconds, rounded up, so that it is the full timeout right
   * after a packet.
   */
  private static int secondsLeft(SyncedConnection connection, long timeoutSeconds) {
    long hundredths = timeoutSeconds * 100 - connection.idle();
    return Math.clamp((hundredths + 99) / 100, 1, Timeouts.MAX_SECONDS);
  }

  /**
   * Returns the number by which IPVS identifies a state. Returns {@link #NOT_SENT} for states that
   * IPVS does not sync, such as those of a handshake.
   */
  private static int encodeState(ConnectionState state) {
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
