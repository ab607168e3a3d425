package dev.sluice.plane.xdp;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFeatures;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.OnlineCpus;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.RouteMonitor;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.XfrmPolicies;
import dev.sluice.linux.socket.TcpProbe;
import dev.sluice.lvs.Attempts;
import dev.sluice.lvs.LoggedConnection;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PlaneWarning;
import dev.sluice.lvs.ServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.Trace;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.Recording;
import dev.sluice.plane.xdp.attach.HookPolicy;
import dev.sluice.plane.xdp.attach.PinDirectory;
import dev.sluice.plane.xdp.attach.PlaneDevices;
import dev.sluice.plane.xdp.connection.ConnectionTable;
import dev.sluice.plane.xdp.connection.EvictionWatch;
import dev.sluice.plane.xdp.flood.FloodMonitor;
import dev.sluice.plane.xdp.flood.SynProxies;
import dev.sluice.plane.xdp.flood.SynProxySwitch;
import dev.sluice.plane.xdp.inspect.CollisionProbes;
import dev.sluice.plane.xdp.inspect.LogRing;
import dev.sluice.plane.xdp.inspect.Redispatches;
import dev.sluice.plane.xdp.inspect.ServerQuestion;
import dev.sluice.plane.xdp.inspect.TableReader;
import dev.sluice.plane.xdp.inspect.Tracer;
import dev.sluice.plane.xdp.layout.Event;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.ServiceRecords;
import dev.sluice.plane.xdp.maps.Machine;
import dev.sluice.plane.xdp.maps.MapSizes;
import dev.sluice.plane.xdp.maps.PlaneClock;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PlaneSettings;
import dev.sluice.plane.xdp.maps.Programs;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.maps.StartRefusal;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.PlaneSize;
import dev.sluice.plane.xdp.route.DefaultRoutes;
import dev.sluice.plane.xdp.route.IpsecRules;
import dev.sluice.plane.xdp.route.NextHops;
import dev.sluice.plane.xdp.route.UsedHops;
import dev.sluice.plane.xdp.service.ServiceTables;
import dev.sluice.plane.xdp.service.TrafficCounters;
import dev.sluice.plane.xdp.service.UnsupportedServices;
import dev.sluice.plane.xdp.sweep.Sweep;
import dev.sluice.plane.xdp.sweep.Sweeper;
import dev.sluice.plane.xdp.transfer.Migration;
import dev.sluice.plane.xdp.transfer.Recorder;
import dev.sluice.plane.xdp.transfer.SharedConnections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The forwarding plane in eBPF. The packets' way is in {@code src/main/bpf}; this object fills its
 * tables, attaches it, keeps next hops current and expires connections.
 *
 * <p>Everything in the kernel is pinned under {@code /sys/fs/bpf/sluice/}, in a directory named by
 * network namespace and instance: forwarding goes on when the process dies, and the next {@link
 * #open} takes it over. One thread owns the object; {@link #status}, {@link #counters} and {@link
 * #connections} may be called from any.
 */
public final class XdpPlane implements Plane {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** A flood that returns sooner is reported as one. */
  private static final int CALM_SECONDS = 10;

  private final Options options;
  private final PinDirectory pins;
  private final PlaneMaps maps;
  private final NextHops hops;
  private final UsedHops usedHops;
  private final DefaultRoutes defaultRoutes;

  /** Null: the kernel has none. */
  private final @Nullable XfrmPolicies policies;

  private final TrafficCounters counting;
  private final ServiceTables tables;
  private final ConnectionTable main;

  private final TableReader readings;
  private final Sweep sweep;
  private final Sweeper sweeper = new Sweeper();
  private final UnsupportedServices unsupported = new UnsupportedServices();

  private final EvictionWatch full;

  private final FloodMonitor floods;
  private final Migration migration;
  private final SynProxies synProxies;
  private final SynProxySwitch synProxySwitch;
  private final SharedConnections shared;
  private final Recorder recorder;
  private final Tracer tracer;
  private final LogRing log;
  private final Redispatches redispatches;
  private final CollisionProbes collisions;
  private final ServerQuestion question;
  private final PlaneClock clock;
  private final PlaneSettings settings;

  /** Null: a test's plane, which is on none. */
  private final @Nullable PlaneDevices devices;

  /** Another plane is copying the entries, so the numbers in them must keep their meaning. */
  private boolean copied;

  /** Counts tables and changes of timeouts, after which entries may expire sooner. */
  private long revision;

  private boolean attemptsLate;

  private Translation firewall = Translation.NONE;
  private boolean closed;

  /** Servers have come or gone since the last table, not by a table. */
  private boolean serversChanged;

  /**
   * How a plane stands in the world; tests leave parts of it out.
   *
   * @param pinned kept in a bpffs
   * @param attached put on devices
   * @param testClock time is what {@link #setClock} says
   */
  record Setting(boolean pinned, boolean attached, boolean testClock) {
    static final Setting REAL = new Setting(true, true, false);
  }

  private XdpPlane(
      Options options, Setting setting, PlaneMaps maps, PinDirectory pins, HookPolicy hooks) {
    this.options = options;
    this.pins = pins;
    this.maps = maps;
    clock = new PlaneClock(maps, setting.testClock);
    settings = new PlaneSettings(maps.config, clock.perSecond(), options.compatibility().knobs());

    counting = new TrafficCounters(maps);
    main = new ConnectionTable(maps.connections, maps.clients6, maps);
    var embryonic = new ConnectionTable(maps.embryos, maps.embryos6, maps);
    readings = new TableReader(maps, counting, main, embryonic);
    sweep = new Sweep(maps, main, embryonic, readings, counting, clock);
    full = new EvictionWatch(maps);

    floods = new FloodMonitor(maps.services);
    migration = new Migration(maps, pins.fs(), pins.path(), clock::now);
    hops = new NextHops(RouteNetlink.open(), RouteMonitor.open(), this::hopChanged);
    usedHops = new UsedHops(maps.map(Layout.USED_HOPS_MAP).mmap());
    defaultRoutes =
        new DefaultRoutes(maps.map(Layout.DEFAULT_ROUTES_MAP).mmap(), maps.config, clock::now);
    hops.onRoutingChanged(defaultRoutes::withdraw);
    devices = setting.attached ? new PlaneDevices(hooks, maps, pins, hops) : null;
    // A plane taken over learns here where its servers are: by which devices must be known.
    policies = setting.attached ? XfrmPolicies.open() : null;
    tables = new ServiceTables(maps, hops, counting, options, policies);
    tables.timesChanged();
    synProxies = new SynProxies(maps, tables, counting);
    synProxySwitch = new SynProxySwitch(new ServiceRecords(maps.services, maps.serviceLimit()));
    recorder = new Recorder(maps, devices);
    tracer = new Tracer(maps, tables::trace);
    log = new LogRing(maps, pins.fs(), pins.path());
    collisions = new CollisionProbes(maps, main, readings, clock);
    redispatches =
        new Redispatches(
            maps,
            readings,
            place -> synProxies.retry(place, clock.now(), clock.perSecond()),
            collisions::onSignal);
    question = new ServerQuestion(maps);
    readings.publish(tables.services());
    shared =
        new SharedConnections(
            maps,
            main,
            embryonic,
            tables,
            readings,
            clock::now,
            settings::timeoutsByState,
            clock.perSecond(),
            sweep::copied);
  }

  /**
   * Takes over the plane that runs here, or makes one; its programs are loaded where they are not
   * the same as before. That may take seconds, so another thread may do it than the one that owns
   * the plane then. Interrupted, it ends after the program that the kernel is busy with, and leaves
   * everything as it was.
   *
   * @throws PlaneException when the kernel cannot carry the plane; the message has the remedy
   * @throws CancellationException when the thread was interrupted
   */
  public static XdpPlane open(Options options) {
    return open(options, Setting.REAL);
  }

  /** The same, with the programs that a configuration needs: those of native XDP and of IPv6. */
  public static XdpPlane open(Options options, PlaneSpec spec) {
    return open(options, Setting.REAL, spec, PlaneMaps::load);
  }

  /** Why this process can never have one, in a few words; empty: it may. */
  public static Optional<String> lacking() {
    try {
      Machine _ = Machine.here();
    } catch (PlaneException e) {
      return Optional.of("there are no BPF programs for " + System.getProperty("os.arch"));
    }
    return BpfFeatures.lacking();
  }

  /**
   * Loads the programs that {@link #open} would, and drops them; nothing is pinned or attached.
   *
   * @throws BpfException when they cannot be loaded
   */
  public static void tryPrograms(Options options, PlaneSpec spec) {
    PinDirectory none = PinDirectory.none();
    Set<Part> parts = EnumSet.of(Part.TC);
    parts.addAll(parts(HookPolicy.of(options, spec.nativeXdp(), none)));
    Set<Part> all = spec.ipv6() ? Part.withIpv6(parts) : parts;
    PlaneMaps.open(options, false, null, none.path(), all, PlaneMaps::load).close();
  }

  /** Whether a plane forwards here whose daemon was killed, of this version or another. */
  public static boolean isLeftBehind(Options options) {
    return PinDirectory.isLeftBehind(options.instance());
  }

  /** Whether the plane that runs here can be found, for another one to take its place. */
  public static boolean isReplaceable(Options options) {
    return PinDirectory.holdsPlane(options.instance());
  }

  static XdpPlane open(Options options, Setting setting) {
    return open(options, setting, PlaneSpec.NONE, PlaneMaps::load);
  }

  static XdpPlane open(Options options, Setting setting, PlaneSpec spec, PlaneMaps.Maker maker) {
    Machine _ = Machine.here(); // refuses others before anything is made
    PinDirectory pins = PinDirectory.none();
    boolean ranBefore = false;
    PlaneMaps maps = null;
    try {
      if (setting.pinned) {
        pins = PinDirectory.open(options.instance());
        ranBefore = pins.isUsed();
      }
      HookPolicy hooks = HookPolicy.of(options, spec.nativeXdp(), pins);
      Set<Part> parts = setting.attached ? parts(hooks) : Set.of();
      if (spec.ipv6()) {
        parts = Part.withIpv6(parts);
      }
      maps = PlaneMaps.open(options, setting.testClock, pins.fs(), pins.path(), parts, maker);
      Programs.requireGoingOn();
      return new XdpPlane(options, setting, maps, pins, hooks);
    } catch (RuntimeException | UnsatisfiedLinkError e) {
      boolean interrupted = Thread.interrupted(); // else nothing more could be done to the pins
      abandon(maps, pins, ranBefore);
      if (interrupted) {
        Thread.currentThread().interrupt();
        throw new CancellationException("the plane is not needed any more");
      }
      if (e instanceof BpfException || e instanceof SyscallException || e instanceof Error) {
        throw StartRefusal.of(e, bytes(options));
      }
      throw e;
    }
  }

  /** The programs that the devices of this machine need. */
  static Set<Part> parts(HookPolicy hooks) {
    try (RouteNetlink netlink = RouteNetlink.open()) {
      return hooks.parts(netlink.links());
    }
  }

  /** Tests: a plane that is pinned nowhere, with programs that are loaded; it closes them. */
  static XdpPlane with(PlaneMaps loaded, Options options, Setting setting) {
    PinDirectory none = PinDirectory.none();
    return new XdpPlane(options, setting, loaded, none, HookPolicy.of(options, List.of(), none));
  }

  /** Cleans up after a failure; a plane that ran before stays. */
  private static void abandon(@Nullable PlaneMaps maps, PinDirectory pins, boolean ranBefore) {
    if (maps != null) {
      maps.close();
    }
    if (!ranBefore) {
      pins.unpin();
    }
    pins.removeIfEmpty();
    pins.close();
  }

  @Override
  public void configure(PlaneSpec spec) {
    hops.virtualAddresses(spec.virtualAddresses());
    tables.directors().configure(spec.directors());
    set(IpvsSysctls.of(spec.settings()));
    if (devices != null) {
      devices.place(spec.isOn("attach_last") ? Tcx.Place.LAST : Tcx.Place.FIRST);
      devices.nativeXdp(spec.nativeXdp());
    }
    ServiceTable.Timeouts next =
        IpvsSysctls.timeouts(spec.settings()).or(ServiceTable.Timeouts.IPVS);
    if (!next.equals(timeouts())) {
      timeouts(next);
    }
  }

  /** Takes over all that {@link #configure} has set in the plane that this one replaces. */
  public void configureLike(XdpPlane before) {
    hops.virtualAddresses(before.hops.virtualAddresses());
    tables.directors().configure(before.tables.directors().addresses());
    main.countLike(before.main);
    set(before.knobs());
    timeouts(before.timeouts());
    recorder.setLike(before.recorder);
    if (devices != null && before.devices != null) {
      devices.placeLike(before.devices);
    }
  }

  /** Loads the programs that the plane to be replaced has needed; on any thread. */
  public void loadProgramsLike(XdpPlane before) {
    maps.programs().needLike(before.maps.programs());
  }

  /** Takes the counts that a replaced plane has not reported, once it forwards no more. */
  public void takeCountsOf(XdpPlane before) {
    redispatches.takeOver(before.redispatches);
    log.takeOver(before.log);
  }

  /** Changes settings, which apply from the next packet on. */
  public void set(IpvsSysctls knobs) {
    settings.set(knobs);
    revision++;
  }

  /** The settings in force. */
  public IpvsSysctls knobs() {
    return settings.knobs();
  }

  @Override
  public ServiceTable.Timeouts timeouts() {
    return settings.timeouts();
  }

  @Override
  public void timeouts(ServiceTable.Timeouts wanted) {
    settings.timeouts(wanted);
    revision++;
    tables.timesChanged();
  }

  /** From now on {@link #tick} leaves the tables to another thread, and takes its last results. */
  public void sweepInBackground() {
    sweeper.background();
  }

  /** Tests: how much of the connection tables the last tick has read. */
  long sweptBytes() {
    return sweep.sweptBytes();
  }

  /**
   * Prepares to replace a plane, so that the first {@link #apply} need not walk its tables.
   *
   * @return the work of copying the connections, for any thread; this plane must be left alone
   *     meanwhile
   */
  public Runnable prepareToReplace(XdpPlane before, ServiceTable desired) {
    configureLike(before);
    var _ = write(desired);
    before.copied = true;
    migration.prepare(tables);
    boolean firstFullNat = maps.hasFullNat() && !before.maps.hasFullNat();
    return () -> {
      if (firstFullNat) {
        maps.programs().needFullNat(); // else the owner would wait for the verifier
      }
      migration.copy(tables, before.sweeper::pause);
    };
  }

  @Override
  public void inherit(Supplier<ServiceTable> expected) {
    if (maps.replaces()) {
      var _ = write(expected.get());
      migration.prepare(tables);
      migration.copy(tables, () -> {});
    }
  }

  @Override
  public boolean reserve(PlaneSpec spec) {
    tables.ipv6().prepareReload(spec.ipv6());
    return true;
  }

  /** Stops sweeping, as another plane is about to take over. */
  public void pauseSweeps() {
    shared.leaveRecordsToOwner(true);
    sweeper.pause();
  }

  /** Goes on after an attempt to replace this plane has failed. */
  public void resumeSweeps() {
    copied = false;
    shared.leaveRecordsToOwner(false);
    settings.endMigration();
    sweeper.resume();
  }

  /** Tests: the time in seconds, for programs and sweep. */
  void setClock(double seconds) {
    clock.set(seconds);
  }

  PlaneMaps maps() {
    return maps;
  }

  private void hopChanged(java.net.InetAddress address) {
    tables.hopChanged(address);
  }

  @Override
  public ApplyResult apply(ServiceTable desired) {
    try {
      ApplyResult result = write(desired);
      migration.enter(tables);
      log.pin();
      try {
        if (devices != null) {
          devices.attach(tables.servesHere());
          recorder.onAttached();
        }
      } finally {
        migration.complete(tables, sweeper::execute);
        shared.tablesChanged();
      }
      if (readings.publish(tables.services()) || serversChanged) {
        serversChanged = false;
        shared.servicesChanged();
      }

      return result;
    } catch (BpfException e) {
      throw new PlaneException("the kernel refused a change of the plane: " + e.getMessage(), e);
    }
  }

  private ApplyResult write(ServiceTable desired) {
    revision++;
    List<ServiceTable.Service> carried =
        unsupported.of(desired).isEmpty()
            ? desired.services()
            : desired.services().stream().filter(s -> UnsupportedServices.of(s).isEmpty()).toList();
    carried = synProxies.possible(carried);
    redispatches.prepare(carried);
    log.prepare(carried);
    if (maps.hasFullNat() && carried.stream().anyMatch(ServiceTables::hasFullNat)) {
      maps.programs().needFullNat();
    }
    ServiceTable table = carried.equals(desired.services()) ? desired : desired.with(carried);
    return tables.apply(table, clock.now());
  }

  @Override
  public List<Unsupported> unsupported(ServiceTable desired) {
    return unsupported.of(desired);
  }

  @Override
  public Map<ServiceTable.RealKey, Diagnosis> unusable(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    return tables.unusable(service, reals);
  }

  @Override
  public List<ServiceCounters> counters() {
    return readings.counters();
  }

  @Override
  public List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    return readings.counters(services);
  }

  @Override
  public Map<String, Long> drops(VirtualServer.Key service) {
    return readings.drops(service);
  }

  @Override
  public Map<VirtualServer.Key, Attempts> attempts() {
    return attemptsLate ? Map.of() : sweep.activity().attempts();
  }

  @Override
  public boolean areAttemptsLate() {
    return attemptsLate;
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
  public List<Connection> connections(int limit) {
    return readings.connections(limit, readingClock());
  }

  @Override
  public Page connections(long from, boolean templates) {
    return readings.connections(from, templates, readingClock());
  }

  private TableReader.Clock readingClock() {
    return new TableReader.Clock(clock.now(), settings.timeoutsByState(), clock.perSecond());
  }

  @Override
  public ConnectionStore connectionStore() {
    return shared;
  }

  @Override
  public void record(Recording recording) {
    recorder.set(recording);
    if (!recording.recipients().isEmpty()) {
      shared.loadPrograms();
    }
  }

  @Override
  public void awaitConnections(boolean awaited) {
    settings.awaitConnections(awaited);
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
        ? tables.localPorts(readings::counters, sweep.activity()::halfClosed)
        : List.of();
  }

  /**
   * Whether, since the last call, full NAT has dropped a connection although its server had free
   * ports: other servers or local addresses had their slots in the table of ports.
   */
  public boolean pollPortsCrowded() {
    return settings.pollPortsCrowded();
  }

  @Override
  public boolean isProxying(VirtualServer.Key service) {
    return synProxySwitch.isOn(tables.service(service));
  }

  @Override
  public List<PlaneWarning> warnings() {
    return synProxies.warnings();
  }

  @Override
  public TableUse tableUse() {
    return new TableUse(main.entries(), 2 * connectionTableSize(), full.lately());
  }

  /** The plane's size; an adopted plane may be larger than requested. */
  public PlaneSize size() {
    return MapSizes.of(maps);
  }

  /** The memory of such a plane's tables, in bytes. */
  public static long bytes(Options options) {
    return PlaneMaps.bytes(options);
  }

  /** Whether processors were added that have to share their counters, which is slower. */
  public boolean lacksProcessors() {
    return OnlineCpus.limit() > maps.processors();
  }

  /** Whether the last service table did not fit. */
  public boolean outgrown() {
    return tables.outgrown() || synProxies.lacksRoom();
  }

  /**
   * Entries of the table of connections at the last {@link #tick}; half open ones lie elsewhere.
   */
  public long entries() {
    return main.entries();
  }

  @Override
  public void tick() {
    var next = new Sweep.Settings(settings.timeoutsByState().clone(), settings.defend(), revision);
    attemptsLate = true; // until a sweep publishes its results
    sweeper.tick(() -> sweep(next), this::swept);
    full.tick();
    tracer.tick();
    recorder.tick();
    redispatches.tick();
    if (synProxies.isUsed()) {
      synProxySwitch.tick(tables.services(), clock.now(), clock.perSecond());
    }
    tables.tick();
    tickNetwork();
    if (maps.hasFullNat()) {
      tables.refreshPorts();
    }
    boolean _ = followPolicies();
    if (devices != null) {
      devices.tick();
    }
    followLinks();
  }

  /** The part of a tick that follows the kernel's routes and neighbours. */
  void tickNetwork() {
    hops.tick();
    hops.confirm(usedHops);
    defaultRoutes.tick();
  }

  /** On the sweeper's thread. */
  private void sweep(Sweep.Settings with) {
    if (!sweep.run(with)) {
      return;
    }
    // While resets are held back, the answer to a probe would be dropped.
    List<TcpProbe> probes = settings.awaitsConnections() ? List.of() : sweep.probeClients();
    if (devices != null) {
      TcpProbe.send(probes);
    }
    if (!settings.awaitsConnections()) {
      sweep.releaseFtpClients();
    }
    if (!sweep.isStandby()) {
      synProxies.tick(clock.now(), clock.perSecond());
    }
  }

  private void swept() {
    sweep.publish();
    attemptsLate = false;
    int now = clock.now();
    int handshake = settings.timeoutsByState()[ConnectionState.SYN_RECV.number()];
    floods.tick(
        sweep.flooded() ? tables.services() : List.of(),
        now,
        CALM_SECONDS * clock.perSecond(),
        handshake);
    if (!copied && tables.forgetIdle(sweep.activity()::entries, now, clock.perSecond())) {
      serversChanged |= readings.publish(tables.services());
    }
  }

  @Override
  public Trace trace(Trace.Filter filter, int after) {
    tables.ipv6().prepareTrace(filter);
    return tracer.trace(filter, after, readings.names());
  }

  @Override
  public List<LoggedConnection> takeLoggedConnections(int most) {
    return log.take(most);
  }

  @Override
  public long takeLogOverflow() {
    return log.takeOverflow();
  }

  @Override
  public ServerChoice choice(ServerChoice.Packet packet) {
    try {
      return question.ask(packet, readings, readingClock());
    } catch (BpfException | SyscallException e) {
      throw new PlaneException(
          "this kernel does not say which server a client would get: " + e.getMessage(), e);
    }
  }

  /**
   * Descriptors that become readable when the network changed; then call {@link #onNetworkChange}.
   * Without them changes are seen at the next {@link #tick}.
   */
  public List<Integer> networkFds() {
    return policies == null ? List.of(hops.fd()) : List.of(hops.fd(), policies.fd());
  }

  /** A descriptor that becomes readable when handshakes fail; then call {@link #onSignals}. */
  public int signalFd() {
    return redispatches.fd();
  }

  /** Tells the listener at which servers handshakes fail, and probes entries that may be stale. */
  public void onSignals() {
    redispatches.onSignals();
    if (devices != null) {
      TcpProbe.sendTransparently(takeCollisionProbes());
    }
  }

  /** A plane without devices sends no probes, so tests can read them. */
  List<TcpProbe> takeCollisionProbes() {
    return collisions.take();
  }

  @Override
  public void listen(Consumer<PlaneEvent> listener) {
    hops.onRepaired(text -> listener.accept(new PlaneEvent.Repaired(text)));
    floods.listener((service, on) -> listener.accept(new PlaneEvent.Flood(service, !on)));
    synProxySwitch.listener(listener);
    redispatches.listener(listener);
  }

  /**
   * Takes in changes of links, routes and neighbours.
   *
   * @return whether there are other news than of neighbours, which come all the time where there
   *     are many of them; also those that a {@link #tick} took in before
   */
  public boolean onNetworkChange() {
    hops.refresh();
    boolean encryption = followPolicies();
    boolean more = hops.otherNews() || encryption;
    if (more) {
      followLinks();
    }
    return more;
  }

  @Override
  public void firewall(Translation translation) {
    if (translation.equals(firewall)) {
      return;
    }
    firewall = translation;
    tables.firewall(translation.sources() && canAskConntrack(), translation.destinations());
  }

  private boolean canAskConntrack() {
    try {
      maps.programs().need(EnumSet.of(Part.TRACKED_XDP, Part.TRACKED_TC));
      return true;
    } catch (BpfException | SyscallException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "replies to connections that servers open from a virtual address may go to the wrong server: this kernel does not let eBPF query conntrack (Linux 5.18 and later do)");
      LOG.log(System.Logger.Level.DEBUG, "conntrack cannot be queried", e);
      return false;
    }
  }

  /** Takes in other IPsec policies; whether there are some. */
  private boolean followPolicies() {
    boolean others = tables.ipsec().refresh();
    if (others) {
      tables.policiesChanged();
    }
    return others;
  }

  /** Tests: as if the kernel had these policies. */
  void policies(IpsecRules rules) {
    if (tables.ipsec().set(rules)) {
      tables.policiesChanged();
    }
  }

  private void followLinks() {
    if (devices != null) {
      devices.follow(tables.servesHere());
    }
  }

  @Override
  public Status status() {
    Map<String, Long> verdicts = new LinkedHashMap<>();
    counting.verdicts().forEach((v, n) -> verdicts.put(v.label(), n));
    return status(verdicts, events().getOrDefault(Event.UNTOLD, 0L));
  }

  @Override
  public Status placement() {
    return status(Map.of(), 0);
  }

  private Status status(Map<String, Long> verdicts, long untold) {
    return new Status(
        "xdp",
        options.mode().name().toLowerCase(java.util.Locale.ROOT),
        maps.adopted(),
        devices == null ? List.of() : devices.status(),
        verdicts,
        untold);
  }

  /** Events counted in addition to the verdicts, since the plane was made. */
  Map<Event, Long> events() {
    return counting.events();
  }

  /** The programs that were needed until now, with their instruction counts. */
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
    log.close();
    if (devices != null) {
      devices.close();
    }
    defaultRoutes.close();
    hops.close();
    if (policies != null) {
      policies.close();
    }
    shared.close();
    maps.close();
    pins.close();
  }
}
