package dev.sluice.plane.xdp;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.OnlineCpus;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.ApplyResult;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.DataPlane.ExpiredConnections;
import dev.sluice.lvs.DataPlane.FirewallNat;
import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.DataPlane.LocalPorts;
import dev.sluice.lvs.DataPlane.Page;
import dev.sluice.lvs.DataPlane.ServiceCounters;
import dev.sluice.lvs.DataPlane.Status;
import dev.sluice.lvs.DataPlane.TableUse;
import dev.sluice.lvs.DataPlane.Unsupported;
import dev.sluice.lvs.EbpfServiceRules;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.plane.xdp.attach.DeviceAttachmentMonitor;
import dev.sluice.plane.xdp.attach.HookPolicy;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.EvictionMonitor;
import dev.sluice.plane.xdp.flood.SynProxyManager;
import dev.sluice.plane.xdp.flood.SynProxySwitch;
import dev.sluice.plane.xdp.inspect.ConnectionLogRing;
import dev.sluice.plane.xdp.inspect.MapReportReader;
import dev.sluice.plane.xdp.inspect.PacketTracer;
import dev.sluice.plane.xdp.inspect.PortCollisionProber;
import dev.sluice.plane.xdp.inspect.RedispatchMonitor;
import dev.sluice.plane.xdp.inspect.ServerChoiceQuery;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.maps.BpfCompiler;
import dev.sluice.plane.xdp.maps.MapSizes;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PlaneSettings;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.PlaneSize;
import dev.sluice.plane.xdp.route.IpsecPolicyMatcher;
import dev.sluice.plane.xdp.route.NextHopResolver;
import dev.sluice.plane.xdp.service.ServiceMapWriter;
import dev.sluice.plane.xdp.service.ServiceSupportChecker;
import dev.sluice.plane.xdp.service.TrafficCounters;
import dev.sluice.plane.xdp.sweep.ConnectionTableSweep;
import dev.sluice.plane.xdp.sweep.SweepScheduler;
import dev.sluice.plane.xdp.transfer.ConnectionMigration;
import dev.sluice.plane.xdp.transfer.SyncRecordConfigurer;
import dev.sluice.plane.xdp.transfer.XdpConnectionStore;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Java side of the eBPF data plane. The BPF programs in {@code src/main/bpf} forward the
 * packets. This class loads the programs, writes the services into their maps, attaches them to
 * network devices, keeps the next hops current and expires connections. It delegates most of that
 * work to the subpackages.
 *
 * <p>All kernel objects are pinned under {@code /sys/fs/bpf/sluice/}, in a directory named after
 * the network namespace and the instance. Forwarding therefore continues when the process dies, and
 * the next {@link XdpPlaneOpener#open} adopts the running plane. The maps have a fixed capacity.
 * The daemon uses this class through {@code GrowingPlane}, which replaces the whole plane with a
 * larger one when necessary.
 *
 * <p>One thread owns the object (in the daemon, the core thread), and calls {@link #tick} once per
 * second. Each tick starts a <em>sweep</em>, a pass that expires and counts connection entries,
 * which can run on a separate thread. {@link #status}, {@link #counters} and {@link #connections}
 * may be called from any thread.
 */
public final class XdpPlane implements DataPlane {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  private final PlaneOptions options;
  private final PinDirectory pins;
  private final PlaneMaps maps;

  private final TrafficCounters trafficCounters;
  private final ServiceMapWriter tables;

  /** The main connection table. Half-open connections are in a second table. */
  private final ConnectionTable mainTable;

  private final MapReportReader tableReader;
  private final ConnectionTableSweep sweep;
  private final SweepScheduler sweeper = new SweepScheduler();
  private final ServiceSupportChecker unsupportedServices = new ServiceSupportChecker();

  private final EvictionMonitor evictionMonitor;

  private final SweepCycle sweeps;
  private final ConnectionMigration migration;
  private final SynProxyManager synProxies;
  private final SynProxySwitch synProxySwitch;

  /**
   * The view of the connection tables through which connection sync exchanges entries with the peer
   * directors.
   */
  private final XdpConnectionStore sharedConnections;

  /**
   * Configures sync records, the datagrams by which the BPF programs report each new connection to
   * the peer directors.
   */
  private final SyncRecordConfigurer recorder;

  private final PacketTracer tracer;
  private final ConnectionLogRing connectionLog;
  private final RedispatchMonitor redispatchMonitor;
  private final PortCollisionProber collisionProber;
  private final ServerChoiceQuery serverChoiceQuery;
  private final PlaneClock clock;
  private final PlaneSettings settings;

  /** Attaches the programs to devices. Null in tests, whose planes are not attached. */
  private final @Nullable DeviceAttachmentMonitor devices;

  private final HostNetworkFollower network;

  private final FirewallNatSupport firewall;
  private boolean closed;

  /**
   * How the plane is connected to the host. Tests turn parts of that off.
   *
   * @param pinned whether the maps and programs are pinned in the BPF file system
   * @param attached whether the programs are attached to network devices
   * @param testClock whether the time comes from {@link #setClock} instead of the kernel
   */
  record Environment(boolean pinned, boolean attached, boolean testClock) {
    static final Environment PRODUCTION = new Environment(true, true, false);
  }

  /**
   * Creates the plane.
   *
   * @param opened receives the actions that close the parts, for the caller to run if this
   *     constructor throws
   */
  XdpPlane(
      PlaneOptions options,
      Environment environment,
      PlaneMaps maps,
      PinDirectory pins,
      HookPolicy hooks,
      Deque<Runnable> opened) {
    this.options = options;
    this.pins = pins;
    this.maps = maps;
    clock = new PlaneClock(maps, environment.testClock);
    settings =
        new PlaneSettings(maps.config, clock.jiffiesPerSecond(), options.compatibility().sysctls());

    trafficCounters = new TrafficCounters(maps);
    mainTable = new ConnectionTable(maps.connections, maps.clients6, maps);
    var halfOpenTable = new ConnectionTable(maps.halfOpenConnections, maps.halfOpenClients6, maps);
    tableReader = new MapReportReader(maps, trafficCounters, mainTable, halfOpenTable);
    sweep =
        new ConnectionTableSweep(
            maps, mainTable, halfOpenTable, tableReader, trafficCounters, clock);
    opened.push(sweep::close);
    evictionMonitor = new EvictionMonitor(maps);

    migration = new ConnectionMigration(maps, pins.fs(), pins.path(), clock::now);
    opened.push(migration::close);
    network = new HostNetworkFollower(maps, clock, this::onNextHopChanged, opened);
    NextHopResolver nextHops = network.nextHops();
    devices =
        environment.attached ? new DeviceAttachmentMonitor(hooks, maps, pins, nextHops) : null;
    if (devices != null) {
      opened.push(devices::close);
    }
    // For an adopted plane, the constructor of ServiceMapWriter resolves the next hops of the
    // servers. The devices must be known by then, so they are set up first.
    var ipsecPolicies = environment.attached ? network.openIpsecPolicies(opened) : null;
    tables = new ServiceMapWriter(maps, nextHops, trafficCounters, options, ipsecPolicies);
    firewall = new FirewallNatSupport(maps, tables);
    tables.onTimeoutsChanged();
    synProxies = new SynProxyManager(maps, tables, trafficCounters);
    sweeps =
        new SweepCycle(
            sweep, maps, tables, tableReader, settings, clock, synProxies, devices != null);
    synProxySwitch = new SynProxySwitch(new ServiceRecords(maps.services, maps.serviceLimit()));
    recorder = new SyncRecordConfigurer(maps, devices);
    tracer = new PacketTracer(maps, tables::setTracing);
    connectionLog = new ConnectionLogRing(maps, pins.fs(), pins.path());
    opened.push(connectionLog::close);
    collisionProber = new PortCollisionProber(maps, mainTable, tableReader, clock);
    redispatchMonitor =
        new RedispatchMonitor(
            maps,
            tableReader,
            portSlot -> synProxies.retransmitNow(portSlot, clock.now(), clock.jiffiesPerSecond()),
            collisionProber::onSignal);
    serverChoiceQuery = new ServerChoiceQuery(maps);
    tableReader.publish(tables.services());
    sharedConnections =
        new XdpConnectionStore(
            maps,
            mainTable,
            halfOpenTable,
            tables,
            tableReader,
            clock::now,
            settings::timeoutsByState,
            clock.jiffiesPerSecond(),
            sweep::onPeerEntriesWritten);
  }

  @Override
  public void configure(PlaneSpec spec) {
    network.nextHops().virtualAddresses(spec.virtualAddresses());
    tables.directors().configure(spec.directors());
    setSysctls(IpvsSysctls.of(spec));
    if (devices != null) {
      devices.tcxPosition(
          spec.isOn("attach_last") ? TcxChain.Position.LAST : TcxChain.Position.FIRST);
      devices.setNativeXdp(spec.nativeXdp());
    }
    ServiceTable.Timeouts configuredTimeouts =
        IpvsSysctls.timeouts(spec.settings()).withDefaults(ServiceTable.Timeouts.IPVS_DEFAULTS);
    if (!configuredTimeouts.equals(timeouts())) {
      timeouts(configuredTimeouts);
    }
  }

  /** Copies everything that {@link #configure} has set from the plane that this plane replaces. */
  public void copyConfigurationFrom(XdpPlane previous) {
    network.nextHops().virtualAddresses(previous.network.nextHops().sources().virtualAddresses());
    tables.directors().configure(previous.tables.directors().addresses());
    mainTable.copyEntryCountFrom(previous.mainTable);
    setSysctls(previous.sysctls());
    timeouts(previous.timeouts());
    recorder.configureLike(previous.recorder);
    if (devices != null && previous.devices != null) {
      devices.copySettingsFrom(previous.devices);
    }
  }

  /**
   * Loads the optional programs that the plane to be replaced has needed. May be called from any
   * thread.
   */
  public void loadSameProgramsAs(XdpPlane previous) {
    maps.programs().loadSameAs(previous.maps.programs());
  }

  /**
   * Takes over the counts that a replaced plane has not reported. Call it after that plane has
   * stopped forwarding.
   */
  public void takeUnreportedCountsFrom(XdpPlane previous) {
    redispatchMonitor.inheritMovesFrom(previous.redispatchMonitor);
    connectionLog.inheritLossesFrom(previous.connectionLog);
  }

  /**
   * Changes the settings that correspond to the sysctls of IPVS. They apply from the next packet
   * on.
   */
  public void setSysctls(IpvsSysctls sysctls) {
    settings.setSysctls(sysctls);
    sweeps.onExpiryChanged();
  }

  /** Returns the active settings that correspond to the sysctls of IPVS. */
  public IpvsSysctls sysctls() {
    return settings.sysctls();
  }

  @Override
  public ServiceTable.Timeouts timeouts() {
    return settings.timeouts();
  }

  @Override
  public void timeouts(ServiceTable.Timeouts wanted) {
    settings.timeouts(wanted);
    sweeps.onExpiryChanged();
    tables.onTimeoutsChanged();
  }

  /**
   * Moves the sweep to a background thread. From then on, {@link #tick} only schedules the next
   * sweep and publishes the results of the last one.
   */
  public void sweepInBackground() {
    sweeper.startThread();
  }

  /** Returns how many bytes of the connection tables the last sweep has read, for tests. */
  long sweptBytes() {
    return sweep.sweptBytes();
  }

  /**
   * Prepares this plane to replace another, so that the first {@link #apply} does not have to copy
   * all of that plane's connections.
   *
   * @return a task that copies the connections. It may run on any thread, and this plane must not
   *     be used until it has finished
   */
  public Runnable prepareToReplace(XdpPlane previous, ServiceTable desired) {
    copyConfigurationFrom(previous);
    var _ = writeTables(desired);
    previous.sweeps.setBeingCopied(true);
    migration.prepare(tables);
    boolean firstFullNat = maps.hasFullNat() && !previous.maps.hasFullNat();
    return () -> {
      if (firstFullNat) {
        // Load these programs here, so that the owner thread does not have to wait for the
        // verifier.
        maps.programs().enableFullNat();
      }
      migration.copy(tables, previous.sweeper::pause);
    };
  }

  /**
   * Returns whether this plane has begun to take the pins and devices of the plane that it
   * replaces. That cannot be undone.
   */
  public boolean hasTakenOver() {
    return migration.hasTakenOver();
  }

  @Override
  public void inheritConnections(Supplier<ServiceTable> expected) {
    if (maps.replaces()) {
      var _ = writeTables(expected.get());
      migration.prepare(tables);
      migration.copy(tables, () -> {});
    }
  }

  @Override
  public Map<VirtualServer.Key, Map<RealKey, Boolean>> adoptedServers() {
    Map<VirtualServer.Key, Map<RealKey, Boolean>> all = new LinkedHashMap<>();
    tables.services().stream()
        .filter(s -> !s.removed)
        .forEach(s -> all.put(s.key, s.weightedByServer()));
    return all;
  }

  @Override
  public boolean reserveCapacity(PlaneSpec spec) {
    tables.ipv6().prepareReload(spec.ipv6());
    return true;
  }

  /** Stops the sweeps, because another plane is about to take over. */
  public void pauseSweeps() {
    sharedConnections.deferRecordsToCoreThread(true);
    sweeper.pause();
  }

  /** Resumes the sweeps and normal operation after an attempt to replace this plane has failed. */
  public void resumeSweeps() {
    sweeps.setBeingCopied(false);
    sharedConnections.deferRecordsToCoreThread(false);
    settings.endMigration();
    sweeper.resume();
  }

  /** Sets the time in seconds for the BPF programs and the sweep, in tests. */
  void setClock(double seconds) {
    clock.set(seconds);
  }

  PlaneMaps maps() {
    return maps;
  }

  private void onNextHopChanged(java.net.InetAddress address) {
    tables.onHopChanged(address);
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    try {
      ApplyResult result = writeTables(desired);
      migration.takeOver(tables);
      connectionLog.pin();
      try {
        if (devices != null) {
          devices.attach(tables.hasLocalNatServer());
          recorder.onAttached();
        }
      } finally {
        migration.complete(tables, sweeper::execute);
        sharedConnections.onSchedulesChanged();
      }
      if (sweeps.publishServices()) {
        sharedConnections.onServicesChanged();
      }

      return result;
    } catch (BpfException e) {
      String refused = "the kernel refused a change of the plane: ";
      Diagnosis rejection = BpfCompiler.OF_THIS_BUILD.diagnose(e).orElse(null);
      if (rejection == null) {
        throw new PlaneException(refused + e.getMessage(), e);
      }
      // The diagnosis omits the verifier's output, which a bug report needs.
      LOG.log(System.Logger.Level.WARNING, "{0}", refused + e.getMessage());
      throw new PlaneException(rejection.prefixed("the services cannot be applied: "), e);
    }
  }

  /**
   * Writes the supported services into the maps, after loading the optional programs that they
   * need.
   */
  private ApplyResult writeTables(ServiceTable desired) {
    sweeps.onExpiryChanged();
    List<ServiceTable.Service> supported =
        unsupportedServices.check(desired).isEmpty()
            ? desired.services()
            : desired.services().stream().filter(s -> EbpfServiceRules.check(s).isEmpty()).toList();
    supported = synProxies.resolve(supported);
    redispatchMonitor.prepare(supported);
    connectionLog.prepare(supported);
    if (maps.hasFullNat() && supported.stream().anyMatch(ServiceMapWriter::hasFullNat)) {
      maps.programs().enableFullNat();
    }
    ServiceTable table =
        supported.equals(desired.services()) ? desired : desired.withServices(supported);
    return tables.apply(table, clock.now());
  }

  @Override
  public List<Unsupported> unsupportedServices(ServiceTable desired) {
    return unsupportedServices.check(desired);
  }

  @Override
  public Map<ServiceTable.RealKey, Diagnosis> unusableServers(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    return tables.findUnusableServers(service, reals);
  }

  @Override
  public List<ServiceCounters> counters() {
    return tableReader.counters();
  }

  @Override
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    return tableReader.counters(services);
  }

  @Override
  public Map<String, Long> drops(VirtualServer.Key service) {
    return tableReader.drops(service);
  }

  @Override
  public Map<VirtualServer.Key, ConnectionAttempts> attempts() {
    return sweeps.areAttemptsLate() ? Map.of() : sweep.activity().attempts();
  }

  @Override
  public boolean areAttemptsLate() {
    return sweeps.areAttemptsLate();
  }

  @Override
  public Set<VirtualServer.Key> changedServices() {
    return sweep.activity().changedServices();
  }

  @Override
  public Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> services) {
    return sweep.activity().handshakes(services);
  }

  @Override
  public java.net.@Nullable InetAddress waitingClient(VirtualServer.Key service) {
    return sweep.activity().waitingClient(service);
  }

  @Override
  public List<Handshake> incompleteHandshakes(Set<VirtualServer.Key> services) {
    return sweep.incompleteHandshakes(services);
  }

  @Override
  public @Nullable ExpiredConnections expiredConnections(VirtualServer.Key service) {
    return sweep.expiredConnections(service);
  }

  @Override
  public List<Connection> connections(int limit) {
    return tableReader.connections(limit, expiryClock());
  }

  @Override
  public Page connections(long from, boolean templates) {
    return tableReader.connections(from, templates, expiryClock());
  }

  private MapReportReader.ExpiryClock expiryClock() {
    return new MapReportReader.ExpiryClock(
        clock.now(), settings.timeoutsByState(), clock.jiffiesPerSecond());
  }

  @Override
  public ConnectionStore connectionStore() {
    return sharedConnections;
  }

  @Override
  public void configureSyncRecords(PlaneSyncSettings recording) {
    recorder.configure(recording);
    if (!recording.recipients().isEmpty()) {
      sharedConnections.loadPrograms();
    }
  }

  @Override
  public void awaitConnections(boolean awaited) {
    settings.awaitConnections(awaited);
  }

  @Override
  public void leave() {
    settings.leave();
  }

  @Override
  public void virtualMacOverdueAt(long nanos, boolean holdResets) {
    settings.virtualMacOverdueAt(nanos, holdResets);
  }

  @Override
  public long connectionTableSize() {
    return size().connections();
  }

  @Override
  public List<LocalPorts> localPorts() {
    return maps.hasFullNat()
        ? tables.localPorts(tableReader::counters, sweep.activity()::halfClosed)
        : List.of();
  }

  /**
   * Returns whether, since the last call, a connection of another site has found no room, or a
   * full-NAT connection has failed although its server had free local ports. That happens when
   * other servers or local addresses occupy the slots of those ports in the shared port table.
   */
  public boolean pollNeedsRoom() {
    return settings.pollPortTableFull() || sharedConnections.quota.pollRefused();
  }

  @Override
  public boolean isProxying(VirtualServer.Key service) {
    return synProxySwitch.isOn(tables.service(service));
  }

  @Override
  public List<PlaneWarning> warnings() {
    return Stream.concat(synProxies.warnings().stream(), Stream.ofNullable(firewall.warning()))
        .toList();
  }

  @Override
  public TableUse tableUse() {
    // The main table has two slots for each connection of its nominal capacity.
    return new TableUse(
        mainTable.entries(), 2 * connectionTableSize(), evictionMonitor.wasRecentlyFull());
  }

  /** Returns the plane's capacity. An adopted plane may be larger than requested. */
  public PlaneSize size() {
    return MapSizes.of(maps);
  }

  /**
   * Returns whether CPUs have come online that have no per-CPU counters. Such CPUs share one row of
   * counters, which is slower.
   */
  public boolean hasUnprovisionedCpus() {
    return OnlineCpus.limit() > maps.cpuCount();
  }

  /** Returns whether the last service table did not fit into the maps. */
  public boolean isOutgrown() {
    return tables.isOutgrown() || synProxies.needsFullNatTables();
  }

  /**
   * Returns the number of entries in the main connection table at the last {@link #tick}. Half-open
   * connections are in a separate table and are not included.
   */
  public long entries() {
    return mainTable.entries();
  }

  @Override
  public void tick() {
    maps.programs().connectTailCalls();
    sweeps.tick(sweeper);
    evictionMonitor.tick();
    tracer.tick();
    recorder.tick();
    redispatchMonitor.tick();
    if (synProxies.isUsed()) {
      synProxySwitch.tick(tables.services(), clock.now(), clock.jiffiesPerSecond());
    }
    tables.tick();
    tickNetwork();
    if (maps.hasFullNat()) {
      tables.refreshFullNatSources();
    }
    boolean _ = HostNetworkFollower.refreshIpsecPolicies(tables);
    if (devices != null) {
      devices.tick();
    }
    refreshDevices();
  }

  /** Runs the part of a tick that picks up changes of the kernel's routes and neighbors. */
  void tickNetwork() {
    network.tick(tables);
  }

  @Override
  public PacketTraceBatch trace(PacketTraceBatch.Filter filter, int after) {
    tables.ipv6().prepareTrace(filter);
    return tracer.trace(filter, after, tableReader.keyLookup());
  }

  @Override
  public List<LoggedConnection> takeLoggedConnections(int maxCount) {
    return connectionLog.take(maxCount);
  }

  @Override
  public long takeLogOverflow() {
    return connectionLog.takeOverflow();
  }

  @Override
  public PredictedServerChoice predictServer(PredictedServerChoice.Packet packet) {
    try {
      return serverChoiceQuery.query(packet, tableReader, expiryClock());
    } catch (BpfException | SyscallException e) {
      throw new PlaneException(
          "this kernel does not say which server a client would get: " + e.getMessage(), e);
    }
  }

  /**
   * Returns the file descriptors that become readable when the network configuration changes. The
   * caller should then call {@link #onNetworkChange}; otherwise the change is picked up at the next
   * {@link #tick}.
   */
  public List<Integer> networkFds() {
    return network.fds();
  }

  /**
   * Returns the file descriptor that becomes readable when the BPF programs signal an event, such
   * as failing handshakes. The caller should then call {@link #onSignals}.
   */
  public int signalFd() {
    return redispatchMonitor.fd();
  }

  /**
   * Notifies the listener of the servers at which handshakes fail, and probes connection entries
   * that may be stale.
   */
  public void onSignals() {
    redispatchMonitor.onSignals();
    if (devices != null) {
      TcpAckProbe.sendTransparently(takeCollisionProbes());
    }
  }

  /**
   * Removes and returns the pending collision probes. A plane without devices sends no probes, so
   * tests can read them here.
   */
  List<TcpAckProbe> takeCollisionProbes() {
    return collisionProber.takeProbes();
  }

  @Override
  public void setListener(Consumer<PlaneEvent> listener) {
    network.nextHops().onRepaired(text -> listener.accept(new PlaneEvent.Repaired(text)));
    sweeps.setListener(listener);
    synProxySwitch.listener(listener);
    redispatchMonitor.listener(listener);
  }

  /**
   * Processes the pending notifications about links, routes, neighbors and IPsec policies.
   *
   * @return whether anything other than a neighbor has changed, including changes that a {@link
   *     #tick} has already processed. Neighbors do not count, because on a large network they
   *     change all the time
   */
  public boolean onNetworkChange() {
    boolean changed = network.refresh(tables);
    if (changed) {
      refreshDevices();
    }
    return changed;
  }

  @Override
  public void firewall(FirewallNat translation) {
    firewall.set(translation);
  }

  /** Applies these IPsec policies as if the kernel had reported them, for tests. */
  void ipsecPolicies(IpsecPolicyMatcher rules) {
    boolean _ = HostNetworkFollower.followIpsecPolicies(tables, tables.ipsec().setRules(rules));
  }

  private void refreshDevices() {
    if (devices != null) {
      devices.refresh(tables.hasLocalNatServer());
    }
  }

  @Override
  public Status status() {
    Map<String, Long> verdicts = new LinkedHashMap<>();
    trafficCounters.verdicts().forEach((v, n) -> verdicts.put(v.label(), n));
    // UNTOLD counts the packets that were cut or dropped so that a server could not receive a false
    // client address.
    return status(verdicts, events().getOrDefault(Event.UNTOLD, 0L));
  }

  @Override
  public Status attachmentStatus() {
    return status(Map.of(), 0);
  }

  private Status status(Map<String, Long> verdicts, long clientAddressLosses) {
    return new Status(
        "xdp",
        options.mode().name().toLowerCase(java.util.Locale.ROOT),
        maps.adopted(),
        devices == null ? List.of() : devices.status(),
        verdicts,
        clientAddressLosses);
  }

  /**
   * Returns the counts of the events that accompany packet verdicts, since the plane was created.
   */
  Map<Event, Long> events() {
    return trafficCounters.events();
  }

  /** Returns the programs that have been loaded so far, with their instruction counts. */
  public List<BpfProgram.ProgramInfo> programs() {
    return maps.programs().infos();
  }

  @Override
  public void remove() {
    if (devices != null) {
      devices.detachAll();
    }
    pins.remove();
    close();
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    sweeper.close();
    sweep.close();
    migration.close();
    recorder.close();
    connectionLog.close();
    if (devices != null) {
      devices.close();
    }
    network.close();
    sharedConnections.close();
    maps.close();
    pins.close();
  }
}
