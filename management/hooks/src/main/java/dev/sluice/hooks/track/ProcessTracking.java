package dev.sluice.hooks.track;

import dev.sluice.config.model.global.GlobalDefs.Buffer;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.KernelMirror;
import dev.sluice.linux.process.ProcessEvent;
import dev.sluice.linux.process.ProcessEvents;
import dev.sluice.linux.process.ProcessExitWatch;
import dev.sluice.linux.process.Processes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the {@code vrrp_track_process}es by the kernel's process events. Where there are none (a
 * container), all processes are read every second, and the end of counted ones is watched. Used by
 * one thread.
 */
final class ProcessTracking implements AutoCloseable {
  private static final long POLL_NANOS = 1_000_000_000L;

  /** Interval at which all processes are read where there are events. */
  private static final long COMPARE_NANOS = 30_000_000_000L;

  /** Limit of reads while a configuration is applied: a machine may start processes endlessly. */
  private static final int MOST_DRAINS = 100;

  private final EventLoop loop;
  private final Trackings.Sink sink;
  private final Consumer<String> warn;
  private final @Nullable ProcessEvents events;
  private final EventLoop.@Nullable Watch ready;
  private final EventLoop.Timer timer;
  private final @Nullable KernelMirror<ProcessEvent, List<Processes.Running>> mirror;

  /** Watches the end of processes where there are no events. */
  private final ProcessExitWatch ends;

  private long compareNanos;

  /** Whether a configuration is being applied: meanwhile nothing is judged. */
  private boolean applying;

  private final ProcessTable table = new ProcessTable();
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  private static final class Entry {
    TrackProcess config;
    Quorum quorum;

    Entry(TrackProcess config, Quorum quorum) {
      this.config = config;
      this.quorum = quorum;
    }
  }

  ProcessTracking(EventLoop loop, Trackings.Sink sink, Consumer<String> warn) {
    this.loop = loop;
    this.sink = sink;
    this.timer = loop.timer(this::onTimer);
    this.warn = warn;
    this.events = open(warn);
    this.mirror = events == null ? null : new KernelMirror<>(events, new Copy());
    this.ends = new ProcessExitWatch(loop, this::ended);
    this.ready = events == null ? null : loop.watch(events.fd(), EventLoop.READ, _ -> onEvents());
  }

