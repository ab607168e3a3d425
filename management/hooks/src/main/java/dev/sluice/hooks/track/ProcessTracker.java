package dev.sluice.hooks.track;

import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.KernelTableMirror;
import dev.sluice.linux.process.ProcessEvent;
import dev.sluice.linux.process.ProcessEventMonitor;
import dev.sluice.linux.process.ProcessExitWatch;
import dev.sluice.linux.process.ProcfsProcesses;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the processes of each {@code vrrp_track_process}, and reports their number and whether
 * the quorum is met. {@link TrackedProcessCounter} counts the processes, and {@link ProcessQuorum}
 * evaluates the counts.
 *
 * <p>The counts follow the kernel's process events, and are compared with /proc every 30 seconds.
 * Where process events are unavailable, as in a container, /proc is scanned every second, and the
 * counted processes are watched for their exit.
 *
 * <p>{@link FileAndProcessTrackers} creates the tracker, and runs it on its event loop.
 */
final class ProcessTracker implements AutoCloseable {
  private static final long POLL_NANOS = 1_000_000_000L;

  /** The interval of full scans of /proc while process events are available. */
  private static final long RESYNC_INTERVAL_NANOS = 30_000_000_000L;

  /**
   * The maximum number of attempts to empty the event queue while a configuration is applied.
   * Without a limit, a host that starts processes continuously could block the reload.
   */
  private static final int MAX_DRAINS = 100;

  private final EventLoop loop;
  private final FileAndProcessTrackers.Sink sink;
  private final Consumer<String> warn;
  private final @Nullable ProcessEventMonitor events;
  private final EventLoop.@Nullable Watch eventRegistration;
  private final EventLoop.Timer timer;

  /**
   * Keeps the table in sync with the kernel by combining events with full scans. It is null if
   * process events are unavailable.
   */
  private final @Nullable KernelTableMirror<ProcessEvent, List<ProcfsProcesses.Running>> mirror;

  /** Detects the exit of counted processes when process events are unavailable. */
  private final ProcessExitWatch exitWatch;

  private long nextResyncNanos;

  /** Whether a configuration is being applied. No quorum is evaluated meanwhile. */
  private boolean applying;

  private final TrackedProcessCounter table = new TrackedProcessCounter();
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  private static final class Entry {
    TrackProcess config;
    ProcessQuorum quorum;

    Entry(TrackProcess config, ProcessQuorum quorum) {
      this.config = config;
      this.quorum = quorum;
    }
  }

  ProcessTracker(EventLoop loop, FileAndProcessTrackers.Sink sink, Consumer<String> warn) {
    this.loop = loop;
    this.sink = sink;
    this.timer = loop.timer(this::onTimer);
    this.warn = warn;
    this.events = open(warn);
    this.mirror = events == null ? null : new KernelTableMirror<>(events, new TableUpdater());
    this.exitWatch = new ProcessExitWatch(loop, this::onProcessExit);
    try {
      this.eventRegistration =
          events == null ? null : loop.watch(events.fd(), EventLoop.READ, _ -> onEvents());
    } catch (RuntimeException e) {
      if (events != null) {
        events.close();
      }
      throw e;
    }
  }

  private static @Nullable ProcessEventMonitor open(Consumer<String> warn) {
    try {
      return ProcessEventMonitor.open();
    } catch (UnsupportedKernelException | SyscallException e) {
      warn.accept(
          "track_process: "
              + e.getMessage()
              + "; the exit of a process is still noticed at once, and its start within a second");
      return null;
    }
  }

  /** Sets the receive buffer, {@code process_monitor_rcv_bufs}. */
  void receiveBuffer(Buffer buffer) {
    if (events != null) {
      events.receiveBuffer(buffer.bytes(), buffer.forced());
    }
  }

  /** Replaces the set of tracked processes, and reports the state of each before it returns. */
  void apply(List<TrackProcess> desired) {
    applying = true;
    try {
      recount(desired);
    } finally {
      applying = false;
    }
    Map<String, Entry> before = new LinkedHashMap<>(entries);
    entries.clear();
    for (TrackProcess config : desired) {
      Entry entry = before.get(config.name());
      int count = table.count(config.name());
      if (entry == null || !entry.config.command().equals(config.command())) {
        entry = new Entry(config, ProcessQuorum.first(config, count));
      } else {
        entry.config = config;
        entry.quorum = entry.quorum.on(config, count, loop.nowNanos());
      }
      entries.put(config.name(), entry);
      publish(entry);
    }
    armTimer();
  }

  private void recount(List<TrackProcess> desired) {
    if (mirror != null) {
      // If /proc cannot be read, this throws and the counts stay. With an empty table, the next
      // event would report every tracked program as gone.
      table.reset(desired, ProcfsProcesses.all());
      mirror.resync();
      for (int i = 0; i < MAX_DRAINS; i++) {
        if (mirror.drain()) {
          nextResyncNanos = loop.nowNanos() + RESYNC_INTERVAL_NANOS;
          return;
        }
      }
    }
    table.reset(desired, desired.isEmpty() ? List.of() : ProcfsProcesses.all());
    exitWatch.watch(table.pids());
  }

