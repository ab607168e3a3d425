package dev.sluice.vrrp.driver;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.KernelMirror;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.NetworkSnapshot;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RouteEvent;
import dev.sluice.linux.netlink.RouteMonitor;
import dev.sluice.linux.netlink.RouteMonitor.Topic;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.driver.device.VmacSettings;
import dev.sluice.vrrp.driver.kernel.UntrackedCheck;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the kernel's links, addresses, routes and rules for the VRRP thread. Links and addresses
 * are read, and compared, on a thread of its own, at the start of a comparison and after a loss:
 * there may be thousands, and adverts do not wait for them.
 */
final class NetworkMonitor implements AutoCloseable {
  /** Between two comparisons with the kernel: what went unnoticed is repaired so soon. */
  private static final long COMPARE_NANOS = 10_000_000_000L;

  /** Between two tries when changes are known to be missing and reading them failed. */
  private static final long RETRY_NANOS = 1_000_000_000L;

  /**
   * A change counts when no more news wait, as a later one may take it back, and after so long at
   * the latest.
   */
  private static final long JUDGE_NANOS = 50_000_000L;

  /** Changes come in bursts, and one reading of the routes serves all of a burst. */
  private static final long UNTRACKED_NANOS = 250_000_000L;

  /** Time for udev to apply the machine's sysctls to a new interface. */
  private static final long UDEV_NANOS = 1_000_000_000L;

  /** The longest time for which {@code sysctl --system} silences the virtual MACs. */
  private static final long SAMPLE_NANOS = 500_000_000L;

  private static final Set<Topic> TOPICS = EnumSet.of(Topic.LINKS, Topic.ADDRESSES);

  private final VrrpEngine engine;
  private final RouteMonitor monitor = RouteMonitor.open(TOPICS);
  private final RouteNetlink netlink;
  private final ExecutorService reader;
  private final KernelMirror<RouteEvent, List<RouteEvent>> mirror;
  private final EventLoop.Timer timer;
  private final EventLoop.Timer untrackedTimer;
  private final EventLoop.Timer filterTimer;
  private final EventLoop.Timer sampleTimer;
  private boolean readingUntracked;

  /** Whether the last sample found a filter; one that cannot be turned off is tried less often. */
  private boolean sampleFiltered;

  /** Routes and rules; null while we have none: there may be a million of others'. */
  private @Nullable Paths paths;

  /** Whether faults may come or go with the last changes, and since when. */
  private boolean concerned;

  private long concernedNanos;

