package dev.sluice.daemon.forwarding;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.plane.PlaneChoice;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.ResetHold;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ErrorText;
import dev.sluice.lvs.ForwardingPlane;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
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

/** The plane, for the director. On the core thread, where nothing else is said. */
public final class PlaneAdapter {
  private static final System.Logger LOG = System.getLogger(PlaneAdapter.class.getName());

  private final PlaneChoice choice;
  private final boolean allowed;
  private final DirectorLoop director;
  private final Executor core;
  private final Consumer<Plane> prepare;
  private final Consumer<JournalEvent> journal;
  private final PlaneOpening opening;
  private final Runnable networkChanged;
  private boolean attempting;
  private @Nullable Diagnosis failure;
  private PlaneSpec spec = PlaneSpec.NONE;
  private volatile @Nullable Plane plane;
  private volatile ServiceTable table = ServiceTable.empty();

  // Written by the director and by VRRP's thread, under this object's lock.
  private ResetHold resets = ResetHold.NONE;
  private long contests;

  /**
   * Begins without a plane.
   *
   * @param allowed false with {@code --plane none}
   * @param prepare gives a new plane the settings that were made by hand
   */
  public PlaneAdapter(
      PlaneChoice choice,
      boolean allowed,
      DirectorLoop director,
      Executor core,
      Consumer<Plane> prepare,
      Consumer<JournalEvent> journal) {
    this.choice = choice;
    this.allowed = allowed;
    this.director = director;
    this.core = core;
    this.prepare = prepare;
    this.journal = journal;
    this.opening = new PlaneOpening(core, this::opened, this::failed);
    this.networkChanged = director.whenChanged(Input.NetworkChanged::new);
  }

  /** Sets the configuration of the present or future plane. */
  public void configure(PlaneSpec next) {
    spec = next;
    Plane of = plane;
    if (of != null) {
      of.configure(next);
    }
  }

  /** Begins to load the plane, unless the result of an attempt is still to come. */
  public void open() {
    if (attempting) {
      return;
    }
    attempting = true;
    failure = null;
    PlaneSpec wanted = spec;
    opening.begin(() -> {
      Plane next = choice.open(wanted, core);
      try {
        next.inherit(() -> CompletableFuture.supplyAsync(() -> expectedTable(next), core).join());
        return next;
      } catch (RuntimeException e) {
        next.close();
        throw e;
      }
    });
  }

  private ServiceTable expectedTable(Plane next) {
    next.configure(spec);
    prepare.accept(next);
    return director.view().given();
  }

  /** Begins another attempt to take over the plane of a killed daemon, if the last one failed. */
  public void retryTakeover() {
    if (failure != null && isLeftBehind()) {
      open();
    }
  }

  /**
   * Loads the plane and waits for it; null: none is allowed. That of a killed daemon is left to
   * {@link #retryTakeover}, as its connections may have to be copied.
   */
  public @Nullable Plane openNow() {
    if ((attempting || failure != null) && isLeftBehind()) {
      throw failure == null
          ? new PlaneException("the plane is still being loaded; try again in a few seconds")
          : new PlaneException(failure, null);
    }
    if (allowed && plane == null) {
      opened(choice.open(spec, core));
    }
    return plane;
  }

  private void opened(Plane next) {
    attempting = false;
    if (plane != null) {
      next.close();
      return;
    }
    try {
      next.configure(spec);
      prepare.accept(next);
    } catch (RuntimeException e) {
      next.close();
      throw e;
    }
    next.listen(this::heard);
    next.label(new Labels());
    next.claim(director.view()::has);
    synchronized (this) {
      plane = next;
      holdResets(resets);
    }
    director.run(new Input.PlaneOpened(next.behindFirewall()));
  }

  /** The present names, for the plane's own messages. */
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

  private void failed(Diagnosis why) {
    attempting = false;
    failure = why;
    director.run(new Input.PlaneFailed(why, isLeftBehind()));
  }

