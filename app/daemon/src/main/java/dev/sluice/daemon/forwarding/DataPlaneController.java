package dev.sluice.daemon.forwarding;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.plane.PlaneSelector;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.TcpResetSuppression;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ExceptionMessages;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ForwardingPlane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.LinkSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Owns the data plane (the kernel code that forwards packets, eBPF or IPVS), and connects it to the
 * director, the component that makes the daemon's decisions.
 *
 * <p>This class carries out the director's requests: it loads the plane in the background with
 * {@link BackgroundPlaneLoader}, configures it, and applies service tables. In the other direction,
 * it turns the plane's results and events into inputs for the director or into events for the log.
 *
 * <p>This class also controls the <em>reset hold</em>. During a reset hold the plane drops TCP
 * segments of unknown connections instead of resetting them, because a peer may still sync these
 * connections. The director normally begins and ends the hold. When two VRRP masters meet, however,
 * the other master's clients arrive before the director learns of it. VRRP's thread therefore
 * begins the hold itself, and the director ends it later.
 *
 * <p>Methods run on the core thread unless their comments name another thread.
 */
public final class DataPlaneController {
  private static final System.Logger LOG = System.getLogger(DataPlaneController.class.getName());

  private final PlaneSelector selector;
  private final boolean planeAllowed;
  private final DirectorLoop director;
  private final Executor core;
  private final Consumer<DataPlane> applyManualSettings;
  private final Consumer<JournalEvent> journal;
  private final BackgroundPlaneLoader loader;
  private final Runnable onNetworkChanged;
  private boolean loadPending;
  private @Nullable Diagnosis loadFailure;
  private PlaneSpec spec = PlaneSpec.NONE;
  private Configuration configuration = EmptyConfiguration.get();
  private boolean backupOfAll;
  private volatile @Nullable DataPlane plane;
  private volatile ServiceTable table = ServiceTable.empty();

  // The director's last decision about the reset hold. The core thread writes this field and VRRP's
  // thread writes the next one, both under this object's lock.
  private TcpResetSuppression resetHold = TcpResetSuppression.NONE;
  private long dualMasterCount;

  /**
   * Creates a controller that has no plane yet.
   *
   * @param planeAllowed false with {@code --plane none}
   * @param applyManualSettings gives a new plane the settings that were made with ipvsadm
   */
  public DataPlaneController(
      PlaneSelector selector,
      boolean planeAllowed,
      DirectorLoop director,
      Executor core,
      Consumer<DataPlane> applyManualSettings,
      Consumer<JournalEvent> journal) {
    this.selector = selector;
    this.planeAllowed = planeAllowed;
    this.director = director;
    this.core = core;
    this.applyManualSettings = applyManualSettings;
    this.journal = journal;
    this.loader = new BackgroundPlaneLoader(core, this::opened, this::onLoadFailed);
    this.onNetworkChanged = director.stateChangeListener(DirectorInput.NetworkChanged::new);
  }

  /** Sets the configuration of the current plane, and of any plane that is loaded later. */
  public void configure(PlaneSpec next) {
    spec = next;
    DataPlane current = plane;
    if (current != null) {
      current.configure(next);
    }
  }

  /** Passes on what the plane needs to know about connection sync. */
  public void configureLink(Configuration next) {
    configuration = next;
    DataPlane current = plane;
    if (current != null) {
      current.configureLink(linkSettings());
    }
  }

  /** Records whether each VRRP instance is MASTER. */
  public void setVrrpRoles(Map<String, Boolean> masters) {
    boolean before = backupOfAll;
    backupOfAll = !masters.isEmpty() && !masters.containsValue(true);
    if (backupOfAll != before) {
      configureLink(configuration);
    }
  }

  private @Nullable LinkSettings linkSettings() {
    ConnectionSync sync = configuration.connectionSync();
    return sync == null
        ? null
        : new LinkSettings(
            configuration.hasSyncDaemon(),
            sync.syncWait(),
            backupOfAll && configuration.announce() == null);
  }

  /**
   * Starts loading the plane in the background, unless the result of an earlier attempt is still
   * pending.
   */
  public void open() {
    if (loadPending) {
      return;
    }
    loadPending = true;
    loadFailure = null;
    PlaneSpec wanted = spec;
    loader.start(() -> {
      DataPlane next = selector.open(wanted, core);
      try {
        next.inheritConnections(
            () -> CompletableFuture.supplyAsync(() -> expectedTable(next), core).join());
        return next;
      } catch (RuntimeException e) {
        next.close();
        throw e;
      }
    });
  }

  /**
   * Configures a plane that is still being loaded, and returns the table that it will probably get.
   * The plane needs that table to copy the connections of another version's plane.
   */
  private ServiceTable expectedTable(DataPlane next) {
    next.configure(spec);
    applyManualSettings.accept(next);
    return director.view().effectiveTable();
  }

