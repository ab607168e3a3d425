package dev.sluice.sim.plane;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ConnectionSyncPlane;
import dev.sluice.lvs.DataPlane.ApplyResult;
import dev.sluice.lvs.DataPlane.Attachment;
import dev.sluice.lvs.DataPlane.Counters;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.DataPlane.ServiceCounters;
import dev.sluice.lvs.DataPlane.Status;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.ForwardingPlane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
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
 * An in-memory model of the data plane, which forwards packets in the simulator. It schedules,
 * tracks and syncs connections by the same rules as the eBPF plane.
 *
 * <p>The simulated daemon configures it through the same interfaces as a real plane. Simulated
 * clients call {@link #packet}, and get a {@link MemoryPlaneVerdict}. The model tracks connection
 * state from the clients' packets only, has unlimited capacity, and has no access lists, SYN proxy
 * or local ports. It is not thread-safe.
 */
public final class MemoryPlane implements ForwardingPlane, ConnectionSyncPlane {
  /** The size of every packet. */
  private static final int PACKET_BYTES = 48;

  private final LongSupplier clock;
  private final List<String> interfaces;
  private final MemoryServiceSet services = new MemoryServiceSet();
  private final MemoryConnectionTable connections = new MemoryConnectionTable();
  private final MemoryPlaneForwarder forwarder =
      new MemoryPlaneForwarder(connections, this::onPacket);
  private final SplittableRandom tableNumbers;
  private MemoryConnectionStore store;
  private ServiceTable table = ServiceTable.empty();
  private Predicate<InetAddress> local = _ -> false;
  private Runnable onChange = () -> {};
  private List<Consumer<SyncedConnection>> recipients = List.of();
  private boolean refusesHooks;
  private boolean refusesTables;
  private boolean adopted;
  private boolean ipvs;

  /**
   * Creates an empty plane.
   *
   * @param seed the seed for the IDs of its connection table, by which peers distinguish this plane
   *     from a previous one
   */
  public MemoryPlane(LongSupplier nanos, List<String> interfaces, long seed) {
    this.clock = nanos;
    this.interfaces = List.copyOf(interfaces);
    tableNumbers = new SplittableRandom(seed);
    store =
        new MemoryConnectionStore(connections, services, clock, tableNumbers.nextLong(1, 1L << 62));
  }

  // --- what a simulation does to it
  // ---------------------------------------------------------------

  /**
   * Makes this plane differ from eBPF as the kernel's IPVS does in a move: it forwards only for
   * local addresses, sends no sync records, resets an unknown connection at once, and reports a new
   * one late.
   */
  public void modelIpvs() {
    ipvs = true;
    store.relayed = true;
  }

  /** Processes a client's packet to a service, and returns what happens to it. */
  public MemoryPlaneVerdict packet(
      VirtualServer.Key key, InetAddress client, int port, TcpSegmentKind segment) {
    MemoryVirtualService service = services.get(key);
    if (service == null || refusesHooks || !isActive(service)) {
      return new MemoryPlaneVerdict.Passed();
    }
    MemoryFlowKey flow = MemoryFlowKey.of(key, client, port);
    MemoryPlaneVerdict verdict = forwarder.packet(service, flow, segment, clock.getAsLong());
    if (segment == TcpSegmentKind.SYN && verdict instanceof MemoryPlaneVerdict.Forwarded) {
      sendRecord(flow, false);
    }
    return verdict;
  }

  /** Called when a server's SYN-ACK has passed through this director. */
  public void onSynAck(VirtualServer.Key key, InetAddress client, int port) {
    sendRecord(MemoryFlowKey.of(key, client, port), true);
  }

  /**
   * Sends the sync record of a new connection. That happens with the last segment that passes the
   * director before the client relies on the connection: the SYN-ACK with NAT and full NAT, and
   * otherwise the SYN.
   */
  private void sendRecord(MemoryFlowKey flow, boolean answered) {
    MemoryConnectionEntry entry =
        recipients.isEmpty() ? null : connections.find(flow, clock.getAsLong());
    if (entry != null
        && entry.isHalfOpen()
        && entry.server.real.method().translates() == answered) {
      SyncedConnection record =
          store.record(entry, answered ? ConnectionState.SYNACK : ConnectionState.SYN_RECV);
      if (record != null) {
        recipients.forEach(recipient -> recipient.accept(record));
      }
    }
  }

  private boolean isActive(MemoryVirtualService service) {
    if (ipvs) {
      return local.test(service.key.address());
    }
    return switch (service.applied.features().activation()) {
      case ALWAYS, EXCEPT_FROM_DIRECTORS -> true;
      case BY_ROUTE -> local.test(service.key.address());
      case NEVER -> false;
    };
  }

  private void onPacket(MemoryConnectionEntry entry) {
    if (store.needsScan(entry)) {
      onChange.run();
    }
  }

  /** Returns the forwarding method of a server that {@link #packet} has chosen. */
  public ForwardingMethod method(VirtualServer.Key key, RealKey server) {
    MemoryVirtualService service = Objects.requireNonNull(services.get(key));
    return Objects.requireNonNull(service.servers.get(server)).real.method();
  }

  /**
   * Processes a server's reply with NAT or full NAT. Returns whether it matches an entry and is
   * translated for the client.
   */
  public boolean reply(VirtualServer.Key key, InetAddress client, int port, RealKey from) {
    MemoryConnectionEntry entry =
        connections.find(MemoryFlowKey.of(key, client, port), clock.getAsLong());
    if (refusesHooks || entry == null || !from.equals(entry.server.real.key())) {
      return false;
    }
    entry.tried = List.of();
    entry.answered = true;
    entry.server.unanswered = 0;
    return true;
  }

  /**
   * Processes a server's reset of a SYN. The verdict is {@link MemoryPlaneVerdict.Forwarded} if the
   * SYN is redispatched to another server.
   */
  public MemoryPlaneVerdict onServerReset(VirtualServer.Key key, InetAddress client, int port) {
    MemoryConnectionEntry entry =
        connections.find(MemoryFlowKey.of(key, client, port), clock.getAsLong());
    return entry == null || entry.tried.isEmpty()
        ? new MemoryPlaneVerdict.Reset()
        : forwarder.redispatcher.onRefusal(entry, clock.getAsLong());
  }

  /**
   * Returns the server in the connection's entry, which may have been removed. Returns null if
   * there is no entry.
   */
  public @Nullable RealKey serverOf(VirtualServer.Key service, InetAddress client, int port) {
    MemoryConnectionEntry entry =
        connections.find(MemoryFlowKey.of(service, client, port), clock.getAsLong());
    return entry == null ? null : entry.server.real.key();
  }

  /** Returns whether the connection has an entry whose handshake is still in progress. */
  public boolean isHalfOpen(VirtualServer.Key service, InetAddress client, int port) {
    MemoryConnectionEntry entry =
        connections.find(MemoryFlowKey.of(service, client, port), clock.getAsLong());
    return entry != null && entry.isHalfOpen();
  }

  /** Returns the service table that was applied last. */
  public ServiceTable table() {
    return table;
  }

  @Override
  public Map<VirtualServer.Key, Map<RealKey, Boolean>> adoptedServers() {
    Map<VirtualServer.Key, Map<RealKey, Boolean>> all = new LinkedHashMap<>();
    for (ServiceTable.Service service : table.services()) {
      Map<RealKey, Boolean> servers =
          all.computeIfAbsent(service.key(), _ -> new LinkedHashMap<>());
      service.reals().forEach(real -> servers.put(real.key(), real.weight() > 0));
    }
    return all;
  }

  /** Returns a service of that table, or null if it is missing or not supported. */
  public ServiceTable.@Nullable Service service(VirtualServer.Key key) {
    MemoryVirtualService service = services.present(key);
    return service == null ? null : service.applied;
  }

  /**
   * Sets which addresses are local to the host. A service that is activated by route forwards only
   * while its address is local.
   */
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

  /** Sets the listener that is called when the next scan of the connections may find a change. */
  public void onChange(Runnable listener) {
    onChange = listener;
  }

  /**
   * Lets a new daemon adopt the plane. The connections stay, but connection sync gets a new store.
   */
  public void adopt() {
    adopted = true;
    forwarder.awaiting = false;
    store =
        new MemoryConnectionStore(connections, services, clock, tableNumbers.nextLong(1, 1L << 62));
    store.relayed = ipvs;
  }

  /** Returns whether {@link #awaitConnections} is on. */
  public boolean awaitsConnections() {
    return forwarder.awaiting;
  }

  /** Returns the connection table, for the tests of this package. */
  MemoryConnectionTable entries() {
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
            .withDefaults(Timeouts.IPVS_DEFAULTS);
  }

  private static int setting(PlaneSpec spec, String name) {
    return spec.settings().reversed().stream()
        .filter(setting -> setting.name().equals(name))
        .mapToInt(LvsSetting::value)
        .findFirst()
        .orElse(0);
  }

  @Override
  public void setListener(Consumer<PlaneEvent> listener) {
    forwarder.redispatcher.listener = listener;
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    if (refusesTables) {
      throw new PlaneException("the kernel refused a change of the plane: out of memory");
    }
    table = desired;
    ApplyResult result = services.apply(desired, clock.getAsLong(), store::serverRemoved);
    if (!result.isUnchanged()) {
      store.servicesChanged();
      onChange.run();
    }
    return result;
  }

  @Override
  public List<Unsupported> unsupportedServices(ServiceTable desired) {
    return desired.services().stream()
        .map(MemoryServiceSet::unsupported)
        .filter(Objects::nonNull)
        .toList();
  }

  @Override
  public Timeouts timeouts() {
    return connections.timeouts;
  }

  @Override
  public void timeouts(Timeouts timeouts) {
    connections.timeouts = timeouts.withDefaults(connections.timeouts);
  }

  @Override
  public List<ServiceCounters> counters() {
    return services.present().map(this::counters).toList();
  }

  private ServiceCounters counters(MemoryVirtualService service) {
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

  private Handshakes handshakes(MemoryRealServer server) {
    int lasting = connections.count(server, state -> !state.isEmbryonic());
    return new Handshakes(
        server.real.key(), server.opened, server.established, 0, server.packets, 0, lasting, 0);
  }

  @Override
  public void tick() {
    long now = clock.getAsLong();
    connections.sweep(now);
    services.purgeRemoved(now);
  }

  @Override
  public Status attachmentStatus() {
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
   * Corresponds to {@link ConnectionSyncPlane#configureSyncRecords}. The plane keeps sending the
   * records after its daemon has died.
   *
   * @param to the recipients, each of which gets the sync record of every new TCP connection
   */
  public void setSyncRecordRecipients(boolean synced, List<Consumer<SyncedConnection>> to) {
    if (ipvs) {
      return;
    }
    forwarder.synced = synced;
    recipients = to;
    store.sendsSyncRecords = !to.isEmpty();
  }

  /**
   * Sets whether segments of unknown connections are dropped for a short time before they are
   * reset. Unlike {@link #setSyncRecordRecipients}, it leaves the recipients of sync records
   * unchanged.
   */
  public void waitBeforeResets(boolean waits) {
    forwarder.synced = waits;
  }

  @Override
  public void awaitConnections(boolean awaited) {
    forwarder.awaiting = awaited;
  }
}