  /**
   * Handles the exit of a process. If that would change a tracker's state, a scan of all processes
   * is scheduled first, because another process may have replaced this one.
   */
  private void onProcessExit(int pid) {
    table.remove(pid);
    long now = loop.nowNanos();
    for (Entry entry : entries.values()) {
      ProcessQuorum next = entry.quorum.on(entry.config, table.count(entry.config.name()), now);
      if (next.up() != entry.quorum.up() || next.dueNanos() != entry.quorum.dueNanos()) {
        timer.at(now);
      }
    }
  }

  private void onEvents() {
    if (mirror != null) {
      boolean _ = mirror.drain();
      if (mirror.isStale()) {
        nextResyncNanos = Math.min(nextResyncNanos, loop.nowNanos() + POLL_NANOS);
      }
      armTimer();
    }
  }

  /** Applies the kernel's process events and the scans of /proc to the table. */
  private final class TableUpdater
      implements KernelTableMirror.Copy<ProcessEvent, List<ProcfsProcesses.Running>> {
    @Override
    public boolean isOverrun(ProcessEvent event) {
      return event instanceof ProcessEvent.Overrun;
    }

    @Override
    public Object subject(ProcessEvent event) {
      return pid(event);
    }

    private static int pid(ProcessEvent event) {
      return switch (event) {
        case ProcessEvent.Forked(int _, int pid) -> pid;
        case ProcessEvent.Executed(int pid) -> pid;
        case ProcessEvent.Renamed(int pid, String _) -> pid;
        case ProcessEvent.Exited(int pid, int _) -> pid;
        case ProcessEvent.Overrun _ -> 0;
      };
    }

    @Override
    public void onNotification(ProcessEvent event) {
      if (applying || (mirror != null && mirror.isStale())) {
        // The table's entry for the parent may be out of date, so read the process itself from
        // /proc.
        readProcess(pid(event));
        return;
      }
      switch (event) {
        case ProcessEvent.Forked(int parent, int pid) -> table.onFork(parent, pid);
        case ProcessEvent.Executed(int pid) -> readProcess(pid);
        case ProcessEvent.Renamed(int pid, String _) -> readProcess(pid);
        case ProcessEvent.Exited(int pid, int _) -> table.remove(pid);
        case ProcessEvent.Overrun _ -> {}
      }
      // Evaluate after each event, so that a restarted program is seen to be absent in between.
      evaluate();
    }

    @Override
    public Supplier<List<ProcfsProcesses.Running>> createDumpTask() {
      return ProcfsProcesses::all;
    }

    @Override
    public void applyDump(
        List<ProcfsProcesses.Running> all, Predicate<Object> newer, boolean lost) {
      Map<String, Integer> before = new LinkedHashMap<>();
      entries.keySet().forEach(name -> before.put(name, table.count(name)));
      table.correct(all, newer);
      if (!applying) {
        before.forEach((name, count) -> {
          if (count != table.count(name)) {
            warn.accept(
                "track_process %s: %d run, not %d; the kernel's notifications were lost"
                    .formatted(name, table.count(name), count));
          }
        });
      }
      evaluate();
    }
  }

  private void readProcess(int pid) {
    ProcfsProcesses.of(pid).ifPresentOrElse(table::update, () -> table.remove(pid));
  }

  private void scanAll() {
    List<TrackProcess> all = new ArrayList<>();
    entries.values().forEach(entry -> all.add(entry.config));
    table.reset(all, ProcfsProcesses.all());
    exitWatch.watch(table.pids());
  }

  private void onTimer() {
    if (mirror == null) {
      scanAll();
    } else if (nextResyncNanos - loop.nowNanos() <= 0) {
      nextResyncNanos = loop.nowNanos() + RESYNC_INTERVAL_NANOS;
      mirror.resync();
      onEvents();
    }
    evaluate();
    armTimer();
  }

  private void evaluate() {
    if (applying) {
      return;
    }
    long now = loop.nowNanos();
    for (Entry entry : entries.values()) {
      ProcessQuorum before = entry.quorum;
      entry.quorum = before.on(entry.config, table.count(entry.config.name()), now);
      if (before.up() != entry.quorum.up() || before.count() != entry.quorum.count()) {
        publish(entry);
      }
    }
  }

  private void publish(Entry entry) {
    ProcessQuorum quorum = entry.quorum;
    sink.processes(entry.config.name(), quorum.up(), quorum.count(), quorum.evidence(entry.config));
  }

  private void armTimer() {
    long due = ProcessQuorum.NONE;
    for (Entry entry : entries.values()) {
      due = Math.min(due, entry.quorum.dueNanos());
    }
    if (!entries.isEmpty()) {
      due = Math.min(due, mirror == null ? loop.nowNanos() + POLL_NANOS : nextResyncNanos);
    }
    if (due == ProcessQuorum.NONE) {
      timer.cancel();
    } else {
      timer.at(due);
    }
  }

  @Override
  public void close() {
    timer.cancel();
    exitWatch.close();
    if (eventRegistration != null) {
      eventRegistration.close();
    }
    if (events != null) {
      events.close();
    }
  }
}