  /**
   * Starts another attempt to take over the plane of a killed daemon, if the last attempt failed.
   */
  public void retryTakeover() {
    if (loadFailure != null && isLeftBehind()) {
      open();
    }
  }

  /**
   * Loads the plane on the calling thread if there is none yet, for an ipvsadm command. After a
   * pending or failed attempt, a killed daemon's plane is left to {@link #retryTakeover}, because
   * its connections may have to be copied.
   *
   * @return the plane, or null with {@code --plane none}
   * @throws PlaneException if the plane cannot be loaded, or a killed daemon's plane has not been
   *     taken over yet
   */
  public @Nullable DataPlane openNow() {
    if ((loadPending || loadFailure != null) && isLeftBehind()) {
      throw loadFailure == null
          ? new PlaneException("the plane is still being loaded; try again in a few seconds")
          : new PlaneException(loadFailure, null);
    }
    if (planeAllowed && plane == null) {
      opened(selector.open(spec, core));
    }
    return plane;
  }

  /**
   * Puts a newly loaded plane into use and notifies the director. Closes the new plane instead if
   * another one is already in use.
   */
  private void opened(DataPlane next) {
    loadPending = false;
    if (plane != null) {
      next.close();
      return;
    }
    DirectorInput.PlaneOpened input;
    try {
      input = new DirectorInput.PlaneOpened(next.isBehindFirewall(), next.adoptedServers());
      next.configure(spec);
      next.configureLink(linkSettings());
      applyManualSettings.accept(next);
    } catch (RuntimeException e) {
      next.close();
      throw e;
    }
    next.setListener(this::onPlaneEvent);
    next.setLabels(new Labels());
    next.claimServers(director.view()::hasServer);
    synchronized (this) {
      plane = next;
      holdResets(resetHold);
    }
    director.process(input);
  }

  /** Supplies the current names of services and servers for the plane's messages. */
  private final class Labels implements ForwardingPlane.Labels {
    @Override
    public String of(VirtualServer.Key service) {
      return director.view().names().label(service);
    }

    @Override
    public String of(VirtualServer.Key service, RealKey server) {
      return director.view().names().label(service, server);
    }
  }

  private void onLoadFailed(Diagnosis diagnosis) {
    loadPending = false;
    loadFailure = diagnosis;
    director.process(new DirectorInput.PlaneFailed(diagnosis, isLeftBehind()));
  }

  private void onPlaneEvent(PlaneEvent event) {
    switch (event) {
      case PlaneEvent.NetworkChanged _ -> onNetworkChanged.run();
      case PlaneEvent.GrowthEnded _ ->
          director.process(new DirectorInput.PlaneOpened(opened().isBehindFirewall()));
      case PlaneEvent.Repaired(String text) -> journal.accept(new JournalEvent.PlaneRepaired(text));
      case PlaneEvent.Flood(VirtualServer.Key service, boolean over) ->
          journal.accept(new JournalEvent.Flood(service, over, names(service)));
      case PlaneEvent.HandshakesFailed e ->
          director.post(new DirectorInput.HandshakesFailed(e.service(), e.server()));
      case PlaneEvent.DatagramRefused e ->
          director.post(new DirectorInput.DatagramRefused(e.service(), e.server()));
      case PlaneEvent.Redispatched e ->
          director.post(new DirectorInput.Redispatched(e.service(), e.server(), e.connections()));
      case PlaneEvent.SynProxySwitched e ->
          journal.accept(
              new JournalEvent.SynProxy(e.service(), e.on(), e.halfOpen(), names(e.service())));
    }
  }

  /**
   * Applies a service table, leaving out the services that the plane does not support. Returns the
   * result as an input for the director.
   */
  public DirectorInput.TableApplied apply(ServiceTable next) {
    table = next;
    List<DataPlane.Unsupported> unsupported = List.of();
    try {
      unsupported = opened().unsupportedServices(next);
      Set<VirtualServer.Key> excluded =
          unsupported.stream().map(DataPlane.Unsupported::service).collect(Collectors.toSet());
      return new DirectorInput.TableApplied(
          unsupported, opened().apply(excluded.isEmpty() ? next : next.without(excluded)), "");
    } catch (PlaneException e) {
      return new DirectorInput.TableApplied(unsupported, null, e.diagnosis());
    } catch (RuntimeException e) {
      return new DirectorInput.TableApplied(unsupported, null, ExceptionMessages.of(e, LOG));
    }
  }

