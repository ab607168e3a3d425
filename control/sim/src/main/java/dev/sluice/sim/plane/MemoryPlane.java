package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ForwardingPlane;
import dev.sluice.lvs.Plane.ApplyResult;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.lvs.Plane.Counters;
import dev.sluice.lvs.Plane.Handshakes;
import dev.sluice.lvs.Plane.RealCounters;
import dev.sluice.lvs.Plane.ServiceCounters;
import dev.sluice.lvs.Plane.Status;
import dev.sluice.lvs.Plane.Unsupported;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.SharingPlane;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A plane in memory, for one thread. It keeps and shares connections as the eBPF plane does. It
 * sees only the clients' packets, never runs out of room, and has no access lists, SYN proxy or
 * local ports.
 */
public final class MemoryPlane implements ForwardingPlane, SharingPlane {
  /** The size of every packet. */
  private static final int PACKET_BYTES = 48;

  private final LongSupplier clock;
  private final List<String> interfaces;
  private final ServiceSet services = new ServiceSet();
  private final ConnectionTable connections = new ConnectionTable();
  private final Forwarder forwarder = new Forwarder(connections, this::onPacket);
  private final SplittableRandom tableNumbers;
  private MemoryConnections store;
  private ServiceTable table = ServiceTable.empty();
  private Predicate<InetAddress> local = _ -> false;
  private Runnable onChange = () -> {};
  private List<Consumer<SharedConnection>> recipients = List.of();
  private boolean refusesHooks;
  private boolean refusesTables;
  private boolean adopted;

  /** An empty plane, with table numbers that follow from the time. */
  public MemoryPlane(LongSupplier nanos, List<String> interfaces) {
    this(nanos, interfaces, nanos.getAsLong());
  }

  /**
   * An empty plane.
   *
   * @param seed of its table numbers, by which peers tell it from the plane before
   */
  public MemoryPlane(LongSupplier nanos, List<String> interfaces, long seed) {
    this.clock = nanos;
    this.interfaces = List.copyOf(interfaces);
    tableNumbers = new SplittableRandom(seed);
    store = new MemoryConnections(connections, services, clock, tableNumbers.nextLong(1, 1L << 62));
  }

  // --- what a simulation does to it
  // ---------------------------------------------------------------

  /** Takes a client's packet to a service. */
  public Verdict packet(VirtualServer.Key key, InetAddress client, int port, Segment segment) {
    Service service = services.get(key);
    if (service == null || refusesHooks || !isActive(service)) {
      return new Verdict.Passed();
    }
    Flow flow = Flow.of(key, client, port);
    Verdict verdict = forwarder.packet(service, flow, segment, clock.getAsLong());
    if (segment == Segment.SYN && verdict instanceof Verdict.Forwarded) {
      sendRecord(flow, false);
    }
    return verdict;
  }

  /** A server's SYN-ACK has passed. */
  public void onSynAck(VirtualServer.Key key, InetAddress client, int port) {
    sendRecord(Flow.of(key, client, port), true);
  }

  /** It goes with the last segment that passes before the client counts on the connection. */
  private void sendRecord(Flow flow, boolean answered) {
    Entry entry = recipients.isEmpty() ? null : connections.find(flow, clock.getAsLong());
    if (entry != null
        && entry.isHalfOpen()
        && entry.server.real.method().translates() == answered) {
      SharedConnection record =
          store.record(entry, answered ? ConnectionState.SYNACK : ConnectionState.SYN_RECV);
      if (record != null) {
        recipients.forEach(recipient -> recipient.accept(record));
      }
    }
  }

  private boolean isActive(Service service) {
    return switch (service.applied.features().force()) {
      case ALWAYS, EXCEPT_FROM_DIRECTORS -> true;
      case BY_ROUTE -> local.test(service.key.address());
      case NEVER -> false;
    };
  }

  private void onPacket(Entry entry) {
    if (store.isNews(entry)) {
      onChange.run();
    }
  }

  /** How packets reach a server that {@link #packet} has chosen. */
  public ForwardingMethod method(VirtualServer.Key key, RealKey server) {
    Service service = Objects.requireNonNull(services.get(key));
    return Objects.requireNonNull(service.servers.get(server)).real.method();
  }

  /** Whether a server's reply with NAT or full NAT is translated for its client. */
  public boolean reply(VirtualServer.Key key, InetAddress client, int port, RealKey from) {
    Entry entry = connections.find(Flow.of(key, client, port), clock.getAsLong());
    if (refusesHooks || entry == null || !from.equals(entry.server.real.key())) {
      return false;
    }
    entry.tried = List.of();
    entry.server.unanswered = 0;
    return true;
  }

  /** Takes a server's reset of a SYN; {@link Verdict.Forwarded}: the SYN goes to another one. */
  public Verdict refusal(VirtualServer.Key key, InetAddress client, int port) {
    Entry entry = connections.find(Flow.of(key, client, port), clock.getAsLong());
    return entry == null || entry.tried.isEmpty()
        ? new Verdict.Reset()
        : forwarder.redispatcher.onRefusal(entry, clock.getAsLong());
  }

  /** The server in the connection's entry, perhaps a removed one; null: it has no entry. */
  public @Nullable RealKey serverOf(VirtualServer.Key service, InetAddress client, int port) {
    Entry entry = connections.find(Flow.of(service, client, port), clock.getAsLong());
    return entry == null ? null : entry.server.real.key();
  }

  /** Whether the connection has an entry whose handshake is under way. */
  public boolean isHalfOpen(VirtualServer.Key service, InetAddress client, int port) {
    Entry entry = connections.find(Flow.of(service, client, port), clock.getAsLong());
    return entry != null && entry.isHalfOpen();
  }