  private static @Nullable ProcessEvents open(Consumer<String> warn) {
    try {
      return ProcessEvents.open();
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

  /** Tracks exactly these processes, and reports the state of each before it returns. */
  void apply(List<TrackProcess> desired) {
    applying = true;
    try {
      countAnew(desired);
    } finally {
      applying = false;
    }
    Map<String, Entry> before = new LinkedHashMap<>(entries);
    entries.clear();
    for (TrackProcess config : desired) {
      Entry entry = before.get(config.name());
      int count = table.count(config.name());
      if (entry == null || !entry.config.command().equals(config.command())) {
        entry = new Entry(config, Quorum.first(config, count));
      } else {
        entry.config = config;
        entry.quorum = entry.quorum.on(config, count, loop.nowNanos());
      }
      entries.put(config.name(), entry);
      tell(entry);
    }
    arm();
  }

  private void countAnew(List<TrackProcess> desired) {
    if (mirror != null) {
      table.reset(desired, List.of());
      mirror.compare();
      for (int i = 0; i < MOST_DRAINS; i++) {
        if (mirror.drain()) {
          compareNanos = loop.nowNanos() + COMPARE_NANOS;
          return;
        }
      }
    }
    table.reset(desired, desired.isEmpty() ? List.of() : Processes.all());
    ends.watch(table.pids());
  }

  /**
   * Handles the end of a process. If that changes a state, all are read again: another process may
   * have taken its place.
   */
  private void ended(int pid) {
    table.gone(pid);
    long now = loop.nowNanos();
    for (Entry entry : entries.values()) {
      Quorum next = entry.quorum.on(entry.config, table.count(entry.config.name()), now);
      if (next.up() != entry.quorum.up() || next.dueNanos() != entry.quorum.dueNanos()) {
        timer.at(now);
      }
    }
  }

  private void onEvents() {
    if (mirror != null) {
      boolean _ = mirror.drain();
      if (mirror.lacking()) {
        compareNanos = Math.min(compareNanos, loop.nowNanos() + POLL_NANOS);
      }
      arm();
    }
  }

  /** Keeps the table in step with the kernel. */
  private final class Copy implements KernelMirror.Copy<ProcessEvent, List<Processes.Running>> {
    @Override
    public boolean loss(ProcessEvent news) {
      return news instanceof ProcessEvent.Overrun;
    }

    @Override
    public Object subject(ProcessEvent news) {
      return pid(news);
    }

    private static int pid(ProcessEvent news) {
      return switch (news) {
        case ProcessEvent.Forked(int _, int pid) -> pid;
        case ProcessEvent.Executed(int pid) -> pid;
        case ProcessEvent.Renamed(int pid, String _) -> pid;
        case ProcessEvent.Exited(int pid, int _) -> pid;
        case ProcessEvent.Overrun _ -> 0;
      };
    }

    @Override
    public void on(ProcessEvent news) {
      if (applying || (mirror != null && mirror.lacking())) {
        // The knowledge about its parent may be wrong, so the process itself is read.
        look(pid(news));
        return;
      }
      switch (news) {
        case ProcessEvent.Forked(int parent, int pid) -> table.forked(parent, pid);
        case ProcessEvent.Executed(int pid) -> look(pid);
        case ProcessEvent.Renamed(int pid, String _) -> look(pid);
        case ProcessEvent.Exited(int pid, int _) -> table.gone(pid);
        case ProcessEvent.Overrun _ -> {}
      }
      // One by one: a program that was restarted was absent in between.
      judge();
    }

    @Override
    public Supplier<List<Processes.Running>> reading() {
      return Processes::all;
    }

    @Override
    public void compare(List<Processes.Running> all, Predicate<Object> newer, boolean lost) {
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
      judge();
    }
  }

  private void look(int pid) {
    Processes.of(pid).ifPresentOrElse(table::seen, () -> table.gone(pid));
  }

  private void lookAtAll() {
    List<TrackProcess> all = new ArrayList<>();
    entries.values().forEach(entry -> all.add(entry.config));
    table.reset(all, Processes.all());
    ends.watch(table.pids());
  }

  private void onTimer() {
    if (mirror == null) {
      lookAtAll();
    } else if (compareNanos - loop.nowNanos() <= 0) {
      compareNanos = loop.nowNanos() + COMPARE_NANOS;
      mirror.compare();
      onEvents();
    }
    judge();
    arm();
  }

  private void judge() {
    if (applying) {
      return;
    }
    long now = loop.nowNanos();
    for (Entry entry : entries.values()) {
      Quorum before = entry.quorum;
      entry.quorum = before.on(entry.config, table.count(entry.config.name()), now);
      if (before.up() != entry.quorum.up() || before.count() != entry.quorum.count()) {
        tell(entry);
      }
    }
  }

  private void tell(Entry entry) {
    Quorum now = entry.quorum;
    sink.processes(entry.config.name(), now.up(), now.count(), now.evidence(entry.config));
  }

  private void arm() {
    long due = Quorum.NONE;
    for (Entry entry : entries.values()) {
      due = Math.min(due, entry.quorum.dueNanos());
    }
    if (!entries.isEmpty()) {
      due = Math.min(due, mirror == null ? loop.nowNanos() + POLL_NANOS : compareNanos);
    }
    if (due == Quorum.NONE) {
      timer.cancel();
    } else {
      timer.at(due);
    }
  }

  @Override
  public void close() {
    timer.cancel();
    ends.close();
    if (ready != null) {
      ready.close();
    }
    if (events != null) {
      events.close();
    }
  }
}