  /** Subscribes, in the calling thread's namespace. */
  NetworkMonitor(VrrpEngine engine) {
    this.engine = engine;
    try {
      netlink = RouteNetlink.open();
    } catch (RuntimeException e) {
      monitor.close();
      throw e;
    }
    reader =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("sluice-look").daemon(true).factory());
    // Now: to start a thread takes as long as the machine is busy.
    reader.execute(() -> {});
    mirror =
        new KernelMirror<>(
            monitor,
            new Copy(),
            reader,
            task ->
                engine.loop.execute(() -> {
                  task.run();
                  onNetwork();
                }));
    timer = engine.loop.timer(this::compare);
    filterTimer = engine.loop.timer(this::readFilters);
    sampleTimer = engine.loop.timer(this::sampleFilters);
    untrackedTimer = engine.loop.timer(this::readUntracked);
  }

  /** Passes tasks on by way of the reading thread, for an executor that has to start a thread. */
  Executor indirect(Executor executor) {
    return task -> reader.execute(() -> executor.execute(task));
  }

  /** Begins to listen, in the loop's thread. */
  void listen() {
    EventLoop.Watch _ = engine.loop.watch(monitor.fd(), EventLoop.READ, _ -> onNetwork());
    timer.after(COMPARE_NANOS);
  }

  /** Takes {@code vrrp_netlink_monitor_…}. */
  void receiveBuffer(GlobalDefs.@Nullable Buffer buffer) {
    if (buffer != null) {
      monitor.receiveBuffer(buffer.bytes(), buffer.forced());
    }
  }

  /** Whether routes and rules matter. */
  void watchPaths(boolean wanted) {
    if (wanted && paths == null) {
      paths = new Paths();
    } else if (!wanted && paths != null) {
      paths.close();
      paths = null;
    }
  }

  private void compare() {
    mirror.compare();
    if (paths != null) {
      paths.compare();
    }
    readFilters();
    timer.after(COMPARE_NANOS);
  }

  private void readFilters() {
    Set<String> vmacs = engine.vmacs.names();
    if (!vmacs.isEmpty()) {
      read(() -> VmacSettings.strictlyFiltered(vmacs), engine.vmacs::unfilter, () -> {});
      if (!sampleTimer.armed()) {
        sampleTimer.after(SAMPLE_NANOS);
      }
    }
  }

  /** A filter for {@code all} or {@code *} shows on any one device, which is cheap to read. */
  private void sampleFilters() {
    Set<String> vmacs = engine.vmacs.names();
    if (!vmacs.isEmpty()) {
      read(() -> VmacSettings.strictlyFilteredIfAll(vmacs), this::onSample, () -> {});
      sampleTimer.after(SAMPLE_NANOS);
    }
  }

  private void onSample(List<String> filtered) {
    if (!sampleFiltered) {
      engine.vmacs.unfilter(filtered);
    }
    sampleFiltered = !filtered.isEmpty();
  }

  /** Has the routes and rules with {@code no_track} that may be gone looked for soon. */
  void scheduleUntrackedCheck() {
    if (engine.keeper.repair().untrackedPending() && !readingUntracked && !untrackedTimer.armed()) {
      untrackedTimer.after(UNTRACKED_NANOS);
    }
  }

  private void readUntracked() {
    UntrackedCheck check = engine.keeper.repair().untrackedCheck();
    readingUntracked = true;
    read(
        () -> check.missing(netlink),
        missing -> engine.keeper.repair().onUntracked(check, missing),
        () -> readingUntracked = false);
  }

  /** Reads on the other thread; the next comparison repeats a reading that fails. */
  private <T> void read(Supplier<T> reading, Consumer<T> onResult, Runnable always) {
    var _ =
        CompletableFuture.supplyAsync(reading, reader)
            .whenCompleteAsync(
                (result, failure) -> {
                  always.run();
                  if (failure == null) {
                    onResult.accept(result);
                  } else {
                    String text = "cannot read the kernel's state: " + failure.getMessage();
                    engine.listener.on(new VrrpEvent.Warning("", text));
                  }
                  engine.rearm();
                },
                engine.loop::execute);
  }

  private void onNetwork() {
    boolean settled = mirror.drain();
    long now = engine.loop.nowNanos();
    if (concerned && (settled || now - concernedNanos > JUDGE_NANOS)) {
      concerned = false;
      boolean _ = engine.carriers.look(now);
      engine.faults.refreshAll();
    }
    if (!concerned) {
      engine.afterwards(engine.linkAnnouncements::flush);
    }
    if (mirror.lacking() && timer.deadlineNanos() > now + RETRY_NANOS) {
      timer.at(now + RETRY_NANOS);
    }
    engine.rearm();
  }

  private void concerned(boolean by) {
    if (by && !concerned) {
      concerned = true;
      concernedNanos = engine.loop.nowNanos();
    }
  }

  /** The VRRP thread's links and addresses. */
  private final class Copy implements KernelMirror.Copy<RouteEvent, List<RouteEvent>> {
    @Override
    public boolean loss(RouteEvent news) {
      return news instanceof RouteEvent.Overrun;
    }

    @Override
    public Object subject(RouteEvent news) {
      return news.subject();
    }

    @Override
    public void on(RouteEvent news) {
      concerned(network(news));
    }

    /** Compares, too: that takes longer than to read. */
    @Override
    public Supplier<List<RouteEvent>> reading() {
      List<Link> links = List.copyOf(engine.interfaces.links());
      List<InterfaceAddress> addresses = engine.interfaces.addresses();
      return () -> {
        List<RouteEvent> known = new ArrayList<>(links.size() + addresses.size());
        links.forEach(link -> known.add(new RouteEvent.LinkChanged(link)));
        addresses.forEach(address -> known.add(new RouteEvent.AddressAdded(address)));
        return NetworkSnapshot.of(netlink, TOPICS).missed(known);
      };
    }

    @Override
    public void compare(List<RouteEvent> found, Predicate<Object> newer, boolean lost) {
      List<RouteEvent> missed =
          found.stream().filter(event -> !newer.test(event.subject())).toList();
      if (!missed.isEmpty()) {
        String text = NetworkSnapshot.words(missed, engine.interfaces::name);
        engine.listener.on(new VrrpEvent.Warning("", text));
      }
      missed.forEach(this::on);
      if (lost) {
        // A link or address that was gone for a moment has taken routes with it.
        engine.keeper.repair().suspectAll();
        engine.keeper.linkChanged();
        concerned(true);
      }
    }
  }

  /** Takes in a change; answers whether faults may come or go with it. */
  private boolean network(RouteEvent event) {
    if (event instanceof RouteEvent.AddressAdded(InterfaceAddress address)) {
      engine.linkAnnouncements.onAddress(address);
    }
    boolean news = engine.interfaces.update(event);
    return switch (event) {
      case RouteEvent.LinkChanged(Link link) -> {
        engine.linkAnnouncements.onLink(link);
        if (!filterTimer.armed()) {
          filterTimer.after(UDEV_NANOS);
        }
        if (news) {
          engine.promoteSecondaries.linkChanged(link.name());
          engine.keeper.linkChanged();
        }
        yield news;
      }
      case RouteEvent.LinkRemoved(Link link) -> {
        engine.linkAnnouncements.onLinkRemoved(link);
        if (news) {
          engine.keeper.linkChanged();
        }
        yield news;
      }
      case RouteEvent.AddressRemoved(InterfaceAddress address) -> {
        engine.keeper.repair().addressRemoved(address);
        yield news && engine.faults.concerned(address.address());
      }
      case RouteEvent.AddressAdded(InterfaceAddress address) -> {
        if (news) {
          engine.promoteSecondaries.appeared(address, engine.keeper::holds);
        }
        yield news && engine.faults.concerned(address.address());
      }
      case RouteEvent.NeighbourChanged _,
          RouteEvent.NeighbourRemoved _,
          RouteEvent.RouteChanged _,
          RouteEvent.RouteRemoved _,
          RouteEvent.RuleChanged _,
          RouteEvent.RuleRemoved _,
          RouteEvent.Overrun _ ->
          false;
    };
  }

  /**
   * Routes and rules. There is no copy of others': whether ours are there is found out by adding
   * them, which is what stands here for a reading.
   */
  private final class Paths implements KernelMirror.Copy<RouteEvent, Boolean>, AutoCloseable {
    private final RouteMonitor changes =
        RouteMonitor.open(EnumSet.of(RouteMonitor.Topic.ROUTES, RouteMonitor.Topic.RULES));
    private final KernelMirror<RouteEvent, Boolean> mirror = new KernelMirror<>(changes, this);
    private final EventLoop.Watch watch =
        engine.loop.watch(changes.fd(), EventLoop.READ, _ -> onPaths());

    private void onPaths() {
      boolean _ = mirror.drain();
      engine.rearm();
    }

    void compare() {
      mirror.compare();
      onPaths();
    }

    @Override
    public boolean loss(RouteEvent news) {
      return news instanceof RouteEvent.Overrun;
    }

    @Override
    public Object subject(RouteEvent news) {
      return news.subject();
    }

    @Override
    public void on(RouteEvent news) {
      if (news instanceof RouteEvent.RouteRemoved(Route route)) {
        engine.keeper.repair().routeRemoved(route);
      } else if (news instanceof RouteEvent.RuleRemoved) {
        engine.keeper.repair().suspectRoutes();
      }
    }

    @Override
    public Supplier<Boolean> reading() {
      return () -> true;
    }

    @Override
    public void compare(Boolean reading, Predicate<Object> newer, boolean lost) {
      if (lost) {
        engine.keeper.repair().suspectRoutes();
      } else {
        engine.keeper.repair().suspectSomeRoutes();
      }
    }

    @Override
    public void close() {
      watch.close();
      changes.close();
    }
  }

  @Override
  public void close() {
    timer.cancel();
    untrackedTimer.cancel();
    filterTimer.cancel();
    sampleTimer.cancel();
    watchPaths(false);
    monitor.close();
    // A reading that is under way needs it still.
    reader.execute(Objects.requireNonNull(netlink)::close);
    reader.shutdown();
  }
}