  /** Returns those of the given servers that no packet can reach, each with the reason. */
  public DirectorInput.Unusable findUnusableServers(
      Map<VirtualServer.Key, List<ServiceTable.Real>> servers) {
    Map<VirtualServer.Key, Map<RealKey, Diagnosis>> found = new HashMap<>();
    servers.forEach((service, reals) -> {
      Map<RealKey, Diagnosis> unusableServers = opened().unusableServers(service, reals);
      if (!unusableServers.isEmpty()) {
        found.put(service, unusableServers);
      }
    });
    return new DirectorInput.Unusable(found);
  }

  /** Applies the director's decision about the reset hold. */
  public synchronized void holdResets(TcpResetSuppression next) {
    resetHold = next;
    DataPlane current = plane;
    if (current != null) {
      current.awaitConnections(resetHold.isOn(dualMasterCount));
    }
  }

  /** See {@link DataPlane#resetHoldApplied}. */
  public CompletableFuture<?> resetHoldApplied() {
    DataPlane current = plane;
    return current == null ? CompletableFuture.completedFuture(true) : current.resetHoldApplied();
  }

  /** See {@link DataPlane#prepareTakeover}. */
  public void prepareTakeover() {
    DataPlane current = plane;
    if (current != null) {
      current.prepareTakeover();
    }
  }

  /**
   * Begins the reset hold, because this host has met another VRRP master, whose clients are about
   * to arrive. The hold begins only if the director has armed it, which requires connection sync.
   * Called on VRRP's thread.
   *
   * @param count the number of times that two masters have met since the start
   */
  public synchronized void onDualMaster(long count) {
    dualMasterCount = count;
    holdResets(resetHold);
  }

  /**
   * Sets a watchdog deadline, after which the plane treats this daemon as frozen or dead. A daemon
   * that stops sending adverts loses its VRRP virtual MAC to another director, so the plane then
   * keeps the kernel from answering for that MAC. Called on VRRP's thread, which keeps postponing
   * the deadline while it advertises.
   *
   * @param nanos the deadline on the scale of {@link System#nanoTime}, or 0 for none
   */
  public synchronized void setVirtualMacDeadline(long nanos) {
    DataPlane current = plane;
    if (current != null) {
      current.virtualMacOverdueAt(nanos, resetHold.armed());
    }
  }

  /**
   * Runs the plane's periodic maintenance, and then passes the plane (null if there is none) to the
   * sampler. Called once a second.
   */
  public void tick(Consumer<@Nullable DataPlane> sampler) {
    DataPlane current = plane;
    try {
      if (current != null) {
        current.tick();
      }
      sampler.accept(current);
    } catch (RuntimeException e) {
      director.post(
          new DirectorInput.KernelFault(
              "periodic maintenance of the forwarding plane failed: "
                  + ExceptionMessages.of(e, LOG)));
    }
  }

  /** Returns the plane in use, or null if there is none. Any thread may call this method. */
  public @Nullable DataPlane get() {
    return plane;
  }

  /** Returns the plane in use, for callers that know that there is one. */
  public DataPlane opened() {
    return Objects.requireNonNull(plane);
  }

  /** Returns the table that the plane was given last. Any thread may call this method. */
  public ServiceTable table() {
    return table;
  }

  /**
   * Returns whether a killed daemon's plane is still forwarding and has not been taken over yet.
   */
  public boolean isLeftBehind() {
    return planeAllowed && plane == null && selector.hasLeftoverPlane();
  }

  /** Returns whether the plane is being loaded. Any thread may call this method. */
  public boolean isLoading() {
    return loader.isLoading();
  }

  /**
   * Waits until loading has succeeded or failed, or the timeout expires. Must not be called on the
   * core thread.
   */
  public void awaitLoaded(long timeoutMillis) {
    loader.await(timeoutMillis);
  }

  /**
   * Cancels the loading of a plane that has never forwarded, when the daemon stops. The takeover of
   * a killed daemon's plane is not canceled, because that plane must be taken over before it can be
   * removed. Called on the main thread.
   */
  public void cancelLoading(long timeoutMillis) {
    if (loader.isLoading() && !isLeftBehind()) {
      loader.cancel(timeoutMillis);
    }
  }

  /**
   * Closes the plane, and removes its services from the kernel.
   *
   * @param keepForwarding whether to leave the services in the kernel instead, so that forwarding
   *     continues
   */
  public void stop(boolean keepForwarding) {
    DataPlane current = plane;
    if (current != null) {
      holdResets(TcpResetSuppression.NONE);
      current.leave();
      if (!keepForwarding) {
        current.remove();
      }
      current.close();
      plane = null;
    }
  }

  /** Prepares the plane for this daemon's end. Any thread may call this method. */
  public void leave() {
    DataPlane current = plane;
    if (current != null) {
      current.leave();
    }
  }

  private ServiceAndServerNames names(VirtualServer.Key service) {
    return director.view().names().of(service, null);
  }
}