  private void heard(PlaneEvent event) {
    switch (event) {
      case PlaneEvent.NetworkChanged _ -> networkChanged.run();
      case PlaneEvent.GrowthEnded _ ->
          director.run(new Input.PlaneOpened(opened().behindFirewall()));
      case PlaneEvent.Repaired(String text) -> journal.accept(new JournalEvent.PlaneRepaired(text));
      case PlaneEvent.Flood(VirtualServer.Key service, boolean over) ->
          journal.accept(new JournalEvent.Flood(service, over, names(service)));
      case PlaneEvent.HandshakesFailed e ->
          director.post(new Input.HandshakesFailed(e.service(), e.server()));
      case PlaneEvent.DatagramRefused e ->
          director.post(new Input.DatagramRefused(e.service(), e.server()));
      case PlaneEvent.Redispatched e ->
          director.post(new Input.Redispatched(e.service(), e.server(), e.connections()));
      case PlaneEvent.SynProxySwitched e ->
          journal.accept(
              new JournalEvent.SynProxy(e.service(), e.on(), e.halfOpen(), names(e.service())));
    }
  }

  /** Applies a table, without the services that the plane does not support. */
  public Input.TableApplied apply(ServiceTable next) {
    table = next;
    List<Plane.Unsupported> unsupported = List.of();
    try {
      unsupported = opened().unsupported(next);
      Set<VirtualServer.Key> out =
          unsupported.stream().map(Plane.Unsupported::service).collect(Collectors.toSet());
      return new Input.TableApplied(
          unsupported, opened().apply(out.isEmpty() ? next : next.without(out)), "");
    } catch (PlaneException e) {
      return new Input.TableApplied(unsupported, null, e.diagnosis());
    } catch (RuntimeException e) {
      return new Input.TableApplied(unsupported, null, ErrorText.of(e, LOG));
    }
  }

  /** The servers among these that no packet can reach. */
  public Input.Unusable unusable(Map<VirtualServer.Key, List<ServiceTable.Real>> servers) {
    Map<VirtualServer.Key, Map<RealKey, Diagnosis>> found = new HashMap<>();
    servers.forEach((service, reals) -> {
      Map<RealKey, Diagnosis> its = opened().unusable(service, reals);
      if (!its.isEmpty()) {
        found.put(service, its);
      }
    });
    return new Input.Unusable(found);
  }

  /** Takes the director's word on resets. */
  public synchronized void holdResets(ResetHold next) {
    resets = next;
    Plane of = plane;
    if (of != null) {
      of.awaitConnections(resets.isOn(contests));
    }
  }

  /** Takes VRRP's word that clients of another master are about to come; on VRRP's thread. */
  public synchronized void contested(long count) {
    contests = count;
    holdResets(resets);
  }

  /** Takes VRRP's word on when a silent daemon may have a successor; on VRRP's thread. */
  public synchronized void holdResetsFrom(long nanos) {
    Plane of = plane;
    if (of != null) {
      of.virtualMacOverdueAt(nanos, resets.armed());
    }
  }

  /** Runs the plane's housekeeping, and then looks at it; once a second. */
  public void tick(Consumer<@Nullable Plane> look) {
    Plane of = plane;
    try {
      if (of != null) {
        of.tick();
      }
      look.accept(of);
    } catch (RuntimeException e) {
      director.post(
          new Input.KernelFault(
              "periodic maintenance of the forwarding plane failed: " + ErrorText.of(e, LOG)));
    }
  }

  /** The plane in use; null: none. From any thread. */
  public @Nullable Plane get() {
    return plane;
  }

  /** The same where the director knows that there is one. */
  public Plane opened() {
    return Objects.requireNonNull(plane);
  }

  /** The plane's last table. From any thread. */
  public ServiceTable table() {
    return table;
  }

  /** Whether a killed daemon's plane still forwards. */
  public boolean isLeftBehind() {
    return allowed && plane == null && choice.isLeftBehind();
  }

  /** Whether the plane is being loaded. From any thread. */
  public boolean isLoading() {
    return opening.underWay();
  }

  /** Waits until the plane is loaded, or has failed; from any thread but the core's. */
  public void await(long millis) {
    opening.await(millis);
  }

  /**
   * Before the daemon ends: stops loading a plane that has never forwarded. The plane of a killed
   * predecessor has to be taken over first, to be removed.
   */
  public void giveUp(long millis) {
    if (opening.underWay() && !isLeftBehind()) {
      opening.giveUp(millis);
    }
  }

  /**
   * Removes the services from the kernel.
   *
   * @param keep leave forwarding in place
   */
  public void stop(boolean keep) {
    Plane of = plane;
    if (of != null) {
      holdResets(ResetHold.NONE);
      if (!keep) {
        of.remove();
      }
      of.close();
      plane = null;
    }
  }

  private ServerNames names(VirtualServer.Key service) {
    return director.view().names().of(service, null);
  }
}