  /** The last table that it took. */
  public ServiceTable table() {
    return table;
  }

  /** A service of that table; null: it is not there, or not supported. */
  public ServiceTable.@Nullable Service service(VirtualServer.Key key) {
    Service service = services.present(key);
    return service == null ? null : service.applied;
  }

  /** Sets which addresses the machine has, for services that are active by route. */
  public void local(Predicate<InetAddress> addresses) {
    local = addresses;
  }

  /** Sets whether the kernel refuses every hook, so that no packet reaches the plane. */
  public void refuseHooks(boolean refuse) {
    refusesHooks = refuse;
  }

  /** Sets whether {@link #apply} fails. */
  public void refuseTables(boolean refuse) {
    refusesTables = refuse;
  }

  /** Sets what is called when the next look at the connections may find something. */
  public void onChange(Runnable listener) {
    onChange = listener;
  }

  /** A new daemon takes the plane over: the connections stay, and their store is a new one. */
  public void adopt() {
    adopted = true;
    forwarder.awaiting = false;
    store = new MemoryConnections(connections, services, clock, tableNumbers.nextLong(1, 1L << 62));
  }

  /** Whether {@link #awaitConnections} is on. */
  public boolean awaitsConnections() {
    return forwarder.awaiting;
  }

  /** The entries, for the tests of this package. */
  ConnectionTable entries() {
    return connections;
  }

  // --- what the daemon does to it
  // -----------------------------------------------------------------

  @Override
  public void configure(PlaneSpec spec) {
    forwarder.configure(spec);
    connections.timeouts =
        new Timeouts(
                setting(spec, "timeout_tcp"),
                setting(spec, "timeout_tcpfin"),
                setting(spec, "timeout_udp"))
            .or(Timeouts.IPVS);
  }

  private static int setting(PlaneSpec spec, String name) {
    return spec.settings().reversed().stream()
        .filter(setting -> setting.name().equals(name))
        .mapToInt(LvsSetting::value)
        .findFirst()
        .orElse(0);
  }

  @Override
  public void listen(Consumer<PlaneEvent> listener) {
    forwarder.redispatcher.listener = listener;
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    if (refusesTables) {
      throw new PlaneException("the kernel refused a change of the plane: out of memory");
    }
    table = desired;
    ApplyResult result = services.apply(desired, clock.getAsLong(), store::serverRemoved);
    if (!result.unchanged()) {
      store.servicesChanged();
      onChange.run();
    }
    return result;
  }

  @Override
  public List<Unsupported> unsupported(ServiceTable desired) {
    return desired.services().stream()
        .map(ServiceSet::unsupported)
        .filter(Objects::nonNull)
        .toList();
  }

  @Override
  public Timeouts timeouts() {
    return connections.timeouts;
  }

  @Override
  public void timeouts(Timeouts timeouts) {
    connections.timeouts = timeouts.or(connections.timeouts);
  }

  @Override
  public List<ServiceCounters> counters() {
    return services.present().map(this::counters).toList();
  }

  private ServiceCounters counters(Service service) {
    return new ServiceCounters(
        service.key,
        totals(service.opened, service.packets),
        service.present().stream()
            .map(server ->
                new RealCounters(
                    server.real.key(),
                    connections.count(server, ConnectionState::active),
                    connections.count(server, state -> !state.active()),
                    totals(server.opened, server.packets)))
            .toList());
  }

  @Override
  public List<ServiceCounters> counters(Set<VirtualServer.Key> keys) {
    return services.present().filter(s -> keys.contains(s.key)).map(this::counters).toList();
  }

  private static Counters totals(long opened, long packets) {
    return new Counters(opened, packets, 0, packets * PACKET_BYTES, 0);
  }

  @Override
  public Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> keys) {
    Map<VirtualServer.Key, List<Handshakes>> all = new LinkedHashMap<>();
    services
        .present()
        .filter(service -> keys.contains(service.key))
        .forEach(service ->
            all.put(service.key, service.present().stream().map(this::handshakes).toList()));
    return all;
  }

  private Handshakes handshakes(Server server) {
    int lasting = connections.count(server, state -> !state.begins());
    return new Handshakes(
        server.real.key(), server.opened, server.established, 0, server.packets, 0, lasting, 0);
  }

  @Override
  public void tick() {
    long now = clock.getAsLong();
    connections.sweep(now);
    services.tidy(now);
  }

  @Override
  public Status placement() {
    List<Attachment> attachments = new ArrayList<>();
    for (String name : interfaces) {
      int index = attachments.size() + 2;
      attachments.add(
          refusesHooks
              ? new Attachment(name, index, null, "tcx was refused: operation not permitted", true)
              : new Attachment(name, index, "tcx", "simulated", false));
    }
    return new Status("xdp", "auto", adopted, attachments, Map.of());
  }

  @Override
  public void remove() {
    connections.all().clear();
    services.clear();
    table = ServiceTable.empty();
  }

  @Override
  public ConnectionStore connectionStore() {
    return store;
  }

  /**
   * As {@link SharingPlane#record}; it goes on so without a daemon.
   *
   * @param to each of them gets the record of every new TCP connection
   */
  public void record(boolean synced, List<Consumer<SharedConnection>> to) {
    forwarder.synced = synced;
    recipients = to;
    store.recorded = !to.isEmpty();
  }

  /** Changes only whether unknown connections wait. */
  public void waitBeforeResets(boolean waits) {
    forwarder.synced = waits;
  }

  @Override
  public void awaitConnections(boolean awaited) {
    forwarder.awaiting = awaited;
  }
}
